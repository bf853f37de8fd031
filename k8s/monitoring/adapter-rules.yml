# The rule with which prometheus-adapter serves the users of a worker to worker-hpa.yml. docs/recipes/operating/kubernetes.md shows how to add it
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
    # For workers on demand: what runs that select a group need; 0 if none does, and no value without a leader. A tenth more,
    # because Kubernetes ignores a shortfall of up to 10 %, and the run would never start.
    externalRules:
      - seriesQuery: 'locust_workers_wanted{namespace!=""}'
        resources:
          overrides:
            namespace: { resource: namespace }
        metricsQuery: >-
          floor(1.1 * (
          sum(max by (group) (locust_workers_wanted{namespace="<<.LabelValuesByName.namespace>>",group=~"(.*,)?<<.LabelValuesByName.group>>(,.*)?"}))
          or 0 * max(locust_workers_wanted{namespace="<<.LabelValuesByName.namespace>>",group="default"})))
