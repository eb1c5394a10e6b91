apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "evenkeel.name" . }}
  labels: {{ include "evenkeel.labels" . | nindent 4 }}
data:
  kubeconfig: |
    apiVersion: v1
    kind: Config
    current-context: {{ .Values.clusterName | quote }}
    contexts:
      - name: {{ .Values.clusterName | quote }}
        context: {cluster: this, user: this}
    clusters:
      - name: this
        cluster:
          server: https://kubernetes.default.svc
          certificate-authority: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt
    users:
      - name: this
        user: {tokenFile: /var/run/secrets/kubernetes.io/serviceaccount/token}
  evenkeel.yaml: |
    {{- toYaml .Values.policy | nindent 4 }}
  {{- with .Values.baseline }}
  {{ required "baseline needs policy.baseline, the name of its file" $.Values.policy.baseline }}: |
    {{- . | nindent 4 }}
  {{- end }}
