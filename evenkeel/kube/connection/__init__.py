"""What a kubeconfig context means on the wire: address, TLS, proxy, credentials and impersonation."""
