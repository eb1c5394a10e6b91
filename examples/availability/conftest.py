"""Fixtures that install a chart once for each module that needs it."""

from contextlib import ExitStack

import pytest

from evenkeel.testing import eventually

from .applications import Cache, Database, Settings, Web
from .release import Release

pytest_plugins = ["evenkeel.testing"]

BROKEN = {
    "two-members": {"etcd": {"replicas": 2}},
    "stuck-partition": {"etcd": {"partition": 1}},
    "reads-from-primary": {"redis": {"readFrom": "primary"}},
    "data-outside-volume": {"redis": {"directory": "/tmp"}},
    "no-persistence": {"redis": {"appendOnly": False}},
    "forgotten-jobs": {"redis": {"resumeJobs": False}},
    "recreate": {"web": {"strategy": "Recreate"}},
    "one-replica": {"web": {"replicas": 1}},
    "no-requests": {"web": {"requests": None}},
}


def pytest_addoption(parser):
    parser.addoption("--broken", choices=list(BROKEN), help="install a chart with this mistake")
    parser.addoption("--storage-class", help="the class of the volumes; default: the cluster's")
    parser.addoption("--node-port-host", help="a load balancer in front of the node ports; default: a node's address")
    parser.addoption("--node-port-offset", type=int, default=0, help="its port numbers minus those of the nodes")


@pytest.fixture(scope="module")
def install(chaos, pytestconfig):
    options = pytestconfig.option
    with ExitStack() as installed:

        def install(chart, **values):
            mistake = BROKEN.get(options.broken, {}).get(chart, {})
            release = Release(chart, chaos, options.node_port_host, options.node_port_offset)
            return installed.enter_context(release.installed(storageClass=options.storage_class, **values | mistake))

        yield install


@pytest.fixture(scope="module")
def db(install):
    db = Database(install("etcd"))
    eventually(lambda: db.in_sync() == db.members, within_s=30)
    return db


@pytest.fixture
def strict_budget(db):
    db.release.upgrade(maxUnavailable=0)
    yield
    db.release.upgrade(maxUnavailable=1)


@pytest.fixture
def table(db, request):
    """An empty table for one test, in a database whose members all respond."""
    eventually(lambda: db.in_sync() == db.members, within_s=30)
    return db.table(request.node.name)


@pytest.fixture(scope="module")
def cache(install):
    cache = Cache(install("redis"))
    eventually(lambda: cache.write() and cache.read(), within_s=60)
    return cache


@pytest.fixture(scope="module")
def web(install, request):
    """The web application. An indirect parameter changes its chart's values."""
    web = Web(install("web", **getattr(request, "param", {})))
    eventually(lambda: all(web.version() for _ in range(10)), within_s=30)  # through every node
    return web


@pytest.fixture(scope="module")
def settings(install):
    settings = Settings(install("webhook"))
    eventually(settings.are_validated, within_s=30)
    return settings
