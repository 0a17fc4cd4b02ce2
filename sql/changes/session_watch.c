#include "sql/changes/session_watch.h"

#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/keycodec.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/placement.h"
#include "sql/changes/session_changes.h"
#include "sql/changes/stream/stream.h"
#include "sql/changes/stream/stream_token.h"
#include "sql/changes/watch/subscriber.h"
#include "sql/reject.h"
#include "sql/session/session_audit.h"
#include "sql/session/session_outbox.h"
#include "sql/session/session_role.h"
#include "sql/types/cast.h"
#include "txn/admin/shown.h"
#include "txn/changes/change_reader.h"
#include "txn/changes/change_waiter.h"

#define RESERVED_PREFIX "meridian."

static const struct column_desc watch_columns[] = {
    {.name = "commit_ts", .type = TYPE_INT8, .typmod = -1},
    {.name = "token", .type = TYPE_TEXT, .typmod = -1},
    {.name = "table_oid", .type = TYPE_OID, .typmod = -1}};

enum status session_subscribe(struct session *s, struct err *err)
{
    struct subscriber_options o = {
        .pid = (uint32_t)s->env.pid, .database = s->database, .payer = s->tenancy.payer};
    struct txn_patience how = session_patience(s);
    enum status st;

    if (s->subscriber != NULL)
        return ST_OK;
    TRY(session_outbox(s, &o.outbox, err));
    TRY(cluster_id_get(s->db->opts.space, &how, &o.cluster, err));
    s->subscriber = subscriber_open(s->db->watches, &o);
out:
    return st;
}

enum status session_check_channel(const char *name, struct err *err)
{
    if (strncmp(name, RESERVED_PREFIX, strlen(RESERVED_PREFIX)) != 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_RESERVED_NAME, "channel name \"%s\" is reserved", name);
    return err_detail(err, "The prefix \"%s\" is reserved for messages of the server.",
                      RESERVED_PREFIX);
}

/* WATCH. */

/* The arguments of a WATCH while they are being checked. */
struct request {
    struct session *session;
    const struct table *table;
    struct arena mem;
    const struct expr **values; /* by part of the primary key; NULL where WHERE has none */
    struct buf encoded;
};

/* The input of some types drops what it has no use for, as that of date does with a time. */
static enum status check_exact(struct request *r, const struct datum *v, const struct datum *key,
                               struct err *err)
{
    const struct func_env *env = &r->session->env;
    struct datum back;

    if ((v->type != TYPE_TIMESTAMP && v->type != TYPE_TIMESTAMPTZ) ||
        datum_input(v->type, datum_output(key, env, &r->mem), env, &r->mem, &back, NULL) != ST_OK ||
        datum_cmp(v, &back) == 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "the timestamp is not equal to any value of the key column");
}

/* Evaluates an expression without columns. The value is converted through its text, because a
 * parameter may have no type, and an assignment cast would round 1.4 to the key 1. */
static enum status evaluate(struct request *r, const struct expr *e, enum sql_type type,
                            struct datum *out, struct err *err)
{
    struct session *s = r->session;
    struct bind_options opts = {
        .catalog = s->catalog, .env = &s->env, .mem = &r->mem, .place = PLACE_WATCH};
    enum status st = ST_OK;
    struct bx *bound;
    struct datum v;

    if (e->kind == EXPR_PARAM && (size_t)e->param <= s->given.n) {
        v = s->given.values[e->param - 1];
    } else {
        TRY(bind_value(&opts, e, TYPE_UNKNOWN, -1, &bound, err));
        TRY(bx_eval(bound, &(struct eval){.env = &s->env, .mem = &r->mem}, &v, err));
    }
    *out = v;
    if (v.null || v.type == type)
        return ST_OK;
    TRY(datum_input(type, v.type == TYPE_UNKNOWN ? v.s : datum_output(&v, &s->env, &r->mem),
                    &s->env, &r->mem, out, err));
    TRY(check_exact(r, &v, out, err));
out:
    return st;
}

static enum status refuse_condition(const struct request *r, const struct expr *e, struct err *err)
{
    (void)reject_at(err, e->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "a watch can only select rows of table \"%s\" by leading primary key columns",
                    r->table->name);
    return err_hint(err, "Write column = value for the first columns of the key, joined by AND.");
}

/* A column may be qualified as table.column or schema.table.column. */
static enum status find_column(const struct request *r, const struct expr *e, int *out,
                               struct err *err)
{
    const char *const *names = e->column.names;
    size_t n = e->column.n_names;

