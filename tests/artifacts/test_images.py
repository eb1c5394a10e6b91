"""Images that are assembled from files are loadable, reproducible and laid out like the released ones."""

from __future__ import annotations

import hashlib
import io
import json
import tarfile
import tempfile
from pathlib import Path

import pytest

from evenkeel.artifacts.products import PRODUCTS
from evenkeel.artifacts.tools import ArtifactError
from evenkeel.kube.clusters.versions import IMAGES
from evenkeel.lab.artifacts import images
from evenkeel.lab.artifacts.dockersave import File, Recipe, save, write_layer
from evenkeel.lab.artifacts.images import parse_ldd
from tests.kube.clusters.test_lab_spec import fake_artifacts


def recipe(program: Path) -> Recipe:
    return Recipe(
        reference="registry.k8s.io/sample:v1",
        files={
            "/usr/local/bin/sample": File(source=program, capability="cap_net_bind_service"),
            "/etc/passwd": File(text="root:x:0:0::/:/\n", mode=0o644),
        },
        links={"/sample-2": "usr/local/bin/sample"},
        directories={"/tmp": 0o1777},
        entrypoint=("/usr/local/bin/sample",),
        env={"PATH": "/usr/local/bin"},
        user="65532",
    )


def assemble(image_recipe: Recipe) -> tuple[bytes, str]:
    with tempfile.TemporaryDirectory() as folder:
        image = save(image_recipe, Path(folder) / "image.tar")
        return (Path(folder) / "image.tar").read_bytes(), image


@pytest.fixture
def program(tmp_path: Path) -> Path:
    path = tmp_path / "sample"
    path.write_bytes(b"\x7fELF" + bytes(100_000))
    return path


def test_archive_has_the_docker_save_format(program: Path) -> None:
    raw, image = assemble(recipe(program))
    with tarfile.open(fileobj=io.BytesIO(raw)) as tar:
        contents = {m.name: tar.extractfile(m).read() for m in tar.getmembers()}  # type: ignore[union-attr]
    (entry,) = json.loads(contents["manifest.json"])
    assert entry["RepoTags"] == ["registry.k8s.io/sample:v1"]
    config = contents[entry["Config"]]
    assert image == f"sha256:{hashlib.sha256(config).hexdigest()}"
    (layer,) = entry["Layers"]
    image_config = json.loads(config)
    assert image_config["rootfs"]["diff_ids"] == [f"sha256:{hashlib.sha256(contents[layer]).hexdigest()}"]
    assert image_config["config"]["User"] == "65532"
    assert image_config["config"]["Env"] == ["PATH=/usr/local/bin"]


def test_layer_lists_parents_first_and_keeps_file_attributes(program: Path) -> None:
    layer = io.BytesIO()
    write_layer(recipe(program), layer)
    layer.seek(0)
    with tarfile.open(fileobj=layer) as tar:
        members = {m.name: m for m in tar.getmembers()}
    order = list(members)
    assert (
        order.index("usr")
        < order.index("usr/local")
        < order.index("usr/local/bin")
        < order.index("usr/local/bin/sample")
    )
    assert members["tmp"].mode == 0o1777
    assert members["sample-2"].linkname == "usr/local/bin/sample"
    assert members["usr/local/bin/sample"].mode == 0o755
    capability = members["usr/local/bin/sample"].pax_headers["SCHILY.xattr.security.capability"]
    assert capability.encode("latin-1") == bytes.fromhex("0100000200040000000000000000000000000000")
    assert {m.mtime for m in members.values()} == {0}
    assert {(m.uid, m.gid) for m in members.values()} == {(0, 0)}


def test_equal_contents_make_equal_images(program: Path, tmp_path: Path) -> None:
    copy = tmp_path / "later"
    copy.write_bytes(program.read_bytes())
    assert assemble(recipe(program)) == assemble(recipe(copy))


def test_different_contents_make_a_different_image(program: Path) -> None:
    _, before = assemble(recipe(program))
    program.write_bytes(b"\x7fELF" + bytes(100_001))
    assert assemble(recipe(program))[1] != before


@pytest.fixture
def recipes(monkeypatch: pytest.MonkeyPatch) -> dict[str, Recipe]:
    monkeypatch.setattr(images, "shared_libraries", lambda _supply, *_programs: {})
    by_reference = {r.reference: r for r in images.recipes(fake_artifacts(Path("/b")))}
    return {short: by_reference[reference] for short, reference in IMAGES.items()}


def test_every_image_has_a_recipe_and_every_container_binary_is_in_an_image(recipes: dict[str, Recipe]) -> None:
    assert recipes.keys() == IMAGES.keys()
    included = {
        f.source.name for r in recipes.values() for f in r.files.values() if f.source and f.source.parent == Path("/b")
    }
    assert included == {b.name for p in PRODUCTS for b in p.binaries} - {"kubelet", "kubeadm", "kubectl"}


@pytest.mark.parametrize("name", ["kube-apiserver", "kube-controller-manager", "kube-scheduler", "kube-proxy", "etcd"])
def test_binaries_that_kubeadm_starts_are_on_path(recipes: dict[str, Recipe], name: str) -> None:
    assert f"/usr/local/bin/{name}" in recipes[name].files
    assert "/usr/local/bin" in recipes[name].env["PATH"].split(":")


def test_etcd_image_has_etcdctl_and_etcdutl(recipes: dict[str, Recipe]) -> None:
    assert {"/usr/local/bin/etcdctl", "/usr/local/bin/etcdutl"} <= recipes["etcd"].files.keys()


def test_coredns_binds_its_port_without_root(recipes: dict[str, Recipe]) -> None:
    assert recipes["coredns"].user == "65532:65532"
    assert recipes["coredns"].files["/coredns"].capability == "cap_net_bind_service"


def test_kube_proxy_image_has_nft_and_conntrack(recipes: dict[str, Recipe]) -> None:
    assert {"/usr/sbin/nft", "/usr/sbin/conntrack"} <= recipes["kube-proxy"].files.keys()


def test_kube_proxy_image_has_etc_protocols(recipes: dict[str, Recipe]) -> None:
    text = recipes["kube-proxy"].files["/etc/protocols"].text
    assert text is not None
    assert {"tcp 6 TCP", "udp 17 UDP", "sctp 132 SCTP"} <= set(text.splitlines())


LDD = """\
\tlinux-vdso.so.1 (0x00007f)
\tlibnftables.so.1 => /cache/usr/lib/x86_64-linux-gnu/libnftables.so.1 (0x00007f)
\tlibc.so.6 => /lib/x86_64-linux-gnu/libc.so.6 (0x00007f)
\t/lib64/ld-linux-x86-64.so.2 (0x00007f)
"""


def test_the_libraries_and_the_loader_are_read_from_ldd() -> None:
    libraries, loader = parse_ldd(LDD)
    assert libraries == {
        "libnftables.so.1": Path("/cache/usr/lib/x86_64-linux-gnu/libnftables.so.1"),
        "libc.so.6": Path("/lib/x86_64-linux-gnu/libc.so.6"),
    }
    assert loader == Path("/lib64/ld-linux-x86-64.so.2")


def test_a_missing_library_is_an_error_not_a_smaller_image() -> None:
    with pytest.raises(ArtifactError, match="libnftables"):
        parse_ldd(LDD.replace("=> /cache/usr/lib/x86_64-linux-gnu/libnftables.so.1 (0x00007f)", "=> not found"))
