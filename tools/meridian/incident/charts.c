/* The section "Charts": inline SVG with a line for each node. */
#include <inttypes.h>

#include "tools/meridian/incident/html.h"
#include "tools/meridian/incident/sections.h"

enum { LEFT = 46, WIDTH = 300, TOP = 8, HEIGHT = 84, NODES_MAX = 256 };

static const char *const colors[] = {"#3b72f6", "#10b3a3", "#f59e0b", "#9061f9", "#ec5b94",
                                     "#38b2ec", "#84b625", "#ef6a3a", "#7c8aa5"};

enum unit { PER_SECOND, MICROSECONDS };

static const struct chart {
    const char *title;
    enum unit unit;
    const char *columns[5]; /* which are added */
} charts[] = {
    {"Statements per second", PER_SECOND, {"statements"}},
    {"Errors per second", PER_SECOND, {"errors"}},
    {"Statement latency, p99", MICROSECONDS, {"statement_p99_us"}},
    {"Sessions running", PER_SECOND, {"running_s"}},
    {"Sessions waiting", PER_SECOND, {"admission_s", "lock_s", "remote_s", "leader_s", "commit_s"}},
    {"Log sync, p99", MICROSECONDS, {"log_sync_p99_us"}},
    {"Round trip to the farthest node", MICROSECONDS, {"round_trip_us"}},
    {"Clock bound", MICROSECONDS, {"clock_bound_us"}},
    {"CPU time per second", PER_SECOND, {"cpu_us"}},
};

struct plot {
    struct facts *facts;
    int64_t nodes[NODES_MAX];
    size_t n_nodes;
    int64_t step_us; /* between samples */
};

/* Returns a negative number if the value is unknown. */
static double value_of(const struct chart *c, const struct fact *sample)
{
    int64_t interval_us = fact_number(sample, "interval_us");
    double sum = 0;

    for (size_t i = 0; i < sizeof c->columns / sizeof *c->columns && c->columns[i] != NULL; i++)
        sum += (double)fact_number(sample, c->columns[i]);
    if (c->unit == MICROSECONDS)
        return sum;
    return interval_us > 0 ? sum * 1e6 / (double)interval_us : -1;
}

static double x_of(const struct facts *f, int64_t time_us)
{
    double part = (double)(time_us - f->from_us) / (double)(f->to_us - f->from_us);

    return LEFT + WIDTH * (part < 0 ? 0 : part > 1 ? 1 : part);
}

static const char *color_of(size_t position)
{
    return colors[position % (sizeof colors / sizeof *colors)];
}

/* A gap in the samples leaves a gap in the line. */
static void put_line(const struct plot *p, const struct chart *c, size_t position, double peak,
                     struct buf *out)
{
    int64_t previous_us = 0;

    buf_printf(out, "<path stroke=\"%s\" d=\"", color_of(position));
    FACT_EACH (s, &p->facts->samples) {
        int64_t time_us = fact_number(s, "time");
        double value = fact_number(s, "node") == p->nodes[position] ? value_of(c, s) : -1;
        bool continues = time_us - previous_us <= p->step_us;

        if (value < 0)
            continue;
        buf_printf(out, continues ? "L%.1f %.1f" : "M%.1f %.1fh0", x_of(p->facts, time_us),
                   TOP + HEIGHT * (1 - value / peak));
        previous_us = time_us;
    }
    buf_printf(out, "\"/>\n");
}

static void put_label(int x, int y, const char *anchor, const char *text, struct buf *out)
{
    buf_printf(out, "<text x=\"%d\" y=\"%d\" ", x, y);
    html_put(out, "text-anchor=\"%s\">%s</text>\n", anchor, text);
}

static void put_axes(struct facts *f, const struct chart *c, double peak, struct buf *out)
{
    bool is_time = c->unit == MICROSECONDS || strstr(c->columns[0], "_us") != NULL;

    for (int y = TOP; y <= TOP + HEIGHT; y += HEIGHT / 2)
        buf_printf(out, "<line x1=\"%d\" x2=\"%d\" y1=\"%d\" y2=\"%d\"/>", LEFT, LEFT + WIDTH, y,
                   y);
    put_label(LEFT - 4, TOP + 3, "end",
              is_time ? format_duration(peak, &f->mem)
                      : arena_printf(&f->mem, peak < 10 ? "%.1f" : "%.0f", peak),
              out);
    put_label(LEFT - 4, TOP + HEIGHT + 3, "end", "0", out);
    put_label(LEFT, TOP + HEIGHT + 14, "start", incident_time(f, f->from_us), out);
    put_label(LEFT + WIDTH, TOP + HEIGHT + 14, "end", incident_time(f, f->to_us), out);
}

static void put_chart(const struct plot *p, const struct chart *c, int64_t cause_us,
                      struct buf *out)
{
    double peak = 1, x = x_of(p->facts, cause_us);

    FACT_EACH (s, &p->facts->samples)
        peak = value_of(c, s) > peak ? value_of(c, s) : peak;
    html_put(out, "<div><h3>%s</h3><svg role=img aria-label=\"%s\" ", c->title, c->title);
    buf_printf(out, "viewBox=\"0 0 %d %d\">\n", LEFT + WIDTH + 4, TOP + HEIGHT + 18);
    put_axes(p->facts, c, peak, out);
    if (cause_us != 0)
        buf_printf(out, "<line class=cause x1=\"%.1f\" x2=\"%.1f\" y1=\"%d\" y2=\"%d\"/>\n", x, x,
                   TOP, TOP + HEIGHT);
    for (size_t i = 0; i < p->n_nodes; i++)
        put_line(p, c, i, peak, out);
    html_put(out, "</svg></div>\n");
}

static void add_node(struct plot *p, int64_t node)
{
    size_t at = 0;

    while (at < p->n_nodes && p->nodes[at] < node)
        at++;
    if (p->n_nodes == NODES_MAX || (at < p->n_nodes && p->nodes[at] == node))
        return;
    memmove(&p->nodes[at + 1], &p->nodes[at], (p->n_nodes++ - at) * sizeof *p->nodes);
    p->nodes[at] = node;
}

void incident_put_charts(struct facts *f, int64_t cause_us, struct buf *out)
{
    struct plot p = {.facts = f, .step_us = f->to_us - f->from_us};

    FACT_EACH (s, &f->samples) {
        int64_t gap_us =
            s > f->samples.rows ? fact_number(s, "time") - fact_number(s - 1, "time") : 0;

        p.step_us = gap_us > 0 && gap_us < p.step_us ? gap_us : p.step_us;
        add_node(&p, fact_number(s, "node"));
    }
    html_put(out, "<p class=muted>");
    for (size_t i = 0; i < p.n_nodes; i++)
        buf_printf(out, "<b style=\"color:%s\">Node %" PRId64 "</b> &nbsp;", color_of(i),
                   p.nodes[i]);
    html_put(out, "A gap means no value.%s</p>\n<div class=charts>\n",
             cause_us != 0 ? " The dashed line is the likely cause." : "");
    for (size_t i = 0; i < sizeof charts / sizeof *charts; i++)
        put_chart(&p, &charts[i], cause_us, out);
    html_put(out, "</div>\n");
}
