#include "tools/bench/mix.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"

enum { CLIENT_STACK = 256 * 1024, STALL_MAX_S = 30, ERROR_PAUSE_MS = 10, NAME_WIDTH_MIN = 7 };

enum phase { PHASE_WARM, PHASE_PAUSE, PHASE_MEASURE, PHASE_STOP };

struct crowd {
    const struct mix *m;
    _Atomic enum phase phase;
    _Atomic unsigned measured_ops; /* a bit for each kind that has a figure */
};

struct member {
    struct crowd *crowd;
    pthread_t thread;
    struct mix_client client;
    struct mix_result result;
};

static unsigned pick_op(const struct mix *m, struct rng *rng)
{
    uint64_t percent = rng_below(rng, 100);
    unsigned op = 0;

    for (; percent >= m->ops[op].percent; op++)
        percent -= m->ops[op].percent;
    return op;
}

/* Retries count toward the operation's time. It is measured if it ends within the measurement. */
static void operate(struct crowd *cr, struct mix_client *cl, struct mix_result *r)
{
    const unsigned op = pick_op(cr->m, &cl->rng);
    const struct rng at_start = cl->rng;
    const int64_t start = mono_now();
    enum mrd_status st;

    cl->n_retries = 0;
    cl->flaw = NULL;
    while ((st = cr->m->operate(cr->m->arg, cl, op)) == MRD_RETRY && cr->phase != PHASE_STOP) {
        cl->rng = at_start;
        cl->n_retries++;
    }
    if (st != MRD_OK && st != MRD_RETRY && r->n_errors++ == 0)
        (void)snprintf(r->first_error, sizeof r->first_error, "%s",
                       cl->flaw != NULL ? cl->flaw : cl->error.message);
    if (st != MRD_OK && st != MRD_RETRY) /* the next one may fail at once too */
        mono_sleep_until(mono_now() + ERROR_PAUSE_MS * (int64_t)NS_PER_MS);
    if (st != MRD_OK || cr->phase != PHASE_MEASURE)
        return;
    if (r->n_ops[op]++ == 0)
        cr->measured_ops |= 1U << op;
    r->n_retries += cl->n_retries;
    hist_add(&r->latency[op], mono_now() - start);
}

static void *member_main(void *arg)
{
    struct member *me = arg;

    while (me->crowd->phase != PHASE_STOP) {
        if (me->crowd->phase == PHASE_PAUSE) /* the servers' usage is being read */
            mono_sleep_until(mono_now() + NS_PER_MS);
        else
            operate(me->crowd, &me->client, &me->result);
    }
    return NULL;
}

static void measure(struct crowd *cr, struct mix_result *out)
{
    const struct mix *m = cr->m;
    struct proc_usage before, after;
    int64_t start;

    mono_sleep_until(mono_now() + m->warmup_ns);
    cr->phase = PHASE_PAUSE;
    if (m->on_measuring != NULL)
        m->on_measuring(m->arg);
    bench_usage(m->pids, m->n_pids, true, &before);
    start = mono_now();
    cr->phase = PHASE_MEASURE;
    mono_sleep_until(start + m->run_ns);
    while (cr->measured_ops != (1U << m->n_ops) - 1 &&
           mono_now() < start + m->run_ns + STALL_MAX_S * (int64_t)NS_PER_S)
        mono_sleep_until(mono_now() + NS_PER_MS);
    cr->phase = PHASE_STOP;
    out->elapsed_s = (double)(mono_now() - start) / NS_PER_S;
    bench_usage(m->pids, m->n_pids, true, &after);
    out->server_cpu_s = after.cpu_s - before.cpu_s;
}

static void add_result(struct mix_result *sum, const struct mix_result *r)
{
    for (int op = 0; op < MIX_OPS_MAX; op++) {
        hist_merge(&sum->latency[op], &r->latency[op]);
        sum->n_ops[op] += r->n_ops[op];
        sum->n_measured += r->n_ops[op];
    }
    if (sum->n_errors == 0)
        memcpy(sum->first_error, r->first_error, sizeof sum->first_error);
    sum->n_retries += r->n_retries;
    sum->n_errors += r->n_errors;
}

bool mix_run(const struct mix *m, struct mix_result *out)
{
    struct member *members = xcalloc((size_t)m->n_clients, sizeof *members);
    struct crowd crowd = {.m = m};
    pthread_attr_t attr;
    int64_t n = 0;

    ASSERT(m->n_ops <= MIX_OPS_MAX);
    pthread_attr_init(&attr);
    pthread_attr_setstacksize(&attr, CLIENT_STACK);
    for (; n < m->n_clients; n++) {
        members[n].crowd = &crowd;
        members[n].client.number = n;
        rng_seed(&members[n].client.rng, 1000 + (uint64_t)n);
        if (pthread_create(&members[n].thread, &attr, member_main, &members[n]) != 0)
            break;
    }
    pthread_attr_destroy(&attr);
    if (n == m->n_clients)
        measure(&crowd, out);
    crowd.phase = PHASE_STOP;
    for (int64_t i = 0; i < n; i++) {
        (void)pthread_join(members[i].thread, NULL); /* joinable, and joined once */
        add_result(out, &members[i].result);
    }
    free(members);
    return n == m->n_clients || bench_failed("could not start a thread for each client");
}

static void print_latency(int width, const char *name, const struct hist *h, int64_t n,
                          double seconds)
{
    (void)printf("%-*s %9.0f %8.3f %8.3f %8.3f %8.1f\n", width, name, (double)n / seconds,
                 (double)hist_quantile(h, 0.5) / NS_PER_MS,
                 (double)hist_quantile(h, 0.99) / NS_PER_MS,
                 (double)hist_quantile(h, 0.999) / NS_PER_MS, (double)h->max / NS_PER_MS);
}

bool mix_print_latencies(const struct mix *m, const struct mix_result *r)
{
    struct hist *all = xcalloc(1, sizeof *all);
    bool is_complete = true;
    int width = NAME_WIDTH_MIN;

    for (unsigned op = 0; op < m->n_ops; op++) {
        const int length = (int)strlen(m->ops[op].name);

        width = length > width ? length : width;
    }
    (void)printf("%-*s %9s %8s %8s %8s %8s\n", width, "op", "op/s", "p50 ms", "p99 ms", "p99.9",
                 "max");
    for (unsigned op = 0; op < m->n_ops; op++) {
        print_latency(width, m->ops[op].name, &r->latency[op], r->n_ops[op], r->elapsed_s);
        hist_merge(all, &r->latency[op]);
        is_complete &= r->n_ops[op] > 0;
    }
    print_latency(width, "all", all, r->n_measured, r->elapsed_s);
    free(all);
    return is_complete;
}

void mix_print_costs(const struct mix *m, const struct mix_result *r)
{
    if (m->n_pids > 0 && r->n_measured > 0)
        (void)printf("CPU of all nodes per operation: %.1f us\n",
                     r->server_cpu_s * 1e6 / (double)r->n_measured);
    if (r->n_errors > 0)
        (void)printf("first error: %s\n", r->first_error);
}
