# The storage silos, each with its own volume. Scale the routing silos instead of these.
apiVersion: v1
kind: Service
metadata:
  name: storage
spec:
  clusterIP: None
  # The silos must resolve each other before they are ready.
  publishNotReadyAddresses: true
  selector: { app: orders, role: storage }
  ports:
    - { name: doozer, port: 8046 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: storage
  # For silo/kubernetes/runbook. The annotation names the data directory on each volume.
  labels: { doozer/role: storage }
  annotations: { doozer/directory: doozer }
spec:
  serviceName: storage
  replicas: 3
  # No silo is ready without a majority. With OrderedReady, the first pod would wait forever.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: orders, role: storage }
  template:
    metadata:
      labels: { app: orders, role: storage }
    spec:
      enableServiceLinks: false
      automountServiceAccountToken: false
      # This exceeds the host's shutdown timeout of 30 s.
      terminationGracePeriodSeconds: 45
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app: orders, role: storage }
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels: { app: orders, role: storage }
      containers:
        - name: orders
          image: orders
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 500m, memory: 2Gi }
            limits: { memory: 2Gi }
          envFrom:
            - configMapRef: { name: orders }
            - secretRef: { name: orders-settings, optional: true }
          env:
            - name: NAMESPACE
              valueFrom:
                fieldRef: { fieldPath: metadata.namespace }
            - name: DOMAIN
              value: storage.$(NAMESPACE).svc.$(CLUSTER_DOMAIN)
            - name: Orleans__Doozer__Peers
              value: storage-0.$(DOMAIN),storage-1.$(DOMAIN),storage-2.$(DOMAIN)
            - name: NAME
              valueFrom:
                fieldRef: { fieldPath: metadata.name }
            # The full name is in the pod's /etc/hosts. For another, a name server may return the previous pod's address.
            - name: Orleans__Doozer__Address
              value: $(NAME).$(DOMAIN)
            - name: Orleans__Doozer__DataDirectory
              value: /data/doozer
            - name: Orleans__Doozer__ReplaceDamaged
              value: "true"
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          # The application's port opens only after the silo has joined. Doozer's web port also answers while it waits.
          livenessProbe:
            httpGet: { scheme: HTTPS, path: /livez, port: web }
            initialDelaySeconds: 60
            timeoutSeconds: 5
            failureThreshold: 6
          ports:
            - { name: http, containerPort: 8080 }
            - { name: web, containerPort: 13046 }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: secret, mountPath: /etc/orders, readOnly: true }
      volumes:
        - name: secret
          secret: { secretName: orders, defaultMode: 0440 }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: storage
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: orders, role: storage }
