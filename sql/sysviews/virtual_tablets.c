/* meridian.tablets: which part of the ordered key space each Paxos group holds. */
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "sql/catalog/row.h"
#include "sql/sysviews/virtual.h"
#include "txn/admin/tablet_list.h"
#include "txn/txn.h"

const struct virtual_column virtual_tablets_columns[VIRTUAL_TABLETS_COLUMNS] = {
    {"tablet_id", TYPE_INT8},
    {"start_key", TYPE_TEXT},
    {"end_key", TYPE_TEXT},
    {"bytes", TYPE_INT8}, /* as the next NULL until somebody has looked */
    {"rows", TYPE_INT8},
    {"reads_per_s", TYPE_INT8}, /* keys that the leader was asked for lately */
    {"writes_per_s", TYPE_INT8},
    {"replicas", TYPE_TEXT},
    {"leader", TYPE_INT8},
    {"safe_time",
     TYPE_TIMESTAMPTZ}, /* all that was committed up to then is applied at the leader */
    {"lag", TYPE_INT8}, /* entries of the log that some voter does not have yet */
    {"generation", TYPE_INT8},
};

static struct datum key_text(const struct virtual_source *from, struct bytes key, struct arena *mem)
{
    return virtual_text(virtual_key_text(from, key, mem));
}

/* The least node above `after`; 0: there is none. */
static node_id next_replica(const struct txn_tablet *t, node_id after)
{
    node_id next = 0;

    for (size_t i = 0; i < t->n_replicas; i++)
        if (t->replicas[i] > after && (next == 0 || t->replicas[i] < next))
            next = t->replicas[i];
    return next;
}

/* "1,2,3" */
static struct datum replicas_text(const struct txn_tablet *t, struct arena *mem)
{
    struct buf out = {0};
    struct datum d;

    for (node_id n = 0; (n = next_replica(t, n)) != 0;) {
        const char *one = arena_printf(mem, "%s%u", out.len == 0 ? "" : ",", n);

        buf_put(&out, one, strlen(one));
    }
    d = (struct datum){.type = TYPE_TEXT, .s = arena_copy(mem, buf_bytes(&out))};
    buf_fini(&out);
    return d;
}

static void fill_row(const struct virtual_source *from, const struct txn_tablet *t,
                     struct datum *row, struct arena *mem)
{
    *row++ = virtual_number(t->group);
    *row++ = key_text(from, t->start, mem);
    *row++ = key_text(from, t->end, mem);
    *row++ = t->measured ? virtual_number(t->bytes) : datum_null(TYPE_INT8);
    *row++ = t->measured ? virtual_number(t->rows) : datum_null(TYPE_INT8);
    *row++ = virtual_number(t->rates.reads);
    *row++ = virtual_number(t->rates.writes);
    *row++ = replicas_text(t, mem);
    *row++ = virtual_number(t->leader);
    *row++ = (struct datum){.type = TYPE_TIMESTAMPTZ, .i = t->safe_ts / 1000};
    *row++ = virtual_number(t->lag);
    *row = virtual_number(t->generation);
}

/* The keys of a table, or all. */
static void put_range(struct buf *start, struct buf *end, const struct table *t)
{
    if (t == NULL)
        return;
    if (t->n_levels > 0) { /* its rows; entries of its other indexes lie elsewhere */
        row_put_range(start, end, t, &t->indexes[0]);
        return;
    }
    row_put_table(start, t->id);
    row_put_table(end, t->id + 1);
}

/* Each leader is asked: what a node remembers of others may be old. */
enum status virtual_fill_tablets(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    const struct txn_patience how = {from->env->deadline_mono_ns, from->env->cancel};
    struct buf start = {0}, end = {0};
    struct txn_tablets tablets;
    enum status st;

    put_range(&start, &end, from->object == NULL ? NULL : from->object->table);
    TRY(txn_tablets_in(from->space, (struct key_span){buf_bytes(&start), buf_bytes(&end)}, &how,
                       out->mem, &tablets, err));
    for (size_t i = 0; i < tablets.n; i++)
        fill_row(from, &tablets.items[i], virtual_row(out), out->mem);
out:
    buf_fini(&start);
    buf_fini(&end);
    return st;
}
