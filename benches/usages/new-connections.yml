# Each request opens a connection.
connection: { max_requests: 1 }
users:
  Visitor:
    wait_time: 0s
    tasks:
      get: GET /
