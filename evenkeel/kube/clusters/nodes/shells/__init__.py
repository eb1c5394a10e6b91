"""The ways to run a script on a node as root: through a container engine, SSH or a privileged pod.

Each shell takes a node and a script, and returns the script's exit code and output. `nodes.access` selects the shell
for a cluster. Read `shell.py` first, which defines the `Shell` interface.
"""
