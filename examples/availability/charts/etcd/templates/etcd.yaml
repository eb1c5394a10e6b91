{{- $peers := list }}
{{- range $ordinal := until (int .Values.replicas) }}
{{- $peers = append $peers (printf "db-%d=http://db-%d:2380" $ordinal $ordinal) }}
---
# A Service for each member gives it an address that outlives its pod.
apiVersion: v1
kind: Service
metadata: {name: db-{{ $ordinal }}}
spec:
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: db-{{ $ordinal }}}
  ports: [{port: 2380}]
---
apiVersion: v1
kind: Service
metadata: {name: db-{{ $ordinal }}-clients}
spec:
  type: NodePort
  publishNotReadyAddresses: true
  selector: {statefulset.kubernetes.io/pod-name: db-{{ $ordinal }}}
  ports: [{port: 2379, nodePort: {{ add $.Values.firstNodePort $ordinal }}}]
{{- end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: db
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: {{ .Values.partition }}}}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      terminationGracePeriodSeconds: 5
      dnsConfig: {options: [{name: timeout, value: "1"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app: db}}
      containers:
        - name: etcd
          image: {{ .Values.image }}
          command:
            - etcd
            - --name=$(POD_NAME)
            - --data-dir=/data/etcd
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --advertise-client-urls=http://$(POD_NAME)-clients:2379
            - --initial-advertise-peer-urls=http://$(POD_NAME):2380
            - --initial-cluster={{ join "," $peers }}
            - --quota-backend-bytes={{ mul .Values.quotaMiB 1024 1024 }}
            - --log-level=warn
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: GOMAXPROCS, value: "1"}
          # kr8s runs commands only in Ready pods, and a test needs that while a member is cut off.
          readinessProbe: {httpGet: {path: /readyz, port: 2379}, periodSeconds: 1, failureThreshold: 90}
          resources: {requests: {cpu: 100m, memory: 64Mi}}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: {{ .Values.storageClass }}
        resources: {requests: {storage: 1Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: db}
spec:
  maxUnavailable: {{ .Values.maxUnavailable }}
  selector: {matchLabels: {app: db}}
