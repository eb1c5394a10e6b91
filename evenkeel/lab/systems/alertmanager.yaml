# Alertmanager ×3, and a stand-in pager that logs each notification.
apiVersion: v1
kind: ServiceAccount
metadata: {name: alertmanager, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: alertmanager
  namespace: reference
  labels: {app.kubernetes.io/name: alertmanager}
data:
  alertmanager.yml: |
    route:
      receiver: pager
      group_by: [alertname]
      group_wait: 3s
      group_interval: 1m
      repeat_interval: 4h
    receivers:
      - name: pager
        webhook_configs: [{url: "http://pager:8080/", send_resolved: false}]
  haproxy.cfg: |
    global
        log stdout format raw local0

    defaults
        mode http
        timeout client 10s

    frontend notifications
        bind :8080
        option http-buffer-request
        http-request capture req.body,json_query('$.groupLabels.alertname') len 100
        log global
        log-format "notified of %[capture.req.hdr(0)]"
        http-request return status 200 content-type text/plain string ok

    frontend health
        bind :8081
        http-request return status 200 content-type text/plain string ok
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: alertmanager
  namespace: reference
  labels: {app.kubernetes.io/name: alertmanager}
spec:
  replicas: 3
  serviceName: alertmanager-members
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector: {matchLabels: {app.kubernetes.io/name: alertmanager}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: alertmanager}
    spec:
      serviceAccountName: alertmanager
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app.kubernetes.io/name: alertmanager}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: alertmanager}}
      containers:
        - name: alertmanager
          image: docker.io/prom/alertmanager:v0.25.0
          imagePullPolicy: IfNotPresent
          command: [prometheus-alertmanager]
          args:
            - --config.file=/etc/alertmanager/alertmanager.yml
            - --storage.path=/data
            - --web.listen-address=:9093
            - --cluster.listen-address=:9094
            - --cluster.advertise-address=$(POD_IP):9094
            - --cluster.peer=alertmanager-0.alertmanager-members.reference.svc.cluster.local:9094
            - --cluster.peer=alertmanager-1.alertmanager-members.reference.svc.cluster.local:9094
            - --cluster.peer=alertmanager-2.alertmanager-members.reference.svc.cluster.local:9094
            # How long each member waits for the previous one before it sends the notification itself.
            - --cluster.peer-timeout=5s
          env:
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
          ports:
            - {name: http, containerPort: 9093}
            - {name: members, containerPort: 9094}
          startupProbe:
            httpGet: {path: /-/ready, port: http}
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 60
          readinessProbe:
            httpGet: {path: /-/ready, port: http}
            periodSeconds: 3
            timeoutSeconds: 3
          livenessProbe:
            httpGet: {path: /-/healthy, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop: {sleep: {seconds: 3}}
          resources:
            requests: {cpu: 20m, memory: 32Mi}
            limits: {memory: 128Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: configuration, mountPath: /etc/alertmanager}
      volumes:
        - name: configuration
          configMap:
            name: alertmanager
            items: [{key: alertmanager.yml, path: alertmanager.yml}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: local
        resources: {requests: {storage: 1Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: alertmanager, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: alertmanager}}
---
apiVersion: v1
kind: Service
metadata:
  name: alertmanager-members
  namespace: reference
  labels: {app.kubernetes.io/name: alertmanager}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # members must discover each other before they are Ready
  selector: {app.kubernetes.io/name: alertmanager}
  ports: [{name: members, port: 9094, targetPort: members}]
---
# For people and for silences. Prometheus sends its alerts to every member, not to one of them.
apiVersion: v1
kind: Service
metadata:
  name: alertmanager
  namespace: reference
  labels: {app.kubernetes.io/name: alertmanager}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: alertmanager}
  ports: [{name: http, port: 9093, targetPort: http, nodePort: 30108}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: pager
  namespace: reference
  labels: {app.kubernetes.io/name: pager}
spec:
  replicas: 2
  minReadySeconds: 1
  revisionHistoryLimit: 5
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector: {matchLabels: {app.kubernetes.io/name: pager}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: pager}
    spec:
      serviceAccountName: alertmanager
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
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app.kubernetes.io/name: pager}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: pager}}
      containers:
        - name: haproxy
          image: docker.io/library/haproxy:lts
          imagePullPolicy: IfNotPresent
          command: [haproxy, -db, -f, /etc/alertmanager/haproxy.cfg]
          ports:
            - {name: http, containerPort: 8080}
            - {name: health, containerPort: 8081}
          readinessProbe:
            httpGet: {path: /, port: health}
            periodSeconds: 2
            timeoutSeconds: 1
            failureThreshold: 2
          livenessProbe:
            httpGet: {path: /, port: health}
            initialDelaySeconds: 5
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop: {sleep: {seconds: 5}}
          resources:
            requests: {cpu: 20m, memory: 32Mi}
            limits: {memory: 128Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts: [{name: configuration, mountPath: /etc/alertmanager}]
      volumes:
        - name: configuration
          configMap:
            name: alertmanager
            items: [{key: haproxy.cfg, path: haproxy.cfg}]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: pager, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: pager}}
---
apiVersion: v1
kind: Service
metadata:
  name: pager
  namespace: reference
  labels: {app.kubernetes.io/name: pager}
spec:
  selector: {app.kubernetes.io/name: pager}
  ports: [{name: http, port: 8080, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: alertmanager, namespace: reference}
spec:
  podSelector: {matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [alertmanager, pager]}]}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 9093}, {port: 9094}, {port: 9094, protocol: UDP}, {port: 8080}, {port: 8081}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: alertmanager}}}]
      ports: [{port: 9094}, {port: 9094, protocol: UDP}]
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: pager}}}]
      ports: [{port: 8080}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
