/* Searches in the wait-for graph of one lock table (T2). */
#include "base/check.h"
#include "base/mutant.h"
#include "txn/core/idmap.h"
#include "txn/core/lock_int.h"

enum { LOOK_MAX = 1000 }; /* locks of one owner, or queued waiters, that a search examines */

bool lock_has_older_waiter(struct lock_table *t, const struct lock_owner *o, struct conflict *out)
{
    int left = LOOK_MAX;

    for (const struct lock *l = o->held; l != NULL && t->waiting.n > 0 && left-- > 0; l = l->next) {
        lock_find(t, &t->waiting, l);
        for (size_t i = 0; i < t->found.n; i++) {
            const struct lock *w = t->found.at[i];

            if (!lock_conflicts(w, l) || !lock_is_older(w->owner, o))
                continue;
            if (out != NULL)
                conflict_set(out, w->owner->id, lock_common_key(t, w, l));
            return true;
        }
    }
    return false;
}

static void meet(struct lock_table *t, struct lock_owner *o, size_t from, bool holds)
{
    if (o->met == t->n_searches)
        return;
    o->met = t->n_searches;
    if (t->n_met == t->cap_met) {
        t->cap_met = t->cap_met == 0 ? 32 : t->cap_met * 2;
        t->met = xrealloc(t->met, t->cap_met * sizeof *t->met);
    }
    t->met[t->n_met++] = (struct lock_met){o, from, holds};
}

/* Those in the way of what is waited for. True: `whom` is among them. */
static bool meet_blockers(struct lock_table *t, size_t from, const struct lock_owner *whom)
{
    const struct lock *want = t->met[from].owner->waiting;
    bool found = false;

    /* Following every member of a long queue would take quadratic time. */
    if (want == NULL ||
        (from >= LOOK_MAX && (!t->met[from].holds || MUTATED(long_queue_hides_holder))))
        return false;
    lock_find(t, &t->held, want);
    for (size_t i = 0; i < t->found.n; i++) {
        if (!lock_conflicts(t->found.at[i], want))
            continue;
        found |= t->found.at[i]->owner == whom;
        meet(t, t->found.at[i]->owner, from, true);
    }
    lock_find(t, &t->waiting, want);
    for (size_t i = 0; i < t->found.n; i++) {
        if (!lock_stands_behind(t, want, t->found.at[i]))
            continue;
        found |= t->found.at[i]->owner == whom;
        meet(t, t->found.at[i]->owner, from, false);
    }
    return found;
}

/* From the first one that was met to the i-th. */
static struct lock_owner *youngest_on_way(const struct lock_table *t, size_t i)
{
    struct lock_owner *youngest = t->met[0].owner;

    for (; i != 0; i = t->met[i].from)
        if (lock_is_older(youngest, t->met[i].owner))
            youngest = t->met[i].owner;
    return youngest;
}

struct lock_owner *lock_victim_of(struct lock_table *t, struct lock_owner *o, bool *out_doubt)
{
    t->n_searches++;
    t->n_met = 0;
    meet(t, o, 0, false);
    *out_doubt = false;
    for (size_t i = 0; i < t->n_met; i++) {
        *out_doubt |= t->met[i].owner->elsewhere;
        if (meet_blockers(t, i, o))
            return youngest_on_way(t, i);
    }
    return NULL;
}

size_t lock_ways(struct lock_table *t, struct lock_owner *o, struct txn_id origin,
                 struct lock_way *out, size_t n_max)
{
    size_t n = 0;

    t->n_searches++;
    t->n_met = 0;
    meet(t, o, 0, false);
    for (size_t i = 0; i < t->n_met && n < n_max; i++) {
        const struct lock_owner *m = t->met[i].owner;

        if (i > 0 && (m->waiting == NULL || txn_id_eq(m->id, origin)))
            out[n++] = (struct lock_way){m, youngest_on_way(t, i)};
        else
            (void)meet_blockers(t, i, NULL);
    }
    return n;
}

bool lock_is_stuck(struct lock_table *t, struct lock_owner *o)
{
    bool doubt;

    if ((o->waiting == NULL && !o->elsewhere) || !lock_has_older_waiter(t, o, NULL))
        return false;
    return o->elsewhere || lock_victim_of(t, o, &doubt) != NULL || doubt;
}
