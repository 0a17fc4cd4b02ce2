/* pg_type, pg_enum and pg_range: the types that there always are, and those of users. */
#include "sql/catalog/domain_base.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
#include "sql/func/func_poly.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/multirange.h"
#include "sql/types/type_name.h"
#include "sql/types/type_ops.h"

PG_TABLE(type, PG_TYPE);
PG_TABLE(enum, PG_ENUM);
PG_TABLE(range, PG_RANGE);

/* As PostgreSQL calls them inside; arrays have a _ before the name of their items. */
static const char *const type_names[TYPE_ARRAYS] = {[TYPE_UNKNOWN] = "unknown",
                                                    [TYPE_BOOL] = "bool",
                                                    [TYPE_INT2] = "int2",
                                                    [TYPE_INT4] = "int4",
                                                    [TYPE_INT8] = "int8",
                                                    [TYPE_FLOAT4] = "float4",
                                                    [TYPE_FLOAT8] = "float8",
                                                    [TYPE_NUMERIC] = "numeric",
                                                    [TYPE_TEXT] = "text",
                                                    [TYPE_VARCHAR] = "varchar",
                                                    [TYPE_BPCHAR] = "bpchar",
                                                    [TYPE_BYTEA] = "bytea",
                                                    [TYPE_TIMESTAMPTZ] = "timestamptz",
                                                    [TYPE_TIMESTAMP] = "timestamp",
                                                    [TYPE_DATE] = "date",
                                                    [TYPE_TIME] = "time",
                                                    [TYPE_TIMETZ] = "timetz",
                                                    [TYPE_INTERVAL] = "interval",
                                                    [TYPE_UUID] = "uuid",
                                                    [TYPE_BIT] = "bit",
                                                    [TYPE_VARBIT] = "varbit",
                                                    [TYPE_JSON] = "json",
                                                    [TYPE_JSONB] = "jsonb",
                                                    [TYPE_JSONPATH] = "jsonpath",
                                                    [TYPE_OID] = "oid",
                                                    [TYPE_REGCLASS] = "regclass",
                                                    [TYPE_REGTYPE] = "regtype",
                                                    [TYPE_REGPROC] = "regproc",
                                                    [TYPE_REGPROCEDURE] = "regprocedure",
                                                    [TYPE_REGOPER] = "regoper",
                                                    [TYPE_REGOPERATOR] = "regoperator",
                                                    [TYPE_REGNAMESPACE] = "regnamespace",
                                                    [TYPE_REGCOLLATION] = "regcollation",
                                                    [TYPE_REGROLE] = "regrole",
                                                    [TYPE_NAME] = "name",
                                                    [TYPE_CHAR] = "char",
                                                    [TYPE_INT2VECTOR] = "int2vector",
                                                    [TYPE_OIDVECTOR] = "oidvector",
                                                    [TYPE_REFCURSOR] = "refcursor",
                                                    [TYPE_RECORD] = "record",
                                                    [TYPE_ENUM] = "enum",
                                                    [TYPE_TID] = "tid",
                                                    [TYPE_CIDR] = "cidr",
                                                    [TYPE_INET] = "inet",
                                                    [TYPE_MACADDR] = "macaddr",
                                                    [TYPE_MACADDR8] = "macaddr8",
                                                    [TYPE_INT4RANGE] = "int4range",
                                                    [TYPE_INT8RANGE] = "int8range",
                                                    [TYPE_NUMRANGE] = "numrange",
                                                    [TYPE_TSRANGE] = "tsrange",
                                                    [TYPE_TSTZRANGE] = "tstzrange",
                                                    [TYPE_DATERANGE] = "daterange",
                                                    [TYPE_CITEXT] = "citext",
                                                    [TYPE_TSVECTOR] = "tsvector",
                                                    [TYPE_TSQUERY] = "tsquery",
                                                    [TYPE_REGCONFIG] = "regconfig",
                                                    [TYPE_XID] = "xid",
                                                    [TYPE_LSN] = "pg_lsn"};

