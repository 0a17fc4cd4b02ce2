/* Statements without a plan: how they are run and described; SHOW, PREPARE and EXECUTE. */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/names.h"
#include "sql/catalog/protection.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/changes/watch/subscriber.h"
#include "sql/ddl/ddl.h"
#include "sql/ddl/ddl_delete.h"
#include "sql/ddl/table_check.h"
#include "sql/limits.h"
#include "sql/parse/deparse.h"
#include "sql/reject.h"
#include "sql/session/audit_stream.h"
#include "sql/session/currvals.h"
#include "sql/session/delegation_int.h"
#include "sql/session/explain_change.h"
#include "sql/session/guest_session.h"
#include "sql/session/password_policy.h"
#include "sql/session/redo_changes.h"
#include "sql/session/restriction.h"
#include "sql/session/session_audit.h"
#include "sql/session/session_explain.h"
#include "sql/session/session_history.h"
#include "sql/session/session_hooks.h"
#include "sql/session/session_int.h"
#include "sql/session/session_lock.h"
#include "sql/session/session_lock_table.h"
#include "sql/session/session_matview.h"
#include "sql/session/session_mode.h"
#include "sql/session/session_restore.h"
#include "sql/session/session_role.h"
#include "sql/session/session_text_rules.h"
#include "sql/session/session_trigger.h"
#include "sql/sysviews/history_tables.h"
#include "sql/sysviews/status_tables.h"
#include "sql/sysviews/virtual.h"
#include "sql/types/type_name.h"

enum { EXECUTE_DEPTH_MAX = 100, QUORUM_WAIT_MS = 1000 };

static void set_tag(char *tag, size_t size, const char *s)
{
    size_t len = strlen(s);

    ASSERT(len < size);
    memcpy(tag, s, len + 1);
}

/* SHOW */

struct show {
    const struct row_out *out;
    uint64_t n;
    bool gone;
};

static void show_row(struct show *w, const struct datum *row, size_t n)
{
    w->n++;
    if (!w->gone && !w->out->row(w->out->arg, row, n))
        w->gone = true;
}

static void show_setting(void *arg, const char *name, const char *value, const char *what)
{
    struct datum row[3] = {virtual_text(name), virtual_text(value), virtual_text(what)};

    show_row(arg, row, 3);
}

static void show_cluster_row(void *arg, const char *const *values, size_t n)
{
    struct datum row[STATUS_COLUMNS_MAX];

    ASSERT(n <= STATUS_COLUMNS_MAX);
    for (size_t i = 0; i < n; i++)
        row[i] = virtual_text(values[i]);
    show_row(arg, row, n);
}

/* Rows of this object: by the columns that have its name and its schema's. */
static bool is_row_of(const struct virtual_table *v, const struct datum *row,
                      const struct object *o, const char *schema)
{
    bool same = bytes_eq(row[0].s, bytes_str(o->name));

    for (size_t i = 0; i < v->n_columns; i++) {
        if (strcmp(v->columns[i].name, "schema_name") == 0)
            same &= bytes_eq(row[i].s, bytes_str(schema));
    }
    return same;
}

/* A reference, or NULL if none is needed. What the nodes report is wanted most where no majority is left to lease the catalog. */
static enum status catalog_to_show(struct session *s, const struct status_table *which,
                                   struct catalog **out, struct err *err)
{
    const struct txn_patience how = {mono_now() + QUORUM_WAIT_MS * (int64_t)NS_PER_MS, &s->cancel};
    enum status st;

    if ((which->flags & STATUS_LAST_ROLES) != 0)
        session_use_last_roles(s);
    if ((which->flags & STATUS_NO_CATALOG) != 0) {
        *out = NULL;
        return ST_OK;
    }
    if ((which->flags & STATUS_CATALOG_OPTIONAL) != 0) {
        st = login_take_catalog(s->db, &how, out, err);
        if (st == ST_RETRY) /* the node has not seen a catalog since it started */
            *out = NULL;
        return st == ST_RETRY ? ST_OK : st;
    }
    if ((which->flags & STATUS_LAST_CATALOG) != 0 &&
        (*out = session_last_catalog_for_superuser(s, &how)) != NULL)
        return ST_OK;
    TRY(session_catalog(s, err));
    *out = catalog_ref(s->catalog);
out:
    return st;
}

