"""The tables and the kinds of statement from which schedules.py makes its schedules.

In a statement, {a} and {b} stand for keys, {g} for a group, {n} for a number and {s} for the
session. A write must also write or lock each changeable table that it reads. Otherwise it is in
part a snapshot read, which waits for a schema change in PostgreSQL and not in Meridian.
"""
from dataclasses import dataclass
from enum import Enum, auto


class Role(Enum):
    READ = auto()  # reads a snapshot, and so never waits in Meridian
    WRITE = auto()  # writes or locks
    CHANGE = auto()  # a schema change that waits for open writers, and holds new ones back
    ONLINE = auto()  # a schema change that writers need not wait for


@dataclass(frozen=True)
class Topic:
    """Tables whose statements meet in a schedule."""
    create: str
    fill: str
    contents: tuple[str, ...]
    tables: tuple[str, ...]


@dataclass(frozen=True)
class Kind:
    role: Role
    statements: tuple[str, ...]
    topic: str = "rows"
    undo: str | None = ""  # restores the schema whether or not it changed; None creates it again
    probe: str = ""  # the name of a kind whose result shows whether an online change is in force
    is_serializable: bool = True  # False if its result is meant to show what others are doing


ROUTINES = """
CREATE FUNCTION sql_add(key int, n int) RETURNS int LANGUAGE sql AS $$
    SELECT FROM t WHERE id = key FOR UPDATE;
    INSERT INTO log SELECT id, v FROM t WHERE id = key;
    UPDATE t SET v = v + n WHERE id = key RETURNING v $$;
CREATE FUNCTION pl_add(key int, n int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE old int;
BEGIN
    SELECT v INTO old FROM t WHERE id = key FOR UPDATE;
    UPDATE t SET v = old + n WHERE id = key;
    RETURN old;
END $$;
CREATE FUNCTION pl_upsert(key int, n int) RETURNS text LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO t (id, v, k) VALUES (key, n, 1);
    RETURN 'inserted';
EXCEPTION WHEN unique_violation THEN
    PERFORM pg_sleep(nullif(current_setting('schedules.pause', true), '')::float8);
    UPDATE t SET v = v + n WHERE id = key;
    RETURN FOUND;
END $$;
CREATE FUNCTION pl_loop(grp int) RETURNS int LANGUAGE plpgsql AS $$
DECLARE r record; total int := 0;
BEGIN
    FOR r IN SELECT id, v FROM t WHERE k = grp ORDER BY id FOR UPDATE LOOP
        UPDATE t SET v = r.v + 1 WHERE id = r.id;
        total := total + r.v;
    END LOOP;
    RETURN total;
END $$;
CREATE PROCEDURE transfer(source int, target int, n int) LANGUAGE plpgsql AS $$
BEGIN
    UPDATE t SET v = v - n WHERE id = source;
    PERFORM pg_sleep(nullif(current_setting('schedules.pause', true), '')::float8);
    UPDATE t SET v = v + n WHERE id = target;
END $$;
CREATE FUNCTION total() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT sum(v) FROM t';
CREATE FUNCTION bonus() RETURNS int LANGUAGE sql AS 'SELECT 1';
CREATE FUNCTION audit() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO log VALUES (coalesce(NEW.id, OLD.id), NEW.v);
    RETURN NULL;
END $$;
CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.v := NEW.v + 1000;
    RETURN NEW;
END $$"""

TOPICS = {
    "rows": Topic(
        create="""
            DROP PUBLICATION IF EXISTS everything;
            CREATE TABLE t (id int PRIMARY KEY, v int, k int, u int UNIQUE, w int DEFAULT 0,
                            name varchar(10));
            CREATE INDEX t_k ON t (k, id);
            CREATE TABLE c (id int PRIMARY KEY, p int REFERENCES t ON DELETE CASCADE);
            CREATE TABLE log (id int, v int);
            CREATE SEQUENCE s;""" + ROUTINES,
        fill="""
            DELETE FROM c; DELETE FROM t; DELETE FROM log;
            INSERT INTO t (id, v, k, u) VALUES (1, 10, 1, 1), (2, 20, 2, 2), (3, 30, 1, 3);
            INSERT INTO c VALUES (1, 1); INSERT INTO log VALUES (1, 10)""",
        contents=("SELECT * FROM t", "SELECT * FROM c", "SELECT * FROM log"),
        tables=("t", "c", "log")),
    "partitions": Topic(
        create="""
            CREATE TABLE p (id int PRIMARY KEY, v int) PARTITION BY RANGE (id);
            CREATE TABLE p1 PARTITION OF p FOR VALUES FROM (0) TO (3);
            CREATE TABLE p2 PARTITION OF p FOR VALUES FROM (3) TO (9);
            CREATE TABLE spare (id int PRIMARY KEY, v int)""",
        fill="""
            DELETE FROM p; DELETE FROM spare;
            INSERT INTO p VALUES (1, 10), (2, 20), (3, 30); INSERT INTO spare VALUES (4, 44)""",
        contents=("SELECT * FROM p", "SELECT * FROM p2", "SELECT * FROM spare"),
        tables=("p1", "p2", "spare")),
}


