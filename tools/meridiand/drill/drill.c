#include "tools/meridiand/drill/drill.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "placement/core/drill.h"

enum {
    TICK_MS = 100,
    WINDOW_TICKS = 10, /* the abort rule looks at the requests of so many ticks */
    SAY_MS = 1000
};

struct drills {
    struct drills_options o;
    pthread_mutex_t mu; /* guards the report */
    struct buf report;  /* names and values in turns, each with a zero behind it */
};

/* The requests of all clients that were answered since the drill began. */
struct tally {
    struct hist answered;
    uint64_t n_errors;
};

struct member {
    node_id node;
    bool victim;
    int64_t heard_mono;
    enum drill_phase phase;   /* as it said then */
    struct drill_sample last; /* that it gave while it had a part in the drill */
};

enum outcome { OUTCOME_PASSED, OUTCOME_ABORTED, OUTCOME_CANCELLED };

/* One drill, on its coordinator's thread. */
struct run {
    struct drills *ds;
    const struct cluster_patience *how;
    struct drill drill;
    struct drill_order order;
    struct member members[STORE_NODES_MAX];
    size_t n_members;

    int64_t phase_mono, said_mono;    /* when the phase began; when the client last heard */
    struct tally ticks[WINDOW_TICKS]; /* as it was at each of the last ones, in a ring */
    size_t n_ticks;
    struct tally now, at[DRILL_OVER]; /* ... and when each phase ended */
    int64_t leaderless_mono;          /* since when some tablet has had no leader; 0: all have */

    enum outcome outcome;
    struct buf reason;
    int64_t cut_ns, failover_ns, recovery_ns; /* -1: it did not come to that */
};

/* Asking the nodes */

static struct member *find_member(struct run *r, node_id node)
{
    size_t i = 0;

    while (r->members[i].node != node) /* only members are asked */
        i++;
    return &r->members[i];
}

static void take_sample(void *arg, node_id node, const struct drill_sample *s)
{
    struct member *m = find_member(arg, node);

    m->heard_mono = mono_now();
    m->phase = s->phase;
    if (s->phase != DRILL_NONE)
        m->last = *s;
}

enum whom { VICTIMS = 1, SURVIVORS = 2, EVERYBODY = VICTIMS | SURVIVORS };

static void send_order(struct run *r, enum whom whom)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n = 0;

    for (size_t i = 0; i < r->n_members; i++)
        if ((whom & (r->members[i].victim ? VICTIMS : SURVIVORS)) != 0)
            nodes[n++] = r->members[i].node;
    drill_node_send(r->ds->o.part, &r->order, nodes, n, take_sample, r);
}

/* Victims are asked for nothing while they are cut off, and what they said before does not count then. */
static bool is_asked(const struct run *r, const struct member *m)
{
    return !m->victim || r->order.phase != DRILL_CUT;
}

/* NULL: all that are asked are in the drill's phase. */
static const struct member *find_straggler(const struct run *r)
{
    for (size_t i = 0; i < r->n_members; i++)
        if (is_asked(r, &r->members[i]) && r->members[i].phase != r->order.phase)
            return &r->members[i];
    return NULL;
}

/* Measuring */

static void add_up(struct run *r, struct hist *out_waiting)
{
    int64_t now = mono_now();
    bool leaderless = false;

    r->ticks[r->n_ticks++ % WINDOW_TICKS] = r->now;
    r->now = (struct tally){.n_errors = 0};
    for (size_t i = 0; i < r->n_members; i++) {
        const struct member *m = &r->members[i];

        hist_merge(&r->now.answered, &m->last.clients.answered);
        r->now.n_errors += m->last.clients.n_errors;
        if (is_asked(r, m))
            hist_merge(out_waiting, &m->last.clients.waiting);
        leaderless |= !m->victim && m->last.n_leaderless > 0;
    }
    if (leaderless && r->leaderless_mono == 0)
        r->leaderless_mono = now;
    else if (!leaderless)
        r->leaderless_mono = 0;
}

