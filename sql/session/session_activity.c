/* What others see of a session, what it may do to others, and errors that name who was in the way. */
#include "base/clock.h"
#include "base/memory_pool.h"
#include "sql/catalog/roles.h"
#include "sql/limits.h"
#include "sql/parse/qualifier.h"
#include "sql/session/audit_stream.h"
#include "sql/session/session_int.h"
#include "sql/session/session_past.h"
#include "sql/session/session_text_rules.h"
#include "sql/sysviews/virtual.h"

enum { IDLE_PORTAL_BYTES = 64 * 1024 }; /* an ended portal that holds more is not reused */

enum { LOOK_AGAIN_MS = 20 };

static void cancel(void *session)
{
    session_cancel(session);
}

void session_open_activity(struct session *s, const struct session_options *opts)
{
    struct activity_options o = {.id = opts->pid,
                                 .secret = opts->secret,
                                 .database = s->database,
                                 .user = s->user,
                                 .client = s->client,
                                 .cancel = cancel,
                                 .session = s,
                                 .end = opts->end,
                                 .end_arg = opts->end_arg,
                                 .wait = &s->stats.wait,
                                 .is_proxy = opts->is_proxy};

    s->activity = activity_open(s->db->activities, &o);
    session_rests(s);
}

/* An idle connection must not keep what its last large statement took from the node's pool. */
static void release_idle_memory(struct session *s)
{
    struct portal *unnamed = s->portals;

    s->simple.stmt = NULL;
    s->simple.planned = false;
    past_query_free(s->simple.past);
    s->simple.past = NULL;
    arena_trim(&s->simple.plan_mem);
    arena_trim(&s->text_mem);
    run_pool_trim(&s->pool);
    if (unnamed != NULL && unnamed->next == NULL && unnamed->ended && s->state == SESSION_IDLE &&
        s->in_portals > IDLE_PORTAL_BYTES)
        portal_close(s, unnamed);
}

void session_rests(struct session *s)
{
    struct activity_rest now = {.application = settings_application_name(s->settings),
                                .role = s->who.login,
                                .n_writes = s->txn == NULL ? 0 : txn_n_writes(s->txn)};

    switch (s->state) {
    case SESSION_IDLE:
        now.state = ACTIVITY_IDLE;
        break;
    case SESSION_IN_TXN:
        now.state = ACTIVITY_IN_TXN;
        break;
    case SESSION_FAILED:
        now.state = ACTIVITY_FAILED;
        break;
    }
    activity_rest(s->activity, &now);
    release_idle_memory(s);
    s->clock_read = false;
}

/* Stopping others */

/* As PostgreSQL has it: a superuser's sessions are for superusers. */
enum status session_check_signal(const struct session *s, const struct activity_session *other,
                                 bool terminate, struct err *err)
{
    const struct catalog *c = s->who.by;
    uint32_t role = s->env.user->role;

    if (s->env.user->superuser)
        return ST_OK;
    if (c == NULL || other->role == 0 || roles_is_superuser(c, other->role))
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       terminate ? "must be a superuser to terminate superuser process"
                                 : "must be a superuser to cancel superuser query");
    if (roles_has_rights_of(c, role, other->role) ||
        roles_has_rights_of(c, role, ROLES_SIGNAL_BACKEND_ID))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   terminate
                       ? "must be a member of the role whose process is being terminated or "
                         "member of pg_signal_backend"
                       : "must be a member of the role whose query is being canceled or member "
                         "of pg_signal_backend");
}

/* ST_NOTFOUND: there is no such session; *out_silent: or it is on this node, which does not answer; 0: it is not. */
static enum status stop(struct session *s, uint32_t id, bool whole, node_id *out_node,
                        node_id *out_silent, struct err *err)
{
    struct activity_question q = {.what = ACTIVITY_SESSIONS, .id = id};
    struct activity_view v;
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    activities_ask_of(s->db->activities, &q, &mem, &v);
    *out_silent = v.n_silent > 0 ? v.silent[0] : 0;
    if (v.n_sessions == 0) {
        st = ST_NOTFOUND;
        goto out;
    }
    TRY(session_check_signal(s, &v.sessions[0], whole, err));
    *out_node = v.sessions[0].node;
    q.what = whole ? ACTIVITY_END : ACTIVITY_CANCEL;
    activities_ask(s->db->activities, *out_node, &q, &mem, &v);
    st = v.done ? ST_OK : ST_NOTFOUND;
out:
    arena_fini(&mem);
    return st;
}

/* *out_gone false: it is still there, as far as is known. */
static enum status wait_until_gone(struct session *s, node_id node, const struct func_stop *what,
                                   bool *out_gone, struct err *err)
{
    struct activity_question q = {.what = ACTIVITY_SESSIONS, .id = (uint32_t)what->pid};
    int64_t now = mono_now(), most_ms = (INT64_MAX - now) / NS_PER_MS;
    int64_t until = now + (what->wait_ms < most_ms ? what->wait_ms : most_ms) * NS_PER_MS;
    enum status st = ST_OK;

    for (*out_gone = false; !*out_gone && now < until; now = mono_now()) {
        struct activity_view v;
        struct arena mem;

        TRY(limit_time(&s->env, err));
        arena_init(&mem, 0);
        activities_ask(s->db->activities, node, &q, &mem, &v);
        *out_gone = v.n_sessions == 0 && v.n_silent == 0;
        arena_fini(&mem);
        if (!*out_gone)
            mono_sleep_until(mono_now() + LOOK_AGAIN_MS * NS_PER_MS);
    }
out:
    return st;
}

