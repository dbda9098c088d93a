"""Adapts the manual, which is written for a Git host, to MkDocs.

The navigation comes from the tables in Documentation/README.md. A file or directory that a page
links to outside Documentation/ becomes a page under project/, so that the link works in the site
and MkDocs checks its anchor. A missing target gets no page, which fails the strict build.
"""

import os
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files
from mkdocs.structure.pages import Page

ROOT = Path(__file__).resolve().parent.parent
MANUAL = ROOT / "Documentation"
OUTSIDE = "project"
# docs.sh generates this page.
COMMANDS = "reference/commands.md"
# Code is matched too, so that what looks like a link inside it is left alone.
CODE_OR_LINK = re.compile(
    r"^ *```.*?^ *```$|`[^`\n]+`|\]\((?!\w+:|/)(?P<path>[^)\s#]+)", re.MULTILINE | re.DOTALL
)
FLAG = re.compile(r"(?<= )--[a-z-]+")
CONTENTS_ROW = re.compile(r"^\| \[([^]]+)\]\(([^)#]+)\)", re.MULTILINE)
# Internal pages stay out of the search, where they would crowd out the guides.
UNSEARCHED = ("decisions/", "internals/", f"{OUTSIDE}/CHANGELOG.md")

# The path in the repository of each page under project/.
origins: dict[str, Path] = {}


def target_of(link: str, page: Path) -> Path:
    """Returns what a Git host shows for a link: for a directory, its README if it has one."""
    target = (page.parent / link).resolve()
    return target / "README.md" if (target / "README.md").is_file() else target


def uri_of(target: Path) -> str:
    """Returns the path that MkDocs knows a file or directory by."""
    if target.is_relative_to(MANUAL) and not target.is_dir():
        return target.relative_to(MANUAL).as_posix()
    # MkDocs omits names that start with a dot.
    uri = f"{OUTSIDE}/{os.path.relpath(target, ROOT)}".replace("/.", "/_")
    return uri if target.suffix == ".md" else f"{uri}.md"


def markdown_of(target: Path) -> str:
    """Returns a page as it is, a directory as a listing, and any other file as a code block."""
    if target.suffix == ".md":
        return target.read_text()
    if target.is_dir():
        text = "\n".join(sorted(child.name for child in target.iterdir()))
    else:
        text = target.read_text()
    return f"# `{target.relative_to(ROOT)}`\n\n`````{target.suffix[1:]}\n{text}\n`````\n"


def on_config(config: MkDocsConfig) -> None:
    """Makes a section of the navigation from each section of the first page that has a table."""
    config.nav = [{"Contents": "README.md"}]
    for section in (MANUAL / "README.md").read_text().split("\n## ")[1:]:
        pages = [
            {title: uri_of(target_of(link, MANUAL / "README.md"))}
            for title, link in CONTENTS_ROW.findall(section)
        ]
        heading = section.partition("\n")[0]
        if heading == "Reference":
            pages.append({"Commands": COMMANDS})
        if pages:
            config.nav.append({heading: pages})


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Adds the commands, the link targets outside the manual, and those that they link to."""
    commands = (ROOT / ".build-docs/commands.md").read_text()
    files.append(File.generated(config, COMMANDS, content=commands))
    origins.clear()
    pending = list(MANUAL.rglob("*.md"))
    while pending:
        page = pending.pop()
        for link in filter(None, CODE_OR_LINK.findall(page.read_text())):
            target = target_of(link, page)
            uri = uri_of(target)
            is_in_project = target.exists() and target.is_relative_to(ROOT)
            if is_in_project and uri.startswith(f"{OUTSIDE}/") and uri not in origins:
                origins[uri] = target
                files.append(File.generated(config, uri, content=markdown_of(target)))
                if target.suffix == ".md":
                    pending.append(target)


def on_page_content(html: str, **_: object) -> str:
    """Unescapes the pipes in a table's code spans, as a Git host does, and marks their flags."""

    def rewrite(code: re.Match[str]) -> str:
        return FLAG.sub(r'<span class="flag">\g<0></span>', code[0].replace("\\|", "|"))

    return re.sub(r"<td>.*?</td>", lambda cell: re.sub(r"<code>.*?</code>", rewrite, cell[0]), html)


def on_page_markdown(markdown: str, page: Page, **_: object) -> str:
    """Points a page's links at the site's paths."""
    uri: str = page.file.src_uri
    origin = origins.get(uri, MANUAL / uri)
    if uri.startswith(UNSEARCHED) or origin.suffix != ".md":
        page.meta["search"] = {"exclude": True}

    def rewrite(match: re.Match[str]) -> str:
        if not match["path"]:
            return match[0]
        return "](" + os.path.relpath(uri_of(target_of(match["path"], origin)), Path(uri).parent)

    return CODE_OR_LINK.sub(rewrite, markdown) if origin.suffix == ".md" else markdown