/* Of a difference of two histograms only the bucket is known. */
static int64_t longest(const struct hist *h)
{
    return hist_quantile(h, 1 - 1e-12);
}

static void put_time(const char *before, int64_t ns, struct buf *out)
{
    buf_printf(out, "%s", before);
    drill_print_time(ns, out);
}

static const char *const phase_names[DRILL_OVER] = {
    [DRILL_BEFORE] = "before", [DRILL_CUT] = "cut", [DRILL_AFTER] = "after"};

static void say(struct run *r, const int64_t seen[static DRILL_MEASURES], uint64_t n_answered,
                uint64_t n_waiting)
{
    struct buf text = {0};

    r->said_mono = mono_now();
    buf_printf(&text, "%-6s %3" PRId64 " s: %" PRIu64 " answered, %" PRIu64 " waiting",
               phase_names[r->order.phase],
               (r->said_mono - r->phase_mono + NS_PER_S / 2) / NS_PER_S, n_answered, n_waiting);
    put_time(", p50 ", seen[DRILL_P50], &text);
    put_time(", p99 ", seen[DRILL_P99], &text);
    buf_printf(&text, ", %" PRId64 " errors so far%s", seen[DRILL_ERRORS],
               r->leaderless_mono != 0 ? "; some tablets have no leader" : "");
    buf_put_u8(&text, 0);
    r->how->say(r->how->say_arg, (const char *)text.ptr);
    buf_fini(&text);
}

/* Repeats the order, which keeps it in force, and looks at the answers. */
static void tick(struct run *r, int64_t out[static DRILL_MEASURES])
{
    int64_t began = mono_now();
    struct hist window = {0}, waiting = {0};
    uint64_t n_answered;

    send_order(r, r->order.phase == DRILL_CUT ? SURVIVORS : EVERYBODY);
    add_up(r, &waiting);
    hist_since(&window, &r->now.answered, &r->ticks[r->n_ticks % WINDOW_TICKS].answered);
    n_answered = window.count;
    hist_merge(&window, &waiting);
    out[DRILL_P50] = hist_quantile(&window, 0.5);
    out[DRILL_P99] = hist_quantile(&window, 0.99);
    out[DRILL_PAUSE] = longest(&window);
    out[DRILL_ERRORS] = (int64_t)r->now.n_errors;
    out[DRILL_FAILOVER] = r->leaderless_mono == 0 ? 0 : mono_now() - r->leaderless_mono;
    if (mono_now() - r->said_mono >= SAY_MS * (int64_t)NS_PER_MS)
        say(r, out, n_answered, waiting.count);
    mono_sleep_until(began + TICK_MS * (int64_t)NS_PER_MS);
}

/* What ends a drill early */

static bool is_set(const bool *flag)
{
    return flag != NULL && __atomic_load_n(flag, __ATOMIC_RELAXED);
}

static bool is_cancelled(const struct run *r)
{
    return is_set(r->how->cancel) || is_set(r->how->leave) ||
           (r->how->deadline_mono_ns != 0 && mono_now() >= r->how->deadline_mono_ns);
}

/* A real failure beside the one on purpose. NULL: there is none. */
static const struct member *find_failed(const struct run *r)
{
    for (size_t i = 0; i < r->n_members; i++) {
        const struct member *m = &r->members[i];
        bool has_left =
            m->phase == DRILL_OVER || (m->phase == DRILL_NONE && m->last.phase != DRILL_NONE);

        if (is_asked(r, m) &&
            (has_left || mono_now() - m->heard_mono > DRILL_HOLD_MS * (int64_t)NS_PER_MS))
            return m;
    }
    return NULL;
}

