users:
  Visitor:
    wait_time: 500ms
    tasks:
      home: [{ get: / }]
