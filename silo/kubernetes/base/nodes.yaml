# The nodes, each with its own volume. Change the settings in ../cluster/kustomization.yaml, not here.
apiVersion: v1
kind: Service
metadata:
  name: doozer
spec:
  clusterIP: None
  # The nodes must resolve each other before they are ready.
  publishNotReadyAddresses: true
  selector:
    app: doozer
  ports:
    - name: clients
      port: 8046
    - name: web
      port: 8000
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: doozer
  # For ../runbook: the data directory on each volume, and the prefix of the jobs' names.
  labels:
    doozer/role: storage
  annotations:
    doozer/directory: node
    doozer/prefix: doozer-
spec:
  serviceName: doozer
  replicas: 3
  # A new cluster bootstraps only when all its nodes are running. With OrderedReady, the first pod would wait forever.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update would stop the next pod although another one is down. docs/operations/kubernetes.md has the
  # safe procedure.
  updateStrategy:
    type: OnDelete
  selector:
    matchLabels:
      app: doozer
  template:
    metadata:
      labels:
        app: doozer
    spec:
      # doozerd does not use the service variables.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app: doozer
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app: doozer
      containers:
        - name: doozerd
          image: orleans-doozer
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          # A node sizes its heap from the limit. An equal request keeps it from being evicted before pods that exceed theirs.
          resources:
            requests:
              memory: 2Gi
            limits:
              memory: 2Gi
          args:
            # Listen on all interfaces, because 'kubectl port-forward' connects to the pod's loopback address.
            - -l
            - 0.0.0.0:8046
            # Only the full name is in the pod's /etc/hosts. For any other, a name server may return the previous pod's address.
            - --advertise
            - $(NAME).$(DOMAIN)
            - -w
            - 0.0.0.0:8000
            - --web-host
            - doozer
            - --web-host
            - $(DOMAIN)
            - -d
            - /data/node
            # Further replicas are not on this list, and only join.
            - -a
            - doozer-0.$(DOMAIN),doozer-1.$(DOMAIN),doozer-2.$(DOMAIN)
          envFrom:
            - configMapRef:
                name: doozer
          env:
            - name: NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: DOMAIN
              value: doozer.$(NAMESPACE).svc.$(CLUSTER_DOMAIN)
            # For 'kubectl exec'.
            - name: DOOZER_URI
              value: doozer:?ca=doozer-0.doozer&ca=doozer-1.doozer&ca=doozer-2.doozer
            - name: DOOZER_SECRET
              valueFrom:
                secretKeyRef:
                  name: doozer
                  key: secret
          ports:
            - name: clients
              containerPort: 8046
            - name: web
              containerPort: 8000
          readinessProbe:
            httpGet:
              scheme: HTTPS
              path: /readyz
              port: web
            periodSeconds: 5
            timeoutSeconds: 3
          livenessProbe:
            httpGet:
              scheme: HTTPS
              path: /livez
              port: web
            initialDelaySeconds: 60
            timeoutSeconds: 5
            failureThreshold: 6
          volumeMounts:
            - name: data
              mountPath: /data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 10Gi
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: doozer
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: doozer
