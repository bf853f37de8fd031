apiVersion: v1
kind: ConfigMap
metadata:
  name: worker-config
data:
  worker.yml: |
    # docs/reference/configuration.md explains every key.
    worker:
      master:
        hosts:
          - locust-master-0
          - locust-master-1
          - locust-master-2
      cluster:
        secret: "${AKRIDA_WORKER_SECRET}"
      resources:
        max_users: 1000
        # Below the memory limit of the pod.
        memory_limit: 1800Mi
      monitoring:
        metrics_enabled: true
        metrics_port: 9090
        health_check_port: 8080
      logging:
        format: json
