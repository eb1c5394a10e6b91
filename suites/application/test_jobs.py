"""Jobs: they have a deadline, are retried, and don't pile up."""

from __future__ import annotations

from evenkeel.audit import thresholds
from evenkeel.audit.fixtures import Expect, Workloads, control
from evenkeel.kube.objects.workload import CronJob, Job

CRONJOB_SYNC_PERIOD_S = 10  # the controller may miss a starting deadline that is shorter than this


@control(
    "APP-32",
    "Jobs have a deadline, are retried when a pod is lost, and don't overlap",
    severity="low",
    advice=True,
    reason="A job that hangs keeps its resources forever, and every further run adds more. A job without retries fails "
    "when its node is drained.",
    remedy="Set activeDeadlineSeconds, a backoffLimit of at least 1, and concurrencyPolicy Forbid or Replace.",
    source="Kubernetes: Jobs; Kubernetes: CronJob",
)
def test_jobs_have_deadline_and_retries(workloads: Workloads, expect: Expect) -> None:
    """This control checks CronJobs and Jobs without an owner, unless they are suspended or finished. They must set
    activeDeadlineSeconds. Their backoffLimit (6 by default) must be between 1 and 10; 0 is accepted with a
    podFailurePolicy or a backoffLimitPerIndex. A CronJob's concurrencyPolicy must not be Allow. Its
    startingDeadlineSeconds, if set, must be at least 10 s, because the CronJob controller checks only that often. A
    shorter deadline is never only advice.
    """
    max_retries = thresholds.MAX_BACKOFF_LIMIT
    for workload in workloads.all():
        job = workload.object
        if isinstance(job, Job) and not job.finished:
            spec = job.spec
            spec_path = "spec"
            suspended = job.spec.suspend
        elif isinstance(job, CronJob):
            spec = job.spec.job_template.spec
            spec_path = "spec.jobTemplate.spec"
            suspended = job.spec.suspend
        else:
            continue
        if suspended:
            continue
        deadline = spec.active_deadline_seconds
        limit = spec.backoff_limit
        message = "has no activeDeadlineSeconds: a run that hangs never ends"
        expect(workload, deadline is not None, message, path=f"{spec_path}.activeDeadlineSeconds", value=deadline)
        has_failure_policy = spec.pod_failure_policy is not None or spec.backoff_limit_per_index is not None
        retries = 6 if limit is None else limit
        acceptable = (retries >= 1 or has_failure_policy) and retries <= max_retries
        message = f"a failed run is retried {retries} times (backoffLimit), wanted 1 to {max_retries}"
        expect(workload, acceptable, message, path=f"{spec_path}.backoffLimit", value=limit)
        if isinstance(job, CronJob):
            policy = job.spec.concurrency_policy
            starting_deadline_s = job.spec.starting_deadline_seconds
            message = "concurrencyPolicy is Allow: a run that takes too long overlaps with the next one"
            expect(workload, policy != "Allow", message, path="spec.concurrencyPolicy", value=policy)
            detail = (
                f"the CronJob controller checks only every {CRONJOB_SYNC_PERIOD_S} s, "
                f"and a run may start at most {starting_deadline_s} s late"
            )
            acceptable = starting_deadline_s is None or starting_deadline_s >= CRONJOB_SYNC_PERIOD_S
            path = "spec.startingDeadlineSeconds"
            message = f"runs may be skipped: {detail}"
            expect(workload, acceptable, message, path=path, value=starting_deadline_s, broken=True)
