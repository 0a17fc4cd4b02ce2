/*
 * A split carries the locks of open transactions to the new tablet (T31).
 *
 * In the critical section that proposes the split, the leader copies the locks in the right part
 * into a parcel. The new tablet's first leader adopts it, if that is this node. Each affected
 * transaction gets a new lock epoch in the old tablet, so its gateway can neither read nor commit
 * there before it has asked where the old epoch went. This leader forwards the
 * transaction's heartbeats, its reports of waits and its release.
 *
 * The old tablet's table keeps its copies of the locks. No request can reach them.
 */
#include "base/check.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "storage/group/group_origin.h"
#include "txn/range/leader_int.h"
#include "txn/txn.h"

/* The split. */

struct split {
    struct leader *l;
    group_id child;
    struct tablet_range right;
};

/* A waiter repeats its request, in whichever tablet has the key then, and keeps its age. */
static void cancel_wait(void *arg, struct idnode *n)
{
    struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);
    struct leader *l = arg;
    struct lock_events ev;

    if (x->owner.waiting == NULL)
        return;
    lock_cancel(l->locks, &x->owner, &ev);
    leader_publish_locked(l, &ev);
    leader_wake_txn_locked(x);
}

static void carry_txn(void *arg, struct idnode *n)
{
    struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);
    const struct split *split = arg;
    struct leader *l = split->l;
    struct parcel parcel = {.child = split->child, .id = n->id, .since_mono = leader_mono(l)};

    ASSERT(x->owner.waiting == NULL);
    if (x->commit != NULL) /* its commit precedes the split in the log */
        return;
    if (leader_put_txn_locked(l, x, &split->right, &parcel.locks) == 0) {
        buf_fini(&parcel.locks);
        return;
    }
    if (x->blind) { /* nothing depends on its locks; the commit takes them again */
        buf_fini(&parcel.locks);
        leader_drop_locked(l, x);
        return;
    }
    *ARRAY_PUSH(&l->parcels) = parcel;
    *ARRAY_PUSH(&x->carried) = (struct carried){.hold = x->hold, .to = split->child};
    if (!MUTATED(split_keeps_epoch))
        x->hold = ++l->last_hold;
}

void leader_carry_locked(struct leader *l, const struct tablet_range *right, group_id child)
{
    struct split split = {l, child, *right};

    ASSERT(l->moving);
    ASSERT(range_holds(right, right->start));
    l->splitting = child;
    idmap_each(&l->txns, cancel_wait, l);
    idmap_each(&l->txns, carry_txn, &split);
}

/* Parcels. */

static void drop_parcel_locked(struct leader *l, size_t i)
{
    buf_fini(&l->parcels.items[i].locks);
    l->parcels.items[i] = l->parcels.items[--l->parcels.n];
}

void leader_drop_parcels_locked(struct leader *l, group_id child, int64_t before_mono)
{
    for (size_t i = l->parcels.n; i-- > 0;)
        if (l->parcels.items[i].child == child || l->parcels.items[i].since_mono < before_mono)
            drop_parcel_locked(l, i);
}

void leader_forget_parcels_locked(struct leader *l, struct txn_id id)
{
    for (size_t i = l->parcels.n; i-- > 0;)
        if (txn_id_eq(l->parcels.items[i].id, id))
            drop_parcel_locked(l, i);
}

void leader_collect_parcels(struct leader *l, struct buf *out)
{
    struct group *origin = group_parent(l->o.group);
    group_id own = group_number(l->o.group);
    struct leader *parent;

    if (origin == NULL)
        return;
    parent = group_owner(origin);
    leader_lock_mu(parent);
    for (size_t i = 0; i < parent->parcels.n && group_leads_first(l->o.group); i++) {
        const struct parcel *parcel = &parent->parcels.items[i];

        if (parcel->child == own)
            buf_put(out, parcel->locks.ptr, parcel->locks.len);
    }
    leader_drop_parcels_locked(parent, own, INT64_MIN);
    leader_unlock_mu(parent);
}

/* The gateway. */

/* Returns the first split that the sender of ref does not know of, or NULL. A request that names no
 * epoch may come from a gateway that has one. */
static struct carried *first_missed(const struct ltxn *x, const struct leader_ref *ref)
{
    for (size_t i = 0; i < x->carried.n && (ref->term == 0 || ref->hold != x->hold); i++) {
        struct carried *c = &x->carried.items[i];

        if (ref->term == 0 ? !c->reported && c->hold != x->hold : c->hold == ref->hold)
            return c;
    }
    return NULL;
}

enum status leader_check_carried_locked(struct leader *l, const struct ltxn *x,
                                        struct leader_ref *ref, struct err *err)
{
    const struct carried *missed = first_missed(x, ref);

    if (missed == NULL)
        return ST_OK;
    if (ref->term == 0) {
        ref->term = atomic_load(&l->term);
        ref->hold = missed->hold;
    }
    return err_abort_for(err, REASON_LOCKS_CARRIED,
                         "a tablet in which the transaction held locks was split meanwhile");
}

static enum status report_locked(struct leader *l, struct leader_ref *ref, struct leader_wait *w,
                                 struct leader_carried *out, struct err *err)
{
    struct idnode *n = idmap_get(&l->txns, ref->id);
    struct ltxn *x = n == NULL ? NULL : KEYTREE_OWNER(n, struct ltxn, node);
    struct carried *missed = x == NULL ? NULL : first_missed(x, ref);
    enum status st;

    *out = (struct leader_carried){.next_hold = ref->hold};
    if (missed == NULL)
        return leader_find_locked(l, ref, &x, err);
    TRY(leader_leading_locked(l, err));
    if (l->splitting == missed->to) { /* the new tablet does not exist yet */
        leader_park_event_locked(l, w, 0);
        goto out;
    }
    missed->reported = true;
    out->to = missed->to;
    out->next_hold = missed == &x->carried.items[x->carried.n - 1] ? x->hold : missed[1].hold;
out:
    return st;
}

enum status leader_carried(struct leader *l, struct leader_ref *ref, struct leader_wait *w,
                           struct leader_carried *out, struct err *err)
{
    enum status st;

    leader_begin(w);
    leader_lock_mu(l);
    st = report_locked(l, ref, w, out, err);
    leader_unlock_mu(l);
    return st;
}

/* Also those that were reported: the report may not have arrived. */
void leader_list_carried_locked(const struct ltxn *x, struct forwards *io)
{
    for (size_t i = 0; i < x->carried.n; i++)
        *ARRAY_PUSH(io) = (struct forward){x->carried.items[i].to, x->node.id};
}

static void list_if_wounded(void *forwards, struct idnode *n)
{
    const struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);

    if (x->owner.state == LOCK_OWNER_WOUNDED && !MUTATED(wounded_keep_carried_locks))
        leader_list_carried_locked(x, forwards);
}

void leader_list_carried_of_wounded_locked(struct leader *l, struct forwards *io)
{
    idmap_each(&l->txns, list_if_wounded, io);
}

void leader_forward(struct leader *l, enum leader_news news, struct forwards *take)
{
    for (size_t i = 0; i < take->n; i++)
        l->o.forward(l->o.recall_arg, news, take->items[i].to, take->items[i].id);
    ARRAY_FINI(take);
}
