#!/usr/bin/env python3
"""Runs a tier of the tests, or the tests that match a name. They must be built.

The traits `.integration` and `.slow` put a Swift test in those tiers, and every other one is in the
quick tier. A scenario names its tier in its header, so the tiers run each test once.
"""

import argparse
import os
import signal
import sys
import time
from pathlib import Path

import scenario_runner
import scenarios
import skips
import swift_tests
from products import ROOT, products
from scenarios import Scenario
from test_results import Results

# Tests spend much of their time waiting for servers, so several share a core.
WIDTH = 3 * len(os.sched_getaffinity(0))
# Tests that depend on a short real time limit run after all others, and only this many at a time.
TIMED_WIDTH = 2
# The traits that the Swift tests of each tier have, or lack.
TRAITS = {
    "quick": {"integration": False, "slow": False},
    "integration": {"integration": True, "slow": False},
    "slow": {"slow": True},
}


class Run:
    """One invocation, with the programs that it tests."""

    def __init__(self, options: argparse.Namespace) -> None:
        built: Path = options.products or products()
        binary: str = os.environ.get("TESTED_PROGRAM") or str(built / "configsync")
        self.binary: Path = Path(binary).absolute()
        self.program = swift_tests.TestProgram(
            path=built.absolute() / "configsyncPackageTests.xctest",
            events=ROOT / ".build/test-events.jsonl",
            stall_seconds=options.stall_seconds,
        )
        self.program.events.parent.mkdir(exist_ok=True)
        self.scenarios: list[Scenario] = scenarios.find()

    def tier(self, tier: str) -> Results:
        """Runs the Swift tests and the scenarios of a tier, and then the timed ones of both."""
        # `ONLY` builds the binary only for the tests of the CLI.
        has_binary = os.environ.get("ONLY", "") in ("", "CLI")
        own = [each for each in self.scenarios if each.tier == tier and has_binary]
        results = Results()
        for is_timed, width in ((False, WIDTH), (True, TIMED_WIDTH)):
            selection = swift_tests.selection(TRAITS[tier] | {"timed": is_timed})
            results.add(self.program.run(selection, width, integration=tier != "quick"))
            selected = [each for each in own if each.is_timed == is_timed]
            results.add(scenario_runner.run(selected, self.binary, width))
        return results

    def matching(self, name: str) -> Results:
        """Runs the scenario with this name, or else the Swift tests whose IDs match it."""
        if selected := [each for each in self.scenarios if each.name == name]:
            return scenario_runner.run(selected, self.binary, width=1)
        return self.program.run(["--filter", name], WIDTH, integration=True)


def problems_of(results: Results, options: argparse.Namespace) -> list[str]:
    """Prints the skipped tests, and returns a line for each reason why the run failed."""
    problems = [f"{name} failed" for name in results.failed]
    unlisted = skips.report(results.skipped, skips.read_allowed(skips.ALLOWED))
    # The slow tier is a condition for a release, so it is as strict as CI.
    if os.environ.get("CI") == "true" or options.tier == "slow":
        problems += [f"{name} was skipped, but {skips.ALLOWED.name} lacks it" for name in unlisted]
    # A module may have no tests in one of the tiers.
    may_be_empty = options.tier and os.environ.get("ONLY")
    if not results.seconds and not results.skipped and not problems and not may_be_empty:
        problems.append(f"no test matches '{options.filter or options.tier}'")
    elif options.filter and not results.seconds and not problems:
        problems.append(f"every test that matches '{options.filter}' was skipped")
    return problems


def main() -> int:
    """Runs the tests, and returns 0 if they passed."""
    parser = argparse.ArgumentParser(description=__doc__)
    choice = parser.add_mutually_exclusive_group(required=True)
    choice.add_argument("tier", nargs="?", choices=scenarios.TIERS)
    choice.add_argument("--filter", help="a scenario, or a regular expression for Swift tests")
    parser.add_argument("--products", type=Path, help="the build directory; by default, SwiftPM's")
    parser.add_argument("--stall-seconds", type=float, default=swift_tests.STALL_SECONDS)
    options = parser.parse_args()
    for number in (signal.SIGTERM, signal.SIGHUP, signal.SIGINT):
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    # The test program writes to the same output, and the order of the lines must hold.
    sys.stdout.reconfigure(line_buffering=True)  # type: ignore[union-attr]
    started = time.monotonic()
    try:
        run = Run(options)
    except scenarios.HeaderError as error:
        print(error)
        return 1
    results = run.matching(options.filter) if options.filter else run.tier(options.tier)
    if options.tier and results.seconds:
        print("The slowest tests:", *results.slowest(), sep="\n")
    problems = problems_of(results, options)
    for problem in problems:
        print(f"error: {problem}")
    print(
        f"{options.tier or options.filter}: {len(results.seconds)} ran, {len(results.failed)} "
        f"failed and {len(results.skipped)} were skipped in {time.monotonic() - started:.0f} s"
    )
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main())
