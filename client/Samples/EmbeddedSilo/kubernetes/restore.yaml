# The template of the job that fills an empty volume of storage-0 from a backup. It never runs on its schedule; see
# docs/operations/embedded-kubernetes.md. Its peers, address and directory must be those of storage-0 in storage.yaml.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: restore
spec:
  suspend: true
  schedule: "@yearly"
  jobTemplate:
    spec:
      backoffLimit: 0
      template:
        spec:
          # The silo's address must resolve although the silo is stopped.
          hostname: storage-0
          subdomain: storage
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
            - name: restore
              image: orleans-doozer
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              command: [doozerd, restore, /backups/$(BACKUP)]
              envFrom:
                - configMapRef: { name: orders }
                # The operator creates this map with the key BACKUP.
                - configMapRef: { name: restore }
              env:
                - name: NAMESPACE
                  valueFrom:
                    fieldRef: { fieldPath: metadata.namespace }
                - name: DOMAIN
                  value: storage.$(NAMESPACE).svc.$(CLUSTER_DOMAIN)
                - name: Orleans__Doozer__Peers
                  value: storage-0.$(DOMAIN),storage-1.$(DOMAIN),storage-2.$(DOMAIN)
                - name: Orleans__Doozer__Address
                  value: storage-0.$(DOMAIN)
                - name: Orleans__Doozer__DataDirectory
                  value: /data/doozer
              volumeMounts:
                - { name: data, mountPath: /data }
                - { name: backups, mountPath: /backups }
                - { name: secret, mountPath: /etc/orders, readOnly: true }
          volumes:
            - name: backups
              persistentVolumeClaim: { claimName: backups }
            - name: secret
              secret: { secretName: orders, defaultMode: 0440 }
            - name: data
              persistentVolumeClaim: { claimName: data-storage-0 }
