/*
 * Carries a session's state over to the next connection, or refuses to continue without it.
 *
 * The server reports that state as parameters (sql/session/session_state.h). Servers of release
 * 0.1.0 do not, so the text of statements sent to them is searched for whatever creates state.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "client_int.h"

static const char settings_parameter[] = "meridian_session_settings";

static bool is_word_char(char c)
{
    return isalnum((unsigned char)c) || c == '_';
}

static bool is_one_of(const char *text, const char *const *words)
{
    for (; *words != NULL; words++) {
        size_t len = strlen(*words);

        if (strncasecmp(text, *words, len) == 0 && !is_word_char(text[len]))
            return true;
    }
    return false;
}

static const char *skip_blanks_and_comments(const char *p)
{
    for (int depth = 0; *p != '\0';) {
        if (p[0] == '/' && p[1] == '*') {
            depth++;
            p += 2;
        } else if (depth > 0 && p[0] == '*' && p[1] == '/') {
            depth--;
            p += 2;
        } else if (depth == 0 && p[0] == '-' && p[1] == '-') {
            p += strcspn(p, "\r\n");
        } else if (depth > 0 || isspace((unsigned char)*p)) {
            p++;
        } else {
            break;
        }
    }
    return p;
}

static const char *next_word(const char *p)
{
    while (is_word_char(*p))
        p++;
    return skip_blanks_and_comments(p);
}

static bool statement_creates_state(const char *p)
{
    static const char *const set[] = {"set", NULL}, *const prepare[] = {"prepare", NULL};
    static const char *const of_one_transaction[] = {"local", "transaction", "transaction_age",
                                                     "constraints", NULL};

    p = skip_blanks_and_comments(p);
    return is_one_of(p, prepare) ||
           (is_one_of(p, set) && !is_one_of(next_word(p), of_one_transaction));
}

static bool word_creates_state(const char *p)
{
    static const char *const alone[] = {"set_config",
                                        "pg_temp",
                                        "pg_advisory_lock",
                                        "pg_advisory_lock_shared",
                                        "pg_try_advisory_lock",
                                        "pg_try_advisory_lock_shared",
                                        NULL};
    static const char *const first[] = {"create", "replace", "local", "global",
                                        "into",   "with",    NULL};
    static const char *const second[] = {"temp", "temporary", "hold", NULL};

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

void session_state_sending(struct mrd_conn *c, const char *sql)
{
    if (!c->session.reported && !c->session.suspected)
        c->session.suspected = may_create_state(sql);
}

static void mark_lost(struct mrd_conn *c, const char *what)
{
    (void)snprintf(c->session.lost, sizeof c->session.lost, "%s", what); /* cut if longer */
}

void session_state_save(struct mrd_conn *c)
{
    const char *settings = PQparameterStatus(c->pg, settings_parameter);
    const char *objects = PQparameterStatus(c->pg, "meridian_session_objects");

    if (!c->session.in_place)
        return; /* the connection never had the state, so it knows nothing about it */
    c->session.in_place = false;
    if (c->session.suspected)
        mark_lost(c, "settings or other state that this server does not report");
    if (objects != NULL && *objects != '\0')
        mark_lost(c, objects);
    if (settings == NULL)
        return;
    free(c->session.restore_sql);
    c->session.restore_sql = *settings != '\0' ? strdup(settings) : NULL;
    if (*settings != '\0' && c->session.restore_sql == NULL)
        mark_lost(c, "settings");
}

enum mrd_status session_state_restore(struct mrd_conn *c)
{
    enum mrd_status st = MRD_OK;

    if (c->session.restore_sql != NULL)
        st = PQsendQuery(c->pg, c->session.restore_sql) == 1 ? rows_drain(c, NULL)
                                                             : conn_failed(c, NULL);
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
