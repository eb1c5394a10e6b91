"""Handles the environments that a policy declares. Only the declared sources are rendered, and nothing is guessed.

`declaration` reads the policy's `environments` into a `Declaration`. From that, `rendering` produces a snapshot for
each environment, `inputs` lists the files that an environment may read, and `installation` plans how to install an
environment on a kind cluster.

Read `declaration.py` first, and then `rendering.py`.
"""
