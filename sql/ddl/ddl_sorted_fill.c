/*
 * Entries that are written in the order of the table land all over the index, on every replica.
 * So a large table is indexed in *rounds*. A round reads rows in short transactions that lock them,
 * sorts their entries, and then writes these in order. The job's row records only where the round
 * began, so a successor reads those rows again and skips the entries that it finds written.
 *
 * A row may change between being read and its entry being written. But a writer that removes or
 * changes an entry always leaves a version at its key, if only a tombstone. So a key without any
 * version proves that its entry is still right, provided that no tombstone since the start of the
 * round can have been collected. A key with a version is left to the writers, except in a unique
 * index, where the version may stem from another row: there the row is read again under a lock.
 */
#include "sql/ddl/ddl_sorted_fill.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/catalog/placement.h"
#include "sql/ddl/ddl_entry_sorter.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_pace.h"
#include "sql/ddl/ddl_spread.h"
#include "txn/admin/distance.h"
#include "txn/admin/version.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/jobs/job_scratch.h"

enum {
    MEMORY_BYTES = 16 * 1024 * 1024,
    /* A round ends with so many bytes of entries, or after reading for so long. That bounds its
     * temporary file, the history that it needs, and the work that a crash loses. */
    ROUND_BYTES_MAX = 256 * 1024 * 1024,
    ROUND_READ_S = 60,
    ROUND_BYTES_MIN = 64 * 1024, /* smaller rounds are not worth it */
    READ_ROWS = 8192,
    READ_MS = 20, /* writers of the rows wait for so long, plus some round trips */
    READ_ROUND_TRIPS = 8,
    WRITE_ENTRIES_USUAL = 1600, /* are applied about as fast as a usual chunk of scattered ones */
    WRITE_ENTRIES = 3200,       /* these two keep a commit from sending intents first (T20) */
    WRITE_BYTES = 160 * 1024,   /* but a distant leader gets more */
    DISTANT_WRITE_BYTES = 1024 * 1024,
    REREADS_MAX = 64 /* rows that one transaction reads again, each with a request */
};

struct round {
    struct entry_sorter *sorter; /* owned; NULL: the round has not begun */
    struct buf next;             /* the first key that it has not read */
    bool is_read, is_last;
    tstamp since; /* its rows were read at or after this timestamp */
    int64_t read_until_mono;
    uint64_t n_rows, n_entries, n_written;
    size_t n_bytes;
};

struct sorted_fill {
    size_t memory;
    size_t round_bytes; /* the limit; below ROUND_BYTES_MIN the task does not sort */
    int64_t rtt_ns;
    struct round round;
    /* While reading, the entries of the current step. While writing, those taken from the sorter,
     * of which the first `batch_done` bytes are committed. */
    struct entry_list batch;
    size_t batch_done;
    struct { /* what the current step adds once it has committed */
        size_t n_rows, n_entries, n_bytes;
        struct buf next;
        bool is_last;
    } step;
};

/* Where the current round begins. */
struct position {
    uint64_t n_rows;
    struct bytes key; /* empty: at the start of the table */
};

static struct position position_of(const struct job *job)
{
    struct position p = {.n_rows = job->n_done};
    struct rd r = rd_of(job->at);

    if (job->at.len == 0)
        return p;
    if (rd_u8(&r) == PHASE_SORT)
        p.n_rows = rd_varint(&r);
    p.key = rd_raw(&r, rd_left(&r));
    return p;
}

static void set_position(struct job_slice *s, enum phase phase, struct position p)
{
    struct buf at = {0};

    buf_put_u8(&at, (uint8_t)phase);
    if (phase == PHASE_SORT)
        buf_put_varint(&at, p.n_rows);
    if (phase != PHASE_PUBLISH && p.key.len > 0)
        buf_put(&at, p.key.ptr, p.key.len);
    s->job.at = arena_copy(s->mem, buf_bytes(&at));
    s->job.n_done = p.n_rows;
    buf_fini(&at);
}

