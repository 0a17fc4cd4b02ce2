"""Mutates files for `meridian import`. fuzz.py runs it: see README.md."""
import os
import re
import subprocess
import tempfile

FIXTURES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "import")
TOKEN = re.compile(rb"'(?:[^'\\]|\\.)*'|`[^`]*`|\w+|\s+|.", re.S)
ODD = [b"NULL", b"''", b"``", b"(", b")", b",", b";", b"-1", b"99999999999999999999", b"1e999",
       b"0x", b"x'f'", b"b'2'", b"_binary ", b"/*!", b"/*", b"*/", b"-- ", b"\\", b"\xff", b"\0",
       b"'0000-00-00'", b"'2023-02-29'", b"'1.005'", b"' '", b"\nDELIMITER ", b" KEY ",
       b"`" + b"n" * 70 + b"`", b" UNSIGNED ", b" DEFAULT ", b"bit(0)", b"decimal(0,9)"]
TABLE = ("CREATE TABLE input (i int PRIMARY KEY, n numeric(8, 2), f real, b bool, d date,"
         " z timestamptz(3), t time(1), u uuid, y bytea, c char(3), v varchar(4), j jsonb)")
CSV = (b"i,n,f,b,d,z,t,u,y,c,v,j\n",
       b'%d,-12.50,1e-3,yes,2024-02-29,2024-02-29T12:00:00.5+01:00,23:59:59.9,'
       b'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11,\\x00ff,a ,"\xc3\xa9,""\n","{""a"": 1}"\r\n')


def mutate_tokens(r, text):
    tokens = TOKEN.findall(text)
    for _ in range(r.choice([1, 1, 2, 4])):
        at = r.randrange(len(tokens))
        tokens[at] = r.choice([b"", r.choice(ODD), r.choice(tokens), tokens[at] * 2,
                               r.choice([t for t in tokens if t[:1] == tokens[at][:1]])])
    return b"".join(tokens)


def make_dump(r, garble):
    """One table of the fixture, or now and then all of it, so that most mutations hit code."""
    with open(os.path.join(FIXTURES, "shop.sql"), "rb") as f:
        text = f.read()
    if r.randrange(4) > 0:
        text = b"".join(r.choice(re.findall(rb"(?ms)^(CREATE TABLE .*?;\n).*?^(INSERT .*?\);\n)",
                                            text)))
    return mutate_tokens(r, text) if r.randrange(3) > 0 else garble(r, text)


def make_csv(r, garble):
    """Mostly garbles single fields, so that the file stays well-formed."""
    rows = [CSV[1] % i for i in range(30)]
    if r.randrange(4) == 0:
        return garble(r, CSV[0] + b"".join(rows))
    for i, row in enumerate(rows):
        fields = row.split(b",", 10)
        at = r.randrange(10)
        fields[at] = re.sub(rb'[^ -~]|[",]', b"", garble(r, fields[at]))
        rows[i] = b",".join(fields)
    return CSV[0] + b"".join(rows)


def fuzz(r, port, extension, garble, finding):
    meridian = os.path.join(os.environ["BIN"], "meridian", "meridian")
    url = f"meridian://test@127.0.0.1:{port}/meridian"
    dry_run = ["--dry-run"] if os.environ.get("FUZZ_DRY_RUN") else []
    reset = "DROP SCHEMA IF EXISTS fuzzed CASCADE; CREATE SCHEMA fuzzed; SET search_path = fuzzed;"
    with tempfile.TemporaryDirectory() as directory:
        path = os.path.join(directory, "input." + extension)
        while True:
            data = make_dump(r, garble) if extension == "sql" else make_csv(r, garble)
            yield data
            with open(path, "wb") as f:
                f.write(data)
            if not dry_run:
                subprocess.run([meridian, "sql", "-X", "-c", reset + TABLE, url], check=True,
                               capture_output=True)
            try:
                done = subprocess.run([meridian, "import", "--to", url, "--schema", "fuzzed", "-j",
                                       "1", path, *dry_run], capture_output=True, timeout=120)
            except subprocess.TimeoutExpired as e:
                raise finding("no answer in two minutes") from e
            if done.returncode not in (0, 1, 3) or re.search(
                    rb"Sanitizer|runtime error|differs from", done.stderr):
                raise finding(done.returncode, done.stderr)
