# A nightly backup of all stores to a volume of its own, which keeps the newest 30.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backups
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
          restartPolicy: Never
          enableServiceLinks: false
          automountServiceAccountToken: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 1654
            runAsGroup: 1654
            fsGroup: 1654
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: backup
              image: orleans-doozer
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              command: [doozer, backup, --all, --keep, "30", /backups]
              envFrom:
                - configMapRef: { name: orders }
              env:
                - name: DOOZER_URI
                  value: doozer:?ca=storage-0.storage&ca=storage-1.storage&ca=storage-2.storage
              volumeMounts:
                - { name: backups, mountPath: /backups }
                - { name: secret, mountPath: /etc/orders, readOnly: true }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: backups }
            - name: secret
              secret: { secretName: orders, defaultMode: 0440 }
