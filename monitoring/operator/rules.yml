# The rules of ../locust_rules.yml and ../locust_recording_rules.yml, as objects. Change them there as well: a test compares them.
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: locust-alerts
spec:
  groups:
    - name: locust_alerts
      rules:
        - alert: LocustMasterDown
          expr: up{job="locust-master"} == 0
          for: 1m
          labels: { severity: critical }
          annotations:
            summary: "Master {{ $labels.instance }} is down"
            description: "It has not answered for a minute. Two of three masters are enough; one more loss stops the cluster."

        - alert: LocustMasterMissing
          expr: min by (namespace, peer) (locust_raft_peer_healthy{job="locust-master"}) < 1
          for: 2m
          labels: { severity: critical }
          annotations:
            summary: "Master {{ $labels.peer }} takes no part"
            description: "It does not respond to the leader. It is down, unreachable, or waiting to be replaced with an empty disk."

        - alert: LocustFailoverAtRisk
          # Not for a lone master, which has no peers, nor while LocustMasterMissing says why.
          expr: >-
            min by (namespace) (locust_cluster_survives_failover{job="locust-master"}) == 0
            and min by (namespace) (locust_raft_peer_healthy{job="locust-master"}) == 1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: "The cluster would not survive the loss of a master, or a rolling restart"
            description: "'akrida cluster status' names the cause and the remedy."

        - alert: LocustNoLeader
          expr: >-
            (max by (namespace) (locust_raft_is_leader{job="locust-master"})
            or 0 * max by (namespace) (up{job="locust-master"} or absent(up{job="locust-master"}))) < 1
          for: 30s
          labels: { severity: critical }
          annotations:
            summary: "No leader"
            description: "Nothing can be started or stopped. Load ends when the workers' lease does. See 'akrida doctor'."

        - alert: LocustTwoLeaders
          expr: count by (namespace) (locust_raft_is_leader{job="locust-master"} == 1) > 1
          for: 30s
          labels: { severity: critical }
          annotations:
            summary: "{{ $value }} masters claim to be the leader"
            description: "One of them has the disk of another cluster; 'akrida cluster status' names it."

        - alert: LocustLeaderFlapping
          # More than three. What has increased is an estimate, a little above the count.
          expr: max by (namespace) (increase(locust_raft_leader_changes_total{job="locust-master"}[15m])) > 3.5
          labels: { severity: warning }
          annotations:
            summary: "{{ $value | humanize }} changes of leader in 15 minutes"
            description: "Check the network between the masters, their disks and their CPU."

        - alert: LocustRaftFsyncSlow
          expr: >-
            histogram_quantile(0.99, sum by (instance, le)
            (rate(locust_raft_wal_fsync_duration_seconds_bucket{job="locust-master"}[5m]))) > 0.1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: "The disk of {{ $labels.instance }} is slow"
            description: "1 % of its writes take {{ $value | humanizeDuration }} or more; all commits wait for them."

        - alert: LocustDiskFull
          expr: locust_data_disk_free_bytes / locust_data_disk_size_bytes < 0.1
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: "The disk of {{ $labels.instance }} is nearly full"
            description: "{{ $value | humanizePercentage }} is left for the data directory. A master that cannot write exits."

        - alert: LocustWorkerDisconnected
          # A cluster that scales to zero has the lowest `expect_workers`, 1, and needs no worker while it is idle.
          expr: >-
            max by (namespace) (locust_workers_connected{job="locust-master"})
            < 0.83 * max by (namespace) (locust_workers_expected{job="locust-master"})
            unless (max by (namespace) (locust_workers_expected{job="locust-master"}) == 1
            and max by (namespace) (locust_workers_wanted{job="locust-master"}) == 0)
          for: 2m
          labels: { severity: warning }
          annotations:
            summary: "Only {{ $value }} workers are connected"
            description: "Fewer than five of six that `expect_workers` asks for."

        - alert: LocustOutboxGrowing
          expr: locust_worker_unacked_batches > 30
          for: 1m
          labels: { severity: warning }
          annotations:
            summary: "{{ $labels.instance }} has {{ $value }} seconds of unacknowledged statistics"
            description: "The masters do not acknowledge them. Nothing is lost while the worker runs: do not stop it."

        - alert: LocustStatisticsLate
          expr: max by (namespace) (locust_stats_merge_lag_seconds{job="locust-master"}) > 15
          for: 1m
          labels: { severity: warning }
          annotations:
            summary: "The statistics are {{ $value | humanizeDuration }} behind the run"
            description: "Nothing is lost, but thresholds are evaluated late. The leader or a worker is too busy, or a link is slow."

        - alert: LocustHighErrorRate
          # The worst run. Not by `run`: a run loses that label when it becomes the oldest, which would restart the five minutes.
          expr: max by (namespace) (locust_errors_rate{job="locust-master"}) > 0.05
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: "{{ $value | humanizePercentage }} of the requests fail"
            description: >-
              Of the last 10 s, on all workers together.
              {{- $rate := "sum by (run, scenario) (rate(locust_run_requests_total{namespace=%q,result=~%q}[2m]))" }}
              {{- $failing := print (printf $rate $labels.namespace "failed") " / " (printf $rate $labels.namespace ".+") " > 0.05" }}
              {{- range query $failing | sortByLabel "run" }} Run {{ .Labels.run }} ({{ .Labels.scenario }}) is failing.{{ end }}

        - alert: LocustRunInvalid
          expr: >-
            max by (namespace, run, scenario) (locust_run_validity{job="locust-master", verdict="INVALID"}) == 1
            and max by (namespace, run, scenario) (locust_running{job="locust-master"}) > 0
          for: 30s
          labels: { severity: warning }
          annotations:
            summary: "The results of this run do not describe the target"
            description: "The workers are overloaded. The report names the reason; add workers or reduce the users."

        - alert: LocustRunForgotten
          # Throughout the last day; what was not scraped does not count.
          expr: >-
            min_over_time(max by (namespace) (locust_running{job="locust-master"})[1d:1m]) > 0
            and max by (namespace) (locust_running{job="locust-master"} offset 1d) > 0
          labels: { severity: warning }
          annotations:
            summary: "There has been load for a whole day"
            description: "A run without a run time may have been forgotten. The audit log shows who started it; 'akrida runs stop' ends it."

        - alert: LocustScheduleMissed
          # The count differs from that of an hour ago. increase() would overlook a series that begins at 1, as that of a new
          # leader does after an outage.
          expr: >-
            max by (namespace, schedule) (locust_schedule_missed_total{job="locust-master"}) > 0
            unless max by (namespace, schedule) (locust_schedule_missed_total{job="locust-master"})
            == last_over_time(max by (namespace, schedule) (locust_schedule_missed_total{job="locust-master"})[1d:1m] offset 1h)
          labels: { severity: warning }
          annotations:
            summary: "Schedule {{ $labels.schedule }} missed an occurrence"
            description: "See 'akrida schedules list' and the leader's log."

        - alert: LocustHighMemoryUsage
          expr: process_resident_memory_bytes{job=~"locust-.*"} > 0.9 * locust_memory_limit_bytes
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: "{{ $labels.instance }} uses {{ $value | humanize1024 }}B of memory"
            description: "That is near its limit. Beyond it a master starts no runs, and a worker joins none."

        - alert: LocustLimitNear
          expr: locust_limits_near > 0
          for: 5m
          labels: { severity: warning }
          annotations:
            summary: "{{ $labels.instance }} is near a limit"
            description: "See its log and 'akrida cluster status'."

        - alert: LocustLoginsRefused
          expr: sum by (namespace) (increase(locust_logins_total{job="locust-master", result=~"wrong|too_many"}[5m])) > 20
          labels: { severity: warning }
          annotations:
            summary: "{{ $value | humanize }} logins failed in 5 minutes"
            description: "Passwords are being guessed, or a client has an old one. The masters' logs show the source address."

        - alert: LocustLinksRejected
          expr: >-
            sum by (instance) (increase(locust_frames_rejected_total[10m]))
            + sum by (instance) (increase(locust_tls_handshake_failures_total[10m])) > 10
          labels: { severity: warning }
          annotations:
            summary: "{{ $labels.instance }} rejects connections"
            description: "{{ $value | humanize }} links failed in 10 minutes: another program, another version, or a certificate."

        - alert: LocustCertificateExpires
          expr: locust_cert_expiry_timestamp_seconds - time() < 14 * 86400
          labels: { severity: warning }
          annotations:
            summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
            description: "Replace its files; the node reloads them. If the cluster renews it, the node's log says why that fails."
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: locust-recording
spec:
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
