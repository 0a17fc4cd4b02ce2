#include "sql/catalog/sequence.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/limits.h"

enum {
    STATE_FORMAT = 1,
    TAKE_TRIES = 50,
    RETRY_NS = NS_PER_MS,
    WAIT_NS = 10 * NS_PER_MS, /* between two looks at whether the statement was cancelled */
    BUSY_NS = 50 * NS_PER_MS  /* a block that lasts no longer was too small */
};

/* What this node has of one sequence. */
struct block {
    uint32_t id;
    uint32_t version;        /* newest one that asked */
    uint64_t generation;     /* newest one known */
    int64_t next;            /* value that is given next, */
    int64_t left;            /* and how many there are from it on */
    int64_t given;           /* the last one that was */
    bool any;                /* one was, of the last block */
    int64_t end;             /* of the last block */
    int64_t size;            /* of the next one, if CACHE leaves it to us */
    int64_t got_ns, cost_ns; /* when the last one was there, and how long it took */
    int64_t checked_ns;      /* since then setval() may have made it void */
    bool busy;               /* a thread asks for the row */
    unsigned n_waiting;      /* threads that wait for that one */
};

struct sequence_blocks {
    struct txn_space *space;
    pthread_mutex_t mu; /* guards all below, and the blocks */
    pthread_cond_t done;
    struct block **items; /* by id */
    size_t n, cap;
};

const struct object sequence_of_txns = {
    .kind = OBJECT_SEQUENCE,
    .id = CATALOG_TXN_NUMBERS,
    .name = "transaction numbers",
    .sequence = &(const struct sequence){
        .type = TYPE_INT8, .start = 1, .increment = 1, .min = 1, .max = INT64_MAX, .cache = 1}};

struct sequence_blocks *sequence_blocks_new(struct txn_space *space)
{
    struct sequence_blocks *b = xcalloc(1, sizeof *b);
    pthread_condattr_t attr;

    b->space = space;
    pthread_mutex_init(&b->mu, NULL);
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&b->done, &attr);
    pthread_condattr_destroy(&attr);
    return b;
}

void sequence_blocks_free(struct sequence_blocks *b)
{
    if (b == NULL)
        return;
    for (size_t i = 0; i < b->n; i++)
        free(b->items[i]);
    free(b->items);
    pthread_cond_destroy(&b->done);
    pthread_mutex_destroy(&b->mu);
    free(b);
}

/* The row */

static void state_key(struct buf *key, uint32_t id)
{
    key_put_id(key, catalog_is_temp(id) ? CATALOG_LOCAL_DATABASE : CATALOG_DATABASE);
    key_put_id(key, CATALOG_TABLE_SEQUENCES);
    key_put_id(key, 1);
    key_put_int(key, id, KEY_ASC);
}

enum status sequence_get(struct txn *t, uint32_t id, enum txn_lock lock, struct sequence_state *out,
                         struct err *err)
{
    struct buf key = {0};
    struct arena mem;
    struct bytes value;
    struct rd r;
    uint8_t format;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    state_key(&key, id);
    /* Not through the statement's view: that hides the values which it has taken itself. */
    TRY(txn_get_newest(t, buf_bytes(&key), lock, &mem, &value, err));
    r = rd_of(value);
    format = rd_u8(&r);
    out->last = (int64_t)rd_u64(&r);
    out->called = rd_u8(&r) != 0;
    out->generation = rd_varint(&r);
    if (r.bad || format != STATE_FORMAT)
        st = err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                     "a sequence's state is damaged or of an unknown format");
out:
    arena_fini(&mem);
    buf_fini(&key);
    return st;
}

enum status sequence_put(struct txn *t, uint32_t id, const struct sequence_state *s,
                         struct err *err)
{
    struct buf key = {0}, value = {0};
    enum status st;

    state_key(&key, id);
    buf_put_u8(&value, STATE_FORMAT);
    buf_put_u64(&value, (uint64_t)s->last);
    buf_put_u8(&value, s->called);
    buf_put_varint(&value, s->generation);
    st = txn_put(t, buf_bytes(&key), buf_bytes(&value), err);
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

enum status sequence_delete(struct txn *t, uint32_t id, struct err *err)
{
    struct buf key = {0};
    enum status st;

