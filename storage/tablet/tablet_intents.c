/* What went ahead of its commit (intents.h): applied, made into versions, or dropped. */
#include "base/check.h"
#include "base/key_span.h"
#include "base/mutant.h"
#include "storage/mvcc/mvcc_int.h"
#include "storage/tablet/tablet_int.h"

/* Applying. */

static enum status put_row(struct tablet *t, struct apply *a, const struct intents *x,
                           struct err *err)
{
    struct state_key key = tablet_intents_key(t->group, x->id, 0);

    buf_reset(&t->row);
    intents_encode(&t->row, x);
    return engine_put(a->x, ENGINE_DATA, state_key_bytes(&key), buf_bytes(&t->row), err);
}

/* Whoever moves parts takes transactions out of the table: only one that has not ended can be used afterwards. */
static struct intents *find(struct tablet *t, struct txn_id id, struct intents *out_is)
{
    struct intents *x;

    pthread_mutex_lock(&t->mu);
    x = intents_find(&t->intents, id);
    *out_is = x != NULL ? *x : (struct intents){.id = id, .state = INTENTS_OPEN};
    pthread_mutex_unlock(&t->mu);
    return x;
}

enum status tablet_apply_intents(struct tablet *t, struct apply *a, const struct record *rec,
                                 struct bytes body, struct err *err)
{
    struct state_key key = tablet_intents_key(t->group, rec->id, rec->number);
    struct intents is, *x = find(t, rec->id, &is);
    struct bytes first = rec->first, last = rec->last;
    enum status st;

    if (x != NULL && (is.state != INTENTS_OPEN || rec->number <= is.last)) { /* a repetition */
        a->n_duplicates++;
        return ST_OK;
    }
    if (!range_holds(tablet_range(t), first) || !range_holds(tablet_range(t), last)) /* M13 */
        return tablet_malformed(t, "a write outside the tablet's key range", a->slot, err);
    a->touched = true;
    pthread_mutex_lock(&t->mu);
    if (x == NULL)
        x = intents_add(&t->intents, &is);
    x->last = rec->number;
    x->count++;
    intents_add_part(x, rec->number, first, last);
    pthread_mutex_unlock(&t->mu);
    buf_reset(&t->row);
    intents_encode_part(&t->row, first, last, body);
    TRY(engine_put(a->x, ENGINE_DATA, state_key_bytes(&key), buf_bytes(&t->row), err));
    a->n_bytes += t->row.len;
    atomic_fetch_add_explicit(&t->sizing.staged, t->row.len, memory_order_relaxed);
    st = put_row(t, a, x, err);
out:
    return st;
}

enum status tablet_end_intents(struct tablet *t, struct apply *a, const struct record_ahead *ahead,
                               enum intents_state state, tstamp ts, struct err *err)
{
    struct intents is, *x;

    if (ahead->count == 0)
        return ST_OK;
    x = find(t, ahead->id, &is);
    if (x == NULL || is.state >= INTENTS_COMMITTED || is.last != ahead->last ||
        is.count != ahead->count)
        return tablet_malformed(t, "a commit without its write intents", a->slot, err);
    if (state == INTENTS_COMMITTED)
        changed_keys_invalidate(&t->changed_keys, ts);
    a->touched = true;
    pthread_mutex_lock(&t->mu);
    x->state = state;
    x->ts = ts;
    pthread_mutex_unlock(&t->mu);
    return put_row(t, a, x, err);
}

enum status tablet_drop_intents(struct tablet *t, struct apply *a, struct txn_id id,
                                struct err *err)
{
    struct intents is, *x = find(t, id, &is);

    if (x == NULL || is.state != INTENTS_OPEN) {
        a->n_duplicates++;
        return ST_OK;
    }
    return tablet_end_intents(t, a, &(struct record_ahead){id, is.last, is.count}, INTENTS_DROPPED,
                              0, err);
}

/* What readers go by. Under the mutex. */
static void note_unmoved(struct tablet *t)
{
    tstamp least = TSTAMP_MAX;
    uint32_t n = 0;

    for (const struct intents *x = t->intents.first; x != NULL; x = x->next) {
        if (!x->ended || x->state != INTENTS_COMMITTED || x->n_parts == 0)
            continue;
        least = x->ts < least ? x->ts : least;
        for (size_t i = 0; i < x->n_parts; i++)
            n += !x->parts[i].moved;
    }
    atomic_store(&t->unmoved_ts, least);
    atomic_store(&t->n_unmoved, n);
}

