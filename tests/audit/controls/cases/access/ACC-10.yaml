objects:
- apiVersion: v1
  kind: Service
  metadata: {name: kubernetes, namespace: default}
  spec: {clusterIP: 10.96.0.1, clusterIPs: [10.96.0.1, "fd00:10:96::1"], ports: [{port: 443}]}
- apiVersion: evenkeel.dev/v1
  kind: Evidence
  metadata: {name: dns}
  data:
    name: kubernetes.default.svc.cluster.local
    answers:
      - {pod: coredns-a, seconds: [0.001, 0.002, 0.001], addresses: [10.96.0.1]}
      - {pod: coredns-b, seconds: [0.5, 0.4, 0.9], addresses: [10.96.0.1]}

cases:
  passes-in-time: {}

  passes-the-other-family:
    change:
      Evidence dns data.answers: [{pod: coredns-a, seconds: [0.002], addresses: [fd00:10:96::1]}]

  fails-another-address:
    change:
      Evidence dns data.answers: [{pod: coredns-a, seconds: [0.001], addresses: [10.0.0.1]}]
    finds: coredns-a 10.0.0.1

  fails-no-answer:
    change:
      Evidence dns data.answers[1]: {pod: coredns-b, error: no answer within 5 s}
    finds: coredns-b no answer

  fails-servfail:
    change:
      Evidence dns data.answers[1]: {pod: coredns-b, seconds: [0.001], code: 2}
    finds: coredns-b SERVFAIL

  fails-slow:
    change:
      Evidence dns data.answers[1].seconds: [0.6, 0.7, 0.51]
    finds: coredns-b 600 ms

  unknown-not-allowed-to-ask:
    change:
      Evidence dns data: {unreadable: "this account may not use pods/portforward in namespace kube-system"}

  unknown-one-could-not-be-asked:
    change:
      Evidence dns data.answers[1]: {pod: coredns-b, refused: "coredns-b: this account may not use pods/portforward in namespace kube-system"}
