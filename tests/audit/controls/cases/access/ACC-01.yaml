objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop, generation: 1}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: web
          image: registry.example/web:1
          ports: [{containerPort: 8080, name: http}, {containerPort: 5353, name: dns, protocol: UDP}]
- apiVersion: v1
  kind: Service
  metadata: {name: web, namespace: shop}
  spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}

cases:
  passes-named-port: {}

  passes-bare-pod:
    change:
      Deployment shop/web: null
    add:
    - apiVersion: v1
      kind: Pod
      metadata: {name: lonely, namespace: shop, labels: {app: web}}
      spec: {containers: [{name: main, ports: [{name: http, containerPort: 8080}]}]}

  # The leader pod labels itself
  unknown-pods-that-label-themselves:
    change:
      Service shop/web spec.selector: {app: web, role: leader}
    add:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: {name: web, namespace: shop}
      rules: [{apiGroups: [""], resources: [pods], verbs: [get, patch]}]
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: web, namespace: shop}
      roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: web}
      subjects: [{kind: ServiceAccount, name: default, namespace: shop}]

  passes-numeric-default-target:
    change:
      Service shop/web spec.ports: [{port: 8080}]

  passes-one-member-of-a-statefulset:
    change:
      Deployment shop/web kind: StatefulSet
      Deployment shop/web metadata.name: db
      Service shop/web: null
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: db-0, namespace: shop}
      spec: {selector: {statefulset.kubernetes.io/pod-name: db-0}, ports: [{port: 80, targetPort: http}]}

  # Containers need not declare ports: nothing here contradicts the number
  passes-undeclared-number:
    change:
      Deployment shop/web spec.template.spec.containers[0].ports: null
      Service shop/web spec.ports[0].targetPort: 8080

  fails-named-port:
    change:
      Service shop/web spec.ports[0].targetPort: web
    finds: Service shop/web targetPort web

  fails-other-namespace:
    taken: 2026-01-01T12:00:00+00:00
    change:
      Deployment shop/web metadata.namespace: other
      Deployment shop/web spec.template.spec.containers[0].ports: null
    finds: Service shop/web spec.selector

  fails-protocol:
    change:
      Service shop/web spec.ports: [{port: 53, targetPort: dns}]
    finds: Service shop/web targetPort dns

  fails-selector:
    change:
      Deployment shop/web spec.template.spec.containers[0].ports: null
      Service shop/web spec.selector.app: wbe
    finds: Service shop/web spec.selector

  skips-by-hand-and-by-name:
    change:
      Deployment shop/web: null
      Service shop/web spec.type: ExternalName
      Service shop/web spec.externalName: db.example.com
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: db, namespace: shop}
      spec: {ports: [{port: 5432}]}

  # A container may listen on 80 too, although it declares 8080 only
  unknown-number-nobody-declares:
    change:
      Service shop/web spec.ports: [{port: 80}]

  # The only workload already has another Service
  unknown-pods-from-elsewhere:
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: exporter, namespace: shop}
      spec: {selector: {app: exporter}, ports: [{port: 9400}]}

  unknown-an-operator-makes-the-pods:
    change:
      Deployment shop/web: null
      Service shop/web spec.selector: {strimzi.io/cluster: events}
    add:
    - apiVersion: kafka.strimzi.io/v1beta2
      kind: Kafka
      metadata: {name: events, namespace: shop}
      spec: {}
