#include "sql/ddl/dry_run.h"

#include <string.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "sql/catalog/names.h"
#include "sql/catalog/sequence.h"
#include "sql/catalog/snapshot.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/ddl/violations.h"
#include "sql/func/func_effects.h"
#include "sql/limits.h"
#include "txn/admin/distance.h"
#include "txn/gateway/draft.h"

struct dry_job {
    dry_job_fn *run;
    struct bytes args;
};

void dry_run_init(struct dry_run *d, const struct dry_run_options *options, size_t memory)
{
    *d = (struct dry_run){.o = *options, .searched.lists = true, .rekeyed.lists = true};
    arena_init(&d->mem, memory);
}

void dry_run_fini(struct dry_run *d)
{
    txn_free(d->own_reader);
    txn_free(d->draft);
    txn_local_free(d->draft_local);
    catalog_unref(d->catalog);
    pending_builds_clear(&d->pending_builds);
    uses_fini(&d->rekeyed);
    uses_fini(&d->searched);
    ARRAY_FINI(&d->jobs);
    ARRAY_FINI(&d->notes);
    ARRAY_FINI(&d->violations);
    ARRAY_FINI(&d->passes);
    ARRAY_FINI(&d->locks);
    arena_fini(&d->mem);
}

/* The snapshot */

static void reserve_id(struct dry_run *d, uint32_t id)
{
    if (id >= d->next_id && !catalog_is_temp(id))
        d->first_id = d->next_id = id + 1;
}

bool dry_run_has_created(const struct dry_run *d, uint32_t id)
{
    return id >= d->first_id && id < d->next_id;
}

static enum status copy_block_changes(struct dry_run *d, struct err *err)
{
    struct catalog_writes written;
    struct buf key = {0};
    enum status st;

    TRY(catalog_written(d->reader, &d->mem, &written, err));
    for (const struct catalog_edit *e = written.items; e < written.items + written.n; e++) {
        reserve_id(d, e->id);
        buf_reset(&key);
        catalog_object_key(&key, e->id);
        TRY(e->gone ? txn_delete(d->draft, buf_bytes(&key), err)
                    : txn_put(d->draft, buf_bytes(&key), e->row, err));
    }
out:
    buf_fini(&key);
    return st;
}

static enum status open_own_reader(struct dry_run *d, const struct ddl_env *env,
                                   struct txn_local *local, struct err *err)
{
    const struct txn_options snapshot = {.mode = TXN_READ_ONLY,
                                         .read_ts = txn_read_ts(d->draft),
                                         .deadline_mono_ns = env->deadline_mono_ns,
                                         .cancel = env->cancel};
    enum status st = txn_begin(env->space, &snapshot, &d->own_reader, err);

    d->reader = d->own_reader;
    if (st == ST_OK && local != NULL)
        txn_use_local(d->reader, local);
    return st;
}

static void copy_pending_builds(struct dry_run *d, const struct pending_builds *pending)
{
    const size_t size = pending->n * sizeof *pending->items;

    if (size > 0)
        d->pending_builds =
            (struct pending_builds){memcpy(xmalloc(size), pending->items, size), pending->n};
}

static enum status take_snapshot(struct dry_run *d, const struct ddl_env *env,
                                 struct dry_run_host host, struct err *err)
{
    const struct txn_patience how = ddl_patience(env);
    enum status st;

    TRY(catalog_cache_consistent(env->cache, env->space, &how, &d->draft, &d->catalog, err));
    reserve_id(d, CATALOG_FIRST_ID);
    for (size_t i = 0; i < d->catalog->n_objects; i++)
        reserve_id(d, d->catalog->objects[i].id);
    txn_make_draft(d->draft);
    d->draft_local = violations_new_store(d);
    txn_use_local(d->draft, d->draft_local);
    if (host.txn == NULL)
        return open_own_reader(d, env, host.local, err);
    copy_pending_builds(d, env->pending_builds);
    TRY(txn_peek_prepare(host.txn, err));
    TRY(copy_block_changes(d, err));
out:
    return st;
}

/* Expressions */

/* Like a real sequence, it never repeats a value. */
static enum status next_value(void *dry_run, int64_t oid, int64_t *out, struct err *err)
{
    struct dry_run *d = dry_run;

    (void)oid, (void)err;
    *out = ++d->n_sequence_values;
    if (*out == 1 && d->o.violations_max > 0)
        dry_run_note(d, "nextval() gave 1, 2, 3 and so on here, and not the sequence's values.");
    return ST_OK;
}

static enum status refuse_sequence(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                   "cannot change a sequence in EXPLAIN");
}

static enum status refuse_next(void *arg, int64_t oid, int64_t *out, struct err *err)
{
    (void)arg, (void)oid, (void)out;
    return refuse_sequence(err);
}

static enum status refuse_set(void *arg, int64_t oid, int64_t value, bool called, struct err *err)
{
    (void)arg, (void)oid, (void)value, (void)called;
    return refuse_sequence(err);
}

