#!/usr/bin/env bash
# Deploys three masters and their workers on Kubernetes, or brings them up to date, and waits until the masters serve.
#
# usage: [VARIABLE=VALUE...] scripts/deploy-distributed.sh
#
#   NAMESPACE            locust                   where to
#   OVERLAY              k8s-overlays/production  what: a folder with a kustomization
#   IMAGE                the overlay's            name of the image, without its tag
#   IMAGE_TAG            the overlay's            its tag
#   WORKER_REPLICAS      the overlay's            the least number of workers; the autoscaler adds more
#   WORKER_REPLICAS_MAX  the overlay's            the greatest; at least WORKER_REPLICAS
#   MASTER_REPLICAS      3                        as many as k8s/configmaps/master-config.yml names
#   MONITORING_NAMESPACE none                     where Prometheus, its adapter and Grafana run; they get rules and dashboard
#
# Needs kubectl 1.27 or later. The secret akrida-secrets is made with random values unless it is there. Without an adapter for
# custom metrics the autoscaler is not told to ask for any.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/.."

readonly NAMESPACE="${NAMESPACE:-locust}"
readonly OVERLAY="${OVERLAY:-k8s-overlays/production}"
readonly MASTER_REPLICAS="${MASTER_REPLICAS:-3}"

named="$(grep -c -- '- { name: locust-master-' k8s/configmaps/master-config.yml)"
if [[ "$MASTER_REPLICAS" != "$named" ]]; then
  echo "MASTER_REPLICAS=$MASTER_REPLICAS, but k8s/configmaps/master-config.yml names $named masters: docs/recipes/operating/kubernetes.md" \
    "says how to change their number" >&2
  exit 2
fi

top="$(mktemp -d)"
trap 'rm -rf "$top"' EXIT
kubectl kustomize "$OVERLAY" >"$top/overlay"
apis="$(kubectl api-versions)"

# What is changed at the autoscaler.
scaler=""
if [[ "$apis" != *custom.metrics.k8s.io/* ]] && grep -q 'name: locust_users_per_worker$' "$top/overlay"; then
  # While one of its metrics has no value, an autoscaler adds workers and takes none away.
  echo "Nothing serves custom metrics here: the autoscaler goes by CPU and memory, not by users. docs/recipes/operating/kubernetes.md says how to" \
    "change that."
  scaler+=$'      - { op: test, path: /spec/metrics/2/type, value: Pods }\n      - { op: remove, path: /spec/metrics/2 }\n'
fi
of_overlay() { sed -n "s/^  $1: //p" "$top/overlay" | head -n 1; }
least="${WORKER_REPLICAS:-$(of_overlay minReplicas)}"
most="${WORKER_REPLICAS_MAX:-$(of_overlay maxReplicas)}"
if [[ "$least" -gt "$most" ]]; then
  if [[ -n "${WORKER_REPLICAS_MAX:-}" ]]; then
    echo "WORKER_REPLICAS_MAX=$most is less than the least number of workers, $least" >&2
    exit 2
  fi
  most="$least"
fi
if [[ -n "${WORKER_REPLICAS:-}" ]]; then
  scaler+="      - { op: replace, path: /spec/minReplicas, value: $least }"$'\n'
fi
if [[ -n "${WORKER_REPLICAS:-}${WORKER_REPLICAS_MAX:-}" ]]; then
  scaler+="      - { op: replace, path: /spec/maxReplicas, value: $most }"$'\n'
fi

# What the variables and the cluster say, on top of the overlay. Kustomize takes relative paths only.
{
  printf 'apiVersion: kustomize.config.k8s.io/v1beta1\nkind: Kustomization\n'
  printf 'namespace: %s\nresources: ["%s"]\n' "$NAMESPACE" "$(realpath --relative-to="$(realpath "$top")" "$OVERLAY")"
  if [[ -n "${IMAGE:-}${IMAGE_TAG:-}" ]]; then
    image="$(sed -n 's/^ *image: *//p' "$top/overlay" | sort -u | head -n 1)"
    name="${image%:*}"
    printf 'images: [{ name: "%s", newName: "%s", newTag: "%s" }]\n' \
      "$name" "${IMAGE:-$name}" "${IMAGE_TAG:-${image##*:}}"
  fi
  if [[ -n "$scaler" ]]; then
    printf 'patches:\n  - target: { kind: HorizontalPodAutoscaler, name: locust-worker-hpa }\n    patch: |\n%s' "$scaler"
  fi
  if [[ -n "${WORKER_REPLICAS:-}" ]]; then
    # Whoever waits for workers waits for as many as there are at least.
    printf '  - patch: |\n      { apiVersion: apps/v1, kind: StatefulSet, metadata: { name: locust-master }, spec: { template: '
    printf '{ spec: { containers: [ { name: locust-master, env: [ { name: LOCUST_EXPECT_WORKERS, value: "%s" } ] } ] } } } }\n' \
      "$WORKER_REPLICAS"
  fi
} >"$top/kustomization.yml"
kubectl kustomize "$top" >"$top/objects"

kubectl create namespace "$NAMESPACE" --dry-run=client -o yaml | kubectl apply -f -
if ! kubectl get secret akrida-secrets -n "$NAMESPACE" >/dev/null 2>&1; then
  random() { od -An -N24 -tx1 /dev/urandom | tr -d ' \n'; }
  printf 'cluster-secret=%s\nworker-secret=%s\nweb-password=%s\n' "$(random)" "$(random)" "$(random)" |
    kubectl create secret generic akrida-secrets -n "$NAMESPACE" --from-env-file=/dev/stdin
  echo "The password of admin: kubectl get secret akrida-secrets -n $NAMESPACE -o jsonpath='{.data.web-password}' | base64 -d"
fi
kubectl apply -f "$top/objects"
if [[ -n "${MONITORING_NAMESPACE:-}" ]]; then
  kubectl apply -n "$MONITORING_NAMESPACE" -f k8s/monitoring/
  kubectl apply -n "$MONITORING_NAMESPACE" -k monitoring
  if [[ "$apis" == *monitoring.coreos.com/* ]]; then kubectl apply -n "$MONITORING_NAMESPACE" -k monitoring/operator; fi
fi

echo "Waiting for the masters..."
kubectl rollout status statefulset/locust-master -n "$NAMESPACE" --timeout=600s
kubectl get pods,services,hpa -n "$NAMESPACE"
