# The template of a migration's copy: the application's image with the silos' settings. It never runs on its schedule.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: copy
spec:
  suspend: true
  schedule: "@yearly"
  jobTemplate:
    spec:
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
            - name: job
              image: orders
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: { drop: [ALL] }
              envFrom:
                - configMapRef: { name: orders }
                - secretRef: { name: orders-settings, optional: true }
              env:
                - name: DOOZER_URI
                  value: doozer:?ca=storage-0.storage&ca=storage-1.storage&ca=storage-2.storage
              volumeMounts:
                - { name: secret, mountPath: /etc/orders, readOnly: true }
          volumes:
            - name: secret
              secret: { secretName: orders, defaultMode: 0440 }
