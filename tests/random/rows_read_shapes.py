"""The tables and the random queries of rows_read.py.

A query is a use (a filter, a join, a first page, a write) of a source (a table, a view, a derived
table, a function). Every source has the columns id, up, path and size, and id is unique, so each
use fits each source. A value between << and >> can be sent as a literal or as a parameter.
"""

ROWS = 4000

SCHEMA = f"""
CREATE TABLE f (id int PRIMARY KEY, up int, path text COLLATE "C", size int, state text);
CREATE TABLE old (id int PRIMARY KEY, up int, path text COLLATE "C", size int);
CREATE TABLE sh (id int PRIMARY KEY, file int, other int, who int, path text COLLATE "C");
CREATE TABLE rev (file int, n int, path text COLLATE "C", size int, PRIMARY KEY (file, n));
CREATE INDEX ON f (up); CREATE INDEX ON f (path); CREATE INDEX ON f (size);
CREATE INDEX ON f (upper(path)); CREATE INDEX ON f ((id + up));
CREATE INDEX ON old (up); CREATE INDEX ON old (path); CREATE INDEX ON old (size);
CREATE INDEX ON sh (file); CREATE INDEX ON sh (who);
INSERT INTO f SELECT g, nullif(g / 8, 3), CASE WHEN g % 97 > 0 THEN '/d' || g / 8 || '/' || g END,
    CASE WHEN g % 3 > 0 THEN g * 7919 % 10007 END, CASE WHEN g % 11 = 0 THEN 'gone' ELSE 'ok' END
    FROM generate_series(1, {ROWS}) g;
INSERT INTO old SELECT -id, up, path, size FROM f WHERE id % 2 = 0;
INSERT INTO sh SELECT g, CASE WHEN g % 13 > 0 THEN g * 2 END, g * 37 % {ROWS}, g / 4,
    '/D' || g / 8 || '/' || g FROM generate_series(1, {ROWS // 2}) g;
INSERT INTO rev SELECT g, n, '/d' || g / 8 || '/' || n, nullif((g + n) % 50, 7)
    FROM generate_series(1, {ROWS // 2}) g, generate_series(1, 3) n WHERE n <= g % 4;
CREATE FUNCTION live_files() RETURNS TABLE (id int, up int, path text, size int) STABLE
    LANGUAGE sql AS $$SELECT id, up, path, size FROM f WHERE state <> 'gone'$$;
CREATE FUNCTION files_like(pattern text) RETURNS SETOF f STABLE
    LANGUAGE sql AS 'SELECT * FROM f WHERE path LIKE pattern';
CREATE FUNCTION same(a int, b int) RETURNS bool IMMUTABLE LANGUAGE sql AS 'SELECT a = b';
CREATE FUNCTION near(a int, b int) RETURNS bool IMMUTABLE LANGUAGE sql
    RETURN a BETWEEN b - 2 AND b + 2
"""

# Each becomes a view, and is also used as a derived table and in WITH.
BODIES = {
    "live": "SELECT id, up, path, size FROM f WHERE state <> 'gone'",
    "joined": "SELECT f.id, up, f.path, who AS size FROM f JOIN sh ON file = f.id",
    "extended": "SELECT f.id, up, f.path, who AS size FROM f LEFT JOIN sh ON file = f.id",
    "defaulted": "SELECT f.id, up, f.path, coalesce(who, 0) AS size "
                 "FROM f LEFT JOIN sh ON file = f.id",
    "totals": "SELECT file AS id, max(n) AS up, min(path) AS path, sum(size)::int AS size "
              "FROM rev GROUP BY file",
    "busy": "SELECT file AS id, max(n) AS up, min(path) AS path, count(size)::int AS size "
            "FROM rev GROUP BY file HAVING count(*) > 1",
    "counted": "SELECT f.id, up, f.path, count(n)::int AS size "
               "FROM f LEFT JOIN rev ON file = f.id GROUP BY f.id",
    "newest": "SELECT DISTINCT ON (file) file AS id, n AS up, path, size FROM rev "
              "ORDER BY file, n DESC",
    "once": "SELECT DISTINCT id, up, path, size FROM f",
    "ranked": "SELECT id, up, path, (rank() OVER (PARTITION BY up ORDER BY id))::int AS size "
              "FROM f",
    "revised": "SELECT id, up, path, (SELECT max(n) FROM rev WHERE file = f.id) AS size FROM f",
    "shared": "SELECT id, up, path, size FROM f WHERE EXISTS (SELECT FROM sh WHERE file = f.id)",
    "every": "SELECT id, up, path, size FROM f UNION ALL SELECT * FROM old",
    "sorted": "SELECT id, up, path, size FROM f ORDER BY up, id",
    "nested": "SELECT * FROM totals WHERE up > 1",
    "listed": "SELECT id, up, path, size FROM f WHERE up IN (SELECT id FROM sh WHERE who < 400)",
    "summed": "SELECT id + up AS id, up, path, size FROM f WHERE up IS NOT NULL",
    "stacked": "SELECT * FROM every WHERE id <> 5",
}
SCHEMA += "".join(f";\nCREATE VIEW {name} AS {body}" for name, body in BODIES.items())

