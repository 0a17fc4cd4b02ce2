/* Objects of any kind: from the address that pg_depend has for one to what it is called, and back. */
#include "sql/catalog/collations.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/catalog/trigger.h"
#include "sql/parse/deparse.h"
#include "sql/reject.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/cast.h"

enum { COLUMN_OID, COLUMN_NAME }; /* of most tables; pg_attribute has its relation's oid there */
enum { PG_ATTRDEF(PG_PLACE) };
#define VIEW_RULE "_RETURN"

/* On it every name needs its schema. */
static const struct search_path no_path = {0};

/* Rows and names */

static struct virtual_rows rows_of(const struct pg_text_source *from, int64_t class, int64_t only)
{
    const struct virtual_table *t = virtual_pg_by_oid(class);
    struct virtual_source source = {.catalog = from->catalog, .env = from->env, .only = only};
    struct virtual_rows rows = {.mem = from->mem, .n_columns = t->n_columns};

    if (t->fill(&source, &rows, NULL) != ST_OK)
        rows.n = 0;
    return rows;
}

static const char *text_of(const struct pg_text_source *from, struct bytes s)
{
    return arena_strndup(from->mem, (const char *)s.ptr, s.len);
}

const char *pg_name_in(const struct pg_text_source *from, int64_t class, int64_t oid)
{
    struct virtual_rows rows = rows_of(from, class, 0);

    for (size_t i = 0; i < rows.n; i++)
        if (rows.rows[i][COLUMN_OID].i == oid)
            return text_of(from, rows.rows[i][COLUMN_NAME].s);
    return NULL;
}

static int64_t oid_among(struct virtual_rows rows, const char *name)
{
    for (size_t i = 0; i < rows.n; i++)
        if (bytes_eq(rows.rows[i][COLUMN_NAME].s, bytes_str(name)))
            return rows.rows[i][COLUMN_OID].i;
    return 0;
}

int64_t pg_oid_in(const struct pg_text_source *from, int64_t class, const char *name)
{
    return oid_among(rows_of(from, class, 0), name);
}

const char *pg_oids_in(const struct pg_text_source *from, int64_t class)
{
    struct virtual_rows rows = rows_of(from, class, 0);
    struct buf out = {0};
    const char *text;

    for (size_t i = 0; i < rows.n; i++)
        buf_printf(&out, "%s%lld", i > 0 ? "," : "", (long long)rows.rows[i][COLUMN_OID].i);
    text = arena_printf(from->mem, "{%s}", text_of(from, buf_bytes(&out)));
    buf_fini(&out);
    return text;
}

static void add(const struct pg_text_source *from, struct func_names *io, const char *name)
{
    const char **grown = arena_alloc(from->mem, (io->n + 1) * sizeof *grown);

    for (size_t i = 0; i < io->n; i++)
        grown[i] = io->items[i];
    grown[io->n++] = name;
    io->items = grown;
}

static struct func_names columns_of(const struct pg_text_source *from, int64_t relation)
{
    struct virtual_rows rows = rows_of(from, PG_OID_ATTRIBUTE, relation);
    struct func_names names = {arena_alloc(from->mem, (rows.n + 1) * sizeof *names.items), 0};

    for (size_t i = 0; i < rows.n; i++)
        if (rows.rows[i][COLUMN_OID].i == relation)
            names.items[names.n++] = text_of(from, rows.rows[i][COLUMN_NAME].s);
    return names;
}

/* public."T".a */
static const char *dotted(const struct pg_text_source *from, struct func_names names)
{
    struct buf out = {0};
    const char *text;

    for (size_t i = 0; i < names.n; i++) {
        buf_put(&out, ".", i > 0);
        deparse_ident(&out, names.items[i]);
    }
    text = text_of(from, buf_bytes(&out));
    buf_fini(&out);
    return text;
}

static const char *quoted(const struct pg_text_source *from, const char *name)
{
    return dotted(from, (struct func_names){&name, 1});
}

