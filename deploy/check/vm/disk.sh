#!/usr/bin/env bash
# Makes the kernel and the disk of the virtual machine in the given folder, from Debian's packages.
set -euo pipefail

mkdir -p "$1"
cd "$1"
rm -rf --one-file-system root base

packages=systemd,systemd-sysv,udev,kmod,iproute2,iptables,linux-image-cloud-amd64,socat,openssl,redis-tools
packages+=,docker.io,docker-cli,docker-compose,docker-buildx,containerd,containernetworking-plugins
unshare --mount debootstrap --variant=minbase --include="$packages" trixie root
cp root/boot/vmlinuz-* kernel

# The guest reaches no registry, so this stands in for the image debian:bookworm-slim.
unshare --mount debootstrap --variant=minbase bookworm base
rm -r {root,base}/var/{cache,lib}/apt base/usr/share base/usr/lib/*/{gconv,perl-base}
tar --create --file root/base.tar --directory base .

mke2fs -q -F -t ext4 -d root unfinished 8G
rm -r --one-file-system root base
mv unfinished disk
