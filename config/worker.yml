# A worker of the masters in config/master-ha.yml. All workers may read this same file:
#
#   akrida --config config/worker.yml
#
# docs/reference/configuration.md explains every key; `akrida check-config config/worker.yml` prints what follows from this file.

worker:
  master:
    # Every master. One name that stands for all of them in DNS does as well: `host: masters.example`.
    hosts: ["10.0.1.10", "10.0.1.11", "10.0.1.12"]
    port: 5557
    connection_timeout: 5
    # After all masters were tried; without `max_reconnect_attempts` for ever. Load does not wait for a master.
    reconnect_interval: 1

  cluster:
    # The same as in config/master-ha.yml.
    secret: "${AKRIDA_CLUSTER_SECRET}"

  identity:
    # One name for each worker, the same after a restart. HOSTNAME is the name of this machine unless it is set;
    # the variable WORKER_NODE_ID wins over this key.
    node_id: "${HOSTNAME}"
    tags: ["region:us-west", "zone:a", "type:standard"]

  # Without limits it has one event loop for each core, and as many users as the masters give it.
  # resources:
  #   # The other workers run those above.
  #   max_users: 10000
  #   # Two cores, so two event loops.
  #   cpu_limit: "2000m"
  #   # A worker that uses more takes part in no further run.
  #   memory_limit: "8Gi"

  performance:
    connection_pool_size: 100
    dns_cache_size: 1000

  monitoring:
    metrics_enabled: true
    metrics_port: 9090
    health_check_port: 8080

  logging:
    level: "INFO"
    format: "json"
    file: "/var/log/akrida/worker.log"
    max_size: "100MB"
    backup_count: 5
