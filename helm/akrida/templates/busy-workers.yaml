{{- if include "akrida.marksBusyWorkers" . }}
# The leader marks the pods of workers that are in a run.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: locust-master
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: locust-master
rules:
  - apiGroups: [""]
    resources: ["pods"]
    verbs: ["patch"]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: locust-master
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: locust-master
subjects:
  - kind: ServiceAccount
    name: locust-master
---
# A drain waits for the end of their runs.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: locust-busy-workers
spec:
  maxUnavailable: 0
  selector:
    matchLabels:
      akrida/busy: "true"
{{- end }}
