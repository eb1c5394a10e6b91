"""The clients of an application: which requests they send, and the pods that send them from inside the cluster."""
