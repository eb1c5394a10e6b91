apiVersion: v1
kind: ConfigMap
metadata: {name: $name, labels: $labels}
binaryData: $files
---
# It may do nothing but run, so that the strictest Pod Security lets it in.
apiVersion: v1
kind: Pod
metadata: {name: $name, labels: $labels}
spec:
  nodeName: $node
  restartPolicy: Never
  activeDeadlineSeconds: $longest_s  # should nobody be left to remove it
  terminationGracePeriodSeconds: 1
  tolerations: [{operator: Exists}]  # a node that is lost keeps it, and its log
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
  containers:
    - name: main
      image: $image
      imagePullPolicy: IfNotPresent
      command: $command
      volumeMounts:
        - {name: program, mountPath: /evenkeel, readOnly: true}
        - {name: requests, mountPath: /evenkeel-requests, readOnly: true}
      # No limit of its processor time: what holds it up would look like an outage.
      resources: {requests: {cpu: 20m, memory: 16Mi}, limits: {memory: 32Mi}}
      securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
  volumes:
    - name: program
      configMap: {name: $name, defaultMode: 0555}
    - $requests_volume
