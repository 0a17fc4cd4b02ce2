#include "tools/meridiand/monitor/objective_watch.h"

#include "base/check.h"
#include "base/clock.h"
#include "sql/services/objectives/objectives.h"
#include "storage/log/node_note.h"
#include "tools/meridiand/monitor/rows.h"
#include "tools/meridiand/rounds.h"

enum {
    ROUND_MS = 1000,
    SAVE_PAUSE_S = 5,
    SAVE_BYTES_PER_S = 32 * 1024 /* a large state is saved less often */
};

struct objective_watch {
    const struct cluster_info *info;
    struct objectives *objectives;
    struct logger *log;
    struct metric *in_state[BUDGET_STATES]; /* NULL for BUDGET_OK */
    struct rounds rounds;

    /* Owner: the thread of the rounds, while it runs. */
    uint64_t saved_revision;
    int64_t save_after_mono;
    bool save_has_failed;
};

static int64_t wall_clock_ms(void)
{
    return wall_clock_us() / (NS_PER_MS / NS_PER_US);
}

static void load(struct objective_watch *w)
{
    struct buf saved = {0};
    struct err err;
    enum status st = node_note_read(store_engine(w->info->store), NOTE_OBJECTIVES, &saved, &err);

    if (!objectives_start(w->objectives, w->info->options->node, buf_bytes(&saved),
                          wall_clock_ms()))
        st = err_set(&err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                     "the saved counts of objectives are malformed");
    if (st != ST_OK && st != ST_NOTFOUND)
        log_err(w->log, LOG_WARN, "objectives.load_failed", &err);
    buf_fini(&saved);
}

static void save(struct objective_watch *w)
{
    struct store *store = w->info->store;
    uint64_t revision = w->saved_revision;
    struct buf state = {0};
    struct err err;
    enum status st;

    /* The space that is left on a full disk is for the log. */
    if (store_read_only(store) || !objectives_save(w->objectives, &revision, &state))
        return;
    st = node_note_write(store_engine(store), NOTE_OBJECTIVES, buf_bytes(&state), &err);
    if (st == ST_OK)
        w->saved_revision = revision;
    else if (!w->save_has_failed)
        log_err(w->log, LOG_WARN, "objectives.save_failed", &err);
    w->save_has_failed = st != ST_OK;
    w->save_after_mono =
        mono_now() + (int64_t)(SAVE_PAUSE_S + state.len / SAVE_BYTES_PER_S) * NS_PER_S;
    buf_fini(&state);
}

static void publish(struct objective_watch *w)
{
    int64_t n[BUDGET_STATES] = {0};
    struct objective_report report;

    objectives_report(w->objectives, NULL, &report);
    for (size_t i = 0; i < report.n; i++)
        n[report.items[i].state]++;
    for (int state = BUDGET_OK + 1; state < BUDGET_STATES; state++)
        metric_set(w->in_state[state], n[state]);
    ARRAY_FINI(&report);
}

/* The exchange comes first. After a crash it returns this node's unsaved counts, and new counts
 * must be added to those. */
static int64_t run_round(void *arg)
{
    struct objective_watch *w = arg;

    objectives_exchange(w->objectives);
    objectives_collect(w->objectives, wall_clock_ms());
    publish(w);
    if (mono_now() >= w->save_after_mono)
        save(w);
    return ROUND_MS * (int64_t)NS_PER_MS;
}

struct objective_watch *objective_watch_new(const struct cluster_info *info,
                                            struct objectives *objectives, struct logger *log)
{
    struct objective_watch *w = xcalloc(1, sizeof *w);

    *w = (struct objective_watch){.info = info, .objectives = objectives, .log = log};
    w->in_state[BUDGET_SLOW_BURN] = metrics_gauge(info->metrics, "meridian_objectives_slow_burn",
                                                  "Objectives whose error budget burns slowly.");
    w->in_state[BUDGET_MISSED] =
        metrics_gauge(info->metrics, "meridian_objectives_missed",
                      "Objectives whose error budget is overspent, and does not burn fast.");
    w->in_state[BUDGET_FAST_BURN] = metrics_gauge(info->metrics, "meridian_objectives_fast_burn",
                                                  "Objectives whose error budget burns fast.");
    load(w);
    publish(w);
    return w;
}

enum status objective_watch_start(struct objective_watch *w, struct err *err)
{
    return rounds_start(&w->rounds, "mrd-objectives", run_round, w, err);
}

void objective_watch_stop(struct objective_watch *w)
{
    rounds_stop(&w->rounds);
}

void objective_watch_free(struct objective_watch *w)
{
    objectives_collect(w->objectives, wall_clock_ms());
    save(w);
    free(w);
}

/* Metrics with labels, which the registry does not have */

/* Leaves the list of labels open. */
static void put_labels(const char *metric, const struct objective_spec *spec, struct buf *out)
{
    buf_printf(out, "%s{kind=\"%s\",name=\"", metric, objective_tenant_kind(spec));
    for (const char *p = spec->name; *p != '\0'; p++) {
        if (*p == '\\' || *p == '"' || *p == '\n')
            buf_put_u8(out, '\\');
        buf_put_u8(out, *p == '\n' ? 'n' : (uint8_t)*p);
    }
    buf_printf(out, "\",objective=\"%s\"", objective_kind_name(spec));
}

static void put_header(const char *metric, const char *help, struct buf *out)
{
    buf_printf(out, "# HELP %s %s\n# TYPE %s gauge\n", metric, help, metric);
}

void objective_metrics_text(struct objectives *objectives, struct buf *out)
{
    static const char budget[] = "meridian_objective_budget_left_ratio";
    static const char burn[] = "meridian_objective_burn_rate";
    struct objective_report report;

    objectives_report(objectives, NULL, &report);
    put_header(budget, "Unspent share of an objective's error budget; negative if overspent.", out);
    for (size_t i = 0; i < report.n; i++) {
        const struct objective_status *o = &report.items[i];

        put_labels(budget, &o->spec, out);
        buf_printf(out, "} %.6g\n", budget_remaining(o->windows, o->spec.allowed_ppm));
    }
    put_header(burn, "Share of bad statements in a window, divided by the allowed share.", out);
    for (size_t i = 0; i < report.n; i++) {
        const struct objective_status *o = &report.items[i];

        for (int w = 0; w < BURN_WINDOWS; w++) {
            put_labels(burn, &o->spec, out);
            buf_printf(out, ",window=\"%s\"} %.6g\n", budget_window_name((enum budget_window)w),
                       budget_burn_rate(o->windows[w], o->spec.allowed_ppm));
        }
    }
    ARRAY_FINI(&report);
}
