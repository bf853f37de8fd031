# Rules and dashboard as ConfigMaps, made of the very files beside this one:
#
#   kubectl apply -n monitoring -k monitoring
#
# Grafana's sidecar finds the dashboard by its label. Prometheus gets the rules as a volume. Where Prometheus Operator runs,
# operator/ has the rules as it wants them, and has it find masters and workers. docs/recipes/operating/kubernetes.md explains it.

apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization

configMapGenerator:
  - name: locust-rules
    files:
      - locust_rules.yml
      - locust_recording_rules.yml
  - name: locust-dashboard
    files:
      - akrida.json=grafana/dashboards/akrida.json
    options:
      labels:
        grafana_dashboard: "1"

generatorOptions:
  disableNameSuffixHash: true
