#!/usr/bin/env bash
# Runs a Kubernetes cluster of three nodes until standard input closes, in namespaces and cgroups of its own.
#
# usage: tests/pods/cluster.sh DIRECTORY
#
# DIRECTORY gets the logs, `kubeconfig`, and `pid`, a process in the cluster's network namespace.
set -euo pipefail
HERE="$(dirname "$(realpath "${BASH_SOURCE[0]}")")"
# shellcheck source=tests/pods/isolation.sh
source "$HERE/isolation.sh"
cd "$1"

TARGET="$(realpath "$HERE/../../target")"
tools="$TARGET/tools"
export HERE TARGET
export PATH="$tools/containers/usr/bin:$tools/containers/usr/sbin:$tools/kubernetes/bin:$tools/coredns/bin:$PATH:/usr/sbin"
readonly CGROUP="akrida-pods-$$"

# Mounts, links and processes end with the namespaces; only cgroups and files outlive them.
clean_up() {
  local cgroup
  for cgroup in $(list_cgroups); do
    if [[ -d "$cgroup/$CGROUP" ]]; then find "$cgroup/$CGROUP" -depth -type d -delete; fi
  done
  rm -rf node?/opt
}
trap clean_up EXIT
# The control plane must end first, which it does when the caller closes the pipe or dies.
trap : INT TERM HUP

(
  echo "$BASHPID" >pid
  isolate "$CGROUP" "$HERE/control-plane.sh"
)
