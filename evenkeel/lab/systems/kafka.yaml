# Kafka ×3. Each is a broker, and one of the three controllers.
apiVersion: v1
kind: ServiceAccount
metadata: {name: kafka, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: kafka
  namespace: reference
  labels: {app.kubernetes.io/name: kafka}
data:
  server.properties: |
    process.roles=broker,controller
    controller.listener.names=CONTROLLER
    controller.quorum.voters=0@kafka-0.kafka-members.reference.svc.cluster.local:9093,1@kafka-1.kafka-members.reference.svc.cluster.local:9093,2@kafka-2.kafka-members.reference.svc.cluster.local:9093
    listeners=CLIENTS://:9092,CONTROLLER://:9093,OUTSIDE://:9094
    inter.broker.listener.name=CLIENTS
    listener.security.protocol.map=CLIENTS:PLAINTEXT,CONTROLLER:PLAINTEXT,OUTSIDE:PLAINTEXT
    log.dirs=/data/log
    # A write that is acknowledged with acks=all is on at least two replicas.
    default.replication.factor=3
    min.insync.replicas=2
    auto.create.topics.enable=false
    # A broker loses its leadership after 4 s without a heartbeat.
    broker.heartbeat.interval.ms=1000
    broker.session.timeout.ms=4000
    num.network.threads=1
    num.io.threads=2
    log.cleaner.enable=false
  start: |
    #!/bin/sh
    # The broker id is the pod ordinal. Each broker advertises an address that reaches only itself.
    set -eu
    number=${HOSTNAME##*-}
    {
      cat /etc/kafka/server.properties
      echo "node.id=$number"
      echo "advertised.listeners=CLIENTS://$HOSTNAME.kafka-members.reference.svc.cluster.local:9092,OUTSIDE://$OUTSIDE:$((FIRST_PORT + number))"
    } > /tmp/server.properties
    if [ ! -e /data/log/meta.properties ]; then
      /opt/kafka/bin/kafka-storage.sh format --cluster-id ZXZlbmtlZWwgdGhlIGxhYg --config /tmp/server.properties
    fi
    exec /opt/kafka/bin/kafka-server-start.sh /tmp/server.properties
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: kafka
  namespace: reference
  labels: {app.kubernetes.io/name: kafka}
spec:
  replicas: 3
  serviceName: kafka-members
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector: {matchLabels: {app.kubernetes.io/name: kafka}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kafka}
    spec:
      serviceAccountName: kafka
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 30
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
          labelSelector: {matchLabels: {app.kubernetes.io/name: kafka}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: kafka}}
      containers:
        - name: kafka
          image: docker.io/apache/kafka:4.4.0
          imagePullPolicy: IfNotPresent
          command: [sh, /etc/kafka/start]
          env:
            # The address at which external clients reach the Services kafka-0 to kafka-2: the host proxy of the lab.
            - {name: OUTSIDE, value: 127.0.0.1}
            - {name: FIRST_PORT, value: "18112"}
            # Brokers get new addresses after a restart, so DNS results are cached for only a second.
            - {name: KAFKA_OPTS, value: "-Xmx256m -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -Dsun.net.inetaddr.ttl=1"}
          ports:
            - {name: clients, containerPort: 9092}
            - {name: controller, containerPort: 9093}
            - {name: outside, containerPort: 9094}
          startupProbe:
            tcpSocket: {port: clients}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 160
          # Listens for clients only once it has joined the others.
          readinessProbe:
            tcpSocket: {port: clients}
            periodSeconds: 3
            timeoutSeconds: 3
          livenessProbe:
            tcpSocket: {port: controller}
            periodSeconds: 10
            timeoutSeconds: 5
          lifecycle:
            preStop: {sleep: {seconds: 3}}
          resources:
            requests: {cpu: 100m, memory: 384Mi}
            limits: {memory: 640Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: configuration, mountPath: /etc/kafka}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: configuration
          configMap: {name: kafka}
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
metadata: {name: kafka, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: kafka}}
---
apiVersion: v1
kind: Service
metadata:
  name: kafka-members
  namespace: reference
  labels: {app.kubernetes.io/name: kafka}
spec:
  clusterIP: None
  publishNotReadyAddresses: true # members must discover each other before they are Ready
  selector: {app.kubernetes.io/name: kafka}
  ports:
    - {name: clients, port: 9092, targetPort: clients}
    - {name: controller, port: 9093, targetPort: controller}
---
# The bootstrap Service. Any broker tells clients the leader of each partition.
apiVersion: v1
kind: Service
metadata:
  name: kafka
  namespace: reference
  labels: {app.kubernetes.io/name: kafka}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: kafka}
  ports:
    - {name: clients, port: 9092, targetPort: clients, nodePort: 30084}  # a random one may be that of a broker
    - {name: outside, port: 9094, targetPort: outside, nodePort: 30115}
---
# One Service for each broker, for clients outside the cluster.
apiVersion: v1
kind: Service
metadata:
  name: kafka-0
  namespace: reference
  labels: {app.kubernetes.io/name: kafka}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: kafka, apps.kubernetes.io/pod-index: "0"}
  ports: [{name: outside, port: 9094, targetPort: outside, nodePort: 30112}]
---
apiVersion: v1
kind: Service
metadata:
  name: kafka-1
  namespace: reference
  labels: {app.kubernetes.io/name: kafka}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: kafka, apps.kubernetes.io/pod-index: "1"}
  ports: [{name: outside, port: 9094, targetPort: outside, nodePort: 30113}]
---
apiVersion: v1
kind: Service
metadata:
  name: kafka-2
  namespace: reference
  labels: {app.kubernetes.io/name: kafka}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: kafka, apps.kubernetes.io/pod-index: "2"}
  ports: [{name: outside, port: 9094, targetPort: outside, nodePort: 30114}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: kafka, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: kafka}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 9092}, {port: 9094}]
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: kafka}}}]
      ports: [{port: 9093}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: kafka}}}]
      ports: [{port: 9092}, {port: 9093}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
