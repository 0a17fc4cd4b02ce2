/*
 * The job that looks after what DROP and TRUNCATE have left. A replica beside the catalog's tablet removes dropped rows by itself, in throttled
 * slices, when its horizon passes the drop (storage/mvcc/mvcc_dead.h). The job waits until no read AS OF may ask for them, tells all replicas,
 * which may not have the note, or a horizon that moves, and deletes the note of the range when they are done. Rows that had a residency keep it until every
 * replica has erased them, which the job sees to first.
 */
#include "sql/ddl/ddl_delete.h"

#include <stdio.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/left.h"
#include "sql/catalog/new_ids.h"
#include "sql/catalog/oversized.h"
#include "sql/catalog/wanted.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_protection.h"
#include "txn/admin/erase.h"
#include "txn/admin/protection.h"
#include "txn/jobs/job_replace.h"
#include "txn/run.h"

enum {
    NOTES_LOOK = 10000, /* at a time */
    NOTES_MAX = 500,    /* deleted in a slice */
    OLD_MAX = 100,
    DROP_S = 5,
    SINCE_PURGED = -1, /* in a note in memory: its history has been given up */
    ERASE_S = 2,       /* for all replicas of a tablet to answer */
    ERASE_AGAIN_S = 1,
    LOOK_S = 60,      /* a table with a shorter history may have been dropped since */
    NOTES_PER_S = 100 /* are read while all rows must be kept */
};

static const char delete_kind[] = "delete range";
static const char delete_what[] = "dropped tables and indexes";

enum status ddl_forget(struct change *c, const struct table *t, uint32_t index_id, struct err *err)
{
    enum status st = ST_OK;

    TRY(ddl_check_protection(c, t, index_id, err));
    TRY(catalog_forget(c->txn, t->id, index_id, err));
    for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++) {
        if (index_n_levels(t, ix) > 0 && (index_id == 0 || index_id == ix->id))
            TRY(ddl_clear_rows(c, t, ix, err));
    }
    if (catalog_is_temp(t->id))
        return ST_OK;
    if (index_id == 0) {
        TRY(new_ids_drop(c->txn, t->id, err));
        TRY(oversized_forget(c->txn, t->id, err));
    }
    TRY(catalog_keep_residency(c->txn, c->catalog, t->id, index_id, c->mem, err));
out:
    return st;
}

static int64_t history_of(const struct ddl_env *env, const struct txn_note *note)
{
    if (note->since == SINCE_PURGED)
        return 0;
    return note->history_ns != 0 ? note->history_ns : env->history_ns;
}

/* History, the time between two passes of the collection, and what a drop takes from its beginning to its commit. */
static tstamp due_at(const struct ddl_env *env, const struct txn_note *note)
{
    int64_t history = history_of(env, note);

    return note->since + history + history / 10 + DROP_S * (int64_t)NS_PER_S;
}

/* Keys of notes whose rows are gone, in order. */
struct vacated {
    struct bytes keys[NOTES_MAX];
    size_t n;
    int64_t pause_s; /* not 0: many notes are kept, and none can go */
};

/* *out_next: when the next one is due, 0: none is left. */
static enum status delete_notes(const struct ddl_env *env, struct job_slice *s, struct txn *t,
                                const struct vacated *gone, tstamp *out_next, struct err *err)
{
    tstamp now = s->now;
    struct txn_note *notes;
    size_t n, n_deleted = 0;
    enum status st;

    *out_next = 0;
    TRY(txn_forgotten(t, TXN_LOCK_SHARED, NOTES_LOOK, s->mem, &notes, &n, err));
    for (size_t i = 0; i < n; i++) {
        tstamp due = due_at(env, &notes[i]);

        if (n_deleted < gone->n && bytes_eq(notes[i].key, gone->keys[n_deleted])) {
            TRY(txn_delete(t, notes[i].key, err));
            if (notes[i].history_ns !=
                0) /* of a table that is no more; an index had none of its own */
                TRY(txn_keep_history(t, notes[i].start, notes[i].end, 0, err));
            n_deleted++;
        } else if (*out_next == 0 || due < *out_next) {
            *out_next = due;
        }
    }
    if (n == NOTES_LOOK && *out_next == 0)
        *out_next = now;
    s->job.n_done += n_deleted;
out:
    return st;
}

