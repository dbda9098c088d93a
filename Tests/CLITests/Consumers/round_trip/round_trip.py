"""Commits documents, renders them in every format, and lets independent parsers read them back.

Each result must equal its document, or be refused for a reason that the document gives.
It runs in the repository of a scenario, whose store is at $CONFIGSYNC_ENDPOINTS.
"""

import argparse
import collections
import concurrent.futures
import dataclasses
import json
import re
import subprocess
import sys
from pathlib import Path
from typing import Any

import expected
import generator
import originals
import readers

SETTINGS = """apiVersion: configsync/v1
name: acme
files:
  - {match: "**/*.properties", syntax: properties}
  - {match: "leaves/*", nulls: keep}
  - {match: "indexed/*", nulls: keep, lists: indexed}
  - {match: "document/*", nulls: keep, encode: document}
"""
ENCODINGS = ("leaves", "indexed", "document")


@dataclasses.dataclass
class Case:
    """A file of the repository, and the value that it holds."""

    file: Path
    origin: str
    document: Any = None

    def named(self, form: str) -> list[tuple[str, Any]]:
        """Returns the values of a flat format by name; nothing for a nested one."""
        if form == "properties":
            return expected.properties(self.document)
        if form in ("env", "dotenv"):
            lists = self.file.parent.name == "indexed"
            is_one_key = not isinstance(self.document, list | dict if lists else dict)
            document = {self.file.stem: self.document} if is_one_key else self.document
            return expected.variables(document, lists=lists)
        return []

    def matches(self, form: str, found: Any) -> bool:  # noqa: ANN401 - the result of a parser
        """Returns true if a parser has read the document."""
        if form in ("json", "yaml", "toml"):
            return expected.are_equal(self.document, found)
        wanted = self.named(form)
        empty: tuple[object, ...] = (None, [], {}) if form == "properties" else (None,)
        return sorted(name for name, _ in wanted) == sorted(found) and all(
            expected.spells(value, found[name], empty=empty) for name, value in wanted
        )


def random_cases(seed: int, count: int) -> list[Case]:
    """Writes random documents into the repository."""
    source = generator.Generator(seed=seed)
    cases = []
    for index in range(count):
        suffix = ("json", "yaml")[index % 2]
        file = Path(ENCODINGS[index % 3], f"d{index}.{suffix}")
        document = source.document()
        file.write_text(generator.text_of(document=document, suffix=suffix))
        cases.append(Case(file=file, origin=f"seed {seed}, {file}", document=document))
    return cases


def real_cases(program: str, folder: Path, counts: collections.Counter[str]) -> list[Case]:
    """Copies files into the repository, and keeps those about which `validate` says nothing."""
    sources = sorted(file for file in folder.rglob("*") if file.suffix in originals.SUFFIXES)
    cases = []
    for index, source in enumerate(sources):
        encoding = "leaves" if source.suffix == ".properties" else ENCODINGS[index % 3]
        cases.append(Case(file=Path(encoding, f"d{index}{source.suffix}"), origin=str(source)))
        cases[-1].file.write_bytes(source.read_bytes())
    while True:
        report = subprocess.run([program, "validate", "-o", "json"], capture_output=True).stdout
        findings = json.loads(report)["diagnostics"]
        codes = {item.get("file"): item["code"] for item in findings if item["severity"] != "note"}
        reported = [case for case in cases if str(case.file) in codes]
        if not reported:
            break
        for case in reported:
            counts[f"files that validate reports: {codes[str(case.file)]}"] += 1
            case.file.unlink()
            cases.remove(case)
    for case in cases:
        case.document = originals.load(case.file)
    counts["files that are empty"] = sum(case.document in (None, {}) for case in cases)
    return [case for case in cases if case.document not in (None, {})]


def render(program: str, case: Case, form: str, out: Path) -> str | None:
    """Renders a case into a file, and returns the message if it is refused."""
    command = [program, "render", "--prefix", f"/{case.file.with_suffix('')}", "--format", form]
    if form in ("env", "dotenv"):
        command += ["--variable-prefix", "APP_"]
    result = subprocess.run(command, capture_output=True)
    out.write_bytes(result.stdout)
    return result.stderr.decode() if result.returncode else None


def check(
    program: str, cases: list[Case], form: str, counts: collections.Counter[str]
) -> list[str]:
    """Returns the faults of a format."""
    files = [Path("..", f"{case.file.stem}.{form}").resolve() for case in cases]
    with concurrent.futures.ThreadPoolExecutor(max_workers=2) as pool:
        refusals = list(pool.map(lambda c, out: render(program, c, form, out), cases, files))
    faults = []
    written = []
    for case, file, refusal in zip(cases, files, refusals, strict=True):
        reasons = expected.may_refuse(form=form, document=case.document, named=case.named(form))
        if refusal is None:
            written.append((case, file))
        elif reasons and re.search(reasons, refusal):
            counts[f"{form}: refused with the reason"] += 1
        else:
            faults.append(f"{case.origin} as {form}: refused without cause: {refusal}")
    if len(written) < len(cases) / 5:
        return [*faults, f"{form}: too few documents were written to test it"]
    for name, read in readers.READERS[form].items():
        for (case, _), found in zip(written, read([file for _, file in written]), strict=True):
            if case.matches(form=form, found=found):
                counts[f"{form}: equal in {name}"] += 1
            else:
                faults.append(f"{case.origin}: {name} reads {found!r}, not {case.document!r}")
    return faults


def main() -> None:
    """Prints the counts, and fails on any fault."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--documents", type=int, default=12)
    parser.add_argument("--files", type=Path, help="a folder of real files to use instead")
    options = parser.parse_args()
    counts: collections.Counter[str] = collections.Counter()
    Path("configsync.yaml").write_text(SETTINGS)
    for encoding in ENCODINGS:
        Path(encoding).mkdir(exist_ok=True)
    if options.files:
        cases = real_cases(program=options.program, folder=options.files, counts=counts)
    else:
        cases = random_cases(seed=options.seed, count=options.documents)
    subprocess.run(["git", "add", "-A"], check=True)
    subprocess.run(["git", "commit", "-qm", "Documents"], check=True)
    subprocess.run([options.program, "apply", "--repo", "."], check=True, stdout=subprocess.DEVNULL)
    counts["files committed"] = len(cases)
    faults = []
    for form in readers.READERS:
        # Properties have no nesting of their own to compare a nested format with.
        fitting = [c for c in cases if form == "properties" or c.file.suffix != ".properties"]
        faults += check(program=options.program, cases=fitting, form=form, counts=counts)
    for name, count in sorted(counts.items()):
        print(f"{count:6} {name}")
    if faults:
        sys.exit("\n".join(fault[:4000] for fault in faults))


if __name__ == "__main__":
    main()
