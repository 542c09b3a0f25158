# The routing silos: the same image without a data directory. There is no replica count, so that applying this file keeps the one
# that you or an autoscaler set.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: routing
  # silo/kubernetes/runbook stops and starts every Deployment with this label.
  labels: { doozer/role: routing }
spec:
  selector:
    matchLabels: { app: orders, role: routing }
  template:
    metadata:
      labels: { app: orders, role: routing }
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
      containers:
        - name: orders
          image: orders
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 500m, memory: 1Gi }
            limits: { memory: 1Gi }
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
            - name: Orleans__Doozer__Address
              valueFrom:
                fieldRef: { fieldPath: status.podIP }
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
          # The port opens only after the silo has joined, for which it waits for the storage silos.
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /livez, port: http }
            timeoutSeconds: 5
            failureThreshold: 6
          ports:
            - { name: http, containerPort: 8080 }
          volumeMounts:
            - { name: secret, mountPath: /etc/orders, readOnly: true }
      volumes:
        - name: secret
          secret: { secretName: orders, defaultMode: 0440 }
