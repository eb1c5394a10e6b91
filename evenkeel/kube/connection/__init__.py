"""Turns a kubeconfig context into a connection: address, TLS, proxy, credentials and impersonation."""
