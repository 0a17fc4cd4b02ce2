/* Locks that end before their owner does, and holders that some requests pass (T35 to T40). */
#include "base/check.h"
#include "base/mutant.h"
#include "txn/core/lock_int.h"

/* Fills t->found with the locks on the key, and with n_keys 2 on its existence too. */
static void find_on_key(struct lock_table *t, struct bytes key, size_t n_keys)
{
    buf_assign(&t->key, key);
    for (size_t i = 0; i < n_keys; i++)
        buf_put_u8(&t->key, 0x00);
    t->found.n = 0;
    lock_overlapping(t->held.root, key, buf_bytes(&t->key), &t->found);
}

void lock_drop_claim(struct lock_table *t, struct lock_owner *o, struct bytes key, int64_t claim,
                     struct lock_events *out)
{
    ASSERT(o->state == LOCK_OWNER_ACTIVE);
    ASSERT(claim != 0);
    for (;;) { /* a release overwrites t->found */
        struct lock *claimed = NULL;

        find_on_key(t, key, 2);
        for (size_t i = 0; i < t->found.n; i++)
            if (t->found.at[i]->owner == o && t->found.at[i]->terms.claim == claim)
                claimed = t->found.at[i];
        if (claimed == NULL)
            break;
        ASSERT(claimed->set == NULL);
        lock_drop(t, claimed);
    }
    *out = (struct lock_events){NULL, NULL};
    lock_serve(t, out);
}

void lock_drop_since(struct lock_table *t, struct lock_owner *o, uint32_t savepoint,
                     struct lock_events *out)
{
    ASSERT(o->state == LOCK_OWNER_ACTIVE);
    ASSERT(savepoint != 0);
    for (struct lock *l = o->held, *next; l != NULL; l = next) {
        next = l->next;
        if (l->terms.savepoint >= savepoint)
            lock_drop(t, l);
    }
    *out = (struct lock_events){NULL, NULL};
    lock_serve(t, out);
}

bool lock_has_writer(struct lock_table *t, const struct lock_owner *o, struct bytes key,
                     unsigned unless)
{
    find_on_key(t, key, 1);
    for (size_t i = 0; i < t->found.n; i++) {
        const struct lock *l = t->found.at[i];

        if (l->owner != o && l->mode == LOCK_EXCLUSIVE && (l->terms.promises & unless) == 0)
            return true;
    }
    return false;
}

void lock_mark_unwritten(struct lock_table *t, const struct lock_owner *o, struct bytes key)
{
    find_on_key(t, key, 1);
    for (size_t i = 0; i < t->found.n; i++) {
        struct lock *l = t->found.at[i];

        /* A range is the row's if it adds only the row's existence. */
        if (l->owner == o && l->mode == LOCK_EXCLUSIVE && l->set == NULL && !l->coarse &&
            bytes_eq(l->node.key, key) && l->end.len <= key.len + 2 && bytes_starts(l->end, key))
            l->terms.promises |= LOCK_UNWRITTEN;
    }
}

static bool meets_promise_of(struct lock_table *t, const struct lock *want,
                             const struct lock_owner *holder)
{
    t->found.n = 0;
    lock_overlapping(t->held.root, want->node.key, want->end, &t->found);
    for (size_t i = 0; i < t->found.n; i++)
        if (t->found.at[i]->owner == holder && t->found.at[i]->terms.promises != 0)
            return true;
    return false;
}

struct lock_owner *lock_find_awaiter(struct lock_table *t, const struct lock_owner *holder,
                                     bool (*accepts)(struct lock_owner *o))
{
    if (t->waiting.n == 0)
        return NULL;
    for (struct keynode *n = keytree_at_least(&t->waiting, bytes_str("")); n != NULL;
         n = keytree_after(&t->waiting, n->key, n->rank)) {
        const struct lock *w = lock_of(n);

        if (w->terms.claim < 0 && accepts(w->owner) && meets_promise_of(t, w, holder))
            return w->owner;
    }
    return NULL;
}

struct lock_owner *lock_find_row_waiter(struct lock_table *t,
                                        bool (*matches)(void *arg, struct bytes key), void *arg)
{
    if (t->waiting.n == 0)
        return NULL;
    for (struct keynode *n = keytree_at_least(&t->waiting, bytes_str("")); n != NULL;
         n = keytree_after(&t->waiting, n->key, n->rank))
        if (lock_of(n)->terms.claim > 0 && matches(arg, n->key))
            return lock_of(n)->owner;
    return NULL;
}

bool lock_wait_involves_guard(struct lock_table *t, const struct lock_owner *o)
{
    const struct lock *w = o->waiting;

    if (w == NULL)
        return false;
    t->found.n = 0;
    lock_overlapping(t->held.root, w->node.key, w->end, &t->found);
    for (size_t i = 0; i < t->found.n; i++)
        if (lock_is_guard(t->found.at[i]))
            return true;
    return lock_is_guard(w);
}

bool lock_awaits_only_passers(struct lock_table *t, const struct lock_owner *o, int64_t recent_mono)
{
    const struct lock *want = o->waiting;
    size_t n_held;

    if (want == NULL)
        return false;
    t->found.n = 0;
    lock_overlapping(t->held.root, want->node.key, want->end, &t->found);
    n_held = t->found.n;
    lock_overlapping(t->waiting.root, want->node.key, want->end, &t->found);
    for (size_t i = 0; i < t->found.n; i++) {
        const struct lock *l = t->found.at[i];

        if (l->owner == o || lock_is_job(l->owner) ||
            (l->terms.claim < 0 && l->since_mono > recent_mono && !MUTATED(key_check_skipped)))
            continue;
        if (i < n_held ? lock_conflicts(l, want) : lock_stands_behind(t, want, l))
            return false;
    }
    return true;
}
