#include "sql/exec/exec_checksum.h"

#include "sql/catalog/row.h"

/* FNV-1a, because all nodes must agree, whatever their builds. */
#define FNV_BASIS UINT64_C(0xcbf29ce484222325)
#define FNV_PRIME UINT64_C(0x100000001b3)

void checksum_stored_row(struct node *n, const struct rte *r, struct bytes value)
{
    const struct table *t = r->table;
    const struct datum *row = n->frame->slots + r->slot;
    struct bytes fields = row_value_fields(value);
    uint64_t sum = FNV_BASIS;

    for (size_t i = 0; i < fields.len; i++)
        sum = (sum ^ fields.ptr[i]) * FNV_PRIME;
    /* A NULL has no field, and neither has the default of a column that is newer than the row. */
    for (size_t c = 0; c < t->n_columns; c++) {
        const struct column *column = &t->columns[c];

        if (column->missing != NULL && !column->missing->null && !column->hidden && row[c].null)
            sum = (sum ^ ~(uint64_t)column->id) * FNV_PRIME;
    }
    sum ^= sum >> 32; /* a ctid may hold only the low bits */
    n->frame->slots[rte_mark_slot(r)] = (struct datum){.type = TYPE_INT8, .i = (int64_t)sum};
}

void checksum_written_row(struct node *n, const struct rte *r)
{
    struct buf *value = &n->run->o.pool->value;

    if (r->kind != RTE_TABLE) /* a view with INSTEAD OF triggers */
        return;
    buf_reset(value);
    row_value(value, r->table, &r->table->indexes[0], n->frame->slots + r->slot);
    checksum_stored_row(n, r, buf_bytes(value));
}
