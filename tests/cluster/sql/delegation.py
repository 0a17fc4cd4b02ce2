"""delegation.py CASE GATEWAY_PORT LEADER_PORT: the cases of delegation*.test.

The gateway leads nothing. A case prints nothing, or fails.
"""
import contextlib
import os
import select
import signal
import socket
import struct
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "..", "harness"))
import pg_client
from pg_client import Connection, fields_of, message, row_text

pg_client.PATIENCE_S = 60
GATEWAY, LEADER = map(int, sys.argv[2:4])
SYNC, EXECUTE = message(b"S"), message(b"E", bytes(5))


def query(text):
    return message(b"Q", text.encode() + b"\0")


def parse(text, name=""):
    return message(b"P", f"{name}\0{text}\0".encode() + bytes(2))


def run(name="", *values, limit=0):
    """Bind, Describe and Execute."""
    texts = [str(v).encode() for v in values]
    bind = f"\0{name}\0".encode() + struct.pack("!HH", 0, len(texts))
    bind += b"".join(struct.pack("!I", len(t)) + t for t in texts) + bytes(2)
    return message(b"B", bind) + message(b"D", b"P\0") + message(b"E", struct.pack("!xI", limit))


class Client(Connection):
    def __init__(self, mode="forced", port=GATEWAY, **login):
        super().__init__(port, **{"database": "meridian", **login})
        self.run(f"SET delegation = {mode}")
        self.pid = int(self.run("SELECT pg_backend_pid()")[0]) if mode == "off" else None

    def replies(self, n_ready=1):
        found = []
        while n_ready > 0:
            head = self.file.read(5)
            found.append((head[:1], self.file.read(struct.unpack("!I", head[1:])[0] - 4)))
            n_ready -= head[:1] == b"Z"
        return found

    def send(self, messages, n_ready=1):
        self.socket.sendall(messages)
        return self.replies(n_ready)

    def results(self, messages, n_ready=1):
        return outline(self.send(messages, n_ready))

    def outcome(self, text):
        return self.results(query(text))


def outline(replies):
    """Returns the rows and the SQLSTATEs of errors."""
    return [row_text(body) if kind == b"D" else fields_of(body)[b"C"]
            for kind, body in replies if kind in b"DE"]


admin = Client("off")


def counts():
    rows = dict(row.split("|")[:2] for row in admin.run("SHOW CLUSTER METRICS"))
    return [int(rows[f"meridian_delegated_{name}_total"]) for name in ("batches", "returns")]


def check(got, wanted):
    assert got == wanted, f"got {got}, wanted {wanted}"


def ran(place, action, what=""):
    """Returns the action's result. `place` is "there", "here", or "returned" by the proxy."""
    before = counts()
    result = action()
    sent, returned = (now - then for now, then in zip(counts(), before))
    check((what, "here" if sent == 0 else "returned" if returned else "there"), (what, place))
    return result


def expect(c, place, text, wanted):
    check((text, ran(place, lambda: c.outcome(text), text)), (text, wanted))


def wait(what, condition):
    until = time.monotonic() + 30
    while not condition():
        assert time.monotonic() < until, f"waited for {what}"
        time.sleep(0.02)


def reset(more=""):
    admin.run("DROP SCHEMA IF EXISTS public CASCADE; CREATE SCHEMA public;"
              "GRANT ALL ON SCHEMA public TO PUBLIC;"
              "CREATE TABLE t (k int PRIMARY KEY, v int UNIQUE);"
              "CREATE TABLE e (id serial PRIMARY KEY, v text);"
              "INSERT INTO t SELECT k, 10 * k FROM generate_series(1, 9) k;" + more)
    admin.run("SELECT * FROM t")  # the gateway learns the route


def function(name, body, kind="FUNCTION", options="RETURNS int"):
    return f"CREATE {kind} {name} {options} LANGUAGE plpgsql AS $$ BEGIN {body}; END $$;"


BUMP = "UPDATE t SET v = v + 1 WHERE k = 1"


