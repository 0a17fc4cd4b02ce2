/*
 * Rewrites the names in a query that is being stored, so that they keep their meaning.
 *
 * ROW(t.*) and ROW((x).*) are spelled out, or they would grow with their row types.
 */
#include "base/arena_array.h"
#include "sql/bind/bind_int.h"

/* Whoever stores a tree owns it. */
static struct expr *own(const struct expr *e)
{
    return (struct expr *)(uintptr_t)e;
}

static bool is_storing(const struct binder *b)
{
    return b->opts->uses != NULL && b->opts->uses->of_query;
}

static bool is_alias_hidden(const struct block *k, const struct block *home, const char *alias)
{
    for (; k != home; k = k->outer) {
        if (block_has_table(k, NULL, alias))
            return true;
    }
    return false;
}

static void qualify(const struct expr *e, const char *alias)
{
    struct expr_column *c = &own(e)->column;

    c->names[1] = c->names[c->n_names - 1];
    c->names[0] = alias;
    c->n_names = 2;
}

void pin_column(const struct binder *b, const struct block *k, const struct block *home,
                const struct scope_column *found, const struct expr *e)
{
    int n = e->column.n_names;

    /* The relations of a stored query have aliases, which cannot follow a schema. */
    if (n > 2 && !is_alias_hidden(k, home, e->column.names[n - 2]))
        qualify(e, e->column.names[n - 2]);
    if (home->outer == NULL && found->rte != NULL && found->rte->table != NULL) {
        struct bind_column_use *use = arena_alloc(b->mem, sizeof *use);

        *use = (struct bind_column_use){e, &found->rte->table->columns[found->column],
                                        b->opts->uses->columns};
        b->opts->uses->columns = use;
    }
}

static bool has_distinct_fields(struct binder *b, const struct bx *row)
{
    size_t n = shape_of(b, row)->n;
    const char **names = arena_alloc(b->mem, (n + 1) * sizeof *names);

    for (size_t i = 0; i < n; i++) {
        names[i] = field_name(b, row, i);
        for (size_t k = 0; names[i] != NULL && k < i; k++) {
            if (names[k] != NULL && strcmp(names[k], names[i]) == 0)
                return false;
        }
    }
    return true;
}

static void append(struct binder *b, struct expr_list *list, struct expr *e)
{
    ARENA_EXTEND(b->mem, list->items, list->n);
    list->items[list->n++] = e;
}

static struct expr *one_of_star(struct binder *b, const struct expr *star, const char *name)
{
    struct expr *e = arena_alloc(b->mem, sizeof *e);

    *e = *star;
    if (star->kind == EXPR_FIELD) {
        e->field.name = name;
        return e;
    }
    e->kind = EXPR_COLUMN;
    e->column = (struct expr_column){
        2, {star->column.names[star->column.n_names - 1], name}, .stored = true};
    return e;
}

void spell_row_item(struct binder *b, const struct expr *item, const struct bx *bound,
                    struct row_spelling *io)
{
    bool of_relation = item->kind == EXPR_STAR && item->column.n_names > 0;

    if (!(of_relation || (item->kind == EXPR_FIELD && item->field.name == NULL)) ||
        shape_of(b, bound) == NULL || !has_distinct_fields(b, bound)) {
        append(b, &io->items, own(item));
        return;
    }
    io->has_star = true;
    for (size_t i = 0; i < shape_of(b, bound)->n; i++) {
        const char *name = field_name(b, bound, i);

        if (name != NULL)
            append(b, &io->items, one_of_star(b, item, name));
    }
}

void pin_row(const struct binder *b, const struct expr *row, const struct row_spelling *spelling)
{
    if (spelling->has_star && is_storing(b))
        own(row)->list = spelling->items;
}
