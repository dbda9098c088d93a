"""Asks SwiftPM where it puts the products of a build."""

import functools
import subprocess
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent


@functools.cache
def products(configuration: str = "debug", package: Path = ROOT) -> Path:
    """Returns the directory of a package's programs and modules."""
    command = ["swift", "build", "-c", configuration, "--show-bin-path"]
    return Path(subprocess.check_output(command, cwd=package, text=True).strip())
