objects:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: fluentd-config, namespace: logging}
  data:
    fluent.conf: |
      <source>
        @type tail
        path /var/log/containers/*.log
        pos_file /var/log/fluentd.pos
        tag kubernetes.*
        <parse>
          @type json
        </parse>
      </source>

      <match **>
        @type elasticsearch
        host elasticsearch.logging
        <buffer>
          @type file
          path /var/log/fluentd-buffers
        </buffer>
      </match>
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: fluentd, namespace: logging}
  spec:
    selector: {matchLabels: {app: fluentd}}
    template:
      metadata: {labels: {app: fluentd}}
      spec:
        volumes:
        - {name: varlog, hostPath: {path: /var/log}}
        - {name: config, configMap: {name: fluentd-config}}
        containers:
        - name: fluentd
          image: fluent/fluentd:v1.18
          volumeMounts:
          - {name: varlog, mountPath: /var/log}
          - {name: config, mountPath: /fluentd/etc}

cases:
  passes-fluentd: {}

  passes-within-a-label:
    change:
      ConfigMap logging/fluentd-config data[fluent.conf]: |
        <source>
          @type tail
          path /var/log/containers/*.log
          pos_file /var/log/fluentd.pos
          tag kubernetes.*
          <parse>
            @type json
          </parse>
        </source>
        <label @OUT>

        <match **>
          @type elasticsearch
          host elasticsearch.logging
          <buffer>
            @type file
            path /var/log/fluentd-buffers
          </buffer>
        </match>
        </label>
        <match kubernetes.**>
          @type relabel
          @label @OUT
        </match>

  fails-default-buffer:
    change:
      ConfigMap logging/fluentd-config data[fluent.conf]: |
        <source>
          @type tail
          path /var/log/containers/*.log
          pos_file /var/log/fluentd.pos
          tag kubernetes.*
          <parse>
            @type json
          </parse>
        </source>
        <match **>
          @type forward
          <server>
            host aggregator
          </server>
        </match>
      DaemonSet logging/fluentd: null
    finds: ConfigMap logging/fluentd-config buffer memory

  fails-memory-buffer:
    change:
      ConfigMap logging/fluentd-config data[fluent.conf]: |
        <source>
          @type tail
          path /var/log/containers/*.log
          pos_file /var/log/fluentd.pos
          tag kubernetes.*
          <parse>
            @type json
          </parse>
        </source>

        <match **>
          @type elasticsearch
          host elasticsearch.logging
          <buffer>
            @type memory
          </buffer>
        </match>
      DaemonSet logging/fluentd: null
    finds: ConfigMap logging/fluentd-config buffer memory

  # No pod mounts it, but it is still a finding
  fails-no-output:
    change:
      ConfigMap logging/fluentd-config data[fluent.conf]: |
        <source>
          @type tail
          path /var/log/containers/*.log
          pos_file /var/log/fluentd.pos
          tag kubernetes.*
          <parse>
            @type json
          </parse>
        </source>
      DaemonSet logging/fluentd: null
    finds: ConfigMap logging/fluentd-config no output

  fails-no-position:
    change:
      ConfigMap logging/fluentd-config data[fluent.conf]: |
        <source>
          @type tail
          path /var/log/containers/*.log
          tag kubernetes.*
          <parse>
            @type json
          </parse>
        </source>

        <match **>
          @type elasticsearch
          host elasticsearch.logging
          <buffer>
            @type file
            path /var/log/fluentd-buffers
          </buffer>
        </match>
      DaemonSet logging/fluentd: null
    finds: ConfigMap logging/fluentd-config tail[0].pos_file

  fails-null-output:
    change:
      ConfigMap logging/fluentd-config data[fluent.conf]: |
        <source>
          @type tail
          path /var/log/containers/*.log
          pos_file /var/log/fluentd.pos
          tag kubernetes.*
          <parse>
            @type json
          </parse>
        </source>
        <match **>
          @type null
        </match>
      DaemonSet logging/fluentd: null
    finds: ConfigMap logging/fluentd-config no output null

  fails-one-store-of-a-copy:
    change:
      ConfigMap logging/fluentd-config data[fluent.conf]: |
        <source>
          @type tail
          path /var/log/containers/*.log
          pos_file /var/log/fluentd.pos
          tag kubernetes.*
          <parse>
            @type json
          </parse>
        </source>

        <match **>
          @type copy
          <store>
            @type elasticsearch
            <buffer>
              @type file
              path /var/log/b
            </buffer>
          </store>
          <store>
            @type forward
          </store>
        </match>
      DaemonSet logging/fluentd: null
    finds: ConfigMap logging/fluentd-config forward memory

  fails-position-in-the-pod:
    change:
      DaemonSet logging/fluentd spec.template.spec.volumes[0]: {name: varlog, emptyDir: {}}
    finds:
    - DaemonSet logging/fluentd /var/log/fluentd.pos empty
    - DaemonSet logging/fluentd /var/log/fluentd-buffers empty

  skips-no-logging:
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

  unknown-configuration-not-seen:
    change:
      ConfigMap logging/fluentd-config: null
---
objects:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: fluent-bit-config, namespace: logging}
  data:
    fluent-bit.conf: |
      [SERVICE]
          storage.path /var/log/flb-storage/
      [INPUT]
          Name tail
          Path /var/log/containers/*.log
          DB /var/log/flb.db
          storage.type filesystem
      [OUTPUT]
          Name es
          Match *
          Host elasticsearch
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: fluent-bit, namespace: logging}
  spec:
    selector: {matchLabels: {app: fluent-bit}}
    template:
      metadata: {labels: {app: fluent-bit}}
      spec:
        volumes:
        - {name: varlog, hostPath: {path: /var/log}}
        - {name: config, configMap: {name: fluent-bit-config}}
        containers:
        - name: fluent-bit
          image: fluent/fluent-bit:4.0
          volumeMounts:
          - {name: varlog, mountPath: /var/log}
          - {name: config, mountPath: /fluentd/etc}

cases:
  passes-fluent-bit: {}

  passes-fluent-bit-yaml:
    change:
      ConfigMap logging/fluent-bit-config data:
        fluent-bit.yaml: |
          service: {storage.path: /var/log/flb/}
          pipeline:
            inputs:
            - {name: tail, path: /var/log/containers/*.log, db: /var/log/flb.db, storage.type: filesystem}
            outputs:
            - {name: opensearch, match: "*"}

  fails-fluent-bit-in-memory:
    change:
      ConfigMap logging/fluent-bit-config data[fluent-bit.conf]: |
        [SERVICE]
            storage.path /var/log/flb-storage/
        [INPUT]
            Name tail
            Path /var/log/containers/*.log
            DB /var/log/flb.db
        [OUTPUT]
            Name es
            Match *
            Host elasticsearch
    finds: ConfigMap logging/fluent-bit-config storage.type

  fails-fluent-bit-without-database:
    change:
      ConfigMap logging/fluent-bit-config data[fluent-bit.conf]: |
        [SERVICE]
            storage.path /var/log/flb-storage/
        [INPUT]
            Name tail
            Path /var/log/containers/*.log
            storage.type filesystem
        [OUTPUT]
            Name es
            Match *
            Host elasticsearch
    finds: ConfigMap logging/fluent-bit-config tail[0].db
---
objects:
- apiVersion: v1
  kind: ConfigMap
  metadata: {name: fluentd-config, namespace: logging}
  data:
    fluent.conf: |
      <source>
        @type forward
      </source>

      <match **>
        @type elasticsearch
        host elasticsearch.logging
        <buffer>
          @type file
          path /var/log/fluentd-buffers
        </buffer>
      </match>
- apiVersion: apps/v1
  kind: StatefulSet
  metadata: {name: fluentd, namespace: logging}
  spec:
    replicas: 2
    volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}}
    selector: {matchLabels: {app: fluentd}}
    template:
      metadata: {labels: {app: fluentd}}
      spec:
        volumes: [{name: config, configMap: {name: fluentd-config}}]
        containers:
        - name: fluentd
          image: fluent/fluentd:v1.18
          volumeMounts:
          - {name: data, mountPath: /var/log/fluentd-buffers}
          - {name: config, mountPath: /fluentd/etc}

cases:
  passes-aggregators: {}

  fails-one-aggregator:
    change:
      StatefulSet logging/fluentd spec.replicas: 1
    finds: StatefulSet logging/fluentd spec.replicas 1
---
objects:
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: filebeat, namespace: logging}
  spec:
    selector: {matchLabels: {app: filebeat}}
    template:
      metadata: {labels: {app: filebeat}}
      spec:
        volumes:
        - {name: varlog, hostPath: {path: /var/log}}
        - {name: data, hostPath: {path: /var/lib/filebeat-data}}
        containers:
        - name: filebeat
          image: docker.elastic.co/beats/filebeat:9.1.0
          volumeMounts:
          - {name: varlog, mountPath: /var/log, readOnly: true}
          - {name: data, mountPath: /usr/share/filebeat/data}

cases:
  passes-filebeat: {}

  fails-filebeat-forgets:
    change:
      DaemonSet logging/filebeat spec.template.spec.volumes[1]: null
      DaemonSet logging/filebeat spec.template.spec.containers[0].volumeMounts[1]: null
    finds: DaemonSet logging/filebeat /usr/share/filebeat/data lost with the pod
---
objects:
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: vlagent, namespace: logging}
  spec:
    selector: {matchLabels: {app: vlagent}}
    template:
      metadata: {labels: {app: vlagent}}
      spec:
        volumes:
        - {name: logs, hostPath: {path: /var/log}}
        - {name: data, hostPath: {path: /var/lib/vlagent}}
        containers:
        - name: vlagent
          image: victoriametrics/vlagent:v1.52.2
          args: [-kubernetesCollector, -tmpDataPath=/data]
          volumeMounts:
          - {name: logs, mountPath: /var/log, readOnly: true}
          - {name: data, mountPath: /data}

cases:
  passes-vlagent: {}

  fails-vlagent-forgets:
    change:
      DaemonSet logging/vlagent spec.template.spec.volumes[1]: {name: data, emptyDir: {}}
    finds: DaemonSet logging/vlagent /data lost with the pod