const char *pg_type_name(enum sql_type t, struct arena *mem)
{
    t = type_kind(t);
    if (type_is_array(t))
        return arena_printf(mem, "_%s", pg_type_name(type_item_of(t), mem));
    return type_names[t] != NULL ? type_names[t] : type_info(t)->name;
}

struct pg_layout pg_layout(enum sql_type t)
{
    bool array = type_is_array(t);
    enum sql_type one = array ? type_item_of(t) : t;
    int16_t len = one == TYPE_NAME       ? 64
                  : one == TYPE_INTERVAL ? 16
                  : one == TYPE_TIMETZ   ? 12
                                         : type_info(one)->wire_len;
    bool mac = one == TYPE_MACADDR || one == TYPE_MACADDR8;
    bool wide = (len == 8 && !mac) || one == TYPE_INTERVAL || one == TYPE_TIMETZ ||
                type_is_row(one) || one == TYPE_INT8RANGE || one == TYPE_TSRANGE ||
                one == TYPE_TSTZRANGE || one == TYPE_INT8MULTIRANGE || one == TYPE_TSMULTIRANGE ||
                one == TYPE_TSTZMULTIRANGE;
    struct pg_layout out = {.len = array ? -1 : len};

    out.align = wide ? 'd' : array || mac || len == 4 || len < 0 ? 'i' : len == 2 ? 's' : 'c';
    out.storage = array                                                         ? 'x'
                  : len > 0 || one == TYPE_INT2VECTOR || one == TYPE_OIDVECTOR  ? 'p'
                  : one == TYPE_NUMERIC || one == TYPE_INET || one == TYPE_CIDR ? 'm'
                                                                                : 'x';
    out.collation = one == TYPE_NAME                  ? PG_OID_COLLATION_C
                    : type_info(one)->category == 'S' ? PG_OID_COLLATION_DEFAULT
                                                      : 0;
    return out;
}

static struct datum *put_type(struct virtual_rows *out, enum sql_type t)
{
    const struct type_info *info = type_info(t);
    struct datum *row = PG_ROW(out, type);
    struct pg_layout layout = pg_layout(t);
    bool array = type_is_array(t);
    enum sql_type behind = type_array_behind(t);

    row[pg_type_oid].i = type_oid(t);
    row[pg_type_typname].s = bytes_str(pg_type_name(t, out->mem));
    row[pg_type_typnamespace].i = PG_OID_CATALOG;
    row[pg_type_typowner].i = PG_OID_OWNER;
    row[pg_type_typlen].i = layout.len;
    row[pg_type_typbyval].b =
        layout.len > 0 && layout.len <= 8 && t != TYPE_MACADDR && t != TYPE_MACADDR8;
    row[pg_type_typtype].s = bytes_str(type_is_record(t) && type_user_id(t) == 0 ? "p"
                                       : type_is_range(t)                        ? "r"
                                       : type_is_multirange(t)                   ? "m"
                                                                                 : "b");
    row[pg_type_typcategory].s = pg_letter(out->mem, info->category);
    row[pg_type_typispreferred].b = type_ops(t)->preferred;
    row[pg_type_typisdefined].b = true;
    row[pg_type_typdelim].s = bytes_str(",");
    row[pg_type_typelem].i = type_is_array(behind) ? type_oid(type_item_of(behind)) : 0;
    row[pg_type_typarray].i = array ? 0 : type_oid(type_array_of(t));
    row[pg_type_typinput].i = pg_io_oid(t, PG_INPUT);
    row[pg_type_typoutput].i = pg_io_oid(t, PG_OUTPUT);
    row[pg_type_typreceive].i = pg_io_oid(t, PG_RECEIVE);
    row[pg_type_typsend].i = pg_io_oid(t, PG_SEND);
    row[pg_type_typalign].s = pg_letter(out->mem, layout.align);
    row[pg_type_typstorage].s = pg_letter(out->mem, layout.storage);
    row[pg_type_typtypmod].i = -1;
    row[pg_type_typcollation].i = layout.collation;
    return row;
}

/* Whose name users have chosen. */
static void name_type(const struct virtual_source *from, struct datum *row, const struct object *o,
                      struct arena *mem)
{
    bool array = row[pg_type_typelem].i != 0;

