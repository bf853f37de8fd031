#!/usr/bin/env bash
# A node of cluster.sh: containerd with the images, the kubelet and kube-proxy. The argument is its number.
set -euo pipefail
# shellcheck source=tests/pods/isolation.sh
source "$HERE/isolation.sh"
mount_private_views

readonly NUMBER="$1" ADDRESS="10.200.0.1$1" KUBECONFIG="$PWD/../kubeconfig"

mount_node_files() {
  local setting
  mkdir log opt
  # Deleting the unpacked images from a disk takes up to a minute.
  mount -t tmpfs -o mode=755 tmpfs /var/lib
  mount --bind log /var/log
  mount --bind opt /opt
  mount --bind /dev/null /dev/kmsg
  # The kubelet exits unless it reads these values or can set them, and they apply to the whole machine.
  for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
    kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
    echo "${setting#*=}" >"/run/${setting##*/}"
    mount --bind -o ro "/run/${setting##*/}" "/proc/sys/${setting%=*}"
  done
  mount --make-rshared /
}

join_network() {
  local other
  touch isolated
  wait_until ip link show eth0
  ip address add "$ADDRESS/24" dev eth0
  ip link set eth0 up
  ip route add default via 10.200.0.1
  for other in 1 2 3; do
    if [[ "$other" != "$NUMBER" ]]; then ip route add "10.244.$other.0/24" via "10.200.0.1$other"; fi
  done
}

start_containerd() {
  local archive
  mkdir cni
  cat >cni/pods.conf <<EOF
{ "cniVersion": "1.0.0", "name": "pods", "type": "bridge", "isDefaultGateway": true, "hairpinMode": true,
  "ipam": { "type": "host-local", "subnet": "10.244.$NUMBER.0/24" } }
EOF
  cat >containerd.toml <<EOF
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "localhost/pause:1"
disable_apparmor = true
restrict_oom_score_adj = true
cni = { bin_dir = "$TARGET/tools/containers/usr/lib/cni", conf_dir = "$PWD/cni" }
EOF
  serve containerd --config containerd.toml
  wait_until ctr version
  for archive in "$TARGET"/pod-images/*.tar; do ctr --namespace k8s.io images import "$archive"; done
}

start_kubernetes() {
  cat >kubelet.yml <<EOF
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
cgroupDriver: cgroupfs
oomScoreAdj: 0
failSwapOn: false
maxOpenFiles: $(ulimit -Hn)
clusterDNS: [10.200.0.1]
clusterDomain: cluster.local
resolvConf: ""
evictionHard: { memory.available: 0%, nodefs.available: 0%, imagefs.available: 0%, nodefs.inodesFree: 0% }
imageGCHighThresholdPercent: 100
makeIPTablesUtilChains: false
volumePluginDir: /var/lib/kubelet/volumeplugins
EOF
  cat >kube-proxy.yml <<EOF
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
clientConnection: { kubeconfig: "$KUBECONFIG" }
mode: nftables
clusterCIDR: 10.244.0.0/16
oomScoreAdj: 0
conntrack: { maxPerCore: 0, min: 0, tcpEstablishedTimeout: 0s, tcpCloseWaitTimeout: 0s }
EOF
  wait_until test -e ../serving
  serve kubelet --config kubelet.yml --kubeconfig "$KUBECONFIG" --node-ip "$ADDRESS"
  serve kube-proxy --config kube-proxy.yml
}

mount_node_files
hostname "node$NUMBER"
join_network
start_containerd
start_kubernetes
wait
