#include "tools/import/destination.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/import/error.h"
#include "tools/import/text.h"
#include "tools/meridian/password.h"
#include "tools/meridian/where.h"

enum { RETRY_S = 120, PAUSE_MIN_MS = 2, PAUSE_MAX_MS = 500 };

/* Conversion and verification rely on these, whatever defaults the role has. With an empty search
 * path, no other role's function or operator can take the place of a built-in one. */
static const char session_settings[] =
    "SET search_path = '';"
    "SET client_encoding = 'UTF8'; SET standard_conforming_strings = on; SET TimeZone = 'UTC';"
    "SET DateStyle = 'ISO'; SET IntervalStyle = 'postgres'; SET bytea_output = 'hex';"
    "SET extra_float_digits = 3; SET statement_timeout = 0;"
    "SET default_transaction_isolation = 'serializable'";

enum status destination_status(struct mrd_conn *c, enum mrd_status result, struct err *err)
{
    const struct mrd_error *e;
    bool transient = result == MRD_RETRY || result == MRD_LOST || result == MRD_UNKNOWN;

    if (result == MRD_OK)
        return ST_OK;
    e = mrd_error(c);
    /* The server's detail and context can quote row values. */
    (void)err_set(err, transient ? ST_RETRY : ST_REJECT,
                  e->sqlstate[0] != '\0' ? e->sqlstate : SQLSTATE_CONNECTION_EXCEPTION, "%s",
                  e->message);
    return err_hint(err, "%s", e->hint);
}

enum status destination_hide_values(enum status st, struct err *err)
{
    if (st == ST_REJECT && text_in_list(bytes_of(err->sqlstate, 2), "22 P0"))
        (void)snprintf(err->msg, sizeof err->msg, "%s", sqlstate_name(err->sqlstate));
    return st;
}

/* libpq takes a URL of another scheme for the name of a database, and the rest of a password with
 * "@" or "/" for a host. */
static bool may_reveal_password(const char *url, const char *message)
{
    const char *authority = url != NULL ? strstr(url, "://") : NULL;
    const char *last_at = authority != NULL ? strrchr(authority, '@') : NULL;

    if (strstr(message, "://") != NULL)
        return true;
    return last_at != NULL && authority + 3 + strcspn(authority + 3, "@/") != last_at;
}

enum status destination_connect(const char *url, struct mrd_conn **out, struct err *err)
{
    struct buf where = {0};
    struct mrd_error e;
    enum connect_failure failure;
    bool asked = false;

    where_put(&(struct where){.url = url}, &where);
    failure = password_connect((const char *)where.ptr, &asked, out, &e);
    buf_fini(&where);
    if (failure == CONNECT_OK)
        return destination_run(*out, err, "%s", session_settings);
    *out = NULL;
    if (failure == CONNECT_MALFORMED || /* libpq quotes it */
        may_reveal_password(url != NULL ? url : getenv("MERIDIAN_URL"), e.message))
        (void)snprintf(e.message, sizeof e.message, "%s",
                       "its URL is malformed; write special characters as %XX");
    return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE,
                   "could not connect to the destination: %s", e.message);
}

static MRD_PRINTF(1, 0) char *format_sql(const char *fmt, va_list args)
{
    char *sql;
    int len = vasprintf(&sql, fmt, args);

    ASSERT(len >= 0);
    return sql;
}

static enum status query(struct mrd_conn *c, char *sql_take, struct mrd_rows **out_rows,
                         struct err *err)
{
    enum mrd_status result = mrd_query(c, sql_take, out_rows);

    free(sql_take);
    if (result != MRD_OK)
        *out_rows = NULL;
    return destination_status(c, result, err);
}

enum status destination_run(struct mrd_conn *c, struct err *err, const char *fmt, ...)
{
    enum mrd_status result;
    va_list args;
    char *sql;

    va_start(args, fmt);
    sql = format_sql(fmt, args);
    va_end(args);
    result = mrd_run(c, sql, NULL);
    free(sql);
    return destination_status(c, result, err);
}

enum status destination_query(struct mrd_conn *c, struct mrd_rows **out_rows, struct err *err,
                              const char *fmt, ...)
{
    va_list args;
    char *sql;

    va_start(args, fmt);
    sql = format_sql(fmt, args);
    va_end(args);
    return query(c, sql, out_rows, err);
}

enum status destination_integer(struct mrd_conn *c, int64_t *out, struct err *err, const char *fmt,
                                ...)
{
    struct mrd_rows *rows;
    va_list args;
    char *sql;

    va_start(args, fmt);
    sql = format_sql(fmt, args);
    va_end(args);
    if (query(c, sql, &rows, err) != ST_OK)
        return err->st;
    *out = mrd_next(rows) == MRD_OK ? mrd_get_int64(rows, 0) : 0;
    mrd_rows_close(rows);
    return ST_OK;
}

enum status destination_retry(struct mrd_conn *c, destination_work work, void *arg, struct err *err)
{
    int64_t deadline_ns = 0, pause_ms = PAUSE_MIN_MS;
    enum status st;

    while ((st = work(c, arg, err)) == ST_RETRY) {
        if (deadline_ns == 0)
            deadline_ns = mono_now() + (int64_t)RETRY_S * NS_PER_S;
        if (mono_now() > deadline_ns) {
            err->st = ST_REJECT;
            return err_hint(err, "Run the same command again when the cluster is available.");
        }
        mono_sleep_until(mono_now() + pause_ms * NS_PER_MS);
        pause_ms = pause_ms * 2 < PAUSE_MAX_MS ? pause_ms * 2 : PAUSE_MAX_MS;
        if (!mrd_connected(c))
            (void)mrd_reconnect(c); /* if it fails, so does the next attempt */
    }
    return st;
}

struct transaction {
    destination_work work;
    void *arg;
    struct err *err;
    struct mrd_txn_options options;
    enum status st; /* of the last call of `work` */
};

static enum mrd_status run_work(struct mrd_conn *c, void *arg)
{
    struct transaction *t = arg;

    t->st = t->work(c, t->arg, t->err);
    if (t->st == ST_RETRY)
        return mrd_connected(c) ? MRD_RETRY : MRD_LOST;
    return t->st == ST_OK ? MRD_OK : MRD_ERROR;
}

/* The driver's own retries keep the transaction's age, so that it wins conflicts in the end. */
static enum status attempt_transaction(struct mrd_conn *c, void *arg, struct err *err)
{
    struct transaction *t = arg;
    enum mrd_status result;

    t->st = ST_OK;
    result = mrd_transaction(c, &t->options, run_work, t);
    return t->st != ST_OK ? t->st : destination_status(c, result, err);
}

enum status destination_transaction(struct mrd_conn *c, destination_work work, void *arg,
                                    struct err *err)
{
    struct transaction t = {.work = work, .arg = arg, .err = err};

    return destination_retry(c, attempt_transaction, &t, err);
}

enum status destination_snapshot(struct mrd_conn *c, destination_work work, void *arg,
                                 struct err *err)
{
    struct transaction t = {.work = work, .arg = arg, .err = err, .options.read_only = true};

    return destination_retry(c, attempt_transaction, &t, err);
}
