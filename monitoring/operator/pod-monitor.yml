# Masters and workers in all namespaces. The rules and the dashboard know them by their job, which is the label `app`.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: locust
spec:
  jobLabel: app
  namespaceSelector:
    any: true
  selector:
    matchExpressions:
      - key: app
        operator: In
        values: ["locust-master", "locust-worker", "locust-worker-group"]
  podMetricsEndpoints:
    - port: metrics
      path: /metrics
      interval: 15s
      # The worker groups of the chart belong to the same job as other workers.
      relabelings:
        - sourceLabels: [__meta_kubernetes_pod_label_app]
          regex: locust-worker-group
          targetLabel: job
          replacement: locust-worker
      # Names that exporters for Locust use, and that Prometheus' own rules for names do not allow.
      metricRelabelings:
        - sourceLabels: [__name__]
          regex: "locust_(requests|stats)_current_failures_per_second"
          targetLabel: __name__
          replacement: "locust_${1}_current_fail_per_sec"
