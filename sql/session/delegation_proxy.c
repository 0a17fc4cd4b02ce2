/* The copy of a session that serves as its proxy: what travels to it, and what comes back. */
#include "base/check.h"
#include "base/clock.h"
#include "base/fault.h"
#include "base/mutant.h"
#include "base/text.h"
#include "sql/bind/portable.h"
#include "sql/session/audit_stream.h"
#include "sql/session/currvals.h"
#include "sql/session/delegation_int.h"
#include "sql/session/guest_session.h"
#include "sql/types/type_name.h"

enum identity_flag { IS_TRUSTED = 1, IS_SUPERUSER = 2, HAS_TENANTS = 4, MAY_HIDE_WRITES = 8 };

/* Identity */

static const char *audit_role_of(const struct sql_database *db)
{
    return db->opts.audit != NULL ? db->opts.audit : "";
}

/* D13: the gateway has nothing to announce before a query that writes. */
static bool may_hide_writes(const struct session *s)
{
    const struct hidden_writes *h = &s->state_report.hidden_writes;

    return h->is_behind || h->may_have_more || h->catalog == s->who.by->from;
}

void delegation_put_identity(const struct session *s, struct buf *out)
{
    buf_put_bytes(out, bytes_str(audit_role_of(s->db)));
    buf_put_u8(out, log_audit_file(s->db->opts.log) != NULL);
    buf_put_u64(out, (uint64_t)s->delegation->catalog);
    buf_put_u32(out, s->database);
    buf_put_u32(out, s->who.login);
    buf_put_u8(out, (uint8_t)(s->who.trusted * IS_TRUSTED | s->who.shown.superuser * IS_SUPERUSER |
                              (s->tenancy.quotas != NULL) * HAS_TENANTS |
                              may_hide_writes(s) * MAY_HIDE_WRITES));
    buf_put_u32(out, (uint32_t)s->env.pid);
    buf_put_bytes(out, bytes_str(s->user));
    buf_put_bytes(out, bytes_str(s->database_name));
    buf_put_bytes(out, bytes_str(s->client));
    buf_put_bytes(out, bytes_str(s->server));
    settings_export(s->settings, out);
}

static struct session *open_proxy(struct sql_database *db, struct rd *in, struct arena *mem)
{
    const tstamp catalog = (tstamp)rd_u64(in);
    const uint32_t database = rd_u32(in), role = rd_u32(in), flags = rd_u8(in);
    const struct sql_login login = {.role = role, .superuser = (flags & IS_SUPERUSER) != 0};
    struct session_options o = {.login = &login, .is_proxy = true, .pid = rd_u32(in)};
    struct session *s;

    o.user = rd_text(in, mem);
    o.database = rd_text(in, mem);
    o.client_name = rd_text(in, mem);
    o.server_name = rd_text(in, mem);
    if (in->bad || role == 0 || session_open_inside(db, &o, database, &s, NULL) != ST_OK)
        return NULL;
    delegation_init(s);
    s->delegation->phase = PHASE_SERVING;
    s->delegation->catalog = catalog;
    s->delegation->may_hide_writes = (flags & MAY_HIDE_WRITES) != 0;
    s->who.trusted = (flags & IS_TRUSTED) != 0;
    s->state_report.hidden_writes.may_have_more = true; /* so it announces nothing itself */
    if ((flags & HAS_TENANTS) != 0) /* only the storage quotas: see is_tied_to_gateway() */
        tenancy_open_job(&s->tenancy, db->quotas, database);
    if (!MUTATED(proxy_lacks_settings) &&
        !settings_import(s->settings, rd_raw(in, rd_left(in)), mem)) {
        session_close(s);
        return NULL;
    }
    session_know_roles(s);
    settings_export(s->settings, &s->delegation->settings);
    session_resume(s);
    return s;
}

struct session *delegation_open_proxy(struct sql_database *db, struct bytes identity)
{
    struct rd in = rd_of(identity);
    struct session *s = NULL;
    struct arena mem;

    arena_init(&mem, 0);
    /* A node that audits otherwise would miss what the gateway logs. */
    if (bytes_eq(rd_bytes(&in), bytes_str(audit_role_of(db))) &&
        (rd_u8(&in) != 0) == (log_audit_file(db->opts.log) != NULL))
        s = open_proxy(db, &in, &mem);
    arena_fini(&mem);
    return s;
}

/* State */

void delegation_put_state(struct session *s, struct buf *out)
{
    const struct currval_list *values = &session_currvals(s)->now;

    buf_put_u64(out, (uint64_t)s->last_commit);
    buf_put_u64(out, s->routines.n_unnamed);
    buf_put_u32(out, values->latest);
    for (size_t i = 0; i < values->n; i++) {
        buf_put_u32(out, values->items[i].sequence);
        buf_put_u64(out, (uint64_t)values->items[i].value);
    }
}

void delegation_take_state(struct session *s, struct bytes state)
{
    struct currvals *currvals = session_currvals(s);
    struct rd in = rd_of(state);

    s->last_commit = (tstamp)rd_u64(&in);
    s->routines.n_unnamed = rd_u64(&in);
    currvals_forget(currvals);
    currvals->now.latest = rd_u32(&in);
    while (!in.bad && rd_left(&in) > 0) {
        const uint32_t sequence = rd_u32(&in);

        currvals_note(currvals, sequence, (int64_t)rd_u64(&in));
    }
    currvals_begin_txn(currvals); /* a retry must not go back behind these values */
}

/* Prepared statements */

