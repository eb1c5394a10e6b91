objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: argocd-server
    namespace: argocd
    labels: {app.kubernetes.io/part-of: argocd, app.kubernetes.io/component: server}
  spec:
    replicas: 2
    selector: {matchLabels: {app: argocd-server}}
    template:
      metadata: {labels: {app: argocd-server}}
      spec:
        containers:
        - name: argocd-server
          image: quay.io/argoproj/argocd:v3.1.0
  status: {replicas: 2, readyReplicas: 2}
- apiVersion: apps/v1
  kind: Deployment
  metadata:
    name: argocd-repo-server
    namespace: argocd
    labels: {app.kubernetes.io/part-of: argocd, app.kubernetes.io/component: repo-server}
  spec:
    replicas: 2
    selector: {matchLabels: {app: argocd-repo-server}}
    template:
      metadata: {labels: {app: argocd-repo-server}}
      spec:
        containers:
        - name: argocd-repo-server
          image: quay.io/argoproj/argocd:v3.1.0
  status: {replicas: 2, readyReplicas: 2}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: argocd-application-controller
    namespace: argocd
    labels: {app.kubernetes.io/part-of: argocd, app.kubernetes.io/component: application-controller}
  spec:
    replicas: 1
    selector: {matchLabels: {app: argocd-application-controller}}
    template:
      metadata: {labels: {app: argocd-application-controller}}
      spec:
        containers:
        - name: argocd-application-controller
          image: quay.io/argoproj/argocd:v3.1.0
  status: {replicas: 1, readyReplicas: 1}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: argocd-redis-ha-server, namespace: argocd, labels: {app: redis-ha}}
  spec:
    replicas: 3
    selector: {matchLabels: {app: argocd-redis-ha-server}}
    template:
      metadata: {labels: {app: argocd-redis-ha-server}}
      spec:
        containers:
        - name: argocd-redis-ha-server
          image: redis:8
  status: {replicas: 3, readyReplicas: 3}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: argocd-redis-ha-haproxy, namespace: argocd, labels: {app: redis-ha-haproxy}}
  spec:
    replicas: 3
    selector: {matchLabels: {app: argocd-redis-ha-haproxy}}
    template:
      metadata: {labels: {app: argocd-redis-ha-haproxy}}
      spec:
        containers:
        - name: argocd-redis-ha-haproxy
          image: haproxy:3.2
  status: {replicas: 3, readyReplicas: 3}

cases:
  passes-redundant: {}

  passes-sharded:
    change:
      StatefulSet argocd/argocd-application-controller spec.replicas: 3
      StatefulSet argocd/argocd-application-controller spec.template.spec.containers[0].env:
      - {name: ARGOCD_CONTROLLER_REPLICAS, value: "3"}
      StatefulSet argocd/argocd-application-controller status: {replicas: 3, readyReplicas: 3}

  fails-one-redis:
    change:
      StatefulSet argocd/argocd-redis-ha-server: null
      Deployment argocd/argocd-redis-ha-haproxy: null
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: argocd-redis
        namespace: argocd
        labels: {app.kubernetes.io/name: argocd-redis, app.kubernetes.io/part-of: argocd}
      spec:
        replicas: 1
        selector: {matchLabels: {app: argocd-redis}}
        template:
          metadata: {labels: {app: argocd-redis}}
          spec:
            containers:
            - name: argocd-redis
              image: redis:8
      status: {replicas: 1, readyReplicas: 1}
    finds: Deployment argocd/argocd-redis kind Sentinel

  fails-one-repo-server:
    change:
      Deployment argocd/argocd-repo-server spec.replicas: 1
      Deployment argocd/argocd-repo-server status: {replicas: 1, readyReplicas: 1}
    finds: Deployment argocd/argocd-repo-server readyReplicas 1

  fails-second-server-not-ready:
    change:
      Deployment argocd/argocd-server status.readyReplicas: 1
    finds: Deployment argocd/argocd-server readyReplicas 1

  fails-sentinel-without-majority:
    change:
      StatefulSet argocd/argocd-redis-ha-server status.readyReplicas: 2
    finds: StatefulSet argocd/argocd-redis-ha-server readyReplicas 2

  # Three controllers that all work on every cluster
  fails-shards-untold:
    change:
      StatefulSet argocd/argocd-application-controller spec.replicas: 3
      StatefulSet argocd/argocd-application-controller spec.template.spec.containers[0].env:
      - {name: ARGOCD_CONTROLLER_REPLICAS, value: "2"}
      StatefulSet argocd/argocd-application-controller status: {replicas: 3, readyReplicas: 3}
    finds: StatefulSet argocd/argocd-application-controller ARGOCD_CONTROLLER_REPLICAS 3

  skips-no-argocd:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: redis, namespace: shop}
      spec:
        replicas: 1
        selector: {matchLabels: {app: redis}}
        template:
          metadata: {labels: {app: redis}}
          spec:
            containers:
            - name: redis
              image: redis:8

  unknown-redis-elsewhere:
    change:
      StatefulSet argocd/argocd-redis-ha-server: null
      Deployment argocd/argocd-redis-ha-haproxy: null
