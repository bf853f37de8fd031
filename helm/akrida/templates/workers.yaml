{{- define "akrida.workerEnv" }}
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
      name: {{ .Values.secret | quote }}
      key: worker-secret
{{- end }}
# Workers. How many there are is up to the autoscaler below, so `replicas` is not said here: it would undo that with each apply.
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
        # The configuration is read only at startup, so a change has to replace the pods.
        checksum/config: {{ include "akrida.workerConfig" . | sha256sum | quote }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "9090"
        prometheus.io/path: "/metrics"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A worker that ends hands its users over and waits up to 60 s until its last samples are safe.
      terminationGracePeriodSeconds: 75
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- with .Values.workers.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.workers.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: locust-worker
      containers:
        - name: locust-worker
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          args: ["--config", "/app/config/worker.yml"]
          env:
            {{- include "akrida.env" (list (include "akrida.workerEnv" .) .Values.workers.env) | nindent 12 }}
          ports:
            - name: metrics
              containerPort: 9090
            - name: health
              containerPort: 8080
          resources:
            {{- toYaml .Values.workers.resources | nindent 12 }}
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
            {{- if .Values.workers.tlsSecret }}
            - name: tls
              mountPath: /app/tls
              readOnly: true
            {{- end }}
      volumes:
        {{- with .Values.workers.tlsSecret }}
        - name: tls
          secret:
            secretName: {{ quote . }}
        {{- end }}
        - name: config
          configMap:
            name: worker-config
        # Large data files of runs. Without a limit of its own, for which the pod would be ended in mid-run.
        - name: data
          emptyDir: {}
        - name: tmp
          emptyDir:
            sizeLimit: 1Gi
---
# As many workers as the load needs. The third metric needs prometheus-adapter with k8s/monitoring/adapter-rules.yml. Set
# workers.usersPerWorker to 0 if there is none: while one metric has no value, Kubernetes adds workers by the others, but takes
# none away.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: locust-worker-hpa
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: locust-worker
  {{- if gt (int .Values.workers.min) (int .Values.workers.max) }}
  {{- fail (printf "workers.min is %v, and workers.max only %v" .Values.workers.min .Values.workers.max) }}
  {{- end }}
  minReplicas: {{ int .Values.workers.min }}
  maxReplicas: {{ int .Values.workers.max }}
  metrics:
    - type: Resource
      resource:
        name: cpu
        target:
          type: Utilization
          averageUtilization: 70
    - type: Resource
      resource:
        name: memory
        target:
          type: Utilization
          averageUtilization: 80
    {{- if .Values.workers.usersPerWorker }}
    - type: Pods
      pods:
        metric:
          name: locust_users_per_worker
        target:
          type: AverageValue
          averageValue: {{ .Values.workers.usersPerWorker | int | quote }}
    {{- end }}
  behavior:
    scaleUp:
      stabilizationWindowSeconds: 60
      policies:
        - type: Percent
          value: 50
          periodSeconds: 60
    scaleDown:
      stabilizationWindowSeconds: 300
      policies:
        - type: Percent
          value: 10
          periodSeconds: 60
