# Argo CD in high availability: the project's own manifest, manifests/ha/install.yaml, is installed into this namespace.
apiVersion: v1
kind: Namespace
metadata: {name: argocd}
