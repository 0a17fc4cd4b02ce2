#include "sql/catalog/table_history.h"

#include "base/array.h"
#include "base/check.h"
#include "sql/catalog/catalog_int.h"
#include "txn/changes/change_reader.h"

enum { TABLE_EVENT_FORMAT = 1 };
enum { EVENTS_INDEX = 2 }; /* in CATALOG_TABLE_META, whose history lasts as long as any table's */

static void put_prefix(struct buf *out)
{
    key_put_id(out, CATALOG_DATABASE);
    key_put_id(out, CATALOG_TABLE_META);
    key_put_id(out, EVENTS_INDEX);
}

static bool has_definition(enum table_event_kind kind)
{
    return kind == TABLE_CHANGED || kind == TABLE_TRUNCATED;
}

enum status table_event_record(struct txn *t, const struct table_event *e, struct err *err)
{
    struct buf prefix = {0}, value = {0};
    enum status st;

    put_prefix(&prefix);
    buf_put_u8(&value, TABLE_EVENT_FORMAT);
    buf_put_u8(&value, (uint8_t)e->kind);
    buf_put_varint(&value, e->table_id);
    if (has_definition(e->kind)) {
        const struct object was = object_of_table(e->was);

        buf_put_varint(&value, e->database);
        buf_put_varint(&value, e->statement);
        buf_put_u8(&value, (uint8_t)e->options);
        put_string(&value, e->was->schema_name);
        object_encode(&value, &was);
    }
    st = txn_record_event(t, buf_bytes(&prefix), buf_bytes(&value), err);
    buf_fini(&prefix);
    buf_fini(&value);
    return st;
}

static enum status damaged(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                   "the record of a schema change is damaged or has an unknown format");
}

static enum status decode(struct bytes value, struct arena *mem, struct table_event *io,
                          struct err *err)
{
    struct rd r = rd_of(arena_copy(mem, value));
    uint8_t format = rd_u8(&r), kind = rd_u8(&r);
    struct bytes schema;
    struct object was;
    enum status st = ST_OK;

    io->table_id = (uint32_t)rd_varint(&r);
    if (r.bad || format != TABLE_EVENT_FORMAT || kind < TABLE_CREATED || kind > TABLE_UNRECORDED)
        return damaged(err);
    io->kind = (enum table_event_kind)kind;
    if (!has_definition(io->kind))
        return ST_OK;
    io->database = (uint32_t)rd_varint(&r);
    io->statement = rd_varint(&r);
    io->options = rd_u8(&r);
    schema = rd_bytes(&r);
    if (r.bad)
        return damaged(err);
    TRY(object_decode(rd_raw(&r, rd_left(&r)), mem, &was, err));
    if (was.table == NULL || was.id != io->table_id)
        return damaged(err);
    ((struct table *)(uintptr_t)was.table)->schema_name = /* decoded just now, so it is ours */
        arena_strndup(mem, (const char *)schema.ptr, schema.len);
    io->was = was.table;
out:
    return st;
}

enum status table_events_read(struct txn_space *space, tstamp ts, const struct txn_patience *how,
                              struct arena *mem, struct table_events *out, struct err *err)
{
    struct change_reader *reader = change_reader_open(space, ts - 1);
    struct buf start = {0}, end = {0}, value = {0};
    struct {
        ARRAY_OF(struct table_event)
    } all = {0};
    struct step_piece piece;
    struct row_change c;
    enum status st;

    put_prefix(&start);
    buf_assign(&end, buf_bytes(&start));
    (void)key_prefix_end(&end); /* it begins with an id, so it has an end */
    change_reader_add(reader, buf_bytes(&start), buf_bytes(&end));
    while ((st = change_reader_next(reader, ts, how, &c, err)) == ST_OK) {
        TRY(step_decode(&c, &piece, err));
        buf_put(&value, piece.value.ptr, piece.value.len);
        if (piece.continues)
            continue;
        *ARRAY_PUSH(&all) = (struct table_event){.step = piece.id};
        TRY(decode(buf_bytes(&value), mem, &all.items[all.n - 1], err));
        buf_reset(&value);
    }
    TRY(st != ST_NOTFOUND ? st : value.len > 0 ? damaged(err) : ST_OK);
    out->items = arena_alloc(mem, (all.n + 1) * sizeof *out->items);
    for (out->n = 0; out->n < all.n; out->n++)
        out->items[out->n] = all.items[out->n];
out:
    change_reader_close(reader);
    ARRAY_FINI(&all);
    buf_fini(&start);
    buf_fini(&end);
    buf_fini(&value);
    return st;
}
