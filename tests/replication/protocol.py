#!/usr/bin/env python3
"""Checks the replication protocol message by message. LRn are in docs/internals/replication.md.

usage: protocol.py CHECK PORT...

Each check has a database of its own. It prints nothing if it passes.
"""
import hashlib
import sys
import threading

from client import TICK, Connection, Keepalive, Refused, lsn_of, lsn_text, sqlstate, wait_for

NAME, *PORTS = sys.argv[1], *map(int, sys.argv[2:])
Connection(PORTS[0]).run(f"CREATE DATABASE {NAME}")
sql = Connection(PORTS[0], database=NAME)


def expect(got, wanted):
    assert got == wanted, f"got {str(got)[:2000]}\nwanted {str(wanted)[:2000]}"


def connect(node=1, **options):
    return Connection(PORTS[node], database=NAME, replication="database", **options)


def publish(schema, clause="FOR ALL TABLES"):
    """Returns the LSN of a new slot."""
    sql.run(f"{schema}; CREATE PUBLICATION p {clause}")
    return lsn_of(sql.value(f"SELECT lsn FROM pg_create_logical_replication_slot('{NAME}', "
                            "'pgoutput')"))


def follow(node=1, publications="p", lsn=0, more="", **options):
    stream = connect(node, **options)
    stream.start(NAME, publications, lsn, more)
    return stream


def slot(column, name=NAME):
    rows = sql.run(f"SELECT {column} FROM pg_replication_slots WHERE slot_name = '{name}'")
    return rows[0][0] if rows else None


def replicate(stream, statements):
    sql.run(statements)
    return stream.changes()


def lsns():
    """LR2"""
    publish("CREATE TABLE t (k int PRIMARY KEY)")
    sql.run("ALTER TABLE t SPLIT AT VALUES (1000)")
    sql.run("INSERT INTO t SELECT generate_series(1, 2100)")
    sql.run("INSERT INTO t VALUES (0)")
    current = lsn_of(sql.value("SELECT pg_current_wal_lsn()"))

    def first(node, lsn=0):
        stream = follow(node, lsn=lsn)
        messages = stream.transaction()
        stream.stop()
        return messages
    messages = first(1)
    begin, *changes, commit = [m.lsn for m in messages if m.lsn]
    expect((begin % TICK, commit - begin, len(changes)), (0, TICK - 1, 2100))
    assert all(a != b and begin < b < commit - 1 for a, b in zip([begin] + changes, changes))
    expect(first(2), messages)
    expect(first(0, changes[5]), messages)
    expect(first(0, commit - 1), messages)
    expect(len(first(0, commit)), 4)
    assert commit < first(0, commit + 1)[-1].lsn <= current


def positions():
    """LR3"""
    start = publish("CREATE TABLE t (k int PRIMARY KEY)")
    for k in range(20):
        sql.run(f"INSERT INTO t VALUES ({k})")
    stream = connect()
    stream.send(b"Q", f"START_REPLICATION SLOT {NAME} LOGICAL 0/0 (proto_version '1', "
                      "publication_names 'p')\0".encode())
    expect(stream.input.peek()[:14], b"W\0\0\0\7\0\0\0d\0\0\0\x16k")
    stream.results()
    expect(stream.next(), Keepalive(start, False))
    stream.confirm(0, ping=True)
    announced, n_commits = start, 0
    while n_commits < 20:
        message = stream.next()
        if isinstance(message, Keepalive):
            announced = message.lsn
        else:
            expect(message.server_lsn, message.lsn)
            assert message.lsn == 0 or message.lsn > announced
            n_commits += message.body[:1] == b"C"
    current = lsn_of(sql.value("SELECT pg_current_wal_lsn()"))
    wait_for("keepalives advance", lambda: stream.next().lsn >= current)
    stream.confirm(1 << 63)
    stream.stop()
    assert current <= lsn_of(slot("confirmed_flush_lsn")) < current + 3600 * 10**9


