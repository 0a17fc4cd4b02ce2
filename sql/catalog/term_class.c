#include "sql/catalog/term_class.h"

#include "sql/catalog/row.h"

static const struct {
    const char *name;
    uint32_t oid;
    unsigned ops; /* a bit for each enum term_op */
} classes[] = {[TERMS_ARRAY] = {"array_ops", 10064,
                                1 << TERM_CONTAINS | 1 << TERM_CONTAINED | 1 << TERM_OVERLAPS |
                                    1 << TERM_EQUALS},
               [TERMS_JSONB] = {"jsonb_ops", 10090,
                                1 << TERM_CONTAINS | 1 << TERM_HAS_KEY | 1 << TERM_HAS_ANY_KEY |
                                    1 << TERM_HAS_ALL_KEYS},
               [TERMS_JSONB_PATH] = {"jsonb_path_ops", 10091, 1 << TERM_CONTAINS},
               [TERMS_TSVECTOR] = {"tsvector_ops", 10073, 1 << TERM_MATCHES},
               [TERMS_TRIGRAM] = {"gin_trgm_ops", 12970,
                                  1 << TERM_LIKE | 1 << TERM_SIMILAR | 1 << TERM_EQUALS},
               [TERMS_HSTORE] = {"gin_hstore_ops", 12967,
                                 1 << TERM_CONTAINS | 1 << TERM_HAS_KEY | 1 << TERM_HAS_ANY_KEY |
                                     1 << TERM_HAS_ALL_KEYS},
               /* These two have a name and an oid for each type. */
               [TERMS_SCALAR] = {"btree_gin", 0, 1 << TERM_EQUALS},
               [TERMS_HASH] = {"hash", 0, 0}}; /* it is scanned in spans, not searched */

const char *term_class_name(enum term_class class)
{
    return classes[class].name;
}

uint32_t term_class_oid(enum term_class class)
{
    return classes[class].oid;
}

enum term_class term_class_named(const char *name)
{
    for (enum term_class c = TERMS_ARRAY; c <= TERMS_TRIGRAM; c++)
        if (strcmp(classes[c].name, name) == 0)
            return c;
    return strcmp(name, classes[TERMS_HSTORE].name) == 0 ? TERMS_HSTORE : TERMS_NONE;
}

enum term_class term_class_default(enum sql_type type)
{
    if (type_is_array(type) &&
        row_check_key_type(&(struct column){.type = type_item_of(type)}, NULL) == ST_OK)
        return TERMS_ARRAY;
    if (type == TYPE_JSONB)
        return TERMS_JSONB;
    if (type == TYPE_HSTORE)
        return TERMS_HSTORE;
    if (type == TYPE_TSVECTOR)
        return TERMS_TSVECTOR;
    return !type_is_array(type) && row_check_key_type(&(struct column){.type = type}, NULL) == ST_OK
               ? TERMS_SCALAR
               : TERMS_NONE;
}

const struct extension *term_class_extension(enum term_class class)
{
    if (class == TERMS_TRIGRAM)
        return extension_named("pg_trgm");
    if (class == TERMS_HSTORE)
        return extension_named("hstore");
    return class == TERMS_SCALAR ? extension_named("btree_gin") : NULL;
}

bool term_class_supports(enum term_class class, enum term_op op)
{
    return (classes[class].ops >> op & 1) != 0;
}

enum status term_class_check(enum term_class class, enum sql_type type, struct err *err)
{
    if (class == TERMS_NONE)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "data type %s has no default operator class for access method \"gin\"",
                       type_info(type)->name);
    if (class == TERMS_HASH)
        return row_check_key_type(&(struct column){.type = type}, err);
    if (class == TERMS_TRIGRAM &&
        (type == TYPE_TEXT || type == TYPE_VARCHAR || type == TYPE_CITEXT))
        return ST_OK;
    if (term_class_default(type) == (class == TERMS_JSONB_PATH ? TERMS_JSONB : class))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                   "operator class \"%s\" does not accept data type %s", classes[class].name,
                   type_info(type)->name);
}

enum status terms_check_column(const struct table *t, uint16_t column, const struct column *c,
                               struct err *err)
{
    enum status st = ST_OK;

    for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++)
        for (size_t i = 0; index_is_inverted(ix) && i < ix->n_parts; i++)
            if (ix->parts[i].column == column)
                TRY(term_class_check(ix->classes[i], c->type, err));
out:
    return st;
}