def case_bytes():
    batches = [
        (query(BUMP + " RETURNING *"), 1),
        (query(f"{BUMP}; SELECT * FROM t ORDER BY k; DELETE FROM t WHERE k = 9"), 1),
        (query(f"{BUMP}; INSERT INTO t VALUES (20, 20)"), 1),
        (query("SELECT noisy()"), 1),
        (query("CALL p(NULL)"), 1),
        (parse("SELECT v FROM t WHERE k = $1", "get") + run("get", 1) + SYNC, 1),
        (b"".join(run("get", k) + SYNC for k in range(1, 10)), 9),
        (b"".join(parse(f"UPDATE t SET v = -v WHERE k = {k}") + run(limit=1) + SYNC
                  for k in (2, 3)), 2),
        (run() + SYNC, 1),
        (run("get", 1) + SYNC + parse("INSERT INTO t VALUES (1, 1)") + run()
         + parse("SELECT 2") + run() + SYNC + run() + SYNC + run("get", 3) + SYNC, 4),
        (run("get", 2) + SYNC + run("get", "x") + SYNC + run("get", 3) + SYNC, 3),
        (message(b"C", b"Sget\0") + parse("SELECT -v FROM t WHERE k = $1", "get")
         + run("get", 1) + SYNC, 1),
        (parse("SELECT k FROM t ORDER BY k") + run(limit=2) + EXECUTE + SYNC, 1)]
    seen = {}
    for mode, place in ("off", "here"), ("forced", "there"):
        reset(function("noisy()", f"RAISE NOTICE 'a'; {BUMP}; RAISE NOTICE 'b'; RETURN 1")
              + function("p(INOUT n int)", BUMP + " RETURNING v INTO n", "PROCEDURE", ""))
        c = Client(mode)
        table = struct.pack("!I", int(admin.run("SELECT 't'::regclass::oid")[0]))
        seen[mode] = []
        for i, batch in enumerate(batches):
            before = counts()
            replies = c.send(*batch)
            sent, returned = (now - then for now, then in zip(counts(), before))
            check((i, sent > returned), (i, place == "there"))
            seen[mode].append([(kind, body.replace(table, b"t")) for kind, body in replies])
    for here, there in zip(seen["off"], seen["forced"]):
        check(there, here)


def case_handlers():
    reset(function("f(n int)", f"PERFORM 1 / (n - 5); {BUMP}; RETURN 1; EXCEPTION WHEN OTHERS OR "
                               "serialization_failure THEN RETURN setval('e_id_seq', n)"))
    c = Client()
    expect(c, "here", "SELECT f(5)", ["5"])  # from now on the handler needs no new plan
    expect(c, "there", "SELECT f(50)", ["1"])
    check(admin.run("SELECT v, nextval('e_id_seq') FROM t WHERE k = 1"), ["11|6"])


def case_sequences():
    reset()
    c = Client()
    expect(c, "returned", "SELECT lastval() FROM t WHERE k = 1", ["55000"])
    for n in "123":
        expect(c, "there", "INSERT INTO e (v) VALUES ('a') RETURNING id", [n])
    expect(c, "there", "SELECT lastval(), currval('e_id_seq') FROM t WHERE k = 1", ["3|3"])
    stamp = c.run("SHOW commit_timestamp")[0]
    check(admin.run(f"SELECT count(*) FROM e AS OF SYSTEM TIME {stamp}"), ["3"])
    check(admin.run(f"SELECT count(*) FROM e AS OF SYSTEM TIME {int(stamp) - 1}"), ["2"])
    c.run("SET delegation = off")
    check(c.run("SELECT lastval()"), ["3"])


def case_cached_sequences():
    reset("CREATE SEQUENCE cached CACHE 100; CREATE SEQUENCE spread BIT_REVERSED_POSITIVE")
    c = Client()
    expect(c, "here", "SELECT nextval('cached')", ["1"])
    expect(c, "returned", f"{BUMP}; SELECT nextval('cached')", ["2"])
    expect(c, "there", f"{BUMP}; SELECT nextval('spread') > 0", ["t"])