static void end_round(struct sorted_fill *f)
{
    entry_sorter_free(f->round.sorter);
    buf_fini(&f->round.next);
    f->round = (struct round){0};
    entry_list_reset(&f->batch);
    f->batch_done = 0;
}

/* The round lacks memory, disk or history. A smaller one needs less of each, and chunks in the
 * order of the table need none. */
static void abandon_round(struct sorted_fill *f)
{
    f->round_bytes = (f->round.n_bytes < f->round_bytes ? f->round.n_bytes : f->round_bytes) / 4;
    end_round(f);
}

static enum status start_over(struct sorted_fill *f, struct err *err)
{
    abandon_round(f);
    return err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                   "the sorted entries could not be written, and their rows are read again");
}

static void release(void *scratch)
{
    struct sorted_fill *f = scratch;

    end_round(f);
    buf_fini(&f->batch.bytes);
    buf_fini(&f->step.next);
    free(f);
}

/* Before the gate a writer may run an older release, which leaves no tombstone in a unique index.
 * Deferrable keys and exclusions are checked row by row. A rewrite is in order already, and
 * interleaved entries land next to the rows that are being read. */
static bool may_sort(const struct ddl_env *env, const struct index *ix)
{
    return version_allows(txn_cluster_version(env->space), FEATURE_HEADS) && !ix->primary &&
           !ix->deferrable && ix->exclusion == NULL && ix->n_levels == 0;
}

static enum status attach(const struct ddl_env *env, const struct chunk *k, struct job_slice *s,
                          struct err *err)
{
    const struct ddl_env limited = {
        .space = env->space, .cancel = s->stop, .deadline_mono_ns = s->deadline_mono_ns};
    struct sorted_fill *f;
    bool is_large = job_piece_span(s) != NULL;
    enum status st = ST_OK;

    if (!is_large)
        TRY(ddl_has_rows(&limited, k->table, DDL_LARGE_TABLE_ROWS, &is_large, err));
    f = xcalloc(1, sizeof *f);
    f->memory = env->memory != 0 && env->memory < MEMORY_BYTES ? env->memory : MEMORY_BYTES;
    f->round_bytes = is_large ? ROUND_BYTES_MAX : 0;
    job_set_scratch(s, f, release);
out:
    return st;
}

enum status sorted_fill_find(const struct ddl_env *env, const struct chunk *k, struct job_slice *s,
                             struct sorted_fill **out, struct err *err)
{
    struct sorted_fill *f;
    enum status st = ST_OK;

    if (job_scratch(s) == NULL && may_sort(env, k->index))
        TRY(attach(env, k, s, err));
    f = job_scratch(s);
    *out = f != NULL && f->round_bytes >= ROUND_BYTES_MIN ? f : NULL;
    if (*out != NULL)
        f->rtt_ns = txn_farthest_rtt_ns(env->space);
    else if (s->job.at.len > 0 && s->job.at.ptr[0] == PHASE_SORT)
        set_position(s, PHASE_FILL, position_of(&s->job));
out:
    return st;
}

/* Returns the size of a step: `usual` at the usual pace, and 1 at the lowest. The pace falls when a
 * lock is in the way, and rises beyond the usual on an idle cluster or over a distance. */
static size_t size_at_pace(uint32_t pace, size_t usual, size_t most)
{
    size_t n = usual * pace * pace / (PACE_ROWS_USUAL * PACE_ROWS_USUAL);

    n = n < most ? n : most;
    return n > pace ? n : pace;
}

/* Reading. */

/* The job may run on any node, so entries that have a residency stay off its disk. */
static void begin_round(struct sorted_fill *f, const struct chunk *k, struct job_slice *s)
{
    const char *dir = place_has_residency(k->catalog, k->table) ? NULL : job_spill_dir(s);

    f->round.sorter = entry_sorter_new(f->memory, dir, s->stop);
    f->round.read_until_mono = mono_now() + ROUND_READ_S * (int64_t)NS_PER_S;
    buf_assign(&f->round.next, position_of(&s->job).key);
}

