# The production overlay with as many workers as active and queued runs need, and at least one. Needs prometheus-adapter with
# the external rule of k8s/monitoring/adapter-rules.yml.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

namespace: locust

resources:
  - ../production

patches:
  - path: worker-hpa.yml
  - path: worker-config.yml
  # How long a terminating worker may take to finish its run. Longer than your longest run.
  - target:
      kind: Deployment
      name: locust-worker
    patch: |
      - { op: replace, path: /spec/template/spec/terminationGracePeriodSeconds, value: 86400 }

# Masters expect as many workers as there are at least.
replacements:
  - source:
      kind: HorizontalPodAutoscaler
      name: locust-worker-hpa
      fieldPath: spec.minReplicas
    targets:
      - select:
          kind: StatefulSet
          name: locust-master
        fieldPaths:
          - spec.template.spec.containers.[name=locust-master].env.[name=LOCUST_EXPECT_WORKERS].value