def order():
    """LR4"""
    publish("CREATE TABLE t (k int PRIMARY KEY, name text UNIQUE, n int);"
            "CREATE TABLE c (k int REFERENCES t ON DELETE CASCADE, j int, PRIMARY KEY (k, j))"
            "INTERLEAVE IN PARENT t; CREATE TABLE outbox (body text) WITH (changes = on);"
            "INSERT INTO t VALUES (2, 'a', 0), (3, 'b', 0), (4, 'c', 0)")
    sql.run("ALTER TABLE t SPLIT AT VALUES (3)")
    stream = follow()
    for statements, wanted in [
            ("DELETE FROM t WHERE k = 4; UPDATE t SET name = 'c' WHERE k = 3;"
             "INSERT INTO t VALUES (1, 'b', 0)", ["D t K(4,~,~)", "U t N(3,c,0)", "I t N(1,b,0)"]),
            ("UPDATE t SET n = 1 WHERE k = 2; UPDATE t SET n = 1 WHERE k = 1",
             ["U t N(2,a,1)", "U t N(1,b,1)"]),
            ("UPDATE t SET name = NULL WHERE k = 1; UPDATE t SET name = 'b' WHERE k = 2;"
             "UPDATE t SET name = 'a' WHERE k = 1",
             ["U t N(1,~,1)", "U t N(2,b,1)", "U t N(1,a,1)"]),
            ("INSERT INTO t VALUES (8), (9), (7); DELETE FROM t WHERE k = 8",
             ["I t N(8,~,~)", "I t N(9,~,~)", "I t N(7,~,~)", "D t K(8,~,~)"]),
            ("DELETE FROM t WHERE k = 9; INSERT INTO t VALUES (9, 'z')",
             ["D t K(9,~,~)", "I t N(9,z,~)"]),
            ("UPDATE t SET k = 0 WHERE k = 9; UPDATE t SET k = 9 WHERE k = 0",
             ["U t K(9,~,~) N(0,z,~)", "U t K(0,~,~) N(9,z,~)"]),
            ("INSERT INTO outbox VALUES ('e'); DELETE FROM outbox",
             ["I outbox N(e)", "D outbox O(e)"]),
            ("INSERT INTO c VALUES (7, 1); UPDATE t SET n = 2 WHERE k = 7;"
             "DELETE FROM t WHERE k = 7",
             ["I c N(7,1)", "U t N(7,~,2)", "D t K(7,~,~)", "D c K(7,1)"]),
            ("BEGIN; UPDATE t SET n = 3 WHERE k = 9; SAVEPOINT s; UPDATE t SET n = 4; "
             "ROLLBACK TO s; DO $$ BEGIN INSERT INTO t VALUES (5, 'new'); UPDATE t SET name = 'a';"
             "EXCEPTION WHEN unique_violation THEN END $$; UPDATE t SET n = 5 WHERE k = 9; COMMIT",
             ["U t N(9,z,3)", "U t N(9,z,5)"]),
            ("UPDATE t SET name = 'y' WHERE k = 9; UPDATE t SET name = 'z' WHERE k = 1;"
             "UPDATE t SET name = 'x' WHERE k = 9; ALTER TABLE t DROP CONSTRAINT t_name_key,"
             "DROP n, ADD m int DEFAULT 6", ["U t N(9,y,5)", "U t N(1,z,1)", "U t N(9,x,5)"])]:
        expect(replicate(stream, statements), wanted)
    sql.run("ALTER PUBLICATION p SET (publish = 'insert')")
    token = sql.value("SELECT token FROM meridian.changes('{t}')")
    expect(replicate(stream, "UPDATE t SET k = 6 WHERE k = 9; DELETE FROM t WHERE k = 1;"
                             "INSERT INTO t VALUES (1), (5); DELETE FROM t WHERE k = 5"),
           ["I t N(1,~,6)", "I t N(5,~,6)"])
    expect(sql.run(f"SELECT op, key FROM meridian.changes('{{t}}', after => '{token}')")[:-1],
           [["update", "[1]"], ["insert", "[6]"], ["delete", "[9]"]])


def new_index():
    """LR4: a writer's steps are no rows for an index that is made meanwhile."""
    publish("CREATE TABLE t (k int PRIMARY KEY, v int); INSERT INTO t VALUES (1, 1), (2, 2)")
    stream, writer = follow(), Connection(PORTS[2], database=NAME)
    writer.run("BEGIN ISOLATION LEVEL READ COMMITTED;"
               "UPDATE t SET v = 3 WHERE k = 2; UPDATE t SET v = 2 WHERE k = 1")
    building = threading.Thread(target=sql.run, args=["CREATE UNIQUE INDEX v ON t (v)"])
    building.start()
    watcher = Connection(PORTS[1], database=NAME)
    wait_for("the index is being built", lambda: watcher.value("SELECT to_regclass('v')"))
    writer.run("COMMIT")
    building.join()
    expect(stream.changes(), ["U t N(2,3)", "U t N(1,2)"])


def unordered():
    """LR4 at cluster version 2, which records no steps."""
    publish("CREATE TABLE t (k int PRIMARY KEY, name text UNIQUE);"
            "INSERT INTO t VALUES (1, 'a'), (2, 'b')")
    expect(replicate(follow(0), "UPDATE t SET name = NULL WHERE k = 2; UPDATE t SET name = 'b' "
                                "WHERE k = 1; INSERT INTO t VALUES (3); DELETE FROM t WHERE k = 3"),
           ["D t K(1,~)", "D t K(2,~)", "I t N(1,b)", "I t N(2,~)"])


def large():
    """LR4 above the buffers, with and without steps, for a client that does not read."""
    publish("CREATE TABLE t (k int PRIMARY KEY, u int UNIQUE, v text);"
            "INSERT INTO t SELECT k, k, '' FROM generate_series(1001, 1600) k")
    sql.run("DELETE FROM t WHERE k > 1400;"
            "INSERT INTO t SELECT k, k, repeat(md5(k::text), 1250) FROM generate_series(1, 200) k;"
            "UPDATE t SET u = -u WHERE k > 1200; UPDATE t SET v = '' WHERE k <= 150;"
            "UPDATE t SET u = k + 100 WHERE k BETWEEN 1201 AND 1300;"
            "INSERT INTO t SELECT k, k, repeat(md5(k::text), 1250) "
            "FROM generate_series(201, 350) k")
    stuck = follow()
    wait_for("the stream is shown", lambda: sql.run("SELECT * FROM pg_stat_replication"))
    sql.run("INSERT INTO t VALUES (0)")
    sql.run(f"SELECT pg_terminate_backend({slot('active_pid')})")
    wait_for("the blocked sender ends", lambda: slot("active") == "f")
    stuck.close()
    stream = follow(2)

    def inserts(first, last):
        return [f"I t N({k},{k},{hashlib.md5(str(k).encode()).hexdigest() * 1250})"
                for k in range(first, last + 1)]
    expect(stream.changes(),
           [f"D t K({k},~,~)" for k in range(1401, 1601)] + inserts(1, 200) +
           [f"U t N({k},{-k},)" for k in range(1201, 1401)] +
           [f"U t N({k},{k},)" for k in range(1, 151)] +
           [f"U t N({k},{k + 100},)" for k in range(1201, 1301)] + inserts(201, 350))
    expect(stream.changes(), ["I t N(0,~,~)"])


