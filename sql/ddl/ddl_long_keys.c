/*
 * Looks for rows whose entry in a new index would exceed the key limit. A backfill that is put off
 * until COMMIT (ddl_pending.h) could no longer fail the transaction for them.
 */
#include "sql/catalog/row.h"
#include "sql/catalog/table_locking.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/dry_run_hooks.h"

enum {
    PART_BYTES_MAX = 64, /* of a key part of fixed size, or the framing of a string */
    CHAR_BYTES_MAX = 4
};

/* Returns an upper bound of the bytes that the index's own columns add to a key. */
static size_t parts_bytes_max(const struct table *t, const struct index *ix)
{
    size_t bytes = 0;

    for (size_t i = 0; i < ix->n_parts; i++) {
        const struct column *column = &t->columns[ix->parts[i].column];

        bytes += PART_BYTES_MAX;
        if (column->hidden || type_info(column->type)->wire_len >= 0)
            continue;
        if (column->type == TYPE_VARCHAR && column->typmod >= TYPMOD_HEADER)
            bytes += (size_t)(column->typmod - TYPMOD_HEADER) * CHAR_BYTES_MAX;
        else
            bytes += TXN_KEY_MAX;
    }
    return bytes;
}

static bool may_have_long_keys(const struct table *t, const struct index *ix)
{
    return PART_BYTES_MAX + parts_bytes_max(t, ix) + parts_bytes_max(t, &t->indexes[0]) >
           TXN_KEY_MAX;
}

/* Fails with 54000, and sets *out_found, at the first row whose key is too long. */
static enum status check_rows(struct change *c, struct txn *txn, enum txn_lock lock,
                              const struct table *t, const struct index *ix, bool *out_found,
                              struct err *err)
{
    struct datum *row = arena_zalloc(c->mem, t->n_columns * sizeof *row);
    bool *want = arena_alloc(c->mem, t->n_columns);
    struct txn_scan_options range = {.lock = lock};
    struct buf start = {0}, end = {0}, entry = {0};
    struct txn_scan *scan = NULL;
    struct arena row_mem;
    struct bytes key, value;
    enum status st;

    arena_init(&row_mem, 0);
    for (uint16_t i = 0; i < (uint16_t)t->n_columns; i++)
        want[i] = row_index_covers(t, ix, i);
    row_put_range(&start, &end, t, &t->indexes[0]);
    row_leave_out_others(&range, t, &t->indexes[0]);
    range.start = buf_bytes(&start);
    range.end = buf_bytes(&end);
    TRY(txn_scan_open(txn, &range, &scan, err));
    do {
        arena_reset(&row_mem);
        buf_reset(&entry);
        TRY(txn_scan_next(scan, &key, &value, err));
        TRY(row_decode(t, &t->indexes[0], key, value, want, row, &row_mem, err));
    } while ((st = row_key(&entry, t, ix, row, err)) == ST_OK);
    *out_found = true;
out:
    txn_scan_close(scan);
    arena_fini(&row_mem);
    buf_fini(&entry);
    buf_fini(&start);
    buf_fini(&end);
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status ddl_has_long_keys(struct change *c, const struct table *t, const struct index *ix,
                              bool *out, struct err *err)
{
    const struct txn_options snapshot = {.mode = TXN_READ_ONLY,
                                         .cancel = c->env->cancel,
                                         .deadline_mono_ns = c->env->deadline_mono_ns};
    struct txn *txn = NULL;
    enum status st;

    *out = false;
    if (!may_have_long_keys(t, ix))
        return ST_OK;
    if (c->env->dry_run != NULL)
        return dry_run_pass(c, &(struct row_pass){t, .work = ROWS_VALIDATED}, err);
    TRY(txn_begin(c->env->space, &snapshot, &txn, err));
    st = check_rows(c, txn, TXN_LOCK_NONE, t, ix, out, err);
out:
    txn_free(txn);
    return *out ? ST_OK : st;
}

enum status ddl_exclude_long_keys(struct change *c, const struct table *t, const struct index *ix,
                                  struct err *err)
{
    const struct table_lock lock = {t->id, TABLE_SHARE};
    bool found = false;
    enum status st;

    if (!may_have_long_keys(t, ix))
        return ST_OK;
    if (c->env->dry_run != NULL) {
        dry_run_lock(c, &lock, 1, TABLE_QUEUES);
        dry_run_note(c->env->dry_run, "COMMIT takes the lock, to look for keys that are too long.");
        return dry_run_pass(c, &(struct row_pass){t, .work = ROWS_VALIDATED}, err);
    }
    TRY(txn_await_gateways(c->txn, err));
    TRY(txn_exclude_tables(c->txn, &lock, 1, TABLE_QUEUES, NULL, err));
    TRY(table_lock_rows(c->txn, t, TXN_LOCK_SHARED, err));
    st = check_rows(c, c->txn, TXN_LOCK_SHARED, t, ix, &found, err);
out:
    return st;
}