    row[pg_type_typname].s = bytes_str(array ? arena_printf(mem, "_%s", o->name) : o->name);
    row[pg_type_typnamespace].i = pg_oid(o->schema);
    row[pg_type_typowner].i = pg_role_oid(o->owner);
    if (array)
        row[pg_type_typcategory].s = bytes_str("A");
    else if (object_is_type(o))
        pg_put_acl(&row[pg_type_typacl], from, o, mem);
}

/* Values are those of the type below; the domain has its number all the same. */
static void put_domain(const struct virtual_source *from, struct virtual_rows *out,
                       const struct object *o)
{
    const struct domain *d = o->domain, *over = domain_of(from->catalog, d->over);
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};
    enum sql_type type = type_user(TYPE_ENUM, o->id);
    struct datum *row = put_type(out, d->base);
    const char *text;

    row[pg_type_typelem].i = 0;
    name_type(from, row, o, out->mem);
    row[pg_type_oid].i = type_oid(type);
    row[pg_type_typtype].s = bytes_str("d");
    if (type_is_composite(d->base))
        row[pg_type_typcategory].s = bytes_str("C");
    row[pg_type_typispreferred].b = false;
    row[pg_type_typarray].i = type_is_array(d->base) ? 0 : type_oid(type_array_of(type));
    row[pg_type_typnotnull].b = d->not_null;
    row[pg_type_typbasetype].i = type_oid(domain_declared_base(from->catalog, d));
    row[pg_type_typtypmod].i = over == NULL ? d->typmod : -1;
    if (d->collation != 0)
        row[pg_type_typcollation].i = d->collation;
    text = pg_domain_default_text(&source, d);
    if (text == NULL && domain_inherits_default(from->catalog, d))
        text = "NULL"; /* or the load of a dump would copy the default of the domain below */
    pg_put_text(&row[pg_type_typdefault], text);
    pg_put_text(&row[pg_type_typdefaultbin], text);
    if (!type_is_array(d->base))
        name_type(from, put_type(out, type_array_of(type)), o, out->mem);
}

/* A composite type, or that of the rows of a table or a view. */
static void put_row_type(const struct virtual_source *from, struct virtual_rows *out,
                         const struct object *o)
{
    enum sql_type type = names_row_type_number(o);
    struct datum *row = put_type(out, TYPE_RECORD);

    name_type(from, row, o, out->mem);
    row[pg_type_oid].i = type_oid(type);
    row[pg_type_typtype].s = bytes_str("c");
    row[pg_type_typcategory].s = bytes_str("C");
    row[pg_type_typrelid].i = pg_oid(o->id);
    row[pg_type_typarray].i = type_oid(type_array_of(type));
    name_type(from, put_type(out, type_array_of(type)), o, out->mem);
}

/* The type of an extension is listed only where that is installed. */
static void put_builtin(const struct virtual_source *from, struct virtual_rows *out,
                        enum sql_type t)
{
    const struct extension *e = extension_by_id(type_mark_id(t));
    const struct object *installed = extension_installed(from->catalog, e);

    if (e == NULL)
        (void)put_type(out, t);
    else if (installed != NULL)
        put_type(out, t)[pg_type_typnamespace].i = pg_extension_schema(installed);
}

/* A type that only the definition of a function can have. */
static void put_pseudo_type(const struct virtual_source *from, struct virtual_rows *out,
                            uint32_t oid, const char *name)
{
    struct datum *row;

    if (name[0] == '"')
        name = arena_strndup(out->mem, name + 1, strlen(name) - 2);
    if (!scope_has_builtin(from, oid, name))
        return;
    row = put_type(out, TYPE_INT4);
    row[pg_type_oid].i = oid;
    row[pg_type_typname].s = bytes_str(name);
    row[pg_type_typtype].s = bytes_str("p");
    row[pg_type_typcategory].s = bytes_str("P");
    row[pg_type_typarray].i = row[pg_type_typinput].i = row[pg_type_typoutput].i = 0;
    row[pg_type_typreceive].i = row[pg_type_typsend].i = 0;
}

