load: { arrival_rate: 400/s, max_users: 200 }
users:
  Visitor:
    tasks:
      home: { steps: [ { get: / } ] }
