# The privileged pod that runs commands on a node. Its name, node, image and volumes are filled in.
apiVersion: v1
kind: Pod
metadata:
  labels:
    app.kubernetes.io/managed-by: evenkeel
spec:
  hostPID: true
  hostNetwork: true
  restartPolicy: Never
  activeDeadlineSeconds: 7200  # ends the pod even if no run deletes it
  terminationGracePeriodSeconds: 0
  automountServiceAccountToken: false
  enableServiceLinks: false
  tolerations:
  - operator: Exists
  containers:
  - name: shell
    imagePullPolicy: IfNotPresent
    command: [/bin/sh, -c, exec sleep 7200]
    env:
    - name: PATH
      value: /usr/sbin:/usr/bin:/sbin:/bin
    securityContext:
      privileged: true
      runAsUser: 0
      runAsNonRoot: false