def case_roles():
    reset("CREATE ROLE ann LOGIN NOINHERIT; CREATE ROLE staff; GRANT staff TO ann;"
          "GRANT ALL ON t TO ann, staff;"
          "ALTER TABLE t ENABLE ROW LEVEL SECURITY;"
          "CREATE POLICY own ON t TO staff USING (k = current_setting('app.k')::int)")
    admin.run("CREATE DATABASE other")
    c, read = Client(user="ann"), "SELECT v, current_user, session_user FROM t"
    expect(c, "there", "SELECT count(*) FROM t WHERE k = 1", ["0"])
    c.run("SET ROLE staff; SET app.k = 2")
    expect(c, "there", read, ["20|staff|ann"])
    c.run("SET app.k = 3; SET TimeZone = 'Asia/Tokyo'; SET DateStyle = German")
    expect(c, "there", "SELECT v, to_timestamp(0) FROM t", ["30|01.01.1970 09:00:00 JST"])
    admin.run("REVOKE ALL ON t FROM staff; GRANT ALL ON e TO staff")
    expect(c, "there", "SELECT * FROM e; " + read, ["42501"])
    other = Client(database="other")
    other.run("CREATE TABLE t AS SELECT 7 AS v")
    expect(other, "there", "SELECT v, current_database() FROM t", ["7|other"])
    admin.run("DROP OWNED BY staff, ann; DROP ROLE staff, ann")


def case_catalog():
    reset(function("f()", "PERFORM FROM t WHERE k = 2 FOR UPDATE; RETURN (SELECT count(*) FROM e)"))
    clients = [Client(), Client()]
    for c in clients:
        c.send(parse("SELECT * FROM t WHERE k = 1", "one") + parse("SELECT v FROM e", "v")
               + run("v") + SYNC)
    admin.run("ALTER TABLE e ALTER v TYPE int USING 0")
    # The first proxy may prepare before its node has loaded the change, and so with the old type.
    for c in clients:
        check(c.results(run("one") + SYNC + run("v") + SYNC, 2), ["1|10", "0A000"])
    holder = Client("off", LEADER)
    holder.run("BEGIN; SELECT FROM t WHERE k = 2 FOR UPDATE")
    before = counts()
    c.socket.sendall(query("SELECT f()"))
    wait("the lock wait", lambda: admin.run("SELECT 1 FROM pg_locks WHERE NOT granted"))
    admin.run("CREATE TABLE later (k int)")
    holder.run("COMMIT")
    check(outline(c.replies()), ["0"])
    check(counts(), [n + 1 for n in before])


def case_other_database():
    admin.run("CREATE DATABASE elsewhere")
    other = Client("off", LEADER, database="elsewhere")

    def insert_across(change):
        c, holder = Client(), Client("off", LEADER)
        holder.run("BEGIN; SELECT FROM t WHERE k = 1 FOR UPDATE")
        c.socket.sendall(query("INSERT INTO child (k) VALUES (1) RETURNING id"))
        wait("the lock wait", lambda: admin.run("SELECT 1 FROM pg_locks WHERE NOT granted"))
        other.run(change)
        holder.run("ROLLBACK")
        return outline(c.replies())

    for change in ["CREATE TABLE x (k int)", "DROP TABLE x", "CREATE TYPE y AS ENUM ('a')",
                   "DROP TYPE y", "CREATE DATABASE third", "DROP DATABASE third",
                   "CREATE ROLE new"]:
        reset("CREATE TABLE child (id serial PRIMARY KEY, k int REFERENCES t)")
        check(ran("there", lambda: insert_across(change), change), ["1"])


def case_catalog_at_commit():
    """The proxy holds each commit back until the schema has changed."""
    def insert_across(changer):
        c = Client()
        c.socket.sendall(query("INSERT INTO e (v) VALUES ('x') RETURNING id"))
        wait("nextval", lambda: admin.run("SELECT 1 FROM e_id_seq WHERE is_called"))
        for n in range(10):  # the first change may come before the proxy waits for one
            changer.run(f"CREATE TABLE later_{n} (k int)")
            if select.select([c.socket], [], [], 5)[0]:
                break
        return outline(c.replies())

    admin.run("CREATE DATABASE elsewhere")
    for database, place, ids in [("elsewhere", "there", ["1"]), ("meridian", "returned", ["2"])]:
        reset()
        changer = Client("off", LEADER, database=database)
        check(ran(place, lambda: insert_across(changer), database), ids)
        check(admin.run("SELECT id FROM e"), ids)


