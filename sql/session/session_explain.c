#include "sql/session/session_explain.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/memory_guard.h"
#include "sql/catalog/names.h"
#include "sql/parse/ast_explain.h"
#include "sql/plan/explain.h"
#include "sql/session/delegation_int.h"
#include "sql/session/explain_change.h"
#include "sql/session/statement_log.h"
#include "txn/admin/shown.h"

struct explained {
    const struct row_out *out;
    bool gone; /* the client has refused a row */
    const struct session *s;
    const struct prepared *p;
    const struct explain_stmt *how;
    const struct node_stats *stats; /* NULL without ANALYZE */
    int64_t execution_ns, end_mono; /* of ANALYZE */
};

static bool explains_as_json(const struct explain_stmt *t)
{
    return strcasecmp(t->format, "json") == 0;
}

static void explain_row(struct explained *x, struct datum row)
{
    memory_guard_pause();
    x->gone = x->gone || !x->out->row(x->out->arg, &row, 1);
    memory_guard_resume();
}

static void explain_line(void *arg, const char *line)
{
    explain_row(arg, (struct datum){.type = TYPE_TEXT, .s = bytes_str(line)});
}

static const char *explain_types(void *arg, const char *text, struct arena *mem)
{
    const struct explained *x = arg;

    return names_show_types(x->s->catalog, x->s->env.path, text, mem);
}

/* postgres_fdw parses the costs for its remote estimates, and cannot be told to set anything. */
static bool wants_postgresql_costs(const struct session *s)
{
    static const char fdw[] = "postgres_fdw";

    return strcmp(settings_get(s->settings, "explain_postgresql_costs", NULL), "on") == 0 ||
           strncmp(settings_get(s->settings, "application_name", NULL), fdw, strlen(fdw)) == 0;
}

/* The split covers the whole EXPLAIN statement up to end_mono, so it includes the planning. */
static void explain_times(struct explained *x, struct json_writer *json)
{
    struct time_account split = {0};
    char parts[TIME_SPLIT_TEXT_MAX], line[TIME_SPLIT_TEXT_MAX + 16];
    double execution_ms = (double)x->execution_ns / NS_PER_MS;

    time_account_since(&x->s->stats.before, &split);
    time_split_format(x->end_mono - x->s->stats.start_mono, &split, parts);
    if (json != NULL) {
        json_writer_number(json, "Planning Time", (double)split.ns[TIME_PLANNING] / NS_PER_MS, 3);
        json_writer_number(json, "Execution Time", execution_ms, 3);
        json_writer_string(json, "Time Split", parts);
        if (delegation_is_proxy(x->s))
            json_writer_number(json, "Delegated To", txn_node(x->s->db->opts.space), 0);
        return;
    }
    if (delegation_is_proxy(x->s)) {
        (void)snprintf(line, sizeof line, "Delegated To: node %u", txn_node(x->s->db->opts.space));
        explain_line(x, line);
    }
    (void)snprintf(line, sizeof line, "Execution Time: %.3f ms", execution_ms);
    explain_line(x, line);
    (void)snprintf(line, sizeof line, "Time Split: %s", parts);
    explain_line(x, line);
}

static enum status show_plan(void *arg)
{
    struct explained *x = arg;
    struct json_writer json = {0};
    struct explain_options opts = {.stats = x->stats,
                                   .costs = x->how->costs,
                                   .timing = x->how->timing,
                                   .postgresql_costs = wants_postgresql_costs(x->s),
                                   .show_types = explain_types,
                                   .json = explains_as_json(x->how) ? &json : NULL,
                                   .line = explain_line,
                                   .arg = x};

    if (opts.json != NULL) {
        json_writer_open(&json, NULL, '[');
        json_writer_open(&json, NULL, '{');
    }
    explain_plan(&x->p->plan, &x->p->bound, &opts);
    if (x->how->analyze && x->how->summary)
        explain_times(x, opts.json);
    if (opts.json != NULL) {
        json_writer_close(&json, '}');
        json_writer_close(&json, ']');
        explain_row(x, (struct datum){.type = TYPE_JSON, .s = buf_bytes(&json.text)});
    }
    buf_fini(&json.text);
    return ST_OK;
}

