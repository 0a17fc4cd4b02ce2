/* Types by name: the users' stand in the catalog, all others in sql/types. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "sql/catalog/names.h"
#include "sql/func/func.h"
#include "sql/parse/deparse.h"
#include "sql/types/cast.h"
#include "sql/types/type_name.h"

static const struct object *type_by_id(const struct catalog *c, uint32_t id)
{
    const struct object *o = catalog_object_by_id(c, id);

    return o != NULL && object_is_type(o) ? o : NULL;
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
    o = names_find_type(c, path, &q);
    if (o == NULL && q.name[0] == '_') {
        q.name++;
        *out_array = true;
        o = names_find_type(c, path, &q);
    }
    return o;
}

static enum status refuse(const struct type_name *name, const char *sqlstate, const char *why,
                          struct err *err)
{
    (void)err_set(err, ST_REJECT, sqlstate, "%s \"%s\"", why, name->name);
    return err_position(err, name->pos);
}

enum status names_type(const struct catalog *c, const struct search_path *path,
                       const struct type_name *name, struct named_type *out, struct err *err)
{
    bool standard = name->schema == NULL || strcmp(name->schema, "pg_catalog") == 0, array;
    const struct object *o;
    enum sql_type type;

    if (names_check_usage(c, path, name->schema, err) != ST_OK)
        return err_position(err, name->pos);
    /* pg_catalog comes first on every path. */
    o = standard && type_by_name(name->name, &type) ? NULL : find_type(c, path, name, &array);
    if (o == NULL && !standard && catalog_schema(c, name->schema) == 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_SCHEMA_NAME, "schema \"%s\" does not exist",
                      name->schema);
        return err_position(err, name->pos);
    }
    if (o == NULL || name->setof) {
        *out = (struct named_type){.typmod = -1};
        return type_name_resolve(name, &out->type, &out->typmod, err);
    }
    if (name->mods.n > 0)
        return refuse(name, SQLSTATE_SYNTAX_ERROR, "type modifier is not allowed for type", err);
    if (o->domain != NULL && array && type_is_array(o->domain->base))
        return refuse(name, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "arrays are not supported of a domain over an array:", err);
    if (o->domain != NULL) {
        type = o->domain->base;
        *out = (struct named_type){array ? type_array_of(type) : type, o->domain->typmod, o->id,
                                   array};
        return ST_OK;
    }
    type = type_user(TYPE_ENUM, o->id);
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

enum sql_type names_row_type_number(const struct object *o)
{
    return (o->table != NULL || o->view != NULL) && o->id <= TYPE_USER_ID_MAX
               ? type_user(TYPE_ENUM, o->id)
               : TYPE_UNKNOWN;
}

enum status names_check_column_type(const char *column, enum sql_type type, struct err *err)
{
    return !type_is_record(type)
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                         "column \"%s\" has pseudo-type %s", column, type_called(type).s);
}

enum sql_type named_type_declared(const struct named_type *t)
{
    return column_declared_type(
        &(struct column){.type = t->type, .domain = t->domain, .domain_items = t->domain_items});
}

/* Codes as labels, where `text` ends with '...':: before a type: *io_len is what stays of it. NULL: it does not. */
static const char *labels_of(const struct catalog *c, enum sql_type type, const char *text,
                             size_t *io_len, struct arena *mem)
{
    struct func_env env = {.enums = &c->enums};
    size_t end = *io_len, begin;
    struct buf out = {0};
    struct datum v;
    const char *copy;

    if (end < 4 || memcmp(text + end - 3, "'::", 3) != 0)
        return NULL;
    end -= 3;
    for (begin = end; begin > 0 && text[begin - 1] != '\''; begin--)
        ;
    if (begin == 0 || datum_from_text(type_is_array(type) ? type_array_of(TYPE_INT8) : TYPE_INT8,
                                      bytes_of(text + begin, end - begin), mem, &v, NULL) != ST_OK)
        return NULL;
    v.type = type;
    v = (struct datum){.type = TYPE_UNKNOWN, .s = datum_output(&v, &env, mem)};
    deparse_literal(&out, &v);
    copy = arena_printf(mem, "%.*s::", (int)out.len, (const char *)out.ptr);
    buf_fini(&out);
    *io_len = begin - 1;
    return copy;
}

void names_put_function(struct buf *out, uint32_t id)
{
    char text[sizeof NAMES_FUNCTION + 16];

    buf_put(out, text, (size_t)snprintf(text, sizeof text, "\"" NAMES_FUNCTION "%u\".", id));
}