def case_functions():
    reset("UPDATE t SET v = 100 WHERE k = 1")
    for call in ["set_config('app.x', '1', false)", "setval('e_id_seq', 7)", "setseed(0)",
                 "pg_advisory_lock(1)", "pg_advisory_xact_lock(2)", "pg_notify('c', '')",
                 "txid_current()", "pg_my_temp_schema()", "pg_postmaster_start_time()",
                 "current_query()", "pg_cancel_backend(0)", "(SELECT ctid FROM t LIMIT 1)",
                 "(SELECT count(*) FROM pg_prepared_statements)"]:
        c = Client()
        expect(c, "here", f"SELECT k FROM t WHERE k = 1 AND ({call})::text IS NULL AND false", [])
        c = Client()
        expect(c, "returned", f"{BUMP}; SELECT 1 WHERE ({call})::text IS NOT NULL", ["1"])
        c.close()
    check(admin.run("SELECT v FROM t WHERE k = 1"), ["113"])


def case_statements():
    reset(function("p()", f"{BUMP}; COMMIT", "PROCEDURE", "")
          + function("f()", "RETURN 1", options="RETURNS int SET app.left = 1"))
    for text, proof in [("SET app.x = 1", "SHOW app.x"), ("PREPARE s AS SELECT 1", "EXECUTE s"),
                        ("CREATE TEMP TABLE x AS SELECT 1", "TABLE x"),
                        ("DECLARE c CURSOR WITH HOLD FOR SELECT 1", "FETCH c"),
                        ("LISTEN c", "SELECT count(*) FROM pg_listening_channels()"),
                        ("BEGIN", "SAVEPOINT s; SELECT 1"),
                        ("DO $$ BEGIN PERFORM f(); END $$",
                         "SELECT (current_setting('app.left', true) = '')::int")]:
        c = Client()
        expect(c, "returned", f"{BUMP}; {text}", [])
        check(c.outcome(proof), ["1"])
        c.run("ROLLBACK")
    expect(Client(), "returned", "CALL p()", [])
    check(admin.run("SELECT v FROM t WHERE k = 1"), ["17"])
    c = Client()
    expect(c, "returned", "SELECT repeat('x', 70000) FROM t WHERE k = 1", ["x" * 70000])
    c.run("CREATE TEMP TABLE e AS SELECT 5")
    expect(c, "here", "SELECT k FROM t WHERE k = 1; TABLE e", ["1", "5"])
    c.run("DROP TABLE e")
    expect(c, "there", "SELECT k FROM t WHERE k = 1; TABLE e", ["1"])


def case_automatic():
    reset()
    c = Client("automatic")
    update = "UPDATE t SET v = 1 + v WHERE 1 = k"  # hints outlast the other cases
    expect(c, "here", update, [])
    expect(c, "there", update, [])
    for _ in range(3):
        expect(c, "here", "SELECT v FROM t WHERE k = 2", ["20"])
    c.send(parse("SELECT k FROM t WHERE k = $1", "get") + SYNC)
    before = counts()
    check(c.results(b"".join(run("get", k) + SYNC for k in (1, 2, 3)), 3), ["1", "2", "3"])
    check(counts(), [before[0] + 1, before[1]])
    for place, rest in [("here", "SELECT"), ("returned", "SET app.x = 1"), ("here", "SELECT")]:
        ran(place, lambda: c.run(f"{update}; {rest}"), rest)
    expect(c, "there", update, [])
    plans = [c.run("EXPLAIN ANALYZE " + BUMP) for _ in range(2)]
    check(["Delegated To: node 1" in plan for plan in plans], [False, True])


