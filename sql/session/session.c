#include "sql/session/session.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/err_text.h"
#include "base/rng.h"
#include "base/text.h"
#include "sql/catalog/lost_temp.h"
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
#include "sql/changes/replication/command.h"
#include "sql/changes/watch/subscriber.h"
#include "sql/func/func_ctid.h"
#include "sql/parse/ast_explain.h"
#include "sql/recovery/dump/dump_protection.h"
#include "sql/session/audit_stream.h"
#include "sql/session/delegation_int.h"
#include "sql/session/guest_session.h"
#include "sql/session/loaded_tables.h"
#include "sql/session/resend_protocol.h"
#include "sql/session/session_cache.h"
#include "sql/session/session_hooks.h"
#include "sql/session/session_int.h"
#include "sql/session/session_lock.h"
#include "sql/session/session_mode.h"
#include "sql/session/session_outcome.h"
#include "sql/session/session_past.h"
#include "sql/session/session_route.h"
#include "txn/admin/shown.h"

#define DATABASE CATALOG_DATABASE_NAME

enum { FIND_DATABASE_S = 5 };

/* A session's life */

/* Drivers and tools ask for "postgres", or for a database named like the user, if nobody says otherwise: where there is none of that
 * name, it is the one that is always there. */
static enum status find_database(struct sql_database *db, const struct session_options *o,
                                 uint32_t *out, bool *out_missing, struct err *err)
{
    struct txn_patience how = {.deadline_mono_ns =
                                   mono_now() + FIND_DATABASE_S * (int64_t)NS_PER_S};
    bool ours = o->database == NULL || strcmp(o->database, DATABASE) == 0 ||
                strcmp(o->database, "postgres") == 0;
    struct catalog *c;
    enum status st;

    *out = CATALOG_THE_DATABASE;
    if (ours)
        return ST_OK;
    st = login_take_catalog(db, &how, &c, err);
    if (st != ST_OK)
        return st;
    *out = catalog_database(c, o->database);
    if (*out != 0 && o->login != NULL && o->login->role != 0)
        st = rights_check(c, o->login->role, catalog_object_by_id(c, *out), RIGHT_CONNECT, err);
    catalog_unref(c);
    if (st != ST_OK)
        return err_detail(err, "User does not have CONNECT privilege.");
    *out_missing = *out == 0 && o->user != NULL && strcmp(o->database, o->user) == 0;
    if (*out_missing)
        *out = CATALOG_THE_DATABASE;
    return *out != 0 ? ST_OK
                     : err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME,
                               "database \"%s\" does not exist", o->database);
}

/* find_database() has checked the privilege on any other database. */
static enum status check_first_database(const struct sql_login *login, struct err *err)
{
    if (login == NULL || login->role == 0 || login->may_connect)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                  "permission denied for database " DATABASE);
    return err_detail(err, "User does not have CONNECT privilege.");
}

/* pg_dumpall runs pg_dump for each database by its name, and would save the wrong one unawares. */
static enum status check_alias(struct sql_database *db, const struct session_options *o,
                               struct err *err)
{
    struct txn_patience how = {.deadline_mono_ns =
                                   mono_now() + FIND_DATABASE_S * (int64_t)NS_PER_S};
    struct catalog *c;
    bool hides;
    enum status st;

    if (o->alias == NULL || strcmp(o->alias, o->database) == 0 || o->application_name == NULL ||
        strcmp(o->application_name, "pg_dump") != 0)
        return ST_OK;
    st = login_take_catalog(db, &how, &c, err);
    if (st != ST_OK)
        return st;
    hides = catalog_database(c, o->alias) != 0;
    catalog_unref(c);
    if (!hides)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_AMBIGUOUS_ALIAS,
                  "\"%s\" is both a database and an alias of database \"%s\"", o->alias,
                  o->database);
    return err_hint(err, "Rename or drop the database, or remove the alias.");
}