static enum status show_virtual(struct session *s, const struct show_stmt *t,
                                const struct status_table *which, struct show *w, struct err *err)
{
    const struct virtual_table *v = which->view;
    const struct object *o = NULL;
    struct catalog *catalog = NULL;
    struct arena mem;
    struct virtual_rows rows = {.mem = &mem, .n_columns = v->n_columns};
    bool whole;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    TRY(catalog_to_show(s, which, &catalog, err));
    if (t->of.name != NULL && (which->flags & STATUS_BY_OBJECT) != 0) {
        o = names_find(catalog, s->env.path, &t->of);
        if (o == NULL)
            TRY(names_missing(&(struct qual_name){.schema = t->of.schema, .name = t->of.name},
                              err));
    }
    whole = (which->flags & STATUS_FILLS_ONE_TABLE) != 0; /* it looks at the object itself */
    if (whole && o != NULL && o->table == NULL) {
        st = reject_not_a_table(o->name, 0, err);
        goto out;
    }
    TRY(virtual_fill(v,
                     &(struct virtual_source){catalog, s->db->opts.space, &s->env, whole ? o : NULL,
                                              s->db->stats, 0, NULL},
                     &rows, err));
    for (size_t i = 0; i < rows.n; i++) {
        if (o == NULL || whole ||
            is_row_of(v, rows.rows[i], o, catalog_schema_name(catalog, o->schema)))
            show_row(w, rows.rows[i], v->n_columns);
    }
out:
    catalog_unref(catalog);
    arena_fini(&mem);
    return st;
}

/* Settings whose value is what the session does now. */
static const char *live_value(struct session *s, const char *name, char *room, size_t size)
{
    if (strcasecmp(name, "commit_timestamp") == 0) {
        (void)snprintf(room, size, "%lld", (long long)s->last_commit);
        return room;
    }
    if (strcasecmp(name, "transaction_age") == 0) {
        (void)snprintf(room, size, "%lld", (long long)s->last_age);
        return room;
    }
    if (strcasecmp(name, "transaction_read_only") == 0 || strcasecmp(name, "in_hot_standby") == 0)
        session_refresh_mode(s);
    if (strcasecmp(name, "transaction_read_only") == 0 && !session_cluster_is_writable(s))
        return "on";
    if (strcasecmp(name, "transaction_read_only") == 0 && s->txn != NULL)
        return s->mode == TXN_READ_ONLY || s->no_writes ? "on" : "off";
    if (strcasecmp(name, "transaction_read_only") == 0 && s->state == SESSION_IDLE)
        return session_defaults_to_read_only(s) ? "on" : "off";
    if (strcasecmp(name, "transaction_isolation") == 0)
        return isolation_name(session_isolation(s));
    return settings_get(s->settings, name, NULL);
}

/* "" outside a transaction that could write. */
static enum status transaction_id(struct session *s, char *out, size_t size, struct err *err)
{
    struct txn_id id;
    enum status st = ST_OK;

    out[0] = 0;
    if (s->txn == NULL || s->mode == TXN_READ_ONLY)
        return ST_OK;
    TRY(txn_name(s->txn, &id, err));
    s->named = true;
    activity_begin_txn(s->activity, id, false, s->env.txn_us); /* the id may be a new one */
    (void)snprintf(out, size, "%lld.%u.%u", (long long)id.start, id.gateway, id.counter);
out:
    return st;
}

static enum status transaction_outcome(struct session *s, const char *id_text, char *out,
                                       size_t size, struct err *err)
{
    tstamp ts;
    enum status st = session_transaction_outcome(s, id_text, &ts, err);

    if (st == ST_OK)
        (void)snprintf(out, size, "%lld", (long long)ts);
    return st;
}

static enum status do_show(struct session *s, const struct show_stmt *t, const struct row_out *out,
                           struct err *err)
{
    struct show w = {.out = out};
    const struct status_table *table = status_table_by_show(t->name);
    char room[64];
    const char *value;
    struct datum row;
    enum status st = ST_OK;