    if (n > 3)
        return refuse_condition(r, e, err);
    if ((n > 1 && strcmp(names[n - 2], r->table->name) != 0) ||
        (n > 2 && strcmp(names[0], r->table->schema_name) != 0))
        (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                      "the qualifier of column \"%s\" does not name the watched table \"%s\"",
                      names[n - 1], r->table->name);
    else if ((*out = table_column(r->table, names[n - 1])) < 0)
        (void)reject_no_column(names[n - 1], 0, err);
    else
        return ST_OK;
    return err_position(err, e->pos);
}

/* Takes a condition of the form column = value. */
static enum status take_equality(struct request *r, const struct expr *e, struct err *err)
{
    const struct index *pk = &r->table->indexes[0];
    const struct expr *column, *value;
    int number = -1;

    if (e->kind != EXPR_OP || e->op.left == NULL || strcmp(e->op.name, "=") != 0)
        return refuse_condition(r, e, err);
    column = e->op.left->kind == EXPR_COLUMN ? e->op.left : e->op.right;
    value = column == e->op.left ? e->op.right : e->op.left;
    if (column->kind != EXPR_COLUMN)
        return refuse_condition(r, e, err);
    if (find_column(r, column, &number, err) != ST_OK)
        return ST_REJECT;
    for (size_t i = 0; i < pk->n_parts; i++) {
        if (pk->parts[i].column == number && r->values[i] == NULL) {
            r->values[i] = value;
            return ST_OK;
        }
    }
    return refuse_condition(r, e, err);
}

static enum status read_condition(struct request *r, const struct expr *where, struct err *err)
{
    const struct table *t = r->table;
    const struct index *pk = &t->indexes[0];
    size_t n = where->kind == EXPR_AND ? where->list.n : 1;
    enum status st = ST_OK;

    r->values = arena_zalloc(&r->mem, pk->n_parts * sizeof *r->values);
    for (size_t i = 0; i < n; i++)
        TRY(take_equality(r, where->kind == EXPR_AND ? where->list.items[i] : where, err));
    ASSERT(n <= pk->n_parts); /* each condition has taken a part of its own */
    for (size_t i = 0; i < n; i++) {
        const struct column *c = &t->columns[pk->parts[i].column];
        struct datum v;

        if (r->values[i] == NULL)
            return refuse_condition(r, where, err);
        TRY(evaluate(r, r->values[i], c->type, &v, err));
        if (v.null)
            return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                           "the watched value of column \"%s\" is null", c->name);
        watch_target_put_value(&r->encoded, t, i, &v, &r->session->catalog->enums);
    }
    if (r->encoded.len > TXN_KEY_MAX)
        st = err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                     "the watched values are longer than the %d bytes of a key", TXN_KEY_MAX);
out:
    return st;
}

static enum status find_table(struct request *r, const struct qual_name *name, struct err *err)
{
    struct session *s = r->session;
    const struct object *o;
    enum status st;

    TRY(session_catalog(s, err));
    TRY(names_check_usage(s->catalog, s->env.path, name->schema, err));
    o = names_find(s->catalog, s->env.path, name);
    if (o == NULL)
        return names_missing(name, err);
    if (o->table == NULL || catalog_is_temp(o->id))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "\"%s\" is not a permanent table", o->name);
    TRY(session_check_right(s, o, RIGHT_SELECT, err));
    TRY(session_refuse_policies(s, o, "WATCH", err));
    r->table = o->table;
out:
    return st;
}

static enum status read_start(struct request *r, const struct expr *after, tstamp *out,
                              struct err *err)
{
    struct session *s = r->session;
    struct datum token = datum_null(TYPE_TEXT);
    enum status st;
    tstamp now;

    if (after != NULL)
        TRY(evaluate(r, after, TYPE_TEXT, &token, err));
    TRY(change_clock_now(s->db->opts.space, &now, err));
    *out = now;
    if (token.null)
        return ST_OK;
    TRY(stream_token_parse(token.s, subscriber_cluster(s->subscriber), out, err));
    st = stream_token_check_past(*out, now, err);
out:
    return st;
}

/* 72000 if the changes after the start are gone. The tablets may still have more than the table's
 * history, so they are asked, but only about a start that is older than that. */
static enum status check_history(const struct request *r, struct bytes prefix, tstamp after,
                                 struct err *err)
{
    struct session *s = r->session;
    struct txn_patience how = session_patience(s);
    int64_t history_ns = place_table_history_ns(s->catalog, r->table, s->db->opts.history_ns);
    struct change_reader *reader;
    struct row_change first;
    struct buf end = {0};
    enum status st;

