#include "sql/recovery/cluster_restore/state.h"

#include <stdio.h>

#include "base/check.h"
#include "base/err_wire.h"
#include "base/system_tables.h"
#include "base/text.h"
#include "sql/catalog/catalog.h"
#include "txn/core/idmap.h"

enum { RESTORE_ROW_FORMAT = 1 };

void restore_row_prefix(struct buf *key, enum restore_row_kind kind)
{
    buf_reset(key);
    catalog_system_prefix(key, TABLE_CLUSTER_MODE);
    key_put_id(key, kind);
}

enum status prefix_each(struct txn *t, struct bytes prefix, enum txn_lock lock,
                        struct row_visitor visitor, struct err *err)
{
    struct txn_scan_options opts = {.start = prefix, .lock = lock};
    struct txn_scan *scan = NULL;
    struct buf end = {0};
    struct bytes key, value;
    enum status st;

    buf_assign(&end, prefix);
    ASSERT(key_prefix_end(&end));
    opts.end = buf_bytes(&end);
    TRY(txn_scan_open(t, &opts, &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        TRY(visitor.fn(visitor.arg, key, value, err));
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    buf_fini(&end);
    return st;
}

static enum status delete_row(void *t, struct bytes key, struct bytes value, struct err *err)
{
    (void)value;
    return txn_delete(t, key, err);
}

enum status restore_rows_each(struct txn *t, enum restore_row_kind kind, enum txn_lock lock,
                              struct row_visitor visitor, struct err *err)
{
    struct buf prefix = {0};
    enum status st;

    restore_row_prefix(&prefix, kind);
    st = prefix_each(t, buf_bytes(&prefix), lock, visitor, err);
    buf_fini(&prefix);
    return st;
}

enum status restore_rows_delete(struct txn *t, enum restore_row_kind kind, struct err *err)
{
    return restore_rows_each(t, kind, TXN_LOCK_EXCLUSIVE, (struct row_visitor){delete_row, t}, err);
}

/* Writes a row and frees its buffers. */
static enum status put_row(struct txn *t, struct buf *key, struct buf *value, struct err *err)
{
    enum status st = txn_put(t, buf_bytes(key), buf_bytes(value), err);

    buf_fini(key);
    buf_fini(value);
    return st;
}

static enum status check_decoded(const struct rd *r, uint8_t format, struct err *err)
{
    if (format == RESTORE_ROW_FORMAT && !r->bad)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                   "a record of the cluster restore is damaged or has an unknown format");
}

static void put_digest(struct buf *out, const struct mvcc_digest *d)
{
    buf_put_u64(out, d->lo);
    buf_put_u64(out, d->hi);
    buf_put_varint(out, d->n_rows);
}

static void get_digest(struct rd *r, struct mvcc_digest *out)
{
    out->lo = rd_u64(r);
    out->hi = rd_u64(r);
    out->n_rows = rd_varint(r);
}

static uint8_t get_enum(struct rd *r, unsigned last)
{
    uint8_t value = rd_u8(r);

    r->bad |= value > last;
    return r->bad ? 0 : value;
}

/* The state */

enum status restore_state_put(struct txn *t, const struct restore_state *state, struct err *err)
{
    struct buf key = {0}, value = {0};

    restore_row_prefix(&key, RESTORE_ROW_STATE);
    buf_put_u8(&value, RESTORE_ROW_FORMAT);
    buf_put_varint(&value, state->job);
    buf_put_bytes(&value, bytes_str(state->destination));
    buf_put_bytes(&value, bytes_str(state->source));
    buf_put_u64(&value, (uint64_t)state->requested);
    buf_put_u8(&value, state->standby);
    buf_put_u8(&value, state->drop_placement);
    buf_put_varint(&value, state->skip_sequences);
    buf_put_u64(&value, (uint64_t)state->applied);
    buf_put_u8(&value, state->dirty);
    buf_put_u8(&value, (uint8_t)state->round.phase);
    buf_put_u8(&value, (uint8_t)state->round.method);
    buf_put_u64(&value, (uint64_t)state->round.to);
    buf_put_u8(&value, state->round.changed_objects);
    put_digest(&value, &state->round.catalog_digest);
    buf_put_u8(&value, (uint8_t)state->promotion);
    buf_put_bytes(&value, bytes_str(state->warning));
    buf_put_u64(&value, (uint64_t)state->keep_dropped_ns);
    buf_put_u64(&value, (uint64_t)state->dropped_to);
    buf_put_u64(&value, (uint64_t)state->promote_to);
    buf_put_bytes(&value, bytes_str(state->own_fence));
    buf_put_u64(&value, (uint64_t)state->promoted_at);
    return put_row(t, &key, &value, err);
}

enum status restore_state_decode(struct bytes value, struct arena *mem, struct restore_state *out,
                                 struct err *err)
{
    struct rd r = rd_of(value);
    uint8_t format = rd_u8(&r);
    bool is_short;

