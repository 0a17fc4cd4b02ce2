/*
 * The leader's side of pipelined staging (T33).
 *
 * Batches of one transaction arrive concurrently, in any order and perhaps twice. No key occurs
 * twice in a generation, so the first key identifies a batch, and the leader numbers the batches as
 * it proposes them. The log gets the same INTENTS records as from leader_intents.c.
 */
#include "base/check.h"
#include "base/mutant.h"
#include "txn/range/leader_int.h"

enum { LOCKS_PER_SECTION = 256 }; /* acquired without releasing the mutex */

/* Finds the transaction, unless the generation has been replaced. */
static enum status find_locked(struct leader *l, struct leader_ref *ref, uint32_t generation,
                               struct ltxn **out, struct err *err)
{
    enum status st = leader_find_locked(l, ref, out, err);

    if (st == ST_OK && generation < leader_stage_generation((*out)->ahead))
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "the transaction's staged writes were discarded");
    return st;
}

struct search {
    const struct leader_commit *batch;
    size_t n_logged; /* its writes that the tablet has; 0: none */
};

static void compare_batch(void *arg, struct bytes first, struct bytes last)
{
    struct search *s = arg;

    if (!bytes_eq(first, s->batch->writes[0].key))
        return;
    while (s->n_logged < s->batch->n_writes &&
           bytes_cmp(s->batch->writes[s->n_logged].key, last) <= 0)
        s->n_logged++;
}

/* ST_NOTFOUND: the batch is new. ST_OK: it is applied, or the caller is parked until it is. */
static enum status look_locked(struct leader *l, struct leader_ref *ref,
                               const struct leader_batch *b, struct leader_wait *w, size_t *out_n,
                               struct ltxn **out_txn, struct err *err)
{
    struct search s = {.batch = b->commit};
    struct txn_id id;
    enum status st;

    TRY(find_locked(l, ref, b->generation, out_txn, err));
    id = leader_ahead_id(ref, leader_stage_number(b->generation, 0));
    for (const struct lcommit *c = l->commits; c != NULL; c = c->next) {
        if (!c->ended && c->kind == RECORD_INTENTS && txn_id_eq(c->part_node.id, id) &&
            bytes_eq(buf_bytes(&c->spans), b->commit->writes[0].key)) {
            leader_park_event_locked(l, w, 0);
            return ST_OK;
        }
    }
    tablet_intents_spans(group_tablet(l->o.group), id, compare_batch, &s);
    *out_n = s.n_logged;
    st = s.n_logged > 0 ? ST_OK : ST_NOTFOUND;
out:
    return st;
}

/* Never waits, so the transaction's other requests are not disturbed (T1). */
static enum status try_lock_locked(struct leader *l, struct ltxn *x, struct bytes key,
                                   struct leader_wait *w, struct err *err)
{
    const struct bytes point = bytes_of(NULL, 0);
    enum lock_answer answer = LOCK_WAITS;
    enum status st = leader_check_range(l, key, point, w, err);

    if (st != ST_OK)
        return st;
    if (x->owner.state == LOCK_OWNER_ACTIVE && x->owner.waiting == NULL) {
        x->owner.asked_mono = leader_mono(l);
        answer = lock_try_acquire(l->locks, &x->owner, key, point, LOCK_EXCLUSIVE);
    } else if (lock_holds(l->locks, &x->owner, key, point, LOCK_EXCLUSIVE)) {
        answer = LOCK_GRANTED;
    }
    if (answer == LOCK_GRANTED)
        return ST_OK;
    if (answer == LOCK_WAITS)
        return err_set(err, ST_REJECT, SQLSTATE_LOCK_NOT_AVAILABLE, "could not obtain lock on row");
    /* A limit is reached, for which this call has the error. */
    st = leader_acquire_locked(l, x, key, point, LOCK_EXCLUSIVE, w, err);
    ASSERT(!w->parked);
    return st;
}

