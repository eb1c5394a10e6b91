# Only kube-router's firewall runs. Routes and Services stay with the lab's bridge and kube-proxy.
apiVersion: v1
kind: ServiceAccount
metadata: {name: kube-router, namespace: kube-system}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: kube-router}
rules:
  - {apiGroups: [""], resources: [namespaces, pods, services, nodes, endpoints], verbs: [get, list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [get, list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: kube-router}
subjects: [{kind: ServiceAccount, name: kube-router, namespace: kube-system}]
roleRef: {kind: ClusterRole, name: kube-router, apiGroup: rbac.authorization.k8s.io}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: kube-router
  namespace: kube-system
  labels: {app.kubernetes.io/name: kube-router}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: kube-router}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: kube-router}
    spec:
      serviceAccountName: kube-router
      automountServiceAccountToken: true
      hostNetwork: true
      dnsConfig: {options: [{name: timeout, value: "1"}]}
      priorityClassName: system-node-critical
      containers:
        - name: kube-router
          image: localhost/kube-router:v2.1.0
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            # It leaves its rules behind, even with --cleanup-config. In the lab, `lab remove` must restore the nodes.
            - |
              remove_rules() {
                iptables-save -t filter | grep -v -e KUBE-ROUTER- -e KUBE-NWPLCY- -e KUBE-POD-FW- | iptables-restore
                ipset destroy
              }
              trap 'kill -KILL $!; wait; remove_rules; exit 0' TERM
              kube-router --run-firewall --run-router=false --run-service-proxy=false --enable-cni=false \
                --hostname-override="$NODE_NAME" --service-cluster-ip-range=198.19.0.0/16 &
              wait $!
          env:
            - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
          readinessProbe: {httpGet: {path: /healthz, port: 20244}, periodSeconds: 2}
          resources:
            requests: {cpu: 10m, memory: 32Mi}
            limits: {memory: 256Mi}
          securityContext: {privileged: true}
