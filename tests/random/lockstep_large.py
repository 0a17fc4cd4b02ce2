#!/usr/bin/env python3
"""Compares Meridian with PostgreSQL 15 on schemas and data that exceed the code's size thresholds.

Each seed picks a table shape (width, rows, kind of names, size of ids) and a random script of
queries, writes, stored queries and schema changes. Both servers run it; the first answers that
differ are shown, and so is anything that CHECK TABLE finds. Exits with 1 if there is any.
"""
import argparse
import random
import re
import subprocess
import sys

# Each size is just above the threshold beside it. Add a line when the code gets a new threshold.
WIDTHS = {
    17: "LOOKUP_COLUMNS_MAX, ONE_BY_ONE_MAX",
    24: "IDENT_MAX, for a list of column ids",
    33: "CATALOG_KEY_PARTS_MAX; field tags of two bytes",
    65: "sets of columns in one word, SET_KEYS_MAX",
    130: "PARTIAL_ITEMS_MAX",
    260: "PUSH_COLUMNS_MAX",
    1500: "EXPR_WIRE_BYTES_MAX, TXN_FILTER_MAX; near CATALOG_COLUMNS_MAX",
}
ROWS = {
    130: "TXN_GETS_MAX",
    210: "CHUNK_ROWS",
    600: "REQUEST_SLICE_ROWS, FEW_GROUPS, CHANGED_MIN",
    1100: "FOREIGN_ROWS",
    2100: "MERGE_ROWS_MIN",
    5100: "SLICE_ROWS of a validation",
    10100: "REQUEST_SIFT_ROWS, IN_ROWS_MAX, LOCKED_ROWS",
    20100: "ROWS_NOW",
    30100: "SAMPLE_ROWS",
}
LISTS = {
    17: "SIDES_MAX",
    33: "LIST_LOOKED_AT",
    65: "IN_PRODUCT_MAX for two lists; EXPR_WIRE_DEPTH_MAX",
    101: "SIDE_CONDS_MAX",
    260: "FEW_MAX, REQUEST_SPANS_MAX",
    4100: "IN_PRODUCT_MAX",
}
VALUE_BYTES = {
    1100: "STATS_VALUE_MAX",
    70000: "PARTIAL_ROW_BYTES_MAX, TOP_WASTE",
    300000: "REQUEST_SLICE_BYTES, PROPOSED_BYTES",
    1100000: "FOLD_BYTES_MAX; five of them exceed the memory for a transaction's writes",
}
CELLS_MAX = 250000  # columns times rows
TRIES = 3  # a tablet that splits under load aborts open transactions
NAME_STYLES = ["short", "long", "too long", "multibyte", "quotes"]


