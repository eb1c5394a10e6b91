{{- $authority := genCA "example" 1 }}
{{- $certificate := genSignedCert "webhook" nil (list (printf "webhook.%s.svc" .Release.Namespace)) 1 $authority }}
apiVersion: v1
kind: Secret
metadata: {name: webhook}
type: kubernetes.io/tls
data:
  tls.crt: {{ b64enc $certificate.Cert }}
  tls.key: {{ b64enc $certificate.Key }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, labels: {validated: "true"}}
---
apiVersion: v1
kind: Service
metadata: {name: webhook}
spec:
  selector: {app: webhook}
  ports: [{port: 443, targetPort: 8443}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: webhook}
spec:
  replicas: {{ .Values.replicas }}
  selector: {matchLabels: {app: webhook}}
  template:
    metadata: {labels: {app: webhook}}
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: webhook
          image: {{ .Values.image }}
          args: [webhook, --port=8443, --tls-cert-file=/tls/tls.crt, --tls-private-key-file=/tls/tls.key]
          readinessProbe: {httpGet: {scheme: HTTPS, path: /readyz, port: 8443}, periodSeconds: 1}
          lifecycle: {preStop: {sleep: {seconds: 3}}}
          resources: {requests: {cpu: 100m, memory: 32Mi}}
          volumeMounts: [{name: tls, mountPath: /tls}]
      volumes: [{name: tls, secret: {secretName: webhook}}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: {{ .Release.Namespace }}}
webhooks:
  - name: settings.example.com
    failurePolicy: Fail
    timeoutSeconds: 3
    sideEffects: None
    admissionReviewVersions: [v1]
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: {{ .Release.Namespace }}}}
    objectSelector: {matchLabels: {validated: "true"}}
    rules: [{apiGroups: [""], apiVersions: [v1], resources: [configmaps], operations: [UPDATE]}]
    clientConfig:
      caBundle: {{ b64enc $authority.Cert }}
      service: {namespace: {{ .Release.Namespace }}, name: webhook, path: /configmaps}
