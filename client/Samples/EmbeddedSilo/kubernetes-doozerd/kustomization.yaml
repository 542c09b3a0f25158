# Runs doozerd instead of the application, in the pods and on the volumes of the storage silos. All silos must stop first, so
# apply this only with the commands in docs/operations/embedded-kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../kubernetes
patches:
  - path: storage.yaml
  # Without the label, no runbook starts the routing silos beside doozerd.
  - target: { kind: Deployment, labelSelector: doozer/role=routing }
    patch: |-
      - { op: add, path: /spec/replicas, value: 0 }
      - { op: remove, path: /metadata/labels/doozer~1role }
replacements:
  - source: { kind: CronJob, name: maintenance, fieldPath: spec.jobTemplate.spec.template.spec.containers.0.image }
    targets:
      - select: { kind: StatefulSet, name: storage }
        fieldPaths: [spec.template.spec.containers.0.image]
