# Jaeger ×2, each with all traces. Applications send their spans to a collector, which sends each one to both stores and
# keeps it until both have it, for 5 min at most. A collector that is killed loses what it had not sent yet.
apiVersion: v1
kind: ServiceAccount
metadata: {name: jaeger, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: jaeger
  namespace: reference
  labels: {app.kubernetes.io/name: jaeger}
data:
  store.yaml: |
    service:
      extensions: [jaeger_storage, jaeger_query, healthcheckv2]
      pipelines:
        traces: {receivers: [otlp], exporters: [jaeger_storage_exporter]}
    extensions:
      healthcheckv2: {use_v2: true, http: {endpoint: "0.0.0.0:13133"}}
      jaeger_query:
        storage: {traces: disk}
        http: {endpoint: "0.0.0.0:16686"}
        grpc: {endpoint: "0.0.0.0:16685"}
      jaeger_storage:
        backends:
          disk:
            badger:
              directories: {keys: /data/keys, values: /data/values}
              ephemeral: false
              ttl: {spans: 168h}
    receivers:
      otlp: {protocols: {grpc: {endpoint: "0.0.0.0:4317"}}}
    exporters:
      jaeger_storage_exporter: {trace_storage: disk}
  collector.yaml: |
    service:
      extensions: [healthcheckv2]
      pipelines:
        traces: {receivers: [otlp], processors: [batch], exporters: [otlp/0, otlp/1]}
    extensions:
      healthcheckv2: {use_v2: true, http: {endpoint: "0.0.0.0:13133"}}
    receivers:
      otlp: {protocols: {grpc: {endpoint: "0.0.0.0:4317"}, http: {endpoint: "0.0.0.0:4318"}}}
    processors:
      batch: {timeout: 200ms}
    exporters:
      otlp/0:
        endpoint: jaeger-0.jaeger-members.reference.svc.cluster.local:4317
        tls: {insecure: true}
        retry_on_failure: {initial_interval: 500ms, max_interval: 2s, max_elapsed_time: 5m}
      otlp/1:
        endpoint: jaeger-1.jaeger-members.reference.svc.cluster.local:4317
        tls: {insecure: true}
        retry_on_failure: {initial_interval: 500ms, max_interval: 2s, max_elapsed_time: 5m}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: jaeger
  namespace: reference
  labels: {app.kubernetes.io/name: jaeger}
spec:
  replicas: 2
  serviceName: jaeger-members
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector: {matchLabels: {app.kubernetes.io/name: jaeger}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: jaeger}
    spec:
      serviceAccountName: jaeger
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app.kubernetes.io/name: jaeger}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: jaeger}}
      containers:
        - name: jaeger
          image: docker.io/jaegertracing/jaeger:v1.75.0
          imagePullPolicy: IfNotPresent
          args: [--config=/etc/jaeger/store.yaml]
          ports:
            - {name: spans, containerPort: 4317}
            - {name: http, containerPort: 16686}
            - {name: health, containerPort: 13133}
          startupProbe:
            httpGet: {path: /status, port: health}
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: {path: /status, port: health}
            periodSeconds: 3
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /status, port: health}
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop: {sleep: {seconds: 3}}
          resources:
            requests: {cpu: 20m, memory: 128Mi}
            limits: {memory: 512Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: configuration, mountPath: /etc/jaeger}
      volumes:
        - name: configuration
          configMap: {name: jaeger}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: local
        resources: {requests: {storage: 1Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: jaeger, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: jaeger}}
---
# The Service for collectors, which gives each store its own DNS name.
apiVersion: v1
kind: Service
metadata:
  name: jaeger-members
  namespace: reference
  labels: {app.kubernetes.io/name: jaeger}
spec:
  clusterIP: None
  selector: {app.kubernetes.io/name: jaeger}
  ports: [{name: spans, port: 4317, targetPort: spans}]
---
# The Service for queries. Either store has every trace.
apiVersion: v1
kind: Service
metadata:
  name: jaeger
  namespace: reference
  labels: {app.kubernetes.io/name: jaeger}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: jaeger}
  ports: [{name: http, port: 16686, targetPort: http, nodePort: 30110}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: jaeger-collector
  namespace: reference
  labels: {app.kubernetes.io/name: jaeger-collector}
spec:
  replicas: 2
  revisionHistoryLimit: 5
  minReadySeconds: 1
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector: {matchLabels: {app.kubernetes.io/name: jaeger-collector}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: jaeger-collector}
    spec:
      serviceAccountName: jaeger
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: jaeger-collector}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: jaeger-collector}}
      containers:
        - name: collector
          image: docker.io/jaegertracing/jaeger:v1.75.0
          imagePullPolicy: IfNotPresent
          args: [--config=/etc/jaeger/collector.yaml]
          ports:
            - {name: spans, containerPort: 4317}
            - {name: http, containerPort: 4318}
            - {name: health, containerPort: 13133}
          readinessProbe:
            httpGet: {path: /status, port: health}
            periodSeconds: 3
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /status, port: health}
            initialDelaySeconds: 5
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop: {sleep: {seconds: 3}}
          resources:
            requests: {cpu: 20m, memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: configuration, mountPath: /etc/jaeger}]
      volumes:
        - name: configuration
          configMap: {name: jaeger}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: jaeger-collector, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: jaeger-collector}}
---
# The Service to which applications send spans.
apiVersion: v1
kind: Service
metadata:
  name: jaeger-collector
  namespace: reference
  labels: {app.kubernetes.io/name: jaeger-collector}
spec:
  selector: {app.kubernetes.io/name: jaeger-collector}
  ports:
    - {name: spans, port: 4317, targetPort: spans}
    - {name: http, port: 4318, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: jaeger, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: jaeger}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 16686}]
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: jaeger-collector}}}]
      ports: [{port: 4317}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: jaeger-collector, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: jaeger-collector}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 4317}, {port: 4318}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: jaeger}}}]
      ports: [{port: 4317}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
