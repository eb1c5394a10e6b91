"""The shells that run scripts on nodes, one in each module."""