/* One more tick. False: the drill ends here, and r says why. */
static bool goes_on(struct run *r)
{
    int64_t seen[DRILL_MEASURES];
    const struct member *failed;

    tick(r, seen);
    failed = find_failed(r);
    if (is_cancelled(r)) {
        r->outcome = OUTCOME_CANCELLED;
        buf_printf(&r->reason, "the statement was cancelled, or its client disconnected");
    } else if (failed != NULL) {
        r->outcome = OUTCOME_ABORTED;
        buf_printf(&r->reason, "node %u has dropped out of the drill", failed->node);
    } else if (drill_exceeded(&r->drill, seen, &r->reason)) {
        r->outcome = OUTCOME_ABORTED;
    }
    return r->outcome == OUTCOME_PASSED;
}

/* The phases */

static void enter(struct run *r, enum drill_phase phase)
{
    for (enum drill_phase p = r->order.phase; p < phase; p++)
        r->at[p] = r->now;
    r->order.phase = phase;
    r->phase_mono = r->said_mono = mono_now();
}

static enum status watch_before(struct run *r, struct err *err)
{
    enter(r, DRILL_BEFORE);
    while (goes_on(r)) {
        const struct member *m = find_straggler(r);

        if (m == NULL && mono_now() - r->phase_mono >= DRILL_BEFORE_MS * (int64_t)NS_PER_MS)
            return ST_OK;
        if (m != NULL && m->heard_mono >= r->phase_mono)
            return err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE, "node %u is in another drill",
                           m->node);
    }
    buf_printf(&r->reason, ", before any link was cut");
    return ST_OK;
}

/* The victims first: afterwards nothing reaches them. Their answers are lost, and they say later how it was. */
static void cut(struct run *r)
{
    int64_t began = mono_now();

    enter(r, DRILL_CUT);
    r->leaderless_mono = began; /* until the others say that all have one */
    send_order(r, VICTIMS);
    while (goes_on(r)) {
        if (r->failover_ns < 0 && r->leaderless_mono == 0 && find_straggler(r) == NULL)
            r->failover_ns = mono_now() - began;
        if (mono_now() - began >= r->drill.for_ns)
            break;
    }
    r->cut_ns = mono_now() - began;
    if (r->outcome == OUTCOME_PASSED && r->failover_ns < 0) {
        r->outcome = OUTCOME_ABORTED;
        buf_printf(&r->reason, "some tablets still had no leader at the end of the drill");
    }
}

/* All nodes answer, and every replica keeps up with a leader. */
static bool is_sound(const struct run *r)
{
    const struct topology_source *source = r->ds->o.topology;
    struct topology t;
    struct arena mem;
    bool sound;

    for (size_t i = 0; i < r->n_members; i++)
        if (r->members[i].heard_mono < r->phase_mono || r->members[i].last.n_leaderless > 0)
            return false;
    arena_init(&mem, 0);
    source->look(source->arg, &mem, &t);
    sound = !t.partial;
    for (size_t i = 0; i < t.n; i++)
        sound &= t.nodes[i].state == NODE_UP;
    for (size_t i = 0; i < t.n_replicas; i++)
        sound &= t.replicas[i].problem == NULL;
    arena_fini(&mem);
    return sound;
}

static bool has_waiting_since(const struct run *r, int64_t mono)
{
    for (size_t i = 0; i < r->n_members; i++)
        if (r->members[i].last.clients.waiting.max > (uint64_t)(mono_now() - mono))
            return true;
    return false;
}

/* Until the cluster is sound, and the requests that the cut held up have their answers. Whoever has cancelled does not wait for that. */
static void watch_after(struct run *r)
{
    int64_t seen[DRILL_MEASURES];

    enter(r, DRILL_AFTER);
    do {
        tick(r, seen);
        if (r->recovery_ns < 0 && is_sound(r))
            r->recovery_ns = mono_now() - r->phase_mono;
    } while ((r->recovery_ns < 0 || has_waiting_since(r, r->phase_mono)) && !is_cancelled(r) &&
             mono_now() - r->phase_mono < DRILL_RECOVERY_S * (int64_t)NS_PER_S);
    if (r->outcome == OUTCOME_PASSED && r->recovery_ns < 0) {
        r->outcome = is_cancelled(r) ? OUTCOME_CANCELLED : OUTCOME_ABORTED;
        buf_printf(&r->reason, "recovery of the cluster could not be confirmed");
    }
}

