/* Objects by their addresses, as pg_depend has them, and what the tables of pg_catalog refer to. The session knows the objects (func_catalog in func.h). */
#include "sql/func/func_int.h"
#include "sql/func/func_rows.h"
#include "sql/types/cast.h"

static const struct func_columns identity_columns = {
    4, {"type", "schema", "name", "identity"}, {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, TYPE_TEXT}};
static const struct func_columns names_columns = {
    3,
    {"type", "object_names", "object_args"},
    {TYPE_TEXT, TYPE_ARRAY_OF(TEXT), TYPE_ARRAY_OF(TEXT)}};
static const struct func_columns address_columns = {
    3, {"classid", "objid", "objsubid"}, {TYPE_OID, TYPE_OID, TYPE_INT4}};
static const struct func_columns reference_columns = {
    6,
    {"fktable", "fkcols", "pktable", "pkcols", "is_array", "is_opt"},
    {TYPE_REGCLASS, TYPE_ARRAY_OF(TEXT), TYPE_REGCLASS, TYPE_ARRAY_OF(TEXT), TYPE_BOOL, TYPE_BOOL}};

static enum status no_catalog(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "objects cannot be looked up here");
}

/* args: (class, oid, column) */
static enum status identify(const struct func_env *env, const struct datum *args, struct arena *mem,
                            struct func_identity *out, struct err *err)
{
    struct func_address at = {args[0].i, args[1].i, args[2].i};

    *out = (struct func_identity){0};
    return env->catalog == NULL ? no_catalog(err)
                                : env->catalog->identify(env->catalog->arg, &at, mem, out, err);
}

static enum status describe_object(FUNC_ARGS)
{
    struct func_identity id = {0};
    enum status st = ST_OK;

    (void)n;
    if (args[0].i != 0 || args[1].i != 0) /* else it is how pg_depend says "nothing" */
        st = identify(env, args, mem, &id, err);
    *out = func_text(id.description);
    return st;
}

static enum status identify_object(FUNC_ARGS)
{
    struct func_identity id;
    enum status st = ST_OK;

    (void)n;
    TRY(identify(env, args, mem, &id, err));
    TRY(func_put_row(&identity_columns,
                     (struct datum[]){func_text(id.type), func_text(id.schema), func_text(id.name),
                                      func_text(id.identity)},
                     env, mem, out, err));
out:
    return st;
}

static enum status object_names(FUNC_ARGS)
{
    struct datum row[] = {{0}, datum_null(TYPE_ARRAY_OF(TEXT)), datum_null(TYPE_ARRAY_OF(TEXT))};
    struct func_identity id;
    enum status st = ST_OK;

    (void)n;
    TRY(identify(env, args, mem, &id, err));
    row[0] = func_text(id.type);
    if (id.identity != NULL) {
        TRY(func_put_texts(id.names, env, mem, &row[1], err));
        TRY(func_put_texts(id.args, env, mem, &row[2], err));
    }
    TRY(func_put_row(&names_columns, row, env, mem, out, err));
out:
    return st;
}

static enum status take_names(const struct datum *array, struct arena *mem, struct func_names *out,
                              struct err *err)
{
    struct array_iter it;
    struct datum item;

    array_open(array, &it);
    if (it.n > FUNC_USER_ARGS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_ARGUMENTS,
                       "name or argument lists may have at most %d items", FUNC_USER_ARGS_MAX);
    *out = (struct func_names){arena_alloc(mem, (it.n + 1) * sizeof *out->items), 0};
    while (array_next(&it, mem, &item)) {
        if (item.null)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "name or argument lists may not contain nulls");
        out->items[out->n++] = arena_strndup(mem, (const char *)item.s.ptr, item.s.len);
    }
    return ST_OK;
}

/* (type, names, args) */
static enum status object_address(FUNC_ARGS)
{
    struct func_identity id = {.type =
                                   arena_strndup(mem, (const char *)args[0].s.ptr, args[0].s.len)};
    struct func_address at;
    enum status st = ST_OK;

    (void)n;
    if (env->catalog == NULL)
        return no_catalog(err);
    TRY(take_names(&args[1], mem, &id.names, err));
    TRY(take_names(&args[2], mem, &id.args, err));
    TRY(env->catalog->locate(env->catalog->arg, &id, mem, &at, err));
    TRY(func_put_row(&address_columns,
                     (struct datum[]){{.type = TYPE_OID, .i = at.class},
                                      {.type = TYPE_OID, .i = at.oid},
                                      {.type = TYPE_INT4, .i = at.part}},
                     env, mem, out, err));
out:
    return st;
}

