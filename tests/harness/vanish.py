"""vanish.py PORT idle|busy SQL: runs SQL, then drops all packets to its own socket.

To the server this looks like a machine that has lost power. With "busy" one more query is sent, so
that its reply is never acknowledged. Prints a line when that is done; exits at the end of stdin.
"""
import ctypes
import socket
import struct
import sys
import time

SO_ATTACH_FILTER = 26
BPF_RETURN = 0x06


def await_ready(stream):
    while True:
        kind, length = struct.unpack("!cI", stream.read(5))
        body = stream.read(length - 4)
        assert kind != b"E", body
        if kind == b"Z":
            return


def send_query(sock, sql):
    sock.sendall(b"Q" + struct.pack("!I", len(sql) + 5) + sql.encode() + b"\0")


def count_unacknowledged(sock):
    return struct.unpack_from("I", sock.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 32), 24)[0]


def main():
    port, mode, sql = sys.argv[1:]
    sock = socket.create_connection(("127.0.0.1", int(port)))
    stream = sock.makefile("rb")
    options = b"user\0test\0database\0meridian\0\0"
    sock.sendall(struct.pack("!II", len(options) + 8, 3 << 16) + options)
    await_ready(stream)
    send_query(sock, sql)
    await_ready(stream)
    sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 1)
    if mode == "busy":
        send_query(sock, "SELECT pg_sleep(0.5)")
        # A retransmission of the query would show the server that the client is alive.
        while count_unacknowledged(sock) > 0:
            time.sleep(0.01)
    drop_all = ctypes.create_string_buffer(struct.pack("HBBI", BPF_RETURN, 0, 0, 0))
    sock.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER,
                    struct.pack("HP", 1, ctypes.addressof(drop_all)))
    print("vanished", flush=True)
    sys.stdin.read()


main()
