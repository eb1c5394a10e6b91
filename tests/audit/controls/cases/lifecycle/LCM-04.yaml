taken: 2026-01-01T12:00:00+00:00

objects:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: cluster-manager-registration-controller, namespace: open-cluster-management-hub}
  spec:
    replicas: 3
    selector: {matchLabels: {app: cluster-manager-registration-controller}}
    template:
      metadata: {labels: {app: cluster-manager-registration-controller}}
      spec:
        containers:
        - name: cluster-manager-registration-controller
          image: quay.io/open-cluster-management/registration:v1.0.0
  status: {replicas: 3, readyReplicas: 3}
- apiVersion: cluster.open-cluster-management.io/v1
  kind: ManagedCluster
  metadata: {name: east}
  spec: {hubAcceptsClient: true, leaseDurationSeconds: 60}
  status:
    conditions:
    - {type: HubAcceptedManagedCluster, status: "True"}
    - {type: ManagedClusterJoined, status: "True"}
    - {type: ManagedClusterConditionAvailable, status: "True"}
- apiVersion: coordination.k8s.io/v1
  kind: Lease
  metadata: {name: managed-cluster-lease, namespace: east}
  spec: {holderIdentity: managed-cluster-lease, renewTime: "2026-01-01T11:59:30.000000Z"}

cases:
  passes-complete:
    add:
    - apiVersion: cluster.open-cluster-management.io/v1beta1
      kind: Placement
      metadata: {name: shop, namespace: shop}
      spec: {numberOfClusters: 2}
      status: {conditions: [{type: PlacementSatisfied, status: "True", message: 1 of 2 clusters}]}

  passes-just-within-five-leases:
    change:
      ManagedCluster east spec.leaseDurationSeconds: 10
      Lease east/managed-cluster-lease spec.renewTime: 2026-01-01T11:59:10.000000Z

  # A ManagedServiceAccount rotates the one; the other is the agent's own
  passes-rotated-credentials:
    add:
    - apiVersion: v1
      kind: Secret
      metadata:
        name: east
        namespace: credentials
        labels:
          cluster.core.oam.dev/cluster-credential-type: ServiceAccountToken
          authentication.open-cluster-management.io/is-managed-serviceaccount: "true"
    - apiVersion: v1
      kind: Secret
      metadata: {name: hub-kubeconfig-secret, namespace: open-cluster-management-agent}

  fails-holds-a-kubeconfig:
    add:
    - apiVersion: v1
      kind: Secret
      metadata: {name: east-admin-kubeconfig, namespace: east}
    finds: Secret east/east-admin-kubeconfig metadata.name

  fails-holds-credentials:
    add:
    - apiVersion: v1
      kind: Secret
      metadata:
        name: east
        namespace: vela-system
        labels: {cluster.core.oam.dev/cluster-credential-type: X509Certificate}
    finds: Secret vela-system/east cluster-credential-type

  fails-hub-of-two:
    change:
      Deployment open-cluster-management-hub/cluster-manager-registration-controller spec.replicas: 2
      Deployment open-cluster-management-hub/cluster-manager-registration-controller status:
        replicas: 2
        readyReplicas: 2
    finds: Deployment open-cluster-management-hub/cluster-manager-registration-controller readyReplicas 2

  # Five lease durations are five minutes; add two seconds for clock skew, and one more
  fails-lease-too-old:
    change:
      Lease east/managed-cluster-lease spec.renewTime: 2026-01-01T11:54:57.000000Z
    finds: ManagedCluster east renewTime 303

  fails-no-lease:
    change:
      Lease east/managed-cluster-lease: null
    finds: ManagedCluster east no lease

  fails-not-accepted:
    change:
      ManagedCluster east spec.hubAcceptsClient: false
      ManagedCluster east status.conditions[0].status: "False"
      ManagedCluster east status.conditions[1].status: "False"
      ManagedCluster east status.conditions[2].status: Unknown
    finds: ManagedCluster east spec.hubAcceptsClient False

  fails-not-available:
    change:
      ManagedCluster east status.conditions[2].status: Unknown
    finds: ManagedCluster east ManagedClusterConditionAvailable Unknown

  fails-placement:
    add:
    - apiVersion: cluster.open-cluster-management.io/v1beta1
      kind: Placement
      metadata: {name: shop, namespace: shop}
      spec: {numberOfClusters: 2}
      status: {conditions: [{type: PlacementSatisfied, status: "False", message: 1 of 2 clusters}]}
    finds: Placement shop/shop PlacementSatisfied 1 of 2

  skips-no-hub:
    change:
      Deployment open-cluster-management-hub/cluster-manager-registration-controller spec.replicas: 1
      Deployment open-cluster-management-hub/cluster-manager-registration-controller status:
        replicas: 1
        readyReplicas: 1
      ManagedCluster east: null
      Lease east/managed-cluster-lease: null

  unknown-secrets-forbidden:
    unreadable: {Secret: forbidden}
