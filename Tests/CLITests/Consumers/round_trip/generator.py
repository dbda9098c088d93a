"""Random documents with awkward scalars, keys and nesting, and the files that hold them."""

import json
import random

import yaml

LOOKALIKES = [
    *("1", "1.10", "-0", "007", "0x1F", "1e3", "1234e56", "1097531234567890123", "1_000", "12:30"),
    *("true", "false", "null", "~", "no", "on", "", " ", " 1", "2030-01-01", "inf", "(sealed)"),
    *("{}", "[]", '{"b": 1, "a": 2}', "[1, 2]", '"quoted"', "{{x}}", "it's", "$HOME", "${X}"),
]
CHARACTERS = [*"ab1 '\"\\$#=:{}`%/!\n\t\r", "\x1b", "\x7f", "\x85", "\xa0", "\u2028", "é", "😀"]
NUMBERS = [0, -1, 8080, 2**53 + 1, 2**63 - 1, -(2**63), 10**30, 0.5, -1.0, 1e-7, 1.5e300]
KEYS = [
    *("0", "1", "2", "01", "true", "null", "no", "~", "<<", "=", "-", "_", ".", "..", "a.b", "a/b"),
    *(
        "%2F",
        "%",
        "a b",
        " a",
        "#a",
        "!a",
        "a:b",
        "a=b",
        "[0]",
        "é",
        "e\u0301",
        "😀",
        "a\nb",
        "'\"",
    ),
]
LONG_KEY = "k" * 1100


class Generator:
    """Makes the documents of a seed."""

    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.left_out: set[str] = set()

    def document(self) -> object:
        """Returns a map or a list. Most lack some kinds of values, so each format can hold some."""
        kinds = ("null", "huge", "characters", "keys")
        self.left_out = {kind for kind in kinds if self.random.random() < 0.5}
        document = {f"top{index}": self.value(depth=3) for index in range(4)}
        if self.random.random() < 0.1:
            document[LONG_KEY] = self.value(depth=0)
        return list(document.values()) if self.random.random() < 0.15 else document

    def value(self, depth: int) -> object:
        """Returns a scalar, a list or a map."""
        kind = self.random.randrange(7) if depth else 6
        count = self.random.randrange(4)
        if kind == 0:
            return [self.value(depth=depth - 1) for _ in range(count)]
        if kind == 1:
            return {str(index): self.value(depth=depth - 1) for index in range(count)}
        if kind in (2, 3):
            keys = ["host", "port", "max-size", "Tls"] if "keys" in self.left_out else KEYS
            return {key: self.value(depth=depth - 1) for key in self.random.sample(keys, count)}
        return self.scalar()

    def scalar(self) -> object:
        """Returns a scalar, often a string that looks like something else."""
        kind = self.random.randrange(8)
        if kind == 0 and "null" not in self.left_out:
            return None
        if kind == 1:
            return self.random.random() < 0.5
        if kind == 2:
            number = self.random.choice(NUMBERS)
            return 1 if number == 10**30 and "huge" in self.left_out else number
        if kind in (3, 4) and "characters" not in self.left_out:
            return "".join(self.random.choices(CHARACTERS, k=self.random.randrange(1, 7)))
        return self.random.choice(LOOKALIKES)


class QuotingDumper(yaml.SafeDumper):  # type: ignore[misc]
    """Quotes every string, so that YAML 1.1 and 1.2 read the file alike."""


QuotingDumper.add_representer(
    str, lambda dumper, text: dumper.represent_scalar("tag:yaml.org,2002:str", text, style='"')
)


def text_of(document: object, suffix: str) -> str:
    """Returns a document as JSON or YAML."""
    if suffix == "json":
        return json.dumps(document)
    return str(yaml.dump(document, Dumper=QuotingDumper))
