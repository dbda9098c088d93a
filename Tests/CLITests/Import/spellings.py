"""Compiles random layers as plain JSON and in YAML's other spellings, and compares the results.

usage: spellings.py CONFIGSYNC SEEDS, in a Git working tree
"""

import json
import random
import subprocess
import sys
from pathlib import Path
from typing import Any

BREAKS = ["\n", "\r\n", "\r", "\x85", "\u2028", "\u2029"]
NAMES = ["size", "debug", "hosts", "größe", "名前", "pool", "🙂"]
TEXTS = [
    "no",
    "0755",
    "1_000",
    "",
    "null",
    "plain",
    "żółć",
    "日本語",
    "a\u2028b",
    "🙂\u2029x",
    "a\nb",
]
CONVENTIONS = ["plain", "helm", "spring", "hiera"]


def random_map(dice: random.Random, depth: int) -> dict[str, Any]:
    """Returns a map whose names often repeat those of other maps."""

    def scalar() -> object:
        return dice.choice([True, False, dice.randrange(-20, 9000), 0.5, dice.choice(TEXTS)])

    def value() -> object:
        if depth and dice.random() < 0.4:
            return random_map(dice, depth - 1)
        return [scalar(), scalar()] if dice.random() < 0.2 else scalar()

    return {name: value() for name in dice.sample(NAMES, dice.randint(1, 5))}


class Speller:
    """Writes one file, with a random choice wherever YAML has one."""

    def __init__(self, dice: random.Random, convention: str) -> None:
        self.dice = dice
        self.convention = convention
        self.anchors: dict[str, str] = {}
        self.breaks = dice.sample(BREAKS, dice.choice([1, 1, 3]))

    def file(self, value: dict[str, Any]) -> str:
        """Returns the text of a file."""
        # Helm refuses a document marker that no line feed follows.
        lines = [*self.dice.choice([[], ["---\n"], ["\ufeff# é"]]), *self.block(value, "")]
        return "".join(line + self.dice.choice(self.breaks) for line in lines)

    def block(self, value: dict[str, Any], indent: str) -> list[str]:
        """Returns the lines of a map."""
        members = list(value.items())
        lines = []
        if self.dice.random() < 0.3:
            # The first member's own line overrides the merged value.
            merged = self.flow(dict([(members[0][0], "old"), members.pop()]))
            key = self.dice.choice(["<<", "!!merge <<"])
            lines.append(f"{indent}{key}: {self.dice.choice([merged, f'[{merged}]'])}")
        for name, member in members:
            key = indent + self.dice.choice([name, f'"{name}"', f"!!str {name}"])
            if isinstance(member, dict) and self.dice.random() < 0.7:
                lines += [f"{key}:", *self.block(member, indent + "  ")]
                continue
            gap = self.dice.choice([" ", "   ", f"{self.breaks[0]}{indent}  "])
            lines.append(f"{key}:{gap}{self.flow(member)}{self.dice.choice(['', ' # 🙂 9'])}")
        return lines

    def flow(self, value: object) -> str:
        """Returns a value in flow style, or an alias of an equal one."""
        identity = json.dumps(value)
        if identity in self.anchors and self.dice.random() < 0.5:
            return f"*{self.anchors[identity]} "
        if isinstance(value, dict):
            tag, text = (
                "map",
                "{" + ", ".join(f"{k}: {self.flow(v)}" for k, v in value.items()) + "}",
            )
        elif isinstance(value, list):
            tag, text = "seq", "[" + ", ".join(map(self.flow, value)) + "]"
        else:
            tag, text = type(value).__name__, self.dice.choice(self.scalars(value))
        marks = self.dice.choice([[], [], [f"!!{tag}"], [f"!<tag:yaml.org,2002:{tag}>"]])
        if marks and value in ("no", "0755", "1_000"):
            text = str(value)
        if identity not in self.anchors and self.dice.random() < 0.4:
            self.anchors[identity] = f"a{len(self.anchors)}"
            marks.insert(self.dice.randrange(2), f"&{self.anchors[identity]}")
        return " ".join([*marks, text])

    def scalars(self, value: object) -> list[str]:
        """Returns the spellings of a scalar under the convention."""
        forms = [json.dumps(value, ensure_ascii=False)]
        older: list[str] = []
        if isinstance(value, bool):
            forms += [str(value), str(value).upper()]
            older = ["yes", "On"] if value else ["NO", "off"]
            older += ["y" if value else "N"] if self.convention == "helm" else []
        elif isinstance(value, int) and value > 0:
            forms += [f"+{value}", hex(value)]
            older = [f"{value:_}", f"0{value:o}", bin(value)]
        elif isinstance(value, str) and "\n" not in value:
            forms += [f"'{value}'"] + ([value] if value in ("plain", "żółć", "日本語") else [])
        return forms if self.convention == "plain" else forms + older


def write(path: str, text: str) -> None:
    """Writes a file without translating its line breaks."""
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_bytes(text.encode())


def helm_values(chart: str) -> object:
    """Returns the values that Helm gives to a template."""
    write(f"{chart}/Chart.yaml", "{apiVersion: v2, name: a, version: 1.0.0}")
    write(f"{chart}/templates/a.yaml", 'values: {{ toJson .Values | printf "%x" | quote }}')
    command = ["helm", "template", chart, "-f", f"{chart}/high.yaml"]
    output = subprocess.run(command, text=True, capture_output=True, check=True).stdout
    return json.loads(bytes.fromhex(output.split('"')[1]))


def main() -> None:
    """Compiles all seeds as one repository, and exits at the first difference."""
    program, seeds = sys.argv[1], range(int(sys.argv[2]))
    entries = []
    for convention in CONVENTIONS:
        key = convention + "/{case}"
        merge = {} if convention == "plain" else {"merge": convention}
        entries.append({"key": key, "files": [f"{key}/values.yaml", f"{key}/high.yaml"], **merge})
        for seed in seeds:
            dice = random.Random(seed)
            for name in ("values.yaml", "high.yaml"):
                value = random_map(dice, 2)
                clean = json.dumps(value, ensure_ascii=False)
                write(
                    f"{convention}/clean{seed}/{name}",
                    clean.translate({0x2028: "\\L", 0x2029: "\\P"}),
                )
                write(f"{convention}/{seed}/{name}", Speller(dice, convention).file(value))
    write(
        "configsync.yaml",
        json.dumps({"apiVersion": "configsync/v1", "encode": "document", "compose": entries}),
    )
    keys = json.loads(subprocess.check_output([program, "build", "-o", "json"]))["keys"]
    for seed in seeds:
        for convention in CONVENTIONS:
            found, clean = keys[f"/{convention}/{seed}"], keys[f"/{convention}/clean{seed}"]
            if found != clean:
                sys.exit(f"seed {seed}, {convention}: expected {clean}, found {found}")
        theirs, ours = helm_values(f"helm/{seed}"), json.loads(keys[f"/helm/{seed}"])
        if json.dumps(theirs, sort_keys=True) != json.dumps(ours, sort_keys=True):
            sys.exit(f"seed {seed}: Helm has {theirs}, configsync {ours}")


if __name__ == "__main__":
    main()
