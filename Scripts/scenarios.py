"""Finds the scenarios in Tests/CLITests, and reads their headers.

A header follows the shebang. CONTRIBUTING.md describes its fields:

    # tier: integration
    # needs: gitea python:browser
    # timed: the lease lasts 3 s
"""

import re
from dataclasses import dataclass
from pathlib import Path

import scenario_tools
from products import ROOT

DIRECTORY = ROOT / "Tests/CLITests"
TIERS = ("quick", "integration", "slow")
HEADER = re.compile(
    r"#!.*\n# tier: (?P<tier>.+)\n# needs: (?P<needs>.+)\n(?P<timed># timed: \S.*\n)?"
    r"(?P<long># long: \S.*\n)?"
)
# The first line of a file that scenarios only source.
LIBRARY = "# shellcheck shell=bash\n"


class HeaderError(Exception):
    """One or more scripts have a missing or invalid header."""


@dataclass(frozen=True)
class Scenario:
    """A script that uses configsync as its users do."""

    name: str
    tier: str
    needs: tuple[str, ...]
    is_timed: bool
    is_long: bool

    def missing_tools(self) -> list[str]:
        """Returns the tools that the scenario needs, and that this machine lacks."""
        return [tool for tool in self.needs if not scenario_tools.is_available(tool)]


def parse(name: str, text: str) -> Scenario:
    """Returns the scenario that a script declares, or raises `HeaderError`."""
    header = HEADER.match(text)
    if not header:
        raise HeaderError(
            "no header. Start a scenario with a shebang, '# tier: TIER' and '# needs: TOOL...', "
            f"or a file that is only sourced with '{LIBRARY.strip()}'"
        )
    if header["tier"] not in TIERS:
        raise HeaderError(f"unknown tier '{header['tier']}'. The tiers are {', '.join(TIERS)}")
    needs = () if header["needs"] == "none" else tuple(header["needs"].split())
    if unknown := [tool for tool in needs if tool not in scenario_tools.TOOLS]:
        raise HeaderError(f"unknown tool '{unknown[0]}'. Scripts/scenario_tools.py lists the tools")
    if re.search(r"^# timed\b", text[header.end() :], re.MULTILINE):
        raise HeaderError("'# timed: LIMIT' must follow '# needs:', and name the limit")
    return Scenario(
        name, header["tier"], needs, is_timed=bool(header["timed"]), is_long=bool(header["long"])
    )


def find(directory: Path = DIRECTORY) -> list[Scenario]:
    """Returns the scenarios in the subdirectories, or raises `HeaderError` for all invalid ones."""
    scenarios: list[Scenario] = []
    errors: list[str] = []
    for script in sorted(directory.glob("*/**/*.sh")):
        text = script.read_text()
        if text.startswith(LIBRARY):
            continue
        try:
            scenarios.append(parse(str(script.relative_to(directory).with_suffix("")), text))
        except HeaderError as error:
            errors.append(f"{script.relative_to(ROOT)}:1: error: {error}")
    if errors:
        raise HeaderError("\n".join(errors))
    return scenarios
