/* What administration tools ask about recovery, statistics and files. */
#include <ctype.h>
#include <strings.h>

#include "sql/func/func_int.h"
#include "sql/types/cast.h"

#define ANSWER(fn, value)            \
    static enum status fn(FUNC_ARGS) \
    {                                \
        FUNC_UNUSED;                 \
        *out = value;                \
        return ST_OK;                \
    }
ANSWER(no_time, datum_null(TYPE_TIMESTAMPTZ))
ANSWER(no_text, datum_null(TYPE_TEXT))
ANSWER(no_size, datum_null(TYPE_INT8))
ANSWER(done, func_text(""))

/* A standby applies a backup chain, which has no pause of this kind. */
static enum status check_recovery(const struct func_env *env, struct err *err)
{
    const struct func_catalog *session = env->catalog;
    const char *standby;

    memory_guard_pause();
    standby = session != NULL ? session->setting(session->arg, "in_hot_standby") : NULL;
    memory_guard_resume();
    if (standby != NULL && strcmp(standby, "on") == 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                   "recovery is not in progress");
}

static enum status is_replay_paused(FUNC_ARGS)
{
    FUNC_UNUSED;
    return check_recovery(env, err) == ST_OK ? func_put_truth(false, out) : ST_REJECT;
}

static enum status replay_state(FUNC_ARGS)
{
    FUNC_UNUSED;
    return check_recovery(env, err) == ST_OK ? func_put_text(bytes_str("not paused"), out)
                                             : ST_REJECT;
}

static enum status user_name(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = func_text(env->user != NULL ? env->user->current : NULL);
    out->type = TYPE_NAME;
    return ST_OK;
}

static enum status bad_size(struct bytes text, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "invalid size: \"%.*s\"",
                  (int)text.len, (const char *)text.ptr);
    return err_hint(err, "Valid units are \"bytes\", \"kB\", \"MB\", \"GB\", \"TB\", and \"PB\".");
}

/* The inverse of pg_size_pretty(). */
static enum status size_bytes(FUNC_ARGS)
{
    static const char *const units[] = {"bytes", "kb", "mb", "gb", "tb", "pb"};
    struct bytes number = text_trim(args[0].s);
    struct datum factors[2] = {[1] = {.type = TYPE_INT8, .i = 1}}, product;
    const struct func *times;
    enum status st;

    (void)n;
    for (size_t i = 0; factors[1].i == 1 && i < sizeof units / sizeof units[0]; i++) {
        size_t len = strlen(units[i]);

        if (number.len > len &&
            strncasecmp((const char *)number.ptr + number.len - len, units[i], len) == 0) {
            number.len -= len;
            factors[1].i = INT64_C(1) << 10 * i;
        }
    }
    number = text_trim(number);
    if (number.len == 0 || isalpha(number.ptr[number.len - 1]) ||
        datum_from_text(TYPE_NUMERIC, number, mem, &factors[0], NULL) != ST_OK)
        return bad_size(args[0].s, err);
    TRY(cast_run(cast_find(TYPE_INT8, TYPE_NUMERIC, CAST_EXPLICIT), env, &factors[1], mem,
                 &factors[1], err));
    TRY(oper_resolve(NULL, "*", TYPE_NUMERIC, TYPE_NUMERIC, 0, &times, err));
    TRY(times->call(env, factors, 2, mem, &product, err));
    st = cast_run(cast_find(TYPE_NUMERIC, TYPE_INT8, CAST_EXPLICIT), env, &product, mem, out, err);
out:
    return st;
}

#define ASK(fname, r, fn)                                                            \
    {                                                                                \
        .name = (fname), .result = TYPE_##r, .volatility = FUNC_STABLE, .call = (fn) \
    }
#define ASK_OF(fname, a, r, fn)                                                                   \
    {                                                                                             \
        .name = (fname), .n_args = 1, .args = {a}, .result = TYPE_##r, .volatility = FUNC_STABLE, \
        .call = (fn)                                                                              \
    }

/* Statistics are read when they are asked for, and no relation or tablespace has its own files. */
static const struct func table[] = {
    ASK("pg_is_wal_replay_paused", BOOL, is_replay_paused),
    ASK("pg_get_wal_replay_pause_state", TEXT, replay_state),
    ASK("pg_last_xact_replay_timestamp", TIMESTAMPTZ, no_time),
    ASK("pg_stat_clear_snapshot", TEXT, done),
    ASK("pg_stat_force_next_flush", TEXT, done),
    ASK("pg_stat_get_snapshot_timestamp", TIMESTAMPTZ, no_time),
    ASK("getpgusername", NAME, user_name),
    ASK_OF("pg_relation_filepath", TYPE_REGCLASS, TEXT, no_text),
    ASK_OF("pg_column_compression", FUNC_ANY, TEXT, no_text),
    ASK_OF("pg_tablespace_size", TYPE_OID, INT8, no_size),
    ASK_OF("pg_tablespace_size", TYPE_NAME, INT8, no_size),
    FUNC_UNARY("pg_size_bytes", TEXT, INT8, size_bytes),
};

const struct func_table func_admin_table = {table, sizeof table / sizeof table[0]};
