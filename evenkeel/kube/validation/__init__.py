"""Finds what the API server would reject in a manifest of a built-in kind, without a cluster.

The reader of manifests passes each document to `manifest.validate`, and stores the returned `FieldError`s with the
object. `validate` applies the OpenAPI schema in schema.json, the rules for single fields in `fields`, and the rules
that relate several fields in `pod_rules` and `object_rules`.

Read `manifest.py` first.
"""
