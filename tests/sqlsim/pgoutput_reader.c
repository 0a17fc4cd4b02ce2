#include "tests/sqlsim/pgoutput_reader.h"

#include <inttypes.h>

#include "sql/types/type_ops.h"

static int64_t read_number(struct rd *r, size_t len)
{
    return (int64_t)get_be(rd_raw(r, len));
}

static const char *read_name(struct rd *r)
{
    const char *name = (const char *)rd_raw(r, 1).ptr;

    while (rd_u8(r) != 0)
        continue;
    return name;
}

static void read_relation(struct pgoutput_reader *p, struct rd *r)
{
    struct relation relation = {.oid = (uint32_t)read_number(r, 4)};
    enum table_number table;

    (void)read_name(r); /* the schema */
    table = table_by_name(read_name(r));
    (void)rd_u8(r); /* the replica identity */
    relation.n_columns = (size_t)read_number(r, 2);
    ASSERT(relation.n_columns <= COLUMNS);
    for (size_t i = 0; i < relation.n_columns; i++) {
        (void)rd_u8(r); /* flags */
        relation.columns[i] = column_by_name(read_name(r));
        relation.shape.types[relation.columns[i]] = (uint32_t)read_number(r, 4);
        (void)read_number(r, 4); /* the type modifier */
    }
    p->relations[table] = relation;
}

static struct event begin_event(const struct pgoutput_reader *p, struct rd *r, enum event_op op)
{
    int64_t oid = read_number(r, 4);

    for (enum table_number t = 0; t < TABLES; t++)
        if (p->relations[t].oid == oid)
            return (struct event){
                .ts = p->tick.end, .op = op, .table = t, .shape = p->relations[t].shape};
    world_fail("%s: a change precedes the description of its table", p->batch->consumer);
}

static struct image read_tuple(const struct pgoutput_reader *p, struct rd *r,
                               const struct relation *relation)
{
    struct image row = {0};

    if ((size_t)read_number(r, 2) != relation->n_columns)
        world_fail("%s: a row at %" PRId64 " does not fit the description of its table",
                   p->batch->consumer, p->tick.end);
    for (size_t i = 0; i < relation->n_columns; i++) {
        char *text = NULL;

        if (rd_u8(r) == 't') {
            struct bytes value = rd_raw(r, (size_t)read_number(r, 4));

            text = strndup((const char *)value.ptr, value.len);
        }
        image_set(&row, relation->columns[i], text);
        free(text);
    }
    return row;
}

static void read_row_change(struct pgoutput_reader *p, struct rd *r, enum event_op op)
{
    struct event e = begin_event(p, r, op);

    while (rd_left(r) > 0) {
        uint8_t kind = rd_u8(r);

        *(kind == 'N' ? &e.new : &e.old) = read_tuple(p, r, &p->relations[e.table]);
        if (kind == 'K')
            e.old.columns = 1U << COLUMN_ID;
    }
    batch_add(p->batch, e);
}

static void read_change(struct pgoutput_reader *p, struct rd *r, tstamp lsn, uint8_t kind)
{
    struct rd hashed = *r;

    if (lsn == p->last_lsn || lsn <= p->batch->through || lsn >= p->tick.end - 1)
        world_fail("%s: a change at %" PRId64 " has the LSN %" PRId64 " after %" PRId64,
                   p->batch->consumer, p->tick.end, lsn, p->last_lsn);
    p->last_lsn = lsn;
    p->tick.hash = p->tick.hash * 31 + (uint64_t)lsn + kind;
    while (rd_left(&hashed) > 0)
        p->tick.hash = p->tick.hash * 31 + rd_u8(&hashed);
    if (kind != 'T') {
        read_row_change(p, r,
                        kind == 'I'   ? EVENT_INSERT
                        : kind == 'U' ? EVENT_UPDATE
                                      : EVENT_DELETE);
        return;
    }
    (void)read_number(r, 5); /* the number of tables, and options */
    while (rd_left(r) > 0)
        batch_add(p->batch, begin_event(p, r, EVENT_TRUNCATE));
}

static void end_transaction(struct pgoutput_reader *p, tstamp lsn)
{
    if (lsn != p->tick.end)
        world_fail("%s: a commit at %" PRId64 " does not match its BEGIN", p->batch->consumer, lsn);
    for (size_t i = 0; i < p->ticks->n; i++) {
        const struct sent_tick *t = &p->ticks->items[i];

        if (t->end == lsn && t->tables == p->tick.tables && t->hash != p->tick.hash)
            world_fail("%s: the replay of %" PRId64 " differs", p->batch->consumer, lsn);
    }
    *ARRAY_PUSH(p->ticks) = p->tick;
    p->tick.end = 0;
    batch_resolve(p->batch, lsn);
}

void pgoutput_read(struct pgoutput_reader *p, struct bytes message)
{
    struct rd r = rd_of(message);
    uint8_t kind = rd_u8(&r);
    tstamp lsn = read_number(&r, 8);

    if (kind == 'k') {
        batch_resolve(p->batch, lsn);
        return;
    }
    if (read_number(&r, 8) != lsn)
        world_fail("%s: the LSN fields of a message differ", p->batch->consumer);
    (void)read_number(&r, 8); /* when it was sent */
    kind = rd_u8(&r);
    if ((kind == 'B') != (p->tick.end == 0))
        world_fail("%s: the message %c is out of place", p->batch->consumer, kind);
    if (kind == 'B') {
        p->tick = (struct sent_tick){.end = read_number(&r, 8) + 1, .tables = p->batch->tables};
        p->last_lsn = lsn;
    } else if (kind == 'C') {
        end_transaction(p, lsn);
    } else if (kind == 'R') {
        read_relation(p, &r);
    } else {
        read_change(p, &r, lsn, kind);
    }
    ASSERT(!r.bad);
}
