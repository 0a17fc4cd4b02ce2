/* What programs ask about the server itself. Where Meridian has nothing of a kind (log files), the answer is PostgreSQL's for none. */
#include <stdlib.h>
#include <string.h>

#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"
#include "sql/types/type_ops.h"

#define ANSWER(fname, value)            \
    static enum status fname(FUNC_ARGS) \
    {                                   \
        FUNC_UNUSED;                    \
        *out = value;                   \
        return ST_OK;                   \
    }
ANSWER(no, datum_bool(false))
ANSWER(unknown, datum_null(TYPE_BOOL))
ANSWER(no_text, datum_null(TYPE_TEXT))
ANSWER(trigger_depth, ((struct datum){.type = TYPE_INT4, .i = env->trigger_depth}))
ANSWER(zero_share, (struct datum){.type = TYPE_FLOAT8})

static enum status no_pids(FUNC_ARGS)
{
    struct array_shape shape = array_shape_of(0);
    struct buf items = {0};

    FUNC_UNUSED;
    return array_make(type_array_of(TYPE_INT4), &shape, &items, env, mem, out, err);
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

/* Of "10.0.0.7:5433" or "[::1]:5433"; NULL of a socket in the file system. See bx_is_address() for its type. */
static struct datum host_of(const char *address)
{
    const char *colon = address == NULL ? NULL : strrchr(address, ':');
    size_t bracket = colon != NULL && address[0] == '[';

    if (colon == NULL)
        return datum_null(TYPE_TEXT);
    return (struct datum){.type = TYPE_TEXT,
                          .s =
                              bytes_of(address + bracket, (size_t)(colon - address) - 2 * bracket)};
}

static struct datum port_of(const char *address)
{
    const char *colon = address == NULL ? NULL : strrchr(address, ':');

    return colon == NULL ? datum_null(TYPE_INT4)
                         : (struct datum){.type = TYPE_INT4, .i = strtol(colon + 1, NULL, 10)};
}
ANSWER(client_host, host_of(env->client))
ANSWER(client_port, port_of(env->client))
ANSWER(server_host, host_of(env->server))
ANSWER(server_port, port_of(env->server))

static enum status txn_number(const struct func_env *env, bool assign, struct datum *out,
                              struct err *err)
{
    int64_t number;
    enum status st = env->catalog == NULL
                         ? ST_NOTFOUND
                         : env->catalog->txn_number(env->catalog->arg, assign, &number, err);

    *out = st == ST_OK ? (struct datum){.type = TYPE_INT8, .i = number} : datum_null(TYPE_INT8);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status txid(FUNC_ARGS)
{
    FUNC_UNUSED;
    return txn_number(env, true, out, err);
}

static enum status txid_if_assigned(FUNC_ARGS)
{
    FUNC_UNUSED;
    return txn_number(env, false, out, err);
}

/* Outcomes are not kept by these numbers, so only the session's open transaction is known. */
static enum status txid_status(FUNC_ARGS)
{
    struct datum own;
    enum status st = txn_number(env, false, &own, err);

    FUNC_UNUSED;
    if (st != ST_OK)
        return st;
    if (!own.null && own.i == args[0].i)
        return func_put_text(bytes_str("in progress"), out);
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "looking up the status of another transaction by its number is not supported");
    return err_hint(err, "Use SHOW transaction_id before COMMIT, and SHOW transaction_outcome.");
}

/* As with track_commit_timestamp off. */
static enum status no_commit_times(FUNC_ARGS)
{
    FUNC_UNUSED;
    (void)out;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "could not get commit timestamp data");
    return err_hint(err, "See SHOW commit_timestamp and SHOW transaction_outcome.");
}

/* Of the binary form, with the four bytes that PostgreSQL has before a value whose length varies. */
static enum status column_size(FUNC_ARGS)
{
    enum sql_type t = args[0].type;
    bool fixed = type_info(t)->wire_len > 0 || t == TYPE_INTERVAL || t == TYPE_TIMETZ;
    struct buf sent = {0};
    size_t len;

