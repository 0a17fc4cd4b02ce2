/*
 * pg_opclass and pg_opfamily. Every index uses the default order of its key types, so these list
 * one B-tree class and one hash class for each type, and the classes of inverted indexes, under
 * PostgreSQL's names. The other classes that an index can declare order in the same way.
 * Those of hash indexes and of extensions have oids of their own.
 */
#include "sql/catalog/declared_options.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/term_class.h"
#include "sql/func/func_poly.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/multirange.h"

PG_TABLE(opclass, PG_OPCLASS);
PG_TABLE(opfamily, PG_OPFAMILY);

static const struct opclass {
    uint32_t oid;
    const char *name;
    uint32_t family_oid;
    const char *family;
    enum sql_type type;
} classes[] = {
    {10000, "array_ops", 397, "array_ops", FUNC_ARRAY},
    {10002, "bit_ops", 423, "bit_ops", TYPE_BIT},
    {10003, "bool_ops", 424, "bool_ops", TYPE_BOOL},
    {10004, "bpchar_ops", 426, "bpchar_ops", TYPE_BPCHAR},
    {10006, "bytea_ops", 428, "bytea_ops", TYPE_BYTEA},
    {10007, "char_ops", 429, "char_ops", TYPE_CHAR},
    {12962, "citext_ops", 12963, "citext_ops", TYPE_CITEXT},
    {3122, "date_ops", 434, "datetime_ops", TYPE_DATE},
    {10069, "enum_ops", 3522, "enum_ops", TYPE_ENUM},
    {10012, "float4_ops", 1970, "float_ops", TYPE_FLOAT4},
    {3123, "float8_ops", 1970, "float_ops", TYPE_FLOAT8},
    {10015, "inet_ops", 1974, "network_ops", TYPE_INET},
    {1979, "int2_ops", 1976, "integer_ops", TYPE_INT2},
    {1978, "int4_ops", 1976, "integer_ops", TYPE_INT4},
    {3124, "int8_ops", 1976, "integer_ops", TYPE_INT8},
    {10022, "interval_ops", 1982, "interval_ops", TYPE_INTERVAL},
    {10088, "jsonb_ops", 4033, "jsonb_ops", TYPE_JSONB},
    {10026, "macaddr8_ops", 3371, "macaddr8_ops", TYPE_MACADDR8},
    {10024, "macaddr_ops", 1984, "macaddr_ops", TYPE_MACADDR},
    {10028, "name_ops", 1994, "text_ops", TYPE_NAME},
    {3125, "numeric_ops", 1988, "numeric_ops", TYPE_NUMERIC},
    {1981, "oid_ops", 1989, "oid_ops", TYPE_OID},
    {10032, "oidvector_ops", 1991, "oidvector_ops", TYPE_OIDVECTOR},
    {10067, "pg_lsn_ops", 3253, "pg_lsn_ops", TYPE_LSN},
    {10076, "range_ops", 3901, "range_ops", TYPE_INT4RANGE},
    {3126, "text_ops", 1994, "text_ops", TYPE_TEXT},
    {10038, "time_ops", 1996, "time_ops", TYPE_TIME},
    {3128, "timestamp_ops", 434, "datetime_ops", TYPE_TIMESTAMP},
    {3127, "timestamptz_ops", 434, "datetime_ops", TYPE_TIMESTAMPTZ},
    {10041, "timetz_ops", 2000, "timetz_ops", TYPE_TIMETZ},
    {10074, "tsquery_ops", 3683, "tsquery_ops", TYPE_TSQUERY},
    {10071, "tsvector_ops", 3626, "tsvector_ops", TYPE_TSVECTOR},
    {10065, "uuid_ops", 2968, "uuid_ops", TYPE_UUID},
    {10043, "varbit_ops", 2002, "varbit_ops", TYPE_VARBIT},
    {10034, "record_ops", 2994, "record_ops", TYPE_RECORD},
    {10080, "multirange_ops", 4199, "multirange_ops", TYPE_INT4MULTIRANGE},
    {12966, "btree_hstore_ops", 12966, "btree_hstore_ops", TYPE_HSTORE},
};
/* The classes that are no default. */
static const struct other_class {
    uint32_t method;
    struct opclass class;
} others[] = {
    {PG_OID_BTREE, {4217, "text_pattern_ops", 2095, "text_pattern_ops", TYPE_TEXT}},
    {PG_OID_BTREE, {4218, "varchar_pattern_ops", 2095, "text_pattern_ops", TYPE_TEXT}},
    {PG_OID_BTREE, {4219, "bpchar_pattern_ops", 2097, "bpchar_pattern_ops", TYPE_BPCHAR}},
    {PG_OID_BTREE, {10044, "varchar_ops", 1994, "text_ops", TYPE_TEXT}},
    {PG_OID_BTREE, {10008, "cidr_ops", 1974, "network_ops", TYPE_INET}},
    {PG_OID_BTREE, {10036, "record_image_ops", 3194, "record_image_ops", TYPE_RECORD}},
    {PG_OID_BTREE, {12968, "citext_pattern_ops", 12968, "citext_pattern_ops", TYPE_CITEXT}},
    {PG_OID_GIST, {12969, "gist_trgm_ops", 12969, "gist_trgm_ops", TYPE_TEXT}},
};
enum {
    N_CLASSES = sizeof classes / sizeof classes[0],
    N_OTHERS = sizeof others / sizeof others[0],
    BTREE_GIN_FIRST_OID = 12971,
    HASH_FIRST_OID = 10100 /* of the classes, and of their families */
};

