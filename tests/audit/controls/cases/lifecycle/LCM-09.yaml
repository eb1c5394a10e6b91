taken: 2026-01-01T12:00:00+00:00

objects:
- apiVersion: apps/v1
  kind: DaemonSet
  metadata: {name: logs, namespace: logging}
  spec:
    selector: {matchLabels: {app: logs}}
    template:
      metadata: {labels: {app: logs}}
      spec:
        volumes: [{name: varlog, hostPath: {path: /var/log}}]
        containers:
        - name: logs
          image: fluent/fluent-bit:4.0
          volumeMounts: [{name: varlog, mountPath: /var/log}]
- apiVersion: v1
  kind: Node
  metadata: {name: worker-1}
  status: {conditions: [{type: Ready, status: "True"}]}
- apiVersion: v1
  kind: Pod
  metadata:
    name: logs-worker-1
    namespace: logging
    labels: {app: logs}
    ownerReferences: [{kind: DaemonSet, name: logs, controller: true}]
  spec: {nodeName: worker-1, containers: [{name: logs, image: "x:1"}]}
  status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

cases:
  passes-every-node:
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: master-1}
      spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
      status: {conditions: [{type: Ready, status: "True"}]}
    - apiVersion: v1
      kind: Pod
      metadata:
        name: logs-master-1
        namespace: logging
        labels: {app: logs}
        ownerReferences: [{kind: DaemonSet, name: logs, controller: true}]
      spec: {nodeName: master-1, containers: [{name: logs, image: "x:1"}]}
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

  # Linux and GPU nodes have different agents; the one in kube-system counts; a dead node does not
  passes-two-agents-share-the-nodes:
    add:
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: promtail, namespace: kube-system}
      spec:
        selector: {matchLabels: {app: promtail}}
        template:
          metadata: {labels: {app: promtail}}
          spec:
            volumes: [{name: logs, hostPath: {path: /var/log/pods}}]
            containers:
            - name: promtail
              image: grafana/promtail:3.4
    - apiVersion: v1
      kind: Node
      metadata: {name: gpu-1}
      status: {conditions: [{type: Ready, status: "True"}]}
    - apiVersion: v1
      kind: Node
      metadata: {name: gone}
      status: {conditions: [{type: Ready, status: "Unknown"}]}
    - apiVersion: v1
      kind: Pod
      metadata:
        name: promtail-gpu-1
        namespace: kube-system
        labels: {app: promtail}
        ownerReferences: [{kind: DaemonSet, name: promtail, controller: true}]
      spec: {nodeName: gpu-1, containers: [{name: promtail, image: "x:1"}]}
      status: {phase: Running, conditions: [{type: Ready, status: "True"}]}

  fails-agent-not-ready:
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: worker-2}
      status: {conditions: [{type: Ready, status: "True"}]}
    - apiVersion: v1
      kind: Pod
      metadata:
        name: logs-worker-2
        namespace: logging
        labels: {app: logs}
        ownerReferences: [{kind: DaemonSet, name: logs, controller: true}]
      spec: {nodeName: worker-2, containers: [{name: logs, image: "x:1"}]}
      status: {phase: Running, conditions: [{type: Ready, status: "False"}]}
    finds: Node worker-2 no Ready pod

  fails-control-plane-not-tolerated:
    add:
    - apiVersion: v1
      kind: Node
      metadata: {name: master-1}
      spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
      status: {conditions: [{type: Ready, status: "True"}]}
    finds: Node master-1 no Ready pod

  fails-required-and-absent:
    change:
      DaemonSet logging/logs: null
      Pod logging/logs-worker-1: null
    settings: {lifecycle: {required: [logging]}}
    finds: cluster requires

  # It reads the kernel log, so it is not a log agent
  skips-no-agent:
    change:
      DaemonSet logging/logs: null
      Pod logging/logs-worker-1: null
    add:
    - apiVersion: apps/v1
      kind: DaemonSet
      metadata: {name: node-problem-detector, namespace: kube-system}
      spec:
        selector: {matchLabels: {app: node-problem-detector}}
        template:
          metadata: {labels: {app: node-problem-detector}}
          spec:
            volumes: [{name: log, hostPath: {path: /var/log/}}]
            containers:
            - name: node-problem-detector
              image: registry.k8s.io/node-problem-detector/node-problem-detector:v1.34.0

  unknown-nodes-forbidden:
    change:
      Node worker-1: null
    unreadable: {Node: forbidden}
