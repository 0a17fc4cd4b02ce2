#include "sql/changes/session_changes.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/rights.h"
#include "sql/changes/stream/stream_json.h"
#include "sql/changes/stream/stream_privileges.h"
#include "sql/changes/stream/stream_token.h"
#include "sql/changes/watch/watch_hub.h"
#include "sql/session/session_audit.h"
#include "sql/session/session_int.h"
#include "sql/session/session_role.h"
#include "sql/sysviews/reg_names.h"
#include "sql/sysviews/virtual.h"
#include "sql/types/cast.h"
#include "sql/types/interval.h"
#include "txn/changes/change_waiter.h"

enum { ARG_TABLES, ARG_AFTER, ARG_PREFIX, ARG_WAIT, ARG_MAX_ROWS };
enum { OUT_COMMIT_TS, OUT_OP, OUT_TABLE, OUT_KEY, OUT_OLD, OUT_NEW, OUT_TOKEN };
enum {
    MAX_ROWS_DEFAULT = 10000,
    WAIT_MAX_S = 3600,
    ROUND_MS = 1000 /* a wait looks for schema changes so often */
};

struct poll {
    struct session *session;
    struct catalog *named_in; /* a reference: it holds options.tables */
    struct catalog *past;     /* for stream_check_history() */
    struct past_names past_names;
    struct {
        struct qual_name name;
        uint32_t id;
    } * names; /* the tables that were given by name */
    size_t n_names;
    struct stream_options options;
    struct stream *stream;
    struct cluster_id cluster;
    tstamp through;
    int64_t wait_until_mono, rows_left;
    tstamp last_ts; /* of the last row */
    uint64_t n_at_last_ts;
    bool has_rows, ended;
};

static const struct datum *argument(const struct rows_state *call, size_t i)
{
    return i < call->n_args && !call->args[i].null ? &call->args[i] : NULL;
}

static enum status bad_argument(const char *name, const char *rule, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "argument \"%s\" of meridian.changes() must be %s", name, rule);
}

static bool is_oid(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++)
        if (text.ptr[i] < '0' || text.ptr[i] > '9')
            return false;
    return text.len > 0;
}

static enum status find_by_oid(struct poll *p, struct bytes text, struct arena *mem,
                               const struct object **out, struct err *err)
{
    struct session *s = p->session;
    struct datum oid;
    enum status st;

    TRY(datum_input(TYPE_OID, text, &s->env, mem, &oid, err));
    *out = catalog_object_by_id(p->named_in, pg_id(oid.i));
    if (*out == NULL || (*out)->table == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                       "table with OID %lld does not exist", (long long)oid.i);
    st = names_check_usage(p->named_in, s->env.path, (*out)->table->schema_name, err);
out:
    return st;
}

static enum status find_by_name(struct poll *p, struct bytes text, struct arena *mem,
                                const struct object **out, struct err *err)
{
    struct qual_name *name = &p->names[p->n_names].name;
    enum status st = session_split_name(p->session, text, mem, name, err);

    if (st != ST_OK)
        return st;
    *out = names_find(p->named_in, p->session->env.path, name);
    if (*out == NULL)
        return names_missing(name, err);
    p->names[p->n_names++].id = (*out)->id;
    return ST_OK;
}

static enum status add_table(struct poll *p, struct bytes text, const struct table **tables,
                             struct arena *mem, struct err *err)
{
    struct session *s = p->session;
    const struct object *o = NULL;
    enum status st;

    TRY(is_oid(text) ? find_by_oid(p, text, mem, &o, err) : find_by_name(p, text, mem, &o, err));
    if (o->table == NULL || catalog_is_temp(o->id))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "\"%s\" is not a permanent table", o->name);
    TRY(session_check_right(s, o, RIGHT_SELECT, err));
    TRY(session_refuse_policies(s, o, "meridian.changes()", err));
    for (size_t i = 0; i < p->options.n_tables; i++)
        if (tables[i]->id == o->id)
            return ST_OK;
    tables[p->options.n_tables++] = o->table;
    session_audit_changes(s, o->id);