def case_long_results():
    """A result that a proxy could not return makes no statement look worth delegating."""
    reset()
    c = Client("automatic")
    for _ in range(3):
        expect(c, "here", "UPDATE t SET v = -v WHERE k = 3 RETURNING repeat('x', 70000)",
               ["x" * 70000])


def case_long_transaction():
    """It commits under a new id."""
    reset()
    expect(Client(), "there", f"{BUMP}; DO $$ BEGIN PERFORM pg_sleep(2.5); END $$", [])
    check(admin.run("SELECT v FROM t WHERE k = 1"), ["11"])


def case_early_notice():
    """The routine ends only once the client has its notice."""
    reset(function("f()", f"{BUMP}; WHILE NOT EXISTS (SELECT FROM e) LOOP "
                          "RAISE NOTICE 'waiting'; PERFORM pg_sleep(0.1); END LOOP; RETURN 1"))
    c = Client()
    c.run("SET default_transaction_isolation = 'read committed'")
    ran("returned", lambda: c.socket.sendall(query("SELECT f()")) or c.file.peek(1))
    admin.run("INSERT INTO e VALUES (1)")
    check(outline(c.replies()), ["1"])


def case_several_timeouts():
    """The statements of a text have a timeout each, also when it runs a second time."""
    reset()
    c = Client()
    c.run("SET statement_timeout = 3000")
    naps = "DO $$ BEGIN PERFORM pg_sleep(0.5); END $$; " * 7
    expect(c, "returned", f"{BUMP}; {naps} SET app.x = 1", [])


def blocked(c):
    """Starts a delegated statement that waits for a lock. Returns the holder and the session."""
    holder = Client("off", LEADER)
    holder.run("BEGIN; SELECT FROM t WHERE k = 2 FOR UPDATE")
    pid = c.run("SELECT pg_backend_pid()")[0]
    c.socket.sendall(query(f"{BUMP}; UPDATE t SET v = 0 WHERE k = 2"))
    wait("the lock wait",
         lambda: admin.run(f"SELECT pg_blocking_pids({pid})") == ["{%d}" % holder.pid])
    check(admin.run(f"SELECT state FROM pg_stat_activity WHERE pid = {pid}"), ["active"])
    return holder, pid


def case_cancel():
    reset()
    c = Client()
    holder, pid = ran("there", lambda: blocked(c))
    admin.run(f"SELECT pg_cancel_backend({pid})")
    check(outline(c.replies()), ["57014"])
    for setting, state in ("statement_timeout", "57014"), ("lock_timeout", "55P03"):
        c = Client()
        c.run(f"SET {setting} = 500")
        check(c.outcome("UPDATE t SET v = 0 WHERE k = 2"), [state])
    holder.run("COMMIT")
    c = Client()
    holder, _ = blocked(c)
    c.socket.shutdown(socket.SHUT_RDWR)
    check(admin.run("SELECT v FROM t WHERE k = 1 FOR UPDATE"), ["10"])


def case_terminate():
    """A pool must not take the connection for a healthy one."""
    reset()
    c = Client()
    holder, pid = blocked(c)
    admin.run(f"SELECT pg_terminate_backend({pid})")
    last = c.file.read()
    check((last[:1], len(last)), (b"E", 1 + struct.unpack("!I", last[1:5])[0]))
    check([fields_of(last[5:])[field] for field in (b"S", b"C")], ["FATAL", "57P01"])
    holder.run("COMMIT")


def case_slow_pipeline():
    """Replies come before the last transaction can end, although none waits for a lock."""
    reset(function("f()", "WHILE NOT EXISTS (SELECT FROM e) LOOP PERFORM pg_sleep(0.01); END LOOP;"
                          "RETURN 1"))
    c = Client()
    c.run("SET default_transaction_isolation = 'read committed'")
    batch = b"".join(parse(text) + run() + SYNC for text in (BUMP + " RETURNING v", "SELECT f()"))
    check(ran("there", lambda: c.results(batch)), ["11"])
    admin.run("INSERT INTO e VALUES (1)")
    check(outline(c.replies()), ["1"])


