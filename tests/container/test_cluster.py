#!/usr/bin/python3
"""test_cluster.py BIN: installs the chart, and takes its database through the manual's procedures.

BIN is the build's tools directory. Each case continues from the state that the last one left.
"""
import base64
import itertools
import os
import shutil
import ssl
import subprocess
import sys
import tempfile
from pathlib import Path

import control_plane
import kubelet
from image import Image
from kubelet import run

CONTAINER = Path(__file__).resolve().parents[2] / "tools/container"
NAMESPACE = "/api/v1/namespaces/shop"
SERVICE = "db.shop.svc"
DOMAIN = "db-nodes.shop.svc.cluster.local"
# Two hosts share a zone, so that a host for each pod is not enough.
ZONES = {"host1": "eu-1", "host2": "eu-1", "host3": "EU.2", "host4": "3"}
VALUES = ["--set=image.repository=meridian,tlsSecret=db-tls,passwordSecret=db-password",
          f"--set=storage.className={control_plane.STORAGE_CLASS},flags={{--cache=32MB}}"]


def expect(actual, expected):
    assert actual == expected, f"expected {expected!r}, got {actual!r}"


def served_certificate(pod):
    """Returns None if a reload closes the connection, as it does with all on the HTTP port."""
    try:
        return ssl.get_server_certificate((pod.address, 8433))
    except (ssl.SSLEOFError, ConnectionResetError):
        return None


