"""The interface of a relay and of a local file."""

from typing import Literal, Protocol, Self

from ._status import Status

# The value of Configsync-Exit. An exit is planned if a worker has done all the work that it was
# started for. Any other clean exit may be the end of a hang, so a rollout counts it.
Exit = Literal["failure", "planned"] | None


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

    def close(self, kind: Exit) -> None:
        """Stops following, and signs off."""
