# Every request fails with a page of its own, of 1 MB.
users:
  Visitor:
    wait_time: 0s
    tasks:
      get: GET /failing
