/* Types by name: the users' stand in the catalog, all others in sql/types. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/err_text.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/later_builtins.h"
#include "sql/catalog/marks.h"
#include "sql/catalog/names.h"
#include "sql/catalog/temp_guard.h"
#include "sql/func/func.h"
#include "sql/parse/deparse.h"
#include "sql/parse/parse.h"
#include "sql/reject.h"
#include "sql/types/cast.h"
#include "sql/types/type_catalog.h"
#include "sql/types/type_name.h"

static const struct object *type_by_id(const struct catalog *c, uint32_t id)
{
    const struct object *o = catalog_object_by_id(c, id);

    return o != NULL && (object_is_type(o) || names_row_type_number(o) != TYPE_UNKNOWN) ? o : NULL;
}

/* A type, or a table or view for its row type: whichever comes first on the path. */
static const struct object *type_by_path(const struct catalog *c, const struct search_path *path,
                                         const struct qual_name *name)
{
    const struct object *type = names_find_type(c, path, name), *relation;
    const char *schema;

    if (name->schema != NULL && schema_is_internal(name->schema))
        return type;
    relation = names_find(c, type != NULL ? temp_guard_lift(path) : path, name);
    if (relation == NULL || names_row_type_number(relation) == TYPE_UNKNOWN)
        return type;
    for (size_t i = 0; type != NULL && (schema = names_path_schema(c, path, i)) != NULL; i++) {
        if (names_schema(c, path, schema) == type->schema)
            return type;
        if (names_schema(c, path, schema) == relation->schema)
            break;
    }
    return relation;
}

/* "_mood" is the array of mood. */
static const struct object *find_type(const struct catalog *c, const struct search_path *path,
                                      const struct type_name *name, bool *out_array)
{
    struct qual_name q = {.schema = name->schema, .name = name->name};
    const struct object *o;

    *out_array = name->array_dims > 0;
    if (q.schema != NULL && strcmp(q.schema, TYPE_BY_ID_SCHEMA) == 0)
        return type_by_id(c, (uint32_t)strtoul(q.name, NULL, 10));
    o = type_by_path(c, path, &q);
    if (o == NULL && q.name[0] == '_') {
        q.name++;
        *out_array = true;
        o = type_by_path(c, path, &q);
    }
    return o;
}

/* pg_catalog comes first on every path, except for a type that had the name before. */
static const struct object *find_older_type(const struct catalog *c, const struct search_path *path,
                                            const struct type_name *name, bool *out_array)
{
    const struct object *o = c == NULL || name->schema != NULL || is_original_type_name(name->name)
                                 ? NULL
                                 : find_type(c, path, name, out_array);

    return o != NULL && precedes_builtin(o) ? o : NULL;
}

static enum status refuse(const struct type_name *name, const char *sqlstate, const char *why,
                          struct err *err)
{
    return reject_at(err, name->pos, sqlstate, "%s \"%s\"", why, name->name);
}

enum status names_type(const struct catalog *c, const struct search_path *path,
                       const struct type_name *name, struct named_type *out, struct err *err)
{
    bool standard = name->schema == NULL || strcmp(name->schema, "pg_catalog") == 0, array;
    const struct object *o;
    enum sql_type type;

    if (names_check_usage(c, path, name->schema, err) != ST_OK)
        return err_position(err, name->pos);
    o = standard && type_by_name(name->name, &type) ? find_older_type(c, path, name, &array)
                                                    : find_type(c, path, name, &array);
    type = extension_find_type(c, path,
                               &(struct qual_name){.schema = name->schema, .name = name->name});
    if (o != NULL && type != TYPE_UNKNOWN && name->schema == NULL &&
        extension_hides_type(c, path, o))
        o = NULL;
    if (o == NULL && type != TYPE_UNKNOWN && !name->setof) {
        *out = (struct named_type){name->array_dims > 0 ? type_array_of(type) : type, .typmod = -1};
        return name->mods.n == 0 ? ST_OK
                                 : refuse(name, SQLSTATE_SYNTAX_ERROR,
                                          "type modifier is not allowed for type", err);
    }
    if (o == NULL && !standard && strcmp(name->schema, "information_schema") == 0) {
        (void)refuse(name, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "types of information_schema are not supported:", err);
        return err_hint(err, "Use a built-in type. For a view's rows, list its columns.");
    }
    if (o == NULL && !standard && names_schema(c, path, name->schema) == 0)
        return reject_no_schema(name->schema, name->pos, err);
    if (o == NULL || name->setof) {
        *out = (struct named_type){.typmod = -1};
        return type_name_resolve(name, &out->type, &out->typmod, err);
    }
    if (name->mods.n > 0)
        return refuse(name, SQLSTATE_SYNTAX_ERROR, "type modifier is not allowed for type", err);
    if (o->domain != NULL && array && type_is_array(o->domain->base))
        return refuse(name, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "arrays of a domain over an array are not supported:", err);
    if (o->domain != NULL) {
        type = o->domain->base;
        *out = (struct named_type){array ? type_array_of(type) : type, o->domain->typmod, o->id,
                                   array, o->domain->collation};
        return ST_OK;
    }
    type = object_type(o);
    *out = (struct named_type){array ? type_array_of(type) : type, .typmod = -1};
    return ST_OK;
}

