apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  type: NodePort
  selector: {app: web}
  ports: [{port: 80, targetPort: 8080, nodePort: {{ .Values.nodePort }}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  {{- if not .Values.autoscaling }}
  replicas: {{ .Values.replicas }}
  {{- end }}
  strategy: {type: {{ .Values.strategy }}}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 6
      containers:
        - name: web
          image: {{ .Values.image }}
          args: [netexec, --udp-port=-1, "--http-override=/echo?msg={{ .Values.version }}"]
          readinessProbe: {httpGet: {port: 8080}, initialDelaySeconds: 1, periodSeconds: 1}
          lifecycle: {preStop: {sleep: {seconds: 4}}} # until no node sends it new connections
          resources: {requests: {{ toJson .Values.requests }}}
{{- if .Values.autoscaling }}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  maxReplicas: {{ .Values.replicas }}
  metrics: # a low target, because these requests cost almost nothing
    - {type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 4}}}
{{- end }}