out:
    return st;
}

static enum status read_tables(struct poll *p, const struct rows_state *call, struct err *err)
{
    const struct datum *list = argument(call, ARG_TABLES);
    struct array_iter names = {0};
    const struct table **tables;
    struct datum name;
    enum status st = ST_OK;

    if (list != NULL)
        array_open(list, &names);
    if (names.n == 0 || names.n > STREAM_TABLES_MAX)
        return bad_argument(
            "tables", arena_printf(call->keep, "an array of 1 to %d names", STREAM_TABLES_MAX),
            err);
    p->options.tables = tables = arena_alloc(call->keep, names.n * sizeof *tables);
    p->names = arena_alloc(call->keep, names.n * sizeof *p->names);
    while (array_next(&names, call->keep, &name))
        TRY(name.null ? bad_argument("tables", "free of NULLs", err)
                      : add_table(p, name.s, tables, call->keep, err));
out:
    return st;
}

static enum status read_prefix(struct poll *p, const struct rows_state *call, struct err *err)
{
    const struct datum *prefix = argument(call, ARG_PREFIX);
    struct bytes *values;

    if (prefix == NULL)
        return ST_OK;
    if (json_kind(prefix->s) != JSON_ARRAY)
        return bad_argument("prefix", "a JSON array", err);
    values = arena_alloc(call->keep, (json_count(prefix->s) + 1) * sizeof *values);
    p->options.prefix = values;
    for (struct json_iter it = json_items(prefix->s); json_next(&it);)
        values[p->options.n_prefix++] = json_trim(it.value);
    return ST_OK;
}

static enum status read_limits(struct poll *p, const struct rows_state *call, struct err *err)
{
    const struct datum *wait = argument(call, ARG_WAIT), *max_rows = argument(call, ARG_MAX_ROWS);
    __int128 wait_us = wait != NULL ? interval_total_us(&wait->span) : 0;

    if (wait_us < 0 || wait_us > WAIT_MAX_S * (int64_t)US_PER_SECOND)
        return bad_argument("wait", "between 0 and 1 hour", err);
    p->wait_until_mono = mono_now() + (int64_t)wait_us * NS_PER_US;
    p->rows_left = max_rows != NULL ? max_rows->i : MAX_ROWS_DEFAULT;
    return p->rows_left > 0 ? ST_OK : bad_argument("max_rows", "positive", err);
}

/* Sets where the stream starts, and the present as the end of its first round. */
static enum status read_position(struct poll *p, const struct rows_state *call, struct err *err)
{
    const struct datum *after = argument(call, ARG_AFTER);
    struct txn *now = NULL;
    enum status st;

    TRY(cluster_id_get(p->options.space, &p->options.how, &p->cluster, err));
    TRY(txn_begin(p->options.space, &(struct txn_options){.mode = TXN_READ_ONLY}, &now, err));
    p->options.after = p->through = txn_read_ts(now);
    if (after == NULL || (after->type != TYPE_INT8 && bytes_eq(after->s, bytes_str("now"))))
        goto out;
    TRY(stream_token_parse(datum_text(after, call->keep), &p->cluster, &p->options.after, err));
    TRY(stream_token_check_past(p->options.after, p->through, err));
    if (p->options.after > p->through)
        p->through = p->options.after;
out:
    txn_free(now);
    return st;
}

/* A name that has passed to another table since the token would hide the first one's changes. */
static enum status check_names(const struct poll *p, struct err *err)
{
    struct catalog *all = NULL, *then = NULL;
    enum status st = ST_OK;

