"""Writes and linearizable reads in ZooKeeper's protocol, one call at a time."""
import asyncio
import struct
from collections.abc import Iterable

CREATE, GET_DATA, SET_DATA, SYNC = 1, 4, 5, 9
ALL_PERMISSIONS, ANY_VERSION, SESSION_TIMEOUT_MS = 31, -1, 30_000


def sized(data: bytes) -> bytes:
    return struct.pack(">i", len(data)) + data


OPEN_ACL = struct.pack(">ii", 1, ALL_PERMISSIONS) + sized(b"world") + sized(b"anyone")


class Connection:
    def __init__(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self.reader, self.writer, self.xid = reader, writer, 0

    @classmethod
    async def open(cls, port: int) -> "Connection":
        self = cls(*await asyncio.open_connection("127.0.0.1", port))
        hello = struct.pack(">iqiq", 0, 0, SESSION_TIMEOUT_MS, 0) + sized(bytes(16)) + b"\0"
        self.writer.write(sized(hello))
        await self.receive()
        return self

    def close(self) -> None:
        self.writer.close()

    async def put_all(self, keys: Iterable[bytes], value: bytes) -> None:
        """Creates the keys."""
        await self.call(*((CREATE, key, sized(value) + OPEN_ACL + bytes(4)) for key in keys))

    async def put(self, key: bytes, value: bytes) -> None:
        await self.call((SET_DATA, key, sized(value) + struct.pack(">i", ANY_VERSION)))

    async def get(self, key: bytes) -> None:
        await self.call((SYNC, key, b""), (GET_DATA, key, b"\0"))

    async def call(self, *requests: tuple[int, bytes, bytes]) -> None:
        """Pipelines requests, each of a kind, a key and further fields."""
        out = b""
        for kind, key, rest in requests:
            self.xid += 1
            out += sized(struct.pack(">ii", self.xid, kind) + sized(b"/" + key) + rest)
        self.writer.write(out)
        for _ in requests:
            if error := struct.unpack_from(">iqi", await self.receive())[2]:
                raise ConnectionError(f"ZooKeeper answered with error {error}")

    async def receive(self) -> bytes:
        length = int.from_bytes(await self.reader.readexactly(4), "big")
        return await self.reader.readexactly(length)