    if (strcasecmp(t->name, "all") == 0) {
        s->env.catalog->each_setting(s, show_setting, &w);
        return ST_OK;
    }
    if (strcasecmp(t->name, "cluster") == 0) {
        const struct txn_patience how = session_patience(s);

        st = status_topic_rows(&s->db->opts.status, t->arg != NULL ? t->arg : "", &how,
                               show_cluster_row, &w, err);
        return session_check_timeout(s, st, err);
    }
    if (strcasecmp(t->name, "placement") == 0)
        return session_show_placement(s, t->placed, out, err);
    if (show_is_history(t))
        return session_show_history(s, t, out, err);
    if (table != NULL)
        return show_virtual(s, t, table, &w, err);
    value = room;
    if (strcasecmp(t->name, "transaction_id") == 0)
        TRY(transaction_id(s, room, sizeof room, err));
    else if (strcasecmp(t->name, "transaction_outcome") == 0)
        TRY(transaction_outcome(s, t->arg, room, sizeof room, err));
    else
        value = live_value(s, t->name, room, sizeof room);
    if (value == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "unrecognized configuration parameter \"%s\"", t->name);
    row = virtual_text(value);
    show_row(&w, &row, 1);
out:
    return st;
}

/* PREPARE, EXECUTE */

static enum status do_prepare(struct session *s, const struct prepare_stmt *t, struct err *err)
{
    enum sql_type *types = xcalloc(t->n_types + 1, sizeof *types);
    struct arena mem;
    struct prepared *made;
    const char *body;
    struct named_type type;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    TRY(session_catalog(s, err));
    for (size_t i = 0; i < t->n_types; i++) {
        TRY(names_type(s->catalog, s->env.path, &t->types[i], &type, err));
        types[i] = named_type_declared(&type);
    }
    body = deparse_stmt(t->stmt, &mem);
    TRY(prepared_new(s, t->name.name, body, types, t->n_types, &made, err));
    made->written = arena_strndup(&made->ast_mem, (const char *)t->text.ptr, t->text.len);
    TRY(session_add_prepared(s, made, err));
    session_forbid_retry(s);
out:
    arena_fini(&mem);
    free(types);
    return st;
}

static enum status execute_params(struct session *s, const struct execute_stmt *t,
                                  const struct prepared *target, struct arena *mem,
                                  struct datum **out, struct err *err)
{
    struct datum *params = arena_zalloc(mem, (t->args.n + 1) * sizeof *params);
    struct bind_options opts = {
        .catalog = s->catalog, .env = &s->env, .mem = mem, .place = PLACE_EXECUTE};
    struct eval ev = {.env = &s->env, .mem = mem};
    enum status st = ST_OK;

    if (t->args.n != target->n_params) {
        (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                      "wrong number of parameters for prepared statement \"%s\"", t->name.name);
        return err != NULL ? err_detail(err, "Expected %zu parameters but got %zu.",
                                        target->n_params, t->args.n)
                           : ST_REJECT;
    }
    TRY(session_catalog(s, err));
    opts.catalog = s->catalog;
    for (size_t i = 0; i < t->args.n; i++) {
        struct bx *bound;

        TRY(bind_value(&opts, t->args.items[i], target->types[i], -1, &bound, err));
        TRY(bx_eval(bound, &ev, &params[i], err));
    }
    *out = params;
out:
    return st;
}

/* What EXECUTE runs in the end. A client may have prepared an EXECUTE, even one that leads back to itself. */
static enum status find_executed(struct session *s, const struct execute_stmt *t,
                                 const struct prepared **out, struct err *err)
{
    for (int depth = 0; depth < EXECUTE_DEPTH_MAX; depth++) {
        const struct prepared *p = prepared_find(s, t->name.name);

        if (p == NULL)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_SQL_STATEMENT_NAME,
                           "prepared statement \"%s\" does not exist", t->name.name);
        if (p->stmt == NULL || p->stmt->kind != STMT_EXECUTE) {
            *out = p;
            return ST_OK;
        }
        t = p->stmt->execute;
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX, "stack depth limit exceeded");
    return err == NULL ? ST_REJECT
                       : err_hint(err, "EXECUTE can be nested at most %d levels deep.",
                                  EXECUTE_DEPTH_MAX - 1);
}

enum status session_executed(struct session *s, const struct execute_stmt *t, struct arena *mem,
                             struct prepared **out, struct datum **out_params, struct err *err)
{
    const struct prepared *last;
    struct prepared *target = prepared_find(s, t->name.name);
    enum status st = ST_OK;

