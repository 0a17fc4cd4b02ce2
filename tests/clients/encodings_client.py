"""PORT: text in LATIN1 and WIN1252, wherever it crosses the wire. PostgreSQL 15 passes as well."""
import sys

import psycopg
from psycopg import errors


def connect(encoding):
    return psycopg.connect(host="127.0.0.1", port=sys.argv[1], user="postgres", dbname="postgres",
                           client_encoding=encoding, autocommit=True)


def check(got, expected):
    if got != expected:
        raise AssertionError(f"{got!r} instead of {expected!r}")


def failure(kind, action):
    try:
        action()
    except kind as error:
        return error
    raise AssertionError(f"no {kind.__name__}")


def copy_out(conn, statement):
    with conn.cursor().copy(statement) as copy:
        return b"".join(bytes(chunk) for chunk in copy)


def copy_in(conn, statement, data):
    with conn.cursor().copy(statement) as copy:
        for i in range(len(data)):
            copy.write(data[i:i + 1])


def stored():
    """Returns the table's text as a UTF8 session sees it, and empties the table."""
    return [row[0] for row in utf8.execute("DELETE FROM enc RETURNING t")]


def queries_and_parameters():
    win.execute("INSERT INTO enc VALUES ('é €')")
    check(stored(), ["é €"])
    for mark in ("%t", "%b"):
        win.execute(f"INSERT INTO enc VALUES ({mark}::text || {mark}::int || ({mark}::text[])[2])",
                    ["é€", 200, ["ü", "ÿ"]])
        check(stored(), ["é€200ÿ"])
        check(win.execute(f"SELECT {mark}::bytea, {mark}::text", [b"\xe9\x81", None]).fetchone(),
              (b"\xe9\x81", None))
    check(win.execute("SELECT %t::text, %b::text", ["é", "€"]).fetchone(), ("é", "€"))


def results():
    query = "SELECT 'é€' AS \"größe\", ARRAY['é', 'ü€'], 'é'::name, '\\xe9'::bytea, 233"
    for binary in (False, True):
        cursor = win.execute(query, binary=binary)
        check(cursor.fetchone(), ("é€", ["é", "ü€"], "é", b"\xe9", 233))
        check(cursor.description[0].name, "größe")
    raw = win.execute("SELECT '\"é\"'::jsonb, 'süß'::enc_label, ROW('é'::text)",
                      binary=True).pgresult
    check([raw.get_value(0, i) for i in range(3)],
          [b'\x01"\xe9"', b"s\xfc\xdf", b"\0\0\0\1\0\0\0\x19\0\0\0\1\xe9"])
    query = "SELECT 'é:200 ü'::tsvector, 'é:* <200> !ü'::tsquery"
    raw = win.execute(query, binary=True).pgresult
    values = [raw.get_value(0, i) for i in range(2)]
    check(values, [b"\0\0\0\2\xe9\0\0\1\0\xc8\xfc\0\0\0",
                   b"\0\0\0\4\2\4\0\xc8\2\1\1\0\0\xfc\0\1\0\1\xe9\0"])
    back = win.pgconn.exec_params(b"SELECT $1::tsvector, $2::tsquery", values, None, [1, 1])
    check([back.get_value(0, i) for i in range(2)],
          [b"'\xe9':200 '\xfc'", b"'\xe9':* <200> !'\xfc'"])
    with win.transaction(), win.cursor("zeiger_ä") as cursor:
        check(cursor.execute("SELECT 'é'").fetchone(), ("é",))


def messages():
    error = failure(errors.UndefinedColumn, lambda: win.execute("SELECT 'é', größe"))
    check((error.diag.message_primary, error.diag.statement_position),
          ('column "größe" does not exist', "13"))


