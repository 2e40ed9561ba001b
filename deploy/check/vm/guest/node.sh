# Runs in the guest: makes it a node of the cluster in /kubeconfig, with the image that Docker has built.
source /mnt/deploy/check/common.sh
bash "$deploy/check/vm/guest/docker.sh"

printf 'FROM flotilla\nENTRYPOINT ["sleep", "infinity"]\n' | docker build --quiet -t sandbox - >/dev/null
docker save flotilla sandbox | ctr --namespace k8s.io images import - >/dev/null

# Docker drops the packets of other networks.
iptables --policy FORWARD ACCEPT
cat >/etc/cni/net.d/pods.conf <<END
{ "cniVersion": "1.0.0", "name": "pods", "type": "ptp",
  "ipam": { "type": "host-local", "subnet": "10.214.0.0/24", "routes": [{ "dst": "0.0.0.0/0" }] } }
END

cat >/kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
clusterDNS: [10.213.0.1]
clusterDomain: cluster.local
END
setsid --fork /mnt/kubelet --kubeconfig /kubeconfig --config /kubelet.yaml &>/var/log/kubelet.log
setsid --fork /mnt/kube-proxy --kubeconfig /kubeconfig &>/var/log/kube-proxy.log
