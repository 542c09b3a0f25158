# Runs doozerd instead of the application, in the pods and on the volumes of the storage silos. Stop all silos before you turn
# this on or off; docs/operations/embedded-kubernetes.md has the commands.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: storage.yaml
replicas:
  - { name: routing, count: 0 }