/* The report */

static void put_row(struct buf *out, const char *name, const char *fmt, ...) MRD_PRINTF(3, 4);

static void put_row(struct buf *out, const char *name, const char *fmt, ...)
{
    char value[2 * DRILL_TEXT_MAX];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(value, sizeof value, fmt, ap); /* a longer value is cut: it is for people */
    va_end(ap);
    buf_put(out, name, strlen(name) + 1);
    buf_put(out, value, strlen(value) + 1);
}

/* Empties the text. No row if there is none. */
static void put_text(struct buf *out, const char *name, struct buf *io_text)
{
    if (io_text->len > 0)
        put_row(out, name, "%.*s", (int)io_text->len, (const char *)io_text->ptr);
    buf_reset(io_text);
}

static void put_us(struct buf *out, const char *name, int64_t ns)
{
    if (ns >= 0)
        put_row(out, name, "%" PRId64, ns / NS_PER_US);
}

static void put_phase(const struct run *r, enum drill_phase p, struct buf *out)
{
    static const char *const names[] = {"requests", "errors", "p50_us", "p99_us", "longest_us"};
    int64_t values[sizeof names / sizeof *names];
    struct hist h = {0};
    char name[32];

    hist_since(&h, &r->at[p].answered, &r->at[p - 1].answered);
    values[0] = (int64_t)h.count;
    values[1] = (int64_t)(r->at[p].n_errors - r->at[p - 1].n_errors);
    values[2] = hist_quantile(&h, 0.5) / NS_PER_US;
    values[3] = hist_quantile(&h, 0.99) / NS_PER_US;
    values[4] = longest(&h) / NS_PER_US;
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        (void)snprintf(name, sizeof name, "%s_%s", phase_names[p], names[i]);
        put_row(out, name, "%" PRId64, values[i]);
    }
}

static void put_report(struct run *r, const char *kill, struct buf *out)
{
    static const char *const outcomes[] = {"passed", "aborted", "cancelled"};
    struct buf text = {0};
    uint64_t n_ended = 0;

    put_row(out, "outcome", "%s", outcomes[r->outcome]);
    put_text(out, "reason", &r->reason);
    put_row(out, "kill", "%s", kill);
    for (size_t i = 0; i < r->order.n_victims; i++)
        buf_printf(&text, "%s%u", i > 0 ? "," : "", r->order.victims[i]);
    put_text(out, "nodes", &text);
    drill_print_rule(&r->drill, &text);
    put_text(out, "abort_if", &text);
    put_us(out, "cut_us", r->cut_ns);
    put_us(out, "failover_us", r->failover_ns);
    put_us(out, "recovery_us", r->recovery_ns);
    for (size_t i = 0; i < r->n_members; i++)
        n_ended += r->members[i].last.n_ended;
    put_row(out, "sessions_ended", "%" PRIu64, n_ended);
    for (enum drill_phase p = DRILL_BEFORE; p <= (r->cut_ns < 0 ? DRILL_BEFORE : DRILL_AFTER); p++)
        put_phase(r, p, out);
    buf_fini(&text);
}

static void each_row(const struct buf *report,
                     void (*row)(void *arg, const char *name, const char *value), void *arg)
{
    for (size_t at = 0; at < report->len;) {
        const char *name = (const char *)report->ptr + at, *value = name + strlen(name) + 1;

        row(arg, name, value);
        at += strlen(name) + strlen(value) + 2;
    }
}

static void log_row(void *log, const char *name, const char *value)
{
    log_event(log, LOG_INFO, "drill.report", "%s=\"%s\"", name, value);
}

