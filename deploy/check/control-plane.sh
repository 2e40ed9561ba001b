# Starts Kubernetes' API at the address $1, with the controllers $2, and points kubectl and helm to it.
start_control_plane() {
  export KUBECONFIG=$work/kubeconfig KUBECACHEDIR=$work/cache
  local token
  token=$(openssl rand -hex 16)
  echo "$token,check,check,system:masters" >"$work/tokens"
  openssl genrsa -out "$work/accounts.key" 2048 2>/dev/null

  start etcd --data-dir "$work/etcd" --listen-peer-urls http://127.0.0.1:21001 \
    --listen-client-urls http://127.0.0.1:21000 --advertise-client-urls http://127.0.0.1:21000
  # No controller watches nodes, so none would remove the taint of a new one.
  start kube-apiserver --etcd-servers http://127.0.0.1:21000 --cert-dir "$work" --token-auth-file "$work/tokens" \
    --bind-address "$1" --advertise-address "$1" --secure-port 21002 --endpoint-reconciler-type none \
    --authorization-mode RBAC --service-cluster-ip-range 10.96.0.0/24 --service-account-issuer check \
    --service-account-key-file "$work/accounts.key" --service-account-signing-key-file "$work/accounts.key" \
    --disable-admission-plugins TaintNodesByCondition --kubelet-preferred-address-types InternalIP
  {
    kubectl config set-cluster check --server "https://$1:21002" --certificate-authority "$work/apiserver.crt"
    kubectl config set-credentials check --token "$token"
    kubectl config set-context check --cluster check --user check --namespace check
    kubectl config use-context check
  } >/dev/null
  await kubectl get --raw /readyz

  start kube-controller-manager --kubeconfig "$KUBECONFIG" --controllers "$2" --leader-elect=false --secure-port 0
  kubectl create namespace check
  kubectl label namespace check pod-security.kubernetes.io/enforce=restricted
}
