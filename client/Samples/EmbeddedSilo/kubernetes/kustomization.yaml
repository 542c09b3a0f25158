# The settings of your cluster. See docs/guides/embedding.md, which also creates the secret "orders".
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: orders
resources:
  - storage.yaml
  - routing.yaml
  - service.yaml
images:
  - name: orders
    newName: orders
    newTag: local
configMapGenerator:
  - name: orders
    literals:
      - CLUSTER_DOMAIN=cluster.local
      - ASPNETCORE_HTTP_PORTS=8080