static const char *listed(const struct pg_text_source *from, struct func_names names)
{
    const char *text = "";

    for (size_t i = 0; i < names.n; i++)
        text = arena_printf(from->mem, "%s%s%s", text, i > 0 ? "," : "", names.items[i]);
    return text;
}

/* As regclass or its like shows it to the session; NULL: there is none. */
static const char *shown(const struct pg_text_source *from, enum sql_type reg, int64_t oid)
{
    const struct func_catalog *c = from->env->catalog;
    struct bytes name;

    return c->name_of(c->arg, reg, oid, from->mem, &name) == ST_OK ? text_of(from, name) : NULL;
}

/* With its schema, unless the standard has words for it. */
static const char *full_type_name(const struct pg_text_source *from, enum sql_type type)
{
    static const char *const worded[] = {"bigint", "bit",      "boolean",  "character",
                                         "double", "integer",  "interval", "numeric",
                                         "real",   "smallint", "time"};
    struct func_declared d = func_declared(type);
    const char *name =
        type_user_id(type) != 0 ? arena_strdup(from->mem, type_called(type).s) : d.name;

    if (type_user_id(type) != 0)
        return names_show_types(from->catalog, &no_path, name, from->mem);
    for (size_t i = 0; i < sizeof worded / sizeof worded[0]; i++)
        if (strncmp(name, worded[i], strlen(worded[i])) == 0)
            return name;
    return arena_printf(from->mem, "pg_catalog.%s", name);
}

/* From addresses to names. Each fills what it can; `identity` stays NULL if there is no such object. */

static void name_in_schema(const struct pg_text_source *from, const char *schema, const char *name,
                           struct func_identity *out)
{
    add(from, &out->names, schema);
    add(from, &out->names, name);
    out->schema = quoted(from, schema);
    out->name = quoted(from, name);
    out->identity = dotted(from, out->names);
}

static void identify_relation(const struct pg_text_source *from, const struct func_address *at,
                              struct func_identity *out)
{
    struct func_names columns = {0};
    struct pg_relation r;

    if (!pg_relation(from->catalog, from->env->path, at->oid, &r))
        return;
    out->type = at->part == 0 ? r.kind : arena_printf(from->mem, "%s column", r.kind);
    if (at->part != 0)
        columns = columns_of(from, at->oid);
    if (at->part < 0 || (size_t)at->part > columns.n)
        return;
    name_in_schema(from, r.schema, r.name, out);
    out->description =
        arena_printf(from->mem, "%s %s", r.kind, shown(from, TYPE_REGCLASS, at->oid));
    if (at->part == 0)
        return;
    add(from, &out->names, columns.items[at->part - 1]);
    out->identity = dotted(from, out->names);
    out->description =
        arena_printf(from->mem, "column %s of %s", columns.items[at->part - 1], out->description);
}

/* Makes the identity of a relation that of its constraint or rule. */
static void name_part(const struct pg_text_source *from, const char *type, const char *word,
                      const char *name, struct func_identity *io)
{
    add(from, &io->names, name);
    io->type = type;
    io->name = NULL;
    io->identity = arena_printf(from->mem, "%s on %s", quoted(from, name), io->identity);
    io->description = arena_printf(from->mem, "%s %s on %s", word, name, io->description);
}

static void identify_rule(const struct pg_text_source *from, const struct func_address *at,
                          struct func_identity *out)
{
    const struct object *o = catalog_object_by_id(from->catalog, pg_id(at->oid));

    if (o == NULL || object_query(o) == NULL)
        return;
    identify_relation(from, &(struct func_address){.oid = at->oid}, out);
    name_part(from, "rule", "rule", VIEW_RULE, out);
    out->schema = NULL;
}

static void identify_trigger(const struct pg_text_source *from, const struct func_address *at,
                             struct func_identity *out)
{
    const struct object *o = catalog_object_by_id(from->catalog, pg_id(at->oid));

