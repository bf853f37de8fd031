# What a real cluster brings along, and the target. cluster.py adds the volumes.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
  annotations: { storageclass.kubernetes.io/is-default-class: "true" }
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: Service
metadata: { name: target, namespace: default }
spec:
  ports: [{ port: 80 }]
---
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata:
  name: target
  namespace: default
  labels: { kubernetes.io/service-name: target }
addressType: IPv4
endpoints: [{ addresses: [10.200.0.1] }]
ports: [{ name: "", port: 8000 }]
---
apiVersion: v1
kind: Service
metadata: { name: metrics-server, namespace: default }
spec: { type: ExternalName, externalName: 10.200.0.1 }
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: { name: v1beta1.metrics.k8s.io }
spec:
  group: metrics.k8s.io
  version: v1beta1
  groupPriorityMinimum: 100
  versionPriority: 100
  insecureSkipTLSVerify: true
  service: { name: metrics-server, namespace: default, port: 4443 }
