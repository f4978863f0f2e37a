#!/usr/bin/env bash
# The first process in the namespaces that node.sh creates: starts Kubernetes, and then runs its arguments.
set -euo pipefail
if [ $$ -ne 1 ] || [ -z "${NODE_DIR:-}" ]; then
  echo "boot.sh: this script replaces system directories, so only node.sh may run it" >&2
  exit 64
fi
trap 'exit 143' TERM
here=$(dirname "$(realpath "$0")")
# The networks are prefixes, to which the last number of an address is appended.
if [ "${NODE_IPV6:-0}" = 1 ]; then
  pods=fd00:200:: services=fd00:201:: balancers=fd00:202:: bits=112 anywhere=::/0 host="[${pods}1]"
else
  pods=10.200.0. services=10.201.0. balancers=10.202.0. bits=24 anywhere=0.0.0.0/0 host=${pods}1
fi
address=${pods}1
socket=/run/node/containerd.sock

start() { "$@" >"$NODE_DIR/logs/${1##*/}.log" 2>&1 & }

await() { # description, command...
  local deadline=$((SECONDS + 180))
  until "${@:2}" >"$NODE_DIR/logs/await.log" 2>&1; do
    if [ $SECONDS -ge $deadline ]; then
      tail -n 8 "$NODE_DIR"/logs/*.log >&2
      echo "node: timed out waiting for $1; the logs are in $NODE_DIR/logs" >&2
      exit 1
    fi
    sleep 0.5
  done
  echo "node: $1 is ready after $SECONDS s"
}

mount_cgroups() {
  local controller options
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while IFS=: read -r _ controller _; do
    if [ -z "$controller" ]; then continue; fi
    options=${controller/#name=/none,name=}
    mkdir "/sys/fs/cgroup/${controller#name=}"
    mount -t cgroup -o "$options" cgroup "/sys/fs/cgroup/${controller#name=}"
  done </proc/self/cgroup
}

mount_unified_cgroup() {
  local controller
  # The kernel refuses to mount a file system directly over itself.
  mount -t tmpfs tmpfs /sys/fs/cgroup
  mount -t cgroup2 cgroup2 /sys/fs/cgroup
  for controller in $(</sys/fs/cgroup/cgroup.controllers); do echo "+$controller" >/sys/fs/cgroup/cgroup.subtree_control; done
}

shadow() { # file: gives the node its own copy
  local copy=/run/node/${1//\//_}
  cat "$1" >"$copy"
  mount --bind "$copy" "$1"
}

isolate() {
  if [ -f /sys/fs/cgroup/cgroup.controllers ]; then mount_unified_cgroup; else mount_cgroups; fi
  for directory in /run /var/lib /var/log; do mount -t tmpfs tmpfs $directory; done
  mkdir /run/node
  # No namespace covers these settings, and the kubelet writes them when it starts.
  for file in /proc/sys/{vm/{overcommit_memory,panic_on_oom},kernel/{panic,panic_on_oops,keys/root_max{keys,bytes}}}; do
    shadow "$file"
  done
  shadow /etc/hosts
  # The mounts are already detached from the host's, so this shares them only with the pods.
  mount --make-rshared /
  hostname node
  echo "$address node" >>/etc/hosts
  ip link set lo up
  # An IPv6 address would be unusable until its check for duplicates ends. The setting belongs to this network namespace.
  if [ "${NODE_IPV6:-0}" = 1 ]; then echo 0 >/proc/sys/net/ipv6/conf/default/accept_dad; fi
  ip link add pods type bridge
  # Without an address of its own, a bridge takes that of a pod, and changes it when the pod is deleted.
  ip link set pods address 02:00:00:00:00:01 up
  ip address add $address/$bits dev pods
  for network in $services $balancers; do ip route add "${network}0/$bits" dev pods; done
}

start_runtime() {
  mkdir cni
  cat >cni/pods.conflist <<END
{"cniVersion": "0.4.0", "name": "pods", "plugins": [{
  "type": "bridge", "bridge": "pods", "isGateway": true, "hairpinMode": true,
  "ipam": {"type": "host-local", "subnet": "${pods}0/$bits", "gateway": "$address", "routes": [{"dst": "$anywhere"}]}}]}
END
  cat >containerd.toml <<END
version = 2
root = "$NODE_DIR/containerd"
state = "/run/node/containerd"
# This plugin would create /opt/containerd.
disabled_plugins = ["io.containerd.internal.v1.opt"]
grpc.address = "$socket"

[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:test"
restrict_oom_score_adj = true
disable_apparmor = true
cni.bin_dir = "$KUBERNETES_DIR/deb/usr/lib/cni"
cni.conf_dir = "$NODE_DIR/cni"
END
  start containerd --config containerd.toml
}

start_control_plane() {
  local token etcd=http://127.0.0.1:2379
  token=$(openssl rand -hex 24)
  echo "$token,admin,admin,system:masters" >tokens.csv
  openssl ecparam -genkey -name prime256v1 -noout -out accounts.key
  start etcd --data-dir etcd --listen-client-urls $etcd --advertise-client-urls $etcd
  start kube-apiserver --etcd-servers $etcd --advertise-address $address --cert-dir certs --service-cluster-ip-range ${services}0/$bits \
    --token-auth-file tokens.csv --authorization-mode RBAC --kubelet-preferred-address-types InternalIP \
    --service-account-issuer https://kubernetes.default.svc --service-account-{,signing-}key-file=accounts.key
  (umask 077 && cat >"$KUBECONFIG") <<END
apiVersion: v1
kind: Config
current-context: node
contexts: [{name: node, context: {cluster: node, user: admin}}]
clusters: [{name: node, cluster: {server: "https://$host:6443", certificate-authority: "$NODE_DIR/certs/apiserver.crt"}}]
users: [{name: admin, user: {token: "$token"}}]
END
  await "the API server" kubectl get --raw /readyz
  local common=(--kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0)
  start kube-scheduler "${common[@]}"
  start kube-controller-manager "${common[@]}" --service-account-private-key-file accounts.key \
    --root-ca-file certs/apiserver.crt --flex-volume-plugin-dir "$NODE_DIR/plugins" --pvclaimbinder-sync-period 2s
}

# These servers must not lower an OOM score, raise a limit or size the host's connection tracking.
start_node() {
  cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix://$socket
volumePluginDir: $NODE_DIR/plugins
podLogsDir: $NODE_DIR/logs/pods
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDomain: cluster.local
clusterDNS: ["$address"]
resolvConf: ""
cgroupDriver: cgroupfs
cgroupsPerQOS: false
enforceNodeAllocatable: []
failCgroupV1: false
failSwapOn: false
# How soon a pod sees a changed Secret.
syncFrequency: 10s
oomScoreAdj: 0
maxOpenFiles: $(ulimit -Hn)
makeIPTablesUtilChains: false
evictionHard: {memory.available: 100Mi}
imageGCHighThresholdPercent: 100
END
  start kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --root-dir "$NODE_DIR/kubelet" --node-ip $address \
    --node-labels topology.kubernetes.io/zone=zone-a
  start kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode nftables --masquerade-all --oom-score-adj 0 \
    --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0
  cat >Corefile <<END
. {
  kubernetes cluster.local {
    kubeconfig $KUBECONFIG node
  }
  hosts /etc/hosts example.com {
    reload 1s
    ttl 1
  }
}
END
  start coredns -conf Corefile
}

# Like a cloud's disks, these belong to root and have a lost+found. Unlike hostPath volumes, they obey a pod's fsGroup.
volumes() {
  cat <<END
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: local, annotations: {storageclass.kubernetes.io/is-default-class: "true"}}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
END
  for number in $(seq 48); do
    install -d -m 0700 "volumes/$number/lost+found"
    cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk-$number}
spec:
  storageClassName: local
  capacity: {storage: 10Ti}
  accessModes: [ReadWriteOnce]
  local: {path: "$NODE_DIR/volumes/$number"}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}
END
  done
}

# Gives the LoadBalancer service of the namespace NAME or meridian-NAME an address, and the DNS name NAME.example.com.
# kube-proxy forwards the connections.
load_balancer() {
  local -A addresses=()
  local namespace name type assigned
  while :; do
    while read -r namespace name type assigned; do
      if [ "$type" != LoadBalancer ] || [ -n "$assigned" ]; then continue; fi
      if [ -z "${addresses[$namespace]:-}" ]; then
        addresses[$namespace]=$balancers$((${#addresses[@]} + 1))
        echo "${addresses[$namespace]} ${namespace#meridian-}.example.com" >>/etc/hosts
      fi
      kubectl patch service "$name" --namespace "$namespace" --subresource status \
        --patch "{\"status\": {\"loadBalancer\": {\"ingress\": [{\"ip\": \"${addresses[$namespace]}\"}]}}}" ||
        echo "the service was deleted meanwhile"
    done < <(kubectl get services --all-namespaces --watch \
      --output 'jsonpath={.metadata.namespace} {.metadata.name} {.spec.type} {.status.loadBalancer.ingress[0].ip}{"\n"}')
    sleep 1
  done
}

pushd "$NODE_DIR" >/dev/null
mkdir logs
# Before /var/lib, which has the lists of dpkg, is replaced.
"$here/images.sh" "$MERIDIAN_BIN" layers >images.tar
isolate
start_runtime
start_control_plane
await "the image" ctr --address $socket --namespace k8s.io images import images.tar
rm images.tar
start_node
start load_balancer
volumes | kubectl create --filename - >/dev/null
await "the node" kubectl wait --for condition=Ready node/node --timeout 5s
await "the service network" bash -c "nft list ruleset | grep ${services}1"
await "the default service account" kubectl get serviceaccount default
touch ready
popd >/dev/null
# In the background, so that the trap need not wait for it.
"$@" <&0 &
wait $!