static const uint32_t gin_families[] = {
    [TERMS_ARRAY] = 2745, [TERMS_JSONB] = 4036, [TERMS_JSONB_PATH] = 4037, [TERMS_TSVECTOR] = 3659};

/* Returns the type whose class also serves `type`. */
static enum sql_type class_type(enum sql_type type)
{
    if (type_is_array(type) || type == TYPE_INT2VECTOR)
        return FUNC_ARRAY;
    if ((type >= TYPE_REGCLASS && type <= TYPE_REGROLE) || type == TYPE_REGCONFIG ||
        type == TYPE_XID)
        return TYPE_OID;
    if (type_is_range(type))
        return TYPE_INT4RANGE;
    if (type_is_multirange(type))
        return TYPE_INT4MULTIRANGE;
    if (type_is_row(type))
        return TYPE_RECORD;
    if (type == TYPE_CIDR)
        return TYPE_INET;
    return type == TYPE_VARCHAR ? TYPE_TEXT : type_kind(type);
}

uint32_t pg_opclass_of(enum sql_type type)
{
    for (size_t i = 0; i < N_CLASSES; i++) {
        if (classes[i].type == class_type(type))
            return classes[i].oid;
    }
    return 0;
}

const char *pg_opclass_name(enum sql_type type)
{
    for (size_t i = 0; i < N_CLASSES; i++) {
        if (classes[i].type == class_type(type))
            return classes[i].name;
    }
    return "";
}

static uint32_t input_type(enum sql_type type)
{
    return func_declared(type_is_range(type)        ? FUNC_RANGE
                         : type_is_multirange(type) ? FUNC_MULTIRANGE
                                                    : type)
        .oid;
}

uint32_t pg_method_of(const struct index *ix)
{
    const char *name = index_method_name(ix);

    return strcmp(name, "gist") == 0   ? PG_OID_GIST
           : strcmp(name, "brin") == 0 ? PG_OID_BRIN
           : index_is_hash(ix)         ? PG_OID_HASH
           : index_is_inverted(ix)     ? PG_OID_GIN
                                       : PG_OID_BTREE;
}

/* Returns 0 if the catalog has no class of this name. */
static uint32_t class_named(const char *name)
{
    for (size_t i = 0; i < N_OTHERS + N_CLASSES; i++) {
        const struct opclass *c = i < N_OTHERS ? &others[i].class : &classes[i - N_OTHERS];

        if (strcmp(c->name, name) == 0)
            return c->oid;
    }
    return 0;
}