/* Decides whether the client may have a session. Superusers are exempt from quotas. */
static enum status admit_client(struct sql_database *db, const struct sql_login *login,
                                uint32_t database, struct tenancy *out, struct err *err)
{
    enum status st = session_admit(db, login, err);

    if (st != ST_OK || login == NULL || login->role == 0)
        return st;
    if (!login->superuser)
        return tenancy_open(out, db->quotas, login->role, database, err);
    if (login->role != CATALOG_SUPERUSER) /* which cannot lose the attribute */
        tenancy_open_exempt(out, db->quotas, login->role, database);
    return ST_OK;
}

static void open_env(struct session *s, const struct session_options *opts)
{
    struct search_path *path = settings_path(s->settings);

    s->env.zone = settings_zone(s->settings);
    s->env.style = settings_text_style(s->settings);
    s->env.search = settings_search(s->settings);
    s->result_charset = s->env.style->charset;
    path->usable = session_may_use_schema;
    path->usable_arg = s;
    s->env.path = path;
    s->env.user = &s->who.shown;
    (void)snprintf(s->database_today, sizeof s->database_today, "%s", s->database_name);
    s->env.database = s->database_today;
    s->env.client = s->client;
    s->env.server = s->server;
    s->env.pid = (int32_t)opts->pid;
    s->env.rng = s->rng;
    s->env.cancel = &s->cancel;
    s->env.clock_read = &s->clock_read;
}

static enum status open_admitted(struct sql_database *db, const struct session_options *opts,
                                 uint32_t database, const struct tenancy *tenancy_take,
                                 struct session **out, struct err *err)
{
    struct session *s = xcalloc(1, sizeof *s);
    enum status st;

    s->db = db;
    s->database = database;
    s->tenancy = *tenancy_take;
    s->open_outbox = opts->open_outbox;
    s->outbox_arg = opts->outbox_arg;
    s->database_name = xstrdup(database == CATALOG_THE_DATABASE ? DATABASE : opts->database);
    s->state = SESSION_IDLE;
    s->batch.first_made = 1;
    s->user = xstrdup(opts->user != NULL ? opts->user : "");
    s->client = xstrdup(opts->client_name != NULL ? opts->client_name : "");
    s->server = xstrdup(opts->server_name != NULL ? opts->server_name : "");
    s->settings = settings_new(s->user, opts->application_name);
    settings_tell_connection(s->settings, s->server, opts->offers_tls, opts->uses_tls);
    if (db->opts.max_connections != 0)
        settings_tell_max_connections(s->settings, db->opts.max_connections);
    run_pool_init(&s->pool, db->opts.statement_memory);
    s->spill = (struct spill_space){db->opts.spill_dir, settings_temp_file_limit(s->settings), 0};
    arena_init_shared(&s->text_mem, s->pool.budget, &s->pool.held);
    prepared_init(s, &s->simple, NULL, &s->pool.held);
    s->rng = xcalloc(1, sizeof *s->rng);
    rng_seed(s->rng, (uint64_t)mono_now() ^ (uint64_t)(uintptr_t)s);
    open_env(s, opts);
    if (opts->login != NULL) {
        s->who.login = opts->login->role;
        s->stale_login = *opts->login;
        s->who.shown.superuser = opts->login->superuser;
        settings_tell_superuser(s->settings, opts->login->superuser);
    }
    s->stale_login.may_be_anybody = opts->may_be_anybody;
    session_know_roles(s);
    session_open_sequences(s);
    session_open_locks(s);
    session_open_facts(s);
    session_open_routines(s);
    session_stats_open(s);
    session_objectives_open(s, opts);
    s->env.row_numbers = row_numbers_new(rng_next(s->rng));
    s->replication = opts->replication;
    if (!opts->is_proxy)
        session_begin_settings(s, opts->application_name);
    session_begin_mode(s);
    s->env.regex = func_regex_new();
    session_open_activity(s, opts);
    st = db->hooks->open(s, err);
    if (st == ST_OK)
        *out = s;
    else
        session_close(s);
    return st;
}

/* A tenant whose database has its name gets the first database while its own is gone. Its
 * sessions end when its own is back. */
static bool may_be_tenant(const struct session_options *o)
{
    return o->login != NULL && o->login->role != 0 && o->login->role != CATALOG_SUPERUSER;
}

