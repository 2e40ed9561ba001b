# The chart's part of vm.sh. The guest is the only node; the control plane and the client run beside it.

chart=$deploy/helm/flotilla

start_kubernetes() {
  start_control_plane 10.213.0.1 statefulset,serviceaccount,endpointslice,disruption,persistentvolume-binder,pvc-protection
  start kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
  printf '. {\n kubernetes cluster.local {\n kubeconfig %s check\n }\n}\n' "$KUBECONFIG" >"$work/Corefile"
  start coredns -conf "$work/Corefile"

  # Services and pods are in the guest.
  ip route add 10.96.0.0/24 via 10.213.0.2
  ip route add 10.214.0.0/24 via 10.213.0.2

  guest "echo '$(kubectl config view --flatten)' >/kubeconfig"
  guest bash /mnt/deploy/check/vm/guest/node.sh
  await kubectl wait node/db1 --for condition=Ready
  kubectl get nodes --output wide

  # Two clusters need six volumes, and one gets lost.
  guest 'mkdir -p /volumes/{1..7}/lost+found'
  for number in {1..7}; do
    cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: volume-$number }
spec:
  capacity: { storage: 8Gi }
  accessModes: [ReadWriteOnce]
  local: { path: /volumes/$number }
  nodeAffinity:
    required: { nodeSelectorTerms: [matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }]] }
END
  done | kubectl create --filename - >/dev/null
}

# Installs the release $1 so that it fits on one node, and points `client` to its service.
install_release() {
  helm install "$1" "$chart" --set image.repository=flotilla,image.tag=latest,spread.nodes=preferred \
    --set resources.requests.cpu=100m,resources.requests.memory=100Mi --wait --timeout "${wait_seconds}s" "${@:2}" >/dev/null
  service=$(kubectl get service "$1" -o jsonpath='{.spec.clusterIP}')
  password=$(kubectl get secret "$1-passwords" -o jsonpath='{.data.password_write}' | base64 -d)
  kubectl get secret "$1-tls" -o jsonpath='{.data.ca\.crt}' | base64 -d >"$work/ca.crt"
}

client() { REDISCLI_AUTH=$password timeout 120 redis-cli -h "$service" --tls --cacert "$work/ca.crt"; }
upgrade() { helm upgrade "$1" "$chart" --reset-then-reuse-values --set "$2" >/dev/null; }

await_pods() {
  kubectl rollout status "statefulset/$1" --timeout "${wait_seconds}s" >/dev/null
  await kubectl wait "pod/$1"-{0,1,2} --for condition=Ready
}

evict() {
  echo "{ \"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": { \"name\": \"$1\" } }" |
    kubectl create --raw "/api/v1/namespaces/check/pods/$1/eviction" --filename -
}

verify_cluster() {
  await_pods flotilla
  await_writes 20
  acknowledged | verify_writes
}

update_while_a_pod_is_down() {
  kubectl cordon db1
  kubectl delete pod flotilla-0
  says "flotilla-0 is not ready" upgrade flotilla settings.maxclients=600
  says "disruption budget" evict flotilla-1
  await_writes 20
  echo "The update and an eviction are refused, and writes go on."

  upgrade flotilla settings.maxclients=600,forceRevision=3
  await says Pending kubectl get pod flotilla-2
  echo "A forced update takes the majority away."
  kubectl uncordon db1
}

# Follows the README. The first cluster is removed after the backup, to spare the guest.
back_up_and_restore() {
  acknowledged >"$work/before-backup"
  kubectl exec flotilla-0 -- flotilla backup /tmp/backup
  kubectl cp flotilla-0:/tmp/backup "$work/backup"
  stop_writers
  acknowledged | verify_writes
  helm uninstall flotilla
  kubectl delete pod -l app.kubernetes.io/instance=flotilla

  install_release flotilla2 --set maintenance=true
  for pod in flotilla2-{0,1,2}; do
    kubectl cp "$work/backup" "$pod:/tmp/backup"
    kubectl exec "$pod" -- flotilla restore /tmp/backup
  done
  upgrade flotilla2 maintenance=false
  kubectl delete pod -l app.kubernetes.io/instance=flotilla2
  await_pods flotilla2
  kubectl exec flotilla2-0 -- flotilla status
  verify_writes <"$work/before-backup"
}

try_chart() {
  start_kubernetes

  step "The chart is installed"
  install_release flotilla
  start_writer 5
  verify_cluster

  step "A rolling update"
  upgrade flotilla settings.maxclients=500
  verify_cluster

  step "An update while a pod is down"
  update_while_a_pod_is_down
  verify_cluster

  step "A pod loses its volume"
  kubectl delete pvc/data-flotilla-0 pod/flotilla-0
  verify_cluster

  step "A backup is restored"
  back_up_and_restore
}
