"""Snapshots of a follower's state, for health checks and metrics."""

from dataclasses import dataclass, replace
from datetime import UTC, datetime


@dataclass(frozen=True)
class Rejection:
    """A version that the decoder or the hook has rejected, and the time of the last attempt."""

    revision: int
    reason: str
    time: datetime


@dataclass(frozen=True)
class Status:
    """The state of a configuration at one moment. Times are in UTC."""

    revision: int = 0
    """The revision of the version in use. A local file and a fake count their versions from 1."""

    commit: str | None = None
    """The full ID of that version's commit, if it is known."""

    last_contact: datetime | None = None
    """The time of the last successful response from a relay that was not stale."""

    last_rejection: Rejection | None = None
    """The latest rejection. It stays, and is current if its revision is above `revision`."""

    is_canary: bool = False
    """True if the version in use is a rollout's candidate."""


def with_rejection(status: Status, revision: int, reason: str) -> Status:
    """Returns the status after a rejection that has just happened."""
    return replace(status, last_rejection=Rejection(revision, reason, datetime.now(UTC)))


def next_revision(status: Status) -> int:
    """Returns a number for the next version of a source that has no revisions."""
    rejected = status.last_rejection.revision if status.last_rejection else 0
    return max(status.revision, rejected) + 1