uint32_t pg_opclass_of_part(const struct table *t, const struct index *ix, size_t i)
{
    enum sql_type type = t->columns[ix->parts[i].column].type;
    const char *declared = index_declared_class(ix, i);

    if (declared != NULL && class_named(declared) != 0)
        return class_named(declared);
    for (uint32_t k = 0; (ix->classes[i] == TERMS_SCALAR || index_is_hash(ix)) && k < N_CLASSES;
         k++)
        if (classes[k].type == class_type(type))
            return (index_is_hash(ix) ? HASH_FIRST_OID : BTREE_GIN_FIRST_OID) + k;
    return index_is_inverted(ix) ? term_class_oid(ix->classes[i]) : pg_opclass_of(type);
}

static bool is_scalar(enum sql_type type)
{
    return type != FUNC_ARRAY && term_class_default(type) == TERMS_SCALAR;
}

/* Each class of an extension has a family of its own, with the same name and oid. */
static void put_extension_class(struct virtual_rows *out, bool family,
                                const struct object *installed, const struct opclass *c,
                                bool is_default)
{
    struct datum *row = family ? PG_ROW(out, opfamily) : PG_ROW(out, opclass);

    if (family) {
        row[pg_opfamily_oid].i = c->oid;
        row[pg_opfamily_opfmethod].i = PG_OID_GIN;
        row[pg_opfamily_opfname].s = bytes_str(c->name);
        row[pg_opfamily_opfnamespace].i = pg_extension_schema(installed);
        row[pg_opfamily_opfowner].i = PG_OID_OWNER;
        return;
    }
    row[pg_opclass_oid].i = row[pg_opclass_opcfamily].i = c->oid;
    row[pg_opclass_opcmethod].i = PG_OID_GIN;
    row[pg_opclass_opcname].s = bytes_str(c->name);
    row[pg_opclass_opcnamespace].i = pg_extension_schema(installed);
    row[pg_opclass_opcowner].i = PG_OID_OWNER;
    row[pg_opclass_opcintype].i = input_type(c->type);
    row[pg_opclass_opcdefault].b = is_default;
}

/* Calls put_extension_class() for the classes of the installed extensions. */
static void put_extension_classes(struct virtual_rows *out, bool family, const struct catalog *c)
{
    const struct object *trgm = extension_installed(c, term_class_extension(TERMS_TRIGRAM));
    const struct object *scalar = extension_installed(c, term_class_extension(TERMS_SCALAR));
    const struct object *hstore = extension_installed(c, term_class_extension(TERMS_HSTORE));

    if (trgm != NULL)
        put_extension_class(out, family, trgm,
                            &(struct opclass){.oid = term_class_oid(TERMS_TRIGRAM),
                                              .name = term_class_name(TERMS_TRIGRAM),
                                              .type = TYPE_TEXT},
                            false);
    if (hstore != NULL)
        put_extension_class(out, family, hstore,
                            &(struct opclass){.oid = term_class_oid(TERMS_HSTORE),
                                              .name = term_class_name(TERMS_HSTORE),
                                              .type = TYPE_HSTORE},
                            true);
    for (uint32_t k = 0; scalar != NULL && k < N_CLASSES; k++) {
        struct opclass one = classes[k];

        one.oid = BTREE_GIN_FIRST_OID + k;
        if (is_scalar(one.type))
            put_extension_class(out, family, scalar, &one, true);
    }
}

void pg_each_extension_class(const struct catalog *c,
                             void (*fn)(void *arg, uint32_t oid, const struct object *installed),
                             void *arg)
{
    const struct object *trgm = extension_installed(c, term_class_extension(TERMS_TRIGRAM));
    const struct object *scalar = extension_installed(c, term_class_extension(TERMS_SCALAR));
    const struct object *hstore = extension_installed(c, term_class_extension(TERMS_HSTORE));

    if (trgm != NULL && !extension_is_staged(c, trgm))
        fn(arg, term_class_oid(TERMS_TRIGRAM), trgm);
    if (hstore != NULL && !extension_is_staged(c, hstore))
        fn(arg, term_class_oid(TERMS_HSTORE), hstore);
    for (uint32_t k = 0; scalar != NULL && k < N_CLASSES; k++)
        if (is_scalar(classes[k].type) && !extension_is_staged(c, scalar))
            fn(arg, BTREE_GIN_FIRST_OID + k, scalar);
}