class Test:
    def __init__(self, tools, directory):
        self.dir, self.meridian = directory, tools / "meridian/meridian"
        self.password = "it's a \\ $ecret; :x"
        self.keys = itertools.count(1)
        self.api = control_plane.start(directory / "control", self.meridian)
        control_plane.start_chrony(directory / "chrony")
        self.image = Image(CONTAINER / "Containerfile",
                           [self.meridian, tools / "meridiand/meridiand"], directory / "root")
        for host, zone in ZONES.items():
            control_plane.add_host(self.api, host, {"topology.kubernetes.io/region": "eu",
                                                    "topology.kubernetes.io/zone": zone})
        self.kubelet = kubelet.Kubelet(self.api, self.image, directory / "kubelet")
        self.kubelet.start()
        run("mount", "--bind", self.kubelet.hosts, "/etc/hosts")

    def wait(self, what, condition):
        def without_faults():
            assert not self.kubelet.faults, "\n".join(self.kubelet.faults)
            return condition()
        return kubelet.wait(what, without_faults)

    def helm(self, verb, *flags):
        return run("helm", verb, "db", CONTAINER / "chart", "--namespace=shop", *flags)

    def pod(self, ordinal):
        return self.kubelet.all(f"db-{ordinal}")[-1]

    def await_ready(self, replaced=None):
        def are_ready():
            pods = [(self.kubelet.all(f"db-{ordinal}") or [None])[-1] for ordinal in range(3)]
            return all(pod and pod.is_ready and pod is not replaced for pod in pods)
        self.wait("three ready pods", are_ready)

    def client(self, host, *arguments, **variables):
        environment = {"PGSSLMODE": "verify-full", "PGSSLROOTCERT": self.dir / "certs/ca.crt",
                       "PGPASSWORD": self.password, "PGCONNECT_TIMEOUT": "60"}
        return subprocess.Popen(
            [self.meridian, "sql", "-XAtq", "-h", host, "-p", "5433", "-U", "postgres", *arguments],
            env=environment | variables, text=True, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT)

    def answer(self, host, statement, **variables):
        """Returns the rows or the error."""
        return self.client(host, "-c", statement, **variables).communicate()[0].strip()

    def write_and_read(self, *ordinals):
        """Writes a row through each of these pods, and reads all rows through each."""
        hosts = [f"db-{ordinal}.{DOMAIN}" for ordinal in ordinals]
        for host in hosts:
            key = next(self.keys)
            expect(self.answer(host, f"INSERT INTO t VALUES ({key})"), "")
        for host in hosts:
            expect(self.answer(host, "SELECT count(*), max(k) FROM t"), f"{key}|{key}")

    def put_secrets(self, method):
        certs = self.dir / "certs"
        run(self.meridian, "cert", "--force", "--dir", certs, SERVICE, f"*.{DOMAIN}")
        tls = {"tls.crt": "server.crt", "tls.key": "server.key", "ca.crt": "ca.crt"}
        for name, data in {
            "db-tls": {key: (certs / file).read_bytes() for key, file in tls.items()},
            "db-password": {"password": f"{self.password}\n".encode()},
        }.items():
            self.api(method, f"{NAMESPACE}/secrets" + (f"/{name}" if method == "PUT" else ""), {
                "metadata": {"name": name},
                "data": {key: base64.b64encode(value).decode() for key, value in data.items()}})

    def evict(self, name):
        return self.api.request("POST", f"{NAMESPACE}/pods/{name}/eviction", {
            "apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": name}})[0]

    def cordon(self, pod, is_cordoned):
        self.api("PATCH", f"/api/v1/nodes/{pod.spec['nodeName']}",
                 {"spec": {"unschedulable": is_cordoned}})

    def case_the_kernel_clock_meets_the_restricted_standard(self):
        self.api("POST", "/api/v1/namespaces", {"metadata": {
            "name": "shop", "labels": {"pod-security.kubernetes.io/warn": "restricted"}}})
        objects = self.helm("template", *VALUES, "--set=clock=kernel,filesSecret=keys",
                            "--set=image.pullSecrets={registry},nodeSelector.pool=db",
                            "--set=tolerations[0].operator=Exists,nodes={1,2,3,4}")
        run("kubectl", "create", "--namespace=shop", "--dry-run=server", "--validate=strict",
            "--warnings-as-errors", "--filename=-", input=objects)

    def case_three_nodes_serve_in_the_zones_of_their_hosts(self):
        self.put_secrets("POST")
        self.helm("install", *VALUES)
        self.await_ready()
        self.wait("the password", lambda: self.answer(SERVICE, "SELECT 1") == "1")
        expect(self.answer(SERVICE, "CREATE TABLE t (k int PRIMARY KEY)"), "")
        self.write_and_read(0, 1, 2)
        expect(self.answer(SERVICE, "SELECT region, zone FROM meridian.nodes ORDER BY 2").split(),
               ["eu|eu-1", "eu|eu-2", "eu|zone-3"])
        code, report = self.pod(0).execute("meridiand", "meridian", "time")
        assert code == 0 and "page:" in report, report

    def case_clients_and_pods_have_no_more_access_than_they_need(self):
        refusal = self.answer(SERVICE, "SELECT 1", PGPASSWORD="wrong")
        assert "password authentication failed" in refusal, refusal
        refusal = self.answer(SERVICE, "SELECT 1", PGSSLMODE="disable")
        assert "no encryption" in refusal, refusal
        expect(self.pod(0).execute("meridiand", "id", "-u"), (0, str(self.image.uid)))
        for directory in ("/usr", "/run/clock"):
            refusal = self.pod(0).execute("meridiand", "touch", f"{directory}/file")[1]
            assert "Read-only file system" in refusal, refusal
        for verb, resource in (("get", "nodes"), ("list", "nodes"), ("get", "secrets")):
            review = self.api("POST", "/apis/authorization.k8s.io/v1/subjectaccessreviews", {
                "spec": {"user": "system:serviceaccount:shop:db", "resourceAttributes": {
                    "namespace": "shop", "verb": verb, "resource": resource}}})
            expect(review["status"]["allowed"], (verb, resource) == ("get", "nodes"))

    def case_new_secrets_apply_without_a_restart(self):
        self.password = "another one"
        self.put_secrets("PUT")
        renewed = (self.dir / "certs/server.crt").read_text()
        for pod in map(self.pod, range(3)):
            pod.update_volumes()
        for pod in map(self.pod, range(3)):
            self.wait("the new certificate",
                      lambda: served_certificate(pod) == renewed)
        self.wait("the new password", lambda: self.answer(SERVICE, "SELECT 1") == "1")
        for pod in map(self.pod, range(3)):
            statements = self.answer(f"{pod.name}.{DOMAIN}", "SELECT query FROM pg_stat_statements")
            assert "INSERT" in statements, statements
            assert self.password not in statements + pod.log("meridiand").read_text()

    def case_an_evicted_pod_drains_and_the_budget_protects_the_others(self):
        pod = self.pod(0)
        session = self.client(f"db-0.{DOMAIN}")
        print(f"BEGIN; INSERT INTO t VALUES ({next(self.keys)}) RETURNING 'open';",
              file=session.stdin, flush=True)
        expect(session.stdout.readline(), "open\n")
        self.cordon(pod, True)
        self.wait("the eviction", lambda: self.evict("db-0") == 201)
        expect(self.evict("db-1"), 429)
        self.wait("the SQL port to close",
                  lambda: "refused" in self.answer(pod.address, "SELECT 1", PGSSLMODE="require"))
        expect(session.communicate("COMMIT;\n")[0], "")
        self.wait("the pod to end", lambda: not pod.is_alive())
        expect(pod.exit_codes, {"preStop": 0, "meridiand": 0, "watch": 0})
        self.write_and_read(1, 2)

    def case_an_update_waits_for_the_pod_that_returns_with_another_address(self):
        old = [self.pod(ordinal) for ordinal in range(3)]
        old_clocks = self.kubelet.all("db-clock")
        self.helm("upgrade", "--reuse-values", "--set=image.tag=next")
        # Whether the StatefulSet deletes a pod while another one is down depends on feature gates.
        self.api("DELETE", old[2].url)
        log = old[2].log("preStop")
        self.wait("a second refusal to stop",
                  lambda: old[2].exit_codes or
                  log.exists() and log.read_text().count("cannot be stopped") >= 2)
        expect(old[2].exit_codes, {})
        self.wait("the new clock pods", lambda: not any(pod.is_alive() for pod in old_clocks))
        self.write_and_read(1, 2)

        def is_updated():
            nodes = [self.pod(ordinal).processes.get("meridiand") for ordinal in range(3)]
            assert sum(bool(node) and node.poll() is None for node in nodes) >= 2, "no majority"
            return all(pod.is_ready and pod.containers["meridiand"]["image"] == "meridian:next"
                       for pod in map(self.pod, range(3)))
        self.cordon(old[0], False)
        self.wait("the update", is_updated)
        for ordinal, pod in enumerate(old):
            assert self.pod(ordinal).address != pod.address
            expect(pod.exit_codes, {"preStop": 0, "meridiand": 0, "watch": 0})
            assert "can be stopped" in pod.log("preStop").read_text()
        self.write_and_read(0, 1, 2)

    def case_a_pod_that_lost_its_volume_returns_as_a_new_node(self):
        old = self.pod(1)
        self.helm("upgrade", "--reuse-values", "--set=nodes={1,4,3}")
        self.api("DELETE", f"{NAMESPACE}/persistentvolumeclaims/data-db-1")
        self.api("DELETE", old.url)
        self.await_ready(replaced=old)
        code, output = self.pod(0).execute("meridiand", "meridian", "node", "replace", "2", "4")
        assert code == 0, output
        query = "SELECT node FROM meridian.nodes WHERE state = 'up' AND replicas > 0 ORDER BY 1"
        self.wait("node 4", lambda: self.answer(SERVICE, query).split() == ["1", "3", "4"])
        self.write_and_read(0, 1, 2)

    def case_a_fourth_pod_joins_and_restarts_no_other(self):
        others = [self.pod(ordinal) for ordinal in range(3)]
        self.helm("upgrade", "--reuse-values", "--set=nodes={1,4,3,5}")
        self.wait("the new pod", lambda: any(pod.is_ready for pod in self.kubelet.all("db-3")))
        self.write_and_read(0, 1, 2, 3)
        assert all(pod.is_ready for pod in others)

    def case_an_uninstall_ends_all_pods_and_keeps_the_volumes(self):
        # With one voter gone, the other two would wait for each other.
        first = self.pod(2)
        self.cordon(first, True)
        self.api("DELETE", first.url)
        self.wait("the first pod to end", lambda: not first.is_alive())
        run("helm", "uninstall", "db", "--namespace=shop")
        self.wait("all pods to end", lambda: not any(p.is_alive() for p in self.kubelet.all("db")))
        expect(self.kubelet.faults, [])
        expect(len(self.api("GET", f"{NAMESPACE}/persistentvolumeclaims")["items"]), 4)


