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
masters:
  encryptionKeyFrom: { name: team, key: signing-key }
  previousEncryptionKeyFrom: { name: akrida-secrets, key: cluster-secret }
  config: { master: { retention: { max_runs: 2000 } } }
workers:
  config: { worker: { logging: { level: DEBUG } } }
  targetCaFrom: { name: team, key: ca }
  secretEnv: { SHOP_PASSWORD: { name: team, key: password } }
  envFrom: [{ secretRef: { name: team }, prefix: TEAM_ }]
  volumes: [{ name: data-files, persistentVolumeClaim: { claimName: data-files } }]
  volumeMounts: [{ name: data-files, mountPath: /app/data }]
  nodeSelector: { pool: load }
workerGroups:
  large:
    tags: ["zone:a"]
    replicas: 2
    maxUsers: 2000000
    resources: { requests: { cpu: "4" } }
    nodeSelector: {}
    config: {}
  parked: { replicas: 0 }
