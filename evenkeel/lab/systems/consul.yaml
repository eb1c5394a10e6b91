# Consul ×3, all of them servers.
apiVersion: v1
kind: ServiceAccount
metadata: {name: consul, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: consul
  namespace: reference
  labels: {app.kubernetes.io/name: consul}
data:
  server.hcl: |
    server = true
    bootstrap_expect = 3
    data_dir = "/consul/data"
    client_addr = "0.0.0.0"
    ports { dns = -1, serf_wan = -1 }
    retry_interval = "1s"
    disable_update_check = true
    # A follower starts an election after 2 to 4 s without contact with the leader. The default is 5.
    performance { raft_multiplier = 2 }
    # A member that is down keeps its vote, because it returns with its volume.
    autopilot { cleanup_dead_servers = false }
  start: |
    #!/bin/sh
    # Members use the IP addresses of their Services, because they reject a known name at a new address for a while.
    set -eu
    for member in consul-0 consul-1 consul-2; do
      until found=$(getent ahostsv4 "$member.reference.svc.cluster.local."); do sleep 0.5; done
      if [ "$member" = "$HOSTNAME" ]; then flag=advertise; else flag=retry-join; fi
      set -- "$@" "-$flag=${found%% *}"
    done
    exec consul agent -config-file=/etc/consul/server.hcl "$@"
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: consul
  namespace: reference
  labels: {app.kubernetes.io/name: consul}
spec:
  replicas: 3
  serviceName: consul-members
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector: {matchLabels: {app.kubernetes.io/name: consul}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: consul}
    spec:
      serviceAccountName: consul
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
          labelSelector: {matchLabels: {app.kubernetes.io/name: consul}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: consul}}
      containers:
        - name: consul
          image: docker.io/hashicorp/consul:1.7.3
          imagePullPolicy: IfNotPresent
          command: [sh, /etc/consul/start]
          ports:
            - {name: http, containerPort: 8500}
            - {name: server, containerPort: 8300}
            - {name: gossip, containerPort: 8301}
            - {name: gossip-udp, containerPort: 8301, protocol: UDP}
          startupProbe: {tcpSocket: {port: http}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 60}
          # Succeeds only while the member reaches a leader.
          readinessProbe:
            httpGet: {path: /v1/operator/raft/configuration, port: http}
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 5
          livenessProbe: {httpGet: {path: /v1/status/leader, port: http}, periodSeconds: 10, timeoutSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 256Mi}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: data, mountPath: /consul/data}
            - {name: configuration, mountPath: /etc/consul}
      volumes:
        - {name: configuration, configMap: {name: consul}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: local
        resources: {requests: {storage: 1Gi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: consul, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: consul}}
---
apiVersion: v1
kind: Service
metadata:
  name: consul-members
  namespace: reference
  labels: {app.kubernetes.io/name: consul}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: consul}
  ports:
    - {name: server, port: 8300, targetPort: server}
    - {name: gossip, port: 8301, targetPort: gossip}
    - {name: gossip-udp, port: 8301, targetPort: gossip-udp, protocol: UDP}
---
# An address for each member, which outlives its pod.
apiVersion: v1
kind: Service
metadata: {name: consul-0, namespace: reference, labels: {app.kubernetes.io/name: consul}}
spec:
  publishNotReadyAddresses: true # members must discover each other before they are Ready
  selector: {statefulset.kubernetes.io/pod-name: consul-0}
  ports:
    - {name: server, port: 8300, targetPort: server}
    - {name: gossip, port: 8301, targetPort: gossip}
    - {name: gossip-udp, port: 8301, targetPort: gossip-udp, protocol: UDP}
---
apiVersion: v1
kind: Service
metadata: {name: consul-1, namespace: reference, labels: {app.kubernetes.io/name: consul}}
spec:
  publishNotReadyAddresses: true # members must discover each other before they are Ready
  selector: {statefulset.kubernetes.io/pod-name: consul-1}
  ports:
    - {name: server, port: 8300, targetPort: server}
    - {name: gossip, port: 8301, targetPort: gossip}
    - {name: gossip-udp, port: 8301, targetPort: gossip-udp, protocol: UDP}
---
apiVersion: v1
kind: Service
metadata: {name: consul-2, namespace: reference, labels: {app.kubernetes.io/name: consul}}
spec:
  publishNotReadyAddresses: true # members must discover each other before they are Ready
  selector: {statefulset.kubernetes.io/pod-name: consul-2}
  ports:
    - {name: server, port: 8300, targetPort: server}
    - {name: gossip, port: 8301, targetPort: gossip}
    - {name: gossip-udp, port: 8301, targetPort: gossip-udp, protocol: UDP}
---
# The Service for clients.
apiVersion: v1
kind: Service
metadata:
  name: consul
  namespace: reference
  labels: {app.kubernetes.io/name: consul}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: consul}
  ports: [{name: http, port: 8500, targetPort: http, nodePort: 30096}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: consul, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: consul}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8500}]
    - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: consul}}}]
      ports: [{port: 8300}, {port: 8301}, {port: 8301, protocol: UDP}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: consul}}}]
      ports: [{port: 8300}, {port: 8301}, {port: 8301, protocol: UDP}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