static const char *until(struct arena *mem, tstamp t)
{
    time_t seconds = t / NS_PER_S;
    struct tm tm;

    (void)gmtime_r(&seconds, &tm);
    return arena_printf(
        mem,
        "AS OF SYSTEM TIME can read the dropped data until %04d-%02d-%02d %02d:%02d:%02d UTC, "
        "unless it was purged",
        tm.tm_year + 1900, tm.tm_mon + 1, tm.tm_mday, tm.tm_hour, tm.tm_min, tm.tm_sec);
}

/* What keeps dropped rows beyond their history. */
struct keepers {
    struct protection oldest;
    struct history_holds holds;
};

static enum status read_keepers(const struct ddl_env *env, struct job_slice *s, struct txn *t,
                                struct keepers *out, struct err *err)
{
    const struct txn_patience how = {.cancel = s->stop};
    enum status st = protections_oldest(t, s->mem, &out->oldest, err);

    return st != ST_OK ? st : history_holds_read(env->holds, t, &how, s->mem, &out->holds, err);
}

/* Returns ST_RETRY while they keep these rows. */
static enum status check_unprotected(const struct keepers *k, const struct txn_erasure *what,
                                     struct err *err)
{
    const struct history_hold *hold = history_holds_find(&k->holds, what->start, what->died);

    if (k->oldest.ts < what->died)
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                       "the protected timestamp of \"%s\" keeps the dropped data", k->oldest.owner);
    if (hold != NULL)
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                       "replication slot \"%s\" keeps the dropped data", hold->owner);
    return ST_OK;
}

/* The notes of dropped ranges, at one snapshot. */
struct backlog {
    struct keepers keepers;
    struct txn_note *notes;
    struct txn_erasure *spans; /* of the notes; NULL while none can be due */
    size_t n;
};

/* Marks the notes that a purge has made due. Its time is in job.args, which earlier releases
 * ignore. A backup or a slot that has yet to learn of a drop still needs the note. */
static enum status read_backlog(const struct ddl_env *env, struct job_slice *s, struct txn *t,
                                struct backlog *out, struct err *err)
{
    struct rd args = rd_of(s->job.args);
    const tstamp purged = s->job.args.len > 0 ? (tstamp)rd_u64(&args) : 0;
    bool may_be_due = purged != 0;
    size_t n;
    enum status st;

    out->spans = NULL;
    TRY(read_keepers(env, s, t, &out->keepers, err));
    TRY(txn_forgotten(t, TXN_LOCK_NONE, NOTES_LOOK, s->mem, &out->notes, &out->n, err));
    for (size_t i = 0; i < out->n; i++)
        may_be_due |= due_at(env, &out->notes[i]) <= s->now;
    if (!may_be_due)
        return ST_OK;
    TRY(txn_dropped_spans(t, s->mem, &out->spans, &n, err));
    ASSERT(n >= out->n); /* both list the same rows of one snapshot */
    for (size_t i = 0; i < out->n; i++) {
        if (out->spans[i].died <= purged &&
            check_unprotected(&out->keepers, &out->spans[i], NULL) == ST_OK)
            out->notes[i].since = SINCE_PURGED;
    }
out:
    return st;
}

/* ST_RETRY also where the transaction that dropped it took so long that reads may still ask for it. */
static enum status vacate(const struct ddl_env *env, struct job_slice *s, struct txn *t,
                          const struct txn_note *note, struct txn_erasure what, struct err *err)
{
    const struct txn_patience how = {s->deadline_mono_ns, s->stop};
    enum status st;

    if (what.died + history_of(env, note) > s->now)
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "%s",
                       until(s->mem, what.died + history_of(env, note)));
    st = left_since(t, note->start, s->mem, &what.died, err);
    if (st == ST_OK) /* its protection ended after find_erasure() had passed it over */
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "resident rows to be erased");
    return st == ST_NOTFOUND ? txn_vacate(env->space, &what, &how, err) : st;
}

