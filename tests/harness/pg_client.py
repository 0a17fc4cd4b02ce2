"""A small client of PostgreSQL's protocol that can ask several servers at the same time."""
import socket
import struct
from dataclasses import dataclass, field

PATIENCE_S = 300


def message(kind, body=b""):
    return kind + struct.pack("!I", len(body) + 4) + body


def fields_of(body):
    return {part[:1]: part[1:].decode() for part in body.split(b"\0") if part}


def row_text(body):
    values, at = [], 2
    while at < len(body):
        (length,) = struct.unpack_from("!i", body, at)
        values.append("~" if length < 0 else body[at + 4:at + 4 + length].decode())
        at += 4 + max(length, 0)
    return "|".join(values)


@dataclass
class Answer:
    state: str = ""  # the SQLSTATE of an error
    error: str = ""
    tag: str = ""
    rows: list = field(default_factory=list)  # as they were sent: see row_text()
    infos: list = field(default_factory=list)  # message and detail of each RAISE INFO


class Connection:
    def __init__(self, port, database, user="postgres"):
        self.port, self.prepared, self.parsing, self.n_names = port, {}, None, 0
        self.unsent = b""
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=PATIENCE_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")
        self.socket.sendall(message(b"", b"\0\3\0\0user\0%s\0database\0%s\0\0"
                                    % (user.encode(), database.encode())))
        if error := self.receive().error:
            raise ConnectionError(error)

    def close(self):
        self.file.close()
        self.socket.close()

    def queue(self, text, values=None):
        """With values, the text is prepared once and kept. Only one new text may wait for that."""
        if values is None:
            self.unsent += message(b"Q", text.encode() + b"\0")
            return
        name, parse = self.prepared.get(text), b""
        if name is None:
            self.n_names += 1
            name = b"s%d\0" % self.n_names
            self.parsing = {text: name}
            parse = message(b"P", name + text.encode() + b"\0\0\0")
        bound = b"".join(struct.pack("!i", -1) if v is None
                         else struct.pack("!i", len(v.encode())) + v.encode() for v in values)
        bind = b"\0" + name + struct.pack("!HH", 0, len(values)) + bound + b"\0\0"
        self.unsent += parse + message(b"B", bind) + message(b"E", bytes(5)) + message(b"S")

    def flush(self):
        self.socket.sendall(self.unsent)
        self.unsent = b""

    def receive(self, copy_data=""):
        answer = Answer()
        while head := self.file.read(5):
            kind, body = head[:1], self.file.read(struct.unpack("!I", head[1:])[0] - 4)
            if kind == b"D":
                answer.rows.append(body)
            elif kind == b"d":
                answer.rows.append(struct.pack("!Hi", 1, len(body)) + body)
            elif kind == b"N" and (fields := fields_of(body))[b"S"] == "INFO":
                answer.infos.append((fields[b"M"], fields.get(b"D")))
            elif kind == b"C":
                answer.tag = body[:-1].decode()
            elif kind == b"E":
                answer.state, answer.error = (fields_of(body)[key] for key in (b"C", b"M"))
            elif kind == b"1":
                self.prepared.update(self.parsing)
            elif kind == b"G":
                self.socket.sendall(message(b"d", copy_data.encode()) + message(b"c"))
            elif kind == b"Z":
                return answer
        raise ConnectionError(f"port {self.port} closed the connection. {answer.error}")

    def run(self, text, values=None):
        """Returns the rows as texts, and raises an error."""
        self.queue(text, values)
        self.flush()
        answer = self.receive()
        if answer.state:
            raise RuntimeError(f"port {self.port}: {text}: {answer.error}")
        return [row_text(row) for row in answer.rows]
