# The guest's first process. It starts systemd with only the journal and a shell for vm.sh, which keeps the boot short.
set -e
export PATH=/usr/sbin:/usr/bin

modprobe virtio_net
ip address add 10.213.0.2/24 dev eth0
ip link set eth0 up
ip route add default via 10.213.0.1
echo db1 >/etc/hostname
printf '127.0.0.1 localhost\n10.213.0.2 db1\n' >/etc/hosts
echo 'nameserver 10.213.0.1' >/etc/resolv.conf

mkdir /units
cp /usr/lib/systemd/system/{systemd-journald.{service,socket},{sysinit,basic,multi-user}.target} /units
cat >/units/shell.service <<END
[Unit]
Wants=systemd-journald.service
[Service]
Environment=HOME=/root
ExecStart=socat TCP-LISTEN:21010,bind=10.213.0.2,fork EXEC:bash,stderr
TasksMax=infinity
END

mv /etc/systemd/system{,.unused}
mkdir /etc/systemd/system
SYSTEMD_UNIT_PATH=/etc/systemd/system:/units exec /usr/lib/systemd/systemd --unit=shell.service
