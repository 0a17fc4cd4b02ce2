#!/usr/bin/env python3
"""fuzz.py PORT TARGET SEED ROUNDS|SECONDSs - garbles what a server reads: see README.md."""
import glob
import os
import random
import re
import socket
import struct
import sys
import time

sys.dont_write_bytecode = True
import imports
import patterns

CASES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cases", "sql")
TOKEN = re.compile(rb"'(?:[^']|'')*'|\w+|::|[^\w\s]+?")
PL_TOKEN = re.compile(rb"'(?:[^']|'')*'|\"[^\"]*\"|\$?\w+|::|:=|=>|\.\.|<<|>>|[<>]=|\|\||\S")
BODY = re.compile(rb"(?s)\$\$(.+?)\$\$")
STATEMENT = re.compile(rb"(?s)(?:\$\$.*?\$\$|[^;])+;")
ODD = [b"NULL", b"0", b"-1", b"2147483647", b"-2147483648", b"9223372036854775807", b"1e308", b"''",
       b"'NaN'", b"'infinity'", b"'{}'", b"'[]'", b"(", b")", b",", b"*", b"$1", b"ROW()", b"DEFAULT",
       b"(SELECT 1)", b"ARRAY[NULL]", b"ROW(1, NULL)", b"generate_series(1, 2)", b"count(*)"]
# What would lock the fuzzer out, or is slow on purpose.
SPARED = re.compile(rb"(?i)\b(role|user|database|cluster|system|authorization|pg_sleep|statement_timeout"
                    rb"|pg_terminate_backend|reset|discard)\b")
COLUMNS = [("int8", 20, b"-12"), ("int2", 21, b"7"), ("text", 25, b"a b"), ("bool", 16, b"t"),
           ("numeric", 1700, b"-1234.5e3"), ("float8", 701, b"1.5"), ("bytea", 17, b"\\x00ff"),
           ("date", 1082, b"2024-02-29"), ("timestamptz", 1184, b"2024-02-29 12:00:00.5+01"),
           ("interval", 1186, b"1 year 2 days 03:04"), ("time", 1083, b"23:59:59"),
           ("uuid", 2950, b"a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"), ("json", 114, b'{"a": [1]}'),
           ("jsonb", 3802, b'{"a": [1, "b"]}'), ("int4[]", 1007, b"{1,NULL,3}"),
           ("text[]", 1009, b'{a,"b c"}')]
DOCUMENTS = [b'{"a": [1, 2.5e3, {"b": null}], "c": "\\u00e9\\ud83d\\ude00\\n", "d": true}', b"-0.1E-2",
             b'[[], {}, [[1]], "2024-02-29", false]', b'{"a": 1, "a": {"c": [1, 2]}, "": ""}']
PATHS = [b"$.a[*] ? (@ > 1 && @.type() == \"number\")", b"strict $.**{1 to last}.b", b"$[0 to 2, last]",
         b'$.c like_regex "^.+$" flag "i"', b"-$.a[0].abs() * 2 % 3", b"$.keyvalue().key",
         b'$[*].datetime("YYYY-MM-DD")', b'exists($.d) || ($.c starts with "x") is unknown']
OF_JSON = ["$1::json, $2::text", "$1::jsonb::text::jsonb = $1::jsonb, $2::jsonpath::text::jsonpath",
           "jsonb_path_query($1::jsonb, $2::jsonpath)", "$1::jsonb @@ $2::jsonpath",
           "jsonb_pretty($1::jsonb || $1::jsonb), $1::jsonb @> $1::jsonb, $2::text",
           "json_strip_nulls($1::json), json_each($1::json), $2::text",
           "json_array_elements_text($1::json), $1::json #> '{a,2}', $2::text",
           "jsonb_set($1::jsonb, '{a,-1}', to_jsonb($2::text)) #- '{c}'",
           "$2::text, * FROM json_to_record($1::json) AS r(a int[], c text, d bool)"]


class Finding(Exception):
    pass


def message(kind, body=b""):
    return kind + struct.pack("!I", len(body) + 4) + body


def query(text):
    return message(b"Q", text.replace(b"\0", b"") + b"\0")


def extended(text, values, oids=(), binary=False, binary_out=False):
    """Parse, Bind, Describe, Execute, Sync."""
    return [message(b"P", b"\0" + text + b"\0" + struct.pack(f"!H{len(oids)}I", len(oids), *oids)),
            message(b"B", b"\0\0" + struct.pack("!HHH", 1, binary, len(values))
                    + b"".join(struct.pack("!I", len(v)) + v for v in values)
                    + struct.pack("!HH", 1, binary_out)),
            message(b"D", b"P\0"), message(b"E", b"\0\0\0\0\0"), message(b"S")]


