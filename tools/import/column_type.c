#include "tools/import/column_type.h"

#include "tools/import/text.h"

static const struct fixed_type {
    const char *source_names, *type, *if_unsigned;
} fixed_types[] = {
    {"tinyint bool boolean year", "smallint", NULL},
    {"smallint", "smallint", "integer"},
    {"mediumint", "integer", NULL},
    {"int integer", "integer", "bigint"},
    {"bigint", "bigint", "numeric(20,0)"},
    {"float", "real", NULL},
    {"double real", "double precision", NULL},
    {"date", "date", NULL},
    {"time", "interval", NULL},
    {"tinytext text mediumtext longtext enum set inet4 inet6", "text", NULL},
    {"json", "json", NULL},
    {"uuid", "uuid", NULL},
};

static bool is_one_of(const struct source_column *c, const char *names)
{
    return c->type != NULL && text_in_list(bytes_str(c->type), names);
}

bool column_type_is_spatial(const struct source_column *c)
{
    return is_one_of(c, "geometry point linestring polygon multipoint multilinestring multipolygon "
                        "geometrycollection geomcollection vector");
}

bool column_type_is_binary(const struct source_column *c)
{
    return is_one_of(c, "binary varbinary tinyblob blob mediumblob longblob") ||
           column_type_is_spatial(c);
}

static int or_else(int value, int fallback)
{
    return value >= 0 ? value : fallback;
}

const char *column_type_name(const struct source_column *c, struct arena *mem)
{
    if (c->type == NULL)
        return "text";
    if (column_type_is_binary(c))
        return "bytea";
    if (c->holds_json)
        return "json";
    if (is_one_of(c, "bigint") && c->holds_serial_id)
        return "bigint";
    if (is_one_of(c, "float") && c->length > 24 && c->scale < 0)
        return "double precision";
    if (is_one_of(c, "char varchar"))
        return arena_printf(mem, "character varying(%d)", c->length > 0 ? c->length : 1);
    if (is_one_of(c, "decimal numeric"))
        return arena_printf(mem, "numeric(%d,%d)", or_else(c->length, 10), or_else(c->scale, 0));
    if (is_one_of(c, "bit"))
        return arena_printf(mem, "bit(%d)", or_else(c->length, 1));
    if (is_one_of(c, "datetime timestamp"))
        return arena_printf(mem, "timestamp(%d)%s", or_else(c->length, 0),
                            is_one_of(c, "timestamp") ? " with time zone" : "");
    for (size_t i = 0; i < sizeof fixed_types / sizeof fixed_types[0]; i++) {
        const struct fixed_type *t = &fixed_types[i];

        if (is_one_of(c, t->source_names))
            return c->is_unsigned && t->if_unsigned != NULL ? t->if_unsigned : t->type;
    }
    return NULL;
}
