#include "sql/session/explain_change.h"

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/names.h"
#include "sql/ddl/dry_run.h"
#include "sql/parse/ast_explain.h"
#include "sql/plan/json_writer.h"
#include "sql/session/session_audit.h"

static const char estimate_source[] = "table sizes, round trips and built-in rates";

struct explained_change {
    const struct explain_stmt *how;
    const struct dry_run *dry;
    const struct row_out *out;
    bool gone; /* the client has refused a row */
};

/* What both formats say */

static bool writers_wait(const struct dry_run *d)
{
    for (size_t i = 0; i < d->locks.n; i++) {
        if (d->locks.items[i].effect != WRITERS_PASS)
            return true;
    }
    return false;
}

static bool has_work(const struct dry_run *d, enum row_work work)
{
    for (size_t i = 0; i < d->passes.n; i++) {
        if (d->passes.items[i].work == work)
            return true;
    }
    return false;
}

static bool rewrites_rows(const struct dry_run *d)
{
    return has_work(d, ROWS_REWRITTEN) || has_work(d, ROWS_REFRESHED);
}

static bool runs_query(const struct dry_run *d)
{
    return has_work(d, ROWS_QUERIED) || has_work(d, ROWS_REFRESHED);
}

static bool is_estimated(const struct planned_pass *p)
{
    return p->work != ROWS_QUERIED && p->work != ROWS_REFRESHED;
}

static const char *work_name(enum row_work work)
{
    static const char *const names[] = {[ROWS_VALIDATED] = "Validate",
                                        [ROWS_INDEXED] = "Build Index",
                                        [ROWS_REWRITTEN] = "Rewrite",
                                        [ROWS_QUERIED] = "Fill",
                                        [ROWS_REFRESHED] = "Refresh"};

    return names[work];
}

static const char *effect_text(const struct dry_run *d, enum writer_effect effect)
{
    if (effect == WRITERS_PASS)
        return "waits for open writers, and lets new ones pass";
    if (d->in_block)
        return "writers wait until the transaction ends";
    return effect == WRITERS_WAIT ? "new writers wait until the open ones have ended"
                                  : "writers wait until all steps in the transaction are done";
}

/* Text */

static void send_row(struct explained_change *x, enum sql_type type, struct bytes text)
{
    x->gone = x->gone || !x->out->row(x->out->arg, &(struct datum){.type = type, .s = text}, 1);
}

/* Sends the line, and empties it. */
static void send_line(struct explained_change *x, struct buf *line)
{
    send_row(x, TYPE_TEXT, buf_bytes(line));
    buf_reset(line);
}

static void put_duration(struct buf *line, int64_t ns)
{
    const double seconds = (double)ns / NS_PER_S;

    if (seconds < 1)
        buf_printf(line, "%.0f ms", seconds * 1000);
    else if (seconds < 120)
        buf_printf(line, "%.1f s", seconds);
    else if (seconds < 7200)
        buf_printf(line, "%.0f min", seconds / 60);
    else
        buf_printf(line, "%.1f h", seconds / 3600);
}

static void send_summary(struct explained_change *x, struct buf *line)
{
    const struct dry_run *d = x->dry;

    buf_printf(line, "%s %s", stmt_tag(x->how->stmt),
               d->in_block ? "in a transaction block" : "by itself");
    send_line(x, line);
    buf_printf(line, "  Writers: %s", writers_wait(d) ? "wait" : "continue");
    send_line(x, line);
    buf_printf(line, "  Rows: %s",
               rewrites_rows(d)  ? "rewritten"
               : d->passes.n > 0 ? "read"
               : d->changes      ? "untouched (catalog only)"
                                 : "untouched (nothing to do)");
    send_line(x, line);
    if (!x->how->costs)
        return;
    buf_printf(line, "  Estimated Time: ");
    put_duration(line, dry_run_total_ns(d));
    buf_printf(line, "%s (from %s)", runs_query(d) ? " and that of the query" : "",
               estimate_source);
    send_line(x, line);
}

