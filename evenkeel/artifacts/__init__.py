"""Downloads or builds the pinned programs that rehearsals and the lab run, and stores them in a cache.

`products` lists the binaries. `binaries.collect` downloads the missing ones (`downloads`, `conda_kubernetes`) or builds
them with Go (`gotools`), and returns a directory in the cache that contains all of them. `renderers` finds or fetches
Helm and Kustomize. Nothing is installed on the system.

Read `binaries.py` first.
"""
