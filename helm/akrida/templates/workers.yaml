{{- /* The chart's own variables and volumes of a worker. Takes (list ROOT GROUP). */}}
{{- define "akrida.workerPod" }}
{{- $root := first . }}
{{- with last . }}
env:
  - name: WORKER_NODE_ID
    valueFrom:
      fieldRef:
        fieldPath: metadata.name
  # Event loops: one for each core that is requested, not for each one of the node.
  - name: AKRIDA_PROCESSES
    {{- if include "akrida.isRequested" (list .resources "cpu") }}
    valueFrom:
      resourceFieldRef:
        resource: requests.cpu
        divisor: "1"
    {{- else }}
    # The kubelet would give 0, which is invalid.
    value: "1"
    {{- end }}
  - name: AKRIDA_WORKER_SECRET
    valueFrom:
      secretKeyRef:
        name: {{ $root.Values.secret | quote }}
        key: worker-secret
  {{- if .targetCaFrom }}
  - { name: AKRIDA_CACERT, value: /app/target-ca/ca.crt }
  # For k6, which has no option for a CA. The second keeps the system's certificates.
  - { name: SSL_CERT_DIR, value: /app/target-ca }
  - { name: SSL_CERT_FILE, value: /etc/ssl/certs/ca-certificates.crt }
  {{- end }}
volumeMounts:
  - name: config
    mountPath: /app/config
    readOnly: true
  - name: data
    mountPath: /var/lib/akrida
  - name: tmp
    mountPath: /tmp
  {{- if .tlsSecret }}
  - name: tls
    mountPath: /app/tls
    readOnly: true
  {{- end }}
  {{- if .targetCaFrom }}
  - name: target-ca
    mountPath: /app/target-ca
    readOnly: true
  {{- end }}
volumes:
  {{- with .targetCaFrom }}
  - name: target-ca
    secret:
      secretName: {{ quote .name }}
      items: [{ key: {{ quote .key }}, path: ca.crt }]
  {{- end }}
  {{- with .tlsSecret }}
  - name: tls
    secret:
      secretName: {{ quote . }}
  {{- end }}
  - name: config
    configMap:
      name: worker-config{{ .suffix }}
  # Large data files of runs. Without a limit of its own, for which the pod would be ended in mid-run.
  - name: data
    emptyDir: {}
  - name: tmp
    emptyDir:
      sizeLimit: 1Gi
{{- end }}
{{- end }}
{{- $onDemand := include "akrida.onDemand" . | fromYaml }}
{{- range include "akrida.workerGroups" . | fromYamlArray }}
{{- $config := include "akrida.workerConfig" (list $ .) }}
{{- $pod := include "akrida.pod" (list .path . (include "akrida.workerPod" (list $ .))) | fromYaml }}
{{- include "akrida.checkWorkerConfig" (list . $pod) }}
{{- include "akrida.checkVariables" (list .path . $pod $config) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: locust-worker{{ .suffix }}
  labels:
    {{- toYaml .labels | nindent 4 }}
spec:
  {{- /* With an autoscaler, `replicas` would undo its work with each upgrade. */}}
  {{- if not .max }}
  replicas: {{ dig "replicas" 1 . | int }}
  {{- end }}
  strategy:
    type: RollingUpdate
    rollingUpdate:
      # One at a time, the next when the last one has registered with the leader.
      maxSurge: 1
      maxUnavailable: 0
  selector:
    matchLabels:
      {{- toYaml .labels | nindent 6 }}
  template:
    metadata:
      labels:
        {{- toYaml .labels | nindent 8 }}
      annotations:
        # The configuration is read only at startup, so a change has to replace the pods.
        checksum/config: {{ $config | sha256sum | quote }}
        prometheus.io/scrape: "true"
        prometheus.io/port: "9090"
        prometheus.io/path: "/metrics"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- if (fromYaml $config).worker.drain_on_shutdown }}
      # A worker finishes its run before it exits.
      terminationGracePeriodSeconds: {{ int $onDemand.drainSeconds }}
      {{- else }}
      # A worker that ends hands its users over and waits up to 30 s for its last samples (60 s if it hangs).
      terminationGracePeriodSeconds: 75
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        {{- if .volumes }}
        # Otherwise only root could write to a persistent volume.
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        {{- end }}
        seccompProfile:
          type: RuntimeDefault
      {{- with $.Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      {{- with .nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- toYaml .labels | nindent 14 }}
      containers:
        - name: locust-worker
          image: "{{ $.Values.image.repository }}:{{ $.Values.image.tag | default $.Chart.AppVersion }}"
          args: ["--config", "/app/config/worker.yml"]
          env:
            {{- toYaml $pod.env | nindent 12 }}
          {{- with .envFrom }}
          envFrom:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - name: metrics
              containerPort: 9090
            - name: health
              containerPort: 8080
          resources:
            {{- toYaml .resources | nindent 12 }}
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
            {{- toYaml $pod.volumeMounts | nindent 12 }}
      volumes:
        {{- toYaml $pod.volumes | nindent 8 }}
{{- end }}
