# What KWOK does in place of the kubelets. kubelets.py explains the annotations.
kind: Stage
apiVersion: kwok.x-k8s.io/v1alpha1
metadata: {name: node-registers}
spec:
  resourceRef: {apiGroup: v1, kind: Node}
  selector:
    matchExpressions:
      - {key: '.status.conditions[]? | select(.type == "Ready").status', operator: DoesNotExist}
  next:
    statusTemplate: |
      conditions: [{type: Ready, status: "True", lastHeartbeatTime: "{{ Now }}", lastTransitionTime: "{{ Now }}"}]
---
kind: Stage
apiVersion: kwok.x-k8s.io/v1alpha1
metadata: {name: pod-starts}
spec:
  resourceRef: {apiGroup: v1, kind: Pod}
  selector:
    matchExpressions:
      - {key: .status.phase, operator: In, values: [Pending]}
      - {key: .metadata.deletionTimestamp, operator: DoesNotExist}
      - {key: '.metadata.annotations["evenkeel.dev/kubelet"]', operator: NotIn, values: [pending, lost]}
  delay:
    durationMilliseconds: 1000
    durationFrom: {jq: {expression: '.metadata.annotations["evenkeel.dev/starts-in"]'}}
  next:
    statusTemplate: |
      {{ $mode := "" }}
      {{ with .metadata.annotations }}{{ $mode = or (index . "evenkeel.dev/kubelet") "" }}{{ end }}
      phase: Running
      startTime: "{{ Now }}"
      podIP: "{{ index (PodIPsWith .spec.nodeName false .metadata.uid .metadata.name .metadata.namespace) 0 }}"
      conditions:
        - type: Ready
          status: "{{ if eq $mode "unready" }}False{{ else }}True{{ end }}"
          lastTransitionTime: "{{ Now }}"
---
kind: Stage
apiVersion: kwok.x-k8s.io/v1alpha1
metadata: {name: pod-terminates}
spec:
  resourceRef: {apiGroup: v1, kind: Pod}
  selector:
    matchExpressions:
      # Not for a grace period of 0: that pod is gone already, and a StatefulSet may have reused its name.
      - {key: '.metadata.deletionGracePeriodSeconds | select(. > 0)', operator: Exists}
      - {key: '.metadata.annotations["evenkeel.dev/kubelet"]', operator: NotIn, values: [lost]}
  delay:
    durationMilliseconds: 200
    durationFrom: {jq: {expression: '.metadata.annotations["evenkeel.dev/stops-in"]'}}
  next: {delete: true}
