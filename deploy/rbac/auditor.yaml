# What `evenkeel audit` may do in a cluster. Generated: evenkeel cluster role > deploy/rbac/auditor.yaml
#
# evenkeel-auditor reads objects. evenkeel-auditor-evidence is apart, because some reading can't be had without more:
# listing Secrets (only their metadata is asked for, yet RBAC knows no such right), running etcdctl in etcd's pods,
# and reaching their metrics port. Leave its bindings out, and the controls that need it say `unknown`.
---
apiVersion: v1
kind: Namespace
metadata: {name: evenkeel-audit}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: evenkeel-auditor, namespace: evenkeel-audit}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: evenkeel-auditor}
rules:
  - apiGroups: [""]
    resources: [configmaps, endpoints, limitranges, namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods, replicationcontrollers, resourcequotas, serviceaccounts, services]
    verbs: [get, list]
  - apiGroups: ["acid.zalan.do"]
    resources: [postgresqls]
    verbs: [get, list]
  - apiGroups: ["admissionregistration.k8s.io"]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    verbs: [get, list]
  - apiGroups: ["apiextensions.k8s.io"]
    resources: [customresourcedefinitions]
    verbs: [get, list]
  - apiGroups: ["apiregistration.k8s.io"]
    resources: [apiservices]
    verbs: [get, list]
  - apiGroups: ["apisix.apache.org"]
    resources: [apisixroutes]
    verbs: [get, list]
  - apiGroups: ["apps"]
    resources: [daemonsets, deployments, replicasets, statefulsets]
    verbs: [get, list]
  - apiGroups: ["argoproj.io"]
    resources: [applications, applicationsets, rollouts]
    verbs: [get, list]
  - apiGroups: ["autoscaling"]
    resources: [horizontalpodautoscalers]
    verbs: [get, list]
  - apiGroups: ["batch"]
    resources: [cronjobs, jobs]
    verbs: [get, list]
  - apiGroups: ["bitnami.com"]
    resources: [sealedsecrets]
    verbs: [get, list]
  - apiGroups: ["ceph.rook.io"]
    resources: [cephblockpools, cephfilesystems]
    verbs: [get, list]
  - apiGroups: ["cert-manager.io"]
    resources: [certificates]
    verbs: [get, list]
  - apiGroups: ["cilium.io"]
    resources: [ciliumclusterwidenetworkpolicies, ciliumnetworkpolicies]
    verbs: [get, list]
  - apiGroups: ["cluster.open-cluster-management.io"]
    resources: [managedclusters, placements]
    verbs: [get, list]
  - apiGroups: ["configuration.konghq.com"]
    resources: [kongclusterplugins, kongplugins, kongupstreampolicies]
    verbs: [get, list]
  - apiGroups: ["coordination.k8s.io"]
    resources: [leases]
    verbs: [get, list]
  - apiGroups: ["core.oam.dev"]
    resources: [applications]
    verbs: [get, list]
  - apiGroups: ["crd.projectcalico.org"]
    resources: [globalnetworkpolicies, networkpolicies]
    verbs: [get, list]
  - apiGroups: ["databases.spotahome.com"]
    resources: [redisfailovers]
    verbs: [get, list]
  - apiGroups: ["discovery.k8s.io"]
    resources: [endpointslices]
    verbs: [get, list]
  - apiGroups: ["elbv2.k8s.aws"]
    resources: [targetgroupbindings]
    verbs: [get, list]
  - apiGroups: ["external-secrets.io"]
    resources: [externalsecrets]
    verbs: [get, list]
  - apiGroups: ["gateway.envoyproxy.io"]
    resources: [backendtrafficpolicies, securitypolicies]
    verbs: [get, list]
  - apiGroups: ["gateway.networking.k8s.io"]
    resources: [gatewayclasses, gateways, grpcroutes, httproutes, referencegrants, tcproutes, tlsroutes, udproutes]
    verbs: [get, list]
  - apiGroups: ["helm.toolkit.fluxcd.io"]
    resources: [helmreleases]
    verbs: [get, list]
  - apiGroups: ["install.istio.io"]
    resources: [istiooperators]
    verbs: [get, list]
  - apiGroups: ["jaegertracing.io"]
    resources: [jaegers]
    verbs: [get, list]
  - apiGroups: ["k8s.mariadb.com"]
    resources: [backups, mariadbs, physicalbackups]
    verbs: [get, list]
  - apiGroups: ["kafka.strimzi.io"]
    resources: [kafkanodepools, kafkas, kafkatopics]
    verbs: [get, list]
  - apiGroups: ["karpenter.sh"]
    resources: [nodeclaims, nodepools]
    verbs: [get, list]
  - apiGroups: ["keda.sh"]
    resources: [scaledobjects]
    verbs: [get, list]
  - apiGroups: ["kustomize.toolkit.fluxcd.io"]
    resources: [kustomizations]
    verbs: [get, list]
  - apiGroups: ["metrics.k8s.io"]
    resources: [pods]
    verbs: [get, list]
  - apiGroups: ["mongodbcommunity.mongodb.com"]
    resources: [mongodbcommunity]
    verbs: [get, list]
  - apiGroups: ["monitoring.coreos.com"]
    resources: [alertmanagers, podmonitors, prometheuses, prometheusrules, servicemonitors]
    verbs: [get, list]
  - apiGroups: ["mysql.oracle.com"]
    resources: [innodbclusters]
    verbs: [get, list]
  - apiGroups: ["networking.istio.io"]
    resources: [destinationrules, envoyfilters, gateways, serviceentries, sidecars, virtualservices]
    verbs: [get, list]
  - apiGroups: ["networking.k8s.io"]
    resources: [ingressclasses, ingresses, networkpolicies]
    verbs: [get, list]
  - apiGroups: ["node.k8s.io"]
    resources: [runtimeclasses]
    verbs: [get, list]
  - apiGroups: ["opentelemetry.io"]
    resources: [opentelemetrycollectors]
    verbs: [get, list]
  - apiGroups: ["operator.knative.dev"]
    resources: [knativeservings]
    verbs: [get, list]
  - apiGroups: ["operator.open-cluster-management.io"]
    resources: [clustermanagers]
    verbs: [get, list]
  - apiGroups: ["policy"]
    resources: [poddisruptionbudgets]
    verbs: [get, list]
  - apiGroups: ["policy.networking.k8s.io"]
    resources: [adminnetworkpolicies, baselineadminnetworkpolicies]
    verbs: [get, list]
  - apiGroups: ["postgres-operator.crunchydata.com"]
    resources: [postgresclusters]
    verbs: [get, list]
  - apiGroups: ["postgresql.cnpg.io"]
    resources: [clusters, poolers, scheduledbackups]
    verbs: [get, list]
  - apiGroups: ["projectcontour.io"]
    resources: [httpproxies]
    verbs: [get, list]
  - apiGroups: ["psmdb.percona.com"]
    resources: [perconaservermongodbs]
    verbs: [get, list]
  - apiGroups: ["pxc.percona.com"]
    resources: [perconaxtradbclusters]
    verbs: [get, list]
  - apiGroups: ["rabbitmq.com"]
    resources: [rabbitmqclusters]
    verbs: [get, list]
  - apiGroups: ["rbac.authorization.k8s.io"]
    resources: [clusterrolebindings, clusterroles, rolebindings, roles]
    verbs: [get, list]
  - apiGroups: ["redis.redis.opstreelabs.in"]
    resources: [redis, redisclusters, redisreplications, redissentinels]
    verbs: [get, list]
  - apiGroups: ["route.openshift.io"]
    resources: [routes]
    verbs: [get, list]
  - apiGroups: ["sailoperator.io"]
    resources: [istios]
    verbs: [get, list]
  - apiGroups: ["scheduling.k8s.io"]
    resources: [priorityclasses]
    verbs: [get, list]
  - apiGroups: ["security.istio.io"]
    resources: [authorizationpolicies, peerauthentications, requestauthentications]
    verbs: [get, list]
  - apiGroups: ["serving.knative.dev"]
    resources: [services]
    verbs: [get, list]
  - apiGroups: ["storage.k8s.io"]
    resources: [csinodes, storageclasses]
    verbs: [get, list]
  - apiGroups: ["tempo.grafana.com"]
    resources: [tempostacks]
    verbs: [get, list]
  - apiGroups: ["traefik.io"]
    resources: [ingressroutes, middlewares, serverstransports]
    verbs: [get, list]
  - apiGroups: ["tyk.tyk.io"]
    resources: [apidefinitions]
    verbs: [get, list]
  - apiGroups: ["velero.io"]
    resources: [schedules]
    verbs: [get, list]
  - apiGroups: [""]  # for `evenkeel prove --during`
    resources: [nodes, pods]
    verbs: [watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: evenkeel-auditor-evidence}
rules:
  - apiGroups: [""]
    resources: [secrets]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: evenkeel-auditor-evidence, namespace: kube-system}
rules:
  - apiGroups: [""]
    resources: [pods/exec, pods/portforward]
    verbs: [create, get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: evenkeel-auditor}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: evenkeel-auditor}
subjects:
  - {kind: ServiceAccount, name: evenkeel-auditor, namespace: evenkeel-audit}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: evenkeel-auditor-evidence}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: evenkeel-auditor-evidence}
subjects:
  - {kind: ServiceAccount, name: evenkeel-auditor, namespace: evenkeel-audit}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: evenkeel-auditor-evidence, namespace: kube-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: evenkeel-auditor-evidence}
subjects:
  - {kind: ServiceAccount, name: evenkeel-auditor, namespace: evenkeel-audit}
