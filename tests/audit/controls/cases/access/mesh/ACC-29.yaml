objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: istiod, namespace: istio-system}
  spec:
    replicas: 2
    selector: {matchLabels: {app: istiod}}
    template:
      metadata: {labels: {app: istiod}}
      spec:
        containers: [{name: istiod, image: "docker.io/istio/pilot:1.27.0"}]
- apiVersion: security.istio.io/v1
  kind: PeerAuthentication
  metadata: {name: default, namespace: istio-system}
  spec: {mtls: {mode: STRICT}}

cases:
  passes-another-root-namespace:
    change:
      PeerAuthentication istio-system/default metadata.namespace: mesh
    settings: {mesh: {root_namespace: mesh}}

  passes-mesh-wide:
    add:
    - apiVersion: security.istio.io/v1
      kind: PeerAuthentication
      metadata: {name: default, namespace: shop}
      spec: {mtls: {mode: UNSET}}

  fails-none:
    change:
      PeerAuthentication istio-system/default: null
    finds: mesh spec.mtls.mode istio-system

  fails-only-its-namespace:
    change:
      Deployment istio-system/istiod: null
      PeerAuthentication istio-system/default metadata.namespace: shop
    finds: PeerAuthentication shop/default metadata.namespace shop

  fails-permissive-mesh:
    change:
      Deployment istio-system/istiod: null
      PeerAuthentication istio-system/default spec.mtls.mode: PERMISSIVE
    finds:
    - PeerAuthentication istio-system/default spec.mtls.mode PERMISSIVE
    - mesh spec.mtls.mode

  fails-port-excepted:
    change:
      Deployment istio-system/istiod: null
    add:
    - apiVersion: security.istio.io/v1
      kind: PeerAuthentication
      metadata: {name: web, namespace: shop}
      spec: {selector: {matchLabels: {app: web}}, portLevelMtls: {8080: {mode: PERMISSIVE}}}
    finds: PeerAuthentication shop/web spec.portLevelMtls[8080].mode

  fails-strict-for-a-workload-of-the-root-only:
    change:
      Deployment istio-system/istiod: null
      PeerAuthentication istio-system/default spec.selector: {matchLabels: {app: istiod}}
    finds: mesh spec.mtls.mode

  fails-workload-excepted:
    change:
      Deployment istio-system/istiod: null
    add:
    - apiVersion: security.istio.io/v1
      kind: PeerAuthentication
      metadata: {name: web, namespace: shop}
      spec: {selector: {matchLabels: {app: web}}, mtls: {mode: DISABLE}}
    finds: PeerAuthentication shop/web DISABLE

  skips-no-mesh:
    objects:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: web, namespace: shop}
      spec:
        replicas: 2
        selector: {matchLabels: {app: web}}
        template:
          metadata: {labels: {app: web}}
          spec:
            containers: [{name: web, image: "registry.example/web:1"}]
    - apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: shop}
      spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}

  unknown-root-namespace-out-of-sight:
    objects:
    - apiVersion: networking.istio.io/v1
      kind: VirtualService
      metadata: {name: web, namespace: shop}
      spec: {hosts: [web], http: [{route: [{destination: {host: web}}]}]}
    - apiVersion: v1
      kind: Service
      metadata: {name: web, namespace: shop}
      spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
