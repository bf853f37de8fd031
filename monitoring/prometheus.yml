# Prometheus for a cluster on machines of your own. Copy this folder to /etc/prometheus and name your hosts below, or in the
# files of targets/, which are read again whenever they change. docs/reference/monitoring.md says what each metric means.
#
# Prometheus itself listens on 9090, too. On a machine that also runs a master or worker, give one of them another port:
# `monitoring.metrics_port` there, or `--web.listen-address` here.

global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - "locust_rules.yml"
  - "locust_recording_rules.yml"

scrape_configs:
  - job_name: "locust-master"
    scrape_interval: 10s
    metrics_path: "/metrics"
    static_configs:
      - targets:
          - "master-1:9090"
          - "master-2:9090"
          - "master-3:9090"
    # Names that exporters for Locust use, and that Prometheus' own rules for names do not allow.
    metric_relabel_configs:
      - source_labels: [__name__]
        regex: "locust_(requests|stats)_current_failures_per_second"
        target_label: __name__
        replacement: "locust_${1}_current_fail_per_sec"

  # Workers come and go: they are named in a file. kubernetes/scrape.yml finds those that are pods.
  - job_name: "locust-worker"
    file_sd_configs:
      - files: ["targets/workers*.yml"]

  - job_name: "node-exporter"
    static_configs:
      - targets:
          - "node1:9100"
          - "node2:9100"
          - "node3:9100"

  # haproxy/haproxy.cfg and nginx/locust-lb.conf tell of themselves on the balancer itself only. For Nginx an exporter beside
  # it makes metrics of that, which targets/balancers.yml names; let Prometheus reach those of HAProxy, or run it there.
  - job_name: "locust-balancer"
    file_sd_configs:
      - files: ["targets/balancers*.yml"]

alerting:
  alertmanagers:
    - static_configs:
        - targets: ["alertmanager:9093"]
