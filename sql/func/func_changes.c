/* The signatures of meridian.changes(). The session produces its rows. */
#include "sql/func/func_changes.h"

#include "sql/func/func_int.h"
#include "sql/limits_change.h"
#include "sql/types/type_ops.h"

static const struct func_columns columns = {
    7,
    {"commit_ts", "op", "table_name", "key", "old", "new", "token"},
    {TYPE_INT8, TYPE_TEXT, TYPE_TEXT, TYPE_JSONB, TYPE_JSONB, TYPE_JSONB, TYPE_TEXT}};

const struct func_columns func_slot_message_columns = {
    3, {"lsn", "xid", "data"}, {TYPE_LSN, TYPE_OID, TYPE_BYTEA}};

bool func_gives_changes(const struct func *f)
{
    return f->columns == &columns || f->columns == &func_slot_message_columns;
}

enum status func_put_change(const struct rows_state *s, const struct datum *values,
                            struct arena *mem, struct datum *out, struct err *err)
{
    struct func_env env = *s->env;

    env.result_max = LIMIT_CHANGE_BYTES;
    return func_put_row(s->func->columns, values, &env, mem, out, err);
}

static enum status changes(ROWS_ARGS)
{
    const struct func_catalog *session = s->env->catalog;
    struct datum values[FUNC_COLUMNS_MAX];
    enum status st;

    if (session == NULL || session->next_change == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "meridian.changes() can only be called in a session");
    st = session->next_change(session->arg, s, mem, values, err);
    return st != ST_OK ? st : func_put_change(s, values, mem, out, err);
}

#define CHANGES(n, after)                                                             \
    {                                                                                 \
        .name = "changes", .n_args = (n),                                             \
        .args = {TYPE_ARRAY_OF(TEXT), (after), TYPE_JSONB, TYPE_INTERVAL, TYPE_INT8}, \
        .result = TYPE_RECORD, .columns = &columns, .gives_rows = true, .lax = true,  \
        .volatility = FUNC_VOLATILE, .next = changes                                  \
    }

static const struct func table[] = {
    CHANGES(1, TYPE_TEXT), CHANGES(2, TYPE_TEXT), CHANGES(3, TYPE_TEXT),
    CHANGES(4, TYPE_TEXT), CHANGES(5, TYPE_TEXT), CHANGES(2, TYPE_INT8),
    CHANGES(3, TYPE_INT8), CHANGES(4, TYPE_INT8), CHANGES(5, TYPE_INT8),
};

const struct func_table func_changes_table = {table, sizeof table / sizeof table[0]};
