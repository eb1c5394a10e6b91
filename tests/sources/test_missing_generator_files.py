"""A file of a secretGenerator that is not committed is a gap, and no mistake in the rest of its kustomization."""

from __future__ import annotations

from pathlib import Path

import pytest

from evenkeel.kube.validation.manifest import validate
from tests.sources.test_kustomize import build

pytestmark = [pytest.mark.integration, pytest.mark.usefixtures("renderers")]


@pytest.mark.parametrize("is_missing", [True, False])
def test_a_secret_lacks_a_key_of_its_type_only_if_all_its_files_were_read(tmp_path: Path, is_missing: bool) -> None:
    generator = {"name": "a", "type": "kubernetes.io/tls", "files": ["tls.crt"], "envs": ["key.env"]}
    files = {"prod/tls.crt": "a"} | ({} if is_missing else {"prod/key.env": "other=b"})
    rendered = build(tmp_path, {"secretGenerator": [generator]}, files)
    [secret] = (document for document in rendered.documents if document.kind == "Secret")
    assert bool(rendered.gaps) is is_missing
    assert bool(validate(secret.content)) is not is_missing
