# What every installation has of its own: the image, the host name, how many workers.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../../k8s

images:
  - name: akrida
    newName: registry.example/akrida
    # A version, never `latest`: masters and workers are upgraded when you say so.
    newTag: 0.5.0-dev

patches:
  - target:
      kind: Ingress
    patch: |
      - { op: replace, path: /spec/rules/0/host, value: locust.company.com }
      - { op: replace, path: /spec/tls/0/hosts/0, value: locust.company.com }
  - target:
      kind: HorizontalPodAutoscaler
      name: locust-worker-hpa
    patch: |
      - { op: replace, path: /spec/minReplicas, value: 10 }
      - { op: replace, path: /spec/maxReplicas, value: 100 }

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