uint32_t names_next_function(const char **io_text)
{
    const char *at = *io_text;

    while (at != NULL && (at = strstr(at, "\"" NAMES_FUNCTION)) != NULL) {
        char *end;
        uint32_t id = (uint32_t)strtoul(at + strlen("\"" NAMES_FUNCTION), &end, 10);

        at = end;
        if (id != 0 && strncmp(end, "\".", 2) == 0) {
            *io_text = end + 2;
            return id;
        }
    }
    return 0;
}

/* Behind the name that begins here, quoted or not. */
static const char *skip_name(const char *at)
{
    if (*at != '"')
        return at + strcspn(at, "(");
    while (*at == '"' && strchr(at + 1, '"') != NULL)
        at = strchr(at + 1, '"') + 1;
    return at;
}

static const char *show_functions(const struct catalog *c, const struct search_path *path,
                                  const char *text, struct arena *mem)
{
    const char *rest = text, *copy;
    struct buf out = {0};

    for (uint32_t id; (id = names_next_function(&rest)) != 0;) {
        const struct object *o = catalog_object_by_id(c, id);
        const char *begin = rest - strlen("\".") - 1;
        struct qual_name name;

        if (o == NULL || o->function == NULL)
            continue;
        while (*begin != '"')
            begin--;
        buf_put(&out, text, (size_t)(begin - text));
        name = names_shown(c, path, o);
        if (name.schema != NULL) {
            deparse_ident(&out, name.schema);
            buf_put_u8(&out, '.');
        }
        deparse_ident(&out, name.name);
        text = rest = skip_name(rest);
    }
    if (out.len == 0)
        return text;
    copy = arena_printf(mem, "%.*s%s", (int)out.len, (const char *)out.ptr, text);
    buf_fini(&out);
    return copy;
}

static const char *show_types(const struct catalog *c, const struct search_path *path,
                              const char *text, struct arena *mem)
{
    const char *at = text == NULL ? NULL : strstr(text, TYPE_BY_ID "\""), *literal, *copy;
    struct buf out = {0};

    if (at == NULL)
        return text;
    for (; at != NULL; at = strstr(text, TYPE_BY_ID "\"")) {
        char *end;
        uint32_t id = (uint32_t)strtoul(at + strlen(TYPE_BY_ID "\""), &end, 10);
        const struct object *o = *end == '"' ? catalog_object_by_id(c, id) : NULL;
        size_t len = (size_t)(at - text);
        enum sql_type type = type_user(TYPE_ENUM, id);

        if (o == NULL) {
            buf_put(&out, text, (size_t)(end - text));
            text = end;
            continue;
        }
        end++;
        literal =
            labels_of(c, strncmp(end, "[]", 2) == 0 ? type_array_of(type) : type, text, &len, mem);
        buf_put(&out, text, len);
        if (literal != NULL)
            buf_put(&out, literal, strlen(literal));
        literal = names_show(c, path, o, mem);
        buf_put(&out, literal, strlen(literal));
        text = end;
    }
    buf_put(&out, text, strlen(text));
    copy = arena_strndup(mem, (const char *)out.ptr, out.len);
    buf_fini(&out);
    return copy;
}

const char *names_show_types(const struct catalog *c, const struct search_path *path,
                             const char *text, struct arena *mem)
{
    return show_types(c, path, show_functions(c, path, text, mem), mem);
}

static void show_in(const struct catalog *c, const struct search_path *path, char *text,
                    size_t size)
{
    struct arena mem;
    const char *shown;

    if (strstr(text, TYPE_BY_ID) == NULL)
        return;
    arena_init(&mem, 0);
    shown = names_show_types(c, path, text, &mem);
    if (shown != text)
        (void)snprintf(text, size, "%s", shown);
    arena_fini(&mem);
}

void names_show_error(const struct catalog *c, const struct search_path *path, struct err *err)
{
    show_in(c, path, err->msg, sizeof err->msg);
    show_in(c, path, err->detail, sizeof err->detail);
    show_in(c, path, err->hint, sizeof err->hint);
}

bool names_mention_type(const char *text, uint32_t id)
{
    char wanted[sizeof TYPE_BY_ID + 16];
    const char *rest = text;

    for (uint32_t called; (called = names_next_function(&rest)) != 0;) {
        if (called == id)
            return true;
    }
    (void)snprintf(wanted, sizeof wanted, TYPE_BY_ID "\"%u\"", id);
    return text != NULL && strstr(text, wanted) != NULL;
}
