#include "txn/changes/step_sorter.h"

#include "base/check.h"
#include "base/keycodec.h"
#include "txn/space_int.h"

/* Each row of a change is an entry of its own, with the key (id, side). */
enum side { SIDE_OLD, SIDE_NEW };

struct entry {
    struct step_id id;
    enum side side;
    uint32_t table;
    struct bytes key, value;
};

struct step_sorter {
    struct wbuf entries;
    struct wbuf_reader reader;
    enum { ADDING, AT_UNRETURNED, AT_RETURNED, AT_END } state; /* of the reader */
    struct buf key, value;
};

struct step_sorter *step_sorter_new(struct txn_space *space)
{
    struct step_sorter *s = xcalloc(1, sizeof *s);

    wbuf_init(&s->entries);
    wbuf_use_room(&s->entries, &space->spill);
    return s;
}

void step_sorter_free(struct step_sorter *s)
{
    if (s == NULL)
        return;
    wbuf_reader_fini(&s->reader);
    wbuf_fini(&s->entries);
    buf_fini(&s->key);
    buf_fini(&s->value);
    free(s);
}

static enum status put_entry(struct step_sorter *s, struct entry e, struct err *err)
{
    if (e.key.len == 0)
        return ST_OK;
    buf_reset(&s->key);
    key_put_id(&s->key, e.id.writer);
    key_put_id(&s->key, e.id.number);
    key_put_id(&s->key, e.side);
    buf_reset(&s->value);
    buf_put_varint(&s->value, e.table);
    buf_put_bytes(&s->value, e.key);
    buf_put_bytes(&s->value, e.value);
    return wbuf_put(&s->entries, buf_bytes(&s->key), buf_bytes(&s->value), false, SIZE_MAX, err);
}

static struct entry parse_entry(struct bytes key, struct bytes value)
{
    struct rd k = rd_of(key), v = rd_of(value);
    struct entry e = {.id.writer = key_get_id(&k)};

    e.id.number = key_get_id(&k);
    e.side = (enum side)key_get_id(&k);
    e.table = (uint32_t)rd_varint(&v);
    e.key = rd_bytes(&v);
    e.value = rd_bytes(&v);
    ASSERT(!k.bad && !v.bad);
    return e;
}

enum status step_sorter_add(struct step_sorter *s, const struct numbered_change *c, struct err *err)
{
    enum status st;

    ASSERT(s->state == ADDING);
    TRY(put_entry(s, (struct entry){c->id, SIDE_OLD, c->table, c->old_key, c->old_value}, err));
    TRY(put_entry(s, (struct entry){c->id, SIDE_NEW, c->table, c->new_key, c->new_value}, err));
out:
    return st;
}

/* Moves the reader to the first entry that was not returned. */
static enum status advance(struct step_sorter *s, struct err *err)
{
    enum status st = s->state == AT_END ? ST_NOTFOUND : ST_OK;

    if (s->state == ADDING)
        st = wbuf_read_from(&s->entries, &s->reader, bytes_str("\1"), false, s->entries.seq, err);
    else if (s->state == AT_RETURNED)
        st = wbuf_read_next(&s->entries, &s->reader, err);
    s->state = st == ST_OK ? AT_UNRETURNED : AT_END;
    return st;
}

enum status step_sorter_next(struct step_sorter *s, struct numbered_change *out, struct err *err)
{
    struct entry e;
    enum status st;

    TRY(advance(s, err));
    e = parse_entry(s->reader.row.key, s->reader.row.value);
    *out = (struct numbered_change){.id = e.id, .table = e.table};
    if (e.side == SIDE_OLD) {
        buf_assign(&s->key, e.key);
        buf_assign(&s->value, e.value);
        out->old_key = buf_bytes(&s->key);
        out->old_value = buf_bytes(&s->value);
        s->state = AT_RETURNED;
        st = advance(s, err);
        if (st != ST_OK)
            return st == ST_NOTFOUND ? ST_OK : st;
        e = parse_entry(s->reader.row.key, s->reader.row.value);
    }
    if (e.id.writer == out->id.writer && e.id.number == out->id.number) {
        out->new_key = e.key;
        out->new_value = e.value;
        s->state = AT_RETURNED;
    }
out:
    return st;
}