void tablet_show_intents(struct tablet *t)
{
    pthread_mutex_lock(&t->mu);
    for (struct intents *x = t->intents.first; x != NULL; x = x->next)
        x->ended = x->state >= INTENTS_COMMITTED;
    note_unmoved(t);
    pthread_mutex_unlock(&t->mu);
}

enum status tablet_load_intents(struct tablet *t, struct bytes key, struct bytes row,
                                struct err *err)
{
    struct bytes first, last, body;
    uint32_t number;
    struct intents got, *x;
    struct txn_id id;

    if (!tablet_intents_of_key(key, &id, &number))
        return tablet_malformed(t, "malformed key of intents", 0, err);
    if (number == 0) {
        if (!intents_decode(row, &got))
            return tablet_malformed(t, "malformed intents", 0, err);
        got.id = id;
        (void)intents_add(&t->intents, &got);
        return ST_OK;
    }
    x = intents_find(&t->intents, id);
    if (x == NULL || !intents_decode_part(row, &first, &last, &body))
        return tablet_malformed(t, "malformed part of intents", 0, err);
    intents_add_part(x, number, first, last);
    return ST_OK;
}

/* Moving. sweep_mu is held: nobody else removes any. */

struct picked {
    struct txn_id id;
    uint32_t number;
    tstamp ts;         /* of its versions; 0: there will be none */
    bool moved, alone; /* no other part is left */
    struct buf first, last;
};

static void pick(struct picked *p, const struct intents *x, const struct intents_part *part)
{
    p->id = x->id;
    p->number = part->number;
    p->ts = x->state == INTENTS_COMMITTED ? x->ts : 0;
    p->moved = part->moved;
    p->alone = x->n_parts == 1;
    buf_assign(&p->first, part->first);
    buf_assign(&p->last, part->last);
}

static void picked_fini(struct picked *p)
{
    buf_fini(&p->first);
    buf_fini(&p->last);
}

/* The next one that something can be done about. */
static bool pick_next(struct tablet *t, struct picked *out)
{
    bool held = atomic_load(&t->holds) != 0, found = false;

    pthread_mutex_lock(&t->mu);
    for (const struct intents *x = t->intents.first; x != NULL && !found; x = x->next) {
        for (size_t i = 0; x->ended && i < x->n_parts && !found; i++) {
            found = !held || (x->state == INTENTS_COMMITTED && !x->parts[i].moved);
            if (found)
                pick(out, x, &x->parts[i]);
        }
    }
    pthread_mutex_unlock(&t->mu);
    return found;
}

/* Of those in [start, end) that a reader at ts must see: the one that it meets first. */
static bool pick_in(struct tablet *t, tstamp ts, bool reverse, struct bytes start, struct bytes end,
                    struct picked *out)
{
    const struct intents_part *best = NULL;
    const struct intents *of = NULL;

    pthread_mutex_lock(&t->mu);
    for (const struct intents *x = t->intents.first; x != NULL; x = x->next) {
        for (size_t i = 0;
             x->ended && x->state == INTENTS_COMMITTED && x->ts <= ts && i < x->n_parts; i++) {
            const struct intents_part *p = &x->parts[i];

            if (p->moved || bytes_cmp(p->last, start) < 0 || !key_before_end(p->first, end) ||
                (best != NULL && (reverse ? bytes_cmp(p->last, best->last) <= 0
                                          : bytes_cmp(p->first, best->first) >= 0)))
                continue;
            best = p;
            of = x;
        }
    }
    if (best != NULL)
        pick(out, of, best);
    pthread_mutex_unlock(&t->mu);
    return best != NULL;
}

static enum status read_part(struct tablet *t, const struct state_key *key, struct arena *mem,
                             struct record *out, struct err *err)
{
    struct bytes first, last, body;
    struct engine_cursor *c = NULL;
    enum status st;

    TRY(engine_cursor_open(t->engine, ENGINE_DATA, &c, err));
    TRY(engine_seek(c, state_key_bytes(key), err));
    if (!bytes_eq(engine_key(c), state_key_bytes(key)) ||
        !intents_decode_part(engine_value(c), &first, &last, &body)) {
        st = tablet_malformed(t, "a batch of write intents is missing", 0, err);
        goto out;
    }
    TRY(record_decode(arena_copy(mem, body), mem, out, err));
    st = record_decompress(out, mem, err);
out:
    engine_cursor_close(c);
    return st == ST_NOTFOUND ? tablet_malformed(t, "a batch of write intents is missing", 0, err)
                             : st;
}

