apiVersion: keda.sh/v1alpha1
kind: ScaledObject
metadata:
  name: locust-worker
spec:
  scaleTargetRef:
    name: locust-worker
  minReplicaCount: 0
  maxReplicaCount: 100
  pollingInterval: 10
  cooldownPeriod: 300
  advanced:
    # An HPA that takes over would never scale up from zero.
    restoreToOriginalReplicaCount: true
    horizontalPodAutoscalerConfig:
      behavior:
        scaleUp:
          stabilizationWindowSeconds: 0
          policies: [{ type: Pods, value: 100, periodSeconds: 15 }]
        scaleDown:
          stabilizationWindowSeconds: 300
          policies: [{ type: Percent, value: 100, periodSeconds: 15 }]
  triggers:
    - type: prometheus
      metricType: AverageValue
      metadata:
        serverAddress: http://prometheus-operated.monitoring:9090
        threshold: "1"
        # Without a leader the result is empty, which must not count as 0.
        ignoreNullValues: "false"
        # A tenth more, because Kubernetes ignores a shortfall of up to 10 %, and the run would never start.
        query: >-
          floor(1.1 * (
          sum(max by (group) (locust_workers_wanted{namespace="locust",group=~"(.*,)?default(,.*)?"}))
          or 0 * max(locust_workers_wanted{namespace="locust",group="default"})))
