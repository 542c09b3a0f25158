# Gives the shared jobs the settings of this deployment. The addresses must be those of ../storage.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../../../../silo/kubernetes/jobs
  - copy.yaml
patches:
  - target: { kind: CronJob, name: backup|maintenance }
    patch: |-
      - op: add
        path: /spec/jobTemplate/spec/template/spec/volumes/-
        value: { name: secret, secret: { secretName: orders, defaultMode: 0440 } }
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/volumeMounts/-
        value: { name: secret, mountPath: /etc/orders, readOnly: true }
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/envFrom
        value: [configMapRef: { name: orders }]
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/env
        value:
          - { name: DOOZER_URI, value: "doozer:?ca=storage-0.storage&ca=storage-1.storage&ca=storage-2.storage" }
  # A restore or a recovery acts as the pod in NAME, which the script sets.
  - patch: |-
      apiVersion: batch/v1
      kind: CronJob
      metadata:
        name: maintenance
      spec:
        jobTemplate:
          spec:
            template:
              spec:
                containers:
                  - name: job
                    env:
                      - { name: NAME, value: storage-0 }
                      - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
                      - { name: DOMAIN, value: storage.$(NAMESPACE).svc.$(CLUSTER_DOMAIN) }
                      - { name: Orleans__Doozer__Address, value: $(NAME).$(DOMAIN) }
                      - { name: Orleans__Doozer__Peers, value: "storage-0.$(DOMAIN),storage-1.$(DOMAIN),storage-2.$(DOMAIN)" }
                      - { name: Orleans__Doozer__DataDirectory, value: /volume/staging/$(NAME) }
