#include "tools/meridiand/monitor/monitor.h"

#include <pthread.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/metrics_view.h"
#include "sql/services/monitoring.h"
#include "sql/session/audit_stream.h"
#include "sql/sysviews/virtual_imports.h"
#include "tools/meridiand/journal/query.h"
#include "tools/meridiand/journal/recorder.h"
#include "tools/meridiand/monitor/history.h"
#include "tools/meridiand/monitor/objective_watch.h"
#include "tools/meridiand/monitor/problems.h"
#include "tools/meridiand/rounds.h"

enum { CATALOG_WAIT_MS = 1000, IMPORTS_WAIT_MS = 1500 };

/* The numbers are sent to other nodes. */
enum report_kind { REPORT_PROBLEMS, REPORT_EVENTS, REPORT_SAMPLES, REPORT_TABLET_LOAD };
enum { N_REPORT_KINDS = REPORT_TABLET_LOAD + 1 };

/* Releases without a journal know no such report, and give an empty answer. */
static const uint8_t journal_question[] = {MONITOR_QUESTION, 0x40};

struct monitor {
    struct monitor_options o;
    struct history *history;
    struct problems *problems;
    struct objective_watch *objectives;
    struct recorder *recorder;
    struct rounds rounds;
    bool stopping; /* atomic */
    atomic_bool query_turn_is_taken;

    /* Owner: the thread of the rounds. */
    struct job_watch jobs;
    bool warm; /* a round has run; the first one sees links and clocks that are not up yet */

    pthread_mutex_t mu; /* a leaf; guards what follows */
    int64_t worker_rounds, worker_advanced_mono;
};

struct monitor *monitor_new(const struct monitor_options *options)
{
    struct monitor *m = xcalloc(1, sizeof *m);
    struct metrics *metrics = options->info->metrics;

    m->o = *options;
    m->history = history_new(metrics, options->info->options->node);
    m->problems = problems_new(options->info->options->node, sql_objectives(options->db));
    m->objectives = objective_watch_new(options->info, sql_objectives(options->db), options->log);
    m->recorder =
        recorder_new(options->info, options->db, events_timeline(options->events), options->log);
    m->worker_advanced_mono = mono_now();
    pthread_mutex_init(&m->mu, NULL);
    readings_publish(&(struct readings){0}, metrics);
    job_findings_publish(&(struct job_findings){0}, metrics);
    imports_register_gauges(metrics);
    audit_publish_metrics(options->db);
    metric_set(metrics_gauge(metrics, "meridian_process_start_time_seconds",
                             "Unix time at which the node started."),
               wall_clock_us() / (NS_PER_S / NS_PER_US));
    return m;
}

void monitor_free(struct monitor *m)
{
    if (m == NULL)
        return;
    recorder_free(m->recorder);
    job_watch_fini(&m->jobs);
    problems_free(m->problems);
    objective_watch_free(m->objectives);
    history_free(m->history);
    pthread_mutex_destroy(&m->mu);
    free(m);
}

/* An idle worker still runs a round every second. */
const char *monitor_stall(struct monitor *m)
{
    const int64_t limit = MONITOR_STALL_S * (int64_t)NS_PER_S;
    int64_t rounds = metrics_value(m->o.info->metrics, "meridian_worker_rounds_total");
    int64_t now = mono_now(), idle_ns;

    pthread_mutex_lock(&m->mu);
    if (rounds > m->worker_rounds) {
        m->worker_rounds = rounds;
        m->worker_advanced_mono = now;
    }
    idle_ns = now - m->worker_advanced_mono;
    pthread_mutex_unlock(&m->mu);
    if (store_log_busy_ns(m->o.info->store) > limit)
        return "a write to the log does not return";
    return idle_ns > limit ? "the worker thread makes no progress" : NULL;
}

static void record_sample(struct monitor *m, enum history_kind kind, int64_t time_us)
{
    struct text_rows rows;

    text_rows_init(&rows, history_tables[kind].view.n_columns);
    history_newest_rows(m->history, kind, &rows);
    journal_add(recorder_journal(m->recorder), kind, time_us, &rows);
    text_rows_fini(&rows);
}