    if (s->routines.frame != NULL) { /* it may be the statement that is running */
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "a function cannot execute a prepared statement");
        return err_hint(err, "Write the statement in the function, which caches its plan.");
    }
    TRY(find_executed(s, t, &last, err)); /* that there is an end, before the first one runs */
    TRY(limit_time(&s->env, err));
    TRY(execute_params(s, t, target, mem, out_params, err));
    target->refs++;
    st = prepared_unshare(s, &target, err);
    if (st == ST_OK)
        *out = target;
    else
        prepared_unref(target);
out:
    return st;
}

static enum status do_execute(struct session *s, const struct execute_stmt *t,
                              const struct row_out *out, char *tag, size_t size, struct err *err)
{
    struct prepared *target;
    struct arena mem;
    struct datum *params = NULL;
    uint64_t count;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    TRY(session_executed(s, t, &mem, &target, &params, err));
    if (stmt_is_planned(target->stmt)) {
        if (target->refs > 1) /* a private copy is freed before the statement is recorded */
            session_stats_redirect(s, target->stmt, target->text);
        st = session_run_planned(s, target, params, out, NULL, &count, err);
        if (st == ST_OK)
            planned_tag(target->stmt, count, tag, size);
    } else if (target->stmt != NULL) {
        st = session_utility(s, target, params, out, tag, size, err);
    } else {
        set_tag(tag, size, "");
    }
    prepared_unref(target);
out:
    arena_fini(&mem);
    return st;
}

static enum status do_deallocate(struct session *s, const char *name, struct err *err)
{
    session_forbid_retry(s);
    while (name == NULL && s->statements != NULL)
        (void)session_drop_prepared(s, s->statements->name, NULL); /* it is there */
    if (name != NULL && session_drop_prepared(s, name, err) != ST_OK)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_SQL_STATEMENT_NAME,
                       "prepared statement \"%s\" does not exist", name);
    return ST_OK;
}

/* Maintenance */

/* The name is the caller's, but in the table's functions "$user" on the path is its owner. */
static enum status check_as_owner(struct session *s, const struct table_check_options *o,
                                  struct qual_name name, struct err *err)
{
    const struct object *table = names_find(s->catalog, s->env.path, &name);
    enum status st;

    if (table != NULL && table->table != NULL && !catalog_is_temp(table->id)) {
        const struct func_user owner = roles_owner_of(s->catalog, table->table, NULL);
        const uint32_t host = rights_database(s->catalog).owner;
        /* A tenant can create a schema with a superuser's name. */
        const bool is_guarded =
            owner.superuser && host != 0 && !roles_is_superuser(s->catalog, host);

        name.schema = table->table->schema_name;
        settings_act_as(s->settings, is_guarded ? "" : owner.current);
    }
    st = table_check(o, s->env.path, &name, err);
    session_know_roles(s);
    return st;
}

/* At a timestamp of its own, in a block too: what the block has written is not looked at. */
static enum status check_tables(struct session *s, const struct maintenance_stmt *t,
                                const struct row_out *out, struct err *err)
{
    struct table_check_options o = {.space = s->db->opts.space,
                                    .database = s->database,
                                    .cache = s->db->cache,
                                    .cancel = &s->cancel,
                                    .deadline_mono_ns = session_deadline(s),
                                    .env = &s->env,
                                    .guests = guests_of_session(s),
                                    .row = out->row,
                                    .arg = out->arg};
    enum status st = session_catalog(s, err); /* literals in functions look up names in it */

    for (size_t i = 0; st == ST_OK && i < t->tables.n; i++) {
        o.known = s->catalog;
        st = check_as_owner(s, &o, t->tables.items[i], err);
    }
    return st;
}

static enum status do_discard(struct session *s, const char *what, char *tag, size_t size,
                              struct err *err)
{
    enum status st = ST_OK;

