"""Finds what the API server would reject in a manifest of a built-in kind, without a cluster.

`manifest.validate` is the entry point. It applies the OpenAPI schema in schema.json, the rules for single fields in
`fields`, and the rules that relate several fields in `pod_rules` and `object_rules`.
"""
