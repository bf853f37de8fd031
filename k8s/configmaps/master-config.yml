apiVersion: v1
kind: ConfigMap
metadata:
  name: master-config
data:
  master.yml: |
    # Read by every master: the name of its pod says which one it is. docs/reference/configuration.md explains every key.
    master_cluster:
      nodes:
        - { name: locust-master-0, host: locust-master-0, priority: 100 }
        - { name: locust-master-1, host: locust-master-1, priority: 90 }
        - { name: locust-master-2, host: locust-master-2, priority: 80 }

    master:
      web:
        auth_credentials: "admin:${AKRIDA_WEB_PASSWORD}"
        # Where pods have their addresses, the ingress controller among them. Otherwise all people come from one address, and
        # whoever guesses passwords shuts everybody out.
        trusted_proxies: ["10.0.0.0/8", "172.16.0.0/12", "192.168.0.0/16", "100.64.0.0/10", "fc00::/7"]
      cluster:
        secret: "${AKRIDA_CLUSTER_SECRET}"
        # So that no worker can pass for a master.
        worker_secret: "${AKRIDA_WORKER_SECRET}"
      workers:
        expect_workers_max_wait: 5m
      resources:
        # Below the memory limit of the pod.
        max_memory_usage: 3500Mi
      data_dir: /var/lib/akrida
      monitoring:
        metrics_enabled: true
        metrics_port: 9090
        health_check_port: 8080
      logging:
        format: json
      drills:
        enabled: "${AKRIDA_DRILLS:-false}"