static void put_pass(const struct explained_change *x, const struct planned_pass *p,
                     struct buf *line)
{
    buf_printf(line, "  Step: %s ", work_name(p->work));
    if (p->index != NULL)
        buf_printf(line, "%s on ", p->index);
    buf_printf(line, "%s, %s", p->relation, p->by_job ? "by a job" : "in the transaction");
    if (!x->how->costs || !is_estimated(p))
        return;
    buf_printf(line, " (rows=%llu bytes=%llu time=", (unsigned long long)p->n_rows,
               (unsigned long long)p->bytes);
    put_duration(line, p->work_ns);
    buf_printf(line, ")");
}

static void put_lock(const struct explained_change *x, const struct planned_lock *l,
                     struct buf *line)
{
    buf_printf(line, "  Lock: %s: %s", l->relation, effect_text(x->dry, l->effect));
    if (!x->how->costs || l->effect != WRITERS_WAIT_FOR_ROWS)
        return;
    buf_printf(line, " (time=");
    put_duration(line, l->work_ns);
    buf_printf(line, ")");
}

static void send_violations(struct explained_change *x, struct buf *line)
{
    const struct dry_run *d = x->dry;

    buf_printf(line, "  Violations: %s%zu%s", d->has_more_violations ? "more than " : "",
               d->violations.n, d->has_unchecked ? " (see the notes for what is not checked)" : "");
    send_line(x, line);
    for (size_t i = 0; i < d->violations.n; i++) {
        const struct violation *v = &d->violations.items[i];

        buf_printf(line, "    %s%s%s: %s", v->relation, v->row != NULL ? " " : "",
                   v->row != NULL ? v->row : "", v->problem);
        send_line(x, line);
    }
}

static void send_text(struct explained_change *x)
{
    const struct dry_run *d = x->dry;
    struct buf line = {0};

    send_summary(x, &line);
    for (size_t i = 0; i < d->passes.n; i++) {
        put_pass(x, &d->passes.items[i], &line);
        send_line(x, &line);
    }
    for (size_t i = 0; i < d->locks.n; i++) {
        put_lock(x, &d->locks.items[i], &line);
        send_line(x, &line);
    }
    for (size_t i = 0; i < d->notes.n; i++) {
        buf_printf(&line, "  Note: %s", d->notes.items[i]);
        send_line(x, &line);
    }
    if (x->how->violations_max > 0)
        send_violations(x, &line);
    buf_fini(&line);
}

/* JSON */

static void write_time(struct json_writer *w, int64_t ns)
{
    json_writer_number(w, "Estimated Time", (double)ns / NS_PER_MS, 3);
}

static void write_passes(const struct explained_change *x, struct json_writer *w)
{
    json_writer_open(w, "Steps", '[');
    for (size_t i = 0; i < x->dry->passes.n; i++) {
        const struct planned_pass *p = &x->dry->passes.items[i];

        json_writer_open(w, NULL, '{');
        json_writer_string(w, "Step", work_name(p->work));
        json_writer_string(w, "Relation", p->relation);
        if (p->index != NULL)
            json_writer_string(w, "Index", p->index);
        json_writer_bool(w, "By Job", p->by_job);
        if (x->how->costs && is_estimated(p)) {
            json_writer_number(w, "Rows", (double)p->n_rows, 0);
            json_writer_number(w, "Bytes", (double)p->bytes, 0);
            write_time(w, p->work_ns);
        }
        json_writer_close(w, '}');
    }
    json_writer_close(w, ']');
}

static void write_locks(const struct explained_change *x, struct json_writer *w)
{
    json_writer_open(w, "Locks", '[');
    for (size_t i = 0; i < x->dry->locks.n; i++) {
        const struct planned_lock *l = &x->dry->locks.items[i];

        json_writer_open(w, NULL, '{');
        json_writer_string(w, "Relation", l->relation);
        json_writer_bool(w, "Writers Wait", l->effect != WRITERS_PASS);
        json_writer_bool(w, "Held During Steps", l->effect == WRITERS_WAIT_FOR_ROWS);
        if (x->how->costs && l->effect == WRITERS_WAIT_FOR_ROWS)
            write_time(w, l->work_ns);
        json_writer_close(w, '}');
    }
    json_writer_close(w, ']');
}

