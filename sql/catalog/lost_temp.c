#include "sql/catalog/lost_temp.h"

#include <stdlib.h>
#include <xxhash.h>

#include "base/array.h"
#include "base/check.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/function.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/row.h"
#include "sql/types/array.h"
#include "txn/txn.h"

static int compare_id(const void *id, const void *object)
{
    uint32_t a = *(const uint32_t *)id, b = ((const struct object *)object)->id;

    return (a > b) - (a < b);
}

static const struct object *gathered(const struct temp_overlay *g, uint32_t id)
{
    return bsearch(&id, g->objects, g->n, sizeof *g->objects, compare_id);
}

static bool has_column(const struct object *o, uint32_t column)
{
    if (column == VIEW_NEEDS_NAMES)
        return true;
    if (column == VIEW_NEEDS_KEY)
        return o->table != NULL && table_primary_key(o->table) != NULL;
    if (o->table == NULL)
        return o->view == NULL || column <= o->view->n_columns;
    for (size_t i = 0; i < o->table->n_columns; i++)
        if (o->table->columns[i].id == column)
            return true;
    return false;
}

static bool has_type(const struct temp_overlay *g, const struct function_type *t)
{
    uint32_t id = t->rows_of != 0 ? t->rows_of : t->domain != 0 ? t->domain : type_user_id(t->type);

    return id == 0 || gathered(g, id) != NULL;
}

/* Does everything still exist that the temporary object needs? */
static bool is_founded(const struct temp_overlay *g, const struct object *o)
{
    for (size_t i = 0; o->view != NULL && i < o->view->n_needs; i++) {
        const struct view_need *need = &o->view->needs[i];
        const struct object *on = gathered(g, need->object);

        for (size_t k = 0; on != NULL && k < need->n_columns; k++)
            if (!has_column(on, need->columns[k]))
                on = NULL;
        if (on == NULL)
            return false;
    }
    for (size_t i = 0; o->table != NULL && i < o->table->n_columns; i++) {
        const struct column *c = &o->table->columns[i];
        uint32_t type = type_user_id(c->type);
        uint32_t collation = c->hidden ? 0 : collation_object_id(c->collation);

        if ((type != 0 && gathered(g, type) == NULL) ||
            (collation != 0 && gathered(g, collation) == NULL) ||
            (c->domain != 0 && gathered(g, c->domain) == NULL))
            return false;
    }
    for (size_t i = 0; o->function != NULL && i < o->function->n_args; i++) {
        if (!has_type(g, &o->function->args[i].type))
            return false;
    }
    return o->function == NULL || has_type(g, &o->function->result);
}

/* Values of row types */

struct temp_column {
    uint32_t table, column, type;
    uint64_t fields; /* hash_fields() of that type */
    bool is_lost;
};

struct temp_fields {
    ARRAY_OF(struct temp_column)
};

struct temp_fields *temp_fields_new(void)
{
    return xcalloc(1, sizeof(struct temp_fields));
}

void temp_fields_free(struct temp_fields *all)
{
    if (all != NULL)
        ARRAY_FINI(all);
    free(all);
}

/* The type of a field cannot change its own fields, so one level is enough. */
static uint64_t hash_fields(const struct object *type)
{
    size_t n;
    const struct column *c = object_columns(type, &n);
    uint64_t hash = 0;

    for (; n > 0; n--, c++) {
        /* A table does not reuse the ids of its columns. */
        const uint64_t parts[] = {hash, c->id, type->composite != NULL ? c->since : 0, c->type,
                                  (uint32_t)c->typmod};

        if (!c->hidden)
            hash = XXH3_64bits_withSeed(c->name, strlen(c->name), XXH3_64bits(parts, sizeof parts));
    }
    return hash;
}

/* A search for a row value in one column. */
struct value_search {
    const struct table *table;
    struct index rows; /* the primary one without its parts, since the value has all records */
    bool *wanted;
    size_t column;
    bool found;
    struct arena mem;
};

static bool has_record(const struct datum *v, struct arena *mem)
{
    struct array_iter it;
    struct datum item;

    if (v->null || !type_is_array(v->type))
        return !v->null;
    for (array_open(v, &it); array_next(&it, mem, &item);) {
        if (!item.null)
            return true;
    }
    return false;
}

static void search_row(void *arg, struct bytes value)
{
    struct value_search *s = arg;
    struct datum *row;

    if (s->found)
        return;
    arena_reset(&s->mem);
    row = arena_alloc(&s->mem, s->table->n_columns * sizeof *row);
    s->found = row_decode(s->table, &s->rows, (struct bytes){0}, value, s->wanted, row, &s->mem,
                          NULL) != ST_OK ||
               has_record(&row[s->column], &s->mem);
}