class Script:
    """The statements of one seed."""

    def __init__(self, seed):
        self.r = r = random.Random(seed)
        self.rows = r.choice(list(ROWS))
        self.width = r.choice([8] + [w for w in WIDTHS if w * self.rows <= CELLS_MAX] * 2)
        self.style = r.choice(NAME_STYLES)
        self.temp = "TEMP " if r.random() < 0.25 else ""  # their ids have nine digits
        self.n_names = 0
        self.t, self.id, self.text = self.name("t"), self.name("id"), self.name("s")
        self.columns = [self.name("c") for _ in range(self.width)]
        self.statements = []

    def name(self, stem):
        self.n_names += 1
        name = f"{stem}{self.n_names}"
        return {"short": name,
                "long": name.rjust(63, "x"),
                "too long": name.ljust(70, "_"),
                "multibyte": '"' + name.ljust(40, "é") + '"',
                "quotes": '"' + f'{name} "".,:\'A'.ljust(62, "y") + '"'}[self.style]

    def add(self, *statements):
        self.statements += statements

    def column(self):
        return self.r.choice(self.columns[-3:] if self.r.random() < 0.3 else self.columns)

    def some(self, most=None):
        most = min(most or len(self.columns), len(self.columns))
        chosen = self.r.sample(self.columns, self.r.choice([most, self.r.randint(1, most)]))
        return chosen if self.r.random() < 0.5 else [c for c in self.columns if c in set(chosen)]

    def values(self, most=4100):
        n = self.r.choice([n for n in LISTS if n <= most])
        return [str(self.r.randrange(self.rows)) for _ in range(n)]

    def condition(self):
        r, c, d = self.r, self.column(), self.column()
        return r.choice([
            lambda: f"{c} = {r.randrange(7)}",
            lambda: f"{c} < {r.randrange(self.rows)}",
            lambda: f"{self.id} % 3 <> 1",
            lambda: f"{r.choice([c, self.id])} IN ({', '.join(self.values())})",
            lambda: f"{c} NOT IN ({', '.join(self.values(260))})",
            lambda: f"{self.id} = ANY ('{{{','.join(self.values())}}}')",
            lambda: f"{self.id} IN ({', '.join(self.values(101))}) "
                    f"AND {c} IN ({', '.join(self.values(101))})",
            lambda: " OR ".join(f"({r.choice([c, self.id])} = {v} AND {d} >= 0)"
                                for v in self.values(260)),
            lambda: " AND ".join(f"{x} IS DISTINCT FROM {r.randrange(900)}" for x in self.some()),
            lambda: f"({', '.join([self.id] + self.some(40))}) IS NOT NULL",
            lambda: f"{c} IN (SELECT {d} FROM {self.t} WHERE {self.id} % 2 = 0)",
        ])()

    def digest(self, query):
        self.add("SELECT count(*), md5(string_agg(h, '' ORDER BY h)) "
                 f"FROM (SELECT md5(q::text) AS h FROM ({query}) q) d")

    def row_values(self, g):
        moduli = [7, 100, 701, 32000]
        return ", ".join(f"nullif(({g} * {i % 13 + 1} + {i}) % {moduli[i % 4]}, 5)"
                         for i in range(len(self.columns)))

    def create(self):
        r = self.r
        kind = "smallint" if self.width > 1000 else "int"
        key = r.choice(["PRIMARY KEY", "PRIMARY KEY", "UNIQUE"])
        gaps = [f"gap{i} int" for i in range(r.choice([0, 0, 90]) if self.width < 1000 else 0)]
        defs = gaps + [f"{c} {kind}" for c in self.columns]
        self.add(f"CREATE {self.temp}TABLE {self.t} ({self.id} int {key}, {self.text} text, "
                 f"{', '.join(defs)})")
        if gaps:
            self.add(f"ALTER TABLE {self.t} " + ", ".join(f"DROP {g.split()[0]}" for g in gaps))
        for _ in range(r.choice([0, 2, 50] if self.rows < 300 else [0, 2])):
            self.index()
        self.add(f"INSERT INTO {self.t} SELECT g, 'v' || g % 50, {self.row_values('g')} "
                 f"FROM generate_series(1, {self.rows}) g")
        if r.random() < 0.5:
            self.add(f"ANALYZE {self.t}")

    def index(self):
        c, d = self.column(), self.column()
        self.add(self.r.choice([
            f"CREATE INDEX ON {self.t} ({c})",
            f"CREATE INDEX ON {self.t} ({c} DESC) INCLUDE ({', '.join(self.some(20))})",
            f"CREATE INDEX ON {self.t} ({', '.join(self.some(32))})",
            f"CREATE INDEX ON {self.t} ((1000 / {c})) WHERE {c} <> 0",
            f"CREATE UNIQUE INDEX ON {self.t} ({d}, {self.id})"]))

    def query(self):
        t, key, c, d = self.t, self.id, self.column(), self.column()
        some, where = ", ".join(self.some()), self.condition()
        sums = ", ".join(f"{self.r.choice(['sum', 'min', 'count'])}({x})" for x in self.some())
        self.digest(self.r.choice([
            f"SELECT {some} FROM {t} WHERE {where}",
            f"SELECT DISTINCT {some} FROM {t}",
            f"SELECT {c} AS k, {sums} FROM {t} WHERE {where} GROUP BY 1",
            f"SELECT {some}, count(*) FROM {t} GROUP BY {some}",
            f"SELECT {some} FROM {t} ORDER BY {some}, {key} LIMIT {self.rows // 2} OFFSET 129",
            f"SELECT * FROM {t} WHERE {where} ORDER BY {c} DESC, {key} LIMIT 140",
            f"SELECT b.* FROM (SELECT {c} AS k FROM {t}) a LEFT JOIN {t} b ON b.{key} = a.k",
            f"SELECT a.{d} FROM {t} a FULL JOIN {t} b ON b.{key} = a.{key} + 7",
            f"SELECT {key} FROM {t} JOIN (SELECT {key}, {some} FROM {t}) b USING ({key}, {some})",
            f"SELECT {some} FROM {t} EXCEPT ALL SELECT {some} FROM {t} WHERE {where}",
            f"SELECT {key}, sum({d}) OVER (PARTITION BY {c} ORDER BY {key}) FROM {t}",
            f"SELECT to_jsonb(x) FROM {t} x WHERE {key} < 40",
            f"SELECT {key} FROM {t} WHERE {where} FOR UPDATE"]))

    def write(self):
        t, key, where = self.t, self.id, self.condition()
        sets = ", ".join(f"{c} = {self.column()}" for c in self.some())
        fresh = (f"SELECT g, 'w', {self.row_values('(g + 1)')} "
                 f"FROM generate_series({self.rows // 2}, {self.rows + 140}) g")
        statement = self.r.choice([
            f"UPDATE {t} SET {sets} WHERE {where}",
            f"UPDATE {t} SET {key} = -{key} WHERE {key} > 0 AND ({where})",
            f"DELETE FROM {t} WHERE {key} % 5 = 0 AND ({where})",
            f"INSERT INTO {t} {fresh} ON CONFLICT DO NOTHING",
            f"INSERT INTO {t} {fresh} ON CONFLICT ({key}) DO UPDATE SET "
            + ", ".join(f"{c} = excluded.{c}" for c in self.some()),
            f"MERGE INTO {t} USING generate_series(1, {self.rows}, 2) g ON {key} = g "
            f"WHEN MATCHED AND g % 3 = 0 THEN DELETE WHEN MATCHED THEN UPDATE SET {sets}"])
        self.maybe_in_block(statement)
        self.digest(f"SELECT * FROM {t}")

    def long_values(self):
        size = self.r.choice(list(VALUE_BYTES))
        self.add(f"UPDATE {self.t} SET {self.text} = repeat({self.id}::text || 'z', {size // 2}) "
                 f"WHERE {self.id} BETWEEN 1 AND 6", f"ANALYZE {self.t}")
        self.digest(f"SELECT {self.column()}, max({self.text}) FROM {self.t} GROUP BY 1")
        self.digest(f"SELECT {self.text} FROM {self.t} ORDER BY 1 LIMIT 4")
        self.add(f"UPDATE {self.t} SET {self.text} = 'v' WHERE {self.id} BETWEEN 1 AND 6")

    def stored_query(self):
        r, view, outer, f = self.r, self.name("v"), self.name("v"), self.name("f")
        some = self.some()
        self.add(f"CREATE {self.temp}VIEW {view} AS SELECT {', '.join([self.id] + some)} "
                 f"FROM {self.t} WHERE {self.id} % 4 <> 0",
                 f"CREATE {self.temp}VIEW {outer} AS SELECT * FROM {view}")
        if not self.temp:
            self.add(f"CREATE FUNCTION {f}() RETURNS text RETURN (SELECT min(md5(q::text)) FROM "
                     f"(SELECT {', '.join(self.some())} FROM {self.t} WHERE {self.id} < 9) q)",
                     f"SELECT {f}()", f"DROP FUNCTION {f}")
        self.add(f"UPDATE {r.choice([view, outer])} SET {r.choice(some)} = {r.choice(some)} "
                 f"WHERE {self.id} < 50", f"ALTER TABLE {self.t} DROP {r.choice(some)}")
        self.rename()
        self.digest(f"SELECT * FROM {outer}")
        self.digest(f"SELECT * FROM {self.t}")
        self.add(f"DROP VIEW {view} CASCADE")

    def rename(self):
        i, name = self.r.randrange(len(self.columns)), self.name("r")
        self.add(f"ALTER TABLE {self.t} RENAME {self.columns[i]} TO {name}")
        self.columns[i] = name

    def children(self):
        child, parent = self.name("k"), self.name("p")
        self.add(f"CREATE {self.temp}TABLE {child} (n serial PRIMARY KEY, {parent} int)",
                 f"INSERT INTO {child} ({parent}) SELECT {self.id} FROM {self.t}",
                 f"CREATE INDEX ON {child} ({parent})")
        self.maybe_in_block(f"ALTER TABLE {child} ADD FOREIGN KEY ({parent}) REFERENCES "
                            f"{self.t} ({self.id}) ON UPDATE CASCADE ON DELETE SET NULL")
        self.write()
        self.digest(f"SELECT {parent} FROM {child}")
        self.catalog(child)
        self.add(f"DROP TABLE {child}")

    def change_schema(self):
        t, c, copy, new = self.t, self.column(), self.name("l"), self.name("n")
        choices = [
            [f"ALTER TABLE {t} ALTER {c} TYPE bigint"],
            [f"ALTER TABLE {t} ALTER {c} TYPE int USING {c} / 2"],
            [f"ALTER TABLE {t} ALTER {self.id} SET NOT NULL"],
            [f"ALTER TABLE {t} ADD CHECK ({c} < {self.r.choice([self.rows - 2, 10 ** 6])})"],
            [f"ALTER TABLE {t} ADD {new} int DEFAULT 3", f"SELECT sum({new}) FROM {t}",
             f"ALTER TABLE {t} DROP {new}"],
            [f"ALTER TABLE {t} ADD {new} serial UNIQUE", f"SELECT sum({new}) FROM {t}",
             f"ALTER TABLE {t} DROP {new}"],
            [f"CREATE {self.temp}TABLE {copy} (LIKE {t} INCLUDING ALL)",
             f"INSERT INTO {copy} SELECT * FROM {t}", f"TRUNCATE {t}",
             f"INSERT INTO {t} SELECT * FROM {copy}", f"DROP TABLE {copy}"],
            [f"REINDEX TABLE {t}"]]
        self.maybe_in_block(f"CREATE INDEX ON {t} ({self.column()})", *self.r.choice(choices))
        self.catalog(t)
        self.digest(f"SELECT * FROM {t}")

    def catalog(self, table):
        oid = "'" + table.replace("'", "''") + "'::regclass"
        self.add(f"SELECT relname, indisvalid FROM pg_index JOIN pg_class c ON c.oid = indexrelid "
                 f"WHERE indrelid = {oid} ORDER BY 1",
                 f"SELECT conname FROM pg_constraint WHERE conrelid = {oid} ORDER BY 1")

    def maybe_in_block(self, *statements):
        end = self.r.choice([None, "COMMIT", "ROLLBACK"])
        self.add(*(statements if end is None else ["BEGIN", *statements, end]))

    def generate(self, n_steps):
        self.create()
        steps = [self.query] * 6 + [self.write, self.stored_query, self.change_schema] * 2
        for _ in range(n_steps):
            self.r.choice(steps + [self.children, self.long_values])()
        return self.statements