/* Returns the session's environment without its means to change sequences or to take advisory
 * locks. A routine that has called EXPLAIN does not run the statements of functions either,
 * because they could write in its transaction. */
static const struct func_env *harmless_env(struct dry_run *d, const struct func_env *session)
{
    struct func_env *env = ARENA_COPY(&d->mem, session, 1, 0);

    env->locks = NULL;
    if (env->runs != NULL && env->runs->running != NULL)
        env->runs = NULL;
    if (session->sequences != NULL) {
        struct func_sequences *sequences = ARENA_COPY(&d->mem, session->sequences, 1, 0);

        sequences->next = next_value;
        sequences->next_arg = d;
        sequences->next_uncached = refuse_next;
        sequences->set = refuse_set;
        env->sequences = sequences;
    }
    return env;
}

enum status dry_run_read_sequence(struct change *c, uint32_t id, struct sequence_state *out,
                                  struct err *err)
{
    const struct dry_run *d = c->env->dry_run;
    const struct txn_peek before = txn_peek_begin(d->reader, txn_read_ts(d->draft));
    enum status st = sequence_get(d->reader, id, TXN_LOCK_NONE, out, err);

    txn_peek_end(d->reader, before);
    return st == ST_NOTFOUND ? sequence_get(d->draft, id, TXN_LOCK_NONE, out, err) : st;
}

/* Statements */

enum status dry_run_catalog(struct dry_run *d, struct catalog **out, struct err *err)
{
    struct catalog_writes written;
    enum status st = catalog_written(d->draft, &d->mem, &written, err);

    return st == ST_OK ? catalog_with_writes(d->catalog, &written, out, err) : st;
}

/* Tries what COMMIT would do for the index builds that the statement has left to it. */
static enum status try_commit(struct dry_run *d, const struct ddl_env *env, size_t first_build,
                              struct err *err)
{
    struct pending_builds added = {d->pending_builds.items + first_build,
                                   d->pending_builds.n - first_build};
    struct catalog *after = NULL;
    enum status st;

    TRY(dry_run_catalog(d, &after, err));
    TRY(pending_builds_create_jobs(&added, env, after, err));
    dry_run_note(d, "COMMIT starts the job and waits for it.");
    TRY(dry_run_finish_jobs(env, err));
out:
    catalog_unref(after);
    return st;
}

/* The schema pg_temp exists only once the session has a store for temporary objects. */
static enum status use_temp_schema(struct dry_run *d, struct ddl_env *io, struct catalog **out_made,
                                   struct err *err)
{
    enum status st = ST_OK;

    if (d->next_temp_id == 0)
        d->next_temp_id = *io->temp_id != 0 ? *io->temp_id : CATALOG_TEMP + 1;
    io->temp_id = &d->next_temp_id;
    if (catalog_object_by_id(io->temp_catalog, CATALOG_TEMP) != NULL)
        return ST_OK;
    TRY(catalog_with_temp(io->temp_catalog, d->draft_local, io->temp_catalog->from, out_made, err));
    io->temp_catalog = *out_made;
out:
    return st;
}

enum status dry_run_statement(struct dry_run *d, const struct ddl_env *env,
                              struct dry_run_host host, const struct stmt *stmt, struct err *err)
{
    struct catalog *with_temp = NULL;
    struct ddl_env own = *env;
    bool were_forbidden = thread_forbids_effects;
    size_t n_builds;
    tstamp ts;
    enum status st;

    thread_forbids_effects = true;
    d->in_block = host.in_block;
    if (host.txn != NULL) /* the session may have begun it again since the last statement */
        d->reader = host.txn;
    if (d->catalog == NULL)
        TRY(take_snapshot(d, env, host, err));
    n_builds = d->pending_builds.n;
    own.dry_run = d;
    own.txn = d->in_block || env->temp_id != NULL ? d->draft : NULL;
    own.env = harmless_env(d, env->env);
    own.pending_builds = &d->pending_builds;
    own.changed = &d->changes;
    d->rtt_ns = txn_farthest_rtt_ns(own.space);
    own.row_seq = NULL;
    own.busy_table = NULL;
    own.catch_up = NULL;
    if (env->temp_id != NULL)
        TRY(use_temp_schema(d, &own, &with_temp, err));
    TRY(ddl_run(&own, stmt, &ts, err));
    if (d->pending_builds.n > n_builds)
        TRY(try_commit(d, &own, n_builds, err));
    TRY(limit_memory(&d->mem, err));
    TRY(txn_answer(d->reader, err));
out:
    thread_forbids_effects = were_forbidden;
    catalog_unref(with_temp);
    return st;
}

size_t dry_run_begin_change(const struct ddl_env *env)
{
    struct dry_run *d = env->dry_run;

    for (size_t i = 0; env->txn == NULL && i < d->locks.n; i++)
        d->locks.items[i].is_held = false;
    return txn_savepoint(d->draft);
}

