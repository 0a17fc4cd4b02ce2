/*
 * The job that drops rows which went ahead of a commit that never came (sql/catalog/new_ids.h).
 *
 * Their transaction locks its guard before it leaves a note, and its commit deletes the note. So a note that is still there when the job
 * has that lock belongs to a transaction that has lost it, and can never commit; or to an id that a ROLLBACK TO has undone. Its range
 * then goes as that of a dropped index does (ddl_delete.c).
 */
#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/left.h"
#include "sql/catalog/new_ids.h"
#include "sql/catalog/row.h"
#include "sql/catalog/wanted.h"
#include "sql/ddl/ddl_int.h"

enum {
    NOTES_MAX = 100,   /* of a slice */
    GUARD_WAIT_MS = 1, /* who has the lock is alive, and may be for hours */
    LOOK_MS = 1000     /* so long `wanted` may take */
};

static const char abandoned_kind[] = "abandoned rows";

/* The transaction must be new: an older one than the guard's would wound that. */
static enum status lock_guard(struct txn *t, struct bytes guard, bool *out_got, struct err *err)
{
    struct err why;
    enum status st;

    txn_set_lock_timeout(t, GUARD_WAIT_MS * (int64_t)NS_PER_MS);
    st = txn_lock_key(t, guard, TXN_LOCK_EXCLUSIVE, &why);
    *out_got = st == ST_OK;
    if (st == ST_OK || strcmp(why.sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) == 0)
        return ST_OK;
    if (err != NULL)
        *err = why;
    return st;
}

/* *io: the guard of the first note behind those of this one (empty: of all). ST_NOTFOUND: there is none. */
static enum status next_guard(struct txn *snapshot, struct arena *mem, struct bytes *io,
                              struct err *err)
{
    struct ahead_query q = {.after = *io, .lock = TXN_LOCK_NONE, .n_max = 1};
    struct ahead_note *note;
    size_t n;
    enum status st;

    TRY(new_ids_notes(snapshot, &q, mem, &note, &n, err));
    if (n == 0)
        return ST_NOTFOUND;
    *io = note->guard;
out:
    return st;
}

/* Of a table that was never committed only the note has the residency. */
static enum status keep_residency(struct txn *t, const struct catalog *c,
                                  const struct ahead_note *note, struct arena *mem, struct err *err)
{
    struct buf start = {0};
    enum status st;

    if (note->residency.len == 0 || catalog_table_by_id(c, note->table_id) != NULL)
        return catalog_keep_residency(t, c, note->table_id, note->index_id, mem, err);
    row_put_prefix(&start, note->table_id, note->index_id);
    st = left_put(t, buf_bytes(&start), note->residency, err);
    buf_fini(&start);
    return st;
}

/* The notes are read again, under the lock: their transaction may have committed meanwhile. job.at: the last guard that is dealt with. */
static enum status drop_noted(struct job_slice *s, struct txn *t, const struct catalog *c,
                              struct bytes guard, struct err *err)
{
    struct ahead_query q = {.guard = guard, .lock = TXN_LOCK_EXCLUSIVE, .n_max = NOTES_MAX};
    struct ahead_note *notes;
    size_t n = 0;
    bool got;
    enum status st;

    TRY(lock_guard(t, guard, &got, err));
    txn_set_lock_timeout(t, s->lock_timeout_ns);
    if (got)
        TRY(new_ids_notes(t, &q, s->mem, &notes, &n, err));
    for (size_t i = 0; i < n; i++) {
        TRY(txn_delete(t, notes[i].key, err));
        TRY(catalog_forget(t, notes[i].table_id, notes[i].index_id, err));
        TRY(keep_residency(t, c, &notes[i], s->mem, err));
    }
    s->job.n_done += n;
    if (n < NOTES_MAX)
        s->job.at = guard;
out:
    return st;
}

static enum status step_abandoned(void *arg, struct job_slice *s, struct err *err)
{
    const struct ddl_env *env = arg;
    struct txn_patience how = {s->deadline_mono_ns, s->stop};
    struct txn *snapshot = NULL, *t = NULL;
    struct catalog *c = NULL;
    struct bytes guard = s->job.at;
    enum status st;

    TRY(catalog_cache_snapshot(env->cache, &how, &snapshot, &c, err));
    st = next_guard(snapshot, s->mem, &guard, err);
    if (st == ST_NOTFOUND)
        s->job.state = JOB_DONE;
    else
        TRY(st);
    s->age = 0;
    TRY(job_begin(s, &t, err));
    txn_frees_room(t);
    if (s->job.state != JOB_DONE)
        TRY(drop_noted(s, t, c, guard, err));
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    txn_free(snapshot);
    catalog_unref(c);
    return st;
}

/* A load that is under way makes no job. But where it takes too long to ask all, the job does that, a slice for each. */
static enum status wanted(void *arg, struct txn *t, bool *out, struct err *err)
{
    const struct ddl_env *env = arg;
    struct txn_options opts = {.mode = TXN_READ_WRITE,
                               .deadline_mono_ns = mono_now() + LOOK_MS * (int64_t)NS_PER_MS};
    struct bytes guard = {0};
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    while (!*out && (st = next_guard(t, &mem, &guard, err)) == ST_OK) {
        struct txn *probe;

        TRY(txn_begin(env->space, &opts, &probe, err));
        if (lock_guard(probe, guard, out, NULL) != ST_OK)
            *out = true;
        txn_free(probe);
    }
out:
    arena_fini(&mem);
    return st == ST_NOTFOUND ? ST_OK : st;
}

void ddl_register_abandoned(const struct ddl_env *env)
{
    struct job_kind kind = {.name = abandoned_kind,
                            .changes_data = true,
                            .arg = (void *)(uintptr_t)env, /* only looked at */
                            .step = step_abandoned,
                            .wanted = wanted,
                            .wanted_what = "delete rows of rolled-back transactions"};

    jobs_register(env->jobs, &kind);
}
