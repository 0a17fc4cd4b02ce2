#include "tools/meridian/incident/causes.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/text.h"

enum {
    LOCK_WAIT_S = 3,     /* of one statement; or with shorter timeouts: */
    LOCK_WAITS_S = 5,    /* of all, of which one has waited a second */
    SLOW_LINK_MS = 30,   /* and GROWTH times the usual round trip */
    HEAVY_S = 5,         /* of running, and also: */
    HEAVY_PERCENT = 30,  /* of all running time */
    GROWTH = 5,          /* over the hour before */
    SLOW_CHANGE_S = 5,   /* of a schema change */
    AFTER_CHANGE_S = 60, /* in which errors or latency are laid to it */
    DETECTION_S = 15,    /* that a problem may be found late */
    CHRONIC_S = 3600,    /* before the incident, since when a problem explains nothing */
    CHANGES_JUDGED_MAX = 1000
};

static void add(struct causes *out, struct cause cause)
{
    cause.order = out->n;
    *ARRAY_PUSH(out) = cause;
}

static const char *span_of(struct facts *f, const struct fact *problem)
{
    return arena_printf(&f->mem, "from %s to %s",
                        format_time(fact_number(problem, "since"), "%T", &f->mem),
                        format_time(fact_number(problem, "last_time"), "%T", &f->mem));
}

/* Nodes that ended, or could not be reached */

static bool ends_run(const struct fact *event)
{
    return fact_is(event, "event", "node.crashed") || fact_is(event, "event", "node.stop");
}

/* Returns the time at which the event's node started next, or INT64_MAX. */
static int64_t restart_after(const struct facts *f, const struct fact *event)
{
    for (const struct fact *e = event; e < f->events.rows + f->events.n; e++)
        if (fact_is(e, "event", "node.started") && facts_agree(e, event, "node"))
            return fact_number(e, "time");
    return INT64_MAX;
}

static void find_ended_nodes(struct facts *f, struct causes *out)
{
    FACT_EACH (e, &f->events) {
        int64_t time_us = fact_number(e, "time"), back_us;
        bool has_crashed = fact_is(e, "event", "node.crashed");

        if (!ends_run(e))
            continue;
        back_us = restart_after(f, e);
        add(out,
            (struct cause){
                time_us,
                arena_printf(&f->mem, "Node %s %s", fact_text(e, "node"),
                             has_crashed ? "was killed, crashed or lost power" : "was shut down"),
                arena_printf(
                    &f->mem, "%s %s",
                    has_crashed ? "Its history ends without a shutdown."
                                : "It received a signal to stop.",
                    back_us == INT64_MAX
                        ? "It did not start again in this range."
                        : arena_printf(&f->mem, "It started again %s later.",
                                       format_duration((double)(back_us - time_us), &f->mem))),
                .action = has_crashed ? "Read the end of its log, and the kernel log of its host."
                                      : NULL});
    }
}

static int64_t paused_us(struct facts *f, const struct fact *event)
{
    return fact_is(event, "event", "node.paused")
               ? SECONDS(strtoll(fact_field(event, "seconds", &f->mem), NULL, 10))
               : 0;
}

static void find_paused_nodes(struct facts *f, struct causes *out)
{
    FACT_EACH (e, &f->events)
        if (paused_us(f, e) > 0)
            add(out, (struct cause){
                         fact_number(e, "time"),
                         arena_printf(&f->mem, "Node %s was paused", fact_text(e, "node")),
                         arena_printf(&f->mem, "Its process did not run for about %s.",
                                      format_duration((double)paused_us(f, e), &f->mem)),
                         .action = "Check its host for swapping, CPU limits and migrations."});
}

static bool is_outage(const struct fact *problem)
{
    return fact_is(problem, "alert", "MeridianNodeDown");
}

static bool overlap(const struct fact *a, const struct fact *b)
{
    return fact_number(a, "since") <= fact_number(b, "last_time") + SECONDS(DETECTION_S) &&
           fact_number(b, "since") <= fact_number(a, "last_time") + SECONDS(DETECTION_S);
}

