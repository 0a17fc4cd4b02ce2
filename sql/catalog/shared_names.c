#include "sql/catalog/shared_names.h"

#include "sql/types/charset.h"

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
