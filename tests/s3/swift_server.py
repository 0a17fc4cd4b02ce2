#!/usr/bin/python3
"""swift_server.py DIR PORT PORT PORT PORT: OpenStack Swift with its S3 API, in one process.

It listens on 127.0.0.1, for S3 at the first port, and prints "ready". The key is "test:tester", the
secret "testing" and the bucket "backups". Listings have two entries a page.
"""
import os
import socket
import sys

import eventlet
import eventlet.wsgi
from swift.common import ring, storage_policy, swob, utils, wsgi

utils.eventlet_monkey_patch()
ROOT = os.path.abspath(sys.argv[1])
S3_PORT, *PORTS = map(int, sys.argv[2:6])
BACKENDS = dict(zip(("account", "container", "object"), PORTS))
LOG = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)  # never read; keeps Swift off syslog
LOG.bind(("127.0.0.1", 0))

COMMON = f"""[DEFAULT]
swift_dir = {ROOT}
devices = {ROOT}/disks
mount_check = false
fallocate_reserve = 0
log_udp_host = 127.0.0.1
log_udp_port = {LOG.getsockname()[1]}
node_timeout = 60
conn_timeout = 10
"""
PROXY = """[pipeline:main]
pipeline = listing_formats s3api tempauth slo proxy-server
[app:proxy-server]
use = egg:swift#proxy
account_autocreate = true
[filter:listing_formats]
use = egg:swift#listing_formats
[filter:s3api]
use = egg:swift#s3api
max_bucket_listing = 2
[filter:slo]
use = egg:swift#slo
[filter:tempauth]
use = egg:swift#tempauth
user_test_tester = testing .admin
"""


class NoCache:
    """tempauth requires a cache, but S3 requests need nothing from it."""

    def __getattr__(self, name):
        return lambda *args, **kwargs: None


def write(name, text):
    with open(f"{ROOT}/{name}", "w") as file:
        file.write(text)
    return file.name


def serve(name, port, configuration):
    app = wsgi.loadapp(write(f"{name}.conf", COMMON + configuration))

    def with_cache(env, start_response):
        return app({**env, "swift.cache": NoCache()}, start_response)

    return with_cache, eventlet.spawn(
        eventlet.wsgi.server, eventlet.listen(("127.0.0.1", port)), with_cache, log_output=False,
        log=utils.NullLogger(), protocol=wsgi.SwiftHttpProtocol, capitalize_response_headers=False)


os.makedirs(f"{ROOT}/disks/d1", exist_ok=True)
write("swift.conf", "[swift-hash]\nswift_hash_path_suffix = test\n")
utils.set_swift_dir(ROOT)
storage_policy.reload_storage_policies()
for kind, port in BACKENDS.items():
    builder = ring.RingBuilder(2, 1, 1)
    builder.add_dev(dict(id=0, region=1, zone=1, ip="127.0.0.1", port=port, device="d1", weight=1,
                         replication_ip="127.0.0.1", replication_port=port))
    builder.rebalance()
    builder.get_ring().save(f"{ROOT}/{kind}.ring.gz")
for kind, port in BACKENDS.items():
    serve(kind, port, f"[pipeline:main]\npipeline = s\n[app:s]\nuse = egg:swift#{kind}\n")
proxy, server = serve("proxy", S3_PORT, PROXY)
bucket = swob.Request.blank("/v1/AUTH_test/backups", method="PUT",
                            environ={"swift.authorize_override": True})
if not bucket.get_response(proxy).is_success:
    sys.exit("the bucket could not be created")
print("ready", flush=True)
server.wait()
