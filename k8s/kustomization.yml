# Three masters and their workers. Nothing here has to be edited: k8s-overlays/ shows how to change it from outside.
#
#   scripts/deploy-distributed.sh       makes the secret if there is none, applies an overlay and waits for the masters
#
# docs/recipes/operating/kubernetes.md explains it.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

namespace: locust

resources:
  - namespace.yml
  - configmaps/locustfiles-config.yml
  - configmaps/master-config.yml
  - configmaps/worker-config.yml
  - master-service.yml
  - master-deployment.yml
  - master-disruption-budget.yml
  - worker-deployment.yml
  - worker-hpa.yml
  - network-policy.yml
  - ingress.yml
