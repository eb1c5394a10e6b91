"""Chooses the requests that probe an application, and runs the probe pods that send them from inside the cluster.

`user_probes.py` turns the policy's `probes` into prober targets, and `routes.py` derives default targets from the
application's Services. `placements.py` chooses a node for each probe pod, `pod_manifest.py` builds a manifest that the
cluster admits, and `probe_pods.py` creates and removes the pods. `client.py` reads the samples from a pod's log.

Read `service_requests.py` first, because it puts these steps together. `supervision.py` is its counterpart for
`--probe-pods`, where nodes are drained and replaced while the pods run.
"""
