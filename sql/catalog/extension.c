#include "sql/catalog/extension.h"

#include <stdlib.h>
#include <string.h>

#include "sql/catalog/catalog_int.h"
#include "sql/catalog/function.h"

enum { EXTENSION_FORMAT = 1 };

const struct object *extension_installed(const struct catalog *c, const struct extension *e)
{
    return c == NULL || e == NULL ? NULL : catalog_object(c, CATALOG_EXTENSIONS, e->name);
}

const char *extension_schema_name(const struct catalog *c, const struct object *installed)
{
    uint32_t schema = installed->extension->schema;

    return schema == 0 ? "pg_catalog" : catalog_schema_name(c, schema);
}

static bool is_visible(const struct catalog *c, const struct search_path *path,
                       const struct installation *x, const char *schema)
{
    uint32_t id;

    if (x->schema == 0)
        return schema == NULL || strcmp(schema, "pg_catalog") == 0;
    for (size_t i = 0; (id = function_schema_at(c, path, schema, i)) != 0; i++) {
        if (id == x->schema)
            return true;
    }
    return false;
}

bool extension_is_lent(const struct catalog *c, const struct object *installed)
{
    const struct object *mark = catalog_object(c, installed->id, LENT_EXTENSION_OBJECT);

    return mark != NULL && strcmp(mark->comment, extension_schema_name(c, installed)) == 0;
}

bool extension_is_visible(const struct catalog *c, const struct search_path *path,
                          const struct extension *e, const char *schema)
{
    const struct object *o = extension_installed(c, e);
    const struct object *const *all;
    size_t n;

    if (o == NULL || is_visible(c, path, o->extension, schema))
        return o != NULL;
    /* The catalog of all databases has the installation of each. */
    all = catalog_children(c, CATALOG_EXTENSIONS, e->name, &n);
    for (size_t i = 0; i < n; i++) {
        if (all[i]->extension->of == e && is_visible(c, path, all[i]->extension, schema))
            return true;
    }
    return false;
}

const struct extension *extension_with_type(const char *name)
{
    const struct extension *e;

    for (size_t i = 0; (e = extension_at(i)) != NULL; i++) {
        if (e->type != TYPE_UNKNOWN && strcmp(name, type_info(e->type)->name) == 0)
            break;
    }
    return e;
}

bool extension_hides_type(const struct catalog *c, const struct search_path *path,
                          const struct object *o)
{
    const struct object *installed = extension_installed(c, extension_with_type(o->name));
    uint32_t id;

    if (installed == NULL || path == NULL || catalog_is_temp(o->id))
        return false;
    for (size_t i = 0; (id = function_schema_at(c, path, NULL, i)) != 0 && id != o->schema; i++) {
        if (id == installed->extension->schema)
            return true;
    }
    return installed->extension->schema == 0;
}

enum sql_type extension_find_type(const struct catalog *c, const struct search_path *path,
                                  const struct qual_name *name)
{
    bool array = name->name[0] == '_';
    const struct extension *e;

    if (name->schema != NULL && strcmp(name->schema, TYPE_BY_ID_SCHEMA) == 0) {
        e = extension_by_id((uint32_t)strtoul(name->name, NULL, 10));
        return e == NULL ? TYPE_UNKNOWN : e->type;
    }
    e = extension_with_type(name->name + array);
    if (e == NULL || !extension_is_visible(c, path, e, name->schema))
        return TYPE_UNKNOWN;
    return array ? type_array_of(e->type) : e->type;
}

void installation_encode(struct buf *out, const struct installation *x)
{
    buf_put_u8(out, EXTENSION_FORMAT);
    buf_put_varint(out, x->database);
    buf_put_varint(out, x->schema);
}

bool installation_decode(struct rd *r, struct arena *mem, struct object *io)
{
    struct installation *x = arena_alloc(mem, sizeof *x);
    uint8_t format = rd_u8(r);

    io->extension = x;
    x->of = extension_named(io->name);
    x->database = (uint32_t)rd_varint(r);
    x->schema = (uint32_t)rd_varint(r);
    return !r->bad && rd_left(r) == 0 && format == EXTENSION_FORMAT && x->of != NULL &&
           io->schema == CATALOG_EXTENSIONS;
}

const char *extension_hidden_schema(const struct catalog *c, const struct search_path *path,
                                    uint32_t id)
{
    const struct extension *e = extension_by_id(id);
    const struct object *installed = extension_installed(c, e);

    return installed == NULL || extension_is_visible(c, path, e, NULL)
               ? NULL
               : extension_schema_name(c, installed);
}
