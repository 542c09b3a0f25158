# Three nodes in Kubernetes, each with its own volume:
#
#   docker build -f silo/Dockerfile -t REGISTRY/orleans-doozer:0.1.0 .
#   docker push REGISTRY/orleans-doozer:0.1.0       # then set `image` below
#   kubectl create secret generic doozer --from-literal=secret=$(doozer secret)
#   kubectl apply -f silo/kubernetes.yaml
#   kubectl exec doozer-0 -- doozer status
#   kubectl port-forward doozer-0 8000      # the web UI at https://localhost:8000; sign in with the secret
#
# Applications in the same namespace use doozer:?ca=doozer-0.doozer&ca=doozer-1.doozer&ca=doozer-2.doozer and the same secret.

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
spec:
  serviceName: doozer
  replicas: 3
  # A new cluster bootstraps only when all its nodes are running. With OrderedReady, the first pod would wait forever.
  podManagementPolicy: Parallel
  # An upgraded node votes again after about 10 s. The next pod must not stop before that.
  minReadySeconds: 15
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
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app: doozer
      containers:
        - name: doozerd
          image: orleans-doozer:local
          args:
            # Listen on all interfaces, because 'kubectl port-forward' connects to the pod's loopback address.
            - -l
            - 0.0.0.0:8046
            - --advertise
            - $(NAME).doozer
            - -w
            - 0.0.0.0:8000
            - -d
            - /data/node
            - -a
            - doozer-0.doozer,doozer-1.doozer,doozer-2.doozer
          env:
            - name: NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            # For 'kubectl exec'.
            - name: DOOZER_URI
              value: doozer:?ca=$(NAME).doozer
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
