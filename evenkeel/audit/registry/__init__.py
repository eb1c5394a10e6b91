"""Asks container registries whether they still have an image.

`client.check_images` takes image references and returns an `ImageAnswer` for each: available, gone or unknown.
`references` parses each reference, and `docker_config` supplies the user's credentials if the registry requires a
login. Read `client.py` first.
"""
