"""Chooses the requests that probe an application, and sends them from probe pods and from this machine.

`user_probes.py` and `default_requests.py` choose the requests. The client in `probes.py` sends them, and
`probe_pods.py` manages its pods.
"""
