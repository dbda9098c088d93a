#!/usr/bin/env python3
"""Writes a man page for each command, from the program's own help.

usage: man_pages.py CONFIGSYNC FOLDER
"""

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any


def escaped(text: str) -> str:
    """Returns a line that roff shows as it is."""
    return "\\&" + text.replace("\\", "\\e").replace("-", "\\-").replace("'", "\\(aq")


def sections(help_text: str) -> Iterator[str]:
    """Yields the lines of roff for a help text whose lines are not wrapped."""
    title = ""
    for line in re.sub(r"\n {20,}", "  ", help_text).splitlines():
        if heading := re.match(r"([A-Z][A-Z ,()'-]+?)(?:, each .*)?:(?: |$)(.*)", line):
            title = {"OVERVIEW": "DESCRIPTION", "USAGE": "SYNOPSIS"}.get(heading[1], heading[1])
            yield from (f'.SH "{title}"', escaped(heading[2]))
        elif title != "DESCRIPTION" and (item := re.match(r"  (\S.*?)  +(.*)", line)):
            yield from (".TP", f"\\fB{escaped(item[1])}\\fR", escaped(item[2]))
        elif line.startswith(" "):
            yield from (".RS 2", escaped(line.strip()), ".RE")
        else:
            yield escaped(line) if line else ".PP"


def run(*arguments: str) -> str:
    """Returns the program's output, without settings from the environment."""
    environment = {"PATH": os.environ["PATH"], "COLUMNS": "10000"}
    return subprocess.check_output([sys.argv[1], *arguments], text=True, env=environment)


def write(command: dict[str, Any], path: list[str]) -> str:
    """Writes the pages of a command and its subcommands, and returns the name of its own."""
    name = "-".join(["configsync", *path])
    inner = [
        write(other, [*path, other["commandName"]])
        for other in command.get("subcommands", [])
        if other["shouldDisplay"] and other["commandName"] != "help"
    ]
    lines = [f'.TH {name.upper()} 1 "" configsync', ".ad l", ".nh", ".SH NAME"]
    lines += [f"{name} \\- {escaped(command['abstract'])}", *sections(run("help", *path))]
    lines += [".SH SEE ALSO", ", ".join(f"{page}(1)" for page in inner or ["configsync"])]
    lines += [".PP", "The manual is in /usr/share/doc/configsync."]
    Path(sys.argv[2], name + ".1").write_text("\n".join(lines) + "\n")
    return name


if __name__ == "__main__":
    write(json.loads(run("--experimental-dump-help"))["command"], [])