static enum status try_locks(struct leader *l, struct leader_ref *ref, uint32_t generation,
                             const struct leader_commit *c, struct leader_wait *w, struct err *err)
{
    enum status st = ST_OK;

    for (size_t at = 0; st == ST_OK && at < c->n_writes;) {
        struct ltxn *x;

        leader_lock_mu(l);
        st = find_locked(l, ref, generation, &x, err);
        for (int i = 0; st == ST_OK && at < c->n_writes && i < LOCKS_PER_SECTION; i++)
            st = try_lock_locked(l, x, c->writes[at++].key, w, err);
        leader_unlock_mu(l);
    }
    return st;
}

static enum status propose_locked(struct leader *l, const struct leader_ref *ref, struct ltxn *x,
                                  uint32_t generation, const struct leader_commit *c,
                                  struct leader_wait *w, struct err *err)
{
    uint32_t number = leader_stage_generation(x->ahead) == generation
                          ? x->ahead + 1
                          : leader_stage_number(generation, 1);

    ASSERT(leader_stage_generation(number) == generation);
    if (x->owner.state != LOCK_OWNER_ACTIVE || x->commit != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "the transaction is already committing");
    return leader_propose_intents_locked(l, ref, x, number, c, w, err);
}

static enum status seal(struct leader *l, struct leader_ref *ref, uint32_t generation,
                        struct err *err)
{
    struct ltxn *x;
    enum status st;

    leader_lock_mu(l);
    st = find_locked(l, ref, generation, &x, err);
    if (st == ST_OK)
        x->sealed = true;
    leader_unlock_mu(l);
    return st;
}

/* A batch is logged, sent and stored by every replica, so one compression saves several copies. It
 * is done outside the mutex, and not for a batch that will have to wait for a slow replica. */
static void compress(struct leader *l, struct leader_commit *c, struct buf *room)
{
    bool is_simulated = l->o.hand != NULL; /* its batches are too small to shrink */

    if (version_allows(l->o.version, FEATURE_COMPRESSED_INTENTS) && !group_outruns(l->o.group) &&
        (record_compress(room, c->writes, c->n_writes) || is_simulated))
        c->compressed = buf_bytes(room);
}

enum status leader_stage(struct leader *l, struct leader_ref *ref, const struct leader_batch *b,
                         struct leader_wait *w, size_t *out_n, struct err *err)
{
    const struct tablet_range *range = leader_range(l);
    struct leader_commit here = {.writes = b->commit->writes};
    struct buf compressed = {0};
    struct ltxn *x;
    enum status st;

    leader_begin(w);
    *out_n = 0;
    if (b->commit->n_writes == 0)
        return seal(l, ref, b->generation, err);
    while (here.n_writes < b->commit->n_writes &&
           range_holds(range, here.writes[here.n_writes].key))
        here.n_writes++;
    if (here.n_writes == 0)
        return leader_moved(l, w, err);
    leader_lock_mu(l);
    st = look_locked(l, ref, b, w, out_n, &x, err);
    leader_unlock_mu(l);
    if (st != ST_NOTFOUND)
        return st;
    if (!MUTATED(intents_without_locks))
        TRY(b->may_wait ? leader_take_locks(l, ref, &here, w, err)
                        : try_locks(l, ref, b->generation, &here, w, err));
    if (w->parked)
        return ST_OK;
    compress(l, &here, &compressed);
    txn_preempt(l->o.hand);
    leader_lock_mu(l);
    st = look_locked(l, ref, b, w, out_n, &x, err); /* a copy may have been faster */
    if (st == ST_NOTFOUND)
        st = propose_locked(l, ref, x, b->generation, &here, w, err);
    leader_unlock_mu(l);
out:
    buf_fini(&compressed);
    return st;
}

static void evict(void *arg, struct idnode *n)
{
    struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);

    (void)arg;
    if (leader_stage_generation(x->ahead) == LEADER_STAGE_EARLY && !x->sealed)
        x->ahead = leader_stage_number(LEADER_STAGE_EARLY + 1, 0);
}

void leader_evict_staged_locked(struct leader *l)
{
    idmap_each(&l->txns, evict, NULL);
}
