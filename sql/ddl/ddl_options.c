/* What WITH (...) says of a table: how much of the past can be read, and when its rows expire. */
#include "base/clock.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/expiry_wait.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/publication.h"
#include "sql/ddl/ddl_declared.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_protection.h"
#include "sql/parse/option_value.h"
#include "sql/reject.h"
#include "sql/types/interval.h"
#include "txn/cache/cache_gateway.h"

enum { HISTORY_MIN_S = 1, TTL_MAX_DAYS = 36500 };

static enum status bad_value(const struct table_option *o, struct err *err)
{
    (void)reject_at(err, o->name.pos, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "invalid value for option \"%s\"", o->name.name);
    return err_hint(err, "Specify a duration, such as '1 hour' or '7 days'.");
}

/* Reads a length of time; a month counts as 30 days. False if the value is none. */
static bool read_span(const struct table_option *o, __int128 *out_us)
{
    const struct datum *v =
        o->value == NULL || o->value->kind != EXPR_CONST ? NULL : &o->value->konst.value;
    struct interval span;

    if (v == NULL || v->null || (v->type != TYPE_UNKNOWN && v->type != TYPE_TEXT) ||
        interval_from_text(v->s, -1, &span, NULL) != ST_OK)
        return false;
    *out_us = interval_total_us(&span);
    return true;
}

static void say_out_of_bounds(const struct table_option *o, struct err *err)
{
    struct bytes text = o->value->konst.value.s;

    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "value %.*s out of bounds for option \"%s\"", (int)text.len,
                  (const char *)text.ptr, o->name.name);
}

/* A length of time from min_s on. */
static enum status span_of(const struct table_option *o, int min_s, int max_days, int64_t *out_us,
                           struct err *err)
{
    __int128 us;

    if (!read_span(o, &us))
        return bad_value(o, err);
    if (us < min_s * US_PER_SECOND || us > max_days * US_PER_DAY) {
        say_out_of_bounds(o, err);
        (void)err_detail(err, "Valid values are between \"%d second%s\" and \"%d days\".", min_s,
                         min_s == 1 ? "" : "s", max_days);
        return err_position(err, o->name.pos);
    }
    *out_us = (int64_t)us;
    return ST_OK;
}

static bool is_ttl(const struct table_option *o)
{
    return strcmp(o->name.name, "ttl") == 0 || strcmp(o->name.name, "ttl_column") == 0;
}

/* ttl_column = created_at, or 'created_at' */
static enum status ttl_column(const struct table *t, const struct table_option *o, uint32_t *out,
                              struct err *err)
{
    const struct expr *e = o->value;
    const char *name = NULL;
    int i;

    if (e != NULL && e->kind == EXPR_COLUMN && e->column.n_names == 1)
        name = e->column.names[0];
    else if (e != NULL && e->kind == EXPR_CONST && e->konst.value.type == TYPE_UNKNOWN &&
             !e->konst.value.null)
        name = (const char *)e->konst.value.s.ptr; /* a literal's text ends with 0 */
    if (name == NULL) {
        (void)reject_at(err, o->name.pos, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "invalid value for option \"ttl_column\"");
        return err_hint(err, "Specify the name of a column.");
    }
    i = table_column(t, name);
    if (i < 0)
        return reject_no_column(name, o->name.pos, err);
    *out = t->columns[i].id;
    return ST_OK;
}

enum status ddl_set_ttl(struct table *t, const struct table_options *options, bool resets,
                        struct err *err)
{
    const struct table_option *ttl = NULL, *column = NULL;
    enum status st = ST_OK;

    for (size_t i = 0; i < options->n; i++) {
        if (is_ttl(&options->items[i]))
            *(strcmp(options->items[i].name.name, "ttl") == 0 ? &ttl : &column) =
                &options->items[i];
    }
    if (ttl == NULL && column == NULL)
        return ST_OK;
    if (resets) { /* one without the other would let rows go too early */
        t->ttl_column = 0;
        t->ttl_us = 0;
        return ST_OK;
    }
    if (t->ttl_column == 0 && (ttl == NULL || column == NULL)) {
        (void)reject_at(err, (ttl == NULL ? column : ttl)->name.pos,
                        SQLSTATE_INVALID_PARAMETER_VALUE,
                        "options \"ttl\" and \"ttl_column\" must be specified together");
        return err_hint(err, "For example: WITH (ttl = '30 days', ttl_column = created_at).");
    }
    if (ttl != NULL)
        TRY(span_of(ttl, 0, TTL_MAX_DAYS, &t->ttl_us, err));
    if (column != NULL)
        TRY(ttl_column(t, column, &t->ttl_column, err));
out:
    return st;
}