    (void)snprintf(tag, size, "DISCARD %s", strcasecmp(what, "temporary") == 0 ? "temp" : what);
    for (char *c = tag; *c != 0; c++)
        *c = (char)toupper((unsigned char)*c);
    session_forbid_retry(s);
    if (strcasecmp(what, "sequences") == 0)
        currvals_forget(session_currvals(s));
    if (strncasecmp(what, "temp", 4) == 0)
        return session_discard_temp(s, err);
    if (strcasecmp(what, "all") != 0)
        return ST_OK; /* plans follow the catalog by themselves */
    TRY(session_check_alone(s, "DISCARD ALL", err));
    TRY(session_close_cursor(s, NULL, err));
    TRY(session_discard_temp(s, err));
    TRY(session_set_value(s, "session_authorization", NULL, false, err));
    settings_reset_all(s->settings, false);
    currvals_forget(session_currvals(s));
    session_forget_contention(s);
    if (s->subscriber != NULL)
        subscriber_clear(s->subscriber);
    TRY(session_unlock_all(s, err));
    TRY(do_deallocate(s, NULL, err));
out:
    return st;
}

/* What scripts say to be sure: nothing has to be done. */
static enum status say_nothing_to_do(struct session *s, const struct maintenance_stmt *t, char *tag,
                                     size_t size, struct err *err)
{
    const char *name = t->tables.items[0].name;
    char kind[32];
    struct err note;

    for (size_t i = 0; i < sizeof kind && (i == 0 || kind[i - 1] != 0); i++)
        kind[i] = (char)tolower(t->name[i]);
    if (t->sqlstate != NULL)
        return err_set(err, ST_REJECT, t->sqlstate, "%s \"%s\" does not exist", kind, name);
    (void)snprintf(tag, size, "DROP %s", t->name);
    err_clear(&note);
    (void)err_set(&note, ST_OK, SQLSTATE_OK, "%s \"%s\" does not exist, skipping", kind, name);
    session_pass_notice(s, &note, "NOTICE");
    return ST_OK;
}

/* CANCEL, PAUSE, RESUME JOB */
static enum status do_job(struct session *s, const struct job_stmt *t, const char *tag,
                          struct err *err)
{
    static const enum job_wish wishes[] = {[JOB_STMT_CANCEL] = JOB_CANCEL,
                                           [JOB_STMT_PAUSE] = JOB_PAUSE,
                                           [JOB_STMT_RESUME] = JOB_RESUME};
    struct job_patience how = {.cancel = &s->cancel,
                               .deadline_mono_ns = session_deadline(s),
                               .lock_timeout_ns = session_lock_timeout(s)};

    if (s->state != SESSION_IDLE)
        return err_set(err, ST_REJECT, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                       "%s cannot run inside a transaction block", tag);
    if (s->db->opts.jobs == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "this server runs no jobs");
    return job_ask(s->db->opts.jobs, t->id, wishes[t->verb], &how, err);
}

static void tell_client(void *session, const char *text)
{
    struct session *s = session;

    session_notice(s, SQLSTATE_OK, "NOTICE", "%s", text);
    if (s->sink != NULL && s->sink->flush != NULL)
        s->sink->flush(s->sink->arg);
}

/* A standby or a fenced primary may still need its records of what was dropped. */
static void end_cleanup(struct session *s, tstamp purged)
{
    const struct sql_database_options *o = &s->db->opts;
    const struct txn_patience how = session_patience(s);
    struct err why;

    if (o->jobs != NULL && session_cluster_is_writable(s) &&
        ddl_note_purge(o->space, o->jobs, purged, &how, &why) != ST_OK)
        session_notice(s, SQLSTATE_WARNING, "WARNING",
                       "the rows are purged, but their cleanup job goes on: %s", why.msg);
}

static enum status do_alter_cluster(struct session *s, const struct alter_cluster_stmt *t,
                                    struct err *err)
{
    const struct sql_database_options *o = &s->db->opts;
    const struct cluster_patience how = {.deadline_mono_ns = session_deadline(s),
                                         .cancel = &s->cancel,
                                         .leave = &s->left,
                                         .say = tell_client,
                                         .say_arg = s};
    tstamp began = txn_now(o->space);
    enum status st;

