#!/usr/bin/env python3
"""Writes a bare Git repository of made-up configuration for benchmarks.

The same options give the same repository. The first commit of its branch `main` has a namespace
for every hundred files, with one or two folders each, of YAML, JSON and TOML (80, 15 and 5 %).
Sizes are log-normal: half of the files are below 0.4 KB and 95 % below 25 KB, up to 1 MB. These
are the sizes of raw configuration in "Holistic Configuration Management at Facebook" (SOSP 2015).
All files together give exactly `--keys` keys, and larger files give more of them. Long values fill
the rest of a size. A tenth of the files is valid by one of two schemas. Each of the `--edits`
commits that follow changes one number of one small file. Prints what the first commit holds.

usage: repository.py DIRECTORY [--files N] [--keys N] [--seed N] [--edits N]
"""

import argparse
import json
import math
import os
import random
import statistics
import subprocess
import sys
from random import Random

from documents import MAKERS, Document
from schemas import DATABASE_SCHEMA, SERVICE_SCHEMA
from values import LARGEST_BYTES, WORDS, Pool
from writers import WRITERS

MEDIAN_BYTES, P95_BYTES = 400, 25_000
KEY_BYTES = 40  # Bytes of a file that make room for one key.
NAMESPACE_FILES = 100
FORMATS = {"yaml": 80, "json": 15, "toml": 5}
SERVICES, DATABASES = 0.08, 0.02  # Shares of the files that have a schema.
CHECKED_BYTES, CHECKED_KEYS = 300, 5  # Minimum of a file that has a schema.
EDITED_BYTES = 2000  # Maximum of a file that is edited.
FIRST_SECOND = 1_700_000_000
PERSON = "Benchmark <benchmark@example.com>"
FOLDERS = ["production", "staging", "shared", "europe", "america", "asia", "edge", "batch"]

SETTINGS = """apiVersion: configsync/v1
name: bench
files:
  - match: "**/service*.yaml"
    schema: schemas/service.json
  - match: "**/database*.yaml"
    schema: schemas/database.json
limits: {{ maxKeys: {keys} }}
"""


