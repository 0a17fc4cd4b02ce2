#include "sql/bind/split_literal.h"

#include "base/arena_array.h"

struct literal_split split_begin(struct binder *b, struct bx *arg)
{
    const struct bind_uses *uses = b->opts->uses;
    bool is_needed = uses != NULL && !b->opts->as_written && arg->kind == BX_CONST &&
                     arg->type == TYPE_UNKNOWN && arg->literal != NULL &&
                     arg->literal->kind == EXPR_CONST && !arg->literal->konst.stored &&
                     arg->decl.collation == COLLATION_NONE;

    return (struct literal_split){b, arg, is_needed, is_needed ? uses->literals : NULL};
}

struct bx *split_operand(const struct literal_split *s)
{
    struct bx *copy;

    if (!s->is_needed)
        return s->arg;
    copy = ARENA_COPY(s->b->mem, s->arg, 1, 0);
    copy->literal = ARENA_COPY(s->b->mem, s->arg->literal, 1, 0);
    return copy;
}

static struct expr *node(const struct literal_split *s, struct expr e)
{
    e.pos = s->arg->pos;
    return s->is_needed ? ARENA_COPY(s->b->mem, &e, 1, 0) : NULL;
}

static struct expr *literal_of(const struct bx *operand)
{
    return (struct expr *)(uintptr_t)operand->literal; /* the copy is ours */
}

struct expr *split_comparison(const struct literal_split *s, const struct bx *operand,
                              const char *op, struct expr *right)
{
    return node(s, (struct expr){.kind = EXPR_OP, .op = {NULL, op, literal_of(operand), right}});
}

struct expr *split_list(const struct literal_split *s, const struct bx *operand,
                        struct expr_list items)
{
    return node(s, (struct expr){.kind = EXPR_IN, .in = {literal_of(operand), items, false}});
}

struct expr *split_logic(const struct literal_split *s, enum expr_kind kind, struct expr **parts,
                         size_t n)
{
    if (!s->is_needed)
        return NULL;
    if (kind == EXPR_NOT)
        return node(s, (struct expr){.kind = kind, .unary = parts[0]});
    if (n == 1)
        return parts[0];
    return node(s, (struct expr){.kind = kind, .list = {ARENA_COPY(s->b->mem, parts, n, 0), n}});
}

void split_end(const struct literal_split *s, const struct expr *whole, const struct expr *parts)
{
    struct bind_uses *uses = s->b->opts->uses;
    const struct bind_literal *l = s->is_needed ? uses->literals : NULL;

    while (l != s->before && l->at->pos != s->arg->literal->pos)
        l = l->next;
    if (l != s->before) {
        const struct bind_split split = {whole, parts, uses->splits};

        uses->splits = ARENA_COPY(s->b->mem, &split, 1, 0);
    }
}

enum status split_check_row(const struct binder *b, const struct expr *row,
                            const struct bind_literal *before, struct err *err)
{
    if (b->opts->uses == NULL || b->opts->as_written)
        return ST_OK;
    for (size_t i = 0; i < row->list.n; i++) {
        const struct expr *field = row->list.items[i];
        const struct bind_literal *first = NULL;

        if (field->kind != EXPR_CONST || field->konst.stored)
            continue;
        for (const struct bind_literal *l = b->opts->uses->literals; l != before; l = l->next) {
            if (l->at != field)
                continue;
            first = first != NULL ? first : l;
            if (l->type != first->type) {
                (void)err_set(err, ST_REJECT, SQLSTATE_INDETERMINATE_DATATYPE,
                              "a literal in a stored definition is compared as several types");
                (void)err_hint(err, "Add an explicit cast.");
                return err_position(err, field->pos);
            }
        }
    }
    return ST_OK;
}
