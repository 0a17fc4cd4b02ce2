#include "sql/recovery/restore/captures.h"

#include "sql/bind/refs.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/pedigree.h"

static const struct column *visible_column(const struct table *t, uint32_t id)
{
    const struct column *c = table_find_column(t, id);

    return c != NULL && !c->hidden ? c : NULL;
}

/* Returns the column's name of then if another one has it today, or NULL. */
static const char *captured_column(const struct table *was, uint32_t id, const struct table *is,
                                   uint32_t id_today)
{
    const struct column *c = visible_column(was, id);
    int at = c != NULL ? table_column(is, c->name) : -1;

    return at >= 0 && is->columns[at].id != id_today ? c->name : NULL;
}

bool restore_drops_reference(const struct restore_spec *r, const struct object *o,
                             const struct ref *ref)
{
    return r->drop_foreign_keys && o->table != NULL && ref->part == PART_CONSTRAINT &&
           o->table->constraints[ref->at].foreign != NULL;
}

struct capture restore_find_capture(const struct restore_spec *r, const struct catalog *then,
                                    const struct object *o, const struct catalog *now,
                                    struct arena *mem)
{
    const struct refs all = refs_of(then, o);
    struct capture found = {0};

    for (size_t i = 0; r->kind == RESTORE_TABLES && r->same_cluster && i < all.n; i++) {
        const struct object *was = catalog_object_by_id(then, all.items[i].id);
        const struct object *is = was != NULL ? restore_continuation(then, was, now, mem) : NULL;
        const struct object *namesake;
        const char *shown, *column = NULL;
        uint32_t id_today;

        if (is == NULL || was->kind == OBJECT_SCHEMA || was->extension != NULL ||
            restore_creates(r, then, was) || restore_drops_reference(r, o, &all.items[i]))
            continue;
        namesake = restore_namesake(then, was, now, mem);
        shown = arena_printf(mem, "%s %s", object_noun(was), names_show_full(then, was, mem));
        id_today = pedigree_find(pedigree_of(then, was->id), all.items[i].column,
                                 pedigree_of(now, is->id));
        if (namesake != NULL && namesake != is)
            found = (struct capture){.shown = shown};
        else if (was->table != NULL)
            column = captured_column(was->table, all.items[i].column, is->table, id_today);
        if (column == NULL)
            continue;
        shown = arena_printf(mem, "column %s of %s", column, shown);
        if (visible_column(is->table, id_today) != NULL)
            return (struct capture){.shown = shown, .is_column = true};
        if (found.shown == NULL)
            found = (struct capture){.shown = shown, .is_gone = true};
    }
    return found;
}
