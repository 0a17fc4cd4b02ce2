"""A real Kubernetes control plane without kubelets, and a real chronyd that steers no clock.

Everything listens in the caller's network namespace, and ends with its PID namespace.
"""
import json
import os
import secrets
import subprocess

from kubelet import API_PORT, BRIDGE, HOST_ADDRESS, Api, run, wait

PROGRAMS = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"]
CONTROLLERS = ("statefulset,daemonset,disruption,endpointslice,serviceaccount,"
               "root-ca-cert-publisher,persistentvolume-binder,pvc-protection,garbagecollector")
STORAGE_CLASS = "local"


def spawn(directory, name, *command):
    with (directory / f"{name}.log").open("w") as log:
        subprocess.Popen(command, cwd=directory, stdout=log, stderr=log)


def start(directory, meridian):
    """Returns the API, and points kubectl and helm at it."""
    directory.mkdir()
    run("ip", "-batch", "-", input=f"link set lo up\nlink add {BRIDGE} up type bridge\n"
        f"link set {BRIDGE} address 02:00:00:00:00:01\naddr add {HOST_ADDRESS}/24 dev {BRIDGE}\n")
    run(meridian, "cert", "--dir", directory, HOST_ADDRESS)
    run("openssl", "ecparam", "-name", "prime256v1", "-genkey", "-noout", "-out",
        directory / "tokens.key")
    token, server = secrets.token_hex(), f"https://{HOST_ADDRESS}:{API_PORT}"
    (directory / "users.csv").write_text(f"{token},admin,admin,system:masters\n")
    config = directory / "kubeconfig"
    config.touch(0o600)
    config.write_text(json.dumps({
        "apiVersion": "v1", "kind": "Config", "current-context": "test",
        "clusters": [{"name": "test",
                      "cluster": {"server": server, "certificate-authority": "ca.crt"}}],
        "users": [{"name": "admin", "user": {"token": token}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}]}))
    os.environ["KUBECONFIG"] = str(config)

    etcd = "http://127.0.0.1:2379"
    spawn(directory, "etcd", "etcd", "--data-dir=etcd", f"--listen-client-urls={etcd}",
          f"--advertise-client-urls={etcd}", "--listen-peer-urls=http://127.0.0.1:2380")
    spawn(directory, "apiserver", "kube-apiserver", f"--etcd-servers={etcd}",
          f"--bind-address={HOST_ADDRESS}", f"--advertise-address={HOST_ADDRESS}",
          f"--secure-port={API_PORT}", "--tls-cert-file=server.crt",
          "--tls-private-key-file=server.key", "--token-auth-file=users.csv",
          "--authorization-mode=RBAC", "--service-cluster-ip-range=10.78.0.0/24",
          f"--service-account-issuer={server}", "--service-account-key-file=tokens.key",
          "--service-account-signing-key-file=tokens.key",
          "--disable-admission-plugins=TaintNodesByCondition")
    api = Api(directory / "ca.crt", token)
    wait("the API server", lambda: api.request("GET", "/readyz")[0] == 200)
    common = ["--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"]
    spawn(directory, "controllers", "kube-controller-manager", *common,
          f"--controllers={CONTROLLERS}", "--root-ca-file=ca.crt")
    spawn(directory, "scheduler", "kube-scheduler", *common)
    api("POST", "/apis/storage.k8s.io/v1/storageclasses", {
        "metadata": {"name": STORAGE_CLASS}, "provisioner": "kubernetes.io/no-provisioner",
        "volumeBindingMode": "WaitForFirstConsumer"})
    return api


def add_host(api, name, labels):
    """Adds a Kubernetes node with two local volumes."""
    capacity = {"cpu": "8", "memory": "32Gi", "pods": "10"}
    api("POST", "/api/v1/nodes", {
        "metadata": {"name": name, "labels": labels | {"kubernetes.io/hostname": name}},
        "status": {"capacity": capacity, "allocatable": capacity}})
    here = {"key": "kubernetes.io/hostname", "operator": "In", "values": [name]}
    for disk in (f"{name}-disk1", f"{name}-disk2"):
        api("POST", "/api/v1/persistentvolumes", {"metadata": {"name": disk}, "spec": {
            "capacity": {"storage": "1Ti"}, "accessModes": ["ReadWriteOnce"],
            "storageClassName": STORAGE_CLASS, "local": {"path": f"/{disk}"},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [here]}]}}}})


def start_chrony(directory):
    """Starts a time server, and the hosts' chronyd with its command port at 127.0.0.1:323."""
    directory.mkdir(0o700)
    for name, lines in {
        "server": ["local stratum 1", "allow 127.0.0.0/8", "bindaddress 127.0.0.11", "cmdport 0"],
        "client": ["server 127.0.0.11 minpoll -2 maxpoll -2 iburst", "port 0"],
    }.items():
        spawn(directory, name, "chronyd", "-x", "-d", "-u", "root", *lines, "bindcmdaddress /",
              f"pidfile {directory}/{name}.pid")
