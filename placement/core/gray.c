#include "placement/core/gray.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/sort.h"

enum { FORMAT = 1 };

struct row {
    node_id node;
    int64_t seen_mono;  /* heard, or reached */
    int64_t heard_mono; /* 0: never */
    struct gray_report report;
    struct peak {
        int64_t takes_ns, mono;
    } peaks[GRAY_PARTS]; /* the most that it has reported lately */
    int64_t best_rtt_ns; /* from here; 0: never measured */
};

struct gray {
    struct row rows[GRAY_NODES_MAX]; /* the first is this node's */
    size_t n;
    int64_t synced_mono; /* this node has measured a sync */
    uint64_t bytes_written;
    int64_t loaded_until_mono;
    int64_t cpu_ns;
    int64_t busy_until_mono;
    int64_t settled_sync_ns; /* the last sync that raised no doubt */
    int64_t doubted_mono;    /* since when the syncs are much slower than that one; 0: not */

    bool slow;
    struct gray_verdict worst;             /* when something was slow last */
    struct gray_verdict parts[GRAY_PARTS]; /* then */
    int64_t worst_mono;
    struct gray_verdict named; /* what is reported as the cause */
    int64_t unrivalled_mono;   /* when no other part was the worst last */
    int64_t since_mono;        /* something is slow since then, or was a moment ago; 0: nothing */
    int64_t slow_ns;           /* for so much of that time it was measured to be */
    int64_t stepped_mono;
    int64_t good_ns;        /* slow, and for so long all was good; a slow moment takes some back */
    int64_t recover_ns;     /* so much of that is wanted */
    int64_t recovered_mono; /* 0: it was never slow */
};

/* On the wire */

void gray_report_put(struct buf *out, const struct gray_report *r)
{
    buf_put_u8(out, FORMAT);
    for (size_t p = 0; p < GRAY_PARTS; p++)
        buf_put_u64(out, (uint64_t)r->takes_ns[p]);
    buf_put_u8(out, r->verdict.slow);
    buf_put_u8(out, (uint8_t)r->verdict.part);
    buf_put_u64(out, (uint64_t)r->verdict.takes_ns);
    buf_put_u64(out, (uint64_t)r->verdict.usual_ns);
    buf_put_u64(out, (uint64_t)r->verdict.for_ns);
}

bool gray_report_get(struct bytes in, struct gray_report *out)
{
    struct rd r = rd_of(in);
    uint8_t format = rd_u8(&r), part;

    for (size_t p = 0; p < GRAY_PARTS; p++)
        out->takes_ns[p] = (int64_t)rd_u64(&r);
    out->verdict.slow = rd_u8(&r) != 0;
    part = rd_u8(&r);
    out->verdict.takes_ns = (int64_t)rd_u64(&r);
    out->verdict.usual_ns = (int64_t)rd_u64(&r);
    out->verdict.for_ns = (int64_t)rd_u64(&r);
    if (r.bad || format < FORMAT || part >= GRAY_PARTS)
        return false;
    out->verdict.part = (enum gray_part)part;
    return true;
}

/* Life */

struct gray *gray_new(node_id self)
{
    struct gray *g = xcalloc(1, sizeof *g);

    g->rows[g->n++] = (struct row){.node = self, .report = {.takes_ns = {-1, -1, -1}}};
    return g;
}

void gray_free(struct gray *g)
{
    free(g);
}

/* Nodes come and go for years: the one that was seen longest ago makes room. */
static struct row *row_of(struct gray *g, node_id node, int64_t mono)
{
    struct row *r = NULL;

    for (size_t i = 0; i < g->n && r == NULL; i++)
        r = g->rows[i].node == node ? &g->rows[i] : NULL;
    if (r == NULL && g->n < GRAY_NODES_MAX) {
        r = &g->rows[g->n++];
        *r = (struct row){.node = node};
    } else if (r == NULL) {
        r = &g->rows[1];
        for (size_t i = 2; i < g->n; i++)
            r = g->rows[i].seen_mono < r->seen_mono ? &g->rows[i] : r;
        *r = (struct row){.node = node};
    }
    r->seen_mono = mono;
    return r;
}

