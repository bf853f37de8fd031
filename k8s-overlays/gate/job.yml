apiVersion: batch/v1
kind: Job
metadata:
  name: akrida-gate
spec:
  # A run that failed is a result, and no reason for another one.
  backoffLimit: 0
  template:
    metadata:
      labels:
        # Those that k8s/network-policy.yml lets speak to the masters.
        app: akrida-client
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: akrida
          image: akrida
          args:
            - run
            - --masters=locust-master-service
            - --locustfile=/app/locustfiles/akrida.yml
            - --host=https://shop.example
            - --users=5000
            - --spawn-rate=100
            - --run-time=10m
            - --strict
          env:
            - name: WEB_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: akrida-secrets
                  key: web-password
            - name: AKRIDA_WEB_AUTH
              value: admin:$(WEB_PASSWORD)
          resources:
            requests:
              cpu: 100m
              memory: 128Mi
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: ["ALL"]
          workingDir: /work
          volumeMounts:
            - name: work
              mountPath: /work
            - name: locustfiles
              mountPath: /app/locustfiles
              readOnly: true
            - name: tmp
              mountPath: /tmp
      volumes:
        # The working directory, where tests may write.
        - name: work
          emptyDir:
            sizeLimit: 1Gi
        - name: locustfiles
          configMap:
            name: locustfiles-config
        - name: tmp
          emptyDir:
            sizeLimit: 256Mi