class Session:
    HELLO = b"\0\3\0\0user\0test\0database\0meridian\0options\0-c statement_timeout=1000\0\0"

    def __init__(self, port, greet=True):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=120)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")
        if greet:
            self.ask(message(b"", self.HELLO))

    def close(self):
        self.file.close()
        self.socket.close()

    def read(self):
        head = self.file.read(5)
        if len(head) < 5:
            raise EOFError("the server ended the connection")
        body = self.file.read(struct.unpack("!I", head[1:])[0] - 4)
        if head[:1] == b"E" and b"\0CXX" in body:
            raise Finding(body)
        return head[:1], body

    def ask(self, data, copy=b""):
        """The rows and COPY data of the answer; None if it was an error."""
        self.socket.sendall(data)
        rows, failed = [], False
        while True:
            kind, body = self.read()
            if kind == b"G":
                self.socket.sendall(copy + message(b"c"))
            elif kind in b"Dd":
                rows.append(body)
            elif kind == b"Z":
                return None if failed else rows
            failed |= kind == b"E"


def garble(r, data):
    data = bytearray(data)
    for _ in range(r.choice([0, 1, 1, 1, 2, 4])):
        at, n, how = r.randint(0, len(data)), r.randint(1, 8), r.randrange(6)
        if how == 0:
            del data[at:at + n]
        elif how == 1:
            data[at:at] = data[at:at + n] * r.choice([1, 2, 50, 5000])
        elif how == 2:
            data[at:at + 4] = r.choice([b"\xff\xff\xff\xff", b"\x7f\xff\xff\xff", b"\x80\0\0\0", bytes(4)])
        elif how == 3:
            data[at:at + 1] = bytes([r.randrange(256)])
        else:
            data[at:at + how - 4] = bytes([r.choice(b"\\\"'[]{}(),.:-+*@$e0919 \t\r\n")])
    return bytes(data)


def spare(text):
    """A text is parsed whole before any of it runs."""
    return text + b"\n; )" if SPARED.search(text) else text


def fuzz_parser(r, port):
    """The files of cases, in their order so that their tables are there, with garbled twins."""
    files = [[s.strip() for s in re.sub(rb"(?m)^(--|\\).*", b"", open(f, "rb").read()).split(b";\n")]
             for f in sorted(glob.glob(os.path.join(CASES, os.environ.get("FUZZ_CASES", "*") + ".sql")))]
    while True:
        statements = [s for s in r.choice(files) if TOKEN.search(s)]
        words = TOKEN.findall(b" ".join(statements))
        s, schema = Session(port), b"fuzz_%d" % r.getrandbits(40)
        s.ask(query(b"CREATE SCHEMA %s; SET search_path = %s" % (schema, schema)))
        for statement in statements:
            for _ in range(4):
                t = TOKEN.findall(statement)
                spans = [m.span() for m in TOKEN.finditer(statement)]
                at = r.randrange(len(t))
                begin, end = spans[at][0], spans[min(at + r.choice([0, 0, 0, 1, 3]), len(t) - 1)][1]
                other = r.choice([r.choice(words), r.choice(words), r.choice(ODD), garble(r, t[at]),
                                  statement[begin:end] * r.choice([0, 2, 300]), r.choice(t)])
                rest = statement[end:] if r.random() < 0.85 else b""
                text = statement[:begin] + b" " + r.choice([other] * 5 + [b""]) + b" " + rest
                yield text
                s.ask(query(spare(text)))
            yield statement
            s.ask(query(spare(statement)))
        s.ask(query(b"ROLLBACK"))
        s.ask(query(b"DROP SCHEMA %s CASCADE" % schema))
        s.close()


def fuzz_plpgsql(r, port):
    """The PL/pgSQL cases in their order, each statement after twins with a garbled body."""
    files = [STATEMENT.findall(re.sub(rb"(?m)^--.*", b"", open(f, "rb").read()))
             for f in sorted(glob.glob(os.path.join(CASES, "plpgsql_*.sql")))]
    while True:
        statements = [s for s in r.choice(files) if not SPARED.search(s)]
        words = [w for s in statements for body in BODY.findall(s) for w in PL_TOKEN.findall(body)]
        s = Session(port)
        for statement in statements:
            body = BODY.search(statement)
            for _ in range(6 if body else 0):
                t = PL_TOKEN.findall(body[1])
                at = r.randrange(len(t))
                end = at + r.choice([0, 1, 1, 1, 2, 5])
                t[at:end] = r.choice([[], [r.choice(words)], [r.choice(t)], [r.choice(ODD)],
                                      [garble(r, t[at])], t[at:end] * r.choice([2, 400])])
                text = statement[:body.start(1)] + b" ".join(t) + statement[body.end(1):]
                name = re.match(rb"\s*create function (\w+)\(\)", text)
                yield text
                s.ask(query(spare(b"BEGIN;" + text + (b"SELECT %s()" % name[1] if name else b""))))
                s.ask(query(b"ROLLBACK"))
            yield statement
            s.ask(query(statement))
        s.close()


