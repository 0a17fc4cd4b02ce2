/* pg_notify() and pg_listening_channels(). The session does the work. */
#include "sql/func/func_effects.h"
#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"

static enum status pg_notify(FUNC_ARGS)
{
    const struct func_catalog *session = env->catalog;
    enum status st;

    FUNC_UNUSED;
    if (session == NULL || session->notify == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "pg_notify() can only be called in a session");
    if (func_effects_check("send a notification", err) != ST_OK)
        return ST_REJECT;
    st = session->notify(session->arg, args[0].null ? bytes_str("") : args[0].s,
                         args[1].null ? bytes_str("") : args[1].s, err);
    return st != ST_OK ? st : func_put_text(bytes_str(""), out);
}

static enum status pg_listening_channels(ROWS_ARGS)
{
    const struct func_catalog *session = s->env->catalog;
    const char *name = session == NULL || session->listening == NULL
                           ? NULL
                           : session->listening(session->arg, s->n_rows);

    (void)err;
    return name == NULL ? ST_NOTFOUND : func_put_text(arena_copy(mem, bytes_str(name)), out);
}

static const struct func table[] = {
    {.name = "pg_notify",
     .n_args = 2,
     .args = {TYPE_TEXT, TYPE_TEXT},
     .result = TYPE_TEXT,
     .lax = true,
     .volatility = FUNC_VOLATILE,
     .call = pg_notify},
    {.name = "pg_listening_channels",
     .result = TYPE_TEXT,
     .gives_rows = true,
     .volatility = FUNC_STABLE,
     .next = pg_listening_channels},
};

const struct func_table func_notify_table = {table, sizeof table / sizeof table[0]};
