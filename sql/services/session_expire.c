/*
 * The row expiry job (see expiry.h). Each slice is one turn of the table that has been due longest,
 * in the database whose last turn is the oldest.
 * A pass over a table takes as many turns as it needs. Position, schedule and last error are kept
 * per table, so a table that is large, locked or failing affects only its own schedule. The one
 * exception is the bounded head start of a background DELETE (expiry_head_start.h).
 * A pass that runs in pieces takes one turn, which starts them. Every slice directs them.
 */
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "sql/services/expiry_pieces.h"

enum {
    SAVE_MS = 1000,
    DIRECT_MS = 950, /* the save that follows replaces a renewal of the lease */
    HEAD_START_POLL_MS = 1000,
    EARLY_MS = 250,    /* a turn may come this early, so that tables share the job's wakeups */
    SLEEP_MAX_S = 60,  /* the job notices a new or shorter ttl within this time */
    PASSES_PER_S = 25, /* in a database; a pass over an empty table has its cost too */
    REPORTED_TABLES_MAX = 8,
    STATE_FORMAT = 1
};

/* Stored state */

/*
 * job.at begins with a table, a time and a key. That is all that the first release reads or writes,
 * and zeroes make it begin a pass. Tables that the rest does not list begin a pass here.
 */
static void load(struct expiry *x)
{
    struct rd r = rd_of(x->slice->job.at);
    size_t i = 0;

    if (rd_left(&r) == 0)
        return;
    (void)rd_varint(&r);
    (void)rd_varint(&r);
    (void)rd_bytes(&r);
    if (rd_varint(&r) != STATE_FORMAT)
        return;
    while (!r.bad && rd_left(&r) > 0) {
        uint64_t id = rd_varint(&r);
        struct progress p = pass_read(&r, x->slice->mem);

        while (i < x->n_tables && x->tables[i].table->id < id)
            i++;
        if (!r.bad && i < x->n_tables && x->tables[i].table->id == id) {
            p.table = x->tables[i].table;
            x->tables[i] = p;
        }
    }
}

static void store(const struct expiry *x)
{
    struct buf at = {0};

    buf_put_varint(&at, 0);
    buf_put_varint(&at, 0);
    buf_put_bytes(&at, bytes_str(""));
    buf_put_varint(&at, STATE_FORMAT);
    for (const struct progress *p = x->tables; p < x->tables + x->n_tables; p++) {
        buf_put_varint(&at, p->table->id);
        pass_write(&at, p);
    }
    x->slice->job.at = buf_finish_bytes(&at, x->slice->mem);
}

static bool has_ttl(const struct object *o)
{
    return o->table != NULL && o->table->ttl_column != 0;
}

static void list_tables(struct expiry *x)
{
    const struct catalog *c = x->catalog;
    size_t n = 0;

    for (size_t i = 0; i < c->n_objects; i++)
        n += has_ttl(&c->objects[i]);
    x->tables = arena_alloc(x->slice->mem, (n + 1) * sizeof *x->tables);
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct table *t = c->objects[i].table;

        if (!has_ttl(&c->objects[i]))
            continue;
        x->tables[x->n_tables++] = pass_new(t);
    }
}

/* Scheduling */

static void count_neighbors(struct expiry *x)
{
    uint32_t *databases = arena_alloc(x->slice->mem, (x->n_tables + 1) * sizeof *databases);
    size_t *counts = arena_zalloc(x->slice->mem, (x->n_tables + 1) * sizeof *counts);
    size_t *places = arena_alloc(x->slice->mem, (x->n_tables + 1) * sizeof *places), n = 0;

    for (size_t i = 0; i < x->n_tables; i++) {
        databases[n] = pass_database(x, &x->tables[i]);
        for (places[i] = 0; databases[places[i]] != databases[n];)
            places[i]++;
        n += places[i] == n;
        counts[places[i]]++;
    }
    for (size_t i = 0; i < x->n_tables; i++)
        x->tables[i].n_in_database = counts[places[i]];
}

