/* The statements by which row expiry finds and deletes the rows of one table. */
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/role_setting.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/table_job.h"
#include "sql/parse/deparse.h"
#include "sql/services/expiry.h"
#include "sql/session/guest_session.h"
#include "sql/types/cast.h"

struct results {
    const struct table *table;
    const struct func_env *env;
    struct arena *mem;
    struct expiry_scan scan;
    struct buf key; /* of the last row */
    uint64_t n_deleted;
};

const struct index *expiry_key(const struct table *t)
{
    const struct index *key = table_primary_key(t);

    return key != NULL && key->state == INDEX_PUBLIC ? key : NULL;
}

static void put_table(struct buf *out, const struct table *t)
{
    deparse_ident(out, t->schema_name);
    buf_put_u8(out, '.');
    deparse_ident(out, t->name);
}

static char *copy_text(const struct buf *text, struct arena *mem)
{
    return arena_strndup(mem, (const char *)text->ptr, text->len);
}

const char *expiry_table_name(const struct catalog *c, const struct table *t, struct arena *mem)
{
    const char *database = table_job_database(c, t), *copy;
    struct buf name = {0};

    if (strcmp(database, CATALOG_DATABASE_NAME) != 0) {
        deparse_ident(&name, database);
        buf_put_u8(&name, '.');
    }
    put_table(&name, t);
    copy = copy_text(&name, mem);
    buf_fini(&name);
    return copy;
}

static void put_key_columns(struct buf *out, const struct table *t, const char *suffix)
{
    const struct index *key = expiry_key(t);

    for (size_t i = 0; i < key->n_parts; i++) {
        buf_printf(out, "%s", i > 0 ? ", " : "");
        deparse_ident(out, t->columns[key->parts[i].column].name);
        buf_printf(out, "%s", suffix);
    }
}

/* The arithmetic and the cast are on the side of now(), so no value of the column can overflow. */
static void put_is_due(struct buf *out, const struct table *t)
{
    const struct column *column = &t->columns[table_column_of_id(t, t->ttl_column)];

    deparse_ident(out, column->name);
    buf_printf(out, " <= (pg_catalog.now() - interval '%lld microseconds')::%s",
               (long long)t->ttl_us, type_called(column->type).s);
}

/* A comparison would read a bare literal as an anonymous record, or as an oid. */
static bool needs_type(enum sql_type t)
{
    return type_is_record(t) || (t >= TYPE_REGCLASS && t <= TYPE_REGROLE) || t == TYPE_REGCONFIG;
}

/* The names of types and other objects may be ambiguous, or closed to the table's owner. So objects
 * are written as numbers, and COALESCE takes the type from the column; it folds to a constant. */
static void put_key_value(struct buf *out, const struct column *column, const struct datum *value,
                          const struct func_env *env, struct arena *mem)
{
    const enum sql_type type = column->type;
    struct func_env own = *env;

    if (needs_type(type_is_array(type) ? type_item_of(type) : type))
        own.catalog = NULL;
    buf_printf(out, "%s", needs_type(type) ? "COALESCE(" : "");
    deparse_literal(out,
                    &(struct datum){.type = TYPE_UNKNOWN, .s = datum_output(value, &own, mem)});
    if (needs_type(type)) {
        buf_printf(out, ", ");
        deparse_ident(out, column->name);
        buf_put_u8(out, ')');
    }
}

void expiry_put_key(struct buf *out, const struct table *t, const struct datum *values,
                    const struct func_env *env, struct arena *mem)
{
    const struct index *key = expiry_key(t);
    struct arena_mark mark = arena_mark(mem);

    for (size_t i = 0; i < key->n_parts; i++) {
        buf_printf(out, "%s", i > 0 ? ", " : "(");
        put_key_value(out, &t->columns[key->parts[i].column], &values[i], env, mem);
    }
    buf_put_u8(out, ')');
    arena_cut(mem, &mark);
}

static void put_bound(struct buf *out, const struct table *t, const char *word, const char *op,
                      const char *key)
{
    buf_printf(out, " %s (", word);
    put_key_columns(out, t, "");
    buf_printf(out, ") %s %s", op, key);
}

static void put_window(struct buf *out, const struct table *t, const struct expiry_window *w)
{
    const char *from = w->backward ? w->last : w->first, *to = w->backward ? w->first : w->last;

    if (w->after[0] != '\0')
        put_bound(out, t, "WHERE", w->backward ? "<" : ">", w->after);
    else if (from != NULL)
        put_bound(out, t, "WHERE", w->backward ? "<=" : ">=", from);
    if (to != NULL && !MUTATED(expiry_piece_overruns))
        put_bound(out, t, "AND", w->backward ? ">=" : "<=", to);
}

static bool take_row(void *arg, const struct datum *values, size_t n)
{
    struct results *r = arg;

    buf_reset(&r->key);
    expiry_put_key(&r->key, r->table, values, r->env, r->mem);
    r->scan.n_rows++;
    if (datum_is_true(&values[n - 1]))
        r->scan.due[r->scan.n_due++] = copy_text(&r->key, r->mem);
    return true;
}

static void take_tag(void *arg, const char *tag)
{
    static const char deleted[] = "DELETE ";
    struct results *r = arg;

    if (strncmp(tag, deleted, strlen(deleted)) == 0)
        r->n_deleted = strtoull(tag + strlen(deleted), NULL, 10);
}

static void ignore_notice(void *arg, const struct err *note, const char *severity)
{
    (void)arg;
    (void)note;
    (void)severity;
}

/* Frees `sql`. Errors are stored in the job's row, so they must respect the table's residency. */
static enum status run(struct expiry_session *e, struct buf *sql, struct results *r,
                       struct err *err)
{
    const struct sql_sink sink = {
        .arg = r, .row = take_row, .complete = take_tag, .notice = ignore_notice};
    enum status st;