static enum status read_rows(struct sorted_fill *f, struct chunk *k, struct job_slice *s,
                             struct err *err)
{
    size_t n_max = size_at_pace(s->pace, READ_ROWS, READ_ROWS);
    enum status st;

    entry_list_reset(&f->batch);
    k->collected = &f->batch;
    k->until_mono = mono_now() + READ_MS * (int64_t)NS_PER_MS + READ_ROUND_TRIPS * f->rtt_ns;
    TRY(chunk_fill_from(k, s, buf_bytes(&f->round.next), n_max, err));
    f->step.n_rows = k->n_rows;
    f->step.is_last = k->done;
    buf_assign(&f->step.next, bytes_of(k->next.ptr + 1, k->next.len - 1));
    set_position(s, PHASE_SORT, position_of(&s->job));
    s->job.n_done += (f->round.n_rows + k->n_rows) / 2; /* the other half counts when written */
out:
    return st;
}

static void keep_rows(struct sorted_fill *f, tstamp ts)
{
    struct round *r = &f->round;
    struct err err; /* the cause does not change what is done */
    enum status st = entry_sorter_add(r->sorter, &f->batch, &err);

    if (r->since == 0 || MUTATED(sorted_fill_forgets_start))
        r->since = ts;
    r->n_rows += f->step.n_rows;
    r->n_entries += f->batch.n;
    r->n_bytes += f->batch.bytes.len;
    r->is_last = f->step.is_last;
    r->is_read = r->is_last || r->n_bytes >= f->round_bytes || mono_now() >= r->read_until_mono ||
                 entry_sorter_is_full(r->sorter, READ_ROWS);
    buf_assign(&r->next, buf_bytes(&f->step.next));
    entry_list_reset(&f->batch);
    if (st == ST_OK && r->is_read)
        st = entry_sorter_finish(r->sorter, &err);
    if (st != ST_OK)
        abandon_round(f);
}

/* Writing. */

/* Entries of one transaction, and what their keys hold. */
struct entries {
    struct index_entry *at;
    struct mvcc_item *found;
    size_t n;
};

/* Lists the next entries that are not committed. They stay in f->batch until they are. */
static enum status next_entries(struct sorted_fill *f, struct job_slice *s, struct entries *out,
                                struct err *err)
{
    size_t n_max = size_at_pace(s->pace, WRITE_ENTRIES_USUAL, WRITE_ENTRIES), n = 0;
    enum status st = ST_OK;
    struct rd r;

    if (f->batch_done == f->batch.bytes.len) {
        entry_list_reset(&f->batch);
        f->batch_done = 0;
        TRY(entry_sorter_take(f->round.sorter, n_max,
                              s->pace > PACE_ROWS_MAX ? DISTANT_WRITE_BYTES : WRITE_BYTES,
                              &f->batch, err));
    }
    out->at = arena_alloc(s->mem, n_max * sizeof *out->at);
    out->found = arena_alloc(s->mem, n_max * sizeof *out->found);
    r = rd_of(buf_bytes(&f->batch.bytes));
    if (f->batch_done > 0)
        (void)rd_raw(&r, f->batch_done);
    for (; n < n_max && entry_list_next(&r, &out->at[n]); n++)
        out->found[n] = (struct mvcc_item){.key = out->at[n].key};
    out->n = n;
out:
    return st;
}

enum verdict { VERDICT_WRITE, VERDICT_SKIP, VERDICT_REREAD };

static enum verdict judge(const struct index *ix, const struct entries *e, size_t i)
{
    const struct mvcc_item *found = &e->found[i];
    bool has_twin = i > 0 && bytes_eq(e->at[i - 1].key, e->at[i].key);

    if (!found->found)
        return has_twin && !MUTATED(sorted_fill_misses_twins) ? VERDICT_REREAD : VERDICT_WRITE;
    if (found->value.len == 0 && MUTATED(sorted_fill_revives_entries))
        return VERDICT_WRITE;
    if (!ix->unique || MUTATED(sorted_fill_skips_taken_keys))
        return VERDICT_SKIP;
    /* The value of a unique entry names its row. */
    return found->value.len > 0 &&
                   bytes_eq(row_value_fields(found->value), row_value_fields(e->at[i].value))
               ? VERDICT_SKIP
               : VERDICT_REREAD;
}

