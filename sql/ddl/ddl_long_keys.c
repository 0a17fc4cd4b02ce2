/*
 * Looks for rows whose entry in a new index would exceed the key limit. A backfill that is put off
 * until COMMIT (ddl_pending.h) could no longer fail the transaction for them.
 */
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_int.h"

static bool has_variable_part(const struct table *t, const struct index *ix)
{
    for (size_t i = 0; i < ix->n_parts; i++) {
        const struct column *column = &t->columns[ix->parts[i].column];

        if (!column->hidden && type_info(column->type)->wire_len < 0)
            return true;
    }
    return false;
}

/* Returns ST_NOTFOUND if every key fits. */
static enum status find_long_key(struct change *c, const struct table *t, const struct index *ix,
                                 struct txn_scan *scan, struct err *err)
{
    struct datum *row = arena_zalloc(c->mem, t->n_columns * sizeof *row);
    bool *want = arena_alloc(c->mem, t->n_columns);
    struct buf entry = {0};
    struct arena row_mem;
    struct bytes key, value;
    enum status st;

    arena_init(&row_mem, 0);
    for (uint16_t i = 0; i < t->n_columns; i++)
        want[i] = row_index_covers(t, ix, i);
    do {
        arena_reset(&row_mem);
        buf_reset(&entry);
        TRY(txn_scan_next(scan, &key, &value, err));
        TRY(row_decode(t, &t->indexes[0], key, value, want, row, &row_mem, err));
    } while (row_key(&entry, t, ix, row, NULL) == ST_OK);
out:
    arena_fini(&row_mem);
    buf_fini(&entry);
    return st;
}

enum status ddl_has_long_keys(struct change *c, const struct table *t, const struct index *ix,
                              bool *out, struct err *err)
{
    const struct txn_options snapshot = {.mode = TXN_READ_ONLY,
                                         .cancel = c->env->cancel,
                                         .deadline_mono_ns = c->env->deadline_mono_ns};
    struct txn_scan_options range = {.lock = TXN_LOCK_NONE};
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct txn *txn = NULL;
    enum status st;

    *out = false;
    if (!has_variable_part(t, ix) && !has_variable_part(t, &t->indexes[0]))
        return ST_OK;
    row_put_range(&start, &end, t, &t->indexes[0]);
    row_leave_out_others(&range, t, &t->indexes[0]);
    range.start = buf_bytes(&start);
    range.end = buf_bytes(&end);
    TRY(txn_begin(c->env->space, &snapshot, &txn, err));
    TRY(txn_scan_open(txn, &range, &scan, err));
    st = find_long_key(c, t, ix, scan, err);
    *out = st == ST_OK;
out:
    txn_scan_close(scan);
    txn_free(txn);
    buf_fini(&start);
    buf_fini(&end);
    return st == ST_NOTFOUND ? ST_OK : st;
}
