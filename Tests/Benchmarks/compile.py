#!/usr/bin/env python3
"""Measures how long a large repository and its edits take to compile, and compares validators.

Makes the repository (repository.py) unless `--repository` names one, and prints what compile-bench
(release build) measures on it.

Then `configsync validate`, check-jsonschema, and PyYAML with jsonschema check some of its files by
a schema, in turn, on one machine and in one run. Prints the median time of each, the processor time
and the highest memory use as the kernel reports them, and the median of the ratios of the rounds.
The exit code is not 0 if a program calls one of these files invalid. Before that, each program has
to find the only invalid file of a few.

usage: compile.py [--repository DIRECTORY] [--files N] [--keys N] [--seed N] [--edits N]
                  [--peer-files N] [--rounds N]
"""

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from typing import Any, TypeAlias

from cluster import ROOT
from runs import Run, built_program
from validators import VALIDATORS, Sample, peer_program

PLANTED_FILES = 20

# Output of compile-bench: for each of its steps, the measurements by their names.
Measures: TypeAlias = dict[str, dict[str, Any]]


def compile_bench(repository: str) -> tuple[Measures, Run]:
    """Runs compile-bench on a repository. Returns its measurements and the run."""
    run = Run([built_program("compile-bench"), repository])
    if run.code != 0:
        run.fail()
    return {line.pop("measure"): line for line in run.lines()}, run


def amount(name: str, value: float) -> str:
    """Returns a number with its unit, which the end of its name tells."""
    if name.endswith("seconds"):
        for unit, scale in ("s", 1), ("ms", 1e3):
            if value * scale >= 1:
                return f"{value * scale:,.2f} {unit}"
        return f"{value * 1e6:,.1f} µs"
    if name.endswith("bytes"):
        return f"{value / 2**20:,.1f} MiB"
    return f"{value:,}" if isinstance(value, int) else f"{value:,.2f}"


def print_measures(measures: Measures, run: Run) -> None:
    """Prints the measurements of compile-bench, and those of its whole process."""
    rows = [
        (measure if index == 0 else "", name.replace("_", " ").strip(), amount(name, value))
        for measure, values in measures.items()
        for index, (name, value) in enumerate(values.items())
    ]
    rows.append(("in all", "seconds", amount("seconds", run.seconds)))
    rows.append(("", "processor seconds", amount("seconds", run.processor_seconds)))
    rows.append(("", "peak bytes", amount("bytes", run.peak_bytes)))
    print(f"{'measure':<12} {'of it':<18} {'':>14}")
    for measure, name, value in rows:
        print(f"{measure:<12} {name:<18} {value:>14}")
    print(flush=True)


def check_planted(repository: str) -> None:
    """Checks that every validator finds the only invalid file of a small sample."""
    with tempfile.TemporaryDirectory() as folder:
        sample = Sample(repository, PLANTED_FILES, folder)
        planted = sample.plant()
        for name, validate in VALIDATORS.items():
            invalid, _ = validate(sample)
            if set(invalid) != {planted}:
                sys.exit(f"compile: {name} found {invalid}, but {planted} is invalid")


def measure(name: str, sample: Sample) -> Run:
    """Runs a validator on valid files."""
    invalid, run = VALIDATORS[name](sample)
    if invalid or run.code != 0:
        sys.exit(f"compile: {name} ended with {run.code} and called invalid: {invalid[:5]}")
    return run


def measured_rounds(sample: Sample, count: int) -> list[tuple[dict[str, Run], float]]:
    """Returns for each round the runs of the validators, and the seconds of compile-bench."""
    rounds = []
    for number in range(count):
        names = list(VALIDATORS) if number % 2 == 0 else list(reversed(VALIDATORS))
        runs = {name: measure(name, sample) for name in names}
        rounds.append((runs, compile_bench(sample.folder)[0]["full"]["seconds"]))
    return rounds


def print_peers(sample: Sample, rounds: list[tuple[dict[str, Run], float]]) -> None:
    """Prints the validators, and parts of their work that can be compared."""
    print(f"{len(sample.names):,} services, {amount('bytes', sample.size)}; rounds: {len(rounds)}")
    print(
        f"{'program':<34} {'time':>12} {'processor':>12} {'memory':>12} {'a file':>12} {'ratio':>7}"
    )
    base = [runs["configsync validate"].seconds for runs, _ in rounds]
    for name in VALIDATORS:
        runs = [runs[name] for runs, _ in rounds]
        print_row(name, [run.seconds for run in runs], base, sample, runs)
    parts = [runs["PyYAML, jsonschema"].answer() for runs, _ in rounds]
    whole = [seconds for _, seconds in rounds]
    print_row("compile-bench: full", whole, whole, sample)
    both = [one["load"] + one["check"] for one in parts]
    print_row(f"{parts[0]['loader']} and jsonschema", both, whole, sample)
    print_row("jsonschema alone", [one["check"] for one in parts], [], sample)


def print_row(
    name: str, seconds: list[float], base: list[float], sample: Sample, runs: Sequence[Run] = ()
) -> None:
    """Prints medians, and the ratio to the seconds in `base`, which has all rounds or none."""
    median = statistics.median(seconds)
    processor = memory = ratio = ""
    if runs:
        processor = amount("seconds", statistics.median(run.processor_seconds for run in runs))
        memory = amount("bytes", max(run.peak_bytes for run in runs))
    if base:
        ratios = [one / ours for one, ours in zip(seconds, base, strict=True)]
        ratio = f"{statistics.median(ratios):.2f}"
    each = amount("seconds", median / len(sample.names))
    print(
        f"{name:<34} {amount('seconds', median):>12} {processor:>12} {memory:>12} {each:>12}"
        f" {ratio:>7}",
        flush=True,
    )


def make_repository(directory: str, options: argparse.Namespace) -> None:
    """Makes the repository unless the directory already has files."""
    if os.path.isdir(directory) and os.listdir(directory):
        return
    script = os.path.join(ROOT, "Tests", "Benchmarks", "repository.py")
    flags = [f"--{name}={getattr(options, name)}" for name in ("files", "keys", "seed", "edits")]
    subprocess.run([sys.executable, script, directory, *flags], check=True)


def parsed_options() -> argparse.Namespace:
    """Reads the command line."""
    parser = argparse.ArgumentParser(description="Measures compiling, and compares validators.")
    parser.add_argument("--repository", help="made if it is not there, and kept")
    parser.add_argument("--files", type=int, default=100_000)
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--edits", type=int, default=200)
    parser.add_argument("--peer-files", type=int, default=2000)
    parser.add_argument("--rounds", type=int, default=3)
    return parser.parse_args()


def main() -> None:
    """Measures the repository, then the validators on a part of it."""
    options = parsed_options()
    for name in "compile-bench", "configsync":
        built_program(name)
    peer_program("python")
    with tempfile.TemporaryDirectory() as made, tempfile.TemporaryDirectory() as folder:
        repository = options.repository or made
        make_repository(repository, options)
        print_measures(*compile_bench(repository))
        check_planted(repository)
        sample = Sample(repository, options.peer_files, folder)
        print_peers(sample, measured_rounds(sample, options.rounds))


if __name__ == "__main__":
    main()