/* The columns of pg_catalog in which Meridian refers to other rows. */
enum { IN_ARRAY = 1, OR_ZERO = 2 };
static const struct catalog_reference {
    const char *texts[4]; /* the first columns of the result */
    unsigned flags;
} references[] = {
#define TO_OID(table, column, parent, flags)                           \
    {                                                                  \
        {"pg_" #table, "{" #column "}", "pg_" #parent, "{oid}"}, flags \
    }
#define TO_COLUMN(table, relation, position, flags)                                           \
    {                                                                                         \
        {"pg_" #table, "{" #relation "," #position "}", "pg_attribute", "{attrelid,attnum}"}, \
            flags                                                                             \
    }
    TO_OID(attrdef, adrelid, class, 0),
    TO_COLUMN(attrdef, adrelid, adnum, 0),
    TO_OID(attribute, attrelid, class, 0),
    TO_OID(attribute, atttypid, type, OR_ZERO),
    TO_OID(attribute, attcollation, collation, OR_ZERO),
    TO_OID(auth_members, roleid, authid, 0),
    TO_OID(auth_members, member, authid, 0),
    TO_OID(auth_members, grantor, authid, 0),
    TO_OID(class, relnamespace, namespace, 0),
    TO_OID(class, relowner, authid, 0),
    TO_OID(class, relam, am, OR_ZERO),
    TO_OID(collation, collnamespace, namespace, 0),
    TO_OID(collation, collowner, authid, 0),
    TO_OID(constraint, connamespace, namespace, 0),
    TO_OID(constraint, conrelid, class, OR_ZERO),
    TO_OID(constraint, contypid, type, OR_ZERO),
    TO_OID(constraint, conindid, class, OR_ZERO),
    TO_OID(constraint, confrelid, class, OR_ZERO),
    TO_COLUMN(constraint, conrelid, conkey, IN_ARRAY | OR_ZERO),
    TO_COLUMN(constraint, confrelid, confkey, IN_ARRAY),
    TO_OID(database, datdba, authid, 0),
    TO_OID(database, dattablespace, tablespace, 0),
    TO_OID(db_role_setting, setdatabase, database, OR_ZERO),
    TO_OID(db_role_setting, setrole, authid, OR_ZERO),
    TO_OID(default_acl, defaclrole, authid, 0),
    TO_OID(default_acl, defaclnamespace, namespace, OR_ZERO),
    TO_OID(depend, classid, class, 0),
    TO_OID(depend, refclassid, class, 0),
    TO_OID(description, classoid, class, 0),
    TO_OID(enum, enumtypid, type, 0),
    TO_OID(index, indexrelid, class, 0),
    TO_OID(index, indrelid, class, 0),
    TO_OID(index, indcollation, collation, IN_ARRAY | OR_ZERO),
    TO_COLUMN(index, indrelid, indkey, IN_ARRAY | OR_ZERO),
    TO_OID(language, lanowner, authid, 0),
    TO_OID(namespace, nspowner, authid, 0),
    TO_OID(operator, oprnamespace, namespace, 0),
    TO_OID(operator, oprowner, authid, 0),
    TO_OID(proc, pronamespace, namespace, 0),
    TO_OID(proc, proowner, authid, 0),
    TO_OID(proc, prolang, language, 0),
    TO_OID(rewrite, ev_class, class, 0),
    TO_OID(sequence, seqrelid, class, 0),
    TO_OID(sequence, seqtypid, type, 0),
    TO_OID(tablespace, spcowner, authid, 0),
    TO_OID(type, typnamespace, namespace, 0),
    TO_OID(type, typowner, authid, 0),
    TO_OID(type, typelem, type, OR_ZERO),
    TO_OID(type, typarray, type, OR_ZERO),
    TO_OID(type, typinput, proc, 0),
    TO_OID(type, typoutput, proc, 0),
    TO_OID(type, typreceive, proc, OR_ZERO),
    TO_OID(type, typsend, proc, OR_ZERO),
    TO_OID(type, typbasetype, type, OR_ZERO),
    TO_OID(type, typcollation, collation, OR_ZERO),
};

static enum status catalog_references(ROWS_ARGS)
{
    const struct catalog_reference *r = &references[s->n_rows];
    struct datum row[FUNC_COLUMNS_MAX];
    enum status st = ST_OK;

    if (s->n_rows == sizeof references / sizeof references[0])
        return ST_NOTFOUND;
    for (size_t i = 0; i < 4; i++)
        TRY(datum_input(reference_columns.types[i], bytes_str(r->texts[i]), s->env, mem, &row[i],
                        err));
    row[4] = datum_bool((r->flags & IN_ARRAY) != 0);
    row[5] = datum_bool((r->flags & OR_ZERO) != 0);
    TRY(func_put_row(&reference_columns, row, s->env, mem, out, err));
out:
    return st;
}

#define F(fname, r, cols, fn, a, b, c)                                               \
    {                                                                                \
        .name = fname, .n_args = 3, .args = {a, b, c}, .result = r, .columns = cols, \
        .volatility = FUNC_STABLE, .call = fn                                        \
    }
#define OF_ADDRESS(fname, r, cols, fn) F(fname, r, cols, fn, TYPE_OID, TYPE_OID, TYPE_INT4)

static const struct func table[] = {
    OF_ADDRESS("pg_describe_object", TYPE_TEXT, NULL, describe_object),
    OF_ADDRESS("pg_identify_object", TYPE_RECORD, &identity_columns, identify_object),
    OF_ADDRESS("pg_identify_object_as_address", TYPE_RECORD, &names_columns, object_names),
    F("pg_get_object_address", TYPE_RECORD, &address_columns, object_address, TYPE_TEXT,
      TYPE_ARRAY_OF(TEXT), TYPE_ARRAY_OF(TEXT)),
    {.name = "pg_get_catalog_foreign_keys",
     .result = TYPE_RECORD,
     .columns = &reference_columns,
     .gives_rows = true,
     .volatility = FUNC_STABLE,
     .next = catalog_references},
};

const struct func_table func_address_table = {table, sizeof table / sizeof table[0]};
