"""SeaweedFS, an S3-compatible object store. Object names are stored in etcd, and their content on two members.

The faults for systems with a leader do not target it: they write so often that it would need both CPUs of a small
machine.
"""

from __future__ import annotations

from evenkeel.artifacts.conda import Package
from evenkeel.kube.clusters.systems import SystemAccess
from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import System

PACKAGE = Package(
    name="seaweedfs", version="4.18", sha256="9267bfd6eaa3b3c0fd8278f28cca98b8f63c8593b1ab02b309aad26043445288"
)
BUCKET = "reference"
_FILER_PORT = 30120  # the node port of the filer


def _create_bucket(access: SystemAccess) -> None:
    try:
        access.http(_FILER_PORT, f"buckets/{BUCKET}/", "POST")
    except RestError as error:
        if error.status != 409:  # the bucket exists already, because etcd keeps it from an earlier deployment
            raise


SYSTEM = System(
    name="seaweedfs",
    title="SeaweedFS ×3",
    depends_on=("etcd",),
    purpose="object store",
    images=(program.from_conda(f"docker.io/chrislusf/seaweedfs:{PACKAGE.version}", PACKAGE, "weed"),),
    node_port=30119,
    url=f"s3+http://reference:{{password}}@{{address}}/{BUCKET}",
    secrets=("password",),
    post_deploy=_create_bucket,
)
