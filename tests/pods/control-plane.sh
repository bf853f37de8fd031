#!/usr/bin/env bash
# The control plane, the name server and the network of cluster.sh. It starts the nodes.
set -euo pipefail
# shellcheck source=tests/pods/isolation.sh
source "$HERE/isolation.sh"
mount_private_views

readonly ADDRESS=10.200.0.1

write_credentials() {
  local token
  token="$(openssl rand -hex 24)"
  openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=test -addext "subjectAltName=IP:$ADDRESS,IP:10.96.0.1" \
    -keyout key.pem -out cert.pem 2>/dev/null
  echo "$token,test,test,system:masters" >tokens.csv
  cat >kubeconfig <<EOF
apiVersion: v1
kind: Config
clusters: [{ name: test, cluster: { server: "https://$ADDRESS:6443", certificate-authority: "$PWD/cert.pem" } }]
users: [{ name: test, user: { token: "$token" } }]
contexts: [{ name: test, context: { cluster: test, user: test } }]
current-context: test
EOF
}

# start_node NUMBER
start_node() {
  mkdir "node$1"
  (cd "node$1" && isolate "node$1" "$HERE/node.sh" "$1") &
  wait_until test -e "node$1/isolated"
  ip link add "node$1" type veth peer name eth0 netns "$!"
  ip link set "node$1" master nodes up
  ip route add "10.244.$1.0/24" via "10.200.0.1$1"
}

start_servers() {
  serve etcd --data-dir=/run/etcd
  serve kube-apiserver --etcd-servers=http://127.0.0.1:2379 --bind-address="$ADDRESS" --advertise-address="$ADDRESS" \
    --service-cluster-ip-range=10.96.0.0/16 --kubelet-preferred-address-types=InternalIP \
    --tls-cert-file=cert.pem --tls-private-key-file=key.pem --token-auth-file=tokens.csv --authorization-mode=RBAC \
    --service-account-issuer="https://$ADDRESS:6443" --service-account-key-file=key.pem \
    --service-account-signing-key-file=key.pem
  wait_until curl --fail --noproxy '*' --cacert cert.pem "https://$ADDRESS:6443/readyz"
  serve kube-controller-manager --kubeconfig=kubeconfig --secure-port=0 --leader-elect=false --root-ca-file=cert.pem \
    --service-account-private-key-file=key.pem --flex-volume-plugin-dir="$PWD/volume-plugins" \
    --horizontal-pod-autoscaler-sync-period=3s
  serve kube-scheduler --kubeconfig=kubeconfig --secure-port=0 --leader-elect=false
  printf '. {\n bind %s\n kubernetes cluster.local {\n  kubeconfig kubeconfig test\n }\n cache 30\n}\n' "$ADDRESS" >Corefile
  serve coredns
  python3 "$HERE/target.py" &>target.log &
  python3 "$HERE/metrics_server.py" &>metrics-server.log &
  touch serving
}

ip link add nodes type bridge
ip address add "$ADDRESS/24" dev nodes
ip link set nodes up
# Each node translates the addresses of Services; doing so again on the bridge would lose replies.
if [[ -d /proc/sys/net/bridge ]]; then echo 0 >/proc/sys/net/bridge/bridge-nf-call-iptables; fi
ip route add 10.96.0.0/16 via 10.200.0.11
write_credentials
{
  for number in 1 2 3; do start_node "$number"; done
  start_servers
} &

# When this script ends, the kernel ends every process of the cluster.
cat >/dev/null
