#!/usr/bin/env bash
# Starts one Kubernetes node with its control plane, at 10.88.0.1. It changes the network and the mounts, so it runs only
# inside the sandbox of TestKubernetes, in a directory that has ballast.tar and pause.tar.
set -euo pipefail
: "${BALLAST_LAB_SANDBOX:?run this only through TestKubernetes}"
D=$PWD
await() { for _ in $(seq 300); do "$@" >/dev/null 2>&1 && return || sleep 1; done; "$@"; }

ip link add k0 address 02:00:00:00:88:01 type bridge
ip addr add 10.88.0.1/24 dev k0
ip link set k0 up
ip route add 10.96.0.0/24 dev k0
# If a caller's reset crosses a pod's last packet, the kernel tracks the closed connection for 300 s more. The test's caller uses each
# port again within that time, and would reach the address of a pod that has gone. So forget it before a pod has drained.
echo 5 >/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_unacknowledged
echo 'nameserver 10.88.0.1' >resolv.conf
mount --bind resolv.conf /etc/resolv.conf

etcd --data-dir /var/lib/etcd >log/etcd 2>&1 &
openssl genrsa -out accounts.key 2048 2>/dev/null
echo 'admin,admin,1,"system:masters"' >tokens.csv
kube-apiserver --etcd-servers=http://127.0.0.1:2379 --bind-address=10.88.0.1 --advertise-address=10.88.0.1 --cert-dir=certs \
	--token-auth-file=tokens.csv --authorization-mode=RBAC --service-account-issuer=https://kubernetes.invalid \
	--service-account-key-file=accounts.key --service-account-signing-key-file=accounts.key \
	--service-cluster-ip-range=10.96.0.0/24 --kubelet-preferred-address-types=InternalIP >log/api 2>&1 &

mkdir cni
cat >cni/10.conflist <<END
{"cniVersion": "0.4.0", "name": "lab", "plugins": [
  {"type": "bridge", "bridge": "k0", "isDefaultGateway": true, "ipam": {"type": "host-local", "subnet": "10.88.0.0/24"}}]}
END
cat >containerd.toml <<END
version = 2
root = "$D/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
cni = {bin_dir = "/usr/lib/cni", conf_dir = "$D/cni"}
END
containerd -c containerd.toml >log/containerd 2>&1 &
await ctr version
for image in pause ballast; do ctr -n k8s.io images import $image.tar; done

await test -s certs/apiserver.crt
kubectl config set-cluster lab --server=https://10.88.0.1:6443 --certificate-authority="$D/certs/apiserver.crt"
kubectl config set-credentials admin --token=admin
kubectl config set-context lab --cluster=lab --user=admin
kubectl config use-context lab
config=$HOME/.kube/config
await kubectl get --raw /readyz

kube-controller-manager --kubeconfig="$config" --secure-port=0 --leader-elect=false --service-account-private-key-file=accounts.key \
	--root-ca-file=certs/apiserver.crt --flex-volume-plugin-dir="$D/flex" >log/controllers 2>&1 &
kube-scheduler --kubeconfig="$config" --secure-port=0 --leader-elect=false >log/scheduler 2>&1 &
cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: 10.88.0.1
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupsPerQOS: false
enforceNodeAllocatable: []
failSwapOn: false
featureGates: {KubeletInUserNamespace: true}
oomScoreAdj: 0
makeIPTablesUtilChains: false
volumePluginDir: $D/flex
clusterDNS: [10.88.0.1]
clusterDomain: cluster.local
resolvConf: ""
evictionHard: {nodefs.available: 1%}
imageGCHighThresholdPercent: 100
syncFrequency: 10s # how soon a pod sees a changed Secret
END
kubelet --config kubelet.yaml --kubeconfig "$config" --node-ip 10.88.0.1 --hostname-override node >log/kubelet 2>&1 &
kube-proxy --kubeconfig "$config" --hostname-override node --proxy-mode iptables --masquerade-all --oom-score-adj 0 \
	--conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 >log/proxy 2>&1 &
cat >Corefile <<END
cluster.local {
  bind 10.88.0.1
  kubernetes cluster.local {
    kubeconfig $config lab
  }
}
END
coredns -conf Corefile >log/dns 2>&1 &

# Nothing provisions volumes here, so there are some in stock. A released one is never used again.
kubectl apply -f - <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: stock, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
allowVolumeExpansion: true
END
for i in $(seq 24); do
	mkdir -p "volumes/$i"
	cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-$i}
spec:
  storageClassName: stock
  capacity: {storage: 20Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $D/volumes/$i}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
END
done | kubectl apply -f -
kubectl label namespace default pod-security.kubernetes.io/enforce=restricted
await kubectl wait --for=condition=Ready node/node
