"""A minimal PostgreSQL client that also speaks the replication protocol, and shows every byte."""
import socket
import struct
import time
from collections import namedtuple

WAIT_S = 60
TICK = 1024

Keepalive = namedtuple("Keepalive", "lsn wants_reply")
Data = namedtuple("Data", "lsn server_lsn body")


class Refused(Exception):
    """An ErrorResponse."""

    def __init__(self, body):
        fields = {field[:1]: field[1:].decode() for field in body.split(b"\0") if field}
        super().__init__(f"{fields[b'C']}: {fields[b'M']}")
        self.sqlstate = fields[b"C"]


def lsn_of(text):
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)


def lsn_text(lsn):
    return f"{lsn >> 32:X}/{lsn & 0xFFFFFFFF:X}"


def sqlstate(action, *args, **options):
    try:
        action(*args, **options)
    except Refused as error:
        return error.sqlstate
    return "ok"


def wait_for(what, condition):
    deadline = time.monotonic() + WAIT_S
    while not (result := condition()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"waited {WAIT_S} s for: {what}")
        time.sleep(0.05)
    return result


class Reader:
    """Takes a message apart."""

    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, n):
        self.at += n
        return self.data[self.at - n:self.at]

    def number(self, size):
        return int.from_bytes(self.take(size), "big", signed=size == 4)

    def string(self):
        return self.take(self.data.index(0, self.at) + 1 - self.at)[:-1].decode()

    def row(self):
        return [None if (n := self.number(4)) < 0 else self.take(n).decode()
                for _ in range(self.number(2))]

    def tuple(self):
        def value():
            kind = self.take(1)
            if kind == b"n":
                return "~"
            data = self.take(self.number(4))
            return data.decode("latin1") if kind == b"t" else "x" + data.hex()
        return "(" + ",".join(value() for _ in range(self.number(2))) + ")"


class Connection:
    def __init__(self, port, user="test", database="meridian", **options):
        self.socket = socket.create_connection(("127.0.0.1", port), WAIT_S)
        self.input = self.socket.makefile("rb")
        self.tables, self.descriptions = {}, []
        pairs = dict(options, user=user, database=database).items()
        hello = struct.pack("!I", 3 << 16) + "".join(f"{k}\0{v}\0" for k, v in pairs).encode()
        self.socket.sendall(struct.pack("!I", len(hello) + 5) + hello + b"\0")
        self.results()

    def close(self):
        self.input.close()
        self.socket.close()

    def send(self, kind, body=b""):
        self.socket.sendall(kind + struct.pack("!I", len(body) + 4) + body)

    def receive(self):
        head = self.input.read(5)
        if len(head) < 5:
            raise ConnectionError("the server has closed the connection")
        return head[:1], self.input.read(struct.unpack("!I", head[1:])[0] - 4)

    def results(self, error=None):
        """Returns the rows up to ReadyForQuery or CopyBothResponse."""
        rows = []
        try:
            while (message := self.receive())[0] not in b"ZW":
                if message[0] == b"D":
                    rows.append(Reader(message[1]).row())
                elif message[0] == b"E":
                    error = error or Refused(message[1])
        except ConnectionError:
            if error is None:
                raise
        if error:
            raise error
        return rows

    def run(self, text):
        self.send(b"Q", text.encode() + b"\0")
        return self.results()

    def value(self, text):
        return self.run(text)[0][0]

    def start(self, slot, publications, lsn=0, more=""):
        self.run(f"START_REPLICATION SLOT {slot} LOGICAL {lsn_text(lsn)} "
                 f"(proto_version '1', publication_names '{publications}'{more})")

    def next(self):
        kind, body = self.receive()
        if kind == b"E":
            self.results(Refused(body))
        if body[:1] == b"k":
            return Keepalive(struct.unpack("!Q", body[1:9])[0], body[17] != 0)
        return Data(*struct.unpack("!QQ", body[1:17]), body[25:])

    def confirm(self, lsn, ping=False):
        self.send(b"d", b"r" + struct.pack("!QQQq?", lsn, lsn, lsn, 0, ping))

    def stop(self):
        self.send(b"c")
        self.results()

    def describe(self, body):
        """Returns a change as text, or None for any other message."""
        r = Reader(body)
        kind = r.take(1).decode()
        if kind in "RY":
            oid, schema, name = r.number(4), r.string(), r.string()
            self.tables[oid] = name
            self.descriptions.append(f"{schema}.{name}" + (columns_of(r) if kind == "R" else ""))
        elif kind == "T":
            n, _ = r.number(4), r.take(1)
            return "T " + " ".join(self.tables[r.number(4)] for _ in range(n))
        elif kind in "IUD":
            text = f"{kind} {self.tables[r.number(4)]}"
            while r.at < len(body):
                text += f" {r.take(1).decode()}{r.tuple()}"
            return text
        return None

    def transaction(self):
        """Returns the messages of the next transaction."""
        messages, deadline = [], time.monotonic() + WAIT_S
        while not messages or messages[-1].body[:1] != b"C":
            if isinstance(message := self.next(), Data):
                messages.append(message)
            elif time.monotonic() > deadline:
                raise TimeoutError("no transaction has arrived")
        return messages

    def changes(self):
        """Returns the changes of the next transaction, as text."""
        return [text for m in self.transaction() if (text := self.describe(m.body))]


def columns_of(r):
    """Returns the replica identity and the columns, of which the key has stars."""
    text = " " + r.take(1).decode()
    for _ in range(r.number(2)):
        text += " " + "*" * r.number(1) + r.string()
        r.take(8)
    return text