    if (p->options.after >= p->named_in->version && p->named_in->from > 0)
        return ST_OK;
    TRY(catalog_cache_as_of(p->options.cache, p->options.after, &p->options.how, &all, err));
    then = catalog_of_database(all, p->session->database);
    for (size_t i = 0; i < p->n_names && st == ST_OK; i++) {
        const struct object *o = names_find(then, p->session->env.path, &p->names[i].name);

        if (o == NULL || o->table == NULL || o->id == p->names[i].id)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "\"%s\" was the name of another table at timestamp %lld", o->name,
                      (long long)p->options.after);
        st = err_hint(err,
                      "Start from a new snapshot. To continue with one of the tables, pass its "
                      "OID: %u had the name then, and %u has it now.",
                      pg_oid(o->id), pg_oid(p->names[i].id));
    }
out:
    catalog_unref(then);
    catalog_unref(all);
    return st;
}

/* Checks the privileges against the current catalog: a REVOKE may come after the call has begun. */
static enum status check_privileges(const struct poll *p, struct err *err)
{
    struct txn_schema_lease lease;
    struct catalog *now = NULL, *all;
    enum status st;

    TRY(catalog_cache_current(p->options.cache, &p->options.how, &lease, &now, err));
    /* A transaction may have found the tables in an older catalog, and so in other schemas. */
    if (now->version == p->session->who.by->version && now->version == p->named_in->version)
        goto out;
    all = now;
    now = catalog_of_database(all, p->session->database);
    catalog_unref(all);
    TRY(stream_check_role(now, session_role_chain(p->session), p->session->env.user->role, err));
    for (size_t i = 0; i < p->options.n_tables; i++)
        TRY(stream_check_table(now, p->session->env.user->role, p->options.tables[i]->id,
                               p->named_in, err));
out:
    catalog_unref(now);
    return st;
}

static void release(void *poll)
{
    struct poll *p = poll;

    stream_close(p->stream);
    catalog_unref(p->named_in);
    catalog_unref(p->past);
    past_names_fini(&p->past_names);
    free(p);
}

static enum status begin(struct session *s, struct rows_state *call, struct err *err)
{
    struct poll *p = xcalloc(1, sizeof *p);
    enum status st;

    call->held = p;
    call->release = release;
    p->session = s;
    p->named_in = catalog_ref(s->catalog);
    p->options = (struct stream_options){.space = s->db->opts.space,
                                         .cache = s->db->cache,
                                         .env = &s->env,
                                         .how = session_patience(s)};
    TRY(read_tables(p, call, err));
    TRY(read_prefix(p, call, err));
    TRY(read_limits(p, call, err));
    TRY(read_position(p, call, err));
    TRY(check_privileges(p, err));
    TRY(check_names(p, err));
    st = stream_open(&p->options, &p->stream, err);
out:
    return st;
}

/* Returns the next event, waiting for the first one. ST_NOTFOUND: the call is complete. */
static enum status next_event(struct poll *p, struct stream_event *out, struct err *err)
{
    const int64_t round_ns = ROUND_MS * (int64_t)NS_PER_MS;
    enum status st;

    while ((st = stream_next(p->stream, p->through, out, err)) == ST_NOTFOUND && !p->has_rows) {
        int64_t left_ns = p->wait_until_mono - mono_now();

        if (left_ns <= 0)
            break;
        TRY(stream_wait(p->stream, left_ns < round_ns ? left_ns : round_ns, &p->through, err));
        TRY(check_privileges(p, err));
    }
    /* The changes before the end of a stream are delivered; the next call reports the end. */
    if (st == ST_REJECT && p->has_rows &&
        strcmp(err->sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) == 0)
        st = ST_NOTFOUND;
out:
    return st;
}

/* CS12: replaces a stream that has failed, and skips the events that were already returned. */
static enum status reopen_stream(struct poll *p, struct err *err)
{
    struct stream_options o = p->options;
    struct stream *fresh = NULL;
    struct stream_event returned;
    enum status st;

