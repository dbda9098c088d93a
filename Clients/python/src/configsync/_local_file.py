"""A JSON file in the place of a relay."""

import copy
import os
import threading
from collections.abc import Callable
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Self

from ._errors import Reject, Unavailable, log
from ._source import Children, Exit
from ._status import Status, next_revision, with_rejection

# The seconds between two reads.
INTERVAL = 0.5


class LocalFile:
    """Passes each version of a file to `accept`, which may raise Reject."""

    def __init__(self, path: str, accept: Callable[[bytes], None]) -> None:
        self.status = Status()
        self._path = Path(path).absolute()
        self._accept = accept
        self._seen: bytes | None = None
        self._pid = os.getpid()
        self._closed = threading.Event()

    def start(self, timeout: float) -> bool:
        """Loads the file without waiting, so that a test fails at once."""
        try:
            self._load()
        except (OSError, Reject) as error:
            raise Unavailable(f"no valid configuration in {self._path}: {error}") from None
        return False

    def run(self) -> None:
        """Reloads the file until `close`. A file that is missing changes nothing."""
        while not self._closed.wait(INTERVAL) and self._pid == os.getpid():
            try:
                with suppress(OSError):
                    self._load()
            except Reject as error:
                log.error("rejected: %s", error)

    def for_child(self) -> Self:
        """Returns a copy without the state of the parent's thread."""
        child = copy.copy(self)
        child._pid = os.getpid()
        child._closed = threading.Event()
        return child

    def await_report(self) -> None:
        """Does nothing, since a local file has no instances."""

    def close(self, kind: Exit) -> None:
        """Stops reloading."""
        self._closed.set()

    def sign_off_children(self, children: Children) -> None:
        """Does nothing, since a local file has no instances."""

    def _load(self) -> None:
        body = self._path.read_bytes()
        if body == self._seen:
            return
        revision = next_revision(self.status)
        try:
            self._accept(body)
            self.status = replace(self.status, revision=revision)
        except Reject as error:
            self.status = with_rejection(self.status, revision, str(error))
            raise
        finally:
            self._seen = body
