# The scenario that the masters begin with, for runs that are started in the web UI, where it can be changed. `akrida run`
# brings its own.
apiVersion: v1
kind: ConfigMap
metadata:
  name: locustfiles-config
data:
  {{- dict "akrida.yml" .Values.scenario | toYaml | nindent 2 }}
  {{- with .Values.masters.locustfile }}
  {{- dict "locustfile.py" . | toYaml | nindent 2 }}
  {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: master-config
data:
  master.yml: |
    {{- include "akrida.masterConfig" . | nindent 4 }}
{{- range include "akrida.workerGroups" . | fromYamlArray }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: worker-config{{ .suffix }}
data:
  worker.yml: |
    {{- include "akrida.workerConfig" (list $ .) | nindent 4 }}
{{- end }}
