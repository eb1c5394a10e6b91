groups:
  - name: example-etcd
    rules:
      - {alert: MemberDown, expr: 'up{job="example-etcd"} == 0', for: 2s}
