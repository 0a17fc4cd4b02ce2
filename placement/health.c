#include "placement/health.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/fault.h"
#include "base/neighbours.h"
#include "base/rng.h"
#include "base/rpc_types.h"
#include "storage/engine/engine.h"

enum {
    STEP_MS = 500,
    ALARM_MS = 2000, /* so often a node that is slow says so to those that are no neighbours */
    WINDOWS = 2,     /* a measure looks back so many steps */
    /* A thread that sleeps learns how late it is woken. While it is woken late its naps are short: a process that is stopped for most of the time would sleep through part of that. */
    NAP_MS = 100,
    SHORT_NAP_MS = 4,
    LATE_MS = 10,
    PINGS = 3,            /* of a second */
    WORK_ROUNDS = 1 << 11 /* some 5 us */
};

_Static_assert((int)GRAY_NODES_MAX == (int)STORE_NODES_MAX, "all nodes are looked at");

struct health {
    struct health_options o;
    struct hist *syncs; /* of the log, since the start */

    /* The thread's. */
    struct rng rng;
    int64_t due_mono;   /* when it wanted to be woken */
    int64_t step_mono;  /* 0: this is the first round */
    int64_t alert_mono; /* short naps until then */
    int64_t alarm_mono; /* not before that is it said again */
    bool probes;        /* the log is synced on purpose ... */
    int64_t probe_mono; /* ... next then */
    struct window {
        int64_t began_mono, late_ns;
        int64_t work_ns;   /* the least */
        struct hist syncs; /* as they were when it began */
    } windows[WINDOWS];    /* the oldest first; all go on */

    pthread_mutex_t mu; /* a leaf */
    struct gray *gray;  /* guarded by mu */

    struct metric *m_slow;
};

/* Life */

static void on_report(void *arg, const struct rpc_msg *msg)
{
    struct health *h = arg;
    struct gray_report r;

    if (!gray_report_get(msg->payload, &r))
        return;
    pthread_mutex_lock(&h->mu);
    gray_hear(h->gray, msg->from, msg->received_mono_ns, &r);
    pthread_mutex_unlock(&h->mu);
}

struct health *health_new(const struct health_options *opts)
{
    struct health *h = xcalloc(1, sizeof *h);

    h->o = *opts;
    h->gray = gray_new(opts->node);
    rng_seed(&h->rng, (uint64_t)mono_now());
    h->syncs = metrics_hist(opts->metrics, "meridian_log_sync_ns", "Wall time of one log batch.");
    h->m_slow = metrics_gauge(opts->metrics, "meridian_node_slow",
                              "1 while this node is many times slower than the other nodes.");
    pthread_mutex_init(&h->mu, NULL);
    rpc_register(opts->rpc, HEALTH_RPC, HEALTH_RPC, on_report, h);
    return h;
}

void health_free(struct health *h)
{
    if (h == NULL)
        return;
    gray_free(h->gray);
    pthread_mutex_destroy(&h->mu);
    free(h);
}

struct gray_verdict health_of(struct health *h, node_id node)
{
    struct gray_verdict v;

    pthread_mutex_lock(&h->mu);
    v = gray_verdict_of(h->gray, node, mono_now());
    pthread_mutex_unlock(&h->mu);
    return v;
}

/* Measuring */

/* The same each time, and no compiler can leave it out. */
static int64_t work(void)
{
    int64_t began = mono_now();
    volatile uint64_t result;
    uint64_t x = (uint64_t)began | 1;

    for (int i = 0; i < WORK_ROUNDS; i++) {
        x ^= x << 13;
        x ^= x >> 7;
        x ^= x << 17;
    }
    result = x;
    (void)result;
    return mono_now() - began;
}

static void begin_window(struct health *h, struct window *w, int64_t mono)
{
    *w = (struct window){.began_mono = mono, .work_ns = INT64_MAX};
    hist_merge(&w->syncs, h->syncs);
}

static void note_nap(struct health *h, int64_t late_ns, int64_t work_ns)
{
    for (size_t i = 0; i < WINDOWS; i++) {
        struct window *w = &h->windows[i];

        w->late_ns += late_ns;
        w->work_ns = work_ns < w->work_ns ? work_ns : w->work_ns;
    }
}

/* As it would take all in all: the work alone, and as much longer as this process did not run. */
static int64_t measure_work(const struct window *w, int64_t mono)
{
    double all = (double)(mono - w->began_mono), ran = all - (double)w->late_ns;

    return (int64_t)((double)w->work_ns * all / (ran > all / 1000 ? ran : all / 1000));
}

/* Half of them took no longer. One that is under way has taken that long at least: of a disk that hangs nothing else is heard. */
static int64_t measure_syncs(struct health *h, const struct window *w)
{
    int64_t busy = store_log_busy_ns(h->o.store), half = -1;
    struct hist since;

    hist_since(&since, h->syncs, &w->syncs);
    if (atomic_load(&since.count) > 0)
        half = hist_quantile(&since, 0.5);
    return busy > half && busy > GRAY_SYNC_NS ? busy : half;
}

static uint64_t bytes_written(struct health *h)
{
    struct engine_stats stats;

    engine_stats(store_engine(h->o.store), &stats);
    return stats.log_bytes + stats.page_bytes;
}

/* The nodes of the cluster; this one compares itself with its neighbours among them. */
struct others {
    node_id all[STORE_NODES_MAX];
    size_t n;
    struct neighbours near;
};

