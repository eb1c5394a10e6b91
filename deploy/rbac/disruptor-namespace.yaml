# What `evenkeel prove -n reference` and `chaos.fault` need for F-01, F-03, F-26, F-27, F-43, F-48, F-60, F-62.
# Wherever a fault may end pods, the role may create pods and read what they use, Secrets included, to try new ones first.
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: evenkeel-disruptor, namespace: reference}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: evenkeel-disruptor, namespace: reference}
rules:
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [create, deletecollection, get, list]
  - apiGroups: [""]
    resources: [endpoints]
    resourceNames: [postgresql]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  - apiGroups: [""]
    resources: [limitranges]
    verbs: [list]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods]
    verbs: [create, delete, deletecollection, get, list, patch, watch]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [pods/proxy]
    verbs: [get]
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, deletecollection, get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [evenkeel-rollback]
    verbs: [delete, get, update]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [rabbitmq]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [redis]
    verbs: [get]
  - apiGroups: [""]
    resources: [services]
    verbs: [get, list, patch]
  - apiGroups: ["apps"]
    resources: [controllerrevisions]
    verbs: [create, delete, list]
  - apiGroups: ["apps"]
    resources: [daemonsets]
    verbs: [get, patch]
  - apiGroups: ["apps"]
    resources: [deployments]
    verbs: [get, list, patch]
  - apiGroups: ["apps"]
    resources: [replicasets]
    verbs: [create, delete, get, list]
  - apiGroups: ["apps"]
    resources: [statefulsets]
    verbs: [get, list, patch]
  - apiGroups: ["coordination.k8s.io"]
    resources: [leases]
    verbs: [create, delete, get, list, update]
  - apiGroups: ["discovery.k8s.io"]
    resources: [endpointslices]
    verbs: [list]
  - apiGroups: ["policy"]
    resources: [poddisruptionbudgets]
    verbs: [list]
  - apiGroups: ["rbac.authorization.k8s.io"]
    resources: [rolebindings]
    verbs: [list]
  - apiGroups: ["rbac.authorization.k8s.io"]
    resources: [roles]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: evenkeel-disruptor, namespace: reference}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: evenkeel-disruptor}
subjects:
  - {kind: ServiceAccount, name: evenkeel-disruptor, namespace: reference}
---
# The estimates and the audits read the namespace's objects.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: evenkeel-disruptor-view, namespace: reference}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects:
  - {kind: ServiceAccount, name: evenkeel-disruptor, namespace: reference}
