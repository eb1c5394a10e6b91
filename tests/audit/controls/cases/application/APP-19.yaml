taken: 2026-01-01T12:00:00+00:00

objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}
        containers:
        - name: web
          image: registry.example/web:1
- apiVersion: v1
  kind: Node
  metadata: {name: a, labels: {kubernetes.io/hostname: a}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: b, labels: {kubernetes.io/hostname: b}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: c, labels: {kubernetes.io/hostname: c}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: m, labels: {kubernetes.io/hostname: m}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status: {conditions: [{type: Ready, status: "True"}]}

cases:
  fails-must-share-a-node:
    change:
      Deployment shop/web spec.template.spec.affinity:
        podAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}
    finds: Deployment shop/web required podAffinity

  # Two replicas and one more for the update; two when a node is lost
  passes-anti-affinity-one-node-to-spare:
    change:
      Deployment shop/web spec.strategy: {rollingUpdate: {maxUnavailable: 0}}

  passes-lost-node-is-left-out:
    change:
      Deployment shop/web spec.replicas: 4
      Deployment shop/web spec.template.spec.affinity: null
      Deployment shop/web spec.template.spec.topologySpreadConstraints:
      - topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
        labelSelector: {matchLabels: {app: web}}
        nodeTaintsPolicy: Honor

  # Its members wait for their node; two of three still fit
  passes-majority-of-a-statefulset:
    change:
      Deployment shop/web kind: StatefulSet
      Deployment shop/web spec.replicas: 3
      Node m: null

  fails-affinity-to-a-cordoned-node:
    change:
      Deployment shop/web spec.template.spec.affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: cores, operator: Gt, values: ["4"]}]}]
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 1
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector: {matchExpressions: [{key: app, operator: In, values: [web, api]}]}
      Node a metadata.labels.cores: "8"
      Node b metadata.labels.cores: "8"
      Node b spec.unschedulable: true
      Node c metadata.labels.cores: "4"
      Node m: null
    finds: Deployment shop/web nodeSelector only 1

  fails-anti-affinity-as-many-as-nodes:
    change:
      Deployment shop/web spec.replicas: 3
      Deployment shop/web spec.strategy: {rollingUpdate: {maxUnavailable: 1}}
      Node m: null
    finds: Deployment shop/web podAntiAffinity.required[0] only 2

  fails-spread-over-operating-systems:
    change:
      Deployment shop/web spec.template.spec.affinity: null
      Deployment shop/web spec.template.spec.topologySpreadConstraints:
      - topologyKey: kubernetes.io/os
        whenUnsatisfiable: ScheduleAnyway
        labelSelector: {matchLabels: {app: web}}
    finds: Deployment shop/web topologySpreadConstraints[0] spreads nothing

  fails-bound-to-one-node:
    change:
      Deployment shop/web spec.template.spec:
        topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: web}}
        nodeSelector: {disk: fast}
        containers: [{name: web, image: registry.example/web:1}]
      Node a metadata.labels.disk: fast
      Node c: null
      Node m: null
    finds: Deployment shop/web nodeSelector only a

  # The lost node stays at no pod, so that the other two may have one each
  fails-lost-node-counts-as-empty:
    change:
      Deployment shop/web spec.replicas: 4
      Deployment shop/web spec.template.spec.affinity: null
      Deployment shop/web spec.template.spec.topologySpreadConstraints:
      - topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
        labelSelector: {matchLabels: {app: web}}
      Node m: null
    finds: Deployment shop/web topologySpreadConstraints[0] only 2

  # Two pods a node, with or without a node lost
  fails-tainted-nodes-count:
    change:
      Deployment shop/web spec.replicas: 5
      Deployment shop/web spec.template.spec.affinity: null
      Deployment shop/web spec.template.spec.topologySpreadConstraints:
      - topologyKey: kubernetes.io/hostname
        maxSkew: 2
        whenUnsatisfiable: DoNotSchedule
        labelSelector: {matchLabels: {app: web}}
    finds: Deployment shop/web only 4

  fails-too-few-domains:
    change:
      Deployment shop/web spec.replicas: 4
      Deployment shop/web spec.template.spec.affinity: null
      Deployment shop/web spec.template.spec.topologySpreadConstraints:
      - topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
        labelSelector: {matchLabels: {app: web}}
        nodeTaintsPolicy: Honor
        minDomains: 3
      Node m: null
    finds: Deployment shop/web only 2

  fails-update-by-surge-without-room:
    change:
      Deployment shop/web spec.strategy: {rollingUpdate: {maxUnavailable: 0}}
      Node c: null
    finds: Deployment shop/web only 1 pods when a node is lost

  unknown-nodes-forbidden:
    change:
      Node a: null
      Node b: null
      Node c: null
      Node m: null
    unreadable: {Node: forbidden}
