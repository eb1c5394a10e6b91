"""Fault windows as annotations in Grafana: its dashboards then shade what was done on purpose.

The token of a service account that may write annotations comes from the profile or $GRAFANA_TOKEN. A Grafana
that does not answer costs a warning, never a verdict. Source: Grafana HTTP API, Annotations, POST /api/annotations.
"""

from __future__ import annotations

from typing import Any

from evenkeel.chaos.result import NOT_APPLICABLE, PASS, Check, Result, unix
from evenkeel.kube.access import Access, ClusterError
from evenkeel.kube.client import connect
from evenkeel.profile.fields import MonitoringServer
from evenkeel.prometheus.watchers import GRAFANA_TOKEN

TIMEOUT_S = 3.0
NAME = "grafana-annotation"


def annotate(config: MonitoringServer, result: Result, cluster: Access | None = None) -> Check | None:
    """Push the window of a result's fault; what came of it, or None when there was none to push."""
    if result.injected is None:
        return None
    refused = _post(config, cluster, window(result))
    verdict = NOT_APPLICABLE if refused else PASS
    said = f"not written: {refused}" if refused else "the fault's window is in Grafana"
    return Check(name=NAME, verdict=verdict, message=said, judged=False)


def window(result: Result) -> dict[str, object]:
    """From the injection until everything was healthy again (else healed, else the end), in milliseconds."""
    assert result.injected is not None
    end = result.healthy or result.healed or result.finished or result.injected
    return {
        "time": round(unix(result.injected) * 1000),
        "timeEnd": round(unix(end) * 1000),
        "tags": ["evenkeel", *filter(None, (result.fault, result.name, result.verdict))],
        "text": f"{result.fault} {result.title}: {result.target} ({result.verdict})",
    }


def _post(config: MonitoringServer, cluster: Access | None, body: dict[str, Any]) -> str:
    """Post an annotation. Return why that failed, or an empty string."""
    from requests import HTTPError, RequestException  # slow to import

    from evenkeel.prometheus import transport

    try:
        address, session = transport.open_session(config, GRAFANA_TOKEN, None if cluster is None else connect(cluster))
        with session:
            session.post(f"{address}/api/annotations", json=body, timeout=TIMEOUT_S)
    except (transport.ConfigError, ClusterError) as error:
        return str(error)
    except HTTPError as error:
        denied = error.response is not None and error.response.status_code in (401, 403)
        hint = f"; ${GRAFANA_TOKEN} or the profile's grafana section needs credentials that may write annotations"
        return f"{address} says {error}{hint if denied else ''}"
    except RequestException as error:
        return f"no answer from {address}: {transport.describe(error, 'grafana')}"
    return ""
