#!/usr/bin/python3
"""text_search_random.py PG_PORT PORT [SEED [ROUNDS]]: compares full-text search with PostgreSQL's.

Both servers get the same random texts and queries, as expressions and as searches in indexed
tables. PostgreSQL's database is created with the locale C.UTF-8. Exits with 1 on a difference.
"""
import random
import sys
from typing import Any, Iterator

import psycopg2

DATABASE = "text_search_random"
FRAGMENTS = """a b e x or the cats running com org http www 1 23 4e5 0.5 é Über кошки ́ — “ <b> </b>
    <script> </script> <!-- --> <a href= &amp; &#x1f; :// .. ~ / / . . . - - - _ @ @ : + & < > ' "
    \\ ! ( ) | , ; ? =""".split() + [" "] * 8
WORDS = "cat cats catalog rat fat the of run running dog-house x.com/a 12 <i> mouse, a.".split()
LEXEMES = ["a", "ab", "abc", "b", "c", "d"]
LANGUAGES = ["simple", "english", "russian", "german", "french"]
OPTIONS = ["", "MaxWords=4, MinWords=2", "MaxWords=9,MinWords=5,ShortWord=2", "HighlightAll=true",
           'MaxFragments=2, MaxWords=5, MinWords=1, StartSel="[ ", StopSel=]',
           "MaxFragments=3, MaxWords=3, MinWords=2"]

Statement = tuple[str, tuple[Any, ...]]


def noise() -> str:
    return "".join(random.choices(FRAGMENTS, k=random.randint(1, 10)))


def prose() -> str:
    return " ".join(random.choices(WORDS, k=random.randint(0, 40)))


def vector() -> str:
    def position() -> str:
        return str(random.randint(1, 9)) + random.choice(["", "", "A", "B", "C"])

    def positions() -> str:
        return ":" + ",".join(position() for _ in range(random.randint(1, 3)))

    return " ".join(word + (positions() if random.random() < 0.95 else "")
                    for word in random.choices(LEXEMES, k=random.randint(0, 7)))


def query(words: list[str], depth: int = 3) -> str:
    if depth == 0 or random.random() < 0.25:
        return random.choice(words) + random.choice(["", "", "", "", ":*", ":AB", ":*D"])
    if random.random() < 0.15:
        return "!" + query(words, depth - 1)
    sign = random.choice(["&", "|", "<->", "<2>", "<0>"])
    text = f"{query(words, depth - 1)} {sign} {query(words, depth - 1)}"
    return f"({text})" if random.random() < 0.6 else text


def expressions() -> Iterator[Statement]:
    text, language = noise(), random.choice(LANGUAGES)
    yield "SELECT * FROM ts_parse('default', %s)", (text,)
    for function in ("to_tsvector", "to_tsquery", "phraseto_tsquery", "websearch_to_tsquery"):
        yield f"SELECT {function}(%s, %s)", (language, text)
    yield "SELECT %s::tsvector", (text,)
    yield "SELECT %s::tsquery", (text,)
    yield "SELECT to_tsquery('english', %s)", (query(WORDS[:10]),)
    yield "SELECT a || b, a < b FROM (SELECT %s::tsvector a, %s::tsvector b) t", (
        vector(), vector())
    pair = "FROM (SELECT %s::tsvector v, %s::tsquery q, %s n) t"
    values = (vector(), query(LEXEMES), random.choice([0, random.randrange(64)]))
    yield f"SELECT q, querytree(q), v @@ q, ts_rank_cd(v, q, n) {pair}", values
    yield f"SELECT ts_rank(v, q, n) {pair}", values
    yield "SELECT ts_headline('english', %s, to_tsquery('english', %s), %s)", (
        prose(), query(WORDS[:10], 2), random.choice(OPTIONS))


def searches() -> Iterator[Statement]:
    row = random.randrange(100)
    yield ("INSERT INTO t VALUES (%s, %s, %s) ON CONFLICT (id) DO UPDATE "
           "SET v = excluded.v, s = excluded.s RETURNING id"), (row, vector(), noise())
    pattern = "%".join(noise()[:4] for _ in range(2)) + "%"
    for condition, value in (("v @@ %s", query(LEXEMES)), ("s LIKE %s", "%" + pattern[-5:]),
                             ("s ILIKE %s", pattern), ("s %% %s", noise())):
        yield f"SELECT id FROM t WHERE {condition} ORDER BY id", (value,)


def connect(port: str, options: str) -> Any:
    for database, statements in (
        ("postgres", [f"DROP DATABASE IF EXISTS {DATABASE}",
                      f"CREATE DATABASE {DATABASE} {options}"]),
        (DATABASE, ["CREATE EXTENSION pg_trgm",
                    "CREATE TABLE t (id int PRIMARY KEY, v tsvector, s text)"]),
    ):
        connection = psycopg2.connect(host="127.0.0.1", port=port, user="postgres", dbname=database)
        connection.autocommit = True
        cursor = connection.cursor()
        for statement in statements:
            cursor.execute(statement)
    return cursor


def answer(cursor: Any, statement: Statement) -> Any:
    try:
        cursor.execute(*statement)
    except psycopg2.DatabaseError as e:
        if e.pgcode is None:
            raise
        return e.pgcode
    return cursor.fetchall()


def main() -> int:
    postgres = connect(sys.argv[1], "TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C.UTF-8'")
    meridian = connect(sys.argv[2], "")
    meridian.execute("CREATE INDEX ON t USING gin (v, s gin_trgm_ops)")
    random.seed(int(sys.argv[3]) if len(sys.argv) > 3 else 1)
    n_statements = n_different = 0
    for _ in range(int(sys.argv[4]) if len(sys.argv) > 4 else 1000):
        for statement in (*expressions(), *searches()):
            expected, found = answer(postgres, statement), answer(meridian, statement)
            n_statements += 1
            if expected != found:
                n_different += 1
                print(postgres.mogrify(*statement).decode(),
                      f"\n  expected {expected}\n  found    {found}")
    print(f"{n_different} of {n_statements} statements differ")
    return int(n_different > 0)


if __name__ == "__main__":
    sys.exit(main())
