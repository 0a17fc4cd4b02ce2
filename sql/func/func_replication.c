/* The signatures of the functions of logical replication. The session implements them. */
#include "sql/func/func_replication.h"

#include "sql/func/func_changes.h"
#include "sql/func/func_effects.h"
#include "sql/func/func_int.h"

static const struct func_columns created = {2, {"slot_name", "lsn"}, {TYPE_NAME, TYPE_LSN}};
static const struct func_columns advanced = {2, {"slot_name", "end_lsn"}, {TYPE_NAME, TYPE_LSN}};
static const struct func_columns published = {
    3, {"relid", "attrs", "qual"}, {TYPE_OID, TYPE_INT2VECTOR, TYPE_TEXT}};

static enum status need_session(const struct func_env *env, const char *name, struct err *err)
{
    bool has_effect = strstr(name, "_slot") != NULL || strcmp(name, "pg_export_snapshot") == 0;

    if (has_effect && func_effects_check("use a slot or export a snapshot", err) != ST_OK)
        return ST_REJECT;
    return func_replication_of(env) != NULL
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "%s() can only be called in a session", name);
}

static enum status put_result(const struct func_columns *columns, const struct datum *values,
                              const struct func_env *env, struct arena *mem, struct datum *out,
                              struct err *err)
{
    if (columns != NULL)
        return func_put_row(columns, values, env, mem, out, err);
    *out = values[0];
    return ST_OK;
}

#define FORWARD(name, columns)                                                                 \
    static enum status name(FUNC_ARGS)                                                         \
    {                                                                                          \
        struct datum values[FUNC_COLUMNS_MAX];                                                 \
        enum status st = need_session(env, #name, err);                                        \
                                                                                               \
        if (st == ST_OK)                                                                       \
            st = func_replication_of(env)->name(env->catalog->arg, args, n, mem, values, err); \
        return st == ST_OK ? put_result(columns, values, env, mem, out, err) : st;             \
    }
#define FORWARD_ROWS(name)                                                                     \
    static enum status name(ROWS_ARGS)                                                         \
    {                                                                                          \
        struct datum values[FUNC_COLUMNS_MAX];                                                 \
        enum status st = need_session(s->env, #name, err);                                     \
                                                                                               \
        if (st == ST_OK)                                                                       \
            st = func_replication_of(s->env)->name(s->env->catalog->arg, s, mem, values, err); \
        return st == ST_OK ? func_put_change(s, values, mem, out, err) : st;                   \
    }

FORWARD(pg_current_wal_lsn, NULL)
FORWARD(pg_export_snapshot, NULL)
FORWARD(pg_relation_is_publishable, NULL)
FORWARD(pg_get_replica_identity_index, NULL)
FORWARD(pg_create_logical_replication_slot, &created)
FORWARD(pg_drop_replication_slot, NULL)
FORWARD(pg_replication_slot_advance, &advanced)
FORWARD_ROWS(pg_get_publication_tables)
FORWARD_ROWS(pg_logical_slot_get_binary_changes)
FORWARD_ROWS(pg_logical_slot_peek_binary_changes)

/* PostgreSQL's answer on a server that is not a physical standby. */
static enum status no_lsn(FUNC_ARGS)
{
    FUNC_UNUSED;
    *out = datum_null(TYPE_LSN);
    return ST_OK;
}

#define POSITION(fname, fn)                                                            \
    {                                                                                  \
        .name = (fname), .result = TYPE_LSN, .volatility = FUNC_VOLATILE, .call = (fn) \
    }
#define OF_TABLE(fn, r)                                                        \
    {                                                                          \
        .name = #fn, .n_args = 1, .args = {TYPE_REGCLASS}, .result = TYPE_##r, \
        .volatility = FUNC_STABLE, .call = (fn)                                \
    }
#define OF_SLOT(fn, n, r, cols, ...)                                                              \
    {                                                                                             \
        .name = #fn, .n_args = (n), .args = {__VA_ARGS__}, .result = TYPE_##r, .columns = (cols), \
        .volatility = FUNC_VOLATILE, .call = (fn)                                                 \
    }
#define CREATE(n)                                                                          \
    OF_SLOT(pg_create_logical_replication_slot, n, RECORD, &created, TYPE_NAME, TYPE_NAME, \
            TYPE_BOOL, TYPE_BOOL)
#define MESSAGES(fn)                                                                      \
    {                                                                                     \
        .name = #fn, .n_args = 4, .args = {TYPE_NAME, TYPE_LSN, TYPE_INT4, TYPE_TEXT},    \
        .result = TYPE_RECORD, .columns = &func_slot_message_columns, .gives_rows = true, \
        .lax = true, .variadic = true, .volatility = FUNC_VOLATILE, .next = (fn)          \
    }

static const struct func table[] = {
    POSITION("pg_current_wal_lsn", pg_current_wal_lsn),
    POSITION("pg_current_wal_flush_lsn", pg_current_wal_lsn),
    POSITION("pg_current_wal_insert_lsn", pg_current_wal_lsn),
    POSITION("pg_last_wal_receive_lsn", no_lsn),
    POSITION("pg_last_wal_replay_lsn", no_lsn),
    {.name = "pg_export_snapshot",
     .result = TYPE_TEXT,
     .volatility = FUNC_VOLATILE,
     .call = pg_export_snapshot},
    OF_TABLE(pg_relation_is_publishable, BOOL),
    OF_TABLE(pg_get_replica_identity_index, REGCLASS),
    CREATE(2),
    CREATE(3),
    CREATE(4),
    OF_SLOT(pg_drop_replication_slot, 1, TEXT, NULL, TYPE_NAME),
    OF_SLOT(pg_replication_slot_advance, 2, RECORD, &advanced, TYPE_NAME, TYPE_LSN),
    {.name = "pg_get_publication_tables",
     .n_args = 1,
     .args = {TYPE_TEXT},
     .result = TYPE_RECORD,
     .columns = &published,
     .gives_rows = true,
     .volatility = FUNC_STABLE,
     .next = pg_get_publication_tables},
    MESSAGES(pg_logical_slot_get_binary_changes),
    MESSAGES(pg_logical_slot_peek_binary_changes),
};

const struct func_table func_replication_table = {table, sizeof table / sizeof table[0]};
