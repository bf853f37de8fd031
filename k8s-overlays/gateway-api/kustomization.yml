# The production overlay with a Gateway API route in place of the Ingresses. Name your Gateway and host in http-route.yml, and
# the namespace of the Gateway's proxy pods below.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

namespace: locust

resources:
  - ../production
  - http-route.yml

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
      kind: NetworkPolicy
      name: locust-master
    patch: |
      - { op: replace, path: /spec/ingress/2/from/1/namespaceSelector/matchLabels/kubernetes.io~1metadata.name, value: gateways }
