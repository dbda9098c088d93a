#!/usr/bin/env python3
"""Runs the whole product under faults, and checks the consumers' own observations.

A seed decides the commits and the faults, but not how the processes interleave. Each seed has its
own namespaces, with only loopback. Exits with 1 if a seed fails, and keeps its logs. Exits with 2
if the harness can't run on this machine.
"""

import argparse
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "Scripts"))
sys.path.append(str(Path(__file__).resolve().parents[1] / "Monitoring"))

from checker import violations
from manual import INSIDE, unshare
from plants import missed_plants
from trial import Trial

# Further failures of a seed are only in its file `failures`.
PRINTED_FAILURES = 12


def run_seed(program: Path, seed: int, seconds: int) -> bool:
    """Runs one seed and prints its result; returns false if it fails."""
    start = time.monotonic()
    directory = Path(tempfile.mkdtemp(prefix=f"chaos-{seed}-"))
    try:
        history = Trial(str(program), directory, seed).run(seconds)
    except BaseException:
        print(f"seed {seed} did not finish; its logs are in {directory}", flush=True)
        raise
    failures = [f"{found.rule}: {found.text}" for found in violations(history)]
    failures += [f"the checker missed a plant: {name}" for name in missed_plants(history)]
    if not failures and not history.has_offered_harm:
        failures.append("no harmful commit reached a canary, even without faults")
    verdict = "FAILED" if failures else "passed"
    print(f"seed {seed} {verdict} in {time.monotonic() - start:.0f} s: {history.summary()}")
    if not failures:
        shutil.rmtree(directory)
        return True
    (directory / "failures").write_text("\n".join(failures) + "\n")
    (directory / "timeline").write_text(history.timeline())
    for failure in failures[:PRINTED_FAILURES]:
        print(f"  {failure}")
    print(f"  the failures ({len(failures)}), the timeline and the logs are in {directory}")
    return False


def main() -> int:
    """Runs the seeds one at a time."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the configsync binary")
    parser.add_argument("--first", type=int, default=1, help="the first seed (1)")
    parser.add_argument("--seeds", type=int, default=10, help="the number of seeds (10)")
    parser.add_argument("--seconds", type=int, default=60, help="each seed's time of faults (60)")
    parser.add_argument(INSIDE, type=int, help=argparse.SUPPRESS)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    if options.inside is not None:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        return 0 if run_seed(options.program.resolve(), options.inside, options.seconds) else 1
    for tool in (str(options.program.resolve()), "etcdctl", "git", "ip", "unshare"):
        if not shutil.which(tool):
            parser.error(f"can't find the program {tool}")
    if subprocess.run([*unshare(), "true"]).returncode != 0:
        parser.error("this user may not create namespaces (unshare(1))")
    command = [*unshare(), sys.executable, __file__, *sys.argv[1:], INSIDE]
    seeds = range(options.first, options.first + options.seeds)
    passed = sum(subprocess.run([*command, str(seed)]).returncode == 0 for seed in seeds)
    print(f"chaos: {passed} of {len(seeds)} seeds passed")
    return 0 if passed == len(seeds) else 1


if __name__ == "__main__":
    sys.exit(main())