static bool is_fresh(const struct row *r, int64_t mono)
{
    return r->heard_mono != 0 && mono - r->heard_mono < GRAY_FRESH_S * (int64_t)NS_PER_S;
}

static bool is_recent(const struct peak *p, int64_t mono)
{
    return mono - p->mono < GRAY_NOISE_S * (int64_t)NS_PER_S;
}

void gray_hear(struct gray *g, node_id from, int64_t mono_ns, const struct gray_report *r)
{
    struct row *row = row_of(g, from, mono_ns);

    if (row == &g->rows[0])
        return;
    row->heard_mono = mono_ns;
    row->report = *r;
    for (size_t p = 0; p < GRAY_PARTS; p++)
        if (r->takes_ns[p] >= row->peaks[p].takes_ns || !is_recent(&row->peaks[p], mono_ns))
            row->peaks[p] = (struct peak){r->takes_ns[p], mono_ns};
}

/* Measures */

/* Of two in the middle the smaller; -1: there is none. Sorts them. */
static int64_t median(int64_t *values, size_t n)
{
    if (n == 0)
        return -1;
    qsort(values, n, sizeof *values, sort_i64);
    return values[(n - 1) / 2];
}

/* To the median of the other nodes: one that is slow itself makes nobody else look slow. */
static int64_t measure_network(struct gray *g, int64_t mono, const struct gray_sample *s)
{
    int64_t values[GRAY_NODES_MAX];
    size_t n = 0;

    for (size_t i = 0; i < s->n_rtts && n < GRAY_NODES_MAX; i++) {
        struct row *r = row_of(g, s->rtts[i].node, mono);
        int64_t ns = s->rtts[i].ns;
        double times;

        if (r == &g->rows[0] || ns < 0)
            continue;
        ns = ns > GRAY_RTT_NS ? ns : GRAY_RTT_NS;
        if (r->best_rtt_ns == 0 || ns < r->best_rtt_ns)
            r->best_rtt_ns = ns;
        if (mono < g->busy_until_mono)
            ns -= ns - r->best_rtt_ns < GRAY_BUSY_RTT_NS ? ns - r->best_rtt_ns : GRAY_BUSY_RTT_NS;
        times = (double)ns / (double)r->best_rtt_ns;
        values[n++] = (int64_t)(times * GRAY_RTT_NS);
    }
    return median(values, n);
}

/* The comparison with other nodes can miss the first slow sync: fast ones before it hide it in the
 * median, or the others stall at that moment too. On an idle node no second one follows. So a sync
 * that is much slower than the one before is doubted until one is fast again, or for GRAY_FRESH_S. */
static void watch_last_sync(struct gray *g, int64_t mono, int64_t last_ns)
{
    bool stands_out = g->settled_sync_ns != 0 && last_ns >= GRAY_TIMES * g->settled_sync_ns &&
                      last_ns - g->settled_sync_ns >= GRAY_LOADED_SYNC_NS;

    if (stands_out && g->doubted_mono == 0)
        g->doubted_mono = mono;
    if (!stands_out || mono - g->doubted_mono >= GRAY_FRESH_S * (int64_t)NS_PER_S) {
        g->settled_sync_ns = last_ns;
        g->doubted_mono = 0;
    }
}

/* A disk without work is as it was, for the others to compare with; of this node's own that proves nothing. */
static void measure(struct gray *g, int64_t mono, const struct gray_sample *s)
{
    struct row *own = &g->rows[0];
    int64_t *takes = own->report.takes_ns;

    own->heard_mono = mono;
    if (s->bytes_written >= g->bytes_written + GRAY_LOADED_BYTES)
        g->loaded_until_mono = mono + GRAY_LOADED_S * (int64_t)NS_PER_S;
    g->bytes_written = s->bytes_written;
    if (s->cpu_ns >= g->cpu_ns + GRAY_BUSY_CPU_NS)
        g->busy_until_mono = mono + GRAY_LOADED_S * (int64_t)NS_PER_S;
    g->cpu_ns = s->cpu_ns;
    takes[GRAY_PROCESSOR] = s->work_ns;
    takes[GRAY_NETWORK] = measure_network(g, mono, s);
    watch_last_sync(g, mono, s->last_sync_ns);
    if (s->sync_ns >= 0)
        g->synced_mono = mono;
    if (s->sync_ns >= 0 || mono - g->synced_mono >= GRAY_FRESH_S * (int64_t)NS_PER_S)
        takes[GRAY_DISK] = s->sync_ns;
}

