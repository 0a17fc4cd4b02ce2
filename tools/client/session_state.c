/*
 * Carries a session's state over to the next connection, or refuses to continue without it.
 *
 * The server reports that state as parameters (sql/session/session_state.h). Servers of release
 * 0.1.0 do not, so the text of statements sent to them is searched for whatever creates state.
 * A plain SET is repeated on the next connection; anything else counts as lost.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client_int.h"
#include "sql_words.h"

static const char settings_parameter[] = "meridian_session_settings";
static const char defaults_parameter[] = "meridian_session_defaults";

static bool statement_creates_state(const char *p)
{
    static const char *const set[] = {"set", NULL}, *const prepare[] = {"prepare", NULL};
    static const char *const of_one_transaction[] = {"local", "transaction", "transaction_age",
                                                     "constraints", NULL};

    p = skip_blanks_and_comments(p);
    return is_one_of(p, prepare) ||
           (is_one_of(p, set) && !is_one_of(next_word(p), of_one_transaction));
}

/* Whether the call that starts here surely ends in ", true)". */
static bool is_local_set_config(const char *p)
{
    static const char *const yes[] = {"true", NULL};
    const char *last_argument = NULL;
    bool quoted = false;
    int depth = 0;

    for (p = next_word(p); *p != '\0' && (depth > 0 || *p == '('); p++) {
        if (strchr("\\\"", *p) != NULL || (!quoted && strchr("-/", *p) != NULL) ||
            (!quoted && *p == '$' && !isdigit((unsigned char)p[1])))
            return false; /* an escape, a comment or another kind of quote */
        quoted ^= *p == '\'';
        depth += quoted ? 0 : (*p == '(') - (*p == ')');
        if (!quoted && depth == 1 && *p == ',')
            last_argument = skip_blanks_and_comments(p + 1);
        if (depth == 0)
            return last_argument != NULL && is_one_of(last_argument, yes) &&
                   next_word(last_argument) == p;
    }
    return false;
}

static bool word_creates_state(const char *p)
{
    static const char *const set_config[] = {"set_config", NULL};
    static const char *const alone[] = {"pg_temp",
                                        "pg_advisory_lock",
                                        "pg_advisory_lock_shared",
                                        "pg_try_advisory_lock",
                                        "pg_try_advisory_lock_shared",
                                        NULL};
    static const char *const first[] = {"create", "replace", "local", "global",
                                        "into",   "with",    NULL};
    static const char *const second[] = {"temp", "temporary", "hold", NULL};

    if (is_one_of(p, set_config))
        return !is_local_set_config(p);
    return is_one_of(p, alone) || (is_one_of(p, first) && is_one_of(next_word(p), second));
}

/* Quotes are not parsed, so a literal can cause a false alarm but cannot hide anything. */
static bool may_create_state(const char *sql)
{
    if (statement_creates_state(sql))
        return true;
    for (const char *p = sql; *p != '\0'; p++) {
        if (*p == ';' && statement_creates_state(p + 1))
            return true;
        if (is_word_char(*p) && (p == sql || !is_word_char(p[-1])) && word_creates_state(p))
            return true;
    }
    return false;
}

void session_state_attached(struct mrd_conn *c)
{
    c->session.reported = PQparameterStatus(c->pg, settings_parameter) != NULL;
    c->session.suspected = false;
}

/* A single SET or RESET that outlasts its transaction. */
static bool is_replayable(const char *sql)
{
    static const char *const set[] = {"set", NULL}, *const reset[] = {"reset", NULL};
    const char *start = skip_blanks_and_comments(sql), *end = strchr(start, ';');

    return (is_one_of(start, reset) || (is_one_of(start, set) && statement_creates_state(start))) &&
           (end == NULL || *skip_blanks_and_comments(end + 1) == '\0');
}

/* Whether the text may undo a statement that would be repeated. */
static bool may_reset(const char *sql)
{
    static const char *const verbs[] = {"reset", "discard", NULL};
    bool found = is_one_of(skip_blanks_and_comments(sql), verbs);

    while (!found && (sql = strchr(sql, ';')) != NULL)
        found = is_one_of(skip_blanks_and_comments(++sql), verbs);
    return found;
}

void session_state_sending(struct mrd_conn *c, const char *sql)
{
    struct session_state *s = &c->session;

    if (s->reported || s->suspected)
        return;
    free(s->unanswered);
    s->unanswered = NULL;
    if (PQtransactionStatus(c->pg) == PQTRANS_IDLE && is_replayable(sql)) {
        s->unanswered = strdup(sql);
        s->suspected = s->unanswered == NULL;
    } else {
        s->suspected = may_create_state(sql) ||
                       ((s->n_replayed > 0 || s->restore_sql != NULL) && may_reset(sql));
    }
}

/* Whether two statements are the same up to the value that they assign. */
static bool sets_the_same(const char *a, const char *b)
{
    const char *to = strcasestr(a, " to ");
    size_t len = strcspn(a, "=");

    if (to != NULL && (size_t)(to - a) < len)
        len = (size_t)(to - a) + 3;
    if (strcspn(a, "'\"-/") < len) /* the = or TO is in a literal or a comment */
        return strcmp(a, b) == 0;
    return strncasecmp(a, b, len + 1) == 0;
}

