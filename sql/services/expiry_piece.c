/* The slices of one piece of a pass, on the leader of its tablet. */
#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/row.h"
#include "sql/services/expiry_pieces.h"
#include "txn/jobs/job_pieces.h"
#include "txn/jobs/job_task.h"

enum { WAIT_MS = 1000 /* the longest that a slice sleeps */ };

struct piece_slice {
    struct expiry x;
    struct txn_schema_lease lease;
    const struct key_span *span;
    struct progress p;
};

/* The last error goes along, so that a piece does not log it in every pass. */
void expiry_piece_put_args(struct buf *out, const struct progress *p)
{
    buf_put_varint(out, p->table->id);
    buf_put_varint(out, p->flags & PASS_BACKWARD);
    buf_put_bytes(out, bytes_str(p->sqlstate));
}

/* A piece names its rows in SQL by two keys, so SQL must order them as they are stored. */
bool expiry_piece_keys(const struct expiry *x, const struct table *t, struct key_span *out)
{
    const struct index *key = expiry_key(t);
    struct buf start = {0}, end = {0};

    if (pass_obstacle(x, t) != NULL || index_is_stale(key) || t->partitioning != NULL)
        return false;
    for (size_t i = 0; i < key->n_parts; i++)
        if (key->parts[i].dir != KEY_ASC)
            return false;
    row_put_range(&start, &end, t, key);
    out->start = buf_finish_bytes(&start, x->slice->mem);
    out->end = buf_finish_bytes(&end, x->slice->mem);
    return true;
}

/* Returns whether the piece still has a table to work on. If not, the job will stop the pass. */
static bool load(struct piece_slice *k)
{
    struct job_slice *s = k->x.slice;
    struct rd args = rd_of(s->job.args), at = rd_of(s->job.at);
    const struct table *t = catalog_table_by_id(k->x.catalog, (uint32_t)rd_varint(&args));
    const char *first, *last;
    struct key_span keys;

    if (t == NULL || t->ttl_column == 0 || !expiry_piece_keys(&k->x, t, &keys) ||
        !key_span_contains(keys, k->span->start))
        return false;
    k->p = pass_new(t);
    k->p.flags = PASS_OPEN | ((unsigned)rd_varint(&args) & PASS_BACKWARD);
    k->p.sqlstate = rd_text(&args, s->mem);
    if (s->job.at.len == 0 || rd_u8(&at) != EXPIRY_PIECE_AT_ROWS)
        return !args.bad;
    first = rd_text(&at, s->mem);
    last = rd_text(&at, s->mem);
    k->p = pass_read(&at, s->mem);
    k->p.table = t;
    k->p.first = first;
    k->p.last = last;
    return !args.bad && !at.bad;
}

/* `p` is NULL for a piece without rows. */
static void store(struct job_slice *s, const struct progress *p)
{
    bool goes_on = p != NULL && (p->flags & PASS_OPEN) != 0;
    struct buf at = {0};

    buf_put_u8(&at, goes_on ? EXPIRY_PIECE_AT_ROWS : EXPIRY_PIECE_AT_END);
    if (goes_on) {
        ASSERT(p->first != NULL && p->last != NULL);
        buf_put_bytes(&at, bytes_str(p->first));
        buf_put_bytes(&at, bytes_str(p->last));
    }
    if (p != NULL)
        pass_write(&at, p);
    s->job.at = buf_finish_bytes(&at, s->mem);
}

