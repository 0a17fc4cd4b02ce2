"""Random schemas for lockstep_features.py.

The two systems visit the rows of an UPDATE, DELETE or MERGE in different orders, so what triggers
write must not depend on that order. The differences that the manual lists are avoided.
"""
from dataclasses import dataclass, field

OWNER, USERS = "lockstep_owner", ["lockstep_a", "lockstep_b"]
TYPES = {"id": "int", "k": "int", "tenant": "text", "ref": "int", "code": "int", "v": "int",
         "name": "text", "tags": "int[]", "meta": "jsonb", "words": "tsvector"}
EVENTS = ["INSERT", "UPDATE", "DELETE"]

LOGS = """
CREATE TABLE audit (what text, who text);
CREATE TABLE totals (what text PRIMARY KEY, n bigint);
CREATE TABLE seen (id int PRIMARY KEY);
CREATE TABLE members (who text, tenant text, PRIMARY KEY (who, tenant));
INSERT INTO members VALUES ('lockstep_a', 'a'), ('lockstep_a', 'c'), ('lockstep_b', 'b'),
    ('lockstep_b', 'c'), ('lockstep_b', 'x'), ('lockstep_owner', 'a'), ('lockstep_owner', 'b')"""
EVENT = "concat_ws(' ', TG_NAME, TG_WHEN, TG_LEVEL, TG_OP, TG_TABLE_NAME, OLD::text, NEW::text)"
# Meridian cuts a message at 255 bytes.
SHORT_EVENT = EVENT.replace("OLD::text, NEW::text", "left(OLD::text, 90), left(NEW::text, 90)")
ADD = ("INSERT INTO totals VALUES ({}, {}) "
       "ON CONFLICT (what) DO UPDATE SET n = totals.n + excluded.n;")
CHANGE_V = "NEW.v := coalesce((NEW.v + 7) % 97, 0);"
# The bodies of trigger functions. `@` is the table, and `^` one that was created before it.
BODIES = {
    "log": f"INSERT INTO audit VALUES ({EVENT}, current_user);",
    "log_deferred": f"INSERT INTO audit VALUES ({EVENT});",
    "say": f"RAISE INFO '%', {SHORT_EVENT};",
    "look": f"RAISE INFO '%', {SHORT_EVENT} USING DETAIL = "
            "(SELECT count(*) || ' ' || count(*) FILTER (WHERE tags && '{1,2}') FROM @);",
    "search": "RAISE INFO '%', TG_NAME USING DETAIL = "
              "(SELECT count(*) FROM @ WHERE tags @> coalesce(NEW.tags, OLD.tags));",
    "total": ADD.format("TG_TABLE_NAME", "coalesce(NEW.v, 0) - coalesce(OLD.v, 0)"),
    "catch": "BEGIN " + ADD.format("'new'", 1)
             + " INSERT INTO seen VALUES (coalesce(NEW.id, OLD.id));"
             " EXCEPTION WHEN unique_violation THEN " + ADD.format("'again'", 1) + " END;",
    "refuse": "IF NEW.v % 29 = 13 OR OLD.v = 77 THEN RAISE SQLSTATE 'U0001'; END IF;",
    "skip": "IF coalesce(NEW.v, OLD.v) % 7 = 3 THEN RETURN NULL; END IF;",
    "change": CHANGE_V + " NEW.tags := NEW.tags[2:3] || NEW.v % 8;",
    "describe": "IF NEW.words IS DISTINCT FROM to_tsvector('english', NEW.name) THEN"
                " NEW.words := to_tsvector('english', NEW.name);"
                " NEW.meta := NEW.meta || jsonb_build_object('b', NEW.v % 3); END IF;",
    "claim": "IF NEW.tenant = 'x' THEN NEW.tenant := current_setting('app.tenant'); END IF;",
    "move": "IF NEW.k % 2 = 1 THEN NEW.k := NEW.k - 1; END IF;",
    "touch": "UPDATE ^ SET v = (v + 1) % 90 WHERE id = coalesce(NEW.ref, OLD.ref);",
    "old_rows": "INSERT INTO audit SELECT TG_NAME || ' old ' || o::text FROM old_rows o;",
    "new_rows": "INSERT INTO audit SELECT TG_NAME || ' new ' || n::text FROM new_rows n;",
    "both_rows": "RAISE INFO '% %', TG_NAME, (SELECT (count(*), sum(n.v - o.v), sum(n.k - o.k))"
                 " FROM old_rows o FULL JOIN new_rows n USING (id));",
}
RETURN = "IF TG_OP = 'DELETE' THEN RETURN OLD; END IF; RETURN NEW;"
INVERTED = ["tags", "meta", "meta jsonb_path_ops", "words", "name gin_trgm_ops",
            "to_tsvector('simple', name)", "(meta -> 'l')", "tenant", "v"]
