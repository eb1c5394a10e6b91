objects:
- apiVersion: admissionregistration.k8s.io/v1
  kind: ValidatingWebhookConfiguration
  metadata: {name: check}
  webhooks:
  - name: check.shop.example
    clientConfig: {service: {namespace: shop, name: check}}
    rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
    namespaceSelector:
      matchExpressions: [{key: kubernetes.io/metadata.name, operator: NotIn, values: [kube-system, shop]}]
- apiVersion: v1
  kind: Service
  metadata: {name: check, namespace: shop}
  spec: {selector: {app: check}, ports: [{port: 443}]}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: check, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: check}}
    template:
      metadata: {labels: {app: check}}
      spec: {containers: [{name: check, image: "registry.example/check:1"}]}

cases:
  passes-excluded: {}

  fails-one-replica:
    change:
      Deployment shop/check spec.replicas: 1
    finds: Deployment shop/check spec.replicas 1 replica(s) check.shop.example

  # One finding for both, because the same Deployment serves them
  fails-one-replica-behind-two-webhooks:
    change:
      Deployment shop/check spec.replicas: 1
    add:
    - apiVersion: admissionregistration.k8s.io/v1
      kind: MutatingWebhookConfiguration
      metadata: {name: change}
      webhooks:
      - name: change.shop.example
        clientConfig: {service: {namespace: shop, name: check}}
        rules: [{apiGroups: [shop.example], apiVersions: [v1], operations: [CREATE], resources: [orders]}]
    finds: Deployment shop/check 1 replica(s) check.shop.example and 1 more

  unknown-backend-not-in-these-manifests:
    change:
      Deployment shop/check: null

  passes-excluded-by-a-label-of-the-namespace:
    change:
      ValidatingWebhookConfiguration check webhooks[0].namespaceSelector.matchExpressions:
      - {key: control-plane, operator: DoesNotExist}
    add:
    - apiVersion: v1
      kind: Namespace
      metadata: {name: shop, labels: {control-plane: "yes"}}
    - apiVersion: v1
      kind: Namespace
      metadata: {name: kube-system, labels: {control-plane: "yes"}}

  passes-live-on-two-nodes:
    add:
    - apiVersion: discovery.k8s.io/v1
      kind: EndpointSlice
      metadata: {name: check-x, namespace: shop, labels: {kubernetes.io/service-name: check}}
      addressType: IPv4
      endpoints:
      - {addresses: [10.1.0.1], nodeName: worker-1, conditions: {ready: true}}
      - {addresses: [10.1.0.2], nodeName: worker-2, conditions: {ready: true}}
    taken: 2026-01-01T12:00:00+00:00

  passes-own-kinds-only:
    change:
      ValidatingWebhookConfiguration check webhooks[0].rules:
      - {apiGroups: [shop.example], apiVersions: [v1], operations: ["*"], resources: ["*"]}
      ValidatingWebhookConfiguration check webhooks[0].namespaceSelector: null

  # as Istio's, for pods that ask for a sidecar by a label
  passes-asked-about-none-of-the-pods-there:
    change:
      ValidatingWebhookConfiguration check webhooks[0].namespaceSelector: null
      ValidatingWebhookConfiguration check webhooks[0].objectSelector: {matchLabels: {inject: "true"}}
    add:
    - apiVersion: v1
      kind: Pod
      metadata: {name: check-1, namespace: shop, labels: {app: check}}
    - apiVersion: v1
      kind: Pod
      metadata: {name: dns-1, namespace: kube-system, labels: {app: dns}}

  unknown-asked-about-pods-that-nobody-knows:
    change:
      ValidatingWebhookConfiguration check webhooks[0].namespaceSelector: null
      ValidatingWebhookConfiguration check webhooks[0].objectSelector: {matchLabels: {inject: "true"}}

  # Blocking new namespaces stops no running workload
  passes-asked-about-namespaces:
    change:
      ValidatingWebhookConfiguration check webhooks[0].namespaceSelector: null
      ValidatingWebhookConfiguration check webhooks[0].rules[0].resources: [namespaces]

  fails-live-dead-backend:
    taken: 2026-01-01T12:00:00+00:00
    finds: ValidatingWebhookConfiguration check 0 Ready

  fails-asked-about-itself:
    change:
      ValidatingWebhookConfiguration check webhooks[0].namespaceSelector.matchExpressions[0].values[1]: null
    finds: ValidatingWebhookConfiguration check shop

  fails-asked-about-kube-system:
    change:
      ValidatingWebhookConfiguration check webhooks[0].namespaceSelector.matchExpressions[0].values: [shop]
    finds: ValidatingWebhookConfiguration check kube-system

  fails-live-one-node:
    add:
    - apiVersion: discovery.k8s.io/v1
      kind: EndpointSlice
      metadata: {name: check-x, namespace: shop, labels: {kubernetes.io/service-name: check}}
      addressType: IPv4
      endpoints:
      - {addresses: [10.1.0.1], nodeName: worker-1, conditions: {ready: true}}
      - {addresses: [10.1.0.2], nodeName: worker-1, conditions: {ready: true}}
    taken: 2026-01-01T12:00:00+00:00
    finds: ValidatingWebhookConfiguration check worker-1

  fails-slow:
    change:
      ValidatingWebhookConfiguration check webhooks[0].timeoutSeconds: 15
    finds: ValidatingWebhookConfiguration check timeoutSeconds

  skips-no-failing-webhook:
    change:
      ValidatingWebhookConfiguration check webhooks[0].namespaceSelector: null
      ValidatingWebhookConfiguration check webhooks[0].failurePolicy: Ignore

  unknown-conditions:
    change:
      ValidatingWebhookConfiguration check webhooks[0].namespaceSelector: null
      ValidatingWebhookConfiguration check webhooks[0].matchConditions: [{name: mine, expression: "true"}]