class Plan:
    """Size, number of keys, kind, format and path of a file that is not made yet."""

    def __init__(self, size: int) -> None:
        self.size = size
        self.room = max(1, size // KEY_BYTES)
        self.keys = 1
        self.kind, self.format, self.path = "plain", "yaml", ""


def planned(chance: Random, files: int, keys: int) -> list[Plan]:
    """Returns the plans of all files in the order of their paths."""
    plans = [Plan(size) for size in sizes(chance, files)]
    share_keys(chance, plans, keys)
    for plan in plans:
        plan.format = chance.choices(list(FORMATS), list(FORMATS.values()))[0]
    choose_checked(chance, plans)
    name_files(chance, plans)
    return sorted(plans, key=lambda plan: plan.path)


def sizes(chance: Random, count: int) -> list[int]:
    """Returns `count` sizes in a random order.

    They are evenly spaced quantiles, so that few files have the same distribution as many.
    """
    spread = math.log(P95_BYTES / MEDIAN_BYTES) / statistics.NormalDist().inv_cdf(0.95)
    normal = statistics.NormalDist(math.log(MEDIAN_BYTES), spread)
    found = [
        min(LARGEST_BYTES, round(math.exp(normal.inv_cdf((index + 0.5) / count))))
        for index in range(count)
    ]
    chance.shuffle(found)
    return found


def share_keys(chance: Random, plans: list[Plan], total: int) -> None:
    """Shares `total` keys among the files, at least one for each.

    The number grows with the square root of the size, times a random factor.
    """
    if not len(plans) <= total <= sum(plan.room for plan in plans):
        sys.exit(f"repository: {len(plans)} files of these sizes can't have {total} keys")
    weights = [math.sqrt(plan.size) * chance.lognormvariate(0, 0.4) for plan in plans]

    def shares(scale: float) -> list[int]:
        return [
            max(1, min(plan.room, round(scale * weight)))
            for plan, weight in zip(plans, weights, strict=True)
        ]

    low, high = 0.0, float(total)
    for _ in range(64):
        middle = (low + high) / 2
        low, high = (middle, high) if sum(shares(middle)) <= total else (low, middle)
    counts = shares(low)
    missing = total - sum(counts)
    for plan, count in zip(plans, counts, strict=True):
        plan.keys = min(plan.room, count + missing)
        missing -= plan.keys - count


def choose_checked(chance: Random, plans: list[Plan]) -> None:
    """Chooses the files that are services or databases."""
    able = [
        plan
        for plan in plans
        if plan.format == "yaml" and plan.keys >= CHECKED_KEYS and plan.size >= CHECKED_BYTES
    ]
    services, databases = round(SERVICES * len(plans)), round(DATABASES * len(plans))
    chosen = chance.sample(able, min(len(able), services + databases))
    for index, plan in enumerate(chosen):
        plan.kind = "service" if index < services else "database"


def name_files(chance: Random, plans: list[Plan]) -> None:
    """Chooses the paths.

    A folder holds either files or folders, and no two files differ only in their format.
    """
    count = max(1, len(plans) // NAMESPACE_FILES)
    namespaces = [f"{chance.choice(WORDS)}-{number:04d}" for number in range(count)]
    folders = [chance.sample(FOLDERS, chance.randint(1, 2)) for _ in namespaces]
    for index, plan in enumerate(plans):
        number = index % count
        stem = "-".join(chance.sample(WORDS, 2)) if plan.kind == "plain" else plan.kind
        plan.path = (
            f"{namespaces[number]}/{chance.choice(folders[number])}/"
            f"{stem}-{index // count:03d}.{plan.format}"
        )


def made(chance: Random, pool: Pool, plan: Plan) -> tuple[Document, bytes]:
    """Returns the document of a file and its bytes."""
    document = MAKERS[plan.kind](chance, plan.keys)
    text = WRITERS[plan.format]
    written = text(document).encode()
    missing = plan.size - len(written)
    if missing < 16 or not document.texts + document.longer:
        return document, written
    document.grow(chance, pool, missing)
    return document, text(document).encode()


class Import:
    """A `git fast-import` into a new repository."""

    def __init__(self, directory: str) -> None:
        if os.path.isdir(directory) and os.listdir(directory):
            sys.exit(f"repository: {directory} is not empty")
        subprocess.run(
            ["git", "init", "--quiet", "--bare", "--initial-branch=main", directory], check=True
        )
        command = ["git", "-C", directory, "fast-import", "--quiet", "--done", "--depth=0"]
        self.process = subprocess.Popen(command, stdin=subprocess.PIPE)
        self.commits = 0

    def send(self, text: str, data: bytes = b"") -> None:
        """Writes a command and its data."""
        assert self.process.stdin
        self.process.stdin.write(text.encode() + data + b"\n")

    def commit(self, subject: str) -> None:
        """Begins a commit, one minute after the one before."""
        self.commits += 1
        message = f"{subject}\n".encode()
        self.send(
            f"commit refs/heads/main\n"
            f"committer {PERSON} {FIRST_SECOND + 60 * self.commits} +0000\n"
            f"data {len(message)}\n",
            message,
        )

    def file(self, name: str, data: bytes) -> None:
        """Adds or replaces a file in the commit."""
        self.send(f"M 100644 inline {name}\ndata {len(data)}\n", data)

    def finish(self) -> None:
        """Waits until Git has written everything."""
        self.send("done")
        self.process.communicate()
        if self.process.returncode != 0:
            sys.exit("repository: git fast-import failed")


def add_settings(target: Import, keys: int) -> None:
    """Adds configsync.yaml and the schemas to the commit."""
    target.file("configsync.yaml", SETTINGS.format(keys=max(1_000_000, keys)).encode())
    for name, schema in ("database", DATABASE_SCHEMA), ("service", SERVICE_SCHEMA):
        target.file(f"schemas/{name}.json", (json.dumps(schema, indent=2) + "\n").encode())


def add_edits(
    chance: Random, target: Import, small: list[tuple[Plan, Document]], count: int
) -> None:
    """Adds `count` commits that each change a number in one of the small files."""
    if count and not small:
        sys.exit("repository: there is no small file to edit")
    for _ in range(count):
        plan, document = chance.choice(small)
        document.edit(chance)
        target.commit(f"Change {plan.path}")
        target.file(plan.path, WRITERS[plan.format](document).encode())


def write(arguments: argparse.Namespace) -> tuple[list[int], list[int]]:
    """Writes the repository.

    Returns the sizes of the files in the first commit, and the numbers of services and databases.
    """
    chance = random.Random(arguments.seed)
    pool = Pool(chance)
    plans = planned(chance, arguments.files, arguments.keys)
    target = Import(arguments.directory)
    target.commit(f"Add {arguments.files} files")
    add_settings(target, arguments.keys)
    written: list[int] = []
    small: list[tuple[Plan, Document]] = []
    kept = 20 * arguments.edits / len(plans)
    for plan in plans:
        document, data = made(chance, pool, plan)
        target.file(plan.path, data)
        written.append(len(data))
        if len(data) <= EDITED_BYTES and document.numbers and chance.random() < kept:
            small.append((plan, document))
    add_edits(chance, target, small, arguments.edits)
    target.finish()
    return written, [sum(plan.kind == kind for plan in plans) for kind in ("service", "database")]


def main() -> None:
    """Writes the repository that the arguments ask for, and prints its size."""
    parser = argparse.ArgumentParser(description="Writes a repository for benchmarks.")
    parser.add_argument("directory")
    parser.add_argument("--files", type=int, default=100_000)
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--edits", type=int, default=200)
    arguments = parser.parse_args()
    written, (services, databases) = write(arguments)
    written.sort()
    half, most = written[len(written) // 2], written[len(written) * 95 // 100]
    print(
        f"{len(written):,} files, {sum(written):,} bytes, {arguments.keys:,} keys;"
        f" sizes: P50 {half:,}, P95 {most:,}, largest {written[-1]:,} bytes;"
        f" {services:,} services and {databases:,} databases have schemas;"
        f" {arguments.edits:,} edits"
    )


if __name__ == "__main__":
    main()
