metrics: { visits: counter }
setup: [ get: / ]
on_start: [ record: { visits: 1 } ]
# Has something for each part of a report: successes, failures, a group, an exception and thresholds.
thresholds:
  - requests > 0
  - fail_ratio < 1%

users:
  Visitor:
    wait_time: 50ms
    order: sequential
    tasks:
      visit:
        steps:
          - group: visit
            steps:
              - get: /
              - get: /missing
          - fail: out of stock
