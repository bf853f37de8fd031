# Workers. How many there are is up to worker-hpa.yml, so `replicas` is not said here: it would undo that with each apply.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: locust-worker
  labels:
    app: locust-worker
spec:
  strategy:
    type: RollingUpdate
    rollingUpdate:
      # One at a time, the next when the last one has registered with the leader.
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      app: locust-worker
  template:
    metadata:
      labels:
        app: locust-worker
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9090"
        prometheus.io/path: "/metrics"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A worker that ends hands its users over and waits up to 30 s for its last samples (60 s if it hangs).
      terminationGracePeriodSeconds: 75
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: locust-worker
      containers:
        - name: locust-worker
          image: akrida
          args: ["--config", "/app/config/worker.yml"]
          env:
            - name: WORKER_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # Event loops: one for each core that is requested below, not for each one of the node.
            - name: AKRIDA_PROCESSES
              valueFrom:
                resourceFieldRef:
                  resource: requests.cpu
                  divisor: "1"
            - name: AKRIDA_WORKER_SECRET
              valueFrom:
                secretKeyRef:
                  name: akrida-secrets
                  key: worker-secret
          ports:
            - name: metrics
              containerPort: 9090
            - name: health
              containerPort: 8080
          resources:
            requests:
              cpu: "1"
              memory: 1Gi
            # No limit of CPU: a worker that is throttled measures its own pauses.
            limits:
              memory: 2Gi
          livenessProbe:
            httpGet:
              path: /health
              port: health
            initialDelaySeconds: 30
            periodSeconds: 10
            timeoutSeconds: 6
          readinessProbe:
            httpGet:
              path: /ready
              port: health
            initialDelaySeconds: 5
            periodSeconds: 5
            timeoutSeconds: 2
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          volumeMounts:
            - name: config
              mountPath: /app/config
              readOnly: true
            - name: data
              mountPath: /var/lib/akrida
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: worker-config
        # Large data files of runs. Without a limit of its own, for which the pod would be ended in mid-run.
        - name: data
          emptyDir: {}
        - name: tmp
          emptyDir:
            sizeLimit: 1Gi
