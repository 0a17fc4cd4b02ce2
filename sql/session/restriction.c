#include "sql/session/restriction.h"

#include "sql/exec/exec_trigger.h"

static enum status refuse(const char *verb, const char *what, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "cannot %s %s within security-restricted operation", verb, what);
}

void restriction_begin(struct session *s, struct restriction *r, uint32_t owner)
{
    uint64_t seed = rng_next(s->rng);

    *r = (struct restriction){.outer = s->routines.restriction,
                              .rng = *s->rng,
                              .no_writes = s->no_writes,
                              .n_made_portals = s->n_made_portals,
                              .n_custom_settings = settings_count_custom(s->settings),
                              .n_deferred_triggers = deferred_triggers_mark(&s->deferred).n_events};
    rng_seed(s->rng, seed);
    currvals_mark(session_currvals(s), &r->currvals);
    s->routines.restriction = r;
    routine_assume_role(s, &r->as_owner, owner);
}

enum status restriction_end(struct session *s, enum status st, struct err *err)
{
    struct restriction *r = s->routines.restriction;

    session_end_portals(s, r->n_made_portals);
    while (r->settings.n > 0)
        settings_end_override(s->settings, &r->settings.items[--r->settings.n], false);
    ARRAY_FINI(&r->settings);
    settings_keep_custom(s->settings, r->n_custom_settings);
    session_unlock_restricted(s);
    ARRAY_FINI(&r->locks);
    currvals_go_back(session_currvals(s), &r->currvals);
    currvals_release(session_currvals(s), &r->currvals);
    *s->rng = r->rng;
    s->no_writes = r->no_writes;
    routine_resume_role(s, &r->as_owner);
    s->routines.restriction = r->outer;
    /* It would fire at the commit, where nothing restricts it. */
    if (st == ST_OK && deferred_triggers_mark(&s->deferred).n_events > r->n_deferred_triggers)
        return refuse("fire", "deferred trigger", err);
    return st;
}

enum status restriction_save_setting(struct session *s, const char *name, const char *value,
                                     struct err *err)
{
    struct restriction *r = s->routines.restriction;
    struct setting_override before;
    enum status st = ST_OK;

    if (r == NULL)
        return ST_OK;
    TRY(settings_override(s->settings, name, value, &before, err));
    for (size_t i = 0; i < r->settings.n; i++) {
        if (r->settings.items[i].i == before.i) {
            settings_end_override(s->settings, &before, false);
            return ST_OK;
        }
    }
    *ARRAY_PUSH(&r->settings) = before;
out:
    return st;
}

/* Returns the name of a form of SET that restriction_save_setting() does not see, or NULL. */
static const char *lasting_set(const struct set_stmt *t)
{
    switch (t->set) {
    case SET_RESET_ALL:
        return "RESET ALL";
    case SET_CHARACTERISTICS:
        return "SET SESSION CHARACTERISTICS";
    case SET_CONSTRAINTS_DEFERRED:
    case SET_CONSTRAINTS_IMMEDIATE:
        return "SET CONSTRAINTS";
    case SET_VALUE:
    case SET_DEFAULT:
    case SET_TRANSACTION:
        break;
    }
    return NULL;
}

enum status restriction_check_statement(const struct session *s, const struct stmt *stmt,
                                        struct err *err)
{
    static const enum stmt_kind lasting[] = {STMT_PREPARE, STMT_DEALLOCATE, STMT_DISCARD,
                                             STMT_CLOSE,   STMT_LISTEN,     STMT_UNLISTEN,
                                             STMT_WATCH,   STMT_UNWATCH};

    if (s->routines.restriction == NULL)
        return ST_OK;
    if (stmt->kind == STMT_DECLARE && stmt->declare->hold)
        return refuse("create", "a cursor WITH HOLD", err);
    if (stmt->kind == STMT_SET && lasting_set(stmt->set) != NULL)
        return refuse("execute", lasting_set(stmt->set), err);
    for (size_t i = 0; i < sizeof lasting / sizeof lasting[0]; i++) {
        if (stmt->kind == lasting[i])
            return refuse("execute", stmt_tag(stmt), err);
    }
    return ST_OK;
}

bool restriction_hides(const struct session *s, const struct portal *p)
{
    const uint64_t n_hidden = s->routines.frame != NULL ? s->routines.frame->n_hidden_portals : 0;

    if (n_hidden > 0 && p->made <= n_hidden)
        return true;
    return s->routines.restriction != NULL && p->made <= s->routines.restriction->n_made_portals;
}

enum status restriction_check_temp(const struct session *s, struct err *err)
{
    return s->routines.restriction == NULL ? ST_OK
                                           : refuse("create or change", "temporary objects", err);
}
