"""Runs a locustfile, with a given number of users or with one of our load shapes, and records every request.

`evenkeel.chaos.clients.traffic.locustfile` starts this script, with its settings as JSON in $EVENKEEL_LOCUST_CONFIG.
The script writes the records to an inherited file, one JSON array per line, in the format that
`evenkeel.chaos.history.locust_recording` describes. For a failed request, only the status or the type of the error is
recorded, because its message may quote a URL or a response.

The parent process changes the number of users by writing the number to standard input, as two bytes. When standard
input is closed, the script kills its process group. The script imports nothing from `loadtests`, because the user's
repository may have a package of that name.
"""

from __future__ import annotations

import _thread
import json
import os
import re
import resource
import signal
import time
import traceback
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

STATUS_INTERVAL_S = 0.5
TICK_S = 0.05
MAX_RAMP_S = 3.0  # for a change of the number of users
MAX_DURATION_S = 3600.0  # in case the run that started this process is paused
MAX_RECORDS = 2_000_000  # more than the longest load test sends at the highest rate
OPEN_FILES = 10_000  # each request that hangs holds a socket
MAX_NAMES = 40
MAX_NAME_LENGTH = 100
OTHER_NAMES = "(other requests)"
_IDENTIFIER = re.compile(r"(?<=/)(?:\d+|(?=[^/]*\d)[^/]{8,}|[^/]{32,}|[^/]*(?:@|%40)[^/]*)(?=/|$)")
"""Matches a path segment that is a number, an id, a token or a mail address."""


class InvalidLocustfileError(Exception):
    """The locustfile can't produce traffic."""


def follow_parent(config: dict[str, Any]) -> None:
    """Watch standard input from a native thread, which runs even while the locustfile blocks the event loop."""
    pipe = os.dup(0)
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    read = os.read  # before gevent replaces anything

    def watch() -> None:
        while users := read(pipe, 2):
            config["users"] = int.from_bytes(users)
        os.killpg(os.getpid(), signal.SIGKILL)

    _thread.start_new_thread(watch, ())


def locate(error: BaseException, locustfile: str) -> str:
    """Return the type of an exception, and the last line that it passed in the locustfile's directory."""
    frames = traceback.extract_tb(error.__traceback__)
    directory = Path(locustfile).parent
    own = [
        frame
        for frame in frames
        if Path(frame.filename).is_relative_to(directory) and frame.filename != __file__
        if "site-packages" not in Path(frame.filename).parts
    ]
    return type(error).__name__ + (f" at {Path(own[-1].filename).name}:{own[-1].lineno}" if own else "")


def http_status(response: Any) -> int:
    """Return the HTTP status of a response, or 0 if it has none."""
    status = getattr(response, "status_code", 0)
    return status if isinstance(status, int) else 0


def describe_failure(exception: Any, status: int) -> str:
    """Return the HTTP status of a failed request, or else the type of its error."""
    if not status:
        return type(exception).__name__
    return f"status {status}" if status >= 400 else f"status {status}, rejected by the locustfile"


def is_sleeping(greenlet: Any) -> bool:
    """Return whether a greenlet is in `sleep`, as opposed to waiting for the network."""
    frame = greenlet.gr_frame
    while frame is not None and frame.f_globals.get("__name__", "").startswith("gevent"):
        if frame.f_code.co_name == "sleep":
            return True
        frame = frame.f_back
    return False


def limit_retries(retries: int) -> None:
    """Limit how often every `FastHttpUser` sends a request again whose connection is closed without a response.

    geventhttpclient does that silently, once more than its pool's size, which hides seconds of an outage. It has no
    option for it, and reads that attribute for nothing else. A connection that was closed while idle needs no retry.
    """
    from geventhttpclient.connectionpool import ConnectionPool

    ConnectionPool.size = property(lambda _: retries - 1, lambda *_: None)  # type: ignore[assignment]


