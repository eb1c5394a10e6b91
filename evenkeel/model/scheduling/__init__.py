"""A model of kube-scheduler: where a pod can run, where it would be placed, and which pods it would preempt."""
