"""Random statements for lockstep_features.py, over a schema of lockstep_schema.py.

A statement is a template in which <kind> stands for a random value, so that it can run again with
other values. A statement that changes several rows sets unique columns only to constants: whether
it succeeds then does not depend on the order of the rows.
"""
import json
import math
import re
from dataclasses import dataclass

from lockstep_schema import TYPES

# On both sides of the points at which `--tablets 8` splits.
IDS = [*range(13), 28, 29, 30, 31, 98, 99, 100, 101, 999, 1000, 1001]
KS = [0, 1, 2, 3, 4, 5, 6, 9, 10, 30]
WORDS = ["cat", "cats", "catalog", "dog", "Dogma", "rat", "report", "the", "running"]
COLUMNS = ", ".join(TYPES)
PLACEHOLDER = re.compile(r"<(\w+)(?::(\w+))?>")

SEARCHES = [
    "@tags @> <tags>", "@tags && <tags>", "@tags <@ <tags>", "@tags = <tags>",
    "@tags @> ARRAY[<tag>]", "@meta @> <part>", "<part> <@ @meta", "@meta ? <field>",
    "@meta ?| <fields>", "@meta ?& <fields>", "@meta -> 'l' @> to_jsonb(<tag>)",
    "@words @@ <query>", "@words @@ plainto_tsquery('english', <word>)",
    "to_tsvector('simple', @name) @@ <query>", "@name LIKE <pattern>", "@name ILIKE <pattern>",
    "@name % <name>", "@name = <name>"]
COMPARISONS = [
    "@id = <id>", "@id < <id>", "@id BETWEEN <id> AND <id>", "@id = ANY (<ids>)", "@k = <k>",
    "@k >= <k>", "@k < <k>", "@k <> <k>", "@k IN (<k>, <k>)", "@k IS NULL",
    "(@k, @id) > (<k>, <id>)", "@k % 4 = <k>", "@k = (SELECT <k>)", "@k <= <k>::bigint",
    "@tenant = <tenant>", "@tenant IS NULL", "@v < <v>", "@v < 50", "@v = <v>", "@ref = <id>",
    "@tenant = current_setting('app.tenant')"]
ASSIGNMENTS = {
    "v": ["<v>", "(@v + <tag>) % 99", "DEFAULT"],
    "name": ["<name>", "left(<word> || ' ' || @name, 30)"],
    "tags": ["<tags>", "@tags[1:3] || <tag>", "array_remove(@tags, <tag>)"], "ref": ["<ref>"],
    "meta": ["<meta>", "@meta || <part>", "@meta - <field>"], "tenant": ["<tenant>"],
    "words": ["<words>", "to_tsvector('english', @name)"], "k": ["<k>"], "code": ["<code>"]}


def array(items):
    return "{" + ",".join(map(str, items)) + "}"


