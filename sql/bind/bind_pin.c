/*
 * Rewrites the names in a query that is being stored, so that they keep their meaning.
 *
 * A stored query sees only the columns of a table that it used at first (kept.h). But a function in
 * FROM that returns a table's rows shows the fields of today, and a new field would capture a bare
 * name that meant something else. So wherever such a function is in scope, a bare column gets its
 * relation's alias, a parameter its number, and a natural join its list of columns.
 *
 * ROW(t.*) is spelled out too, or a definition that is printed and run again would gain columns.
 */
#include "base/arena_array.h"
#include "sql/bind/bind_int.h"
#include "sql/parse/deparse.h"

/* Whoever stores a tree owns it. */
static struct expr *own(const struct expr *e)
{
    return (struct expr *)(uintptr_t)e;
}

static bool is_storing(const struct binder *b)
{
    return b->opts->uses != NULL && b->opts->uses->of_query;
}

static bool may_gain_fields(const struct block *k)
{
    for (size_t i = 0; i < k->query->n_rtes; i++) {
        const struct rte *r = k->query->rtes[i];

        for (size_t c = 0; r->kind == RTE_CALLS && c < r->n_calls; c++) {
            if (type_is_composite(r->calls[c]->type))
                return true;
        }
    }
    return false;
}

/* Searches the blocks from k out to `last`, or all if that is NULL. */
static bool may_be_captured(const struct block *k, const struct block *last)
{
    for (; k != NULL; k = k->outer) {
        if (may_gain_fields(k))
            return true;
        if (k == last)
            break;
    }
    return false;
}

static bool is_alias_hidden(const struct block *k, const struct block *home, const char *alias)
{
    for (; k != home; k = k->outer) {
        if (block_has_table(k, NULL, alias))
            return true;
    }
    return false;
}

static bool is_name_unique(const struct block *home, const struct scope_column *column)
{
    for (size_t i = home->scope_lo; i < home->scope.n; i++) {
        const struct scope_column *c = &home->scope.cols[i];

        if (c == column || c->table == NULL || strcmp(c->table, column->table) != 0)
            continue;
        if (scope_owner(c) != scope_owner(column) || strcmp(c->name, column->name) == 0)
            return false;
    }
    return true;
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
    if (n == 1 && is_storing(b) && found->table != NULL && may_be_captured(k, home) &&
        !is_alias_hidden(k, home, found->table) && is_name_unique(home, found))
        qualify(e, found->table);
}

void pin_parameter(const struct binder *b, const struct block *k, const struct bx *found,
                   const struct expr *e)
{
    if (found != NULL && found->kind == BX_PARAM && e->column.n_names == 1 && is_storing(b) &&
        may_be_captured(k, NULL))
        *own(e) = (struct expr){
            .kind = EXPR_PARAM, .pos = e->pos, .depth = 1, .param = (int)found->param + 1};
}

void pin_natural_join(const struct binder *b, const struct block *k, const struct from_item *item,
                      const struct ident_list *names)
{
    struct from_item *join = (struct from_item *)(uintptr_t)item; /* as in own() */

    if (!is_storing(b) || !may_gain_fields(k))
        return;
    join->join.natural = false;
    join->join.using = *names;
    if (names->n > 0)
        return;
    join->join.on = arena_alloc(b->mem, sizeof *join->join.on);
    *join->join.on = (struct expr){.kind = EXPR_CONST, .depth = 1, .konst.value = datum_bool(true)};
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

void spell_row_item(struct binder *b, const struct expr *item, const struct bx *bound,
                    struct row_spelling *io)
{
    if (item->kind != EXPR_STAR || item->column.n_names == 0 || shape_of(b, bound) == NULL ||
        !has_distinct_fields(b, bound)) {
        append(b, &io->items, own(item));
        return;
    }
    io->has_star = true;
    for (size_t i = 0; i < shape_of(b, bound)->n; i++) {
        const char *name = field_name(b, bound, i);
        struct expr *column = arena_alloc(b->mem, sizeof *column);

        *column = (struct expr){
            .kind = EXPR_COLUMN,
            .depth = 1,
            .column = {2, {item->column.names[item->column.n_names - 1], name}, .stored = true}};
        if (name != NULL)
            append(b, &io->items, column);
    }
}

void pin_row(const struct binder *b, const struct expr *row, const struct row_spelling *spelling)
{
    if (spelling->has_star && is_storing(b))
        own(row)->list = spelling->items;
}

enum status bind_output(struct binder *b, struct block *k, const struct target *t, struct bx **out,
                        const char **out_name, struct err *err)
{
    const char *before = t->alias == NULL && is_storing(b) ? target_name(t) : NULL;
    enum status st = bind_expr(b, k, t->expr, out, err);

    if (st != ST_OK)
        return st;
    *out_name = t->alias != NULL ? t->alias : target_name(t);
    /* A parameter that has become a number must not take the column's name with it. */
    if (before != NULL && strcmp(before, *out_name) != 0 && strcmp(before, "?column?") != 0)
        *out_name = ((struct target *)(uintptr_t)t)->alias = before;
    return ST_OK;
}