static enum status check_ttl(const struct table *t, struct err *err)
{
    const struct column *c = NULL;

    if (t->ttl_column == 0)
        return ST_OK;
    for (size_t i = 0; i < t->n_columns; i++)
        if (t->columns[i].id == t->ttl_column)
            c = &t->columns[i];
    if (catalog_is_temp(t->id))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "rows of temporary tables do not expire");
    if (c == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "cannot drop the ttl_column of table \"%s\"", t->name);
        return err_hint(err, "Run ALTER TABLE ... RESET (ttl) first.");
    }
    if (c->type != TYPE_TIMESTAMPTZ && c->type != TYPE_TIMESTAMP && c->type != TYPE_DATE)
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "column \"%s\" of type %s cannot be used as ttl_column", c->name,
                       type_called(c->type).s);
    return ST_OK;
}

/* A NULL record ends the wait. */
static enum status put_wait(struct change *c, const struct table *t, const struct expiry_wait *w,
                            const char *record, struct err *err)
{
    return ddl_put_text(c, OBJECT_COMMENT, t->id, w->object, record, err);
}

static enum status end_waits(struct change *c, const struct table *t, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < EXPIRY_WAITS; i++)
        st = put_wait(c, t, &expiry_waits[i], NULL, err);
    return st;
}

/* Returns the wait that the object records, if that has been satisfied; otherwise NULL. */
static const struct expiry_wait *satisfied_wait(const struct catalog *c, const struct object *o,
                                                struct arena *mem)
{
    for (const struct expiry_wait *w = expiry_waits; w < expiry_waits + EXPIRY_WAITS; w++) {
        const struct table *t;

        if (o->kind != OBJECT_COMMENT || strcmp(o->name, w->object) != 0)
            continue;
        t = catalog_table_by_id(c, o->schema);
        return t != NULL && expiry_lack(w, c, t, mem) == NULL ? w : NULL;
    }
    return NULL;
}

/* Returns the table that the change renames, as it was; or NULL. The tables that a restore renames
 * while they are staged are not those that a record names. */
static const struct object *renamed_table(struct change *c)
{
    const struct stmt *s = c->env->stmt;
    const struct object *o;

    if (s == NULL || s->kind != STMT_ALTER_TABLE || s->alter_table->n_actions != 1 ||
        s->alter_table->actions[0].kind != ALTER_RENAME)
        return NULL;
    o = ddl_find(c, &s->alter_table->table);
    return o != NULL && o->table != NULL && !is_staging_name(o->table->schema_name) ? o : NULL;
}

static enum status follow_rename(struct change *c, const struct object *renamed, struct err *err)
{
    const struct expiry_wait *w = &expiry_waits[WAIT_FOR_GUARDS];
    const struct catalog *before = c->named;
    struct catalog *after = NULL;
    enum status st = ST_OK;

    for (const struct object *o = before->objects; o < before->objects + before->n_objects; o++) {
        const struct table *t = o->kind == OBJECT_COMMENT && strcmp(o->name, w->object) == 0
                                    ? catalog_table_by_id(before, o->schema)
                                    : NULL;
        const char *record;

        if (t == NULL || t->id == renamed->id || expiry_lack(w, before, t, c->mem) == NULL)
            continue;
        if (after == NULL)
            TRY(ddl_catalog_so_far(c, &after, err));
        record = expiry_guards_after_rename(before, after, t, renamed, c->mem);
        if (strcmp(record, o->comment) != 0)
            TRY(put_wait(c, t, w, record, err));
    }
out:
    catalog_unref(after);
    return st;
}

/* What a table waits for comes by changes of other objects, which may run at the same time. So the
 * record may outlast the wait, and goes with the first change that would start it again. */
enum status ddl_follow_expiry_waits(struct change *c, struct err *err)
{
    const struct catalog *before = c->named;
    struct uses *watching = watch_into(c->watch, NULL);
    const struct object *renamed = renamed_table(c);
    struct catalog *after = NULL;
    enum status st = ST_OK;