static void find_others(struct health *h, struct others *out)
{
    out->n = store_node_ids(h->o.store, out->all);
    neighbours_init(&out->near, h->o.node);
    for (size_t i = 0; i < out->n; i++)
        neighbours_consider(&out->near, out->all[i]);
}

static size_t measure_rtts(struct health *h, const struct others *o,
                           struct gray_rtt out[static NEIGHBOURS_MAX])
{
    size_t n = 0;

    for (size_t i = 0; i < o->n; i++)
        if (neighbours_have(&o->near, o->all[i]) && rpc_peer_up(h->o.rpc, o->all[i]))
            out[n++] = (struct gray_rtt){o->all[i],
                                         rpc_peer_rtt_quantile(h->o.rpc, o->all[i], PINGS, 0.5)};
    return n;
}

/* Acting */

static void tell_neighbours(struct health *h, const struct gray_report *r,
                            const struct gray_sample *s)
{
    struct buf out = {0};

    gray_report_put(&out, r);
    for (size_t i = 0; i < s->n_rtts; i++)
        rpc_send(h->o.rpc, s->rtts[i].node, RPC_CONSENSUS, HEALTH_RPC, buf_bytes(&out));
    buf_fini(&out);
}

/* Any node may have to know that this one is slow. Its measures are left out: heard from slow nodes alone, they would pass for what is usual. */
static void tell_the_rest(struct health *h, const struct gray_verdict *v, const struct others *o,
                          int64_t mono)
{
    const struct gray_report r = {.takes_ns = {-1, -1, -1}, .verdict = *v};
    struct buf out = {0};

    if (!v->slow || mono < h->alarm_mono)
        return;
    h->alarm_mono = mono + ALARM_MS * (int64_t)NS_PER_MS;
    gray_report_put(&out, &r);
    for (size_t i = 0; i < o->n; i++)
        if (o->all[i] != h->o.node && !neighbours_have(&o->near, o->all[i]))
            rpc_send(h->o.rpc, o->all[i], RPC_CONSENSUS, HEALTH_RPC, buf_bytes(&out));
    buf_fini(&out);
}

static void tell_people(struct health *h, const struct gray_verdict *v)
{
    struct buf why = {0};

    if (v->slow == (metric_get(h->m_slow) != 0))
        return;
    metric_set(h->m_slow, v->slow);
    if (v->slow) {
        gray_say(v, &why);
        log_event(h->o.log, LOG_WARN, "node.slow", "node=%u why=\"%.*s\"", h->o.node, (int)why.len,
                  (const char *)why.ptr);
    } else {
        log_event(h->o.log, LOG_INFO, "node.recovered", "node=%u", h->o.node);
    }
    buf_fini(&why);
}

static void step(struct health *h, int64_t mono)
{
    struct gray_rtt rtts[NEIGHBOURS_MAX];
    node_id slow[GRAY_NODES_MAX];
    struct gray_sample s = {.work_ns = measure_work(&h->windows[0], mono),
                            .sync_ns = measure_syncs(h, &h->windows[0]),
                            .rtts = rtts};
    struct others others;
    struct gray_report r;
    size_t n_slow;

    s.bytes_written = bytes_written(h);
    s.cpu_ns = process_cpu_ns();
    s.last_sync_ns = store_log_last_sync_ns(h->o.store);
    find_others(h, &others);
    s.n_rtts = measure_rtts(h, &others, rtts);
    pthread_mutex_lock(&h->mu);
    gray_step(h->gray, mono, &s, &r);
    n_slow = gray_unfit_to_lead(h->gray, mono, slow);
    h->probes = gray_wants_syncs(h->gray);
    pthread_mutex_unlock(&h->mu);
    store_set_slow(h->o.store, slow, n_slow);
    tell_neighbours(h, &r, &s);
    tell_the_rest(h, &r.verdict, &others, mono);
    tell_people(h, &r.verdict);
}

/* Naps of one length would stay in phase with stalls of that period, and never be late. A cgroup's
 * CPU quota has a period of 100 ms. */
static int64_t next_nap_ns(struct health *h, int64_t mono)
{
    int64_t mean = (mono < h->alert_mono ? SHORT_NAP_MS : NAP_MS) * (int64_t)NS_PER_MS;

    return rng_between(&h->rng, mean / 2, mean * 3 / 2);
}

int64_t health_round(struct health *h)
{
    const int64_t pause = STEP_MS * (int64_t)NS_PER_MS;
    int64_t mono = mono_now(), late = mono - h->due_mono, nap;

    if (h->step_mono == 0) {
        for (size_t i = 0; i < WINDOWS; i++)
            begin_window(h, &h->windows[i], mono);
        h->step_mono = mono + pause;
        late = 0;
    }
    if (late >= LATE_MS * (int64_t)NS_PER_MS)
        h->alert_mono = mono + pause;
    note_nap(h, late, work());
    if (mono >= h->step_mono) {
        if (!FAULT(h->o.faults, "health.blind"))
            step(h, mono);
        for (size_t i = 1; i < WINDOWS; i++)
            h->windows[i - 1] = h->windows[i];
        begin_window(h, &h->windows[WINDOWS - 1], mono);
        h->step_mono = mono + pause;
    }
    if (h->probes && mono >= h->probe_mono) {
        store_probe_log(h->o.store);
        h->probe_mono = mono + NAP_MS * (int64_t)NS_PER_MS;
    }
    nap = next_nap_ns(h, mono);
    h->due_mono = mono_now() + nap;
    return nap;
}
