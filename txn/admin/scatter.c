#include "txn/admin/scatter.h"

#include "base/check.h"
#include "base/clock.h"
#include "storage/group/members.h"
#include "txn/admin/tablet_list.h"
#include "txn/space_int.h"

enum { STEP_S = 10 };

static int64_t step_deadline(void)
{
    return mono_now() + STEP_S * (int64_t)NS_PER_S;
}

/* Returns false if it took too long. A replica that cannot lead is refused at once. */
static bool hand_over(struct txn_space *s, const struct txn_tablet *t, node_id to,
                      const bool *cancel)
{
    const struct members_wait wait = {.deadline_mono_ns = step_deadline(), .cancel = cancel};
    struct group *g;
    struct err why;
    enum status st;

    if (to == t->leader || store_is_slow(s->o.store, to) ||
        (to != txn_node(s) && !rpc_peer_up(s->o.rpc, to)))
        return true;
    g = members_elsewhere(s->o.store, t->group, t->leader);
    st = members_lead(g, to, &wait, &why);
    members_forget(g);
    return st == ST_OK || st == ST_REJECT;
}

/* The first tablet, which may be the catalog's, keeps its leader. */
static void rotate_leaders(struct txn_space *s, const struct txn_tablets *list, const bool *cancel)
{
    size_t turn = 0;

    while (turn < list->items[0].n_replicas &&
           list->items[0].replicas[turn] != list->items[0].leader)
        turn++;
    for (const struct txn_tablet *t = list->items + 1; t < list->items + list->n; t++)
        if (t->n_replicas > 0 && !hand_over(s, t, t->replicas[++turn % t->n_replicas], cancel))
            return;
}

void txn_scatter(struct txn_space *s, struct key_span span, const struct bytes *cuts, size_t n,
                 const bool *cancel)
{
    struct txn_patience how = {.cancel = cancel};
    struct txn_tablets list;
    struct arena mem;
    struct err why;

    /* From the right, so that no split waits for the election in a new tablet. */
    for (size_t i = n; i-- > 0;) {
        ASSERT(key_span_contains(span, cuts[i]));
        how.deadline_mono_ns = step_deadline();
        if (txn_split(s, cuts[i], false, &how, &why) != ST_OK &&
            strcmp(why.sqlstate, SQLSTATE_DUPLICATE_OBJECT) != 0)
            break;
    }
    arena_init(&mem, 0);
    how.deadline_mono_ns = step_deadline();
    if (txn_tablets_in(s, span, &how, &mem, &list, &why) == ST_OK)
        rotate_leaders(s, &list, cancel);
    arena_fini(&mem);
}
