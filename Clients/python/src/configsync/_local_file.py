"""A JSON file in the place of a relay."""

import threading
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path

from ._errors import Reject, Unavailable, log

# The seconds between two reads.
INTERVAL = 0.5


class LocalFile:
    """Passes each version of a file to `accept`, which may raise Reject."""

    def __init__(self, path: str, accept: Callable[[bytes], None]) -> None:
        self._path = Path(path).absolute()
        self._accept = accept
        self._seen: bytes | None = None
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
        while not self._closed.wait(INTERVAL):
            try:
                with suppress(OSError):
                    self._load()
            except Reject as error:
                log.error("rejected: %s", error)

    def reset_after_fork(self) -> None:
        """Drops the state of the parent's thread, which may have been reloading."""
        self._closed = threading.Event()

    def close(self, *, failed: bool) -> None:
        """Stops reloading."""
        self._closed.set()

    def _load(self) -> None:
        body = self._path.read_bytes()
        if body != self._seen:
            try:
                self._accept(body)
            finally:
                self._seen = body
