"""The built-in cluster providers, which `--cluster NAME` selects.

Each module is named after its provider and defines a `PROVIDER`, which says how to open that kind of cluster.
`evenkeel.kube.clusters` discovers the modules and imports each one on first use. Read `kubeconfig.py` first, and see
`evenkeel.kube.clusters.provider` for the meaning of the fields.
"""