    out->job = rd_varint(&r);
    out->destination = rd_text(&r, mem);
    out->source = rd_text(&r, mem);
    out->requested = (tstamp)rd_u64(&r);
    out->standby = rd_u8(&r) != 0;
    out->drop_placement = rd_u8(&r) != 0;
    out->skip_sequences = rd_varint(&r);
    out->applied = (tstamp)rd_u64(&r);
    out->dirty = rd_u8(&r) != 0;
    out->round.phase = get_enum(&r, ROUND_VERIFY);
    out->round.method = get_enum(&r, ROUND_REVERT);
    out->round.to = (tstamp)rd_u64(&r);
    out->round.changed_objects = rd_u8(&r) != 0;
    get_digest(&r, &out->round.catalog_digest);
    out->promotion = get_enum(&r, PROMOTION_DONE);
    out->warning = rd_text(&r, mem);
    is_short = rd_left(&r) == 0; /* release 0.2.0 wrote it, and dropped every span at once */
    out->keep_dropped_ns = is_short ? 0 : (int64_t)rd_u64(&r);
    out->dropped_to = is_short ? out->applied : (tstamp)rd_u64(&r);
    out->promote_to = is_short ? 0 : (tstamp)rd_u64(&r);
    out->own_fence = is_short ? "" : rd_text(&r, mem);
    out->promoted_at = rd_left(&r) == 0 ? 0 : (tstamp)rd_u64(&r);
    return check_decoded(&r, format, err);
}

enum status restore_state_get(struct txn *t, enum txn_lock lock, struct arena *mem,
                              struct restore_state *out, struct err *err)
{
    struct buf key = {0};
    struct bytes value;
    enum status st;

    restore_row_prefix(&key, RESTORE_ROW_STATE);
    st = txn_get(t, buf_bytes(&key), lock, mem, &value, NULL, err);
    buf_fini(&key);
    return st == ST_OK ? restore_state_decode(value, mem, out, err) : st;
}

/* Parts */

static void part_key(struct buf *key, uint32_t number)
{
    restore_row_prefix(key, RESTORE_ROW_PART);
    key_put_id(key, number);
}

enum status restore_part_put(struct txn *t, const struct restore_part *part, struct err *err)
{
    struct buf key = {0}, value = {0};

    part_key(&key, part->number);
    buf_put_u8(&value, RESTORE_ROW_FORMAT);
    buf_put_varint(&value, part->number);
    key_span_put(&value, part->span);
    buf_put_bytes(&value, bytes_str(part->regions));
    buf_put_u8(&value, (uint8_t)part->done);
    buf_put_bytes(&value, part->next);
    put_digest(&value, &part->source);
    put_digest(&value, &part->target);
    buf_put_u64(&value, (uint64_t)part->claim.id.start);
    buf_put_u32(&value, part->claim.id.gateway);
    buf_put_u32(&value, part->claim.id.counter);
    buf_put_u64(&value, (uint64_t)part->claim.expires);
    buf_put_varint(&value, part->takeovers);
    buf_put_u8(&value, (uint8_t)part->error.st);
    buf_put_bytes(&value, bytes_str(part->error.sqlstate));
    err_put_whole_texts(&value, &part->error);
    return put_row(t, &key, &value, err);
}

static enum status decode_part(struct bytes value, struct arena *mem, struct restore_part *out,
                               struct err *err)
{
    struct rd r = rd_of(value);
    uint8_t format = rd_u8(&r);