static void protect_dump(struct session *s)
{
    struct catalog *all = catalog_cache_last(s->db->cache);
    tstamp of_standby = all != NULL ? catalog_mode(all).read_ts : 0;

    catalog_unref(all);
    s->protected_ts = of_standby != 0 ? of_standby : txn_earliest(s->db->opts.space);
    dump_protection_begin(s->db->dumps, s->protected_ts);
}

enum status session_open(struct sql_database *db, const struct session_options *opts,
                         struct session **out, struct err *err)
{
    struct tenancy tenancy = {0};
    uint32_t database;
    bool missing = false;
    enum status st = find_database(db, opts, &database, &missing, err);

    if (st == ST_OK && database == CATALOG_THE_DATABASE)
        st = check_first_database(opts->login, err);
    if (st == ST_OK)
        st = check_alias(db, opts, err);
    if (st == ST_OK)
        st = admit_client(db, opts->login, database, &tenancy, err);
    if (st == ST_OK)
        st = open_admitted(db, opts, database, &tenancy, out, err);
    if (st == ST_OK && (*out)->is_operators_dump)
        protect_dump(*out);
    if (st == ST_OK) {
        (*out)->database_missing = missing;
        __atomic_store_n(&(*out)->awaits_database, missing && may_be_tenant(opts),
                         __ATOMIC_RELAXED);
    }
    return st;
}

enum status session_open_inside(struct sql_database *db, const struct session_options *opts,
                                uint32_t database, struct session **out, struct err *err)
{
    return open_admitted(db, opts, database, &(struct tenancy){0}, out, err);
}

void session_close(struct session *s)
{
    if (s == NULL)
        return;
    delegation_close(s);
    if (session_settle(s, NULL) != ST_OK)
        s->state = SESSION_IDLE; /* nobody is there to hear of it */
    session_rollback(s);
    overlap_close(s);
    subscriber_close(s->subscriber);
    session_free_portals(s);
    session_cache_close(s);
    session_route_close(s);
    session_close_routines(s);
    while (s->statements != NULL)
        (void)session_drop_prepared(s, s->statements->name, NULL); /* it is there */
    prepared_fini(&s->simple);
    arena_fini(&s->text_mem);
    run_pool_fini(&s->pool);
    if (s->protected_ts != 0)
        dump_protection_end(s->db->dumps, s->protected_ts);
    session_close_sequences(s);
    session_close_locks(s);
    loaded_tables_release(s);
    s->db->hooks->close(s); /* its audit records name the session's roles */
    catalog_unref(s->catalog);
    session_forget_roles(s);
    session_state_report_fini(&s->state_report);
    txn_local_free(s->local);
    temp_fields_free(s->temp_fields);
    wants_clear(&s->wants);
    free(s->on_commit);
    free(s->used);
    uses_fini(&s->called);
    func_regex_free(s->env.regex);
    activity_close(s->activity);
    session_stats_close(s);
    audit_session_close(s);
    row_numbers_free(s->env.row_numbers);
    tenancy_close(&s->tenancy);
    ASSERT(s->spill.bytes == 0);
    settings_free(s->settings);
    free(s->rng);
    free(s->client);
    free(s->server);
    free(s->database_name);
    free(s->user);
    free(s);
}

void session_cancel(struct session *s)
{
    __atomic_store_n(&s->cancel, true, __ATOMIC_RELAXED);
}

void session_leave(struct session *s)
{
    __atomic_store_n(&s->left, true, __ATOMIC_SEQ_CST);
    __atomic_store_n(&s->cancel, true, __ATOMIC_SEQ_CST);
}

enum session_state session_state(const struct session *s)
{
    return s->state;
}

const struct func_env *session_env(const struct session *s)
{
    return &s->env;
}

const char *session_get(struct session *s, const char *name)
{
    return settings_get(s->settings, name, NULL);
}

int64_t session_idle_limit_ms(const struct session *s)
{
    bool may_hold_locks = s->txn != NULL && s->mode == TXN_READ_WRITE; /* before Sync, in COPY */

    return settings_idle_limit_ms(s->settings, s->state != SESSION_IDLE || may_hold_locks);
}

bool session_has_committed_part(const struct session *s)
{
    return s->has_committed_part;
}