def read(sql: str, topic: str = "rows") -> Kind:
    return Kind(Role.READ, (sql,), topic)


def write(*statements: str, topic: str = "rows") -> Kind:
    return Kind(Role.WRITE, statements, topic)


def without_waiting(sql: str) -> Kind:
    return Kind(Role.WRITE, (sql,), is_serializable=False)


def change(*statements: str, undo: str | None = None, topic: str = "rows") -> Kind:
    return Kind(Role.CHANGE, statements, topic, undo)


def online(*statements: str, undo: str | None = None, probe: str = "") -> Kind:
    return Kind(Role.ONLINE, statements, undo=undo, probe=probe)


INSERT = "INSERT INTO t (id, v, k) VALUES ({a}, {n}, {g})"
MERGE = "MERGE INTO t USING (VALUES ({a}, {n})) AS s (id, n) ON t.id = s.id "
ROW = "SELECT id, v FROM t WHERE id = {a} "
DROP_X = "ALTER TABLE t DROP COLUMN IF EXISTS x"

KINDS = {
    "select": read(ROW.strip()),
    "select_index": read("SELECT id, v FROM t WHERE k = {g}"),
    "select_join": read("SELECT t.id, v, u, c.id FROM t LEFT JOIN c ON p = t.id"),
    "stable_function": read("SELECT total()"),

    "insert": write(INSERT),
    "insert_unique": write("INSERT INTO t (id, v, k, u) VALUES (1{s}, {n}, {g}, {a})"),
    "insert_select": write("INSERT INTO t (id, v, k) SELECT 2{s}, sum(v), 2 FROM t WHERE k = {g}"),
    "copy": write("COPY t (id, v, k) FROM STDIN (FORMAT csv) -- {a},{n},{g}"),
    "do_nothing": write(INSERT + " ON CONFLICT DO NOTHING"),
    "upsert": write(INSERT + " ON CONFLICT (id) DO UPDATE SET v = t.v + excluded.v RETURNING v"),
    "upsert_where": write(INSERT + " ON CONFLICT (id) DO UPDATE SET v = t.v + 1 WHERE t.v < {n}"),
    "upsert_unique": write("INSERT INTO t (id, v, k, u) VALUES (3{s}, {n}, {g}, {a}) "
                           "ON CONFLICT (u) DO UPDATE SET v = t.v + 2 RETURNING id, v"),
    "update": write("UPDATE t SET v = v + {n} WHERE id = {a} RETURNING v"),
    "update_if": write("UPDATE t SET v = v * 2 WHERE id = {a} AND v < {n}"),
    "update_range": write("UPDATE t SET v = v + 3 WHERE id >= {a} RETURNING id, v"),
    "update_index": write("UPDATE t SET k = 3 - k WHERE k = {g} RETURNING id, v"),
    "update_key": write("UPDATE t SET id = {b} WHERE id = {a}"),
    "update_unique": write("UPDATE t SET u = {b} WHERE id = {a}"),
    "update_from": write("UPDATE t SET v = t.v + o.v FROM t o WHERE t.id = {a} AND o.id = {b}"),
    "update_subquery": write("UPDATE t SET v = v + (SELECT max(v) FROM t) WHERE id = {a}"),
    "delete": write("DELETE FROM t WHERE id = {a} RETURNING v"),
    "delete_if": write("DELETE FROM t WHERE k = {g} AND v < {n} RETURNING id"),
    "delete_in": write("DELETE FROM t WHERE id IN (SELECT id FROM t WHERE id = {a} AND v < {n})"),
    "delete_ctid": write(
        "DELETE FROM t WHERE ctid IN (SELECT ctid FROM t WHERE id = {a} AND v < {n})"),
    "reinsert": write("DELETE FROM t WHERE id = {a}", INSERT),
    "writing_cte": write("WITH gone AS (DELETE FROM t WHERE id = {a} RETURNING id, v) "
                         "INSERT INTO log SELECT * FROM gone"),
    "merge": write(MERGE + "WHEN MATCHED THEN UPDATE SET v = v + n "
                   "WHEN NOT MATCHED THEN INSERT (id, v, k) VALUES (s.id, n, 1)"),
    "merge_delete": write(MERGE + "WHEN MATCHED AND v > 25 THEN DELETE "
                          "WHEN MATCHED AND v > 15 THEN UPDATE SET v = v + n"),
    "insert_many": write("INSERT INTO t (id, v, k) VALUES (4, {n}, 1), (5, {n}, 2)"),
    "upsert_many": write("INSERT INTO t (id, v, k) VALUES (2, {n}, 1), (4, {n}, 2) "
                         "ON CONFLICT (id) DO UPDATE SET v = t.v + 1 RETURNING id, v"),
    "update_keyless": write("UPDATE log SET v = v + {n} WHERE id = 1 RETURNING v"),
    "delete_keyless": write("DELETE FROM log WHERE id = 1 AND v < {n} RETURNING v"),
    "insert_child": write("INSERT INTO c VALUES ({b}, {a})"),
    "update_child": write("UPDATE c SET p = {a} WHERE id = 1"),
    "delete_child": write("DELETE FROM c WHERE id = {a} RETURNING p"),

    "for_update": write(ROW + "FOR UPDATE"),
    "for_no_key_update": write(ROW + "FOR NO KEY UPDATE"),
    "for_share": write(ROW + "FOR SHARE"),
    "for_key_share": write(ROW + "FOR KEY SHARE"),
    "for_update_limit": write("SELECT id, v FROM t WHERE k = {g} ORDER BY id LIMIT 1 FOR UPDATE"),
    "nowait": without_waiting(ROW + "FOR UPDATE NOWAIT"),
    "skip_locked": without_waiting("SELECT id FROM t ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED"),
    "lock_share": write("LOCK TABLE t IN SHARE MODE", "SELECT sum(v) FROM t"),
    "lock_table": write("LOCK TABLE t", "SELECT sum(v) FROM t"),
    "advisory_lock": write("SELECT pg_advisory_xact_lock({g})"),

    "sql_function": write("SELECT sql_add({a}, {n})"),
    "plpgsql_function": write("SELECT pl_add({a}, {n})"),
    "plpgsql_exception": write("SELECT pl_upsert({a}, {n})"),
    "plpgsql_loop": write("SELECT pl_loop({g})"),
    "procedure": write("CALL transfer({a}, {b}, {n})"),
    "do_block": write("DO $$ BEGIN UPDATE t SET v = v + 1 WHERE id = {a}; "
                      "INSERT INTO log SELECT {s}, sum(v) FROM t; END $$"),

    "truncate": change("TRUNCATE t, c", undo=""),
    "copy_drop_rename": change("LOCK TABLE t, c", "CREATE TABLE fresh (LIKE t INCLUDING ALL)",
                               "INSERT INTO fresh SELECT * FROM t", "DROP TABLE t CASCADE",
                               "ALTER TABLE fresh RENAME TO t"),
    "rename_swap": change("ALTER TABLE t RENAME TO old{s}",
                          "CREATE TABLE t (LIKE old{s} INCLUDING ALL)",
                          "INSERT INTO t SELECT * FROM old{s}"),
    "drop_table": change("DROP TABLE log"),
    "drop_column": change("ALTER TABLE t DROP COLUMN name",
                          undo="ALTER TABLE t ADD COLUMN IF NOT EXISTS name varchar(10)"),
    "drop_index": change("DROP INDEX t_k", undo="CREATE INDEX IF NOT EXISTS t_k ON t (k, id)"),
    "rewrite": change("ALTER TABLE t ALTER v TYPE int USING v + 100", undo=""),
    "add_volatile_column": change(
        "ALTER TABLE t ADD COLUMN x int DEFAULT 1 + floor(random())", undo=DROP_X),
    "drop_foreign_key": change("LOCK TABLE t, c", "ALTER TABLE c DROP CONSTRAINT c_p_fkey"),
    "trigger_backfill": change(
        "CREATE TRIGGER audit AFTER INSERT OR UPDATE OR DELETE ON t "
        "FOR EACH ROW EXECUTE FUNCTION audit()", "INSERT INTO log SELECT id, v FROM t",
        undo="DROP TRIGGER IF EXISTS audit ON t"),
    "before_trigger": change(
        "CREATE TRIGGER stamp BEFORE INSERT OR UPDATE ON t FOR EACH ROW EXECUTE FUNCTION stamp()",
        undo="DROP TRIGGER IF EXISTS stamp ON t"),

    "add_column": online("ALTER TABLE t ADD COLUMN x int DEFAULT 5", undo=DROP_X, probe="star"),
    "add_column_backfill": online("ALTER TABLE t ADD COLUMN x int", "UPDATE t SET x = v",
                                  undo=DROP_X),
    "rename_column": online("ALTER TABLE t RENAME w TO w2", probe="set_w"),
    "widen_integer": online("ALTER TABLE t ALTER v TYPE bigint"),
    "widen_varchar": online("ALTER TABLE t ALTER name TYPE varchar(20)", probe="set_name"),
    "set_default": online("ALTER TABLE t ALTER k SET DEFAULT 2", probe="default_k",
                          undo="ALTER TABLE t ALTER k DROP DEFAULT"),
    "set_not_null": online("ALTER TABLE t ALTER w SET NOT NULL", probe="clear_w",
                           undo="ALTER TABLE t ALTER w DROP NOT NULL"),
    "add_check": online("ALTER TABLE t ADD CONSTRAINT rule CHECK (w <> 7)", probe="set_w",
                        undo="ALTER TABLE t DROP CONSTRAINT IF EXISTS rule"),
    "add_foreign_key": online("ALTER TABLE log ADD CONSTRAINT rule FOREIGN KEY (id) REFERENCES t",
                              undo="ALTER TABLE log DROP CONSTRAINT IF EXISTS rule"),
    "drop_child": online("DROP TABLE c"),  # PostgreSQL also locks the table that it refers to
    "create_index": online("CREATE INDEX t_v ON t (v)", undo="DROP INDEX IF EXISTS t_v"),
    "create_unique_index": online("CREATE UNIQUE INDEX t_w ON t (w) WHERE w > 0", probe="twins",
                                  undo="DROP INDEX IF EXISTS t_w"),
    "create_view": online("CREATE VIEW low AS SELECT id FROM t", undo="DROP VIEW IF EXISTS low"),
    "reindex": online("REINDEX TABLE t", undo=""),
    "publication": online("CREATE PUBLICATION everything FOR TABLE t",
                          undo="DROP PUBLICATION IF EXISTS everything"),
    "grant": online("GRANT SELECT ON t TO PUBLIC", undo="REVOKE ALL ON t FROM PUBLIC"),
    "replace_function": online(
        "CREATE OR REPLACE FUNCTION bonus() RETURNS int LANGUAGE sql AS 'SELECT 2'", probe="bonus",
        undo="CREATE OR REPLACE FUNCTION bonus() RETURNS int LANGUAGE sql AS 'SELECT 1'"),
    "restart_sequence": online("ALTER SEQUENCE s RESTART 1000000", probe="nextval",
                               undo="ALTER SEQUENCE s RESTART 1"),

    "partition_select": read("SELECT id, v FROM p", "partitions"),
    "partition_insert": write("INSERT INTO p VALUES ({a}, {n})", topic="partitions"),
    "partition_upsert": write("INSERT INTO p VALUES ({a}, {n}) "
                              "ON CONFLICT (id) DO UPDATE SET v = p.v + 1", topic="partitions"),
    "partition_update": write("UPDATE p SET v = v + {n} WHERE id = {a}", topic="partitions"),
    "partition_direct": write("UPDATE p2 SET v = v + {n}", topic="partitions"),
    "partition_move": write("UPDATE p SET id = {b} WHERE id = {a}", topic="partitions"),
    "partition_for_update": write("SELECT v FROM p WHERE id = {a} FOR UPDATE", topic="partitions"),
    "partition_delete": write("DELETE FROM p WHERE id = {a} RETURNING v", topic="partitions"),
    "partition_truncate": change("TRUNCATE p2", undo="", topic="partitions"),
    "partition_detach": change("ALTER TABLE p DETACH PARTITION p2", topic="partitions"),
    "partition_swap": change("ALTER TABLE p DETACH PARTITION p2",
                             "ALTER TABLE p ATTACH PARTITION spare FOR VALUES FROM (3) TO (9)",
                             topic="partitions"),
}

# A schedule has at most one probe. With two, a transaction could see an online change arrive
# between them, which no run on PostgreSQL can show.
PROBES = {
    "star": read("SELECT * FROM t WHERE id = {a}"),
    "set_w": write("UPDATE t SET w = 7 WHERE id = {a}"),
    "clear_w": write("UPDATE t SET w = NULL WHERE id = {a}"),
    "twins": write("INSERT INTO t (id, v, k, w) VALUES (41, 1, 1, 7), (42, 1, 1, 7)"),
    "set_name": write("UPDATE t SET name = 'more than ' || v WHERE id = {a}"),
    "default_k": write("UPDATE t SET k = DEFAULT WHERE id = {a} RETURNING k"),
    "bonus": write("UPDATE t SET v = v + bonus() WHERE id = {a}"),
    "nextval": without_waiting("SELECT nextval('s') >= 1000000"),
}

# The steps that begin and end transactions and savepoints.
CONTROLS = {"block": write(), "savepoint": write()}

ALL = KINDS | PROBES | CONTROLS
