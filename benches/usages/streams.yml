# 100 requests at a time on each connection of HTTP/2.
connection: { http2: always }
users:
  Visitor:
    wait_time: 0s
    tasks:
      get:
        - concurrency: 100
          parallel: [
            /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /,
            /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /,
            /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /,
            /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /, /,
          ]