    o.after = p->has_rows ? p->last_ts - 1 : stream_resolved(p->stream);
    TRY(check_privileges(p, err)); /* this may be what has failed */
    TRY(stream_open(&o, &fresh, err));
    stream_close(p->stream);
    p->stream = fresh;
    for (uint64_t i = 0; i < p->n_at_last_ts && !MUTATED(retry_repeats_rows); i++)
        TRY(stream_next(p->stream, p->last_ts, &returned, err));
out:
    ASSERT(st != ST_NOTFOUND);
    return st;
}

static void observe_lag(const struct poll *p, tstamp ts)
{
    struct err ignored;
    tstamp now;

    if (change_clock_now(p->options.space, &now, &ignored) == ST_OK)
        watch_hub_observe_stream_lag(p->session->db->watches, now - ts);
}

static enum status put_event(struct poll *p, const struct stream_event *e, struct arena *mem,
                             struct datum *columns, struct err *err)
{
    const struct object *o = catalog_object_by_id(e->catalog, e->table->id);
    struct stream_json json;
    enum status st;

    TRY(stream_check_history(p->session->who.by, p->session->database, p->session->env.user->role,
                             e, &p->past, err));
    if (!p->has_rows)
        observe_lag(p, e->ts);
    p->has_rows = true;
    p->n_at_last_ts = e->ts == p->last_ts ? p->n_at_last_ts + 1 : 1;
    p->last_ts = e->ts;
    if (--p->rows_left == 0)
        p->through = e->ts; /* the transaction is completed */
    TRY(stream_event_json(
        e, past_names_env(&p->past_names, &p->session->env, e->catalog, p->session->database), mem,
        &json, err));
    columns[OUT_COMMIT_TS] = (struct datum){.type = TYPE_INT8, .i = e->ts};
    columns[OUT_OP] = virtual_text(stream_op_name(e->op));
    columns[OUT_TABLE] = virtual_text(names_show_full(e->catalog, o, mem));
    columns[OUT_KEY] = json.key;
    columns[OUT_OLD] = json.old;
    columns[OUT_NEW] = json.new;
    columns[OUT_TOKEN] = virtual_text(NULL);
out:
    return st;
}

static void put_resolved(struct poll *p, struct arena *mem, struct datum *columns)
{
    tstamp ts = stream_resolved(p->stream);

    p->ended = true;
    columns[OUT_COMMIT_TS] = (struct datum){.type = TYPE_INT8, .i = ts};
    columns[OUT_OP] = virtual_text("resolved");
    columns[OUT_TABLE] = virtual_text(NULL);
    columns[OUT_KEY] = columns[OUT_OLD] = columns[OUT_NEW] = datum_null(TYPE_JSONB);
    columns[OUT_TOKEN] = virtual_text(stream_token_format(ts, &p->cluster, mem));
}

static enum status next_columns(struct session *s, struct rows_state *call, struct arena *mem,
                                struct datum *columns, struct err *err)
{
    struct stream_event event;
    struct poll *p;
    enum status st;

    if (call->held == NULL)
        TRY(begin(s, call, err));
    p = call->held;
    if (p->ended)
        return ST_NOTFOUND;
    st = next_event(p, &event, err);
    if (stream_deserves_retry(st, err) && (st = reopen_stream(p, err)) == ST_OK)
        st = next_event(p, &event, err);
    if (st != ST_NOTFOUND)
        return st == ST_OK ? put_event(p, &event, mem, columns, err) : st;
    put_resolved(p, mem, columns);
    st = ST_OK;
out:
    return st;
}

enum status session_next_change(void *session, struct rows_state *call, struct arena *mem,
                                struct datum *columns, struct err *err)
{
    struct err why;
    enum status st;

    err_clear(&why);
    st = next_columns(session, call, mem, columns, &why);
    if (st == ST_OK || st == ST_NOTFOUND)
        return st;
    st = stream_token_explain(st, &why);
    if (err != NULL)
        *err = why;
    return session_check_timeout(session, st, err);
}
