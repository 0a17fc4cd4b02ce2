/* From a built-in type as it is written to the type and its modifier. */
#include <string.h>

#include "base/check.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"
#include "sql/types/cast.h"

/* The modifiers as integers; false if they are none. */
static bool int_mods(const struct type_name *name, int64_t out[TYPE_MODS_MAX])
{
    if (name->mods.n > TYPE_MODS_MAX)
        return false;
    for (size_t i = 0; i < name->mods.n; i++) {
        const struct expr *e = name->mods.items[i];

        if (e->kind != EXPR_CONST || e->konst.value.null || e->konst.value.type != TYPE_INT4)
            return false;
        out[i] = e->konst.value.i;
    }
    return true;
}

/* float(n): real up to 24 binary digits, double precision up to 53. */
static enum status float_mod(const int64_t *mods, size_t n, enum sql_type *out, struct err *err)
{
    const char *why = n != 1         ? "invalid type modifier"
                      : mods[0] < 1  ? "precision for type float must be at least 1 bit"
                      : mods[0] > 53 ? "precision for type float must be less than 54 bits"
                                     : NULL;

    if (why != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", why);
    *out = mods[0] <= 24 ? TYPE_FLOAT4 : TYPE_FLOAT8;
    return ST_OK;
}

static enum status typmod_of(const struct type_name *name, enum sql_type *io_type, int32_t *out,
                             struct err *err)
{
    int64_t mods[TYPE_MODS_MAX];
    size_t n = int_mods(name, mods) ? name->mods.n : 0;

    if (strcmp(name->name, "float") == 0)
        return float_mod(mods, n, io_type, err);
    if (type_ops(*io_type)->typmod_in != NULL)
        return type_ops(*io_type)->typmod_in(mods, n, out, err);
    return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                   "type modifier is not allowed for type \"%s\"", name->name);
}

/* Types that PostgreSQL's users know: theirs is no mistake in writing. */
static bool is_later(const char *name)
{
    static const char *const names[] = {
        "box",  "cid",   "circle",  "event_trigger", "line",    "lseg",        "money",
        "path", "point", "polygon", "xml",           "aclitem", "pg_snapshot", "txid_snapshot"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (strcmp(name, names[i]) == 0)
            return true;
    return false;
}

enum status type_name_resolve(const struct type_name *name, enum sql_type *out_type,
                              int32_t *out_typmod, struct err *err)
{
    enum sql_type type;
    int32_t typmod = -1;

    if ((name->schema != NULL && strcmp(name->schema, "pg_catalog") != 0) ||
        !type_by_name(name->name, &type)) {
        if (is_later(name->name)) {
            (void)reject_at(err, name->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                            "type \"%s\" is not supported yet", name->name);
            return err_hint(err, "Store such values as text or jsonb.");
        }
        return reject_at(err, name->pos, SQLSTATE_UNDEFINED_OBJECT,
                         "type \"%s%s%s\" does not exist", name->schema == NULL ? "" : name->schema,
                         name->schema == NULL ? "" : ".", name->name);
    }
    if (name->setof)
        return reject_at(err, name->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "sets of type \"%s\" are not supported", name->name);
    if (name->mods.n > 0 && typmod_of(name, &type, &typmod, err) != ST_OK)
        return err_position(err, name->pos);
    *out_type = name->array_dims > 0 ? type_array_of(type) : type;
    *out_typmod = typmod;
    return ST_OK;
}
