# Istio ×2, as `istioctl install -f` takes it. Namespaces join the mesh with the label istio-injection=enabled.
apiVersion: install.istio.io/v1alpha1
kind: IstioOperator
metadata: {name: mesh, namespace: istio-system}
spec:
  profile: minimal
  hub: docker.io/istio
  values:
    # Envoy's own program is the proxy here: it lacks the filters that Istio adds to count requests.
    telemetry: {enabled: false}
    global:
      # The image of the proxy has nft, and no iptables.
      nativeNftables: true
      priorityClassName: system-cluster-critical
      proxy:
        resources:
          requests: {cpu: 10m, memory: 64Mi}
          limits: {cpu: "1", memory: 256Mi}
      proxy_init:
        resources:
          requests: {cpu: 10m, memory: 64Mi}
          limits: {cpu: "1", memory: 256Mi}
    pilot:
      autoscaleEnabled: false
      replicaCount: 2
      rollingMaxUnavailable: 0
      resources:
        requests: {cpu: 50m, memory: 256Mi}
        limits: {cpu: "1", memory: 1Gi}
      env:
        PILOT_ENABLE_METADATA_EXCHANGE: "false"
        PILOT_ENABLE_ALPN_FILTER: "false"
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: istiod}}
