#include "sql/session/session_trigger.h"

#include <stdio.h>

#include "sql/bind/routine.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/rights.h"
#include "sql/exec/exec_residency.h"
#include "sql/limits.h"
#include "sql/plpgsql/plpgsql.h"
#include "sql/session/routine_frame.h"

enum { TAG_MAX = 64 };

enum trigger_mode session_trigger_mode(const struct session *s)
{
    /* A function that a restore calls may write any table, and so must not escape its triggers. */
    if (s->routines.no_triggers && s->routines.frame == NULL)
        return TRIGGERS_OFF;
    return settings_is_replica(s->settings) ? TRIGGERS_REPLICA : TRIGGERS_ORIGIN;
}

/* DROP FUNCTION cannot see the triggers of other sessions' temporary tables. */
static enum status lacks_function(struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION,
                  "the function of a trigger on a temporary table has been dropped");
    return err_hint(err, "Drop the trigger.");
}

/* G4: a deferred trigger never gains the privileges of the role that commits. Nor do the triggers
 * that a job's cascade reaches gain those of the job's role. */
static uint32_t role_for(const struct session *s, const struct trigger_call *call)
{
    uint32_t role = call->role != 0 ? call->role : s->env.user->role;
    const struct table *t = call->relation->table;

    if (role != s->who.job_owner || s->routines.frame != NULL || t == NULL ||
        call->event == TRIGGER_INSERT)
        return role;
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].foreign != NULL)
            return roles_owner_of(call->catalog, t, NULL).role;
    }
    return role;
}

/* Another role can have put its function on a superuser's table, whose rows a job or a foreign key
 * action changes. */
static uint32_t role_of_call(const struct session *s, const struct trigger_call *call,
                             const struct object *function)
{
    uint32_t role = role_for(s, call);

    return (s->who.job_owner != 0 || s->env.user->is_job || role != s->env.user->role) &&
                   function->owner != 0 && roles_is_superuser(call->catalog, role) &&
                   !roles_is_superuser(call->catalog, function->owner)
               ? function->owner
               : role;
}

static enum status fire(struct session *s, const struct trigger_call *call, struct err *err)
{
    const struct object *function =
        catalog_object_by_id(call->catalog, call->trigger->trigger->function);
    const struct catalog *before = s->catalog;
    struct routine_frame frame, as_role = {0};
    struct arena *mem;
    enum status st;

    if (function == NULL)
        return lacks_function(err);
    mem = err == NULL ? run_pool_take(&s->pool) : NULL;
    if (mem != NULL)
        err = arena_alloc(mem, sizeof *err);
    uses_add_all(&s->uses);
    if ((call->role != 0 || s->who.job_owner != 0 || s->env.user->is_job) &&
        role_of_call(s, call, function) != s->env.user->role)
        routine_assume_role(s, &as_role, role_of_call(s, call, function));
    s->env.trigger_depth++;
    st = routine_enter(s, &frame, function, call->caller, err);
    if (as_role.changed_role)
        routine_separate_cursors(s);
    if (st == ST_OK) {
        struct routine_author author;

        routine_begin_author(s, function, false, &author);
        st = pl_call_trigger(routine_cache(s), function, call, err);
        routine_end_author(s, &author);
    }
    routine_leave(s, st);
    s->env.trigger_depth--;
    if (st == ST_OK && s->catalog != before && call->caller != NULL)
        st = session_follow_trigger(s, call->caller, err);
    if (as_role.changed_role)
        routine_resume_role(s, &as_role);
    if (mem != NULL)
        run_pool_give(&s->pool, mem);
    return st;
}

static bool has_trigger(const struct catalog *c, const struct object *trigger)
{
    const struct object *o = catalog_object_by_id(c, trigger->id);

    return o != NULL && o->version == trigger->version;
}

/* A statement that has waited for a partition may fire a trigger, and so call a function, that is
 * newer than its plan. */
static __attribute__((noinline)) enum status
fire_newer(struct session *s, const struct trigger_call *call, struct err *err)
{
    struct catalog *now = catalog_ref(s->catalog);
    struct trigger_call renewed = *call;
    enum status st;

    renewed.catalog = now;
    st = fire(s, &renewed, err);
    catalog_unref(now);
    return st;
}

enum status session_fire_trigger(void *session, const struct trigger_call *call, struct err *err)
{
    struct session *s = session;

    if (call->catalog != s->catalog && !has_trigger(call->catalog, call->trigger) &&
        has_trigger(s->catalog, call->trigger))
        return fire_newer(s, call, err);
    return fire(s, call, err);
}

enum status session_fire_deferred(struct session *s, bool all, struct err *err)
{
    enum status st;

    if (s->deferred.triggers == NULL)
        return ST_OK;
    session_limit_waits(s);
    st = deferred_triggers_fire(&s->deferred, &s->catalog, all, err);
    if (st == ST_OK) /* the lease may have run out meanwhile */
        st = session_renew(s, err);
    return session_answer_error(s, session_check_timeout(s, st, err), err);
}

/* TRUNCATE */

struct truncation {
    struct catalog *catalog; /* a reference */
    struct {
        ARRAY_OF(const struct object *)
    } tables;
    bool has_triggers;
};