/* Appends the text, and the types that the client relies on. */
static void put_signature(const struct prepared *p, struct buf *out)
{
    buf_put_bytes(out, bytes_str(p->text));
    buf_put_u32(out, (uint32_t)p->n_params);
    for (size_t i = 0; i < p->n_params; i++)
        buf_put_u32(out, type_oid(p->declared[i]));
    for (size_t i = 0; i < p->n_params; i++)
        buf_put_u32(out, p->types[i]);
    for (size_t i = 0; i < (p->shown_types != NULL ? p->n_shown : p->n_cols); i++)
        buf_put_u32(out, p->shown_types != NULL ? p->shown_types[i] : p->cols[i].type);
}

bool delegation_put_statement(struct session *s, const char *name, struct buf *out)
{
    const struct prepared *p = prepared_find(s, name);
    struct buf signature = {0};

    /* The proxy would read pinned literals anew. */
    if (p == NULL || p->written != NULL || p->literal_pin != NULL || p->is_unportable ||
        (stmt_is_planned(p->stmt) && !p->planned))
        return false;
    put_signature(p, &signature);
    buf_put_bytes(out, bytes_str(name));
    buf_put_bytes(out, buf_bytes(&signature));
    buf_fini(&signature);
    return true;
}

static bool has_signature(const struct prepared *p, struct bytes wanted)
{
    struct buf own = {0};
    bool is_same;

    if (p == NULL)
        return false;
    put_signature(p, &own);
    is_same = bytes_eq(buf_bytes(&own), wanted);
    buf_fini(&own);
    return is_same;
}

static bool take_statement(struct session *s, const char *name, struct bytes signature,
                           struct arena *mem)
{
    struct rd in = rd_of(signature);
    const char *text;
    enum sql_type *types;
    size_t n;
    struct err err;

    if (has_signature(prepared_find(s, name), signature))
        return true;
    text = rd_text(&in, mem);
    n = rd_u32(&in);
    if (n > rd_left(&in))
        return false;
    types = arena_alloc(mem, (n + 1) * sizeof *types);
    for (size_t i = 0; i < n; i++)
        if (type_of_param(rd_u32(&in), &types[i], &err) != ST_OK)
            return false;
    (void)session_drop_prepared(s, name, NULL); /* mostly there is none */
    return session_prepare(s, name, text, types, n, &err) == ST_OK &&
           (has_signature(prepared_find(s, name), signature) || MUTATED(proxy_changes_types));
}

/* Batches */

void delegation_clear_cancel(struct session *s)
{
    __atomic_store_n(&s->cancel, false, __ATOMIC_RELAXED);
}

bool delegation_waits_for_lock(const struct session *s)
{
    return wait_state_get(&s->stats.wait) == WAIT_LOCK;
}

bool delegation_serve(struct session *s, const struct delegation_grant *grant, struct bytes state,
                      struct bytes statements)
{
    struct delegation *d = s->delegation;
    struct rd in = rd_of(statements);
    struct arena mem;

    ASSERT(d->phase == PHASE_SERVING && s->txn == NULL);
    delegation_clear_cancel(s);
    d->grant = *grant;
    d->n_commits = d->n_answered = 0;
    d->first_home = 0;
    d->n_unportable = n_unportable;
    d->tally = (struct call_tally){0};
    thread_call_watch = &d->watch;
    delegation_take_state(s, state);
    arena_init(&mem, 0);
    while (!in.bad && rd_left(&in) > 0) {
        const char *name = rd_text(&in, &mem);

        in.bad |= !take_statement(s, name, rd_bytes(&in), &mem);
    }
    arena_fini(&mem);
    session_drop_batch(s); /* a retry must not forget these statements */
    d->is_unsuited = in.bad;
    return !in.bad;
}

/* The SET clause of a function can leave a new custom setting behind. */
static bool has_changed_settings(struct session *s)
{
    struct delegation *d = s->delegation;
    struct buf now = {0};
    bool is_changed;

    if (d->settings_version == settings_version(s->settings))
        return false;
    d->settings_version = settings_version(s->settings);
    settings_export(s->settings, &now);
    is_changed = !bytes_eq(buf_bytes(&now), buf_bytes(&d->settings));
    buf_fini(&now);
    return is_changed;
}

/* For tests: lets a schema change fall between a statement's end and its commit. */
static void await_schema_change(struct session *s)
{
    const struct txn_patience how = session_patience(s);
    struct txn_schema_lease lease;

    while (!delegation_is_cancelled(s) &&
           txn_schema_lease(s->db->opts.space, &how, NULL, &lease, NULL) == ST_OK &&
           lease.from == s->lease.from)
        mono_sleep_until(mono_now() + NS_PER_MS);
}

bool delegation_may_answer(struct session *s, struct delegated_commit *out)
{
    struct delegation *d = s->delegation;

    ASSERT(s->state == SESSION_IDLE);
    if (d->phase != PHASE_SERVING || s->who.by == NULL || !delegation_accepts_catalog(s, s->who.by))
        return false;
    if (session_leaves(s) && FAULT(s->db->opts.faults, "proxy.await_schema_change"))
        await_schema_change(s);
    d->is_unsuited = n_unportable != d->n_unportable || has_changed_settings(s);
    *out = d->commit;
    d->n_answered++;
    return !d->is_unsuited;
}

void delegation_give_up(struct session *s)
{
    session_stats_retry(s);
}

struct delegation_report delegation_end_batch(struct session *s)
{
    const struct delegation *d = s->delegation;

    thread_call_watch = NULL;
    return (struct delegation_report){.n_calls = d->tally.n_calls,
                                      .tablet =
                                          d->first_home != 0 ? d->first_home : d->tally.tablet,
                                      .is_unsuited = d->is_unsuited,
                                      .has_strayed = d->has_strayed};
}
