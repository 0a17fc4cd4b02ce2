"""references.py POSTGRES_PORT MERIDIAN_PORT [PLACE...]

Crosses every place that stores an expression with every way to name an object. Each pair gets a
schema on both servers. The servers must then agree on pg_depend, on whether DROP refuses, and on
what CASCADE leaves. In between, Meridian's database must survive pg_dump and RESTORE DATABASE.
"""
import re
import subprocess
import sys
from contextlib import closing
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[2] / "harness"))
from pg_client import Connection

PAIRS_MIN = 450
PLACES_PER_DATABASE = 4  # a schema change takes longer in a larger catalog

# A place holds {value} of type {type}, or {test}, a condition on that value. Its objects have names
# that sort before those of the targets, so pg_dump would create them first without a dependency.
TABLE = "CREATE TABLE a (k int, j int)"
PLACES = {
    "default": "CREATE TABLE a (k int, c {type} DEFAULT {value})",
    "nested default": "CREATE TABLE a (k int, c bool DEFAULT ({test}))",
    "generated": "CREATE TABLE a (k int, c bool GENERATED ALWAYS AS (k > 0 OR {test}) STORED)",
    "check": "CREATE TABLE a (k int, CONSTRAINT c CHECK (k > 0 OR {test}))",
    "index": TABLE + "; CREATE INDEX c ON a ((k > 0 OR {test}))",
    "predicate": TABLE + "; CREATE INDEX c ON a (j) WHERE k > 0 OR {test}",
    "partition key": TABLE + " PARTITION BY LIST ((k > 0 AND ({test}) = (j > 0)))",
    "policy": TABLE + "; CREATE POLICY c ON a USING (k > 0 OR {test})",
    "policy check": TABLE + "; CREATE POLICY c ON a WITH CHECK ({test})",
    "trigger": TABLE + "; CREATE TRIGGER c BEFORE INSERT ON a FOR EACH ROW"
                       " WHEN (new.k > 0 OR {test}) EXECUTE FUNCTION public.pass()",
    "view": "CREATE VIEW a AS SELECT {test} AS c",
    "view subquery": TABLE + "; CREATE VIEW b AS WITH w AS (SELECT k FROM a WHERE {test})"
                             " SELECT (SELECT max(k) FROM w) AS c",
    "view default": TABLE + "; CREATE VIEW b AS SELECT k FROM a;"
                            " ALTER VIEW b ALTER k SET DEFAULT ({test})::int",
    "materialized view": "CREATE MATERIALIZED VIEW a AS SELECT {test} AS c WITH NO DATA",
    "domain default": "CREATE DOMAIN a AS bool DEFAULT ({test}); CREATE TABLE b (k int, c a)",
    "domain check": "CREATE DOMAIN a AS int CONSTRAINT c CHECK (VALUE > 0 OR {test})",
    "argument": "CREATE FUNCTION a(c {type} DEFAULT {value}) RETURNS int"
                " LANGUAGE sql AS 'SELECT 1'",
    "return": "CREATE FUNCTION a(k int) RETURNS bool LANGUAGE sql RETURN k > 0 OR {test}",
    "atomic": "CREATE FUNCTION a() RETURNS bool LANGUAGE sql"
              " BEGIN ATOMIC SELECT {test} FROM generate_series(1, 2); END",
}

# A target has the statements that create it, and the one that drops it.
SEQUENCE = "CREATE SEQUENCE z", "DROP SEQUENCE z"
RELATION = "CREATE TABLE z (n int, m int)", "DROP TABLE z"
ENUM = "CREATE TYPE z AS ENUM ('x', 'y')", "DROP TYPE z"
COMPOSITE = "CREATE TYPE z AS (n int, m int)", "DROP TYPE z"
FUNCTION = ("CREATE FUNCTION z(n int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1'",
            "DROP FUNCTION z")
