objects:
- apiVersion: v1
  kind: Node
  metadata: {name: worker-1, labels: {kubernetes.io/hostname: worker-1}}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]
- apiVersion: v1
  kind: Node
  metadata: {name: master-1, labels: {kubernetes.io/hostname: master-1, node-role.kubernetes.io/control-plane: ""}}
  spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
  status:
    conditions: [{type: Ready, status: "True"}]
    addresses: [{type: InternalIP, address: 10.0.0.1}]
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: kube-proxy, namespace: kube-system}
  spec:
    selector: {matchLabels: {app: x}}
    template:
      metadata: {labels: {app: x}}
      spec:
        priorityClassName: system-node-critical
        containers: [{name: c}]
  status: {desiredNumberScheduled: 1, numberReady: 1, numberMisscheduled: 0}

cases:
  passes-everywhere:
    change:
      DaemonSet kube-system/kube-proxy spec.template.spec.nodeSelector: {kubernetes.io/os: linux}
      DaemonSet kube-system/kube-proxy status: {desiredNumberScheduled: 2, numberReady: 2, numberMisscheduled: 0}

  passes-storage-agent-on-some-nodes:
    change:
      DaemonSet kube-system/kube-proxy metadata.name: csi-node
      DaemonSet kube-system/kube-proxy spec.template.spec.nodeSelector: {disk: ssd}

  fails-not-on-the-control-plane:
    finds: DaemonSet kube-system/kube-proxy 1 of 2 nodes

  fails-not-ready:
    change:
      DaemonSet kube-system/kube-proxy status.desiredNumberScheduled: 2
    finds: DaemonSet kube-system/kube-proxy 1 of 2

  fails-where-it-should-not-be:
    change:
      DaemonSet kube-system/kube-proxy metadata.name: csi-node
      DaemonSet kube-system/kube-proxy status.numberMisscheduled: 1
    finds: DaemonSet kube-system/csi-node numberMisscheduled

  skips-application-agents:
    change:
      DaemonSet kube-system/kube-proxy metadata: {name: logs, namespace: shop}
      DaemonSet kube-system/kube-proxy status: {desiredNumberScheduled: 2, numberReady: 0, numberMisscheduled: 0}
