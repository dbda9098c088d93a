"""The rows of targets.py for the commands that people wait for: startup and `validate`."""

import argparse
import functools
import glob
import os
import platform
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator

import floors
from bars import Row, alternate, figure
from cluster import ROOT
from runs import Run
from validators import PEERS, SCHEMA, Sample, peer_program

# Linking affects the startup time, so these rows measure the binary that users install.
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()]
RELEASE = os.path.join(ROOT, "dist", f"configsync-linux-{ARCHITECTURE}")
CUE = os.path.join(ROOT, ".build-bench", "cue", "bin", "cue")
# A round repeats a command for at least this long, and takes the median.
ROUND_SECONDS = 1.0


def rate(command: list[str], folder: str | None = None, items: int = 1) -> float:
    """Returns the items per second of a command, which must succeed."""
    times: list[float] = []
    while sum(times) < ROUND_SECONDS:
        run = Run(command, folder)
        if run.code != 0:
            run.fail()
        times.append(run.seconds)
    return items / statistics.median(times)


def startup(options: argparse.Namespace) -> Iterator[Row]:
    """Measures `--version` beside `etcdctl version`."""
    etcd = subprocess.check_output([os.path.join(ROOT, "Scripts", "newest-etcd.sh")], text=True)
    commands = ([RELEASE, "--version"], [etcd.strip() + "ctl", "version"])
    ours, theirs = alternate(commands, options.rounds, rate)
    floor = f"`true`: {figure(rate(['true']), '/s')}"
    yield Row("`--version`", ours, "etcdctl", theirs, "/s", 1, floor)


def sourcemeta() -> str:
    """Returns the path of Sourcemeta's binary. Its package's launcher would start Python first."""
    peer_program("python")
    name = "jsonschema-linux-" + platform.machine().replace("aarch64", "arm64")
    path = glob.glob(f"{PEERS}/lib/*/site-packages/sourcemeta_jsonschema/{name}")[0]
    os.chmod(path, 0o755)
    return path


def require_detection(command: list[str], folder: str, invalid: str) -> None:
    """Ends the benchmark unless a validator reports the invalid file."""
    run = Run(command, folder)
    if invalid not in run.output + run.errors:
        sys.exit(f"bench: {command[0]} did not report {invalid}")


def validation(options: argparse.Namespace) -> Iterator[Row]:
    """Measures `validate` with a schema, beside three other validators."""
    script = os.path.join(ROOT, "Tests", "Benchmarks", "python_validator.py")
    peers = [
        ("cue vet", [CUE, "vet", "jsonschema:", SCHEMA, "yaml:"], 20, 1.5),
        ("Sourcemeta", [sourcemeta(), "validate", SCHEMA], 2000, 1.2),
        ("PyYAML", [peer_program("python"), script, SCHEMA], 2000, 5),
    ]
    for name, peer, count, bar in peers:
        with tempfile.TemporaryDirectory() as folder:
            sample = Sample(options.repository, count, folder)
            commands = ([RELEASE, "validate"], [*peer, *sample.names])
            measure = functools.partial(rate, folder=folder, items=count)
            ours, theirs = alternate(commands, options.rounds, measure)
            parsing = floors.libyaml([os.path.join(folder, file) for file in sample.names])
            invalid = sample.plant()
            for command in commands:
                require_detection(command, folder, invalid)
        floor = f"libyaml alone, one thread: {figure(count / parsing, '/s')}"
        yield Row(f"`validate`, {count:,} files", ours, name, theirs, "/s", bar, floor)