def case_waiting_pipeline():
    """The first reply comes while the second transaction waits, which cannot catch its recall."""
    reset(function("f()", "UPDATE t SET v = 0 WHERE k = 2; RETURN 1;"
                          "EXCEPTION WHEN query_canceled THEN RETURN 2"))
    holder, c = Client("off"), Client()
    holder.run("BEGIN; UPDATE t SET v = 1 WHERE k = 2")
    batch = b"".join(parse(text) + run() + SYNC for text in (BUMP + " RETURNING v", "SELECT f()"))
    check(ran("there", lambda: c.results(batch)), ["11"])
    holder.run("COMMIT")
    check(outline(c.replies()), ["1"])


def case_cancelled_pipeline():
    reset()
    holder, leader, c = Client("off"), Client("off", LEADER), Client("off")
    c.run("SET delegation = forced")
    holder.run("BEGIN; UPDATE t SET v = 1 WHERE k = 2")
    texts = BUMP, BUMP, "UPDATE t SET v = 0 WHERE k = 2", BUMP + " RETURNING v"
    c.socket.sendall(b"".join(parse(text) + run() + SYNC for text in texts))
    wait("the lock wait", lambda: leader.run("SELECT 1 FROM pg_locks WHERE NOT granted"))
    admin.run(f"SELECT pg_cancel_backend({c.pid})")
    check(outline(c.replies(4)), ["57014", "13"])
    holder.run("COMMIT")


@contextlib.contextmanager
def frozen():
    """Stops the node whose process id follows the ports."""
    os.kill(int(sys.argv[4]), signal.SIGSTOP)
    try:
        yield
    finally:
        os.kill(int(sys.argv[4]), signal.SIGCONT)


def case_orphan():
    """The gateway is frozen while its proxy holds a lock."""
    reset()
    c, leader = Client(), Client("off", LEADER)
    holder, _ = blocked(c)
    with frozen():
        check(leader.run("SELECT v FROM t WHERE k = 1 FOR UPDATE"), ["10"])
    holder.run("COMMIT")
    check(outline(c.replies()), [])
    check(admin.run("SELECT v FROM t WHERE k <= 2 ORDER BY k"), ["11", "0"])


def case_orphaned_commit():
    """The proxy gets its lock when the gateway has missed two pokes, and is not recalled yet."""
    reset()
    c, leader = Client(), Client("off", LEADER)
    holder, _ = blocked(c)
    with frozen():
        time.sleep(1)
        holder.run("COMMIT")
        check(leader.run("SELECT v FROM t WHERE k = 1 FOR UPDATE"), ["10"])
    check(outline(c.replies()), [])
    check(admin.run("SELECT v FROM t WHERE k = 1"), ["11"])


def case_silent():
    """The leader is frozen, and no other node can take over."""
    reset()
    c = Client()
    c.run("SET statement_timeout = 300")
    with frozen():
        expect(c, "there", "SELECT v FROM t WHERE k = 1", ["57014"])
        expect(c, "here", BUMP, ["57014"])
    c.run("RESET statement_timeout")
    before = counts()[0]
    wait("a batch for the thawed node", lambda: c.run(BUMP) == [] and counts()[0] > before)


def case_new_quota():
    reset("CREATE ROLE hog LOGIN; GRANT ALL ON t TO hog")
    c = Client(user="hog")
    holder, _ = blocked(c)
    before = counts()[1]
    admin.run("ALTER ROLE hog SET quota.cpu_percent = 50")
    wait("the batch to come back", lambda: counts()[1] > before)
    holder.run("COMMIT")
    check(outline(c.replies()), [])
    check(admin.run("SELECT v FROM t WHERE k <= 2 ORDER BY k"), ["11", "0"])
    c.close()
    admin.run("DROP OWNED BY hog; DROP ROLE hog")