void session_state_answered(struct mrd_conn *c, const PGresult *res)
{
    struct session_state *s = &c->session;
    char *sql = s->unanswered;
    size_t n = 0;

    s->unanswered = NULL;
    if (sql == NULL || PQresultStatus(res) != PGRES_COMMAND_OK) {
        free(sql);
        return;
    }
    for (size_t i = 0; i < s->n_replayed; i++) {
        if (sets_the_same(s->replayed[i], sql))
            free(s->replayed[i]);
        else
            s->replayed[n++] = s->replayed[i];
    }
    if (n < REPLAYED_MAX) {
        s->replayed[n++] = sql;
    } else {
        free(sql);
        s->suspected = true;
    }
    s->n_replayed = n;
}

/* Appends the statements to restore_sql. Returns false if memory is short. */
static bool keep_replayed(struct session_state *s)
{
    bool kept = true;

    for (size_t i = 0; i < s->n_replayed; i++) {
        char *joined;

        kept = kept && asprintf(&joined, "%s\n;%s", s->restore_sql != NULL ? s->restore_sql : "",
                                s->replayed[i]) >= 0;
        if (kept) {
            free(s->restore_sql);
            s->restore_sql = joined;
        }
        free(s->replayed[i]);
    }
    s->n_replayed = 0;
    free(s->unanswered);
    s->unanswered = NULL;
    return kept;
}

void session_state_fini(struct mrd_conn *c)
{
    (void)keep_replayed(&c->session); /* only to free them */
    free(c->session.restore_sql);
    free(c->session.defaults_sql);
}

static void mark_lost(struct mrd_conn *c, const char *what)
{
    (void)snprintf(c->session.lost, sizeof c->session.lost, "%s", what); /* cut if longer */
}

void session_state_save(struct mrd_conn *c)
{
    const char *settings = PQparameterStatus(c->pg, settings_parameter);
    const char *defaults = PQparameterStatus(c->pg, defaults_parameter);
    const char *objects = PQparameterStatus(c->pg, "meridian_session_objects");

    if (!c->session.in_place)
        return; /* the connection never had the state, so it knows nothing about it */
    c->session.in_place = false;
    if (!keep_replayed(&c->session) || c->session.suspected)
        mark_lost(c, "settings or other state that this server does not report");
    if (!c->session.is_shared && PQparameterStatus(c->pg, "meridian_session_seeded") != NULL)
        mark_lost(c, "seed of random()");
    if (objects != NULL && *objects != '\0')
        mark_lost(c, objects);
    free(c->session.defaults_sql);
    c->session.defaults_sql = defaults != NULL ? strdup(defaults) : NULL;
    if (defaults != NULL && c->session.defaults_sql == NULL)
        mark_lost(c, "settings");
    if (settings == NULL)
        return;
    free(c->session.restore_sql);
    c->session.restore_sql = *settings != '\0' ? strdup(settings) : NULL;
    if (*settings != '\0' && c->session.restore_sql == NULL)
        mark_lost(c, "settings");
}

static enum mrd_status run_restoring(struct mrd_conn *c, const char *sql)
{
    if (sql == NULL || *sql == '\0')
        return MRD_OK;
    return PQsendQuery(c->pg, sql) == 1 ? rows_drain(c, NULL) : conn_failed(c, NULL);
}

/* Undoes an ALTER ROLE or ALTER DATABASE ... SET that has run since the last connection began. If
 * the old defaults are refused, the caller hears of it once, and can go on with the new ones. */
static enum mrd_status restore_defaults(struct mrd_conn *c)
{
    const char *now = PQparameterStatus(c->pg, defaults_parameter);
    enum mrd_status st;

    if (now == NULL || c->session.is_shared || c->session.defaults_sql == NULL ||
        strcmp(now, c->session.defaults_sql) == 0)
        return MRD_OK;
    st = run_restoring(c, PQparameterStatus(c->pg, "meridian_session_no_defaults"));
    if (st == MRD_OK)
        st = run_restoring(c, c->session.defaults_sql);
    if (st == MRD_ERROR) {
        free(c->session.defaults_sql);
        c->session.defaults_sql = NULL;
    }
    return st;
}

enum mrd_status session_state_restore(struct mrd_conn *c)
{
    enum mrd_status st = restore_defaults(c);

    if (st == MRD_OK)
        st = run_restoring(c, c->session.restore_sql);
    c->session.in_place = st == MRD_OK;
    if (st == MRD_ERROR) { /* such as a role that was dropped; trying again will not help */
        char why[sizeof c->session.lost];

        (void)snprintf(why, sizeof why, "settings, which cannot be restored: %.160s",
                       c->error.message);
        mark_lost(c, why);
        return session_state_refuse(c);
    }
    return st == MRD_OK ? MRD_OK : (c->error.status = MRD_LOST);
}

bool session_state_is_pending(const struct mrd_conn *c)
{
    const char *pending = PQparameterStatus(c->pg, "meridian_session_pending");

    return pending != NULL && strcmp(pending, "on") == 0;
}

void session_state_lose_pending(struct mrd_conn *c)
{
    mark_lost(c, "state that its last transaction had changed");
}

enum mrd_status session_state_refuse(struct mrd_conn *c)
{
    c->error = (struct mrd_error){
        .status = MRD_LOST,
        .sqlstate = "08003",
        .severity = "ERROR",
        .hint = "Reconnect (mrd_reconnect() in libmeridian) and create that state again."};
    (void)snprintf(c->error.message, sizeof c->error.message,
                   "the connection was lost, and with it the session's %s", c->session.lost);
    return MRD_LOST;
}