void session_start_call(struct session *s, const struct sql_sink *sink)
{
    ASSERT(s->left_commit.txn == NULL);
    s->has_committed_part = false;
    s->sink = sink;
    s->last = false;
    __atomic_store_n(&s->cancel, false, __ATOMIC_RELAXED);
    tenancy_follow_role(&s->tenancy);
}

void session_report(struct session *s, const struct sql_sink *sink)
{
    if (s->subscriber != NULL && s->state == SESSION_IDLE)
        subscriber_settle(s->subscriber, &s->cancel);
    settings_report(s->settings, sink->parameter, sink->arg);
    session_report_state(s, sink);
    if (s->cache != NULL)
        session_cache_report(s, sink);
    if (s->route != NULL)
        session_route_report(s, sink);
    if (s->named)
        session_report_home(s, sink);
}

/* Simple protocol */

/* Rows on their way to the sink: the columns go first, once. */
struct simple_out {
    struct session *s;
    struct prepared *p;
    const struct sql_sink *sink;
    bool columns_sent;
    uint64_t n;
    enum status st;
};

static void send_columns(struct simple_out *o)
{
    struct column_desc *cols = o->p->cols;
    size_t n = o->p->n_cols;
    struct arena mem;

    if (o->columns_sent)
        return;
    o->columns_sent = true;
    arena_init(&mem, 0);
    if (!stmt_is_planned(o->p->stmt) && o->p->stmt->kind != STMT_CALL)
        o->st = utility_columns(o->s, o->p->stmt, &mem, &cols, &n, NULL);
    if (o->st == ST_OK && cols != NULL && o->sink->columns != NULL)
        o->sink->columns(o->sink->arg, cols, n);
    arena_fini(&mem);
}

static bool simple_row(void *arg, const struct datum *values, size_t n)
{
    struct simple_out *o = arg;

    send_columns(o);
    o->n++;
    return session_row_is_encodable(o->s, values, n) &&
           (o->sink->row == NULL || o->sink->row(o->sink->arg, values, n));
}

static enum status run_one(struct session *s, const struct stmt *stmt, const struct sql_sink *sink,
                           char *tag, size_t tag_size, struct err *err)
{
    struct prepared *p = &s->simple;
    struct simple_out o = {.s = s, .p = p, .sink = sink};
    struct row_out out = {simple_row, &o};
    uint64_t count;
    enum status st = ST_OK;

    p->stmt = stmt;
    p->planned = false;
    p->n_cols = 0;
    session_start_clock(s);
    TRY(session_check_state(s, stmt, err));
    if (tenancy_may_be_limited(&s->tenancy))
        TRY(session_check_quotas(s, stmt, err));
    if (s->db->statements != NULL)
        metric_add(s->db->statements, 1);
    if (stmt_is_planned(stmt)) {
        TRY(session_run_planned(s, p, NULL, &out, NULL, &count, err));
        planned_tag(stmt, count, tag, tag_size);
        s->stats.rows = (int64_t)count;
    } else {
        TRY(session_run_utility(s, p, NULL, &out, tag, tag_size, err));
    }
    if (prepared_returns_rows(s, p))
        send_columns(&o);
out:
    return session_check_timeout(s, session_encoding_outcome(s, st, err), err);
}

/* It writes or locks, or opens a block that may do so later. */
static bool may_write(const struct stmt *t)
{
    if (t->locks || stmt_has(t, STMT_MAY_WRITE))
        return true;
    if (t->kind == STMT_COPY)
        return t->copy->from || stmt_changes_data(t->copy->query);
    if (t->kind == STMT_TXN)
        return (t->txn->txn == TXN_BEGIN || t->txn->txn == TXN_START) &&
               t->txn->modes.access != ACCESS_READ_ONLY;
    return stmt_changes_data(t->kind == STMT_EXPLAIN ? t->explain->stmt : t);
}

/* What a text calls shows only as its statements are bound, one after the other. */
static bool has_volatile_function(struct session *s)
{
    const struct catalog *c = session_catalog(s, NULL) == ST_OK ? s->catalog : NULL;

    for (size_t i = 1; c != NULL && i <= c->n_functions; i++) {
        if (c->by_name[c->n_objects - i]->function->options.volatility == 'v')
            return true;
    }
    return false;
}

