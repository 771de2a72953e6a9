# A clone of the claim in web.yaml. It must be at least as large as its source.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: site-copy}
spec:
  storageClassName: trivet-delegated
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 2Gi}}
  dataSource: {kind: PersistentVolumeClaim, name: site}