def document(rng, most):
    fields = {"a": rng.randrange(3), "b": rng.choice([0, 1, 1.0, "1", None, True]),
              "l": rng.sample(range(8), rng.randint(0, most)), "o": {"a": rng.randrange(2)}}
    return json.dumps(dict(rng.sample(list(fields.items()), rng.randint(most // 3, most))))


def text_query(rng):
    a, b = (rng.choice(WORDS).lower() + rng.choice(["", "", ":*"]) for _ in range(2))
    return rng.choice([a, a, f"{a} & {b}", f"{a} | {b}", f"{a} & !{b}", f"{a} <-> {b}", f"!{a}"])


# Kind: its type, how often it is NULL, and what makes a value.
VALUES = {
    "id": ("int", 0.002, lambda rng: rng.choice(IDS)),
    "ids": ("int[]", 0.02, lambda rng: array(rng.sample(IDS, rng.randint(0, 4)))),
    "k": ("int", 0.01, lambda rng: rng.choice(KS)),
    "tenant": ("text", 0.02, lambda rng: rng.choice("aaaabbbccx")),
    "ref": ("int", 0.4, lambda rng: rng.choice(IDS)),
    "code": ("int", 0.5, lambda rng: rng.randrange(120)),
    "v": ("int", 0.02, lambda rng: rng.randrange(99)),
    "word": ("text", 0.02, lambda rng: rng.choice(WORDS)),
    "name": ("text", 0.05, lambda rng: " ".join(rng.choices(WORDS, k=rng.randint(0, 3)))),
    "pattern": ("text", 0.02, lambda rng: rng.choice(["%{}%", "{}%", "%{}", "%{}_%"]).format(
        rng.choice(WORDS)[rng.randrange(2):])),
    "tag": ("int", 0.02, lambda rng: rng.randrange(8)),
    "tags": ("int[]", 0.05,
             lambda rng: array(rng.choices([*range(8)] * 4 + ["NULL"], k=rng.randint(0, 3)))),
    "meta": ("jsonb", 0.05, lambda rng: document(rng, 4)),
    "part": ("jsonb", 0.02, lambda rng: document(rng, 2)),
    "field": ("text", 0.02, lambda rng: rng.choice("abloz")),
    "fields": ("text[]", 0.02, lambda rng: array(rng.sample("abloz", rng.randint(0, 2)))),
    "words": ("tsvector", 0.05, lambda rng: " ".join(
        f"{word.lower()}:{i + 1}"
        for i, word in enumerate(rng.choices(WORDS, k=rng.randint(0, 4))))),
    "query": ("tsquery", 0.02, text_query),
}


def value(rng, kind):
    _, null_share, make = VALUES[kind]
    return None if rng.random() < null_share else str(make(rng))


@dataclass
class Template:
    text: str
    most_written: float = 0  # rows
    is_ordered: bool = False  # both systems visit its rows, and return them, in the same order
    n_copied: int = 0

    def fill(self, rng, with_parameters):
        """Returns the text, the parameters or None, and COPY's data."""
        values = []

        def replace(match):
            type_, text = VALUES[match[1]][0], value(rng, match[1])
            if match[2]:  # one of a series of different ids
                text = str(IDS[(first_id + 5 * int(match[2])) % len(IDS)])
            if not with_parameters:
                return ("NULL" if text is None else f"'{text}'") + f"::{type_}"
            values.append(text)
            return f"${len(values)}::{type_}"

        first_id = rng.randrange(len(IDS))
        with_parameters &= not self.text.startswith("COPY")
        text = PLACEHOLDER.sub(replace, self.text)
        rows = ([value(rng, column) for column in TYPES] for _ in range(self.n_copied))
        data = "".join("\t".join("\\N" if v is None else v for v in row) + "\n" for row in rows)
        return text, values if with_parameters else None, data


class Statements:
    def __init__(self, rng, schema):
        self.rng, self.schema, self.chance, self.recent = rng, schema, schema.chance, []

    def next(self):
        if self.recent and self.chance(0.4):
            return self.rng.choice(self.recent[-12:])
        table = self.rng.choice(self.schema.tables)
        relation = table.name
        if self.chance(0.2):
            relation = self.rng.choice([f"{table.name}_view", *table.partitions])
        make = self.rng.choice([self.select] * 6 + [self.insert] * 3 + [self.upsert] * 3
                               + [self.update] * 5 + [self.delete] * 2 + [self.merge] * 2
                               + [self.copy, self.insert_select])
        self.recent.append(make(table, relation))
        return self.recent[-1]

    def condition(self, alias="t", depth=2):
        if depth == 0 or self.chance(0.5):
            simple = self.rng.choice(self.rng.choice([SEARCHES, COMPARISONS]))
            return re.sub(r"@(?=[a-z])", alias + ".", simple)
        a, b = (self.condition(alias, depth - 1) for _ in range(2))
        return self.rng.choice([f"{a} AND {b}", f"{a} AND {b}", f"({a} OR {b})",
                                f"{a} AND NOT ({b})"])

    def assignments(self, columns, more=()):
        chosen = self.rng.sample(columns, self.rng.randint(1, 3))
        return ", ".join(f"{c} = "
                         + self.rng.choice(ASSIGNMENTS[c] + [f"{m}.{c}" for m in more] * 2)
                         for c in chosen).replace("@", "t.")

    def returning(self, relation):
        place = "t.k" if relation.endswith("view") else "t.tableoid::regclass"
        return self.rng.choice(["", "", " RETURNING t.*", f" RETURNING t.id, t.v, {place}"])

    def other(self):
        return self.rng.choice(self.schema.tables).name

    def rows(self, table, most):
        """Their ids differ, except now and then."""
        rest = ", ".join(f"<{column}>" for column in list(TYPES)[1:])
        if table.parent:
            rest = rest.replace("<ref>", self.rng.choice(
                ["<ref>"] + [f"(SELECT max(id) FROM {table.parent.name} WHERE id <= <id>)"] * 3))
        return ", ".join(f"(<id:{i}>, {rest})" for i in range(self.rng.randint(1, most)))

    def select(self, _table, relation):
        source, other = f"FROM {relation} t WHERE {self.condition()}", self.other()
        join = self.rng.choice(["o.id = t.ref", "o.k = t.k AND o.id = t.id",
                                "o.tags @> t.tags AND t.id < 3"])
        if self.chance(0.15):
            order = self.rng.choice(["id, k", "k DESC, id DESC", "k, id", "id DESC, k"])
            return Template(f"SELECT id, k {source} ORDER BY {order} LIMIT <tag>", is_ordered=True)
        return Template(self.rng.choice([
            f"SELECT * {source}", f"SELECT id, k, v {source}", f"SELECT id, k, v {source}",
            f"SELECT id, tags {source} FOR {self.rng.choice(['UPDATE', 'SHARE'])}",
            f"SELECT k, count(*), sum(v), min(id) {source} GROUP BY k",
            f"SELECT min(k), max(id) {source}",
            f"SELECT t.id, t.k, o.id, o.v FROM {relation} t "
            f"{self.rng.choice(['', 'LEFT', 'FULL'][:2 + ('=' in join)])}"
            f" JOIN {other} o ON {join} WHERE {self.condition()}",
            f"SELECT id, k {source} AND {self.rng.choice(['', 'NOT'])} EXISTS "
            f"(SELECT FROM {other} o WHERE {join} AND {self.condition('o', 1)})",
            f"COPY (SELECT id, name, meta {source}) TO STDOUT"]))

    def insert(self, table, relation, conflict=""):
        rows = self.rows(table, 4)
        if self.chance(0.1):
            rows = rows.replace("<id:1>", "<id:0>")
        return Template(f"INSERT INTO {relation} AS t ({COLUMNS}) VALUES {rows}{conflict}"
                        + self.returning(relation), rows.count("<id:"), True)

    def upsert(self, table, relation):
        if not table.key or self.chance(0.3):
            return self.insert(table, relation, " ON CONFLICT DO NOTHING")
        where = f" WHERE {self.condition('t', 0)}"
        return self.insert(table, relation, f" ON CONFLICT ({', '.join(table.key)}) DO UPDATE SET "
                           + self.assignments(list(ASSIGNMENTS), ["excluded"])
                           + where * (relation == table.name and self.chance(0.3)))

    def insert_select(self, _table, relation):
        source, prefix = f"{self.other()} o WHERE {self.condition('o')}", ""
        if not source.startswith(relation[:2]) and self.chance(0.3):
            source, prefix = "gone", f"WITH gone AS (DELETE FROM {source} RETURNING *) "
        changed = COLUMNS.replace("id, k,",
                                  self.rng.choice(["id, k,", "id, <k>,", "(id + 1) % 40, k,"]))
        return Template(f"{prefix}INSERT INTO {relation} AS t ({COLUMNS}) "
                        f"SELECT {changed} FROM {source} ORDER BY {COLUMNS} LIMIT 12 "
                        f"ON CONFLICT DO NOTHING{self.returning(relation)}",
                        math.inf, not prefix)

    def copy(self, table, relation):
        relation = table.name if relation.endswith("view") else relation
        n = self.rng.randint(1, 4)  # PostgreSQL groups them by partition
        return Template(f"COPY {relation} ({COLUMNS}) FROM STDIN", n, not table.partitions, n)

    def update(self, table, relation):
        changes = self.assignments(list(ASSIGNMENTS))
        if table.key and self.chance(0.3):
            key = f"({', '.join(table.key)})"
            where = (f"{key} = (SELECT {key[1:-1]} FROM {relation} WHERE id >= <id> "
                     f"ORDER BY id, k LIMIT 1)")
            changes = self.rng.choice([changes, "id = <id>", "k = (k + 1) % 11",
                                       "id = <id>, k = <k>"])
            cascades = "id = <id>" in changes and any(t.parent is table for t in self.schema.tables)
            return Template(f"UPDATE {relation} t SET {changes} "
                            f"WHERE {where}{self.returning(relation)}",
                            math.inf if cascades else 1, not cascades)
        source = "WHERE"
        if self.chance(0.15):
            source = f"FROM (SELECT DISTINCT ref FROM {self.other()}) o WHERE o.ref = t.id AND"
        changes = self.rng.choice([changes] * 4 + ["k = <k>"])
        return Template(f"UPDATE {relation} t SET {changes} {source} {self.condition()}"
                        + self.returning(relation), math.inf)

    def delete(self, _table, relation):
        source = f"USING {self.other()} o WHERE o.ref = t.id AND" if self.chance(0.15) else "WHERE"
        return Template(f"DELETE FROM {relation} t {source} {self.condition()} "
                        f"AND {self.condition('t', 0)}{self.returning(relation)}", math.inf)

    def merge(self, table, relation):
        relation = table.name if relation.endswith("view") else relation
        changes = self.assignments([c for c in ASSIGNMENTS if c not in ("k", "code", "tenant")],
                                   ["s"])
        matched = [f"UPDATE SET {changes}"] * 2 + ["DELETE", "DO NOTHING"]
        if table.may_merge_move_rows():
            matched += ["UPDATE SET k = <k>, tenant = s.tenant, code = NULL"] * 2
        first, second = self.rng.sample(matched, 2)
        new = ", ".join("NULL" if column == "code" else f"s.{column}" for column in TYPES)
        clauses = [f"WHEN MATCHED AND {self.condition('t', 0)} THEN {first}" * self.chance(0.6),
                   f"WHEN MATCHED THEN {second}",
                   f"WHEN NOT MATCHED THEN INSERT ({COLUMNS}) VALUES ({new})" * self.chance(0.7)]
        on = " AND ".join(f"t.{column} = s.{column}" for column in table.key or ["id"])
        return Template(f"MERGE INTO {relation} t USING (VALUES {self.rows(table, 5)}) "
                        f"s ({COLUMNS}) ON {on} {' '.join(clauses)}", math.inf)