    out->number = (uint32_t)rd_varint(&r);
    out->span = key_span_copy(mem, key_span_read(&r));
    out->regions = rd_text(&r, mem);
    out->done = get_enum(&r, ROUND_VERIFY);
    out->next = arena_copy(mem, rd_bytes(&r));
    get_digest(&r, &out->source);
    get_digest(&r, &out->target);
    out->claim.id.start = (tstamp)rd_u64(&r);
    out->claim.id.gateway = rd_u32(&r);
    out->claim.id.counter = rd_u32(&r);
    out->claim.expires = (tstamp)rd_u64(&r);
    out->takeovers = (uint32_t)rd_varint(&r);
    err_clear(&out->error);
    out->error.st = get_enum(&r, ST_FATAL);
    err_read_text(&r, out->error.sqlstate, sizeof out->error.sqlstate);
    err_read_texts(&r, &out->error);
    return check_decoded(&r, format, err);
}

enum status restore_part_get(struct txn *t, uint32_t number, enum txn_lock lock, struct arena *mem,
                             struct restore_part *out, struct err *err)
{
    struct buf key = {0};
    struct bytes value;
    enum status st;

    part_key(&key, number);
    st = txn_get(t, buf_bytes(&key), lock, mem, &value, NULL, err);
    buf_fini(&key);
    return st == ST_OK ? decode_part(value, mem, out, err) : st;
}

enum status restore_part_fence(struct txn *t, const struct restore_part *part, enum txn_lock lock,
                               struct err *err)
{
    struct restore_part stored;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = restore_part_get(t, part->number, lock, &mem, &stored, err);
    arena_fini(&mem);
    if (st == ST_NOTFOUND || (st == ST_OK && !txn_id_eq(stored.claim.id, part->claim.id)))
        return err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: part %u of the restore was taken over or "
                       "abandoned",
                       part->number);
    return st;
}

struct part_list {
    struct arena *mem;
    ARRAY_OF(struct restore_part)
};

static enum status add_part(void *arg, struct bytes key, struct bytes value, struct err *err)
{
    struct part_list *list = arg;

    (void)key;
    return decode_part(value, list->mem, ARRAY_PUSH(list), err);
}

enum status restore_parts_list(struct txn *t, struct arena *mem, struct restore_part **out,
                               size_t *out_n, struct err *err)
{
    struct part_list list = {.mem = mem};
    enum status st;

    TRY(restore_rows_each(t, RESTORE_ROW_PART, TXN_LOCK_NONE, (struct row_visitor){add_part, &list},
                          err));
    *out = arena_alloc(mem, (list.n + 1) * sizeof **out);
    *out_n = list.n;
    for (size_t i = 0; i < list.n; i++)
        (*out)[i] = list.items[i];
out:
    ARRAY_FINI(&list);
    return st;
}

/* Dead spans */

static void dead_key(struct buf *key, struct key_span span)
{
    restore_row_prefix(key, RESTORE_ROW_DEAD);
    key_put_bytes(key, span.start, KEY_ASC);
    key_put_bytes(key, span.end, KEY_ASC);
}

enum status restore_dead_put(struct txn *t, struct pending_drop drop, struct err *err)
{
    struct buf key = {0}, value = {0};

    dead_key(&key, drop.span);
    buf_put_u8(&value, RESTORE_ROW_FORMAT);
    key_span_put(&value, drop.span);
    buf_put_u64(&value, (uint64_t)drop.died);
    return put_row(t, &key, &value, err);
}

enum status restore_dead_delete(struct txn *t, struct key_span span, struct err *err)
{
    struct buf key = {0};
    enum status st;

    dead_key(&key, span);
    st = txn_delete(t, buf_bytes(&key), err);
    buf_fini(&key);
    return st;
}

struct dead_reader {
    struct arena *mem;
    struct pending_drops *list;
};

static enum status add_dead(void *arg, struct bytes key, struct bytes value, struct err *err)
{
    const struct dead_reader *reader = arg;
    struct rd r = rd_of(value);
    uint8_t format = rd_u8(&r);
    struct pending_drop drop;

    (void)key;
    drop.span = key_span_copy(reader->mem, key_span_read(&r));
    drop.died = rd_left(&r) > 0 ? (tstamp)rd_u64(&r) : TSTAMP_MAX;
    *ARRAY_PUSH(reader->list) = drop;
    return check_decoded(&r, format, err);
}

enum status restore_dead_list(struct txn *t, enum txn_lock lock, struct arena *mem,
                              struct pending_drops *io, struct err *err)
{
    struct dead_reader reader = {mem, io};

    return restore_rows_each(t, RESTORE_ROW_DEAD, lock, (struct row_visitor){add_dead, &reader},
                             err);
}
