apiVersion: v1
kind: Secret
metadata: {name: $webhook}
type: kubernetes.io/tls
data: {tls.crt: $certificate, tls.key: $key}
---
apiVersion: v1
kind: Service
metadata: {name: $webhook}
spec:
  selector: {evenkeel.dev/role: webhook}
  ports: [{port: 443, targetPort: 8443}]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: $webhook}
webhooks:
  - name: admission.evenkeel.dev
    failurePolicy: Fail
    timeoutSeconds: 2
    sideEffects: None
    admissionReviewVersions: [v1]
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: $namespace}
    rules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [pods]
        operations: [CREATE]
        scope: Namespaced
    clientConfig:
      caBundle: $certificate
      service: {namespace: $namespace, name: $webhook, path: /pods, port: 443}
