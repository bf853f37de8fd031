# All on one node, such as a laptop's: masters side by side, two workers, little memory, no ingress.
#
#   kubectl port-forward -n locust service/locust-master-service 8089

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

resources:
  - ../../k8s

images:
  - name: akrida
    newTag: 0.5.0-dev

patches:
  - target:
      kind: Ingress
    patch: |
      apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata:
        name: any
      $patch: delete
  - target:
      kind: StatefulSet
      name: locust-master
    patch: |
      - { op: remove, path: /spec/template/spec/affinity }
      - { op: replace, path: /spec/template/spec/containers/0/resources/requests, value: { cpu: 100m, memory: 128Mi } }
      - { op: replace, path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage, value: 1Gi }
  - target:
      kind: Deployment
      name: locust-worker
    patch: |
      - { op: replace, path: /spec/template/spec/containers/0/resources/requests, value: { cpu: 100m, memory: 128Mi } }
  - target:
      kind: HorizontalPodAutoscaler
      name: locust-worker-hpa
    patch: |
      - { op: replace, path: /spec/minReplicas, value: 2 }
      - { op: replace, path: /spec/maxReplicas, value: 4 }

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
