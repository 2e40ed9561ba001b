#!/usr/bin/env bash
# Tries haproxy.cfg while its servers move, and the files in shards/ while leaders are killed under load.
# The clusters a and b, the proxies and a DNS server run on the loopback of a new network namespace.
source "$(dirname "$0")/common.sh"

[[ $# == 1 && -x $1 ]] || { echo "Usage: $0 FLOTILLA_BINARY" >&2; exit 2; }
need_root
need haproxy nutcracker coredns redis-cli ip unshare
enter_private_network "$@"
flotilla=$(realpath "$1")
begin
cd "$work"

export FLOTILLA_PASSWORD=PASSWORD REDISCLI_AUTH=PASSWORD
declare -A subnet=([a]=127.0.1 [b]=127.0.2)
declare -A process

# Starts server $2 of the cluster $1.
serve() {
  local address=${subnet[$1]}.$2
  start "$flotilla" serve --bootstrap --cluster "385ca06da54b0fb$1" --node "$2" --dir "$1/data$2" \
    --servers "${1}1.example.com:7101,${1}2.example.com:7101,${1}3.example.com:7101" --listen "$address:6379" \
    --set "peer_listen=$address:7101" --set "http=$address:9121" --set "tls.dir=$1"
  process[$1$2]=$!
}

# Puts all servers into DNS. haproxy.cfg knows those of cluster a as db1 to db3.
publish_names() {
  for node in 1 2 3; do
    echo "${subnet[a]}.$node a$node.example.com db$node.example.com"
    echo "${subnet[b]}.$node b$node.example.com"
  done >names.next
  mv names.next names
}

operate() { "$flotilla" "${@:2}" --address "${1}1.example.com:6379" --tls-dir "$1"; }
client() { timeout 60 redis-cli "$@"; }

step "HAProxy starts while the names are missing"
echo '127.0.0.1 localhost' >names
printf '. {\n hosts names {\n reload 1s\n }\n}\n' >Corefile
start coredns
echo 'nameserver 127.0.0.1' >resolv.conf
mount --bind resolv.conf /etc/resolv.conf
start haproxy -f "$deploy/haproxy.cfg"
process[haproxy]=$!
await grep "could not resolve address 'db3" haproxy.log

publish_names
for cluster in a b; do
  "$flotilla" certs --dir "$cluster" "$cluster"{1,2,3}.example.com >/dev/null
  for node in 1 2 3; do serve "$cluster" "$node"; done
done
await says OK client --tls --cacert a/ca.crt set color blue

step "All its servers move to other addresses"
for node in 1 2 3; do crash "${process[a$node]}"; done
subnet[a]=127.0.3
publish_names
for node in 1 2 3; do serve a "$node"; done
await says blue client --tls --cacert a/ca.crt getdel color
crash "${process[haproxy]}"

step "twemproxy spreads keys over both clusters"
start haproxy -f "$deploy/shards/haproxy.cfg"
start nutcracker --conf-file "$deploy/shards/twemproxy.yml" --stats-addr 127.0.0.1
await says OK client set '{user1}:old' blue
says blue client eval "redis.call('RENAME', KEYS[1], KEYS[2]) return redis.call('GET', KEYS[2])" 2 '{user1}:'{old,new}
for _ in {1..8}; do start_writer 0; done
await_writes 1000

# twemproxy has one connection to each cluster. Every server dies in turn, so the one with that connection does too.
for node in 1 2 3; do
  step "Server a$node is killed as the leader"
  await operate a transfer "$node"
  crash "${process[a$node]}"

  # Some of these keys are in each cluster.
  await says OK client mset probe:{1..40}
  await_writes 1000
  serve a "$node"
done

stop_writers
acknowledged | verify_writes
for port in 6401 6402; do
  keys=$(client -p "$port" dbsize)
  echo "The cluster at port $port has $keys keys."
  ((keys > 1000)) || fail "the keys are not spread"
done
echo "All checks passed in $SECONDS s."
