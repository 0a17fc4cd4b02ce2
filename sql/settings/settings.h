/*
 * settings.h - what SET and SHOW know: the run-time parameters of one session.
 *
 * Names are PostgreSQL's, so that clients find what they set. A value either works or is refused; those that could only
 * tune what is not here (costs of a planner, memory of a sort) are kept and shown.
 * A value set inside a transaction goes back at its rollback, a SET LOCAL one at its end. Thread: the
 * session's.
 */
#ifndef MRD_SQL_SETTINGS_H
#define MRD_SQL_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"
#include "sql/parse/ast.h"
#include "sql/settings/inert.h"

/* As SHOW has them; UNSET: there is no such level. */
const char *isolation_name(enum isolation level);
enum isolation isolation_of_name(const char *name);

struct settings;
struct text_style;
struct search_settings;
struct search_path;
struct zone;

/* user: session_authorization. Both are copied; NULL is empty. */
struct settings *settings_new(const char *user, const char *application_name);
void settings_free(struct settings *s);

/* The setting's proper spelling and value; NULL if there is none of this name. Borrowed until it changes. */
const char *settings_get(struct settings *s, const char *name, const char **out_spelling);
/* Is it one that only a superuser may set? Who sets it sees to that. */
bool settings_is_restricted(const char *name);
/* Returns what pg_settings shows of a setting that settings_each() lists. */
struct setting_facts settings_describe(const char *name);
/* 42501 "permission denied to set parameter" */
enum status settings_deny(const char *name, struct err *err);
/* value NULL: back to its default. 42704, 22023, 55P02 as 25006 for those that cannot be changed. */
enum status settings_set(struct settings *s, const char *name, const char *value, bool local,
                         bool in_txn, struct err *err) MRD_CHECKED;
/* As the client wants it from the start: RESET goes back to it. */
enum status settings_start(struct settings *s, const char *name, const char *value,
                           struct err *err) MRD_CHECKED;
/* The same for application_name, which takes any. */
void settings_name_program(struct settings *s, const char *name);
/* All but the two that say whose rights the session uses. */
void settings_reset_all(struct settings *s, bool in_txn);
bool settings_outlasts_reset(const char *name); /* is it one of those two? */
/* is_superuser, which nobody can set. */
void settings_tell_superuser(struct settings *s, bool superuser);
/* The database is in SQL_ASCII. Call it before any setting is changed. */
void settings_tell_byte_database(struct settings *s);
void settings_tell_hot_standby(struct settings *s, bool read_only);
void settings_tell_max_connections(struct settings *s, unsigned n);
/* `address` is the server's end of the connection. */
void settings_tell_connection(struct settings *s, const char *address, bool offers_tls,
                              bool uses_tls);
/* The transaction is over: LOCAL values go; after a rollback all values set in it go. */
void settings_end_txn(struct settings *s, bool committed);
/* A place in the transaction that its settings can go back to, as often as one likes. */
size_t settings_mark(struct settings *s);
void settings_go_back(struct settings *s, size_t mark);
/* Forgets the marks after `outer`, which is the last one that stays; 0 if none does. */
void settings_release(struct settings *s, size_t outer);

/* What a function's SET clause has replaced. */
struct setting_override {
    int i;
    char *now, *after_commit, *after_rollback;
};
/* Sets a value for the duration of a call. Fails like settings_set(). */
enum status settings_override(struct settings *s, const char *name, const char *value,
                              struct setting_override *out, struct err *err) MRD_CHECKED;
/* Restores the earlier value, unless a SET without LOCAL has run since and `keep_set` is true. */
void settings_end_override(struct settings *s, struct setting_override *o, bool keep_set);
size_t settings_count_custom(const struct settings *s);
/* Removes all custom settings but the first n. None of them may have an override. */
void settings_keep_custom(struct settings *s, size_t n);
/* Makes "$user" on the search path mean this role; NULL: the current role again. */
void settings_act_as(struct settings *s, const char *role);

/* Is there any whose value depends on how the transaction ends, or that the client is still to hear of? */
bool settings_unsettled(const struct settings *s);

/* Calls fn for every reported setting that changed since the last call. */
void settings_report(struct settings *s, void (*fn)(void *arg, const char *name, const char *value),
                     void *arg);
void settings_each(struct settings *s,
                   void (*fn)(void *arg, const char *name, const char *value, const char *what),
                   void *arg);

/* Calls fn for each setting that will differ from the start of the session once the open
 * transaction commits, in an order in which a new session can set them. */
void settings_each_changed(const struct settings *s,
                           void (*fn)(void *arg, const char *name, const char *value), void *arg);
/* Grows whenever the result of settings_each_changed may have changed. */
uint64_t settings_version(const struct settings *s);

/* Appends all current values, the hidden and the fixed ones too. */
void settings_export(const struct settings *s, struct buf *out);
/* Gives them to new settings, without asking for privileges. Returns false if one is not valid. */
bool settings_import(struct settings *s, struct bytes exported, struct arena *mem);

enum delegation_mode { DELEGATION_OFF, DELEGATION_AUTOMATIC, DELEGATION_FORCED };
/* Returns the same object for the life of the settings. */
const enum delegation_mode *settings_delegation(const struct settings *s);
/* Likewise. It is in kB, and -1 without a limit. */
const int64_t *settings_temp_file_limit(const struct settings *s);

const char *settings_application_name(const struct settings *s); /* borrowed until it changes */
/* Whether the client wants messages of this severity ("NOTICE", "WARNING"). */
bool settings_sends(struct settings *s, const char *severity);
bool settings_read_only(const struct settings *s);           /* default_transaction_read_only */
bool settings_is_replica(const struct settings *s);          /* session_replication_role */
enum isolation settings_isolation(const struct settings *s); /* default_transaction_isolation */
int64_t settings_timeout_ns(struct settings *s);             /* statement_timeout; 0 none */
int64_t settings_idle_limit_ms(const struct settings *s, bool in_txn); /* 0 none */
int64_t settings_sender_timeout_ms(const struct settings *s);          /* not positive: none */
int64_t settings_transaction_age(const struct settings *s);            /* 0 none */
int64_t settings_lock_timeout_ns(const struct settings *s);            /* 0 none */

/* Each value includes the statements of those before it. */
enum log_statements {
    LOG_STATEMENTS_NONE,
    LOG_STATEMENTS_DDL,
    LOG_STATEMENTS_MOD,
    LOG_STATEMENTS_ALL
};
struct log_settings {
    enum log_statements statements; /* log_statement */
    int64_t min_duration_ns;        /* log_min_duration_statement; negative: off */
    int64_t trace_min_duration_ns;  /* INT64_MAX: off */
    double trace_sample_rate;
};
/* Returns the same object for the life of the settings. */
const struct log_settings *settings_log(const struct settings *s);

/* The session's time zone; the same object whatever it is set to. */
const struct zone *settings_zone(const struct settings *s);
struct search_path *settings_path(struct settings *s);                   /* likewise */
const struct text_style *settings_text_style(const struct settings *s);  /* likewise */
const struct search_settings *settings_search(const struct settings *s); /* likewise */
/* Identifies the values of the settings that plans depend on (TimeZone and the like). A recent
 * number returns with its values, so a function's SET clause invalidates no plan. */
uint64_t settings_plan_version(const struct settings *s);

/* Grows with each change of "role" and "session_authorization". Who sets them sees to it that they are allowed. */
uint64_t settings_role_version(const struct settings *s);

#endif
