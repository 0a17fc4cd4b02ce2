/*
 * What must hold of the whole history, by one who knows the chosen log and true time.
 *
 * The log says which transactions there were, and when: replayed, it gives every version of every key. Each transaction must have
 * seen exactly what its timestamp says, and real time must agree: serializable in the order of timestamps, and externally
 * consistent.
 */
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "sim_cache.h"
#include "sim_session.h"
#include "sim_stream.h"
#include "storage/group/group_int.h"
#include "storage/tablet/record.h"
#include "txn/range/leader.h"

/* No transaction takes so long when nothing goes wrong. */
#define WAIT_MAX_NS  (5 * (int64_t)NS_PER_S)
#define SLOW_SYNC_NS (20 * (int64_t)NS_PER_MS)

struct version {
    tstamp ts;
    uint64_t value; /* 0: deleted */
};

struct outcome {
    struct txn_id id;
    tstamp ts; /* 0: never committed, as far as that group knows */
    size_t at; /* in the log */
    group_id group;
};

/* A part of a transaction over several groups, from its PREPARE on. */
struct part {
    group_id group;
    struct record rec;
    tstamp end; /* of the transaction: its timestamp, or 0; -1: it has none yet */
};

/* Writes that went ahead of their commit. */
struct ahead {
    group_id group;
    struct record rec;
};

struct history {
    struct part *parts;
    size_t n_parts, cap_parts;
    struct ahead *ahead;
    size_t n_ahead, cap_ahead;
    struct version *v[KEYS];
    size_t n[KEYS], cap[KEYS];
    struct outcome *outcomes; /* the first of each id, by id */
    size_t n_outcomes, cap_outcomes;
    struct schema_change {
        tstamp ts;
        unsigned object;
    } * schemas;
    size_t n_schemas, cap_schemas;
    unsigned changed; /* the object of the last change whose writes were added */
    tstamp last_ts;
};

/* -------- the log -------- */

static int by_id(const void *a, const void *b)
{
    const struct outcome *x = a, *y = b;

    if (x->id.start != y->id.start)
        return x->id.start < y->id.start ? -1 : 1;
    if (x->id.gateway != y->id.gateway)
        return x->id.gateway < y->id.gateway ? -1 : 1;
    return (x->id.counter > y->id.counter) - (x->id.counter < y->id.counter);
}

static int by_id_and_place(const void *a, const void *b)
{
    const struct outcome *x = a, *y = b;
    int c = by_id(a, b);

    if (c != 0)
        return c;
    if (x->group != y->group)
        return x->group < y->group ? -1 : 1;
    return (x->at > y->at) - (x->at < y->at);
}

static const struct outcome *outcome_of(const struct history *h, struct txn_id id)
{
    struct outcome key = {.id = id};

    return h->n_outcomes == 0 ? NULL : bsearch(&key, h->outcomes, h->n_outcomes, sizeof key, by_id);
}

typedef void take_record(struct world *w, struct history *h, group_id group,
                         const struct record *rec);

/* Each record in the log of a group, in order. */
static void each_in_log(struct world *w, take_record *fn, struct history *h, group_id group)
{
    size_t slot = 1;

    /* One that was split off begins behind the slot of its parent. */
    while (group >= SPLIT_GROUPS && slot < w->log[group].n_truth &&
           !w->log[group].truth[slot].known)
        slot++;
    for (; slot < w->log[group].n_truth && !w->r.failed; slot++) {
        const struct truth_slot *t = &w->log[group].truth[slot];
        struct record_walk walk;
        struct bytes body;
        struct record rec;
        struct err err;
        enum status st;

        if (!t->known) {
            sim_fail(w, "slot %zu is missing in the chosen log of group %llu", slot,
                     (unsigned long long)group);
            return;
        }
        if (t->kind != PAXOS_ENTRY_COMMANDS || t->payload.len == 0)
            continue;
        st = record_walk_begin(&walk, t->payload, &err);
        while (st == ST_OK && (st = record_walk_next(&walk, &body, &err)) == ST_OK &&
               (st = record_decode(body, &w->mem, &rec, &err)) == ST_OK &&
               (st = record_decompress(&rec, &w->mem, &err)) == ST_OK)
            fn(w, h, group, &rec);
        if (st != ST_NOTFOUND)
            sim_fail(w, "slot %zu cannot be read: %s", slot, err.msg);
    }
}

