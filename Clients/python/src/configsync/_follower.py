"""The relay's protocol: each request acknowledges the previous response, and waits for the next."""

import math
import random
import re
import threading
import time
from collections.abc import Callable
from contextlib import closing, suppress
from dataclasses import dataclass, replace
from http import HTTPStatus
from http.client import HTTPException, HTTPResponse
from urllib.parse import quote

from ._errors import Reject, Unavailable, log
from ._identity import Identity
from ._relays import CONNECT_TIMEOUT, REQUEST_ERRORS, Relays, receive
from ._saved_copy import SavedCopy

# Pauses between polls in seconds, before jitter. A canary that is silent for long has crashed.
MIN_PAUSE = 0.25
MAX_CANARY_PAUSE = 1.0
MAX_PAUSE = 5.0
# The seconds that a relay may hold a request. Many proxies give up after 60.
MAX_WAIT = 50
# The seconds that a response may take beyond its wait.
RESPONSE_TIMEOUT = 10.0
# The most characters of a reason, which must fit into a header.
REASON_LIMIT = 500


@dataclass(frozen=True)
class Acknowledgement:
    """The ETags last received and in use, which differ after a rejection."""

    seen: str = ""
    using: str = ""
    reason: str = ""
    revision: int | None = None

    def headers(self) -> dict[str, str]:
        """Returns the headers of the next request."""
        headers = {"Configsync-Using": self.using}
        if self.seen:
            headers["If-None-Match"] = headers["Configsync-Seen"] = self.seen
        if self.reason:
            headers["Configsync-Reason"] = quote(self.reason[:REASON_LIMIT], errors="replace")
        if self.revision is not None:
            headers["Configsync-Revision"] = str(self.revision)
        return headers


