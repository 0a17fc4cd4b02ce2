/* Functions of the session and of types. */
#include <math.h>

#include "base/clock.h"
#include "base/rng.h"
#include "base/wait_state.h"
#include "sql/func/func_effects.h"
#include "sql/func/func_int.h"
#include "sql/types/array.h"
#include "sql/types/charset.h"
#include "sql/types/interval.h"
#include "sql/types/shared_text.h"
#include "sql/types/type_name.h"
#include "sql/types/type_ops.h"

enum { NAP_NS = 10 * NS_PER_MS };

static enum status put_name(const char *name, const char *fallback, struct datum *out)
{
    *out = (struct datum){.type = TYPE_NAME, .s = bytes_str(name == NULL ? fallback : name)};
    return ST_OK;
}

static const char *shown_role(const struct func_env *env, const char *name, struct arena *mem)
{
    return env->style != NULL && charset_passes_bytes(env->style->charset)
               ? shared_name_to_bytes(name, mem)
               : name;
}

static enum status current_user(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_name(env->user == NULL ? NULL : shown_role(env, env->user->current, mem), "", out);
}

static enum status session_user(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_name(env->user == NULL ? NULL : shown_role(env, env->user->session, mem), "", out);
}

static enum status current_database(FUNC_ARGS)
{
    FUNC_UNUSED;
    return put_name(env->database, "", out);
}

static enum status put_schema(const struct func_env *env, size_t i, struct datum *out)
{
    const char *name = env->sequences != NULL ? env->sequences->schema(env->sequences->arg, i)
                       : i == 0               ? "public"
                                              : NULL;

    *out = datum_null(TYPE_NAME);
    return name == NULL ? ST_OK : put_name(name, NULL, out);
}

/* With pg_catalog first, if that is asked for. */
static enum status current_schemas(FUNC_ARGS)
{
    struct datum name = {.type = TYPE_NAME, .s = bytes_str("pg_catalog")};
    struct array_shape shape;
    struct buf items = {0};
    size_t n_items = 0;
    enum status st = ST_OK;

    FUNC_UNUSED;
    if (args[0].b) {
        array_put(&items, &name);
        n_items++;
    }
    for (size_t i = 0; (st = put_schema(env, i, &name)) == ST_OK && !name.null; i++) {
        array_put(&items, &name);
        n_items++;
    }
    shape = array_shape_of(n_items);
    TRY(array_make(type_array_of(TYPE_NAME), &shape, &items, env, mem, out, err));
out:
    buf_fini(&items);
    return st;
}

static enum status current_schema(FUNC_ARGS)
{
    enum status st = put_schema(env, 0, out);

    FUNC_UNUSED;
    *out = datum_copy(out, mem); /* the path may change while the value is in use */
    return st;
}

static enum status version(FUNC_ARGS)
{
    FUNC_UNUSED;
    /* Programs look for the first two words. */
    return func_put_text(
        bytes_str(env->version == NULL ? "PostgreSQL 15.0 (Meridian)" : env->version), out);
}

static enum status backend_pid(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_INT4, env->pid, out);
}

static enum status stop_session(const struct func_env *env, const struct func_stop *what,
                                struct datum *out, struct err *err)
{
    bool done = false;
    enum status st = func_effects_check("stop a session", err);

    if (st == ST_OK && env->catalog != NULL)
        st = env->catalog->stop(env->catalog->arg, what, &done, err);
    *out = (struct datum){.type = TYPE_BOOL, .b = done};
    return st;
}

static enum status cancel_backend(FUNC_ARGS)
{
    FUNC_UNUSED;
    return stop_session(env, &(struct func_stop){.pid = args[0].i}, out, err);
}

static enum status terminate_backend(FUNC_ARGS)
{
    struct func_stop what = {.pid = args[0].i, .session = true, .wait_ms = n > 1 ? args[1].i : 0};

    (void)mem;
    if (what.wait_ms < 0)
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                       "\"timeout\" must not be negative");
    return stop_session(env, &what, out, err);
}

static enum status reset_statements(FUNC_ARGS)
{
    enum status st = func_effects_check("reset statistics", err);

    FUNC_UNUSED;
    if (st == ST_OK && env->catalog != NULL)
        st = env->catalog->reset_statements(env->catalog->arg, n > 0 ? args[0].i : 0,
                                            n > 1 ? args[1].i : 0, n > 2 ? args[2].i : 0, err);
    return st == ST_OK ? func_put_text(bytes_str(""), out) : st;
}

static enum status reset_usage(FUNC_ARGS)
{
    enum status st = func_effects_check("reset statistics", err);

    FUNC_UNUSED;
    if (st == ST_OK && env->catalog != NULL)
        st = env->catalog->reset_usage(env->catalog->arg, err);
    return st == ST_OK ? func_put_text(bytes_str(""), out) : st;
}

static enum status blocking_pids(FUNC_ARGS)
{
    const struct func_catalog *session = env->catalog;
    struct buf items = {0};
    struct array_shape shape =
        array_shape_of(session == NULL ? 0 : session->blockers(session->arg, args[0].i, &items));
    enum status st = array_make(type_array_of(TYPE_INT4), &shape, &items, env, mem, out, err);

    FUNC_UNUSED;
    buf_fini(&items);
    return st;
}

/* In short naps, between which it can be cancelled. */
static enum status sleep_ns(const struct func_env *env, double ns, struct datum *out,
                            struct err *err)
{
    int64_t now = mono_now(), end = now;
    enum status st = limit_time(env, err);

