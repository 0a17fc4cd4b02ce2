#include "tools/meridiand/journal/recorder.h"

#include "base/check.h"
#include "base/clock.h"
#include "base/log_fields.h"
#include "base/redact.h"
#include "base/text.h"
#include "base/version.h"
#include "sql/services/monitoring.h"
#include "sql/services/objectives/objectives.h"
#include "tools/meridiand/journal/schema_watch.h"
#include "tools/meridiand/journal/workload.h"
#include "tools/meridiand/monitor/problems.h"
#include "tools/meridiand/rounds.h"

enum { US_PER_S = NS_PER_S / NS_PER_US, SPARE_BYTES_MIN = 16 << 20, PROBLEMS_MAX = 200 };
enum { OUTAGE_MIN_S = 3 }; /* a node that has just started needs a moment for its links */
enum { PAUSE_MIN_S = 3 };  /* by which a round must be late */
enum { SEVERITY, ALERT, NODE, SINCE, SUMMARY, ACTION }; /* the columns of meridian.problems */
enum { EVENT_NAME = 3 };                                /* a column of events */

struct outage {
    node_id node;
    int64_t since_us;
};

struct recorder {
    const struct cluster_info *info;
    struct sql_database *db;
    struct timeline *timeline;
    struct journal *journal;
    struct rounds sampler, writer;
    bool has_started;
    _Atomic int64_t waits[WAIT_KINDS];

    /* Owner: the sampler. */
    uint64_t n_seconds;
    int64_t slept_mono;      /* when the last round ended; 0 before the first */
    struct catalog *catalog; /* a reference, or NULL */
    struct busy_sessions samples;
    struct arena samples_mem;
    struct outage outages[STORE_NODES_MAX];
    size_t n_outages;

    int64_t problems_us; /* of the last recorder_add_problems(), whose caller owns it */
};

struct recorder *recorder_new(const struct cluster_info *info, struct sql_database *db,
                              struct timeline *timeline, struct logger *log)
{
    struct recorder *r = xcalloc(1, sizeof *r);

    r->info = info;
    r->db = db;
    r->timeline = timeline;
    r->journal = journal_open(
        &(struct journal_options){.data_dir = info->options->data,
                                  .keys = engine_data_keys(store_engine(info->store)),
                                  .bytes_max = (uint64_t)info->options->incident_history_bytes,
                                  .log = log,
                                  .metrics = info->metrics});
    arena_init(&r->samples_mem, 0);
    timeline_set_clock(timeline, info->tt);
    return r;
}

struct journal *recorder_journal(struct recorder *r)
{
    return r->journal;
}

static void init_rows(struct text_rows *rows, enum history_kind kind)
{
    text_rows_init(rows, history_tables[kind].view.n_columns);
}

/* Problems */

/* The subject tells apart the problems that one rule finds. It is what a summary has in quotes, and
 * for an objective also the words before, which name its kind. */
static const char *subject_of(const char *alert, const char *summary, struct arena *mem)
{
    const char *first = strchr(summary, '"'), *last = strrchr(summary, '"');

    if (first == last)
        return NULL;
    if (bytes_starts(bytes_str(alert), bytes_str(OBJECTIVE_ALERT_PREFIX)))
        first = summary;
    return arena_strndup(mem, first, (size_t)(last - first) + 1);
}

static void put_problem(const struct recorder *r, const char *const *problem, int64_t since_us,
                        int64_t now_us, struct text_rows *out)
{
    struct buf shown = {0};
    const char *summary;

    redact_value("summary", problem[SUMMARY], &shown);
    summary = buf_finish(&shown, &out->mem);
    text_rows_put_number(out, since_us);
    text_rows_put_number(out, now_us);
    text_rows_put_text(out, problem[NODE]);
    text_rows_put_number(out, r->info->options->node);
    text_rows_put_text(out, problem[SEVERITY]);
    text_rows_put_text(out, problem[ALERT]);
    text_rows_put_text(out, subject_of(problem[ALERT], summary, &out->mem));
    text_rows_put_text(out, summary);
    text_rows_put_text(out, problem[ACTION]);
}

static void note_problem(struct recorder *r, const char *const *problem)
{
    struct buf fields = {0};

    log_add_fields(&fields, "alert=%s", problem[ALERT]);
    timeline_add(r->timeline,
                 &(struct timeline_event){LOG_WARN, "problem.found", .fields = buf_bytes(&fields)});
    buf_fini(&fields);
}