class Follower:
    """Passes each version of a prefix to `accept`, which may raise Reject."""

    def __init__(
        self,
        relays: Relays,
        identity: Identity,
        copy: SavedCopy | None,
        accept: Callable[[bytes], None],
    ) -> None:
        self._relays = relays
        self._identity = identity
        self._copy = copy
        self._accept = accept
        self._last = Acknowledgement()
        self._unsaved: bytes | None = None
        self._is_canary = False
        self._pause = MIN_PAUSE
        self._problem = ""
        self._must_move = False
        self._lacks_keys = False
        self._closed = threading.Event()
        # Keeps a poll from following the sign-off, which would register the instance again.
        self._sending = threading.Lock()

    def start(self, timeout: float) -> bool:
        """Returns once a version is accepted: True if it is the saved copy."""
        deadline = time.monotonic() + timeout
        saved = self._read_copy()
        attempts = 0
        while True:
            pause = self._step(wait=math.ceil(min(MAX_WAIT, max(0, deadline - time.monotonic()))))
            attempts += 1
            if self._last.using:
                return False
            is_late = time.monotonic() + pause >= deadline
            has_asked_all = attempts >= len(self._relays) or self._last.seen
            if saved is not None and (is_late or (has_asked_all and not self._is_canary)):
                try:
                    self._accept(saved)
                    return True
                except Reject as error:
                    log.warning("no saved copy: %s", error)
                    saved = None
            if is_late:
                raise Unavailable(f"no valid configuration: {self._problem}")
            time.sleep(pause)

    def run(self) -> None:
        """Polls until `close`."""
        while not self._closed.wait(self._step(wait=MAX_WAIT)):
            pass

    def reset_after_fork(self) -> None:
        """Continues as a new instance. A candidate's ETag names the process that got it."""
        seen, using = (re.sub(r"-p\d+", "", tag) for tag in (self._last.seen, self._last.using))
        # With a revision, the relay would take a withdrawn candidate for values that it has lost.
        revision = self._last.revision if seen == self._last.seen else None
        self._last = replace(self._last, seen=seen, using=using, revision=revision)
        self._must_move = False
        self._closed = threading.Event()
        self._sending = threading.Lock()

    def close(self, *, failed: bool) -> None:
        """Stops polling, and signs off."""
        with self._sending:
            self._closed.set()
        self._sign_off(failed=failed)

    def _sign_off(self, *, failed: bool) -> None:
        """Ignores errors, since the instance's record expires anyway."""
        headers = self._headers() | ({"Configsync-Exit": "failure"} if failed else {})
        with suppress(*REQUEST_ERRORS), closing(self._relays.connect()) as connection:
            self._relays.send(connection, "DELETE", headers, wait=0)
            receive(connection, timeout=CONNECT_TIMEOUT)

    def _headers(self) -> dict[str, str]:
        return self._identity.headers() | self._last.headers()

    def _step(self, wait: int) -> float:
        """Polls once, and returns the pause before the next poll."""
        seen = self._last.seen
        if self._must_move and len(self._relays) > 1:
            # That relay would go on listing the instance as one that has found no keys.
            if self._lacks_keys and not seen:
                self._sign_off(failed=False)
            self._relays.rotate()
        self._must_move = True
        self._lacks_keys = False
        try:
            self._must_move = not self._poll(wait if seen else 0)
            self._pause = MIN_PAUSE
        except REQUEST_ERRORS as error:
            if self._closed.is_set():
                return 0
            self._problem = f"{self._relays.url}: {error}"
            log.warning("poll failed: %s", self._problem)
            self._pause = min(2 * self._pause, MAX_CANARY_PAUSE if self._is_canary else MAX_PAUSE)
        return 0 if self._last.seen != seen else random.uniform(self._pause, 2 * self._pause)

    def _poll(self, wait: int) -> bool:
        """Returns False if the relay is stale."""
        with closing(self._relays.connect()) as connection:
            with self._sending:
                if self._closed.is_set():
                    return True
                self._relays.send(connection, "GET", self._headers(), wait)
            response, body = receive(connection, timeout=wait + RESPONSE_TIMEOUT)
        self._lacks_keys = response.status == HTTPStatus.NOT_FOUND
        # The body of another success, such as a proxy's 203, has the keys.
        if response.status >= HTTPStatus.BAD_REQUEST:
            raise HTTPException(f"{response.status} {body[:300].decode(errors='replace').strip()}")
        if response.status not in (HTTPStatus.OK, HTTPStatus.NOT_MODIFIED):
            raise HTTPException(f"unexpected status {response.status}")
        if not (etag := response.getheader("ETag")):
            raise HTTPException(f"{response.status} without ETag")
        if not self._closed.is_set():
            self._handle(response, etag, body)
        return "Configsync-Stale" not in response.headers

    def _handle(self, response: HTTPResponse, etag: str, body: bytes) -> None:
        last = self._last
        revision = int(response.getheader("Configsync-Revision", "0"))
        # A 304 may announce a promotion. Only a 200 may lower the revision, after a restore.
        held = revision if response.status == 200 else max(revision, last.revision or 0)
        answer = replace(last, seen=etag, revision=held)
        # A cache may repeat a response, and a 304 may respell the ETag.
        if response.status == 200 and etag != last.seen:
            try:
                self._accept(body)
                self._unsaved = body
                answer = replace(answer, using=etag, reason="")
            except Reject as error:
                self._unsaved = None
                self._problem = f"rejected: {error}"
                log.error("%s", self._problem)
                answer = replace(answer, reason=str(error))
        elif last.using == last.seen:
            answer = replace(answer, using=etag)
        self._last = answer
        self._is_canary = "Configsync-Candidate" in response.headers
        if self._copy and self._unsaved is not None and not self._is_canary:
            try:
                self._copy.write(held, self._unsaved)
                self._unsaved = None
            except OSError as error:
                log.warning("save failed: %s", error)

    def _read_copy(self) -> bytes | None:
        """Returns the saved body. Its revision keeps a stale relay from sending an older one."""
        if not self._copy:
            return None
        try:
            revision, body = self._copy.read()
        except (OSError, ValueError) as error:
            log.warning("no saved copy: %s", error)
            return None
        self._last = Acknowledgement(revision=revision)
        return body
