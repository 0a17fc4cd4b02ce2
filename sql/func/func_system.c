/* What programs ask about the server itself. Where Meridian has nothing of a kind (triggers, LISTEN, log files), the answer is PostgreSQL's for none. */
#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"
#include "sql/types/array.h"
#include "sql/types/type_ops.h"

#define CONSTANT(fname, value)          \
    static enum status fname(FUNC_ARGS) \
    {                                   \
        FUNC_UNUSED;                    \
        *out = value;                   \
        return ST_OK;                   \
    }
CONSTANT(no, datum_bool(false))
CONSTANT(unknown, datum_null(TYPE_BOOL))
CONSTANT(no_text, datum_null(TYPE_TEXT))
CONSTANT(zero, (struct datum){.type = TYPE_INT4})
CONSTANT(zero_share, (struct datum){.type = TYPE_FLOAT8})

static enum status no_pids(FUNC_ARGS)
{
    struct array_shape shape = array_shape_of(0);
    struct buf items = {0};

    FUNC_UNUSED;
    return array_make(type_array_of(TYPE_INT4), &shape, &items, env, mem, out, err);
}

static enum status no_channels(ROWS_ARGS)
{
    (void)s, (void)mem, (void)out, (void)err;
    return ST_NOTFOUND;
}

/* Flags are read once, when the node starts. */
static enum status node_start(FUNC_ARGS)
{
    FUNC_UNUSED;
    return func_put_int(TYPE_TIMESTAMPTZ, env->node_start_us, out);
}

static enum status client_encoding(FUNC_ARGS)
{
    const char *name =
        env->catalog == NULL ? NULL : env->catalog->setting(env->catalog->arg, "client_encoding");

    FUNC_UNUSED;
    *out = (struct datum){.type = TYPE_NAME,
                          .s = bytes_str(name == NULL ? "UTF8" : arena_strdup(mem, name))};
    return ST_OK;
}

/* 0 while the session has none. */
static enum status temp_schema(FUNC_ARGS)
{
    int64_t oid = 0;

    FUNC_UNUSED;
    if (env->catalog == NULL || env->catalog->oid_of(env->catalog->arg, TYPE_REGNAMESPACE,
                                                     bytes_str("pg_temp"), &oid, NULL) != ST_OK)
        oid = 0;
    return func_put_int(TYPE_OID, oid, out);
}

#define F0(fname, r, fn)                                                  \
    {                                                                     \
        .name = fname, .result = r, .volatility = FUNC_STABLE, .call = fn \
    }
#define F1(fname, r, fn, arg)                                                              \
    {                                                                                      \
        .name = fname, .n_args = 1, .args = {arg}, .result = r, .volatility = FUNC_STABLE, \
        .call = fn                                                                         \
    }

static const struct func table[] = {
    F0("pg_postmaster_start_time", TYPE_TIMESTAMPTZ, node_start),
    F0("pg_conf_load_time", TYPE_TIMESTAMPTZ, node_start),
    F0("pg_client_encoding", TYPE_NAME, client_encoding),
    F0("pg_my_temp_schema", TYPE_OID, temp_schema),
    F1("pg_is_other_temp_schema", TYPE_BOOL, no, TYPE_OID), /* those of others cannot be seen */
    F0("pg_jit_available", TYPE_BOOL, no),
    F0("pg_trigger_depth", TYPE_INT4, zero),
    F0("pg_notification_queue_usage", TYPE_FLOAT8, zero_share),
    F0("pg_current_logfile", TYPE_TEXT, no_text),
    F1("pg_current_logfile", TYPE_TEXT, no_text, TYPE_TEXT),
    F1("pg_safe_snapshot_blocking_pids", TYPE_ARRAY_OF(INT4), no_pids, TYPE_INT4),
    F1("pg_ts_config_is_visible", TYPE_BOOL, unknown, TYPE_OID),
    F1("pg_ts_dict_is_visible", TYPE_BOOL, unknown, TYPE_OID),
    F1("pg_ts_parser_is_visible", TYPE_BOOL, unknown, TYPE_OID),
    F1("pg_ts_template_is_visible", TYPE_BOOL, unknown, TYPE_OID),
    {.name = "pg_listening_channels", .result = TYPE_TEXT, .gives_rows = true, .next = no_channels},
};

const struct func_table func_system_table = {table, sizeof table / sizeof table[0]};