static enum status reread(struct chunk *k, const struct index_entry *e, struct err *err)
{
    struct write_env w = {.txn = k->txn, .pool = &k->pool, .mem = k->mem, .table = k->table};
    struct bytes row_key;
    enum status st = write_row_key_of_entry(&w, k->index, e->key, e->value, &row_key, err);

    return st == ST_OK ? chunk_fill_row(k, row_key, err) : st;
}

/* May leave the last entries to a later transaction, and then lowers e->n. Rows are read again
 * last, so that they find all other entries of the transaction. */
static enum status put_entries(struct chunk *k, struct entries *e, struct err *err)
{
    const struct index_entry *doubtful[REREADS_MAX];
    size_t n_doubtful = 0, i = 0;
    enum status st = ST_OK;

    for (; i < e->n && n_doubtful < REREADS_MAX; i++) {
        enum verdict verdict = judge(k->index, e, i);

        if (verdict == VERDICT_WRITE)
            TRY(txn_put(k->txn, e->at[i].key, e->at[i].value, err));
        else if (verdict == VERDICT_REREAD)
            doubtful[n_doubtful++] = &e->at[i];
    }
    e->n = i;
    for (i = 0; i < n_doubtful; i++)
        TRY(reread(k, doubtful[i], err));
out:
    return st;
}

static void note_written(struct sorted_fill *f, struct job_slice *s, const struct entries *e)
{
    const struct round *r = &f->round;
    struct position p = position_of(&s->job);
    uint64_t n_written = r->n_written + e->n;

    f->step.n_entries = e->n;
    if (n_written == r->n_entries) {
        p = (struct position){p.n_rows + r->n_rows, buf_bytes(&r->next)};
        set_position(s, r->is_last ? PHASE_PUBLISH : PHASE_SORT, p);
        return;
    }
    ASSERT(e->n > 0 && n_written < r->n_entries);
    f->step.n_bytes =
        (size_t)(e->at[e->n - 1].value.ptr + e->at[e->n - 1].value.len - f->batch.bytes.ptr);
    s->job.n_done = p.n_rows + r->n_rows / 2 + r->n_rows / 2 * n_written / r->n_entries;
}

static enum status write_entries(struct sorted_fill *f, struct chunk *k, struct job_slice *s,
                                 struct err *err)
{
    struct entries e;
    enum status st;

    if (next_entries(f, s, &e, err) != ST_OK)
        return start_over(f, err);
    /* The entries of other pieces lie between these. */
    st = txn_get_written(k->txn, e.found, e.n, f->round.since,
                         job_piece_span(s) != NULL ? TXN_WRITTEN_KEYS : TXN_WRITTEN_SPAN, s->mem,
                         err);
    if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0)
        return start_over(f, err);
    TRY(st);
    TRY(put_entries(k, &e, err));
    k->n_bytes = f->batch.bytes.len;
    note_written(f, s, &e);
out:
    return st;
}

enum status sorted_fill_step(struct sorted_fill *f, struct chunk *k, struct job_slice *s,
                             struct err *err)
{
    if (f->round.sorter == NULL)
        begin_round(f, k, s);
    return f->round.is_read ? write_entries(f, k, s, err) : read_rows(f, k, s, err);
}

void sorted_fill_committed(struct sorted_fill *f, struct job_slice *s, tstamp ts)
{
    if (!f->round.is_read) {
        keep_rows(f, ts != 0 ? ts : job_slice_earliest(s)); /* a piece has written nothing */
        if (f->round.is_read && s->pace < PACE_ROWS_USUAL)  /* locked rows no longer matter */
            s->pace = PACE_ROWS_USUAL;
        return;
    }
    f->round.n_written += f->step.n_entries;
    f->batch_done = f->step.n_bytes;
    if (f->round.n_written == f->round.n_entries)
        end_round(f);
}
