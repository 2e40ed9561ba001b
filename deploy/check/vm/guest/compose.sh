# Runs in the guest: starts the compose file as the README says.
source /mnt/deploy/check/common.sh
bash "$deploy/check/vm/guest/docker.sh"

client() { REDISCLI_AUTH=$password redis-cli --tls --cacert ca.crt "$@"; }
compose() { docker compose --progress quiet "$@"; }

cd "$deploy"
password=$(openssl rand -hex 16)
install -m 600 /dev/null .env
printf 'FLOTILLA_CLUSTER=%s\nFLOTILLA_PASSWORD=%s\n' "$(openssl rand -hex 8)" "$password" >.env
compose up --wait
compose exec n1 flotilla status --check
compose cp n1:/tls/ca.crt .
says OK client -p 7001 set color blue
says $'127.0.0.1\n700' client -p 7301 sentinel get-master-addr-by-name flotilla
echo "The cluster serves as soon as up --wait returns."

compose kill n1 n2
await says unhealthy docker inspect --format '{{.State.Health.Status}}' flotilla-n3-1
compose down
compose up --wait
says blue client -p 7002 get color
compose down --volumes
echo "A server without a leader is unhealthy, and new containers keep the data."
