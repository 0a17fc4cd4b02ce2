/*
 * The job that builds an index: entries are made from the rows, in chunks, each a transaction that locks the rows it reads;
 * then the index becomes public, for REINDEX in the place of an older one. A duplicate found on the way, or any other error, takes it out again.
 * The same chunks copy the rows of a table that is rewritten (ddl_rewrite.c).
 * The entries of a large table are sorted before they are written (ddl_sorted_fill.c).
 */
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/bind/load_usage.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/cluster_mode.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/row.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/catalog/table_job.h"
#include "sql/ddl/ddl_busy.h"
#include "sql/ddl/ddl_chunk.h"
#include "sql/ddl/ddl_entry_sorter.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_job_share.h"
#include "sql/ddl/ddl_pace.h"
#include "sql/ddl/ddl_sorted_fill.h"
#include "sql/ddl/ddl_spread.h"
#include "sql/ddl/ddl_writers.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/ddl/index_settings.h"
#include "sql/exec/exec_rules.h"
#include "sql/exec/exec_write.h"
#include "sql/limits.h"
#include "sql/sysviews/virtual_pg.h"
#include "txn/admin/distance.h"
#include "txn/core/lock.h"

enum {
    CHUNK_WAIT_MS = 25, /* for a lock: writers of all its rows wait behind it */
    ROWS_NOW = 20000    /* in a block */
};

static const char build_kind[] = TABLE_JOB_BUILD;

/* The index of a job. */
struct build {
    const struct ddl_env *env;
    struct job_slice *slice;
    uint32_t table_id, index_id;
    uint32_t replaced_id; /* REINDEX; 0: none */
};

static struct build build_of(const struct ddl_env *env, struct job_slice *s)
{
    struct rd r = rd_of(s->job.args);
    struct build b = {.env = env, .slice = s};

    b.table_id = (uint32_t)rd_varint(&r);
    b.index_id = (uint32_t)rd_varint(&r);
    b.replaced_id = rd_left(&r) > 0 ? (uint32_t)rd_varint(&r) : 0;
    return b;
}

static enum status try_build(struct change *c, struct job_slice *s, struct err *err);

enum status ddl_create_build(struct change *c, const struct table *t, const struct index *ix,
                             uint32_t replaced_id, struct err *err)
{
    struct buf args = {0};
    const char *what = arena_printf(c->mem, "%s %s on %s", ix->constraint ? "constraint" : "index",
                                    ix->name, t->name);
    enum status st;

    buf_put_varint(&args, t->id);
    buf_put_varint(&args, ix->id);
    buf_put_varint(&args, replaced_id);
    st = ddl_create_job(c, try_build,
                        &(struct job_order){.kind = build_kind,
                                            .what = what,
                                            .args = buf_bytes(&args),
                                            .lock_timeout_ns = c->env->lock_timeout_ns},
                        err);
    buf_fini(&args);
    return st;
}

static enum status index_gone(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                   "the index was dropped during its backfill");
}

/* The end. */

/* A copy of the index's table, and the index in it; NULL if either is gone. */
static struct table *copy_table(struct change *c, const struct build *b, struct index **out_ix)
{
    const struct table *t = catalog_table_by_id(c->catalog, b->table_id);
    const struct index *ix = table_index_by_id(t, b->index_id);
    struct table *copy;

    if (ix == NULL)
        return NULL;
    copy = table_copy(c, t, 0);
    *out_ix = (struct index *)(uintptr_t)&copy->indexes[ix - t->indexes]; /* our own copy */
    return copy;
}

void ddl_remove_index(struct table *copy, const struct index *ix)
{
    size_t behind = (size_t)(&copy->indexes[--copy->n_indexes] - ix);

    memmove((struct index *)(uintptr_t)ix, ix + 1, behind * sizeof *ix); /* our own copy */
}

static enum status change_publish(struct change *c, const void *arg, struct err *err)
{
    const struct build *b = arg;
    struct index *ix;
    struct table *copy = copy_table(c, b, &ix);
    enum status st = ST_OK;

