# The rule with which prometheus-adapter serves the users of a worker to worker-hpa.yml. docs/kubernetes.md shows how to add it
# to a shared adapter. An adapter that serves nothing else can read this ConfigMap in place of all its rules.
#
# Prometheus must give the metric the labels `namespace` and `pod`.
apiVersion: v1
kind: ConfigMap
metadata:
  name: locust-adapter-rules
data:
  config.yaml: |
    rules:
      - seriesQuery: 'locust_users_per_worker{namespace!="",pod!=""}'
        resources:
          overrides:
            namespace: { resource: namespace }
            pod: { resource: pod }
        name:
          matches: "^locust_users_per_worker$"
          as: locust_users_per_worker
        metricsQuery: 'sum(<<.Series>>{<<.LabelMatchers>>}) by (<<.GroupBy>>)'
