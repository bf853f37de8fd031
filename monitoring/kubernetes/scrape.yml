# Finds masters and workers that are pods in the namespace `locust`. Prometheus takes this file from 2.43 on:
#
#   scrape_config_files: ["kubernetes/scrape.yml"]
#
# Before, copy the jobs into scrape_configs of prometheus.yml. Prometheus of Debian cannot find pods.

scrape_configs:
  - job_name: "locust-pods"
    kubernetes_sd_configs:
      - role: pod
        namespaces:
          names: ["locust"]
    relabel_configs:
      - source_labels: [__meta_kubernetes_pod_label_app]
        action: keep
        regex: "locust-(master|worker|worker-group)"
      - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_scrape]
        action: keep
        regex: "true"
      # A pod is found once for each of its ports; the annotation says which one to ask.
      - source_labels: [__address__, __meta_kubernetes_pod_annotation_prometheus_io_port]
        regex: '(.+?)(?::\d+)?;(\d+)'
        replacement: "$1:$2"
        target_label: __address__
      - source_labels: [__meta_kubernetes_pod_annotation_prometheus_io_path]
        regex: "(.+)"
        target_label: __metrics_path__
      # The rules and the dashboard know masters and workers by their job.
      - source_labels: [__meta_kubernetes_pod_label_app]
        regex: "(locust-master|locust-worker).*"
        target_label: job
      # An adapter for the autoscaler needs these two.
      - source_labels: [__meta_kubernetes_namespace]
        target_label: namespace
      - source_labels: [__meta_kubernetes_pod_name]
        target_label: pod
    metric_relabel_configs:
      - source_labels: [__name__]
        regex: "locust_(requests|stats)_current_failures_per_second"
        target_label: __name__
        replacement: "locust_${1}_current_fail_per_sec"