/* A statement may try another way after a change has failed. */
void dry_run_end_change(const struct ddl_env *env, size_t start, bool has_failed)
{
    struct txn *draft = env->dry_run->draft;

    if (has_failed && txn_rollback_to(draft, start, NULL) != ST_OK) /* the draft has ended */
        return;
    txn_release(draft, start);
}

void dry_run_note(struct dry_run *d, const char *text)
{
    for (size_t i = 0; i < d->notes.n; i++) {
        if (strcmp(d->notes.items[i], text) == 0)
            return;
    }
    *ARRAY_PUSH(&d->notes) = arena_strdup(&d->mem, text);
}

/* Locks */

static struct planned_lock *find_lock(const struct dry_run *d, uint32_t relation)
{
    for (size_t i = 0; i < d->locks.n; i++) {
        if (d->locks.items[i].lock.table == relation)
            return &d->locks.items[i];
    }
    return NULL;
}

static bool holds(const struct planned_lock *l, struct table_lock wanted)
{
    return l != NULL && l->is_held &&
           (l->lock.mode == wanted.mode || table_lock_covers(l->lock, wanted));
}

/* No other session knows of a relation that the transaction has created. */
static bool is_shared(const struct dry_run *d, uint32_t relation)
{
    return catalog_object_by_id(d->catalog, relation) != NULL;
}

bool dry_run_has_locks(const struct dry_run *d, const struct table_lock *locks, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (is_shared(d, locks[i].table) && !holds(find_lock(d, locks[i].table), locks[i]))
            return false;
    }
    return true;
}

static void record_lock(const struct change *c, struct table_lock lock, enum writer_effect effect)
{
    struct dry_run *d = c->env->dry_run;
    struct planned_lock *l = find_lock(d, lock.table);

    if (!is_shared(d, lock.table) || holds(l, lock))
        return;
    if (l == NULL) {
        const struct catalog *names = c->catalog != NULL ? c->catalog : d->catalog;

        l = ARRAY_PUSH(&d->locks);
        *l = (struct planned_lock){
            .relation = names_show_full(names, catalog_object_by_id(names, lock.table), &d->mem)};
    }
    l->lock = lock;
    l->is_held = true;
    if (effect > l->effect)
        l->effect = effect;
}

void dry_run_lock(const struct change *c, const struct table_lock *locks, size_t n,
                  enum table_queueing queueing)
{
    for (size_t i = 0; i < n; i++)
        record_lock(c, locks[i], queueing == TABLE_YIELDS ? WRITERS_PASS : WRITERS_WAIT);
}

/* The session takes these locks, after the change or when it reads a table (altered_tables.h). */
void dry_run_alter_online(const struct change *c, const struct table_lock *locks, size_t n)
{
    struct dry_run *d = c->env->dry_run;
    bool redefines = c->env->stmt != NULL && c->env->stmt->kind != STMT_GRANT;

    for (size_t i = 0; c->env->txn != NULL && i < n; i++) {
        const struct table_lock lock = {locks[i].table, TABLE_SHARE};

        if ((redefines && d->o.locks_altered) || txn_has_table_lock(d->reader, lock))
            record_lock(c, lock, WRITERS_WAIT);
        else if (redefines && !dry_run_has_locks(d, &lock, 1))
            dry_run_note(d, "Writers wait as soon as the transaction reads an altered table.");
    }
}

/* Jobs */

enum status ddl_create_job(struct change *c, dry_job_fn *instead, const struct job_order *order,
                           struct err *err)
{
    struct dry_run *d = c->env->dry_run;

    if (d == NULL)
        return job_create(c->env->jobs, c->txn, order, &c->job, err);
    *ARRAY_PUSH(&d->jobs) = (struct dry_job){instead, arena_copy(&d->mem, order->args)};
    c->job = UINT64_MAX;
    return ST_OK;
}

enum status ddl_save_job(struct change *c, struct job_slice *s, struct err *err)
{
    return c->env->dry_run != NULL ? ST_OK : job_save(s, c->txn, err);
}

static enum status run_job(struct change *c, const void *arg, struct err *err)
{
    const struct dry_job *job = arg;

    return job->run(c, &(struct job_slice){.job.args = job->args, .mem = c->mem}, err);
}

enum status dry_run_finish_jobs(const struct ddl_env *env, struct err *err)
{
    struct dry_run *d = env->dry_run;
    struct ddl_env of_job = *env;
    enum status st = ST_OK;
    tstamp ts;

    of_job.stmt = NULL;
    of_job.txn = NULL;
    for (size_t i = 0; st == ST_OK && i < d->jobs.n; i++) {
        d->n_finished_jobs++;
        st = ddl_change(&of_job, run_job, &d->jobs.items[i], NULL, &ts, err);
    }
    d->jobs.n = 0;
    return st;
}
