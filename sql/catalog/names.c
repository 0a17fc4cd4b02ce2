#include "sql/catalog/names.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/text.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/lost_temp.h"
#include "sql/catalog/oids.h"
#include "sql/catalog/temp_guard.h"
#include "sql/catalog/temp_pins.h"
#include "sql/parse/deparse.h"
#include "sql/parse/qualifier.h"
#include "sql/reject.h"
#include "sql/types/utf8.h"

enum { PARTS_MAX = 3, NUMBER_LENGTH_MAX = 10 };

struct qual_name names_by_id(const struct object *o, const uint32_t *columns, size_t n,
                             struct arena *mem)
{
    struct qual_name name = {.schema = NAMES_BY_ID};
    struct buf out = {0};
    char number[16];

    for (size_t i = 0; i <= n; i++) {
        (void)snprintf(number, sizeof number,
                       i == 0   ? "%u:"
                       : i == 1 ? "%u"
                                : ",%u",
                       i == 0 ? o->id : columns[i - 1]);
        buf_put(&out, number, strlen(number));
    }
    name.name = buf_finish(&out, mem);
    return name;
}

static bool is_by_id(const struct qual_name *name)
{
    return name->schema != NULL && strcmp(name->schema, NAMES_BY_ID) == 0;
}

bool names_shows_column(const struct qual_name *name, uint32_t column)
{
    const char *at = strchr(name->name, ':');

    if (!is_by_id(name))
        return true;
    while (at != NULL && at[1] != 0) {
        if (strtoul(at + 1, NULL, 10) == column)
            return true;
        at = strchr(at + 1, ',');
    }
    return false;
}

static const char *const public_alone[] = {CATALOG_SCHEMA};
static const struct search_path default_path = {.schemas = public_alone, .n = 1};

uint32_t names_schema(const struct catalog *c, const struct search_path *path, const char *name)
{
    const struct object *o;

    if (path == NULL || path->database == 0)
        return catalog_schema(c, name);
    o = catalog_object_of_kind(c, OBJECT_SCHEMA, path->database, name);
    return o != NULL ? o->id : 0;
}

static bool is_usable(const struct search_path *path, uint32_t schema)
{
    return schema == 0 || path == NULL || path->usable == NULL ||
           path->usable(path->usable_arg, schema);
}

enum status names_check_usage(const struct catalog *c, const struct search_path *path,
                              const char *schema, struct err *err)
{
    if (schema == NULL || is_usable(path, names_schema(c, path, schema)))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                   "permission denied for schema %s", schema);
}

/* The id of entry i of the path; 0: it is passed over. */
static uint32_t path_entry(const struct catalog *c, const struct search_path *path, size_t i)
{
    uint32_t id = names_schema(c, path, path->schemas[i]);

    return is_usable(path, id) ? id : 0;
}

const char *names_path_schema(const struct catalog *c, const struct search_path *path, size_t i)
{
    if (path == NULL)
        path = &default_path;
    for (size_t k = 0; k < path->n; k++) {
        if (path_entry(c, path, k) != 0 && i-- == 0)
            return path->schemas[k];
    }
    return NULL;
}

uint32_t names_creation_schema(const struct catalog *c, const struct search_path *path)
{
    const char *first = names_path_schema(c, path, 0);

    return first == NULL ? 0 : catalog_schema(c, first);
}

/* Relations are looked for among the temporary ones first, unless the path says when. */
static bool temp_comes_first(const struct catalog *c, const struct search_path *path,
                             const struct qual_name *name)
{
    if (name->schema != NULL || catalog_object_by_id(c, CATALOG_TEMP) == NULL)
        return false;
    for (size_t i = 0; i < path->n; i++)
        if (strcmp(path->schemas[i], CATALOG_TEMP_SCHEMA) == 0)
            return false;
    return true;
}

