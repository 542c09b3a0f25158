# Gives the shared jobs the settings of this deployment. The addresses must be those of ../nodes.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namePrefix: doozer-
resources:
  - ../../jobs
patches:
  - target: { kind: CronJob, name: backup|maintenance }
    patch: |-
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/envFrom
        value: [configMapRef: { name: doozer }]
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/env
        value:
          - { name: DOOZER_URI, value: "doozer:?ca=doozer-0.doozer&ca=doozer-1.doozer&ca=doozer-2.doozer" }
          - { name: DOOZER_SECRET, valueFrom: { secretKeyRef: { name: doozer, key: secret } } }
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
                      - { name: NAME, value: doozer-0 }
                      - { name: NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
                      - { name: DOMAIN, value: doozer.$(NAMESPACE).svc.$(CLUSTER_DOMAIN) }
                      - { name: DOOZER_LISTEN, value: "0.0.0.0:8046" }
                      - { name: DOOZER_ADVERTISE, value: $(NAME).$(DOMAIN) }
                      - { name: DOOZER_ATTACH, value: "doozer-0.$(DOMAIN),doozer-1.$(DOMAIN),doozer-2.$(DOMAIN)" }
                      - { name: DOOZER_DATA, value: /volume/staging/$(NAME) }
