/* The tables of bench metadata, and their tablets. */
#include <inttypes.h>
#include <string.h>

#include "base/bytes.h"
#include "tools/bench/metadata_int.h"

enum { LOAD_ROWS = 5000 };

static const char *const schema[] = {
    "DROP TABLE IF EXISTS meta_journal, meta_files, meta_namespaces",
    "CREATE TABLE meta_namespaces (ns_id bigint PRIMARY KEY, owner_id bigint NOT NULL, "
    "journal_seq bigint NOT NULL, used_bytes bigint NOT NULL)",
    "CREATE TABLE meta_files (ns_id bigint, file_id bigint, parent bigint NOT NULL, "
    "name varchar(255) NOT NULL, size bigint NOT NULL, rev bigint NOT NULL, mtime bigint NOT NULL, "
    "deleted smallint NOT NULL, PRIMARY KEY (ns_id, file_id)) INTERLEAVE IN PARENT meta_namespaces",
    /* It is interleaved too, from cluster version 3 on. */
    "CREATE INDEX meta_files_by_parent ON meta_files (ns_id, parent, name)",
    "CREATE TABLE meta_journal (ns_id bigint, seq bigint, file_id bigint NOT NULL, "
    "op smallint NOT NULL, rev bigint NOT NULL, size bigint NOT NULL, mtime bigint NOT NULL, "
    "PRIMARY KEY (ns_id, seq)) INTERLEAVE IN PARENT meta_namespaces",
};

static bool load_namespaces(const struct metadata_bench *b, struct mrd_conn *c, int64_t first,
                            int64_t last)
{
    char each[64];

    (void)snprintf(each, sizeof each, "generate_series(%" PRId64 ", %" PRId64 ") ns", first, last);
    return bench_sql(c, "INSERT INTO meta_namespaces SELECT ns, ns, %d, 0 FROM %s",
                     METADATA_JOURNAL_ROWS, each) &&
           bench_sql(
               c,
               "INSERT INTO meta_files SELECT ns, f, CASE WHEN f <= %d THEN 0 ELSE 1 + f %% %d "
               "END, "
               "'document-' || substr(md5(f::text), 1, 11) || '.dat', 4096 * f, 1, 0, 0 "
               "FROM %s, generate_series(1, %" PRId64 ") f",
               METADATA_DIRECTORIES, METADATA_DIRECTORIES, each,
               METADATA_DIRECTORIES + b->n_files) &&
           bench_sql(c,
                     "INSERT INTO meta_journal SELECT ns, seq, %d + seq, 1, 1, 4096 * seq, 0 "
                     "FROM %s, generate_series(1, %d) seq",
                     METADATA_DIRECTORIES, each, METADATA_JOURNAL_ROWS);
}

static bool split(const struct metadata_bench *b, struct mrd_conn *c)
{
    bool ok = true;

    for (int64_t i = b->n_tablets - 1; ok && i >= 0; i--) {
        int64_t first = 1 + i * b->n_namespaces / b->n_tablets;

        ok = bench_sql(c, "ALTER TABLE meta_namespaces SPLIT AT VALUES (%" PRId64 ")", first);
    }
    return ok;
}

/* The ranges take turns among their replicas. */
static bool place_leaders(struct mrd_conn *c)
{
    static const char sql[] =
        "SELECT format('ALTER CLUSTER GROUP %s SET LEADER TO NODE %s', tablet_id, "
        "              nodes[1 + turn::int % cardinality(nodes)]) "
        "FROM (SELECT tablet_id, string_to_array(replicas, ',') AS nodes, dense_rank() OVER "
        "             (ORDER BY substring(start_key FROM '[(]([0-9]+)')::bigint) AS turn "
        "      FROM meridian.tablets "
        "      WHERE start_key ~ '^meta_namespaces[(]') t";
    struct buf statements = {0};
    struct mrd_rows *rows = NULL;
    bool ok = mrd_query(c, sql, &rows) == MRD_OK || bench_sql_failed(c);

    while (ok && mrd_next(rows) == MRD_OK)
        buf_put(&statements, mrd_get_text(rows, 0), strlen(mrd_get_text(rows, 0)) + 1);
    mrd_rows_close(rows);
    for (size_t at = 0; ok && at < statements.len; at += strlen((char *)statements.ptr + at) + 1)
        ok = bench_sql(c, "%s", (char *)statements.ptr + at);
    buf_fini(&statements);
    return ok;
}

bool metadata_load(const struct metadata_bench *b, struct mrd_conn *c)
{
    int64_t batch = 1 + LOAD_ROWS / (b->n_files + METADATA_JOURNAL_ROWS);
    bool ok = true;

    for (size_t i = 0; ok && i < sizeof schema / sizeof schema[0]; i++)
        ok = bench_sql(c, "%s", schema[i]);
    for (int64_t first = 1; ok && first <= b->n_namespaces; first += batch)
        ok = load_namespaces(b, c, first,
                             first + batch > b->n_namespaces ? b->n_namespaces : first + batch - 1);
    return ok && bench_sql(c, "ANALYZE meta_namespaces, meta_files, meta_journal") &&
           (b->n_tablets == 1 || (split(b, c) && place_leaders(c)));
}

bool metadata_count_journal(struct mrd_conn *c, int64_t *out)
{
    static const char sql[] =
        "SELECT coalesce(sum(n), 0), count(*) FILTER (WHERE n IS DISTINCT FROM journal_seq) "
        "FROM meta_namespaces LEFT JOIN "
        "(SELECT ns_id, count(*) AS n FROM meta_journal GROUP BY ns_id) j USING (ns_id)";
    struct mrd_rows *rows = NULL;
    int64_t n_wrong;

    if (mrd_query(c, sql, &rows) != MRD_OK)
        return bench_sql_failed(c);
    (void)mrd_next(rows); /* an aggregate has one row */
    *out = mrd_get_int64(rows, 0);
    n_wrong = mrd_get_int64(rows, 1);
    mrd_rows_close(rows);
    return n_wrong == 0 ||
           bench_failed("%" PRId64 " namespaces disagree with their journals", n_wrong);
}
