#!/usr/bin/python3
"""copy_random.py PG_PORT OUR_PORT SEED ... - COPY in lock-step with PostgreSQL 15.

Each seed makes a table of random types with awkward values, copies it out of both servers with random options, and the
bytes into both again: as they were, and garbled. Answers, errors with their contexts, and the rows that stand afterwards must be
the same. Needs psycopg2.
"""
import io
import random
import re
import sys

import psycopg2

WORDS = ["a", "b", "\\", "\t", "\n", "\r", '"', "'", ",", ";", "|", "\\N", "\\.", "x", "0", "7", "é", "漢", "😀", " ", "\b", "\f",
         "\v", "\x01", "NULL", "\\x41", "\\101"]
JUNK = [b"\\", b'"', b"\n", b"\r", b"\r\n", b"\t", b",", b"\\.", b"\\.\n", b"\n\\.\n", b"\\x4", b"\\7", b"\\N", b"\0", b"\xff",
        b"\\200", b"\\\n", b'"",', b"\\.x", b"\r\\.\r", b"\xc3"]
VALUES = {
    "int": ["0", "-1", "32767"], "bigint": ["9007199254740993", "-5"], "bool": ["t", "f"],
    "numeric": ["0", "1.10", "NaN", "1e-30", "123456789012345678901234567890.5"], "numeric(6,2)": ["99.995", "-3.456"],
    "float8": ["-0", "1.5", "NaN", "Infinity", "0.1"], "date": ["2020-02-29", "0044-03-15 BC", "infinity"],
    "timestamptz": ["2020-02-29 12:34:56.789", "-infinity"], "interval": ["1 day", "-3 mons 2 days 04:05:06.7"],
    "uuid": ["00112233445566778899aabbccddeeff"], "jsonb": ['{"a": "x\\ty"}', '[1, "\\\\", null]'],
}
TYPES = ["text", "text", "varchar(5)", "char(3)", "bytea"] + list(VALUES)
OPTIONS = {
    "delimiter": ["','", "'|'", "E'\\t'", "' '", "'x'", "''", "'ab'", "'\"'", "'.'", "E'\\x01'"],
    "null": ["''", "'NULL'", "'\\N'", "'x'", "','", "'\"\"'", "'N A'"],
    "header": ["", "true", "off", "match", "1", "2", "maybe"],
    "quote": ["'\"'", "''''", "'q'", "''", "'|'"],
    "escape": ["'\"'", "'\\'", "''''", "'e'", "''"],
    "force_quote": ["*", "(c0)", "(nope)", "", "c0"],
    "force_null": ["(c0)", "(nope)", "*"],
    "force_not_null": ["(c0)", "(nope)", "*"],
    "freeze": ["off", "maybe"],
    "nonsense": ["1"],
}


def connect(port):
    c = psycopg2.connect(host="127.0.0.1", port=port, user="postgres", dbname="postgres")
    c.autocommit = True
    return c


def answer(server, sql, params=None, send=None, take=False):
    """What the client sees: the bytes or the tag, or all of an error."""
    out = io.BytesIO()
    with server.cursor() as cur:
        try:
            if send is not None:
                cur.copy_expert(sql, io.BytesIO(send), size=1 + len(send) // 3)
            elif take:
                cur.copy_expert(sql, out)
            else:
                cur.execute(sql, params)
            return out.getvalue(), cur.statusmessage
        except psycopg2.Error as e:
            d = e.diag
            return d.sqlstate, d.message_primary, d.context, d.message_detail, d.message_hint


def value(rnd, kind):
    if rnd.random() < 0.15:
        return None
    if kind == "bytea":
        return rnd.randbytes(rnd.randint(0, 6))
    if kind in VALUES:
        return rnd.choice(VALUES[kind])
    text = "".join(rnd.choice(WORDS) for _ in range(rnd.randint(0, 6)))
    return text if kind == "text" else text[: 5 if kind == "varchar(5)" else 3]


def options(rnd):
    form = rnd.choice(["text", "csv", "csv", "binary"])
    chosen = ["format " + form]
    for name, values in OPTIONS.items():
        often = 0.02 if name == "nonsense" or (name[:5] == "force" and form != "csv") else 0.2
        if rnd.random() < often:
            chosen.append(name + " " + rnd.choice(values))
    rnd.shuffle(chosen)
    return "(" + ", ".join(chosen) + ")"


def garbled(rnd, data):
    b = bytearray(data)
    for _ in range(rnd.randint(1, 4)):
        i = rnd.randrange(len(b) + 1)
        if rnd.random() < 0.2:
            del b[i : i + rnd.randint(1, 5)]
        else:
            b[i : i + rnd.randint(0, 1)] = rnd.choice(JUNK)
    return bytes(b)


def same(theirs, ours, form):
    """Of several things that are wrong in the same data, another one may be found first."""
    if theirs == ours:
        return True
    if len(theirs) != 5 or len(ours) != 5:
        return False
    if theirs == (*ours[:3], None, None):  # sql/copy/copy_diagnose.c adds a detail and a hint
        return True
    return "binary" in form or "22021" in (theirs[0], ours[0]) or (theirs[0] == ours[0] and "json" in theirs[1])


def run(pg, us, seed):
    rnd = random.Random(seed)
    kinds = [rnd.choice(TYPES) for _ in range(rnd.randint(1, 4))]
    rows = [[value(rnd, k) for k in kinds] for _ in range(rnd.randint(1, 5))]
    differ = 0

    def both(sql, **how):
        nonlocal differ
        theirs, ours = answer(pg, sql, **how), answer(us, sql, **how)
        if not same(theirs, ours, sql):
            differ += 1
            print(f"seed {seed}: {sql} {kinds} {how}\n  PostgreSQL {theirs}\n  Meridian   {ours}")
        return theirs

    both("DROP TABLE IF EXISTS copy_random")
    both("CREATE TABLE copy_random (" + ", ".join(f"c{i} {k}" for i, k in enumerate(kinds)) + ")")
    for row in rows:
        both("INSERT INTO copy_random VALUES (" + ", ".join(["%s"] * len(row)) + ")", params=row)
    for _ in range(6):
        form = options(rnd)
        got = both("COPY copy_random TO STDOUT " + form, take=True)
        if len(got) == 5:
            continue
        back = re.sub(r"force_quote [^,)]*\)?", "encoding 'UTF8'", form)
        for data in [got[0]] + [garbled(rnd, got[0]) for _ in range(3)]:
            both("DELETE FROM copy_random")
            both("COPY copy_random FROM STDIN " + back, send=data)
            both("COPY copy_random TO STDOUT", take=True)
    both("DROP TABLE copy_random")
    return differ


def main():
    if len(sys.argv) < 4:
        return __doc__
    pg, us = connect(sys.argv[1]), connect(sys.argv[2])
    differ = sum(run(pg, us, int(seed)) for seed in sys.argv[3:])
    print(f"{len(sys.argv) - 3} seeds, {differ} answers differ")
    return differ > 0


sys.exit(main())