static void each_record(struct world *w, take_record *fn, struct history *h)
{
    for (group_id group = 1; group < GROUPS_MAX; group++) {
        h->last_ts = 0;
        each_in_log(w, fn, h, group);
    }
}

static struct part *part_of(const struct history *h, group_id group, const struct record *rec)
{
    for (size_t i = 0; i < h->n_parts; i++) {
        struct part *p = &h->parts[i];

        if (p->group == group && p->rec.part == rec->part &&
            memcmp(&p->rec.id, &rec->id, sizeof rec->id) == 0)
            return p;
    }
    return NULL;
}

/* The first PREPARE of a part stands, unless it was buried before; the first decision counts: ts_arg is its timestamp, -1 while there is none. */
static void note_part(struct world *w, struct history *h, group_id group, const struct record *rec)
{
    struct part *p = part_of(h, group, rec);

    if (p == NULL) {
        VEC_PUSH(h->parts, h->n_parts, h->cap_parts) = (struct part){.group = group, .rec = *rec};
        p = &h->parts[h->n_parts - 1];
        p->rec.ts_arg = rec->kind == RECORD_DECIDE ? 0 : -1;
        if (rec->kind == RECORD_DECIDE && rec->ts_arg != 0)
            sim_fail(w, "group %llu: a part is committed that was never prepared",
                     (unsigned long long)group);
    } else if (rec->kind == RECORD_DECIDE && p->rec.ts_arg < 0) {
        p->rec.ts_arg = rec->ts_arg;
    }
}

/* What the logs say, by the rule alone: it is committed iff all its parts were prepared before they were buried, and the highest timestamp among them
 * lies below all bounds. 0: it never will be; -1: a part may still be prepared. */
static tstamp end_of(const struct history *h, const struct record *first)
{
    size_t n = record_n_anchors(first->anchors);
    tstamp s = 0, until = TSTAMP_MAX;

    for (size_t i = 0; i < h->n_parts; i++) {
        const struct record *rec = &h->parts[i].rec;

        if (memcmp(&rec->id, &first->id, sizeof rec->id) != 0)
            continue;
        if (rec->kind != RECORD_PREPARE)
            return 0;
        n--;
        s = rec->ts > s ? rec->ts : s;
        until = rec->until < until ? rec->until : until;
    }
    return n > 0 ? -1 : s < until ? s : 0;
}

static void settle_parts(struct world *w, struct history *h)
{
    for (size_t i = 0; i < h->n_parts; i++) {
        struct part *p = &h->parts[i];

        if (p->rec.kind != RECORD_PREPARE)
            continue;
        p->end = end_of(h, &p->rec);
        if (p->rec.ts_arg >= 0 && p->rec.ts_arg != (p->end < 0 ? 0 : p->end))
            sim_fail(w, "%lld.%u.%u ends at %lld in group %llu, and by its parts at %lld",
                     (long long)p->rec.id.start, p->rec.id.gateway, p->rec.id.counter,
                     (long long)p->rec.ts_arg, (unsigned long long)p->group, (long long)p->end);
        if (p->end > 0 && p->rec.alias.start != 0)
            VEC_PUSH(h->outcomes, h->n_outcomes, h->cap_outcomes) =
                (struct outcome){p->rec.alias, p->end, h->n_outcomes, p->group};
    }
}

static void note_outcome(struct world *w, struct history *h, group_id group,
                         const struct record *rec)
{
    if (rec->kind == RECORD_PREPARE || rec->kind == RECORD_DECIDE)
        note_part(w, h, group, rec);
    if (rec->kind == RECORD_INTENTS)
        VEC_PUSH(h->ahead, h->n_ahead, h->cap_ahead) = (struct ahead){group, *rec};
    if (rec->ts <= h->last_ts)
        sim_fail(w, "the log: timestamp %lld is not above %lld before it", (long long)rec->ts,
                 (long long)h->last_ts);
    h->last_ts = rec->ts;
    if (rec->kind == RECORD_COMMIT || rec->kind == RECORD_ABORT)
        VEC_PUSH(h->outcomes, h->n_outcomes, h->cap_outcomes) = (struct outcome){
            rec->id, rec->kind == RECORD_COMMIT ? rec->ts : 0, h->n_outcomes, group};
}

