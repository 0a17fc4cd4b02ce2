/* Entering and leaving a routine: its role, its settings, and the state of its caller. */
#include "sql/session/routine_frame.h"

#include <stdlib.h>
#include <strings.h>

#include "base/check.h"
#include "sql/bind/index_env.h"
#include "sql/bind/routine.h"
#include "sql/catalog/rights.h"
#include "sql/changes/watch/subscriber.h"
#include "sql/limits.h"
#include "sql/plpgsql/plpgsql.h"
#include "sql/session/called_routines.h"
#include "sql/session/restriction.h"
#include "sql/session/session_audit.h"
#include "sql/session/session_mode.h"
#include "sql/session/session_trigger.h"
#include "sql/types/zone_image.h"

/* Roles */

/* The caller's statement may hold its role's name as a value, so that string is kept. */
void routine_assume_role(struct session *s, struct routine_frame *frame, uint32_t role)
{
    bool for_table_owner = s->env.user != &s->who.shown;

    frame->changed_role = true;
    frame->definer = s->who.definer;
    frame->user = s->env.user;
    frame->shown = s->who.shown;
    s->who.shown.current = NULL;
    if (for_table_owner) {
        s->who.shown.on_behalf = &frame->shown;
        s->who.shown.is_job = frame->user->is_job;
    }
    s->who.definer = role;
    s->env.user = &s->who.shown;
    session_know_roles(s);
}

void routine_resume_role(struct session *s, const struct routine_frame *frame)
{
    free((char *)(uintptr_t)s->who.shown.current); /* session_know_roles() allocated it */
    s->who.shown.current = frame->shown.current;
    s->who.shown.on_behalf = frame->shown.on_behalf;
    s->who.shown.is_job = frame->shown.is_job;
    s->who.definer = frame->definer;
    s->env.user = frame->user;
    session_know_roles(s);
}

void routine_separate_cursors(struct session *s)
{
    s->routines.frame->n_hidden_portals = s->n_made_portals;
    s->routines.frame->has_own_portals = true;
}

/* A read of the past must not revive code that runs with another role's privileges. */
static enum status check_unchanged(const struct session *s, const struct object *then,
                                   struct err *err)
{
    const struct object *now = catalog_object_by_id(s->who.by, then->id);

    if (now != NULL && now->version == then->version && now->owner == then->owner)
        return ST_OK;
    (void)rights_deny(then, err);
    return err_detail(err,
                      "This SECURITY DEFINER function has changed since the time of the read.");
}

static enum status override(struct session *s, struct routine_frame *frame, const char *name,
                            const char *value, struct err *err)
{
    enum status st;

    frame->overrides =
        xrealloc(frame->overrides, (frame->n_overrides + 1) * sizeof *frame->overrides);
    TRY(restriction_save_setting(s, name, value, err));
    TRY(settings_override(s->settings, name, value, &frame->overrides[frame->n_overrides], err));
    frame->n_overrides++;
out:
    return st;
}

/* The interpreter knows only the session's settings, so those become the index's for the call. */
static enum status adopt_index_settings(struct session *s, struct routine_frame *frame,
                                        const struct zone *zone, struct err *err)
{
    const struct text_style *own = settings_text_style(s->settings);
    const struct {
        bool differs;
        const char *name, *value;
    } all[] = {
        {!zone_same(settings_zone(s->settings), zone), "TimeZone",
         zone != NULL && zone->name[0] != '\0' ? zone->name : "UTC"},
        {own->date_form != DATE_FORM_ISO || own->date_order != DATE_ORDER_MDY, "DateStyle",
         "ISO, MDY"},
        {own->interval != INTERVAL_POSTGRES, "IntervalStyle", "postgres"},
        {own->float_cut != 0, "extra_float_digits", "1"},
        {own->bytea_escape, "bytea_output", "hex"},
        {own->no_array_nulls, "array_nulls", "on"},
    };
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < sizeof all / sizeof all[0]; i++) {
        if (all[i].differs)
            st = override(s, frame, all[i].name, all[i].value, err);
    }
    return st;
}

static enum status apply_options(struct session *s, struct routine_frame *frame,
                                 const struct object *routine, const struct func_env *callers,
                                 struct err *err)
{
    const struct function_def *f = routine->function;
    enum status st = ST_OK;

    if (f->options.definer == 't' && s->as_of != 0 && !s->env.user->superuser)
        TRY(check_unchanged(s, routine, err));
    if (f->options.definer == 't') {
        routine_assume_role(s, frame, routine->owner != 0 ? routine->owner : CATALOG_SUPERUSER);
        s->who.shown.is_job = false;           /* its owner lends its privileges on purpose */
    } else if (s->env.user != &s->who.shown) { /* a referential action runs as its table's owner */
        routine_assume_role(s, frame, s->env.user->role);
    }
    const bool could_write = !s->no_writes;

