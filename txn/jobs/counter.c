#include "txn/jobs/counter.h"

#include "base/check.h"

enum {
    FORMAT = 3, /* 1 and 2 are the same */
    TRIES = 50
};

static enum status count_up(struct txn *t, struct bytes key, uint64_t n, uint64_t *io_next,
                            struct err *err)
{
    struct buf value = {0};
    struct arena mem;
    struct bytes row;
    enum status st;

    arena_init(&mem, 0);
    st = txn_get(t, key, TXN_LOCK_EXCLUSIVE, &mem, &row, NULL, err);
    if (st == ST_OK) {
        struct rd r = rd_of(row);
        uint8_t format = rd_u8(&r);
        uint64_t next = rd_varint(&r);

        *io_next = next > *io_next ? next : *io_next;
        if (format == 0 || format > FORMAT || r.bad)
            st = err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                         "an id counter is damaged or has an unknown format");
    }
    if (st != ST_NOTFOUND)
        TRY(st);
    buf_put_u8(&value, FORMAT);
    buf_put_varint(&value, *io_next + n);
    txn_frees_room(t); /* who asks may be about to */
    TRY(txn_put(t, key, buf_bytes(&value), err));
    TRY(txn_commit_wait(t, NULL, err));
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
    struct txn_options opts = {.mode = TXN_READ_WRITE};
    enum status st = ST_ABORT;

    if (how != NULL) {
        opts.cancel = how->cancel;
        opts.deadline_mono_ns = how->deadline_mono_ns;
    }
    for (int i = 0; st == ST_ABORT && i < TRIES; i++) {
        struct txn *t;

        TRY(txn_begin(space, &opts, &t, err));
        opts.age = opts.age != 0 ? opts.age : txn_id_of(t).start;
        *out = least;
        st = count_up(t, key, n, out, err);
        txn_free(t);
    }
    if (st == ST_UNKNOWN) /* a number may be lost; nothing of who asked is in doubt */
        st = err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                     "could not serialize access: no leader responded to a request for an id");
out:
    return st;
}