static void take_sample(struct monitor *m, int64_t time_us, const struct readings *readings)
{
    int64_t waits[WAIT_KINDS];

    recorder_take_waits(m->recorder, waits);
    history_add(m->history, time_us, readings, waits);
    record_sample(m, HISTORY_OF_SAMPLES, time_us);
    record_sample(m, HISTORY_OF_TABLET_LOAD, time_us);
}

static void record_problems(struct monitor *m)
{
    struct text_rows rows;

    text_rows_init(&rows, status_table_by_name("problems")->view->n_columns);
    problems_rows(m->problems, &rows);
    recorder_add_problems(m->recorder, &rows);
    text_rows_fini(&rows);
}

static void judge(struct monitor *m, const struct readings *readings, struct arena *mem)
{
    struct txn_patience how = {mono_now() + CATALOG_WAIT_MS * (int64_t)NS_PER_MS, &m->stopping};
    struct job_findings jobs;

    job_watch_look(&m->jobs, m->o.info, m->o.backups, &how, mem, &jobs);
    problems_update(m->problems,
                    &(struct evidence){.info = m->o.info,
                                       .db = m->o.db,
                                       .how = &how,
                                       .mem = mem,
                                       .readings = readings,
                                       .jobs = &jobs,
                                       .mean_sync_ns = history_mean_sync_ns(m->history),
                                       .stall = monitor_stall(m)});
    record_problems(m);
    how.deadline_mono_ns = mono_now() + IMPORTS_WAIT_MS * (int64_t)NS_PER_MS;
    sql_update_import_gauges(m->o.db, &how);
}

/* Rounds start at multiples of the interval on the wall clock, so that the samples of different
 * nodes have equal times and can be added. */
static int64_t run_round(void *arg)
{
    const int64_t interval_us = HISTORY_INTERVAL_S * (int64_t)(NS_PER_S / NS_PER_US);
    int64_t time_us = (wall_clock_us() + interval_us / 2) / interval_us * interval_us, pause_us;
    struct monitor *m = arg;
    struct readings readings;
    struct arena mem;

    arena_init(&mem, 0);
    readings_take(m->o.info, &mem, &readings);
    readings_publish(&readings, m->o.info->metrics);
    audit_publish_metrics(m->o.db);
    take_sample(m, time_us, &readings);
    if (m->warm)
        judge(m, &readings, &mem);
    m->warm = true;
    arena_fini(&mem);
    pause_us = time_us + interval_us - wall_clock_us();
    if (pause_us < 0 || pause_us > 2 * interval_us) /* the clock has stepped */
        pause_us = interval_us;
    return pause_us * NS_PER_US;
}

enum status monitor_start(struct monitor *m, struct err *err)
{
    enum status st;

    TRY(objective_watch_start(m->objectives, err));
    TRY(recorder_start(m->recorder, err));
    TRY(rounds_start(&m->rounds, "mrd-monitor", run_round, m, err));
out:
    return st;
}

void monitor_stop(struct monitor *m)
{
    if (m == NULL)
        return;
    __atomic_store_n(&m->stopping, true, __ATOMIC_RELAXED);
    rounds_stop(&m->rounds);
    objective_watch_stop(m->objectives);
    recorder_stop(m->recorder);
}

/* Reports */

static const struct virtual_table *table_of(enum report_kind kind)
{
    switch (kind) {
    case REPORT_PROBLEMS:
        return status_table_by_name("problems")->view;
    case REPORT_EVENTS:
        return status_table_by_name("events")->view;
    case REPORT_SAMPLES:
        return &history_tables[HISTORY_OF_SAMPLES].view;
    case REPORT_TABLET_LOAD:
        break;
    }
    return &history_tables[HISTORY_OF_TABLET_LOAD].view;
}

static void own_rows(struct monitor *m, enum report_kind kind, int64_t since_us,
                     struct text_rows *out)
{
    text_rows_init(out, table_of(kind)->n_columns);
    switch (kind) {
    case REPORT_PROBLEMS:
        problems_rows(m->problems, out);
        break;
    case REPORT_EVENTS:
        events_rows(m->o.events, since_us, out);
        break;
    case REPORT_SAMPLES:
        history_rows(m->history, HISTORY_OF_SAMPLES, since_us, out);
        break;
    case REPORT_TABLET_LOAD:
        history_rows(m->history, HISTORY_OF_TABLET_LOAD, since_us, out);
        break;
    }
}