/* Judging */

/* In between nothing changes: whoever is slow stays so, and nobody becomes so. */
enum state { UNKNOWN, GOOD, BETWEEN, SLOW };

static bool is_loaded(const struct gray *g)
{
    return g->rows[0].heard_mono < g->loaded_until_mono;
}

static bool is_busy(const struct gray *g)
{
    return is_loaded(g) || g->rows[0].heard_mono < g->busy_until_mono;
}

static enum state compare(const struct gray *g, enum gray_part part, int64_t takes_ns,
                          int64_t usual_ns)
{
    int64_t least = part != GRAY_DISK ? 0 : is_busy(g) ? GRAY_LOADED_SYNC_NS : GRAY_SYNC_NS;

    if (takes_ns >= GRAY_TIMES * usual_ns && takes_ns - usual_ns >= least)
        return SLOW;
    return 2 * takes_ns >= GRAY_TIMES * usual_ns && 2 * (takes_ns - usual_ns) >= least ? BETWEEN
                                                                                       : GOOD;
}

static enum state judge_part(const struct gray *g, int64_t mono, enum gray_part part,
                             struct gray_verdict *out)
{
    int64_t values[GRAY_NODES_MAX];
    size_t n = 0;

    for (size_t i = 0; i < g->n; i++)
        if (is_fresh(&g->rows[i], mono) && g->rows[i].report.takes_ns[part] >= 0)
            values[n++] = g->rows[i].report.takes_ns[part];
    *out = (struct gray_verdict){
        .part = part, .takes_ns = g->rows[0].report.takes_ns[part], .usual_ns = median(values, n)};
    if (out->takes_ns < 0 || n < 2 || (part == GRAY_DISK && g->synced_mono != mono))
        return UNKNOWN;
    return compare(g, part, out->takes_ns, out->usual_ns);
}

static double times(const struct gray_verdict *v)
{
    return (double)v->takes_ns / (double)(v->usual_ns > 0 ? v->usual_ns : 1);
}

/* v: of each part. out: what is to blame, if something is slow. A processor that stands still holds up syncs and round trips, too. */
static enum state judge(const struct gray *g, int64_t mono,
                        struct gray_verdict v[static GRAY_PARTS], struct gray_verdict *out)
{
    enum state state[GRAY_PARTS], all = UNKNOWN;

    for (size_t p = 0; p < GRAY_PARTS; p++) {
        state[p] = judge_part(g, mono, (enum gray_part)p, &v[p]);
        v[p].slow = state[p] == SLOW;
        all = state[p] > all ? state[p] : all;
    }
    *out = v[GRAY_PROCESSOR];
    if (state[GRAY_PROCESSOR] < BETWEEN)
        *out = times(&v[GRAY_DISK]) > times(&v[GRAY_NETWORK]) && state[GRAY_DISK] == SLOW
                   ? v[GRAY_DISK]
                   : v[GRAY_NETWORK];
    if (all == GOOD && g->since_mono != 0 && state[g->worst.part] == UNKNOWN)
        return UNKNOWN; /* that the rest is good says nothing */
    return all;
}

static void become_slow(struct gray *g, int64_t mono)
{
    const int64_t least = GRAY_RECOVER_S * (int64_t)NS_PER_S,
                  most = GRAY_RECOVER_MAX_S * (int64_t)NS_PER_S;
    bool again = g->recovered_mono != 0 && mono - g->recovered_mono < most;

    g->slow = true;
    g->recover_ns = again ? 2 * g->recover_ns : least;
    if (g->recover_ns > most)
        g->recover_ns = most;
}