    if (copy == NULL || ix->state == INDEX_PUBLIC) /* by a node that has taken the job over */
        return index_gone(err);
    ix->state = INDEX_PUBLIC;
    if (b->replaced_id != 0)
        TRY(ddl_replace_index(c, copy, b->replaced_id, b->index_id, err));
    b->slice->job.state = JOB_DONE;
    TRY(put_table(c, copy, err));
    TRY(ddl_save_job(c, b->slice, err));
out:
    return st;
}

static enum status change_undo(struct change *c, const void *arg, struct err *err)
{
    const struct build *b = arg;
    struct index *ix;
    struct table *copy = copy_table(c, b, &ix);
    enum status st = ST_OK;

    if (copy != NULL) {
        ddl_remove_index(copy, ix);
        ddl_own_columns(c, copy, 0);
        ddl_forget_computed(c, copy);
        TRY(put_table(c, copy, err));
        TRY(ddl_forget(c, catalog_table_by_id(c->catalog, b->table_id), b->index_id, err));
    }
    c->changed = true;
    TRY(job_save(b->slice, c->txn, err));
out:
    return st;
}

static enum status change(const struct build *b, change_fn fn, struct err *err)
{
    return ddl_change_in_job(b->env, b->slice, b->table_id, fn, b, err);
}

static enum status undo_build(void *arg, struct job_slice *s, struct err *err)
{
    struct build b = build_of(arg, s);

    return change(&b, change_undo, err);
}

/*
 * Indexes that servers without jobs have left half made: every writer keeps them, nobody reads them, and a constraint
 * among them cannot be dropped. A job without arguments gives each of them a job of its own.
 */

static bool has_job(const struct job *jobs, size_t n, const struct table *t, const struct index *ix)
{
    for (size_t i = 0; i < n; i++) {
        struct rd r = rd_of(jobs[i].args);

        if (!job_ended(&jobs[i]) && strcmp(jobs[i].kind, build_kind) == 0 &&
            rd_varint(&r) == t->id && rd_varint(&r) == ix->id)
            return true;
    }
    return false;
}

static enum status change_adopt(struct change *c, const void *arg, struct err *err)
{
    const struct build *b = arg;
    struct job *jobs;
    size_t n;
    enum status st;

    TRY(jobs_list(c->txn, TXN_LOCK_SHARED, c->mem, &jobs, &n, err));
    for (size_t i = 0; i < c->catalog->n_tables; i++) {
        const struct table *t = c->catalog->tables[i];

        for (size_t k = 0; k < t->n_indexes; k++) {
            const struct index *ix = &t->indexes[k];

            if (ix->state == INDEX_WRITE_ONLY && !has_job(jobs, n, t, ix))
                TRY(ddl_create_build(c, t, ix, 0, err));
        }
    }
    b->slice->job.state = JOB_DONE;
    c->changed = true;
    TRY(job_save(b->slice, c->txn, err));
out:
    return st;
}

/* Once in the life of a process: nobody leaves such indexes any more. */
static enum status wanted(void *arg, struct txn *t, bool *out, struct err *err)
{
    struct ddl_env *env = arg;
    struct catalog *c = NULL;
    enum status st = ST_OK;

    if (env->orphans_seen)
        return ST_OK;
    TRY(catalog_load(t, TXN_LOCK_NONE, &system_views, &c, err));
    for (size_t i = 0; i < c->n_tables; i++) {
        for (size_t k = 0; k < c->tables[i]->n_indexes; k++)
            *out |= c->tables[i]->indexes[k].state == INDEX_WRITE_ONLY;
    }
    env->orphans_seen = true;
    catalog_unref(c);
out:
    return st;
}

/* In the statement. */

bool ddl_rows_may_refuse(const struct table *t, const struct index *ix)
{
    bool computes = ix->partial;

    for (size_t i = 0; i < ix->n_parts; i++)
        computes |= t->columns[ix->parts[i].column].computed_sql != NULL;
    return computes || index_is_unique(ix) || ix->exclusion != NULL;
}

