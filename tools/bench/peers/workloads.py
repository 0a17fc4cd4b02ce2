"""The tables and pgbench scripts, which are the same for Meridian and PostgreSQL."""
import random

VALUE_BYTES = 100
FILES_PER_NAMESPACE, FILES_PER_DIRECTORY = 1000, 50  # of the large table

Scripts = list[tuple[int, str]]  # each with its weight


def keys_table(keys: int, name: str = "kv") -> list[str]:
    return [f"CREATE TABLE {name} (k bigint PRIMARY KEY, v varchar(200) NOT NULL)",
            f"""INSERT INTO {name} SELECT k, repeat('x', {VALUE_BYTES})
                FROM generate_series(1, {keys}) k"""]


UPSERT = [(1, rf"""\set k random(1, :keys)
\set r random(10000000, 99999999)
INSERT INTO kv VALUES (:k, '{"v" * (VALUE_BYTES - 8)}' || CAST(:r AS text))
    ON CONFLICT (k) DO UPDATE SET v = EXCLUDED.v;""")]

READ = [(1, r"""\set k random(1, :keys)
SELECT v FROM kv WHERE k = :k;""")]


def metadata_tables(namespaces: int) -> list[str]:
    """Files 1 to 4 of a namespace are the directories of the other 200."""
    each = f"generate_series(1, {namespaces}) ns"
    return [
        """CREATE TABLE namespaces (ns_id bigint PRIMARY KEY, owner_id bigint NOT NULL,
            journal_seq bigint NOT NULL, used_bytes bigint NOT NULL)""",
        """CREATE TABLE files (ns_id bigint, file_id bigint, parent bigint NOT NULL,
            name varchar(255) NOT NULL, size bigint NOT NULL, rev bigint NOT NULL,
            mtime bigint NOT NULL, deleted smallint NOT NULL, PRIMARY KEY (ns_id, file_id))""",
        "CREATE INDEX ON files (ns_id, parent, name)",
        """CREATE TABLE journal (ns_id bigint, seq bigint, file_id bigint NOT NULL,
            op smallint NOT NULL, rev bigint NOT NULL, size bigint NOT NULL, mtime bigint NOT NULL,
            PRIMARY KEY (ns_id, seq))""",
        f"INSERT INTO namespaces SELECT ns, 7 * ns, 20, 0 FROM {each}",
        f"""INSERT INTO files SELECT ns, f, CASE WHEN f <= 4 THEN 0 ELSE 1 + f % 4 END,
            'document-' || lpad((f * 7919 % 1000003)::text, 6, '0') || '-' || lpad(f::text, 4, '0')
            || '.dat', f * 4099, 1, 1700000000000000, 0 FROM {each}, generate_series(1, 204) f""",
        f"""INSERT INTO journal SELECT ns, s, 5 + s, 1, 1, s * 1000, 1700000000000000
            FROM {each}, generate_series(1, 20) s"""]


METADATA = [(weight, "\\set ns random(1, :namespaces)\n" + script) for weight, script in [
    (20, r"""\set f random(5, 260)
\set parent 1 + :f % 4
\set size random(1, 5000000)
\set mtime 1700000000000000 + random(1, 1000000000)
BEGIN;
SELECT journal_seq + 1 AS seq FROM namespaces WHERE ns_id = :ns FOR UPDATE \gset
UPDATE namespaces SET journal_seq = :seq, used_bytes = used_bytes + :size WHERE ns_id = :ns;
INSERT INTO files
    VALUES (:ns, :f, :parent, 'document-committed-' || CAST(:f AS text) || '.dat', :size, :seq,
        :mtime, 0)
    ON CONFLICT (ns_id, file_id) DO UPDATE
    SET size = EXCLUDED.size, rev = EXCLUDED.rev, mtime = EXCLUDED.mtime, deleted = 0;
INSERT INTO journal VALUES (:ns, :seq, :f, 1, :seq, :size, :mtime);
COMMIT;"""),
    (40, r"""\set parent random(1, 4)
SELECT file_id, name, size, rev, mtime, deleted FROM files
    WHERE ns_id = :ns AND parent = :parent ORDER BY name LIMIT 50;"""),
    (30, r"""\set f random(5, 204)
SELECT parent, name, size, rev, mtime, deleted FROM files WHERE ns_id = :ns AND file_id = :f;"""),
    (10, r"""SELECT journal_seq AS head FROM namespaces WHERE ns_id = :ns \gset
\set after :head - random(0, 10)
SELECT seq, file_id, op, rev, size, mtime FROM journal
    WHERE ns_id = :ns AND seq > :after ORDER BY seq LIMIT 100;""")]]

LARGE_TABLE = [
    """CREATE TABLE large (ns_id bigint, file_id bigint, parent bigint NOT NULL, path text NOT NULL,
        size bigint NOT NULL, rev bigint NOT NULL, hash text NOT NULL,
        PRIMARY KEY (ns_id, file_id))""",
    "CREATE INDEX ON large (ns_id, parent, path)"]

LARGE_QUERIES = {name: [(1, rf"""\set ns random(0, :namespaces - 1)
\set f random(0, {FILES_PER_NAMESPACE - 1})
\set d :f / {FILES_PER_DIRECTORY}
{statement};""")] for name, statement in {
    "Read by key": "SELECT path, size, hash FROM large WHERE ns_id = :ns AND file_id = :f",
    "List 50 files":
        "SELECT path, size FROM large WHERE ns_id = :ns AND parent = :d ORDER BY path LIMIT 50",
    "Update": "UPDATE large SET rev = rev + 1 WHERE ns_id = :ns AND file_id = :f"}.items()}


def large_rows(numbers: range) -> str:
    """Returns input for COPY. Paths share prefixes and hashes are random, as in real metadata."""
    chance, lines = random.Random(numbers.start), []
    for number in numbers:
        ns, file = divmod(number, FILES_PER_NAMESPACE)
        parent = file // FILES_PER_DIRECTORY
        path = f"/team-{ns}/projects/folder-{parent}/report-{chance.randrange(10**6)}-{file}.pdf"
        lines.append(f"{ns}\t{file}\t{parent}\t{path}\t{chance.randrange(5_000_000)}\t1\t"
                     f"{chance.getrandbits(128):032x}\n")
    return "".join(lines)