static void write_violations(const struct dry_run *d, struct json_writer *w)
{
    json_writer_open(w, "Violations", '[');
    for (size_t i = 0; i < d->violations.n; i++) {
        const struct violation *v = &d->violations.items[i];

        json_writer_open(w, NULL, '{');
        json_writer_string(w, "Relation", v->relation);
        if (v->row != NULL)
            json_writer_string(w, "Row", v->row);
        if (v->constraint != NULL)
            json_writer_string(w, "Constraint", v->constraint);
        json_writer_string(w, "SQLSTATE", v->sqlstate);
        json_writer_string(w, "Problem", v->problem);
        json_writer_close(w, '}');
    }
    json_writer_close(w, ']');
    json_writer_bool(w, "More Violations", d->has_more_violations);
    json_writer_bool(w, "All Rules Checked", !d->has_unchecked);
}

static void send_json(struct explained_change *x)
{
    const struct dry_run *d = x->dry;
    struct json_writer w = {0};

    json_writer_open(&w, NULL, '[');
    json_writer_open(&w, NULL, '{');
    json_writer_string(&w, "Schema Change", stmt_tag(x->how->stmt));
    json_writer_bool(&w, "In Transaction Block", d->in_block);
    json_writer_bool(&w, "Writers Wait", writers_wait(d));
    json_writer_bool(&w, "Rewrites Rows", rewrites_rows(d));
    if (x->how->costs) {
        write_time(&w, dry_run_total_ns(d));
        json_writer_string(&w, "Estimate Source", estimate_source);
    }
    write_passes(x, &w);
    write_locks(x, &w);
    json_writer_open(&w, "Notes", '[');
    for (size_t i = 0; i < d->notes.n; i++)
        json_writer_string(&w, NULL, d->notes.items[i]);
    json_writer_close(&w, ']');
    if (x->how->violations_max > 0)
        write_violations(d, &w);
    json_writer_close(&w, '}');
    json_writer_close(&w, ']');
    send_row(x, TYPE_JSON, buf_bytes(&w.text));
    buf_fini(&w.text);
}

/* The dry run */

/* Writers that need not wait may still be aborted, which a reviewer wants to know. */
static enum status note_aborts(struct dry_run *d, struct err *err)
{
    const struct object *first = NULL;
    struct catalog *after = NULL;
    size_t n = 0;
    enum status st;

    TRY(dry_run_catalog(d, &after, err));
    for (size_t i = 0; i < d->catalog->n_objects; i++) {
        const struct object *was = &d->catalog->objects[i];
        const struct object *is = catalog_object_by_id(after, was->id);

        if (was->table != NULL && (is == NULL || !object_is_unchanged(was, is)) && n++ == 0)
            first = was;
    }
    if (first != NULL)
        dry_run_note(d, arena_printf(&d->mem,
                                     "Open transactions above READ COMMITTED that have used %s%s "
                                     "may fail with 40001.",
                                     names_show_full(d->catalog, first, &d->mem),
                                     n > 1 ? " or another changed table" : ""));
out:
    catalog_unref(after);
    return st;
}

static void audit_reads(const struct session *s, const struct dry_run *d)
{
    for (size_t i = 0; i < d->searched.n; i++)
        session_audit_explained(s, (uint32_t)d->searched.rows[i]);
}

enum status explain_change(struct session *s, const struct explain_stmt *how, bool as_json,
                           const struct row_out *out, struct err *err)
{
    struct explained_change x = {.how = how, .out = out};
    const struct dry_run_options options = {.locks_altered =
                                                session_isolation(s) == ISOLATION_REPEATABLE_READ,
                                            .violations_max = how->violations_max,
                                            .temp_storage = session_temp_storage(s)};
    struct dry_run dry;
    enum status st;

    if (how->analyze) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "EXPLAIN ANALYZE of a schema change is not supported");
        return err_hint(err, "Leave out ANALYZE, or run the statement itself.");
    }
    if (s->txn != NULL)
        session_limit_waits(s);
    dry_run_init(&dry, &options, s->pool.budget);
    x.dry = &dry;
    TRY(session_catalog(s, err));
    TRY(session_check_role_values(s, how->stmt, err));
    TRY(how->stmt->kind == STMT_CREATE_SCHEMA ? session_dry_run_schema(s, how->stmt, &dry, err)
                                              : session_dry_run(s, how->stmt, &dry, err));
    if (dry.changes && !writers_wait(&dry))
        TRY(note_aborts(&dry, err));
    if (as_json)
        send_json(&x);
    else
        send_text(&x);
out:
    audit_reads(s, &dry);
    dry_run_fini(&dry);
    return session_check_timeout(s, st, err);
}