enum status ddl_check_index_built(const struct change *c, const char *name, struct err *err)
{
    const struct index *ix;
    const struct table *t = catalog_index(c->catalog, c->schema, name, &ix);

    /* A block may be unable to wait, and need not if no row can make the build fail. */
    if (t == NULL || ddl_index_counts(c, t, ix) ||
        (c->env->txn != NULL && !ddl_rows_may_refuse(t, ix)))
        return ST_OK;
    ddl_note_busy(c->env, t->id);
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                  "index \"%s\" of table \"%s\" is being built", ix->name, t->name);
    return err_hint(err, "Try again when its job has ended. Use SHOW JOBS to follow it.");
}

static enum status fill_in_change(struct change *c, const struct table *t, const struct index *ix,
                                  enum table_mode mode, size_t n_max, bool *out, struct err *err)
{
    struct buf start = {0}, end = {0};
    struct arena row_mem;
    struct chunk k = {.mem = &row_mem,
                      .txn = c->txn,
                      .catalog = c->catalog,
                      .database = c->env->env != NULL ? c->env->env->database : NULL,
                      .guests = &c->env->guests,
                      .lender = load_lender_for_build(c->catalog, c->env->env, t, c->mem),
                      .limits = {c->env->deadline_mono_ns, c->env->cancel}};
    bool whole, large = false;
    const char *settings;
    enum status st = ST_OK;

    arena_init(&row_mem, 0);
    TRY(index_settings_record(c, t, ix, &settings, err));
    TRY(chunk_init(&k, t, ix, c->env->env != NULL ? c->env->env->zone : NULL, settings, c->mem,
                   err));
    /* No job would see temporary rows; no writer waits for the transaction's own; and what rows can refuse must be known before COMMIT. */
    whole = n_max == SIZE_MAX || catalog_is_temp(t->id) || ddl_rows_are_own(c, t) ||
            ddl_rows_may_refuse(t, ix) || k.lender != 0;
    if (!whole)
        TRY(ddl_has_long_keys(c, t, ix, &whole, err));
    if (whole)
        n_max = k.bytes_max = SIZE_MAX;
    row_put_range(&start, &end, t, &t->indexes[0]);
    if (!whole)
        TRY(ddl_has_rows(c->env, t, n_max, &large, err));
    TRY(large ? ddl_claim_table(c, t, err) : ddl_lock_table(c, t, mode, err));
    if (!large) /* the job reads all rows anyway */
        TRY(c->env->dry_run != NULL
                ? dry_run_fill(c, &k, false, err)
                : chunk_fill_rows(&k, buf_bytes(&start), buf_bytes(&end), n_max, err));
    *out = k.done;
out:
    chunk_fini(&k);
    arena_fini(&row_mem);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status ddl_fill_now(struct change *c, const struct table *t, const struct index *ix,
                         enum table_mode mode, bool *out, struct err *err)
{
    const struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    const char *settings;

    *out = false;
    if (c->env->txn == NULL && !stored_differs_in_zone(&opts, t, ix) &&
        load_lender_for_build(c->catalog, c->env->env, t, c->mem) == 0)
        return index_settings_record(c, t, ix, &settings, err); /* for the job */
    return fill_in_change(c, t, ix, mode, ROWS_NOW, out, err);
}

enum status ddl_fill_all(struct change *c, const struct table *t, const struct index *ix,
                         struct err *err)
{
    bool done;

    return fill_in_change(c, t, ix, TABLE_SHARE, SIZE_MAX, &done, err);
}

static enum status try_build(struct change *c, struct job_slice *s, struct err *err)
{
    const struct build b = build_of(c->env, s);
    const struct table *t = catalog_table_by_id(c->catalog, b.table_id);
    const struct index *ix = table_index_by_id(t, b.index_id);
    struct chunk k = {.txn = c->txn,
                      .catalog = c->catalog,
                      .database = c->env->env->database,
                      .guests = &c->env->guests,
                      .limits = ddl_patience(c->env)};
    enum status st;