def identities():
    publish("CREATE TYPE mood AS ENUM ('low'); CREATE DOMAIN amount AS int;"
            "CREATE TABLE t (k int PRIMARY KEY, u amount NOT NULL UNIQUE, m mood,"
            "g int GENERATED ALWAYS AS (k) STORED); CREATE TABLE heap (a int, b text)")
    stream = follow()
    expect(replicate(stream, "INSERT INTO t VALUES (1, 1, 'low'); INSERT INTO heap VALUES (1)"),
           ["I t N(1,1,low)", "I heap N(1,~)"])
    expect(stream.descriptions, ["public.mood", "public.t d *k u m", "public.heap f *a *b"])
    expect(replicate(stream, "UPDATE heap SET b = 'x'"), ["U heap O(1,~) N(1,x)"])
    sql.run("ALTER TABLE t REPLICA IDENTITY USING INDEX t_u_key")
    expect(replicate(stream, "UPDATE t SET m = NULL"), ["U t N(1,1,~)"])
    expect(stream.descriptions[-1], "public.t i k *u m")
    expect(replicate(stream, "UPDATE t SET u = 2"), ["U t K(~,1,~) N(1,2,~)"])
    sql.run("ALTER TABLE t REPLICA IDENTITY FULL")
    expect(replicate(stream, "DELETE FROM t"), ["D t O(1,2,~)"])
    sql.run("CREATE TYPE pair AS (a json[]); CREATE TABLE doc (k int, j json);"
            "CREATE TABLE below (k int REFERENCES t ON DELETE CASCADE, p pair);"
            "CREATE TABLE parted (k int, j json) PARTITION BY LIST (k);"
            "CREATE TABLE part PARTITION OF parted DEFAULT")
    sql.run("INSERT INTO t VALUES (1, 1); INSERT INTO below VALUES (1); INSERT INTO doc VALUES (1)")
    unsent = ["UPDATE doc SET k = 2", "DELETE FROM doc", "DELETE FROM parted", "DELETE FROM t"]
    expect([sqlstate(sql.run, text) for text in unsent], ["55000"] * 4)
    sql.run("ALTER TABLE doc REPLICA IDENTITY FULL; ALTER PUBLICATION p SET (publish = 'update')")
    expect([sqlstate(sql.run, text) for text in unsent], ["ok"] * 4)


def formats():
    publish("CREATE TABLE t (k int PRIMARY KEY, v text, d date)")
    sql.run("INSERT INTO t VALUES (1, 'é', '2000-01-02')")
    sql.run("INSERT INTO t VALUES (2, '€')")
    stream = follow(more=", binary 'true', streaming 'on'")
    expect(stream.changes(), ["I t N(x00000001,xc3a9,x00000001)"])
    stream.stop()
    stream = follow(client_encoding="LATIN1", DateStyle="German")
    expect(stream.changes(), ["I t N(1,é,02.01.2000)"])
    expect(sqlstate(stream.changes), "22P05")
    read = ("SELECT chr(get_byte(data, 0)) FROM pg_logical_slot_{}_binary_changes('" + NAME +
            "', NULL, {}, 'proto_version', '1', 'publication_names', 'p')")
    expect(["".join(kind for kind, in sql.run(read.format(*how)))
            for how in [("peek", "NULL"), ("get", 1), ("get", "NULL"), ("get", "NULL")]],
           ["BRICBIC", "BRIC", "BRIC", ""])


def beside_truncate():
    """The cleanup of a truncated table is a schema change that overlaps the call."""
    publish("CREATE TABLE t (k int PRIMARY KEY); CREATE TABLE u (k int PRIMARY KEY)")
    reader = Connection(PORTS[0], database=NAME)
    for k in range(10):
        sql.run(f"INSERT INTO t VALUES ({k}); TRUNCATE u")
        expect(reader.value("SELECT string_agg(chr(get_byte(data, 0)), '') FROM "
                            f"pg_logical_slot_get_binary_changes('{NAME}', NULL, NULL, "
                            "'proto_version', '1', 'publication_names', 'p')"), "BRIRTC")


GET = ("pg_logical_slot_{}_binary_changes('" + NAME +
       "', NULL, NULL, 'proto_version', '1', 'publication_names', 'p')")


def waiting_inserts(session):
    return session.value(f"SELECT count(*) FROM {GET.format('peek')} WHERE get_byte(data, 0) = 73")


