# The cluster that `evenkeel run --cluster kind` creates: three zones, each with a control-plane node and a worker.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes:
  - {role: control-plane, labels: {topology.kubernetes.io/zone: zone-a}}
  - {role: control-plane, labels: {topology.kubernetes.io/zone: zone-b}}
  - {role: control-plane, labels: {topology.kubernetes.io/zone: zone-c}}
  - {role: worker, labels: {topology.kubernetes.io/zone: zone-a}}
  - {role: worker, labels: {topology.kubernetes.io/zone: zone-b}}
  - {role: worker, labels: {topology.kubernetes.io/zone: zone-c}}
