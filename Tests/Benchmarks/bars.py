"""The rows of the table of targets.py, and the order in which two programs are measured."""

import statistics
import time
from collections.abc import Callable, Sequence
from typing import NamedTuple, TypeVar

Subject = TypeVar("Subject")
Result = TypeVar("Result")

HEADER = (
    "| work | configsync | peer | ratio | bar | | nearest limit |\n"
    "| --- | --- | --- | --- | --- | --- | --- |"
)
# The share of idle processor time from which the machine counts as quiet, and the longest wait.
IDLE_SHARE = 0.85
IDLE_SECONDS = 30


class Row(NamedTuple):
    """A comparison with a peer. Both lists have one figure for each round."""

    work: str
    ours: Sequence[float]
    peer: str
    theirs: Sequence[float]
    unit: str
    bar: float
    limit: str

    @property
    def ratios(self) -> list[float]:
        """The ratio to the peer in each round."""
        return [one / other for one, other in zip(self.ours, self.theirs, strict=True)]

    @property
    def is_met(self) -> bool:
        """True if a rate reaches the bar, or if a time or size stays below it."""
        ratio = statistics.median(self.ratios)
        return ratio >= self.bar if self.unit.endswith("/s") else ratio <= self.bar

    def __str__(self) -> str:
        """Returns the row in Markdown."""
        ratios = self.ratios
        cells = [
            self.work,
            figure(statistics.median(self.ours), self.unit),
            f"{self.peer}: {figure(statistics.median(self.theirs), self.unit)}",
            f"{statistics.median(ratios):.2f} ({min(ratios):.2f} to {max(ratios):.2f})",
            f"{self.bar:g}",
            "met" if self.is_met else "MISSED",
            self.limit,
        ]
        return f"| {' | '.join(cells)} |"


def figure(value: float, unit: str) -> str:
    """Returns a number with its unit."""
    number = f"{value:,.0f}" if value >= 100 else f"{value:.3g}"
    return number + (unit if unit == "/s" else f" {unit}")


def processor_ticks() -> tuple[int, int]:
    """Returns the idle and the total ticks of all processors."""
    with open("/proc/stat") as file:
        ticks = [int(word) for word in file.readline().split()[1:8]]
    return ticks[3], sum(ticks)


def wait_until_quiet() -> None:
    """Waits for background work to end, so that it is not charged to the next measurement."""
    deadline = time.monotonic() + IDLE_SECONDS
    while time.monotonic() < deadline:
        before = processor_ticks()
        time.sleep(0.2)
        after = processor_ticks()
        if after[0] - before[0] >= IDLE_SHARE * (after[1] - before[1]):
            return


def alternate(
    pair: tuple[Subject, Subject], rounds: int, measure: Callable[[Subject], Result]
) -> tuple[list[Result], list[Result]]:
    """Measures both subjects in each round. They take turns to go first."""
    results: tuple[list[Result], list[Result]] = ([], [])
    for number in range(rounds):
        for side in (number % 2, 1 - number % 2):
            wait_until_quiet()
            results[side].append(measure(pair[side]))
    return results