    if (callers != NULL && callers->style == &index_style)
        TRY(adopt_index_settings(s, frame, callers->zone, err));
    for (size_t i = 0; i < f->n_settings; i++) {
        /* As in PostgreSQL, the role that the body runs as must be allowed to make the setting. */
        if (!s->env.user->superuser && settings_is_restricted(f->settings[i].name))
            return settings_deny(f->settings[i].name, err);
        /* An owner must not make another role's statement count as the load of a dump. */
        if (s->env.user->on_behalf != NULL &&
            strcasecmp(f->settings[i].name, "check_function_bodies") == 0)
            continue;
        TRY(override(s, frame, f->settings[i].name, f->settings[i].value, err));
        TRY(session_follow_mode(s, f->settings[i].name, err));
        frame->forbids_writes = could_write && s->no_writes;
    }
out:
    return st;
}

/* Frames */

enum status routine_enter(struct session *s, struct routine_frame *frame,
                          const struct object *routine, const struct run *caller, struct err *err)
{
    bool read_only = routine != NULL && routine->function->options.volatility != 'v';

    *frame = (struct routine_frame){.outer = s->routines.frame,
                                    .caller = caller != NULL ? caller : session_routine_caller(s),
                                    .read_only = read_only,
                                    .view = read_only && caller != NULL ? run_view(caller) : 0,
                                    .running = s->pool.running,
                                    .feed = s->feed,
                                    .batch = s->batch,
                                    .snapshot = txn_snapshot_ts(s->txn),
                                    .stmt_us = s->env.stmt_us,
                                    .watch_mark = subscriber_mark(s->subscriber)};
    routine_mark_attempt(s);
    /* The routine may change the default, but not for the statement that has called it. */
    if (frame->outer == NULL && s->state == SESSION_IDLE && session_defaults_to_read_only(s))
        s->no_writes = true;
    s->routines.frame = frame;
    if (s->env.user->role != s->who.shown.role) /* a table's owner acts */
        routine_separate_cursors(s);
    else if (frame->outer != NULL)
        frame->n_hidden_portals = frame->outer->n_hidden_portals;
    s->pool.running = NULL;
    s->feed = NULL;
    /* Its statements share the transaction, as those of one query string do. */
    s->batch.several = s->batch.begun = true;
    s->batch.apart = false;
    s->touched |= s->state == SESSION_IN_TXN;
    txn_view_use(s->txn, frame->view);
    if (routine == NULL)
        return ST_OK;
    session_note_called(s, routine);
    return apply_options(s, frame, routine, caller != NULL ? run_options_of(caller)->env : NULL,
                         err);
}

void routine_leave(struct session *s, enum status st)
{
    struct routine_frame *frame = s->routines.frame;
    bool kept = s->batch.kept;

    if (frame->has_own_portals && s->n_made_portals > frame->n_hidden_portals)
        session_end_portals(s, frame->n_hidden_portals);
    while (frame->n_overrides > 0)
        settings_end_override(s->settings, &frame->overrides[--frame->n_overrides], st == ST_OK);
    free(frame->overrides);
    if (frame->forbids_writes)
        s->no_writes = false;
    if (frame->changed_role)
        routine_resume_role(s, frame);
    /* The error may be the routine's refusal to lend its privileges to this caller. */
    if (frame->changed_role && st != ST_OK)
        subscriber_unwatch_since(s->subscriber, frame->watch_mark);
    s->batch = frame->batch;
    s->batch.kept = kept;
    s->feed = frame->feed;
    s->pool.running = frame->running;
    s->env.stmt_us = frame->stmt_us;
    s->routines.frame = frame->outer;
    if (frame->running == NULL)
        return;
    txn_view_use(s->txn, run_view(frame->running));
    txn_snapshot_use(s->txn, frame->snapshot);
    if (!s->routines.is_guest)
        session_limit_waits(s);
}

const struct run *session_routine_caller(const struct session *s)
{
    return s->routines.frame != NULL ? s->routines.frame->caller : NULL;
}

void routine_begin_author(struct session *s, const struct object *routine, bool is_stored,
                          struct routine_author *out)
{
    out->caller = s->env.user;
    out->outer = s->who.shown.stored_author;
    out->outer_author = s->who.shown.author;
    s->who.shown.author = routine->owner != 0 ? routine->owner : CATALOG_SUPERUSER;
    if (is_stored || out->outer != 0)
        s->who.shown.stored_author = s->who.shown.author;
    if (out->caller == &s->who.shown || out->outer == 0)
        return;
    out->job_user = *out->caller;
    out->job_user.stored_author = s->who.shown.stored_author;
    s->env.user = &out->job_user;
}