static void put_system_row_type(void *arg, const struct pg_table *t)
{
    const struct system_rows *rows = arg;
    struct datum *row;

    if (!scope_has_builtin(rows->from, pg_table_row_type(t), t->table.name) &&
        !scope_has_builtin(rows->from, t->oid, t->table.name))
        return;
    row = put_type(rows->out, TYPE_RECORD);
    row[pg_type_oid].i = pg_table_row_type(t);
    row[pg_type_typname].s = bytes_str(t->table.name);
    row[pg_type_typnamespace].i = pg_table_schema(t);
    row[pg_type_typtype].s = bytes_str("c");
    row[pg_type_typcategory].s = bytes_str("C");
    row[pg_type_typrelid].i = t->oid;
    row[pg_type_typarray].i = 0;
}

static enum status fill_type(const struct virtual_source *from, struct virtual_rows *out,
                             struct err *err)
{
    (void)err;
    for (int t = TYPE_UNKNOWN + 1; t < TYPE_COUNT; t++)
        if (t != TYPE_ENUM && t != TYPE_ARRAY_OF(ENUM) &&
            scope_has_builtin(from, type_oid((enum sql_type)t),
                              pg_type_name((enum sql_type)t, out->mem)))
            put_builtin(from, out, (enum sql_type)t);
    for (uint32_t oid = FUNC_OID_VOID; oid <= FUNC_OID_TRIGGER; oid++)
        put_pseudo_type(from, out, oid, func_result_only_name(oid));
    for (uint32_t i = 0, oid; (oid = func_polymorphic_oid_at(i)) != 0; i++)
        put_pseudo_type(from, out, oid, func_polymorphic_name(oid));
    pg_each_table(put_system_row_type, &(struct system_rows){from, out});
    for (size_t i = 0; i < scope_n_objects(from); i++) {
        const struct object *o = scope_object_by_id(from, i);
        struct datum *row;

        if (o->domain != NULL)
            put_domain(from, out, o);
        if (names_row_type_number(o) != TYPE_UNKNOWN)
            put_row_type(from, out, o);
        if (o->labels == NULL)
            continue;
        row = put_type(out, type_user(TYPE_ENUM, o->id));
        row[pg_type_typtype].s = bytes_str("e");
        name_type(from, row, o, out->mem);
        name_type(from, put_type(out, type_array_of(type_user(TYPE_ENUM, o->id))), o, out->mem);
    }
    return ST_OK;
}

static enum status fill_enum(const struct virtual_source *from, struct virtual_rows *out,
                             struct err *err)
{
    const struct enum_defs *all = &from->catalog->enums;
    uint32_t n_large = 0;

    (void)err;
    for (size_t i = 0; i < all->n; i++) {
        const struct enum_def *e = &all->items[i];

        for (size_t k = 0; k < e->n_labels; k++) {
            struct datum *row = PG_ROW(out, enum);

            row[pg_enum_oid].i = pg_label_oid(from->catalog, e->id, e->labels[k].id, &n_large);
            row[pg_enum_enumtypid].i = type_oid(type_user(TYPE_ENUM, e->id));
            row[pg_enum_enumsortorder].d = (double)k + 1;
            row[pg_enum_enumlabel].s = bytes_str(e->labels[k].name);
        }
    }
    return ST_OK;
}

static enum status fill_range(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    (void)from, (void)err;
    for (enum sql_type t = TYPE_INT4RANGE; type_is_range(t); t++) {
        struct datum *row = PG_ROW(out, range);

        row[pg_range_rngtypid].i = type_oid(t);
        row[pg_range_rngsubtype].i = type_oid(range_subtype(t));
        row[pg_range_rngmultitypid].i = type_oid(multirange_type_of(t));
        row[pg_range_rngsubopc].i = pg_opclass_of(range_subtype(t));
    }
    return ST_OK;
}

static const struct pg_table tables[] = {PG_ENTRY(PG_OID_TYPE, 'r', type, fill_type),
                                         PG_ENTRY(3501, 'r', enum, fill_enum),
                                         PG_ENTRY(3541, 'r', range, fill_range)};
const struct pg_tables pg_types = {tables, sizeof tables / sizeof tables[0]};
