objects:
- apiVersion: jaegertracing.io/v1
  kind: Jaeger
  metadata: {name: traces, namespace: tracing}
  spec: {strategy: production, storage: {type: elasticsearch}, collector: {replicas: 2}}

cases:
  passes-production: {}

  passes-all-in-one-with-storage:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: zipkin, namespace: tracing}
      spec:
        replicas: 1
        selector: {matchLabels: {app: zipkin}}
        template:
          metadata: {labels: {app: zipkin}}
          spec:
            containers:
            - name: zipkin
              image: openzipkin/zipkin:3.5
              env: [{name: STORAGE_TYPE, value: elasticsearch}]

  passes-scales-from-two:
    change:
      Jaeger tracing/traces spec:
        strategy: Streaming
        storage: {type: cassandra}
        collector: {minReplicas: 2, maxReplicas: 5}

  fails-all-in-one:
    change:
      Jaeger tracing/traces spec: {strategy: allinone, storage: {type: memory}}
    finds:
    - Jaeger tracing/traces spec.strategy allinone
    - Jaeger tracing/traces spec.storage.type memory

  fails-badger:
    change:
      Jaeger tracing/traces spec.storage.type: badger
    finds: Jaeger tracing/traces spec.storage.type badger

  # The default is allInOne with in-memory storage
  fails-defaults:
    change:
      Jaeger tracing/traces spec: {}
    finds:
    - Jaeger tracing/traces spec.strategy
    - Jaeger tracing/traces spec.storage.type

  # It is autoscaled, with a minimum of one
  fails-one-collector:
    change:
      Jaeger tracing/traces spec.collector: {maxReplicas: 5}
    finds: Jaeger tracing/traces collector.minReplicas 1

  fails-plain-all-in-one:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: jaeger, namespace: tracing}
      spec:
        replicas: 1
        selector: {matchLabels: {app: jaeger}}
        template:
          metadata: {labels: {app: jaeger}}
          spec:
            containers:
            - name: jaeger
              image: jaegertracing/all-in-one:1.74.0
    finds: Deployment tracing/jaeger env memory

  fails-required-and-absent:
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
    settings: {lifecycle: {required: [tracing]}}
    finds: cluster requires
---
objects:
- apiVersion: opentelemetry.io/v1beta1
  kind: OpenTelemetryCollector
  metadata: {name: otel, namespace: tracing}
  spec: {replicas: 1, autoscaler: {minReplicas: 2, maxReplicas: 4}}

cases:
  passes-opentelemetry-scales: {}

  fails-opentelemetry:
    change:
      OpenTelemetryCollector tracing/otel spec: {config: {}}
    finds: OpenTelemetryCollector tracing/otel spec.replicas 1

  skips-agents-on-nodes:
    change:
      OpenTelemetryCollector tracing/otel spec: {mode: daemonset}
---
# Jaeger 2
objects:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: jaeger, namespace: tracing}
  data:
    jaeger.yaml: |
      extensions:
        jaeger_storage:
          backends:
            disk: {badger: {ephemeral: false, directories: {keys: /data/keys, values: /data/values}}}
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: jaeger, namespace: tracing}
  spec:
    replicas: 2
    selector: {matchLabels: {app: jaeger}}
    volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}
    template:
      metadata: {labels: {app: jaeger}}
      spec:
        volumes: [{name: config, configMap: {name: jaeger}}]
        containers:
        - name: jaeger
          image: jaegertracing/jaeger:2.14.0
          args: [--config=/etc/jaeger/jaeger.yaml]
          volumeMounts:
          - {name: data, mountPath: /data}
          - {name: config, mountPath: /etc/jaeger}

cases:
  passes-badger-on-a-claim: {}

  passes-storage-of-its-own:
    change:
      ConfigMap tracing/jaeger data[jaeger.yaml]: |
        extensions:
          jaeger_storage:
            backends: {main: {elasticsearch: {server_urls: ["http://elasticsearch:9200"]}}}

  # It may be in a Secret
  unknown-configuration-not-found:
    change:
      ConfigMap tracing/jaeger: null

  fails-badger-without-a-volume:
    change:
      StatefulSet tracing/jaeger spec.volumeClaimTemplates: null
      StatefulSet tracing/jaeger spec.template.spec.volumes[1]: {name: data, emptyDir: {}}
    finds: StatefulSet tracing/jaeger badger

  # true by default
  fails-ephemeral:
    change:
      ConfigMap tracing/jaeger data[jaeger.yaml]: |
        extensions:
          jaeger_storage:
            backends: {disk: {badger: {directories: {keys: /data/keys, values: /data/values}}}}
    finds: StatefulSet tracing/jaeger badger

  fails-in-memory:
    change:
      ConfigMap tracing/jaeger data[jaeger.yaml]: |
        extensions: {jaeger_storage: {backends: {main: {memory: {max_traces: 100000}}}}}
    finds: StatefulSet tracing/jaeger memory

  fails-as-it-comes:
    change:
      StatefulSet tracing/jaeger spec.template.spec.containers[0].args: []
    finds: StatefulSet tracing/jaeger memory

  fails-alone:
    change:
      StatefulSet tracing/jaeger spec.replicas: 1
    finds: StatefulSet tracing/jaeger spec.replicas 1 collector
