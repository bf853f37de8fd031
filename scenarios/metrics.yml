# Custom metrics: what the answers contain, beside how long they take. Run it against `akrida target`.
host: http://127.0.0.1:8000
metrics:
  pages: counter
  full_page: rate
  last_item: gauge
  items: trend
thresholds:
  - count(pages) > 0
  - rate(full_page) >= 99%
  - p95(items) <= 20
users:
  Reader:
    wait_time: 100ms..500ms
    tasks:
      read:
        - get: /json
          extract: { ids: { json: "$.items[*].id", all: true } }
        - record:
            pages: 1
            full_page: "{{ ids | length == 20 }}"
            last_item: "{{ ids | last }}"
            items: "{{ ids | length }}"
