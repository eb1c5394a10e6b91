"""The filters and scores of kube-scheduler's default profile, one module per plugin."""