static enum status put_versions(struct tablet *t, struct engine_txn *x, const struct record *rec,
                                tstamp ts, struct err *err)
{
    struct mvcc_packer packer;
    size_t bytes = 0;
    enum status st;

    mvcc_packer_init(&packer, t->engine, x);
    for (size_t i = 0; i < rec->n_writes; i++) {
        const struct record_write *w = &rec->writes[i];

        TRY(MUTATED(stream_intents_not_indexed) && !w->tombstone
                ? mvcc_put(x, w->key, ts, w->value, err)
                : tablet_put_version(&packer, w, ts, err));
        bytes += w->key.len + MVCC_SUFFIX + 1 + w->moved.len + w->value.len;
    }
    TRY(mvcc_packer_flush(&packer, err));
    atomic_fetch_add_explicit(&t->sizing.written, bytes, memory_order_relaxed);
    atomic_fetch_add_explicit(&t->n_writes, rec->n_writes, memory_order_relaxed);
out:
    return st;
}

static void note_moved(struct tablet *t, const struct picked *p, bool gone)
{
    struct intents *x;

    pthread_mutex_lock(&t->mu);
    x = intents_find(&t->intents, p->id);
    for (size_t i = 0; x != NULL && i < x->n_parts; i++) {
        if (x->parts[i].number != p->number)
            continue;
        x->parts[i].moved = true;
        if (gone)
            intents_remove_part(x, i);
        break;
    }
    if (x != NULL && gone && x->n_parts == 0)
        intents_remove(&t->intents, x);
    note_unmoved(t);
    pthread_mutex_unlock(&t->mu);
}

/* While somebody reads a snapshot the part's row stays: as of the snapshot's slot it may be undecided (N1). */
static enum status move_part(struct tablet *t, const struct picked *p, struct err *err)
{
    struct state_key key = tablet_intents_key(t->group, p->id, p->number);
    struct state_key whole = tablet_intents_key(t->group, p->id, 0);
    bool goes = atomic_load(&t->holds) == 0 || MUTATED(intents_gone_from_snapshot);
    struct engine_txn *x = NULL;
    struct arena mem;
    struct record rec;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    if (p->ts != 0 && !p->moved)
        TRY(read_part(t, &key, &mem, &rec, err));
    TRY(engine_begin(t->engine, &x, err));
    if (p->ts != 0 && !p->moved)
        TRY(put_versions(t, x, &rec, p->ts, err));
    if (goes)
        TRY(engine_delete(x, ENGINE_DATA, state_key_bytes(&key), err));
    if (goes && p->alone)
        TRY(engine_delete(x, ENGINE_DATA, state_key_bytes(&whole), err));
    engine_let_edits_lead(x);         /* readers wait until the part is noted as moved */
    pthread_mutex_lock(&t->write_mu); /* PK3 */
    st = engine_commit(x, ENGINE_NOSYNC, err);
    pthread_mutex_unlock(&t->write_mu);
    x = NULL;
    if (st == ST_OK)
        note_moved(t, p, goes);
out:
    engine_abort(x);
    arena_fini(&mem);
    return st;
}

enum status tablet_move(struct tablet *t, size_t n, bool *out_more, struct err *err)
{
    struct picked p = {0};
    enum status st = ST_OK;

    *out_more = false;
    if (!tablet_has_intents(t))
        return ST_OK;
    pthread_mutex_lock(&t->sweep_mu);
    while (tablet_usable(t) && (*out_more = pick_next(t, &p)) && n-- > 0)
        TRY(move_part(t, &p, err));
out:
    pthread_mutex_unlock(&t->sweep_mu);
    picked_fini(&p);
    return st;
}

/* Once one is exposed the slice may end before the next, if there is anything between them. */
static bool ends_before(const struct picked *p, bool reverse, struct arena *mem,
                        struct bytes *io_start, struct bytes *io_end)
{
    struct bytes first = buf_bytes(&p->first);
    struct buf after = {0};
    bool ends;

    mvcc_after(&after, buf_bytes(&p->last));
    ends = reverse ? io_end->len == 0 || bytes_cmp(buf_bytes(&after), *io_end) < 0
                   : bytes_cmp(first, *io_start) > 0;
    if (ends && reverse)
        *io_start = arena_copy(mem, buf_bytes(&after));
    else if (ends)
        *io_end = arena_copy(mem, first);
    buf_fini(&after);
    return ends;
}

