#include "sql/sysviews/virtual_objectives.h"

#include <math.h>

#include "base/clock.h"
#include "sql/services/objectives/objectives.h"
#include "sql/sysviews/virtual.h"

static const struct virtual_column columns[] = {{"kind", TYPE_TEXT},
                                                {"name", TYPE_TEXT},
                                                {"objective", TYPE_TEXT},
                                                {"target_percent", TYPE_FLOAT8},
                                                {"threshold_ms", TYPE_FLOAT8},
                                                {"state", TYPE_TEXT},
                                                {"statements", TYPE_INT8},
                                                {"bad_statements", TYPE_INT8},
                                                {"budget_left_percent", TYPE_FLOAT8},
                                                {"burn_5m", TYPE_FLOAT8},
                                                {"burn_30m", TYPE_FLOAT8},
                                                {"burn_1h", TYPE_FLOAT8},
                                                {"burn_6h", TYPE_FLOAT8},
                                                {"burn_3d", TYPE_FLOAT8}};

/* Rounds to a multiple of 1 / scale. Adding 0 turns a negative zero into a plain one. */
static struct datum rounded(double value, double scale)
{
    return (struct datum){.type = TYPE_FLOAT8, .d = round(value * scale) / scale + 0.0};
}

static void put_objective(const struct objective_status *o, struct virtual_rows *out)
{
    const struct objective_spec *spec = &o->spec;
    const struct tally total = o->windows[WINDOW_30D];
    struct datum *row = virtual_row(out);

    *row++ = virtual_text(objective_tenant_kind(spec));
    *row++ = virtual_text(arena_strndup(out->mem, spec->name, strlen(spec->name)));
    *row++ = virtual_text(objective_kind_name(spec));
    *row++ = rounded(100 - spec->allowed_ppm / 1e4, 1e4);
    *row++ = spec->threshold_ns == 0 ? datum_null(TYPE_FLOAT8)
                                     : rounded((double)spec->threshold_ns / NS_PER_MS, 1e3);
    *row++ = virtual_text(budget_state_name(o->state));
    *row++ = virtual_number((int64_t)(total.good + total.bad));
    *row++ = virtual_number((int64_t)total.bad);
    *row++ = rounded(100 * budget_remaining(o->windows, spec->allowed_ppm), 100);
    for (int w = 0; w < BURN_WINDOWS; w++)
        *row++ = rounded(budget_burn_rate(o->windows[w], spec->allowed_ppm), 100);
}

static enum status fill_objectives(const struct virtual_source *from, struct virtual_rows *out,
                                   struct err *err)
{
    const struct func_env *env = from->env;
    struct objective_report report;

    (void)err;
    if (env->objectives == NULL)
        return ST_OK;
    objectives_report(env->objectives, env->user, &report);
    for (size_t i = 0; report.n > 0 && i < report.n_silent; i++)
        env->catalog->warn(
            env->catalog->arg,
            arena_printf(out->mem, "node %u does not answer: its latest statements may be missing",
                         report.silent[i]));
    for (size_t i = 0; i < report.n; i++)
        put_objective(&report.items[i], out);
    ARRAY_FINI(&report);
    return ST_OK;
}

const struct virtual_table virtual_objectives_view = {
    "meridian", "objectives", columns, sizeof columns / sizeof columns[0], fill_objectives, 0};

static bool is_about_any(struct bytes summary, const struct objective_report *report)
{
    struct buf subject = {0};
    bool found = false;

    for (size_t i = 0; i < report->n && !found; i++) {
        buf_reset(&subject);
        objective_put_subject(&report->items[i].spec, &subject);
        found = bytes_starts(summary, buf_bytes(&subject));
    }
    buf_fini(&subject);
    return found;
}

void virtual_hide_objective_problems(const struct virtual_source *from, struct virtual_rows *io)
{
    enum { ALERT = 1, SUMMARY = 4 };
    struct objective_report visible = {0};
    size_t n_kept = 0;

    if (from->env->objectives != NULL)
        objectives_report(from->env->objectives, from->env->user, &visible);
    for (size_t i = 0; i < io->n; i++) {
        const struct datum *row = io->rows[i];

        if (!bytes_starts(row[ALERT].s, bytes_str(OBJECTIVE_ALERT_PREFIX)) ||
            is_about_any(row[SUMMARY].s, &visible))
            io->rows[n_kept++] = io->rows[i];
    }
    io->n = n_kept;
    ARRAY_FINI(&visible);
}
