"""The built-in cluster providers. Each module is named as in `--cluster NAME`."""