def run_cases(tools, directory):
    test = Test(tools, directory)
    for name, case in vars(Test).items():
        if name.startswith("case_"):
            case(test)
            print("passed:", name.removeprefix("case_").replace("_", " "), flush=True)


def main(tools):
    """Runs the cases in namespaces, with which all processes, mounts and network devices end."""
    programs = ["helm", *control_plane.PROGRAMS, "chronyd", "curl", "jq"]
    missing = [name for name in programs if not shutil.which(name)]
    missing += ["root"] if os.geteuid() != 0 else []
    if missing:
        print(f"++++ cluster SKIPPED: {', '.join(missing)}")
        sys.exit(77)
    directory = tempfile.mkdtemp(prefix="mrd-test-", dir=os.getenv("TEST_TMP", "/var/tmp"))
    # The environment names no proxy, and no configuration of a real cluster.
    done = subprocess.run(["setpriv", "--pdeathsig=KILL", "unshare", "--net", "--pid",
                           "--mount-proc", "--kill-child", sys.executable, "-B", __file__, tools,
                           directory], env={"PATH": os.environ["PATH"], "HOME": directory},
                          umask=0o022)
    if done.returncode != 0 or "KEEP" in os.environ:
        print("kept:", directory)
    else:
        shutil.rmtree(directory)
    sys.exit(done.returncode)


if __name__ == "__main__":
    paths = [Path(argument).resolve() for argument in sys.argv[1:]]
    if len(paths) == 1:
        main(*paths)
    else:
        run_cases(*paths)
