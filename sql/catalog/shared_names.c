#include "sql/catalog/shared_names.h"

#include "sql/catalog/roles.h"
#include "sql/types/charset.h"
#include "sql/types/shared_text.h"

const struct object *shared_name_as_shown(const struct catalog *c, enum object_kind kind,
                                          const char *name)
{
    const struct object *found = NULL;
    struct bytes shown;
    struct arena mem;

    if (!c->stores_bytes)
        return NULL;
    arena_init(&mem, 0);
    shown = charset_bytes_of_text(bytes_str(name), &mem);
    for (size_t i = 0; shown.len < strlen(name) && found == NULL && i < c->n_objects; i++) {
        const struct object *o = &c->objects[i];

        if (o->kind == kind && (bytes_eq(bytes_str(o->name), shown) ||
                                bytes_eq(charset_bytes_of_text(bytes_str(o->name), &mem), shown)))
            found = o;
    }
    arena_fini(&mem);
    return found;
}

uint32_t catalog_database(const struct catalog *c, const char *name)
{
    const struct object *shown;

    if (strcmp(name, CATALOG_DATABASE_NAME) == 0)
        return CATALOG_THE_DATABASE;
    for (size_t i = 0; i < c->n_objects; i++)
        if (c->objects[i].kind == OBJECT_DATABASE && c->objects[i].id != CATALOG_THE_DATABASE &&
            strcmp(c->objects[i].name, name) == 0)
            return c->objects[i].id;
    shown = shared_name_as_shown(c, OBJECT_DATABASE, name);
    return shown != NULL ? shown->id : 0;
}

const char *shared_name_shown(const struct catalog *c, const char *name, struct arena *mem)
{
    return c->stores_bytes ? shared_name_to_bytes(name, mem) : name;
}

const char *shared_role_shown(const struct catalog *c, const struct func_user *user, uint32_t id,
                              struct arena *mem)
{
    return shared_name_shown(c, roles_name(c, user, id), mem);
}

const char *shared_name_stored(const struct catalog *c, const char *name, struct arena *mem)
{
    return c->stores_bytes ? shared_text_from_bytes(name, mem) : name;
}

/* In the catalog of another database, the id of the first one is that database's own. */
static bool stores_bytes(const struct catalog *c, uint32_t database)
{
    const struct object *o = c->has_byte_databases && database != CATALOG_THE_DATABASE
                                 ? catalog_object_by_id(c, database)
                                 : NULL;

    return o != NULL && o->stores_bytes;
}

const char *shared_text_shown(const struct catalog *c, uint32_t database, const char *text,
                              struct arena *mem)
{
    if (stores_bytes(c, database))
        text = shared_text_from_bytes(text, mem);
    return c->stores_bytes ? shared_text_to_bytes(text, mem) : text;
}

const char *shared_text_stored(const struct catalog *c, uint32_t database, const char *text,
                               struct arena *mem)
{
    if (stores_bytes(c, database) == c->stores_bytes)
        return text;
    return c->stores_bytes ? shared_text_from_bytes(text, mem) : shared_text_to_bytes(text, mem);
}
