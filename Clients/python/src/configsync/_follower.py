"""The relay's protocol: each request acknowledges the previous response, and waits for the next."""

import copy
import math
import os
import random
import threading
import time
from contextlib import closing, suppress
from http import HTTPStatus
from http.client import HTTPException
from typing import Literal, Self

from ._errors import Unavailable, log
from ._identity import Identity
from ._relays import REQUEST_ERRORS, Relays, receive
from ._source import Children, Exit, is_failure
from ._status import Status
from ._versions import Versions

# Pauses between polls in seconds, before jitter. A canary that is silent for long has crashed.
MIN_PAUSE = 0.25
MAX_CANARY_PAUSE = 1.0
MAX_PAUSE = 5.0
# The seconds that a relay may hold a request. Many proxies give up after 60.
MAX_WAIT = 50
# The seconds that a request may take beyond its wait: usually, before a retry, and at least.
RESPONSE_TIMEOUT = 10.0
RETRY_RESPONSE_TIMEOUT = 8.0
MIN_RESPONSE_TIMEOUT = 1.0
SIGN_OFF_TIMEOUT = 5.0
# The most bytes of an error response that are logged.
MESSAGE_LIMIT = 300

Outcome = Literal["clean", "error", "unknown"]


class Follower:
    """Polls the relays, and passes their responses to `Versions`."""

    def __init__(self, relays: Relays, identity: Identity | None, versions: Versions) -> None:
        """Without an identity, it reports nothing, and is never a canary."""
        self._relays = relays
        self._identity = identity
        self._versions = versions
        self._pause = MIN_PAUSE
        self._problem = ""
        self._must_move = False
        # The status of the last response; None if the last request got none.
        self._last_code: int | None = None
        self._polled = threading.Event()
        self._pid = os.getpid()
        self._closed = threading.Event()
        # Keeps a poll from following the sign-off, which would register the instance again.
        self._sending = threading.Lock()

    @property
    def status(self) -> Status:
        """The current state."""
        return self._versions.status

    def start(self, timeout: float) -> bool:
        """Returns once a version is accepted: True if it is the saved copy. A failure signs off."""
        try:
            return self._start(time.monotonic() + timeout)
        except BaseException as error:
            failed = is_failure(error)
            # The service has never run, so only its rejection says anything about the keys.
            outcome: Outcome = "error" if failed and self._versions.is_rejecting else "unknown"
            limit = SIGN_OFF_TIMEOUT if self._last_code or not failed else MIN_RESPONSE_TIMEOUT
            self._sign_off(outcome, "failure" if failed else None, timeout=limit)
            self._retire()
            raise

    def run(self) -> None:
        """Polls until `close`. A fork continues with its parent's backoff."""
        if self._is_failing:
            self._closed.wait(self._pause)
        while not self._is_over:
            self._closed.wait(self._step(math.inf, may_wait=True))

    def for_child(self) -> Self:
        """Returns a follower that shares no state with this one, whose greenlet may still run."""
        child = type(self)(copy.copy(self._relays), self._identity, self._versions.for_child())
        child._pause = self._pause
        return child

    def await_report(self) -> None:
        """Holds a canary's fork until it has sent a poll. An earlier crash would go unnoticed."""
        if self.status.is_canary and not self._is_failing:
            self._polled.wait(MIN_RESPONSE_TIMEOUT)

    def close(self, kind: Exit) -> None:
        """Stops polling, and signs off."""
        with self._sending:
            self._closed.set()
        self._retire()
        if kind == "planned" and self._is_failing:
            # During an outage, a server that forks for each job must not wait after each one.
            if self._polled.is_set():
                self._sign_off("clean", kind, timeout=MIN_RESPONSE_TIMEOUT)
        else:
            self._sign_off("error" if kind == "failure" else "clean", kind)

    def sign_off_children(self, children: Children) -> None:
        """Signs off for child processes, all within one timeout."""
        # During an outage, the service must not wait for a relay after each batch.
        if not self._identity or self._is_failing:
            return
        # With an ETag, the relay also refuses a first poll that this sign-off has overtaken.
        inherited = self._versions.for_child().acknowledgement.headers()
        deadline = time.monotonic() + SIGN_OFF_TIMEOUT
        for pid in children.pids:
            # A pool's unfinished tasks count as one exit.
            is_planned = children.are_idle or pid != children.pids[0]
            headers = self._identity.headers(is_sign_off=True, child=pid)
            if children.are_ended_forks:
                headers |= inherited
            if not self._delete(
                headers, "unknown", "planned" if is_planned else "unhealthy", deadline
            ):
                return

    @property
    def _is_failing(self) -> bool:
        return self._pause > MIN_PAUSE

    @property
    def _is_over(self) -> bool:
        return self._closed.is_set() or self._pid != os.getpid()

    def _retire(self) -> None:
        if self._identity:
            self._identity.retire()

    def _start(self, deadline: float) -> bool:
        versions = self._versions
        saved = versions.read_copy()
        has_asked_all = False
        while True:
            pause = self._step(deadline, may_wait=has_asked_all)
            if versions.acknowledgement.using:
                return False
            has_asked_all = has_asked_all or not self._must_move or not self._relays.untried
            if not has_asked_all:
                continue
            is_late = time.monotonic() + pause >= deadline
            if saved and (is_late or not versions.has_candidate):
                if versions.use_copy(*saved):
                    return True
                saved = None
            if is_late:
                rejection = f"rejected: {versions.acknowledgement.reason}"
                problem = rejection if versions.is_rejecting else self._problem
                raise Unavailable(f"no valid configuration: {problem}")
            time.sleep(pause)

    def _sign_off(
        self, outcome: Outcome, kind: Exit = None, *, timeout: float = SIGN_OFF_TIMEOUT
    ) -> None:
        if not self._identity:
            return
        headers = self._identity.headers(is_sign_off=True)
        headers |= self._versions.acknowledgement.headers()
        self._delete(headers, outcome, kind, time.monotonic() + timeout)

    def _delete(
        self, headers: dict[str, str], outcome: Outcome, kind: Exit, deadline: float
    ) -> bool:
        """Returns False after an error, which is harmless, since the record expires anyway."""
        headers = headers | {"Configsync-Outcome": outcome}
        if kind:
            headers["Configsync-Exit"] = kind
        # The polling thread may be moving to another address.
        relays = copy.copy(self._relays)
        with suppress(*REQUEST_ERRORS), closing(relays.connect(deadline)) as connection:
            relays.send(connection, "DELETE", headers, wait=0)
            receive(connection, deadline)
            return True
        return False

    def _step(self, deadline: float, *, may_wait: bool) -> float:
        """Polls once, retries a rejected version if that is due, and returns the next pause."""
        versions = self._versions
        before = versions.acknowledgement
        if self._must_move:
            self._move()
        self._must_move = True
        try:
            self._must_move = not self._poll(deadline, may_wait=may_wait)
            self._pause = MIN_PAUSE
        except REQUEST_ERRORS as error:
            if self._is_over:
                return 0
            self._problem = f"{self._relays.url}: {error}"
            log.warning("poll failed: %s", self._problem)
            longest = MAX_CANARY_PAUSE if versions.has_candidate else MAX_PAUSE
            self._pause = min(2 * self._pause, longest)
        if not self._is_over:
            versions.retry()
        after = versions.acknowledgement
        if (after.seen, after.using) != (before.seen, before.using):
            return 0
        return min(random.uniform(self._pause, 2 * self._pause), versions.time_to_retry)

    def _move(self) -> None:
        lacks_keys = self._last_code == HTTPStatus.NOT_FOUND
        # That relay would continue to list the instance as one that has found no keys.
        if lacks_keys and self._relays.has_alternative and not self._versions.acknowledgement.seen:
            self._sign_off("unknown")
        self._relays.move()

    def _limits(self, deadline: float, *, may_wait: bool) -> tuple[int, float]:
        """Returns the seconds that the relay may hold a request, and the request's own deadline."""
        now = time.monotonic()
        left = max(0, deadline - now)
        time_to_retry = self._versions.time_to_retry
        wait = math.ceil(min(MAX_WAIT, left, time_to_retry)) if may_wait else 0
        longest = RESPONSE_TIMEOUT if math.isinf(time_to_retry) else RETRY_RESPONSE_TIMEOUT
        # An address that hangs must leave time for the others.
        share = (left - wait) / (1 + self._relays.untried)
        return wait, now + wait + min(longest, max(MIN_RESPONSE_TIMEOUT, share))

    def _poll(self, deadline: float, *, may_wait: bool) -> bool:
        """Returns False if the relay is stale."""
        acknowledgement = self._versions.acknowledgement
        headers = self._identity.headers() if self._identity else {}
        headers |= acknowledgement.headers() | {"Prefer": "commit"}
        # After a request without a response, a short one shows sooner if this address hangs, too.
        may_wait = may_wait and bool(acknowledgement.seen and self._last_code)
        self._last_code = None
        self._relays.resolve()
        wait, limit = self._limits(deadline, may_wait=may_wait)
        with closing(self._relays.connect(limit)) as connection:
            with self._sending:
                if self._is_over:
                    return True
                self._relays.send(connection, "GET", headers, wait)
                self._polled.set()
            response, body = receive(connection, limit)
        self._last_code = response.status
        # The body of another success, such as a proxy's 203, has the keys.
        if response.status >= HTTPStatus.BAD_REQUEST:
            message = body[:MESSAGE_LIMIT].decode(errors="replace").strip()
            raise HTTPException(f"{response.status} {message}")
        if response.status not in (HTTPStatus.OK, HTTPStatus.NOT_MODIFIED):
            raise HTTPException(f"unexpected status {response.status}")
        if not (etag := response.getheader("ETag")):
            raise HTTPException(f"{response.status} without ETag")
        if not self._is_over:
            self._versions.take(response, etag, body)
        return "Configsync-Stale" not in response.headers
