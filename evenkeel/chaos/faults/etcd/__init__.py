"""Faults that kill, remove, fill or restore the members of etcd, and the code that queries etcd."""
