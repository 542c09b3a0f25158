# The pods keep their names, variables, secret and memory limit, so doozerd has the addresses and the limits of the silos.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: storage
  annotations: { doozer/program: doozerd }
spec:
  template:
    spec:
      containers:
        - name: orders
          # To create further stores, append: --stores, "default,state"
          command: [doozerd, --section, "Orleans:Doozer"]
          readinessProbe:
            httpGet: { scheme: HTTPS, path: /readyz, port: web }
