# Each request opens a connection. As with the peers, the server closes it, so no port of the client waits in TIME_WAIT.
headers: { Connection: close }
users:
  Visitor:
    wait_time: 0s
    tasks:
      get: GET /