/* A ttl of 0 says nothing about how soon rows should go, so the cost of a scan decides. */
static int64_t pause_of(const struct progress *p)
{
    int64_t ttl_us = p->table->ttl_us;
    int64_t least_s = clamp((int64_t)p->n_in_database / PASSES_PER_S, PAUSE_MIN_S, PAUSE_MAX_S);

    return clamp(ttl_us > 0 ? ttl_us * (NS_PER_US / PAUSE_FACTOR) : PAUSE_FACTOR * p->rest_ns,
                 least_s * (int64_t)NS_PER_S, PAUSE_MAX_S * (int64_t)NS_PER_S);
}

static tstamp due_at(const struct expiry *x, const struct progress *p)
{
    int64_t pause = (p->flags & PASS_OPEN) != 0 ? 0 : pause_of(p);

    if ((p->flags & PASS_SPREAD) != 0) /* it needs no turn */
        return INT64_MAX;
    if (pass_obstacle(x, p->table) != NULL)
        return expiry_now(x) + pause_of(p);
    return p->last_turn + (p->rest_ns > pause ? p->rest_ns : pause);
}

static tstamp next_due(const struct expiry *x)
{
    tstamp next = INT64_MAX;

    for (const struct progress *p = x->tables; p < x->tables + x->n_tables; p++) {
        tstamp due = due_at(x, p);

        next = due < next ? due : next;
    }
    return next;
}

struct database_turn {
    uint32_t id;
    tstamp last_turn, due;
    struct progress *next; /* of its tables, the one that is due first */
};

/* Databases take turns, so that the slow tables of one delay another by one turn at most. Some
 * table must be due by the time `by`. */
static struct progress *choose_table(const struct expiry *x, tstamp by)
{
    struct database_turn *all = arena_alloc(x->slice->mem, x->n_tables * sizeof *all), *best = NULL;
    size_t n = 0;

    for (struct progress *p = x->tables; p < x->tables + x->n_tables; p++) {
        struct database_turn *d = all;
        uint32_t id = pass_database(x, p);
        tstamp due = due_at(x, p);

        while (d < all + n && d->id != id)
            d++;
        if (d == all + n)
            all[n++] = (struct database_turn){.id = id, .due = INT64_MAX};
        d->last_turn = p->last_turn > d->last_turn ? p->last_turn : d->last_turn;
        if (due < d->due) {
            d->due = due;
            d->next = p;
        }
    }
    for (struct database_turn *d = all; d < all + n; d++) {
        if (d->due <= by && (best == NULL || d->last_turn < best->last_turn))
            best = d;
    }
    ASSERT(best != NULL);
    return best->next;
}

static const char *status_of(const struct expiry *x, const struct progress *p)
{
    const char *status = pass_obstacle(x, p->table);

    if (status != NULL)
        return status;
    if (p->waits_for[0] != '\0')
        return arena_printf(x->slice->mem, "is behind: %s", p->waits_for);
    if (p->sqlstate[0] != '\0')
        return arena_printf(x->slice->mem, "keeps expired rows (SQLSTATE %s)", p->sqlstate);
    return (p->flags & PASS_SLOW_ROW) != 0 ? "has a row that is being deleted in the background"
                                           : NULL;
}

/* For SHOW JOBS: waits_for names the tables that are behind, and error is that of the first one. */
static void report(const struct expiry *x)
{
    struct job *job = &x->slice->job;
    struct arena *mem = x->slice->mem;
    size_t n = 0;

    for (const struct progress *p = x->tables; p < x->tables + x->n_tables; p++) {
        const char *status = status_of(x, p), *name;

        if (status == NULL)
            continue;
        name = expiry_table_name(x->catalog, p->table, mem);
        if (job->error.msg[0] == '\0' && p->sqlstate[0] != '\0')
            (void)err_set(&job->error, ST_REJECT, p->sqlstate, "table %s: %s", name, p->error);
        if (++n <= REPORTED_TABLES_MAX)
            job->waits_for = arena_printf(mem, "%s%stable %s %s", job->waits_for,
                                          job->waits_for[0] != '\0' ? "; " : "", name, status);
    }
    if (n > REPORTED_TABLES_MAX)
        job->waits_for =
            arena_printf(mem, "%s; %zu more tables", job->waits_for, n - REPORTED_TABLES_MAX);
}