# {x} and {y} are sources, {c} and {d} their columns, {p} is a selective condition on x and {w} a
# weak one, {s} a selective condition on sh, {o} and {e} are directions, {k} is a small count.
FILTERS = [
    "SELECT x.id, x.up, x.path, x.size FROM {x} WHERE {p}",
    "SELECT count(*), sum(x.size) FROM {x} WHERE {p} AND {w}",
    "SELECT x.id FROM {x} WHERE {p} OR x.id = <<{n}>>",
    "SELECT x.id FROM {x} WHERE {p} AND {w} ORDER BY x.{c} {o}, x.id LIMIT <<{k}>>",
    "SELECT x.{c}, count(*) FROM {x} GROUP BY 1 HAVING x.{c} <= <<{k}>> AND count(*) > 0",
    "SELECT x.id FROM {x} WHERE {p} AND EXISTS (SELECT FROM sh WHERE id = <<{n}>> AND file > 300)",
    "SELECT x.id FROM {x} WHERE x.{c} = (SELECT other FROM sh WHERE id = <<{n}>>)",
]
JOINS = [
    "SELECT sh.id, x.id, x.size FROM sh JOIN {x} ON x.{c} = sh.file WHERE {s}",
    "SELECT sh.id, x.id, x.size FROM sh LEFT JOIN {x} ON x.{c} = sh.file AND {w} WHERE {s}",
    "SELECT sh.id, x.id FROM {x} LEFT JOIN sh ON x.id = sh.file WHERE {s}",
    "SELECT sh.id, x.id FROM {x} FULL JOIN sh ON x.id = sh.file WHERE {s}",
    "SELECT sh.id, x.id FROM {x} LEFT JOIN sh ON x.id = sh.file WHERE {p}",
    "SELECT x.id, x.size FROM sh JOIN {x} ON x.{c} = sh.id WHERE sh.id = <<{n}>>",
    "SELECT x.id, x.size FROM sh LEFT JOIN {x} ON x.{c} = sh.id WHERE sh.id = <<{n}>>",
    "SELECT sh.id, x.id FROM sh JOIN {x} ON x.id = sh.file OR x.{c} = sh.other WHERE {s}",
    "SELECT sh.id, x.id FROM sh LEFT JOIN {x} ON x.id IN (sh.file, sh.other) WHERE {s}",
    "SELECT sh.id, x.id FROM sh JOIN {x} ON upper(x.path) = sh.path WHERE {s}",
    "SELECT sh.id, x.id FROM sh LEFT JOIN {x} ON x.id + x.up = sh.file WHERE {s}",
    "SELECT sh.id, x.id FROM sh JOIN {x} ON x.id BETWEEN sh.file AND sh.file + 2 WHERE {s}",
    "SELECT x.id, r.n FROM sh JOIN {x} ON x.id = sh.file LEFT JOIN rev r ON r.file = x.up "
    "WHERE {s}",
    "SELECT x.id, r.n FROM sh LEFT JOIN {x} ON x.id = sh.file JOIN rev r ON r.file = x.id "
    "WHERE {s}",
    "SELECT x.id, r.n FROM sh LEFT JOIN ({x} JOIN rev r ON r.file = x.id) ON x.id = sh.file "
    "WHERE {s}",
    "SELECT x.id FROM {x} JOIN (VALUES (<<{n}>>::int), (7), (NULL)) v(i) ON x.{c} = v.i",
    "SELECT sh.id, (SELECT max(x.size) FROM {x} WHERE x.{c} = sh.file) FROM sh WHERE {s}",
    "SELECT sh.id, y.id FROM sh, LATERAL (SELECT x.id FROM {x} WHERE x.{c} = sh.who "
    "ORDER BY x.id {o} LIMIT 2) y WHERE {s}",
    "SELECT sh.id FROM sh WHERE {s} AND EXISTS (SELECT FROM {x} WHERE x.{c} = sh.file AND {w})",
    "SELECT sh.id FROM sh WHERE {s} AND NOT EXISTS (SELECT FROM {x} WHERE x.{c} = sh.file)",
    "SELECT sh.id FROM sh WHERE sh.file IN (SELECT x.id FROM {x} WHERE {p})",
    "SELECT x.id FROM {x} WHERE x.{c} IN (SELECT file FROM sh WHERE {s})",
    "SELECT x.id FROM {x} WHERE (x.id, x.up) IN (SELECT id, who / 2 FROM sh WHERE {s})",
    "SELECT x.id FROM {x} WHERE x.{c} = ANY (ARRAY(SELECT file FROM sh WHERE {s}))",
    "SELECT sh.id FROM sh WHERE {s} AND sh.file IN (SELECT x.{c} FROM {x})",
    "SELECT x.id, y.id FROM {x} JOIN {y} ON y.{c} = x.id WHERE {p}",
    "SELECT x.id, y.id FROM {x} LEFT JOIN {y} ON y.id = x.{c} WHERE {p}",
    "SELECT x.id, y.id FROM sh LEFT JOIN {x} ON x.id = sh.file LEFT JOIN {y} ON y.id = x.up "
    "WHERE {s}",
    "SELECT x.id, r.n FROM sh LEFT JOIN ({x} LEFT JOIN rev r ON r.file = x.id) "
    "ON x.{c} = sh.file WHERE {s}",
    "SELECT x.id, r.n FROM {x} LEFT JOIN rev r ON r.file = x.id JOIN sh "
    "ON sh.file = x.id AND coalesce(r.n, 0) < sh.id WHERE {s}",
    "SELECT sh.id, x.id FROM sh JOIN {x} ON x.path LIKE '/d' || sh.id || '/%' WHERE {s}",
    "SELECT x.id FROM {x} LEFT JOIN sh ON sh.file = x.id "
    "WHERE sh.id IN (SELECT id FROM f WHERE up = <<{k}>>)",
    "SELECT x.id FROM {x} WHERE EXISTS (SELECT FROM sh WHERE file = x.id "
    "AND sh.id IN (SELECT id FROM f WHERE up = <<{k}>>))",
    "SELECT x.id FROM unnest(<<'{{{n},8}}'>>::int[]) u(i) JOIN {x} ON x.{c} = u.i",
    "SELECT x.id FROM {x} WHERE EXISTS (SELECT FROM sh WHERE file = x.{c} AND {s})",
]
PAGES = [
    "SELECT x.id, x.size FROM {x} ORDER BY x.{c} {o}, x.id {e} LIMIT <<{k}>>",
    "SELECT x.id, x.size FROM {x} WHERE {w} ORDER BY x.id {o} LIMIT <<{k}>> OFFSET 3",
    "SELECT x.id FROM {x} WHERE x.{c} > <<{n}>> ORDER BY x.{c}, x.id {e} LIMIT <<{k}>>",
    "SELECT x.{c} FROM {x} ORDER BY x.{c} {o} FETCH FIRST {k} ROWS WITH TIES",
    "SELECT count(*) FROM (SELECT x.size FROM {x} LIMIT <<{k}>>) y",
    "SELECT x.id, sh.id FROM {x} JOIN sh ON sh.file = x.id ORDER BY x.{c} {o}, x.id LIMIT {k}",
    "SELECT x.id, sh.id FROM {x} LEFT JOIN sh ON sh.file = x.id ORDER BY x.{c}, x.id {e} LIMIT {k}",
    "SELECT sh.id, x.size FROM sh LEFT JOIN {x} ON x.id = sh.file ORDER BY sh.id {o} LIMIT {k}",
    "SELECT x.id FROM {x} WHERE EXISTS (SELECT FROM sh WHERE file = x.id) ORDER BY 1 LIMIT {k}",
    "SELECT x.{c}, count(*), max(x.path) FROM {x} GROUP BY 1 ORDER BY 1 {o} LIMIT <<{k}>>",
    "SELECT x.{c}, sum(x.id) FROM {x} GROUP BY 1 HAVING sum(x.id) % 2 = 0 ORDER BY 1 LIMIT {k}",
    "SELECT x.{c}, x.{d}, count(*) FROM {x} GROUP BY 1, 2 ORDER BY 1 {o}, 2 {e} LIMIT {k}",
    "SELECT x.{c}, x.{d}, count(*) FROM {x} GROUP BY 2, 1 ORDER BY 1, 3 DESC, 2 LIMIT {k}",
    "SELECT x.{c}, count(DISTINCT r.n) FROM {x} JOIN rev r ON r.file = x.id GROUP BY 1 "
    "ORDER BY 1 LIMIT {k}",
    "SELECT x.{c}, r.n, count(*) FROM {x} LEFT JOIN rev r ON r.file = x.id GROUP BY 1, 2 "
    "ORDER BY 1, 2 {e} LIMIT {k}",
    "SELECT count(*) FROM (SELECT x.{c}, count(*) FROM {x} GROUP BY 1 LIMIT {k}) y",
    "SELECT DISTINCT x.{c}, x.{d} FROM {x} ORDER BY 1 {o}, 2 LIMIT {k}",
    "SELECT DISTINCT ON (x.{c}) x.id FROM {x} ORDER BY x.{c}, x.id {e} LIMIT {k}",
    "SELECT x.id, {f} FROM {x} WINDOW w AS (ORDER BY x.id {o}) ORDER BY x.id {o} LIMIT {k}",
    "SELECT x.id, {f} FROM {x} WINDOW w AS (ORDER BY x.{c} {o}, x.id {e}) "
    "ORDER BY x.{c} {o}, x.id {e} LIMIT {k}",
    "SELECT x.id, {f} FROM {x} WINDOW w AS (PARTITION BY x.{c} ORDER BY x.id {e}) "
    "ORDER BY x.{c}, x.id LIMIT {k}",
    "SELECT x.id, rank() OVER w, sum(x.id) OVER w FROM {x} WINDOW w AS (ORDER BY x.{c} {o}) "
    "ORDER BY x.{c} {o}, x.id LIMIT {k}",
    "SELECT * FROM (SELECT x.id, row_number() OVER (ORDER BY x.id {o}) AS r FROM {x}) y "
    "WHERE r BETWEEN 2 AND <<{k}>>",
    "SELECT * FROM (SELECT x.id, dense_rank() OVER (ORDER BY x.{c}) AS r FROM {x}) y WHERE r = 2",
    "SELECT x.id, sum(x.size) OVER (ORDER BY x.{c} {o} RANGE 2 PRECEDING) FROM {x} "
    "ORDER BY x.{c} {o}, x.id LIMIT {k}",
    "SELECT x.id, y.size FROM {x} JOIN {y} ON y.id = x.id ORDER BY x.id {o} LIMIT {k}",
    "SELECT x.id FROM {x} WHERE (x.up, x.id) > (<<{n}>>, 0) ORDER BY x.up, x.id LIMIT {k}",
    "SELECT x.id FROM {x} WHERE NOT EXISTS (SELECT FROM rev WHERE file = x.id) "
    "ORDER BY x.{c}, x.id {e} LIMIT {k}",
    "SELECT x.id FROM {x} ORDER BY CASE WHEN <<{k}>> < 0 THEN x.path END, "
    "CASE <<{k}>>::int WHEN {k} THEN x.{c} END {o}, x.id LIMIT {k}",
    "SELECT min(x.{c}), max(x.{c}), max(x.{d}) FROM {x}",
    "SELECT max(x.{c}) - min(x.id) FROM {x} WHERE {w}",
    "SELECT max(x.{c}) FROM {x} WHERE {p}",
    "SELECT x.{c} FROM {x} UNION ALL SELECT file FROM sh ORDER BY 1 {o} LIMIT <<{k}>>",
]
WRITES = [
    "UPDATE sh SET who = x.size FROM {x} WHERE x.id = sh.file AND {s} RETURNING sh.id, sh.who",
    "DELETE FROM sh USING {x} WHERE x.id = sh.file AND {p} RETURNING sh.id",
    "DELETE FROM sh WHERE EXISTS (SELECT FROM {x} WHERE x.id = sh.file AND {p}) RETURNING sh.id",
    "UPDATE sh SET who = 0 WHERE {s} AND NOT EXISTS (SELECT FROM {x} WHERE x.id = sh.file) "
    "RETURNING sh.id",
    "UPDATE old SET size = x.size FROM {x} WHERE x.id = -old.id "
    "AND EXISTS (SELECT FROM sh WHERE -file = old.id AND {s}) RETURNING old.id, old.size",
    "DELETE FROM rev USING {x} WHERE x.id = rev.file "
    "AND EXISTS (SELECT FROM sh WHERE sh.file = x.id AND {s}) RETURNING rev.file, rev.n",
    "SELECT rev.n, x.id FROM rev JOIN {x} ON x.id = rev.file "
    "WHERE EXISTS (SELECT FROM sh WHERE sh.file = rev.file AND {s}) FOR UPDATE OF rev",
    "DELETE FROM rev WHERE (file, n) IN (SELECT x.id, 1 FROM {x} ORDER BY x.id LIMIT {k}) "
    "RETURNING file",
    "DELETE FROM sh WHERE file IN (SELECT x.id FROM {x} WHERE {p}) RETURNING sh.id",
    "DELETE FROM sh WHERE {s} AND file IN (SELECT x.id FROM {x}) RETURNING sh.id",
    "UPDATE old SET size = 0 FROM {x} LEFT JOIN sh ON sh.file = x.id WHERE old.id = -x.id AND {s} "
    "RETURNING old.id",
    "SELECT l.id, x.id FROM live l JOIN {x} ON x.id = l.id WHERE {p} FOR UPDATE OF l",
    "UPDATE sh SET who = (SELECT x.size FROM {x} WHERE x.id = sh.file) WHERE {s} RETURNING who",
    "SELECT sh.id FROM sh JOIN {x} ON x.id = sh.file ORDER BY sh.who, sh.id DESC LIMIT {k} "
    "FOR UPDATE OF sh",
]
# Work that depends on the size of an inner page, or whose result is never used.
AVOIDABLE = [
    "SELECT p.id, x.id FROM (SELECT id FROM sh ORDER BY id LIMIT <<{k}>>) p "
    "LEFT JOIN {x} ON x.id = p.id + 5",
    "UPDATE f SET size = 0 WHERE id IN (SELECT id FROM sh ORDER BY id "
    "FETCH FIRST <<{k}>> ROWS ONLY FOR UPDATE SKIP LOCKED) RETURNING id",
    "SELECT x.id, (SELECT count(*) FROM sh WHERE other + 0 > x.id) FROM {x} "
    "WHERE x.id < 60 ORDER BY x.id % 7, x.id LIMIT 2",
    "SELECT id FROM (SELECT x.id, (SELECT count(*) FROM sh WHERE other + 0 > x.id) FROM {x}) y "
    "WHERE id = <<{n}>>",
    "SELECT x.id FROM {x} LEFT JOIN (SELECT other, count(*) FROM sh GROUP BY other) g "
    "ON g.other = x.id WHERE {p}",
    "SELECT x.id FROM {x} LEFT JOIN (SELECT DISTINCT other FROM sh) g ON g.other = x.up WHERE {p}",
    "SELECT x.id FROM {x} ORDER BY CASE <<2>>::int2 WHEN 1.0 THEN x.up ELSE x.id END LIMIT {k}",
]
USES = FILTERS * 3 + JOINS + PAGES + WRITES + AVOIDABLE

