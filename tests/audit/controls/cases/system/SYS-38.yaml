objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: web, namespace: shop}
  spec:
    selector: {matchLabels: {app: x}}
    template:
      metadata: {labels: {app: x}}
      spec:
        priorityClassName: system-node-critical
        containers: [{name: c}]
  status: {desiredNumberScheduled: 2, numberReady: 2, numberMisscheduled: 0}
- apiVersion: v1
  kind: ResourceQuota
  metadata: {name: q, namespace: shop}
  spec: {}
- apiVersion: v1
  kind: LimitRange
  metadata: {name: l, namespace: shop}
  spec: {}

cases:
  fails-not-tied-to-a-node-pool:
    settings: {tenants_have_node_pools: true}
    finds: Deployment shop/web nodeSelector

  passes-both: {}

  fails-no-limits:
    change:
      LimitRange shop/l: null
    finds: Namespace shop LimitRange

  fails-no-quota:
    change:
      ResourceQuota shop/q: null
    finds: Namespace shop ResourceQuota

  skips-empty-and-system-namespaces:
    change:
      Deployment shop/web kind: DaemonSet
      Deployment shop/web metadata: {name: kube-proxy, namespace: kube-system}
      ResourceQuota shop/q: null
      LimitRange shop/l: null

  # The namespace that it is applied to may have both
  fails-no-namespace:
    finds: manifests without a namespace ResourceQuota LimitRange
    change:
      Deployment shop/web metadata.namespace: null