/* Returns false if a table is due, and must wait for a background DELETE. */
static bool give_turn(struct expiry *x)
{
    tstamp soon = expiry_now(x) + EARLY_MS * (int64_t)NS_PER_MS;
    struct progress *p;

    if (next_due(x) > soon)
        return true;
    if (slow_rows_have_head_start(x->db->slow_rows))
        return false;
    p = choose_table(x, soon);
    if (!expiry_spread_begin(x, p))
        pass_take_turn(x, p);
    return true;
}

static void run_slice(struct expiry *x)
{
    struct job *job = &x->slice->job;
    int64_t direct_ns;
    tstamp due, now;
    bool yields, has_pieces;

    slow_rows_cancel_outdated(x->db->slow_rows, x->catalog);
    list_tables(x);
    load(x);
    count_neighbors(x);
    expiry_spreads_resume(x);
    yields = !give_turn(x);
    due = yields ? expiry_now(x) + HEAD_START_POLL_MS * (int64_t)NS_PER_MS : next_due(x);
    direct_ns = clamp(due - expiry_now(x), 0, DIRECT_MS * (int64_t)NS_PER_MS);
    has_pieces = expiry_spreads_direct(x, mono_now() + direct_ns);
    if (!has_pieces && !yields) /* a pass may have ended */
        due = next_due(x);
    now = expiry_now(x);
    if (x->n_tables == 0) {
        job->state = JOB_DONE;
    } else if (!has_pieces && due > now + EARLY_MS * (int64_t)NS_PER_MS) {
        job->not_before = clamp(due, now, now + SLEEP_MAX_S * (int64_t)NS_PER_S);
        job->waits_for = "rows that expire";
    }
    job->n_done += slow_rows_take_deleted(x->db->slow_rows);
    err_clear(&job->error);
    report(x);
    store(x);
}

static enum status step_expire(void *arg, struct job_slice *s, struct err *err)
{
    struct txn_patience how = {s->deadline_mono_ns, s->stop};
    struct expiry x = {.db = arg, .slice = s, .began_mono_ns = mono_now()};
    struct txn_schema_lease lease;
    struct catalog *catalog = NULL;
    struct txn *t = NULL;
    enum status st = ST_OK;

    TRY(catalog_cache_current(x.db->cache, &how, &lease, &catalog, err));
    x.catalog = catalog;
    run_slice(&x);
    /* A turn that has used up the slice's time must still be saved, or it would be repeated. */
    s->deadline_mono_ns =
        clamp(s->deadline_mono_ns, mono_now() + SAVE_MS * (int64_t)NS_PER_MS, INT64_MAX);
    TRY(job_begin(s, &t, err));
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    if (st != ST_OK)
        expiry_spreads_stop(s);
    txn_free(t);
    catalog_unref(catalog);
    return st;
}

static enum status wanted(void *arg, struct txn *t, bool *out, struct err *err)
{
    const struct sql_database *db = arg;
    struct catalog *c = catalog_cache_last(db->cache);

    (void)t;
    (void)err;
    *out = false;
    for (size_t i = 0; c != NULL && !*out && i < c->n_objects; i++)
        *out = has_ttl(&c->objects[i]);
    catalog_unref(c);
    return ST_OK;
}

void session_register_expiry(struct sql_database *db)
{
    struct job_kind kind = {.name = EXPIRY_JOB_KIND,
                            .changes_data = true,
                            .arg = db,
                            .step = step_expire,
                            .wanted = wanted,
                            .wanted_what = "rows of tables with a ttl"};

    jobs_register(db->opts.jobs, &kind);
    expiry_piece_register(db);
}
