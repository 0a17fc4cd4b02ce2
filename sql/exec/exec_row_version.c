#include "sql/exec/exec_row_version.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/catalog/row.h"
#include "txn/admin/version.h"
#include "txn/gateway/amend.h"

enum { XID_FIRST = 3 }; /* the lower ones have special meanings in PostgreSQL */

/* Clients keep the results, so all nodes and releases must agree on this function. The mixing
 * (SplitMix64's) makes a collision equally unlikely for any distance between two timestamps. */
static uint32_t xid_of(uint64_t v)
{
    v = (v ^ v >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    v = (v ^ v >> 27) * UINT64_C(0x94d049bb133111eb);
    return (uint32_t)(XID_FIRST + (v ^ v >> 31) % ((uint64_t)UINT32_MAX + 1 - XID_FIRST));
}

/* Returns the xmin of the transaction's own rows, and remembers to stamp those of the table. */
static uint32_t promise_stamp(struct row_stamps *s, const struct txn *t, uint32_t table)
{
    if (s->n_tables == 0) {
        const struct txn_id id = txn_id_of(t);

        s->xmin = xid_of((uint64_t)id.start ^ ((uint64_t)id.gateway << 32 | id.counter) << 16);
    }
    for (size_t i = 0; i < s->n_tables; i++) {
        if (s->tables[i] == table)
            return s->xmin;
    }
    s->tables = xrealloc(s->tables, (s->n_tables + 1) * sizeof *s->tables);
    s->tables[s->n_tables++] = table;
    return s->xmin;
}

void row_version_describe(const struct run_options *o, uint32_t table, const struct mvcc_item *row,
                          struct row_mark *io)
{
    /* The rows of a bulk load have timestamps before their transaction commits. */
    if (row->ts != 0 && !txn_is_private(o->txn, row->key)) {
        const uint32_t stamp = row_value_stamp(row->value);

        io->commit_ns = row->ts;
        io->xmin = stamp != 0 ? stamp : xid_of((uint64_t)row->ts);
    } else if (version_allows(txn_cluster_version(o->space), FEATURE_ROW_STAMPS)) {
        io->xmin = promise_stamp(&o->pool->stamps, o->txn, table);
    }
}

struct stamping {
    const struct table *table;
    uint32_t xmin;
};

static bool stamp_row(void *arg, struct bytes key, struct bytes value, struct buf *out)
{
    const struct stamping *s = arg;

    if (row_is_mixed(s->table, &s->table->indexes[0]) && !row_is_of(s->table, key))
        return false;
    row_put_stamped(out, value, s->xmin);
    return true;
}

enum status row_versions_stamp(const struct row_stamps *s, struct txn *t, const struct catalog *c,
                               struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < s->n_tables; i++) {
        struct stamping how = {catalog_table_by_id(c, s->tables[i]), s->xmin};
        struct buf start = {0}, end = {0};

        if (how.table == NULL)
            continue; /* it was dropped */
        row_put_range(&start, &end, how.table, &how.table->indexes[0]);
        st = txn_amend(t, (struct key_span){buf_bytes(&start), buf_bytes(&end)}, stamp_row, &how,
                       err);
        buf_fini(&start);
        buf_fini(&end);
    }
    return st;
}

void row_versions_forget(struct row_stamps *s)
{
    if (s->n_tables == 0)
        return;
    free(s->tables);
    *s = (struct row_stamps){0};
}
