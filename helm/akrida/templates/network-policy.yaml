{{- if .Values.networkPolicy.enabled }}
{{- $proxyNamespaces := list .Values.networkPolicy.ingressNamespace }}
{{- $gateway := .Values.gateway | default dict }}
{{- if $gateway.enabled }}
{{- if not .Values.ingress.enabled }}
{{- $proxyNamespaces = list }}
{{- end }}
{{- range $gateway.parentRefs }}
{{- $proxyNamespaces = append $proxyNamespaces (coalesce $.Values.networkPolicy.gatewayNamespace .namespace $.Release.Namespace) }}
{{- end }}
{{- end }}
{{- $workerApps := list "locust-worker" }}
{{- if .Values.workerGroups }}
{{- $workerApps = append $workerApps "locust-worker-group" }}
{{- end }}
# Who may speak to masters. Pods with the label app: akrida-client may use the web port, for `akrida run` in a pipeline.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: locust-master
spec:
  podSelector:
    matchLabels:
      app: locust-master
  policyTypes: ["Ingress"]
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app: locust-master
      ports:
        - port: links
        - port: web
    - from:
        {{- range $workerApps }}
        - podSelector:
            matchLabels:
              app: {{ . }}
        {{- end }}
      ports:
        - port: links
    - from:
        - podSelector:
            matchLabels:
              app: akrida-client
        {{- range uniq $proxyNamespaces }}
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ quote . }}
        {{- end }}
      ports:
        - port: web
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ .Values.networkPolicy.monitoringNamespace | quote }}
      ports:
        - port: metrics
{{- range $workerApps }}
---
# Nobody but monitoring speaks to workers: they call the masters.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ . }}
spec:
  podSelector:
    matchLabels:
      app: {{ . }}
  policyTypes: ["Ingress"]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ $.Values.networkPolicy.monitoringNamespace | quote }}
      ports:
        - port: metrics
{{- end }}
{{- end }}
