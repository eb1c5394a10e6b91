"""The systems of the reference architecture: each is one module and its manifest, and is found by itself."""
