#include "sql/changes/replication/slot_rows.h"

#include "base/array.h"
#include "base/check.h"
#include "base/mutant.h"
#include "base/text.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/changes/replication/command.h"
#include "txn/run.h"

enum { SLOT_FORMAT = 1 };
enum { TEMPORARY_BIT = 1, STREAMING_BIT = 2 };

/* The argument of a transaction. */
struct work {
    struct slot_claimant claimant;
    struct slot_row row;
    struct arena *mem;
    struct {
        ARRAY_OF(struct slot_row)
    } all;
};

static void put_key(struct buf *key, const char *name)
{
    catalog_system_prefix(key, TABLE_REPLICATION_SLOTS);
    key_put_bytes(key, bytes_str(name), KEY_ASC);
}

static void encode(struct buf *out, const struct slot_row *s)
{
    ASSERT(s->publications.n <= OUTPUT_PUBLICATIONS_MAX); /* or it could not be read back */
    buf_put_u8(out, SLOT_FORMAT);
    buf_put_bytes(out, bytes_str(s->name));
    buf_put_u8(out, (s->temporary ? TEMPORARY_BIT : 0) | (s->streaming ? STREAMING_BIT : 0));
    buf_put_u32(out, s->pid);
    buf_put_u64(out, (uint64_t)s->claim);
    buf_put_u64(out, (uint64_t)s->confirmed);
    buf_put_u64(out, (uint64_t)s->sent);
    buf_put_u64(out, (uint64_t)s->quiet);
    buf_put_varint(out, s->publications.database);
    buf_put_varint(out, s->publications.n);
    for (size_t i = 0; i < s->publications.n; i++)
        buf_put_bytes(out, bytes_str(s->publications.items[i]));
}

static enum status decode(struct bytes value, struct arena *mem, struct slot_row *out,
                          struct err *err)
{
    struct rd r = rd_of(value);
    uint8_t format = rd_u8(&r), flags;
    const char **names;
    uint64_t n;

    *out = (struct slot_row){.name = rd_text(&r, mem)};
    flags = rd_u8(&r);
    out->temporary = (flags & TEMPORARY_BIT) != 0;
    out->streaming = (flags & STREAMING_BIT) != 0;
    out->pid = rd_u32(&r);
    out->claim = (tstamp)rd_u64(&r);
    out->confirmed = (tstamp)rd_u64(&r);
    out->sent = (tstamp)rd_u64(&r);
    out->quiet = (tstamp)rd_u64(&r);
    out->publications.database = (uint32_t)rd_varint(&r);
    n = rd_varint(&r);
    r.bad |= n > OUTPUT_PUBLICATIONS_MAX;
    out->publications.n = r.bad ? 0 : n;
    out->publications.items = names = arena_alloc(mem, (out->publications.n + 1) * sizeof *names);
    for (size_t i = 0; i < out->publications.n; i++)
        names[i] = rd_text(&r, mem);
    if (r.bad || format != SLOT_FORMAT || rd_left(&r) != 0)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "a replication slot is damaged or has an unknown format");
    return ST_OK;
}

static enum status lock_row(struct txn *t, const char *name, struct arena *mem,
                            struct slot_row *out, struct err *err)
{
    struct buf key = {0};
    struct bytes value;
    enum status st;

    put_key(&key, name);
    TRY(txn_get(t, buf_bytes(&key), TXN_LOCK_EXCLUSIVE, mem, &value, NULL, err));
    st = decode(value, mem, out, err);
out:
    buf_fini(&key);
    return st;
}

static enum status write_row(struct txn *t, void *arg, struct err *err)
{
    const struct work *w = arg;
    struct buf key = {0}, value = {0};
    enum status st;

