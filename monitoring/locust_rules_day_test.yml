# What takes a day to fire. Looked at as often as the others, all rules together would take twenty seconds of a processor.

rule_files: ["locust_rules.yml"]
evaluation_interval: 15m

tests:
  # A run that nobody stops, while the lead changes once; and runs of a pipeline, with pauses between them.
  - interval: 5m
    input_series:
      - { series: 'locust_running{job="locust-master",namespace="a",instance="m1:9090"}', values: '0x12 2x100' }
      - { series: 'locust_running{job="locust-master",namespace="a",instance="m2:9090"}', values: '_x114 2x300' }
      - { series: 'locust_running{job="locust-master",namespace="b",instance="m1:9090"}', values: '2x200 0 2x200' }
    alert_rule_test:
      - { eval_time: 24h, alertname: LocustRunForgotten, exp_alerts: [] }
      - eval_time: 26h
        alertname: LocustRunForgotten
        exp_alerts:
          - exp_labels: { namespace: a, severity: warning }
            exp_annotations:
              summary: "There has been load for a whole day"
              description: "A run without a run time may have been forgotten. The audit log shows who started it; 'akrida runs stop' ends it."
  # A missed occurrence fires for an hour. A new leader that reports the same count after an outage does not.
  - interval: 5m
    input_series:
      - { series: 'locust_schedule_missed_total{job="locust-master",instance="m1:9090",schedule="nightly"}', values: '0x11 1x23' }
      - { series: 'locust_schedule_missed_total{job="locust-master",instance="m2:9090",schedule="nightly"}', values: '_x60 1x12' }
    alert_rule_test:
      - { eval_time: 45m, alertname: LocustScheduleMissed, exp_alerts: [] }
      - eval_time: 1h
        alertname: LocustScheduleMissed
        exp_alerts:
          - exp_labels: { schedule: nightly, severity: warning }
            exp_annotations:
              summary: "Schedule nightly missed an occurrence"
              description: "See 'akrida schedules list' and the leader's log."
      - { eval_time: 2h15m, alertname: LocustScheduleMissed, exp_alerts: [] }
      - { eval_time: 5h15m, alertname: LocustScheduleMissed, exp_alerts: [] }
  # An occurrence is missed during an outage, so the new leader's series begins at 1.
  - interval: 5m
    input_series:
      - { series: 'locust_schedule_missed_total{job="locust-master",instance="m1:9090",schedule="nightly"}', values: '0x11' }
      - { series: 'locust_schedule_missed_total{job="locust-master",instance="m2:9090",schedule="nightly"}', values: '_x36 1x24' }
    alert_rule_test:
      - eval_time: 3h
        alertname: LocustScheduleMissed
        exp_alerts:
          - exp_labels: { schedule: nightly, severity: warning }
            exp_annotations:
              summary: "Schedule nightly missed an occurrence"
              description: "See 'akrida schedules list' and the leader's log."
      - { eval_time: 4h15m, alertname: LocustScheduleMissed, exp_alerts: [] }
