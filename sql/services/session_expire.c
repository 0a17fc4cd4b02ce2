/*
 * The row expiry job (see expiry.h). Each slice is one turn of the table that has been due longest,
 * in the database whose last turn is the oldest.
 * A pass over a table takes as many turns as it needs. Position, schedule and last error are kept
 * per table, so a table that is large, locked or failing affects only its own schedule. The one
 * exception is the bounded head start of a background DELETE (expiry_head_start.h).
 */
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "sql/catalog/dump_options.h"
#include "sql/services/expiry.h"

enum {
    SCAN_ROWS_MAX = 10000, /* that one statement reads */
    SCAN_ROWS_MIN = 100,
    DELETE_ROWS_MAX = 256, /* that one statement deletes */
    TURN_MS = 500,         /* no DELETE but a turn's first begins later than this */
    SAVE_MS = 1000,
    HEAD_START_POLL_MS = 1000,
    EARLY_MS = 250, /* a turn may come this early, so that tables share the job's wakeups */
    PAUSE_MIN_S = 2,
    PAUSE_MAX_S = 600,
    SLEEP_MAX_S = 60, /* the job notices a new or shorter ttl within this time */
    /* A table is scanned ten times per ttl, and rests ten times as long as the scan took. */
    PAUSE_FACTOR = 10,
    REPORTED_TABLES_MAX = 8,
    STATE_FORMAT = 1
};

/* Two statements and the save must fit into the job's lease. */
static const struct expiry_timeouts turn_timeouts = {.statement = "1500ms", .lock = "100ms"};

enum pass_flag {
    PASS_OPEN = 1,     /* the pass has begun and not ended */
    PASS_BACKWARD = 2, /* it scans in descending key order */
    PASS_FAILED = 4,   /* it has had an error */
    PASS_SLOW_ROW = 8  /* it has left a row to the background thread */
};

/* The state of one table. It is stored in job.at. */
struct progress {
    const struct table *table;
    unsigned flags;  /* of the current or the last pass */
    const char *key; /* the last row that the pass has dealt with; "": none */
    size_t scan_rows, delete_rows;
    tstamp last_turn; /* when it ended */
    int64_t rest_ns;  /* the least time from then to the next turn */
    int64_t scan_ns;  /* spent on scanning in this pass */
    /* Rows that a foreign key kept, in this pass and in the one that it repeats (0: none). */
    uint64_t n_referenced, n_referenced_before;
    const char *sqlstate, *error; /* the last error; "" after a pass without one */
};

struct expiry {
    struct sql_database *db;
    struct job_slice *slice;
    const struct catalog *catalog;
    struct progress *tables; /* all that have a ttl, by id */
    size_t n_tables;
    int64_t began_mono_ns;
};

static int64_t clamp(int64_t v, int64_t least, int64_t most)
{
    return v < least ? least : v > most ? most : v;
}

static tstamp now_of(const struct expiry *x)
{
    return x->slice->now + (mono_now() - x->began_mono_ns);
}

/* Stored state */

static struct progress read_progress(struct rd *r, struct arena *mem)
{
    struct progress p = {.flags = (unsigned)rd_varint(r)};

    p.key = rd_text(r, mem);
    p.scan_rows = (size_t)clamp((int64_t)rd_varint(r), SCAN_ROWS_MIN, SCAN_ROWS_MAX);
    p.delete_rows = (size_t)clamp((int64_t)rd_varint(r), 1, DELETE_ROWS_MAX);
    p.last_turn = (tstamp)rd_varint(r);
    p.rest_ns = (int64_t)rd_varint(r);
    p.scan_ns = (int64_t)rd_varint(r);
    p.n_referenced = rd_varint(r);
    p.n_referenced_before = rd_varint(r);
    p.sqlstate = rd_text(r, mem);
    p.error = rd_text(r, mem);
    return p;
}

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
        struct progress p = read_progress(&r, x->slice->mem);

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
        buf_put_varint(&at, p->flags);
        buf_put_bytes(&at, bytes_str(p->key));
        buf_put_varint(&at, p->scan_rows);
        buf_put_varint(&at, p->delete_rows);
        buf_put_varint(&at, (uint64_t)p->last_turn);
        buf_put_varint(&at, (uint64_t)p->rest_ns);
        buf_put_varint(&at, (uint64_t)p->scan_ns);
        buf_put_varint(&at, p->n_referenced);
        buf_put_varint(&at, p->n_referenced_before);
        buf_put_bytes(&at, bytes_str(p->sqlstate));
        buf_put_bytes(&at, bytes_str(p->error));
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
        x->tables[x->n_tables++] = (struct progress){.table = t,
                                                     .key = "",
                                                     .scan_rows = SCAN_ROWS_MAX,
                                                     .delete_rows = DELETE_ROWS_MAX,
                                                     .sqlstate = "",
                                                     .error = ""};
    }
}