class Recorder:
    """Records finished requests as Locust reports them, and unfinished ones, about which Locust says nothing."""

    def __init__(self, write: Callable[..., None], environment: Any, locustfile: str) -> None:
        from gevent import getcurrent

        self._current = getcurrent
        self._write = write
        self._environment = environment
        self._locustfile = locustfile
        self._names: set[str] = set()
        self._pending: dict[Any, tuple[str, float]] = {}  # HTTP requests by greenlet
        self._starting: set[Any] = set()  # the greenlets of users whose on_start has not returned
        self._last_active: dict[Any, float] = {}  # by the greenlet of each user
        self._last_failed: set[Any] = set()  # the greenlets of users whose last request failed
        environment.events.request.add_listener(self._on_request)
        environment.events.user_error.add_listener(self._on_exception)

    def watch_session(self, session_class: Any, timeout_s: float) -> None:
        """Keep track of the requests that an HTTP client class has in flight."""
        from gevent import GreenletExit

        send = session_class.request

        def request(session: Any, method: Any, url: Any, name: Any = None, *arguments: Any, **options: Any) -> Any:
            label = self._name(method, name or session.request_name or url, url)
            start = time.monotonic()
            self._pending[self._current()] = (label, start)
            try:
                return send(session, method, url, name, *arguments, **options)
            except GreenletExit:  # its user is stopped, and Locust would never report it
                if (waited_s := time.monotonic() - start) > timeout_s:
                    self._write("request", label, start, waited_s, "no response", False, 0)
                raise
            finally:
                self._pending.pop(self._current(), None)

        session_class.request = request

    def watch_users(self, user_class: Any) -> None:
        """Keep track of the users, and of which of them are still in `on_start`."""
        start = user_class.start

        def start_user(user: Any, group: Any) -> Any:
            on_start = user.on_start

            def watched_on_start() -> None:
                on_start()
                self._starting.discard(greenlet)

            user.on_start = watched_on_start
            greenlet = start(user, group)
            self._starting.add(greenlet)
            self._last_active[greenlet] = time.monotonic()
            return greenlet

        user_class.start = start_user

    def _name(self, method: Any, name: Any, url: Any) -> str:
        """Return the name to report. A name that is only the URL loses its host, its query and its identifiers."""
        name = str(name)
        if name in str(url or "") and ("/" in name or "?" in name):
            name = _IDENTIFIER.sub("{id}", urlsplit(name).path.partition(";")[0]) or "/"
        name = f"{method} {name}"[:MAX_NAME_LENGTH]
        if len(self._names) < MAX_NAMES and self._current() not in self._starting:
            self._names.add(name)
        return name if name in self._names or self._current() in self._starting else OTHER_NAMES

    def _on_request(
        self, request_type: Any = "", name: Any = "", response_time: Any = 0, exception: Any = None, **details: Any
    ) -> None:
        now = time.monotonic()
        user = self._current()
        duration_s = float(response_time or 0) / 1000
        status = http_status(details.get("response"))
        error = describe_failure(exception, status) if exception else ""
        label = self._name(request_type, name, details.get("url"))
        start = round(now - duration_s, 4)
        self._write("request", label, start, round(duration_s, 4), error, user in self._starting, status)
        if user in self._last_active:
            self._last_active[user] = now
            (self._last_failed.add if error else self._last_failed.discard)(user)

    def _on_exception(self, exception: BaseException, **_: Any) -> None:
        if self._current() not in self._last_failed:  # otherwise it is a consequence of a failure that is counted
            self._write("exception", time.monotonic(), locate(exception, self._locustfile))

    def report_status(self, cpu: float, lag_s: float) -> None:
        """Record the state of the users and of this process."""
        now = time.monotonic()
        running = [user for user in self._last_active if not user.dead and user not in self._starting]
        for user in running:
            if user in self._pending or is_sleeping(user):
                self._last_active[user] = now
        blocked_s = max((now - self._last_active[user] for user in running), default=0.0)
        pending = [request for greenlet, request in self._pending.items() if greenlet not in self._starting]
        self._write("status", now, len(running), round(cpu, 3), round(lag_s, 3), round(blocked_s, 3), pending)