    if (renamed != NULL)
        TRY(follow_rename(c, renamed, err));
    for (const struct object *o = before->objects; o < before->objects + before->n_objects; o++) {
        const struct expiry_wait *w = satisfied_wait(before, o, c->mem);
        const struct table *t;

        if (w == NULL)
            continue;
        if (after == NULL)
            TRY(ddl_catalog_so_far(c, &after, err));
        t = catalog_table_by_id(after, o->schema);
        if (t != NULL && strcmp(expiry_recorded(w, after, t), o->comment) == 0 &&
            expiry_lack(w, after, t, c->mem) != NULL)
            TRY(put_wait(c, t, w, NULL, err));
    }
out:
    catalog_unref(after);
    watch_into(c->watch, watching);
    return st;
}

enum status ddl_follow_ttl(struct change *c, const struct table *was, const struct table *t,
                           struct err *err)
{
    const struct expiry_wait *keys = &expiry_waits[WAIT_FOR_REFERENCES];
    bool had_ttl = was != NULL && was->ttl_column != 0;
    enum status st;

    TRY(check_ttl(t, err));
    if (t->ttl_column != 0 && table_primary_key(t) == NULL &&
        (!had_ttl || table_primary_key(was) != NULL))
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE",
                   "rows of table \"%s\" will not expire until it has a primary key", t->name);
    if (had_ttl && t->ttl_column == 0)
        TRY(end_waits(c, t, err));
    /* Release 0.2.0 expects this record to end with the wait. But an interleaved child refers to
     * the table before its rows are loaded. */
    if (had_ttl && !t->has_inner && t->n_references > was->n_references &&
        expiry_lack(keys, c->catalog, t, c->mem) == NULL)
        st = put_wait(c, t, keys, NULL, err);
out:
    return st;
}

static const struct expiry_wait *wait_of_option(const struct table_option *o)
{
    for (const struct expiry_wait *w = expiry_waits; w < expiry_waits + EXPIRY_WAITS; w++) {
        if (strcmp(o->name.name, w->option) == 0)
            return w;
    }
    return NULL;
}

static enum status set_awaited(struct change *c, const struct table *t,
                               const struct table_option *o, bool resets, struct err *err)
{
    const struct expiry_wait *w = wait_of_option(o);
    const char *record = NULL;

    /* Scripts for release 0.2.0 reset only the one option that it has. */
    if (resets)
        return end_waits(c, t, err);
    if (o->value != NULL && o->value->kind == EXPR_CONST && !o->value->konst.value.null) {
        struct bytes text = datum_text(&o->value->konst.value, c->mem);

        record = arena_strndup(c->mem, (const char *)text.ptr, text.len);
    }
    if (record == NULL || !w->is_valid(record, c->mem)) {
        (void)reject_at(err, o->name.pos, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "invalid value for option \"%s\"", o->name.name);
        return err_hint(err, "%s", w->hint);
    }
    return put_wait(c, t, w, w->lack(c->catalog, t, record, c->mem) != NULL ? record : NULL, err);
}

static enum status check_no_oids(struct change *c, const struct table_option *o, struct err *err)
{
    bool has_oids = false;
    enum status st = option_truth(o, c->mem, &has_oids, err);

    if (st == ST_OK && has_oids)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "tables declared WITH OIDS are not supported");
    return st;
}

/* Streams see only committed catalog versions, so they would miss the writes in between (CS1). */
static enum status check_not_turned_off(const struct change *c, const struct table *t,
                                        struct err *err)
{
    struct catalog *committed = catalog_cache_last(c->env->cache);
    const struct table *was = committed == NULL ? NULL : catalog_table_by_id(committed, t->id);
    bool was_on = was != NULL && was->changes;

    catalog_unref(committed);
    if (!was_on)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cannot turn changes of table \"%s\" off and on again in one transaction",
                  t->name);
    return err_hint(err, "Commit first, which ends the table's streams. To keep them while its "
                         "publications change, set changes = on beforehand.");
}

static enum status set_changes(struct change *c, struct table *t, const struct table_option *o,
                               bool resets, struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);
    enum status st = ST_OK;

    t->changes = t->changes_implied = false;
    if (!resets)
        TRY(option_truth(o, c->mem, &t->changes, err));
    if (t->changes && catalog_is_temp(t->id))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "temporary tables have no change stream");
    if (t->changes)
        st = cluster_require(c->env->space, FEATURE_CHANGE_STREAMS, &how, err);
