/*
 * MERGE: what becomes of each row is settled before the first is written, as the statement found them; then they are written in
 * that order. With a volatile function, each row is written as soon as it is settled.
 */
#include "sql/exec/exec_dml_merge.h"

#include "base/check.h"
#include "sql/catalog/partition_image.h"
#include "sql/exec/exec_dml_stepwise.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_policy.h"
#include "sql/exec/exec_write.h"
#include "txn/gateway/prefetch.h"

/* What is kept of a row: the target's as it was, as it will be, and the number of the action. */
static size_t kept_width(const struct dml *d)
{
    return 2 * d->table->n_columns + 1;
}

static bool is_matched(const struct node *n, const struct dml *d)
{
    /* This column is NULL only where the join has found no row. */
    uint16_t key = d->table->partitioning != NULL ? image_tableoid(d->table)
                                                  : d->table->indexes[0].parts[0].column;

    return !n->frame->slots[d->query->rtes[0]->slot + key].null;
}

/* The first that fits; NULL: none does. */
static enum status choose(struct node *n, const struct dml *d, const struct merge_action **out,
                          struct err *err)
{
    bool matched = is_matched(n, d), fits;
    struct eval ev = node_eval(n);

    *out = NULL;
    for (size_t i = 0; i < d->n_actions; i++) {
        const struct merge_action *a = &d->actions[i];
        enum status st = ST_OK;

        if (a->matched != matched)
            continue;
        fits = true;
        if (a->cond != NULL)
            st = bx_true(a->cond, &ev, &fits, err);
        if (st != ST_OK)
            return st;
        if (fits) {
            *out = a->act == MERGE_NOTHING ? NULL : a;
            return ST_OK;
        }
    }
    return ST_OK;
}

enum status merge_foresee(struct node *n, const struct dml *d, enum merge_act *out,
                          struct bx *const **out_values, struct err *err)
{
    const struct merge_action *a;
    enum status st;

    *out_values = NULL;
    *out = is_matched(n, d) ? MERGE_UPDATE : MERGE_NOTHING;
    if (*out == MERGE_NOTHING)
        return ST_OK;
    /* The action is chosen again under the lock, and a condition with effects must run only once. */
    for (a = d->actions; a < d->actions + d->n_actions; a++)
        if (a->matched && a->cond != NULL && bx_contains(a->cond, BX_EFFECTS))
            return ST_OK;
    st = choose(n, d, &a, err);
    *out = a != NULL ? a->act : MERGE_NOTHING;
    if (*out == MERGE_UPDATE)
        *out_values = a->values;
    return st;
}

/* The outcome must not hang on the order of the source's rows. */
static enum status touch_once(struct node *n, const struct datum *row, struct err *err)
{
    bool first;
    enum status st = dml_touch(n, row, &first, err);

    if (st == ST_OK && !first) {
        (void)err_set(err, ST_REJECT, SQLSTATE_CARDINALITY_VIOLATION,
                      "MERGE command cannot affect row a second time");
        return err_hint(err,
                        "Ensure that not more than one source row matches any one target row.");
    }
    return st;
}

/* Settles the current row of the join. *out stays as it is if nothing is to be done. */
static enum status settle(struct node *n, const struct datum **out, struct err *err)
{
    const struct dml *d = n->plan->dml.dml;
    size_t width = d->table->n_columns;
    struct datum *old = dml_target_row(n), *fresh = n->frame->slots + d->new_slot, *kept;
    const struct merge_action *a;
    enum status st = ST_OK;

