"""The faults of a seed: a long outage of one relay, and then short faults that overlap."""

from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum, auto
from random import Random

from topology import GRACE_SECONDS, MEMBERS, RECONCILERS, RELAYS, REPORTING

# Nothing else is wrong during the first outage, so only the relay can turn `status` red.
LONG_OUTAGE_SECONDS = GRACE_SECONDS + 9


class Kind(StrEnum):
    """A kind of fault."""

    KILL = auto()
    PAUSE = auto()
    PARTITION = auto()
    WIPE = auto()
    HANG = auto()


@dataclass(frozen=True)
class Fault:
    """A planned fault. Its times are seconds since the first one."""

    start: float
    end: float
    kind: Kind
    process: str


def planned_faults(random: Random, seconds: float) -> list[Fault]:
    """Returns faults in the order of their starts. All have ended after `seconds`."""
    kind = random.choice([Kind.PARTITION, Kind.PARTITION, Kind.HANG, Kind.KILL, Kind.PAUSE])
    faults = [Fault(0, min(LONG_OUTAGE_SECONDS, seconds), kind, random.choice(RELAYS))]
    draws, start = _draws(random), faults[0].end
    while start < seconds:
        kind, process = next(draws)
        is_partition = kind is Kind.PARTITION
        # A partition may coincide with another kind, so that a process restarts while cut off.
        active = [fault for fault in faults if fault.process == process and fault.end >= start]
        if all((fault.kind is Kind.PARTITION) != is_partition for fault in active):
            length = random.uniform(4, 12) if is_partition else random.uniform(0.5, 7)
            faults.append(Fault(start, min(start + length, seconds), kind, process))
        start += random.uniform(1, 5)
    return faults


def _draws(random: Random) -> Iterator[tuple[Kind, str]]:
    """Yields shuffled rounds, so that even a short run has most kinds of fault."""
    while True:
        draws = [(kind, random.choice(RELAYS)) for kind in Kind]
        # Members have no proxy between them.
        draws += [(kind, random.choice(MEMBERS)) for kind in Kind if kind is not Kind.HANG]
        for group in (RECONCILERS, REPORTING):
            draws += [(kind, random.choice(group)) for kind in (Kind.KILL, Kind.HANG)]
            draws.append((random.choice([Kind.PAUSE, Kind.PARTITION]), random.choice(group)))
        yield from random.sample(draws, len(draws))
