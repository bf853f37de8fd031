# One request after another on each connection of HTTP/2.
connection: { http2: always }
users:
  Visitor:
    wait_time: 0s
    tasks:
      get: GET /
