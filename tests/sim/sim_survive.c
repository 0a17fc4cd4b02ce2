/*
 * What must be left if disks are lost: whichever minority of the voters is gone for good, the others' disks hold everything that was
 * acknowledged, as data or as the log that leads there.
 *
 * It is more than that a majority has synced each entry: logs are cut, data is dropped to make room for a snapshot, and a witness has
 * none.
 */
#include "sim.h"

#include "base/check.h"
#include "storage/log/plog.h"
#include "storage/paxos/paxos_int.h"
#include "storage/tablet/tablet_int.h"

/* What a node has, and would have after a crash. */
struct left {
    bool has_data;
    slot_no data;    /* as of that slot */
    slot_no dropped; /* from its log */
    slot_no equal;   /* its log is as it was chosen, up to here */
};

static enum status get(struct sim_node *n, enum state_kind kind, struct tablet_state *out)
{
    struct state_key key = tablet_state_key(SIM_GROUP, kind);
    struct engine_cursor *c = NULL;
    enum status st;
    struct err err;

    TRY(engine_cursor_open(n->durable, ENGINE_DATA, &c, &err));
    TRY(engine_seek(c, state_key_bytes(&key), &err));
    if (!bytes_eq(engine_key(c), state_key_bytes(&key)))
        st = ST_NOTFOUND;
    else if (kind == STATE_ROW && !tablet_parse_state(engine_value(c), out))
        st = ST_FATAL;
out:
    engine_cursor_close(c);
    return st;
}

static bool is_chosen(struct world *w, struct sim_node *n, slot_no slot)
{
    struct paxos_entry *entries;
    struct arena mem;
    struct err err;
    bool is = false;
    size_t k;

    arena_init(&mem, 0);
    if (plog_read(node_log(n), SIM_GROUP, slot, slot, 0, &mem, &entries, &k, &err) == ST_OK &&
        k == 1)
        is = ballot_cmp(entries[0].ballot, w->log[SIM_GROUP].truth[slot].ballot) == 0;
    arena_fini(&mem);
    return is;
}

static struct left look(struct world *w, struct sim_node *n)
{
    struct left l = {.dropped = n->dropped};
    struct tablet_state state = {0};

    l.has_data = !n->witness && get(n, STATE_MARK, NULL) == ST_NOTFOUND;
    if (n->up) /* it may have dropped what a crash would bring back */
        l.has_data = !n->witness && tablet_usable(group_tablet(node_group(n)));
    if (l.has_data && get(n, STATE_ROW, &state) == ST_OK)
        l.data = state.applied;
    l.equal = n->last_synced < w->acked ? n->last_synced : w->acked;
    while (l.equal > l.dropped && !is_chosen(w, n, l.equal))
        l.equal--;
    if (l.equal < l.dropped)
        l.equal = l.dropped;
    return l;
}

/* How far these nodes together can bring somebody's data. */
static slot_no reach(const struct world *w, const struct left *left, const bool *there)
{
    slot_no best = 0;

    for (size_t i = 0; i < w->n_nodes; i++) {
        slot_no at = left[i].data > left[i].equal ? left[i].data : left[i].equal;

        if (!there[i + 1] || !left[i].has_data)
            continue;
        for (size_t k = 0; k < w->n_nodes; k++)
            if (there[k + 1] && left[k].dropped <= at && left[k].equal > at)
                at = left[k].equal;
        if (at > best)
            best = at;
    }
    return best;
}

void check_survival(struct world *w)
{
    struct left left[NODES_MAX];

    for (size_t i = 0; i < w->n_nodes; i++)
        left[i] = look(w, &w->nodes[i]);
    for (unsigned set = 1; set < 1u << w->n_nodes; set++) {
        bool there[NODES_MAX + 1] = {false};
        slot_no got;

        for (size_t i = 0; i < w->n_nodes; i++)
            there[i + 1] = (set >> i & 1) != 0;
        /* A disk that was replaced by an old copy is one of those that are lost. */
        if (!check_quorum(&w->config, there) || (w->copy.back != 0 && there[w->copy.back]))
            continue;
        got = reach(w, left, there);
        if (got < w->acked) {
            for (size_t i = 0; i < w->n_nodes; i++)
                sim_trace(
                    w, "n%zu%s: data %lld, log from %llu, equal up to %llu", i + 1,
                    there[i + 1] ? "" : " (lost)", left[i].has_data ? (long long)left[i].data : -1,
                    (unsigned long long)left[i].dropped + 1, (unsigned long long)left[i].equal);
            sim_fail(w,
                     "slot %llu was acknowledged, and some majority could restore only slot %llu",
                     (unsigned long long)w->acked, (unsigned long long)got);
            return;
        }
    }
}
