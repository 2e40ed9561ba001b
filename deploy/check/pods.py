"""Runs the chart's containers as processes, each with a network namespace and a host name of its own.

This serves the faults that vm.sh doesn't try. Volumes are folders, and names are lines in hosts files.
"""

import base64
import ctypes
import http.client
import os
import signal
import subprocess
import time
from dataclasses import dataclass
from ipaddress import IPv4Network, IPv6Network
from pathlib import Path
from typing import Any

import yaml

CHART = Path(__file__).parent.parent / "helm" / "flotilla"
IPV4, IPV6 = IPv4Network("10.213.0.0/24"), IPv6Network("fd00:213::/64")
CLONE_NEWNET = 0x40000000


def run(*command: str) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RuntimeError(f"{' '.join(command)}: {done.stdout}{done.stderr}")
    return done.stdout


def ip(arguments: str) -> None:
    run("ip", *arguments.split())


def add_address(subnet: IPv4Network | IPv6Network, number: int) -> str:
    """Arguments of `ip`. With nodad, an IPv6 address can be used at once."""
    return f"address add {subnet[number]}/{subnet.prefixlen} {'nodad' if subnet.version == 6 else ''}"


def enter_private_network(subnet: IPv4Network | IPv6Network) -> None:
    """Moves this process into a new namespace with a bridge, so that the machine's own network never changes."""
    if ctypes.CDLL(None, use_errno=True).unshare(CLONE_NEWNET):
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    ip("link add pods type bridge")
    # Otherwise the bridge takes the address of one of its ports, which come and go.
    ip("link set pods address 02:00:00:00:00:01 up")
    ip(f"{add_address(subnet, 1)} dev pods")


@dataclass
class Pod:
    name: str
    namespace: str
    folder: Path
    address: str = ""
    process: subprocess.Popen[bytes] | None = None

    def get(self, path: str) -> str | None:
        """The body of a successful HTTP request."""
        connection = http.client.HTTPConnection(self.address, 9121, timeout=2)
        try:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.read().decode() if response.status == 200 else None
        except (OSError, http.client.HTTPException):
            return None
        finally:
            connection.close()