/* In each group the first outcome of an id stands. Who asked for it may have had it buried where it was never known. */
static void keep_first(struct world *w, struct history *h)
{
    size_t n = 0;

    qsort(h->outcomes, h->n_outcomes, sizeof *h->outcomes, by_id_and_place);
    for (size_t i = 0; i < h->n_outcomes; i++) {
        struct outcome o = h->outcomes[i], *last = n > 0 ? &h->outcomes[n - 1] : NULL;

        if (last == NULL || by_id(last, &o) != 0) {
            h->outcomes[n++] = o;
        } else if (last->group != o.group) {
            if (last->ts != 0 && o.ts != 0)
                sim_fail(w, "transaction %lld.%u.%u is committed twice", (long long)o.id.start,
                         o.id.gateway, o.id.counter);
            o.ts = o.ts != 0 ? o.ts : last->ts;
            *last = o;
        }
    }
    h->n_outcomes = n;
}

static void add_writes(struct history *h, group_id group, const struct record *rec, tstamp ts)
{
    for (size_t i = 0; rec->ahead.count != 0 && i < h->n_ahead; i++) {
        const struct ahead *a = &h->ahead[i];

        if (a->group == group && memcmp(&a->rec.id, &rec->ahead.id, sizeof a->rec.id) == 0)
            add_writes(h, group, &a->rec, ts);
    }
    for (size_t i = 0; i < rec->n_writes; i++) {
        uint32_t key = (uint32_t)(rec->writes[i].key.ptr[0] - 'a');
        struct rd value = rd_of(rec->writes[i].value);

        if (key >= KEYS && bytes_starts(rec->writes[i].value, bytes_str(SIM_CHANGED)))
            h->changed = (unsigned)(rec->writes[i].value.ptr[strlen(SIM_CHANGED)] - '0');
        if (key >= KEYS) /* the floor's own */
            continue;

        VEC_PUSH(h->v[key], h->n[key], h->cap[key]) =
            (struct version){ts, rec->writes[i].tombstone ? 0 : rd_u64(&value)};
    }
}

static void add_versions(struct world *w, struct history *h, group_id group,
                         const struct record *rec)
{
    struct part *p = rec->kind == RECORD_PREPARE ? part_of(h, group, rec) : NULL;

    (void)w;
    if (p != NULL && p->end > 0 && p->rec.ts == rec->ts) {
        add_writes(h, group, &p->rec, p->end);
        if ((rec->flags & RECORD_SCHEMA) != 0)
            VEC_PUSH(h->schemas, h->n_schemas, h->cap_schemas) =
                (struct schema_change){p->end, h->changed};
    }
    if (rec->kind != RECORD_COMMIT || outcome_of(h, rec->id)->ts != rec->ts)
        return;
    add_writes(h, group, rec, rec->ts);
    if ((rec->flags & RECORD_SCHEMA) != 0)
        VEC_PUSH(h->schemas, h->n_schemas, h->cap_schemas) =
            (struct schema_change){rec->ts, h->changed};
}

/* -------- what each transaction was told, and saw -------- */

/* The version that stands at t: its place, or SIZE_MAX if there is none. */
static size_t place_at(const struct history *h, uint32_t key, tstamp t)
{
    size_t lo = 0, hi = h->n[key];

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (h->v[key][mid].ts <= t)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo - 1;
}

static uint64_t value_at(const struct history *h, uint32_t key, tstamp t)
{
    size_t i = place_at(h, key, t);

    return i == SIZE_MAX ? 0 : h->v[key][i].value;
}

/* When the object was changed last, by then. */
static tstamp schema_at(const struct history *h, unsigned object, tstamp t)
{
    tstamp at = 0;

    for (size_t i = 0; i < h->n_schemas && h->schemas[i].ts <= t; i++)
        if (object == SIM_OBJECTS || h->schemas[i].object == SIM_OBJECTS ||
            h->schemas[i].object == object)
            at = h->schemas[i].ts;
    return at;
}