static bool drop_row(void *arg, const struct datum *values, size_t n)
{
    (void)arg;
    (void)values;
    (void)n;
    return true;
}

static enum status explain_analyze(struct session *s, struct prepared *p,
                                   const struct datum *params, const struct stats_room *stats,
                                   int64_t *out_ns, struct err *err)
{
    struct row_out nowhere = {drop_row, NULL};
    int64_t start = mono_now();
    uint64_t count;
    enum status st;

    s->last = false; /* the commit is a part of the time, so it is waited for here */
    st = session_run_planned(s, p, params, &nowhere, stats, &count, err);
    *out_ns = mono_now() - start;
    return st;
}

static enum status explain_prepared(struct session *s, const struct explain_stmt *t,
                                    struct prepared *p, const struct datum *params,
                                    const struct row_out *out, struct err *err)
{
    struct explained w = {.out = out, .s = s, .p = p, .how = t};
    struct stats_room stats = {0};
    enum status st = ST_OK;

    if (!stmt_is_planned(p->stmt))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "EXPLAIN of this statement is not supported");
    TRY(session_catalog(s, err));
    p->values = params;
    st = prepared_plan(s, p, s->catalog, err);
    p->values = NULL;
    TRY(st);
    stats.cap = p->plan.n_nodes * 2 + 16;
    stats.items = xcalloc(stats.cap, sizeof *stats.items);
    if (t->analyze)
        TRY(explain_analyze(s, p, params, &stats, &w.execution_ns, err));
    w.end_mono = mono_now();
    w.stats = t->analyze && stats.cap >= p->plan.n_nodes ? stats.items : NULL;
    TRY(memory_guard_run(&p->plan_mem, show_plan, &w, err));
out:
    free(stats.items);
    return st;
}

static enum status explain_execute(struct session *s, const struct explain_stmt *t,
                                   const struct row_out *out, struct err *err)
{
    struct prepared *target;
    struct datum *params = NULL;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(session_executed(s, t->stmt->execute, &mem, &target, &params, err));
    st = explain_prepared(s, t, target, params, out, err);
    prepared_unref(target);
out:
    arena_fini(&mem);
    return st;
}

enum status session_explain(struct session *s, const struct explain_stmt *t,
                            const struct row_out *out, struct err *err)
{
    struct prepared p;
    enum status st;

    if (strcasecmp(t->format, "text") != 0 && !explains_as_json(t)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "EXPLAIN (FORMAT %s) is not supported", t->format);
        return err_hint(err, "Use FORMAT TEXT or FORMAT JSON.");
    }
    if (stmt_has(t->stmt, STMT_IS_SCHEMA_CHANGE))
        return explain_change(s, t, explains_as_json(t), out, err);
    if (t->violations_max > 0 && (stmt_is_planned(t->stmt) || t->stmt->kind == STMT_EXECUTE))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "EXPLAIN option VIOLATIONS requires a schema change");
    if (t->stmt->kind == STMT_EXECUTE)
        return explain_execute(s, t, out, err);
    prepared_init_inner(s, &p, t->stmt);
    st = explain_prepared(s, t, &p, s->given.values, out, err);
    prepared_fini(&p);
    return st;
}

enum status session_explain_columns(struct session *s, const struct explain_stmt *t,
                                    struct arena *mem, struct column_desc **out, size_t *out_n,
                                    struct err *err)
{
    (void)s;
    (void)err;
    *out = arena_alloc(mem, sizeof **out);
    **out = (struct column_desc){
        .name = "QUERY PLAN", .type = explains_as_json(t) ? TYPE_JSON : TYPE_TEXT, .typmod = -1};
    *out_n = 1;
    return ST_OK;
}
