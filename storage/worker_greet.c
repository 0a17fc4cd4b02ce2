/*
 * Whom a node hears: of each other store the last start that it knows of, or one that descends from it.
 *
 * A store that comes back from a copy of its directory, or runs twice, has forgotten what it promised and acknowledged in
 * between, and a quorum that counts it may lose what was chosen. Two things tell it from one that was merely restarted.
 *
 * Its starts. Each draws a random number, and every bundle carries that of its sender. A start that is not known here must
 * first say from which ones it descends (ITEM_START, which its bundles begin with until the receiver says that it knows it):
 * if the last one that was heard is not among them, it is refused (K9). What it says otherwise waits until its number is
 * durable here: so whoever has counted a vote of a start, also after a crash, hears no store that knows nothing of that start.
 *
 * Its logs. The disk of a running store, copied, has the right number and may lack what that very start went on to promise. So
 * ITEM_START also says how far each group's log was when the store was opened, and who has been told more refuses (K10,
 * group_vouched.c has the proof that it may remember this in memory).
 *
 * Who is refused notes it in its own log, and never runs again. Where nobody who knows takes part, group_step.c finds the
 * contradiction later (K11).
 */
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "storage/group/group_int.h"
#include "storage/store_int.h"
#include "storage/worker_int.h"

/*
 * The head of a bundle: u8 version, u64 tag of the sender's store, u64 of its cluster (identities.h), u64 number of the sender's
 * start, u64 of the receiver's last start that the sender knows durably.
 * ITEM_START: u8 format, lineage, varint groups; each: varint number, round and node of its promise, last slot.
 * ITEM_STRANGER: u64 tag, u64 start that is refused, 0: any of that tag.
 */
enum {
    BUNDLE_VERSION = 4,
    START_FORMAT = 1,
    GREET_MIN_NS = 20 * NS_PER_MS, /* who does not answer is greeted again, ever more seldom */
    GREET_MAX_NS = 2 * NS_PER_S
};

static void put_start(struct worker *w, struct buf *out)
{
    size_t at, n = registry_count(w->store->groups);
    const struct group *g = NULL;

    buf_put_u8(out, ITEM_START);
    buf_put_u32(out, 0);
    at = out->len;
    buf_put_u8(out, START_FORMAT);
    lineage_put(out, identity_own_starts(w->store->identities));
    buf_put_varint(out, n);
    for (; n > 0; n--) {
        g = registry_next(w->store->groups, g);
        buf_put_varint(out, g->number);
        buf_put_varint(out, g->opened.promised.round);
        buf_put_varint(out, g->opened.promised.node);
        buf_put_varint(out, g->opened.last);
    }
    worker_end_item(out, at);
}

void greet_begin_bundle(struct worker *w, const struct outbox *to, struct buf *out)
{
    struct identities *k = w->store->identities;

    buf_put_u8(out, BUNDLE_VERSION);
    buf_put_u64(out, identity_own_tag(k));
    buf_put_u64(out, identity_cluster(k));
    buf_put_u64(out, lineage_last(identity_own_starts(k)).number);
    buf_put_u64(out, identity_last_heard(k, to->node));
    if (!to->knows_us)
        put_start(w, out);
}

static struct outbox *find_peer(struct worker *w, node_id node)
{
    for (size_t i = 0; i < w->n_peers; i++)
        if (w->peers[i].node == node)
            return &w->peers[i];
    return NULL;
}

/* A head is all that it takes; a bundle that has begun has one. */
static void greet(struct worker *w, struct outbox *o)
{
    struct buf *b = &o->bundle[RPC_CONSENSUS];

    if (b->len == 0)
        greet_begin_bundle(w, o, b);
}