/* Finds the key of the piece's first row, or of its last one. ST_NOTFOUND: it has none. */
static enum status find_edge(struct piece_slice *k, struct txn *txn, struct txn_scan_options o,
                             const char **out, struct err *err)
{
    const struct table *t = k->p.table;
    const struct index *ix = expiry_key(t);
    struct scanned_index scanned = {t, ix};
    const struct func_env env = {.enums = &k->x.catalog->enums};
    struct arena *mem = k->x.slice->mem;
    struct datum *row = arena_zalloc(mem, t->n_columns * sizeof *row);
    bool *wanted = arena_zalloc(mem, t->n_columns * sizeof *wanted);
    struct datum parts[CATALOG_KEY_PARTS_MAX];
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    struct buf text = {0};
    enum status st;

    for (size_t i = 0; i < ix->n_parts; i++)
        wanted[ix->parts[i].column] = true;
    row_keep_to_index(&o, &scanned);
    TRY(txn_scan_open(txn, &o, &scan, err));
    TRY(txn_scan_next(scan, &key, &value, err));
    TRY(row_decode(t, ix, key, value, wanted, row, mem, err));
    for (size_t i = 0; i < ix->n_parts; i++)
        parts[i] = row[ix->parts[i].column];
    expiry_put_key(&text, t, parts, &env, mem);
    *out = arena_strndup(mem, (const char *)text.ptr, text.len);
out:
    txn_scan_close(scan);
    buf_fini(&text);
    return st;
}

/* A tablet's bounds need not be keys of rows, so SQL cannot name them. It has no deadline, because
 * the first row may lie behind many deleted ones. */
static enum status find_rows(struct piece_slice *k, struct err *err)
{
    const struct txn_options how = {.mode = TXN_READ_ONLY, .cancel = k->x.slice->stop};
    struct txn_scan_options o = {.start = k->span->start, .end = k->span->end, .limit = 1};
    struct txn *txn = NULL;
    enum status st;

    TRY(txn_begin(k->x.db->opts.space, &how, &txn, err));
    if (!txn_set_schema(txn, &k->lease))
        TRY(err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                    "could not serialize access: the schema has changed"));
    txn_in_background(txn);
    TRY(find_edge(k, txn, o, &k->p.first, err));
    o.reverse = true;
    TRY(find_edge(k, txn, o, &k->p.last, err));
out:
    txn_free(txn);
    return st;
}

static enum status wait_or_take_turn(struct piece_slice *k, struct err *err)
{
    const int64_t wait_ns = WAIT_MS * (int64_t)NS_PER_MS;
    struct slow_rows *slow = k->x.db->slow_rows;
    struct job_slice *s = k->x.slice;
    int64_t rest_ns = k->p.rest_ns > 0 ? k->p.last_turn + k->p.rest_ns - expiry_now(&k->x) : 0;
    bool yields = slow_rows_have_head_start(slow);
    enum status st = ST_OK;

    if (yields || rest_ns > 0)
        st = job_task_sleep(s->task, yields || rest_ns > wait_ns ? wait_ns : rest_ns, err);
    else
        pass_take_turn(&k->x, &k->p);
    s->job.n_done += slow_rows_take_deleted(slow);
    if ((k->p.flags & PASS_FAILED) != 0)
        s->job.waits_for =
            arena_printf(s->mem, "it keeps expired rows (SQLSTATE %s)", k->p.sqlstate);
    else if (yields)
        s->job.waits_for = "a row is being deleted in the background";
    return st;
}

static enum status step_piece(void *arg, struct job_slice *s, struct err *err)
{
    const struct txn_patience how = {s->deadline_mono_ns, s->stop};
    struct piece_slice k = {.x = {.db = arg, .slice = s, .began_mono_ns = mono_now()},
                            .span = job_piece_span(s)};
    struct catalog *catalog = NULL;
    enum status st;

    ASSERT(k.span != NULL); /* no job has this kind */
    TRY(catalog_cache_current(k.x.db->cache, &how, &k.lease, &catalog, err));
    k.x.catalog = catalog;
    if (!load(&k))
        st = ST_NOTFOUND;
    else
        st = k.p.first == NULL ? find_rows(&k, err) : wait_or_take_turn(&k, err);
    if (st != ST_OK && st != ST_NOTFOUND)
        goto out;
    store(s, st == ST_OK ? &k.p : NULL);
    st = job_save(s, NULL, err);
out:
    catalog_unref(catalog);
    return st;
}

/* A node runs one statement at a time for each table, as the job itself does. */
void expiry_piece_register(struct sql_database *db)
{
    jobs_register(db->opts.jobs, &(struct job_kind){.name = EXPIRY_PIECE_KIND,
                                                    .arg = db,
                                                    .step = step_piece,
                                                    .tasks_max = 1,
                                                    .changes_data = true});
}
