"""The rows of targets.py for everyday commands in a realistic repository, at two sizes."""

import argparse
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

from bars import Row, wait_until_quiet
from cluster import Cluster
from command_targets import RELEASE
from company import Company
from runs import Run

USUAL, LARGE = 200, 2000
HISTORY = 100
BURST = 200
# One commit in ten changes a key that the policy reads, except in the burst.
SCALES_EVERY = 10
KEY = "/production/service-1/queue/batch"
# The commands that need a store, and those that don't.
STORE_COMMANDS = ["plan", "rollback --dry-run", "rollback --to HEAD~20 --dry-run", "status", "log"]
FILE_COMMANDS = [
    "validate",
    f"build --explain {KEY}",
    f"set {KEY} 7",
    "diff HEAD~..HEAD",
    "validate --rev short --base main",
    "validate --rev long --base main",
    "plan --rev short --base main",
]


def milliseconds(company: Company, words: str, *flags: str) -> float:
    """Returns the CPU time of a command. Only `diff` and `plan` may exit with 1."""
    run = Run([RELEASE, *words.split(), *flags], str(company.path))
    if run.code > words.startswith(("diff", "plan")) or run.code < 0:
        run.fail()
    company.run("git", "reset", "--quiet", "--hard")
    return 1e3 * run.processor_seconds


def measure(services: int) -> dict[str, float]:
    """Returns the CPU time of each task in a new repository, with a new member."""
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        company = Company(RELEASE, Path(folder), services)
        company.commit(HISTORY, scales_every=SCALES_EVERY)
        company.commit(1, "short")
        company.commit(BURST, "long", scales_every=SCALES_EVERY)
        company.run("git", "gc", "--quiet")
        wait_until_quiet()
        times = {words: milliseconds(company, words) for words in FILE_COMMANDS}
        base = company.run("git", "rev-parse", "main")
        times["--base ID"] = milliseconds(company, "validate --rev short --base", base)
        company.run(RELEASE, "secret", "master", "keygen", "--out", f"{folder}/master.key")
        encryption = Path(folder, "encryption.yaml")
        encryption.write_text(
            "apiVersion: configsync/v1\nmasterKeys: [local: {file: master.key}]\n"
        )
        server = [RELEASE, "server", "--encryption-config", str(encryption)]
        cluster = Cluster("member", server, 1, folder)
        stack.callback(cluster.stop)
        store = ["--endpoints", cluster.leader()]
        secrets = ["--secret-key", str(company.key)]
        times["first sync"] = milliseconds(company, "apply", *store, *secrets)
        company.commit(2)
        times["apply"] = milliseconds(company, "apply", *store, *secrets)
        company.commit(2 + BURST)
        burst = milliseconds(company, "apply", *store, *secrets)
        times["a commit"] = (burst - times["apply"]) / BURST
        company.commit(20, scales_every=SCALES_EVERY)
        milliseconds(company, "apply", *store, *secrets)
        for words in STORE_COMMANDS:
            times[words] = milliseconds(
                company, words, *store, *(secrets if words == "plan" else [])
            )
        return times


def daily(options: argparse.Namespace) -> Iterator[Row]:
    """Compares the tasks that walk commits with those that don't, and both sizes."""
    usual, large = ([measure(size) for _ in range(options.long_rounds)] for size in (USUAL, LARGE))
    for work, peer, bar in [
        ("a commit", "validate", 1 / 50),
        ("validate --rev short --base main", "--base ID", 3),
        ("validate --rev long --base main", "--base ID", 8),
        ("rollback --to HEAD~20 --dry-run", "rollback --dry-run", 1.5),
    ]:
        ours, theirs = ([times[task] for times in usual] for task in (work, peer))
        yield Row(work, ours, peer, theirs, "ms", bar, "")
    for task in usual[0]:
        ours, theirs = ([times[task] for times in rounds] for rounds in (large, usual))
        bar = 1.5 if task == "a commit" else LARGE / USUAL
        yield Row(f"{task}, {LARGE:,} services", ours, f"{USUAL} services", theirs, "ms", bar, "")
