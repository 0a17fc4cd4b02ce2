/*
 * The clauses of a block that compare text under a collation.
 *
 * A visible target never has a collator, because its value leaves the block. So ORDER BY and
 * DISTINCT get a hidden target that has one, and DISTINCT becomes DISTINCT ON. Grouping keys get it
 * themselves, and the executor removes it from the keys that it returns.
 */
#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/collated.h"
#include "sql/reject.h"

static bool is_plain(const struct bx *e)
{
    return collation_is_basic(e->decl.collation) && !type_is_record(e->type);
}

/* PostgreSQL reports a conflict in these keys as a mismatch, whether it is explicit or not. */
static enum status collate_key(struct binder *b, enum comparison use, struct bx **io,
                               struct err *err)
{
    if ((*io)->decl.collation != COLLATION_CONFLICT)
        return bind_collate_key(b, use, io, err);
    (void)reject_at(err, (*io)->pos, SQLSTATE_COLLATION_MISMATCH,
                    "collation mismatch between the parts of a value that rows are compared by");
    return err != NULL ? err_hint(err, "Use the COLLATE clause to choose one.") : ST_REJECT;
}

static enum status collate_groups(struct binder *b, struct query *q, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < q->n_group_keys; i++) {
        if (is_plain(q->group_keys[i]))
            continue;
        TRY(collate_key(b, FOR_EQUALITY, &q->group_keys[i], err));
        q->merges_spellings |= type_collator(q->group_keys[i]->type) != 0;
    }
out:
    return st;
}

/* Replaces *io_target by a hidden target with a collator, if it needs one. */
static enum status collate_target(struct binder *b, struct query *q, enum comparison use,
                                  unsigned *io_target, struct err *err)
{
    struct bx *value = q->targets[*io_target], *key;
    /* A volatile value must be computed only once. */
    bool reads_output = q->kind != QUERY_SELECT || bx_contains(value, BX_VOLATILE);
    enum status st;

    key = value = reads_output ? q->out_vars[*io_target] : value;
    TRY(collate_key(b, use, &key, err));
    if (key == value)
        return ST_OK;
    ASSERT(q->n_slots == q->out_slot + q->n_targets);
    q->orders_outputs |= reads_output;
    q->targets = ARENA_COPY(b->mem, q->targets, q->n_targets, 1);
    q->out_vars = ARENA_COPY(b->mem, q->out_vars, q->n_targets, 1);
    q->targets[q->n_targets] = key;
    q->out_vars[q->n_targets] = bx_var(b, 0, query_slots(q, 1), key->type, -1, NULL, NULL);
    *io_target = (unsigned)q->n_targets++;
out:
    return st;
}

/* The items of DISTINCT ON are also items of the order. */
static enum status collate_order(struct binder *b, struct query *q, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < q->n_order; i++) {
        unsigned was = q->order[i].target;

        if (is_plain(q->out_vars[was]))
            continue;
        TRY(collate_target(b, q, FOR_ORDER, &q->order[i].target, err));
        for (size_t k = 0; k < q->n_distinct_on; k++)
            q->distinct_on[k] = q->distinct_on[k] == was ? q->order[i].target : q->distinct_on[k];
    }
out:
    return st;
}

static bool is_ordered_by(const struct query *q, unsigned target)
{
    for (size_t i = 0; i < q->n_order; i++) {
        if (q->order[i].target == target)
            return true;
    }
    return false;
}

/* Finds the collator by which each visible target is compared, and whether there is any. */
static enum status find_collators(struct binder *b, const struct query *q, bool with_order,
                                  unsigned **out, struct err *err)
{
    enum status st = ST_OK;

    *out = NULL;
    for (unsigned i = 0; i < q->n_visible; i++) {
        struct bx *key = q->out_vars[i];

        if (is_plain(key))
            continue;
        TRY(collate_key(b, with_order && is_ordered_by(q, i) ? FOR_ORDER : FOR_EQUALITY, &key,
                        err));
        if (type_collator(key->type) != 0 && *out == NULL)
            *out = arena_zalloc(b->mem, q->n_visible * sizeof **out);
        if (*out != NULL)
            (*out)[i] = type_collator(key->type);
    }
out:
    return st;
}

/* The order is completed by the other targets, so that equal rows are neighbors. */
static void make_distinct_on(struct binder *b, struct query *q)
{
    q->distinct = false;
    q->has_order_by = q->n_order > 0;
    q->n_distinct_on = q->n_visible;
    q->distinct_on = arena_alloc(b->mem, q->n_visible * sizeof *q->distinct_on);
    q->order = ARENA_COPY(b->mem, q->order, q->n_order, q->n_visible);
    for (unsigned i = 0; i < q->n_visible; i++) {
        q->distinct_on[i] = i;
        if (!is_ordered_by(q, i))
            q->order[q->n_order++] = (struct order_item){.target = i};
    }
}

enum status bind_collate_query(struct binder *b, struct query *q, struct err *err)
{
    bool compares = q->kind == QUERY_SETOP && !(q->setop == SETOP_UNION && q->setop_all);
    unsigned *collators = NULL;
    enum status st = ST_OK;

    if (b->opts->as_written)
        return ST_OK;
    TRY(collate_groups(b, q, err));
    if (compares || q->distinct)
        TRY(find_collators(b, q, q->distinct, &collators, err));
    if (collators != NULL && q->distinct) {
        make_distinct_on(b, q);
    } else if (collators != NULL) {
        q->collators = collators;
        q->merges_spellings = true;
    }
    TRY(collate_order(b, q, err));
out:
    return st;
}