void recorder_add_problems(struct recorder *r, const struct text_rows *problems)
{
    int64_t now_us = wall_clock_us();
    struct text_rows rows;

    init_rows(&rows, HISTORY_OF_PROBLEMS);
    for (size_t i = 0; i < text_rows_count(problems) && i < PROBLEMS_MAX; i++) {
        const char *const *p = text_rows_at(problems, i);
        int64_t since_us = p[SINCE] != NULL ? strtoll(p[SINCE], NULL, 10) : now_us;

        put_problem(r, p, since_us, now_us, &rows);
        if (since_us > r->problems_us)
            note_problem(r, p);
    }
    r->problems_us = now_us;
    journal_add(r->journal, HISTORY_OF_PROBLEMS, now_us, &rows);
    text_rows_fini(&rows);
}

static void record_outage(struct recorder *r, const struct outage *o, int64_t now_us)
{
    struct text_rows rows, problem;

    if (now_us - o->since_us < OUTAGE_MIN_S * (int64_t)US_PER_S)
        return;
    init_rows(&rows, HISTORY_OF_PROBLEMS);
    text_rows_init(&problem, ACTION + 1);
    problems_add_silent_node(o->node, &problem);
    put_problem(r, text_rows_at(&problem, 0), o->since_us, now_us, &rows);
    journal_add(r->journal, HISTORY_OF_PROBLEMS, now_us, &rows);
    text_rows_fini(&problem);
    text_rows_fini(&rows);
}

/* The two sides of a partition are matched by their times, so these are taken every second. */
static void follow_outages(struct recorder *r)
{
    struct outage found[STORE_NODES_MAX];
    node_id nodes[STORE_NODES_MAX];
    size_t n_nodes = store_node_ids(r->info->store, nodes), n = 0;
    int64_t now_us = wall_clock_us();

    for (size_t i = 0; i < n_nodes; i++) {
        bool is_up = nodes[i] == r->info->options->node || rpc_peer_up(r->info->rpc, nodes[i]);
        struct outage o = {nodes[i], now_us};

        for (size_t k = 0; k < r->n_outages; k++)
            if (r->outages[k].node == nodes[i])
                o = r->outages[k];
        if (is_up || r->n_seconds % RECORDER_WAITS_S == 0)
            record_outage(r, &o, now_us);
        if (!is_up)
            found[n++] = o;
    }
    memcpy(r->outages, found, n * sizeof *found);
    r->n_outages = n;
}

/* Sampling */

static void follow_catalog(struct recorder *r)
{
    struct catalog *now = sql_last_catalog(r->db);

    if (now != NULL && r->catalog != NULL && now->version > r->catalog->version)
        schema_watch_compare(r->catalog, now, r->timeline);
    catalog_unref(r->catalog);
    r->catalog = now;
}

static void sample_sessions(struct recorder *r)
{
    int64_t counts[WAIT_KINDS] = {0};

    busy_sessions_sample(sql_activities(r->db), &r->samples_mem, &r->samples, counts);
    for (int i = 0; i < WAIT_KINDS; i++)
        r->waits[i] += counts[i];
}

void recorder_take_waits(struct recorder *r, int64_t out[static WAIT_KINDS])
{
    for (int i = 0; i < WAIT_KINDS; i++)
        out[i] = atomic_exchange(&r->waits[i], 0);
}

static void record_waits(struct recorder *r)
{
    int64_t now_us = wall_clock_us();
    struct text_rows rows;

    init_rows(&rows, HISTORY_OF_WAITS);
    workload_wait_rows(&r->samples, r->info->options->node, r->catalog, now_us, &rows);
    journal_add(r->journal, HISTORY_OF_WAITS, now_us, &rows);
    text_rows_fini(&rows);
    ARRAY_FINI(&r->samples);
    arena_trim(&r->samples_mem);
}

static void record_statements(struct recorder *r)
{
    int64_t now_us = wall_clock_us();
    struct text_rows rows;

    init_rows(&rows, HISTORY_OF_STATEMENTS);
    workload_statement_rows(sql_statement_stats(r->db), r->catalog, now_us, &rows);
    journal_add(r->journal, HISTORY_OF_STATEMENTS, now_us, &rows);
    text_rows_fini(&rows);
}

/* A frozen process can only notice afterwards that it has not run. */
static void record_pause(struct recorder *r)
{
    int64_t slept_us = (mono_now() - r->slept_mono) / NS_PER_US;
    struct buf fields = {0};

    if (r->slept_mono == 0 || slept_us < (1 + PAUSE_MIN_S) * (int64_t)US_PER_S)
        return;
    log_add_fields(&fields, "seconds=%d", (int)(slept_us / US_PER_S));
    timeline_add(r->timeline, &(struct timeline_event){LOG_WARN, "node.paused", buf_bytes(&fields),
                                                       wall_clock_us() - slept_us, TT_VOID});
    buf_fini(&fields);
}

