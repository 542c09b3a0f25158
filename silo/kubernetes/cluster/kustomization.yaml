# The settings of your cluster. See docs/operations/kubernetes.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
components:
  - ../mounted-secret
namespace: doozer
images:
  - name: orleans-doozer
    newName: orleans-doozer
    newTag: local
  # The runbooks list and move files with it.
  - name: busybox
    newName: busybox
# At least 3. For five voters, set 5 both here and in DOOZER_VOTERS.
replicas:
  - name: doozer
    count: 3
configMapGenerator:
  - name: doozer
    behavior: merge
    # Any other variable of doozerd can be added here.
    literals:
      - CLUSTER_DOMAIN=cluster.local
      - DOOZER_VOTERS=3
      - DOOZER_REPLACE_DAMAGED=true
# To change the size later, follow "Enlarge the volumes" in docs/operations/kubernetes-runbooks.md. The class cannot change.
patches:
  - target: { kind: StatefulSet }
    patch: |-
      - { op: add, path: /spec/volumeClaimTemplates/0/spec/resources/requests/storage, value: 10Gi }
      # - { op: add, path: /spec/volumeClaimTemplates/0/spec/storageClassName, value: standard }
  # The memory of each node, which limits the size of the store; see docs/limits.md.
  - target: { kind: StatefulSet }
    patch: |-
      - { op: add, path: /spec/template/spec/containers/0/resources/requests/memory, value: 2Gi }
      - { op: add, path: /spec/template/spec/containers/0/resources/limits/memory, value: 2Gi }
  - target: { kind: PersistentVolumeClaim }
    patch: |-
      - { op: add, path: /spec/resources/requests/storage, value: 10Gi }
      # - { op: add, path: /spec/storageClassName, value: standard }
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
