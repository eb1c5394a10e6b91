objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: shop-operator, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: op}}
    template:
      metadata: {labels: {app: op}}
      spec:
        serviceAccountName: op
        containers:
        - name: shop-operator
          image: registry.example/web:1
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRole
  metadata: {name: op}
  rules:
  - {apiGroups: [apps], resources: [deployments], verbs: [get, list, watch, patch]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update]}
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata: {name: op}
  roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: op}
  subjects: [{kind: ServiceAccount, name: op, namespace: shop}]

cases:
  passes-everything-allowed:
    change:
      ClusterRole op rules: [{apiGroups: ["*"], resources: ["*"], verbs: ["*"]}]

  # Every replica serves requests; only one may check existing objects
  unknown-answers-webhooks:
    change:
      ClusterRole op rules[1]: null
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: op, namespace: shop}
      spec: {selector: {app: op}, ports: [{port: 443}]}
    - apiVersion: admissionregistration.k8s.io/v1
      kind: ValidatingWebhookConfiguration
      metadata: {name: op}
      webhooks: [{name: op.shop.example, clientConfig: {service: {namespace: shop, name: op}}}]

  # Wherever its permission comes from
  passes-holds-a-lease:
    change:
      ClusterRole op rules[1]: null
    add:
    - apiVersion: apps/v1
      kind: ReplicaSet
      metadata:
        name: shop-operator-5d
        namespace: shop
        ownerReferences: [{kind: Deployment, name: shop-operator, controller: true}]
      spec: {replicas: 2}
    - apiVersion: v1
      kind: Pod
      metadata:
        name: shop-operator-5d-a
        namespace: shop
        ownerReferences: [{kind: ReplicaSet, name: shop-operator-5d, controller: true}]
      spec: {containers: [{name: main}]}
      status: {phase: Running}
    - apiVersion: coordination.k8s.io/v1
      kind: Lease
      metadata: {name: op, namespace: shop}
      spec: {holderIdentity: shop-operator-5d-a_4711, leaseDurationSeconds: 15}
    taken: 2026-01-01T12:00:00+00:00

  passes-may-be-elected:
    change:
      Deployment shop/shop-operator spec.template.spec.containers[0].args: [--leader-elect]

  fails-no-right-to-be-elected:
    change:
      ClusterRole op rules[1]: null
    finds: Deployment shop/shop-operator serviceAccountName op

  # Not named like a controller, but it watches and modifies objects and has no Service
  fails-only-looks-at-leases:
    change:
      Deployment shop/shop-operator metadata.name: tidy
      Deployment shop/shop-operator spec.template.spec.containers[0].name: tidy
      ClusterRole op rules[1].verbs: [get, list, watch]
    finds: Deployment shop/tidy serviceAccountName

  fails-switched-off:
    change:
      Deployment shop/shop-operator spec.template.spec.containers[0].args: [--leader-elect=false]
    finds: Deployment shop/shop-operator leader-elect=false

  fails-switched-off-by-its-configuration:
    change:
      Deployment shop/shop-operator spec.template.spec.containers[0].env:
      - {name: ENABLE_LEADER_ELECTION, valueFrom: {configMapKeyRef: {name: op, key: elect, optional: true}}}
    add:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: op, namespace: shop}
      data: {elect: "false"}
    finds: Deployment shop/shop-operator ENABLE_LEADER_ELECTION=false

  unknown-not-set-by-its-configuration:
    change:
      Deployment shop/shop-operator spec.template.spec.containers[0].env:
      - {name: ENABLE_LEADER_ELECTION, valueFrom: {configMapKeyRef: {name: op, key: elect, optional: true}}}

  # All of its replicas serve requests
  skips-the-webhook-of-an-operator:
    change:
      Deployment shop/shop-operator metadata.name: shop-operator-webhook
      ClusterRole op rules[1]: null
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: shop-operator-webhook, namespace: shop}
      spec: {selector: {app: op}, ports: [{port: 443}]}

  skips-serves-and-changes:
    change:
      Deployment shop/shop-operator: null
      ClusterRole op rules[1]: null
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: dashboard, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: d}}
        template:
          metadata: {labels: {app: d}}
          spec:
            serviceAccountName: op
            containers:
            - name: dashboard
              image: registry.example/web:1
    - apiVersion: v1
      kind: Service
      metadata: {name: dashboard, namespace: shop}
      spec: {selector: {app: d}, ports: [{port: 80, targetPort: http}]}

  # inventory-controller has no permissions, so its name alone doesn't make it a controller
  skips-single-replica-and-readers:
    change:
      Deployment shop/shop-operator spec.replicas: 1
      ClusterRole op rules[1]: null
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: viewer, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: v}}
        template:
          metadata: {labels: {app: v}}
          spec:
            serviceAccountName: viewer
            containers:
            - name: viewer
              image: registry.example/web:1
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata: {name: viewer}
      rules:
      - {apiGroups: [apps], resources: [deployments], verbs: [get, list, watch]}
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata: {name: viewer}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: viewer}
      subjects: [{kind: ServiceAccount, name: viewer, namespace: shop}]
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: inventory-controller, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: i}}
        template:
          metadata: {labels: {app: i}}
          spec:
            containers:
            - name: inventory-controller
              image: registry.example/web:1

  unknown-bindings-not-here:
    change:
      ClusterRole op: null
      ClusterRoleBinding op: null

  unknown-roles-forbidden:
    change:
      ClusterRole op: null
      ClusterRoleBinding op: null
    taken: 2026-01-01T12:00:00+00:00
    unreadable: {ClusterRole.rbac.authorization.k8s.io: forbidden}