/* One table's turn */

static bool is_state(const struct err *err, const char *sqlstate)
{
    return strcmp(err->sqlstate, sqlstate) == 0;
}

/* Only a pass's first error is kept, and it is logged if it differs from that of the last pass. */
static void note_failure(const struct expiry *x, struct progress *p, const struct err *why)
{
    if ((p->flags & PASS_FAILED) != 0)
        return;
    if (!is_state(why, p->sqlstate))
        expiry_log_failure(x->db, x->catalog, p->table, why);
    p->flags |= PASS_FAILED;
    p->sqlstate = arena_strdup(x->slice->mem, why->sqlstate);
    p->error = arena_strdup(x->slice->mem, why->msg);
}

/* Drops the rows that the background thread has from the scan's result. */
static void skip_slow_rows(const struct expiry *x, struct progress *p, struct expiry_scan *scan)
{
    size_t n = 0;

    for (size_t i = 0; i < scan->n_due; i++) {
        struct err why;

        switch (slow_rows_state(x->db->slow_rows, p->table->id, scan->due[i], &why)) {
        case SLOW_ROW_UNKNOWN:
            scan->due[n++] = scan->due[i];
            break;
        case SLOW_ROW_PENDING:
            p->flags |= PASS_SLOW_ROW;
            break;
        case SLOW_ROW_FAILED:
            note_failure(x, p, &why);
            break;
        }
    }
    scan->n_due = n;
}

static uint32_t database_of(const struct expiry *x, const struct progress *p)
{
    return catalog_home(x->catalog, catalog_object_by_id(x->catalog, p->table->id));
}

/* The DELETE of a single row has failed. The next pass tries it again. */
static void leave_row(const struct expiry *x, struct progress *p, const char *key,
                      const struct err *why)
{
    if (is_state(why, SQLSTATE_QUERY_CANCELED) &&
        slow_rows_add(x->db->slow_rows, database_of(x, p), p->table->id, key)) {
        p->flags |= PASS_SLOW_ROW;
        return;
    }
    p->n_referenced += is_state(why, SQLSTATE_FOREIGN_KEY_VIOLATION);
    note_failure(x, p, why);
}

/*
 * Deletes in batches, which shrink until a row that fails is alone. Advances p->key. Returns
 * ST_NOTFOUND if the turn is over before all rows are dealt with.
 */
static enum status delete_due(const struct expiry *x, struct progress *p, struct expiry_session *e,
                              const struct expiry_scan *scan, struct err *err)
{
    int64_t until = mono_now() + TURN_MS * (int64_t)NS_PER_MS;

    for (size_t done = 0; done < scan->n_due;) {
        size_t n = (size_t)clamp((int64_t)(scan->n_due - done), 1, (int64_t)p->delete_rows);
        enum status st;

        if (mono_now() >= until || __atomic_load_n(x->slice->stop, __ATOMIC_RELAXED))
            return ST_NOTFOUND;
        ASSERT(done + n <= scan->n_due);
        st = expiry_delete(e, scan->due + done, n, &x->slice->job.n_done, err);
        if (st != ST_OK && st != ST_REJECT)
            return st;
        if (st == ST_REJECT && n > 1) { /* halving would cost a timeout at every step */
            p->delete_rows = is_state(err, SQLSTATE_QUERY_CANCELED) ? 1 : n / 2;
            continue;
        }
        if (st == ST_REJECT)
            leave_row(x, p, scan->due[done], err);
        else
            p->delete_rows = (size_t)clamp(2 * (int64_t)p->delete_rows, 1, DELETE_ROWS_MAX);
        done += n;
        p->key = scan->due[done - 1];
    }
    return ST_OK;
}

static bool refers_to_itself(const struct table *t)
{
    for (size_t i = 0; i < t->n_references; i++) {
        if (t->references[i].child == t->id)
            return true;
    }
    return false;
}

/*
 * Expired rows may be kept only by other expired rows of the same table. The pass is then repeated
 * at once in the opposite direction, for as long as fewer rows are kept each time.
 */
static void end_pass(struct progress *p)
{
    bool repeats = p->n_referenced > 0 && refers_to_itself(p->table) &&
                   (p->n_referenced_before == 0 || p->n_referenced < p->n_referenced_before);

    if ((p->flags & PASS_FAILED) == 0)
        p->sqlstate = p->error = "";
    p->rest_ns = repeats ? 0 : PAUSE_FACTOR * p->scan_ns;
    p->flags = repeats ? PASS_OPEN | (~p->flags & PASS_BACKWARD) : p->flags & PASS_SLOW_ROW;
    p->n_referenced_before = repeats ? p->n_referenced : 0;
    p->n_referenced = 0;
    p->scan_ns = 0;
    p->key = "";
}

