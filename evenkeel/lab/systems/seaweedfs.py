"""SeaweedFS: an object store that speaks S3. Names of objects are in etcd, and their content is on two members.

It has no part in the faults for systems with a leader: they write so often that it needs both processors of a small
machine.
"""

from __future__ import annotations

from evenkeel.kube.rest import RestError
from evenkeel.lab.artifacts.conda import Package
from evenkeel.lab.artifacts.extras import program
from evenkeel.lab.systems.system import Place, System

PACKAGE = Package(
    name="seaweedfs", version="4.18", sha256="9267bfd6eaa3b3c0fd8278f28cca98b8f63c8593b1ab02b309aad26043445288"
)
BUCKET = "reference"
_NAMES = 30120  # node port of what keeps the names


def _make_bucket(place: Place) -> None:
    try:
        place.http(_NAMES, f"buckets/{BUCKET}/", "POST")
    except RestError as error:
        if error.status != 409:  # etcd still has the bucket of an earlier one
            raise


SYSTEM = System(
    name="seaweedfs",
    title="SeaweedFS ×3",
    needs=("etcd",),
    purpose="object store",
    images=(program.of_conda(f"docker.io/chrislusf/seaweedfs:{PACKAGE.version}", PACKAGE, "weed"),),
    node_port=30119,
    url=f"s3+http://reference:{{password}}@{{address}}/{BUCKET}",
    secrets=("password",),
    once_ready=_make_bucket,
)