static bool is_listed(const struct truncation *t, uint32_t id)
{
    for (size_t i = 0; i < t->tables.n; i++) {
        if (t->tables.items[i]->id == id)
            return true;
    }
    return false;
}

static void add_table(void *arg, const struct object *o)
{
    struct truncation *t = arg;

    if (o == NULL || o->table == NULL || is_listed(t, o->id))
        return;
    *ARRAY_PUSH(&t->tables) = o;
    t->has_triggers |= ((trigger_events_of(t->catalog, o->id, TRIGGER_BEFORE) |
                         trigger_events_of(t->catalog, o->id, TRIGGER_AFTER)) &
                        TRIGGER_TRUNCATE) != 0;
}

/* Names that are wrong are left to the schema change to report. */
static struct truncation truncation_of(struct session *s, const struct truncate_stmt *stmt)
{
    struct truncation t = {.catalog = catalog_ref(s->catalog)};

    for (size_t i = 0; i < stmt->tables.n; i++)
        add_table(&t, names_find(t.catalog, s->env.path, &stmt->tables.items[i]));
    for (size_t i = 0; i < t.tables.n; i++) {
        const struct table *parent = t.tables.items[i]->table;

        partition_each(t.catalog, parent, add_table, &t);
        for (size_t k = 0; stmt->cascade && k < parent->n_references; k++)
            add_table(&t, catalog_object_by_id(t.catalog, parent->references[k].child));
    }
    return t;
}

static void truncation_fini(struct truncation *t)
{
    ARRAY_FINI(&t->tables);
    catalog_unref(t->catalog);
}

static enum status fire_truncate(struct session *s, const struct truncation *t,
                                 enum trigger_timing timing, struct err *err)
{
    struct arena *mem = run_pool_take(&s->pool);
    struct row_buffer result;
    struct trigger_call call = {.catalog = t->catalog,
                                .event = TRIGGER_TRUNCATE,
                                .old = datum_null(TYPE_RECORD),
                                .fresh = datum_null(TYPE_RECORD),
                                .result = &result};
    enum status st = ST_OK;

    for (size_t i = 0; i < t->tables.n; i++) {
        struct trigger_list all = triggers_of(t->catalog, t->tables.items[i]->id);

        call.relation = t->tables.items[i];
        for (size_t k = 0; k < all.n; k++) {
            const struct trigger *trigger = all.items[k]->trigger;

            if (trigger->timing != timing || (trigger->events & TRIGGER_TRUNCATE) == 0 ||
                !trigger_is_enabled(trigger, session_trigger_mode(s)))
                continue;
            call.trigger = all.items[k];
            buffer_init_apart(&result, NULL, mem, 1);
            TRY(trigger_invoke(&s->pool, &call, err));
        }
    }
out:
    run_pool_give(&s->pool, mem);
    return session_answer_error(s, session_check_timeout(s, st, err), err);
}

static enum status truncate_with_triggers(struct session *s, const void *arg, struct err *err)
{
    const struct stmt *stmt = arg;
    struct truncation t = {0};
    char tag[TAG_MAX];
    enum status st = ST_OK;

    s->uses.all = true;
    if (s->state == SESSION_IDLE)
        TRY(session_join_batch(s, err));
    TRY(session_catalog(s, err));
    t = truncation_of(s, stmt->truncate);
    for (size_t i = 0; !s->env.user->superuser && i < t.tables.n; i++) {
        if (!is_listed(&t, t.tables.items[i]->table->partition_of))
            TRY(rights_check(t.catalog, s->env.user->role, t.tables.items[i], RIGHT_TRUNCATE, err));
    }
    TRY(fire_truncate(s, &t, TRIGGER_BEFORE, err));
    TRY(session_ddl(s, stmt, tag, sizeof tag, err));
    TRY(fire_truncate(s, &t, TRIGGER_AFTER, err));
out:
    truncation_fini(&t);
    return st;
}

/* pg_restore -j truncates each new table in the transaction of its COPY, which then cannot wait for
 * a residency. So the TRUNCATE waits, before it takes any lock. */
static enum status await_residency_of_load(struct session *s, const struct truncation *t,
                                           struct err *err)
{
    if (t->tables.n != 1 || s->state != SESSION_IN_TXN || routine_bodies_are_checked(&s->env) ||
        !dump_is_reading(&s->env))
        return ST_OK;
    return residency_await_tablets(s->db->opts.space, t->catalog, &s->env,
                                   t->tables.items[0]->table, err);
}

enum status session_truncate(struct session *s, const struct stmt *stmt, char *tag, size_t size,
                             struct err *err)
{
    struct truncation t;
    enum status st = session_catalog(s, err);

    if (st != ST_OK)
        return st;
    t = truncation_of(s, stmt->truncate);
    st = await_residency_of_load(s, &t, err);
    truncation_fini(&t);
    if (st != ST_OK)
        return st;
    if (!t.has_triggers)
        return session_ddl(s, stmt, tag, size, err);
    (void)snprintf(tag, size, "%s", stmt_tag(stmt));
    s->last = false;
    return session_atomic_ddl(s, truncate_with_triggers, stmt, err);
}
