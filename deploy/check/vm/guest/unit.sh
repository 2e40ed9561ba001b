# Runs in the guest: installs the unit as the README says, for a cluster of one server.
source /mnt/deploy/check/common.sh

client() { REDISCLI_AUTH=$(<password) redis-cli --tls --cacert ca.crt "$@"; }

systemctl --version | sed -n 1p
cp /mnt/stage/src/target/release/flotilla /usr/local/bin
useradd --system flotilla
umask 077
flotilla certs --dir /etc/flotilla db1 >/dev/null
cd /etc/flotilla
openssl rand -hex 16 >password
cat >flotilla.toml <<END
cluster = "$(openssl rand -hex 8)"
bootstrap = true
servers = ["db1:7101"]
listen = "0.0.0.0:6379"
password_file = "/etc/flotilla/password"
tls.dir = "/etc/flotilla"
END
chown -R flotilla .

install --mode 644 /mnt/deploy/flotilla.service /etc/systemd/system/
systemctl enable --now flotilla
await says OK client set color blue
says blue client eval "return redis.call('GET', KEYS[1])" 1 color
says "serves Redis clients" journalctl -u flotilla
echo "The server writes, runs a script and logs within the unit's restrictions."

systemctl kill --signal KILL flotilla
await says NRestarts=1 systemctl show flotilla
await says blue client get color
systemctl stop flotilla
says ExecMainStatus=0 systemctl show flotilla
echo "It returns with its data after SIGKILL, and stops cleanly."