# A way to name it has the target, a type and a value.
WAYS = {
    "call": (FUNCTION, "int", "z(1)"),
    "call in an operator": (FUNCTION, "int", "1 + z(n => 1)"),
    "call as a field": ((COMPOSITE[0] + "; CREATE FUNCTION y(z) RETURNS int IMMUTABLE"
                         " LANGUAGE sql AS 'SELECT 1'", "DROP FUNCTION y"),
                        "int", "(ROW(1, 2)::z).y"),
    "domain": (("CREATE DOMAIN z AS int CHECK (VALUE > 0)", "DROP DOMAIN z"), "int", "1::z"),
    "enum": (ENUM, "z", "'x'::z"),
    "enum array": (ENUM, "z[]", "'{x,y}'::z[]"),
    "composite": (COMPOSITE, "z", "ROW(1, 2)::z"),
    "row type": (RELATION, "z", "ROW(1, 2)::z"),
    "nextval": (SEQUENCE, "bigint", "nextval('z')"),
    "nextval regclass": (SEQUENCE, "bigint", "nextval('z'::regclass)"),
    "nextval text": (SEQUENCE, "bigint", "nextval('{schema}.z'::text)"),
    "currval": (SEQUENCE, "bigint", "currval('z')"),
    "setval": (SEQUENCE, "bigint", "setval('z'::regclass, 5)"),
    "serial": (("CREATE TABLE z (k int, n serial)", "ALTER TABLE z DROP COLUMN n"),
               "bigint", "currval('z_n_seq')"),
    "regclass": (RELATION, "regclass", "'z'::regclass"),
    "regclass view": (("CREATE VIEW z AS SELECT 1 AS n", "DROP VIEW z"),
                      "regclass", "'z'::regclass"),
    "regclass sequence": (SEQUENCE, "regclass", "'z'::regclass"),
    "regclass composite": (COMPOSITE, "regclass", "'z'::regclass"),
    "regclass index": ((RELATION[0] + "; CREATE INDEX y ON z (n)", "DROP INDEX y"),
                       "regclass", "'y'::regclass"),
    "regclass key": (("CREATE TABLE z (n int CONSTRAINT y UNIQUE)",
                      "ALTER TABLE z DROP CONSTRAINT y"), "regclass", "'y'::regclass"),
    "regtype": (ENUM, "regtype", "'z'::regtype"),
    "regtype of an array": (ENUM, "regtype", "'z[]'::regtype"),
    "regtype of a row": (RELATION, "regtype", "'z'::regtype"),
    "regproc": (FUNCTION, "regproc", "'z'::regproc"),
    "regprocedure": (FUNCTION, "regprocedure", "'z(int)'::regprocedure"),
    "regnamespace": (("CREATE SCHEMA z{schema}", "DROP SCHEMA z{schema}"),
                     "regnamespace", "'z{schema}'::regnamespace"),
    "ARRAY of regclass": (RELATION, "regclass[]", "ARRAY['z'::regclass]"),
    "array literal": (RELATION, "regclass[]", "'{z}'::regclass[]"),
    "mere text": (SEQUENCE, "text", "'nextval(''z'')'::text"),
}
# Meridian refuses these with 0A000: an index is computed where no names can be looked up.
UNSUPPORTED = {(place, way) for place in ("index", "predicate")
               for way in ("regclass index", "regclass key")}
# pg_dump cannot order these, even for PostgreSQL: it creates indexes after the data, and does not
# know that the relation of a composite type comes with the type. RESTORE DATABASE can.
UNDUMPABLE = {(place, way) for way in ("regclass index", "regclass key")
              for place in ("default", "nested default", "generated", "partition key",
                            "view default", "domain default")}
UNDUMPABLE |= {(place, "regclass composite") for place in ("domain default", "domain check")}

# For each table of pg_catalog: oid, schema and a name that is the same on both servers.
IN_RELATION = "JOIN pg_class r ON r.oid ="
CATALOGS = {
    "pg_namespace": "oid, oid, '' FROM pg_namespace",
    "pg_class": "oid, relnamespace, relname FROM pg_class",
    "pg_type": "oid, typnamespace, typname FROM pg_type",
    "pg_proc": "oid, pronamespace, proname FROM pg_proc WHERE oid >= 16384",
    "pg_constraint": "oid, connamespace, conname FROM pg_constraint",
    "pg_attrdef": f"x.oid, relnamespace, relname FROM pg_attrdef x {IN_RELATION} adrelid",
    "pg_rewrite": f"x.oid, relnamespace, relname FROM pg_rewrite x {IN_RELATION} ev_class",
    "pg_trigger": f"x.oid, relnamespace, tgname FROM pg_trigger x {IN_RELATION} tgrelid",
    "pg_policy": f"x.oid, relnamespace, polname FROM pg_policy x {IN_RELATION} polrelid",
}


def rows(connection, query):
    return [tuple(row.split("|")) for row in connection.run(query)]


def describe(connection):
    """Returns for each pair's schema the set of its objects, columns and rows of pg_depend."""
    schemas = {oid: name for oid, name in rows(connection, "SELECT oid, nspname FROM pg_namespace")
               if re.fullmatch(r"z?p\d+", name)}
    names, facts = {}, {name.lstrip("z"): set() for name in schemas.values()}
    for catalog, query in CATALOGS.items():
        for oid, schema, name in rows(connection, "SELECT " + query):
            if schema in schemas:
                names[catalog, oid, "0"] = schemas[schema], f"{catalog} {name or schemas[schema]}"
    for oid, number, name in rows(connection, "SELECT attrelid, attnum, attname FROM pg_attribute"
                                              " WHERE attnum > 0 AND NOT attisdropped"):
        if relation := names.get(("pg_class", oid, "0")):
            names["pg_class", oid, number] = relation[0], f"{relation[1]}.{name}"
    for schema, name in names.values():
        facts[schema.lstrip("z")].add(name)
    for row in rows(connection, "SELECT classid::regclass, objid, objsubid, refclassid::regclass,"
                                " refobjid, refobjsubid, deptype FROM pg_depend"):
        if row[:3] in names and row[3:6] in names:
            schema, name = names[row[:3]]
            facts[schema.lstrip("z")].add(f"{name} -{row[6]}-> {names[row[3:6]][1]}")
    return facts


