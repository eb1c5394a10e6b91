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
- apiVersion: rbac.authorization.k8s.io/v1
  kind: ClusterRoleBinding
  metadata: {name: web}
  roleRef: {kind: ClusterRole, name: cluster-admin}
  subjects: [{kind: ServiceAccount, name: web, namespace: shop}]

cases:
  fails-cluster-key-with-a-name-of-the-policy:
    add:
    - {apiVersion: v1, kind: Secret, metadata: {name: fleet-admin, namespace: shop}}
    settings: {lifecycle: {cluster_keys: [fleet-*]}}
    finds: Secret shop/fleet-admin

  passes-nobody-uses-the-account: {}

  passes-built-in-role:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web
      ClusterRoleBinding web roleRef.name: edit

  passes-everything-of-its-own-group:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web
      ClusterRoleBinding web roleRef.name: web
    add:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata: {name: web}
      rules: [{apiGroups: [shop.example.com], resources: ["*"], verbs: ["*"]}]

  # Every API server makes this role in kube-system
  passes-built-in-role-of-kube-system:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web
      ClusterRoleBinding web: null
    add:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: web, namespace: kube-system}
      roleRef: {kind: Role, name: extension-apiserver-authentication-reader}
      subjects: [{kind: ServiceAccount, name: web, namespace: shop}]

  # One of Kubernetes' own groups, but with metrics in it
  passes-everything-of-a-harmless-group:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web
      ClusterRoleBinding web roleRef.name: web
    add:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata: {name: web}
      rules: [{apiGroups: [external.metrics.k8s.io], resources: ["*"], verbs: ["*"]}]

  passes-group-of-another-namespace:
    change:
      ClusterRoleBinding web subjects: [{kind: Group, name: system:serviceaccounts:ops}]

  fails-whatever-its-labels-say:
    objects:
    - apiVersion: apps/v1
      kind: StatefulSet
      metadata: {name: argocd-application-controller, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
      spec:
        replicas: 1
        selector: {matchLabels: {app: argocd-application-controller}}
        template:
          metadata: {labels: {app: argocd-application-controller}}
          spec:
            serviceAccountName: web
            containers:
            - name: argocd-application-controller
              image: quay.io/argoproj/argocd:v3.1.0
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRoleBinding
      metadata: {name: web}
      roleRef: {kind: ClusterRole, name: cluster-admin}
      subjects: [{kind: ServiceAccount, name: web, namespace: argocd}]
    finds: ClusterRoleBinding web cluster-admin

  passes-provisioned-cluster:
    change:
      ClusterRoleBinding web: null
    add:
    - apiVersion: v1
      kind: Secret
      metadata: {name: east-kubeconfig, namespace: fleet, labels: {cluster.x-k8s.io/cluster-name: east}}

  passes-reads-everything:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web
      ClusterRoleBinding web roleRef.name: web
    add:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata: {name: web}
      rules: [{apiGroups: ["*"], resources: ["*"], verbs: [get, list, watch]}]

  fails-all-accounts-of-the-namespace:
    change:
      ClusterRoleBinding web subjects: [{kind: Group, name: system:serviceaccounts:shop}]
    finds: ClusterRoleBinding web cluster-admin

  fails-argocd-cluster-secret:
    change:
      ClusterRoleBinding web: null
    add:
    - apiVersion: v1
      kind: Secret
      metadata: {name: east, namespace: argocd, labels: {argocd.argoproj.io/secret-type: cluster}}
    finds: Secret argocd/east secret-type

  fails-cluster-admin:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web
    finds: ClusterRoleBinding web roleRef.name cluster-admin

  fails-default-account:
    change:
      ClusterRoleBinding web subjects[0].name: default
    finds: ClusterRoleBinding web cluster-admin shop/default

  # It may give itself any role
  fails-everything-of-a-group-that-is-enough:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web
      ClusterRoleBinding web roleRef.name: web
    add:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata: {name: web}
      rules: [{apiGroups: [rbac.authorization.k8s.io], resources: ["*"], verbs: ["*"]}]
    finds: ClusterRoleBinding web rules[0] everything of API group rbac.authorization.k8s.io

  fails-kubeconfig:
    change:
      ClusterRoleBinding web: null
    add:
    - apiVersion: v1
      kind: Secret
      metadata: {name: production-kubeconfig, namespace: ci}
      data: {config: eA==}
    finds: Secret ci/production-kubeconfig metadata.name

  fails-token:
    change:
      ClusterRoleBinding web: null
    add:
    - apiVersion: v1
      kind: Secret
      type: kubernetes.io/service-account-token
      metadata: {name: deployer-token, namespace: shop, annotations: {kubernetes.io/service-account.name: deployer}}
    finds: Secret shop/deployer-token service-account.name deployer

  fails-wildcard:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web
      ClusterRoleBinding web roleRef.name: web
    add:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: ClusterRole
      metadata: {name: web}
      rules: [{apiGroups: ["*"], resources: ["*"], verbs: ["*"]}]
    finds: ClusterRoleBinding web rules[0] shop/web

  fails-writes-every-resource-of-a-namespace:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web
      ClusterRoleBinding web: null
    add:
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: Role
      metadata: {name: web, namespace: shop}
      rules: [{apiGroups: [""], resources: ["*"], verbs: [get, patch]}]
    - apiVersion: rbac.authorization.k8s.io/v1
      kind: RoleBinding
      metadata: {name: web, namespace: shop}
      roleRef: {kind: Role, name: web}
      subjects: [{kind: ServiceAccount, name: web}]
    finds: RoleBinding shop/web rules[0] patch

  skips-system-namespace:
    taken: 2026-01-01T12:00:00Z
    change:
      Deployment shop/web: null
      ClusterRoleBinding web subjects: [{kind: ServiceAccount, name: default, namespace: kube-system}]
    add:
    - apiVersion: apps/v1
      kind: Deployment
      metadata: {name: agent, namespace: kube-system}
      spec:
        replicas: 2
        selector: {matchLabels: {app: agent}}
        template:
          metadata: {labels: {app: agent}}
          spec:
            containers:
            - name: agent
              image: registry.example/agent:1

  unknown-role-not-shown:
    change:
      Deployment shop/web spec.template.spec.serviceAccountName: web
      ClusterRoleBinding web roleRef.name: shop-operator

  unknown-secrets-forbidden:
    change:
      ClusterRoleBinding web: null
    taken: 2026-01-01T12:00:00+00:00
    unreadable: {Secret: forbidden}
