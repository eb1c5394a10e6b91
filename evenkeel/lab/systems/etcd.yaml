# etcd ×3 as a service registry, separate from the etcd of Kubernetes.
apiVersion: v1
kind: ServiceAccount
metadata: {name: etcd, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
  namespace: reference
  labels: {app.kubernetes.io/name: etcd}
spec:
  replicas: 3
  serviceName: etcd-members
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector: {matchLabels: {app.kubernetes.io/name: etcd}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: etcd}
    spec:
      serviceAccountName: etcd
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
          labelSelector: {matchLabels: {app.kubernetes.io/name: etcd}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: etcd}}
      containers:
        - name: etcd
          image: quay.io/coreos/etcd:v3.6.8
          imagePullPolicy: IfNotPresent
          args:
            - --name=$(POD_NAME)
            - --data-dir=/data/etcd
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(POD_NAME).etcd-members.reference.svc.cluster.local:2379
            - --initial-advertise-peer-urls=http://$(POD_NAME).etcd-members.reference.svc.cluster.local:2380
            - --initial-cluster=etcd-0=http://etcd-0.etcd-members.reference.svc.cluster.local:2380,etcd-1=http://etcd-1.etcd-members.reference.svc.cluster.local:2380,etcd-2=http://etcd-2.etcd-members.reference.svc.cluster.local:2380
            - --auto-compaction-mode=revision
            - --auto-compaction-retention=10000
            - --log-level=warn
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
          ports:
            - {name: clients, containerPort: 2379}
            - {name: peers, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          startupProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 60
          # Succeeds only while a quorum agrees on a leader.
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 3
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop: {sleep: {seconds: 3}}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: local
        resources: {requests: {storage: 1Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: etcd, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: etcd}}
---
apiVersion: v1
kind: Service
metadata:
  name: etcd-members
  namespace: reference
  labels: {app.kubernetes.io/name: etcd}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # members must discover each other before they are Ready
  selector: {app.kubernetes.io/name: etcd}
  ports:
    - {name: clients, port: 2379, targetPort: clients}
    - {name: peers, port: 2380, targetPort: peers}
---
# The Service for clients.
apiVersion: v1
kind: Service
metadata:
  name: etcd
  namespace: reference
  labels: {app.kubernetes.io/name: etcd}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: etcd}
  ports: [{name: clients, port: 2379, targetPort: clients, nodePort: 30117}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: etcd, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: etcd}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 2379}, {port: 2381}]
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: etcd}}}]
      ports: [{port: 2380}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: etcd}}}]
      ports: [{port: 2380}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