def copied_changes():
    """LR12."""
    publish("CREATE TABLE t (k int); CREATE TABLE log (data bytea); CREATE TABLE hot (k int)",
            "FOR TABLE t")
    inserts = f"SELECT data FROM {GET.format('get')} WHERE get_byte(data, 0) = 73"
    copy, fail = f"INSERT INTO log {inserts}", "SELECT 1 / 0"
    sql.run("INSERT INTO t VALUES (1), (2); INSERT INTO hot VALUES (1)")
    other = Connection(PORTS[1], database=NAME)
    for statements, error in [
            ([f"{copy}; {fail}"], "22012"),
            ([f"INSERT INTO hot SELECT 1 / (count(*) - 2) FROM ({inserts}) c"], "22012"),
            ([f"CREATE TABLE c AS SELECT 1 / (count(*) - 2) FROM ({inserts}) c"], "22012"),
            ([f"DO $$ BEGIN PERFORM count(*) FROM ({inserts}) c; RAISE 'no'; END $$"], "P0001"),
            (["BEGIN", f"INSERT INTO hot SELECT count(*) FROM ({inserts}) c", fail], "22012"),
            (["BEGIN", f"CREATE TABLE c AS {inserts}", fail], "22012"),
            (["BEGIN", copy, "ROLLBACK"], "ok")]:
        expect((statements, [sqlstate(sql.run, text) for text in statements][-1]),
               (statements, error))
        sql.run("ROLLBACK")
        expect((statements, waiting_inserts(other)), (statements, "2"))
    sql.run(f"BEGIN ISOLATION LEVEL REPEATABLE READ; {copy}")
    expect(sqlstate(waiting_inserts, other), "55006")
    other.run("UPDATE hot SET k = 2")
    expect(sqlstate(sql.run, "UPDATE hot SET k = 3; COMMIT"), "40001")
    sql.run("ROLLBACK")
    sql.run(f"BEGIN; {copy}; {copy}; COMMIT")
    expect((sql.value("SELECT count(*) FROM log"), waiting_inserts(other)), ("2", "0"))
    for statement in [copy, f"CREATE TABLE c AS {inserts}", f"BEGIN; {inserts}; ROLLBACK"]:
        sql.run("INSERT INTO t VALUES (3)")
        sql.run(statement)
        expect((statement, waiting_inserts(other)), (statement, "0"))


def repeated_call():
    publish("CREATE TABLE t (k int); CREATE TABLE kinds (kind text)", "FOR TABLE t")
    sql.run("INSERT INTO kinds VALUES ('B'), ('C'), ('I')")
    count = f"SELECT count(*) n FROM {GET.format('get')} WHERE chr(get_byte(data, 0)) = kind"
    for query in [f"SELECT kind, ({count}) FROM kinds ORDER BY 1",
                  f"SELECT kind, n FROM kinds, LATERAL ({count}) c ORDER BY 1"]:
        sql.run("INSERT INTO t VALUES (1), (2)")
        expect([" ".join(row) for row in sql.run(query)], ["B 1", "C 1", "I 2"])


def object_names():
    publish("CREATE TABLE t (r regclass); CREATE TABLE x (); CREATE TABLE y ()", "FOR TABLE t")
    sql.run("INSERT INTO t VALUES ('x'), ('y')")
    sql.run("ALTER TABLE x RENAME TO x_old; DROP TABLE y")
    expect(follow().changes(), ["I t N(x)", "I t N(y)"])


def schema_changes():
    """LR5, read only after all of them."""
    publish("CREATE TABLE t (k int PRIMARY KEY, v text); CREATE TABLE r (k int REFERENCES t)")
    steps = [
        ("INSERT INTO t VALUES (1, '7')", ["I t N(1,7)"]),
        ("ALTER TABLE t ALTER v TYPE bigint USING v::int - 1", None),
        ("UPDATE t SET v = v + 1; ALTER TABLE t ALTER v TYPE int USING v + 1",
         ["U t N(1,7)"]),
        ("ALTER TABLE t ADD n int DEFAULT 5; UPDATE t SET v = 9", ["U t N(1,9,5)"]),
        ("TRUNCATE t CASCADE; INSERT INTO t VALUES (2)", ["T t r", "I t N(2,~,5)"]),
        ("CREATE TABLE made AS SELECT 3 AS k", ["I made N(3)"]),
        ("CREATE TABLE c (k int PRIMARY KEY) INTERLEAVE IN PARENT t", None),
        ("INSERT INTO c VALUES (2)", ["I c N(2)"]),
        ("INSERT INTO made VALUES (4)", ["I made N(4)"]),
        ("DROP TABLE made", None),
        ("ALTER TABLE t RENAME TO u", None),
        ("DELETE FROM c; DELETE FROM u", ["D c K(2)", "D u K(2,~,~)"])]
    for statements, _ in steps:
        sql.run(statements)
    stream = follow()
    for _, wanted in steps:
        if wanted:
            expect(stream.changes(), wanted)
    expect(sql.run("SELECT description FROM pg_description WHERE objoid = 'u'::regclass"), [])