class Release:
    def __init__(self, binary: Path, folder: Path, subnet: IPv4Network | IPv6Network) -> None:
        self.binary, self.folder, self.subnet = binary, folder, subnet
        self.pods: list[Pod] = []
        self.secrets: dict[str, dict[str, bytes]] = {}
        self.next_address = 2

    def render(self, *values: str) -> None:
        """Like `helm upgrade`: secrets stay, and pods get the new template at their next start."""
        settings = ",".join(["image.repository=flotilla", *values])
        text = run("helm", "template", "flotilla", str(CHART), "--namespace", "check", "--set", settings)
        for item in filter(None, yaml.safe_load_all(text)):
            if item["kind"] == "Secret":
                data = {key: base64.b64decode(value) for key, value in item["data"].items()}
                self.secrets.setdefault(item["metadata"]["name"], data)
            elif item["kind"] == "StatefulSet":
                self.domain: str = f"{item['spec']['serviceName']}.check.svc.cluster.local"
                self.spec: dict[str, Any] = item["spec"]["template"]["spec"]
                self.container: dict[str, Any] = self.spec["containers"][0]

    def add_pod(self) -> Pod:
        name = f"flotilla-{len(self.pods)}"
        pod = Pod(name, f"check{os.getpid()}-{name}", self.folder / name)
        ip(f"netns add {pod.namespace}")
        self.pods.append(pod)
        ip(f"-n {pod.namespace} link set lo up")
        etc = Path("/etc/netns", pod.namespace)
        etc.mkdir(parents=True)
        (etc / "nsswitch.conf").write_text("hosts: files\n")
        (etc / "hosts").touch()
        return pod

    def connect(self, pod: Pod) -> None:
        """Gives the pod an address that no pod had before, as each new pod gets."""
        if pod.address:
            ip(f"link delete {pod.name}")
        pod.address = str(self.subnet[self.next_address])
        ip(f"link add {pod.name} up master pods type veth peer name eth0 netns {pod.namespace}")
        ip(f"-n {pod.namespace} {add_address(self.subnet, self.next_address)} dev eth0")
        self.next_address += 1
        ip(f"-n {pod.namespace} link set eth0 up")
        hosts = "".join(f"{each.address} {each.name}.{self.domain}\n" for each in self.pods if each.address)
        for each in self.pods:
            # Written in place, because running servers have this very file mounted.
            Path("/etc/netns", each.namespace, "hosts").write_text(f"127.0.0.1 localhost\n{hosts}")

    def mount_volumes(self, pod: Pod) -> None:
        for volume in self.spec["volumes"] + [{"name": "data"}]:
            folder = pod.folder / volume["name"]
            folder.mkdir(parents=True, exist_ok=True)
            if secret := volume.get("secret"):
                # The kubelet replaces all files at once, by one symbolic link.
                (version := folder / f"..{time.time_ns()}").mkdir()
                for key, value in self.secrets[secret["secretName"]].items():
                    (version / key).write_bytes(value)
                    (version / key).chmod(secret["defaultMode"])
                    if not (folder / key).is_symlink():
                        (folder / key).symlink_to(f"..data/{key}")
                (folder / "..next").symlink_to(version.name)
                (folder / "..next").replace(folder / "..data")

    def change_secret(self, name: str, data: dict[str, bytes]) -> None:
        """Pods get it one after the other."""
        self.secrets[name] |= data
        for pod in self.pods:
            self.mount_volumes(pod)
            time.sleep(1)

    def command(self, pod: Pod, *arguments: str) -> list[str]:
        """Runs `flotilla` in the pod, as its container or `kubectl exec` would."""
        folders = {mount["mountPath"]: pod.folder / mount["name"] for mount in self.container["volumeMounts"]}
        environment = [f"HOSTNAME={pod.name}"]
        for variable in self.container["env"]:
            if source := variable.get("valueFrom"):
                value = {"metadata.name": pod.name}[source["fieldRef"]["fieldPath"]]
            else:
                value = variable["value"]
            for name, _, earlier in (each.partition("=") for each in environment):
                value = value.replace(f"$({name})", earlier)
            if mount := next(filter(Path(value).is_relative_to, folders), None):
                value = str(folders[mount] / Path(value).relative_to(mount))
            environment.append(f"{variable['name']}={value}")
        return [
            *("ip", "netns", "exec", pod.namespace),
            *("unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', pod.name),
            *("env", "--ignore-environment", "--chdir=/", *environment, str(self.binary), *arguments),
        ]

    def start(self, pod: Pod) -> None:
        self.connect(pod)
        self.mount_volumes(pod)
        with open(self.folder / f"{pod.name}.log", "ab") as log:
            pod.process = subprocess.Popen(self.command(pod, *self.container["args"]), stdout=log, stderr=log)

    def stop(self, pod: Pod, how: signal.Signals) -> None:
        assert pod.process and pod.process.poll() is None, f"{pod.name} has stopped by itself"
        pod.process.send_signal(how)
        status = pod.process.wait(timeout=self.spec.get("terminationGracePeriodSeconds", 30))
        assert how == signal.SIGKILL or status == 0, f"{pod.name} stopped with status {status}"

    def isolate(self, pod: Pod) -> None:
        """Silently drops all packets between this pod and the others. Clients still reach it."""
        for other in self.pods:
            if other is not pod:
                for sender, receiver in (pod, other), (other, pod):
                    ip(f"-n {sender.namespace} neighbor replace {receiver.address} lladdr 02:00:00:00:00:ff dev eth0")

    def heal(self) -> None:
        for pod in self.pods:
            ip(f"-n {pod.namespace} neighbor flush dev eth0 nud permanent")

    def remove(self) -> None:
        for pod in self.pods:
            if pod.process:
                pod.process.kill()
                pod.process.wait()
            ip(f"netns delete {pod.namespace}")
            run("rm", "-rf", f"/etc/netns/{pod.namespace}")
