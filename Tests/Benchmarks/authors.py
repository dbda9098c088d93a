#!/usr/bin/env python3
"""Measures `set` beside `validate`, and the time from a save to a program under `exec --repo`."""

import argparse
import statistics
import subprocess
import tempfile
import time
from pathlib import Path

from cluster import PROGRAM
from runs import Run

NAMESPACES = ["base", "development", "staging", "production"]
KEY = "staging/service7/key3"


def make_repository(root: Path, files: int) -> None:
    """Commits services with 20 shared keys, of which each environment overrides five."""
    layers = ", ".join(f"{name}: [base]" for name in NAMESPACES[1:])
    (root / "configsync.yaml").write_text(f"apiVersion: configsync/v1\nlayers: {{{layers}}}\n")
    for namespace in NAMESPACES:
        (root / namespace).mkdir()
        text = "".join(f"key{key}: {key}\n" for key in range(20 if namespace == "base" else 5))
        for service in range(files // len(NAMESPACES)):
            (root / namespace / f"service{service}.yaml").write_text(f"id: {service}\n{text}")
    author = ["-c", "user.name=Bench", "-c", "user.email=bench@example.com"]
    for arguments in (["init", "-q"], ["add", "-A"], [*author, "commit", "-qm", "First"]):
        subprocess.run(["git", *arguments], cwd=root, check=True)


def seconds(command: list[str], root: Path) -> float:
    """Returns the time of a command, which must succeed."""
    run = Run(command, str(root))
    if run.code != 0:
        run.fail()
    return run.seconds


def save_latencies(program: str, root: Path, rounds: int) -> list[float]:
    """Returns the time from each save to the start of the process that has the new value."""
    command = [program, "exec", "--repo", ".", "--prefix", "/staging/service7/", "--"]
    script = ["sh", "-c", 'echo "$KEY3"; exec sleep 1000']
    latencies = []
    with subprocess.Popen(
        command + script, cwd=root, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
    ) as service:
        assert service.stdout
        service.stdout.readline()
        for value in range(100, 100 + rounds):
            # The saves fall at different points between two polls, after the process has settled.
            time.sleep(2.5 + value % 7 * 0.03)
            begin = time.monotonic()
            (root / "staging/service7.yaml").write_text(f"key3: {value}\n")
            assert service.stdout.readline() == f"{value}\n"
            latencies.append(time.monotonic() - begin)
        service.terminate()
    return latencies


def main() -> None:
    """Prints the figures."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--program", default=PROGRAM)
    parser.add_argument("--files", type=int, default=2000)
    parser.add_argument("--rounds", type=int, default=11)
    options = parser.parse_args()
    with tempfile.TemporaryDirectory() as folder:
        root = Path(folder)
        make_repository(root, options.files)
        pairs = [
            (
                seconds([options.program, "validate"], root),
                seconds([options.program, "set", KEY, str(value + 10)], root),
            )
            for value in range(options.rounds)
        ]
        validate, edit = (statistics.median(times) for times in zip(*pairs, strict=True))
        print(
            f"validate {validate:.2f} s; set {edit:.2f} s: {edit / validate:.2f} times (target: 2)"
        )
        latencies = save_latencies(options.program, root, options.rounds)
        print(
            f"from a save to the program: median {statistics.median(latencies):.2f} s, "
            f"maximum {max(latencies):.2f} s (target: 1 s)"
        )


if __name__ == "__main__":
    main()
