"""Renders the objects that GitOps controllers, such as Flux and Argo CD, would install.

A module defines `INSTALLERS`, a dictionary from an API group and kind to an installer function, and
`sources/reconcile.py` finds these automatically. An installer takes one resource, such as a HelmRelease, and returns
the objects that its controller would create. If those include further GitOps resources, `reconcile` renders them in
turn.

Read `installer.py` first for the interface, and then `k3s.py` for a short example.
"""
