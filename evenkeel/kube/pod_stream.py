"""Streams to a pod through the API server, by the official client's own websockets: commands in its containers, as
`kubectl exec` runs them but with an end to the patience, and connections to its ports.

The client's methods for the same would load the models of all its objects: 1.5 s of an idle processor, 10 s of a busy
one.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from urllib3.exceptions import HTTPError

from evenkeel.kube import official, raw
from evenkeel.kube.client import Answer, Client
from evenkeel.kube.rest import name

FORBIDDEN = 403


class StreamError(Exception):
    """It was not opened, or was cut off. `status` is the API's refusal, 0 when there was no answer."""

    def __init__(self, text: str, status: int = 0) -> None:
        super().__init__(text)
        self.status = status


def run(
    client: Client,
    namespace: str,
    pod: str,
    container: str,
    command: Sequence[str],
    timeout_s: float,
    stdin: str = "",
) -> tuple[int | None, str, str]:
    """Exit code, standard output and standard error, as far as they had come after `timeout_s`: the code is None while
    the command runs. It must end by itself, for its input never does. Raises `StreamError`.
    """
    from websocket import WebSocketException

    streams = {"stdout": True, "stderr": True, "stdin": bool(stdin), "tty": False}
    query = [("command", list(command)), ("container", container), *((k, str(v).lower()) for k, v in streams.items())]
    channel = opened(client, namespace, pod, "exec", query)
    try:
        if stdin:
            channel.write_stdin(stdin)
        channel.run_forever(timeout=timeout_s)
        code = channel.returncode
        return code, channel.read_stdout(timeout=0) or "", channel.read_stderr(timeout=0) or ""
    except (OSError, WebSocketException) as error:  # an API server may end in the middle of it
        raise StreamError(f"exec was cut off: {_first_line(error)}") from error
    except (LookupError, TypeError, ValueError) as error:
        raise StreamError("exec gave no exit code: it was cut off, or nothing was run") from error
    finally:
        channel.close()


def opened(client: Client, namespace: str, pod: str, kind: str, query: Sequence[tuple[str, Any]]) -> Any:
    """What the official client makes of a pod's subresource `exec` or `portforward`. Raises `StreamError`."""
    from kubernetes.client.exceptions import ApiException
    from websocket import WebSocketException

    ws_client = official.streams()
    call = ws_client.portforward_call if kind == "portforward" else ws_client.websocket_call
    url = f"{client.host}/api/v1/namespaces/{name(namespace)}/pods/{name(pod)}/{kind}"
    try:
        return call(client, "GET", url, query_params=query, _preload_content=False)
    except ApiException as error:
        # The client gives no status for these. It puts the whole answer, with its headers, into the reason; websocket's
        # own error has what the API server said.
        answer = error.__context__
        status = int(getattr(answer, "status_code", 0) or error.status or 0)
        if status == FORBIDDEN:
            why = f"this account may not use pods/{kind} in namespace {namespace}"
        elif status:
            said = raw.refusal(Answer(status, getattr(answer, "resp_body", None) or b""))
            why = f"pods/{kind} refused ({status}): {said}"
        else:
            why = f"pods/{kind} failed: {_first_line(error.reason or error)}"
        raise StreamError(why, status) from error
    except (HTTPError, OSError, WebSocketException) as error:
        raise StreamError(f"pods/{kind} failed: {_first_line(error)}") from error


def _first_line(error: object) -> str:
    return str(error).splitlines()[0] if str(error) else repr(error)
