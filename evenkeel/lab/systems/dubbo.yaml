# A Dubbo provider ×2, which needs no Service, and its consumer ×2. The program, Greetings.java, is in the image.
apiVersion: v1
kind: ServiceAccount
metadata: {name: dubbo, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ConfigMap
metadata: {name: dubbo, namespace: reference}
data:
  dubbo.properties: |
    dubbo.registry.address=zookeeper://zookeeper.reference.svc.cluster.local:2181
    # ZooKeeper drops a provider after this many milliseconds without a heartbeat. Dubbo's default is a minute.
    dubbo.registry.session=5000
    dubbo.registry.register-mode=interface
    dubbo.registry.use-as-config-center=false
    dubbo.registry.use-as-metadata-center=false
    dubbo.application.service-discovery.migration=FORCE_INTERFACE
    dubbo.application.qos-enable=false
    dubbo.protocol.name=dubbo
    dubbo.protocol.port=20880
    # A consumer may start before the first provider.
    dubbo.consumer.check=false
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dubbo-provider
  namespace: reference
  labels: {app.kubernetes.io/name: dubbo-provider}
spec:
  replicas: 2
  minReadySeconds: 1
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app.kubernetes.io/name: dubbo-provider}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: dubbo-provider}
    spec:
      serviceAccountName: dubbo
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 20
      securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector: {matchLabels: {app.kubernetes.io/name: dubbo-provider}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector: {matchLabels: {app.kubernetes.io/name: dubbo-provider}}
      containers:
        - name: dubbo-provider
          image: localhost/dubbo:1
          imagePullPolicy: IfNotPresent
          command: [java, -Xmx96m, -XX:+UseSerialGC, -XX:TieredStopAtLevel=1, -cp, "/etc/dubbo:/app/classes:/app/libs/*"]
          args: [-Ddubbo.application.logger=jdk, Greetings, provider]
          ports: [{name: dubbo, containerPort: 20880}, {name: http, containerPort: 8080}]
          startupProbe: {tcpSocket: {port: http}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 90}
          readinessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 3, timeoutSeconds: 3}
          livenessProbe: {tcpSocket: {port: http}, periodSeconds: 10, timeoutSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          resources: {requests: {cpu: 50m, memory: 160Mi}, limits: {memory: 320Mi}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: configuration, mountPath: /etc/dubbo}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: configuration, configMap: {name: dubbo}}
        - {name: tmp, emptyDir: {sizeLimit: 64Mi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: dubbo-provider, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: dubbo-provider}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: dubbo-provider, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: dubbo-provider}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 20880}, {port: 8080}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: zookeeper}}}]
      ports: [{port: 2181}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: dubbo-consumer
  namespace: reference
  labels: {app.kubernetes.io/name: dubbo-consumer}
spec:
  replicas: 2
  minReadySeconds: 1
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app.kubernetes.io/name: dubbo-consumer}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: dubbo-consumer}
    spec:
      serviceAccountName: dubbo
      automountServiceAccountToken: false
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 20
      securityContext: {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector: {matchLabels: {app.kubernetes.io/name: dubbo-consumer}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector: {matchLabels: {app.kubernetes.io/name: dubbo-consumer}}
      containers:
        - name: dubbo-consumer
          image: localhost/dubbo:1
          imagePullPolicy: IfNotPresent
          command: [java, -Xmx96m, -XX:+UseSerialGC, -XX:TieredStopAtLevel=1, -cp, "/etc/dubbo:/app/classes:/app/libs/*"]
          args: [-Ddubbo.application.logger=jdk, Greetings, consumer]
          ports: [{name: http, containerPort: 8080}]
          startupProbe: {tcpSocket: {port: http}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 90}
          readinessProbe: {httpGet: {path: /healthz, port: http}, periodSeconds: 3, timeoutSeconds: 3}
          livenessProbe: {tcpSocket: {port: http}, periodSeconds: 10, timeoutSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          resources: {requests: {cpu: 50m, memory: 160Mi}, limits: {memory: 320Mi}}
          securityContext: {readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts:
            - {name: configuration, mountPath: /etc/dubbo}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: configuration, configMap: {name: dubbo}}
        - {name: tmp, emptyDir: {sizeLimit: 64Mi}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: dubbo-consumer, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: dubbo-consumer}}
---
apiVersion: v1
kind: Service
metadata:
  name: dubbo-consumer
  namespace: reference
  labels: {app.kubernetes.io/name: dubbo-consumer}
spec:
  selector: {app.kubernetes.io/name: dubbo-consumer}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: dubbo-consumer, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: dubbo-consumer}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8080}]
  egress:
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: zookeeper}}}]
      ports: [{port: 2181}]
    - to: [{podSelector: {matchLabels: {app.kubernetes.io/name: dubbo-provider}}}]
      ports: [{port: 20880}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
