"""A container registry on loopback that serves one image, for tests of image pulls."""

from __future__ import annotations

import hashlib
import io
import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from evenkeel.lab.artifacts.dockersave import Recipe, write_layer

MANIFEST = "application/vnd.oci.image.manifest.v1+json"
INDEX = "application/vnd.oci.image.index.v1+json"


def _digest(raw: bytes) -> str:
    return f"sha256:{hashlib.sha256(raw).hexdigest()}"


def _blobs(recipe: Recipe, arch: str) -> tuple[dict[str, tuple[str, bytes]], str, str]:
    """Return all blobs as {digest: (media type, content)}, the digest of the index and that of the config."""
    layer = io.BytesIO()
    diff = f"sha256:{write_layer(recipe, layer)}"
    config = json.dumps(
        {"architecture": arch, "os": "linux", "config": {}, "rootfs": {"type": "layers", "diff_ids": [diff]}}
    ).encode()

    def descriptor(media_type: str, raw: bytes) -> dict[str, object]:
        return {"mediaType": media_type, "digest": _digest(raw), "size": len(raw)}

    manifest = json.dumps(
        {
            "schemaVersion": 2,
            "mediaType": MANIFEST,
            "config": descriptor("application/vnd.oci.image.config.v1+json", config),
            "layers": [descriptor("application/vnd.oci.image.layer.v1.tar", layer.getvalue())],
        }
    ).encode()
    other_platform = {"mediaType": MANIFEST, "digest": f"sha256:{'0' * 64}", "size": 1}
    index = json.dumps(
        {
            "schemaVersion": 2,
            "mediaType": INDEX,
            "manifests": [
                {**other_platform, "platform": {"os": "linux", "architecture": "s390x"}},
                {**descriptor(MANIFEST, manifest), "platform": {"os": "linux", "architecture": arch}},
            ],
        }
    ).encode()
    untyped_blobs = [("application/octet-stream", config), ("application/octet-stream", layer.getvalue())]
    served = [*untyped_blobs, (MANIFEST, manifest), (INDEX, index)]
    return {_digest(raw): (media_type, raw) for media_type, raw in served}, _digest(index), _digest(config)


@contextmanager
def serving(recipe: Recipe, arch: str) -> Iterator[tuple[str, str]]:
    """Serve the image under every name. Yield `host:port` and the image id, which is the digest of its config."""
    blobs, index, config = _blobs(recipe, arch)

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            reference = self.path.rsplit("/", 1)[-1]
            blob = blobs.get(reference if reference.startswith("sha256:") else index)
            if "missing" in self.path or blob is None:
                self.send_error(404)
                return
            media_type, raw = blob
            self.send_response(200)
            self.send_header("Content-Type", media_type)
            self.send_header("Content-Length", str(len(raw)))
            self.send_header("Docker-Content-Digest", _digest(raw))
            self.end_headers()
            if self.command == "GET":
                self.wfile.write(raw)

        def do_HEAD(self) -> None:
            self.do_GET()

        def log_message(self, *_: object) -> None:
            return

    server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
    thread = threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.01})
    thread.start()
    try:
        yield f"127.0.0.1:{server.server_address[1]}", config
    finally:
        server.shutdown()
        server.server_close()
        thread.join()