/* Most others have lately been half as slow as this node is. */
static bool is_cluster_busy(const struct gray *g, int64_t mono, const struct gray_verdict *own)
{
    size_t n = 0, n_alike = 0;

    for (size_t i = 1; i < g->n; i++) {
        const struct peak *p = &g->rows[i].peaks[own->part];

        if (p->takes_ns <= 0 || !is_recent(p, mono))
            continue;
        n++;
        n_alike += p->takes_ns >= own->takes_ns / 2;
    }
    return 2 * n_alike > n;
}

static void on_slow(struct gray *g, int64_t mono,
                    const struct gray_verdict parts[static GRAY_PARTS],
                    const struct gray_verdict *worst)
{
    bool is_shared = is_cluster_busy(g, mono, worst);
    int64_t sure_ms = is_shared ? GRAY_SURE_BUSY_MS : GRAY_SURE_MS;
    int64_t slow_ms = GRAY_SURE_MS;

    if ((worst->part == GRAY_DISK && is_loaded(g)) || (is_shared && is_busy(g))) {
        sure_ms = GRAY_SURE_LOADED_MS;
        slow_ms = GRAY_SURE_LOADED_MS * 3 / 4;
    }
    if (g->since_mono == 0) {
        g->since_mono = mono;
        g->slow_ns = 0;
    } else {
        g->slow_ns += mono - g->stepped_mono;
    }
    g->worst = *worst;
    memcpy(g->parts, parts, sizeof g->parts);
    g->worst_mono = mono;
    if (!g->slow && mono - g->since_mono >= sure_ms * NS_PER_MS &&
        g->slow_ns >= slow_ms * NS_PER_MS)
        become_slow(g, mono);
}

/* What was slow is good again, by what was usual then: that others stall for a moment as well is no cure. */
static bool is_cleared(const struct gray *g, int64_t mono)
{
    bool good = true;

    for (size_t p = 0; p < GRAY_PARTS; p++)
        good &= !g->parts[p].slow || compare(g, (enum gray_part)p, g->rows[0].report.takes_ns[p],
                                             g->parts[p].usual_ns) == GOOD;
    return good || mono - g->worst_mono >= GRAY_FRESH_S * (int64_t)NS_PER_S;
}

/* Nodes that stall in turns would all be waiting for their recovery, and nobody would be left to lead for them. */
static bool are_most_slow(const struct gray *g, int64_t mono)
{
    size_t n = 0, n_slow = 0;

    for (size_t i = 0; i < g->n; i++) {
        const struct row *r = &g->rows[i];
        bool counts = is_fresh(r, mono) && r->report.takes_ns[GRAY_PROCESSOR] >= 0;

        n += counts;
        n_slow += counts && r->report.verdict.slow;
    }
    return 2 * n_slow > n;
}

/* A busy machine is slow for a moment now and then, and a sick one is well. */
static void recover(struct gray *g, int64_t mono, enum state is)
{
    int64_t passed = mono - g->stepped_mono;

    if (is == SLOW)
        g->good_ns -= GRAY_TAKES_BACK * passed;
    else if (is == GOOD || (is == UNKNOWN && g->good_ns > 0))
        g->good_ns += passed;
    if (g->good_ns < 0)
        g->good_ns = 0;
    if (g->good_ns < g->recover_ns && (is == SLOW || !are_most_slow(g, mono)))
        return;
    g->slow = false;
    g->since_mono = g->good_ns = 0;
    g->recovered_mono = mono;
}

/* A moment's noise in another part must not send the operator after the wrong cause. */
static void name_cause(struct gray *g, int64_t mono, enum state is,
                       const struct gray_verdict *worst)
{
    if (is == SLOW && g->slow && worst->part != g->named.part &&
        mono - g->unrivalled_mono < GRAY_SURE_MS * (int64_t)NS_PER_MS)
        return;
    g->unrivalled_mono = mono;
    if (is == SLOW)
        g->named = *worst;
}

static void look_at_itself(struct gray *g, int64_t mono)
{
    struct gray_verdict parts[GRAY_PARTS], worst;
    enum state is = judge(g, mono, parts, &worst);

    if (g->slow)
        recover(g, mono, is);
    name_cause(g, mono, is, &worst);
    if (is == SLOW)
        on_slow(g, mono, parts, &worst);
    else if (!g->slow && is_cleared(g, mono))
        g->since_mono = 0;
    g->stepped_mono = mono;
    ASSERT(!g->slow || g->since_mono != 0);
    ASSERT(g->slow || g->good_ns == 0);
}