static bool is_in_force(const struct history *h, const struct sim_txn *x, tstamp t)
{
    return x->schema < 0 || (x->schema <= t && schema_at(h, x->object, t) <= x->schema);
}

static void check_told(struct world *w, const struct history *h, const struct sim_txn *x)
{
    const struct outcome *o = outcome_of(h, x->id);
    tstamp ts = o == NULL ? 0 : o->ts;

    if (x->end == SIM_COMMITTED && ts == 0)
        sim_fail(w, "lost: a transaction was acknowledged at %lld and is not in the log",
                 (long long)x->ts);
    else if (x->end == SIM_COMMITTED && ts != x->ts)
        sim_fail(w, "a transaction was acknowledged at %lld, but it is at %lld", (long long)x->ts,
                 (long long)ts);
    else if (x->end == SIM_ABORTED && ts != 0)
        sim_fail(w, "transaction %lld.%u.%u was said to be surely not committed, and is at %lld",
                 (long long)x->id.start, x->id.gateway, x->id.counter, (long long)ts);
}

static void check_schema(struct world *w, const struct history *h, const struct sim_txn *x,
                         tstamp t)
{
    if (!x->repeated && !is_in_force(h, x, t))
        sim_fail(w, "schema: a transaction at %lld was planned under %lld, %lld is in force",
                 (long long)x->ts, (long long)x->schema, (long long)schema_at(h, x->object, t));
    if (x->changes_schema && x->end == SIM_COMMITTED && schema_at(h, SIM_OBJECTS, x->ts) != x->ts)
        sim_fail(w, "schema: the change at %lld has made no version", (long long)x->ts);
}

/* All that it wrote stands there. */
static void check_put(struct world *w, const struct history *h, const struct sim_txn *x)
{
    for (uint32_t k = 0; k < KEYS && !x->repeated; k++) {
        size_t at = place_at(h, k, x->ts);

        if (x->put[k].there &&
            (at == SIZE_MAX || h->v[k][at].ts != x->ts || h->v[k][at].value != x->put[k].value))
            sim_fail(w,
                     "a transaction at %lld has written %llu to %c, and the log has something else",
                     (long long)x->ts, (unsigned long long)x->put[k].value, (int)('a' + k));
        if (x->undone[k] != 0 && value_at(h, k, x->ts) == x->undone[k])
            sim_fail(w, "a transaction at %lld has committed a write to %c that it had undone",
                     (long long)x->ts, (int)('a' + k));
    }
}

/* All that it saw is what stands at t. */
static void check_seen(struct world *w, const struct history *h, const struct sim_txn *x, tstamp t)
{
    for (size_t i = 0; i < x->n_seen; i++) {
        uint64_t value = value_at(h, x->seen[i].key, t);

        if (value != x->seen[i].value)
            sim_fail(w, "%s at %lld saw %llu in %c, and %llu is right",
                     x->kind == SIM_READ_ONLY ? "a read" : "a transaction", (long long)x->ts,
                     (unsigned long long)x->seen[i].value, (int)('a' + x->seen[i].key),
                     (unsigned long long)value);
    }
}

/* The last instant up to t at which all that it saw stood; -1: there was none. A row that was not there may have been missing more
 * than once. */
static tstamp instant_of(const struct history *h, const struct sim_txn *x, tstamp t)
{
    for (size_t i = 0; i < x->n_seen; i++) {
        size_t at = place_at(h, x->seen[i].key, t);

        if (value_at(h, x->seen[i].key, t) == x->seen[i].value)
            continue;
        if (at == SIZE_MAX)
            return -1;
        t = h->v[x->seen[i].key][at].ts - 1; /* before that version came */
        i = SIZE_MAX;                        /* look at all of them again */
    }
    return t;
}

