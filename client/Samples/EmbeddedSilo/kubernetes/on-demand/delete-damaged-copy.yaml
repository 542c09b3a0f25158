# Deletes the old journal of a storage silo that has replaced itself, because the application's image has no shell tools.
# docs/operations/disk-damage.md has the commands, which put the silo's name in the place of SILO.
apiVersion: v1
kind: Pod
metadata:
  name: delete-damaged-copy
spec:
  restartPolicy: Never
  enableServiceLinks: false
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 1654
    runAsGroup: 1654
    seccompProfile: { type: RuntimeDefault }
  # Only pods on one Kubernetes node can share a ReadWriteOnce volume.
  affinity:
    podAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels: { statefulset.kubernetes.io/pod-name: SILO }
  containers:
    - name: delete
      image: busybox:1.37
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
      command: [rm, -r, /data/doozer/damaged-copy]
      volumeMounts:
        - { name: data, mountPath: /data }
  volumes:
    - name: data
      persistentVolumeClaim: { claimName: data-SILO }
