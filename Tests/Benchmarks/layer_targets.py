"""The rows of targets.py for `validate` on a repository with file layers."""

import argparse
import functools
import random
import statistics
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from bars import Row, alternate
from command_targets import RELEASE
from runs import Run
from upgrade import build_former

# The first release with `compose`.
FORMER = "d1497f9"
SERVICES = 100
ENVIRONMENTS = ["dev", "qa", "staging", "production"]
SECTIONS = (
    "server database cache queue logging metrics tracing auth mail search "
    "storage billing limits proxy http-client"
)
NAMES = "host port enabled timeout max-retries poolSize user-name region log-level endpoint"
RUNS = 7


def layer(dice: random.Random, sections: int, names: int) -> str:
    """Returns a file that sets some names in some sections."""
    lines = []
    for section in dice.sample(SECTIONS.split(), sections):
        lines.append(f"{section}:\n")
        for name in dice.sample(NAMES.split(), names):
            number = dice.randrange(1, 9000)
            value = dice.choice([number, "true", f"{number}ms", f"host-{number}.example.com"])
            lines.append(f"  {name}: {value}\n")
    return "".join(lines)


def generate(folder: Path, convention: str) -> None:
    """Commits 500 files that give 60,000 keys. Each environment overrides a fifth of them."""
    dice = random.Random(1)
    for number in range(SERVICES):
        service = folder / f"service-{number}"
        service.mkdir(parents=True)
        (service / "values.yaml").write_text(layer(dice, 15, 10))
        for environment in ENVIRONMENTS:
            # Hiera replaces a section as a whole.
            (service / f"values-{environment}.yaml").write_text(layer(dice, 3, 10))
    merge = "" if convention == "plain" else f"    merge: {convention}\n"
    (folder / "configsync.yaml").write_text(
        'apiVersion: configsync/v1\ncompose:\n  - key: "{env}/{app}"\n'
        '    files: ["{app}/values.yaml", "{app}/values-{env}.yaml"]\n' + merge
    )
    git = ["git", "-c", "user.name=bench", "-c", "user.email=bench@example.com"]
    for arguments in ("init -q", "add -A", "commit -qm Layers"):
        subprocess.run([*git, *arguments.split()], cwd=folder, check=True)


def measure(subject: tuple[str, Path], field: str, scale: float) -> float:
    """Returns the median of one field of `Run`, for a program in a repository."""
    runs = [Run([subject[0], "validate"], str(subject[1])) for _ in range(RUNS)]
    if "valid: 500 files, 60000 keys" not in runs[0].output:
        runs[0].fail()
    return scale * statistics.median(float(getattr(run, field)) for run in runs)


def layers(options: argparse.Namespace) -> Iterator[Row]:
    """Measures each convention beside the former release, and beside the plain merge."""
    former = options.former_layers or build_former(FORMER)
    with tempfile.TemporaryDirectory() as root:
        for convention in ("plain", "helm", "spring", "hiera"):
            folder = Path(root, convention)
            generate(folder, convention)
            rows = [
                ("wall time", FORMER, (former, folder), "seconds", "ms", 0.5),
                ("memory", FORMER, (former, folder), "peak_bytes", "MiB", 1),
                (
                    "CPU time",
                    "plain",
                    (RELEASE, Path(root, "plain")),
                    "processor_seconds",
                    "ms",
                    1.3,
                ),
            ]
            for work, name, peer, field, unit, bar in rows:
                if name != convention:
                    read = functools.partial(
                        measure, field=field, scale=1e3 if unit == "ms" else 2**-20
                    )
                    ours, theirs = alternate(((RELEASE, folder), peer), options.rounds, read)
                    yield Row(f"{convention} layers, {work}", ours, name, theirs, unit, bar, "")