/* Reads of snapshots under the weak isolation levels, however the transaction ended. They are taken out: nothing else can be said of them. */
static void check_snapshots(struct world *w, const struct history *h, struct sim_txn *x)
{
    size_t n = 0, n_shown = x->n_shown;

    for (size_t i = 0; i < x->n_seen; i++) {
        const struct sim_seen *seen = &x->seen[i];

        if (i == n_shown)
            x->n_shown = n;
        if (seen->at == 0) {
            x->seen[n++] = *seen;
            continue;
        }
        if (value_at(h, seen->key, seen->at) != seen->value)
            sim_fail(w, "a snapshot of %lld shows %llu in %c, and %llu is right",
                     (long long)seen->at, (unsigned long long)seen->value, (int)('a' + seen->key),
                     (unsigned long long)value_at(h, seen->key, seen->at));
        if (!is_in_force(h, x, seen->at))
            sim_fail(w, "schema: a snapshot of %lld was planned under %lld, %lld is in force",
                     (long long)seen->at, (long long)x->schema,
                     (long long)schema_at(h, x->object, seen->at));
    }
    if (x->n_shown == x->n_seen)
        x->n_shown = n;
    x->n_seen = n;
}

/* Is there a commit at t? Who met one that was lost is lost with it (T11), and nobody is told what it saw. */
static bool was_chosen(const struct history *h, tstamp t)
{
    if (t == 0)
        return true;
    for (size_t i = 0; i < h->n_outcomes; i++)
        if (h->outcomes[i].ts == t)
            return true;
    return false;
}

/* It wrote nothing: what it saw was the state from x->from until x->until, which began before it ended, or at `newest`. */
static void check_instant(struct world *w, const struct history *h, struct sim_txn *x,
                          tstamp newest)
{
    tstamp t = instant_of(h, x, newest > x->ended ? newest : x->ended);

    x->from = 0;
    if (t < 0) {
        sim_fail(w, "a transaction that ended at %lld saw %zu values that never stood together",
                 (long long)x->ended, x->n_seen);
        return;
    }
    for (size_t i = 0; i < x->n_seen; i++) {
        uint32_t key = x->seen[i].key;
        size_t next = place_at(h, key, t) + 1;

        if (next > 0 && h->v[key][next - 1].ts > x->from)
            x->from = h->v[key][next - 1].ts;
        if (next < h->n[key] && h->v[key][next].ts < x->until)
            x->until = h->v[key][next].ts;
    }
}

static void check_txn(struct world *w, const struct history *h, struct sim_txn *x)
{
    x->from = x->ts;
    x->until = TSTAMP_MAX;
    if (x->kind != SIM_READ_ONLY && (x->writes || x->kind == SIM_QUESTION))
        check_told(w, h, x);
    if (x->kind == SIM_QUESTION || w->prof.lying_clock)
        return;
    check_snapshots(w, h, x);
    if (!was_chosen(h, x->shown))
        sim_fail(w, "a client was shown what was written at %lld, and nothing was",
                 (long long)x->shown);
    if (x->end != SIM_COMMITTED) {
        /* Whatever it saw was locked. Of locks that one of several groups takes away it hears at the latest before its client is shown anything. */
        if (x->kind != SIM_READ_WRITE)
            return;
        if (w->prof.n_cuts != 0 || w->prof.splits)
            x->n_seen = x->n_shown;
        if (was_chosen(h, x->newest))
            check_instant(w, h, x, x->newest);
        return;
    }
    if (x->kind == SIM_READ_ONLY) {
        check_seen(w, h, x, x->ts);
        check_schema(w, h, x, x->ts);
        x->from = 0;
        for (size_t i = 0; i < x->n_seen; i++) {
            size_t at = place_at(h, x->seen[i].key, x->ts);

            if (at != SIZE_MAX && h->v[x->seen[i].key][at].ts > x->from)
                x->from = h->v[x->seen[i].key][at].ts;
        }
    } else if (x->writes) {
        check_seen(w, h, x, x->ts - 1);
        check_put(w, h, x);
        check_schema(w, h, x, x->ts - 1);
        if (x->ts < x->began && !x->repeated)
            sim_fail(w, "a transaction is at %lld, before it began", (long long)x->ts);
    } else {
        check_instant(w, h, x, 0);
    }
    if (x->from >= x->ended)
        sim_fail(w, "what was answered is of %lld, which had not passed", (long long)x->from);
}

/* -------- real time -------- */

static int by_ts(const void *a, const void *b)
{
    const struct version *x = a, *y = b;

    return (x->ts > y->ts) - (x->ts < y->ts);
}

