#!/usr/bin/python3
"""mock_server.py DIR PORT: an S3 server on 127.0.0.1:PORT that fails on request. Prints "ready".

The bucket "backups" is the directory DIR/backups. Listings have two entries a page. Signatures are
checked as AWS documents it, for the key "tester" with the secret "testing".

Each line "METHOD FAULT" of DIR/faults is used up by the next request with that method, which may be
LIST. Every request is appended to DIR/requests. If DIR/server.crt exists, it speaks TLS.
A fault STATUS or STATUS:CODE also renames DIR/next_credentials to DIR/credentials. Uploads need
Content-MD5, as in a bucket with Object Lock. A request to the host BUCKET.localhost has no
bucket in its path.
"""
import base64
import hashlib
import hmac
import re
import ssl
import sys
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import parse_qsl, quote, urlsplit

ROOT, PORT = Path(sys.argv[1]), int(sys.argv[2])
PAGE = 2
LOCK = threading.Lock()


def take_fault(method, target):
    with LOCK:
        with open(ROOT / "requests", "a") as log:
            print(method, target, file=log)
        path = ROOT / "faults"
        lines = path.read_text().splitlines() if path.exists() else []
        for i, line in enumerate(lines):
            if line.startswith(f"{method} "):
                path.write_text("".join(f"{rest}\n" for rest in lines[:i] + lines[i + 1:]))
                return line.split()[1]
    return None


def listing(query):
    prefix = query["prefix"]
    after = base64.b64decode(query.get("continuation-token", "")).decode().lstrip("?")
    folder = ROOT / "backups" / prefix
    rest = [p for p in sorted(folder.iterdir()) if p.name > after] if folder.is_dir() else []
    xml = f"<ListBucketResult><IsTruncated>{str(len(rest) > PAGE).lower()}</IsTruncated>"
    if len(rest) > PAGE:  # "???" becomes "Pz8/", which a client has to escape
        token = base64.b64encode(f"???{rest[PAGE - 1].name}".encode()).decode()
        xml += f"<NextContinuationToken>{token}</NextContinuationToken>"
    for path in rest[:PAGE]:
        when = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(path.stat().st_mtime))
        xml += (f"<CommonPrefixes><Prefix>{prefix}{path.name}/</Prefix></CommonPrefixes>"
                if path.is_dir() else
                f"<Contents><Key>{prefix}{path.name}</Key><LastModified>{when}</LastModified>"
                f"<Size>{path.stat().st_size}</Size></Contents>")
    return (xml + "</ListBucketResult>").encode()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *args):
        pass

    def answer(self, status, body=b"", **headers):
        self.send_response(status)
        for name, value in {"Content-Length": len(body), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.fault == "cut":
            body, self.close_connection = body[:len(body) // 2], True
        if self.command != "HEAD":
            self.wfile.write(body)

    def refuse(self, status, code):
        self.answer(status, f"<Error><Code>{code}</Code><Key>tester</Key></Error>".encode())

    def is_signed(self, path, query, body):
        match = re.fullmatch(r"AWS4-HMAC-SHA256 Credential=tester/(.*), SignedHeaders=(.*), "
                             r"Signature=(.*)", self.headers.get("Authorization", ""))
        payload = hashlib.sha256(body).hexdigest()
        if not match or self.headers.get("x-amz-content-sha256") != payload:
            return False
        scope, signed, signature = match.groups()
        request = "\n".join([
            self.command, quote(path),
            "&".join(f"{name}={quote(value, safe='')}" for name, value in sorted(query.items())),
            *(f"{name}:{self.headers[name]}" for name in signed.split(";")), "", signed, payload])
        text = "\n".join(["AWS4-HMAC-SHA256", self.headers["x-amz-date"], scope,
                          hashlib.sha256(request.encode()).hexdigest()])
        key = b"AWS4testing"
        for part in [*scope.split("/"), text]:
            key = hmac.digest(key, part.encode(), "sha256")
        return key.hex() == signature

    def fail(self):
        if self.fault == "stall":
            self.rfile.read(1)  # until the client gives up
        if self.fault in ("stall", "drop"):
            self.close_connection = True
        elif self.fault == "redirect":
            self.answer(307, Location=f"http://127.0.0.1:{PORT}/redirected")
        elif self.fault == "html":
            self.answer(200, b"<html>Please log in</html>")
        else:
            status, _, code = self.fault.partition(":")
            if (ROOT / "next_credentials").exists():
                (ROOT / "next_credentials").replace(ROOT / "credentials")
            self.refuse(int(status), code or "Injected")

    def serve_object(self, path, body):
        if self.command == "PUT":
            if self.headers["Content-MD5"] != base64.b64encode(hashlib.md5(body).digest()).decode():
                return self.refuse(400, "InvalidRequest")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(body)
            return self.answer(200)
        if self.command == "DELETE":
            path.unlink(missing_ok=True)
            return self.answer(204)
        if not path.is_file():
            return self.refuse(404, "NoSuchKey")
        data = path.read_bytes()
        if self.command == "HEAD":
            return self.answer(200, data)
        first, last = map(int, re.findall(r"\d+", self.headers["Range"]))
        if first >= len(data):
            return self.refuse(416, "InvalidRange")
        return self.answer(206, data[first:last + 1], **{
            "Content-Range": f"bytes {first}-{min(last, len(data) - 1)}/{len(data)}"})

    def serve(self):
        url = urlsplit(self.path)
        query = dict(parse_qsl(url.query, keep_blank_values=True))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        bucket, is_virtual, _ = self.headers["Host"].partition(".localhost")
        path = f"/{bucket}{url.path}" if is_virtual else url.path
        self.fault = take_fault("LIST" if query else self.command, self.path)
        if self.fault not in (None, "cut"):
            self.fail()
        elif not self.is_signed(url.path, query, body):
            self.refuse(403, "SignatureDoesNotMatch")
        elif path.split("/")[1] != "backups":
            self.refuse(404, "NoSuchBucket")
        elif query:
            with LOCK:
                page = listing(query)
            self.answer(200, page)
        else:
            with LOCK:
                self.serve_object(ROOT / path[1:], body)

    do_GET = do_HEAD = do_PUT = do_DELETE = serve


server = ThreadingHTTPServer(("127.0.0.1", PORT), Handler)
if (ROOT / "server.crt").exists():
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(ROOT / "server.crt", ROOT / "server.key")
    server.socket = context.wrap_socket(server.socket, server_side=True)
print("ready", flush=True)
server.serve_forever()
