"""Violations that each run plants in copies of its history, to prove that the checker can fail."""

from collections.abc import Iterator
from dataclasses import replace

from checker import Rule, violations
from history import Commit, History, Observation, Outage, Probe, Quality
from topology import CONSUMERS, GRACE_SECONDS


def missed_plants(history: History) -> list[str]:
    """Returns the plants that add no violation of their rule to those of the history."""
    known = set(violations(history))
    return [
        name
        for name, rule, planted in _plants(history)
        if not any(found.rule is rule for found in set(violations(planted)) - known)
    ]


def _plants(history: History) -> Iterator[tuple[str, Rule, History]]:
    """Yields continuations of the history, so that no plant depends on the luck of a run."""
    first, head = history.commits[0], history.commits[-1]
    now = max(head.time, *(probe.end for probe in history.probes)) + GRACE_SECONDS
    later = now + 2 * GRACE_SECONDS
    keys = head.keys | {"PLANTED": "yes"}

    def seeing(consumer: str, *states: dict[str, str], quality: Quality = Quality.GOOD) -> History:
        added = [Observation(now, consumer, state) for state in states]
        return replace(
            history,
            commits=[*history.commits, Commit(now, head.serial + 1, quality, keys)],
            observations=[*history.observations, Observation(now, "poll", head.keys), *added],
        )

    yield "two commits mixed", Rule.MIXED, seeing("exec", head.keys | {"B_SERIAL": "0"})
    yield "a wrong secret", Rule.MIXED, seeing("once", head.keys | {"DB_PASSWORD": "(sealed)"})
    yield "no keys", Rule.MIXED, seeing("watch-members", {})
    yield "an invalid commit", Rule.INVALID, seeing("exec-canary", keys, quality=Quality.INVALID)
    yield "a harmful commit", Rule.HARMFUL, seeing("render", keys, quality=Quality.HARMFUL)
    for consumer in CONSUMERS:
        yield f"{consumer} goes back", Rule.BACK, seeing(consumer, keys, first.keys)
    behind = replace(seeing("poll", keys), probes=[*history.probes, Probe(later, later, True)])
    yield "green with consumers behind", Rule.GREEN, behind
    cut = Outage(now, later + 1, "zone", "planted")
    yield "green with a relay cut off", Rule.GREEN, replace(behind, outages=[*history.outages, cut])
    yield "consumers stay behind", Rule.DIVERGED, behind
    red = Probe(later, later, False, ("planted",))
    yield "status stays red", Rule.DIVERGED, replace(history, probes=[*history.probes, red])
    yield "a member stays out", Rule.DIVERGED, replace(history, unrecovered={"planted"})
    yield "a crash", Rule.CRASH, replace(history, crashes=[cut])
