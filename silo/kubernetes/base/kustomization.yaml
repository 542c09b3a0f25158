apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - nodes.yaml
  - jobs
configMapGenerator:
  - name: doozer
    literals:
      - CLUSTER_DOMAIN=cluster.local
    options:
      # Pods restart only when an operator deletes them, so a name that changes with the content would gain nothing.
      disableNameSuffixHash: true
