# Runs only the first node, which restores a backup. See docs/operations/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../cluster
replicas:
  - name: doozer
    count: 1
patches:
  - target: { kind: StatefulSet }
    patch: |-
      - { op: add, path: /spec/template/spec/containers/0/args/-, value: --restore=/backups/BACKUP }
      - { op: add, path: /spec/template/spec/containers/0/volumeMounts/-, value: { name: backups, mountPath: /backups } }
      - op: add
        path: /spec/template/spec/volumes
        value: [{ name: backups, persistentVolumeClaim: { claimName: doozer-backups } }]