/* All are told of a start at once, also those that no group has anything to say to: the more know it, the surer is a copy found. */
void greet_tell(struct worker *w)
{
    int64_t mono = store_mono(w->store), wake = INT64_MAX;

    if (mono < w->greet_wake_mono)
        return;
    for (size_t i = 0; i < w->n_peers; i++) {
        struct outbox *o = &w->peers[i];

        if (o->asked && identity_last_heard(w->store->identities, o->node) != 0) {
            o->asked = false;
            greet(w, o);
        }
        if (o->knows_us)
            continue;
        if (mono >= o->greet_mono) {
            greet(w, o);
            o->greet_pause_ns = o->greet_pause_ns == 0 ? GREET_MIN_NS : 2 * o->greet_pause_ns;
            if (o->greet_pause_ns > GREET_MAX_NS)
                o->greet_pause_ns = GREET_MAX_NS;
            o->greet_mono = mono + o->greet_pause_ns;
        }
        if (o->greet_mono < wake)
            wake = o->greet_mono;
    }
    w->greet_wake_mono = wake;
}

void greet_again(struct worker *w, node_id node)
{
    struct outbox *o = find_peer(w, node);

    if (o != NULL)
        o->asked = true;
    w->greet_wake_mono = 0;
}

/* Refusals. */

static void refuse(struct worker *w, node_id node, uint64_t tag, uint64_t start)
{
    struct buf *b = worker_begin_item(w, node, RPC_CONSENSUS, ITEM_STRANGER, 16);
    size_t at;

    metric_add(w->store->m.strangers, 1);
    if (b == NULL)
        return;
    at = b->len;
    buf_put_u64(b, tag);
    buf_put_u64(b, start);
    worker_end_item(b, at);
}

/* Somebody knows another store under our number, or a state of this one that it has forgotten. */
bool greet_on_refusal(struct worker *w, const struct arrival *a, struct rd *item)
{
    uint64_t tag = rd_u64(item), start = rd_u64(item);

    if (item->bad || rd_left(item) != 0)
        return false;
    if (tag != identity_own_tag(w->store->identities))
        return true;
    if (start == 0)
        store_refused(w->store, a->from, RPC_REFUSED_STRANGER);
    else if (start == lineage_last(identity_own_starts(w->store->identities)).number)
        store_refused(w->store, a->from, RPC_REFUSED_FORKED);
    return true; /* else it was another start: an earlier one, or that of a copy */
}

/* A start that is not known yet. */

/* False: malformed. *out_forgot: one of its logs lacks what its node has told us. */
static bool get_logs(struct worker *w, node_id from, struct rd *item, bool *out_forgot)
{
    uint64_t n = rd_varint(item);

    *out_forgot = false;
    for (uint64_t i = 0; i < n && !item->bad; i++) {
        struct group *g = store_group(w->store, rd_varint(item));
        struct ballot promised = {.round = rd_varint(item)};
        uint64_t node = rd_varint(item);
        slot_no last = rd_varint(item);

        promised.node = (node_id)node;
        if (node > UINT32_MAX)
            item->bad = true;
        else if (!item->bad && g != NULL && group_has_forgotten(g, from, promised, last))
            *out_forgot = true;
    }
    return !item->bad && rd_left(item) == 0;
}

static void refuse_fork(struct worker *w, node_id from, uint64_t tag, uint64_t start,
                        const char *why)
{
    log_event(w->store->o.log, LOG_WARN, "store.refusing",
              "node=%u why=\"%s: its store is a copy, or runs twice\"", from, why);
    identity_note_refused(w->store->identities, from);
    refuse(w, from, tag, start);
}

static enum greet meet(struct worker *w, const struct arrival *a, uint64_t tag, uint64_t start,
                       struct rd *item)
{
    struct identities *k = w->store->identities;
    struct lineage starts;
    enum lineage_verdict verdict;
    bool forgot;

