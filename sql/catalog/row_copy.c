#include "sql/catalog/row_copy.h"

#include "sql/catalog/row.h"
#include "sql/types/type_ops.h"
#include "txn/txn.h"

/* Saves encoding a large value only to measure it. */
static bool has_large_value(const struct table *t, const struct datum *row)
{
    for (size_t c = 0; c < t->n_columns; c++) {
        if (t->columns[c].computed_sql == NULL &&
            type_ops(t->columns[c].type)->form == FORM_BYTES && !row[c].null &&
            row[c].s.len > ROW_COPY_MAX)
            return true;
    }
    return false;
}

bool row_copy_put(struct buf *out, const struct table *t, const struct datum *row)
{
    size_t start = out->len;

    if (has_large_value(t, row))
        return false;
    row_value(out, t, &t->indexes[0], row);
    if (out->len - start > ROW_COPY_MAX)
        out->len = start;
    return out->len > start;
}

void row_value_to_store(struct buf *out, const struct table *t, const struct index *ix,
                        const struct datum *row)
{
    struct buf copy = {0}, own = {0};
    struct bytes fields;

    if (!index_copies_rows(t, ix)) {
        row_value(out, t, ix, row);
        return;
    }
    row_value(&own, t, ix, row);
    fields = row_value_fields(buf_bytes(&own));
    buf_put(out, own.ptr, own.len - fields.len);
    /* A copy must not take an entry past its limit. */
    if (own.len < TXN_VALUE_MAX_BYTES / 2 && row_copy_put(&copy, t, row)) {
        buf_put_u8(out, ROW_COPY_TAG);
        buf_put_bytes(out, buf_bytes(&copy));
    }
    buf_put(out, fields.ptr, fields.len);
    buf_fini(&copy);
    buf_fini(&own);
}

struct bytes row_copy_of(struct bytes value)
{
    struct rd r = rd_of(value);
    struct bytes copy;

    if (rd_u8(&r) != ROW_FORMAT)
        return bytes_of(NULL, 0);
    (void)rd_varint(&r);
    if (rd_u8(&r) != ROW_COPY_TAG)
        return bytes_of(NULL, 0);
    copy = rd_bytes(&r);
    return r.bad ? bytes_of(NULL, 0) : copy;
}
