"""Stands in for the kubelets, the container engine and the DNS of a cluster.

It runs the pods that the scheduler has bound, from their objects in the API server, in namespaces
and on one root file system. It knows nothing of Meridian. It applies commands, environment, users,
capabilities, volumes, probes and preStop hooks, but neither resource limits nor seccomp profiles.
It restarts no container: an unexpected exit or a failed liveness probe is recorded as a fault.
"""
import base64
import http.client
import itertools
import json
import os
import shlex
import signal
import ssl
import subprocess
import threading
import time
import traceback
from pathlib import Path

BRIDGE = "pods"
HOST_ADDRESS = "10.77.0.254"
API_PORT = 6443
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"


def run(*command, **options):
    """Returns the output of a command, which must succeed."""
    done = subprocess.run(command, text=True, capture_output=True, **options)
    if done.returncode != 0:
        raise AssertionError(f"{command}: {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


def wait(what, condition, seconds=300):
    """Returns the first true result of the condition."""
    deadline = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < deadline, f"waited {seconds} s for {what}"
        time.sleep(0.5)
    return result


def child_of(process):
    """Returns the pid of what nsenter or unshare has forked."""
    children = Path(f"/proc/{process.pid}/task/{process.pid}/children")
    return int(wait("a child process", children.read_text))


class Api:
    """The API server, as its administrator."""

    def __init__(self, ca, token):
        self.context = ssl.create_default_context(cafile=ca)
        self.token = token
        self.local = threading.local()

    def request(self, method, path, body=None):
        """Returns the status and the text of the answer."""
        if not hasattr(self.local, "connection"):
            self.local.connection = http.client.HTTPSConnection(HOST_ADDRESS, API_PORT,
                                                                context=self.context)
        kind = "application/merge-patch+json" if method == "PATCH" else "application/json"
        try:
            self.local.connection.request(
                method, path, body and json.dumps(body),
                {"Authorization": f"Bearer {self.token}", "Content-Type": kind})
            answer = self.local.connection.getresponse()
            return answer.status, answer.read()
        except OSError as error:
            del self.local.connection
            return 0, str(error)

    def __call__(self, method, path, body=None):
        status, text = self.request(method, path, body)
        assert 200 <= status < 300, f"{method} {path}: {status} {text}"
        return json.loads(text)


class Pod(threading.Thread):
    """The life of one pod. The kubelet keeps `object` current."""

    def __init__(self, kubelet, pod, number):
        super().__init__(daemon=True)
        self.kubelet, self.api, self.object, self.spec = kubelet, kubelet.api, pod, pod["spec"]
        self.name, self.number = pod["metadata"]["name"], number
        self.namespace = f"/api/v1/namespaces/{pod['metadata']['namespace']}"
        self.url = f"{self.namespace}/pods/{self.name}"
        self.address = HOST_ADDRESS if self.spec.get("hostNetwork") else f"10.77.0.{number}"
        self.dir = kubelet.dir / f"{self.name}.{number}"
        self.containers = {container["name"]: container for container in self.spec["containers"]}
        self.volumes, self.processes, self.exit_codes, self.probes = {}, {}, {}, {}
        self.is_ready = False

    def run(self):
        try:
            self.dir.mkdir()
            self.make_sandbox()
            self.update_volumes()
            self.report("Pending", False)
            for container in self.spec.get("initContainers", []):
                assert self.start_container(container).wait() == 0, f"{container['name']} failed"
            for name, container in self.containers.items():
                self.processes[name] = self.start_container(container)
            self.report("Running", False)
            self.supervise()
            self.terminate()
        except Exception:
            self.kubelet.faults.append(f"{self.dir}: {traceback.format_exc()}")

    def make_sandbox(self):
        network = [] if self.spec.get("hostNetwork") else ["--net"]
        self.sandbox = subprocess.Popen(["unshare", *network, "--pid", "--kill-child", "sleep",
                                         "infinity"])
        self.pause = str(child_of(self.sandbox))
        if network:
            run("ip", "link", "add", f"pod{self.number}", "up", "master", BRIDGE, "type", "veth",
                "peer", "name", "eth0", "netns", self.pause)
            run("nsenter", "-t", self.pause, "--net", "ip", "-batch", "-",
                input=f"link set lo up\nlink set eth0 up\naddr add {self.address}/24 dev eth0\n")

    def files_of(self, source):
        """Returns the files of a volume, or of one source of a projected volume."""
        if token := source.get("serviceAccountToken"):
            url = f"{self.namespace}/serviceaccounts/{self.spec['serviceAccountName']}/token"
            return {token["path"]: self.api("POST", url, {"spec": {}})["status"]["token"].encode()}
        if reference := source.get("secret"):
            data = self.api("GET", f"{self.namespace}/secrets/{reference['secretName']}")["data"]
            files = {key: base64.b64decode(value) for key, value in data.items()}
        else:
            reference = source["configMap"]
            data = self.api("GET", f"{self.namespace}/configmaps/{reference['name']}")["data"]
            files = {key: value.encode() for key, value in data.items()}
        return {item["path"]: files[item["key"]] for item in reference.get("items", [])} or files

    def update_volumes(self):
        group = self.spec["securityContext"].get("fsGroup", 0)
        for volume in self.spec["volumes"]:
            path = self.dir / volume["name"]
            if host := volume.get("hostPath"):
                path = self.kubelet.dir / self.spec["nodeName"] / host["path"].lstrip("/")
            elif claim := volume.get("persistentVolumeClaim"):
                url = f"{self.namespace}/persistentvolumeclaims/{claim['claimName']}"
                path = self.kubelet.dir / self.api("GET", url)["spec"]["volumeName"]
            path.mkdir(parents=True, exist_ok=True)
            source = volume.get("secret") or volume.get("configMap") or volume.get("projected")
            if source:
                files = {}
                for part in source.get("sources", [volume]):
                    files |= self.files_of(part)
                project(path, files, source["defaultMode"], group)
            elif not host:
                os.chown(path, 0, group)
                path.chmod(0o2775)
            self.volumes[volume["name"]] = path, bool(source)

    def environment(self, container):
        variables = {"PATH": PATH, "KUBERNETES_SERVICE_HOST": HOST_ADDRESS,
                     "KUBERNETES_SERVICE_PORT": str(API_PORT)}
        for variable in container.get("env", []):
            if "valueFrom" in variable:
                part, field = variable["valueFrom"]["fieldRef"]["fieldPath"].split(".")
                variables[variable["name"]] = self.object[part][field]
            else:
                variables[variable["name"]] = variable["value"]
        return variables

    def launch(self, container, command, **options):
        """Starts a command with the mounts, the user and the environment of a container."""
        root = self.kubelet.image.root
        security = self.spec["securityContext"] | container["securityContext"]
        steps = [["mount", "--bind", "-o", "ro" if security["readOnlyRootFilesystem"] else "rw",
                  root, root],
                 ["mount", "-t", "proc", "proc", root / "proc"],
                 ["mount", "--rbind", "/dev", root / "dev"],
                 ["mount", "--bind", self.kubelet.hosts, root / "etc/hosts"]]
        for mount in container["volumeMounts"]:
            path, is_projected = self.volumes[mount["name"]]
            target = root / mount["mountPath"].lstrip("/")
            target.mkdir(parents=True, exist_ok=True)
            mode = "ro" if is_projected or mount.get("readOnly") else "rw"
            steps.append(["mount", "--bind", "-o", mode, path, target])
        assert security["capabilities"]["drop"] == ["ALL"]
        added = "".join(f",+{name.lower()}" for name in security["capabilities"].get("add", []))
        steps.append(["exec", "chroot", root, "setpriv", "--no-new-privs",
                      f"--bounding-set=-all{added}", f"--reuid={security['runAsUser']}",
                      f"--regid={security['runAsGroup']}", f"--groups={security['fsGroup']}",
                      *command])
        script = " && ".join(shlex.join(map(str, step)) for step in steps)
        own_pids = [] if self.spec.get("shareProcessNamespace") else ["--pid", "--kill-child"]
        enter = ["--net"] if own_pids else ["--net", "--pid"]
        return subprocess.Popen(["nsenter", "-t", self.pause, *enter, "unshare", "--mount",
                                 *own_pids, "sh", "-c", script],
                                env=self.environment(container), text=True, **options)

    def log(self, name):
        return self.dir / f"{name}.log"

    def start_logged(self, container, command, name):
        with self.log(name).open("a") as log:
            return self.launch(container, command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def start_container(self, container):
        command = container.get("command", self.kubelet.image.entrypoint)
        return self.start_logged(container, command + container.get("args", []), container["name"])

    def execute(self, name, *command):
        """Like kubectl exec; returns the exit code and the output."""
        process = self.launch(self.containers[name], command, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        output = process.communicate()[0]
        return process.returncode, output.strip()

    def probe_once(self, container, kind):
        probe = container[kind]
        if "exec" in probe:
            return self.start_logged(container, probe["exec"]["command"], kind).wait() == 0
        get = probe["httpGet"]
        ports = {port["name"]: port["containerPort"] for port in container["ports"]}
        url = f"{get['scheme']}://{self.address}:{ports[get['port']]}{get['path']}"
        return subprocess.run(["curl", "-fsk", "-m", str(probe["timeoutSeconds"]), url],
                              stdout=subprocess.DEVNULL).returncode == 0

    def passes(self, container, kind):
        """Runs a probe if it is due, and returns its verdict."""
        if kind not in container:
            return True
        state = self.probes.setdefault((container["name"], kind),
                                       {"due": 0, "failures": 0, "passes": kind == "livenessProbe"})
        if time.monotonic() >= state["due"] and not (kind == "startupProbe" and state["passes"]):
            state["failures"] = 0 if self.probe_once(container, kind) else state["failures"] + 1
            state["due"] = time.monotonic() + container[kind]["periodSeconds"]
            if state["failures"] == 0 or state["failures"] >= container[kind]["failureThreshold"]:
                state["passes"] = state["failures"] == 0
        return state["passes"]

    def supervise(self):
        while "deletionTimestamp" not in self.object["metadata"]:
            is_ready = True
            for name, container in self.containers.items():
                assert self.processes[name].poll() is None, f"{name} has exited"
                started = self.passes(container, "startupProbe")
                assert not started or self.passes(container, "livenessProbe"), f"{name} is not live"
                is_ready &= started and self.passes(container, "readinessProbe")
            if is_ready != self.is_ready:
                self.report("Running", is_ready)
            time.sleep(0.5)

    def report(self, phase, is_ready):
        since = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        self.api("PATCH", f"{self.url}/status", {"status": {
            "phase": phase, "podIP": self.address, "podIPs": [{"ip": self.address}],
            "conditions": [{"type": "Ready", "status": str(is_ready),
                            "lastTransitionTime": since}]}})
        self.is_ready = is_ready

    def terminate(self):
        self.is_ready = False
        for name, container in self.containers.items():
            if hook := container.get("lifecycle", {}).get("preStop"):
                self.exit_codes["preStop"] = self.start_logged(
                    container, hook["exec"]["command"], "preStop").wait()
            os.kill(child_of(self.processes[name]), signal.SIGTERM)
            self.exit_codes[name] = self.processes[name].wait(
                self.spec["terminationGracePeriodSeconds"])
        self.sandbox.kill()
        self.sandbox.wait()
        self.api("DELETE", self.url, {"gracePeriodSeconds": 0})


def project(path, files, mode, group):
    """Replaces all files of a directory at once through the link ..data, as the kubelet does."""
    version = path / f"..{time.monotonic_ns()}"
    version.mkdir()
    for name, content in files.items():
        (version / name).write_bytes(content)
        (version / name).chmod(mode)
        os.chown(version / name, 0, group)
    (path / "..new").symlink_to(version.name)
    (path / "..new").rename(path / "..data")
    for name in files:
        if not (path / name).is_symlink():
            (path / name).symlink_to(f"..data/{name}")


class Kubelet(threading.Thread):
    """Starts each bound pod with an address that was never used, and publishes the pods' names."""

    def __init__(self, api, image, directory):
        super().__init__(daemon=True)
        self.api, self.image, self.dir = api, image, directory
        self.dir.mkdir()
        self.hosts = directory / "hosts"
        self.hosts.touch()
        self.pods, self.faults = {}, []

    def run(self):
        numbers = itertools.count(1)
        try:
            while True:
                for pod in self.api("GET", "/api/v1/pods")["items"]:
                    uid = pod["metadata"]["uid"]
                    if uid in self.pods:
                        self.pods[uid].object = pod
                    elif "nodeName" in pod["spec"]:
                        self.pods[uid] = Pod(self, pod, next(numbers))
                        self.pods[uid].start()
                self.publish_names()
                time.sleep(1)
        except Exception:
            self.faults.append(traceback.format_exc())

    def publish_names(self):
        """Writes the names of the endpoints. That of a service leads straight to its pods."""
        text = ""
        for item in self.api("GET", "/apis/discovery.k8s.io/v1/endpointslices")["items"]:
            meta = item["metadata"]
            service = f"{meta['labels']['kubernetes.io/service-name']}.{meta['namespace']}.svc"
            for endpoint in item["endpoints"] or []:
                if endpoint["conditions"]["ready"]:
                    name = endpoint.get("hostname")
                    name = f"{name}.{service}.cluster.local" if name else service
                    text += f"{endpoint['addresses'][0]} {name}\n"
        if text != self.hosts.read_text():
            self.hosts.write_text(text)

    def all(self, prefix):
        """Returns the pods whose names begin so, including those that have ended, oldest first."""
        return [pod for pod in list(self.pods.values()) if pod.name.startswith(prefix)]
