"""Turns the causes of the failure matrix into verified changes of manifests, overlays and Helm values."""
