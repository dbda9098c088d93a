"""The rows of targets.py for the cost of the starter's policy in a large repository."""

import argparse
import functools
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path

from bars import Row, alternate
from cluster import Cluster
from command_targets import RELEASE, rate
from validators import git

SERVICES = 500
# Two environments inherit these keys from each service, which gives 24,000.
KEYS = 24
COMMITS = 300
# The policy is evaluated for the first commit, and again for the first one with previous keys.
WARM_UP = 2


def commit(folder: Path) -> None:
    """Commits all files."""
    git(str(folder), "add", "--all")
    identity = ["-c", "user.name=Benchmark", "-c", "user.email=benchmark@example.com"]
    git(str(folder), *identity, "commit", "--quiet", "--message", "Change")


def generate(folder: Path, *, has_policy: bool) -> None:
    """Adds services to the starter, each with replicas, and then commits that change other keys."""
    folder.mkdir()
    git(str(folder), "init", "--quiet", "--initial-branch=main")
    subprocess.run([RELEASE, "init", folder], check=True, capture_output=True)
    if not has_policy:
        settings = folder / "configsync.yaml"
        settings.write_text(settings.read_text().replace("policies: [policies/*.jsonnet]\n", ""))
    options = "".join(f"option{number}: value-{number}\n" for number in range(KEYS - 1))
    for number in range(SERVICES):
        (folder / f"config/base/service-{number}.yaml").write_text("replicas: 2\n" + options)
    (folder / "config/jobs").mkdir()
    for number in range(WARM_UP + COMMITS):
        (folder / "config/jobs/report.yaml").write_text(f"batch: {number}\n")
        commit(folder)


def commit_milliseconds(repository: Path) -> float:
    """Returns the time for each commit after the warm-up, which a new member gets one by one."""
    with ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory())
        cluster = Cluster("member", [RELEASE, "server"], 1, folder)
        stack.callback(cluster.stop)
        flags = ["--history", "full", "--repo", str(repository), "--endpoints", cluster.leader()]
        command = [RELEASE, "apply", *flags]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as apply:
            times = [time.monotonic() for line in apply.stdout or [] if "revision" in line]
    if apply.returncode != 0 or len(times) < WARM_UP + COMMITS:
        raise SystemExit(f"bench: apply reported {len(times)} of {WARM_UP + COMMITS} commits")
    return 1e3 * (times[WARM_UP + COMMITS - 1] - times[WARM_UP - 1]) / COMMITS


def validate_milliseconds(repository: Path) -> float:
    """Returns the time that `validate` takes."""
    return 1e3 / rate([RELEASE, "validate"], str(repository))


def policy(options: argparse.Namespace) -> Iterator[Row]:
    """Measures the same repository with and without the policy."""
    with tempfile.TemporaryDirectory() as root:
        pair = (Path(root, "with"), Path(root, "without"))
        for folder in pair:
            generate(folder, has_policy=folder.name == "with")
        compare = functools.partial(alternate, pair, options.rounds)
        ours, theirs = compare(validate_milliseconds)
        yield Row("`validate`, 24,000 keys", ours, "no policy", theirs, "ms", 1.25, "")
        ours, theirs = compare(commit_milliseconds)
        yield Row("a commit of other keys", ours, "no policy", theirs, "ms", 1.05, "")