def case_accounts():
    reset("CREATE ROLE tenant LOGIN; GRANT ALL ON t TO tenant; GRANT SELECT ON e TO auditor")
    c = Client(user="tenant")
    for _ in range(3):
        expect(c, "there", BUMP, [])
    check(admin.run("SELECT sum(calls), sum(rows) FROM pg_stat_statements WHERE "
                    "userid = 'tenant'::regrole AND query LIKE 'UPDATE%'"), ["3|3"])
    expect(Client(), "here", "SELECT * FROM e", [])
    admin.run("ALTER ROLE tenant SET quota.statements_per_second = 1000")
    expect(c, "here", BUMP, [])
    admin.run("DROP OWNED BY tenant; DROP ROLE tenant")


def case_residency():
    reset("CREATE TABLE r (k int PRIMARY KEY)")
    c = Client()
    admin.run("ALTER TABLE r SET PLACEMENT (voters (eu 1), residency (eu))")
    expect(c, "there", BUMP, [])
    admin.run("ALTER TABLE r SET PLACEMENT (voters (us 1), residency (us))")
    expect(c, "here", BUMP, [])
    admin.run("DROP TABLE r")


def case_homes():
    reset()
    admin.run("ALTER TABLE t SPLIT AT VALUES (3), (5)")
    c = Client()
    c.send(parse("UPDATE t SET v = v + 1 WHERE k = $1 RETURNING v", "bump") + SYNC)
    pipeline = b"".join(run("bump", k) + SYNC for k in (1, 3, 5, 1))
    check(ran("there", lambda: c.results(pipeline, 4)), ["11", "31", "51", "12"])
    check(admin.run("SELECT sum(v) FROM t"), ["454"])


def case_duplicates():
    reset()
    c = Client()
    for value in range(91, 111):
        expect(c, "there", "UPDATE t SET v = v + 1 WHERE k = 9 RETURNING v", [str(value)])


def case_piecemeal():
    """The gateway's messages are delayed, so it waits long for the rest of a batch."""
    reset()
    c, put = Client(), parse("INSERT INTO e (v) VALUES ($1)") + run("", "x" * 1000)

    def send_in_pieces():
        c.socket.sendall(parse(BUMP) + run())
        time.sleep(0.02)
        return c.results(put * 40 + SYNC)

    def is_delegated():
        before = counts()
        check(send_in_pieces(), [])
        return counts() == [before[0] + 1, before[1]]

    wait("a delegated batch", is_delegated)
    c.socket.sendall(parse(BUMP) + run())  # without a Sync it runs all the same
    wait("the lock", lambda: admin.run("SELECT 1 FROM pg_locks WHERE mode LIKE '%Exclusive%'"))
    check(c.results(SYNC), [])


def case_objective():
    """The gateway's messages are delayed by more than the objective allows."""
    reset("CREATE ROLE hasty LOGIN; GRANT ALL ON t TO hasty;"
          "ALTER ROLE hasty SET objective.latency = '300ms'")
    leader = Client("off", LEADER)
    c = Client(user="hasty")
    wait("a slow statement", lambda: ran("there", lambda: c.run("TABLE t")) and leader.run(
        "SELECT 1 FROM meridian.objectives WHERE name = 'hasty' AND budget_left_percent < 100"))


def case_old_version():
    reset()
    expect(Client(), "here", BUMP, [])


def lose(n_transactions, replies, value):
    """The test has armed fault points at the leader."""
    reset()
    c = Client()
    c.send(parse(BUMP + " RETURNING v", "bump") + SYNC)
    batch = (run("bump") + SYNC) * n_transactions
    check(ran("there", lambda: c.results(batch, n_transactions)), replies)
    leader = Client("off", LEADER)
    wait("the proxy",
         lambda: not leader.run("SELECT 1 FROM pg_locks WHERE mode LIKE '%Exclusive%'"))
    check(leader.run("SELECT v FROM t WHERE k = 1"), [value])


def case_lost_result():
    lose(2, ["11", "12"], "12")


def case_lost_notice():
    lose(2, ["40003", "40003"], "12")


def case_result_sent_again():
    lose(2, ["11", "12"], "12")


def case_late_commit():
    lose(1, ["11"], "11")


globals()["case_" + sys.argv[1]]()
