# What `evenkeel prove --fault` may do in a cluster, to an application in namespace reference, beside what every user may.
# Generated: evenkeel cluster role --fault all > deploy/rbac/disruptor-nodes.yaml
#
# Exactly what these faults declare, and what the runner itself does (it keeps its Lease, its probes' ConfigMaps and the
# pods that probe from inside in the namespace evenkeel): F-01, F-02, F-03, F-04, F-05, F-06, F-07, F-08, F-09, F-10, F-11, F-12, F-13, F-17, F-18, F-19, F-21, F-22, F-23, F-24, F-25, F-26, F-27, F-28, F-29, F-30, F-32, F-43, F-44, F-46, F-47, F-48, F-49, F-50, F-51, F-52, F-53, F-54, F-55, F-60, F-61, F-62.
# For fewer faults, or other applications: evenkeel cluster role --fault F-01 --app shop/cart,statefulset/shop/db
# The audits before and after each fault read more: bind evenkeel-auditor (auditor.yaml) to the same account.
# Wherever a fault may end pods, the role may create pods and read what they use, Secrets included, to try new ones first.
---
apiVersion: v1
kind: Namespace
metadata:
  name: evenkeel
  labels:
    app.kubernetes.io/managed-by: evenkeel
    evenkeel.dev/made-by-run: "false" # so that no run deletes it, even if one has created it
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: v1
kind: Namespace
metadata:
  name: evenkeel-nodes
  labels:
    app.kubernetes.io/managed-by: evenkeel
    evenkeel.dev/made-by-run: "false" # so that no run deletes it, even if one has created it
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: evenkeel-disruptor, namespace: evenkeel}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: evenkeel-disruptor}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [evenkeel-stop]
    verbs: [list]
  - apiGroups: [""]
    resources: [limitranges]
    verbs: [list]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, patch]
  - apiGroups: [""]
    resources: [nodes/proxy]
    verbs: [get]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [create, delete, get, list]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [get]
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list]
  - apiGroups: ["admissionregistration.k8s.io"]
    resources: [validatingwebhookconfigurations]
    verbs: [create, delete]
  - apiGroups: ["apiregistration.k8s.io"]
    resources: [apiservices]
    resourceNames: [v1beta1.metrics.k8s.io]
    verbs: [get]
  - apiGroups: ["apps"]
    resources: [daemonsets]
    verbs: [get]
  - apiGroups: ["apps"]
    resources: [deployments]
    verbs: [get]
  - apiGroups: ["apps"]
    resources: [replicasets]
    verbs: [get]
  - apiGroups: ["apps"]
    resources: [statefulsets]
    verbs: [get]
  - apiGroups: ["discovery.k8s.io"]
    resources: [endpointslices]
    verbs: [list]
  - apiGroups: ["policy"]
    resources: [poddisruptionbudgets]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: evenkeel-disruptor}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: evenkeel-disruptor}
subjects:
  - {kind: ServiceAccount, name: evenkeel-disruptor, namespace: evenkeel}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: evenkeel-disruptor, namespace: evenkeel}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create, deletecollection, list]
  - apiGroups: [""]
    resources: [pods]
    verbs: [deletecollection]
  - apiGroups: [""]
    resources: [pods/proxy]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods/status]
    verbs: [patch]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, delete, deletecollection]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [evenkeel-rollback]
    verbs: [delete, update]
  - apiGroups: [""]
    resources: [services]
    verbs: [create, delete]
  - apiGroups: ["apps"]
    resources: [deployments]
    verbs: [create, delete, list]
  - apiGroups: ["apps"]
    resources: [replicasets]
    verbs: [create, delete]
  - apiGroups: ["autoscaling"]
    resources: [horizontalpodautoscalers]
    verbs: [create, delete, list]
  - apiGroups: ["coordination.k8s.io"]
    resources: [leases]
    verbs: [create, delete, get, update]
  - apiGroups: ["metrics.k8s.io"]
    resources: [pods]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: evenkeel-disruptor, namespace: evenkeel}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: evenkeel-disruptor}
subjects:
  - {kind: ServiceAccount, name: evenkeel-disruptor, namespace: evenkeel}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: evenkeel-disruptor, namespace: evenkeel-nodes}
rules:
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [create, get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: evenkeel-disruptor, namespace: evenkeel-nodes}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: evenkeel-disruptor}
subjects:
  - {kind: ServiceAccount, name: evenkeel-disruptor, namespace: evenkeel}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: evenkeel-disruptor, namespace: kube-node-lease}
rules:
  - apiGroups: ["coordination.k8s.io"]
    resources: [leases]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: evenkeel-disruptor, namespace: kube-node-lease}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: evenkeel-disruptor}
subjects:
  - {kind: ServiceAccount, name: evenkeel-disruptor, namespace: evenkeel}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: evenkeel-disruptor, namespace: kube-system}
rules:
  - apiGroups: [""]
    resources: [pods/exec]
    verbs: [create]
  - apiGroups: ["apps"]
    resources: [deployments]
    verbs: [list]
  - apiGroups: ["apps"]
    resources: [deployments/scale]
    verbs: [patch]
  - apiGroups: ["coordination.k8s.io"]
    resources: [leases]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: evenkeel-disruptor, namespace: kube-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: evenkeel-disruptor}
subjects:
  - {kind: ServiceAccount, name: evenkeel-disruptor, namespace: evenkeel}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: evenkeel-disruptor, namespace: reference}
rules:
  - apiGroups: [""]
    resources: [endpoints]
    resourceNames: [postgresql]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [patch]
  - apiGroups: [""]
    resources: [pods/proxy]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [evenkeel-rollback]
    verbs: [delete, update]
  - apiGroups: ["apps"]
    resources: [deployments]
    verbs: [patch]
  - apiGroups: ["apps"]
    resources: [replicasets]
    verbs: [create, delete, list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: evenkeel-disruptor, namespace: reference}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: evenkeel-disruptor}
subjects:
  - {kind: ServiceAccount, name: evenkeel-disruptor, namespace: evenkeel}