    FUNC_UNUSED;
    /* The size must not depend on client_encoding. */
    datum_send(&args[0], &(struct func_env){.enums = env->enums}, &sent);
    len = sent.len;
    buf_fini(&sent);
    return func_put_int(TYPE_INT4, (int64_t)len + (fixed ? 0 : 4), out);
}

static const struct func_columns last_commit = {3,
                                                {"xid", "timestamp", "roident"},
                                                {TYPE_INT8, TYPE_TIMESTAMPTZ, TYPE_OID}},
                                 commit_origin = {
                                     2, {"timestamp", "roident"}, {TYPE_TIMESTAMPTZ, TYPE_OID}};

/* That of the type; the binder knows better where COLLATE is written. */
static enum status collation_for(FUNC_ARGS)
{
    enum sql_type type = type_is_array(args[0].type) ? type_item_of(args[0].type) : args[0].type;

    FUNC_UNUSED;
    if (type != TYPE_UNKNOWN && type_info(type)->category != 'S')
        return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                       "collations are not supported by type %s", type_called(args[0].type).s);
    *out = func_text(type == TYPE_UNKNOWN ? NULL : type == TYPE_NAME ? "\"C\"" : "\"default\"");
    return ST_OK;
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
    F0("inet_client_addr", TYPE_TEXT, client_host),
    F0("inet_client_port", TYPE_INT4, client_port),
    F0("inet_server_addr", TYPE_TEXT, server_host),
    F0("inet_server_port", TYPE_INT4, server_port),
    F0("txid_current", TYPE_INT8, txid),
    F0("txid_current_if_assigned", TYPE_INT8, txid_if_assigned),
    F0("pg_current_xact_id", TYPE_INT8, txid),
    F0("pg_current_xact_id_if_assigned", TYPE_INT8, txid_if_assigned),
    F1("txid_status", TYPE_TEXT, txid_status, TYPE_INT8),
    F1("pg_xact_status", TYPE_TEXT, txid_status, TYPE_INT8),
    F1("pg_xact_commit_timestamp", TYPE_TIMESTAMPTZ, no_commit_times, TYPE_INT8),
    {.name = "pg_xact_commit_timestamp_origin",
     .n_args = 1,
     .args = {TYPE_INT8},
     .result = TYPE_RECORD,
     .columns = &commit_origin,
     .volatility = FUNC_STABLE,
     .call = no_commit_times},
    {.name = "pg_last_committed_xact",
     .result = TYPE_RECORD,
     .columns = &last_commit,
     .volatility = FUNC_STABLE,
     .call = no_commit_times},
    F1("pg_column_size", TYPE_INT4, column_size, FUNC_ANY),
    {.name = "pg_collation_for",
     .n_args = 1,
     .args = {FUNC_ANY},
     .result = TYPE_TEXT,
     .lax = true,
     .sees_unknown = true,
     .volatility = FUNC_STABLE,
     .call = collation_for},
    F0("pg_jit_available", TYPE_BOOL, no),
    F0("pg_trigger_depth", TYPE_INT4, trigger_depth),
    F0("pg_notification_queue_usage", TYPE_FLOAT8, zero_share),
    F0("pg_current_logfile", TYPE_TEXT, no_text),
    F1("pg_current_logfile", TYPE_TEXT, no_text, TYPE_TEXT),
    F1("pg_safe_snapshot_blocking_pids", TYPE_ARRAY_OF(INT4), no_pids, TYPE_INT4),
    F1("pg_ts_dict_is_visible", TYPE_BOOL, unknown, TYPE_OID),
    F1("pg_ts_parser_is_visible", TYPE_BOOL, unknown, TYPE_OID),
    F1("pg_ts_template_is_visible", TYPE_BOOL, unknown, TYPE_OID),
};

const struct func_table func_system_table = {table, sizeof table / sizeof table[0]};