    put_key(&key, w->row.name);
    encode(&value, &w->row);
    txn_frees_room(t); /* consumers must be able to go on while disks are full */
    st = txn_put(t, buf_bytes(&key), buf_bytes(&value), err);
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

static enum status read_all(struct txn *t, void *arg, struct err *err)
{
    struct work *w = arg;
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    w->all.n = 0;
    catalog_system_prefix(&start, TABLE_REPLICATION_SLOTS);
    buf_assign(&end, buf_bytes(&start));
    (void)key_prefix_end(&end); /* it begins with an id, so it has an end */
    TRY(txn_scan_open(
        t, &(struct txn_scan_options){.start = buf_bytes(&start), .end = buf_bytes(&end)}, &scan,
        err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        TRY(decode(value, w->mem, ARRAY_PUSH(&w->all), err));
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* Returns the rows that read_all() has found with the result `st`, and frees its array. */
static enum status return_all(struct work *w, enum status st, struct slot_row **out, size_t *out_n)
{
    if (st == ST_OK) {
        *out = arena_alloc(w->mem, (w->all.n + 1) * sizeof **out);
        for (*out_n = 0; *out_n < w->all.n; ++*out_n)
            (*out)[*out_n] = w->all.items[*out_n];
    }
    ARRAY_FINI(&w->all);
    return st;
}

enum status slot_rows_read(struct txn *t, struct arena *mem, struct slot_row **out, size_t *out_n,
                           struct err *err)
{
    struct work w = {.mem = mem};

    return return_all(&w, read_all(t, &w, err), out, out_n);
}

enum status slot_rows_list(struct slot_table t, struct arena *mem, struct slot_row **out,
                           size_t *out_n, struct err *err)
{
    struct work w = {.mem = mem};
    const struct txn_work work = {read_all, &w, .mode = TXN_READ_ONLY};

    return return_all(&w, txn_run(t.space, work, &t.how, err), out, out_n);
}

static enum status claim_row(struct txn *t, void *arg, struct err *err)
{
    struct work *w = arg;
    enum status st;

    TRY(lock_row(t, w->row.name, w->mem, &w->row, err));
    TRY(w->claimant.check(w->claimant.arg, err));
    w->row.pid = w->claimant.pid;
    w->row.streaming = false;
    w->row.claim++;
    st = write_row(t, w, err);
out:
    return st;
}

enum status slot_row_claim(struct slot_table t, const char *name, struct slot_claimant by,
                           struct arena *mem, struct slot_row *out, struct err *err)
{
    struct work w = {.claimant = by, .row.name = name, .mem = mem};
    enum status st =
        txn_run(t.space, (struct txn_work){claim_row, &w, .idempotent = true}, &t.how, err);

    if (st == ST_OK)
        *out = w.row;
    return st;
}

static enum status change(struct slot_table t, const struct slot_row *row,
                          enum status (*body)(struct txn *t, void *arg, struct err *err),
                          struct err *err)
{
    struct arena mem;
    struct work w = {.row = *row, .mem = &mem};
    enum status st;

    arena_init(&mem, 0);
    st = txn_run(t.space, (struct txn_work){body, &w, .idempotent = true}, &t.how, err);
    arena_fini(&mem);
    return st;
}

/* LR6: the creator's lock on the name may have expired. A row with its own claim is from an earlier
 * try whose outcome was unknown. */
static enum status create_row(struct txn *t, void *arg, struct err *err)
{
    const struct work *w = arg;
    struct slot_row stored;
    enum status st = lock_row(t, w->row.name, w->mem, &stored, err);

    if (st == ST_OK && stored.claim != w->row.claim)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                       "replication slot \"%s\" already exists", w->row.name);
    return st == ST_NOTFOUND ? write_row(t, arg, err) : st;
}

enum status slot_row_create(struct slot_table t, const struct slot_row *row, struct err *err)
{
    return change(t, row, create_row, err);
}

/* ST_NOTFOUND unless the stored row has the claim of w->row. */
static enum status lock_claimed(struct txn *t, const struct work *w, struct err *err)
{
    struct slot_row stored;
    enum status st = lock_row(t, w->row.name, w->mem, &stored, err);

    if (MUTATED(slot_claim_unchecked))
        return st;
    return st == ST_OK && stored.claim != w->row.claim ? ST_NOTFOUND : st;
}

static enum status update_row(struct txn *t, void *arg, struct err *err)
{
    const struct work *w = arg;
    enum status st = lock_claimed(t, w, err);

    if (st == ST_NOTFOUND)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                       "replication slot \"%s\" was taken over by another session", w->row.name);
    return st == ST_OK ? write_row(t, arg, err) : st;
}

enum status slot_row_update(struct slot_table t, const struct slot_row *row, struct err *err)
{
    return change(t, row, update_row, err);
}

static enum status delete_row(struct txn *t, void *arg, struct err *err)
{
    const struct work *w = arg;
    struct buf key = {0};
    enum status st = lock_claimed(t, w, err);

    if (st != ST_OK)
        return st == ST_NOTFOUND ? ST_OK : st;
    put_key(&key, w->row.name);
    txn_frees_room(t);
    st = txn_delete(t, buf_bytes(&key), err);
    buf_fini(&key);
    return st;
}

enum status slot_row_delete(struct slot_table t, const struct slot_row *row, struct err *err)
{
    return change(t, row, delete_row, err);
}
