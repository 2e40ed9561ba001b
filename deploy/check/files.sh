#!/usr/bin/env bash
# Checks the chart against a real kube-apiserver, and the Prometheus files against a real server.
# No kubelet takes part: pods are created and never run. Uses the ports 21000 to 21009 on loopback.
set -euo pipefail

fail() { echo "FAILED: $*" >&2; exit 1; }
[[ $# == 1 && -x $1 ]] || { echo "Usage: $0 FLOTILLA_BINARY" >&2; exit 2; }
for tool in helm kubectl kube-apiserver kube-controller-manager etcd promtool openssl curl; do
  command -v "$tool" >/dev/null || { echo "Not checked: $tool is not on the PATH." >&2; exit 2; }
done

flotilla=$(realpath "$1")
cd "$(dirname "$0")/.."
work=$(mktemp -d)
started=()
finish() {
  local status=$?
  # A gentle stop of kube-apiserver takes long, and its data is of no use.
  for pid in "${started[@]}"; do kill -KILL "$pid" && wait "$pid" || true; done 2>/dev/null
  if ((status == 0)); then rm -r "$work"; else echo "The logs are in $work." >&2; fi
}
trap finish EXIT
start() { "$@" >"$work/$(basename "$1").log" 2>&1 & started+=($!); }
await() {
  for _ in {1..120}; do "$@" &>/dev/null && return; sleep 1; done
  fail "no success in two minutes: $*"
}

# Nothing may lead these tools to a real cluster.
unset "${!HELM_@}" "${!FLOTILLA_@}" "${!KUBERNETES_@}" "${!ETCD_@}"
export KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/cache
chart=(helm/flotilla --set image.repository=flotilla)

echo "== Values"
helm lint --strict --quiet "${chart[@]}"
for bad in replicas=2 replica=3 clusterId=xyz maxmemory=lots maxmemoryPolicy=random storage.size=8gb \
  spread.zones=yes settings.dir=/x settings.password=x image.repository=; do
  if said=$(helm template "${chart[@]}" --set "$bad" 2>&1); then fail "the chart accepts $bad"; fi
  [[ ${said//\//.} == *"${bad%%=*}"* ]] || fail "the refusal of $bad doesn't name the value: $said"
done

# 1gb needs 2,751 MiB.
for case in 8gb,3Gi,1 1gb,3Gi,0 1GiB,2750Mi,1 1024mb,2751Mi,0 1gb,2.8G,1 1gb,3000000000,0 8gb,null,0; do
  IFS=, read -r size limit expected <<<"$case"
  said=$(helm template "${chart[@]}" --set "maxmemory=$size,resources.limits.memory=$limit")
  [[ $(grep -c WARNING <<<"$said") == "$expected" ]] || fail "$size with a limit of $limit: not $expected warnings"
done
mkdir -p "$work/parent/charts"
cp -r helm/flotilla "$work/parent/charts"
echo '{ apiVersion: v2, name: parent, version: 1.0.0,
  dependencies: [{ name: flotilla, version: "*", condition: flotilla.enabled }] }' >"$work/parent/Chart.yaml"
for case in true,1 false,0; do
  said=$(helm template "$work/parent" --set "flotilla.image.repository=flotilla,flotilla.enabled=${case%,*}")
  [[ $(grep -c 'kind: StatefulSet' <<<"$said") == "${case#*,}" ]] || fail "as a subchart with enabled=${case%,*}"
done

echo "== Kubernetes"
token=$(openssl rand -hex 16)
echo "$token,check,check,system:masters" >"$work/tokens"
openssl genrsa -out "$work/accounts.key" 2048 2>/dev/null
start etcd --data-dir "$work/etcd" --listen-peer-urls http://127.0.0.1:21001 \
  --listen-client-urls http://127.0.0.1:21000 --advertise-client-urls http://127.0.0.1:21000
start kube-apiserver --etcd-servers http://127.0.0.1:21000 --cert-dir "$work" --token-auth-file "$work/tokens" \
  --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port 21002 --endpoint-reconciler-type none \
  --authorization-mode RBAC --service-cluster-ip-range 10.96.0.0/24 --service-account-issuer check \
  --service-account-key-file "$work/accounts.key" --service-account-signing-key-file "$work/accounts.key"
{
  kubectl config set-cluster check --server https://127.0.0.1:21002 --certificate-authority "$work/apiserver.crt"
  kubectl config set-credentials check --token "$token"
  kubectl config set-context check --cluster check --user check --namespace check
  kubectl config use-context check
} >/dev/null
await kubectl get --raw /readyz
# Only the creation of a pod validates all of the StatefulSet's template.
start kube-controller-manager --kubeconfig "$KUBECONFIG" --controllers statefulset,serviceaccount \
  --leader-elect=false --secure-port 0
kubectl create namespace check
kubectl label namespace check pod-security.kubernetes.io/enforce=restricted

identity() {
  kubectl get secret flotilla-passwords flotilla-tls -o jsonpath='{.items[*].data}'
  kubectl get statefulset flotilla -o jsonpath='{..env[?(@.name=="FLOTILLA_CLUSTER")].value}'
}
helm install flotilla "${chart[@]}" >/dev/null
await kubectl get pod/flotilla-{0,1,2} pvc/data-flotilla-{0,1,2} pdb/flotilla service/flotilla{,-peers}
before=$(identity)
helm upgrade flotilla "${chart[@]}" --set replicas=5 --set maxmemory=512mb >/dev/null
await kubectl get pod/flotilla-4
[[ $(identity) == "$before" ]] || fail "an upgrade changed a secret or the cluster's id"

helm install other "${chart[@]}" --set replicas=1,clusterId=385ca06da54b0fbe,storage.className=fast \
  --set passwords.existingSecret=flotilla-passwords,tls.existingSecret=flotilla-tls,tls.clients=false \
  --set 'spread.nodes=preferred,spread.zones=required,image.pullSecrets={registry},settings.maxclients=100' \
  --set 'nodeSelector.disk=ssd,tolerations[0].operator=Exists' >/dev/null
helm install idle "${chart[@]}" --set maintenance=true >/dev/null
await kubectl get pod/{other,idle}-flotilla-0

echo "== Prometheus"
promtool check rules prometheus/alerts.yml
promtool test rules prometheus/alerts.test.yml
start "$flotilla" serve --bootstrap --cluster 385ca06da54b0fbe --servers 127.0.0.1:21003 --listen 127.0.0.1:21004 \
  --dir "$work/data" --set http=127.0.0.1:21005
await curl --noproxy '*' --fail http://127.0.0.1:21005/readyz
curl --noproxy '*' --fail --silent http://127.0.0.1:21005/metrics | promtool check metrics

echo "All checks passed."