    if (o->cluster_change == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "this server does not support cluster changes");
    if (o->audit != NULL)
        session_log_audit(s, t->change == CLUSTER_PURGE
                                 ? "change=\"ALTER CLUSTER PURGE DROPPED\" object=\"\""
                                 : "change=\"ALTER CLUSTER\" object=\"\"");
    st = t->change == CLUSTER_PURGE ? s->db->hooks->before_purge(s, err) : ST_OK;
    if (st == ST_OK)
        st = o->cluster_change(o->cluster_info_arg, t, &how, err);
    if (st == ST_RETRY) /* by the user, who has had enough, not by us */
        st = err->st = ST_REJECT;
    if (st == ST_OK && t->change == CLUSTER_PURGE)
        end_cleanup(s, began);
    if (st == ST_OK && t->change == CLUSTER_SET_VERSION)
        session_try_reindex_cluster(s);
    return st;
}

static enum status do_txn(struct session *s, const struct txn_stmt *t, char *tag, size_t size,
                          struct err *err)
{
    const char *word = "";
    enum status st = session_txn_stmt(s, t, &word, err);

    set_tag(tag, size, word);
    return st;
}

enum status session_check_role_values(struct session *s, const struct stmt *stmt, struct err *err)
{
    if (stmt->kind != STMT_ROLE)
        return ST_OK;
    if (stmt->role->setting == NULL)
        return password_policy_check(s, stmt->role, err);
    return protection_is_set_by(stmt->role) ? ST_OK
                                            : session_check_setting(s, stmt->role->setting, err);
}

static enum status do_ddl(struct session *s, const struct stmt *stmt, char *tag, size_t size,
                          struct err *err)
{
    bool done;
    enum status st = session_restore_interleaving(s, stmt, &done, err);

    if (st != ST_OK || done)
        return st;
    if (session_is_restore_ddl(stmt))
        return session_restore_ddl(s, stmt, err);
    if (session_is_dump_refresh(s, stmt))
        return session_dump_refresh(s, stmt, tag, size, err);
    st = session_check_role_values(s, stmt, err);
    if (st != ST_OK)
        return st;
    if (stmt->kind == STMT_TRUNCATE)
        return session_truncate(s, stmt, tag, size, err);
    return stmt->kind == STMT_CREATE_SCHEMA ? session_create_schema(s, stmt, tag, size, err)
                                            : session_ddl(s, stmt, tag, size, err);
}

static enum status dispatch(struct session *s, struct prepared *p, const struct datum *params,
                            const struct row_out *out, char *tag, size_t size, struct err *err)
{
    const struct stmt *stmt = p->stmt;

    switch ((int)stmt->kind) {
#define UTILITY(kind, node, tag, has, privileges, columns, run) STMT_CASE(kind, node, run)
#include "sql/parse/stmt_kinds.def"
    default: /* session_authorize() has refused the statements that have a plan */
        return stmt_has(stmt, STMT_IS_DELEGATED) ? s->db->hooks->run(s, stmt, out, tag, size, err)
                                                 : do_ddl(s, stmt, tag, size, err);
    }
}

enum status session_utility(struct session *s, struct prepared *p, const struct datum *params,
                            const struct row_out *out, char *tag, size_t tag_size, struct err *err)
{
    struct given_params outer = s->given;
    struct redo_mark redo;
    int64_t audited;
    enum status st = overlap_await(s, err); /* a function may run it speculatively */

    if (st == ST_OK && s->delegation != NULL)
        st = delegation_check_utility(s, p->stmt, err);
    if (st == ST_OK)
        st = session_authorize(s, p->stmt, err);
    if (st == ST_OK)
        st = restriction_check_statement(s, p->stmt, err);
    if (st == ST_OK && stmt_has(p->stmt, STMT_RUNS_ALONE))
        st = session_check_alone(s, stmt_tag(p->stmt), err);
    if (st != ST_OK)
        return st;
    set_tag(tag, tag_size, stmt_tag(p->stmt));
    s->given = (struct given_params){p->types, p->declared, params,
                                     params == NULL ? 0 : p->n_params, p->variables};
    redo = redo_begin_utility(s);
    audited = stmt_has(p->stmt, STMT_ADMINISTERS) ? audit_begin_statement(s, p->stmt) : 0;
    st = dispatch(s, p, params, out, tag, tag_size, err);
    audit_end_action(s, audited, st, err);
    redo_end_utility(s, redo, p->stmt, st);
    s->given = outer;
    return st;
}

/* Result columns */