/* As many as there is time for; one that must wait does not keep the others. ST_RETRY: all must. */
static enum status vacate_due(const struct ddl_env *env, struct job_slice *s, struct vacated *out,
                              struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY};
    struct backlog b;
    struct txn *t = NULL;
    size_t n_due = 0;
    bool is_any_kept = false;
    enum status st;

    TRY(txn_begin(env->space, &opts, &t, err));
    TRY(read_backlog(env, s, t, &b, err));
    for (size_t i = 0; i < b.n && n_due < NOTES_MAX && mono_now() < s->deadline_mono_ns; i++) {
        if (due_at(env, &b.notes[i]) > s->now)
            continue;
        if (check_unprotected(&b.keepers, &b.spans[i], is_any_kept ? NULL : err) != ST_OK) {
            is_any_kept = true;
            continue;
        }
        n_due++;
        if (vacate(env, s, t, &b.notes[i], b.spans[i], err) == ST_OK)
            out->keys[out->n++] = b.notes[i].key;
    }
    if ((n_due > 0 || is_any_kept) && out->n == 0)
        st = ST_RETRY;
    if (n_due == 0 && is_any_kept)
        out->pause_s = b.n / NOTES_PER_S < LOOK_S ? (int64_t)(b.n / NOTES_PER_S) : LOOK_S;
out:
    txn_free(t);
    return st;
}

/* A protection may last for a day, and each look reads all notes. */
static enum status pause_job(struct job_slice *s, int64_t seconds, struct err *err)
{
    s->job.not_before = s->now + seconds * (int64_t)NS_PER_S;
    s->job.waits_for = arena_strdup(s->mem, err->msg);
    return job_save_alone(s, err);
}

static enum status delete_due(const struct ddl_env *env, struct job_slice *s, struct err *err)
{
    int64_t patience = s->deadline_mono_ns - mono_now();
    struct vacated *gone = arena_zalloc(s->mem, sizeof *gone);
    struct txn *t = NULL;
    tstamp next = 0;
    enum status st;

    st = vacate_due(env, s, gone, err);
    s->deadline_mono_ns = mono_now() + patience;
    if (st != ST_OK)
        return gone->pause_s > 0 ? pause_job(s, gone->pause_s, err) : st;
    TRY(job_begin(s, &t, err));
    txn_frees_room(t);
    st = ST_OK;
    for (int i = 0; st == ST_OK && i < OLD_MAX; i++)
        st = catalog_forget_old(t, TXN_LOCK_EXCLUSIVE, err);
    if (st == ST_NOTFOUND) {
        TRY(delete_notes(env, s, t, gone, &next, err));
        if (next == 0)
            s->job.state = JOB_DONE;
        else if (next > s->now && gone->n == 0) { /* otherwise more may have been purged */
            s->job.not_before = next - s->now < LOOK_S * (int64_t)NS_PER_S
                                    ? next
                                    : s->now + LOOK_S * (int64_t)NS_PER_S;
            s->job.waits_for = until(s->mem, next);
        }
    }
    TRY(st);
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    return st;
}

/* Erasing goes over a range in passes, a tablet a slice, until one finds nothing left. job.at: the range's first key, the next one of this pass, and whether it has found something. */

/* The first of those that are due, and have a residency. ST_NOTFOUND: there is none. */
static enum status find_erasure(const struct ddl_env *env, struct job_slice *s,
                                struct txn_erasure *out, tstamp *out_due, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY, .cancel = s->stop};
    struct backlog b;
    struct txn *t = NULL;
    size_t n_due = 0;
    enum status st;

    TRY(txn_begin(env->space, &opts, &t, err));
    TRY(read_backlog(env, s, t, &b, err));
    st = ST_NOTFOUND;
    for (size_t i = 0; st == ST_NOTFOUND && i < b.n && n_due < NOTES_MAX; i++) {
        if (due_at(env, &b.notes[i]) > s->now ||
            check_unprotected(&b.keepers, &b.spans[i], NULL) != ST_OK)
            continue; /* vacate_due() reports what it waits for */
        n_due++;
        *out = b.spans[i];
        st = left_since(t, out->start, s->mem, &out->died, err);
        *out_due = out->died + history_of(env, &b.notes[i]);
        if (st == ST_OK && check_unprotected(&b.keepers, out, NULL) != ST_OK)
            st = ST_NOTFOUND;
    }
