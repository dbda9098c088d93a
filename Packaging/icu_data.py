#!/usr/bin/env python3
"""Writes an object file with the part of Foundation's ICU data that the program can reach.

usage: icu_data.py LIB_FOUNDATION_ICU.a OUT.o

A package of ICU is a header that begins with its size, a count, the offsets of name and content of
each item, the names, and the contents. Offsets count from the header's end. Debian's icupkg can't
read one with as many names as Foundation's.
"""

import os
import re
import struct
import subprocess
import sys
import tempfile
from pathlib import Path

MEMBER = "icu_packaged_data.cpp.o"
# Time zones, Unicode's properties and normal forms, and the locale that all others fall back to.
KEPT = re.compile(
    rb"icudt\w+/(?!unames)(\w+\.(icu|nrm)|(root|en|en_001|en_US|en_US_POSIX|pool|res_index|icuver"
    rb"|zoneinfo64|timezoneTypes|metaZones|keyTypeData|supplementalData|metadata|langInfo"
    rb"|likelySubtags|numberingSystems|plurals|dayPeriods)\.res)"
)


def padded(content: bytes) -> bytes:
    """Returns the bytes with zeros up to ICU's alignment."""
    return content + bytes(-len(content) % 16)


def reduced(package: bytes) -> bytes:
    """Returns a package with the kept items."""
    (size,) = struct.unpack_from("<H", package)
    body = package[size:]
    (count,) = struct.unpack_from("<I", body)
    table = list(struct.iter_unpack("<II", body[4 : 4 + 8 * count]))
    ends = [start for _, start in table[1:]] + [len(body)]
    items = {}
    for (at, start), end in zip(table, ends, strict=True):
        name = body[at : body.index(0, at)]
        if KEPT.fullmatch(name):
            items[name + b"\0"] = padded(body[start:end])
    names = b"".join(items)
    if b"/zoneinfo64.res" not in names:
        sys.exit("icu_data: the package has no time zones")
    head = struct.pack("<I", len(items))
    at = 4 + 8 * len(items)
    start = len(padded(bytes(at) + names))
    for name, content in items.items():
        head += struct.pack("<II", at, start)
        at, start = at + len(name), start + len(content)
    return package[:size] + padded(head + names) + b"".join(items.values())


def main() -> None:
    """Converts the archive's member."""
    archive, target = (str(Path(name).resolve()) for name in sys.argv[1:])
    with tempfile.TemporaryDirectory() as folder:

        def run(*command: str, text: str = "") -> str:
            return subprocess.check_output(command, cwd=folder, text=True, input=text)

        run("ar", "x", archive, MEMBER)
        (symbol,) = run("nm", "--extern-only", "--just-symbols", MEMBER).split()
        run("objcopy", "-O", "binary", "-j", ".rodata*", MEMBER, "whole")
        Path(folder, "kept").write_bytes(reduced(Path(folder, "whole").read_bytes()))
        source = f'.section .rodata\n.balign 16\n.globl {symbol}\n{symbol}: .incbin "kept"\n'
        compiler = os.environ.get("CC", "clang").split()
        run(*compiler, "-x", "assembler", "-c", "-o", target, "-", text=source)


if __name__ == "__main__":
    main()