/* Scans the next rows and deletes those that are due. */
static enum status expire_window(const struct expiry *x, struct progress *p,
                                 struct expiry_session *e, struct err *err)
{
    const struct expiry_window window = {p->key, (p->flags & PASS_BACKWARD) != 0, p->scan_rows};
    int64_t began = mono_now(), scan_ns;
    struct expiry_scan scan;
    enum status st = expiry_scan(e, &window, x->slice->mem, &scan, err);

    scan_ns = mono_now() - began;
    p->scan_rows = (size_t)clamp((int64_t)(st == ST_OK ? 2 * p->scan_rows : p->scan_rows / 4),
                                 SCAN_ROWS_MIN, SCAN_ROWS_MAX);
    if (st == ST_REJECT && is_state(err, SQLSTATE_QUERY_CANCELED))
        return window.n_rows > SCAN_ROWS_MIN ? ST_OK : ST_RETRY;
    TRY(st);
    skip_slow_rows(x, p, &scan);
    TRY(delete_due(x, p, e, &scan, err));
    p->scan_ns += scan_ns;
    p->key = scan.last;
    if (scan.n_rows < window.n_rows)
        end_pass(p);
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

static void take_turn(const struct expiry *x, struct progress *p)
{
    struct expiry_session e = {.catalog = x->catalog, .table = p->table};
    struct err why;
    enum status st;

    if ((p->flags & PASS_OPEN) == 0)
        p->flags = PASS_OPEN;
    p->rest_ns = 0;
    st = expiry_open(&e, x->db, turn_timeouts, &why);
    if (st == ST_OK)
        st = expire_window(x, p, &e, &why);
    expiry_close(&e);
    p->last_turn = now_of(x);
    if (st == ST_OK)
        return;
    note_failure(x, p, &why);
    if (st == ST_REJECT) /* the same statement would fail again: the key may have changed */
        end_pass(p);
    p->rest_ns = clamp(PAUSE_FACTOR * (p->last_turn - x->slice->now),
                       PAUSE_MIN_S * (int64_t)NS_PER_S, PAUSE_MAX_S * (int64_t)NS_PER_S);
}

/* Scheduling */

/* Returns why no row of the table can expire yet, or NULL. */
static const char *obstacle(const struct expiry *x, const struct table *t)
{
    size_t awaited = table_awaited_references(x->catalog, t);
    size_t present = awaited > 0 ? t->n_references - table_awaited_children(x->catalog, t) : 0;

    if (expiry_key(t) == NULL)
        return "has no primary key";
    if (awaited <= present)
        return NULL;
    return arena_printf(x->slice->mem, "has %zu of the %zu foreign keys of %s", present, awaited,
                        OPTION_TTL_AWAITS_REFERENCES);
}

/* A ttl of 0 says nothing about how soon rows should go, so the cost of a scan decides. */
static int64_t pause_of(const struct progress *p)
{
    int64_t ttl_us = p->table->ttl_us;

    return clamp(ttl_us > 0 ? ttl_us * (NS_PER_US / PAUSE_FACTOR) : PAUSE_FACTOR * p->rest_ns,
                 PAUSE_MIN_S * (int64_t)NS_PER_S, PAUSE_MAX_S * (int64_t)NS_PER_S);
}

static tstamp due_at(const struct expiry *x, const struct progress *p)
{
    int64_t pause = (p->flags & PASS_OPEN) != 0 ? 0 : pause_of(p);

    if (obstacle(x, p->table) != NULL)
        return now_of(x) + pause_of(p);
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
        uint32_t id = database_of(x, p);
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
    const char *status = obstacle(x, p->table);

    if (status != NULL)
        return status;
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

static void run_slice(struct expiry *x)
{
    struct job *job = &x->slice->job;
    tstamp due, now, soon = now_of(x) + EARLY_MS * (int64_t)NS_PER_MS;

    slow_rows_cancel_outdated(x->db->slow_rows, x->catalog);
    list_tables(x);
    load(x);
    due = next_due(x);
    if (due <= soon && slow_rows_have_head_start(x->db->slow_rows)) {
        due = now_of(x) + HEAD_START_POLL_MS * (int64_t)NS_PER_MS;
    } else if (due <= soon) {
        take_turn(x, choose_table(x, soon));
        due = next_due(x);
    }
    now = now_of(x);
    if (x->n_tables == 0) {
        job->state = JOB_DONE;
    } else if (due > now + EARLY_MS * (int64_t)NS_PER_MS) {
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
}
