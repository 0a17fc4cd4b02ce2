#include "sql/exec/exec_row_text.h"

#include "sql/bind/routine.h"
#include "sql/catalog/oversized.h"
#include "sql/types/text_size.h"
#include "storage/mvcc/large_format.h"

/* No value grows enough to bring a row of this stored size to the limit, unless it is nested. */
enum { FLAT_ROW_BYTES = 4096 };

static bool is_flat(const struct table *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (type_kind(t->columns[i].type) == TYPE_RECORD || type_is_array(t->columns[i].type))
            return false;
    }
    return true;
}

static bool surely_fits(const struct table *t, const struct datum *row)
{
    struct arena scratch;
    uint64_t size = 0;

    arena_init(&scratch, 0);
    for (size_t i = 0; i < t->n_columns; i++) {
        if (!t->columns[i].hidden && !row[i].null)
            size += text_size_bound(&row[i], &scratch);
    }
    arena_fini(&scratch);
    return size <= ROW_TEXT_MAX;
}

enum status write_check_row_text(const struct write_env *w, const struct datum *row,
                                 size_t stored_len, struct err *err)
{
    const struct table *t = w->table;
    uint64_t limit = ROW_TEXT_MAX, size = 0;
    enum status st = ST_OK;

    if (stored_len > LARGE_VALUE_MAX_BYTES) /* txn_put() decides whether it is allowed */
        TRY(oversized_mark(w->txn, t->id, err));
    if ((stored_len <= FLAT_ROW_BYTES && is_flat(t)) || surely_fits(t, row))
        return ST_OK;
    if (w->env != NULL && !routine_bodies_are_checked(w->env)) /* the load of a dump */
        limit += ROW_TEXT_SLACK;
    for (size_t i = 0; i < t->n_columns && size <= limit; i++) {
        if (!t->columns[i].hidden)
            TRY(text_size_add(&row[i], limit, &size, err));
    }
    if (size <= ROW_TEXT_MAX)
        return ST_OK;
    if (size <= limit || w->was_stored)
        return oversized_mark(w->txn, t->id, err);
    (void)err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                  "the text form of a row of table \"%s\" exceeds the limit of %d bytes", t->name,
                  ROW_TEXT_MAX);
    st = err_detail(err, "The row could not be dumped. Each array or row around a value doubles "
                         "its quotes and backslashes.");
out:
    return st;
}