static void text_columns(const char *const *names, size_t n, struct arena *mem,
                         struct column_desc **out, size_t *out_n)
{
    struct column_desc *cols = arena_zalloc(mem, n * sizeof *cols);

    for (size_t i = 0; i < n; i++)
        cols[i] = (struct column_desc){.name = names[i], .type = TYPE_TEXT, .typmod = -1};
    *out = cols;
    *out_n = n;
}

static void virtual_columns(const struct virtual_table *v, struct arena *mem,
                            struct column_desc **out, size_t *out_n)
{
    struct column_desc *cols = arena_zalloc(mem, v->n_columns * sizeof *cols);

    for (size_t i = 0; i < v->n_columns; i++)
        cols[i] = (struct column_desc){
            .name = v->columns[i].name, .type = v->columns[i].type, .typmod = -1};
    *out = cols;
    *out_n = v->n_columns;
}

static enum status show_columns(struct session *s, const struct show_stmt *t, struct arena *mem,
                                struct column_desc **out, size_t *out_n, struct err *err)
{
    const struct status_table *table = status_table_by_show(t->name);
    const char *spelling = NULL;

    if (table != NULL) {
        virtual_columns(table->view, mem, out, out_n);
    } else if (show_is_history(t)) {
        const struct history_table *history = history_table_find(t->arg, err);

        if (history == NULL)
            return ST_REJECT;
        virtual_columns(&history->view, mem, out, out_n);
    } else if (strcasecmp(t->name, "all") == 0) {
        text_columns((const char *[]){"name", "setting", "description"}, 3, mem, out, out_n);
    } else if (strcasecmp(t->name, "cluster") == 0) {
        table = status_table_by_topic(t->arg != NULL ? t->arg : "");
        virtual_columns((table != NULL ? table : status_table_by_topic(""))->view, mem, out, out_n);
        for (size_t i = 0; i < *out_n; i++)
            (*out)[i].type = TYPE_TEXT; /* as released */
    } else {
        if (settings_get(s->settings, t->name, &spelling) == NULL)
            return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                           "unrecognized configuration parameter \"%s\"", t->name);
        text_columns(&spelling, 1, mem, out, out_n);
    }
    return ST_OK;
}

static enum status check_columns(struct session *s, const struct maintenance_stmt *t,
                                 struct arena *mem, struct column_desc **out, size_t *out_n,
                                 struct err *err)
{
    (void)s;
    (void)t;
    (void)err;
    text_columns(table_check_columns, TABLE_CHECK_COLUMNS, mem, out, out_n);
    return ST_OK;
}

static enum status execute_columns(struct session *s, const struct execute_stmt *t,
                                   struct arena *mem, struct column_desc **out, size_t *out_n,
                                   struct err *err)
{
    const struct prepared *target = NULL;
    enum status st = ST_OK;

    TRY(find_executed(s, t, &target, err));
    if (!stmt_is_planned(target->stmt))
        return utility_columns(s, target->stmt, mem, out, out_n, err);
    *out = target->cols;
    *out_n = target->n_cols;
out:
    return st;
}

/* That there is no such cursor is for FETCH to say. */
static enum status fetch_columns(struct session *s, const struct fetch_stmt *t, struct arena *mem,
                                 struct column_desc **out, size_t *out_n, struct err *err)
{
    const struct portal *p = t->move ? NULL : portal_find(s, t->name);

    (void)mem;
    (void)err;
    if (p != NULL && stmt_is_planned(p->prepared->stmt)) {
        *out = p->prepared->cols;
        *out_n = p->prepared->n_cols;
    }
    return ST_OK;
}

enum status utility_columns(struct session *s, const struct stmt *stmt, struct arena *mem,
                            struct column_desc **out, size_t *out_n, struct err *err)
{
    *out = NULL;
    *out_n = 0;
    if (stmt == NULL)
        return ST_OK;
    switch ((int)stmt->kind) {
#define NO_ROWS                                                 ST_OK
#define COLUMNS(function)                                       function(s, n, mem, out, out_n, err)
#define UTILITY(kind, node, tag, has, privileges, columns, run) STMT_CASE(kind, node, columns)
#include "sql/parse/stmt_kinds.def"
    default:
        s->db->hooks->columns(stmt, mem, out, out_n);
        return ST_OK;
    }
}
