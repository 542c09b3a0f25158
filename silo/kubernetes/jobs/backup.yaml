# A nightly backup of all stores to a volume of its own, which keeps the newest 30.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backups
  labels: { doozer/role: backups }
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 10Gi }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: backup
spec:
  schedule: "0 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 3600
      template:
        spec:
          containers:
            - name: backup
              image: orleans-doozer
              command: [doozer, backup, --all, --keep, "30", /backups]
              volumeMounts:
                - { name: backups, mountPath: /backups }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: backups }
