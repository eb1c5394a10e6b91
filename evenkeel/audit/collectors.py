"""The collectors of all evidence that a control can ask a live snapshot for."""

from evenkeel.kube.snapshot import evidence as kubernetes
from evenkeel.prometheus import evidence as prometheus

COLLECTORS = {**kubernetes.COLLECTORS, "prometheus": prometheus.collect}