static int64_t sample_round(void *arg)
{
    int64_t next_mono = mono_now() + NS_PER_S, pause_ns;
    struct recorder *r = arg;

    record_pause(r);
    follow_catalog(r);
    follow_outages(r);
    sample_sessions(r);
    if (++r->n_seconds % RECORDER_WAITS_S == 0) {
        busy_sessions_find_blockers(sql_activities(r->db), &r->samples_mem, &r->samples);
        record_waits(r);
    }
    if (r->n_seconds % RECORDER_STATEMENTS_S == 0)
        record_statements(r);
    timeline_flush(r->timeline, r->journal);
    r->slept_mono = mono_now();
    pause_ns = next_mono - r->slept_mono;
    return pause_ns > NS_PER_MS ? pause_ns : NS_PER_MS;
}

/* Writing */

/* A clock that has jumped ahead must not make the history expire. */
static int64_t write_round(void *arg)
{
    struct recorder *r = arg;
    struct tt_interval now = tt_now(r->info->tt);
    int64_t passed_us = tt_is_void(now) ? 0 : now.earliest / NS_PER_US, wall_us = wall_clock_us();
    bool is_tight = store_read_only(r->info->store) ||
                    engine_spare_bytes(store_engine(r->info->store)) < SPARE_BYTES_MIN;

    journal_write(r->journal,
                  (struct journal_conditions){passed_us < wall_us ? passed_us : wall_us, is_tight});
    return NS_PER_S;
}

/* The start and the end of a run */

struct last_run {
    int64_t ended_us; /* the time of its last block; 0: there was no run */
    bool was_shut_down;
};

static void note_block(void *arg, int64_t time_us, struct bytes rows)
{
    struct last_run *run = arg;

    (void)rows;
    run->ended_us = time_us > run->ended_us ? time_us : run->ended_us;
}

static void note_event(void *arg, int64_t time_us, struct bytes block)
{
    struct last_run *run = arg;
    struct text_rows rows;

    note_block(run, time_us, block);
    init_rows(&rows, HISTORY_OF_EVENTS);
    if (text_rows_decode(block, &rows) && rows.n > 0) /* each run starts a new segment */
        run->was_shut_down |= same_text(rows.items[EVENT_NAME], "node.stopped");
    text_rows_fini(&rows);
}

/* A process cannot record its own death, so the next one does, at the time of its last sign. */
static void record_start(struct recorder *r)
{
    static const char crash[] = "message=\"the process ended without a shutdown within seconds\"";
    struct last_run run = {0};
    struct buf fields = {0};

    journal_read_newest(r->journal, HISTORY_OF_EVENTS, (struct block_visitor){note_event, &run});
    for (int kind = 0; kind < HISTORY_KINDS && run.ended_us != 0 && !run.was_shut_down; kind++)
        journal_read_newest(r->journal, (enum history_kind)kind,
                            (struct block_visitor){note_block, &run});
    if (run.ended_us != 0 && !run.was_shut_down)
        timeline_add(r->timeline,
                     &(struct timeline_event){LOG_ERROR, "node.crashed", bytes_str(crash),
                                              run.ended_us + 1, TT_VOID});
    log_add_fields(&fields, "release=%s", version_release());
    timeline_add(r->timeline,
                 &(struct timeline_event){LOG_INFO, "node.started", .fields = buf_bytes(&fields)});
    timeline_flush(r->timeline, r->journal);
    buf_fini(&fields);
}

enum status recorder_start(struct recorder *r, struct err *err)
{
    enum status st;

    record_start(r);
    r->has_started = true;
    TRY(rounds_start(&r->sampler, "mrd-sampler", sample_round, r, err));
    TRY(rounds_start(&r->writer, "mrd-journal", write_round, r, err));
out:
    return st;
}

void recorder_stop(struct recorder *r)
{
    rounds_stop(&r->sampler);
    rounds_stop(&r->writer);
}

void recorder_free(struct recorder *r)
{
    if (r->has_started) {
        follow_catalog(r);
        record_waits(r);
        record_statements(r);
        timeline_add(r->timeline,
                     &(struct timeline_event){LOG_INFO, "node.stopped", .fields = bytes_str("")});
        timeline_flush(r->timeline, r->journal);
        (void)write_round(r); /* there is no next round */
    }
    timeline_set_clock(r->timeline, NULL);
    journal_close(r->journal);
    catalog_unref(r->catalog);
    ARRAY_FINI(&r->samples);
    arena_fini(&r->samples_mem);
    free(r);
}
