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

cases:
  passes-all-there:
    change:
      Deployment shop/web spec.template.spec.containers[0].env:
      - {name: LEVEL, valueFrom: {configMapKeyRef: {name: web-config, key: level}}}
      Deployment shop/web spec.template.spec.serviceAccountName: web
      Deployment shop/web spec.template.spec.volumes:
      - {name: config, projected: {sources: [{configMap: {name: web-config}}, {secret: {name: tls}}]}}
    add:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: web-config, namespace: shop}
      data: {level: debug}
    - apiVersion: v1
      kind: Secret
      metadata: {name: tls, namespace: shop}
    - apiVersion: v1
      kind: ServiceAccount
      metadata: {name: web, namespace: shop}

  # cert-manager makes the Secret
  passes-certificate:
    change:
      Deployment shop/web spec.template.spec.volumes: [{name: tls, secret: {secretName: web-tls}}]
    add:
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      metadata: {name: web, namespace: shop}
      spec: {secretName: web-tls}

  # A StatefulSet mounts its claim template instead of the volume of that name
  passes-volume-replaced-by-a-template:
    taken: 2026-01-01T12:00:00+00:00
    change:
      Deployment shop/web kind: StatefulSet
      Deployment shop/web spec.volumeClaimTemplates: [{metadata: {name: files}}]
      Deployment shop/web spec.template.spec.volumes:
      - {name: files, persistentVolumeClaim: {claimName: files}}
      - {name: ca, configMap: {name: kube-root-ca.crt}}

  passes-published-everywhere:
    change:
      Deployment shop/web spec.template.spec.volumes: [{name: ca, configMap: {name: kube-root-ca.crt}}]

  # Only ConfigMaps are published everywhere
  fails-secret-with-a-published-name:
    change:
      Deployment shop/web spec.template.spec.volumes: [{name: ca, secret: {secretName: trusted-ca-bundle}}]
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web volumes[0].secret.secretName trusted-ca-bundle

  # One Secret by an ExternalSecret of another name, one by a SealedSecret
  passes-secrets-to-be-made:
    change:
      Deployment shop/web spec.template.spec.containers[0].envFrom:
      - {secretRef: {name: database}}
      - {secretRef: {name: tls}}
    add:
    - apiVersion: external-secrets.io/v1
      kind: ExternalSecret
      metadata: {name: from-vault, namespace: shop}
      spec: {target: {name: database}}
    - apiVersion: bitnami.com/v1alpha1
      kind: SealedSecret
      metadata: {name: tls, namespace: shop}
      spec: {}

  fails-claim:
    change:
      Deployment shop/web spec.template.spec.volumes: [{name: files, persistentVolumeClaim: {claimName: files}}]
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web volumes[0].persistentVolumeClaim.claimName files

  fails-claim-beside-a-template:
    taken: 2026-01-01T12:00:00+00:00
    change:
      Deployment shop/web kind: StatefulSet
      Deployment shop/web spec.volumeClaimTemplates: [{metadata: {name: data}}]
      Deployment shop/web spec.template.spec.volumes: [{name: files, persistentVolumeClaim: {claimName: files}}]
    finds: StatefulSet shop/web volumes[0].persistentVolumeClaim.claimName files

  fails-config-map:
    change:
      Deployment shop/web spec.template.spec.volumes: [{name: config, configMap: {name: web-config}}]
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web spec.template.spec.volumes[0].configMap.name web-config

  fails-init-container:
    change:
      Deployment shop/web spec.template.spec.initContainers:
      - {name: prepare, image: registry.example/web:1, envFrom: [{configMapRef: {name: gone}}]}
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web initContainers[0] gone

  fails-key:
    change:
      Deployment shop/web spec.template.spec.containers[0].env:
      - {name: LEVEL, valueFrom: {configMapKeyRef: {name: web-config, key: level}}}
    add:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: web-config, namespace: shop}
      data: {Level: debug}
    finds: Deployment shop/web env[LEVEL] no key level

  fails-other-namespace:
    change:
      Deployment shop/web spec.template.spec.containers[0].envFrom: [{configMapRef: {name: web-config}}]
    add:
    - apiVersion: v1
      kind: ConfigMap
      metadata: {name: web-config, namespace: other}
      data: {a: b}
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web envFrom[0].configMapRef.name web-config

  fails-secret-on-a-cluster:
    change:
      Deployment shop/web spec.template.spec.volumes: [{name: tls, secret: {secretName: tls}}]
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web volumes[0].secret.secretName tls

  fails-service-account:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web spec.template.spec.serviceAccountName web

  fails-service-account-by-its-older-name:
    change:
      Deployment shop/web spec.template.spec.serviceAccount: web
    taken: 2026-01-01T12:00:00+00:00
    finds: Deployment shop/web spec.template.spec.serviceAccount web

  skips-optional:
    change:
      Deployment shop/web spec.template.spec.volumes: [{name: extra, configMap: {name: extra, optional: true}}]

  # Another chart may create it
  unknown-account-not-in-manifests:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web

  # cert-manager makes a Secret, but not this one
  unknown-certificate-of-another-name:
    change:
      Deployment shop/web spec.template.spec.volumes: [{name: tls, secret: {secretName: web-tls}}]
    add:
    - apiVersion: cert-manager.io/v1
      kind: Certificate
      metadata: {name: web, namespace: shop}
      spec: {secretName: shop-tls}

  unknown-secret-not-in-manifests:
    change:
      Deployment shop/web spec.template.spec.volumes: [{name: tls, secret: {secretName: tls}}]

  unknown-secrets-forbidden:
    change:
      Deployment shop/web spec.template.spec.volumes: [{name: tls, secret: {secretName: tls}}]
    taken: 2026-01-01T12:00:00+00:00
    unreadable: {Secret: forbidden}