static const struct object *find(const struct catalog *c, const struct search_path *path,
                                 const struct qual_name *name, bool type)
{
    const struct object *o = NULL;

    if (path == NULL)
        path = &default_path;
    if (!type && temp_comes_first(c, path, name)) {
        o = catalog_object(c, CATALOG_TEMP, name->name);
        if (o == NULL && lost_temp_named(c, name->name) != NULL)
            return NULL;
    }
    for (size_t i = 0; o == NULL && i < (name->schema != NULL ? 1 : path->n); i++) {
        uint32_t schema =
            name->schema != NULL ? names_schema(c, path, name->schema) : path_entry(c, path, i);

        o = schema == 0 ? NULL : catalog_object(c, schema, name->name);
        if (o != NULL && (object_is_type(o) != type || o->collation != NULL))
            o = NULL;
        if (o == NULL && schema == CATALOG_TEMP && !type && lost_temp_named(c, name->name) != NULL)
            return NULL;
    }
    return temp_guard_hides(path, name, type ? GUARDED_TYPE : GUARDED_RELATION, o != NULL) ? NULL
                                                                                           : o;
}

const struct object *names_find(const struct catalog *c, const struct search_path *path,
                                const struct qual_name *name)
{
    return is_by_id(name) ? catalog_object_by_id(c, (uint32_t)strtoul(name->name, NULL, 10))
                          : find(c, path, name, false);
}

bool names_would_find(const struct catalog *c, const struct search_path *path,
                      const struct qual_name *name, const struct table *t)
{
    const struct object *other = find(c, path, name, false);

    if (strcmp(name->name, t->name) != 0)
        return false;
    if (name->schema != NULL)
        return names_schema(c, path, name->schema) == t->schema;
    if (path == NULL)
        path = &default_path;
    if (temp_comes_first(c, path, name) &&
        (t->schema == CATALOG_TEMP || (other != NULL && other->schema == CATALOG_TEMP)))
        return t->schema == CATALOG_TEMP;
    for (size_t i = 0; i < path->n; i++) {
        uint32_t schema = path_entry(c, path, i);

        if (schema == t->schema || (other != NULL && schema == other->schema))
            return schema == t->schema;
    }
    return false;
}

const struct object *names_find_type(const struct catalog *c, const struct search_path *path,
                                     const struct qual_name *name)
{
    return find(c, path, name, true);
}

const struct table *names_find_index(const struct catalog *c, const struct search_path *path,
                                     const struct qual_name *name, const struct index **out)
{
    const struct table *t = NULL;

    if (index_pin_is_name(name))
        return index_pin_find(c, name, out);
    if (path == NULL)
        path = &default_path;
    if (temp_comes_first(c, path, name))
        t = catalog_index(c, CATALOG_TEMP, name->name, out);
    for (size_t i = 0; t == NULL && i < (name->schema != NULL ? 1 : path->n); i++) {
        uint32_t schema =
            name->schema != NULL ? names_schema(c, path, name->schema) : path_entry(c, path, i);

        t = schema == 0 ? NULL : catalog_index(c, schema, name->name, out);
    }
    return temp_guard_hides(path, name, GUARDED_INDEX, t != NULL) ? NULL : t;
}

enum status names_missing(const struct qual_name *name, struct err *err)
{
    return reject_at(err, name->pos, SQLSTATE_UNDEFINED_TABLE, "relation \"%s%s%s\" does not exist",
                     name->schema != NULL ? name->schema : "", name->schema != NULL ? "." : "",
                     name->name);
}

static void skip_blanks(struct bytes *in)
{
    while (in->len > 0 && isspace(in->ptr[0]))
        in->ptr++, in->len--;
}

/* One name, folded to lower case unless it is quoted, and cut as the lexer does; NULL if there is none. */
static const char *take_name(struct bytes *in, struct arena *mem)
{
    char *name = arena_alloc(mem, in->len + 1);
    bool quoted = in->len > 0 && in->ptr[0] == '"';
    size_t at = quoted, n = 0;

    for (; at < in->len; at++) {
        uint8_t c = in->ptr[at];

        if (quoted && c == '"') {
            if (at + 1 == in->len || in->ptr[at + 1] != '"')
                break;
            at++;
        } else if (!quoted && (c == '.' || isspace(c))) {
            break;
        }
        name[n++] = quoted ? (char)c : (char)tolower(c);
    }
    if (n == 0 || (quoted && at == in->len))
        return NULL;
    name[utf8_clip(bytes_of(name, n), CATALOG_NAME_MAX)] = 0;
    at += quoted;
    *in = bytes_of(in->ptr + at, in->len - at);
    skip_blanks(in);
    return name;
}

enum status names_split(struct bytes text, struct arena *mem, struct qual_name *out,
                        struct err *err)
{
    const char *parts[PARTS_MAX];
    size_t n = 0;
    bool more = true;