static bool has_values(const struct temp_overlay *g, const struct table *t, size_t column)
{
    struct value_search s = {.table = t, .rows = t->indexes[0], .column = column};
    struct buf start = {0}, end = {0};

    s.wanted = arena_zalloc(g->mem, t->n_columns * sizeof *s.wanted);
    s.wanted[column] = true;
    s.rows.n_parts = 0;
    arena_init(&s.mem, 0);
    row_put_range(&start, &end, t, &t->indexes[0]);
    if (txn_local_each(g->rows, buf_bytes(&start), buf_bytes(&end), search_row, &s, NULL) != ST_OK)
        s.found = true; /* as for a row that cannot be decoded */
    buf_fini(&start);
    buf_fini(&end);
    arena_fini(&s.mem);
    return s.found;
}

/* Adds `now` if its column is new. */
static struct temp_column *known_column(struct temp_fields *all, struct temp_column now)
{
    for (size_t i = 0; i < all->n; i++) {
        struct temp_column *c = &all->items[i];

        if (c->table == now.table && c->column == now.column && c->type == now.type)
            return c;
    }
    *ARRAY_PUSH(all) = now;
    return &all->items[all->n - 1];
}

/* Values carry their own fields, which a change of their type does not update. A table that is lost
 * misses its ON COMMIT action, so it comes back only if the change is rolled back. */
static bool has_outdated_values(const struct temp_overlay *g, const struct table *t)
{
    for (size_t i = 0; g->check.known != NULL && i < t->n_columns; i++) {
        const struct column *c = &t->columns[i];
        struct temp_column now = {t->id, c->id, type_user_id(c->type), 0, false}, *known;

        if (!type_is_record(c->type) || now.type == 0)
            continue;
        now.fields = hash_fields(gathered(g, now.type));
        known = known_column(g->check.known, now);
        if (known->fields != now.fields &&
            (known->is_lost || !g->check.is_clean || has_values(g, t, i))) {
            known->is_lost = true;
            return true;
        }
        *known = now;
    }
    return false;
}

static void forget_dropped_columns(const struct temp_overlay *g)
{
    struct temp_fields *all = g->check.known;
    size_t n = 0;

    for (size_t i = 0; i < all->n; i++) {
        const struct object *o = gathered(g, all->items[i].table);

        for (size_t k = 0; o != NULL && k < o->table->n_columns; k++) {
            const struct column *c = &o->table->columns[k];

            if (c->id == all->items[i].column && type_user_id(c->type) == all->items[i].type) {
                all->items[n++] = all->items[i];
                break;
            }
        }
    }
    all->n = n;
}

/* Leaving objects out */

/* Foreign keys between temporary tables of which one has been left out go with it. */
static void cut_foreign_keys(struct temp_overlay *g, struct object *o)
{
    struct table *t = arena_alloc(g->mem, sizeof *t);
    struct reference *references;
    struct constraint *constraints;
    size_t n_references = 0, n_constraints = 0;

    *t = *o->table;
    references = arena_alloc(g->mem, t->n_references * sizeof *references);
    constraints = arena_alloc(g->mem, t->n_constraints * sizeof *constraints);
    for (size_t i = 0; i < t->n_references; i++)
        if (gathered(g, t->references[i].child) != NULL)
            references[n_references++] = t->references[i];
    for (size_t i = 0; i < t->n_constraints; i++)
        if (t->constraints[i].kind != CONSTRAINT_FOREIGN_KEY ||
            gathered(g, t->constraints[i].foreign->parent) != NULL)
            constraints[n_constraints++] = t->constraints[i];
    t->references = references;
    t->n_references = n_references;
    t->constraints = constraints;
    t->n_constraints = n_constraints;
    o->table = t;
}

const struct lost_temp *lost_temp_remove(struct temp_overlay *g)
{
    const struct lost_temp *all = NULL;
    size_t before = g->n, i = g->first;

    if (g->check.is_clean)
        forget_dropped_columns(g);
    while (i < g->n) {
        struct object *o = &g->objects[i++];

        if (is_founded(g, o) && (o->table == NULL || !has_outdated_values(g, o->table)))
            continue;
        if (object_has(o, OBJECT_IS_RELATION)) {
            struct lost_temp *lost = arena_alloc(g->mem, sizeof *lost);

            *lost = (struct lost_temp){o->id, o->name, all};
            all = lost;
        }
        memmove(o, o + 1, (g->n-- - i) * sizeof *o);
        i = g->first; /* others may have needed it */
    }
    for (i = g->first; g->n < before && i < g->n; i++) {
        if (g->objects[i].table != NULL)
            cut_foreign_keys(g, &g->objects[i]);
    }
    return all;
}

const struct lost_temp *lost_temp_named(const struct catalog *c, const char *name)
{
    const struct lost_temp *lost = catalog_lost_temp(c);

    while (lost != NULL && strcmp(lost->name, name) != 0)
        lost = lost->next;
    return lost;
}

enum status lost_temp_explain(const struct catalog *c, const char *name, enum status st,
                              struct err *err)
{
    if (err == NULL || lost_temp_named(c, name) == NULL)
        return st;
    return err_hint(err, "Something that the temporary relation of this name needed was dropped, "
                         "or the fields of a column's type have changed. Drop that relation, or "
                         "create it again.");
}
