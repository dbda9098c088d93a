#!/usr/bin/env python3
"""Checks the links of all Markdown files, and the pages that other files name by their path."""

import functools
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
CODE = re.compile(r"^ *```.*?^ *```$", re.MULTILINE | re.DOTALL)
LINK = re.compile(r"\]\((?!\w+:)([^)\s]+)\)")
MENTION = r"Documentation/[A-Za-z0-9/-]+\.md(#[a-z0-9-]+)?"


def git(*arguments: str) -> list[str]:
    """Returns the lines that a Git command prints."""
    return subprocess.check_output(["git", *arguments], cwd=ROOT, text=True).splitlines()


@functools.cache
def anchors(page: Path) -> set[str]:
    """Returns the anchors that GitHub gives to a page's headings."""
    headings = re.findall(r"^#+ (.*)", CODE.sub("", page.read_text()), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links() -> Iterator[tuple[str, Path, str]]:
    """Yields the file that has each link, the link's target and its anchor."""
    for name in git("ls-files", "*.md"):
        page = ROOT / name
        for link in LINK.findall(CODE.sub("", page.read_text())):
            path, _, anchor = link.partition("#")
            yield name, page.parent / path if path else page, anchor
    for line in git("grep", "-IoE", "--no-line-number", MENTION):
        name, _, link = line.partition(":")
        path, _, anchor = link.partition("#")
        yield name, ROOT / path, anchor


def main() -> int:
    """Prints the broken links, and returns 1 if there are any."""
    status = 0
    for name, target, anchor in links():
        if not target.exists() or (anchor and anchor not in anchors(target)):
            print(f"{name}: broken link to {target.relative_to(ROOT)}#{anchor}".rstrip("#"))
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main())