enum status tablet_expose(struct tablet *t, tstamp ts, bool reverse, struct bytes *io_start,
                          struct bytes *io_end, struct arena *mem, struct err *err)
{
    struct picked p = {0};
    enum status st = ST_OK;

    if (atomic_load(&t->n_unmoved) == 0 || MUTATED(intents_not_exposed))
        return ST_OK;
    pthread_mutex_lock(&t->sweep_mu);
    for (int n = 0; tablet_usable(t) && pick_in(t, ts, reverse, *io_start, *io_end, &p); n++) {
        if (n > 0 && ends_before(&p, reverse, mem, io_start, io_end))
            break;
        TRY(move_part(t, &p, err));
    }
out:
    pthread_mutex_unlock(&t->sweep_mu);
    picked_fini(&p);
    return st;
}

enum status tablet_expose_key(struct tablet *t, tstamp ts, struct bytes key, struct err *err)
{
    struct picked p = {0};
    struct buf end = {0};
    enum status st = ST_OK;

    if (atomic_load(&t->n_unmoved) == 0 || MUTATED(intents_not_exposed))
        return ST_OK;
    buf_put(&end, key.ptr, key.len);
    buf_put_u8(&end, 0x00);
    pthread_mutex_lock(&t->sweep_mu);
    while (tablet_usable(t) && pick_in(t, ts, false, key, buf_bytes(&end), &p))
        TRY(move_part(t, &p, err));
out:
    pthread_mutex_unlock(&t->sweep_mu);
    picked_fini(&p);
    buf_fini(&end);
    return st;
}

/* Asking. */

bool tablet_may_hide(struct tablet *t, tstamp ts, struct bytes first, struct bytes last)
{
    struct picked p = {0};
    struct buf end = {0};
    bool found;

    if (tablet_unmoved_ts(t) > ts || atomic_load(&t->n_unmoved) == 0)
        return false;
    buf_put(&end, last.ptr, last.len);
    buf_put_u8(&end, 0x00);
    found = pick_in(t, ts, false, first, buf_bytes(&end), &p);
    picked_fini(&p);
    buf_fini(&end);
    return found;
}

bool tablet_has_intents(struct tablet *t)
{
    bool has;

    pthread_mutex_lock(&t->mu);
    has = t->intents.first != NULL;
    pthread_mutex_unlock(&t->mu);
    return has;
}

tstamp tablet_unmoved_ts(struct tablet *t)
{
    return atomic_load(&t->unmoved_ts);
}

enum status tablet_intents(struct tablet *t, struct txn_id id, struct record_ahead *out,
                           bool *out_open)
{
    const struct intents *x;

    pthread_mutex_lock(&t->mu);
    x = intents_find(&t->intents, id);
    if (x != NULL) {
        *out = (struct record_ahead){id, x->last, x->count};
        *out_open = x->state == INTENTS_OPEN;
    }
    pthread_mutex_unlock(&t->mu);
    return x != NULL ? ST_OK : ST_NOTFOUND;
}

bool tablet_intents_end(struct tablet *t, struct txn_id id, uint32_t number, struct buf *out)
{
    const struct intents *x;
    bool found = false;

    pthread_mutex_lock(&t->mu);
    x = intents_find(&t->intents, id);
    for (size_t i = x == NULL ? 0 : x->n_parts; i > 0 && !found; i--) {
        const struct intents_part *p = &x->parts[i - 1];

        found = p->number == number;
        if (found)
            buf_put(out, p->last.ptr, p->last.len);
    }
    pthread_mutex_unlock(&t->mu);
    return found;
}

void tablet_intents_spans(struct tablet *t, struct txn_id id,
                          void (*fn)(void *arg, struct bytes first, struct bytes last), void *arg)
{
    const struct intents *x;

    pthread_mutex_lock(&t->mu);
    x = intents_find(&t->intents, id);
    for (size_t i = 0; x != NULL && i < x->n_parts; i++)
        fn(arg, x->parts[i].first, x->parts[i].last);
    pthread_mutex_unlock(&t->mu);
}

size_t tablet_open_intents(struct tablet *t, size_t n_max, struct txn_id *out)
{
    size_t n = 0;

    pthread_mutex_lock(&t->mu);
    for (const struct intents *x = t->intents.first; x != NULL && n < n_max; x = x->next)
        if (x->state == INTENTS_OPEN)
            out[n++] = x->id;
    pthread_mutex_unlock(&t->mu);
    return n;
}
