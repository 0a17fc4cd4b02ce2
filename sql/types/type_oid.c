/* Types as clients name them in the protocol: PostgreSQL's numbers, which drivers have compiled in. */
#include "base/check.h"
#include "sql/types/cast.h"
#include "sql/types/type_name.h"
#include "sql/types/type_spelling.h"

static const struct {
    uint32_t oid, array_oid;
    const char *name;
} types[] = {
    {29, 1012, "cid"},           {142, 143, "xml"},
    {600, 1017, "point"},        {601, 1018, "lseg"},
    {602, 1019, "path"},         {603, 1020, "box"},
    {604, 1027, "polygon"},      {628, 629, "line"},
    {718, 719, "circle"},        {790, 791, "money"},
    {1033, 1034, "aclitem"},     {1560, 1561, "bit"},
    {1562, 1563, "bit varying"}, {3769, 3770, "regdictionary"},
    {4072, 4073, "jsonpath"},    {5038, 5039, "pg_snapshot"},
    {5069, 271, "xid8"},
};

enum status type_of_param(uint32_t oid, enum sql_type *out, struct err *err)
{
    enum sql_type type = type_by_oid(oid);

    if (type != TYPE_UNKNOWN || oid == 0 || oid == type_info(TYPE_UNKNOWN)->oid) {
        *out = type;
        return ST_OK;
    }
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (types[i].oid == oid || types[i].array_oid == oid)
            return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "type \"%s%s\" is not supported yet", types[i].name,
                           types[i].oid == oid ? "" : "[]");
    }
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "type with OID %u does not exist",
                   oid);
}

const char *type_name_format(enum sql_type type, int32_t typmod, struct arena *mem)
{
    if (type_mark_id(type) != 0)
        return arena_strdup(mem, type_called(type).s);
    if (!typmod_matters(type, typmod))
        return type_info(type)->name;
    if (type_is_array(type))
        return arena_printf(mem, "%s[]", type_name_format(type_item_of(type), typmod, mem));
    return type_ops(type)->typmod_name(typmod, mem);
}

const char *type_spelling(enum sql_type type, int32_t typmod, struct arena *mem)
{
    enum sql_type item = type_is_array(type) ? type_item_of(type) : type;

    if (typmod >= 0 || (item != TYPE_BPCHAR && item != TYPE_BIT))
        return type_name_format(type, typmod, mem);
    return arena_printf(mem, "%s%s", item == TYPE_BIT ? "\"bit\"" : "bpchar",
                        item == type ? "" : "[]");
}
