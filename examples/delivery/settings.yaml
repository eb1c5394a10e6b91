# The same settings in every cluster that Argo CD knows, from the Git server of orders.yaml. In the lab
# `evenkeel lab add etcd argocd second-cluster` brings a second one.
#
# A cluster that can't be reached keeps no other from getting its settings.
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: settings, namespace: argocd}
spec:
  goTemplate: true
  goTemplateOptions: [missingkey=error]
  generators: [{clusters: {}}]
  template:
    metadata: {name: "settings-{{.name}}"}
    spec:
      project: default
      source: {repoURL: git://git.argocd/orders, targetRevision: v1, path: settings}
      destination: {server: "{{.server}}", namespace: orders}
      syncPolicy:
        automated: {prune: true, selfHeal: true}
        retry: {limit: -1, backoff: {duration: 5s, factor: 2, maxDuration: 1m}} # by default, it gives up after five
        syncOptions: [CreateNamespace=true]
