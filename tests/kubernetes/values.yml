accounts:
  - { name: ann@example.com, role: tester, passwordFrom: { name: team, key: password } }
  - { name: "007", role: viewer, hashFrom: { name: team, key: hash } }
webhooks:
  - name: ci
    urlFrom: { name: team, key: url }
    secretFrom: { name: team, key: signing-key }
    caFrom: { name: team, key: ca }
    timeout: 3s
    maxAttempts: 2
  - { name: chat, format: slack, urlFrom: { name: team, key: url }, events: [threshold.missed] }
workers:
  nodeSelector: { pool: load }
workerGroups:
  large:
    tags: ["zone:a"]
    replicas: 2
    maxUsers: 2000000
    resources: { requests: { cpu: "4" } }
    nodeSelector: {}
  parked: { replicas: 0 }