/* Counts the outages at the time of `outage` that have this node in the column. */
static size_t count_outages(const struct facts *f, const struct fact *outage, const char *column,
                            const char *node)
{
    size_t n = 0;

    FACT_EACH (p, &f->problems)
        n += is_outage(p) && overlap(p, outage) && fact_is(p, column, node);
    return n;
}

/* Whether the node was not running when the outage or problem began. */
static bool had_ended(struct facts *f, const struct fact *outage)
{
    int64_t since_us = fact_number(outage, "since");

    FACT_EACH (e, &f->events) {
        int64_t time_us = fact_number(e, "time");

        if ((ends_run(e) || paused_us(f, e) > 0) && facts_agree(e, outage, "node") &&
            time_us <= since_us &&
            (ends_run(e) ? restart_after(f, e) : time_us + paused_us(f, e)) >=
                since_us - SECONDS(DETECTION_S))
            return true;
    }
    return false;
}

static bool repeats_earlier(const struct facts *f, const struct fact *problem)
{
    for (const struct fact *p = f->problems.rows; p < problem; p++)
        if (facts_agree(p, problem, "alert") && facts_agree(p, problem, "node") &&
            (!is_outage(p) || overlap(p, problem)))
            return true;
    return false;
}

static bool ran_during(const struct facts *f, const struct fact *outage)
{
    FACT_EACH (p, &f->problems)
        if (is_outage(p) && fact_is(p, "reported_by", fact_text(outage, "node")) &&
            fact_number(p, "since") <= fact_number(outage, "last_time") + SECONDS(1) &&
            fact_number(outage, "since") <= fact_number(p, "last_time") + SECONDS(1))
            return true;
    FACT_EACH (s, &f->samples) /* it may not have noticed a link that fails in one direction */
        if (facts_agree(s, outage, "node") &&
            fact_number(s, "time") > fact_number(outage, "since") &&
            fact_number(s, "time") < fact_number(outage, "last_time"))
            return true;
    return false;
}

/* Both sides of a partition report each other. The side that more nodes miss is named. */
static void judge_outage(struct facts *f, const struct fact *p, struct causes *out)
{
    const char *node = fact_text(p, "node"), *reporter = fact_text(p, "reported_by");
    bool kept_running = ran_during(f, p);

    if (had_ended(f, p) ||
        (kept_running && count_outages(f, p, "node", node) < count_outages(f, p, "node", reporter)))
        return;
    add(out,
        (struct cause){
            fact_number(p, "since"),
            arena_printf(&f->mem,
                         kept_running ? "Node %s was cut off by a network partition"
                                      : "Node %s did not answer",
                         node),
            arena_printf(&f->mem, "Node %s could not reach it %s. %s", reporter, span_of(f, p),
                         kept_running ? "It kept running." : "Its own history does not tell why."),
            .action = kept_running ? "Check the network and the firewalls between the nodes."
                                   : fact_text(p, "action")});
}

/* Problems that are causes themselves */

static const char *title_of_problem(const struct fact *p)
{
    static const char *const titles[][2] = {
        {"MeridianClockSkew", "had a wrong clock"},
        {"MeridianClockUnbounded", "lost its clock bound"},
        {"MeridianClockUncertain", "had a wide clock bound"},
        {"MeridianDiskFull", "had a full disk"},
        {"MeridianDiskSlow", "had a slow disk"},
        {"MeridianHotKey", "led a tablet with a hot key"},
        {"MeridianIndexOutdated", "had an index of another ICU version"},
        {"MeridianNodeStalled", "stalled"},
        {"MeridianSqlMemoryHigh", "ran short of SQL memory"}};

    for (size_t i = 0; i < sizeof titles / sizeof *titles; i++)
        if (fact_is(p, "alert", titles[i][0]))
            return titles[i][1];
    return NULL;
}

static void find_in_problems(struct facts *f, struct causes *out)
{
    FACT_EACH (p, &f->problems) {
        const char *title = title_of_problem(p);

        if ((title == NULL && !is_outage(p)) ||
            fact_number(p, "since") < f->from_us - SECONDS(CHRONIC_S) || repeats_earlier(f, p))
            continue;
        if (is_outage(p))
            judge_outage(f, p, out);
        else if (!fact_is(p, "alert", "MeridianClockUnbounded") || !had_ended(f, p))
            add(out,
                (struct cause){fact_number(p, "since"),
                               arena_printf(&f->mem, "Node %s %s", fact_text(p, "node"), title),
                               arena_printf(&f->mem, "%s Reported %s.", fact_text(p, "summary"),
                                            span_of(f, p)),
                               .action = fact_text(p, "action")});
    }
}

