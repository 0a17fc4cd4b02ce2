#include "base/text.h"
#include "tools/meridian/incident/html.h"
#include "tools/meridian/incident/sections.h"

enum { CAUSES_SHOWN_MAX = 8, ROWS_SHOWN_MAX = 100, ECHO_S = 30 };

const char *incident_time(struct facts *f, int64_t us)
{
    const int64_t day_us = SECONDS(24 * 3600);
    bool is_one_day = f->from_us / day_us == f->to_us / day_us && us / day_us == f->to_us / day_us;

    return format_time(us, is_one_day ? "%T" : "%b %d %T", &f->mem);
}

/* Counts the node's events that are like this one, among those from `first` up to it. */
static size_t count_alike(const struct fact *first, const struct fact *event,
                          const struct fact *of_node)
{
    size_t n = 0;

    for (const struct fact *e = first; e < event; e++)
        n += facts_agree(e, of_node, "node") && facts_agree(e, event, "fields");
    return n;
}

/* Every node reports each such change. A second change of one object looks like the first, so an
 * event is an echo only if another node is ahead in reporting them. */
bool incident_event_is_echo(const struct facts *f, const struct fact *event)
{
    int64_t since_us = fact_number(event, "time") - SECONDS(ECHO_S);
    const struct fact *first = event;
    size_t n_own;

    if (!text_in_list(bytes_str(fact_text(event, "event")),
                      "schema.changed version.changed cluster.mode_changed"))
        return false;
    while (first > f->events.rows && fact_number(first - 1, "time") > since_us)
        first--;
    n_own = count_alike(first, event, event);
    for (const struct fact *e = first; e < event; e++)
        if (facts_agree(e, event, "fields") && count_alike(first, event, e) > n_own)
            return true;
    return false;
}

static void put_cause(struct facts *f, const struct cause *c, struct buf *out)
{
    html_put(out, "<article><h3>%s</h3>\n<p><span class=muted>%s</span> %s</p>\n", c->title,
             incident_time(f, c->time_us), c->evidence);
    if (c->statement != NULL)
        html_put(out, "<p><code>%s</code></p>\n", c->statement);
    if (c->action != NULL)
        html_put(out, "<p class=muted>%s</p>\n", c->action);
    html_put(out, "</article>\n");
}

static void put_causes(struct facts *f, const struct causes *causes, struct buf *out)
{
    if (causes->n == 0)
        html_put(out,
                 "<p>No rule has found a cause in this range. It may have begun earlier.</p>\n");
    if (causes->n > 1)
        html_put(out, "<p class=muted>The earliest is first. The others may follow from it.</p>\n");
    for (size_t i = 0; i < causes->n && i < CAUSES_SHOWN_MAX; i++)
        put_cause(f, &causes->items[i], out);
    if (causes->n > CAUSES_SHOWN_MAX)
        buf_printf(out, "<p class=muted>%zu later ones are left out.</p>\n",
                   causes->n - CAUSES_SHOWN_MAX);
}

/* Ends a table that has been begun for its first row. */
static void end_table(size_t n_rows, const char *if_empty, struct buf *out)
{
    if (n_rows > 0)
        html_put(out, "</table>\n");
    else if (if_empty != NULL)
        html_put(out, "<p>%s</p>\n", if_empty);
    if (n_rows > ROWS_SHOWN_MAX)
        buf_printf(out, "<p class=muted>%zu later ones are left out.</p>\n",
                   n_rows - ROWS_SHOWN_MAX);
}

/* Counts a row, and returns whether it is shown. */
static bool begin_row(size_t *io_n_rows, const char *header, struct buf *out)
{
    if ((*io_n_rows)++ == 0)
        buf_printf(out, "<table><tr>%s</tr>\n", header);
    return *io_n_rows <= ROWS_SHOWN_MAX;
}

static bool is_change(const struct fact *event)
{
    if (strstr(fact_text(event, "fields"), "kind=\"delete range\"") != NULL) /* it runs by itself */
        return false;
    return text_in_list(bytes_str(fact_text(event, "event")),
                        "schema.changed node.started node.stop node.crashed node.decommissioned "
                        "config.reloaded config.restart_needed version.changed job.taken "
                        "cluster.mode_changed standby.promoted restore.finished store.key_rotated "
                        "drill.cut rpc.parted rpc.moved");
}

