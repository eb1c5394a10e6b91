objects:
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  metadata: {name: guard}
  webhooks:
  - name: guard.example.com
    failurePolicy: Fail
    clientConfig: {service: {namespace: policy, name: guard}}
    rules: [{apiGroups: ["*"], apiVersions: ["*"], resources: ["*"], operations: [CREATE]}]
- apiVersion: apiregistration.k8s.io/v1
  kind: APIService
  metadata: {name: v1beta1.custom.metrics.k8s.io}
  spec: {group: custom.metrics.k8s.io, version: v1beta1, service: {namespace: policy, name: guard}}

cases:
  # A webhook by URL and an API that the API server serves itself need no Service
  passes-outside-and-local:
    change:
      ValidatingWebhookConfiguration guard webhooks[0].clientConfig: {url: https://guard.example.com}
      APIService v1beta1.custom.metrics.k8s.io spec.service: null
    add:
    - apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: {name: widgets.example.com, deletionTimestamp: "2026-01-01T11:55:00Z"}

  passes-served:
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: guard, namespace: policy}
      spec: {selector: {app: guard}, ports: [{port: 443}]}
    - apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata: {name: widgets.example.com}

  fails-api:
    change:
      ValidatingWebhookConfiguration guard: null
    finds: APIService v1beta1.custom.metrics.k8s.io spec.service policy/guard

  fails-kind-stuck:
    objects:
    - apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      metadata:
        name: widgets.example.com
        deletionTimestamp: 2026-01-01T11:00:00Z
        finalizers: [customresourcecleanup.apiextensions.k8s.io]
    taken: 2026-01-01T12:00:00+00:00
    finds: CustomResourceDefinition widgets.example.com deletionTimestamp customresourcecleanup

  fails-mutating-webhook:
    objects:
    - apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingWebhookConfiguration
      metadata: {name: guard}
      webhooks:
      - name: guard.example.com
        failurePolicy: Fail
        clientConfig: {service: {namespace: policy, name: guard}}
        rules: [{apiGroups: ["*"], apiVersions: ["*"], resources: ["*"], operations: [CREATE]}]
    - apiVersion: v1
      kind: Service
      metadata: {name: guard, namespace: other}
      spec: {selector: {app: guard}, ports: [{port: 443}]}
    finds: MutatingWebhookConfiguration guard policy/guard

  fails-validating-webhook:
    change:
      APIService v1beta1.custom.metrics.k8s.io: null
    finds: ValidatingWebhookConfiguration guard webhooks[0].clientConfig.service policy/guard

  skips-ignored:
    change:
      ValidatingWebhookConfiguration guard webhooks[0].failurePolicy: Ignore
      APIService v1beta1.custom.metrics.k8s.io: null

  unknown-services-forbidden:
    change:
      APIService v1beta1.custom.metrics.k8s.io: null
    unreadable: {Service: forbidden}
