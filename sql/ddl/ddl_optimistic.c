/*
 * ADD PRIMARY KEY in one pass, for a large table that has no writers, as after a load.
 *
 * One transaction copies a snapshot of the rows into bulk-load spans, without locks, and finds
 * duplicates and NULLs on the way. It then locks the table, and commits only if no row has been
 * written since the snapshot. Otherwise the copy is abandoned, and the caller uses jobs.
 */
#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/ddl/ddl_writers.h"
#include "sql/ddl/dry_run_hooks.h"
#include "txn/admin/span_size.h"
#include "txn/gateway/unchanged.h"

enum {
    /* Bounds the work that a writer can spoil, and the scan for which writers wait at the end. */
    TABLE_BYTES_MAX = 1024 * 1024 * 1024,
    LOCK_WAIT_MS = 25 /* new writers queue behind this wait */
};

struct attempt {
    const struct alter_table_stmt *s;
    bool *copied; /* a run of the change has begun to copy; no other one does */
    bool *done;   /* the last run has altered the table */
};

static enum status is_eligible(struct change *c, const struct object *o, bool *out, struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);
    struct buf start = {0}, end = {0};
    uint64_t bytes = 0;
    enum status st;

    *out = false;
    if (o == NULL || o->table == NULL || object_is_matview(o) || catalog_is_temp(o->id) ||
        o->table->partitioning != NULL || o->table->partition_of != 0)
        return ST_OK;
    row_put_range(&start, &end, o->table, &o->table->indexes[0]);
    st = txn_span_size(c->env->space, &(struct key_span){buf_bytes(&start), buf_bytes(&end)}, 1,
                       NULL, &how, &bytes, err);
    *out = bytes <= TABLE_BYTES_MAX;
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

static enum status change_in_one_pass(struct change *c, const void *arg, struct err *err)
{
    const struct attempt *a = arg;
    const struct object *o = ddl_find(c, &a->s->table);
    bool eligible = false;
    enum status st = ST_OK;

    *a->done = false;
    if (!*a->copied)
        TRY(is_eligible(c, o, &eligible, err));
    if (!eligible)
        return ST_OK;
    c->schema = o->schema;
    TRY(ddl_claim_table(c, o->table, err));
    *a->copied = true;
    TRY(ddl_alter_unlocked(c, o->table, a->s, err));
    *a->done = true;
out:
    return st;
}

enum status ddl_try_key_in_one_pass(const struct ddl_env *env, const struct alter_table_stmt *s,
                                    bool *out_done, tstamp *out_ts, struct err *err)
{
    bool copied = false;
    struct attempt a = {s, &copied, out_done};
    struct err why;
    enum status st;

    *out_done = false;
    if (s->actions[0].constraint.options.deferrable)
        return ST_OK; /* the rows would keep their order, so an index is cheaper */
    st = ddl_change(env, change_in_one_pass, &a, NULL, out_ts, &why);
    if (st == ST_OK)
        return ST_OK;
    *out_done = false;
    if (st == ST_RETRY || strcmp(why.sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0)
        return ST_OK; /* jobs outlast an outage, and need no old snapshot */
    if (err != NULL)
        *err = why;
    return st;
}

enum status alter_lock_unchanged(const struct alter *a, struct err *err)
{
    struct change *c = a->b.c;
    struct buf start = {0}, end = {0};
    enum status st;

    if (c->env->dry_run != NULL) { /* the wait below is too short for a queue to form */
        dry_run_lock(c, &(struct table_lock){a->old->id, TABLE_EXCLUSIVE}, 1, TABLE_YIELDS);
        dry_run_note(c->env->dry_run,
                     "If the table is written meanwhile, jobs build the key and "
                     "rewrite the table again, which takes several times as long.");
        return ST_OK;
    }
    TRY(txn_await_gateways(c->txn, err));
    row_put_range(&start, &end, a->old, &a->old->indexes[0]);
    txn_set_lock_timeout(c->txn, LOCK_WAIT_MS * (int64_t)NS_PER_MS);
    st = ddl_await_writers(c, &a->old, 1, TABLE_EXCLUSIVE, err);
    if (st == ST_OK)
        st = txn_lock_unchanged(c->txn, buf_bytes(&start), buf_bytes(&end), err);
    txn_set_lock_timeout(c->txn, c->env->lock_timeout_ns);
    if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) == 0)
        st = err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                     "could not serialize access: table \"%s\" has a writer", a->old->name);
out:
    buf_fini(&start);
    buf_fini(&end);
    return st;
}