def fuzz_protocol(r, port):
    """Good conversations with messages garbled, lost, doubled and out of order; values in both forms."""
    good = Session(port)
    binary = [good.ask(b"".join(extended(b"SELECT $1", [v], [oid], binary_out=True)))[0][6:]
              for _, oid, v in COLUMNS]
    for i, at in [(i, at) for i, value in enumerate(binary) for at in range(0, len(value), 4)]:
        talk = extended(b"SELECT $1::text", [binary[i][:at] + b"\xff\xff\xff\xfe"], [COLUMNS[i][1]], True)
        yield talk  # it ends with a length that none can have
        good.ask(b"".join(talk))
    while True:
        i, form = r.randrange(len(COLUMNS)), r.random() < 0.7
        value = garble(r, binary[i] if form else COLUMNS[i][2])
        talk = extended(b"SELECT $1, $1::text", [value], [COLUMNS[i][1]], form, r.random() < 0.5)
        yield talk
        good.ask(b"".join(talk))
        talk += [query(b"BEGIN; SELECT 1"), message(b"C", b"S\0"), message(b"H"), message(b"d", b"1\n"),
                 message(b"f", b"no\0"), message(b"F", bytes(10)), message(b"E", b"\0\0\0\0\1")]
        for _ in range(r.randint(1, 4)):
            at = r.randrange(len(talk))
            m = talk[at]
            talk[at] = r.choice([b"", r.choice(talk) + m, garble(r, m), message(m[:1], garble(r, m[5:]))])
        greet = r.random() < 0.9
        talk = b"".join(talk) if greet else garble(r, message(b"", garble(r, Session.HELLO)))
        yield talk
        s = Session(port, greet)
        try:
            s.socket.sendall(talk)
            s.socket.shutdown(socket.SHUT_WR)
            while s.read() if greet else s.file.read(1):
                pass
        except TimeoutError:
            raise
        except (EOFError, OSError):
            pass  # it may hang up on nonsense; `good` shows that it lives
        s.close()


def fuzz_copy(r, port):
    """What COPY TO wrote in each form, garbled and cut into pieces anywhere. All is loaded or nothing."""
    s = Session(port)
    s.ask(query(b"CREATE TEMP TABLE fuzzed (%s)"
                % ", ".join(f"c{i} {c[0]}" for i, c in enumerate(COLUMNS)).encode()))
    s.ask(query(b"INSERT INTO fuzzed VALUES (%s), (%s)" % (b", ".join(b"'%s'" % c[2] for c in COLUMNS),
                                                          b", ".join([b"NULL"] * len(COLUMNS)))))
    forms = [(f, b"".join(s.ask(query(b"COPY fuzzed TO STDOUT (FORMAT %s)" % f))))
             for f in [b"text", b"csv", b"csv, HEADER, ESCAPE '\\'", b"binary"]]
    s.ask(query(b"DELETE FROM fuzzed"))
    while True:
        form, data = r.choice(forms)
        data = garble(r, data)
        cuts = [0] + sorted(r.randint(0, len(data)) for _ in range(3)) + [len(data)]
        yield form, data
        loaded = s.ask(query(b"COPY fuzzed FROM STDIN (FORMAT %s)" % form),
                       b"".join(message(b"d", data[a:b]) for a, b in zip(cuts, cuts[1:])))
        if s.ask(query(b"DELETE FROM fuzzed RETURNING *")) and loaded is None:
            raise Finding("a COPY that failed left rows")


def fuzz_json(r, port):
    s = Session(port)
    while True:
        values = [r.choice(DOCUMENTS), r.choice(PATHS)]
        i = r.randrange(2)
        values[i] = garble(r, values[i])
        text = b"SELECT " + r.choice(OF_JSON).encode()
        yield text, values
        s.ask(b"".join(extended(text, values, [25, 25])))


def fuzz_regex(r, port):
    """A text that comes back must be valid UTF-8."""
    s = Session(port)
    while True:
        use, values = r.choice(patterns.USES), [patterns.subject(r), patterns.pattern(r)]
        yield use, values
        messages = extended(b"SELECT " + use.encode(), [v.encode() for v in values], [25, 25])
        for row in s.ask(b"".join(messages)) or []:
            if "\ufffd" in row[6:].decode(errors="replace"):
                raise Finding(row)


def fuzz_dump(r, port):
    return imports.fuzz(r, port, "sql", garble, Finding)


def fuzz_csv(r, port):
    return imports.fuzz(r, port, "csv", garble, Finding)


def main(port, target, seed, length):
    rounds = sys.maxsize if length.endswith("s") else int(length)
    until = time.monotonic() + (int(length[:-1]) if length.endswith("s") else 1e9)
    done, last = 0, None
    try:
        # Each target yields an input, and sends it when it is asked for the next.
        for last in globals()["fuzz_" + target](random.Random(int(seed)), int(port)):
            if done == rounds or time.monotonic() > until:
                break
            done += 1
        Session(int(port)).close()
    except (Finding, EOFError, OSError) as e:
        sys.exit(f"{target}, seed {seed}, input {done}: {e!r}\n{last!r:.4000}")
    print(f"{target}: {done} inputs")


if __name__ == "__main__":
    main(*sys.argv[1:]) if len(sys.argv) == 5 else sys.exit(__doc__)
