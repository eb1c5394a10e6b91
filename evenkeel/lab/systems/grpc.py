"""A gRPC server, and a client that keeps its connections to the server's Service open."""

from __future__ import annotations

from evenkeel.base.installation import content
from evenkeel.lab.artifacts.extras import packages
from evenkeel.lab.systems.system import Component

SOURCE_DIR = content.folder("fixtures") / "applications" / "grpc"
POLICY = SOURCE_DIR / "policy.yaml"
IMAGE = packages.image(
    "localhost/grpc:1", ["python3", "python3-grpcio"], user=("grpc", 1000), prepare=packages.compile_python
).with_programs([SOURCE_DIR / "greeter.py", SOURCE_DIR.parent / "web.py"])

SYSTEM = Component(name="grpc", title="gRPC server and client", purpose="application", images=(IMAGE,))