    TRY(chunk_init(&k, t, ix, NULL, index_settings_of(c->catalog, t, ix, c->mem), c->mem, err));
    TRY(dry_run_fill(c, &k, true, err));
    TRY(change_publish(c, &b, err));
out:
    chunk_fini(&k);
    return st;
}

/* What a chunk was planned with. */
struct chunk_schema {
    const struct build *build;
    const struct catalog *catalog;
    struct txn *txn;
};

/* A slow row may outlast its schema lease, and changes of other objects. */
static enum status renew_schema(void *arg, struct err *err)
{
    const struct chunk_schema *was = arg;
    const struct build *b = was->build;
    const struct txn_patience how = {.cancel = b->slice->stop};
    struct txn_schema_lease lease;
    struct catalog *now = NULL;
    const struct table *table;
    enum status st;

    TRY(catalog_cache_current(b->env->cache, &how, &lease, &now, err));
    table = catalog_table_by_id(now, b->table_id);
    if (table == NULL || catalog_mode(now).kind != catalog_mode(was->catalog).kind ||
        table->version != catalog_table_by_id(was->catalog, b->table_id)->version)
        st = err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                     "could not serialize access: the table has changed during its backfill");
    else
        txn_set_schema(was->txn, &lease);
out:
    catalog_unref(now);
    return st;
}

/* Fills the next chunk in the order of the table, and updates s->job. */
static enum status fill_unsorted(struct chunk *k, struct job_slice *s, struct err *err)
{
    struct bytes at = s->job.at,
                 from = at.len > 1 ? bytes_of(at.ptr + 1, at.len - 1) : bytes_of(NULL, 0);
    enum status st;

    TRY(chunk_fill_from(k, s, from, s->pace, err));
    s->job.at = arena_copy(s->mem, buf_bytes(&k->next));
    s->job.n_done += k->n_rows;
out:
    return st;
}

/* Returns the primary index for a rewrite, or NULL if the work is no longer wanted. The job's row
 * does not fence a piece (J10). But its chunk commits within this catalog's schema lease, and so
 * before the change that ends the job. */
static const struct index *index_to_fill(const struct build *b, const struct table *table)
{
    const struct index *ix = table_index_by_id(table, b->index_id);

    if (table != NULL && table->rewrite.first_index == b->index_id)
        return &table->indexes[0];
    if (ix != NULL && ix->state == INDEX_PUBLIC && job_piece_span(b->slice) != NULL)
        return NULL;
    return ix;
}

/* One transaction. The catalog is that of now: other changes may run beside the filling. */
static enum status fill_chunk(const struct build *b, size_t *out_bytes, struct err *err)
{
    enum status st = ST_OK;
    struct job_slice *s = b->slice;
    struct txn_patience how = {s->deadline_mono_ns, s->stop};
    struct txn_schema_lease lease;
    struct catalog *catalog = NULL;
    const struct table *table;
    const struct index *ix;
    struct arena row_mem;
    struct chunk k = {.mem = &row_mem, .guests = &b->env->guests, .limits = how};
    struct chunk_schema schema;
    struct sorted_fill *sorted = NULL;
    tstamp ts;

