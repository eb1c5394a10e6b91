"""The systems of the reference architecture. Each is one module with a manifest, and is discovered automatically."""
