# Runs in the guest: starts containerd and Docker, and builds the image, unless an earlier part has done so.
source /mnt/deploy/check/common.sh
[[ ! -e /run/docker.sock ]] || exit 0

cat >/etc/containerd/config.toml <<END
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "docker.io/library/sandbox:latest"
cni.bin_dir = "/usr/lib/cni"
END
setsid --fork containerd &>/var/log/containerd.log
await ctr version
setsid --fork dockerd --exec-opt native.cgroupdriver=cgroupfs &>/var/log/dockerd.log
await docker version
docker --version

# The given program stands in for the Dockerfile's first stage.
cd /mnt
docker import /base.tar debian:bookworm-slim >/dev/null
docker build --quiet --build-context build=stage -f deploy/Dockerfile -t flotilla . >/dev/null
echo 'services: { certs: { build: { additional_contexts: { build: ../stage } } } }' >deploy/compose.override.yaml
