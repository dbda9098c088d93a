"""The rules that a history must obey. They use no clock, file or process."""

from collections.abc import Iterator
from dataclasses import dataclass
from enum import StrEnum

from history import Commit, History, Observation, Outage, Probe, Quality, clock
from topology import CANARIES, CONSUMERS, GRACE_SECONDS, MEMBERS, RELAYS, REPORTING

# The observations that equal a commit, each with that commit.
States = list[tuple[Observation, Commit]]


class Rule(StrEnum):
    """A kind of violation."""

    MIXED = "not one commit"
    INVALID = "invalid commit"
    HARMFUL = "harmful commit"
    BACK = "went back"
    GREEN = "falsely green"
    DIVERGED = "not converged"
    CRASH = "crash"
    LEAK = "leaked secret"


@dataclass(frozen=True)
class Violation:
    """A broken rule, with its evidence."""

    rule: Rule
    text: str


def violations(history: History) -> Iterator[Violation]:
    """Yields all violations of a finished run."""
    commits = {frozenset(commit.keys.items()): commit for commit in history.commits}
    states: States = []
    for seen in history.observations:
        if _is_plain_read_after_disaster(seen, history):
            continue
        if commit := commits.get(frozenset(seen.keys.items())):
            states.append((seen, commit))
        else:
            yield Violation(Rule.MIXED, _had(seen, seen.keys))
    live = [(seen, commit) for seen, commit in states if seen.consumer not in CANARIES]
    for crash in history.crashes:
        yield Violation(Rule.CRASH, f"{clock(crash.start)} {crash.process}: {crash.cause}")
    yield from (Violation(Rule.LEAK, server) for server in history.leaks)
    yield from divergences(history)
    yield from _forbidden_commits(states)
    yield from _steps_back(states, live)
    for probe in history.probes:
        if probe.is_green:
            yield from _laggards(probe, states, live, history.outages)
            if any(d.start < probe.start and probe.end < d.end for d in history.disasters):
                yield Violation(Rule.GREEN, f"{clock(probe.start)} during the disaster")


def divergences(history: History) -> Iterator[Violation]:
    """Yields the reasons why the product has not converged on the last commit."""
    head = history.commits[-1]
    latest = {seen.consumer: seen.keys for seen in history.observations}
    for consumer in CONSUMERS:
        if latest.get(consumer) != head.keys:
            yield Violation(Rule.DIVERGED, f"{consumer} lacks the last commit, {head.serial}")
    for member in sorted(history.unrecovered):
        yield Violation(Rule.DIVERGED, f"{member} has not rejoined")
    if not history.probes or history.probes[-1].start < head.time:
        yield Violation(Rule.DIVERGED, "status has not answered since the last commit")
    elif not history.probes[-1].is_green:
        yield Violation(Rule.DIVERGED, f"status is not green: {history.probes[-1].causes}")


def _is_plain_read_after_disaster(seen: Observation, history: History) -> bool:
    """Returns true for etcdctl at the members, which gets the backup's keys if it reads again."""
    return seen.consumer == "watch-members" and any(
        outage.start <= seen.time <= outage.end + GRACE_SECONDS
        for outage in history.outages
        if outage.cause in ("restore", "rebuild")
    )


def _had(seen: Observation, state: object) -> str:
    return f"{clock(seen.time)} {seen.consumer} had {state}"


def _forbidden_commits(states: States) -> Iterator[Violation]:
    for seen, commit in states:
        if commit.quality is Quality.INVALID:
            yield Violation(Rule.INVALID, _had(seen, commit.serial))
        elif commit.quality is Quality.HARMFUL and seen.consumer not in CANARIES:
            yield Violation(Rule.HARMFUL, _had(seen, commit.serial))


def _steps_back(states: States, live: States) -> Iterator[Violation]:
    floors: dict[str, int] = {}
    for seen, commit in states:
        floor = floors.get(seen.consumer, 0)
        if commit.serial < floor:
            yield Violation(Rule.BACK, _had(seen, f"{commit.serial} after {floor}"))
        elif seen.consumer not in CANARIES or not _may_be_candidate(commit, live):
            floors[seen.consumer] = commit.serial


def _may_be_candidate(commit: Commit, live: States) -> bool:
    """Returns true unless an earlier live commit had the same staged value.

    The time of the promotion does not matter, since a canary may be cut off from that news.
    """
    return not any(
        other.serial < commit.serial and other.staged == commit.staged for _, other in live
    )


def _laggards(
    probe: Probe, states: States, live: States, outages: list[Outage]
) -> Iterator[Violation]:
    """Yields each consumer that lacks a commit which has been live for the grace period."""
    due = max((c.serial for seen, c in live if seen.time < probe.start - GRACE_SECONDS), default=0)
    current = {seen.consumer: commit.serial for seen, commit in states if seen.time <= probe.end}
    for consumer in REPORTING:
        serial = current.get(consumer, 0)
        if serial < due and not any(_excuses(outage, consumer, probe) for outage in outages):
            yield Violation(Rule.GREEN, f"{clock(probe.start)} {consumer} had {serial}, not {due}")


def _excuses(outage: Outage, consumer: str, probe: Probe) -> bool:
    """Returns true if `status` can't know of a consumer's lag, or need not know yet.

    An outage upstream excuses only while records expire after its start, and while consumers
    reconnect after its end.
    """
    since = probe.start - GRACE_SECONDS
    if outage.process == consumer:
        return outage.start <= probe.end and since <= outage.end
    is_recent = any(since <= time <= probe.end for time in (outage.start, outage.end))
    return is_recent and outage.process in (*MEMBERS, *RELAYS)