    if (o == NULL || o->trigger == NULL)
        return;
    identify_relation(from, &(struct func_address){.oid = pg_oid(o->schema)}, out);
    name_part(from, "trigger", "trigger", trigger_name(o), out);
    out->schema = NULL;
}

static void identify_policy(const struct pg_text_source *from, const struct func_address *at,
                            struct func_identity *out)
{
    const struct object *o = catalog_object_by_id(from->catalog, pg_id(at->oid));

    if (o == NULL || o->policy == NULL)
        return;
    identify_relation(from, &(struct func_address){.oid = pg_oid(o->schema)}, out);
    name_part(from, "policy", "policy", row_policy_name(o), out);
    out->schema = NULL;
}

static void identify_default(const struct pg_text_source *from, const struct func_address *at,
                             struct func_identity *out)
{
    struct func_address column = {.oid = pg_oid(pg_part_owner(from->catalog, at->oid))};
    struct virtual_rows rows = rows_of(from, PG_OID_ATTRDEF, column.oid);

    for (size_t i = 0; i < rows.n; i++)
        if (rows.rows[i][COLUMN_OID].i == at->oid)
            column.part = rows.rows[i][pg_attrdef_adnum].i;
    if (column.part == 0)
        return;
    identify_relation(from, &column, out);
    *out = (struct func_identity){
        .type = "default value",
        .description = arena_printf(from->mem, "default value for %s", out->description),
        .identity = arena_printf(from->mem, "for %s", out->identity),
        .names = out->names};
}

static void identify_type(const struct pg_text_source *from, const struct func_address *at,
                          struct func_identity *out)
{
    enum sql_type type = type_by_oid((uint32_t)at->oid);
    const struct object *o = catalog_object_by_id(from->catalog, type_user_id(type));

    if (type == TYPE_UNKNOWN ||
        (type_user_id(type) != 0 && (o == NULL || object_type(o) == TYPE_UNKNOWN)))
        return;
    out->schema =
        quoted(from, o == NULL ? "pg_catalog" : catalog_schema_name(from->catalog, o->schema));
    out->name = quoted(
        from, o == NULL ? pg_type_name(type, from->mem)
                        : arena_printf(from->mem, "%s%s", type_is_array(type) ? "_" : "", o->name));
    out->identity = full_type_name(from, type);
    out->description = arena_printf(from->mem, "type %s", shown(from, TYPE_REGTYPE, at->oid));
    add(from, &out->names, out->identity);
}

static void identify_constraint(const struct pg_text_source *from, const struct func_address *at,
                                struct func_identity *out)
{
    const struct object *o =
        catalog_object_by_id(from->catalog, pg_part_owner(from->catalog, at->oid));
    struct virtual_rows rows = {0};
    const char *name = NULL;

    if (o != NULL)
        rows = rows_of(from, PG_OID_CONSTRAINT, o->table != NULL ? pg_oid(o->id) : 0);
    for (size_t i = 0; i < rows.n; i++)
        if (rows.rows[i][COLUMN_OID].i == at->oid)
            name = text_of(from, rows.rows[i][COLUMN_NAME].s);
    if (name == NULL)
        return;
    if (o->table != NULL) {
        identify_relation(from, &(struct func_address){.oid = pg_oid(o->id)}, out);
        name_part(from, "table constraint", "constraint", name, out);
        return;
    }
    identify_type(from, &(struct func_address){.oid = type_oid(type_user(TYPE_ENUM, o->id))}, out);
    add(from, &out->args, name);
    out->type = "domain constraint";
    out->name = NULL;
    out->identity = arena_printf(from->mem, "%s on %s", quoted(from, name), out->identity);
    out->description = arena_printf(from->mem, "constraint %s", name);
}

static void add_builtin_args(const struct pg_text_source *from, const struct func *f,
                             struct func_identity *io)
{
    for (int i = 0; f != NULL && i < f->n_args; i++)
        add(from, &io->args, full_type_name(from, f->args[i]));
}