static int by_began(const void *a, const void *b)
{
    const struct sim_txn *x = *(const struct sim_txn *const *)a;
    const struct sim_txn *y = *(const struct sim_txn *const *)b;

    return (x->began > y->began) - (x->began < y->began);
}

static int by_ended(const void *a, const void *b)
{
    const struct sim_txn *x = *(const struct sim_txn *const *)a;
    const struct sim_txn *y = *(const struct sim_txn *const *)b;

    return (x->ended > y->ended) - (x->ended < y->ended);
}

/* Does x, which began after all up to `highest` had ended, come behind them? */
static bool is_behind(const struct world *w, const struct sim_txn *x, tstamp highest)
{
    if (x->kind == SIM_QUESTION || x->repeated)
        return true;
    if (x->kind == SIM_READ_WRITE && x->writes)
        return x->ts > highest;
    if (w->prof.lying_clock)
        return true;
    return x->kind == SIM_READ_ONLY ? !x->strong || x->ts >= highest : x->until > highest;
}

/* What a transaction that has ended wrote or saw is below every write, and at or below every strong read, that begins later. */
static void check_real_time(struct world *w)
{
    const struct sim_txn **began = xcalloc(w->n_txns + 1, sizeof *began);
    const struct sim_txn **ended = xcalloc(w->n_txns + 1, sizeof *ended);
    tstamp highest = 0;
    size_t e = 0, n = 0;

    for (size_t i = 0; i < w->n_txns; i++)
        if (w->txns[i].end == SIM_COMMITTED)
            began[n] = ended[n] = &w->txns[i], n++;
    qsort(began, n, sizeof *began, by_began);
    qsort(ended, n, sizeof *ended, by_ended);
    for (size_t i = 0; i < n; i++) {
        for (; e < n && ended[e]->ended < began[i]->began; e++)
            if (ended[e]->from > highest && (ended[e]->writes || !w->prof.lying_clock))
                highest = ended[e]->from;
        if (is_behind(w, began[i], highest))
            continue;
        sim_fail(w, "order: a transaction at %lld began after one at %lld had ended",
                 (long long)began[i]->ts, (long long)highest);
        break;
    }
    free(began);
    free(ended);
}

/* -------- parts -------- */

/* Those that are prepared end soon. */
static void check_parts(struct world *w, const struct history *h)
{
    for (size_t i = 0; i < h->n_parts && !w->prof.lying_clock; i++) {
        const struct record *rec = &h->parts[i].rec;

        if (rec->ts_arg < 0 && w->now - rec->ts > WAIT_MAX_NS)
            sim_fail(w, "a part of %lld.%u.%u is still prepared in group %llu, %.3f s later",
                     (long long)rec->id.start, rec->id.gateway, rec->id.counter,
                     (unsigned long long)h->parts[i].group, (double)(w->now - rec->ts) / 1e9);
    }
}

/* -------- progress -------- */

static slot_no applied_by(struct sim_node *n)
{
    return n->up ? tablet_applied(group_tablet(node_group(n))) : 0;
}

/* Snapshots come one after the other: of many groups that takes longer than a run goes on. */
static bool brings_many(const struct world *w)
{
    return (w->prof.n_cuts > 0 || w->prof.splits) && w->prof.lag_slots < LAG_NONE;
}

