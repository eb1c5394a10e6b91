# PostgreSQL ×3 with Patroni, which chooses the leader, and writes its address into the Endpoints of Service postgresql.
# Secret postgresql (key `password`) must exist: `evenkeel lab add postgresql` makes it.
apiVersion: v1
kind: ServiceAccount
metadata: {name: postgresql, namespace: reference}
automountServiceAccountToken: false
---
# Patroni keeps its state in Endpoints, and labels its pods.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: postgresql, namespace: reference}
rules:
  - {apiGroups: [""], resources: [endpoints], verbs: [create, get, list, patch, update, watch]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, patch, update, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: postgresql, namespace: reference}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: postgresql}
subjects: [{kind: ServiceAccount, name: postgresql, namespace: reference}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgresql
  namespace: reference
  labels: {app.kubernetes.io/name: postgresql}
data:
  patroni.yaml: |
    scope: postgresql
    kubernetes:
      use_endpoints: true
      labels: {app.kubernetes.io/name: postgresql}
      scope_label: cluster-name
      ports: [{name: postgresql, port: 5432}, {name: patroni, port: 8008}]
    bootstrap:
      dcs:
        # Each loop updates the Endpoints, which every kube-proxy then processes.
        loop_wait: 3
        retry_timeout: 3
        ttl: 20
        failsafe_mode: true # during an API outage, a leader that all members still follow keeps running
        # A restarted leader fails over instead of making clients wait while it replays its log.
        primary_start_timeout: 0
        # A write is acknowledged once two members have it.
        synchronous_mode: true
        synchronous_mode_strict: true
        postgresql:
          use_pg_rewind: true
          parameters:
            max_connections: 50
            shared_buffers: 32MB
            jit: "off"
            wal_retrieve_retry_interval: 500ms
      initdb: [{encoding: UTF8}, {locale: C.UTF-8}, data-checksums]
    postgresql:
      listen: 0.0.0.0:5432
      data_dir: /data/main
      pgpass: /tmp/pgpass
      parameters: {unix_socket_directories: /tmp}
      pg_hba:
        - local all all trust
        - host replication standby all scram-sha-256
        - host all all all scram-sha-256
    restapi: {listen: "0.0.0.0:8008"}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgresql
  namespace: reference
  labels: {app.kubernetes.io/name: postgresql}
spec:
  replicas: 3
  serviceName: postgresql-members
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector: {matchLabels: {app.kubernetes.io/name: postgresql}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: postgresql, cluster-name: postgresql}
    spec:
      serviceAccountName: postgresql
      automountServiceAccountToken: true
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app.kubernetes.io/name: postgresql}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: postgresql}}
      containers:
        - name: postgresql
          image: localhost/postgresql-patroni:15
          imagePullPolicy: IfNotPresent
          command: [patroni, /etc/patroni/patroni.yaml]
          env:
            - name: PATRONI_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - {name: PATRONI_KUBERNETES_NAMESPACE, value: reference}
            - name: PATRONI_KUBERNETES_POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - {name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: "$(POD_IP):5432"}
            - {name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: "$(POD_IP):8008"}
            - {name: PATRONI_SUPERUSER_USERNAME, value: postgres}
            - name: PATRONI_SUPERUSER_PASSWORD
              valueFrom: {secretKeyRef: {name: postgresql, key: password}}
            - {name: PATRONI_REPLICATION_USERNAME, value: standby}
            - name: PATRONI_REPLICATION_PASSWORD
              valueFrom: {secretKeyRef: {name: postgresql, key: password}}
          ports:
            - {name: postgresql, containerPort: 5432}
            - {name: patroni, containerPort: 8008}
          startupProbe:
            httpGet: {path: /liveness, port: patroni}
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 120
          readinessProbe:
            httpGet: {path: /readiness, port: patroni}
            periodSeconds: 2
            timeoutSeconds: 2
          livenessProbe:
            httpGet: {path: /liveness, port: patroni}
            periodSeconds: 10
            timeoutSeconds: 5
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {memory: 384Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: configuration, mountPath: /etc/patroni}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: configuration
          configMap: {name: postgresql}
        - name: tmp
          emptyDir: {sizeLimit: 64Mi}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: local
        resources: {requests: {storage: 2Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: postgresql, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: postgresql}}
---
apiVersion: v1
kind: Service
metadata:
  name: postgresql-members
  namespace: reference
  labels: {app.kubernetes.io/name: postgresql}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: postgresql}
  ports: [{name: postgresql, port: 5432, targetPort: postgresql}]
---
# The Service for clients. It has no selector, because Patroni manages its Endpoints.
apiVersion: v1
kind: Service
metadata:
  name: postgresql
  namespace: reference
  labels: {app.kubernetes.io/name: postgresql}
spec:
  type: NodePort
  ports:
    - {name: postgresql, port: 5432, nodePort: 30102}
    - {name: patroni, port: 8008, nodePort: 30103}
---
# Keeps the Endpoints of the same name, in which Patroni has its configuration.
apiVersion: v1
kind: Service
metadata:
  name: postgresql-config
  namespace: reference
  labels: {app.kubernetes.io/name: postgresql}
spec:
  clusterIP: None
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: postgresql, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: postgresql}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 5432}, {port: 8008}]
  egress:
    - ports: [{port: 443}, {port: 6443}] # the API, where Patroni keeps its state
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: postgresql}}}]
      ports: [{port: 5432}, {port: 8008}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
---
# A nightly SQL dump of all databases. Replicas are no backup, because they replicate mistakes too.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: postgresql-backup
  namespace: reference
  labels: {app.kubernetes.io/name: postgresql-backup}
spec:
  schedule: "0 3 * * *"
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 3600
  jobTemplate:
    spec:
      backoffLimit: 3
      activeDeadlineSeconds: 1800
      template:
        metadata:
          labels: {app.kubernetes.io/name: postgresql-backup}
        spec:
          restartPolicy: Never
          serviceAccountName: postgresql
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 999
            runAsGroup: 999
            fsGroup: 999
            seccompProfile: {type: RuntimeDefault}
          dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
          containers:
            - name: backup
              image: localhost/postgresql-patroni:15
              imagePullPolicy: IfNotPresent
              command: [sh, -euc]
              args:
                - |
                  saved=/backup/$(date --utc +%Y-%m-%dT%H%M%S).sql
                  pg_dumpall --host=postgresql --username=postgres --clean --if-exists --file="$saved.part"
                  mv "$saved.part" "$saved"
                  for old in $(ls -t /backup/*.sql | tail -n +8); do rm "$old"; done # keep seven days
              env:
                - name: PGPASSWORD
                  valueFrom: {secretKeyRef: {name: postgresql, key: password}}
              resources:
                requests: {cpu: 50m, memory: 32Mi}
                limits: {memory: 256Mi}
              securityContext:
                readOnlyRootFilesystem: true
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
              volumeMounts: [{name: backup, mountPath: /backup}]
          volumes:
            - name: backup
              persistentVolumeClaim: {claimName: postgresql-backup}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: postgresql-backup
  namespace: reference
  labels: {app.kubernetes.io/name: postgresql-backup}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: local
  resources: {requests: {storage: 2Gi}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: postgresql-backup, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: postgresql-backup}}
  policyTypes: [Ingress, Egress]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: postgresql}}}]
      ports: [{port: 5432}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
