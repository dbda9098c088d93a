"""Independent parsers for the files of `render`. Each takes all files of its format at once."""

import json
import subprocess
import tomllib
from collections.abc import Callable
from pathlib import Path
from typing import Any

import dotenv
import javaproperties
import yaml

Reader = Callable[[list[Path]], list[Any]]
TOOLS = Path(__file__).resolve().parents[4] / ".build-etcd"


def each(load: Callable[[Any], object]) -> Reader:
    """Returns the reader for a function that loads one binary stream."""

    def read(files: list[Path]) -> list[Any]:
        found = []
        for file in files:
            with file.open("rb") as stream:
                found.append(load(stream))
        return found

    return read


def by_shell(files: list[Path]) -> list[Any]:
    """Sources each file."""
    found = []
    for file in files:
        output = subprocess.check_output(["sh", "-c", 'set -a; . "$0"; env -0', file]).decode()
        pairs = (line.split("=", 1) for line in output.split("\0") if line.startswith("APP_"))
        found.append(dict(pairs))
    return found


def by_node(files: list[Path]) -> list[Any]:
    """Uses the parser of `node --env-file`."""
    script = """console.log(JSON.stringify(
      process.argv.slice(1).map((file) => util.parseEnv(fs.readFileSync(file, "utf8")))))"""
    command: list[str | Path] = [TOOLS / "node/bin/node", "-e", script, *files]
    return list(json.loads(subprocess.check_output(command)))


def by_compose(files: list[Path]) -> list[Any]:
    """Makes each file the `env_file` of a service. No Docker daemon is needed."""
    services = {f"s{i}": {"image": "none", "env_file": str(file)} for i, file in enumerate(files)}
    command: list[str | Path] = [
        TOOLS / "docker-compose/bin/docker-compose",
        "-p",
        "test",
        "-f",
        "-",
        "config",
    ]
    output = subprocess.check_output(
        [*command, "--format", "json"], input=json.dumps({"services": services}).encode()
    )
    found = json.loads(output)["services"]
    # Compose prints a file for itself, in which a dollar sign is doubled.
    return [
        {name: value.replace("$$", "$") for name, value in found[s].get("environment", {}).items()}
        for s in services
    ]


READERS: dict[str, dict[str, Reader]] = {
    "json": {"json": each(json.load)},
    "yaml": {"PyYAML": each(yaml.safe_load)},
    "toml": {"tomllib": each(tomllib.load)},
    "properties": {"javaproperties": each(javaproperties.load)},
    "env": {"sh": by_shell},
    "dotenv": {
        "python-dotenv": lambda files: [dict(dotenv.dotenv_values(file)) for file in files],
        "Node": by_node,
        "Compose": by_compose,
    },
}