def changes_in_blocks():
    """LR10"""
    publish("CREATE TABLE t (k int PRIMARY KEY, v int, w int); CREATE TABLE u (k int PRIMARY KEY);"
            "CREATE TYPE mood AS ENUM ('ok'); CREATE SCHEMA s; CREATE TABLE s.e (m mood);"
            "CREATE TABLE n (k numeric PRIMARY KEY); INSERT INTO n VALUES (1.0)")
    long_key = "z" * 8176
    steps = [
        ("INSERT INTO t VALUES (1, 1, 1); ALTER TABLE t RENAME TO o;"
         "CREATE TABLE t (k int PRIMARY KEY); INSERT INTO t VALUES (1); DELETE FROM o",
         ["I t N(1,1,1)", "I t N(1)", "D o K(1,~,~)"]),
        ("INSERT INTO t VALUES (2); INSERT INTO u VALUES (1); DROP TABLE t",
         ["I t N(2)", "I u N(1)"]),
        ("INSERT INTO o VALUES (1, 1, 1); UPDATE o SET v = 2; ALTER TABLE o DROP v;"
         "UPDATE o SET w = 3; ALTER TABLE o ADD x int DEFAULT 4; UPDATE o SET w = 5",
         ["I o N(1,1,1)", "U o N(1,2,1)", "U o N(1,3)", "U o N(1,5,4)"]),
        ("INSERT INTO u VALUES (2); TRUNCATE u, o; INSERT INTO u VALUES (4), (3);"
         "UPDATE u SET k = 5 WHERE k = 4; DELETE FROM u WHERE k = 3; TRUNCATE u;"
         "INSERT INTO u VALUES (6)",
         ["I u N(2)", "T u o", "I u N(4)", "I u N(3)", "U u K(4) N(5)", "D u K(3)", "T u",
          "I u N(6)"]),
        ("INSERT INTO u VALUES (7); SAVEPOINT a; TRUNCATE u; INSERT INTO u VALUES (8);"
         "ALTER TABLE u RENAME TO gone; ROLLBACK TO a; INSERT INTO u VALUES (9)",
         ["I u N(7)", "I u N(9)"]),
        ("DELETE FROM u WHERE k = 9; ALTER TABLE u ALTER k TYPE text USING k || 'x';"
         "DELETE FROM u WHERE k = '7x'", ["D u K(9)", "D u K(7x)"]),
        ("CREATE TABLE brief AS SELECT 1 AS k; INSERT INTO brief VALUES (2); DROP TABLE brief",
         ["I brief N(1)", "I brief N(2)"]),
        ("INSERT INTO s.e VALUES ('ok'); DROP SCHEMA s CASCADE; DROP TYPE mood", ["I e N(ok)"]),
        ("CREATE TABLE c (k int, j int, PRIMARY KEY (k, j)) INTERLEAVE IN PARENT o;"
         "INSERT INTO o VALUES (1); INSERT INTO c VALUES (1, 1)", ["I o N(1,~,4)", "I c N(1,1)"]),
        ("INSERT INTO c VALUES (1, 2); TRUNCATE c; INSERT INTO c VALUES (1, 3); DROP TABLE c",
         ["I c N(1,2)", "T c", "I c N(1,3)"]),
        # A key that is too long for a step: the table is sent as the transaction leaves it (LR5).
        (f"TRUNCATE u; INSERT INTO u VALUES ('{long_key}'), ('a')",
         ["T u", "I u N(a)", f"I u N({long_key})"]),
        ("UPDATE n SET k = 1.00", ["U n K(1.0) N(1.00)"])]
    for statements, _ in steps:
        sql.run(f"BEGIN; {statements}; COMMIT")
    stream = follow()
    for _, wanted in steps:
        expect(stream.changes(), wanted)


def nothing_lost():
    """LR11. A key that is too long for a step counts as a large load."""
    publish("CREATE SCHEMA s; CREATE TABLE s.t (k text PRIMARY KEY); CREATE TABLE s.u (k int);"
            "CREATE TABLE named (k int); CREATE TABLE late (k int PRIMARY KEY)",
            "FOR TABLE named, TABLES IN SCHEMA s")
    long_row = f"INSERT INTO s.t VALUES ('{'z' * 8176}')"
    load, write = f"TRUNCATE s.t; {long_row}", "INSERT INTO s.u VALUES (1)"
    typed = "CREATE TYPE e AS ENUM ('x'); CREATE TABLE s.e2 (v e); INSERT INTO s.e2 VALUES ('x')"
    for before, refused, wanted in [
            (load, "DELETE FROM s.t", "54000"),
            (load, "TRUNCATE s.t", "54000"),
            (load, "ALTER TABLE s.t RENAME TO x", "54000"),
            (load, "DROP TABLE s.t", "54000"),
            (load, "CREATE INDEX ON s.t (length(k))", "ok"),
            (f"SAVEPOINT a; {load}; ROLLBACK TO a", "DROP TABLE s.t", "ok"),
            ("INSERT INTO s.t VALUES ('a'); TRUNCATE s.t", long_row, "54000"),
            (long_row, "DELETE FROM s.t", "54000"),
            (write, "ALTER TABLE s.u SET SCHEMA public", "55000"),
            (write, "ALTER TABLE s.u SET UNLOGGED", "55000"),
            (write, "ALTER PUBLICATION p SET (publish = 'delete')", "55000"),
            (write, "DROP PUBLICATION p", "55000"),
            (write, "ALTER PUBLICATION p DROP TABLE named", "ok"),
            (f"{write}; DROP TABLE s.u", "ALTER PUBLICATION p SET TABLE named", "55000"),
            (f"SAVEPOINT a; {write}; ROLLBACK TO a", "DROP PUBLICATION p", "ok"),
            ("TRUNCATE named", "ALTER PUBLICATION p DROP TABLE named", "55000"),
            (typed, "DROP TYPE e CASCADE", "55000"),
            (f"{typed}; ALTER TABLE s.e2 ALTER v TYPE text", "DROP TYPE e", "55000")]:
        sql.run(f"BEGIN; {before}")
        expect((refused[:40], sqlstate(sql.run, refused)), (refused[:40], wanted))
        sql.run("ROLLBACK")
    stream = follow()
    expect(replicate(stream, "INSERT INTO named VALUES (1); DROP TABLE named; TRUNCATE late;"
                             "INSERT INTO late VALUES (1); ALTER PUBLICATION p ADD TABLE late;"
                             "INSERT INTO late VALUES (2); DELETE FROM late WHERE k = 1"),
           ["I named N(1)", "I late N(2)", "D late K(1)"])