static void leave_report(struct run *r, const char *kill)
{
    struct drills *ds = r->ds;
    struct buf report = {0};

    put_report(r, kill, &report);
    each_row(&report, log_row, ds->o.log);
    pthread_mutex_lock(&ds->mu);
    buf_fini(&ds->report);
    ds->report = report;
    pthread_mutex_unlock(&ds->mu);
}

void drills_report(struct drills *ds, void (*row)(void *arg, const char *name, const char *value),
                   void *arg)
{
    struct buf copy = {0}; /* rows may wait for the client */

    pthread_mutex_lock(&ds->mu);
    buf_assign(&copy, buf_bytes(&ds->report));
    pthread_mutex_unlock(&ds->mu);
    each_row(&copy, row, arg);
    buf_fini(&copy);
}

/* All together */

static enum status check_length(const struct run *r, struct err *err)
{
    if (r->drill.for_ns < r->ds->o.lost_after_ns)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "the drill is too long: the isolated nodes would be treated as lost");
    return err_hint(err, "Their replicas are replaced after %" PRId64 " s (--lost-after).",
                    r->ds->o.lost_after_ns / NS_PER_S);
}

static enum status prepare(struct run *r, struct err *err)
{
    const struct drills_options *o = &r->ds->o;
    struct topology t;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(check_length(r, err));
    o->topology->look(o->topology->arg, &mem, &t);
    TRY(drill_prove(&r->drill, &t, err));
    r->order = (struct drill_order){
        .coordinator = o->node, .id = (uint64_t)mono_now(), .for_ns = r->drill.for_ns};
    _Static_assert(STORE_NODES_MAX - 1 <= (int)DRILL_VICTIMS_MAX, "all but the coordinator");
    for (size_t i = 0; i < t.n; i++) {
        struct member *m = &r->members[r->n_members++];

        m->node = t.nodes[i].node;
        m->victim = drill_cuts(&r->drill, &t.nodes[i]);
        m->heard_mono = mono_now() - 1; /* by the look, before any phase */
        if (m->victim)
            r->order.victims[r->order.n_victims++] = m->node;
    }
out:
    arena_fini(&mem);
    return st;
}

static enum status conduct(struct run *r, const char *kill, struct err *err)
{
    enum status st = watch_before(r, err);

    if (st == ST_OK && r->outcome == OUTCOME_PASSED) {
        cut(r);
        watch_after(r);
    }
    enter(r, DRILL_OVER);
    send_order(r, EVERYBODY);
    if (st != ST_OK)
        return st;
    leave_report(r, kill);
    if (r->outcome == OUTCOME_CANCELLED)
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "the drill was cancelled, and the links are restored");
    r->how->say(r->how->say_arg, r->outcome == OUTCOME_PASSED
                                     ? "the drill has passed; SHOW CLUSTER drill has the report"
                                     : "the drill was aborted; SHOW CLUSTER drill has the report");
    return ST_OK;
}

enum status drills_run(struct drills *ds, const char *kill, const char *for_how_long,
                       const char *abort_if, const struct cluster_patience *how, struct err *err)
{
    struct run *r = xcalloc(1, sizeof *r);
    enum status st;

    r->ds = ds;
    r->how = how;
    r->cut_ns = r->failover_ns = r->recovery_ns = -1;
    TRY(drill_parse(kill, for_how_long, abort_if, &r->drill, err));
    TRY(prepare(r, err));
    st = conduct(r, kill, err);
out:
    buf_fini(&r->reason);
    free(r);
    return st;
}

struct drills *drills_new(const struct drills_options *opts)
{
    struct drills *ds = xcalloc(1, sizeof *ds);

    ds->o = *opts;
    pthread_mutex_init(&ds->mu, NULL);
    return ds;
}

void drills_free(struct drills *ds)
{
    if (ds == NULL)
        return;
    buf_fini(&ds->report);
    pthread_mutex_destroy(&ds->mu);
    free(ds);
}