static void check_liveness(struct world *w)
{
    slot_no last = w->log[SIM_GROUP].n_truth - 1;

    int64_t longest = WAIT_MAX_NS;
    uint64_t done = 0;

    if (w->prof.n_cuts > 0 ||
        w->prof.splits) /* circles of waiting are ended by the clock, one after the other */
        longest += WAIT_MAX_NS / 2;
    /* Writes that go ahead of their commit take a sync and a commit wait each, and those who want these keys wait for all of them. */
    if (w->prof.slow_node != 0 || w->prof.sync_max_ns >= SLOW_SYNC_NS ||
        w->prof.bound_max_ns >= SLOW_BOUND_NS)
        longest += WAIT_MAX_NS;
    /* All may stand in a queue for one key, each with a commit wait of both sides of the bound. */
    if (w->prof.bound_max_ns >= SLOW_BOUND_NS)
        longest += (int64_t)sessions_open(w) * 2 * w->prof.bound_max_ns;
    if (w->prof
            .schema) /* a change, and who wants its locks, may wait for the lease of a gateway that is gone */
        longest += TXN_SCHEMA_LEASE_MS * (int64_t)NS_PER_MS;
    sessions_check(w, w->now - longest);
    for (size_t i = 0; i < w->n_nodes; i++)
        space_check_locks(w, &w->nodes[i]);
    for (size_t c = 0; c < w->n_clients; c++)
        done += w->clients[c].n_done_after_heal;
    /* Clients cancel what takes long: with such clocks one of them may never be patient enough. */
    for (size_t c = 0; c < w->n_clients && (done == 0 || w->prof.bound_max_ns < SLOW_BOUND_NS); c++)
        if (w->clients[c].n_done_after_heal == 0)
            sim_fail(w, "no progress: client %zu has committed nothing since all faults ended", c);
    for (size_t i = 0; i < w->n_nodes; i++)
        if (members_has(w, w->nodes[i].id) && w->nodes[i].id != w->copy.back && !brings_many(w) &&
            applied_by(&w->nodes[i]) + 50 < last)
            sim_fail(w, "no progress: n%u (role %d%s%s) has applied %llu of %llu slots",
                     w->nodes[i].id, (int)w->nodes[i].role, w->nodes[i].syncing ? ", syncing" : "",
                     w->nodes[i].round_due ? ", due" : "",
                     (unsigned long long)applied_by(&w->nodes[i]), (unsigned long long)last);
}

static void check_round(struct world *w, const struct history *h, const struct sim_round *round)
{
    for (uint32_t k = 0; k < KEYS; k++) {
        struct {
            ARRAY_OF(struct sim_change)
        } truth = {0};

        for (size_t i = place_at(h, k, round->after) + 1;
             k >= round->low && k < round->high && i < h->n[k] && h->v[k][i].ts <= round->through;
             i++) {
            struct sim_change c = {h->v[k][i].ts, k, i > 0 ? h->v[k][i - 1].value : 0,
                                   h->v[k][i].value};

            if (c.old != 0 || c.new != 0)
                *ARRAY_PUSH(&truth) = c;
        }
        stream_check_key(w, round, truth.items, truth.n, k);
        ARRAY_FINI(&truth);
    }
}

/* RL1: no commit between a cached read and its last hit has written what it depends on. */
static void check_cached(struct world *w, const struct history *h, const struct sim_cached *c)
{
    if (c->last_hit <= c->read_at)
        return;
    for (uint32_t k = c->low; k < c->high; k++)
        if (place_at(h, k, c->last_hit) != place_at(h, k, c->read_at))
            sim_fail(w, "cache: %c was read at %lld, and is stale in a hit at %lld", (int)('a' + k),
                     (long long)c->read_at, (long long)c->last_hit);
    if (schema_at(h, SIM_OBJECTS, c->last_hit) > c->catalog)
        sim_fail(w, "cache: a hit at %lld is of the outdated catalog version %lld",
                 (long long)c->last_hit, (long long)c->catalog);
}

void check_end(struct world *w)
{
    struct history h = {0};

    if (w->log[SIM_GROUP].n_truth == 0)
        sim_fail(w, "no progress: nothing was ever chosen");
    else
        check_liveness(w);
    each_record(w, note_outcome, &h);
    settle_parts(w, &h);
    keep_first(w, &h);
    each_record(w, add_versions, &h);
    for (size_t k = 0; k < KEYS;
         k++) /* a key may have been in several tablets, one after the other */
        if (h.n[k] > 1)
            qsort(h.v[k], h.n[k], sizeof *h.v[k], by_ts);
    check_parts(w, &h);
    for (size_t i = 0; i < w->n_txns && !w->r.failed; i++)
        check_txn(w, &h, &w->txns[i]);
    for (const struct sim_round *r = w->rounds; r != NULL && !w->r.failed; r = r->next)
        check_round(w, &h, r);
    for (const struct sim_cached *c = w->cached; c != NULL && !w->r.failed; c = c->next)
        check_cached(w, &h, c);
    if (!w->r.failed)
        check_real_time(w);
    for (size_t k = 0; k < KEYS; k++)
        free(h.v[k]);
    free(h.outcomes);
    free(h.parts);
    free(h.ahead);
    free(h.schemas);
}
