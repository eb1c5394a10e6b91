"""Re-exports `sha256_of` for `dockersave`.

The source code of `dockersave` is part of the images' cache key, so changing its import would rebuild the images.
"""

from evenkeel.artifacts.cache import sha256_of

__all__ = ["sha256_of"]
