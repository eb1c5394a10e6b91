"""etcd's backups, encryption and timeouts."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import ControlPlane, Expect, Profile, Snapshot, control
from evenkeel.kube.objects.base import Object
from evenkeel.kube.objects.operations import VeleroSchedule
from evenkeel.kube.objects.workload import CronJob
from evenkeel.kube.snapshot.views.control_plane import API_SERVER, ETCD, flag_values, flags


@control(
    "SYS-15",
    "etcd has a recent backup",
    severity="medium",
    live=True,
    reason="After a permanent loss of quorum only a backup brings the cluster back. Replicas don't help: they copy "
    "mistakes too.",
    remedy="Run `etcdctl snapshot save` on a schedule to storage outside the cluster, and practise restoring one. If "
    "something outside the cluster makes the backups, describe it in the policy's statements under SYS-15.",
    source="etcd: Disaster recovery",
)
def test_recent_backup(control_plane: ControlPlane, snapshot: Snapshot, profile: Profile, expect: Expect) -> None:
    """An etcd backup CronJob (its command or image mentions etcd, and a snapshot, save or backup) or a Velero Schedule
    must have succeeded within the policy's `etcd.max_backup_age_h`. A Velero Schedule shows only when its last backup
    started, so the result is unknown if that was recent. It is also unknown without either kind of backup. In both
    cases, a statement in the policy makes the control pass. The control is not applicable if a provider runs etcd.
    """
    control_plane.nodes  # noqa: B018 - ends the control as not applicable for a managed control plane
    backups: list[tuple[Object, str, str | None]] = [
        (job, "status.lastSuccessfulTime", job.status.last_successful_time)
        for job in snapshot.list_objects(CronJob)
        if _is_etcd_backup(job)
    ]
    backups += [
        (schedule, "status.lastBackup", schedule.status.get("lastBackup"))
        for schedule in snapshot.list_objects(VeleroSchedule)
    ]
    for subject, path, value in backups:
        age_s = snapshot.age_s(value)
        max_age_h = profile.etcd.max_backup_age_h
        recent = age_s is not None and age_s <= max_age_h * 3600
        if recent and isinstance(subject, VeleroSchedule):
            doubt = "has started a backup, but does not show whether it succeeded; check with `velero backup get`"
            expect.attested(subject, profile.statements.get("SYS-15"), doubt)
            continue
        message = f"no successful backup within {max_age_h:g} h; last success: {value or 'none'}"
        expect(subject, recent, message, path=path, value=value)
    if not backups:
        missing = "found no CronJob that saves etcd and no Velero Schedule; backups made elsewhere can't be seen"
        expect.attested("etcd", profile.statements.get("SYS-15"), missing)


def _is_etcd_backup(job: CronJob) -> bool:
    spec = job.spec.job_template.spec.template.spec
    words = [job.name]
    for container in (*(spec.containers or ()), *(spec.init_containers or ())):
        words += [container.image, *(container.command or ()), *(container.args or ())]
    text = " ".join(words).lower()
    return "etcd" in text and any(word in text for word in ("snapshot", "backup", "save"))


@control(
    "SYS-16",
    "etcd accepts only clients with a certificate, and its election timeout fits its heartbeat",
    severity="medium",
    live=True,
    reason="Anyone who can write to etcd controls the cluster. An election timeout close to the heartbeat causes "
    "needless elections.",
    remedy="Set --client-cert-auth and --peer-client-cert-auth with their CA files, listen on https only, and keep "
    "--election-timeout at least five times --heartbeat-interval.",
    source="etcd: Transport security model; etcd: Tuning",
)
def test_etcd_requires_tls_and_has_safe_timeouts(control_plane: ControlPlane, expect: Expect) -> None:
    """The command line of each etcd pod must enable client and peer certificate authentication, and every client and
    peer URL that it listens on must use https. The election timeout (1000 ms by default) must be at least 5 heartbeat
    intervals (100 ms by default). The result is unknown if etcd runs outside the cluster or is configured with
    --config-file.
    """
    pods = control_plane.pods(ETCD)
    if not pods:
        expect.unknown("found no etcd pod: etcd runs outside the cluster")
    for pod in pods:
        pod_flags = flags(pod)
        if "config-file" in pod_flags:
            expect.uncertain(pod, "its settings are in a file on its node (--config-file), which can't be read")
            continue
        for flag in ("client-cert-auth", "peer-client-cert-auth"):
            value = pod_flags.get(flag, "false")
            expect(pod, value == "true", f"--{flag} is {value}, wanted true", path=f"--{flag}", value=value)
        for flag in ("listen-client-urls", "listen-peer-urls"):
            plaintext_urls = [url for url in flag_values(pod, flag) if url.startswith("http://")]
            expect(
                pod,
                not plaintext_urls,
                f"listens without TLS on {', '.join(plaintext_urls)}",
                path=f"--{flag}",
                value=plaintext_urls,
            )
        heartbeat = int(pod_flags.get("heartbeat-interval", 100))
        election = int(pod_flags.get("election-timeout", 1000))
        message = f"the election timeout of {election} ms is less than 5 heartbeats of {heartbeat} ms"
        expect(pod, election >= 5 * heartbeat, message, path="--election-timeout", value=election)


@control(
    "SYS-36",
    "Each separate etcd cluster for a resource has a quorum and can be checked",
    severity="low",
    advice=True,
    live=True,
    reason="A separate etcd for some resources, such as events, needs a quorum of its own: with one member, one "
    "failure loses the data.",
    remedy="Run three or five members in each etcd cluster, as pods labelled component=etcd; or describe in the "
    "profile's statements under SYS-36 how it is made redundant.",
)
def test_etcd_overrides_have_a_quorum(control_plane: ControlPlane, profile: Profile, expect: Expect) -> None:
    """This control applies only if an API server has --etcd-servers-overrides. Each override must list an odd number of
    servers, at least three. Each server must be the advertised address of an etcd pod in the cluster, so that the other
    controls can check it. Otherwise the result is unknown, unless the policy states how it is made redundant.
    """
    advertised = {url for pod in control_plane.pods(ETCD) for url in flag_values(pod, "advertise-client-urls")}
    for pod in control_plane.pods(API_SERVER):
        for override in flag_values(pod, "etcd-servers-overrides"):
            resource, _, servers = override.partition("#")
            urls = [url for url in servers.split(";") if url]
            enough = len(urls) >= thresholds.MIN_ETCD_MEMBERS and len(urls) % 2 == 1
            requirement = f"wanted an odd number of at least {thresholds.MIN_ETCD_MEMBERS}"
            message = f"resource {resource} is stored on {len(urls)} etcd server(s), {requirement}"
            expect(pod, enough, message, path="--etcd-servers-overrides", value=override)
            if external_urls := [url for url in urls if url not in advertised]:
                reason = f"{resource} is stored in {', '.join(external_urls)}, which can't be queried"
                expect.attested(f"etcd of {resource}", profile.statements.get("SYS-36"), reason)
