# These never run on their schedule. ../runbook creates jobs from them, and adds a command and a volume.

# Runs doozer or doozerd: it checks the cluster, takes, verifies and restores backups, and recovers.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: maintenance
spec:
  suspend: true
  schedule: "@yearly"
  jobTemplate:
    spec:
      template:
        spec:
          containers:
            - name: job
              image: orleans-doozer
              volumeMounts: []
          volumes: []
---
# Lists, copies and moves files, because the other images have no shell tools. It exits after an hour, so that an abandoned job
# cannot keep a volume from other pods.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: files
spec:
  suspend: true
  schedule: "@yearly"
  jobTemplate:
    spec:
      template:
        spec:
          terminationGracePeriodSeconds: 1
          containers:
            - name: job
              image: busybox:1.37
              command: [sleep, "3600"]
              workingDir: /volume
