{{- define "container" -}}
image: {{ .Values.image }}
envFrom: [{secretRef: {name: redis}}]
resources: {requests: {cpu: 100m, memory: 32Mi}}
{{- end }}
apiVersion: v1
kind: Secret
metadata: {name: redis}
data: {REDISCLI_AUTH: {{ randAlphaNum 32 | b64enc | quote }}}
---
apiVersion: v1
kind: Service
metadata: {name: writes}
spec:
  type: NodePort
  selector: {app: primary}
  ports: [{port: 6379, nodePort: {{ .Values.nodePorts.writes }}}]
---
apiVersion: v1
kind: Service
metadata: {name: reads}
spec:
  type: NodePort
  selector: {app: {{ .Values.readFrom }}}
  ports: [{port: 6379, nodePort: {{ .Values.nodePorts.reads }}}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: primary}
spec:
  replicas: 1
  serviceName: writes
  selector: {matchLabels: {app: primary}}
  template:
    metadata: {labels: {app: primary}}
    spec:
      terminationGracePeriodSeconds: 5
      securityContext: {fsGroup: 999}
      containers:
        - name: redis
          {{- include "container" . | nindent 10 }}
          command: [redis-server, --requirepass, $(REDISCLI_AUTH), --dir, {{ .Values.directory }}, --save, ""]
          args: [--appendonly, "{{ ternary "yes" "no" .Values.appendOnly }}", --appendfsync, always, --repl-diskless-sync-delay, "0"]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: {{ .Values.storageClass }}
        resources: {requests: {storage: 1Gi}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: replica}
spec:
  selector: {matchLabels: {app: replica}}
  template:
    metadata: {labels: {app: replica}}
    spec:
      containers:
        - name: redis
          {{- include "container" . | nindent 10 }}
          command: [redis-server, --requirepass, $(REDISCLI_AUTH), --dir, /tmp, --save, ""]
          args: [--replicaof, writes, "6379", --masterauth, $(REDISCLI_AUTH), --repl-timeout, "15"]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
---
# The worker moves each job through the lists `queued`, `running` and `done`.
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker}
spec:
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: worker
          {{- include "container" . | nindent 10 }}
          command:
            - sh
            - -c
            - |
              redis() { timeout 5 redis-cli -e -h writes "$@"; }
              {{- if .Values.resumeJobs }}
              until redis lmove running queued left left; do sleep 1; done
              {{- end }}
              while true; do
                job=$(redis blmove queued running left right 2) || { sleep 1; continue; }
                [ -n "$job" ] || continue
                redis hincrby attempts "$job" 1
                sleep 8
                redis lmove running done right right
              done
