"""Kustomize reads only the first document of a UTF-16 file, so an audit of such a file does not pass."""

import pytest

from tests.sources.conftest import renderers  # noqa: F401
from tests.sources.test_gating import ROBUST, audit

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]

SETTINGS = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: NAME, namespace: shop}\n"


@pytest.mark.parametrize(
    ("encoding", "names", "code"), [("utf-8-sig", "ab", 0), ("utf-16", "a", 0), ("utf-16", "ab", 5)]
)
def test_documents_that_kustomize_would_drop_are_a_gap(tmp_path, encoding, names, code):
    text = "---\n".join(SETTINGS.replace("NAME", name) for name in names)
    (tmp_path / "repo").mkdir()
    (tmp_path / "repo/more.yaml").write_text(text, encoding=encoding, newline="\r\n")
    result = audit(tmp_path, {"web.yaml": ROBUST, "kustomization.yaml": "resources: [web.yaml, more.yaml]"})
    assert (result.exit_code, "UTF-16" in result.output) == (code, bool(code))
