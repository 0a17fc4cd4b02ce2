#include "tools/meridiand/hand_over.h"

#include "base/clock.h"
#include "base/log.h"
#include "storage/group/members.h"
#include "storage/store.h"

enum { HAND_OVER_S = 1 };

static bool leads_any_among_others(struct store *store)
{
    for (struct group *g = NULL; (g = store_next_group(store, g)) != NULL;)
        if (members_can_transfer(g))
            return true;
    return false;
}

/* A node that has just started leads until it can give up its leases, for other nodes' clients. */
void hand_over(struct store *store, struct logger *log, int64_t until_mono_ns)
{
    int64_t quiet = store_quiet_until(store);
    int64_t limit;
    struct members_wait wait = {0};
    struct err err;

    if (mono_now() < quiet && leads_any_among_others(store))
        mono_sleep_until(quiet < until_mono_ns ? quiet : until_mono_ns);
    limit = mono_now() + HAND_OVER_S * (int64_t)NS_PER_S;
    wait.deadline_mono_ns = limit < until_mono_ns ? limit : until_mono_ns;
    if (members_transfer_all(store, &wait, &err) != ST_OK)
        log_err(log, LOG_WARN, "node.hand_over", &err);
}
