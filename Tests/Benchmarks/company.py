"""Generates a company's repository: layers, references, schemas, a policy, secrets and owners."""

import random
import re
import subprocess
import time
from pathlib import Path

ENVIRONMENTS = ["dev", "staging", "production"]
TEAMS = 25
ADMINISTRATOR = "platform@example.com"
SCHEMA = """{"type": "object", "required": ["replicas", "http"], "properties": {
  "replicas": {"type": "integer", "minimum": 1},
  "http": {"type": "object", "properties": {"port": {"maximum": 65535}, "url": {"format": "uri"}}},
  "queue": {"type": "object", "properties": {"batch": {"type": "integer"}}},
  "token": {"type": "string", "minLength": 8}}}
"""
DEFAULTS = """replicas: 2
http:
  port: 8080
  url: https://{name}.${{../../site/zone}}/
queue:
  broker: ${{../../site/broker}}
  topic: {name}-events
  batch: 100
log: {{level: info, sample: 0.1}}
regions: [eu, us]
deadline: 30s
retries: 4
"""


class Company:
    """A repository whose services each have defaults, and an override in every environment."""

    def __init__(self, program: str, folder: Path, services: int) -> None:
        self.path = folder / "repository"
        self.key = folder / "sealing.key"
        self.names = [f"service-{number}" for number in range(services)]
        self.dice = random.Random(1)
        self.clock = int(time.time()) - 10**7
        self.path.mkdir(parents=True)
        self.run("git", "init", "--quiet", "--initial-branch=main")
        self.run(program, "init")
        self.run(program, "secret", "keygen", "--out", str(self.key), "--no-recovery")
        seal = ["secret", "seal", "config/production/api.yaml", "token", "--scope", "source"]
        printed = self.run(program, *seal, "--print", text="not a real token")
        self.sealed = re.findall(r"sealed\.v1\S+", printed)[0]
        self.run("rm", "-r", "config")
        self.write_files()
        self.run("git", "add", "--all")
        self.run("git", "config", "user.name", "Platform")
        self.run("git", "config", "user.email", ADMINISTRATOR)
        self.run("git", "commit", "--quiet", "--message", "Add the services")

    def run(self, *command: str, text: str = "") -> str:
        """Returns the output of a command, which must succeed."""
        return subprocess.check_output(command, cwd=self.path, input=text, text=True).strip()

    def write_files(self) -> None:
        """Gives every twentieth service a schema of its own."""
        files = {"schemas/service.json": SCHEMA}
        owners = f"  /: [{ADMINISTRATOR}]\n"
        for number, name in enumerate(self.names):
            files[f"config/base/{name}.yaml"] = DEFAULTS.format(name=name)
            if number % 20 == 0:
                files[f"schemas/{name}.json"] = '{"required": ["queue"]}\n'
                files[f"config/base/{name}.yaml"] += f"$schema: ../../schemas/{name}.json\n"
            for environment in ENVIRONMENTS:
                files[f"config/{environment}/{name}.yaml"] = self.override(number, 200)
                team = f"team-{number % TEAMS}@example.com"
                owners += f"  /{environment}/{name}/: [{team}, {ADMINISTRATOR}]\n"
        for environment in ENVIRONMENTS:
            site = f"zone: {environment}.example.com\nbroker: kafka.{environment}:9092\n"
            files[f"config/{environment}/site.yaml"] = site
        files["configsync.yaml"] = (
            "apiVersion: configsync/v1\nroot: config\nschemas: enforce\n"
            f"layers: {{{', '.join(f'{name}: [base]' for name in ENVIRONMENTS)}}}\n"
            "files: [{match: '*/service-*.yaml', schema: schemas/service.json}]\n"
            f"policies: [policies/*.jsonnet]\nowners:\n{owners}"
        )
        for name, text in files.items():
            (self.path / name).parent.mkdir(parents=True, exist_ok=True)
            (self.path / name).write_text(text)

    def override(self, service: int, batch: int, replicas: int = 3) -> str:
        """Returns an environment's file. Every eighth service has a secret."""
        secret = f"token: !sealed {self.sealed}\n" if service % 8 == 0 else ""
        return f"replicas: {replicas}\nqueue:\n  batch: {batch}\n{secret}"

    def commit(self, count: int, branch: str = "main", *, scales_every: int = 0) -> None:
        """Adds commits to main, or to a new branch from it. Each changes a key as its owner.

        Every `scales_every`th commit also changes `replicas`, which the policy reads.
        """
        stream = []
        places = [(name, number) for name in ENVIRONMENTS for number in range(len(self.names))]
        for index, (environment, number) in enumerate(self.dice.sample(places, count)):
            self.clock += 60
            scales = scales_every and index % scales_every == scales_every - 1
            path = f"config/{environment}/{self.names[number]}.yaml"
            replicas = int((self.path / path).read_text().split()[1])
            text = self.override(number, self.clock % 10**6, 7 - replicas if scales else replicas)
            stream.append(
                f"commit refs/heads/{branch}\n"
                f"committer Team <team-{number % TEAMS}@example.com> {self.clock} +0000\n"
                "data 17\nResize the batch\n"
                + ("" if index else "from refs/heads/main^0\n")
                + f"M 100644 inline {path}\ndata {len(text)}\n{text}\n"
            )
        self.run("git", "fast-import", "--quiet", text="".join(stream))
        self.run("git", "reset", "--quiet", "--hard")