def unlogged():
    publish("CREATE UNLOGGED TABLE root (k int PRIMARY KEY);"
            "CREATE UNLOGGED TABLE parent (k int PRIMARY KEY REFERENCES root);"
            "CREATE UNLOGGED TABLE child (k int REFERENCES parent)")
    logged = "SELECT string_agg(tablename, ' ' ORDER BY tablename) FROM pg_publication_tables"
    for statements, wanted in [
            ("ALTER TABLE child SET LOGGED", "child parent root"),
            ("ALTER TABLE parent SET UNLOGGED", "child parent root"),
            ("ALTER TABLE child SET UNLOGGED; ALTER TABLE parent SET UNLOGGED", "root"),
            ("CREATE TABLE made (k int REFERENCES parent)", "made parent root"),
            ("DROP TABLE made; ALTER TABLE parent SET UNLOGGED; CREATE TABLE later (k int)",
             "later root"),
            ("ALTER TABLE later ADD FOREIGN KEY (k) REFERENCES parent", "later parent root")]:
        sql.run(statements)
        expect(sql.value(logged), wanted)


def membership():
    publish("CREATE TABLE a (k int PRIMARY KEY); CREATE TABLE b (k int PRIMARY KEY);"
            "CREATE SCHEMA s", "FOR TABLE a WITH (publish = 'insert')")
    sql.run("CREATE PUBLICATION q FOR TABLES IN SCHEMA s")
    stream = follow(publications='p, "q"')
    write = "INSERT INTO a VALUES ({0}); INSERT INTO b VALUES ({0}); DELETE FROM a WHERE k < {0}"
    expect(replicate(stream, write.format(1)), ["I a N(1)"])
    sql.run("ALTER TABLE b SET SCHEMA s; SET search_path = public, s")
    sql.run("ALTER TABLE b SET (changes = off)")
    expect(replicate(stream, write.format(2)), ["I a N(2)", "I b N(2)"])
    sql.run("BEGIN; ALTER TABLE a ALTER k TYPE text; COMMIT")
    sql.run("ALTER PUBLICATION p DROP TABLE a")
    expect(replicate(stream, "INSERT INTO a VALUES (3); DELETE FROM b WHERE k = 1"), ["D b K(1)"])
    expect(sqlstate(sql.run, "SELECT * FROM meridian.changes('{a}')"), "55000")
    sql.run("DROP PUBLICATION q")
    expect(sqlstate(stream.changes), "42704")


def renamed_publication():
    publish("CREATE TABLE t (k int)")
    sql.run("INSERT INTO t VALUES (1)")
    sql.run("ALTER PUBLICATION p RENAME TO q")
    sql.run("INSERT INTO t VALUES (2)")
    expect(follow(publications="q").changes(), ["I t N(1)"])


def concurrent_ddl():
    """LR1"""
    other = Connection(PORTS[1], database=NAME)
    other.run("BEGIN; CREATE SCHEMA s; CREATE TABLE s.t (k int)")
    creating = threading.Thread(target=sql.run, args=["CREATE PUBLICATION p FOR ALL TABLES"])
    creating.start()
    watcher = Connection(PORTS[2], database=NAME)
    wait_for("CREATE PUBLICATION waits or ends", lambda: not creating.is_alive() or watcher.run(
        "SELECT 1 FROM meridian.locks WHERE state = 'waits'"))
    other.run("COMMIT")
    creating.join()
    expect(sqlstate(sql.run, "SELECT * FROM meridian.changes('{s.t}')"), "ok")


def snapshots():
    """LR8"""
    sql.run("CREATE TABLE t (k int PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t;"
            "INSERT INTO t VALUES (1)")
    exporter, user = connect(1), connect(2)
    create = "CREATE_REPLICATION_SLOT {} TEMPORARY LOGICAL pgoutput {}"
    name = exporter.run(create.format("exported", "EXPORT_SNAPSHOT"))[0][2]
    sql.run("INSERT INTO t VALUES (2)")
    expect(sqlstate(user.run, create.format("used", "(SNAPSHOT 'use')")), "25P01")
    user.run("BEGIN READ ONLY ISOLATION LEVEL REPEATABLE READ")
    user.run(create.format("used", "(SNAPSHOT 'use')"))
    sql.run("INSERT INTO t VALUES (3)")
    expect(user.run("SELECT k FROM t"), [["1"], ["2"]])
    again = user.value("SELECT pg_export_snapshot()")
    user.run("COMMIT")
    read = ("BEGIN; SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SET TRANSACTION SNAPSHOT "
            "'{}'; SELECT count(*), txid_current() > 0 FROM t; COMMIT")
    expect([sql.run(read.format(n)) for n in (name, again)], [[["1", "t"]], [["2", "t"]]])
    expect(sqlstate(sql.run, "SET TRANSACTION SNAPSHOT 'yesterday'"), "22023")
    exporter.start("exported", "p")
    user.start("used", "p")
    expect((exporter.changes(), user.changes()), (["I t N(2)"], ["I t N(3)"]))
    expect(slot("temporary AND active", "used"), "t")
    user.close()
    wait_for("the temporary slot is dropped", lambda: slot("1", "used") is None)


