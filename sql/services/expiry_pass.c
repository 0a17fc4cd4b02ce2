#include "sql/services/expiry_pass.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/text.h"
#include "sql/catalog/expiry_wait.h"
#include "sql/services/locks/advisory.h"

enum {
    SCAN_ROWS_MAX = 10000, /* that one statement reads */
    SCAN_ROWS_MIN = 100,
    DELETE_ROWS_MAX = 256, /* that one statement deletes */
    TURN_MS = 500          /* no DELETE but a turn's first begins later than this */
};

/* Two statements and the save must fit into the job's lease. */
static const struct expiry_timeouts turn_timeouts = {.statement = "1500ms", .lock = "100ms"};

tstamp expiry_now(const struct expiry *x)
{
    return x->slice->now + (mono_now() - x->began_mono_ns);
}

/* Stored state */

struct progress pass_new(const struct table *t)
{
    return (struct progress){.table = t,
                             .key = "",
                             .scan_rows = SCAN_ROWS_MAX,
                             .delete_rows = DELETE_ROWS_MAX,
                             .sqlstate = "",
                             .error = "",
                             .waits_for = ""};
}

void pass_write(struct buf *out, const struct progress *p)
{
    buf_put_varint(out, p->flags);
    buf_put_bytes(out, bytes_str(p->key));
    buf_put_varint(out, p->scan_rows);
    buf_put_varint(out, p->delete_rows);
    buf_put_varint(out, (uint64_t)p->last_turn);
    buf_put_varint(out, (uint64_t)p->rest_ns);
    buf_put_varint(out, (uint64_t)p->scan_ns);
    buf_put_varint(out, p->n_referenced);
    buf_put_varint(out, p->n_referenced_before);
    buf_put_bytes(out, bytes_str(p->sqlstate));
    buf_put_bytes(out, bytes_str(p->error));
    if ((p->flags & PASS_SPREAD) != 0) {
        buf_put_bytes(out, p->pieces);
        buf_put_varint(out, p->n_counted);
    }
}

struct progress pass_read(struct rd *r, struct arena *mem)
{
    struct progress p = {.flags = (unsigned)rd_varint(r), .waits_for = ""};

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
    if ((p.flags & PASS_SPREAD) != 0) {
        p.pieces = arena_copy(mem, rd_bytes(r));
        p.n_counted = rd_varint(r);
    }
    return p;
}

/* One table's turn */

static bool is_state(const struct err *err, const char *sqlstate)
{
    return strcmp(err->sqlstate, sqlstate) == 0;
}

/* Only a pass's first error is kept, and it is logged if it differs from that of the last pass. */
void pass_note_failure(const struct expiry *x, struct progress *p, const struct err *why)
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
            pass_note_failure(x, p, &why);
            break;
        }
    }
    scan->n_due = n;
}

uint32_t pass_database(const struct expiry *x, const struct progress *p)
{
    return catalog_home(x->catalog, catalog_object_by_id(x->catalog, p->table->id));
}

/* The DELETE of a single row has failed. The next pass tries it again. */
static void leave_row(const struct expiry *x, struct progress *p, const char *key,
                      const struct err *why)
{
    if (is_state(why, SQLSTATE_QUERY_CANCELED) &&
        slow_rows_add(x->db->slow_rows, pass_database(x, p), p->table->id, key)) {
        p->flags |= PASS_SLOW_ROW;
        return;
    }
    p->n_referenced += is_state(why, SQLSTATE_FOREIGN_KEY_VIOLATION);
    pass_note_failure(x, p, why);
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
void pass_end(struct progress *p)
{
    bool repeats = p->n_referenced > 0 && refers_to_itself(p->table) &&
                   (p->n_referenced_before == 0 || p->n_referenced < p->n_referenced_before);

    if (p->first != NULL) { /* the job decides, when it has the results of all pieces */
        p->flags &= ~(unsigned)PASS_OPEN;
        return;
    }
    if ((p->flags & PASS_FAILED) == 0)
        p->sqlstate = p->error = "";
    p->rest_ns = repeats ? 0 : PAUSE_FACTOR * p->scan_ns;
    p->flags = repeats ? PASS_OPEN | (~p->flags & PASS_BACKWARD) : p->flags & PASS_SLOW_ROW;
    p->n_referenced_before = repeats ? p->n_referenced : 0;
    p->n_referenced = 0;
    p->scan_ns = 0;
    p->key = "";
}

/* A load takes its lock before it writes. So a look after the scan covers all rows of the scan. */
static enum status check_not_loading(const struct expiry *x, const struct table *t, struct err *err)
{
    const struct func_lock lock = advisory_load_lock(t->id, false);
    const struct txn_patience how = {.deadline_mono_ns = mono_now() + TURN_MS * (int64_t)NS_PER_MS};
    bool is_free;

    if (advisory_is_free(x->db->advisory, &lock, &how, &is_free, err) != ST_OK)
        return ST_RETRY;
    return is_free ? ST_OK
                   : err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                             "a session is loading a dump into the table");
}

/* Scans the next rows and deletes those that are due. */
static enum status expire_window(const struct expiry *x, struct progress *p,
                                 struct expiry_session *e, struct err *err)
{
    const struct expiry_window window = {p->key, (p->flags & PASS_BACKWARD) != 0, p->scan_rows,
                                         p->first, p->last};
    int64_t began = mono_now(), scan_ns;
    struct expiry_scan scan;
    enum status st = expiry_scan(e, &window, x->slice->mem, &scan, err);

    scan_ns = mono_now() - began;
    p->scan_rows = (size_t)clamp((int64_t)(st == ST_OK ? 2 * p->scan_rows : p->scan_rows / 4),
                                 SCAN_ROWS_MIN, SCAN_ROWS_MAX);
    if (st == ST_REJECT && is_state(err, SQLSTATE_QUERY_CANCELED))
        return window.n_rows > SCAN_ROWS_MIN ? ST_OK : ST_RETRY;
    TRY(st);
    if (scan.n_due > 0)
        TRY(check_not_loading(x, p->table, err));
    skip_slow_rows(x, p, &scan);
    TRY(delete_due(x, p, e, &scan, err));
    p->scan_ns += scan_ns;
    p->key = scan.last;
    if (scan.n_rows < window.n_rows)
        pass_end(p);
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

void pass_take_turn(const struct expiry *x, struct progress *p)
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
    p->last_turn = expiry_now(x);
    if (st == ST_OK)
        return;
    pass_note_failure(x, p, &why);
    if (st == ST_REJECT) /* the same statement would fail again: the key may have changed */
        pass_end(p);
    p->rest_ns = clamp(PAUSE_FACTOR * (p->last_turn - x->slice->now),
                       PAUSE_MIN_S * (int64_t)NS_PER_S, PAUSE_MAX_S * (int64_t)NS_PER_S);
}

const char *pass_obstacle(const struct expiry *x, const struct table *t)
{
    if (expiry_key(t) == NULL)
        return "has no primary key";
    for (const struct expiry_wait *w = expiry_waits; w < expiry_waits + EXPIRY_WAITS; w++) {
        const char *lack = expiry_lack(w, x->catalog, t, x->slice->mem);

        if (lack != NULL)
            return arena_printf(x->slice->mem, "%s of %s", lack, w->option);
    }
    return NULL;
}