    if (rd_u8(item) != START_FORMAT)
        return GREET_MALFORMED;
    lineage_get(item, &starts);
    if (!get_logs(w, a->from, item, &forgot) || starts.n == 0 || starts.start[0] != start)
        return GREET_MALFORMED;
    verdict = identity_judge(k, a->from, &starts);
    if (MUTATED(copy_is_heard)) {
        forgot = false;
    } else if (verdict == LINEAGE_FORKED) {
        refuse_fork(w, a->from, tag, start, "it has no record of its last start"); /* K9 */
        return GREET_IGNORE;
    }
    if (forgot) {
        identity_bar(k, a->from, &w->batch);
        refuse_fork(w, a->from, tag, start, "its log lacks entries that it acknowledged"); /* K10 */
        return GREET_IGNORE;
    }
    if (identity_remember(k, a->from, tag, lineage_last(&starts), &w->batch))
        (void)inbox_put(&w->early, a); /* full: it says it again. Heard at last, it is answered */
    return GREET_IGNORE;
}

/* What a bundle begins with, if that is the greeting of a new start. */
static bool get_greeting(struct rd bundle, struct rd *out_item)
{
    uint8_t kind = rd_u8(&bundle);
    struct bytes body = rd_raw(&bundle, rd_u32(&bundle));

    *out_item = rd_of(body);
    return !bundle.bad && kind == ITEM_START;
}

/* Who has not greeted believes that we know it: it hears from our head that we do not. */
static void ask_who(struct worker *w, node_id node)
{
    struct buf *b = worker_begin_item(w, node, RPC_CONSENSUS, ITEM_STRANGER, 16);

    if (b == NULL)
        return;
    buf_put_u64(b, 0); /* nobody's tag */
    buf_put_u64(b, 0);
    worker_end_item(b, b->len - 16);
}

static void note_knows_us(struct worker *w, node_id node, uint64_t start)
{
    struct outbox *o = find_peer(w, node);
    bool knows = start == lineage_last(identity_own_starts(w->store->identities)).number;

    if (o == NULL || o->knows_us == knows)
        return;
    o->knows_us = knows;
    o->greet_mono = o->greet_pause_ns = 0;
    w->greet_wake_mono = 0;
}

enum greet greet_judge(struct worker *w, const struct arrival *a, struct rd *bundle)
{
    struct identities *k = w->store->identities;
    uint8_t version = rd_u8(bundle);
    uint64_t tag = rd_u64(bundle), cluster = rd_u64(bundle);
    uint64_t start = rd_u64(bundle), ours = rd_u64(bundle);
    struct rd greeting;

    if (bundle->bad || version != BUNDLE_VERSION || tag == 0)
        return GREET_MALFORMED;
    if (cluster != 0 && !identity_is(k, IDENTITY_CLUSTER, cluster)) {
        if (!identity_may_be(k, IDENTITY_CLUSTER, cluster)) {
            metric_add(w->store->m.strangers, 1);
            return GREET_IGNORE;
        }
        (void)identity_remember(k, IDENTITY_CLUSTER, cluster, (struct lineage_start){0}, &w->batch);
    }
    if (!identity_may_be(k, a->from, tag)) {
        refuse(w, a->from, tag, 0);
        return GREET_IGNORE;
    }
    worker_meet(w, a->from);
    note_knows_us(w, a->from, ours);
    switch (identity_hears(k, a->from, tag, start)) {
    case IDENTITY_LAST:
        return GREET_HEAR;
    case IDENTITY_WRITTEN:
        (void)inbox_put(&w->early, a); /* full: as if it were lost */
        return GREET_IGNORE;
    case IDENTITY_OTHER:
        break;
    }
    if (get_greeting(*bundle, &greeting))
        return meet(w, a, tag, start, &greeting);
    ask_who(w, a->from);
    return GREET_IGNORE;
}

void greet_synced(struct worker *w)
{
    struct arrival a;

    if (w->early.coming.len == 0) /* nobody else puts there */
        return;
    inbox_take(&w->early);
    while (inbox_next(&w->early, &a))
        (void)worker_on_bundle(w, &a); /* malformed: it counts for nothing */
}
