{{- /* The chart's own variables and volumes of a master. */}}
{{- define "akrida.masterPod" }}
env:
  - name: AKRIDA_CLUSTER_SECRET
    valueFrom:
      secretKeyRef:
        name: {{ .Values.secret | quote }}
        key: cluster-secret
  - name: AKRIDA_WORKER_SECRET
    valueFrom:
      secretKeyRef:
        name: {{ .Values.secret | quote }}
        key: worker-secret
  - name: AKRIDA_WEB_PASSWORD
    valueFrom:
      secretKeyRef:
        name: {{ .Values.secret | quote }}
        key: web-password
  {{- with .Values.masters.encryptionKeyFrom }}
  - name: AKRIDA_ENCRYPTION_KEY
    valueFrom:
      secretKeyRef: {{ toJson . }}
  {{- end }}
  {{- with .Values.masters.previousEncryptionKeyFrom }}
  - name: AKRIDA_PREVIOUS_ENCRYPTION_KEY
    valueFrom:
      secretKeyRef: {{ toJson . }}
  {{- end }}
  {{- if not (include "akrida.masterConfig" . | fromYaml).master.workers.expect_workers }}
  # The least number of workers that the autoscaler keeps: runs that start by themselves wait for them, and an alert
  # fires when too many of them are missing.
  - name: LOCUST_EXPECT_WORKERS
    value: {{ max 1 .Values.workers.min | quote }}
  {{- end }}
  {{- range .Values.accounts }}
  - name: ACCOUNT_{{ include "akrida.id" .name }}
    valueFrom:
      secretKeyRef: {{ .hashFrom | default .passwordFrom | toJson }}
  {{- end }}
  {{- range .Values.webhooks }}
  - name: WEBHOOK_{{ include "akrida.id" .name }}_URL
    valueFrom:
      secretKeyRef: {{ toJson .urlFrom }}
  {{- if .secretFrom }}
  - name: WEBHOOK_{{ include "akrida.id" .name }}_SECRET
    valueFrom:
      secretKeyRef: {{ toJson .secretFrom }}
  {{- end }}
  {{- end }}
volumeMounts:
  {{- if .Values.masters.locustfile }}
  - name: work
    mountPath: /app
  {{- end }}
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
  {{- if .Values.masters.tlsSecret }}
  - name: tls
    mountPath: /app/tls
    readOnly: true
  {{- end }}
  {{- range $i, $webhook := .Values.webhooks }}
  {{- if .caFrom }}
  - name: webhook-ca-{{ $i }}
    mountPath: /app/webhooks/{{ .name }}
    readOnly: true
  {{- end }}
  {{- end }}
volumes:
  {{- if .Values.masters.locustfile }}
  # The working directory, where its master side may write.
  - name: work
    emptyDir:
      sizeLimit: 1Gi
  {{- end }}
  {{- range $i, $webhook := .Values.webhooks }}
  {{- with .caFrom }}
  - name: webhook-ca-{{ $i }}
    secret:
      secretName: {{ quote .name }}
      items: [{ key: {{ quote .key }}, path: ca.crt }]
  {{- end }}
  {{- end }}
  {{- with .Values.masters.tlsSecret }}
  - name: tls
    secret:
      secretName: {{ quote . }}
  {{- end }}
  - name: config
    configMap:
      name: master-config
  - name: locustfiles
    configMap:
      name: locustfiles-config
  - name: tmp
    emptyDir:
      sizeLimit: 256Mi
{{- end }}
{{- $pod := include "akrida.pod" (list "masters" .Values.masters (include "akrida.masterPod" .)) | fromYaml }}
{{- include "akrida.checkMasterConfig" (list .Values $pod) }}
{{- include "akrida.checkVariables" (list "masters" .Values.masters $pod (include "akrida.masterConfig" .)) }}
{{- include "akrida.requireUniqueNames" (list "accounts" .Values.accounts (list "admin")) }}
{{- include "akrida.requireUniqueNames" (list "webhooks" .Values.webhooks list) }}
{{- if regexMatch `(?m)^(from|import) [\w{*]` .Values.scenario }}
{{- fail "scenario is code, but must be YAML: a locustfile belongs in masters.locustfile" }}
{{- else if not (or .Values.masters.locustfile (contains "users" .Values.scenario)) }}
{{- fail "scenario lacks the key `users`" }}
{{- end }}
{{- if ne (empty .Values.masters.tlsSecret) (empty .Values.workers.tlsSecret) }}
{{- fail "masters.tlsSecret and workers.tlsSecret belong together: name both, or none" }}
{{- end }}
# What a StatefulSet needs so that its pods have names.
apiVersion: v1
kind: Service
metadata:
  name: locust-master-headless
  labels:
    app: locust-master
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app: locust-master
  ports:
    - name: links
      port: 5557
      targetPort: links
    - name: web
      port: 8089
      targetPort: web
---
# One for each master, by which the others and workers reach it, also before it is ready. Its address stays when the pod gets a
# new one. Of the pod's own name, name servers may give the old address, or none, for 30 s more.
{{- range $i := until (int .Values.masters.count) }}
---
apiVersion: v1
kind: Service
metadata:
  name: locust-master-{{ $i }}
  labels:
    app: locust-master
spec:
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: locust-master-{{ $i }}
  ports:
    - name: links
      port: 5557
      targetPort: links
    - name: web
      port: 8089
      targetPort: web
{{- end }}
---
# Any master that can serve, for people and for `akrida run`.
apiVersion: v1
kind: Service
metadata:
  name: locust-master-service
  labels:
    app: locust-master
spec:
  selector:
    app: locust-master
  ports:
    - name: web
      port: 8089
      targetPort: web
    - name: links
      port: 5557
      targetPort: links
---
# Three masters. They are a StatefulSet because each keeps its name and its log.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: locust-master
  labels:
    app: locust-master
spec:
  # As many as master-config names. docs/recipes/operating/kubernetes.md says how to change that.
  replicas: {{ .Values.masters.count }}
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
        # The configuration is read only at startup, so a change has to replace the pods.
        checksum/config: {{ include "akrida.masterConfig" . | sha256sum | quote }}
        {{- with .Values.masters.locustfile }}
        checksum/locustfile: {{ sha256sum . | quote }}
        {{- end }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "9090"
        prometheus.io/path: "/metrics"
    spec:
      {{- if include "akrida.marksBusyWorkers" . }}
      serviceAccountName: locust-master
      {{- else }}
      automountServiceAccountToken: false
      {{- end }}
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
      {{- if .Values.masters.spread }}
      affinity:
        # A node that fails takes one master along, not two.
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app: locust-master
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- with .Values.masters.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.masters.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app: locust-master
      containers:
        - name: locust-master
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          args: ["--config", "/app/config/master.yml", "-f", "/app/locustfiles/{{ if .Values.masters.locustfile }}locustfile.py{{ else }}akrida.yml{{ end }}"]
          env:
            {{- toYaml $pod.env | nindent 12 }}
          {{- with .Values.masters.envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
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
            {{- toYaml .Values.masters.resources | nindent 12 }}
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
            {{- toYaml $pod.volumeMounts | nindent 12 }}
      volumes:
        {{- toYaml $pod.volumes | nindent 8 }}
  # Kept when masters are deleted or fewer: it is what they have promised not to forget.
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        {{- with .Values.masters.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.masters.storage }}
---
# Nodes are drained one master at a time: two of three decide.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: locust-master
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: locust-master
