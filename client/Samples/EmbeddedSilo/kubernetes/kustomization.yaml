# The settings of your cluster. See docs/operations/embedded-kubernetes.md, which also creates the secret "orders".
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: orders
resources:
  - storage.yaml
  - routing.yaml
  - service.yaml
  - jobs
images:
  - name: orders
    newName: orders
    newTag: local
  # doozer and doozerd, for backups, restores and repairs. Use the version of the application's packages.
  - name: orleans-doozer
    newName: orleans-doozer
    newTag: local
  # The runbooks list and move files with it.
  - name: busybox
    newName: busybox
configMapGenerator:
  - name: orders
    # If the application has an Orleans:ClusterId, set Orleans__ClusterId here, because doozerd needs it too.
    literals:
      - CLUSTER_DOMAIN=cluster.local
      - ASPNETCORE_HTTP_PORTS=8080
      # Unlike a variable, a mounted secret can change while the pods run.
      - DOOZER_SECRET_FILE=/etc/orders/secret
patches:
  # The size of the backups' volume.
  - target: { kind: PersistentVolumeClaim }
    patch: |-
      - { op: add, path: /spec/resources/requests/storage, value: 10Gi }
  # The second of these three patches reaches all pods, including the nightly backup's. Set pull secrets and tolerations there.
  # The other two move the jobs' pod templates to that path and back.
  - target: { kind: CronJob }
    patch: |-
      - { op: move, from: /spec/jobTemplate/spec/template, path: /spec/template }
  - target: { kind: StatefulSet|Deployment|CronJob }
    patch: |-
      # - { op: add, path: /spec/template/spec/imagePullSecrets, value: [name: registry] }
      # - { op: add, path: /spec/template/spec/tolerations, value: [{ key: dedicated, value: storage }] }
      # A patch cannot be empty, so this operation changes nothing.
      - { op: copy, from: /kind, path: /kind }
  - target: { kind: CronJob }
    patch: |-
      - { op: move, from: /spec/template, path: /spec/jobTemplate/spec/template }