out:
    txn_free(t);
    return st;
}

/* True: a pass has ended that found nothing. */
static bool erase_tablet(const struct ddl_env *env, struct job_slice *s, struct txn_erasure rest)
{
    const struct txn_patience how = {mono_now() + ERASE_S * (int64_t)NS_PER_S, s->stop};
    struct rd at = rd_of(s->job.at);
    const struct bytes first = rest.start;
    struct buf next = {0};
    bool found = false;
    struct err why;

    if (bytes_eq(rd_bytes(&at), first)) {
        rest.start = rd_bytes(&at);
        found = rd_u8(&at) != 0;
    }
    if (txn_erase(env->space, &rest, &how, s->mem, &why) != ST_OK) {
        found = true;
        s->job.waits_for = arena_strdup(s->mem, why.msg);
    }
    if (!bytes_eq(rest.start, rest.end)) {
        buf_put_bytes(&next, first);
        buf_put_bytes(&next, rest.start);
        buf_put_u8(&next, found);
    } else if (found) {
        s->job.not_before = s->now + ERASE_AGAIN_S * (int64_t)NS_PER_S;
    }
    s->job.at = arena_copy(s->mem, buf_bytes(&next));
    buf_fini(&next);
    return s->job.at.len == 0 && !found;
}

static enum status step_delete(void *arg, struct job_slice *s, struct err *err)
{
    const struct ddl_env *env = arg;
    int64_t patience = s->deadline_mono_ns - mono_now();
    struct txn_erasure what;
    struct txn *t = NULL;
    bool gone = false;
    tstamp due;
    enum status st = find_erasure(env, s, &what, &due, err);

    if (st != ST_OK)
        return st == ST_NOTFOUND ? delete_due(env, s, err) : st;
    if (due <= s->now) {
        gone = erase_tablet(env, s, what);
    } else { /* the transaction that dropped it took long */
        s->job.not_before = due;
        s->job.waits_for = until(s->mem, due);
    }
    s->deadline_mono_ns = mono_now() + patience;
    TRY(job_begin(s, &t, err));
    txn_frees_room(t);
    if (gone)
        TRY(left_delete(t, what.start, err));
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    return st;
}

static enum status wanted(void *arg, struct txn *t, bool *out, struct err *err)
{
    struct arena mem;
    struct txn_note *notes;
    size_t n;
    enum status st;

    (void)arg;
    arena_init(&mem, 0);
    st = txn_forgotten(t, TXN_LOCK_NONE, 1, &mem, &notes, &n, err);
    *out = st == ST_OK && n > 0;
    if (st == ST_OK && n == 0) {
        st = catalog_forget_old(t, TXN_LOCK_NONE, err);
        *out = st == ST_OK;
        st = st == ST_NOTFOUND ? ST_OK : st;
    }
    arena_fini(&mem);
    return st;
}

struct purge {
    struct jobs *jobs;
    struct buf args;
};

static enum status replace_job(struct txn *t, void *arg, struct err *err)
{
    const struct purge *p = arg;
    const struct job_order order = {delete_kind, delete_what, .args = buf_bytes(&p->args)};

    txn_frees_room(t);
    return job_replace(p->jobs, t, &order, err);
}

enum status ddl_note_purge(struct txn_space *space, struct jobs *jobs, tstamp purged,
                           const struct txn_patience *how, struct err *err)
{
    struct purge p = {.jobs = jobs};
    enum status st;

    buf_put_u64(&p.args, (uint64_t)purged);
    st = txn_run(space, (struct txn_work){replace_job, &p, .idempotent = true}, how, err);
    buf_fini(&p.args);
    jobs_kick(jobs);
    return st;
}

void ddl_register_delete(const struct ddl_env *env)
{
    struct job_kind kind = {.name = delete_kind,
                            .arg = (void *)(uintptr_t)env, /* only looked at */
                            .step = step_delete,
                            .wanted = wanted,
                            .wanted_what = delete_what};

    jobs_register(env->jobs, &kind);
}
