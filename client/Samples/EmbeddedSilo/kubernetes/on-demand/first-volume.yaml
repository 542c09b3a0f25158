# The empty volume that a restore fills. The StatefulSet adopts it by its name. Use the size and the class of storage.yaml.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data-storage-0
  labels: { app: orders, role: storage }
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 10Gi }
