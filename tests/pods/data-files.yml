# The claim that the manual's example of volumes names.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data-files }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: 1Gi } }
