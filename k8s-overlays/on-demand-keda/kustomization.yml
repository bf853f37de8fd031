# As k8s-overlays/on-demand-hpa, but from zero workers, with KEDA. Enter your Prometheus in scaled-object.yml, and your
# namespace in its query if that is not `locust`.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

namespace: locust

resources:
  - ../on-demand-hpa
  - scaled-object.yml

patches:
  # KEDA creates its own.
  - patch: |
      apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata:
        name: locust-worker-hpa
      $patch: delete
