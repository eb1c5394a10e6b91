"""Models kube-scheduler: where a pod can run, where it would be placed, and which pods it would preempt.

`pods.PodInfo` describes a pod, and `state.ClusterState` holds the nodes with the pods that are bound to them.
`scheduler.select_node` runs the filters and scores in `plugins` on these two, and returns the best node. If no node
fits, `preemption.find_preemption` looks for pods of lower priority to delete. Neither function changes the state.

Read `framework.py` first, and then `scheduler.py`.
"""