class Test:
    def __init__(self, postgres_port, port):
        self.port, self.pairs, self.problems = port, {}, []
        self.admins = [Connection(each, "postgres") for each in (postgres_port, port)]
        for admin in self.admins:
            admin.run("DROP DATABASE IF EXISTS source")
            admin.run("CREATE DATABASE source")
        self.servers = [Connection(each, "source") for each in (postgres_port, port)]

    def run_both(self, schema, sql):
        """Returns the answers of PostgreSQL and Meridian."""
        for server in self.servers:
            server.queue(f"SET search_path = {schema}; {sql}".replace("{schema}", schema))
            server.flush()
        return [server.receive() for server in self.servers]

    def complain(self, schema, text):
        self.problems.append(f"{' with '.join(self.pairs[schema])}: {text}")

    def create(self, places):
        self.run_both("public", "CREATE FUNCTION pass() RETURNS trigger LANGUAGE plpgsql"
                                " AS 'BEGIN RETURN NEW; END'")
        for i, (place, way) in enumerate((p, w) for p in places for w in WAYS):
            (setup, _), kind, value = WAYS[way]
            user = PLACES[place].format(type=kind, value=value, test=f"({value}) IS NULL")
            theirs, ours = self.run_both(f"p{i}", f"CREATE SCHEMA p{i}; {setup}; {user}")
            self.pairs[f"p{i}"] = place, way
            if ours.state != ("0A000" if (place, way) in UNSUPPORTED else theirs.state):
                self.complain(f"p{i}", f"PostgreSQL: {theirs.error}; Meridian: {ours.error}")
            if theirs.state or ours.state:
                del self.pairs[f"p{i}"]

    def compare(self, when, theirs, ours, skipped=()):
        for schema in self.pairs:
            if schema not in skipped and theirs[schema] != ours[schema]:
                missing, extra = theirs[schema] - ours[schema], ours[schema] - theirs[schema]
                self.complain(schema, f"{when}: missing {sorted(missing)}, extra {sorted(extra)}")

    def compare_servers(self, when, with_arrays):
        theirs, ours = map(describe, self.servers)
        # PostgreSQL has no row for an item of an array literal, so its dumps may not load.
        for schema, (_, way) in self.pairs.items():
            if way == "array literal" and with_arrays:
                extra = {fact for fact in ours[schema] if fact.endswith("-n-> pg_class z")}
                if len(extra - theirs[schema]) != 1:
                    self.complain(schema, f"{when}: one row must order the dump, not {extra}")
                theirs[schema] |= extra
        self.compare(when, theirs, ours)

    def client(self, program, *arguments, script=None):
        done = subprocess.run([program, "-h", "127.0.0.1", "-p", str(self.port), "-U", "postgres",
                               *arguments], input=script, text=True, capture_output=True)
        if done.returncode != 0 or "ERROR" in done.stderr:
            self.problems.append(f"{program}: {done.stderr[:2000]}")
        return done.stdout

    def copy(self):
        source = describe(self.servers[1])
        left_out = [schema for schema, pair in self.pairs.items() if pair in UNDUMPABLE]
        dump = self.client("pg_dump", *(f"-N{schema}" for schema in left_out), "source")
        admin = self.admins[1]
        admin.run("CREATE DATABASE loaded")
        self.client("psql", "-Xq", "loaded", script=dump)
        admin.run("BACKUP TO main")
        admin.run("RESTORE DATABASE source FROM main AS restored WITH (live)")
        for database, skipped in ("loaded", left_out), ("restored", ()):
            with closing(Connection(self.port, database)) as copy:
                self.compare(database, source, describe(copy), skipped)
            admin.run(f"DROP DATABASE {database}")

    def drop(self):
        n_refused = 0
        for schema, (_, way) in self.pairs.items():
            statement = WAYS[way][0][1]
            theirs, ours = self.run_both(schema, statement)
            if theirs.state == ours.state == "2BP01":
                n_refused += 1
                theirs, ours = self.run_both(schema, statement + " CASCADE")
            if theirs.state or ours.state:
                self.complain(schema, f"{statement}: PostgreSQL: {theirs.error or 'done'};"
                                      f" Meridian: {ours.error or 'done'}")
        return n_refused


def main():
    places = sys.argv[3:] or list(PLACES)
    n_pairs, n_refused, problems = 0, 0, []
    for first in range(0, len(places), PLACES_PER_DATABASE):
        test = Test(int(sys.argv[1]), int(sys.argv[2]))
        test.create(places[first:first + PLACES_PER_DATABASE])
        test.compare_servers("after CREATE", with_arrays=True)
        test.copy()
        n_refused += test.drop()
        test.compare_servers("after DROP", with_arrays=False)
        n_pairs += len(test.pairs)
        problems += test.problems
        for connection in test.servers + test.admins:
            connection.close()
    if n_refused < PAIRS_MIN:
        problems.append(f"fewer than {PAIRS_MIN} pairs were judged")
    print(*problems, f"{n_pairs} pairs, {n_refused} refused drops, {len(problems)} problems",
          sep="\n")
    return bool(problems)


if __name__ == "__main__":
    sys.exit(main())