    skip_blanks(&text);
    while (more && n < PARTS_MAX) {
        parts[n] = take_name(&text, mem);
        if (parts[n++] == NULL)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_NAME, "invalid name syntax");
        more = text.len > 0 && text.ptr[0] == '.';
        if (more)
            text = bytes_of(text.ptr + 1, text.len - 1);
    }
    if (more)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "improper relation name (too many dotted names)");
    if (text.len > 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_NAME, "invalid name syntax");
    if (n > 1 && schema_is_internal(parts[n - 2]))
        return err_set(err, ST_REJECT, SQLSTATE_RESERVED_NAME,
                       "qualifier \"%s\" is reserved for internal use", parts[n - 2]);
    if (n > 2 && !qualifier_is_own(parts[0]))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "cross-database references are not implemented: \"%s.%s.%s\"", parts[0],
                       parts[1], parts[2]);
    *out = (struct qual_name){.name = parts[n - 1], .schema = n > 1 ? parts[n - 2] : NULL};
    return ST_OK;
}

const char *names_with_suffix(const char *name, const char *suffix, struct arena *mem)
{
    size_t len = utf8_clip(bytes_str(name), CATALOG_NAME_MAX - strlen(suffix));

    return arena_printf(mem, "%.*s%s", (int)len, name, suffix);
}

static bool is_number(struct bytes text)
{
    for (size_t i = 0; i < text.len; i++) {
        if (!isdigit(text.ptr[i]))
            return false;
    }
    return text.len > 0 && text.len <= NUMBER_LENGTH_MAX;
}

enum status names_find_text(const struct catalog *c, const struct search_path *path,
                            struct bytes text, int pos, const struct object **out, struct err *err)
{
    struct qual_name name;
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    if (is_number(text)) {
        unsigned long long id =
            strtoull(arena_strndup(&mem, (const char *)text.ptr, text.len), NULL, 10);

        *out = id <= UINT32_MAX ? catalog_object_by_id(c, (uint32_t)id) : NULL;
        if (*out == NULL)
            st = err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                         "could not open relation with OID %llu", id);
        pos = 0;
        goto out;
    }
    TRY(names_split(text, &mem, &name, err));
    *out = names_find(c, path, &name);
    if (*out == NULL && name.schema != NULL && catalog_schema(c, name.schema) == 0)
        st = reject_no_schema(name.schema, 0, err);
    else if (*out == NULL)
        st = names_missing(&name, err);
out:
    arena_fini(&mem);
    return st == ST_OK || err == NULL ? st : err_position(err, pos);
}

static const char *show(const char *schema, const char *name, struct arena *mem)
{
    struct buf out = {0};

    if (schema != NULL) {
        deparse_ident(&out, schema);
        buf_put_u8(&out, '.');
    }
    deparse_ident(&out, name);
    return buf_finish(&out, mem);
}

struct qual_name names_shown(const struct catalog *c, const struct search_path *path,
                             const struct object *o)
{
    struct qual_name name = {.name = o->name};

    path = temp_guard_lift(path); /* to show an object is not to use it */
    if (o->function != NULL    ? !function_is_visible(c, path, o)
        : o->collation != NULL ? collation_lookup(c, path, &name) != pg_oid(o->id)
                               : o->schema != 0 && o->extension == NULL &&
                                     (find(c, path, &name, object_is_type(o)) != o ||
                                      (object_is_type(o) && extension_hides_type(c, path, o))))
        name.schema = catalog_schema_name(c, o->schema);
    return name;
}

const char *names_show(const struct catalog *c, const struct search_path *path,
                       const struct object *o, struct arena *mem)
{
    const char *name = show(names_shown(c, path, o).schema, o->name, mem);

    return o->function == NULL ? name
                               : arena_printf(mem, "%s(%s)", name,
                                              function_types_text(c, path, o->function, ",", mem));
}

const char *names_show_full(const struct catalog *c, const struct object *o, struct arena *mem)
{
    return show(catalog_schema_name(c, o->schema), o->name, mem);
}

const char *names_show_index(const struct table *t, const struct index *ix, struct arena *mem)
{
    return show(t->schema_name, ix->name, mem);
}

enum status names_check_database(const char *name, struct err *err)
{
    return strcmp(name, CATALOG_DATABASE_NAME) == 0 || strcmp(name, "postgres") == 0
               ? ST_OK
               : err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME,
                         "database \"%s\" does not exist", name);
}