static void put_changes(struct facts *f, struct buf *out)
{
    size_t n_events = 0, n_statements = 0;

    FACT_EACH (e, &f->events)
        if (is_change(e) && !incident_event_is_echo(f, e) &&
            begin_row(&n_events, "<th>Time<th>Node<th>Change<th>Details", out))
            html_put(out, "<tr><td>%s<td>%s<td><b>%s</b><td class=wide><code>%s</code>\n",
                     incident_time(f, fact_number(e, "time")),
                     fact_is(e, "event", "schema.changed") ? "all" : fact_text(e, "node"),
                     fact_text(e, "event"), fact_text(e, "fields"));
    end_table(n_events, NULL, out);
    FACT_EACH (s, &f->statements)
        if (statement_is_change(fact_text(s, "statement")) &&
            begin_row(&n_statements,
                      "<th>Ended by<th>Role<th>Statement<th class=n>Calls<th class=n>Errors", out))
            html_put(out,
                     "<tr><td>%s<td>%s<td class=wide><code>%s</code><td class=n>%s<td class=n>%s\n",
                     incident_time(f, fact_number(s, "first_time")), fact_text(s, "user_name"),
                     fact_text(s, "statement"), fact_text(s, "calls"), fact_text(s, "errors"));
    end_table(n_statements, n_events == 0 ? "No change was recorded." : NULL, out);
}

static bool is_objective(const struct fact *problem)
{
    return bytes_starts(bytes_str(fact_text(problem, "alert")), bytes_str("MeridianObjective"));
}

/* Every node reports the objectives of the whole cluster. */
static bool is_first_of_objective(const struct fact *problem)
{
    if (!is_objective(problem))
        return false;
    for (const struct fact *p = problem->table->rows; p < problem; p++)
        if (facts_agree(p, problem, "alert") && facts_agree(p, problem, "subject") &&
            fact_number(p, "last_time") >= fact_number(problem, "since"))
            return false;
    return true;
}

static bool is_other_problem(const struct fact *problem)
{
    return !is_objective(problem);
}

static void put_problems(struct facts *f, bool (*is_shown)(const struct fact *problem),
                         const char *if_empty, struct buf *out)
{
    size_t n = 0;

    FACT_EACH (p, &f->problems)
        if (is_shown(p) && begin_row(&n, "<th>From<th>To<th>Seen by<th>Alert<th>Summary", out))
            html_put(out, "<tr><td>%s<td>%s<td>%s<td class=\"%s\"><b>%s</b><td class=wide>%s\n",
                     incident_time(f, fact_number(p, "since")),
                     incident_time(f, fact_number(p, "last_time")), fact_text(p, "reported_by"),
                     fact_text(p, "severity"), fact_text(p, "alert"), fact_text(p, "summary"));
    end_table(n, if_empty, out);
}

static void put_header(struct facts *f, struct buf *out)
{
    const char *title =
        arena_printf(&f->mem, "Incident from %s to %s UTC",
                     format_time(f->from_us, "%F %T", &f->mem), incident_time(f, f->to_us));

    html_begin(out, title);
    html_put(out, "<h1>%s</h1>\n", title);
    if (f->is_restricted)
        html_put(out, "<p class=warn>This page has only the statements and waits of one role. The "
                      "rest requires pg_monitor.</p>\n");
    else if (f->samples.n == 0)
        html_put(out, "<p class=warn>No node has samples of this range.</p>\n");
    for (size_t i = 0; i < f->n_warnings; i++)
        html_put(out, "<p class=warn>Incomplete: %s.</p>\n", f->warnings[i]);
}

static void next_section(const char *id, const char *title, struct buf *out)
{
    html_put(out, "</section>\n<section id=%s><h2>%s</h2>\n", id, title);
}

void incident_put_page(struct facts *f, const struct causes *causes, struct buf *out)
{
    put_header(f, out);
    html_put(out, "<section id=cause><h2>Likely cause</h2>\n");
    put_causes(f, causes, out);
    next_section("changes", "What changed", out);
    put_changes(f, out);
    if (!f->is_restricted) {
        next_section("objectives", "Which objective was missed", out);
        put_problems(f, is_first_of_objective, "No missed objective was reported.", out);
    }
    next_section("affected", "Who was affected", out);
    incident_put_affected(f, out);
    if (!f->is_restricted) {
        next_section("problems", "Problems", out);
        put_problems(f, is_other_problem, "No problem was reported.", out);
        next_section("charts", "Charts", out);
        incident_put_charts(f, causes->n > 0 ? causes->items[0].time_us : 0, out);
        next_section("timeline", "Timeline of all nodes", out);
        incident_put_timeline(f, out);
    }
    html_put(out, "</section>\n</body>\n</html>\n");
}