    state_key(&key, id);
    st = txn_delete(t, buf_bytes(&key), err);
    buf_fini(&key);
    return st;
}

/* Who names it still runs under the version of the catalog before it was dropped; what is run again learns of that. */
static enum status gone(const struct object *seq, struct err *err)
{
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "sequence \"%s\" has been dropped since the transaction began", seq->name);
}

/* One question in a transaction of its own. */
static enum status look(struct txn_space *space, const struct object *seq,
                        const struct txn_patience *how, struct sequence_state *out, struct err *err)
{
    struct txn_options opts = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    struct txn *t = NULL;
    enum status st = ST_OK;

    TRY(txn_begin(space, &opts, &t, err));
    st = sequence_get(t, seq->id, TXN_LOCK_NONE, out, err);
    if (st == ST_NOTFOUND)
        st = gone(seq, err);
    if (st == ST_OK)
        st = txn_answer(t, err);
out:
    txn_free(t);
    return st;
}

typedef enum status (*change_fn)(const struct object *seq, struct sequence_state *io, void *arg,
                                 struct err *err);

/* Changes the row in a transaction of its own, again after conflicts. If nobody knows how a commit ended, the next one goes
 * on from whatever is there: what the first may have taken is a gap. */
static enum status change(struct txn_space *space, const struct object *seq,
                          const struct txn_patience *how, change_fn fn, void *arg, struct err *err)
{
    struct txn_options opts = {
        .mode = TXN_READ_WRITE, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    struct sequence_state state;
    struct txn *t = NULL;
    enum status st = ST_OK;

    for (int i = 0; i < TAKE_TRIES; i++) {
        TRY(txn_begin(space, &opts, &t, err));
        opts.age = opts.age != 0 ? opts.age : txn_id_of(t).start;
        state = (struct sequence_state){.last = seq->sequence->start};
        st = sequence_get(t, seq->id, TXN_LOCK_EXCLUSIVE, &state, err);
        if (st == ST_NOTFOUND && seq != &sequence_of_txns)
            break;
        if (st == ST_OK || st == ST_NOTFOUND)
            st = fn(seq, &state, arg, err);
        if (st == ST_OK)
            st = sequence_put(t, seq->id, &state, err);
        if (st == ST_OK)
            st = txn_commit_wait(t, NULL, err);
        txn_free(t);
        t = NULL;
        if (st != ST_ABORT && st != ST_UNKNOWN)
            break;
        mono_sleep_until(mono_now() + RETRY_NS);
    }
out:
    txn_free(t);
    return st == ST_NOTFOUND ? gone(seq, err) : st;
}

/* Blocks */

struct taking {
    int64_t want;
    int64_t first, n;
    struct sequence_state after;
};

static enum status at_end(const struct object *seq, struct err *err)
{
    const struct sequence *s = seq->sequence;
    bool up = s->increment > 0;

    return err_set(err, ST_REJECT, SQLSTATE_SEQUENCE_GENERATOR_LIMIT_EXCEEDED,
                   "nextval: reached %s value of sequence \"%s\" (%lld)",
                   up ? "maximum" : "minimum", seq->name, (long long)(up ? s->max : s->min));
}

/* The next values, as many as are wanted, but none beyond the bound. */
static enum status take(const struct object *seq, struct sequence_state *io, void *arg,
                        struct err *err)
{
    const struct sequence *s = seq->sequence;
    struct taking *t = arg;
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
    t->first = first;
    t->n = room < (uint64_t)t->want ? (int64_t)room + 1 : t->want;
    io->last = first + (t->n - 1) * s->increment;
    io->called = true;
    t->after = *io;
    return ST_OK;
}

static size_t find(const struct sequence_blocks *b, uint32_t id)
{
    size_t lo = 0, hi = b->n;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (b->items[mid]->id < id)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

static void remove_oldest_locked(struct sequence_blocks *b)
{
    size_t oldest = b->n;

    for (size_t i = 0; i < b->n; i++) {
        const struct block *k = b->items[i];

        if (!k->busy && k->n_waiting == 0 &&
            (oldest == b->n || k->checked_ns < b->items[oldest]->checked_ns))
            oldest = i;
    }
    if (oldest == b->n)
        return;
    free(b->items[oldest]);
    memmove(&b->items[oldest], &b->items[oldest + 1], (--b->n - oldest) * sizeof(struct block *));
}

static struct block *block_of_locked(struct sequence_blocks *b, const struct object *seq)
{
    size_t at = find(b, seq->id);
    struct block *k;

    if (at == b->n || b->items[at]->id != seq->id) {
        if (b->n >= SEQUENCE_BLOCKS_MAX)
            remove_oldest_locked(b);
        at = find(b, seq->id);
        if (b->n == b->cap) {
            b->cap = b->cap == 0 ? 16 : b->cap * 2;
            b->items = xrealloc(b->items, b->cap * sizeof(struct block *));
        }
        memmove(&b->items[at + 1], &b->items[at], (b->n++ - at) * sizeof(struct block *));
        b->items[at] = k = xcalloc(1, sizeof *k);
        k->id = seq->id;
        k->size = 1;
    }
    k = b->items[at];
    if (seq->version > k->version) { /* ALTER SEQUENCE, TRUNCATE ... RESTART IDENTITY */
        k->version = seq->version;
        k->left = 0;
    }
    return k;
}

/* Another thread is at it. */
static enum status wait_locked(struct sequence_blocks *b, struct block *k,
                               const struct txn_patience *how, struct err *err)
{
    struct func_env env = {.cancel = how->cancel, .deadline_mono_ns = how->deadline_mono_ns};
    struct timespec until;

    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_nsec += WAIT_NS;
    until.tv_sec += until.tv_nsec / NS_PER_S;
    until.tv_nsec %= NS_PER_S;
    k->n_waiting++;
    (void)pthread_cond_timedwait(&b->done, &b->mu, &until); /* the caller looks again either way */
    k->n_waiting--;
    return limit_time(&env, err);
}

/* A block that went quickly, measured by what it cost, is followed by a larger one. */
static int64_t block_size(struct block *k, const struct sequence *s, int64_t now)
{
    int64_t lasted = now - k->got_ns;
    int64_t least = (int64_t)k->n_waiting + 1;

    if (s->cache > 1 || k->got_ns == 0)
        return s->cache > least ? s->cache : least;
    if (lasted < BUSY_NS + 8 * k->cost_ns && k->size < SEQUENCE_BLOCK_MAX)
        k->size *= 2;
    else if (lasted > 4 * (BUSY_NS + 8 * k->cost_ns))
        k->size = k->size > 4 ? k->size / 4 : 1;
    return k->size > least ? k->size : least;
}

static enum status refill_locked(struct sequence_blocks *b, struct block *k,
                                 const struct object *seq, const struct txn_patience *how,
                                 struct err *err)
{
    int64_t start = mono_now();
    struct taking t = {.want = block_size(k, seq->sequence, start)};
    enum status st;

    k->busy = true;
    pthread_mutex_unlock(&b->mu);
    st = change(b->space, seq, how, take, &t, err);
    pthread_mutex_lock(&b->mu);
    k->busy = false;
    pthread_cond_broadcast(&b->done);
    if (st != ST_OK || t.after.generation < k->generation) /* or setval() overtook it */
        return st;
    k->generation = t.after.generation;
    k->next = t.first;
    k->left = t.n;
    k->end = t.after.last;
    k->any = false;
    k->got_ns = k->checked_ns = mono_now();
    k->cost_ns = k->got_ns - start;
    return ST_OK;
}

/* Has setval() on another node made the block void? */
static enum status check_locked(struct sequence_blocks *b, struct block *k,
                                const struct object *seq, const struct txn_patience *how,
                                struct err *err)
{
    struct sequence_state now;
    enum status st;

    k->busy = true;
    pthread_mutex_unlock(&b->mu);
    st = look(b->space, seq, how, &now, err);
    pthread_mutex_lock(&b->mu);
    k->busy = false;
    pthread_cond_broadcast(&b->done);
    if (st != ST_OK)
        return st;
    if (now.generation != k->generation)
        k->left = 0;
    k->checked_ns = mono_now();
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

enum status sequence_advance(const struct object *seq, struct sequence_state *io, int64_t *out,
                             struct err *err)
{
    struct taking one = {.want = 1};
    enum status st = take(seq, io, &one, err);

    if (st == ST_OK)
        *out = seq->sequence->reversed ? reverse_bits(one.first) : one.first;
    return st;
}

enum status sequence_next_own(struct txn *t, const struct object *seq, int64_t *out,
                              struct err *err)
{
    struct sequence_state state;
    enum status st;

    TRY(sequence_get(t, seq->id, TXN_LOCK_EXCLUSIVE, &state, err));
    TRY(sequence_advance(seq, &state, out, err));
    TRY(sequence_put(t, seq->id, &state, err));
out:
    return st;
}

enum status sequence_next(struct sequence_blocks *b, const struct object *seq,
                          const struct txn_patience *how, int64_t *out, struct err *err)
{
    struct block *k;
    enum status st = ST_OK;

    pthread_mutex_lock(&b->mu);
    for (;;) {
        k = block_of_locked(b, seq);
        if (k->busy)
            TRY(wait_locked(b, k, how, err));
        else if (k->left == 0)
            TRY(refill_locked(b, k, seq, how, err));
        else if (mono_now() - k->checked_ns > SEQUENCE_TRUST_MS * (int64_t)NS_PER_MS)
            TRY(check_locked(b, k, seq, how, err));
        else
            break;
    }
    k->given = k->next;
    k->any = true;
    if (--k->left > 0)
        k->next += seq->sequence->increment;
    *out = seq->sequence->reversed ? reverse_bits(k->given) : k->given;
out:
    pthread_mutex_unlock(&b->mu);
    return st;
}

static enum status set(const struct object *seq, struct sequence_state *io, void *arg,
                       struct err *err)
{
    struct sequence_state *wanted = arg;

    (void)seq;
    (void)err;
    wanted->generation = io->generation + 1;
    *io = *wanted;
    return ST_OK;
}

static enum status check_bounds(const struct object *seq, int64_t value, struct err *err)
{
    const struct sequence *s = seq->sequence;

    if (value >= s->min && value <= s->max)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                   "setval: value %lld is out of bounds for sequence \"%s\" (%lld..%lld)",
                   (long long)value, seq->name, (long long)s->min, (long long)s->max);
}

enum status sequence_set_own(struct txn *t, const struct object *seq, int64_t value, bool called,
                             struct err *err)
{
    struct sequence_state wanted = {.last = value, .called = called}, state;
    enum status st;

    TRY(check_bounds(seq, value, err));
    TRY(sequence_get(t, seq->id, TXN_LOCK_EXCLUSIVE, &state, err));
    TRY(set(seq, &state, &wanted, err));
    TRY(sequence_put(t, seq->id, &state, err));
out:
    return st;
}

enum status sequence_set(struct sequence_blocks *b, const struct object *seq, int64_t value,
                         bool called, const struct txn_patience *how, struct err *err)
{
    struct sequence_state wanted = {.last = value, .called = called};
    struct block *k;
    enum status st = ST_OK;

    TRY(check_bounds(seq, value, err));
    TRY(change(b->space, seq, how, set, &wanted, err));
    pthread_mutex_lock(&b->mu);
    k = block_of_locked(b, seq);
    if (wanted.generation > k->generation) {
        k->generation = wanted.generation;
        k->left = 0;
        k->any = false;
    }
    pthread_mutex_unlock(&b->mu);
out:
    return st;
}

void sequence_given(struct sequence_blocks *b, const struct object *seq, struct sequence_state *io)
{
    const struct block *k;

    pthread_mutex_lock(&b->mu);
    k = block_of_locked(b, seq);
    if (seq->sequence->cache == 1 && k->any && k->generation == io->generation &&
        k->end == io->last)
        io->last = k->given;
    pthread_mutex_unlock(&b->mu);
}

void sequence_give_up(struct sequence_blocks *b, const struct object *seq)
{
    pthread_mutex_lock(&b->mu);
    block_of_locked(b, seq)->left = 0;
    pthread_mutex_unlock(&b->mu);
}

enum status sequence_read(struct sequence_blocks *b, const struct object *seq,
                          const struct txn_patience *how, struct sequence_state *out,
                          struct err *err)
{
    enum status st = look(b->space, seq, how, out, err);

    if (st == ST_OK)
        sequence_given(b, seq, out);
    return st;
}