/* The statements of a text are one transaction: a snapshot, without locks, if none of them may write. */
static void begin_text(struct session *s, const struct stmt_list *list)
{
    bool writes = false, copies = false;

    for (size_t i = 0; i < list->n; i++) {
        writes |= may_write(list->items[i]);
        copies |= list->items[i]->kind == STMT_COPY;
    }
    if (copies) /* the client's rows will overwrite the text, which statistics need afterwards */
        s->text = arena_strdup(&s->text_mem, s->text);
    if (list->n > 1)
        s->batch.several = s->batch.begun = s->batch.used = true;
    s->batch.apart = s->txn == NULL && list->n == 1;
    s->batch.reads = list->n > 1 && !writes && !has_volatile_function(s);
}

/* The last statement is complete once the transaction that they share is committed. */
static enum status run_all(struct session *s, const struct stmt_list *list,
                           const struct sql_sink *sink, struct err *err)
{
    tstamp commit_before = s->last_commit;
    char tag[64];
    enum status st = ST_OK;

    for (size_t i = 0; i < list->n; i++) {
        if (i > 0 && s->last_commit != commit_before)
            s->has_committed_part = true;
        tag[0] = 0;
        s->last = i + 1 == list->n;
        session_trace_read_comments(&s->stats.trace, s->text, list->items[0]->begin,
                                    list->items[list->n - 1]->begin +
                                        list->items[list->n - 1]->len);
        session_stats_begin(s, list->items[i], s->text, 0);
        st = run_one(s, list->items[i], sink, tag, sizeof tag, err);
        if (st == ST_OK && i + 1 == list->n)
            st = session_end_batch(s, err);
        session_stats_end(s, st, err);
        TRY(st);
        if (sink->complete != NULL)
            sink->complete(sink->arg, tag);
    }
    if (list->n == 0) {
        s->state_report.hidden_writes.client_resends |= strcmp(s->text, RESEND_OFFER) == 0;
        TRY(session_end_batch(s, err));
        if (sink->empty != NULL)
            sink->empty(sink->arg);
    }
out:
    return st;
}

/* Many drivers send parameters as literals, in which the largest bytea takes half of the default
 * budget. A parameter does not count against it, so neither does such a text once it is parsed. */
static enum status parse_text(struct session *s, struct bytes text, struct stmt_list *out,
                              struct err *err)
{
    enum { LONG_TEXT_BYTES = 64 * 1024 * 1024 };
    enum status st = sql_parse(text, &s->text_mem, out, err);

    if (text.len >= LONG_TEXT_BYTES) {
        const size_t exempt = text.len < s->text_mem.used ? text.len : s->text_mem.used;

        s->text_mem.used -= exempt;
        s->pool.held -= exempt;
    }
    return st;
}

enum status session_run(struct session *s, const char *text, const struct sql_sink *sink,
                        struct err *err)
{
    struct stmt_list list;
    enum status st = ST_OK;

    session_start_call(s, sink);
    activity_work(s->activity, text, 0);
    s->text = text;
    arena_reset(&s->text_mem);
    (void)session_drop_prepared(s, "", NULL); /* as PostgreSQL does; mostly there is none */
    if (s->replication && command_begins(text)) {
        st = s->db->hooks->run_replication(s, text, err);
        goto out;
    }
    if (tenancy_may_be_limited(&s->tenancy))
        TRY(session_check_parsing(s, text, err));
    TRY(parse_text(s, bytes_str(text), &list, err));
    begin_text(s, &list);
    TRY(run_all(s, &list, sink, err));
out:
    if (st != ST_OK) {
        session_name_types(s, err);
        session_log_denied(s, err);
        session_statement_failed(s, st);
        session_drop_batch(s);
    }
    session_rests(s);
    s->sink = NULL;
    return st;
}

void session_notice(struct session *s, const char *sqlstate, const char *severity, const char *fmt,
                    ...)
{
    struct err note;
    va_list args;

    (void)err_set(&note, ST_OK, sqlstate, "%s", "");
    va_start(args, fmt);
    err_put_textv(&note, ERR_MESSAGE, fmt, args);
    va_end(args);
    session_pass_notice(s, &note, severity);
}
