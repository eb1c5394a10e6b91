objects:
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: it, namespace: platform}
  spec:
    replicas: 1
    selector: {matchLabels: {app: it}}
    template:
      metadata: {labels: {app: it}}
      spec:
        containers:
        - name: it
          image: jenkins/jenkins:2.528

cases:
  passes-redundant:
    objects:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: nacos, namespace: platform}
      spec:
        replicas: 3
        selector: {matchLabels: {app: nacos}}
        template:
          metadata: {labels: {app: nacos}}
          spec:
            containers:
            - name: nacos
              image: nacos/nacos-server:v3.1.0
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: harbor-core, namespace: platform}
      spec:
        replicas: 2
        selector: {matchLabels: {app: harbor-core}}
        template:
          metadata: {labels: {app: harbor-core}}
          spec:
            containers:
            - name: harbor-core
              image: goharbor/harbor-core:v2.14.0

  fails-jenkins:
    finds: StatefulSet platform/it spec.replicas 1

  fails-image-registry:
    change:
      StatefulSet platform/it kind: Deployment
      StatefulSet platform/it spec.template.spec.containers[0].image: registry:3
    finds: Deployment platform/it spec.replicas 1

  fails-nacos-of-four:
    change:
      StatefulSet platform/it spec.replicas: 4
      StatefulSet platform/it spec.template.spec.containers[0].image: nacos/nacos-server:v3.1.0
    finds: StatefulSet platform/it spec.replicas 4

  fails-nacos-of-two:
    change:
      StatefulSet platform/it spec.replicas: 2
      StatefulSet platform/it spec.template.spec.containers[0].image: nacos/nacos-server:v3.1.0
    finds: StatefulSet platform/it spec.replicas 2

  skips-runner-and-made-by-an-operator:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: runner, namespace: platform}
      spec:
        replicas: 1
        selector: {matchLabels: {app: runner}}
        template:
          metadata: {labels: {app: runner}}
          spec:
            containers:
            - name: runner
              image: gitlab/gitlab-runner:v18.5
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: core, namespace: platform, ownerReferences: [{kind: HarborCluster, name: h, controller: true}]}
      spec:
        replicas: 1
        selector: {matchLabels: {app: core}}
        template:
          metadata: {labels: {app: core}}
          spec:
            containers:
            - name: core
              image: goharbor/harbor-core:v2.14.0
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: stopped, namespace: platform}
      spec:
        replicas: 0
        selector: {matchLabels: {app: stopped}}
        template:
          metadata: {labels: {app: stopped}}
          spec:
            containers:
            - name: stopped
              image: registry:3
