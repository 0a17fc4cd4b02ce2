/* has_table_privilege and its like. The session knows the answers (func_catalog in func.h). */
#include "sql/func/func_int.h"
#include "sql/types/cast.h"
#include "sql/types/type_ops.h"

static struct func_named named(const struct datum *v)
{
    return type_ops(v->type)->form == FORM_INT ? (struct func_named){.oid = v->i}
                                               : (struct func_named){.name = v->s};
}

/* ([role,] object, [column,] rights): all but the last are names or numbers. */
static enum status has_right(enum func_claim_on on, FUNC_ARGS)
{
    size_t object = n - (on == CLAIM_COLUMN ? 3 : 2);
    struct func_claim q = {
        .on = on, .object = named(&args[object]), .other = object > 0, .rights = args[n - 1].s};
    bool may = true;
    enum status st = ST_OK;

    (void)mem;
    if (q.other)
        q.role = named(&args[0]);
    if (on == CLAIM_COLUMN)
        q.column = named(&args[n - 2]);
    *out = datum_null(TYPE_BOOL);
    if (env->catalog != NULL)
        st = env->catalog->may(env->catalog->arg, &q, &may, err);
    if (st == ST_NOTFOUND) /* no object has the number */
        return ST_OK;
    if (st == ST_OK)
        *out = datum_bool(may);
    return st;
}
#define HAS(fname, on)                                     \
    static enum status fname(FUNC_ARGS)                    \
    {                                                      \
        return has_right(on, env, args, n, mem, out, err); \
    }
HAS(on_table, CLAIM_TABLE)
HAS(on_column, CLAIM_COLUMN)
HAS(on_any_column, CLAIM_ANY_COLUMN)
HAS(on_sequence, CLAIM_SEQUENCE)
HAS(on_schema, CLAIM_SCHEMA)
HAS(on_database, CLAIM_DATABASE)
HAS(on_function, CLAIM_FUNCTION)
HAS(on_type, CLAIM_TYPE)
HAS(on_language, CLAIM_LANGUAGE)
HAS(on_tablespace, CLAIM_TABLESPACE)
HAS(on_server, CLAIM_SERVER)
HAS(on_wrapper, CLAIM_WRAPPER)
HAS(on_parameter, CLAIM_PARAMETER)
HAS(on_role, CLAIM_ROLE)

static enum status row_security(FUNC_ARGS)
{
    struct func_question q = {.fact = FACT_ROW_SECURITY};
    struct datum table = args[0];
    struct bytes answer;
    enum status st = ST_OK;

    (void)n;
    if (args[0].type == TYPE_TEXT)
        TRY(datum_input(TYPE_REGCLASS, args[0].s, env, mem, &table, err));
    q.oid = table.i;
    *out = datum_bool(env->catalog != NULL && env->user != NULL && !env->user->superuser &&
                      env->catalog->tell(env->catalog->arg, &q, mem, &answer) == ST_OK &&
                      answer.ptr[0] == 't');
out:
    return st;
}

#define F(fname, fn, ...)                                                                        \
    {                                                                                            \
        .name = fname, .n_args = sizeof((enum sql_type[]){__VA_ARGS__}) / sizeof(enum sql_type), \
        .args = {__VA_ARGS__}, .result = TYPE_BOOL, .volatility = FUNC_STABLE, .call = fn        \
    }
/* Of the current role, or of one by name or number. */
#define OF_ROLES(fname, fn, ...)                                                           \
    F(fname, fn, __VA_ARGS__, TYPE_TEXT), F(fname, fn, TYPE_NAME, __VA_ARGS__, TYPE_TEXT), \
        F(fname, fn, TYPE_OID, __VA_ARGS__, TYPE_TEXT)
#define RIGHTS(fname, fn) OF_ROLES(fname, fn, TYPE_TEXT), OF_ROLES(fname, fn, TYPE_OID)

static const struct func table[] = {
    RIGHTS("has_table_privilege", on_table),
    RIGHTS("has_any_column_privilege", on_any_column),
    RIGHTS("has_sequence_privilege", on_sequence),
    RIGHTS("has_schema_privilege", on_schema),
    RIGHTS("has_database_privilege", on_database),
    RIGHTS("has_function_privilege", on_function),
    RIGHTS("has_type_privilege", on_type),
    RIGHTS("has_language_privilege", on_language),
    RIGHTS("has_tablespace_privilege", on_tablespace),
    RIGHTS("has_server_privilege", on_server),
    RIGHTS("has_foreign_data_wrapper_privilege", on_wrapper),
    OF_ROLES("has_parameter_privilege", on_parameter, TYPE_TEXT),
    OF_ROLES("has_column_privilege", on_column, TYPE_TEXT, TYPE_TEXT),
    OF_ROLES("has_column_privilege", on_column, TYPE_TEXT, TYPE_INT2),
    OF_ROLES("has_column_privilege", on_column, TYPE_OID, TYPE_TEXT),
    OF_ROLES("has_column_privilege", on_column, TYPE_OID, TYPE_INT2),
    OF_ROLES("pg_has_role", on_role, TYPE_NAME),
    OF_ROLES("pg_has_role", on_role, TYPE_OID),
    F("row_security_active", row_security, TYPE_TEXT),
    F("row_security_active", row_security, TYPE_OID),
};

const struct func_table func_rights_table = {table, sizeof table / sizeof table[0]};
