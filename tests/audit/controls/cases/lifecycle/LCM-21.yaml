taken: 2026-01-01T12:00:00+00:00

objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: web
    namespace: shop
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: '{"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web", "namespace": "shop", "labels": {}, "annotations": {}}, "spec": {"replicas": 2, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"creationTimestamp": null, "labels": {"app": "web"}}, "spec": {"containers": [{"name": "web", "image": "registry.example/web:1", "resources": {"requests": {"cpu": "1000m", "memory": "1024Mi"}}}]}}}}'
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        containers:
        - name: injected
          image: registry.example/proxy:1
        - name: web
          image: registry.example/web:1
          terminationMessagePath: /dev/termination-log
          resources: {requests: {cpu: "1", memory: 1Gi}}
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: web
    namespace: shop
    annotations:
      kubectl.kubernetes.io/last-applied-configuration: '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "web"}, "data": {"level": "info"}}'
  data: {"level": "info", "more": "x"}

cases:
  # Quantities written another way, an injected container, defaults: none of it is drift
  passes-as-applied: {}

  passes-autoscaled:
    change:
      Deployment shop/web metadata.annotations[kubectl.kubernetes.io/last-applied-configuration].spec.replicas: 3
      ConfigMap shop/web: null
    add:
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: web, namespace: shop}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 2, maxReplicas: 5}

  passes-being-deleted:
    objects:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: files
        namespace: shop
        deletionTimestamp: 2026-01-01T11:50:01Z
        finalizers: [kubernetes.io/pvc-protection]

  passes-one-port-for-two-protocols:
    objects:
    - apiVersion: v1
      kind: Service
      metadata:
        name: dns
        namespace: shop
        annotations:
          kubectl.kubernetes.io/last-applied-configuration: '{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "dns"}, "spec": {"clusterIP": "", "ports": [{"port": 53, "protocol": "UDP"}, {"port": 53, "protocol": "TCP"}]}}'
      spec:
        clusterIP: 10.0.0.7
        ports: [{port: 53, protocol: UDP, targetPort: 53}, {port: 53, protocol: TCP, targetPort: 53}]

  fails-configuration-edited:
    change:
      Deployment shop/web: null
      ConfigMap shop/web data.level: debug
    finds: ConfigMap shop/web data[level]

  fails-container-removed:
    change:
      Deployment shop/web metadata.annotations[kubectl.kubernetes.io/last-applied-configuration].spec.template.spec.containers[1]:
        name: sidecar
        image: x:1
      ConfigMap shop/web: null
    finds: Deployment shop/web containers[sidecar]

  fails-finalizer-stuck:
    objects:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata: {name: files, namespace: shop, deletionTimestamp: 2026-01-01T11:49:59Z, finalizers: [example.com/keep]}
    finds: PersistentVolumeClaim shop/files deletionTimestamp example.com/keep

  fails-label-gone:
    change:
      Deployment shop/web metadata.annotations[kubectl.kubernetes.io/last-applied-configuration].metadata.labels.team: shop
      ConfigMap shop/web: null
    finds: Deployment shop/web metadata.labels[team] shop

  fails-namespace-stuck:
    objects:
    - apiVersion: v1
      kind: Namespace
      metadata: {name: old, deletionTimestamp: "2026-01-01T11:00:00Z"}
      status:
        phase: Terminating
        conditions:
        - type: NamespaceContentRemaining
          status: "True"
          message: "Some resources are remaining: widgets.example.com has 2 instances"
    finds: Namespace old deletionTimestamp widgets.example.com

  fails-other-image:
    change:
      Deployment shop/web spec.template.spec.containers[1].image: registry.example/web:2
      ConfigMap shop/web: null
    finds: Deployment shop/web containers[web].image registry.example/web:2

  fails-other-request:
    change:
      Deployment shop/web metadata.annotations[kubectl.kubernetes.io/last-applied-configuration].spec.template.spec.containers[0].resources.requests.memory: 2Gi
      ConfigMap shop/web: null
    finds: Deployment shop/web requests[memory] 1Gi

  fails-scaled-by-hand:
    change:
      Deployment shop/web metadata.annotations[kubectl.kubernetes.io/last-applied-configuration].spec.replicas: 3
      ConfigMap shop/web: null
    finds: Deployment shop/web spec.replicas 3 2

  skips-system-namespace:
    objects:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: x, namespace: kube-system, deletionTimestamp: "2026-01-01T01:00:00Z"}

  unknown-claims-forbidden:
    change:
      ConfigMap shop/web: null
    unreadable: {PersistentVolumeClaim: forbidden}
