/* Names that are chosen for indexes and constraints. */
#include <string.h>

#include "sql/catalog/name_index.h"
#include "sql/ddl/ddl_int.h"

bool name_taken(const struct change *c, const struct table *self, const char *name)
{
    return catalog_object(c->catalog, c->schema, name) != NULL || index_name_taken(c, self, name);
}

/* A type may take the name of an index, and a dump creates it first. */
bool index_name_taken(const struct change *c, const struct table *self, const char *name)
{
    const struct object *o = catalog_object(c->catalog, c->schema, name);
    const struct index *ix;
    const struct table *t = catalog_index(c->catalog, c->schema, name, &ix);

    if (o != NULL &&
        (object_has(o, OBJECT_IS_RELATION) || (o->composite != NULL && ddl_checks_bodies(c))))
        return true;
    if (ddl_made_sequence(c, name))
        return true;
    if (self != NULL && table_index(self, name) != NULL)
        return true;
    return t != NULL && (self == NULL || t->id != self->id);
}

static bool table_has_constraint(const struct table *t, const char *name)
{
    const struct index *ix = table_index(t, name);

    return (ix != NULL && ix->constraint) || table_constraint(t, name) != NULL;
}

static bool constraint_taken(const struct change *c, const struct table *self, const char *name)
{
    return (self != NULL && table_has_constraint(self, name)) ||
           catalog_table_with(c->catalog, c->schema, name, table_has_constraint,
                              self != NULL ? self->id : 0) != NULL;
}

const char *joined_names(struct arena *mem, const struct ident_list *names)
{
    const char *all = "";

    for (size_t i = 0; i < names->n; i++)
        all = arena_printf(mem, "%s%s%s", all, i > 0 ? "_" : "", names->items[i].name);
    return all;
}

/* So many bytes, less where a character would be cut in two. */
static int whole_characters(const char *s, size_t len)
{
    while (len > 0 && (s[len] & 0xc0) == 0x80)
        len--;
    return (int)len;
}

/* a_b_label; the longer one of a and b is cut until all fits. */
static const char *object_name(struct arena *mem, const char *a, const char *b, const char *label)
{
    size_t room = CATALOG_NAME_MAX - strlen(label) - (b != NULL ? 2 : 1);
    size_t n_a = strlen(a), n_b = b != NULL ? strlen(b) : 0;

    while (n_a + n_b > room) {
        if (n_a > n_b)
            n_a--;
        else
            n_b--;
    }
    n_a = (size_t)whole_characters(a, n_a);
    if (b == NULL)
        return arena_printf(mem, "%.*s_%s", (int)n_a, a, label);
    return arena_printf(mem, "%.*s_%.*s_%s", (int)n_a, a, whole_characters(b, n_b), b, label);
}

static const char *numbered(struct change *c, const char *label, int i)
{
    return i == 0 ? label : arena_printf(c->mem, "%s%d", label, i);
}

const char *free_index_name(struct change *c, const struct table *self, const char *table,
                            const char *columns, const char *label)
{
    for (int i = 0;; i++) {
        const char *name = object_name(c->mem, table, columns, numbered(c, label, i));

        if (!name_taken(c, self, name) && !constraint_taken(c, self, name) &&
            !ddl_made_index(c, self, name))
            return name;
    }
}

const char *free_constraint_name(struct change *c, const struct table *self, const char *columns,
                                 const char *label)
{
    for (int i = 0;; i++) {
        const char *name = object_name(c->mem, self->name, columns, numbered(c, label, i));

        if (!constraint_taken(c, self, name))
            return name;
    }
}
