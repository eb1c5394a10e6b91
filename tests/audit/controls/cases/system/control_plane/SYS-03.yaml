objects:
- apiVersion: discovery.k8s.io/v1
  kind: EndpointSlice
  metadata: {name: kubernetes-ipv4, namespace: default, labels: {kubernetes.io/service-name: kubernetes}}
  addressType: IPv4
  endpoints: [{addresses: [10.0.0.1], conditions: {ready: true}}, {addresses: [10.0.0.2], conditions: {ready: true}}]

cases:
  passes-managed-with-two:
    profile: managed

  passes-two: {}

  fails-one:
    change:
      EndpointSlice default/kubernetes-ipv4 endpoints[1]: null
    finds: Service default/kubernetes 10.0.0.1

  fails-second-not-ready:
    change:
      EndpointSlice default/kubernetes-ipv4 endpoints[1].conditions.ready: false
    finds: Service default/kubernetes 1

  fails-two-address-families-of-one-server:
    change:
      EndpointSlice default/kubernetes-ipv4 endpoints[1]: null
    add:
    - apiVersion: discovery.k8s.io/v1
      kind: EndpointSlice
      metadata: {name: kubernetes-ipv6, namespace: default, labels: {kubernetes.io/service-name: kubernetes}}
      addressType: IPv6
      endpoints: [{addresses: ['fd00::1'], conditions: {ready: true}}]
    finds: Service default/kubernetes 1

  unknown-providers-balancer:
    change:
      EndpointSlice default/kubernetes-ipv4 endpoints[1]: null
    profile: managed
