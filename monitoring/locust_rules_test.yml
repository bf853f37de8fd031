# Each alert fires when it should, and not before or without need: `promtool test rules locust_rules_test.yml`.

rule_files: ["locust_rules.yml", "locust_recording_rules.yml"]
evaluation_interval: 15s

tests:
  # A healthy cluster with a follower: nothing fires.
  - interval: 15s
    input_series:
      - { series: 'up{job="locust-master",instance="m1:9090"}', values: '1x60' }
      - { series: 'locust_raft_is_leader{job="locust-master",instance="m1:9090"}', values: '1x60' }
      - { series: 'locust_raft_is_leader{job="locust-master",instance="m2:9090"}', values: '0x60' }
      - { series: 'locust_raft_peer_healthy{job="locust-master",instance="m1:9090",peer="master-2"}', values: '1x60' }
      - { series: 'locust_workers_connected{job="locust-master",instance="m1:9090"}', values: '60x60' }
      - { series: 'locust_workers_expected{job="locust-master",instance="m1:9090"}', values: '60x60' }
      - { series: 'locust_errors_rate{job="locust-master",instance="m1:9090"}', values: '0.01x60' }
      - { series: 'locust_running{job="locust-master",instance="m1:9090"}', values: '2x60' }
      - { series: 'locust_run_validity{job="locust-master",instance="m1:9090",verdict="INVALID"}', values: '0x60' }
      - { series: 'locust_run_validity{job="locust-master",instance="m1:9090",verdict="DEGRADED"}', values: '1x60' }
      - { series: 'locust_raft_leader_changes_total{job="locust-master",instance="m1:9090"}', values: '1x60' }
      - { series: 'locust_data_disk_free_bytes{job="locust-master",instance="m1:9090"}', values: '50x60' }
      - { series: 'locust_data_disk_size_bytes{job="locust-master",instance="m1:9090"}', values: '100x60' }
      - { series: 'locust_worker_unacked_batches{job="locust-worker",instance="w1:9090"}', values: '1x60' }
      - { series: 'locust_limits_near{job="locust-worker",instance="w1:9090"}', values: '0x60' }
      - { series: 'process_resident_memory_bytes{job="locust-worker",instance="w1:9090"}', values: '1e9x60' }
      - { series: 'locust_memory_limit_bytes{job="locust-worker",instance="w1:9090"}', values: '2e9x60' }
      - { series: 'locust_cert_expiry_timestamp_seconds{job="locust-master",instance="m1:9090"}', values: '40000000x60' }
      - { series: 'locust_stats_merge_lag_seconds{job="locust-master",instance="m1:9090"}', values: '2x60' }
      - { series: 'locust_cluster_survives_failover{job="locust-master",instance="m1:9090"}', values: '1x60' }
      - { series: 'locust_logins_total{job="locust-master",instance="m1:9090",result="wrong"}', values: '0+1x60' }
      - { series: 'locust_frames_rejected_total{job="locust-master",instance="m1:9090",reason="protocol"}', values: '0 1x60' }
      - { series: 'locust_tls_handshake_failures_total{job="locust-master",instance="m1:9090"}', values: '0x60' }
    alert_rule_test:
      - { eval_time: 14m, alertname: LocustMasterDown, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustMasterMissing, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustFailoverAtRisk, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustNoLeader, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustTwoLeaders, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustLeaderFlapping, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustRaftFsyncSlow, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustDiskFull, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustWorkerDisconnected, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustOutboxGrowing, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustHighErrorRate, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustRunInvalid, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustRunForgotten, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustHighMemoryUsage, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustLimitNear, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustCertificateExpires, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustStatisticsLate, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustLoginsRefused, exp_alerts: [] }
      - { eval_time: 14m, alertname: LocustLinksRejected, exp_alerts: [] }
  # A master is gone; the alert waits for a minute.
  - interval: 15s
    input_series:
      - { series: 'up{job="locust-master",instance="m1:9090"}', values: '1 0x20' }
    alert_rule_test:
      - { eval_time: 1m, alertname: LocustMasterDown, exp_alerts: [] }
      - eval_time: 3m
        alertname: LocustMasterDown
        exp_alerts:
          - exp_labels: { job: locust-master, instance: "m1:9090", severity: critical }
            exp_annotations:
              summary: "Master m1:9090 is down"
              description: "It has not answered for a minute. Two of three masters are enough; one more loss stops the cluster."
  # A master has lost its disk: it runs and answers Prometheus, and waits to be let in.
  - interval: 15s
    input_series:
      - { series: 'up{job="locust-master",instance="m2:9090"}', values: '1x40' }
      - { series: 'locust_raft_is_leader{job="locust-master",instance="m1:9090"}', values: '1x40' }
      - { series: 'locust_raft_peer_healthy{job="locust-master",instance="m1:9090",peer="master-2"}', values: '0x40' }
      - { series: 'locust_raft_peer_healthy{job="locust-master",instance="m1:9090",peer="master-3"}', values: '1x40' }
    alert_rule_test:
      - { eval_time: 1m, alertname: LocustMasterMissing, exp_alerts: [] }
      - { eval_time: 5m, alertname: LocustMasterDown, exp_alerts: [] }
      - eval_time: 5m
        alertname: LocustMasterMissing
        exp_alerts:
          - exp_labels: { peer: master-2, severity: critical }
            exp_annotations:
              summary: "Master master-2 takes no part"
              description: "It does not respond to the leader. It is down, unreachable, or waiting to be replaced with an empty disk."
  # Two clusters in namespaces of their own: each has a leader, and then one of them has none.
  - interval: 15s
    input_series:
      - { series: 'up{job="locust-master",instance="a1:9090",namespace="a"}', values: '1x40' }
      - { series: 'up{job="locust-master",instance="b1:9090",namespace="b"}', values: '1x8 0x32' }
      - { series: 'locust_raft_is_leader{job="locust-master",instance="a1:9090",namespace="a"}', values: '1x40' }
      - { series: 'locust_raft_is_leader{job="locust-master",instance="b1:9090",namespace="b"}', values: '1x8 stale' }
    alert_rule_test:
      - { eval_time: 2m, alertname: LocustTwoLeaders, exp_alerts: [] }
      - { eval_time: 2m, alertname: LocustNoLeader, exp_alerts: [] }
      - eval_time: 5m
        alertname: LocustNoLeader
        exp_alerts:
          - exp_labels: { namespace: b, severity: critical }
            exp_annotations:
              summary: "No leader"
              description: "Nothing can be started or stopped. Load ends when the workers' lease does. See 'akrida doctor'."
  # A master that leads again continues its counter, which then includes what the other leader has counted.
  - interval: 15s
    input_series:
      - { series: 'locust_requests_total{job="locust-master",instance="m1"}', values: '0+300x3 stale _ 1800 2100' }
      - { series: 'locust_requests_total{job="locust-master",instance="m2"}', values: '_x4 1200 1500 stale' }
      - { series: 'locust_worker_requests_total{job="locust-worker",instance="w1"}', values: '0+300x7' }
    promql_expr_test:
      - expr: round(job:locust_requests:rate1m)
        eval_time: 105s
        exp_samples:
          - { labels: '{job="locust-master"}', value: 20 }
  # What is recorded of each of two clusters is its own.
  - interval: 15s
    input_series:
      - { series: 'locust_requests_total{job="locust-master",namespace="a",result="ok"}', values: '0+15x20' }
      - { series: 'locust_requests_total{job="locust-master",namespace="a",result="failed"}', values: '0x20' }
      - { series: 'locust_requests_total{job="locust-master",namespace="b",result="ok"}', values: '0+15x20' }
      - { series: 'locust_requests_total{job="locust-master",namespace="b",result="failed"}', values: '0+15x20' }
      - { series: 'locust_current_latency_seconds{job="locust-master",namespace="a",percentile="95"}', values: '0.25x20' }
      - { series: 'locust_current_latency_seconds{job="locust-master",namespace="b",percentile="95"}', values: '0.5x20' }
    promql_expr_test:
      - expr: round(job:locust_requests:rate1m)
        eval_time: 4m
        exp_samples:
          - { labels: '{job="locust-master",namespace="a"}', value: 1 }
          - { labels: '{job="locust-master",namespace="b"}', value: 2 }
      - expr: job:locust_failures:ratio_rate1m
        eval_time: 4m
        exp_samples:
          - { labels: 'job:locust_failures:ratio_rate1m{job="locust-master",namespace="a"}', value: 0 }
          - { labels: 'job:locust_failures:ratio_rate1m{job="locust-master",namespace="b"}', value: 0.5 }
      - expr: name:locust_current_latency_seconds:max
        eval_time: 4m
        exp_samples:
          - { labels: 'name:locust_current_latency_seconds:max{namespace="a",percentile="95"}', value: 0.25 }
          - { labels: 'name:locust_current_latency_seconds:max{namespace="b",percentile="95"}', value: 0.5 }
  # The leader is gone and nobody follows it; also when no master answers at all.
  - interval: 15s
    input_series:
      - { series: 'locust_raft_is_leader{job="locust-master",instance="m2:9090"}', values: '1x4 stale' }
    alert_rule_test:
      - { eval_time: 1m, alertname: LocustNoLeader, exp_alerts: [] }
      - eval_time: 5m
        alertname: LocustNoLeader
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: "No leader"
              description: "Nothing can be started or stopped. Load ends when the workers' lease does. See 'akrida doctor'."
  # A change of leader: both say that they lead for one scrape.
  - interval: 15s
    input_series:
      - { series: 'locust_raft_is_leader{job="locust-master",instance="m1:9090"}', values: '1 1 1 0x20' }
      - { series: 'locust_raft_is_leader{job="locust-master",instance="m2:9090"}', values: '0 0 1x20' }
    alert_rule_test:
      - { eval_time: 5m, alertname: LocustTwoLeaders, exp_alerts: [] }
      - { eval_time: 5m, alertname: LocustNoLeader, exp_alerts: [] }
  # Two leaders stay.
  - interval: 15s
    input_series:
      - { series: 'locust_raft_is_leader{job="locust-master",instance="m1:9090"}', values: '1x20' }
      - { series: 'locust_raft_is_leader{job="locust-master",instance="m2:9090"}', values: '1x20' }
    alert_rule_test:
      - eval_time: 2m
        alertname: LocustTwoLeaders
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: "2 masters claim to be the leader"
              description: "One of them has the disk of another cluster; 'akrida cluster status' names it."
  # Masters are restarted one after the other, and the preferred one leads again at the end.
  - interval: 10s
    input_series:
      - { series: 'locust_raft_leader_changes_total{job="locust-master",instance="m1:9090"}', values: '0x30 1x10 2x10 3x60' }
    alert_rule_test:
      - { eval_time: 16m15s, alertname: LocustLeaderFlapping, exp_alerts: [] }
  # The lead changes every other minute.
  - interval: 1m
    input_series:
      - { series: 'locust_raft_leader_changes_total{job="locust-master",instance="m1:9090"}', values: '0+1x20' }
    alert_rule_test:
      - eval_time: 15m
        alertname: LocustLeaderFlapping
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "15 changes of leader in 15 minutes"
              description: "Check the network between the masters, their disks and their CPU."
  # A tenth of the writes takes more than 0.2 s.
  - interval: 15s
    input_series:
      - { series: 'locust_raft_wal_fsync_duration_seconds_bucket{job="locust-master",instance="m1:9090",le="0.1"}', values: '0+90x80' }
      - { series: 'locust_raft_wal_fsync_duration_seconds_bucket{job="locust-master",instance="m1:9090",le="0.2"}', values: '0+90x80' }
      - { series: 'locust_raft_wal_fsync_duration_seconds_bucket{job="locust-master",instance="m1:9090",le="0.4"}', values: '0+100x80' }
      - { series: 'locust_raft_wal_fsync_duration_seconds_bucket{job="locust-master",instance="m1:9090",le="+Inf"}', values: '0+100x80' }
    alert_rule_test:
      - { eval_time: 4m, alertname: LocustRaftFsyncSlow, exp_alerts: [] }
      - eval_time: 15m
        alertname: LocustRaftFsyncSlow
        exp_alerts:
          - exp_labels: { instance: "m1:9090", severity: warning }
            exp_annotations:
              summary: "The disk of m1:9090 is slow"
              description: "1 % of its writes take 380ms or more; all commits wait for them."
  # A disk has 5 % left.
  - interval: 15s
    input_series:
      - { series: 'locust_data_disk_free_bytes{job="locust-master",instance="m1:9090"}', values: '5x60' }
      - { series: 'locust_data_disk_size_bytes{job="locust-master",instance="m1:9090"}', values: '100x60' }
    alert_rule_test:
      - eval_time: 10m
        alertname: LocustDiskFull
        exp_alerts:
          - exp_labels: { job: locust-master, instance: "m1:9090", severity: warning }
            exp_annotations:
              summary: "The disk of m1:9090 is nearly full"
              description: "5% is left for the data directory. A master that cannot write exits."
  # Ten of sixty workers are missing, then eleven. Followers tell nothing of workers.
  - interval: 15s
    input_series:
      - { series: 'locust_workers_connected{job="locust-master",instance="m1:9090"}', values: '50x20 49x20' }
      - { series: 'locust_workers_expected{job="locust-master",instance="m1:9090"}', values: '60x40' }
    alert_rule_test:
      - { eval_time: 5m, alertname: LocustWorkerDisconnected, exp_alerts: [] }
      - eval_time: 9m
        alertname: LocustWorkerDisconnected
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "Only 49 workers are connected"
              description: "Fewer than five of six that `expect_workers` asks for."
  # An autoscaler runs 10 workers, and that is what is expected.
  - interval: 15s
    input_series:
      - { series: 'locust_workers_connected{job="locust-master",instance="m1:9090"}', values: '10x40' }
      - { series: 'locust_workers_expected{job="locust-master",instance="m1:9090"}', values: '10x40' }
    alert_rule_test:
      - { eval_time: 9m, alertname: LocustWorkerDisconnected, exp_alerts: [] }
  # A worker cannot hand its statistics over.
  - interval: 15s
    input_series:
      - { series: 'locust_worker_unacked_batches{job="locust-worker",instance="w1:9090"}', values: '0+15x20' }
    alert_rule_test:
      - { eval_time: 1m, alertname: LocustOutboxGrowing, exp_alerts: [] }
      - eval_time: 3m
        alertname: LocustOutboxGrowing
        exp_alerts:
          - exp_labels: { job: locust-worker, instance: "w1:9090", severity: warning }
            exp_annotations:
              summary: "w1:9090 has 180 seconds of unacknowledged statistics"
              description: "The masters do not acknowledge them. Nothing is lost while the worker runs: do not stop it."
  # One request in ten fails.
  - interval: 15s
    input_series:
      - { series: 'locust_errors_rate{job="locust-master",instance="m1:9090"}', values: '0.1x60' }
    alert_rule_test:
      - { eval_time: 4m, alertname: LocustHighErrorRate, exp_alerts: [] }
      - eval_time: 6m
        alertname: LocustHighErrorRate
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "10% of the requests fail"
              description: "Of the last 10 s, on all workers together."
  # The figures of a run are worth nothing. Once it has ended, nobody needs to act.
  - interval: 15s
    input_series:
      - { series: 'locust_run_validity{job="locust-master",instance="m1:9090",verdict="INVALID"}', values: '1x60' }
      - { series: 'locust_running{job="locust-master",instance="m1:9090"}', values: '2x20 0x40' }
    alert_rule_test:
      - eval_time: 3m
        alertname: LocustRunInvalid
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "The results of this run do not describe the target"
              description: "The workers are overloaded. The report names the reason; add workers or reduce the users."
      - { eval_time: 10m, alertname: LocustRunInvalid, exp_alerts: [] }
  # A worker uses 1.9 of 2 GB; a master may use more than that.
  - interval: 15s
    input_series:
      - { series: 'process_resident_memory_bytes{job="locust-worker",instance="w1:9090"}', values: '1900000000x60' }
      - { series: 'locust_memory_limit_bytes{job="locust-worker",instance="w1:9090"}', values: '2000000000x60' }
      - { series: 'process_resident_memory_bytes{job="locust-master",instance="m1:9090"}', values: '1900000000x60' }
      - { series: 'locust_memory_limit_bytes{job="locust-master",instance="m1:9090"}', values: '4000000000x60' }
    alert_rule_test:
      - eval_time: 6m
        alertname: LocustHighMemoryUsage
        exp_alerts:
          - exp_labels: { job: locust-worker, instance: "w1:9090", severity: warning }
            exp_annotations:
              summary: "w1:9090 uses 1.77GiB of memory"
              description: "That is near its limit. Beyond it a master starts no runs, and a worker joins none."
  # A limit is near.
  - interval: 15s
    input_series:
      - { series: 'locust_limits_near{job="locust-master",instance="m1:9090"}', values: '1x60' }
    alert_rule_test:
      - eval_time: 6m
        alertname: LocustLimitNear
        exp_alerts:
          - exp_labels: { job: locust-master, instance: "m1:9090", severity: warning }
            exp_annotations:
              summary: "m1:9090 is near a limit"
              description: "See its log and 'akrida cluster status'."
  # The leader does not get on with merging.
  - interval: 15s
    input_series:
      - { series: 'locust_stats_merge_lag_seconds{job="locust-master",instance="m1:9090"}', values: '90x20' }
    alert_rule_test:
      - eval_time: 2m
        alertname: LocustStatisticsLate
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "The statistics are 1m 30s behind the run"
              description: "Nothing is lost, but thresholds are evaluated late. The leader or a worker is too busy, or a link is slow."
  # Somebody guesses passwords, ten a minute.
  - interval: 1m
    input_series:
      - { series: 'locust_logins_total{job="locust-master",instance="m1:9090",result="wrong"}', values: '0+10x20' }
    alert_rule_test:
      - eval_time: 10m
        alertname: LocustLoginsRefused
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "50 logins failed in 5 minutes"
              description: "Passwords are being guessed, or a client has an old one. The masters' logs show the source address."
  # A worker without TLS calls a master that has it, again and again.
  - interval: 1m
    input_series:
      - { series: 'locust_frames_rejected_total{job="locust-master",instance="m1:9090",reason="protocol"}', values: '0x20' }
      - { series: 'locust_tls_handshake_failures_total{job="locust-master",instance="m1:9090"}', values: '0+5x20' }
    alert_rule_test:
      - eval_time: 15m
        alertname: LocustLinksRejected
        exp_alerts:
          - exp_labels: { instance: "m1:9090", severity: warning }
            exp_annotations:
              summary: "m1:9090 rejects connections"
              description: "50 links failed in 10 minutes: another program, another version, or a certificate."
  # Three clusters would not survive: one with all its masters, a lone master, and one whose master is missing.
  - interval: 1m
    input_series:
      - { series: 'locust_cluster_survives_failover{job="locust-master",namespace="a"}', values: '0x10' }
      - { series: 'locust_raft_peer_healthy{job="locust-master",namespace="a",peer="m2"}', values: '1x10' }
      - { series: 'locust_cluster_survives_failover{job="locust-master",namespace="b"}', values: '0x10' }
      - { series: 'locust_cluster_survives_failover{job="locust-master",namespace="c"}', values: '0x10' }
      - { series: 'locust_raft_peer_healthy{job="locust-master",namespace="c",peer="m2"}', values: '0x10' }
    alert_rule_test:
      - { eval_time: 4m, alertname: LocustFailoverAtRisk, exp_alerts: [] }
      - eval_time: 6m
        alertname: LocustFailoverAtRisk
        exp_alerts:
          - exp_labels: { namespace: a, severity: warning }
            exp_annotations:
              summary: "The cluster would not survive the loss of a master, or a rolling restart"
              description: "'akrida cluster status' names the cause and the remedy."
  # A certificate ends in ten days.
  - interval: 15s
    input_series:
      - { series: 'locust_cert_expiry_timestamp_seconds{job="locust-master",instance="m1:9090"}', values: '864060x60' }
    alert_rule_test:
      - eval_time: 1m
        alertname: LocustCertificateExpires
        exp_alerts:
          - exp_labels: { job: locust-master, instance: "m1:9090", severity: warning }
            exp_annotations:
              summary: "The certificate of m1:9090 expires in 10d 0h 0m 0s"
              description: "Replace its files; the node reloads them. If the cluster renews it, the node's log says why that fails."
  # Only the later of two runs fails. After three minutes it becomes the oldest, and its gauges lose their labels.
  - interval: 15s
    input_series:
      - { series: 'locust_errors_rate{job="locust-master",instance="m1:9090"}', values: '0x11 0.1x20' }
      - { series: 'locust_errors_rate{job="locust-master",instance="m1:9090",run="b2",scenario="search"}', values: '0.1x11 stale' }
      - { series: 'locust_run_requests_total{job="locust-master",instance="m1:9090",run="a1",scenario="shop",result="ok"}', values: '0+900x11 9900x3 stale' }
      - { series: 'locust_run_requests_total{job="locust-master",instance="m1:9090",run="a1",scenario="shop",result="failed"}', values: '0x15 stale' }
      - { series: 'locust_run_requests_total{job="locust-master",instance="m1:9090",run="b2",scenario="search",result="ok"}', values: '0+9x32' }
      - { series: 'locust_run_requests_total{job="locust-master",instance="m1:9090",run="b2",scenario="search",result="failed"}', values: '0+1x32' }
    alert_rule_test:
      - { eval_time: 4m, alertname: LocustHighErrorRate, exp_alerts: [] }
      - eval_time: 5m
        alertname: LocustHighErrorRate
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "10% of the requests fail"
              description: "Of the last 10 s, on all workers together. Run b2 (search) is failing."
  # Only the later run is invalid. Its alert ends with it, although the oldest run goes on.
  - interval: 15s
    input_series:
      - { series: 'locust_run_validity{job="locust-master",instance="m1:9090",verdict="INVALID"}', values: '0x20' }
      - { series: 'locust_running{job="locust-master",instance="m1:9090"}', values: '2x20' }
      - { series: 'locust_run_validity{job="locust-master",instance="m1:9090",run="b2",scenario="search",verdict="INVALID"}', values: '1x12' }
      - { series: 'locust_running{job="locust-master",instance="m1:9090",run="b2",scenario="search"}', values: '2x8 0x3' }
    alert_rule_test:
      - eval_time: 1m
        alertname: LocustRunInvalid
        exp_alerts:
          - exp_labels: { run: b2, scenario: search, severity: warning }
            exp_annotations:
              summary: "The results of this run do not describe the target"
              description: "The workers are overloaded. The report names the reason; add workers or reduce the users."
      - { eval_time: 2m30s, alertname: LocustRunInvalid, exp_alerts: [] }
  # Scaled to zero: workers are missing only once a run wants some.
  - interval: 1m
    input_series:
      - { series: 'locust_workers_connected{job="locust-master",instance="m1:9090"}', values: '0x8' }
      - { series: 'locust_workers_expected{job="locust-master",instance="m1:9090"}', values: '1x8' }
      - { series: 'locust_workers_wanted{job="locust-master",instance="m1:9090",group="default"}', values: '0x4 3x3' }
    alert_rule_test:
      - { eval_time: 4m, alertname: LocustWorkerDisconnected, exp_alerts: [] }
      - eval_time: 8m
        alertname: LocustWorkerDisconnected
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations:
              summary: "Only 0 workers are connected"
              description: "Fewer than five of six that `expect_workers` asks for."
