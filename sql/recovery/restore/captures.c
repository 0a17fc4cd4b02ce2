#include "sql/recovery/restore/captures.h"

#include "base/text.h"
#include "sql/bind/bind.h"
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

/* With another collation a column compares differently, so it counts as replaced. */
static uint32_t id_if_same_collation(const struct table *was, uint32_t id, const struct table *is,
                                     uint32_t id_today)
{
    const struct column *from = visible_column(was, id), *to = visible_column(is, id_today);
    const bool differs = from != NULL && to != NULL && from->collation != to->collation &&
                         strcmp(from->name, to->name) == 0;

    return differs ? 0 : id_today;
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
    if (ref->part == PART_INDEX)
        return restore_skips_index(r, o->table, &o->table->indexes[ref->at]);
    return r->drop_foreign_keys && o->table != NULL && ref->part == PART_CONSTRAINT &&
           o->table->constraints[ref->at].foreign != NULL;
}

/* A partition is attached to its own table, whatever name that has today. */
static bool is_attachment(const struct object *o, const struct ref *ref)
{
    return o->table != NULL && ref->part == PART_OBJECT && ref->id == o->table->partition_of;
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
            is_attachment(o, &all.items[i]) || restore_creates(r, then, was) ||
            restore_drops_reference(r, o, &all.items[i]))
            continue;
        namesake = restore_namesake(then, was, now, mem);
        shown = arena_printf(mem, "%s %s", object_noun(was), names_show_full(then, was, mem));
        id_today = pedigree_find(pedigree_of(then, was->id), all.items[i].column,
                                 pedigree_of(now, is->id));
        if (was->table != NULL)
            id_today = id_if_same_collation(was->table, all.items[i].column, is->table, id_today);
        if (namesake != NULL && namesake != is)
            found = found.is_gone ? found : (struct capture){.shown = shown};
        else if (was->table != NULL)
            column = captured_column(was->table, all.items[i].column, is->table, id_today);
        if (column == NULL)
            continue;
        shown = arena_printf(mem, "column %s of %s", column, shown);
        if (visible_column(is->table, id_today) != NULL)
            return (struct capture){.shown = shown, .is_column = true};
        if (!found.is_gone)
            found = (struct capture){.shown = shown, .is_gone = true};
    }
    return found;
}

/* One side of a comparison: an object, and the catalog that its text was bound by. */
struct side {
    const struct catalog *catalog;
    const struct object *object;
};

/* Returns the name of the relation's column with this id, or of the next visible one from *io_at on
 * if the id is 0; NULL if there is none. */
static const char *column_name(const struct object *relation, uint32_t id, size_t *io_at)
{
    size_t n;
    const struct column *all = object_columns(relation, &n);

    for (; *io_at < n; ++*io_at) {
        if (!all[*io_at].hidden && (id == 0 || all[*io_at].id == id))
            return all[(*io_at)++].name;
    }
    return NULL;
}

static bool have_same_columns(const struct object *a, const struct object *b)
{
    size_t in_a = 0, in_b = 0;
    const char *name;

    do {
        name = column_name(a, 0, &in_a);
        if (!same_text(name, column_name(b, 0, &in_b)))
            return false;
    } while (name != NULL);
    return true;
}

/* Returns NULL unless the reference is to one column of a relation in FROM. */
static const char *used_column(const struct catalog *c, const struct ref *r)
{
    const struct object *relation = catalog_object_by_id(c, r->id);

    return relation == NULL || r->column == 0 || r->form != REF_OBJECT
               ? NULL
               : column_name(relation, r->column, &(size_t){0});
}

static bool uses_column(struct side b, uint32_t relation, const char *name)
{
    const struct refs all = refs_of(b.catalog, b.object);

    for (const struct ref *r = all.items; r < all.items + all.n; r++) {
        if (r->id == relation && same_text(used_column(b.catalog, r), name))
            return true;
    }
    return false;
}

struct whole_row {
    uint32_t relation;
    bool is_used;
};

static void find_whole_row(void *arg, const char *sql, const struct bind_uses *uses)
{
    struct whole_row *row = arg;

    (void)sql;
    for (const struct bind_use *u = uses->items; u < uses->items + uses->n; u++)
        row->is_used |= u->rte != NULL && u->rte->as_whole_row && u->object->id == row->relation;
}

/* Returns a column that only `b` uses, of a relation that has other columns on the other side; or
 * NULL. A whole row rightly has the columns of its day. */
static const char *unmatched_column(struct side b, struct side other, struct arena *mem)
{
    const struct refs all = refs_of(b.catalog, b.object);

    for (const struct ref *r = all.items; r < all.items + all.n; r++) {
        const char *name = used_column(b.catalog, r);
        const struct object *relation = catalog_object_by_id(b.catalog, r->id);
        const struct object *same =
            name != NULL ? restore_namesake(b.catalog, relation, other.catalog, mem) : NULL;
        struct whole_row row = {r->id, false};

        if (same == NULL || have_same_columns(relation, same) || uses_column(other, same->id, name))
            continue;
        refs_each_text(b.catalog, b.object, find_whole_row, &row);
        if (!row.is_used)
            return arena_printf(mem, "column %s of %s %s", name, object_noun(relation),
                                names_show_full(b.catalog, relation, mem));
    }
    return NULL;
}

enum status restore_check_columns(const struct catalog *then, const struct object *was,
                                  const struct catalog *now, const struct object *is,
                                  struct arena *mem, struct err *err)
{
    const struct side source = {then, was}, restored = {now, is};
    const char *gained = unmatched_column(restored, source, mem);
    const char *lost = unmatched_column(source, restored, mem);

    if (gained == NULL && lost == NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_AMBIGUOUS_COLUMN,
                   "columns were added or dropped, so it would %s use %s",
                   gained != NULL ? "now" : "no longer", gained != NULL ? gained : lost);
}