def load(config: dict[str, Any]) -> Any:
    """Import the locustfile and return its environment, without firing any of its listeners but that for options."""
    import locust
    from locust.argument_parser import get_parser
    from locust.env import Environment
    from locust.util.load_locustfile import load_locustfile

    user_classes = list(dict.fromkeys(load_locustfile(config["locustfile"])[0].values()))
    if not user_classes:
        raise InvalidLocustfileError("it defines no User class")
    for user_class in user_classes:
        if not user_class.tasks:
            raise InvalidLocustfileError(f"{user_class.__name__} has no task")
        user_class.host = config["host"] or user_class.host or config["default_host"] or None
        is_http = issubclass(user_class, locust.HttpUser | locust.FastHttpUser)
        if is_http and not str(user_class.host).startswith(("http://", "https://")):
            raise InvalidLocustfileError(f"{user_class.__name__} has no http:// or https:// host: give --locust-host")
    arguments = ["--headless", "--users", str(config["users"]), "--spawn-rate", str(config["spawn_rate"])]
    shape = None
    if config["shape"]:
        [shape] = load_locustfile(config["shape"]["file"])[1] if config["shape"]["file"] else [None]
        arguments += config["shape"]["arguments"]
    options = get_parser(default_config_files=[]).parse_args([*arguments, "--locustfile", config["locustfile"]])
    hosts = {user_class.host for user_class in user_classes}
    options.host = hosts.pop() if len(hosts) == 1 else None
    return Environment(
        user_classes=user_classes, shape_class=shape, events=locust.events, host=options.host, parsed_options=options
    )


def run(environment: Any, config: dict[str, Any], write: Callable[..., None]) -> None:
    """Run the users until SIGTERM or the end of their shape, and then their `on_stop` methods."""
    import gevent
    import locust
    from gevent.event import Event
    from locust.clients import HttpSession
    from locust.contrib.fasthttp import FastHttpSession

    limit_retries(0)  # as for `HttpUser`
    recorder = Recorder(write, environment, config["locustfile"])
    recorder.watch_session(HttpSession, config["timeout_s"])
    recorder.watch_session(FastHttpSession, config["timeout_s"])
    recorder.watch_users(locust.User)
    ended = Event()
    gevent.signal_handler(signal.SIGTERM, ended.set)
    runner = environment.create_local_runner()
    environment.events.init.fire(environment=environment, runner=runner, web_ui=None)
    if locust.log.unhandled_greenlet_exception:
        raise InvalidLocustfileError("a listener of its init event raised an exception; run it with locust to see it")

    def follow_number_of_users() -> None:
        runner.start(count := config["users"], config["spawn_rate"])
        while not ended.wait(STATUS_INTERVAL_S):
            if change := config["users"] - count:
                count += change
                runner.start(count, max(config["spawn_rate"], abs(change) / MAX_RAMP_S))

    def run_users() -> None:
        if environment.shape_class:
            runner.start_shape()
            runner.shape_greenlet.link(lambda _: ended.set())
        else:
            gevent.spawn(follow_number_of_users)
        ended.wait(MAX_DURATION_S)
        runner.quit()
        environment.events.quitting.fire(environment=environment, reverse=True)

    users = gevent.spawn(run_users)
    reported = due = time.monotonic()
    cpu_s = time.process_time()
    lag_s = 0.0
    recorder.report_status(0.0, lag_s)
    while not users.dead:
        users.join(TICK_S)
        now = time.monotonic()
        lag_s = max(lag_s, now - due - TICK_S)
        due = now
        # In step with the clock, so that the statuses add up to whole seconds.
        if users.dead or now // STATUS_INTERVAL_S > reported // STATUS_INTERVAL_S:
            recorder.report_status((time.process_time() - cpu_s) / (now - reported), lag_s)
            reported, cpu_s, lag_s = now, time.process_time(), 0.0
    users.get()


def main() -> None:
    soft_limit, hard_limit = resource.getrlimit(resource.RLIMIT_NOFILE)
    with suppress(ValueError, OSError):  # the hard limit is lower
        resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft_limit, OPEN_FILES), hard_limit))
    config = json.loads(os.environ.pop("EVENKEEL_LOCUST_CONFIG"))
    follow_parent(config)
    count = 0

    def write(*record: Any) -> None:
        nonlocal count
        count += 1
        if count > MAX_RECORDS:
            record = ("error", f"it sent more than {MAX_RECORDS} requests: use fewer users")
        os.write(config["fd"], json.dumps(record, separators=(",", ":")).encode() + b"\n")
        if count > MAX_RECORDS:
            os._exit(1)

    try:
        environment = load(config)
        write("loaded", sorted({str(user.host) for user in environment.user_classes if user.host}))
        if not config["check"]:
            run(environment, config, write)
    except InvalidLocustfileError as error:
        write("error", str(error))
    except SystemExit:
        write("error", "it exited, or needs a command-line option; set that as an environment variable")
    except Exception as error:
        write("error", locate(error, config["locustfile"]), str(error))  # the parent keeps the message private
    os._exit(0)  # threads of the locustfile must not keep the process alive


if __name__ == "__main__":
    main()