static void identify_function(const struct pg_text_source *from, const struct func_address *at,
                              struct func_identity *out)
{
    const struct object *o = catalog_object_by_id(from->catalog, pg_id(at->oid));
    bool users = o != NULL && o->function != NULL;
    const char *name = users ? o->name : pg_proc_name(at->oid, from->mem);
    const struct function_arg *a;

    if (name == NULL)
        return;
    name_in_schema(from, users ? catalog_schema_name(from->catalog, o->schema) : "pg_catalog", name,
                   out);
    for (size_t i = 0; users && (a = function_input(o->function, i)) != NULL; i++)
        add(from, &out->args,
            a->type.rows_of != 0 || a->type.domain != 0
                ? function_type_text(from->catalog, &no_path, &a->type, from->mem)
                : full_type_name(from, a->type.type));
    if (!users)
        add_builtin_args(from, pg_builtin(at->oid, false), out);
    out->type = "function";
    out->name = NULL;
    out->identity = arena_printf(from->mem, "%s(%s)", out->identity, listed(from, out->args));
    out->description =
        arena_printf(from->mem, "function %s", shown(from, TYPE_REGPROCEDURE, at->oid));
}

static void identify_operator(const struct pg_text_source *from, const struct func_address *at,
                              struct func_identity *out)
{
    const struct func *f = pg_builtin(at->oid, true);

    if (f == NULL)
        return;
    name_in_schema(from, "pg_catalog", f->name, out);
    add_builtin_args(from, f, out);
    out->name = NULL;
    out->identity = arena_printf(from->mem, "pg_catalog.%s(%s%s)", f->name,
                                 f->n_args == 1 ? "NONE," : "", listed(from, out->args));
    out->description =
        arena_printf(from->mem, "operator %s", shown(from, TYPE_REGOPERATOR, at->oid));
}

static void identify_collation(const struct pg_text_source *from, const struct func_address *at,
                               struct func_identity *out)
{
    struct named_collation k;

    if (at->oid == 0 || !collation_by_id(from->catalog, (uint32_t)at->oid, &k))
        return;
    name_in_schema(from, collation_schema_name(from->catalog, &k), k.name, out);
    out->description = arena_printf(
        from->mem, "collation %s", collation_show(from->catalog, from->env->path, k.id, from->mem));
}

/* What stands in no schema. */
static void identify_global(const struct pg_text_source *from, const struct func_address *at,
                            struct func_identity *out)
{
    const char *name =
        at->class == PG_OID_AUTHID /* which not everybody may read */
            ? shared_role_shown(from->catalog, from->env->user, pg_role_id(at->oid), from->mem)
            : pg_name_in(from, at->class, at->oid);

    if (name == NULL)
        return;
    add(from, &out->names, name);
    out->name = out->identity = quoted(from, name);
    out->description = arena_printf(from->mem, "%s %s", out->type, name);
}

enum status pg_identify(const struct pg_text_source *from, const struct func_address *at,
                        struct func_identity *out, struct err *err)
{
    static const struct {
        int64_t class;
        const char *type;
        void (*identify)(const struct pg_text_source *from, const struct func_address *at,
                         struct func_identity *out);
    } classes[] = {{PG_OID_CLASS, "relation", identify_relation},
                   {PG_OID_REWRITE, "rule", identify_rule},
                   {PG_OID_TRIGGER, "trigger", identify_trigger},
                   {PG_OID_POLICY, "policy", identify_policy},
                   {PG_OID_ATTRDEF, "default value", identify_default},
                   {PG_OID_TYPE, "type", identify_type},
                   {PG_OID_CONSTRAINT, "constraint", identify_constraint},
                   {PG_OID_PROC, "routine", identify_function},
                   {PG_OID_OPERATOR, "operator", identify_operator},
                   {PG_OID_COLLATION, "collation", identify_collation},
                   {PG_OID_NAMESPACE, "schema", identify_global},
                   {PG_OID_AUTHID, "role", identify_global},
                   {PG_OID_DATABASES, "database", identify_global},
                   {PG_OID_TABLESPACES, "tablespace", identify_global},
                   {PG_OID_EXTENSION, "extension", identify_global},
                   {PG_OID_LANGUAGE, "language", identify_global},
                   {PG_OID_AM, "access method", identify_global}};

