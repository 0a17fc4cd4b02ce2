#include "sql/bind/bind_insert_parts.h"

#include "sql/bind/bind_assign.h"
#include "sql/reject.h"

static struct bx *null_of(struct binder *b, const struct column *c, int pos)
{
    struct bx *e = bx_const(b, datum_null(c->type), pos);

    e->typmod = c->typmod;
    return e;
}

/* A subscript cannot refer to the new row. */
enum status bind_inserted_part(struct binder *b, struct block *k, const struct expr *part,
                               const struct column *c, struct bx *value, struct bx **io,
                               struct err *err)
{
    struct bx *whole = *io != NULL ? *io : null_of(b, c, part->pos);
    size_t scope_lo = k->scope_lo;
    enum clause clause = k->clause;
    enum status st;

    k->scope_lo = k->scope.n;
    k->clause = CLAUSE_VALUES;
    st = bind_assign(b, k, (struct assigned_part){c, whole, part, value}, io, err);
    k->scope_lo = scope_lo;
    k->clause = clause;
    return st;
}

enum status bind_part_of_row(struct binder *b, struct block *k, const struct inserted_row *row,
                             size_t i, const struct expr *value, struct err *err)
{
    const struct column *c = &row->table->columns[row->map[i]];
    const struct expr *part = row->stmt->parts[i];
    struct bx *item;
    size_t first = 0;
    enum status st;

    if (value->kind == EXPR_DEFAULT)
        return reject_at(err, value->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "cannot set %s to DEFAULT",
                         part->kind == EXPR_FIELD ? "a subfield" : "an array element");
    while (row->map[first] != row->map[i])
        first++;
    row->items[i] = first == i ? NULL : null_of(b, c, value->pos);
    TRY(bind_expr(b, k, value, &item, err));
    TRY(bind_inserted_part(b, k, part, c, item, &row->items[first], err));
out:
    return st;
}