const struct object *names_row_type(const struct catalog *c, const struct search_path *path,
                                    const struct type_name *name)
{
    const struct object *o =
        names_find(c, path, &(struct qual_name){.schema = name->schema, .name = name->name});

    return o != NULL && (o->table != NULL || o->view != NULL) && name->array_dims == 0 &&
                   name->mods.n == 0 && names_check_usage(c, path, name->schema, NULL) == ST_OK
               ? o
               : NULL;
}

const struct object *names_find_composite(const struct catalog *c, const struct search_path *path,
                                          const struct qual_name *name)
{
    const struct object *o = names_find_type(c, path, name);

    return o != NULL && o->composite != NULL &&
                   names_check_usage(c, path, name->schema, NULL) == ST_OK
               ? o
               : NULL;
}

enum sql_type names_row_type_number(const struct object *o)
{
    return (o->table != NULL || o->view != NULL || o->composite != NULL) &&
                   o->id <= TYPE_USER_ID_MAX
               ? type_user(TYPE_RECORD, o->id)
               : TYPE_UNKNOWN;
}

enum status names_check_column_type(const char *column, enum sql_type type, struct err *err)
{
    if (type == TYPE_REFCURSOR || type == type_array_of(TYPE_REFCURSOR)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "column \"%s\" cannot be of type refcursor", column);
        return err_hint(err, "Store the name of the cursor as text.");
    }
    if (type == TYPE_TID || type == type_array_of(TYPE_TID)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "column \"%s\" cannot be of type tid", column);
        return err_hint(err, "A ctid is valid only within a transaction. Store the primary key.");
    }
    return !type_is_record(type) || type_user_id(type) != 0
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                         "column \"%s\" has pseudo-type %s", column, type_called(type).s);
}

enum sql_type named_type_declared(const struct named_type *t)
{
    return column_declared_type(
        &(struct column){.type = t->type, .domain = t->domain, .domain_items = t->domain_items});
}

void names_put_function(struct buf *out, uint32_t id)
{
    char text[sizeof NAMES_FUNCTION + 16];

    buf_put(out, text, (size_t)snprintf(text, sizeof text, "\"" NAMES_FUNCTION "%u\".", id));
}

/* Writes the enum codes that are cast to the mark's type as labels. False if there are none. */
static bool put_labels(struct buf *out, const struct catalog *c, const struct mark *m,
                       const char *from, struct arena *mem)
{
    struct func_env env = {.enums = &c->enums};
    enum sql_type type = type_user(TYPE_ENUM, m->id);
    bool array = strncmp(m->end, "[]", 2) == 0;
    struct bytes codes;
    struct datum v;

    if (m->literal == NULL || enum_find(&c->enums, type) == NULL)
        return false;
    codes = bytes_of(m->literal + 1, (size_t)(m->begin - m->literal) - strlen("''::"));
    if (datum_from_text(array ? type_array_of(TYPE_INT8) : TYPE_INT8, codes, mem, &v, NULL) !=
        ST_OK)
        return false;
    v.type = array ? type_array_of(type) : type;
    buf_put(out, from, (size_t)(m->literal - from));
    deparse_literal(out,
                    &(struct datum){.type = TYPE_UNKNOWN, .s = datum_output_exact(&v, &env, mem)});
    buf_printf(out, "::");
    return true;
}

