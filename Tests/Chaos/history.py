"""The record of a run. Times are seconds since 1970, and keys are named as by `exec`."""

from collections import Counter
from dataclasses import dataclass, field
from datetime import UTC, datetime
from enum import StrEnum, auto


class Quality(StrEnum):
    """The property of a commit that decides who may see it."""

    GOOD = auto()
    INVALID = auto()
    HARMFUL = auto()


@dataclass(frozen=True)
class Commit:
    """A commit with all its keys. Its serial is its position in the branch."""

    time: float
    serial: int
    quality: Quality
    keys: dict[str, str]
    id: str = ""

    @property
    def staged(self) -> str:
        """The value whose change starts a rollout."""
        return self.keys["STAGED_LIMITS_MODE"]


@dataclass(frozen=True)
class Observation:
    """All keys that a consumer had at one time."""

    time: float
    consumer: str
    keys: dict[str, str]


@dataclass(frozen=True)
class Probe:
    """A run of `status`, with the causes of its problems."""

    start: float
    end: float
    is_green: bool
    causes: tuple[str, ...] = ()


@dataclass(frozen=True)
class Outage:
    """A period in which a process had a fault, or had exited."""

    start: float
    end: float
    process: str
    cause: str


@dataclass
class History:
    """The events of a run, each kind in order."""

    commits: list[Commit] = field(default_factory=list)
    observations: list[Observation] = field(default_factory=list)
    probes: list[Probe] = field(default_factory=list)
    outages: list[Outage] = field(default_factory=list)
    # The processes that died of a signal which the harness did not send.
    crashes: list[Outage] = field(default_factory=list)
    # The periods from the loss of all members until the operator's reaction.
    disasters: list[Outage] = field(default_factory=list)
    # The servers that gave the secret to a user without permissions.
    leaks: list[str] = field(default_factory=list)
    # The members that lost their disks, and don't serve yet.
    unrecovered: set[str] = field(default_factory=set)

    @property
    def has_offered_harm(self) -> bool:
        """True if a harmful commit has reached a consumer."""
        return any(c.quality is Quality.HARMFUL and self.was_seen(c) for c in self.commits)

    def was_seen(self, commit: Commit) -> bool:
        """Returns true if a consumer has observed a commit."""
        return any(seen.keys == commit.keys for seen in self.observations)

    def summary(self) -> str:
        """Returns the counts that show how much the run has covered."""
        made = Counter(commit.quality for commit in self.commits)
        seen = Counter(commit.quality for commit in self.commits if self.was_seen(commit))
        commits = ", ".join(f"{seen[quality]}/{made[quality]} {quality}" for quality in Quality)
        green = sum(probe.is_green for probe in self.probes)
        return (
            f"{len(self.outages)} outages, {[outage.cause for outage in self.disasters]}; "
            f"{len(self.observations)} observations of {commits} "
            f"commits; status green {green}/{len(self.probes)}"
        )

    def timeline(self) -> str:
        """Returns a line for each event, in order."""
        events = [
            *((c.time, f"commit {c.serial}: {c.quality}, {c.staged}") for c in self.commits),
            *((o.time, f"{o.consumer} has {o.keys.get('A_SERIAL')}") for o in self.observations),
            *((p.start, f"status: {'green' if p.is_green else p.causes}") for p in self.probes),
            *((o.start, f"{o.cause} of {o.process} starts") for o in self.outages),
            *((o.end, f"{o.cause} of {o.process} ends") for o in self.outages),
        ]
        return "".join(f"{clock(time)} {text}\n" for time, text in sorted(events))


def clock(time: float) -> str:
    """Returns the time of day in UTC, to compare with the logs."""
    return datetime.fromtimestamp(time, UTC).time().isoformat("milliseconds")
