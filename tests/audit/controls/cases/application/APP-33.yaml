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
        containers: [{name: web, image: "registry.example/web:1"}]

cases:
  passes-a-cluster-accepted-it:
    change:
      Deployment shop/web spec.template.spec.containers[0].ports: [{containerPort: 70000}]
    taken: 2026-01-01T12:00:00+00:00

  # A claim template is a volume; a ReplicationController's selector is defaulted; a headless Service needs no port
  passes-all-of-it:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web, version: ""}}
          spec:
            volumes: [{name: conf, emptyDir: {}}]
            containers:
            - name: web
              image: registry.example/web:1
              ports: [{containerPort: 65535, name: exactly-fifteen}]
              volumeMounts: [{name: conf, mountPath: /conf}]
              resources: {requests: {cpu: 500m, memory: 1e9}, limits: {cpu: "0.5", memory: 1Gi}}
              readinessProbe: {tcpSocket: {port: 65535}, successThreshold: 2}
              lifecycle: {preStop: {sleep: {seconds: 5}}}
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: db, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: db}}
        volumeClaimTemplates:
        - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
        template:
          metadata: {labels: {app: db}}
          spec:
            containers:
            - name: db
              image: registry.example/web:1
              volumeMounts: [{name: data, mountPath: /data}]
    - apiVersion: v1
      kind: ReplicationController
      metadata: {name: old, namespace: shop}
      spec:
        template: {metadata: {labels: {app: old}}, spec: {containers: [{name: old, image: registry.example/old:1}]}}
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata: {name: 'shop:reader'}
    - apiVersion: v1
      kind: Service
      metadata: {name: db, namespace: shop}
      spec: {clusterIP: None, selector: {app: db}}
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: web, namespace: shop}
      spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}
    - apiVersion: autoscaling/v1
      kind: HorizontalPodAutoscaler
      metadata: {name: web, namespace: shop}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 4, maxReplicas: 4}
    - apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: shop}
      spec:
        selector: {app: web}
        ports: [{port: 80, targetPort: exactly-fifteen, name: a}, {port: 443, targetPort: 65535, name: b}]
    - apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: web, namespace: shop}
      spec:
        defaultBackend: {resource: {apiGroup: example.com, kind: Bucket, name: pages}}
        rules:
        - host: bare.example.com
        - http:
            paths:
            - {path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
            - {path: /b, pathType: Prefix, backend: {service: {name: web, port: {name: b}}}}
    # A custom kind with the same name as a built-in one
    - apiVersion: example.com/v7
      kind: Deployment
      metadata: {name: web, namespace: shop}

  fails-backends:
    add:
    - apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: old, namespace: shop}
      spec:
        rules: [{http: {paths: [{path: /, pathType: Prefix, backend: {serviceName: web, servicePort: 80}}]}}]
    - apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: older, namespace: shop}
      spec: {backend: {serviceName: web, servicePort: 80}}
    - apiVersion: networking.k8s.io/v1
      kind: Ingress
      metadata: {name: port, namespace: shop}
      spec: {defaultBackend: {service: {name: web}}}
    finds:
    - Ingress shop/old spec.rules[0].http.paths[0].backend needs either service
    - Ingress shop/older spec.backend is not a field
    - Ingress shop/older spec.rules is missing
    - Ingress shop/port spec.defaultBackend.service.port

  fails-broken-yaml:
    text: |
      apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web
      spec: {}
    finds: manifest broken YAML

  fails-container:
    change:
      Deployment shop/web spec.template.spec.containers:
      - name: web
        image: ""
        ports: [{containerPort: 70000, name: a-name-too-long-for-a-port}]
        volumeMounts: [{name: conf, mountPath: /conf}]
        resources: {requests: {memory: 1Gib}}
        readinessProbe: {periodSeconds: 5}
        livenessProbe: {tcpSocket: {port: 1}, successThreshold: 2}
    finds:
    - Deployment shop/web containers[0].image missing
    - Deployment shop/web ports[0].containerPort 70000
    - Deployment shop/web ports[0].name
    - Deployment shop/web volumeMounts[0].name conf
    - Deployment shop/web requests.memory 1Gib
    - Deployment shop/web readinessProbe exactly one
    - Deployment shop/web livenessProbe.successThreshold 2

  fails-contradictions:
    change:
      Deployment shop/web spec.strategy: {type: Recreate, rollingUpdate: {maxSurge: 1}}
      Deployment shop/web spec.minReadySeconds: 60
      Deployment shop/web spec.progressDeadlineSeconds: 60
    add:
    - apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata: {name: web, namespace: shop}
      spec: {maxUnavailable: 1, minAvailable: 1, selector: {matchLabels: {app: web}}}
    - apiVersion: autoscaling/v2
      kind: HorizontalPodAutoscaler
      metadata: {name: web, namespace: shop}
      spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}, minReplicas: 5, maxReplicas: 4}
    - apiVersion: v1
      kind: Service
      metadata: {name: web.v1, namespace: shop}
      spec: {ports: [{port: 80}, {port: 443}]}
    finds:
    - Deployment shop/web rollingUpdate
    - Deployment shop/web progressDeadlineSeconds 60
    - PodDisruptionBudget shop/web spec.maxUnavailable
    - HorizontalPodAutoscaler shop/web spec.maxReplicas 4
    - Service shop/web.v1 metadata.name
    - Service shop/web.v1 spec.ports[0].name
    - Service shop/web.v1 spec.ports[1].name

  # The same object twice is no contradiction, nor is one of the same name in another namespace
  passes-the-same-twice:
    add:
    - &again
      apiVersion: v1
      kind: ConfigMap
      metadata: {name: web, namespace: shop}
      data: {mode: fast}
    - *again
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: web, namespace: test}
      data: {mode: slow}

  fails-defined-twice:
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, namespace: shop}
      spec:
        replicas: 5
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            containers: [{name: web, image: "registry.example/web:1"}]
    finds: Deployment shop/web defined differently

  fails-doubled-container:
    change:
      Deployment shop/web spec.template.spec.containers[1]: {name: web, image: registry.example/other:1}
    finds: Deployment shop/web containers[1].name web

  fails-empty-selector-of-a-cluster:
    change:
      Deployment shop/web spec.selector: {}
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web spec.selector selects nothing

  fails-names-and-labels:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: Web_1, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: -web}}
        template:
          metadata: {labels: {app: -web}}
          spec:
            containers:
            - name: Web_1
              image: registry.example/web:1
    finds:
    - Deployment shop/Web_1 metadata.name
    - Deployment shop/Web_1 containers[0].name
    - Deployment shop/Web_1 labels[app] -web
    - Deployment shop/Web_1 matchLabels.app -web

  fails-no-selector:
    change:
      Deployment shop/web spec.selector: null
    finds: Deployment shop/web spec.selector

  fails-request-above-its-limit:
    change:
      Deployment shop/web spec.template.spec.containers[0].resources: {requests: {cpu: 600m}, limits: {cpu: 0.5}}
    finds: Deployment shop/web requests.cpu 600m

  fails-restart-policies:
    change:
      Deployment shop/web spec.template.spec.restartPolicy: OnFailure
    add:
    - apiVersion: batch/v1
      kind: Job
      metadata: {name: once, namespace: shop}
      spec: {template: {spec: {containers: [{name: once, image: 'registry.example/once:1'}]}}}
    finds:
    - Deployment shop/web restartPolicy OnFailure
    - Job shop/once restartPolicy Always

  fails-selector-of-others:
    change:
      Deployment shop/web spec.selector.matchLabels.tier: front
    finds: Deployment shop/web spec.selector tier

  fails-spread-constraints:
    change:
      Deployment shop/web spec.template.spec.topologySpreadConstraints:
      - {maxSkew: 0, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule}
      - {maxSkew: 1, whenUnsatisfiable: DoNotSchedule}
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: Never}
    finds:
    - Deployment shop/web topologySpreadConstraints[0].maxSkew 0
    - Deployment shop/web topologySpreadConstraints[1].topologyKey
    - Deployment shop/web topologySpreadConstraints[2].whenUnsatisfiable Never

  fails-target-ports:
    add:
    - apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: shop}
      spec:
        selector: {app: web}
        ports: [{port: 80, targetPort: 123456, name: a}, {port: 443, targetPort: "8443", name: b}]
    finds:
    - Service shop/web spec.ports[0].targetPort 123456
    - Service shop/web spec.ports[1].targetPort 8443

  fails-versions-no-longer-served:
    change:
      Deployment shop/web apiVersion: extensions/v1beta1
    add:
    - apiVersion: extensions/v1beta1
      kind: Ingress
      metadata: {name: web, namespace: shop}
    - apiVersion: v1
      kind: Deployment
      metadata: {name: api, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            containers:
            - name: api
              image: registry.example/web:1
    - apiVersion: policy/v1beta1
      kind: PodDisruptionBudget
      metadata: {name: web, namespace: shop}
      spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}
    finds:
    - Deployment shop/web apiVersion 1.16
    - Ingress shop/web apiVersion 1.22
    - Deployment shop/api apiVersion use apps/v1
    - PodDisruptionBudget shop/web apiVersion 1.25

  fails-versions-that-never-were:
    change:
      Deployment shop/web apiVersion: apps/v2
    add:
    - apiVersion: v1
      kind: PodDisruptionBudget
      metadata: {name: web, namespace: shop}
      spec: {maxUnavailable: 1, selector: {matchLabels: {app: web}}}
    finds:
    - Deployment shop/web apiVersion apps/v2 use apps/v1
    - PodDisruptionBudget shop/web apiVersion v1 use policy/v1

  unknown-variable-in-a-name:
    add:
    - {apiVersion: v1, kind: ConfigMap, metadata: {name: "${NAME}", namespace: shop}}

  unknown-variable-in-a-number:
    change:
      Deployment shop/web spec.replicas: ${REPLICAS}

  fails-wrong-type:
    change:
      Deployment shop/web spec.replicas: two
    finds: "Deployment shop/web spec.replicas: expected int"

  # Helm values, not a manifest
  skips-nothing-here:
    objects:
    - replicas: 3