    arena_init(&row_mem, 0);
    TRY(catalog_cache_current(b->env->cache, &how, &lease, &catalog, err));
    table = catalog_table_by_id(catalog, b->table_id);
    ix = index_to_fill(b, table);
    if (ix == NULL) {
        st = index_gone(err);
        goto out;
    }
    if (!MUTATED(job_wins_deadlock))
        s->age = LOCK_AGE_OF_JOB;
    TRY(job_begin(s, &k.txn, err));
    k.catalog = catalog;
    k.database = table_job_database(catalog, table);
    TRY(chunk_init(&k, table, ix, NULL, index_settings_of(catalog, table, ix, s->mem), s->mem,
                   err));
    if (!MUTATED(backfill_unbounded))
        txn_set_schema(k.txn, &lease);
    schema = (struct chunk_schema){b, catalog, k.txn};
    if (s->deadline_mono_ns == 0)
        txn_on_schema(k.txn, renew_schema, &schema);
    txn_in_background(k.txn);
    st = sorted_fill_find(b->env, &k, s, &sorted, err);
    if (st == ST_OK)
        st = sorted != NULL ? sorted_fill_step(sorted, &k, s, err) : fill_unsorted(&k, s, err);
    st = ddl_retry_if_interrupted(st, err);
    place_hide_values(catalog, b->table_id, st, err);
    TRY(st);
    if (s->deadline_mono_ns == 0)
        TRY(renew_schema(&schema, err));
    TRY(job_save(s, k.txn, err));
    TRY(txn_commit_wait(k.txn, &ts, err));
    if (sorted != NULL)
        sorted_fill_committed(sorted, s, ts);
    *out_bytes = k.n_bytes;
out:
    chunk_fini(&k);
    txn_free(k.txn);
    catalog_unref(catalog);
    arena_fini(&row_mem);
    return st;
}

bool ddl_is_filled(const struct job_slice *s)
{
    return s->job.at.len > 0 && s->job.at.ptr[0] == PHASE_PUBLISH;
}

enum status ddl_fill_slice(const struct ddl_env *env, struct job_slice *s, uint32_t table_id,
                           uint32_t index_id, struct err *err)
{
    struct build b = {.env = env, .slice = s, .table_id = table_id, .index_id = index_id};
    int64_t began;
    size_t n_bytes = 0;
    bool is_spread;
    enum status st = ddl_spread_slice(env, s, table_id, PHASE_PUBLISH, &is_spread, err);

    if (st != ST_OK || is_spread)
        return st;
    began = mono_now();
    if (s->pace == 0)
        s->pace = PACE_ROWS_USUAL;
    /* Chunks shrink towards a row that stays locked, until that one is waited for alone. */
    if (s->pace > 1 && s->lock_timeout_ns > CHUNK_WAIT_MS * NS_PER_MS)
        s->lock_timeout_ns = CHUNK_WAIT_MS * NS_PER_MS;
    if (s->pace == 1) /* one row takes as long as it needs */
        s->deadline_mono_ns = 0;
    st = fill_chunk(&b, &n_bytes, err);
    if (st == ST_OK)
        s->pace = pace_after_commit(s->pace, n_bytes, mono_now() - began,
                                    txn_farthest_rtt_ns(env->space));
    else if (st == ST_ABORT)
        s->pace = (s->pace + 1) / 2; /* a small chunk gets through between writers */
    else if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) == 0)
        s->pace = (s->pace + 3) / 4;
    else if (st == ST_RETRY && s->pace > PACE_ROWS_MAX)
        s->pace /= 2; /* a slow link may not carry such a chunk within the slice */
    else if (st == ST_RETRY && mono_now() >= s->deadline_mono_ns)
        s->pace = (s->pace + 3) / 4; /* its expressions or its commit outlasted the slice */
    return st;
}

static enum status step_build(void *arg, struct job_slice *s, struct err *err)
{
    struct build b = build_of(arg, s);

    if (s->job.args.len == 0)
        return change(&b, change_adopt, err);
    return ddl_is_filled(s) ? change(&b, change_publish, err)
                            : ddl_fill_slice(b.env, s, b.table_id, b.index_id, err);
}

static enum status step_in_share(void *env, struct job_slice *s, struct err *err)
{
    return job_share_step(env, step_build, s, err);
}

void ddl_register_build(struct ddl_env *env)
{
    struct job_kind kind = {.name = build_kind,
                            .changes_data = true,
                            .restored = true,
                            .arg = env,
                            .tasks_max = JOB_SHARE_ALL_TASKS,
                            .step = step_in_share,
                            .undo = undo_build,
                            .has_lost_target = job_has_lost_table,
                            .wanted = wanted,
                            .wanted_what = "remove incomplete indexes"};

    jobs_register(env->jobs, &kind);
}
