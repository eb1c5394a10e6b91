"""Decides whether images can still be pulled, using the responses of their registries and the status of pods."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from evenkeel.kube.objects.pod import Pod
from evenkeel.kube.snapshot.image_answers import Availability, ImageAnswer
from evenkeel.kube.snapshot.snapshot import Snapshot
from evenkeel.kube.snapshot.views.workloads import Workload

_NOT_FOUND = re.compile(r"code = NotFound|manifest unknown|manifest for \S+ not found|: not found")
"""How containerd, CRI-O and Docker report a tag or digest that the registry does not have."""


def known_images(snapshot: Snapshot) -> Mapping[str, ImageAnswer]:
    """Return whether each image can be pulled, as far as that is known, keyed by the image's reference.

    If a node did not find an image, that overrides the response that the registry gave to the user.
    """
    answers = dict(snapshot.image_answers or {})
    for pod in snapshot.list_objects(Pod) if snapshot.live and Pod not in snapshot.unreadable else ():
        for status in (*(pod.status.init_container_statuses or ()), *(pod.status.container_statuses or ())):
            waiting = status.state.waiting
            if waiting is None or waiting.reason not in ("ErrImagePull", "ImagePullBackOff"):
                continue
            if _NOT_FOUND.search(waiting.message):
                answer = ImageAnswer(Availability.GONE, f"the node of {pod.reference} did not find it")
                answers |= {
                    container.image: answer for _, container in pod.spec.all_containers if container.name == status.name
                }
    return answers


def image_answers(workload: Workload) -> Iterator[tuple[str, str, ImageAnswer]]:
    """Yield the field path, the image and the answer for each container whose image is pulled and known about."""
    answers = workload.snapshot.derive(known_images)
    for path, container in workload.spec.all_containers if answers else ():
        if container.image in answers and container.image_pull_policy != "Never":
            yield f"{workload.spec_path}.{path}.image", container.image, answers[container.image]


def image_problem(workload: Workload, availability: Availability) -> str:
    """Describe an image of the workload that has the given `availability`, or return an empty string.

    If the workload has Ready pods, only the images of those pods count. While a rollout to a missing image is stuck,
    the pods of the old revision are still replaced using their old image.
    """
    for _, image, answer in image_answers(workload):
        running = {container.image for pod in workload.ready_pods for _, container in pod.spec.all_containers}
        if answer.availability is availability and (not running or image in running):
            return answer.describe(image)
    return ""