def untranslatable():
    untranslated = errors.UntranslatableCharacter
    for binary in (False, True):
        for value in ("chr(8364)", "ARRAY[chr(8364)]", "to_jsonb(chr(8364))"):
            failure(untranslated, lambda: latin.execute(f"SELECT {value}", binary=binary))
        failure(untranslated, lambda: latin.execute(
            "INSERT INTO enc VALUES (chr(8364)) RETURNING t", binary=binary))
    failure(untranslated, lambda: win.execute(b"INSERT INTO enc VALUES ('\x81')"))
    check(win.pgconn.exec_params(b"INSERT INTO enc VALUES ($1)", [b"\x81"]).error_field(ord("C")),
          b"22P05")
    check(stored(), [])
    latin.execute("INSERT INTO enc VALUES (chr(8364))")
    failure(untranslated, lambda: copy_out(latin, "COPY enc TO stdout"))
    failure(untranslated, lambda: copy_out(latin, "COPY enc TO stdout (FORMAT binary)"))
    failure(untranslated, lambda: copy_out(
        utf8, "COPY (DELETE FROM enc RETURNING t) TO stdout (ENCODING 'latin1')"))
    check(stored(), ["€"])


def copy():
    for conn, option in ((win, ""), (utf8, ", ENCODING 'windows-1252'"),
                         (latin, ", ENCODING 'WIN1252'")):
        copy_in(conn, f"COPY enc FROM stdin (FORMAT csv{option})", b'"Jos\xe9,\r\n\x80"\r\n')
        check(copy_out(conn, f"COPY enc TO stdout (FORMAT csv{option})"), b'"Jos\xe9,\r\n\x80"\n')
        check(stored(), ["José,\r\n€"])
    copy_in(latin, "COPY enc FROM stdin (ENCODING 'UTF8')", "€\n".encode())
    data = copy_out(win, "COPY enc TO stdout (FORMAT binary)")
    check(data[-7:], b"\0\0\0\1\x80\xff\xff")
    copy_in(win, "COPY enc FROM stdin (FORMAT binary)", data)
    check(stored(), ["€", "€"])
    error = failure(errors.UntranslatableCharacter,
                    lambda: copy_in(win, "COPY enc FROM stdin", b"a\nb\x81\n"))
    check(error.diag.context, "COPY enc, line 2")


def setting():
    with utf8.transaction():
        utf8.execute("SET LOCAL client_encoding = 'koi8-r'")
        check(utf8.info.parameter_status("client_encoding"), "KOI8R")
        check(utf8.execute("SELECT chr(1103)").pgresult.get_value(0, 0), b"\xd1")
    check(utf8.execute("SELECT chr(1103)").fetchone(), ("я",))
    with connect("sql_ascii") as conn:
        check(conn.execute("SELECT chr(233)").pgresult.get_value(0, 0), b"\xc3\xa9")
        failure(errors.CharacterNotInRepertoire, lambda: conn.execute(b"SELECT '\xe9'"))
    failure(errors.InvalidParameterValue, lambda: utf8.execute("SET client_encoding = 'utf16'"))


def column_origins():
    utf8.execute("CREATE VIEW enc_view AS SELECT 1 AS one, t FROM enc")
    result = utf8.execute(
        "SELECT e.t, v.t, s.t, 1 FROM enc e, enc_view v, (SELECT 1, t FROM enc) s").pgresult
    table, view = utf8.execute("SELECT 'enc'::regclass::oid, 'enc_view'::regclass::oid").fetchone()
    check([(result.ftable(i), result.ftablecol(i)) for i in range(4)],
          [(table, 1), (view, 2), (table, 1), (0, 0)])
    result = utf8.execute("DELETE FROM enc RETURNING t").pgresult
    check((result.ftable(0), result.ftablecol(0)), (table, 1))


utf8, win, latin = connect("utf8"), connect("win1252"), connect("latin1")
utf8.execute("CREATE TABLE enc (t text); CREATE TYPE enc_label AS ENUM ('süß')")
try:
    for part in (queries_and_parameters, results, messages, untranslatable, copy, setting,
                 column_origins):
        part()
finally:
    utf8.execute("DROP TABLE enc CASCADE; DROP TYPE enc_label")
print("ok")