/* The functions are recorded as the statements that do the same. */
static enum status stop_audited(struct session *s, const struct func_stop *what, node_id *out_node,
                                node_id *out_silent, struct err *err)
{
    struct job_stmt job = {JOB_STMT_CANCEL, what->session ? JOB_STMT_OF_SESSION : JOB_STMT_OF_QUERY,
                           (uint64_t)what->pid};
    int64_t seq = audit_begin_statement(s, &(struct stmt){.kind = STMT_JOB, .job = &job});
    enum status st = stop(s, (uint32_t)what->pid, what->session, out_node, out_silent, err);
    struct err missing;

    if (st == ST_NOTFOUND)
        audit_end_action(s, seq,
                         err_set(&missing, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "no such session"),
                         &missing);
    else
        audit_end_action(s, seq, st, err);
    return st;
}

enum status session_stop_other(void *arg, const struct func_stop *what, bool *out, struct err *err)
{
    struct session *s = arg;
    node_id node = 0, silent = 0;
    enum status st = what->pid > 0 ? stop_audited(s, what, &node, &silent, err) : ST_NOTFOUND;

    *out = st == ST_OK;
    if (st == ST_NOTFOUND && silent != 0)
        session_notice(s, SQLSTATE_WARNING, "WARNING", "node %u does not answer", silent);
    else if (st == ST_NOTFOUND)
        session_notice(s, SQLSTATE_WARNING, "WARNING",
                       "PID %lld is not a PostgreSQL backend process", (long long)what->pid);
    if (st != ST_OK || what->wait_ms == 0)
        return st == ST_NOTFOUND ? ST_OK : st;
    TRY(wait_until_gone(s, node, what, out, err));
    if (!*out)
        session_notice(s, SQLSTATE_WARNING, "WARNING",
                       "backend with PID %lld did not terminate within %lld milliseconds",
                       (long long)what->pid, (long long)what->wait_ms);
out:
    return st;
}

enum status session_cancel_stmt(struct session *s, const struct job_stmt *t, struct err *err)
{
    node_id node, silent = 0;
    enum status st = ST_NOTFOUND;

    TRY(session_catalog(s, err)); /* it says who this is */
    if (t->id <= INT32_MAX)
        st = stop(s, (uint32_t)t->id, t->of == JOB_STMT_OF_SESSION, &node, &silent, err);
    if (st == ST_NOTFOUND && silent != 0)
        return err_set(err, ST_REJECT, SQLSTATE_CANNOT_CONNECT_NOW, "node %u does not answer",
                       silent);
    if (st == ST_NOTFOUND)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "session %llu does not exist",
                       (unsigned long long)t->id);
out:
    return st;
}

/* Conflicts */

/* " (session 2000017 on node 2)" */
static const char *holder(struct session *s, struct txn_id by, bool ask_others, struct arena *mem)
{
    struct activity_question q = {.what = ACTIVITY_SESSIONS, .txn = by};
    struct activity_view v = {0};

    if (by.start == 0)
        return "";
    if (ask_others || by.gateway == txn_node(s->db->opts.space))
        activities_ask(s->db->activities, by.gateway, &q, mem, &v);
    return v.n_sessions == 0
               ? arena_printf(mem, " (node %u)", by.gateway)
               : arena_printf(mem, " (session %u on node %u)", v.sessions[0].id, by.gateway);
}

/* A statement by itself that gave way to another one is run again, and mostly nobody hears of it: other nodes are not asked for its sake. */
void session_name_conflict(struct session *s, struct err *err)
{
    bool seen = err != NULL && (err->st != ST_ABORT || s->state != SESSION_IDLE || s->batch.kept);
    const char *key, *who;
    struct conflict c;
    struct arena mem;

    if (err == NULL || !conflict_read(err->detail, &c))
        return;
    err->detail[0] = '\0'; /* the key's bytes are not for everybody */
    if (c.horizon != 0)
        session_name_horizon(s, bytes_of(c.key, c.len), c.horizon, err);
    if (c.horizon != 0 || s->catalog == NULL)
        return;
    arena_init(&mem, 0);
    key = virtual_key_text(
        &(struct virtual_source){.catalog = s->catalog, .space = s->db->opts.space, .env = &s->env},
        bytes_of(c.key, c.len), &mem);
    who = holder(s, c.by, seen, &mem);
    if (table_lock_of_key(bytes_of(c.key, c.len), &(struct table_lock){0}))
        (void)err_detail(err, "Table %s is locked by another transaction%s.", key, who);
    else if (err->st == ST_ABORT)
        (void)err_detail(err, "Key %s was requested by an older transaction%s.", key, who);
    else if (c.waited_ns < NS_PER_MS)
        (void)err_detail(err, "Key %s is locked by another transaction%s.", key, who);
    else
        (void)err_detail(err, "Key %s is locked by another transaction%s; waited for %lld ms.", key,
                         who, (long long)(c.waited_ns / NS_PER_MS));
    arena_fini(&mem);
}

void session_shrink(struct session *s)
{
    tenancy_leave_thread(&s->tenancy);
    arena_fini(&s->simple.plan_mem);
    arena_fini(&s->text_mem);
    run_pool_shrink(&s->pool);
    if (s->state == SESSION_IDLE && s->txn == NULL) {
        free(s->used);
        s->used = NULL;
        s->n_used = s->cap_used = 0;
    }
}

void session_resume(struct session *s)
{
    session_use_text_rules(s);
    s->serves_client = true;
    qualifier_use_database(s->database_today);
    if (s->is_operators_dump)
        memory_pool_allow_overdraft();
}
