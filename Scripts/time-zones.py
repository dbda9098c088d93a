#!/usr/bin/env python3
"""Writes the names of time zones that configsync.yaml may use, as Swift code.

They come from this system's copy of the IANA database. The program has its own list, so that a file
is valid on every machine or on none.
"""

import pathlib

DATABASE = pathlib.Path("/usr/share/zoneinfo/tzdata.zi")
ROOT = pathlib.Path(__file__).parent.parent
OUTPUT = ROOT / "Sources/Config/Compiler/Settings/TimeZoneNames.swift"
COLUMNS = 105


def zone_names(lines: list[str]) -> list[str]:
    """Returns the names of all zones and links of the database."""
    names = {line.split()[1] for line in lines if line.startswith("Z ")}
    names |= {line.split()[2] for line in lines if line.startswith("L ")}
    return sorted(names - {"Factory"})


def rows(names: list[str]) -> list[str]:
    """Joins names to rows of at most `COLUMNS` characters."""
    found, row = [], ""
    for name in names:
        if len(row) + len(name) > COLUMNS:
            found.append(row)
            row = ""
        row += ("" if not row else " ") + name
    return [*found, row]


def main() -> None:
    """Writes the file."""
    lines = DATABASE.read_text().splitlines()
    version = lines[0].removeprefix("# version ")
    text = "\n    ".join(rows(zone_names(lines)))
    OUTPUT.write_text(
        f"/// The names of the IANA database {version}, links among them;"
        " made by Scripts/time-zones.py.\n"
        "enum TimeZoneNames {\n"
        "  static let all = Set(\n"
        f'    """\n    {text}\n    """.split {{ $0.isWhitespace }})\n'
        "}\n"
    )


if __name__ == "__main__":
    main()
