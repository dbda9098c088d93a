"""Collects the results of a tier's Swift tests and scenarios."""

from dataclasses import dataclass, field

SLOWEST_COUNT = 20


@dataclass
class Results:
    """The outcome of some tests, by name."""

    seconds: dict[str, float] = field(default_factory=dict)
    failed: list[str] = field(default_factory=list)
    # The reason for each skip.
    skipped: dict[str, str] = field(default_factory=dict)

    def add(self, other: "Results") -> None:
        """Merges the results of other tests into these."""
        self.seconds |= other.seconds
        self.failed += other.failed
        self.skipped |= other.skipped

    def slowest(self) -> list[str]:
        """Returns a line for each of the slowest tests."""
        ranked = sorted(self.seconds.items(), key=lambda item: (-item[1], item[0]))
        return [f"{seconds:7.1f} s  {name}" for name, seconds in ranked[:SLOWEST_COUNT]]
