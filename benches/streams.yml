# Users that hold a stream open, with an event every five seconds, to see what one of them takes in memory.
users:
  Listener:
    tasks:
      listen:
        - get: /sse?first_ms=0&gap_ms=5000
          stream: { format: sse, for: 10m }
          check: { json: { $.n: { exists: true } } }
