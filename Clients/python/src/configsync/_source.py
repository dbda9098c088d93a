"""The interface of a relay and of a local file."""

from typing import Protocol, Self

from ._status import Status


def is_failure(error: BaseException | None) -> bool:
    """Returns True if a process that ends with this exception has crashed."""
    return bool(error.code) if isinstance(error, SystemExit) else isinstance(error, Exception)


class Source(Protocol):
    """Passes versions to a function that may raise Reject. It works only in its own process."""

    @property
    def status(self) -> Status:
        """The current state."""

    def start(self, timeout: float) -> bool:
        """Returns once a version is accepted: True if it is the saved copy."""

    def run(self) -> None:
        """Passes on further versions until `close`."""

    def for_child(self) -> Self:
        """Returns the source with which a forked process continues."""

    def close(self, *, failed: bool) -> None:
        """Stops following, and signs off."""
