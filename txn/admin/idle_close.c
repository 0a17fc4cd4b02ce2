#include "txn/admin/idle_close.h"

#include "base/clock.h"
#include "base/mutant.h"
#include "txn/space_int.h"

enum {
    ROUND_MS = 1000,
    IDLE_MS = 4500, /* half a round short of 5 s, so that every fifth round qualifies */
    WAKE_MS = 20,   /* for a quiescent group to regain its lease */
    ATTEMPTS_MAX = 10,
    BACKLOG = 4 * IDLE_CLOSE_BATCH_MAX
};

/* Inserts into the batch, which is ordered by `ages`, and drops the youngest if it is full. */
static void keep_oldest(struct idle_closer *c, tstamp ages[static IDLE_CLOSE_BATCH_MAX],
                        group_id group, tstamp last_entry)
{
    size_t i = c->n_batch;

    if (i == IDLE_CLOSE_BATCH_MAX && ages[--i] <= last_entry)
        return;
    c->n_batch = i + 1;
    for (; i > 0 && ages[i - 1] > last_entry; i--) {
        ages[i] = ages[i - 1];
        c->batch[i] = c->batch[i - 1];
    }
    ages[i] = last_entry;
    c->batch[i] = group;
}

static void choose_batch(struct idle_closer *c)
{
    struct store *store = c->space->o.store;
    node_id nodes[STORE_NODES_MAX];
    tstamp ages[IDLE_CLOSE_BATCH_MAX], now;
    size_t n_idle = 0;

    /* A single node has no majority to lose, and a full disk has better uses for its reserve. */
    if (store_node_ids(store, nodes) < 2 || store_read_only(store) ||
        space_now(c->space, &now, NULL) != ST_OK)
        return;
    for (struct group *g = NULL; (g = store_next_group(store, g)) != NULL;) {
        struct tablet *t = group_tablet(g);

        if (group_term(g) == 0 || tablet_range(t)->none || tablet_range(t)->frozen != 0 ||
            now - tablet_applied_ts(t) < IDLE_MS * (int64_t)NS_PER_MS ||
            MUTATED(idle_tablets_stay_open))
            continue;
        keep_oldest(c, ages, group_number(g), tablet_applied_ts(t));
        n_idle++;
    }
    /* Most of a batch's cost is in waking threads. With a backlog, larger and rarer batches save
     * that, and each tablet's turn comes about as often. */
    if (n_idle < BACKLOG && c->n_batch > IDLE_CLOSE_PER_S)
        c->n_batch = IDLE_CLOSE_PER_S;
    c->n_chosen = c->n_batch;
}

/* The commands are proposed together, so that each node writes them with one sync. */
static void close_batch(struct idle_closer *c)
{
    struct store *store = c->space->o.store;
    size_t n_left = 0;

    for (size_t i = 0; i < c->n_batch; i++)
        if (!leader_close_idle(space_leader(store_group(store, c->batch[i]))))
            c->batch[n_left++] = c->batch[i];
    store_rouse(store);
    c->n_batch = n_left;
}

int64_t idle_close_round(struct idle_closer *c)
{
    int64_t pause_ms;

    if (c->attempts == 0)
        choose_batch(c);
    if (c->n_batch > 0)
        close_batch(c); /* a failed attempt wakes the group */
    if (c->n_batch > 0 && ++c->attempts < ATTEMPTS_MAX)
        return WAKE_MS * (int64_t)NS_PER_MS;
    pause_ms = c->n_chosen > IDLE_CLOSE_PER_S ? ROUND_MS * (int64_t)c->n_chosen / IDLE_CLOSE_PER_S
                                              : ROUND_MS;
    pause_ms -= c->attempts * WAKE_MS;
    c->n_batch = c->n_chosen = 0;
    c->attempts = 0;
    return pause_ms * NS_PER_MS;
}