    for (size_t i = 0; i < sizeof classes / sizeof classes[0]; i++) {
        if (classes[i].class != at->class)
            continue;
        *out = (struct func_identity){.type = classes[i].type};
        classes[i].identify(from, at, out);
        return ST_OK;
    }
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "unrecognized object class: %lld", (long long)at->class);
}

/* From names to addresses. Each fills `oid` and `part`; an oid that stays 0 says that there is no such object. */

#define LOCATE_ARGS                                                                                \
    const struct pg_text_source *from, const struct func_identity *what, struct func_address *out, \
        struct err *err

static const char *last_name(const struct func_identity *what)
{
    return what->names.items[what->names.n - 1];
}

static enum status read_oid(const struct pg_text_source *from, enum sql_type reg, const char *text,
                            int64_t *out, struct err *err)
{
    return from->env->catalog->oid_of(from->env->catalog->arg, reg, bytes_str(text), out, err);
}

/* The relation that all but the last name say. */
static enum status read_owner(const struct pg_text_source *from, const struct func_identity *what,
                              int64_t *out, struct err *err)
{
    if (what->names.n < 2)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "must specify relation and object name");
    return read_oid(from, TYPE_REGCLASS,
                    dotted(from, (struct func_names){what->names.items, what->names.n - 1}), out,
                    err);
}

static enum status locate_relation(LOCATE_ARGS)
{
    struct pg_relation r;
    enum status st = read_oid(from, TYPE_REGCLASS, dotted(from, what->names), &out->oid, err);

    if (st == ST_OK && pg_relation(from->catalog, NULL, out->oid, &r) &&
        strcmp(r.kind, what->type) != 0)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not %s %s", r.name,
                       what->type[0] == 'i' ? "an" : "a", what->type);
    return st;
}

static enum status locate_column(LOCATE_ARGS)
{
    struct func_names columns;
    enum status st = read_owner(from, what, &out->oid, err);

    if (st != ST_OK)
        return st;
    columns = columns_of(from, out->oid);
    for (out->part = 1; (size_t)out->part <= columns.n; out->part++)
        if (strcmp(columns.items[out->part - 1], last_name(what)) == 0)
            return ST_OK;
    return reject_no_column_of(last_name(what), what->names.items[what->names.n - 2], 0, err);
}

static enum status locate_default(LOCATE_ARGS)
{
    struct func_address column;
    struct virtual_rows rows;
    enum status st = locate_column(from, what, &column, err);

    if (st != ST_OK)
        return st;
    rows = rows_of(from, PG_OID_ATTRDEF, column.oid);
    for (size_t i = 0; i < rows.n; i++)
        if (rows.rows[i][pg_attrdef_adnum].i == column.part)
            out->oid = rows.rows[i][COLUMN_OID].i;
    return out->oid != 0 ? ST_OK
                         : err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_COLUMN,
                                   "column \"%s\" has no default value", last_name(what));
}

static enum status locate_rule(LOCATE_ARGS)
{
    int64_t view = 0;
    enum status st = read_owner(from, what, &view, err);
    const struct object *o = catalog_object_by_id(from->catalog, pg_id(view));

    if (o != NULL && object_query(o) != NULL && strcmp(last_name(what), VIEW_RULE) == 0)
        out->oid = view;
    return st;
}

static enum status locate_table_constraint(LOCATE_ARGS)
{
    int64_t table = 0;
    enum status st = read_owner(from, what, &table, err);

    if (st == ST_OK)
        out->oid = oid_among(rows_of(from, PG_OID_CONSTRAINT, table), last_name(what));
    return st;
}

static enum status locate_type(LOCATE_ARGS)
{
    return read_oid(from, TYPE_REGTYPE, what->names.items[0], &out->oid, err);
}

