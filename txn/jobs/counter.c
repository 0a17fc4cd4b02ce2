#include "txn/jobs/counter.h"

#include "base/check.h"
#include "txn/run.h"

enum { FORMAT = 3 }; /* 1 and 2 are the same */

struct taking {
    struct bytes key;
    uint64_t least, n;
    uint64_t first; /* the result */
};

static enum status count_up(struct txn *t, void *arg, struct err *err)
{
    struct taking *k = arg;
    struct buf value = {0};
    struct arena mem;
    struct bytes row;
    enum status st;

    arena_init(&mem, 0);
    k->first = k->least;
    st = txn_get(t, k->key, TXN_LOCK_EXCLUSIVE, &mem, &row, NULL, err);
    if (st == ST_OK) {
        struct rd r = rd_of(row);
        uint8_t format = rd_u8(&r);
        uint64_t next = rd_varint(&r);

        k->first = next > k->first ? next : k->first;
        if (format == 0 || format > FORMAT || r.bad)
            st = err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                         "an id counter is damaged or has an unknown format");
    }
    if (st != ST_NOTFOUND)
        TRY(st);
    buf_put_u8(&value, FORMAT);
    buf_put_varint(&value, k->first + k->n);
    txn_frees_room(t); /* who asks may be about to */
    TRY(txn_put(t, k->key, buf_bytes(&value), err));
out:
    buf_fini(&value);
    arena_fini(&mem);
    return st;
}

enum status counter_take(struct txn_space *space, struct bytes key, uint64_t first,
                         const struct txn_patience *how, uint64_t *out, struct err *err)
{
    return counter_take_many(space, key, first, 1, how, out, err);
}

enum status counter_take_many(struct txn_space *space, struct bytes key, uint64_t least, uint64_t n,
                              const struct txn_patience *how, uint64_t *out, struct err *err)
{
    struct taking k = {.key = key, .least = least, .n = n};
    /* A second commit only skips numbers. */
    enum status st = txn_run(space, (struct txn_work){count_up, &k, .idempotent = true}, how, err);

    *out = k.first;
    return st;
}