void routine_end_author(struct session *s, const struct routine_author *author)
{
    s->env.user = author->caller;
    s->who.shown.stored_author = author->outer;
    s->who.shown.author = author->outer_author;
}

static enum status call_body(struct session *s, struct pl_call *body, struct err *err)
{
    struct routine_author author;
    enum status st;

    routine_begin_author(s, body->routine->object, body->routine->stored, &author);
    st = pl_call(routine_cache(s), body, err);
    routine_end_author(s, &author);
    return st;
}

/* run_pool.interpret */
static enum status interpret(void *session, const struct interpreted_call *call, struct err *err)
{
    struct session *s = session;
    const struct run_options *caller = run_options_of(call->caller);
    struct pl_call body = {caller->catalog, call->routine, call->args, call->results, NULL};
    struct arena *mem = err == NULL ? run_pool_take(&s->pool) : NULL;
    struct routine_frame frame;
    enum status st;

    if (mem != NULL)
        err = arena_alloc(mem, sizeof *err);
    if (s->txn == NULL || caller->txn != s->txn) {
        st = err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "function %s cannot be called outside the session's transaction",
                     call->routine->func.name);
    } else {
        st = routine_enter(s, &frame, call->routine->object, call->caller, err);
        if (st == ST_OK)
            st = call_body(s, &body, err);
        routine_leave(s, st);
    }
    if (mem != NULL)
        run_pool_give(&s->pool, mem);
    return st;
}

/* The host */

static const struct catalog *current_catalog(void *session)
{
    return ((const struct session *)session)->catalog;
}

static uint64_t path_version(void *session)
{
    return settings_plan_version(((const struct session *)session)->settings);
}

static enum status begin_subtxn(void *session, struct err *err)
{
    return session_begin_subtxn(session, err);
}

static void release_subtxn(void *session)
{
    session_release_subtxn(session);
}

/* L2: no handler sees an error that ends the transaction or the client's statement. */
static enum status rollback_subtxn(void *session, enum status st, struct err *err)
{
    struct session *s = session;

    st = session_check_timeout(s, st, err);
    if (st != ST_REJECT &&
        (st != ST_RETRY || strcmp(err->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) != 0)) {
        session_release_subtxn(s);
        return st;
    }
    /* No handler runs once the time is up, so the client must not get an error that one expects. */
    if (limit_time(&s->env, strcmp(err->sqlstate, SQLSTATE_QUERY_CANCELED) == 0 ? NULL : err) !=
        ST_OK) {
        session_release_subtxn(s);
        return ST_REJECT;
    }
    err->st = st;
    session_name_types(s, err);
    session_log_denied(s, err);
    st = session_rollback_subtxn(s, err);
    routine_end_statement(s);
    return st;
}

struct pl_cache *routine_cache(struct session *s)
{
    if (s->routines.cache == NULL)
        s->routines.cache =
            pl_cache_new(&(struct pl_host){.arg = s,
                                           .env = &s->env,
                                           .pool = &s->pool,
                                           .cached_bytes = &s->routines.cached_bytes,
                                           .catalog = current_catalog,
                                           .settings_version = path_version,
                                           .execute = routine_execute,
                                           .expression = routine_expression,
                                           .evaluate = routine_evaluate,
                                           .release = prepared_unref,
                                           .open = routine_open,
                                           .next = routine_next,
                                           .close = routine_close,
                                           .fetch = routine_fetch,
                                           .close_named = routine_close_named,
                                           .begin_subtxn = begin_subtxn,
                                           .release_subtxn = release_subtxn,
                                           .rollback_subtxn = rollback_subtxn,
                                           .end_transaction = routine_end_transaction,
                                           .notice = routine_notice});
    return s->routines.cache;
}

void session_open_routines(struct session *s)
{
    s->pool.interpret = interpret;
    s->pool.audit = s->db->opts.audit != NULL ? session_audit_routine : NULL;
    s->pool.fire = session_fire_trigger;
    s->pool.snapshot = session_snapshot_step;
    s->pool.use_partition = session_use_partition;
    s->pool.session = s;
    s->env.offsets = &s->routines.offsets;
}

void session_close_routines(struct session *s)
{
    pl_cache_free(s->routines.cache);
    ARRAY_FINI(&s->routines.notices);
    ARRAY_FINI(&s->routines.audited);
}
