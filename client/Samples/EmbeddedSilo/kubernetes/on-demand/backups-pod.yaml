# A pod for listing and copying backups, because the other images have no shell tools. It exits after an hour, so that it
# cannot keep the volume from the nightly job.
apiVersion: v1
kind: Pod
metadata:
  name: backups
spec:
  terminationGracePeriodSeconds: 1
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
    - name: backups
      image: busybox:1.37
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
      command: [sleep, "3600"]
      workingDir: /backups
      volumeMounts:
        - { name: backups, mountPath: /backups }
  volumes:
    - name: backups
      persistentVolumeClaim: { claimName: backups }
