# Three masters, each on a machine of its own. Every master reads this same file and is told which one it is:
#
#   akrida --config config/master-ha.yml --node master-1
#
# docs/reference/configuration.md explains every key; `akrida check-config config/master-ha.yml` prints what follows from this file.

master_cluster:
  enabled: true
  # An odd number. Three survive the loss of one, five the loss of two.
  nodes:
    - name: "master-1"
      # Where the other masters and the workers reach this one.
      host: "10.0.1.10"
      port: 5557
      web_port: 8089
      # Of two masters that could lead, the one with the higher priority does. Make them distinct.
      priority: 100

    - name: "master-2"
      host: "10.0.1.11"
      port: 5557
      web_port: 8089
      priority: 90

    - name: "master-3"
      host: "10.0.1.12"
      port: 5557
      web_port: 8089
      priority: 80

  # For one data centre. A lost leader is replaced after one to two timeouts; until then actions in the web UI wait, for
  # five seconds at most. Load does not wait.
  election:
    enabled: true
    timeout: 500ms
    heartbeat_interval: 100ms

  synchronization:
    enabled: true
    # Statistics reach all masters at least so often. Nothing is lost in between: workers keep what is not safe yet.
    sync_interval: 10
    conflict_resolution: "latest_wins"

master:
  bind:
    host: "0.0.0.0"

  web:
    host: "0.0.0.0"
    # Who signs in, here one operator. Set AKRIDA_WEB_PASSWORD in the environment of the masters.
    auth_credentials: "admin:${AKRIDA_WEB_PASSWORD}"
    # More people, each with a password or the hash that `akrida hash-password` prints. Viewers look on.
    # auth_users:
    #   - { name: "bob", password: "${BOBS_PASSWORD}", role: "viewer" }
    # Without a balancer that speaks HTTPS, let the masters do it, or passwords are sent in the clear:
    # tls: { certificate: "web.pem", key: "web.key" }
    # Proxies in front of the masters, such as those in nginx/ and haproxy/.
    trusted_proxies: ["127.0.0.1"]

  cluster:
    # What all masters and workers know; the same in config/worker.yml.
    secret: "${AKRIDA_CLUSTER_SECRET}"
    # Or another one for workers, so that none of them can pass for a master. It is `secret` in config/worker.yml then.
    # worker_secret: "${AKRIDA_WORKER_SECRET}"

  workers:
    # How many you have. A run that starts by itself waits for them, and an alert fires when more than a sixth are missing.
    # For any other run one worker is enough.
    expect_workers: 60
    expect_workers_max_wait: 120
    # Heartbeats that are missed in a row before a worker counts as lost.
    heartbeat_liveness: 10
    heartbeat_interval: 1

  load_distribution:
    strategy: "round_robin"  # round_robin, least_loaded, weighted
    rebalance_interval: 30

  fault_tolerance:
    # For a LAN. Its users move to other workers once a silent worker has surely stopped them.
    worker_timeout: 10s
    retry_failed_workers: true
    max_retries: 3
    on_loss: replace  # replace, continue, fail

  resources:
    max_memory_usage: "4GB"
    max_cpu_usage: "80%"
    max_connections: 10000

  data_dir: /var/lib/akrida

  monitoring:
    metrics_enabled: true
    metrics_port: 9090

  logging:
    level: "INFO"
    format: "json"