static enum status locate_domain_constraint(LOCATE_ARGS)
{
    struct func_address domain = {0};
    const struct object *o;
    enum status st;

    if (what->args.n != 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "argument list length must be exactly 1");
    st = locate_type(from, what, &domain, err);
    o = catalog_object_by_id(from->catalog, type_user_id(type_by_oid((uint32_t)domain.oid)));
    for (size_t i = 0; o != NULL && o->domain != NULL && i < o->domain->n_checks; i++)
        if (strcmp(o->domain->checks[i].name, what->args.items[0]) == 0)
            out->oid = pg_domain_check_oid(from->catalog, o, i);
    return st;
}

static enum status locate_function(LOCATE_ARGS)
{
    return read_oid(
        from, TYPE_REGPROCEDURE,
        arena_printf(from->mem, "%s(%s)", dotted(from, what->names), listed(from, what->args)),
        &out->oid, err);
}

static enum status locate_operator(LOCATE_ARGS)
{
    return read_oid(from, TYPE_REGOPERATOR,
                    arena_printf(from->mem, "%s(%s%s)", last_name(what),
                                 what->args.n == 1 ? "NONE," : "", listed(from, what->args)),
                    &out->oid, err);
}

static enum status locate_collation(LOCATE_ARGS)
{
    return read_oid(from, TYPE_REGCOLLATION, dotted(from, what->names), &out->oid, err);
}

static enum status locate_global(LOCATE_ARGS)
{
    const char *name = what->names.items[0];

    if (what->names.n != 1)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "name list length must be exactly 1");
    if (out->class == PG_OID_AUTHID || out->class == PG_OID_NAMESPACE)
        return read_oid(from, out->class == PG_OID_AUTHID ? TYPE_REGROLE : TYPE_REGNAMESPACE,
                        quoted(from, name), &out->oid, err);
    out->oid = pg_oid_in(from, out->class, name);
    return out->class == PG_OID_DATABASES && out->oid == 0
               ? err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME,
                         "database \"%s\" does not exist", name)
               : ST_OK;
}

static const struct locator {
    const char *type;
    int64_t class;
    enum status (*locate)(LOCATE_ARGS);
} locators[] = {{"table", PG_OID_CLASS, locate_relation},
                {"view", PG_OID_CLASS, locate_relation},
                {"index", PG_OID_CLASS, locate_relation},
                {"sequence", PG_OID_CLASS, locate_relation},
                {"table column", PG_OID_CLASS, locate_column},
                {"default value", PG_OID_ATTRDEF, locate_default},
                {"rule", PG_OID_REWRITE, locate_rule},
                {"table constraint", PG_OID_CONSTRAINT, locate_table_constraint},
                {"domain constraint", PG_OID_CONSTRAINT, locate_domain_constraint},
                {"type", PG_OID_TYPE, locate_type},
                {"function", PG_OID_PROC, locate_function},
                {"operator", PG_OID_OPERATOR, locate_operator},
                {"collation", PG_OID_COLLATION, locate_collation},
                {"schema", PG_OID_NAMESPACE, locate_global},
                {"role", PG_OID_AUTHID, locate_global},
                {"database", PG_OID_DATABASES, locate_global},
                {"tablespace", PG_OID_TABLESPACES, locate_global},
                {"language", PG_OID_LANGUAGE, locate_global},
                {"access method", PG_OID_AM, locate_global}};

enum status pg_locate(LOCATE_ARGS)
{
    const struct locator *l = locators, *end = l + sizeof locators / sizeof locators[0];
    enum status st = ST_OK;

    while (l < end && strcmp(l->type, what->type) != 0)
        l++;
    if (l == end)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "unrecognized object type \"%s\"", what->type);
    if (what->names.n == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "name list length must be at least 1");
    *out = (struct func_address){.class = l->class};
    TRY(l->locate(from, what, out, err));
    if (out->oid == 0)
        st = err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "%s %s does not exist", what->type,
                     dotted(from, what->names));
out:
    return st;
}
