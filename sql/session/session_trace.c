#include "sql/session/session_trace.h"

#include <string.h>
#include <sys/random.h>
#include <time.h>

#include "base/clock.h"
#include "sql/services/activity/trace_store.h"
#include "sql/session/session_int.h"
#include "txn/admin/shown.h"

enum { COMMENT_BYTES_MAX = 4096 }; /* that are searched on each side of the statements */

void session_trace_open(struct session_trace *t)
{
    uint64_t seed;

    if (getrandom(&seed, sizeof seed, GRND_NONBLOCK) != (ssize_t)sizeof seed)
        seed = (uint64_t)mono_now() ^ (uint64_t)(uintptr_t)t;
    rng_seed(&t->rng, seed);
    t->ref.recorder = trace_recorder_new();
    t->keep_from_ns = INT64_MAX;
}

void session_trace_close(struct session_trace *t)
{
    trace_recorder_unref(t->ref.recorder);
}

/* Accepts traceparent='VALUE' as sqlcommenter writes it, and also a colon, or no quotes. */
static bool find_traceparent(const char *comments, size_t len, struct traceparent *out)
{
    const char *end = comments + len, *at = comments;

    while ((at = memmem(at, (size_t)(end - at), TRACE_KEY, strlen(TRACE_KEY))) != NULL) {
        at += strlen(TRACE_KEY);
        if (*at != '=' && *at != ':')
            continue;
        at += at < end;
        while (at < end && (*at == ' ' || *at == '\'' || *at == '"'))
            at++;
        if (traceparent_parse(at, strspn(at, "0123456789abcdef-"), out))
            return true;
    }
    return false;
}

void session_trace_scan_comments(struct session_trace *t, const char *text, size_t begin,
                                 size_t end)
{
    size_t before = begin < COMMENT_BYTES_MAX ? begin : COMMENT_BYTES_MAX;

    if (t->next_parent.span_id == 0 &&
        !find_traceparent(text + begin - before, before, &t->next_parent))
        (void)find_traceparent(text + end, strnlen(text + end, COMMENT_BYTES_MAX),
                               &t->next_parent); /* without one, it begins a trace of its own */
}

void session_set_traceparent(struct session *s, const struct traceparent *parent)
{
    s->stats.trace.next_parent = *parent;
}

static struct trace_extras extras_of(const struct session_trace *t, uint64_t statement)
{
    return t->extras.statement == statement ? t->extras : (struct trace_extras){0};
}

static void add_pause(struct session_trace *t)
{
    trace_add(t->ref,
              &(struct trace_span){.start_ns = t->pause_start_mono,
                                   .duration_ns = t->pause_end_mono - t->pause_start_mono,
                                   .kind = SPAN_RETRY},
              1);
}

void session_trace_pause(struct session_trace *t, int64_t start_mono)
{
    t->pause_start_mono = start_mono;
    t->pause_end_mono = mono_now();
    trace_add_wait(SPAN_RETRY, start_mono, (struct lock_holder){0});
}

/* The frontend runs a failed batch again. If this is the statement that failed, and its trace was
 * not kept, that trace goes on, so that many quick attempts count as one slow statement. */
static void repeat(struct session *s, int64_t previous_start_mono, struct trace_extras *io)
{
    struct session_trace *t = &s->stats.trace;
    const struct trace_extras previous = extras_of(t, t->ref.statement - 1);
    int64_t first_mono = t->pause_start_mono;

    io->is_sampled |= previous.is_sampled;
    io->earlier_retries = 1;
    if (t->last_kept != t->ref.statement - 1 &&
        s->stats.slot->key.fingerprint == s->stats.stmt->fingerprint) {
        t->ref.statement--;
        first_mono = previous_start_mono - previous.earlier_ns;
        io->earlier_retries += previous.earlier_retries;
    }
    io->earlier_ns = t->start_mono > first_mono ? t->start_mono - first_mono : 0;
    add_pause(t);
}