    if (after >= txn_now(s->db->opts.space) - history_ns)
        return ST_OK;
    buf_assign(&end, prefix);
    (void)key_prefix_end(&end); /* it begins with an id, so it has an end */
    reader = change_reader_open(s->db->opts.space, after);
    change_reader_add(reader, prefix, buf_bytes(&end));
    st = change_reader_next(reader, after + 1, &how, &first, err);
    change_reader_close(reader);
    buf_fini(&end);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Checks that the target could be watched at the start, by the committed catalog of that time. */
static enum status check_start(const struct request *r, const struct watch_options *o,
                               struct err *err)
{
    struct session *s = r->session;
    struct txn_patience how = session_patience(s);
    struct catalog *then = NULL;
    struct buf prefix = {0};
    enum status st;

    TRY(catalog_cache_as_of(s->db->cache, o->after, &how, &then, err));
    TRY(stream_check_mode(then, o->after, err));
    if ((st = watch_target_prefix(&o->target, then, &prefix, err)) != ST_OK) {
        (void)err_detail(err, "The watch would start at timestamp %lld.", (long long)o->after);
        (void)err_hint(err, "Run ALTER TABLE ... SET (changes = on) if needed, and start from a "
                            "snapshot taken after that.");
        goto out;
    }
    st = check_history(r, buf_bytes(&prefix), o->after, err);
out:
    buf_fini(&prefix);
    catalog_unref(then);
    return stream_token_explain(st, err);
}

static enum status start_watch(struct request *r, const struct maintenance_stmt *t,
                               const struct row_out *out, struct err *err)
{
    struct session *s = r->session;
    struct watch_options o = {.name = t->name};
    struct datum row[3];
    enum status st;

    TRY(session_check_channel(t->name, err));
    TRY(find_table(r, &t->tables.items[0], err));
    if (t->where != NULL)
        TRY(read_condition(r, t->where, err));
    TRY(session_subscribe(s, err));
    TRY(read_start(r, t->after, &o.after, err));
    o.target = (struct watch_target){r->table->id, watch_root_of(r->table), buf_bytes(&r->encoded)};
    o.role = s->env.user->role;
    o.chain = session_role_chain(s);
    o.checked = s->who.by->version;
    TRY(check_start(r, &o, err));
    o.audit = (struct watch_audit){audit_trail_note, audit_trail_free, audit_trail_new(s)};
    audit_trail_note(o.audit.arg, s->who.by, r->table->id);
    if ((st = subscriber_watch(s->subscriber, &o, err)) != ST_OK) {
        audit_trail_free(o.audit.arg);
        return st;
    }
    row[0] = (struct datum){.type = TYPE_INT8, .i = o.after};
    row[1] = (struct datum){
        .type = TYPE_TEXT,
        .s = bytes_str(stream_token_format(o.after, subscriber_cluster(s->subscriber), &r->mem))};
    row[2] = (struct datum){.type = TYPE_OID, .i = pg_oid(r->table->id)};
    (void)out->row(out->arg, row, 3); /* session_run_utility() notices a refusal */
out:
    return st;
}

/* A rollback undoes neither WATCH nor UNWATCH, so their transaction cannot be retried unnoticed. */
enum status session_unwatch(struct session *s, const char *name)
{
    s->batch.kept = true;
    if (s->subscriber != NULL)
        subscriber_unwatch(s->subscriber, name);
    return ST_OK;
}

enum status session_watch(struct session *s, const struct maintenance_stmt *t,
                          const struct row_out *out, struct err *err)
{
    struct request r = {.session = s};
    enum status st;

    s->batch.kept = true;
    arena_init(&r.mem, s->pool.budget);
    st = start_watch(&r, t, out, err);
    buf_fini(&r.encoded);
    arena_fini(&r.mem);
    return st;
}

void session_watch_columns(const struct maintenance_stmt *t, struct arena *mem,
                           struct column_desc **out, size_t *out_n)
{
    (void)t;
    *out = memcpy(arena_alloc(mem, sizeof watch_columns), watch_columns, sizeof watch_columns);
    *out_n = sizeof watch_columns / sizeof watch_columns[0];
}

void session_each_stream(void *session, void (*fn)(void *fn_arg, const struct func_stream *s),
                         void *fn_arg)
{
    watch_hub_each_stream(((struct session *)session)->db->watches, fn, fn_arg);
}
