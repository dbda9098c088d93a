"""Stands in for the scheduler, the kubelet and the storage of one node.

usage: kube_node.py API-PORT CA-FILE TOKEN

It must run in private network and mount namespaces that have the bridge `pods` with 10.77.0.1/16,
where DNS is served. In the current directory, images/TAG is the binary of an image, claims/UID a
volume, and POD.log the output of a pod. Each pod gets a new address, and each container a read-only
root with the machine's /usr. A container that exits is restarted without a back-off.
"""

import base64
import itertools
import subprocess
import sys
import time
from collections import Counter
from datetime import UTC, datetime
from pathlib import Path

from kube_api import API, APIError, Document
from kube_container import Container, Sandbox

api = API(int(sys.argv[1]), sys.argv[2], sys.argv[3])
home = Path.cwd()


def shell(script: str) -> None:
    """Runs commands that must succeed."""
    subprocess.run(["sh", "-ec", script], check=True)


class Pod:
    """A pod with its network namespace."""

    def __init__(self, pod: Document, number: int) -> None:
        self.spec = pod["spec"]
        self.name, self.uid = str(pod["metadata"]["name"]), str(pod["metadata"]["uid"])
        self.namespace = f"namespaces/{pod['metadata']['namespace']}"
        self.path = f"{self.namespace}/pods/{self.name}"
        self.directory = home / "pods" / self.uid
        self.volumes = {str(each["name"]): self.provide(each) for each in self.spec["volumes"]}
        api.call(
            "POST",
            f"{self.path}/binding",
            {"metadata": {"name": self.name, "uid": self.uid}, "target": {"name": "node"}},
        )
        self.link, self.address = f"pod{number}", f"10.77.{1 + number // 200}.{1 + number % 200}"
        shell(f"""
            ip netns add {self.link}
            ip link add {self.link} master pods up type veth peer name eth0 netns {self.link}
            ip -n {self.link} address add {self.address}/16 dev eth0
            ip -n {self.link} link set eth0 up
            ip -n {self.link} route add 10.78.0.0/24 via 10.77.0.1
            ip -n {self.link} link set lo up""")
        user = int(self.spec["securityContext"]["runAsUser"] or 0)
        self.sandbox = Sandbox(
            self.name, self.directory, self.link, self.address, user, self.volumes
        )
        # Each init container runs alone, and then all others together.
        self.stages = [[each] for each in self.spec["initContainers"]]
        self.stages.append(list(self.spec["containers"]))
        self.running: dict[str, Container] = {}
        self.phase = "Pending"
        self.exits: Counter[str] = Counter()
        self.reported: object = None
        self.deadline: float | None = None

    def fetch(self, kind: str, name: Document) -> Document:
        """Returns an object of the pod's namespace."""
        return api.call("GET", f"{self.namespace}/{kind}/{name}")

    def data(self, kind: str, name: Document) -> dict[str, bytes]:
        """Returns the values of a ConfigMap or a Secret."""
        found = self.fetch(kind, name)
        encoded = found["data" if kind == "secrets" else "binaryData"].strings()
        plain = {key: value.encode() for key, value in found["data"].strings().items()}
        return plain | {key: base64.b64decode(value) for key, value in encoded.items()}

    def provide(self, volume: Document) -> Path:
        """Returns the directory of a volume. Raises APIError if the pod must wait for it."""
        directory = self.directory / "volumes" / str(volume["name"])
        files: dict[str, bytes] = {}
        if name := volume["persistentVolumeClaim"]["claimName"]:
            claim = self.fetch("persistentvolumeclaims", name)["metadata"]
            if claim["deletionTimestamp"]:
                raise APIError(f"{name} is being deleted")
            directory = home / "claims" / str(claim["uid"])
            # `helm --wait` waits until claims are bound.
            path = f"{self.namespace}/persistentvolumeclaims/{name}/status"
            api.call("PATCH", path, {"status": {"phase": "Bound"}})
        elif name := volume["secret"]["secretName"]:
            files = self.data("secrets", name)
        elif name := volume["configMap"]["name"]:
            files = self.data("configmaps", name)
        for source in volume["projected"]["sources"]:
            if name := source["configMap"]["name"]:
                files |= self.data("configmaps", name)
            elif name := source["serviceAccountToken"]["path"]:
                path = f"{self.namespace}/serviceaccounts/{self.spec['serviceAccountName']}/token"
                audience = str(source["serviceAccountToken"]["audience"])
                request = {"spec": {"audiences": [audience] if audience else []}}
                files[str(name)] = str(api.call("POST", path, request)["status"]["token"]).encode()
        settings = volume["secret"] or volume["configMap"] or volume["projected"]
        directory.mkdir(parents=True, exist_ok=True)
        for key, content in files.items():
            (directory / key).unlink(missing_ok=True)
            (directory / key).write_bytes(content)
            (directory / key).chmod(int(settings["defaultMode"]))
        return directory

    def environment(self, container: Document) -> dict[str, str]:
        """Returns a container's environment, which is read again at each start."""
        result = {"PATH": "/image:/usr/sbin:/usr/bin", "HOME": "/var/lib/configsync"}
        result |= {"KUBERNETES_SERVICE_HOST": "10.77.0.1", "KUBERNETES_SERVICE_PORT": sys.argv[1]}
        # Without FORMER, the current binary stands in for a release that needed no permissions.
        if str(container["image"]).endswith(":former"):
            result["CONFIGSYNC_INSECURE"] = "true"
        for source in container["envFrom"]:
            kind = "secrets" if source["secretRef"] else "configmaps"
            reference = source["secretRef"] or source["configMapRef"]
            try:
                data = self.data(kind, reference["name"])
            except APIError as error:
                if reference["optional"] and str(error).endswith(": 404"):
                    continue
                raise
            result |= {key: value.decode() for key, value in data.items()}
        for each in container["env"]:
            result[str(each["name"])] = self.name if each["valueFrom"] else str(each["value"])
        return result

    def supervise(self, spec: Document) -> bool:
        """Starts a container if it isn't running, and returns whether it is ready."""
        name = str(spec["name"])
        if name not in self.running:
            if self.phase in ("Pending", "Running"):
                self.running[name] = Container(spec, self.environment(spec), self.sandbox)
                self.phase = "Running" if len(self.stages) == 1 else "Pending"
        elif (code := self.running[name].process.poll()) is None:
            return self.running[name].is_ready() and self.phase == "Running"
        else:
            print(f"{self.name}: {name} exited with {code}", flush=True)
            del self.running[name]
            self.exits[name] += 1
            if code == 0 and len(self.stages) > 1:
                self.stages.pop(0)
            elif str(self.spec["restartPolicy"]) == "Never":
                self.phase = "Failed" if code else "Succeeded"
        return False

    def advance(self) -> None:
        """Supervises the containers, and reports the pod's status."""
        readiness = [self.supervise(each) for each in self.stages[0]]
        is_ready = all(readiness)
        containers = [self.status(each, is_ready) for each in self.stages[-1]]
        first = [self.status(each, False) for each in self.spec["initContainers"]]
        if self.reported != (self.phase, first, containers):
            now = datetime.now(UTC).isoformat(timespec="seconds")
            ready = {"type": "Ready", "status": str(is_ready), "lastTransitionTime": now}
            status: dict[str, object] = {
                "phase": self.phase,
                "podIP": self.address,
                "conditions": [ready],
            }
            states = {"initContainerStatuses": first, "containerStatuses": containers}
            api.call("PATCH", f"{self.path}/status", {"status": status | states})
            self.reported = (self.phase, first, containers)

    def status(self, spec: Document, is_ready: bool) -> dict[str, object]:
        """Returns the status of a container."""
        name = str(spec["name"])
        container = self.running.get(name)
        state: dict[str, object] = {"waiting": {}}
        if container:
            state = {"running": {"startedAt": container.start}}
        elif all(name != str(each["name"]) for stage in self.stages for each in stage):
            state = {"terminated": {"exitCode": 0}}
        return {
            "name": name,
            "image": str(spec["image"]),
            "imageID": "",
            "ready": is_ready,
            "restartCount": max(0, self.exits[name] - (container is None)),
            "state": state,
        }

    def stop(self) -> bool:
        """Terminates the pod, and returns True once it is gone."""
        if alive := [each.process for each in self.running.values() if each.process.poll() is None]:
            if self.deadline is None:
                self.deadline = time.monotonic() + int(self.spec["terminationGracePeriodSeconds"])
                for process in alive:
                    process.terminate()
            elif self.deadline < time.monotonic():
                print(f"{self.name}: killed after its grace period", flush=True)
                for process in alive:
                    process.kill()
            return False
        shell(f"ip link delete {self.link}; ip netns delete {self.link}")
        return True


def main() -> None:
    """Keeps the running pods in sync with the API server."""
    api.call("POST", "nodes", {"metadata": {"name": "node"}})
    running: dict[str, Pod] = {}
    numbers = itertools.count()
    while True:
        time.sleep(0.5)
        try:
            listed = {str(pod["metadata"]["uid"]): pod for pod in api.call("GET", "pods")["items"]}
        except APIError as error:
            print(f"retrying: {error}", flush=True)
            continue
        for uid in list(running):
            is_deleted = uid not in listed or listed[uid]["metadata"]["deletionTimestamp"]
            if is_deleted and running[uid].stop():
                del running[uid]
        for uid, pod in listed.items():
            metadata = pod["metadata"]
            try:
                if not metadata["deletionTimestamp"]:
                    if uid not in running:
                        running[uid] = Pod(pod, next(numbers))
                    running[uid].advance()
                elif uid not in running:
                    options = {"gracePeriodSeconds": 0, "preconditions": {"uid": uid}}
                    path = f"namespaces/{metadata['namespace']}/pods/{metadata['name']}"
                    api.call("DELETE", path, options)
            except APIError as error:
                print(f"{metadata['name']}: retrying: {error}", flush=True)


main()
