#include "sql/catalog/lost_temp.h"

#include "sql/catalog/function.h"
#include "sql/catalog/object_kinds.h"

static const struct object *gathered(const struct temp_overlay *g, uint32_t id)
{
    for (size_t i = 0; i < g->n; i++)
        if (g->objects[i].id == id)
            return &g->objects[i];
    return NULL;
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

        if ((type != 0 && gathered(g, type) == NULL) ||
            (c->domain != 0 && gathered(g, c->domain) == NULL))
            return false;
    }
    for (size_t i = 0; o->function != NULL && i < o->function->n_args; i++) {
        if (!has_type(g, &o->function->args[i].type))
            return false;
    }
    return o->function == NULL || has_type(g, &o->function->result);
}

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

    while (i < g->n) {
        struct object *o = &g->objects[i++];

        if (is_founded(g, o))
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
    return err_hint(err, "Another session has dropped something that the temporary relation of "
                         "this name needed. Drop that relation, or create it again.");
}
