"""The interface of a relay and of a local file."""

from typing import Literal, NamedTuple, Protocol, Self

from ._status import Status

# The value of Configsync-Exit. A worker's clean exit is planned, unless it shows a sign of harm.
Exit = Literal["failure", "planned", "unhealthy"] | None


class Children(NamedTuple):
    """Child processes that can't sign off, and how they end."""

    pids: list[int]
    are_idle: bool
    """False if one of them has an unfinished task."""
    are_ended_forks: bool = False
    """True if they have ended, and had their parent's identity and version at their start."""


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

    def await_report(self) -> None:
        """Returns once a forked process may do its work. `run` must have started."""

    def close(self, kind: Exit) -> None:
        """Stops following, and signs off."""

    def sign_off_children(self, children: Children) -> None:
        """Signs off for child processes that can't do so."""
