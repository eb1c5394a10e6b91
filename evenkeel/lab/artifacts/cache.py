"""The part of the cache that `dockersave` imports. Its source is in the key of the images, so an edit rebuilds them."""

from evenkeel.kube.artifacts.cache import sha256_of

__all__ = ["sha256_of"]
