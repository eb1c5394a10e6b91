"""Turns a kubeconfig context into a connection: address, TLS, proxy, credentials and impersonation.

`fields` parses the context's cluster and user. `login` chooses the source of the credentials, such as an exec plugin or
OIDC, and `proxy` chooses the proxy. `evenkeel.kube.client.Client` combines the results into an `Endpoint`, and sends
its requests through a `Pool` of connections to that endpoint.

Read `endpoint.py` first.
"""
