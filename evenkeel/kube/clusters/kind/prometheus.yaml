# The account with which the Prometheus beside the nodes reads the metrics of API servers and kubelets, and finds pods.
apiVersion: v1
kind: ServiceAccount
metadata: {name: evenkeel-prometheus, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: evenkeel-prometheus}
rules:
  - {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
  - {apiGroups: [""], resources: [pods, services, endpoints], verbs: [list, watch]}
  - {nonResourceURLs: [/metrics/slis], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: evenkeel-prometheus}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: evenkeel-prometheus}
subjects: [{kind: ServiceAccount, name: evenkeel-prometheus, namespace: kube-system}]
