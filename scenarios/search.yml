# A capacity search: finds the highest arrival rate at which the thresholds hold.
#
#   akrida target --capacity 300/s &
#   akrida -f scenarios/search.yml --headless --html search.html
#
# It ends by itself after about two minutes, with a result within 5 % of 300/s.

host: http://127.0.0.1:8000

load:
  search:
    arrival_rate: 50/s..2000/s    # starts at 50/s and doubles until a step fails, then bisects
    step_for: 10s                 # how long each rate is measured
    precision: 5%                 # ends when a rate at most 5 % above the result has failed
  max_users: 500

thresholds:                       # evaluated on each step alone
  - p95 < 250ms
  - fail_ratio < 1%

users:
  Visitor:
    tasks:
      home: { weight: 3, steps: [ { get: / } ] }
      product: { steps: [ { get: "/products/{{ random_int(1, 50) }}", name: "/products/[id]" } ] }
