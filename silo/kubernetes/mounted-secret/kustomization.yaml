# Mounts the secret as a file, which can change while the pods run. Omit this if your own patches supply the secret or certificates.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - patch: |-
      apiVersion: apps/v1
      kind: StatefulSet
      metadata:
        name: doozer
      spec:
        template:
          spec:
            containers:
              - name: doozerd
                env:
                  - { name: DOOZER_SECRET, $patch: delete }
                  - { name: DOOZER_SECRET_FILE, value: /etc/doozer/secret }
                volumeMounts:
                  - { name: secret, mountPath: /etc/doozer, readOnly: true }
            volumes:
              - { name: secret, secret: { secretName: doozer, defaultMode: 0440 } }