/* Would a user's object get the name? Restores run their scripts with public on the path. */
static bool has_rival(const struct catalog *c, const struct search_path *path, const struct mark *m,
                      struct bytes name)
{
    char text[CATALOG_NAME_MAX + 1];
    uint32_t schema = catalog_schema(c, CATALOG_SCHEMA);
    const struct object *type;
    size_t n = 0;

    (void)snprintf(text, sizeof text, "%.*s", (int)name.len, (const char *)name.ptr);
    if (m->kind == MARK_TYPE) {
        type = type_by_path(c, temp_guard_lift(path), &(struct qual_name){.name = text});
        return type != NULL && !extension_hides_type(c, path, type);
    }
    (void)catalog_functions(c, schema, text, &n); /* only how many */
    for (size_t i = 0; n == 0 && (schema = function_schema_at(c, path, NULL, i)) != 0; i++)
        (void)catalog_functions(c, schema, text, &n); /* likewise */
    return n > 0;
}

/* Writes the type, function or operator of an extension. An operator is marked like a function
 * whose name is its quoted sign. */
static void put_member(struct buf *out, const struct catalog *c, const struct search_path *path,
                       const struct extension *e, const struct mark *m)
{
    const struct object *installed = extension_installed(c, e);
    const char *name =
        m->kind == MARK_TYPE ? type_info(e->type)->name : strstr(m->begin, "\".") + 2;
    size_t len = m->kind == MARK_TYPE ? strlen(name) : (size_t)(m->end - name);
    bool sign = len > 2 && name[0] == '"';
    bool qualified = installed != NULL && (!extension_is_visible(c, path, e, NULL) ||
                                           has_rival(c, path, m, bytes_of(name, len)));

    if (qualified) {
        buf_printf(out, "%s", sign ? "OPERATOR(" : "");
        deparse_ident(out, extension_schema_name(c, installed));
        buf_put_u8(out, '.');
    }
    buf_put(out, name + sign, len - 2 * sign);
    buf_put(out, ")", qualified && sign);
}

static const char *show_marks(const struct catalog *c, const struct search_path *path,
                              const char *text, bool (*next)(const char **, struct mark *),
                              struct arena *mem)
{
    const char *rest = text, *copy;
    struct buf out = {0};
    struct mark m;

    while (next(&rest, &m)) {
        const struct object *o = catalog_object_by_id(c, m.id);
        const struct extension *e = extension_by_id(m.id);
        struct qual_name name;

        if (e != NULL) {
            buf_put(&out, text, (size_t)(m.begin - text));
            put_member(&out, c, path, e, &m);
            text = m.end;
        }
        if (o == NULL || (m.kind == MARK_FUNCTION) != (o->function != NULL))
            continue;
        if (!put_labels(&out, c, &m, text, mem))
            buf_put(&out, text, (size_t)(m.begin - text));
        name = names_shown(c, path, o);
        if (name.schema != NULL) {
            deparse_ident(&out, name.schema);
            buf_put_u8(&out, '.');
        }
        deparse_ident(&out, name.name);
        text = m.end;
    }
    if (out.len == 0)
        return text;
    copy = arena_printf(mem, "%.*s%s", (int)out.len, (const char *)out.ptr, text);
    buf_fini(&out);
    return copy;
}

const char *names_show_types(const struct catalog *c, const struct search_path *path,
                             const char *text, struct arena *mem)
{
    return show_marks(c, path, text, mark_next, mem);
}

static void show_in(const struct catalog *c, const struct search_path *path, struct err *err,
                    enum err_part part)
{
    const char *text = err_text(err, part);
    struct arena mem;
    const char *shown;

    if (strstr(text, TYPE_BY_ID) == NULL)
        return;
    arena_init(&mem, 0);
    shown = show_marks(c, path, text, mark_next_in_message, &mem);
    if (shown != text)
        err_put_text(err, part, "%s", shown);
    arena_fini(&mem);
}

void names_show_error(const struct catalog *c, const struct search_path *path, struct err *err)
{
    show_in(c, path, err, ERR_MESSAGE);
    show_in(c, path, err, ERR_DETAIL);
    show_in(c, path, err, ERR_HINT);
}
