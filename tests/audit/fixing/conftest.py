from tests.sources.conftest import renderers

__all__ = ["renderers"]
