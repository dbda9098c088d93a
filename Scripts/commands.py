#!/usr/bin/env python3
"""Prints the manual's page of commands, made from the program's own help.

usage: commands.py CONFIGSYNC

`make docs` and the Debian package add it to the reference.
"""

import json
import os
import subprocess
import sys
from collections.abc import Iterator
from typing import Any

INTRODUCTION = """# Commands

This page has the `--help` of every command. [Command line](cli.md) has the exit codes, and what the
commands have in common.

## Environment variables

A flag such as `--fetch-timeout` defaults to `CONFIGSYNC_FETCH_TIMEOUT` if the command's help lists
that variable. `NO_COLOR` disables colors.

## Cluster flags

Every command that connects to a cluster takes these flags:

"""

# Flags of every command, which the page leaves out.
EVERYWHERE = ("  --version  ", "  -h, --help  ")


def commands(command: dict[str, Any], path: tuple[str, ...] = ()) -> Iterator[tuple[str, ...]]:
    """Yields the path of each command that the help shows, the program itself first."""
    yield path
    for inner in command.get("subcommands", []):
        if inner["shouldDisplay"] and inner["commandName"] != "help":
            yield from commands(inner, (*path, inner["commandName"]))


def run(program: str, *arguments: str) -> str:
    """Returns the output of the program, without settings from the environment."""
    environment = {
        name: value for name, value in os.environ.items() if not name.startswith("CONFIGSYNC_")
    }
    environment["COLUMNS"] = "80"
    return subprocess.run(
        [program, *arguments], capture_output=True, text=True, check=True, env=environment
    ).stdout


def sections(program: str, path: tuple[str, ...]) -> list[str]:
    """Returns the paragraphs of a command's help, without the flags of every command."""
    lines = [line.rstrip() for line in run(program, "help", *(path or ["--all"])).split("\n")]
    text = "\n".join(line for line in lines if not line.startswith(EVERYWHERE)).strip()
    return [part for part in text.split("\n\n") if part != "OPTIONS:"]


def without_shared(parts: list[str], cluster: str, variables: list[str]) -> list[str]:
    """Replaces the cluster flags with a reference, and removes their environment variables."""
    if cluster not in parts:
        return parts
    result = []
    for part in parts:
        if part == cluster:
            result.append("CLUSTER: see 'Cluster flags'.")
        elif not part.startswith(variables[0]):
            result.append(part)
        elif own := [line for line in part.split("\n") if line not in variables]:
            result.append("\n".join([variables[0], *own]))
    return result


def once(part: str, command: str, first_use: dict[str, str]) -> str:
    """Replaces a group of flags that an earlier command has, too, with a reference."""
    title, _, flags = part.partition("\n")
    if title == "OPTIONS:" or not flags.startswith("  -"):
        return part
    first = first_use.setdefault(part, command)
    return part if first == command else f"{title} see 'configsync {first}'."


def main() -> int:
    """Prints the page."""
    if len(sys.argv) != 2:
        print(__doc__, file=sys.stderr)
        return 2
    program = sys.argv[1]
    tool = json.loads(run(program, "--experimental-dump-help"))["command"]
    print(INTRODUCTION, end="")
    # `get` has no environment variables beside those of the cluster flags.
    sample = sections(program, ("get",))
    cluster = next(part for part in sample if part.startswith("CLUSTER:"))
    print(f"```text\n{cluster}\n\n{sample[-1]}\n```\n")
    first_use: dict[str, str] = {}
    for path in commands(tool):
        heading = "#" * (2 + max(0, len(path) - 1))
        parts = without_shared(sections(program, path), cluster, sample[-1].split("\n"))
        text = "\n\n".join(once(part, " ".join(path), first_use) for part in parts)
        print(f"{heading} configsync {' '.join(path)}".rstrip())
        print(f"\n```text\n{text}\n```\n")
    return 0


if __name__ == "__main__":
    sys.exit(main())
