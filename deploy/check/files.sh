#!/usr/bin/env bash
# Checks the chart against a real kube-apiserver, and the Prometheus files against a real server.
# No kubelet takes part: pods are created and never run. Uses the ports 21000 to 21009 on loopback.
source "$(dirname "$0")/common.sh"
source "$deploy/check/control-plane.sh"

[[ $# == 1 && -x $1 ]] || { echo "Usage: $0 FLOTILLA_BINARY" >&2; exit 2; }
need helm kubectl kube-apiserver kube-controller-manager etcd promtool openssl curl

flotilla=$(realpath "$1")
cd "$deploy"
begin
chart=(helm/flotilla --set image.repository=flotilla)

echo "== Values"
helm lint --strict --quiet "${chart[@]}"
for bad in replicas=2 replica=3 clusterId=xyz maxmemory=lots maxmemoryPolicy=random storage.size=8gb \
  spread.zones=yes settings.dir=/x settings.password=x image.repository=; do
  if said=$(helm template "${chart[@]}" --set "$bad" 2>&1); then fail "the chart accepts $bad"; fi
  [[ ${said//\//.} == *"${bad%%=*}"* ]] || fail "the refusal of $bad doesn't name the value: $said"
done

for case in ,0 lru,1; do
  said=$(helm template "${chart[@]}" --set "maxmemoryPolicy=${case%,*}")
  [[ $(grep -c FLOTILLA_MAXMEMORY_POLICY <<<"$said") == "${case#*,}" ]] || fail "with maxmemoryPolicy=${case%,*}"
done

# 1gb needs 2,751 MiB.
for case in 8gb,3Gi,1 1gb,3Gi,0 1GiB,2750Mi,1 1024mb,2751Mi,0 1gb,2.8G,1 1gb,3000000000,0 8gb,null,0 0gb,3Gi,1; do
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
# Only the creation of a pod validates all of the StatefulSet's template.
start_control_plane 127.0.0.1 statefulset,serviceaccount

identity() {
  kubectl get secret flotilla-passwords flotilla-tls -o jsonpath='{.items[*].data}'
  kubectl get statefulset flotilla -o jsonpath='{..env[?(@.name=="FLOTILLA_CLUSTER")].value}'
}
upgrade() { helm upgrade flotilla "${chart[@]}" --reset-then-reuse-values --set "$1" >/dev/null; }
set_ready() {
  kubectl patch pod "${@:2}" --subresource status --patch "status: { conditions: [{ type: Ready, status: '$1' }] }" >/dev/null
}

helm install flotilla "${chart[@]}" >/dev/null
await kubectl get pod/flotilla-{0,1,2} pvc/data-flotilla-{0,1,2} pdb/flotilla service/flotilla{,-peers}
before=$(identity)

# A pod that is down stops an upgrade. Forcing one doesn't force the next.
set_ready True flotilla-{1,2}
set_ready False flotilla-0
says "flotilla-0 is not ready" upgrade maxmemory=512mb
upgrade forceRevision=2
says forceRevision=3 upgrade maxmemory=512mb

# Pods that come or go need not be ready.
set_ready True flotilla-0
upgrade replicas=5,maxmemory=512mb
await kubectl get pod/flotilla-4
upgrade replicas=3
[[ $(identity) == "$before" ]] || fail "an upgrade changed a secret or the cluster's id"

# The upgrade that README.md shows drops a former chart's default, and keeps what the operator has set.
cp -R helm/flotilla "$work/former"
sed -i 's/^maxmemoryPolicy: .*/maxmemoryPolicy: s3-fifo/' "$work/former/values.yaml"
helm install former "$work/former" --set image.repository=flotilla,maxmemory=512mb,forceRevision=2 >/dev/null
says s3-fifo helm get manifest former
documented=$(grep -om1 -- '--[a-z-]*reuse-values' README.md)
helm upgrade former helm/flotilla "$documented" --set image.tag=new >/dev/null
says 512mb helm get manifest former
[[ $(helm get manifest former) != *s3-fifo* ]] || fail "$documented keeps the former default policy"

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

echo "All checks passed in $SECONDS s."