static void take_answer(void *arg, node_id node, enum status st, struct bytes answer)
{
    struct monitor_report *report = arg;

    if (st != ST_OK || (answer.len > 0 && !text_rows_decode(answer, &report->rows)))
        report->silent[report->n_silent++] = node;
}

static void ask_nodes(struct monitor *m, const node_id *nodes, size_t n, enum report_kind kind,
                      int64_t since_us, struct monitor_report *report)
{
    struct buf question = {0};

    buf_put_u8(&question, MONITOR_QUESTION);
    buf_put_u8(&question, (uint8_t)kind);
    buf_put_u64(&question, (uint64_t)since_us);
    peers_ask(m->o.peers, nodes, n, buf_bytes(&question),
              mono_now() + MONITOR_WAIT_MS * (int64_t)NS_PER_MS,
              (struct peers_told){take_answer, report});
    buf_fini(&question);
}

static void ask_other_nodes(struct monitor *m, enum report_kind kind, int64_t since_us,
                            struct monitor_report *report)
{
    const struct activity_peers *calls = peers_calls(m->o.peers);
    node_id nodes[STORE_NODES_MAX];
    size_t n = calls->nodes(calls->arg, nodes, STORE_NODES_MAX);

    ask_nodes(m, nodes, n, kind, since_us, report);
}

bool monitor_report(struct monitor *m, const char *name, int64_t since_us,
                    struct monitor_report *out)
{
    for (int i = 0; i < N_REPORT_KINDS; i++) {
        enum report_kind kind = (enum report_kind)i;

        if (strcmp(table_of(kind)->name, name) != 0)
            continue;
        *out = (struct monitor_report){.table = table_of(kind)};
        own_rows(m, kind, since_us, &out->rows);
        ask_other_nodes(m, kind, since_us, out);
        for (size_t k = 0; kind == REPORT_PROBLEMS && k < out->n_silent; k++)
            problems_add_silent_node(out->silent[k], &out->rows);
        text_rows_sort(&out->rows, kind == REPORT_PROBLEMS ? problems_compare : text_rows_by_time);
        return true;
    }
    return false;
}

/* The history */

/* Such a node's events are left out, because their fields may have values. */
static void ask_old_node(void *arg, node_id node, const struct history_query *query,
                         struct text_rows *out)
{
    enum history_kind kind = query->table->kind;
    struct monitor_report report = {.rows = *out};

    if (kind == HISTORY_OF_SAMPLES || kind == HISTORY_OF_TABLET_LOAD)
        ask_nodes(arg, &node, 1, kind == HISTORY_OF_SAMPLES ? REPORT_SAMPLES : REPORT_TABLET_LOAD,
                  query->from_us, &report);
    *out = report.rows;
}

static struct query_source source_of(struct monitor *m)
{
    return (struct query_source){.journal = recorder_journal(m->recorder),
                                 .peers = m->o.peers,
                                 .rpc = m->o.info->rpc,
                                 .turn_is_taken = &m->query_turn_is_taken,
                                 .prefix = bytes_of(journal_question, sizeof journal_question),
                                 .ask_old_node = ask_old_node,
                                 .arg = m};
}

void monitor_history(struct monitor *m, const struct history_query *query,
                     const struct txn_patience *how, const struct history_sink *sink)
{
    const struct query_source source = source_of(m);

    query_run(&source, query, how, sink);
}

bool monitor_answer(struct monitor *m, struct bytes question, struct buf *out)
{
    const struct query_source source = source_of(m);
    struct rd r = rd_of(question);
    struct text_rows rows;
    int64_t since_us;
    uint8_t kind;

    if (rd_u8(&r) != MONITOR_QUESTION)
        return false;
    kind = rd_u8(&r);
    if (bytes_starts(question, source.prefix)) {
        query_answer(&source, bytes_of(r.ptr, rd_left(&r)), out);
        return true;
    }
    since_us = (int64_t)rd_u64(&r);
    if (r.bad || kind >= N_REPORT_KINDS)
        return true; /* an empty answer: this release has no such report */
    own_rows(m, (enum report_kind)kind, since_us, &rows);
    if (kind == REPORT_PROBLEMS)
        problems_remove_objectives(&rows);
    text_rows_encode(&rows, out);
    text_rows_fini(&rows);
    return true;
}