void session_trace_add_extras(struct session *s, int64_t previous_start_mono)
{
    struct session_trace *t = &s->stats.trace;
    bool is_sampled = rng_chance(&t->rng, s->stats.log->trace_sample_rate);
    struct trace_extras extras;

    if (!is_sampled && t->next_parent.span_id == 0 && !t->is_repetition)
        return;
    extras = (struct trace_extras){.parent = t->next_parent, .is_sampled = is_sampled};
    if (t->is_repetition)
        repeat(s, previous_start_mono, &extras);
    extras.statement = t->ref.statement;
    t->extras = extras;
    t->next_parent = (struct traceparent){0};
    t->is_repetition = false;
    if (extras.is_sampled || extras.parent.is_sampled)
        t->keep_from_ns = 0;
    else if (t->keep_from_ns != INT64_MAX)
        t->keep_from_ns -= extras.earlier_ns;
}

/* Returns the middle of the clock's interval. A node without a clock bound is traced too. */
static tstamp calendar_time_of(const struct txn_space *space, int64_t mono_ns)
{
    tstamp earliest = txn_earliest(space), latest = txn_now(space);
    int64_t age_ns = mono_now() - mono_ns;
    struct timespec system;

    if (earliest != 0 && latest != 0)
        return earliest + (latest - earliest) / 2 - age_ns;
    (void)clock_gettime(CLOCK_REALTIME, &system); /* cannot fail for this clock */
    return system.tv_sec * (int64_t)NS_PER_S + system.tv_nsec - age_ns;
}

static void assign_ids(struct session_trace *t, const struct traceparent *parent, struct trace *out)
{
    /* The ids of the spans follow this one, and must not wrap around to zero. */
    out->span_id = 1 + rng_below(&t->rng, UINT64_MAX - TRACE_SPANS_MAX);
    out->parent_id = parent->span_id;
    if (parent->span_id != 0) {
        memcpy(out->trace_id, parent->trace_id, sizeof out->trace_id);
        return;
    }
    be64_put(out->trace_id, rng_next(&t->rng) | 1);
    be64_put(out->trace_id + 8, rng_next(&t->rng));
}

/* Makes the spans' times relative to the statement, and lets the statement cover them. */
static void collect_spans(struct session_trace *t, int64_t start_mono, struct trace *io)
{
    if (t->planning_ns != 0)
        trace_add(t->ref,
                  &(struct trace_span){.start_ns = t->start_mono,
                                       .duration_ns = t->planning_ns,
                                       .kind = SPAN_PLANNING},
                  1);
    io->n_spans = trace_collect(t->ref, io->spans, &io->n_dropped);
    for (struct trace_span *span = io->spans; span < io->spans + io->n_spans; span++) {
        span->start_ns = span->start_ns > start_mono ? span->start_ns - start_mono : 0;
        if (span->start_ns + span->duration_ns > io->duration_ns)
            io->duration_ns = span->start_ns + span->duration_ns;
    }
}

/* It is not inlined, because its large frame would cost every statement. */
__attribute__((noinline)) void session_trace_keep(struct session *s, int64_t ns,
                                                  const struct err *err)
{
    struct session_trace *t = &s->stats.trace;
    const struct trace_extras extras = extras_of(t, t->ref.statement);
    const struct statement_slot *slot = s->stats.slot;
    int64_t start_mono = t->start_mono - extras.earlier_ns;
    struct trace_span spans[TRACE_SPANS_MAX];
    struct trace trace = {.start = calendar_time_of(s->db->opts.space, start_mono),
                          .duration_ns = ns + extras.earlier_ns,
                          .node = txn_node(s->db->opts.space),
                          .session = (uint32_t)s->env.pid,
                          .role = slot->key.role,
                          .database = s->database,
                          .role_name = s->who.shown.current != NULL ? s->who.shown.current : "",
                          .database_name = s->env.database,
                          .statement = statement_slot_text(slot),
                          .fingerprint = slot->key.fingerprint,
                          .rows = s->stats.rows,
                          .retries = s->stats.retries + extras.earlier_retries,
                          .sqlstate = err != NULL ? err->sqlstate : "",
                          .spans = spans};

    trace.reason = trace.duration_ns >= s->stats.log->trace_min_duration_ns ? TRACE_SLOW
                   : extras.parent.is_sampled                               ? TRACE_REQUESTED
                                                                            : TRACE_SAMPLED;
    assign_ids(t, &extras.parent, &trace);
    collect_spans(t, start_mono, &trace);
    trace_store_add(activities_traces(s->db->activities), &trace);
    t->last_kept = t->ref.statement;
}