static const struct opclass *first_of_family(const struct opclass *c)
{
    const struct opclass *first = classes;

    while (first->family_oid != c->family_oid)
        first++;
    return first;
}

static uint32_t hash_oid(const struct opclass *c)
{
    return HASH_FIRST_OID + (uint32_t)(c - classes);
}

static struct datum *put_class(struct virtual_rows *out, const struct opclass *c, bool is_hash)
{
    struct datum *row = PG_ROW(out, opclass);

    row[pg_opclass_oid].i = is_hash ? hash_oid(c) : c->oid;
    row[pg_opclass_opcmethod].i = is_hash ? PG_OID_HASH : PG_OID_BTREE;
    row[pg_opclass_opcname].s = bytes_str(c->name);
    row[pg_opclass_opcnamespace].i = PG_OID_CATALOG;
    row[pg_opclass_opcowner].i = PG_OID_OWNER;
    row[pg_opclass_opcfamily].i = is_hash ? hash_oid(first_of_family(c)) : c->family_oid;
    row[pg_opclass_opcintype].i = input_type(c->type);
    row[pg_opclass_opcdefault].b = true;
    return row;
}

static enum status fill_opclass(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    (void)err;
    put_extension_classes(out, false, from->catalog);
    for (const struct opclass *c = classes; c < classes + N_CLASSES; c++) {
        (void)put_class(out, c, false);
        (void)put_class(out, c, true);
    }
    for (const struct other_class *o = others; o < others + N_OTHERS; o++) {
        struct datum *row = put_class(out, &o->class, false);

        row[pg_opclass_opcmethod].i = o->method;
        row[pg_opclass_opcdefault].b = false;
    }
    for (enum term_class c = TERMS_ARRAY; c <= TERMS_TSVECTOR; c++) {
        struct datum *row = PG_ROW(out, opclass);

        row[pg_opclass_oid].i = term_class_oid(c);
        row[pg_opclass_opcmethod].i = PG_OID_GIN;
        row[pg_opclass_opcname].s = bytes_str(term_class_name(c));
        row[pg_opclass_opcnamespace].i = PG_OID_CATALOG;
        row[pg_opclass_opcowner].i = PG_OID_OWNER;
        row[pg_opclass_opcfamily].i = gin_families[c];
        row[pg_opclass_opcintype].i = func_declared(c == TERMS_ARRAY      ? FUNC_ARRAY
                                                    : c == TERMS_TSVECTOR ? TYPE_TSVECTOR
                                                                          : TYPE_JSONB)
                                          .oid;
        row[pg_opclass_opcdefault].b = c != TERMS_JSONB_PATH;
    }
    return ST_OK;
}

static void put_family(struct virtual_rows *out, uint32_t oid, uint32_t method, const char *name)
{
    struct datum *row = PG_ROW(out, opfamily);

    row[pg_opfamily_oid].i = oid;
    row[pg_opfamily_opfmethod].i = method;
    row[pg_opfamily_opfname].s = bytes_str(name);
    row[pg_opfamily_opfnamespace].i = PG_OID_CATALOG;
    row[pg_opfamily_opfowner].i = PG_OID_OWNER;
}

static enum status fill_opfamily(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    (void)err;
    put_extension_classes(out, true, from->catalog);
    for (const struct opclass *c = classes; c < classes + N_CLASSES; c++) {
        if (first_of_family(c) != c)
            continue;
        put_family(out, c->family_oid, PG_OID_BTREE, c->family);
        put_family(out, hash_oid(c), PG_OID_HASH, c->family);
    }
    for (const struct other_class *o = others; o < others + N_OTHERS; o++) {
        if (strcmp(o->class.name, o->class.family) == 0)
            put_family(out, o->class.family_oid, o->method, o->class.family);
    }
    for (enum term_class c = TERMS_ARRAY; c <= TERMS_TSVECTOR; c++)
        put_family(out, gin_families[c], PG_OID_GIN, term_class_name(c));
    return ST_OK;
}

static const struct pg_table tables[] = {
    PG_ENTRY(2616, 'r', opclass, fill_opclass),
    PG_ENTRY(2753, 'r', opfamily, fill_opfamily),
};
const struct pg_tables pg_opclasses = {tables, sizeof tables / sizeof tables[0]};
