/* Transfers the leadership of all of a node's groups, before it stops. */
#include "storage/group/ask.h"
#include "storage/group/group_int.h"
#include "storage/group/members_int.h"
#include "storage/store_int.h"

bool members_can_transfer(struct group *g)
{
    struct group_ask a;

    if (group_leader(g) != g->store->o.node)
        return false;
    members_look(g, &a);
    for (size_t i = 0; i < a.n_peers; i++)
        if (a.peers[i].answers)
            return true;
    return false;
}

enum status members_transfer_all(struct store *s, const struct members_wait *wait, struct err *err)
{
    struct group *last = NULL;
    struct group_ask a;
    int64_t pause = 0;
    enum status st = ST_OK;

    for (;;) {
        struct group *pending = NULL;

        /* Only this node is asked: a request that followed the leadership would move it again. */
        for (struct group *g = NULL; (g = store_next_group(s, g)) != NULL;) {
            if (group_is_over(g) || !members_can_transfer(g))
                continue;
            a = (struct group_ask){.wish = GROUP_TRANSFER};
            ask_here(g, &a);
            pending = g;
        }
        if (pending == NULL)
            break;
        last = pending;
        if (!group_is_over(pending))
            TRY(members_pause(pending, wait, &pause, "a leader transfer is in progress", err));
    }
    /* The node stays until the last successor leads. */
    if (last != NULL && !group_is_over(last))
        st = members_ask(last, wait, &a, err);
out:
    return st;
}
