#!/usr/bin/python3
"""An OTLP/HTTP receiver on loopback that keeps what it gets, and fails when it is told to.

Usage: otlp_receiver.py DIRECTORY PORT [CERTIFICATE KEY]. It answers with the status in the file
DIRECTORY/status, or 200; "hang" never answers. Each request adds "STATUS PATH CONTENT-TYPE
AUTHORIZATION" to DIRECTORY/requests. Accepted bodies are appended to DIRECTORY/accepted, which in
protobuf merges them into one request. It ends with its standard input.
"""
import ssl
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

directory = Path(sys.argv[1])


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        control = directory / "status"
        status = control.read_text().strip() if control.exists() else "200"
        if status == "200":
            with open(directory / "accepted", "ab") as accepted:
                accepted.write(body)
        with open(directory / "requests", "a") as requests:
            print(status, self.path, self.headers["Content-Type"], self.headers["Authorization"],
                  file=requests)
        if status == "hang":
            threading.Event().wait()
        self.send_response(int(status))
        self.send_header("Content-Type", "application/x-protobuf")
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *arguments):
        pass


class Server(ThreadingHTTPServer):
    def handle_error(self, request, client_address):
        pass  # The tests kill nodes in the middle of requests.


server = Server(("127.0.0.1", int(sys.argv[2])), Handler)
if len(sys.argv) > 3:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*sys.argv[3:5])
    server.socket = context.wrap_socket(server.socket, server_side=True)
threading.Thread(target=server.serve_forever, daemon=True).start()
print("ready", flush=True)
sys.stdin.read()
