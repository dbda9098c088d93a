#!/usr/bin/env python3
"""Checks that the library's public API has no breaking change since the last release.

usage: api.py [--update] [BUILD_DIRECTORY]

swift-api-digester compares the modules of a debug build, by default this checkout's, with the
baselines in Tests/API. intended-breaks.txt there lists the changes that have an upgrade step in the
changelog. With --update, the baselines are rewritten from that build, and that list is emptied.
"""

import argparse
import gzip
import json
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, TypeAlias

from products import ROOT, products

BASELINES = ROOT / "Tests/API"
INTENDED_BREAKS = BASELINES / "intended-breaks.txt"
PRODUCTS = ["ConfigSyncClient", "ConfigSyncProvider"]
# Modules that the products import publicly. Only the types that the products' API refers to count.
DEPENDENCIES = ["Identity", "StoreModel"]

# A declaration or a type in the digester's JSON.
Node: TypeAlias = dict[str, Any]


def clang_arguments(build: Path, module: str) -> list[str]:
    """Returns the arguments with which the build found the C modules that a module depends on."""
    commands = json.loads((build / "description.json").read_text())["swiftCommands"].values()
    arguments = next(each["otherArguments"] for each in commands if each["moduleName"] == module)
    pairs = [arguments[index : index + 2] for index, flag in enumerate(arguments) if flag == "-Xcc"]
    return [argument for pair in pairs for argument in pair]


def public_part(node: Node, hidden: set[str]) -> Node:
    """Returns a node without imports, `package` declarations and conformances to `hidden` ones."""
    result = {key: value for key, value in node.items() if key != "mangledName"}
    for key in {"children", "accessors", "conformances"} & node.keys():
        result[key] = [
            public_part(child, hidden)
            for child in node[key]
            if child["kind"] != "Import"
            and not child.get("isInternal")
            and not (key == "conformances" and child.get("usr") in hidden)
        ]
    return result


def is_built(build: Path, module: str) -> bool:
    """Returns true if the build directory has the module."""
    return (build / f"Modules/{module}.swiftmodule").exists()


def dump(build: Path, module: str, scratch: Path) -> Node:
    """Returns the public API of a module."""
    if not is_built(build, module):
        sys.exit(f"api: {module} is not built in {build}")
    output = scratch / "dump.json"
    command = ["swift-api-digester", "-dump-sdk", "-module", module, "-o", str(output)]
    command += ["-abort-on-module-fail", "-avoid-location", "-avoid-tool-args"]
    command += ["-I", str(build / "Modules"), "-module-cache-path", str(scratch / "cache")]
    subprocess.run(command + clang_arguments(build, module), check=True)
    root = json.loads(output.read_text())["ABIRoot"]
    hidden = {child["usr"] for child in root["children"] if child.get("isInternal")}
    root = public_part(root, hidden)
    # A type of another module is part of the API only if this module adds public members to it.
    root["children"] = [
        child for child in root["children"] if not child.get("isExternal") or child.get("children")
    ]
    return {"ABIRoot": root}


def referenced_part(api: Node, users: list[Node]) -> Node:
    """Returns the top-level declarations of `api` that `users` refer to, directly or indirectly."""
    text = json.dumps(users)
    remaining = [child for child in api["ABIRoot"]["children"] if not child.get("isExternal")]
    kept: list[Node] = []
    while found := [child for child in remaining if f'"{child["usr"]}' in text]:
        kept += found
        remaining = [child for child in remaining if child not in found]
        text = json.dumps(found)
    return {"ABIRoot": {**api["ABIRoot"], "children": kept}}


def breaking_changes(old: Node, new: Node, scratch: Path) -> list[str]:
    """Returns the digester's message for each breaking change."""
    command = ["swift-api-digester", "-diagnose-sdk", "-o", str(scratch / "report.txt")]
    for name, api in (("old.json", old), ("new.json", new)):
        (scratch / name).write_text(json.dumps(api))
        command += ["-input-paths", str(scratch / name)]
    subprocess.run(command, check=True)
    lines = (scratch / "report.txt").read_text().splitlines()
    return [line for line in lines if line.strip() and not line.startswith("/*")]


def update(build: Path, scratch: Path) -> None:
    """Rewrites the baselines. A dependency that the release does not have yet gets none."""
    products = {module: dump(build, module, scratch) for module in PRODUCTS}
    dependencies = {
        module: referenced_part(dump(build, module, scratch), list(products.values()))
        for module in DEPENDENCIES
        if is_built(build, module)
    }
    for module, api in (products | dependencies).items():
        text = json.dumps(api, separators=(",", ":"))
        (BASELINES / f"{module}.json.gz").write_bytes(gzip.compress(text.encode(), mtime=0))
    INTENDED_BREAKS.write_text("")


def main() -> int:
    """Checks or updates every baseline, and returns 1 if there is a breaking change."""
    parser = argparse.ArgumentParser(description="Checks the library's API for breaking changes.")
    parser.add_argument("--update", action="store_true", help="rewrite the baselines")
    parser.add_argument("build", nargs="?", type=Path)
    options = parser.parse_args()
    build: Path = options.build or products()
    with tempfile.TemporaryDirectory() as name:
        scratch = Path(name)
        if options.update:
            update(build, scratch)
            return 0
        changes: list[str] = []
        for module in PRODUCTS + DEPENDENCIES:
            baseline = BASELINES / f"{module}.json.gz"
            if module in PRODUCTS or baseline.exists():
                released = json.loads(gzip.decompress(baseline.read_bytes()))
                found = breaking_changes(released, dump(build, module, scratch), scratch)
                changes += [f"{module}: {line}" for line in found]
    intended = INTENDED_BREAKS.read_text().splitlines()
    changes = [change for change in changes if change not in intended]
    for change in changes:
        print(f"error: {change}")
    print(f"api: {len(changes)} breaking changes since the last release")
    return 1 if changes else 0


if __name__ == "__main__":
    sys.exit(main())
