#include "sql/catalog/sequence.h"

#include "sql/catalog/sequence_reserve.h"

enum { STATE_FORMAT = 1 };
enum { RESERVE_MARK_FORMAT = 1 }; /* a last byte of a row that may have a reserve */

void sequence_key(struct buf *key, uint32_t id)
{
    key_put_id(key, catalog_is_temp(id) ? CATALOG_LOCAL_DATABASE : CATALOG_DATABASE);
    key_put_id(key, CATALOG_TABLE_SEQUENCES);
    key_put_id(key, 1);
    key_put_int(key, id, KEY_ASC);
}

static void put_leases(struct buf *out, const struct sequence_leases *l)
{
    buf_put_varint(out, (uint64_t)l->taker.start);
    buf_put_varint(out, l->taker.gateway);
    buf_put_varint(out, l->taker.counter);
    buf_put_varint(out, (uint64_t)l->taker_until);
    buf_put_varint(out, (uint64_t)l->others_until);
}

static struct sequence_leases get_leases(struct rd *r)
{
    struct sequence_leases l = {0};

    l.taker.start = (tstamp)rd_varint(r);
    l.taker.gateway = (node_id)rd_varint(r);
    l.taker.counter = (uint32_t)rd_varint(r);
    l.taker_until = (tstamp)rd_varint(r);
    l.others_until = (tstamp)rd_varint(r);
    return l;
}

enum status sequence_decode(struct bytes value, struct sequence_state *out, struct err *err)
{
    struct rd r = rd_of(value);
    uint8_t format = rd_u8(&r);

    out->last = (int64_t)rd_u64(&r);
    out->called = rd_u8(&r) != 0;
    out->generation = rd_varint(&r);
    out->leases = rd_left(&r) > 0 ? get_leases(&r) : (struct sequence_leases){0};
    out->may_have_reserve = rd_left(&r) > 0 && rd_u8(&r) == RESERVE_MARK_FORMAT;
    if (r.bad || format != STATE_FORMAT)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "a sequence's state is damaged or has an unknown format");
    return ST_OK;
}

enum status sequence_get_row(struct txn *t, uint32_t id, enum txn_lock lock,
                             struct sequence_state *out, struct err *err)
{
    struct buf key = {0};
    struct arena mem;
    struct bytes value;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    sequence_key(&key, id);
    /* Not through the statement's view: that hides the values which it has taken itself. */
    TRY(txn_get_newest(t, buf_bytes(&key), lock, &mem, &value, err));
    TRY(sequence_decode(value, out, err));
out:
    arena_fini(&mem);
    buf_fini(&key);
    return st;
}

enum status sequence_get(struct txn *t, uint32_t id, enum txn_lock lock, struct sequence_state *out,
                         struct err *err)
{
    struct sequence_reserve reserve;
    enum status st = sequence_get_row(t, id, lock, out, err);

    if (st != ST_OK || !out->may_have_reserve)
        return st;
    TRY(sequence_reserve_get(t, id, lock, &reserve, err));
    sequence_reserve_apply(&reserve, out);
out:
    return st;
}

enum status sequence_put(struct txn *t, uint32_t id, const struct sequence_state *s,
                         struct err *err)
{
    struct buf key = {0}, value = {0};
    enum status st;

    sequence_key(&key, id);
    buf_put_u8(&value, STATE_FORMAT);
    buf_put_u64(&value, (uint64_t)s->last);
    buf_put_u8(&value, s->called);
    buf_put_varint(&value, s->generation);
    put_leases(&value, &s->leases);
    if (s->may_have_reserve)
        buf_put_u8(&value, RESERVE_MARK_FORMAT);
    st = txn_put(t, buf_bytes(&key), buf_bytes(&value), err);
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

enum status sequence_delete(struct txn *t, uint32_t id, struct err *err)
{
    struct buf key = {0};
    enum status st;

    sequence_key(&key, id);
    st = txn_delete(t, buf_bytes(&key), err);
    buf_fini(&key);
    return st;
}

static enum status at_end(const struct object *seq, struct err *err)
{
    const struct sequence *s = seq->sequence;
    bool up = s->increment > 0;

    return err_set(err, ST_REJECT, SQLSTATE_SEQUENCE_GENERATOR_LIMIT_EXCEEDED,
                   "nextval: reached %s value of sequence \"%s\" (%lld)",
                   up ? "maximum" : "minimum", seq->name, (long long)(up ? s->max : s->min));
}

void sequence_clear_taker(struct sequence_leases *l)
{
    *l = (struct sequence_leases){
        .others_until = l->taker_until > l->others_until ? l->taker_until : l->others_until};
}

enum status sequence_take(const struct object *seq, struct sequence_state *io, int64_t want,
                          struct sequence_range *out, struct err *err)
{
    const struct sequence *s = seq->sequence;
    bool up = s->increment > 0;
    int64_t first = io->last;
    uint64_t room, step = up ? (uint64_t)s->increment : -(uint64_t)s->increment;

    if (io->called && (__builtin_add_overflow(io->last, s->increment, &first) ||
                       (up ? first > s->max : first < s->min))) {
        if (!s->cycle)
            return at_end(seq, err);
        first = up ? s->min : s->max;
    }
    room = (up ? (uint64_t)s->max - (uint64_t)first : (uint64_t)first - (uint64_t)s->min) / step;
    out->first = first;
    out->n = room < (uint64_t)want ? (int64_t)room + 1 : want;
    io->last = (int64_t)((uint64_t)first + (uint64_t)(out->n - 1) * (uint64_t)s->increment);
    io->called = true;
    sequence_clear_taker(&io->leases);
    return ST_OK;
}

/* Bit 0 becomes bit 62, and so on: never negative, and one to one. */
static int64_t reverse_bits(int64_t v)
{
    uint64_t out = 0;

    for (int i = 0; i < 63; i++)
        out |= ((uint64_t)v >> i & 1) << (62 - i);
    return (int64_t)out;
}

int64_t sequence_value(const struct sequence *s, int64_t counter)
{
    return s->reversed ? reverse_bits(counter) : counter;
}

enum status sequence_advance(const struct object *seq, struct sequence_state *io, int64_t *out,
                             struct err *err)
{
    struct sequence_range one = {0};
    enum status st = sequence_take(seq, io, 1, &one, err);

    if (st == ST_OK)
        *out = sequence_value(seq->sequence, one.first);
    return st;
}

enum status sequence_reset(const struct object *seq, struct sequence_state *io, int64_t value,
                           bool called, struct err *err)
{
    const struct sequence *s = seq->sequence;

    if (value < s->min || value > s->max)
        return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                       "setval: value %lld is out of bounds for sequence \"%s\" (%lld..%lld)",
                       (long long)value, seq->name, (long long)s->min, (long long)s->max);
    io->last = value;
    io->called = called;
    io->generation++;
    sequence_clear_taker(&io->leases);
    return ST_OK;
}

bool sequence_is_ahead(const struct sequence *s, const struct sequence_state *a,
                       const struct sequence_state *b)
{
    if (a->last == b->last)
        return a->called && !b->called;
    return (a->last > b->last) == (s->increment > 0);
}
