#!/usr/bin/python3
"""login_server.py CERTS COMMAND...: how the command logs in to a MySQL server on loopback.

The server's URL is appended to the command. It offers TLS with server.crt of the directory CERTS,
unless that is "-". Prints "tls" or "plain" and the user's name, or "refused" if no login arrives.
"""
import select
import socket
import ssl
import struct
import subprocess
import sys

CLIENT_SSL = 0x800
CERTS = sys.argv[1]


def read_packet(connection):
    data = b""
    while len(data) < 4 or len(data) < 4 + int.from_bytes(data[:3], "little"):
        more = connection.recv(1)
        if not more:
            raise ConnectionError
        data += more
    return data[4:]


def deny(connection, sequence):
    error = b"\xff\x15\x04#28000Access denied"
    connection.sendall(struct.pack("<I", len(error) | sequence << 24) + error)


def take_login(connection):
    flags = 0x88209 | (0 if CERTS == "-" else CLIENT_SSL)
    hello = (b"\x0a8.0.0\0\1\0\0\0" + b"12345678\0" +
             struct.pack("<HBHHB10x", flags & 0xffff, 45, 2, flags >> 16, 21) +
             b"123456789012\0mysql_native_password\0")
    connection.sendall(struct.pack("<I", len(hello)) + hello)
    how, packet = "plain", read_packet(connection)
    if struct.unpack("<I", packet[:4])[0] & CLIENT_SSL:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(f"{CERTS}/server.crt", f"{CERTS}/server.key")
        with context.wrap_socket(connection, server_side=True) as secure:
            how, packet = "tls", read_packet(secure)
            deny(secure, 3)
    else:
        deny(connection, 2)
    return how + " " + packet[32:].split(b"\0")[0].decode()


def main():
    logins = []
    with socket.create_server(("127.0.0.1", 0)) as server:
        url = f"mysql://127.0.0.1:{server.getsockname()[1]}/app"
        command = subprocess.Popen([*sys.argv[2:], url], stderr=subprocess.DEVNULL)
        while command.poll() is None:
            if select.select([server], [], [], 0.02)[0]:
                with server.accept()[0] as connection:
                    try:
                        logins.append(take_login(connection))
                    except OSError:
                        pass  # the client gave up before its login
    print(" ".join(logins) or "refused")


main()
