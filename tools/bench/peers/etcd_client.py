"""Puts, linearizable reads and watches of etcd's gRPC interface.

It writes HTTP/2 and protobuf itself, because a gRPC library for Python would take much of the CPU
that the client shares with the servers. Headers of responses are not decoded: a call has failed if
it ends without a message."""
import asyncio
import struct
from collections.abc import Callable, Iterable, Iterator
from typing import Any, cast

DATA, HEADERS, RESET, SETTINGS, PING, GOAWAY, WINDOW_UPDATE = 0, 1, 3, 4, 6, 7, 8
END_STREAM = ACK = 1
END_HEADERS = 4
INITIAL_WINDOW_SIZE = 4
WINDOW = 1 << 30
FRAME_HEAD, MESSAGE_HEAD = 9, 5


def varint(n: int) -> bytes:
    out = bytearray()
    while n > 127:
        out.append(n & 127 | 128)
        n >>= 7
    return bytes(out) + bytes([n])


def field(number: int, value: int | bytes) -> bytes:
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


def read_varint(data: bytes, at: int) -> tuple[int, int]:
    n = shift = 0
    while data[at] > 127:
        n |= (data[at] & 127) << shift
        at, shift = at + 1, shift + 7
    return n | data[at] << shift, at + 1


def fields(message: bytes, number: int) -> Iterator[Any]:
    """Yields the values of one field. etcd's messages have only integers and byte strings."""
    at = 0
    while at < len(message):
        tag, at = read_varint(message, at)
        value, at = read_varint(message, at)
        if tag >> 3 == number:
            yield message[at:at + value] if tag & 7 else value
        if tag & 7:
            at += value


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    return struct.pack(">IBI", len(payload) << 8 | kind, flags, stream) + payload


def request_headers(method: str) -> bytes:
    pairs = [(":method", "POST"), (":scheme", "http"), (":path", f"/etcdserverpb.{method}"),
             (":authority", "etcd"), ("content-type", "application/grpc"), ("te", "trailers")]
    return b"".join(b"\0%c%s%c%s" % (len(k), k.encode(), len(v), v.encode()) for k, v in pairs)


PUT, RANGE, TXN, WATCH = map(request_headers, ["KV/Put", "KV/Range", "KV/Txn", "Watch/Watch"])


class Connection(asyncio.Protocol):
    """One call at a time, of at most 16 KiB, so the server's window is never exceeded."""

    def __init__(self) -> None:
        self.transport: asyncio.Transport
        self.response: asyncio.Future[bytes] | None = None
        self.on_value: Callable[[bytes], None] | None = None
        self.frames, self.messages = b"", b""
        self.stream = -1

    @classmethod
    async def open(cls, port: int) -> "Connection":
        return (await asyncio.get_running_loop().create_connection(cls, "127.0.0.1", port))[1]

    def close(self) -> None:
        self.transport.close()

    async def put(self, key: bytes, value: bytes) -> int:
        """Returns the revision."""
        response = await self.send(field(1, key) + field(2, value), PUT, END_STREAM)
        return int(next(fields(next(fields(response, 1)), 3)))

    async def get(self, key: bytes) -> None:
        if not any(fields(await self.send(field(1, key), RANGE, END_STREAM), 2)):
            raise KeyError(key)

    async def put_all(self, keys: Iterable[bytes], value: bytes) -> None:
        puts = (field(2, field(2, field(1, key) + field(2, value))) for key in keys)
        await self.send(b"".join(puts), TXN, END_STREAM)

    async def watch(self, on_value: Callable[[bytes], None], key: bytes, end: bytes = b"",
                    revision: int = 0) -> None:
        """Adds a watch with old values. A connection with watches takes no other calls."""
        headers = None if self.on_value else WATCH
        self.on_value = on_value
        request = field(1, key) + field(2, end) + field(3, revision) + field(6, 1)
        await self.send(field(1, request), headers, 0)

    def send(self, message: bytes, headers: bytes | None, flags: int) -> asyncio.Future[bytes]:
        out = b""
        if headers:
            self.stream += 2
            out = frame(HEADERS, END_HEADERS, self.stream, headers)
        self.response = asyncio.get_running_loop().create_future()
        self.transport.write(out + frame(DATA, flags, self.stream,
                                         struct.pack(">BI", 0, len(message)) + message))
        return self.response

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self.transport = cast(asyncio.Transport, transport)
        self.transport.write(
            b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
            + frame(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, WINDOW))
            + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", WINDOW)))

    def connection_lost(self, exc: Exception | None) -> None:
        self.fail()

    def fail(self) -> None:
        if self.response and not self.response.done():
            self.response.set_exception(ConnectionError("etcd ended a call without a response"))

    def data_received(self, data: bytes) -> None:
        data, at = self.frames + data, 0
        while len(data) - at >= FRAME_HEAD:
            head, flags, stream = struct.unpack_from(">IBI", data, at)
            end = at + FRAME_HEAD + (head >> 8)
            if end > len(data):
                break
            self.take_frame(head & 255, flags, stream, data[at + FRAME_HEAD:end])
            at = end
        self.frames = data[at:]

    def take_frame(self, kind: int, flags: int, stream: int, payload: bytes) -> None:
        if kind == DATA:
            self.messages += payload
            self.take_messages()
        elif kind in (SETTINGS, PING) and not flags & ACK:
            self.transport.write(frame(kind, ACK, 0, payload if kind == PING else b""))
        elif kind == GOAWAY or stream == self.stream and (
                kind == RESET or kind == HEADERS and flags & END_STREAM):
            self.fail()

    def take_messages(self) -> None:
        while len(self.messages) >= MESSAGE_HEAD:
            end = MESSAGE_HEAD + struct.unpack_from(">I", self.messages, 1)[0]
            if end > len(self.messages):
                return
            message, self.messages = self.messages[MESSAGE_HEAD:end], self.messages[end:]
            if self.on_value:
                for event in fields(message, 11):
                    self.on_value(next(fields(next(fields(event, 2)), 5)))
            if self.response and not self.response.done():
                self.response.set_result(message)