def answers(port, statements):
    text = "SET client_min_messages = error;\n" + "".join(
        f"\\echo #{i}\n{s};\n" for i, s in enumerate(statements))
    out = subprocess.run(
        ["stdbuf", "-oL", "psql", "-XAt", "-v", "VERBOSITY=sqlstate", "-h", "127.0.0.1",
         "-p", port, "-U", "postgres", "-d", "postgres"],
        input=text, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    return re.split(r"^#\d+\n", out.stdout, flags=re.M)[1:]


def run_seed(seed, args):
    """Returns True if both servers agree."""
    script = Script(seed)
    statements = ["CREATE SCHEMA lockstep", "SET search_path = lockstep"]
    statements += script.generate(args.steps)
    if args.print:
        print(";\n".join(statements) + ";")
        return True
    drop = "DROP SCHEMA lockstep CASCADE"
    want = answers(args.postgres, statements + [drop])[:-1]
    if len(want) != len(statements) or 2 * sum(w.startswith("ERROR") for w in want) > len(want):
        sys.exit(f"seed {seed}: PostgreSQL has not answered, or mostly with errors")
    check = "" if script.temp else f"CHECK TABLE {script.t}"  # it does not see temporary tables
    for _ in range(TRIES):
        got = answers(args.meridian, statements + [check, drop])
        if "ERROR:  40001\n" not in got:
            break
        print(f"seed {seed}: serialization failure", flush=True)
    print(f"seed {seed}: {script.width} columns, {script.rows} rows, {script.style} names, "
          f"{script.temp}{len(statements)} statements, "
          f"{sum(w.startswith('ERROR') for w in want)} errors expected", flush=True)
    for i, (w, g) in enumerate(zip(want, got + ["no answer\n"] * len(want))):
        if w != g:
            print(f"statement {i + 1}: {statements[i][:600]}\n"
                  f"--- PostgreSQL:\n{w[:1500]}--- Meridian:\n{g[:1500]}")
            return False
    findings = [line for line in got[len(want)].splitlines() if line != "CHECK TABLE"]
    print("".join(f"CHECK TABLE: {line}\n" for line in findings), end="")
    return not findings


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("postgres", help="port of a PostgreSQL 15 with the C locale")
    parser.add_argument("meridian", help="port of a Meridian node")
    parser.add_argument("seeds", type=int, nargs="+")
    parser.add_argument("--steps", type=int, default=12, help="random steps for each seed")
    parser.add_argument("--print", action="store_true", help="print the scripts instead")
    args = parser.parse_args()
    sys.exit(not all([run_seed(seed, args) for seed in args.seeds]))


main()
