# What a platform team and colleagues have put into the namespace of test_shared_staging.py.
apiVersion: security.istio.io/v1
kind: PeerAuthentication
metadata: {name: default}
spec: {mtls: {mode: STRICT}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: only-the-platform}
spec:
  podSelector: {}
  policyTypes: [Ingress, Egress]
  ingress:
    - from: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: istio-system}}}]
  egress:
    - to:
        - namespaceSelector:
            matchExpressions: [{key: kubernetes.io/metadata.name, operator: In, values: [kube-system, istio-system]}]
---
apiVersion: v1
kind: LimitRange
metadata: {name: team}
spec:
  limits:
    - {type: Container, min: {memory: 48Mi}, max: {cpu: "1", memory: 256Mi}, defaultRequest: {cpu: 10m, memory: 64Mi}}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: team}
spec:
  hard: {pods: 8, limits.cpu: 16, limits.memory: 4Gi}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: c08-web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: c08-web}
  minReplicas: 2
  maxReplicas: 3
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 80}}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: unschedulable}
spec:
  selector: {matchLabels: {app: unschedulable}}
  template:
    metadata: {labels: {app: unschedulable}}
    spec:
      nodeSelector: {accelerator: none-has-it}
      containers: [{name: main, image: "localhost/incident-tools:1", securityContext: {runAsUser: 10001}}]
