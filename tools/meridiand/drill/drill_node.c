#include "tools/meridiand/drill/drill_node.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"

enum { SAMPLE_FORMAT = 1, ROUND_MS = 250 };

struct drill_node {
    struct drill_node_options o;
    struct metric *m_cut;

    pthread_mutex_t mu; /* guards what follows */
    struct drill_part part;
    bool stopped;
    bool watches, cuts; /* what has been done of that */
    uint64_t n_ended;
};

/* Doing what the part says */

static void cut_locked(struct drill_node *dn)
{
    const struct drill_order *o = &dn->part.order;
    bool victim = drill_order_cuts(o, dn->o.node);
    const node_id everybody = 0;

    if (victim) {
        dn->n_ended = frontend_shut_out(dn->o.frontend);
        net_fault_cut(dn->o.net, &everybody, 1);
    } else {
        net_fault_cut(dn->o.net, o->victims, o->n_victims);
    }
    log_event(dn->o.log, LOG_WARN, "drill.cut", "coordinator=%u victim=%s for_ms=%" PRId64,
              o->coordinator, victim ? "yes" : "no", o->for_ns / NS_PER_MS);
}

static void restore_locked(struct drill_node *dn)
{
    net_fault_cut(dn->o.net, NULL, 0);
    frontend_let_in(dn->o.frontend);
    log_event(dn->o.log, LOG_INFO, "drill.restored", "coordinator=%u", dn->part.order.coordinator);
}

static void follow_locked(struct drill_node *dn)
{
    bool watches = !dn->stopped && drill_part_watches(&dn->part);
    bool cuts = watches && dn->part.order.phase == DRILL_CUT;

    if (watches && !dn->watches) {
        dn->n_ended = 0;
        frontend_watch(dn->o.frontend);
    }
    if (cuts && !dn->cuts)
        cut_locked(dn);
    if (!cuts && dn->cuts)
        restore_locked(dn);
    if (!watches && dn->watches)
        frontend_unwatch(dn->o.frontend);
    dn->watches = watches;
    dn->cuts = cuts;
    metric_set(dn->m_cut, cuts);
}

static uint64_t count_leaderless(struct store *s, const struct drill_order *o)
{
    uint64_t n = 0;

    for (struct group *g = NULL; (g = store_next_group(s, g)) != NULL;) {
        node_id leader = group_leader(g);

        n += group_is_member(g) && !group_is_over(g) &&
             (leader == 0 || (o->phase == DRILL_CUT && drill_order_cuts(o, leader)));
    }
    return n;
}

/* out: zeroed. */
static void obey(struct drill_node *dn, const struct drill_order *o, struct drill_sample *out)
{
    pthread_mutex_lock(&dn->mu);
    drill_part_tick(&dn->part, mono_now());
    follow_locked(dn); /* a drill that has lapsed is undone before another one begins */
    out->phase = dn->stopped ? DRILL_NONE : drill_part_obey(&dn->part, o, mono_now());
    follow_locked(dn);
    if (out->phase != DRILL_NONE) {
        out->n_ended = dn->n_ended;
        frontend_seen(dn->o.frontend, &out->clients);
    }
    pthread_mutex_unlock(&dn->mu);
    out->n_leaderless = count_leaderless(dn->o.store, o);
}

/* Samples as bytes */

static void put_hist(const struct hist *h, struct buf *out)
{
    buf_put_varint(out, h->max);
    for (size_t i = 0; i < HIST_BUCKETS; i++) {
        if (h->bucket[i] == 0)
            continue;
        buf_put_varint(out, h->bucket[i]);
        buf_put_varint(out, i);
    }
    buf_put_varint(out, 0);
}

static void get_hist(struct rd *r, struct hist *out)
{
    uint64_t n;

    out->max = rd_varint(r);
    while ((n = rd_varint(r)) != 0 && !r->bad) {
        uint64_t i = rd_varint(r);

        r->bad |= i >= HIST_BUCKETS || n > UINT32_MAX;
        if (r->bad)
            return;
        out->bucket[i] += (uint32_t)n;
        out->count += n;
    }
}

static void put_sample(const struct drill_sample *s, struct buf *out)
{
    buf_put_u8(out, SAMPLE_FORMAT);
    buf_put_u8(out, (uint8_t)s->phase);
    buf_put_varint(out, s->n_leaderless);
    buf_put_varint(out, s->n_ended);
    buf_put_varint(out, s->clients.n_errors);
    put_hist(&s->clients.answered, out);
    put_hist(&s->clients.waiting, out);
}