---
objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    template:
      metadata: {labels: {app: web}}
      spec:
        topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: web}}
        containers:
        - name: web
          image: registry.example/web:1

cases:
  passes-same-port-of-the-node:
    change:
      Deployment shop/web spec.template.spec:
        containers: [{name: web, image: registry.example/web:1, ports: [{containerPort: 53, hostPort: 53}]}]

  passes-soft:
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: api, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: api}}
        template:
          metadata: {labels: {app: api}}
          spec:
            affinity:
              podAntiAffinity:
                preferredDuringSchedulingIgnoredDuringExecution:
                - weight: 1
                  podAffinityTerm:
                    topologyKey: kubernetes.io/hostname
                    labelSelector: {matchExpressions: [{key: app, operator: In, values: [web, api]}]}
            containers:
            - name: api
              image: registry.example/web:1

  fails-nothing:
    change:
      Deployment shop/web spec.template.spec.topologySpreadConstraints: null
    finds: Deployment shop/web topologySpreadConstraints no rule

  fails-other-namespace:
    change:
      Deployment shop/web spec.template.spec.topologySpreadConstraints: null
      Deployment shop/web spec.template.spec.affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {namespaces: [test], topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}
    finds: Deployment shop/web select own pods

  fails-selects-others:
    change:
      Deployment shop/web spec.template.spec.topologySpreadConstraints[0].labelSelector.matchLabels.app: wbe
    finds: Deployment shop/web select own pods

  skips-single-replica-and-daemonset:
    change:
      Deployment shop/web spec.replicas: 1
      Deployment shop/web spec.template.spec.topologySpreadConstraints: null
    add:
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: agent, namespace: shop}
      spec:
        selector: {matchLabels: {app: agent}}
        template:
          metadata: {labels: {app: agent}}
          spec:
            containers:
            - name: agent
              image: registry.example/web:1
---
taken: 2026-01-01T12:00:00+00:00

objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: web}}
    strategy: {rollingUpdate: {maxUnavailable: 0}}
    template:
      metadata: {labels: {app: web}}
      spec:
        affinity:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
            - matchLabelKeys: [pod-template-hash]
              topologyKey: topology.kubernetes.io/zone
              labelSelector: {matchLabels: {app: web}}
        containers:
        - name: web
          image: registry.example/web:1
- apiVersion: v1
  kind: Node
  metadata: {name: a, labels: {kubernetes.io/hostname: a, topology.kubernetes.io/zone: north}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: b, labels: {kubernetes.io/hostname: b, topology.kubernetes.io/zone: north}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: c, labels: {kubernetes.io/hostname: c, topology.kubernetes.io/zone: south}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Node
  metadata: {name: d, labels: {kubernetes.io/hostname: d, topology.kubernetes.io/zone: south}}
  spec: {}
  status: {conditions: [{type: Ready, status: "True"}]}

cases:
  passes-old-pods-do-not-count: {}

  passes-zones-survive-a-node:
    change:
      Deployment shop/web spec.replicas: 4
      Deployment shop/web spec.strategy: null
      Deployment shop/web spec.template.spec.affinity: null
      Deployment shop/web spec.template.spec.topologySpreadConstraints:
      - topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: DoNotSchedule
        labelSelector: {matchLabels: {app: web}}

  # Each zone survives a lost node, but an update can't start
  fails-surge-in-few-zones:
    change:
      Deployment shop/web spec.template.spec.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution[0].matchLabelKeys: null
    finds: Deployment shop/web podAntiAffinity.required[0] needs 3