/* The network */

/* Returns the node's mean round trip in the hour before, or -1. */
static int64_t usual_round_trip(const struct facts *f, const struct fact *of)
{
    int64_t sum_us = 0, n = 0;

    FACT_EACH (s, &f->before.samples) {
        if (fact_number(s, "round_trip_us") >= 0 && facts_agree(s, of, "node")) {
            sum_us += fact_number(s, "round_trip_us");
            n++;
        }
    }
    return n > 0 ? sum_us / n : -1;
}

static void find_slow_links(struct facts *f, struct causes *out)
{
    FACT_EACH (s, &f->samples) {
        int64_t us = fact_number(s, "round_trip_us"), usual_us;

        if (us < SLOW_LINK_MS * INT64_C(1000))
            continue;
        usual_us = usual_round_trip(f, s);
        if (usual_us < 0 || us < GROWTH * usual_us)
            continue;
        add(out, (struct cause){
                     fact_number(s, "time") - fact_number(s, "interval_us"),
                     "The network between the nodes was slow",
                     arena_printf(&f->mem, "A round trip from node %s took %s, and %s before.",
                                  fact_text(s, "node"), format_duration((double)us, &f->mem),
                                  format_duration((double)usual_us, &f->mem)),
                     .action = "Compare round_trip_us in SHOW NODES on several nodes."});
        return;
    }
}

/* Locks */

static bool has_blocker(const struct fact *wait)
{
    return !fact_is(wait, "blocker_session", "") || !fact_is(wait, "table_name", "");
}

/* Session numbers start again when a node does. */
static bool is_same_lock(const struct fact *a, const struct fact *b)
{
    return facts_agree(a, b, "blocker_session") && facts_agree(a, b, "blocker_user") &&
           facts_agree(a, b, "table_name");
}

static void judge_blocker(struct facts *f, const struct fact *first, struct causes *out)
{
    const char *table = fact_text(first, "table_name"), *holder = "A transaction";
    const char *statement = fact_text(first, "blocker_statement");
    int64_t seconds = 0, longest_us = 0;

    FACT_EACH (w, &f->waits) {
        if (!has_blocker(w) || !is_same_lock(w, first))
            continue;
        if (w < first)
            return;
        seconds += fact_number(w, "seconds");
        if (fact_number(w, "longest_us") > longest_us)
            longest_us = fact_number(w, "longest_us");
    }
    if (longest_us < SECONDS(seconds >= LOCK_WAITS_S ? 1 : LOCK_WAIT_S))
        return;
    if (!fact_is(first, "blocker_session", ""))
        holder =
            arena_printf(&f->mem, "Session %s of role \"%s\"", fact_text(first, "blocker_session"),
                         fact_text(first, "blocker_user"));
    add(out,
        (struct cause){
            fact_number(first, "first_time"),
            arena_printf(&f->mem, "%s held a lock%s", holder,
                         *table != '\0' ? arena_printf(&f->mem, " on table \"%s\"", table) : ""),
            arena_printf(&f->mem,
                         "Statements waited %" PRId64 " s for it in all, and one of them %s.%s",
                         seconds, format_duration((double)longest_us, &f->mem),
                         *statement != '\0'
                             ? arena_printf(&f->mem, " It was %s, and this was its last statement:",
                                            fact_text(first, "blocker_state"))
                             : ""),
            *statement != '\0' ? statement : NULL,
            .action = "Keep transactions short, and set idle_in_transaction_session_timeout."});
}

/* Heavy statements */

static bool is_same_work(const struct fact *a, const struct fact *b)
{
    return facts_agree(a, b, "statement") && facts_agree(a, b, "user_id");
}

