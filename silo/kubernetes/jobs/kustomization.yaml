# The jobs that both deployments share. Each deployment adds its settings and its secret to "backup" and "maintenance".
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - backup.yaml
  - templates.yaml
patches:
  # The restricted Pod Security Standard, with the user that owns the data.
  - target: { kind: CronJob }
    patch: |-
      - { op: add, path: /spec/jobTemplate/spec/template/spec/restartPolicy, value: Never }
      - { op: add, path: /spec/jobTemplate/spec/template/spec/enableServiceLinks, value: false }
      - { op: add, path: /spec/jobTemplate/spec/template/spec/automountServiceAccountToken, value: false }
      - op: add
        path: /spec/jobTemplate/spec/template/spec/securityContext
        value: { runAsNonRoot: true, runAsUser: 1654, runAsGroup: 1654, fsGroup: 1654, seccompProfile: { type: RuntimeDefault } }
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/securityContext
        value: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: [ALL] } }