    buf_put_u8(sql, '\0');
    st = session_run(e->session, (const char *)sql->ptr, &sink, err);
    buf_fini(sql);
    if (st == ST_REJECT && err->reason == REASON_EXPIRY_OUTDATED)
        return ST_NOTFOUND;
    place_hide_values(e->catalog, e->table->id, st, err);
    return st;
}

/* The session has the database's settings, but not those of the role that its triggers run as. */
static enum status take_owners_default(struct expiry_session *e, const char *name, struct err *err)
{
    const char *value = role_default(e->catalog, e->session->database, e->owner.role, name);

    return value != NULL ? session_set(e->session, name, value, err) : ST_OK;
}

enum status expiry_open(struct expiry_session *e, struct sql_database *db,
                        struct expiry_timeouts timeouts, struct err *err)
{
    const struct session_options opts = {.user = roles_name(e->catalog, NULL, CATALOG_SUPERUSER),
                                         .application_name = EXPIRY_JOB_KIND,
                                         .database = table_job_database(e->catalog, e->table)};
    /* Keys make a round trip through text, whatever the database's own settings are. */
    const char *const settings[][2] = {{"statement_timeout", timeouts.statement},
                                       {"lock_timeout", timeouts.lock},
                                       {"client_encoding", "SQL_ASCII"},
                                       {"DateStyle", "ISO"},
                                       {"array_nulls", "on"},
                                       {"extra_float_digits", "1"}};
    enum status st;

    TRY(session_open(db, &opts, &e->session, err));
    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++)
        TRY(session_set(e->session, settings[i][0], settings[i][1], err));
    /* The statements are the first superuser's, and whatever they call runs as the owner. */
    e->owner = roles_owner_of(e->catalog, e->table, &e->session->who.shown);
    TRY(guest_guard_path(e->session, e->catalog, &e->owner, err));
    TRY(take_owners_default(e, "temp_file_limit", err));
    if (!e->owner.superuser)
        TRY(take_owners_default(e, "search_path", err));
    e->owner.session = e->owner.current;
    e->owner.is_job = true;
    e->session->who.job_owner = e->owner.role;
    settings_act_as(e->session->settings, e->owner.current);
    e->session->env.user = &e->owner;
    if (!e->owner.superuser)
        tenancy_open_job(&e->session->tenancy, db->quotas, e->session->database);
    e->session->expiring = e->table;
out:
    return st;
}

void expiry_close(struct expiry_session *e)
{
    if (e->session != NULL)
        session_close(e->session);
    e->session = NULL;
}

enum status expiry_scan(struct expiry_session *e, const struct expiry_window *window,
                        struct arena *mem, struct expiry_scan *out, struct err *err)
{
    struct results r = {.table = e->table, .env = session_env(e->session), .mem = mem};
    struct buf sql = {0};
    enum status st;

    r.scan.due = arena_alloc(mem, window->n_rows * sizeof *r.scan.due);
    buf_printf(&sql, "SELECT ");
    put_key_columns(&sql, e->table, "");
    buf_printf(&sql, ", ");
    put_is_due(&sql, e->table);
    buf_printf(&sql, " FROM ");
    put_table(&sql, e->table);
    put_window(&sql, e->table, window);
    buf_printf(&sql, " ORDER BY ");
    put_key_columns(&sql, e->table, window->backward ? " DESC" : "");
    buf_printf(&sql, " LIMIT %zu", window->n_rows);
    st = run(e, &sql, &r, err);
    if (st == ST_OK) {
        *out = r.scan;
        out->last = r.key.len == 0 ? "" : copy_text(&r.key, mem);
    }
    buf_fini(&r.key);
    return st;
}

enum status expiry_delete(struct expiry_session *e, const char *const *keys, size_t n,
                          uint64_t *io_deleted, struct err *err)
{
    struct results r = {0};
    struct buf sql = {0};
    int64_t stall_ms;
    enum status st;

    if (faults_hit(e->session->db->opts.faults, "expiry.stall", &stall_ms))
        mono_sleep_until(mono_now() + stall_ms * NS_PER_MS);
    buf_printf(&sql, "DELETE FROM ");
    put_table(&sql, e->table);
    buf_printf(&sql, " WHERE (");
    put_key_columns(&sql, e->table, "");
    buf_printf(&sql, ") IN (");
    for (size_t i = 0; i < n; i++)
        buf_printf(&sql, "%s%s", i > 0 ? ", " : "", keys[i]);
    buf_printf(&sql, ") AND ");
    put_is_due(&sql, e->table); /* a row may have been given more time since the scan */
    st = run(e, &sql, &r, err);
    if (st == ST_OK)
        *io_deleted += r.n_deleted;
    return st;
}

void expiry_log_failure(struct sql_database *db, const struct catalog *c, const struct table *t,
                        const struct err *why)
{
    /* A row that is referenced or locked is expected to stay for a while. */
    bool expected = strcmp(why->sqlstate, SQLSTATE_FOREIGN_KEY_VIOLATION) == 0 ||
                    strcmp(why->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) == 0;
    /* The message of a data exception or a routine may quote a value, which must not be logged. */
    bool quotes_value = strncmp(why->sqlstate, "22", 2) == 0 || why->context[0] != '\0';
    struct arena mem;

    arena_init(&mem, 0);
    log_event(db->opts.log, expected ? LOG_INFO : LOG_WARN, "expiry.failed",
              "table=\"%s\" sqlstate=%s error=\"%s\"", expiry_table_name(c, t, &mem), why->sqlstate,
              quotes_value ? sqlstate_name(why->sqlstate) : why->msg);
    arena_fini(&mem);
}
