# Three masters. They are a StatefulSet because each keeps its name and its log.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: locust-master
  labels:
    app: locust-master
spec:
  # As many as master-config names. docs/recipes/operating/kubernetes.md says how to change that.
  replicas: 3
  serviceName: locust-master-headless
  # All at once: a cluster is founded when all masters are there.
  podManagementPolicy: Parallel
  # One at a time, the next when the last one can serve: this is the rolling upgrade.
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: 10
  selector:
    matchLabels:
      app: locust-master
  template:
    metadata:
      labels:
        app: locust-master
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9090"
        prometheus.io/path: "/metrics"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The lead is handed over first.
      terminationGracePeriodSeconds: 60
      # Otherwise the master is process 1, and nothing in its pod can pause it for a drill.
      shareProcessNamespace: true
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        # A node that fails takes one master along, not two.
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app: locust-master
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: locust-master
      containers:
        - name: locust-master
          image: akrida
          args: ["--config", "/app/config/master.yml", "-f", "/app/locustfiles/akrida.yml"]
          env:
            - name: AKRIDA_CLUSTER_SECRET
              valueFrom:
                secretKeyRef:
                  name: akrida-secrets
                  key: cluster-secret
            - name: AKRIDA_WORKER_SECRET
              valueFrom:
                secretKeyRef:
                  name: akrida-secrets
                  key: worker-secret
            - name: AKRIDA_WEB_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: akrida-secrets
                  key: web-password
            # The least number of workers that the autoscaler keeps: runs that start by themselves wait for them, and an alert
            # fires when too many of them are missing.
            - name: LOCUST_EXPECT_WORKERS
              value: "10"
          ports:
            - name: web
              containerPort: 8089
            - name: links
              containerPort: 5557
            - name: metrics
              containerPort: 9090
            - name: health
              containerPort: 8080
          resources:
            requests:
              cpu: "1"
              memory: 1Gi
            limits:
              memory: 4Gi
          # None of these asks whether there is a leader for long: an election must not restart a master.
          startupProbe:
            httpGet:
              path: /health/live
              port: health
            periodSeconds: 2
            failureThreshold: 60
          livenessProbe:
            httpGet:
              path: /health/live
              port: health
            periodSeconds: 10
            timeoutSeconds: 6
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /health/ready
              port: health
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          lifecycle:
            preStop:
              exec:
                # Until no balancer sends requests here any more.
                command: ["sleep", "5"]
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          volumeMounts:
            - name: data
              mountPath: /var/lib/akrida
            - name: config
              mountPath: /app/config
              readOnly: true
            - name: locustfiles
              mountPath: /app/locustfiles
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: config
          configMap:
            name: master-config
        - name: locustfiles
          configMap:
            name: locustfiles-config
        - name: tmp
          emptyDir:
            sizeLimit: 256Mi
  # Kept when masters are deleted or fewer: it is what they have promised not to forget.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests:
            storage: 20Gi
