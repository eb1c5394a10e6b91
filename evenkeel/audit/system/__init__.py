"""Helpers for the controls in `suites/system`, which check the control plane and the nodes.

The only module is `etcd.py`. It decodes the JSON output of etcdctl, and provides it to controls as the fixture `etcd`.
The other views that these controls use are in `evenkeel.kube.snapshot.views`.
"""
