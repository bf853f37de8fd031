# What is asked for often, and what is worth keeping for longer than raw samples. On Kubernetes each namespace has a cluster of
# its own.

groups:
  - name: locust_recording
    rules:
      - record: job:locust_requests:rate1m
        expr: >-
          label_replace(sum by (namespace) (rate(locust_worker_requests_total{job="locust-worker"}[1m])), "job", "locust-master", "", "")
          or sum by (namespace, job) (rate(locust_requests_total{job="locust-master"}[1m]))
      - record: job:locust_failures:ratio_rate1m
        expr: >-
          sum by (namespace, job) (rate(locust_requests_total{job="locust-master", result="failed"}[1m]))
          / sum by (namespace, job) (rate(locust_requests_total{job="locust-master"}[1m]))
      - record: name:locust_current_latency_seconds:max
        expr: max by (namespace, run, scenario, method, name, percentile) (locust_current_latency_seconds{job="locust-master"})