POLICIES = ["tenant = current_setting('app.tenant')", "tenant <> 'x'", "v < 80", "k <> 3", "true",
            "tenant IN (SELECT tenant FROM members WHERE who = current_user)", "id % 5 <> 0",
            "tags && '{0,1,2,3,4}'", "meta ? 'a' OR v > 20", "NOT words @@ 'dog & cat'",
            "name LIKE '%cat%' OR k < 7", "k BETWEEN 1 AND 30"]


@dataclass
class Table:
    name: str
    key: list
    earlier: list  # the tables that its foreign key, triggers and policies may use
    partitions: dict = field(default_factory=dict)  # name: (parent, bound), at all levels
    partition_columns: set = field(default_factory=set)
    parent: "Table" = None  # of its foreign key
    has_unique_code: bool = False
    is_generating: bool = False
    has_transition_tables: bool = False
    objects: dict = field(default_factory=lambda: {"TRIGGER": [], "POLICY": [], "INDEX": []})

    def may_merge_move_rows(self):
        """PostgreSQL 15 leaves the rows that a MERGE moves out of its transition tables."""
        return not (self.partitions and self.has_transition_tables)


class Schema:
    def __init__(self, rng):
        self.rng, self.tables, self.n_names = rng, [], 0
        self.has_unordered_writes = False  # a trigger updates several rows, in any order

    def chance(self, p):
        return self.rng.random() < p

    def new_name(self, table, kind):
        """The random letter decides the order in which triggers fire."""
        self.n_names += 1
        table.objects[kind].append(f"{self.rng.choice('abc')}{self.n_names}")
        return table.objects[kind][-1]

    def statements(self):
        yield from LOGS.split(";")
        for i in range(self.rng.randint(2, 3)):
            key = self.rng.choice([["id"], ["id"], ["id", "k"], ["id", "k"], ["k", "id"], []])
            table = Table(f"t{i}", key, list(self.tables))
            self.tables.append(table)
            yield from self.create_table(table)
            for make, most in (self.index, 3), (self.trigger, 6), (self.policy, 4):
                for _ in range(self.rng.randint(1, most)):
                    yield from make(table)
            if self.chance(0.7):
                yield f"CREATE POLICY base ON {table.name} USING ({self.rng.choice(POLICIES[1:5])})"
                yield f"ALTER TABLE {table.name} ENABLE ROW LEVEL SECURITY"
            options = self.rng.choice(["", "WITH (security_invoker)"])
            check = self.rng.choice(["", "WITH CHECK OPTION"])
            yield (f"CREATE VIEW {table.name}_view {options} AS "
                   f"SELECT * FROM {table.name} WHERE k <> 4 {check}")
        yield "GRANT ALL ON ALL TABLES IN SCHEMA s TO PUBLIC"

    def contents(self):
        """A query for all rows. Partitions are read by name, because they may be detached."""
        names = ["audit", "totals", "seen"]
        for table in self.tables:
            parents = [parent for parent, _ in table.partitions.values()]
            names += [name for name in [table.name, *table.partitions] if name not in parents]
        return " UNION ALL ".join(f"SELECT '{name}' AS place, r::text FROM {name} r"
                                  for name in names)

    # Tables

    def columns(self, table):
        rules = {column: " NOT NULL" for column in ["id", *table.key]}
        rules["v"] = " DEFAULT 5 CONSTRAINT small CHECK (v < 98)"
        columns = [f"{name} {type_}{rules.get(name, '')}" for name, type_ in TYPES.items()]
        return columns + ["g int GENERATED ALWAYS AS (v * 2) STORED"] * table.is_generating

    def create_table(self, table):
        table.is_generating, table.has_transition_tables = self.chance(0.2), self.chance(0.6)
        parts = self.columns(table)
        if table.key:
            kind = self.rng.choice(["PRIMARY KEY"] * 3 + ["UNIQUE"])
            parts.append(f"{kind} ({', '.join(table.key)})")
        may_be_parent = table.key == ["id"] and not table.earlier
        is_partitioned = self.chance(0.2 if may_be_parent else 0.75)
        by, bounds = self.partitioning(table) if is_partitioned else ("", [])
        yield f"CREATE TABLE {table.name} ({', '.join(parts)}) {by}"
        yield from self.create_partitions(table, table.name, bounds)
        if table.key and self.chance(0.3):
            table.has_unique_code = True
            yield (f"CREATE UNIQUE INDEX ON {table.name} "
                   f"({', '.join(['code', *sorted(table.partition_columns)])})")
        if parents := [t for t in table.earlier if t.key == ["id"] and not t.partitions]:
            table.parent = self.rng.choice(parents)
            on_delete, on_update = self.rng.choices(["CASCADE"] * 3 + ["SET NULL", "NO ACTION"],
                                                    k=2)
            yield (f"ALTER TABLE {table.name} ADD FOREIGN KEY (ref) "
                   f"REFERENCES {table.parent.name} (id) "
                   f"ON DELETE {on_delete} ON UPDATE {on_update}"
                   + " DEFERRABLE INITIALLY DEFERRED" * self.chance(0.15))

    def partitioning(self, table):
        """Returns a PARTITION BY clause and bounds for it."""
        column = self.rng.choice(table.key or ["id", "k", "tenant", "(k % 4)"])
        table.partition_columns.add(column)
        method = self.rng.choice(["RANGE", "LIST", "HASH"][column == "tenant":])
        if method == "HASH":
            shares = self.rng.choice([[(2, 0), (2, 1)], [(2, 0), (4, 1), (4, 3)],
                                      [(3, 0), (3, 1), (3, 2)]])
            return f"PARTITION BY HASH ({column})", [
                f"FOR VALUES WITH (MODULUS {m}, REMAINDER {r})" for m, r in shares]
        if method == "LIST":
            values = ["'a'", "'b'", "'c'"] if column == "tenant" else list("0123456")
            values = self.rng.sample(values + ["NULL"], len(values))
            bounds = [f"FOR VALUES IN ({', '.join(values[i::2])})" for i in range(2)]
        else:
            cuts = [str(cut) for cut in sorted(self.rng.sample([1, 2, 3, 5, 6, 10, 30], 2))]
            cuts = [self.rng.choice(["MINVALUE", "0"]), *cuts,
                    self.rng.choice(["MAXVALUE", "1001"])]
            if len(table.key) == 2 and self.chance(0.3):
                column = ", ".join(table.key)
                table.partition_columns.update(table.key)
                cuts = [f"{cut}, {cut if 'VALUE' in cut else self.rng.choice(['MINVALUE', 4])}"
                        for cut in cuts]
            bounds = [f"FOR VALUES FROM ({low}) TO ({high})" for low, high in zip(cuts, cuts[1:])]
        has_default = self.chance(0.9 if method == "LIST" else 0.3)
        return f"PARTITION BY {method} ({column})", bounds + ["DEFAULT"] * has_default

    def create_partitions(self, table, parent, bounds):
        for i, bound in enumerate(bounds):
            name = f"{parent}_{i}"
            table.partitions[name] = (parent, bound)
            is_split = parent == table.name and self.chance(0.15)
            by, inner_bounds = self.partitioning(table) if is_split else ("", [])
            if self.chance(0.6):
                yield f"CREATE TABLE {name} PARTITION OF {parent} {bound} {by}"
            else:  # with another layout
                columns = self.columns(table) + ["dropped int"]
                self.rng.shuffle(columns)
                yield f"CREATE TABLE {name} ({', '.join(columns)}) {by}"
                yield f"ALTER TABLE {name} DROP COLUMN dropped"
                yield f"ALTER TABLE {parent} ATTACH PARTITION {name} {bound}"
            yield from self.create_partitions(table, name, inner_bounds)

    # What belongs to a table

    def index(self, table):
        if self.chance(0.15):
            how = f"({self.rng.choice(['ref', 'v', 'tenant, v DESC', 'name'])})"
        elif self.chance(0.2):
            how = f"USING hash ({self.rng.choice(['ref', 'v', 'k', 'tenant', 'name', 'tags'])})"
        else:
            how = f"USING gin ({', '.join(self.rng.sample(INVERTED, self.rng.randint(1, 3)))})"
        where = " WHERE v < 50" * self.chance(0.15)
        yield f"CREATE INDEX {self.new_name(table, 'INDEX')} ON {table.name} {how}{where}"

    def policy(self, table):
        conditions = POLICIES + [
            f"ref IS NULL OR EXISTS (SELECT FROM {t.name} p WHERE p.id = {table.name}.ref)"
            for t in table.earlier]
        command = self.rng.choice(["ALL", "SELECT", *EVENTS])
        using = f" USING ({self.rng.choice(conditions)})" * (command != "INSERT")
        has_check = command == "INSERT" or command in ("ALL", "UPDATE") and self.chance(0.5)
        yield (f"CREATE POLICY {self.new_name(table, 'POLICY')} ON {table.name}"
               f"{' AS RESTRICTIVE' * self.chance(0.25)} FOR {command}"
               f" TO {self.rng.choice(['PUBLIC', 'PUBLIC', *USERS])}{using}"
               + f" WITH CHECK ({self.rng.choice(conditions)})" * has_check)

    def trigger(self, table):
        name = self.new_name(table, "TRIGGER")
        make = self.rng.choice([self.before_row] * 3 + [self.after_row] * 2
                               + [self.statement_trigger]
                               + [self.transition_trigger] * 3 * table.has_transition_tables)
        body, definition = make(table)
        body = BODIES[body].replace("FROM @", f"FROM {table.name}")
        if table.is_generating and table.partitions and "INSERT" in definition:
            # PostgreSQL 15 has NULL for g if the partition's columns are in another order.
            body = body.replace("n::text", "(to_jsonb(n) - 'g')::text")
            # It also stores an outdated g if the trigger changes v in a row that is moving.
            body = body.replace(CHANGE_V, "")
        if table.earlier:
            other = self.rng.choice(table.earlier)
            self.has_unordered_writes |= "^" in body and other.key != ["id"]
            body = body.replace("^", other.name)
        yield (f"CREATE FUNCTION {name}() RETURNS trigger LANGUAGE plpgsql"
               f"{' SECURITY DEFINER' * self.chance(0.2)} AS $$ BEGIN {body} {RETURN} END $$")
        yield (f"CREATE {'CONSTRAINT ' * ('DEFERRED' in definition)}TRIGGER {name} {definition} "
               f"EXECUTE FUNCTION {name}()")

    def events(self, allowed):
        events = self.rng.sample(allowed, self.rng.randint(1, len(allowed)))
        columns = f" OF {self.rng.choice(['v', 'k, name', 'tags, meta, ref'])}" * self.chance(0.25)
        return " OR ".join(events).replace("UPDATE", "UPDATE" + columns)

    def when(self, events):
        conditions = ["current_setting('app.tenant') <> 'b'"]
        if "DELETE" not in events:
            conditions += ["NEW.v > 30", "NEW.tags && '{1,2,3}'", "NEW.k < 5"]
        if "INSERT" not in events:
            conditions += ["OLD.v % 2 = 0", "OLD.meta ? 'a'"]
        if "DELETE" not in events and "INSERT" not in events:
            conditions += ["OLD.v IS DISTINCT FROM NEW.v", "OLD.k <> NEW.k"]
        return f" WHEN ({self.rng.choice(conditions)})" * self.chance(0.35)

    def row_trigger(self, table, timing, allowed, options=""):
        events = self.events(allowed)
        target = self.rng.choice(list(table.partitions)
                                 + [table.name] * (1 + 3 * len(table.partitions)))
        return f"{timing} {events} ON {target} {options} FOR EACH ROW{self.when(events)}"

    def before_row(self, table):
        body = self.rng.choice(["log", "say", "look", "search", "total", "catch", "refuse", "skip",
                                "skip", "change", "change", "describe", "claim", "move"])
        may_move = not table.parent and table.may_merge_move_rows()
        if body == "move" and may_move and not table.has_unique_code:
            return body, f"BEFORE {self.events(EVENTS[:2])} ON {table.name} FOR EACH ROW"
        if body == "move" or body == "claim" and not may_move or body == "skip" and table.parent:
            allowed = ["INSERT"]  # a foreign key action neither skips nor moves a row
        else:
            allowed = EVENTS[:2] if body in ("change", "describe", "claim") else EVENTS
        return body, self.row_trigger(table, "BEFORE", allowed)

    def after_row(self, table):
        body = self.rng.choice(["log", "say", "say", "look", "search", "total", "catch", "refuse",
                                "log_deferred"] + ["touch"] * 2 * bool(table.earlier))
        options = "DEFERRABLE INITIALLY DEFERRED" * (body == "log_deferred")
        return body, self.row_trigger(table, "AFTER", EVENTS, options)

    def statement_trigger(self, table):
        return self.rng.choice(["log", "say", "look"]), (
            f"{self.rng.choice(['BEFORE', 'AFTER'])} {self.events(EVENTS + ['TRUNCATE'])} "
            f"ON {self.rng.choice([table.name] * 8 + list(table.partitions))}")

    def transition_trigger(self, table):
        event, body = self.rng.choice([("INSERT", "new_rows"), ("DELETE", "old_rows"),
                                       ("UPDATE", "new_rows"), ("UPDATE", "old_rows"),
                                       ("UPDATE", "both_rows")])
        tables = ("OLD TABLE old_rows " * (body != "new_rows")
                  + "NEW TABLE new_rows " * (body != "old_rows"))
        level = "ROW" if not table.partitions and self.chance(0.2) else "STATEMENT"
        return body, f"AFTER {event} ON {table.name} REFERENCING {tables}FOR EACH {level}"

    # Later changes

    def change(self):
        """Statements that change the schema. Some of them fail."""
        table = self.rng.choice(self.tables)
        how = self.rng.randrange(12)
        if how < 5 and table.partitions:
            name, (parent, bound) = self.rng.choice(list(table.partitions.items()))
            if how < 2:
                yield f"ALTER TABLE {parent} DETACH PARTITION {name}"
            if how > 0:
                yield from self.attach_all(table)
        elif how < 8:
            kind, make = self.rng.choice(
                [("TRIGGER", self.trigger)] * 2 + [("POLICY", self.policy), ("INDEX", self.index)])
            if names := table.objects[kind]:
                name = names.pop(self.rng.randrange(len(names)))
                yield f"DROP {kind} {name}" + f" ON {table.name}" * (kind != "INDEX")
            yield from make(table)
        elif how == 8:
            verb = self.rng.choice(["ENABLE", "DISABLE", "FORCE", "NO FORCE"])
            yield f"ALTER TABLE {table.name} {verb} ROW LEVEL SECURITY"
        elif how == 9:
            yield (f"ALTER TABLE {table.name} {self.rng.choice(['ENABLE', 'ENABLE', 'DISABLE'])} "
                   f"TRIGGER {self.rng.choice(['USER', *table.objects['TRIGGER']])}")
        elif how == 10:
            yield f"TRUNCATE {self.rng.choice([table.name, *table.partitions])} CASCADE"
        else:
            yield f"ANALYZE {table.name}"

    def attach_all(self, table):
        for name, (parent, bound) in table.partitions.items():
            yield f"ALTER TABLE {parent} ATTACH PARTITION {name} {bound}"