static struct gray_verdict own_verdict(const struct gray *g, int64_t mono)
{
    struct gray_verdict v = g->named;

    v.slow = true;
    v.for_ns = mono - g->since_mono;
    return g->slow ? v : (struct gray_verdict){.slow = false};
}

void gray_step(struct gray *g, int64_t mono_ns, const struct gray_sample *s,
               struct gray_report *out)
{
    measure(g, mono_ns, s);
    look_at_itself(g, mono_ns);
    g->rows[0].report.verdict = own_verdict(g, mono_ns);
    *out = g->rows[0].report;
}

/* Another node may be about to find its disk slow by comparing it with this one's. */
static bool is_disk_a_reference(const struct gray *g)
{
    int64_t own_ns = g->rows[0].report.takes_ns[GRAY_DISK];

    for (size_t i = 1; own_ns >= 0 && i < g->n; i++) {
        const struct row *r = &g->rows[i];

        if (is_fresh(r, g->stepped_mono) && !r->report.verdict.slow &&
            compare(g, GRAY_DISK, r->report.takes_ns[GRAY_DISK], own_ns) == SLOW)
            return true;
    }
    return false;
}

bool gray_wants_syncs(const struct gray *g)
{
    bool is_suspect = g->doubted_mono != 0 || (g->since_mono != 0 && g->parts[GRAY_DISK].slow);

    return (!g->slow && is_suspect) || is_disk_a_reference(g);
}

/* What came of it */

static struct gray_verdict verdict_in(const struct row *r, int64_t mono)
{
    struct gray_verdict v = r->report.verdict;

    if (!is_fresh(r, mono))
        return (struct gray_verdict){.slow = false};
    v.for_ns += mono - r->heard_mono;
    return v;
}

struct gray_verdict gray_verdict_of(const struct gray *g, node_id node, int64_t mono_ns)
{
    for (size_t i = 0; i < g->n; i++)
        if (g->rows[i].node == node)
            return verdict_in(&g->rows[i], mono_ns);
    return (struct gray_verdict){.slow = false};
}

size_t gray_slow(const struct gray *g, int64_t mono_ns, node_id out[static GRAY_NODES_MAX])
{
    size_t n = 0;

    for (size_t i = 0; i < g->n; i++)
        if (verdict_in(&g->rows[i], mono_ns).slow)
            out[n++] = g->rows[i].node;
    return n;
}

size_t gray_unfit_to_lead(const struct gray *g, int64_t mono_ns, node_id out[static GRAY_NODES_MAX])
{
    bool is_disk_slow = g->slow && g->worst.part == GRAY_DISK;
    size_t n = gray_slow(g, mono_ns, out);

    for (size_t i = 1; is_disk_slow && i < g->n; i++) {
        const struct row *r = &g->rows[i];

        if (is_fresh(r, mono_ns) && !r->report.verdict.slow &&
            r->report.takes_ns[GRAY_DISK] > g->worst.takes_ns / 2)
            out[n++] = r->node;
    }
    return n;
}

void gray_say(const struct gray_verdict *v, struct buf *out)
{
    switch (v->part) {
    case GRAY_PROCESSOR:
        buf_printf(out, "slow CPU: work takes %.0f times as long as on other nodes", times(v));
        break;
    case GRAY_DISK:
        buf_printf(out, "slow disk: a sync takes %.1f ms, compared with %.1f ms on other nodes",
                   (double)v->takes_ns / NS_PER_MS, (double)v->usual_ns / NS_PER_MS);
        break;
    case GRAY_NETWORK:
        buf_printf(out,
                   "slow network: round trips take %.0f times their minimum, compared with %.1f on "
                   "other nodes",
                   (double)v->takes_ns / GRAY_RTT_NS, (double)v->usual_ns / GRAY_RTT_NS);
        break;
    case GRAY_PARTS:
        break;
    }
    buf_printf(out, ", for %lld s", (long long)(v->for_ns / NS_PER_S));
}