out:
    return st;
}

static enum status set_cache_lease(struct change *c, struct table *t, const struct table_option *o,
                                   bool resets, struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);
    __int128 us;

    t->cache_lease_ns = 0;
    if (resets)
        return ST_OK;
    if (catalog_is_temp(t->id))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "temporary tables cannot be cached");
    if (!read_span(o, &us)) {
        (void)bad_value(o, err);
        return err_hint(err, "Specify a duration, such as '1s' or '250ms'.");
    }
    if (us < CACHE_LEASE_MIN_MS * 1000 || us > CACHE_LEASE_MAX_MS * 1000) {
        say_out_of_bounds(o, err);
        (void)err_detail(err, "Valid values are between \"%d ms\" and \"%d seconds\".",
                         CACHE_LEASE_MIN_MS, CACHE_LEASE_MAX_MS / 1000);
        return err_position(err, o->name.pos);
    }
    t->cache_lease_ns = (int64_t)us * NS_PER_US;
    return cluster_require(c->env->space, FEATURE_CACHE_LEASES, &how, err);
}

enum status ddl_follow_changes(struct change *c, const struct table *was, struct table *t,
                               struct err *err)
{
    if (!t->changes || (was != NULL && was->changes))
        return ST_OK;
    if (was != NULL && check_not_turned_off(c, t, err) != ST_OK)
        return ST_REJECT;
    if (t->n_levels > 0 || t->id == c->keeps_default_history ||
        place_own_history_ns(c->catalog, t) != 0 ||
        place_history_ns(place_own(c->catalog, &(struct place){.table = NULL})) != 0 ||
        c->env->history_ns >= CHANGES_HISTORY_S * (int64_t)NS_PER_S)
        return ST_OK;
    t->history_ns = CHANGES_HISTORY_S * (int64_t)NS_PER_S;
    return catalog_keep(c->txn, t->id, t->history_ns, err);
}

static bool is_default_history(const struct table_option *o)
{
    const struct datum *v =
        o->value == NULL || o->value->kind != EXPR_CONST ? NULL : &o->value->konst.value;

    return v != NULL && !v->null && (v->type == TYPE_UNKNOWN || v->type == TYPE_TEXT) &&
           bytes_eq(v->s, bytes_str(HISTORY_DEFAULT));
}

enum status ddl_set_options(struct change *c, struct table *t, const struct table_options *options,
                            bool resets, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < options->n; i++) {
        const struct table_option *o = &options->items[i];

        if (is_ttl(o) ||
            (t->query != NULL && t->version == 0 &&
             strcmp(o->name.name, OPTION_ROWS_FOLLOW) == 0) ||
            (t->version == 0 && strcmp(o->name.name, OPTION_INTERLEAVE_CONSTRAINT) == 0) ||
            (t->version == 0 && strcmp(o->name.name, OPTION_INTERLEAVE_IN_PARENT) == 0))
            continue;
        if (wait_of_option(o) != NULL) {
            TRY(set_awaited(c, t, o, resets, err));
            continue;
        }
        if (strcmp(o->name.name, "changes") == 0) {
            TRY(set_changes(c, t, o, resets, err));
            continue;
        }
        if (strcmp(o->name.name, "cache_lease") == 0) {
            TRY(set_cache_lease(c, t, o, resets, err));
            continue;
        }
        if (strcmp(o->name.name, OPTION_PROTECTED) == 0) {
            TRY(ddl_protect_table(c, t, o, resets, err));
            continue;
        }
        if (strcmp(o->name.name, "oids") == 0) {
            TRY(check_no_oids(c, o, err));
            continue;
        }
        if (strcmp(o->name.name, "history") != 0) {
            TRY(ddl_declare_table_option(c, t, o, resets, err));
            continue;
        }
        if (catalog_is_temp(t->id))
            return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "temporary tables have no history");
        t->history_ns = 0;
        if (!resets && is_default_history(o)) {
            c->keeps_default_history = t->id;
        } else if (!resets) {
            TRY(span_of(o, HISTORY_MIN_S, TXN_HISTORY_MAX_S / 86400, &t->history_ns, err));
            t->history_ns *= 1000;
        }
        TRY(catalog_keep(c->txn, t->id, place_own_history_ns(c->catalog, t), err));
    }
out:
    return st;
}
