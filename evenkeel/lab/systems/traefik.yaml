# Traefik ×2 as a gateway. Its routes come from the Gateway API and from services that register in etcd.
apiVersion: v1
kind: ServiceAccount
metadata: {name: traefik, namespace: reference}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: traefik}
rules:
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses]
    verbs: [list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses/status]
    verbs: [update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: traefik}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: traefik}
subjects: [{kind: ServiceAccount, name: traefik, namespace: reference}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: traefik, namespace: reference}
rules:
  - apiGroups: [""]
    resources: [services, secrets, configmaps]
    verbs: [list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gateways, httproutes, grpcroutes, referencegrants, backendtlspolicies]
    verbs: [list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gateways/status, httproutes/status, grpcroutes/status, backendtlspolicies/status]
    verbs: [update]
  - apiGroups: [traefik.io]
    resources: [ingressroutes, ingressroutetcps, ingressrouteudps, middlewares, middlewaretcps, serverstransports, serverstransporttcps, tlsoptions, tlsstores, traefikservices]
    verbs: [list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: traefik, namespace: reference}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: traefik}
subjects: [{kind: ServiceAccount, name: traefik, namespace: reference}]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: traefik
  namespace: reference
  labels: {app.kubernetes.io/name: traefik}
spec:
  replicas: 2
  minReadySeconds: 2
  strategy: {rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
  selector: {matchLabels: {app.kubernetes.io/name: traefik}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: traefik}
    spec:
      serviceAccountName: traefik
      automountServiceAccountToken: true
      enableServiceLinks: false
      priorityClassName: serving
      terminationGracePeriodSeconds: 20
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        seccompProfile: {type: RuntimeDefault}
      dnsConfig: {options: [{name: timeout, value: "1"}, {name: attempts, value: "3"}]}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          labelSelector: {matchLabels: {app.kubernetes.io/name: traefik}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: traefik}}
      containers:
        - name: traefik
          image: docker.io/library/traefik:v3.6.12
          imagePullPolicy: IfNotPresent
          args:
            - --entryPoints.web.address=:8000
            # Keep accepting requests for this long after termination starts, until clients have stopped sending them.
            - --entryPoints.web.transport.lifeCycle.requestAcceptGraceTimeout=5s
            - --entryPoints.traefik.address=:8080
            - --ping=true
            - --ping.terminatingStatusCode=503
            - --providers.providersThrottleDuration=200ms
            - --providers.kubernetesGateway=true
            - --providers.kubernetesGateway.namespaces=reference
            # For middlewares, which the routes of the Gateway API refer to.
            - --providers.kubernetesCRD=true
            - --providers.kubernetesCRD.namespaces=reference
            - --providers.kubernetesCRD.disableClusterScopeResources=true
            - --providers.etcd.endpoints=etcd-0.etcd-members.reference.svc.cluster.local:2379,etcd-1.etcd-members.reference.svc.cluster.local:2379,etcd-2.etcd-members.reference.svc.cluster.local:2379
            - --serversTransport.forwardingTimeouts.dialTimeout=1s
            - --metrics.prometheus=true
            - --global.checkNewVersion=false
            - --global.sendAnonymousUsage=false
            - --log.level=WARN
            - --log.noColor=true
          ports:
            - {name: web, containerPort: 8000}
            - {name: admin, containerPort: 8080}
          readinessProbe:
            httpGet: {path: /ping, port: admin}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 1
          livenessProbe:
            httpGet: {path: /ping, port: admin}
            initialDelaySeconds: 10
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6 # it returns 503 while it shuts down
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 256Mi}
          securityContext:
            readOnlyRootFilesystem: true
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: traefik, namespace: reference}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: traefik}}
---
apiVersion: v1
kind: Service
metadata:
  name: traefik
  namespace: reference
  labels: {app.kubernetes.io/name: traefik}
spec:
  type: NodePort
  selector: {app.kubernetes.io/name: traefik}
  ports: [{name: web, port: 80, targetPort: web, nodePort: 30118}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: traefik, namespace: reference}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: traefik}}
  policyTypes: [Ingress, Egress]
  ingress:
    - ports: [{port: 8000}, {port: 8080}]
  egress:
    # Services, the API server, and etcd.
    - ports: [{port: 8080}, {port: 443}, {port: 6443}, {port: 2379}]
    - to: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: kube-system}}}]
      ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: traefik}
spec: {controllerName: traefik.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: entry, namespace: reference}
spec:
  gatewayClassName: traefik
  listeners:
    - {name: web, protocol: HTTP, port: 8000, allowedRoutes: {namespaces: {from: Same}}}