    if (ns > 0) /* neither NaN */
        end = ns < (double)(INT64_MAX - now) ? now + (int64_t)ns : INT64_MAX;
    wait_state_set(WAIT_IDLE);
    while (st == ST_OK && now < end) {
        mono_sleep_until(end - now < NAP_NS ? end : now + NAP_NS);
        now = mono_now();
        st = limit_time(env, err);
    }
    wait_state_set(WAIT_RUNNING);
    return st == ST_OK ? func_put_text(bytes_str(""), out) : st;
}

static enum status sleep_seconds(FUNC_ARGS)
{
    FUNC_UNUSED;
    return sleep_ns(env, args[0].d * NS_PER_S, out, err);
}

static enum status sleep_for(FUNC_ARGS)
{
    FUNC_UNUSED;
    return sleep_ns(env, (double)interval_total_us(&args[0].span) * NS_PER_US, out, err);
}

static enum status sleep_until(FUNC_ARGS)
{
    FUNC_UNUSED;
    return sleep_ns(env, ((double)args[0].i - (double)func_clock_us(env)) * NS_PER_US, out, err);
}

/* The binder adds the declared type as a second argument where the value does not have it. */
static enum status type_of(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_REGTYPE, n > 1 ? args[1].i : type_oid(args[0].type), out);
}

#define NAME(fname, fn)                                                                        \
    {                                                                                          \
        .name = fname, .n_args = 0, .result = TYPE_NAME, .volatility = FUNC_STABLE, .call = fn \
    }
#define SLEEP(fname, t, fn)                                                                        \
    {                                                                                              \
        .name = fname, .n_args = 1, .args = {t}, .result = TYPE_TEXT, .volatility = FUNC_VOLATILE, \
        .call = fn                                                                                 \
    }
#define RESET_STATEMENTS(count)                                                                    \
    {                                                                                              \
        .name = "pg_stat_statements_reset", .n_args = count,                                       \
        .args = {TYPE_OID, TYPE_OID, TYPE_INT8}, .result = TYPE_TEXT, .volatility = FUNC_VOLATILE, \
        .call = reset_statements                                                                   \
    }

/* The same seed gives the numbers that it gives in PostgreSQL. */
static enum status set_seed(FUNC_ARGS)
{
    FUNC_UNUSED;
    if (!(args[0].d >= -1 && args[0].d <= 1))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "setseed parameter %g is out of allowed range [-1,1]", args[0].d);
    if (env->rng == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "setseed() is not allowed here");
    if (func_effects_check("set the seed", err) != ST_OK)
        return ST_REJECT;
    rng_seed(env->rng, (uint64_t)(int64_t)(args[0].d * (ldexp(1, 52) - 1)));
    if (env->catalog != NULL && env->catalog->seeded != NULL)
        *env->catalog->seeded = true;
    return func_put_text(bytes_str(""), out);
}

static const struct func table[] = {
    {.name = "pg_stat_reset",
     .result = TYPE_TEXT,
     .volatility = FUNC_VOLATILE,
     .call = reset_usage},
    NAME("current_user", current_user),
    NAME("session_user", session_user),
    NAME("current_role", current_user),
    NAME("user", current_user),
    NAME("current_database", current_database),
    NAME("current_catalog", current_database),
    NAME("current_schema", current_schema),
    {.name = "version", .result = TYPE_TEXT, .volatility = FUNC_STABLE, .call = version},
    {.name = "pg_backend_pid", .result = TYPE_INT4, .volatility = FUNC_STABLE, .call = backend_pid},
    {.name = "pg_blocking_pids",
     .n_args = 1,
     .args = {TYPE_INT4},
     .result = TYPE_ARRAY_OF(INT4),
     .volatility = FUNC_VOLATILE,
     .call = blocking_pids},
    {.name = "pg_cancel_backend",
     .n_args = 1,
     .args = {TYPE_INT4},
     .result = TYPE_BOOL,
     .volatility = FUNC_VOLATILE,
     .call = cancel_backend},
    {.name = "pg_terminate_backend",
     .n_args = 1,
     .args = {TYPE_INT4},
     .result = TYPE_BOOL,
     .volatility = FUNC_VOLATILE,
     .call = terminate_backend},
    {.name = "pg_terminate_backend",
     .n_args = 2,
     .args = {TYPE_INT4, TYPE_INT8},
     .result = TYPE_BOOL,
     .volatility = FUNC_VOLATILE,
     .call = terminate_backend},
    RESET_STATEMENTS(0),
    RESET_STATEMENTS(1),
    RESET_STATEMENTS(2),
    RESET_STATEMENTS(3),
    SLEEP("pg_sleep", TYPE_FLOAT8, sleep_seconds),
    SLEEP("pg_sleep_for", TYPE_INTERVAL, sleep_for),
    SLEEP("pg_sleep_until", TYPE_TIMESTAMPTZ, sleep_until),
    {.name = "current_schemas",
     .n_args = 1,
     .args = {TYPE_BOOL},
     .result = TYPE_ARRAY_OF(NAME),
     .volatility = FUNC_STABLE,
     .call = current_schemas},
    {.name = "pg_typeof",
     .n_args = 1,
     .args = {FUNC_ANY},
     .result = TYPE_REGTYPE,
     .lax = true,
     .sees_unknown = true,
     .call = type_of},
    {.name = "setseed",
     .n_args = 1,
     .args = {TYPE_FLOAT8},
     .result = TYPE_TEXT,
     .volatility = FUNC_VOLATILE,
     .call = set_seed},
};

const struct func_table func_session_table = {table, sizeof table / sizeof table[0]};
