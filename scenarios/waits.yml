# Every kind of wait time, timeouts and redirects.

host: http://127.0.0.1:8000
timeout: 5s                       # for every class

users:
  Constant:   { wait_time: 250ms,            tasks: { home: / } }
  Between:    { wait_time: 100ms..500ms,     tasks: { home: / } }
  # From start to start: a slow response shortens the pause, down to none.
  Pacing:     { wait_time: pacing 500ms,     tasks: { slow: /delay/100 } }
  Throughput: { wait_time: throughput 2/s,   tasks: { slow: /delay/100 } }
  # Random pauses with a mean of half a second, as independent arrivals have.
  Poisson:    { wait_time: poisson 2/s,      tasks: { home: / } }

  InSteps:
    tasks:
      patience:
        steps:
          - get: /delay/50
            timeout: 1s
          - wait: 100ms..200ms    # a pause inside a task
          - get: /redirect/3      # followed, and counted as one request
          - get: /redirect/3
            name: first redirect only
            redirects: 0
            check: { status: 3xx, header: { location: { present: true } } }