/* Adds up the sampled running time of one statement, or with NULL that of all. */
static int64_t running_s(const struct fact_table *waits, const struct fact *of)
{
    int64_t seconds = 0;

    FACT_EACH (w, waits)
        if (fact_is(w, "wait", "running") && (of == NULL || is_same_work(w, of)))
            seconds += fact_number(w, "seconds");
    return seconds;
}

static bool ran_before(const struct facts *f, const struct fact *work)
{
    FACT_EACH (s, &f->before.statements)
        if (is_same_work(s, work))
            return true;
    return false;
}

static bool has_caused(const struct causes *found, const char *statement)
{
    for (size_t i = 0; i < found->n; i++)
        if (same_text(found->items[i].statement, statement))
            return true;
    return false;
}

static void judge_work(struct facts *f, const struct fact *w, int64_t all_s, struct causes *out)
{
    const struct fact_table *samples = &f->before.samples;
    int64_t seconds = running_s(&f->waits, w), before_s = running_s(&f->before.waits, w);
    int64_t before_us = samples->n > 0 ? f->from_us - fact_number(samples->rows, "time") : 0;
    int64_t during_us = f->to_us - fact_number(w, "first_time") + SECONDS(HEAVY_S);
    bool is_new = samples->n > 0 && before_s == 0 && !ran_before(f, w);

    if (seconds < HEAVY_S || seconds * 100 < all_s * HEAVY_PERCENT ||
        (double)seconds * (double)before_us < GROWTH * (double)before_s * (double)during_us)
        return;
    add(out,
        (struct cause){
            fact_number(w, "first_time"),
            arena_printf(&f->mem, "A %s statement of role \"%s\" took most of the time",
                         is_new ? "new, heavy" : "heavy", fact_text(w, "user_name")),
            arena_printf(&f->mem,
                         "It computed for %" PRId64 " s, and all statements for %" PRId64 " s.%s",
                         seconds, all_s, is_new ? " It had not run in the hour before." : ""),
            fact_text(w, "statement"),
            .action = "Read its plan with EXPLAIN, or give its role a quota."});
}

static void find_in_waits(struct facts *f, struct causes *out)
{
    int64_t all_s = running_s(&f->waits, NULL);

    FACT_EACH (w, &f->waits) {
        const char *statement = fact_text(w, "statement");

        if (has_blocker(w))
            judge_blocker(f, w, out);
        /* A statement has a row for each node, so none that matters is below a hundredth. */
        else if (fact_is(w, "wait", "running") && fact_number(w, "seconds") * 100 >= all_s &&
                 !statement_is_change(statement) && !has_caused(out, statement))
            judge_work(f, w, all_s, out);
    }
}

/* Schema changes */

struct service {
    double statements, errors, p99_us; /* the last is weighted by statements */
};

static void add_samples(const struct fact_table *samples, int64_t from_us, int64_t to_us,
                        struct service *io)
{
    FACT_EACH (s, samples) {
        double statements = (double)fact_number(s, "statements");

        if (fact_number(s, "time") <= from_us || fact_number(s, "time") > to_us || statements <= 0)
            continue;
        io->statements += statements;
        io->errors += (double)fact_number(s, "errors");
        io->p99_us += statements * (double)fact_number(s, "statement_p99_us");
    }
}

/* Returns what became worse after this time, or NULL. */
static const char *harm_after(struct facts *f, int64_t time_us)
{
    enum { STATEMENTS_MIN = 20, ERRORS_MIN = 5, P99_MIN_US = 50000 };
    int64_t window_us = SECONDS(AFTER_CHANGE_S) + (f->to_us - f->from_us) / 500; /* two steps */
    struct service was = {0}, is = {0};

    add_samples(&f->before.samples, time_us - window_us, time_us, &was);
    add_samples(&f->samples, time_us - window_us, time_us, &was);
    add_samples(&f->samples, time_us, time_us + window_us, &is);
    if (was.statements < STATEMENTS_MIN || is.statements == 0)
        return NULL;
    if (is.errors >= ERRORS_MIN && is.errors / is.statements > GROWTH * was.errors / was.statements)
        return arena_printf(&f->mem, "Afterwards %.0f statements failed, and %.0f before.",
                            is.errors, was.errors);
    was.p99_us /= was.statements;
    is.p99_us /= is.statements;
    if (is.p99_us < P99_MIN_US || is.p99_us < GROWTH * was.p99_us)
        return NULL;
    return arena_printf(&f->mem, "Afterwards the p99 latency was %s, and %s before.",
                        format_duration(is.p99_us, &f->mem), format_duration(was.p99_us, &f->mem));
}

