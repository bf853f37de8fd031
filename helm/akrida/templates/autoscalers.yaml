{{- /* All workers at once: a run waits for the last one. Takes (list MAX IDLE_SECONDS). */}}
{{- define "akrida.onDemandBehavior" -}}
scaleUp:
  stabilizationWindowSeconds: 0
  policies: [{ type: Pods, value: {{ first . | int }}, periodSeconds: 15 }]
scaleDown:
  stabilizationWindowSeconds: {{ last . | int }}
  policies: [{ type: Percent, value: 100, periodSeconds: 15 }]
{{- end }}
{{- $onDemand := include "akrida.onDemand" . | fromYaml }}
{{- $isKeda := eq $onDemand.scaler "keda" }}
{{- range include "akrida.workerGroups" . | fromYamlArray }}
{{- if .max }}
{{- $min := dig "min" (ternary 0 1 $isKeda) . | int }}
{{- if gt $min (int .max) }}
{{- fail (printf "%s.min is %v, and %s.max only %v" .path $min .path .max) }}
{{- else if hasKey . "replicas" }}
{{- fail (printf "%s has both replicas and max: set one of them" .path) }}
{{- else if and .suffix (not $onDemand.scaler) }}
{{- fail (printf "%s.max needs onDemand.scaler; set replicas for a fixed number" .path) }}
{{- else if and (eq $min 0) (not $isKeda) }}
{{- fail (printf "%s.min is 0, which needs onDemand.scaler=keda" .path) }}
{{- end }}
---
{{- if $isKeda }}
apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: locust-worker{{ .suffix }}
spec:
  scaleTargetRef:
    name: locust-worker{{ .suffix }}
  minReplicaCount: {{ $min }}
  maxReplicaCount: {{ int .max }}
  pollingInterval: 10
  cooldownPeriod: {{ int $onDemand.idleSeconds }}
  advanced:
    # An HPA that takes over would never scale up from zero.
    restoreToOriginalReplicaCount: true
    horizontalPodAutoscalerConfig:
      behavior:
        {{- include "akrida.onDemandBehavior" (list .max $onDemand.idleSeconds) | nindent 8 }}
  triggers:
    - type: prometheus
      metricType: AverageValue
      metadata:
        serverAddress: {{ required "onDemand.scaler=keda needs onDemand.prometheusUrl" $onDemand.prometheusUrl | quote }}
        threshold: "1"
        # Without a leader the result is empty, which must not count as 0.
        ignoreNullValues: "false"
        # A tenth more, because Kubernetes ignores a shortfall of up to 10 %, and the run would never start.
        query: >-
          floor(1.1 * (
          sum(max by (group) (locust_workers_wanted{namespace="{{ $.Release.Namespace }}",group=~"(.*,)?{{ .name }}(,.*)?"}))
          or 0 * max(locust_workers_wanted{namespace="{{ $.Release.Namespace }}",group="default"})))
{{- else }}
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: locust-worker{{ .suffix }}-hpa
spec:
  scaleTargetRef:
    apiVersion: apps/v1
    kind: Deployment
    name: locust-worker{{ .suffix }}
  minReplicas: {{ $min }}
  maxReplicas: {{ int .max }}
  {{- if $onDemand.scaler }}
  # Needs prometheus-adapter with the external rule of k8s/monitoring/adapter-rules.yml.
  metrics:
    - type: External
      external:
        metric:
          name: locust_workers_wanted
          selector:
            matchLabels:
              group: {{ quote .name }}
        target:
          type: AverageValue
          averageValue: "1"
  behavior:
    {{- include "akrida.onDemandBehavior" (list .max $onDemand.idleSeconds) | nindent 4 }}
  {{- else }}
  # As many workers as the load needs. The third metric needs prometheus-adapter with k8s/monitoring/adapter-rules.yml. Set
  # workers.usersPerWorker to 0 if there is none: while one metric has no value, Kubernetes adds workers by the others, but takes
  # none away.
  metrics:
    {{- $resources := .resources }}
    {{- range $name, $percent := dict "cpu" 70 "memory" 80 }}
    {{- /* Utilization is a share of the request, and has no value without one. */}}
    {{- if include "akrida.isRequested" (list $resources $name) }}
    - type: Resource
      resource:
        name: {{ $name }}
        target:
          type: Utilization
          averageUtilization: {{ $percent }}
    {{- end }}
    {{- end }}
    {{- if .usersPerWorker }}
    - type: Pods
      pods:
        metric:
          name: locust_users_per_worker
        target:
          type: AverageValue
          averageValue: {{ .usersPerWorker | int | quote }}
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
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
