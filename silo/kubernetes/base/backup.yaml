# A nightly backup to a volume of its own, which keeps the newest 30.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: doozer-backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 10Gi
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: doozer-backup
spec:
  schedule: "0 2 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 3600
      template:
        spec:
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1654
            runAsGroup: 1654
            fsGroup: 1654
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: orleans-doozer
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              command: [doozer, backup, --all, --keep, "30", /backups]
              env:
                - name: DOOZER_URI
                  value: doozer:?ca=doozer-0.doozer&ca=doozer-1.doozer&ca=doozer-2.doozer
                - name: DOOZER_SECRET
                  valueFrom:
                    secretKeyRef:
                      name: doozer
                      key: secret
              volumeMounts:
                - name: backups
                  mountPath: /backups
          volumes:
            - name: backups
              persistentVolumeClaim:
                claimName: doozer-backups