def slots():
    """LR6"""
    start = publish("CREATE TABLE t (k int PRIMARY KEY)")
    stream, other = follow(application_name="reader"), connect(2)
    expect(sqlstate(other.start, NAME, "p"), "55006")
    expect(sqlstate(other.run, f"DROP_REPLICATION_SLOT {NAME}"), "55006")
    sql.run("INSERT INTO t VALUES (1)")
    end = stream.transaction()[-1].lsn
    stream.confirm(end)
    stream.confirm(start)
    wait_for("the position is stored", lambda: sql.run(
        "SELECT application_name, flush_lsn FROM pg_stat_replication") == [
            ["reader", lsn_text(end)]])
    sql.run("INSERT INTO t VALUES (2)")
    stream.confirm(stream.transaction()[-1].lsn)
    stream.close()
    wait_for("the slot is free", lambda: slot("active") == "f")
    sql.run("INSERT INTO t VALUES (3)")
    other.start(NAME, "p")
    expect(other.changes(), ["I t N(3)"])
    other.stop()
    advance = f"SELECT end_lsn FROM pg_replication_slot_advance('{NAME}', '{{}}')"
    expect(sqlstate(sql.run, advance.format(lsn_text(start))), "55000")
    expect(sql.value(advance.format("FFFFFFFF/0")), slot("confirmed_flush_lsn"))
    other.start(NAME, "p")
    expect(replicate(other, "INSERT INTO t VALUES (4)"), ["I t N(4)"])
    dropping = connect(0)
    dropping.send(b"Q", f"DROP_REPLICATION_SLOT {NAME} WAIT\0".encode())
    other.stop()
    dropping.results()
    expect(slot("1"), None)


