# What k8s/ deploys, with values. helm install akrida helm/akrida -n locust --create-namespace
# docs/recipes/operating/kubernetes.md explains it.

image:
  repository: akrida
  # A version; that of the chart if empty.
  tag: ""
  # Names of the secrets that a private registry wants.
  pullSecrets: []

# A secret with the keys cluster-secret and worker-secret (16 characters or more each) and web-password. It must be there before.
secret: akrida-secrets

# Accounts beside `admin`. Each `...From` is a key of an existing Secret.
accounts: []
#  - name: ann
#    role: tester                                 # or viewer, operator
#    passwordFrom: { name: accounts, key: ann }   # or hashFrom, with the output of `akrida hash-password`

# See docs/reference/webhooks.md. Optional: format, events, timeout, maxAttempts, and caFrom for a private CA.
webhooks: []
#  - name: ci
#    urlFrom: { name: webhooks, key: ci-url }
#    secretFrom: { name: webhooks, key: ci-key }  # not needed with `format: slack`

masters:
  # 1, 3 or 5. docs/recipes/operating/kubernetes.md says how to change it later.
  count: 3
  # Only one on a node. Switch it off to try things out on a single node.
  spread: true
  resources:
    requests: { cpu: "1", memory: 1Gi }
    limits: { memory: 4Gi }
  # Below the memory limit.
  maxMemoryUsage: 3500Mi
  storage: 20Gi
  # The default of the cluster if empty.
  storageClass: ""
  # Mutual TLS between masters and workers: a secret with ca.crt, tls.crt and tls.key, as cert-manager makes it. The certificate
  # is for locust-master-0 and so on. Workers need one of their own below.
  tlsSecret: ""
  # Variables, which win over the configuration: docs/reference/command-line.md has them all.
  env: {}
  # Variables from single keys of Secrets, such as { API_TOKEN: { name: shop, key: token } }.
  secretEnv: {}
  # As in a container, such as [{ secretRef: { name: shop } }].
  envFrom: []
  # Merged over the generated master.yml, such as { master: { retention: { max_runs: 2000 } } }; a list replaces the chart's.
  # docs/reference/configuration.md has the keys. It ends up in a ConfigMap, so write secrets as "${NAME}".
  config: {}
  # Encrypts the secrets of saved scenarios, such as { name: akrida-keys, key: key-1 }. Without it the cluster secret does, and
  # changing that locks them.
  encryptionKeyFrom: {}
  # The key or cluster secret that was used before.
  previousEncryptionKeyFrom: {}
  # As in a pod and its container. A volume named `tmp` replaces the chart's.
  volumes: []
  volumeMounts: []
  # The text of a locustfile, which the web UI offers instead of `scenario`: --set-file masters.locustfile=locustfile.py. The
  # image must have Locust.
  locustfile: ""
  # Which nodes may run them.
  nodeSelector: {}
  tolerations: []

workers:
  # 0 needs `onDemand.scaler: keda`.
  min: 10
  max: 100
  # For --select-workers.
  tags: []
  # The autoscaler adds workers when there are more users on each, and no worker takes more than maxUsers. It needs
  # prometheus-adapter for that: 0 if there is none, or it never takes a worker away.
  usersPerWorker: 500
  maxUsers: 1000
  resources:
    requests: { cpu: "1", memory: 1Gi }
    # No limit of CPU: a worker that is throttled measures its own pauses.
    limits: { memory: 2Gi }
  # Below the memory limit.
  memoryLimit: 1800Mi
  # As of masters, but with a certificate that is not for any of them.
  tlsSecret: ""
  # As of masters. `AKRIDA_LOCUSTFILE: "-"` lets workers run Python locustfiles, with an image that has Locust.
  env: {}
  # As of masters.
  secretEnv: {}
  envFrom: []
  volumes: []
  volumeMounts: []
  # Merged over the generated worker.yml, such as { worker: { logging: { level: DEBUG } } }.
  config: {}
  # The CA (PEM) of a target, such as { name: shop, key: ca.crt }. It is mounted as /app/target-ca/ca.crt.
  targetCaFrom: {}
  # Nodes without masters, and without the target, measure best.
  nodeSelector: {}
  tolerations: []

# Further workers, one Deployment for each group. Its name is a tag of its workers: --select-workers large. A group has the
# resources, memoryLimit, maxUsers, config, env, secretEnv, envFrom, volumes, volumeMounts, targetCaFrom, nodeSelector and
# tolerations of `workers`; each that it sets replaces that value whole.
workerGroups: {}
#  large:
#    tags: ["zone:a"]
#    replicas: 4      # or, with onDemand.scaler, max and optionally min

# Scales `workers`, and each group that has `max`, by what active and queued runs need, instead of by CPU, memory and users.
onDemand:
  # `keda`, or `hpa` with prometheus-adapter; off if empty.
  scaler: ""
  # For KEDA: the Prometheus that scrapes the masters, such as http://prometheus-operated.monitoring:9090.
  prometheusUrl: ""
  # How long workers stay after they were last needed; at most 3600.
  idleSeconds: 300
  # How long a terminating worker may take to finish its run. Longer than your longest run.
  drainSeconds: 86400

# The scenario that the masters begin with, for runs that are started in the web UI, where it can be changed. `akrida run`
# brings its own.
scenario: |
  host: http://shop.example

  users:
    Visitor:
      wait_time: 1s..5s
      tasks:
        home: [ { get: / } ]

ingress:
  enabled: true
  # The default of the cluster if empty.
  className: nginx
  host: locust.company.com
  tlsSecret: locust-tls
  # For both Ingresses, that of the web UI and that of the live feed. They replace the chart's own of the same name.
  annotations: {}

# An HTTPRoute of Gateway API 1.2 or later, beside the Ingress or in its place.
gateway:
  enabled: false
  # The HTTPS listener of your Gateway, such as [{ name: public, namespace: gateways, sectionName: https }].
  parentRefs: []
  # ingress.host if empty.
  host: ""
  annotations: {}

networkPolicy:
  enabled: true
  # Where the ingress controller and Prometheus run.
  ingressNamespace: ingress-nginx
  monitoringNamespace: monitoring
  # Where the proxy pods of the Gateway run; the namespace of the Gateway if empty.
  gatewayNamespace: ""
