#include "txn/gateway/idle_tablets.h"

#include "base/mutant.h"
#include "txn/space_int.h"

/* Returns whether this node leads the tablet without a lease. Asking for the lease wakes it. */
static bool wake(struct txn_space *s, struct group *g)
{
    const uint64_t term = g != NULL ? leader_term(space_leader(g)) : 0;

    return term != 0 && group_lease_end(g, term) < tt_now(s->o.tt).latest;
}

bool wake_if_led_here(struct txn_space *s, struct bytes key)
{
    struct leader *l = space_leads(s, key);

    if (l != NULL)
        (void)group_lease_end(leader_group(l), leader_term(l));
    return l != NULL;
}

bool wake_tablet_of_key(struct txn_space *s, struct bytes key)
{
    return !MUTATED(idle_tablets_woken_in_turn) && wake(s, store_group_at(s->o.store, key));
}

void wake_tablets_of_keys(struct txn_space *s, const struct mvcc_item *items, size_t n)
{
    struct group *first = store_group_at(s->o.store, items[0].key);
    struct group *last = store_group_at(s->o.store, items[n - 1].key);

    if (first == last || MUTATED(idle_tablets_woken_in_turn) || !(wake(s, first) || wake(s, last)))
        return;
    for (size_t i = 1; i < n; i++)
        (void)wake_if_led_here(s, items[i].key);
}

static struct group *first_of(struct txn_space *s, struct key_span keys, bool is_backward)
{
    if (key_span_is_empty(keys))
        return NULL;
    return is_backward ? store_group_below(s->o.store, keys.end)
                       : store_group_at(s->o.store, keys.start);
}

bool wake_tablets_of_span(struct txn_space *s, struct key_span keys, bool is_backward, size_t n)
{
    struct group *g = first_of(s, keys, is_backward);

    if (MUTATED(idle_tablets_woken_in_turn) || !wake(s, g))
        return false;
    while (g != NULL && --n > 0) {
        const struct tablet_range *range = tablet_range(group_tablet(g));
        const struct bytes edge = is_backward ? range->start : range->end;

        if (edge.len == 0)
            break;
        *(is_backward ? &keys.end : &keys.start) = edge;
        g = first_of(s, keys, is_backward);
        (void)wake(s, g);
    }
    return true;
}