def handover():
    """LR6"""
    publish("CREATE TABLE t (k int PRIMARY KEY)")
    refusals = []

    def take_repeatedly(node):
        session = connect(node)
        for _ in range(30):
            try:
                session.run(f"SELECT pg_replication_slot_advance('{NAME}', 'FFFFFFFF/0')")
            except Refused as error:
                refusals.append(error)
    threads = [threading.Thread(target=take_repeatedly, args=(node,)) for node in range(3)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    expect([str(error) for error in refusals if "PID 0" in str(error)], [])


def quiet():
    """LR7"""
    start = publish("CREATE TABLE t (k int); CREATE TABLE u (k int);"
                    "CREATE PUBLICATION q FOR TABLE u", "FOR TABLE t")
    sql.run("INSERT INTO u VALUES (1)")
    current = lsn_of(sql.value("SELECT pg_current_wal_lsn()"))
    stream = follow()
    wait_for("the idle slot advances", lambda: lsn_of(slot("restart_lsn")) >= current)
    expect(replicate(stream, "INSERT INTO t VALUES (2)"), ["I t N(2)"])
    stream.stop()
    expect(lsn_of(slot("confirmed_flush_lsn")), start)
    for publication, wanted in [("p", "I t N(2)"), ("q", "I u N(1)")]:
        stream.start(NAME, publication)
        expect(stream.changes(), [wanted])
        stream.stop()


def privileges():
    publish("CREATE TABLE t (k int); CREATE ROLE plain LOGIN;"
            "CREATE ROLE replicator LOGIN REPLICATION")
    expect(sqlstate(connect, user="plain"), "42501")
    plain = Connection(PORTS[1], "plain", NAME)
    for call in ["pg_create_logical_replication_slot('x', 'pgoutput')",
                 f"pg_drop_replication_slot('{NAME}')",
                 f"pg_replication_slot_advance('{NAME}', 'FFFFFFFF/0')",
                 f"pg_logical_slot_peek_binary_changes('{NAME}', NULL, NULL)"]:
        expect(sqlstate(plain.run, f"SELECT {call}"), "42501")
    expect(sqlstate(plain.run, "IDENTIFY_SYSTEM"), "42601")
    sql.run(f"GRANT plain TO replicator; ALTER DATABASE {NAME} SET role = plain")
    stream = follow(user="replicator")
    expect(replicate(stream, "INSERT INTO t VALUES (1)"), ["I t N(1)"])
    sql.run("ALTER ROLE replicator NOREPLICATION")
    expect(sqlstate(stream.changes), "42501")


def mistakes():
    publish("CREATE TABLE t (k int)")
    c = connect()
    start = f"START_REPLICATION SLOT {NAME} LOGICAL "
    for text, wanted in [
            (f"CREATE_REPLICATION_SLOT {NAME} LOGICAL pgoutput", "42710"),
            ('CREATE_REPLICATION_SLOT "Big" LOGICAL pgoutput', "42602"),
            (f"CREATE_REPLICATION_SLOT {'x' * 64} LOGICAL pgoutput", "42622"),
            ("CREATE_REPLICATION_SLOT x LOGICAL wal2json", "0A000"),
            ("CREATE_REPLICATION_SLOT x LOGICAL pgoutput (TWO_PHASE)", "0A000"),
            ("CREATE_REPLICATION_SLOT x PHYSICAL", "0A000"),
            ('CREATE_REPLICATION_SLOT "x', "42601"),
            ("DROP_REPLICATION_SLOT x", "42704"),
            ("BASE_BACKUP", "0A000"),
            (start + "0/0", "22023"),
            (start + "zero", "42601"),
            (start + "0/0 (proto_version '4', publication_names 'p')", "0A000"),
            (start + "0/0 (proto_version '1', publication_names 'p,')", "22023"),
            (start + "0/0 (proto_version '1', publication_names 'q')", "42704"),
            (start + "FFFFFFFF/0 (proto_version '1', publication_names 'p')", "22023"),
            ("CREATE PUBLICATION q FOR TABLE t (k)", "0A000"),
            ("CREATE PUBLICATION q FOR TABLE t WHERE (k > 0)", "0A000"),
            ("identify_system;", "ok")]:
        expect((text, sqlstate(c.run, text)), (text, wanted))
    elsewhere = Connection(PORTS[0], replication="database")
    expect(sqlstate(elsewhere.start, NAME, "p"), "55000")
    expect(sqlstate(Connection, PORTS[0], replication="true"), "0A000")
    c.start(NAME, "p")
    c.send(b"d", b"r")
    expect(sqlstate(c.changes), "08P01")
    c.run("SET wal_sender_timeout = '200ms'")
    c.start(NAME, "p")
    wait_for("the silent client is disconnected", lambda: slot("active") == "f")
    c.input.read()  # returns at the end of the connection


def dropped_database():
    publish("CREATE TABLE t (k int)")
    other = Connection(PORTS[1])
    expect(other.run("SELECT * FROM pg_publication"), [])
    other.run("CREATE PUBLICATION p; DROP PUBLICATION p")
    other.run(f"DROP DATABASE {NAME}")
    expect(other.run(f"SELECT * FROM pg_replication_slots WHERE slot_name = '{NAME}'"), [])
    other.run(f"SELECT pg_create_logical_replication_slot('{NAME}', 'pgoutput', true)")


def read_only():
    publish("CREATE TABLE t (k int)")
    sql.run("INSERT INTO t VALUES (1)")
    sql.run("ALTER CLUSTER SET READ ONLY")
    try:
        stream = follow()
        end = stream.transaction()[-1].lsn
        stream.confirm(end)
        stream.stop()
        expect(slot("confirmed_flush_lsn"), lsn_text(end))
    finally:
        sql.run("ALTER CLUSTER SET READ WRITE")


def held():
    """LR9"""
    brief = "CREATE TABLE {} (k int PRIMARY KEY, v int) WITH (history = '1s');"
    Connection(PORTS[0]).run("CREATE DATABASE neighbour")
    neighbour = Connection(PORTS[0], database="neighbour")
    neighbour.run(brief.format("t") + "CREATE PUBLICATION p FOR ALL TABLES")
    publish("".join(map(brief.format, ["t", "gone", "taken_out", "private"])) +
            "CREATE PUBLICATION r FOR TABLE taken_out;"
            "CREATE PUBLICATION q FOR TABLE gone; CREATE INDEX i ON t (v)", "FOR TABLE t")
    sql.run("INSERT INTO t VALUES (1, 0); INSERT INTO gone VALUES (1, 0)")
    for statement in "UPDATE t SET v = 1", "TRUNCATE t", "DROP TABLE gone", "DROP INDEX i":
        sql.run(statement)
    for statement in ("INSERT INTO taken_out VALUES (1, 0)", "UPDATE taken_out SET v = 1",
                      "ALTER PUBLICATION r DROP TABLE taken_out"):
        sql.run(statement)
    then = lsn_of(sql.value("SELECT pg_current_wal_lsn()"))
    for session, table in (sql, "private"), (neighbour, "t"):
        def is_collected():
            session.run(f"INSERT INTO {table} VALUES (1, 0) ON CONFLICT (k) DO UPDATE SET v = 1")
            return sqlstate(session.run, f"SELECT * FROM {table} AS OF SYSTEM TIME {then}") != "ok"
        wait_for("a table that the slot does not need loses its history", is_collected)
    wait_for("the job that erases dropped rows waits for the slot", lambda: "held" in str(
        sql.run("SHOW JOBS")))
    peek = ("SELECT string_agg(chr(get_byte(data, 0)), '') FROM pg_logical_slot_peek_binary_changes"
            f"('{NAME}', NULL, NULL, 'proto_version', '1', 'publication_names', '{{}}')")
    expect([sql.value(peek.format(name)) for name in "pqr"],
           ["BRICBUCBRTC", "BRIC", "BRICBUC"])
    expect(slot("wal_status"), "reserved")


def lost():
    publish("CREATE TABLE t (k int PRIMARY KEY, v int) WITH (history = '1s')")
    sql.run("INSERT INTO t VALUES (1, 0)")
    peek = (f"SELECT count(*) FROM pg_logical_slot_peek_binary_changes('{NAME}', NULL, 1, "
            "'proto_version', '1', 'publication_names', 'p')")

    def is_lost():
        sql.run("UPDATE t SET v = v + 1")
        return sqlstate(sql.run, peek) == "72000"
    wait_for("the history is collected", is_lost)
    expect(slot("wal_status"), "lost")


def unread():
    publish("CREATE TABLE t (k int);"
            "CREATE TABLE brief (k int) WITH (changes = on, history = '1s')", "FOR TABLE t")
    wait_for("the slot is older than the short history",
             lambda: slot("pg_current_wal_lsn() - restart_lsn > 2e9") == "t")
    expect(slot("wal_status"), "reserved")


globals()[NAME]()
