#include "sql/exec/exec_checksum.h"

#include "sql/catalog/partition_image.h"
#include "sql/catalog/row.h"
#include "sql/exec/exec_row_version.h"

/* FNV-1a, because all nodes must agree, whatever their builds. */
#define FNV_BASIS UINT64_C(0xcbf29ce484222325)
#define FNV_PRIME UINT64_C(0x100000001b3)

static uint64_t checksum_of(const struct node *n, const struct rte *r, struct bytes value)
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
    return sum ^ sum >> 32; /* a ctid may hold only the low bits */
}

/* Scans have a relation for each partition, but the target of a write has only one. */
static uint32_t table_of_row(const struct node *n, const struct rte *r)
{
    return r->table->partitioning == NULL
               ? r->table->id
               : image_partition_of_row(r->table, n->frame->slots + r->slot);
}

void checksum_stored_row(struct node *n, const struct rte *r, const struct mvcc_item *version)
{
    struct row_mark mark = {.checksum = r->needs_checksum ? checksum_of(n, r, version->value) : 0};

    if (r->needs_version)
        row_version_describe(&n->run->o, table_of_row(n, r), version, &mark);
    n->frame->slots[rte_mark_slot(r)] = row_mark_datum(&mark, n->row_mem);
}

enum status checksum_locked_row(struct node *n, const struct rte *r, struct bytes key,
                                struct bytes value, struct err *err)
{
    struct mvcc_item version = {.key = key, .value = value};
    enum status st = ST_OK;

    if (r->needs_version)
        st = txn_get(n->run->o.txn, key, TXN_LOCK_EXCLUSIVE, n->row_mem, &value, &version.ts, err);
    if (st == ST_NOTFOUND) { /* a trigger has written it since the statement's view */
        version.ts = 0;
        st = ST_OK;
    }
    if (st == ST_OK)
        checksum_stored_row(n, r, &version);
    return st;
}

void checksum_written_row(struct node *n, const struct rte *r)
{
    struct buf *value = &n->run->o.pool->value;

    if (r->kind != RTE_TABLE) /* a view with INSTEAD OF triggers */
        return;
    buf_reset(value);
    if (r->needs_checksum)
        row_value(value, r->table, &r->table->indexes[0], n->frame->slots + r->slot);
    checksum_stored_row(n, r, &(struct mvcc_item){.value = buf_bytes(value)});
}