    TRY(choose(n, d, &a, err));
    if (a == NULL)
        return ST_OK;
    if (a->act != MERGE_INSERT) {
        TRY(policies_check(n, a->act == MERGE_UPDATE ? CHECK_MERGE_UPDATE : CHECK_MERGE_DELETE, old,
                           err));
        TRY(dml_enter(n, old, err));
    }
    if (a->act == MERGE_INSERT)
        TRY(dml_new_row(n, a->values, fresh, err));
    else
        TRY(touch_once(n, old, err));
    if (a->act == MERGE_UPDATE)
        TRY(dml_updated_row(n, a->values, fresh, err));
    kept = arena_alloc(n->row_mem, kept_width(d) * sizeof *kept);
    for (size_t i = 0; i < width; i++) {
        kept[i] = old[i];
        kept[width + i] = a->act == MERGE_DELETE ? datum_null(TYPE_UNKNOWN) : fresh[i];
    }
    kept[2 * width] = (struct datum){.type = TYPE_INT4, .i = a->act};
    *out = kept;
out:
    return st;
}

static enum status carry_out(struct node *n, const struct datum *kept, struct err *err)
{
    const struct dml *d = n->plan->dml.dml;
    size_t width = d->table->n_columns;
    bool done = false, wanted;
    enum status st = ST_OK;

    if (kept[2 * width].i != MERGE_INSERT) {
        TRY(dml_enter(n, kept, err));
        return dml_change_row(n, kept, kept[2 * width].i == MERGE_UPDATE ? kept + width : NULL,
                              &done, err);
    }
    memcpy(n->frame->slots + d->new_slot, kept + width, width * sizeof *kept);
    TRY(dml_before_insert(n, n->frame->slots + d->new_slot, &wanted, err));
    if (!wanted)
        return ST_OK;
    TRY(residency_await(n->run, d->table, err));
    TRY(dml_insert_row(n, &done, err));
    dml_count_row(n, done);
out:
    return st;
}

/* Reads the whole join. What is not written at once is left in n->dml.merged. */
static enum status collect(struct node *n, struct err *err)
{
    const struct dml *d = n->plan->dml.dml;
    enum status st;

    buffer_init(&n->dml.merged, n->run, node_keep(n), kept_width(d));
    while ((st = node_next(n->child, err)) == ST_OK) {
        const struct datum *kept = NULL;

        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
        TRY(settle(n, &kept, err));
        if (kept == NULL)
            continue;
        if (writes_row_by_row(n)) {
            TRY(carry_out(n, kept, err));
            /* The join goes on from the old row, which the write may have replaced. */
            memcpy(dml_target_row(n), kept, d->table->n_columns * sizeof *kept);
        } else {
            TRY(buffer_add(&n->dml.merged, kept, err));
        }
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    return st;
}

/* Prefetches the unique keys that the next rows need free. */
static enum status prefetch_keys(struct node *n, struct err *err)
{
    const struct table *t = n->plan->dml.dml->table;
    struct write_env w = {.txn = n->run->o.txn, .pool = n->run->o.pool, .table = t};
    enum status st = ST_OK;

    txn_prefetch_begin(w.txn);
    for (size_t i = n->dml.at; i < n->dml.merged.n && i < n->dml.at + TXN_GETS_MAX; i++) {
        const struct datum *kept;
        int64_t action;

        arena_reset(n->row_mem);
        TRY(buffer_read(&n->dml.merged, i, n->row_mem, &kept, err));
        action = kept[2 * t->n_columns].i;
        if (action != MERGE_DELETE)
            write_prefetch_keys(&w, action == MERGE_INSERT ? NULL : kept, kept + t->n_columns);
    }
    st = txn_prefetch_fetch(w.txn, NULL, err);
out:
    return st;
}

enum status dml_merge_next(struct node *n, struct err *err)
{
    enum status st = ST_OK;

    if (!n->started) {
        TRY(collect(n, err));
        n->dml.at = 0;
        n->started = true;
    }
    while (n->dml.at < n->dml.merged.n) {
        const struct datum *kept;

        if (n->dml.at % TXN_GETS_MAX == 0 && n->dml.merged.n > 1 && n->dml.router == NULL)
            TRY(prefetch_keys(n, err));
        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
        TRY(buffer_read(&n->dml.merged, n->dml.at++, n->row_mem, &kept, err));
        TRY(carry_out(n, kept, err));
    }
    st = ST_NOTFOUND;
out:
    return st;
}
