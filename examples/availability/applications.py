"""Clients of the applications. Each method raises an exception if its request fails, and none retries a write."""

import json
import time
from base64 import b64decode, b64encode
from contextlib import suppress

import kr8s
import redis
import requests
from kr8s.objects import ConfigMap, Deployment, Job, Secret, StatefulSet
from redis.backoff import NoBackoff
from redis.retry import Retry

TIMEOUT_S = 2


class Database:
    """etcd, through its JSON API."""

    def __init__(self, release):
        self.release = release
        self.app = f"statefulset/{release.namespace}/db"
        self.members = {f"db-{ordinal}" for ordinal in range(release.get(StatefulSet, "db").replicas)}
        self._addresses = {member: release.address(f"{member}-clients") for member in self.members}

    def call(self, member, method, **fields):
        body = {name: b64encode(value.encode()).decode() for name, value in fields.items()}
        response = requests.post(f"http://{self._addresses[member]}/v3/{method}", json=body, timeout=TIMEOUT_S)
        response.raise_for_status()
        return response.json()

    def leader(self):
        """Return the member that leads in the latest term."""
        statuses = self._ask_all("maintenance/status")
        leaders = [name for name, status in statuses.items() if status.get("leader") == status["header"]["member_id"]]
        if not leaders:
            raise LookupError(f"no leader among {sorted(statuses)}")
        return max(leaders, key=lambda name: int(statuses[name]["raftTerm"]))

    def in_sync(self):
        """Return the members that answer a linearizable read, for which they must have caught up with the leader."""
        return set(self._ask_all("kv/range", key="any"))

    def quotas_mib(self):
        return [int(status["dbSizeQuota"]) // 2**20 for status in self._ask_all("maintenance/status").values()]

    def zone_of(self, member):
        return self.release.node_of(member).labels["topology.kubernetes.io/zone"]

    def etcdctl(self, member, *arguments):
        """Run a client inside a member's pod."""
        return self.release.exec(member, "etcdctl", f"--command-timeout={TIMEOUT_S}s", *arguments)

    def table(self, name):
        return Table(self, name)

    def _ask_all(self, method, **fields):
        answers = {}
        for member in sorted(self.members):
            with suppress(requests.RequestException):
                answers[member] = self.call(member, method, **fields)
        return answers


class Table:
    """Numbers under one prefix. The client begins at the leader, and turns to the next member after an error."""

    def __init__(self, db, name):
        self._db = db
        self._name = name
        self._member = db.leader()

    def insert(self, number):
        self._call("kv/put", key=f"{self._name}/{number}", value=str(number))

    def numbers(self):
        answer = self._call("kv/range", key=f"{self._name}/", range_end=f"{self._name}/~")
        return [int(b64decode(entry["value"])) for entry in answer.get("kvs", [])]

    def _call(self, method, **fields):
        try:
            return self._db.call(self._member, method, **fields)
        except requests.RequestException:
            members = sorted(self._db.members)
            self._member = members[members.index(self._member) - 1]
            raise


class Cache:
    """Redis with one replica, and a worker that takes its jobs from there."""

    def __init__(self, release):
        self.release = release
        self.primary = f"statefulset/{release.namespace}/primary"
        self.worker = f"{release.namespace}/worker"
        self._password = b64decode(release.get(Secret, "redis").data["REDISCLI_AUTH"]).decode()
        self._addresses = {service: release.address(service) for service in ("writes", "reads")}

    def write(self):
        return self._command("SET", "price", 7)

    def read(self):
        return int(self._command("GET", "price", service="reads"))

    def admits(self, user):
        """Count a request, and return whether it is among the user's first three."""
        return self._command("INCRBY", f"requests/{user}", 1) <= 3

    def submit(self, job):
        self._command("RPUSH", "queued", job)

    def attempts(self, job):
        return int(self._command("HGET", "attempts", job) or 0)

    def is_done(self, job):
        return self._command("LPOS", "done", job) is not None

    def cli(self, *command):
        return json.loads(self.release.exec("primary-0", "redis-cli", "-e", "--json", *command))

    def _command(self, *command, service="writes"):
        host, port = self._addresses[service].rsplit(":", 1)
        options = {"socket_timeout": TIMEOUT_S, "retry": Retry(NoBackoff(), retries=0)}
        with redis.Redis(host, int(port), password=self._password, **options) as connection:
            return connection.execute_command(*command)


class Web:
    """An HTTP server that answers every request with its version."""

    def __init__(self, release):
        self.release = release
        self.app = f"{release.namespace}/web"
        self.url = f"http://{release.address('web')}"

    def version(self):
        response = requests.get(self.url, timeout=TIMEOUT_S)
        response.raise_for_status()
        return response.text

    def ready_replicas(self):
        return self.release.get(Deployment, "web").status.get("readyReplicas", 0)

    def start_job(self):
        """Start a Job that ends at once, and return its name."""
        image = self.release.get(Deployment, "web").spec.template.spec.containers[0].image
        pod = {"restartPolicy": "Never", "containers": [{"name": "job", "image": image, "args": ["help"]}]}
        metadata = {"generateName": "job-", "namespace": self.release.namespace}
        job = Job({"metadata": metadata, "spec": {"template": {"spec": pod}}}, api=self.release.api)
        job.create()
        return job.name

    def has_completed(self, job):
        return self.release.get(Job, job).status.get("succeeded") == 1


class Settings:
    """A ConfigMap that can only be changed with the consent of an admission webhook."""

    def __init__(self, release):
        self.webhook = f"{release.namespace}/webhook"
        self._object = release.get(ConfigMap, "settings")

    def edit(self):
        self._object.patch({"data": {"edited": str(time.time())}})

    def are_validated(self):
        """Return whether the webhook rejects the one value that it forbids."""
        try:
            self._object.patch({"data": {"webhook-e2e-test": "webhook-disallow"}})
        except kr8s.ServerError as error:
            return "denied the request" in str(error)
        self._object.patch({"data": None})
        return False