SELECTIVE = [
    "x.{c} = <<{n}>>", "x.{c} IN (<<{n}>>, 5, NULL)", "x.{c} = ANY (<<'{{{n},9}}'>>)",
    "x.{c} BETWEEN <<{n}>> AND {n} + 5", "NOT (x.{c} > <<{k}>> OR x.{c} < 0)",
    "x.up IS NULL", "(<<{n}>>::int IS NULL OR x.id = <<{n}>>)", "x.id + x.up = <<{n}>>",
    "x.path LIKE <<'/d{n}/%'>>", "x.path LIKE <<'!/d{n}/%'>> ESCAPE '!'", "x.path ~ <<'^/d{n}/'>>",
    "starts_with(x.path, <<'/d{n}/'>>)", "upper(x.path) = <<'/D1/9'>>",
    "x.path >= <<'/d'>> AND x.path LIKE <<'/d{n}/%'>>", "x.path ~ <<'^/d{n}/(1|2|3)'>>",
    "x.path LIKE concat(<<'/d{n}/'>>::text, '%')", "(x.{c} = <<{n}>>) = true",
    "(x.path LIKE <<'/d{n}/%'>> OR x.path LIKE '/d77/%')", "NOT x.{c} <> ALL (<<'{{{n},9}}'>>)",
    "x.{c} > <<0>> AND x.{c} >= <<{n}>> AND x.{c} < <<9999>> AND x.{c} < {n} + 5",
    "same(x.{c}, <<{n}>>)", "near(x.{c}, <<{n}>>)",
    "(x.{c} = <<{n}>> OR x.path LIKE nullif(<<''>>, ''))",
    "(x.{c} = <<{n}>> OR x.id NOT IN (<<1>>, NULL))",
    "x.path::varchar IN (<<'/d1/9'>>, '/d2/17')", "x.path::varchar LIKE <<'/d{n}/%'>>",
    "upper(x.path::varchar)::varchar = <<'/D1/9'>>",
]
WEAK = ["x.id % 3 <> <<1>>", "x.size IS NOT NULL", "x.path <> <<'/d1/9'>>", "x.up > <<1>>"]
DRIVERS = ["sh.who = <<{n}>>", "sh.id IN (<<{n}>>, 13)", "sh.id < <<{k}>>"]
WINDOW_CALLS = [
    "row_number() OVER w", "lag(x.size) OVER w, lead(x.path, 2) OVER w", "sum(x.size) OVER w",
    "count(x.size) OVER (w ROWS BETWEEN 2 PRECEDING AND 1 FOLLOWING)", "dense_rank() OVER w",
    "first_value(x.path) OVER w, last_value(x.id) OVER w", "ntile(3) OVER w",
    "max(x.size) OVER (w GROUPS BETWEEN 1 FOLLOWING AND 2 FOLLOWING)", "lag(x.id, -2) OVER w",
    "count(*) OVER (w GROUPS 1 PRECEDING EXCLUDE GROUP)", "nth_value(x.id, 2) OVER w",
    "min(x.id) OVER (w ROWS BETWEEN CURRENT ROW AND UNBOUNDED FOLLOWING)",
]


def source(rng):
    """What precedes the statement, and what stands in its FROM."""
    name = rng.choice(list(BODIES))
    return rng.choice([
        ("", "f x"), ("", f"{name} x"), ("", f"{name} x"), ("", f"({BODIES[name]}) x"),
        (f"WITH q AS ({BODIES[name]}) ", "q x"),
        rng.choice([("", "live_files() x"), ("", "files_like(<<'/d%'>>) x"),
                    ("", "files_like(<<'/d12/%'>>) x"), ("", "f x")]),
    ])


def query(rng):
    head, relation = source(rng)
    column, second = rng.sample(["id", "up", "size"], 2)
    values = {"x": relation, "c": rng.choice([column, "id"]) if second != "id" else column,
              "d": second, "n": rng.randrange(1, ROWS // 8), "k": rng.randrange(2, 12),
              "o": rng.choice(["", "DESC"]), "e": rng.choice(["", "DESC"]),
              "y": rng.choice(["f", *BODIES]) + " y", "f": rng.choice(WINDOW_CALLS)}
    for name, choices in (("p", SELECTIVE), ("w", WEAK), ("s", DRIVERS)):
        values[name] = rng.choice(choices).format(**values)
    return head + rng.choice(USES).format(**values)