/* Returns the first successful change of the object that was recorded after the event, or NULL. */
static const struct fact *statement_behind(const struct facts *f, const char *object,
                                           int64_t time_us, bool is_drop)
{
    FACT_EACH (s, &f->statements)
        if (statement_is_change(fact_text(s, "statement")) &&
            !(is_drop && strncasecmp(fact_text(s, "statement"), "create", strlen("create")) == 0) &&
            fact_number(s, "last_time") >= time_us &&
            fact_number(s, "calls") > fact_number(s, "errors") &&
            strcasestr(fact_text(s, "statement"), object) != NULL)
            return s;
    return NULL;
}

/* Roles and their settings concern few clients, so any other cause explains the harm better. */
static bool has_better_cause(struct facts *f, const struct fact *e, const struct causes *found)
{
    int64_t time_us = fact_number(e, "time");

    if (!text_in_list(bytes_str(fact_field(e, "kind", &f->mem)), "role setting"))
        return false;
    for (size_t i = 0; i < found->n; i++)
        if (found->items[i].time_us >= time_us &&
            found->items[i].time_us <= time_us + SECONDS(AFTER_CHANGE_S))
            return true;
    return false;
}

/* Returns whether the change is a cause. */
static bool judge_change(struct facts *f, const struct fact *e, struct causes *out)
{
    int64_t time_us = fact_number(e, "time");
    const char *object = fact_field(e, "object", &f->mem), *harm = harm_after(f, time_us);
    const struct fact *s = statement_behind(f, object, time_us,
                                            same_text(fact_field(e, "change", &f->mem), "dropped"));

    if (harm == NULL && s != NULL && fact_number(s, "worst_p99_us") >= SECONDS(SLOW_CHANGE_S))
        harm = arena_printf(&f->mem, "It took %s.",
                            format_duration((double)fact_number(s, "worst_p99_us"), &f->mem));
    if (harm == NULL || has_better_cause(f, e, out))
        return false;
    add(out, (struct cause){time_us,
                            arena_printf(&f->mem, "A schema change %s %s \"%s\"",
                                         fact_field(e, "change", &f->mem),
                                         fact_field(e, "kind", &f->mem), object),
                            s == NULL ? harm
                                      : arena_printf(&f->mem, "%s Role \"%s\" ran:", harm,
                                                     fact_text(s, "user_name")),
                            s != NULL ? fact_text(s, "statement") : NULL,
                            .action = "Check that the application expects the new schema."});
    return true;
}

/* A new object harms no running application. */
static void find_in_changes(struct facts *f, struct causes *out)
{
    size_t n_judged = 0;
    int64_t quiet_until_us = 0;

    FACT_EACH (e, &f->events) {
        int64_t time_us = fact_number(e, "time");

        if (!fact_is(e, "event", "schema.changed") || time_us < quiet_until_us ||
            strncmp(fact_text(e, "fields"), "change=created", strlen("change=created")) == 0)
            continue;
        if (++n_judged > CHANGES_JUDGED_MAX)
            break;
        if (judge_change(f, e, out))
            quiet_until_us = time_us + SECONDS(AFTER_CHANGE_S);
    }
}

static int earliest_first(const void *a, const void *b)
{
    const struct cause *x = a, *y = b;

    if (x->time_us != y->time_us)
        return x->time_us < y->time_us ? -1 : 1;
    return (x->order > y->order) - (x->order < y->order);
}

void causes_find(struct facts *f, struct causes *out)
{
    find_ended_nodes(f, out);
    find_paused_nodes(f, out);
    find_in_problems(f, out);
    find_slow_links(f, out);
    find_in_waits(f, out);
    find_in_changes(f, out);
    if (out->n > 0)
        qsort(out->items, out->n, sizeof *out->items, earliest_first);
}