/* out: zeroed. False: malformed, or of a later format. */
static bool get_sample(struct bytes in, struct drill_sample *out)
{
    struct rd r = rd_of(in);
    uint8_t format = rd_u8(&r), phase = rd_u8(&r);

    if (format != SAMPLE_FORMAT || phase > DRILL_OVER)
        return false;
    out->phase = (enum drill_phase)phase;
    out->n_leaderless = rd_varint(&r);
    out->n_ended = rd_varint(&r);
    out->clients.n_errors = rd_varint(&r);
    get_hist(&r, &out->clients.answered);
    get_hist(&r, &out->clients.waiting);
    return !r.bad;
}

/* Orders */

bool drill_node_answer(struct drill_node *dn, struct bytes question, struct buf *out)
{
    struct drill_sample sample = {.phase = DRILL_NONE};
    struct rd r = rd_of(question);
    struct drill_order o;

    if (rd_u8(&r) != DRILL_QUESTION)
        return false;
    if (drill_order_get(&r, &o))
        obey(dn, &o, &sample);
    put_sample(&sample, out);
    return true;
}

struct listener {
    void (*told)(void *arg, node_id node, const struct drill_sample *s);
    void *arg;
};

static void take_answer(void *arg, node_id node, struct bytes answer)
{
    const struct listener *l = arg;
    struct drill_sample sample = {.phase = DRILL_NONE};

    if (answer.ptr != NULL && get_sample(answer, &sample))
        l->told(l->arg, node, &sample);
}

void drill_node_send(struct drill_node *dn, const struct drill_order *o, const node_id *nodes,
                     size_t n, void (*told)(void *arg, node_id node, const struct drill_sample *s),
                     void *arg)
{
    struct drill_sample own = {.phase = DRILL_NONE};
    struct listener l = {told, arg};
    node_id others[STORE_NODES_MAX];
    struct buf question = {0};
    size_t n_others = 0;

    ASSERT(n <= STORE_NODES_MAX);
    for (size_t i = 0; i < n; i++)
        if (nodes[i] != dn->o.node)
            others[n_others++] = nodes[i];
    buf_put_u8(&question, DRILL_QUESTION);
    drill_order_put(o, &question);
    dn->o.peers->ask(dn->o.peers->arg, others, n_others, buf_bytes(&question),
                     DRILL_ANSWER_MS * (int64_t)NS_PER_MS, take_answer, &l);
    buf_fini(&question);
    if (n_others == n)
        return;
    obey(dn, o, &own);
    told(arg, dn->o.node, &own);
}

/* Life */

struct drill_node *drill_node_new(const struct drill_node_options *opts)
{
    struct drill_node *dn = xcalloc(1, sizeof *dn);

    dn->o = *opts;
    dn->part.self = opts->node;
    dn->m_cut = metrics_gauge(opts->metrics, "meridian_drill_cut",
                              "1 while a drill has cut links of this node.");
    pthread_mutex_init(&dn->mu, NULL);
    return dn;
}

static void victim_knows(void *arg, node_id node, const struct drill_sample *s)
{
    struct drill_node *dn = arg;

    (void)s; /* whatever it says, it is not cut off for that drill any more */
    pthread_mutex_lock(&dn->mu);
    drill_part_told(&dn->part, node);
    pthread_mutex_unlock(&dn->mu);
}

int64_t drill_node_round(struct drill_node *dn)
{
    struct drill_part part;

    pthread_mutex_lock(&dn->mu);
    drill_part_tick(&dn->part, mono_now());
    follow_locked(dn);
    part = dn->part;
    pthread_mutex_unlock(&dn->mu);
    if (part.n_untold > 0)
        drill_node_send(dn, &part.order, part.untold, part.n_untold, victim_knows, dn);
    return ROUND_MS * (int64_t)NS_PER_MS;
}

void drill_node_stop(struct drill_node *dn)
{
    if (dn == NULL)
        return;
    pthread_mutex_lock(&dn->mu);
    dn->stopped = true;
    follow_locked(dn);
    pthread_mutex_unlock(&dn->mu);
}

void drill_node_free(struct drill_node *dn)
{
    if (dn == NULL)
        return;
    pthread_mutex_destroy(&dn->mu);
    free(dn);
}
