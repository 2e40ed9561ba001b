#!/usr/bin/env bash
# Tries the unit under systemd, the compose file under Docker, and the chart under a kubelet.
# Those run in an emulated machine, 10.213.0.2, which reaches only this script's namespace, 10.213.0.1.
source "$(dirname "$0")/common.sh"
source "$deploy/check/control-plane.sh"
source "$deploy/check/vm/chart.sh"

# Runs a command line in the guest, and fails if it does.
guest() {
  {
    echo "($*) </dev/null && echo guest-succeeded; exit" >&3
    timeout 3600 sed --unbuffered '/^guest-succeeded$/Q 42' <&3 && return 1
    (($? == 42))
  } 3<>/dev/tcp/10.213.0.2/21010
}

# Starts the guest. Its first disk stays unchanged, and a second one has the files to try.
boot() {
  install -D --strip "$flotilla" "$work/files/stage/src/target/release/flotilla"
  tar --create --directory "$deploy/.." --exclude .env deploy .dockerignore | tar --extract --directory "$work/files"
  if [[ $parts == *chart* ]]; then cp "$(command -v kubelet)" "$(command -v kube-proxy)" "$work/files"; fi
  mke2fs -q -t ext4 -d "$work/files" "$work/files.disk" 1G >/dev/null

  ip tuntap add guest mode tap
  ip address add 10.213.0.1/24 dev guest
  ip link set guest up

  # With -icount, the guest's clock counts instructions, so a busy host causes no timeout.
  # That clock falls behind. It starts a day ahead, or Helm's certificates would not be valid yet.
  local init='mount -t devtmpfs dev /dev; mount /dev/nvme0n2 /mnt; . /mnt/deploy/check/vm/guest/init.sh'
  start qemu-system-x86_64 -nodefaults -display none -serial "file:$work/console.log" -no-reboot -m 3G \
    -accel tcg -icount shift=0,sleep=on -cpu Westmere,+rdrand -rtc "base=$(date --utc --date tomorrow +%FT%T)" \
    -kernel "$cache/kernel" \
    -append "root=/dev/nvme0n1 rootwait rw console=ttyS0 quiet panic=-1 mitigations=off init=/bin/bash -- -c \"$init\"" \
    -device nvme,serial=disks \
    -drive "id=root,file=$cache/disk,format=raw,if=none,snapshot=on" -device nvme-ns,drive=root \
    -drive "id=files,file=$work/files.disk,format=raw,if=none" -device nvme-ns,drive=files \
    -netdev tap,id=net,ifname=guest,script=no,downscript=no -device virtio-net-pci,netdev=net,romfile=
  await guest true
}

try_unit() { guest bash /mnt/deploy/check/vm/guest/unit.sh; }
try_compose() { guest bash /mnt/deploy/check/vm/guest/compose.sh; }

if [[ $# -gt 2 || ! -x ${1-} || ! ${2-} =~ ^(unit|compose|chart)?$ ]]; then
  echo "Usage: $0 FLOTILLA_BINARY [unit|compose|chart]" >&2
  exit 2
fi
flotilla=$(realpath "$1")
parts=${2:-unit compose chart}
cache=$deploy/../target/guest
wait_seconds=900

need_root
need qemu-system-x86_64 debootstrap mke2fs strip ip unshare
if [[ $parts == *chart* ]]; then
  need helm kubectl kubelet kube-{apiserver,controller-manager,scheduler,proxy} etcd coredns openssl redis-cli
fi
[[ -e $cache/disk ]] || "$deploy/check/vm/disk.sh" "$cache"

enter_private_network "$@"
begin
step "The guest starts"
boot
for part in $parts; do
  step "Part: $part"
  "try_$part"
done
echo "All checks passed in $SECONDS s."
