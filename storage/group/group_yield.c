/*
 * The end of a term that is meant: a leader hands over, or stops.
 *
 * The floor above says its last words, which become the last command of the term, and proposes nothing after them. So whoever leads next, and finds them right before the entry
 * with which its own leadership begins, knows that nothing was granted, changed or written in between: no leader has served, and the one
 * that said them never went on. It does not matter then whether the hand-over came to its end, nor who was meant.
 *
 * Of the commands of a term a prefix is chosen (M1): the last words stand in the log only if all does that was proposed before them.
 */
#include "storage/group/group_int.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "storage/store_int.h"

enum {
    YIELD_PART =
        4, /* of a lease: so long clients wait for what is on its way. The rest is surely not chosen, or in doubt */
    YIELD_AGAIN_NS = 1 * NS_PER_MS,
    DEFERRED_NS = 200 * NS_PER_MS
};

static bool is_quiet(struct group *g)
{
    bool quiet;

    pthread_mutex_lock(&g->mu);
    quiet = g->queue.head == NULL;
    pthread_mutex_unlock(&g->mu);
    return quiet && g->flight.head == NULL;
}

bool group_yield(struct group *g, enum yield_need need)
{
    int64_t mono = store_mono(g->store);
    enum yield_answer answer;

    if (g->up.yield == NULL)
        return true;
    if (g->yield_mono == 0) {
        g->yield_mono = mono;
        g->yielded = false;
    }
    answer = g->yielded ? YIELD_DONE : g->up.yield(g->up.arg, g->up_term, need);
    if (answer == YIELD_DEFERRED) {
        ASSERT(need == YIELD_OPTIONAL);
        g->yield_mono = 0;
        g->deferred_mono = mono + DEFERRED_NS;
        return false;
    }
    if (!g->yielded && need == YIELD_OPTIONAL) /* the layer above bounds its own wait */
        g->yield_mono = mono;
    g->yielded = answer == YIELD_DONE;
    g->usual = 0; /* a slot waits for nobody: no more commands will come */
    group_hurry(g);
    return (g->yielded && is_quiet(g)) || mono - g->yield_mono >= g->store->o.lease_ns / YIELD_PART;
}

bool group_would_defer(struct group *g)
{
    int64_t mono = store_mono(g->store);

    if (g->up.yield == NULL || g->up_term == 0)
        return false;
    if (mono >= g->deferred_mono &&
        g->up.yield(g->up.arg, g->up_term, YIELD_INQUIRY) == YIELD_DEFERRED)
        g->deferred_mono = mono + DEFERRED_NS;
    return mono < g->deferred_mono;
}

int64_t group_yield_wake(const struct group *g)
{
    if (g->yield_mono == 0 || g->stage != GROUP_SERVING)
        return 0;
    return g->yielded ? g->yield_mono + g->store->o.lease_ns / YIELD_PART
                      : store_mono(g->store) + YIELD_AGAIN_NS;
}

/* What a slot gives to apply; empty also if the log does not hold it any more. */
static struct bytes payload_of(struct group *g, slot_no slot)
{
    struct bytes payload = paxos_payload(g->paxos, slot);
    struct paxos_entry *entries;
    struct err err;
    size_t n = 0;

    if (payload.ptr != NULL || slot < g->view.first)
        return payload;
    if (plog_read(g->store->log, g->number, slot, slot, 0, g->mem, &entries, &n, &err) != ST_OK ||
        n != 1 || entries[0].kind != PAXOS_ENTRY_COMMANDS)
        return bytes_of(NULL, 0);
    return entries[0].payload;
}

/* The last command of the slot, if it is LOCKS. */
static struct bytes words_in(struct group *g, slot_no slot)
{
    struct bytes payload = payload_of(g, slot), body, last = {NULL, 0};
    struct record_walk walk;
    struct record rec;
    struct err err;

    if (payload.len == 0 || record_walk_begin(&walk, payload, &err) != ST_OK)
        return last;
    while (record_walk_next(&walk, &body, &err) == ST_OK)
        last = body;
    if (last.len == 0 || last.ptr[0] != RECORD_LOCKS ||
        record_decode(last, g->mem, &rec, &err) != ST_OK)
        return bytes_of(NULL, 0);
    return rec.locks;
}

struct bytes group_last_words(struct group *g)
{
    slot_no slot = paxos_lead_first(g->paxos) - 1;
    struct bytes words = words_in(g, slot);

    while (MUTATED(last_words_of_long_ago) && words.len == 0 && slot > g->view.first)
        words = words_in(g, --slot);
    return words;
}
