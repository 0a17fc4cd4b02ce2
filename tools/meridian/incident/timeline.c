/* The section "Timeline": the events of all nodes, ordered by their clock intervals. */
#include <inttypes.h>

#include "tools/meridian/incident/html.h"
#include "tools/meridian/incident/sections.h"

enum { ROWS_SHOWN_MAX = 500 };

struct entry {
    const struct fact *event;
    int64_t time_us;  /* the middle of its interval; without one, the node's wall clock */
    int64_t error_us; /* half the interval; -1 without one */
};

struct entries {
    ARRAY_OF(struct entry)
};

static struct entry entry_of(const struct fact *event)
{
    int64_t earliest = fact_number(event, "earliest"), latest = fact_number(event, "latest");

    if (earliest < 0 || latest < earliest)
        return (struct entry){event, fact_number(event, "time"), -1};
    return (struct entry){event, earliest + (latest - earliest) / 2, (latest - earliest + 1) / 2};
}

/* Of two intervals that do not overlap, the earlier one has the earlier middle. */
static int by_middle(const void *a, const void *b)
{
    const struct entry *x = a, *y = b;

    if (x->time_us != y->time_us)
        return x->time_us < y->time_us ? -1 : 1;
    return (x->event > y->event) - (x->event < y->event);
}

/* Returns whether the entry may have happened before one of another node that is listed earlier. */
static bool may_precede(const struct entries *all, const struct entry *e)
{
    for (const struct entry *p = all->items; p < e; p++)
        if (p->error_us >= 0 && p->time_us + p->error_us >= e->time_us - e->error_us &&
            !facts_agree(p->event, e->event, "node"))
            return true;
    return false;
}

static const char *bound_of(struct facts *f, const struct entries *all, const struct entry *e)
{
    if (e->error_us < 0)
        return "no bound";
    if (e->error_us == 0)
        return "exact";
    return arena_printf(&f->mem, "\u00b1%s%s", format_duration((double)e->error_us, &f->mem),
                        may_precede(all, e) ? " \u2195" : "");
}

static void put_entry(struct facts *f, const struct entries *all, const struct entry *e,
                      size_t n_alike, struct buf *out)
{
    html_put(out, "<tr><td>%s.%s<td class=muted>%s<td>%s<td class=\"%s\"><b>%s</b>",
             incident_time(f, e->time_us),
             arena_printf(&f->mem, "%03" PRId64, e->time_us % SECONDS(1) / 1000),
             bound_of(f, all, e),
             fact_is(e->event, "event", "schema.changed") ? "all" : fact_text(e->event, "node"),
             fact_text(e->event, "level"), fact_text(e->event, "event"));
    html_put(out, "<td class=wide><code>%s</code>", fact_text(e->event, "fields"));
    if (n_alike > 0)
        buf_printf(out, " <small>and %zu more within a second</small>", n_alike);
    html_put(out, "\n");
}

static size_t count_alike(const struct entries *all, size_t first)
{
    const struct entry *e = &all->items[first];
    size_t n = 0;

    while (first + n + 1 < all->n && e[n + 1].time_us - e->time_us < SECONDS(1) &&
           facts_agree(e[n + 1].event, e->event, "node") &&
           facts_agree(e[n + 1].event, e->event, "event"))
        n++;
    return n > 1 ? n : 0;
}

void incident_put_timeline(struct facts *f, struct buf *out)
{
    struct entries all = {0};
    size_t i = 0;

    FACT_EACH (e, &f->events)
        if (!incident_event_is_echo(f, e))
            *ARRAY_PUSH(&all) = entry_of(e);
    if (all.n == 0) {
        html_put(out, "<p>No event was recorded.</p>\n");
        return;
    }
    qsort(all.items, all.n, sizeof *all.items, by_middle);
    html_put(out, "<p class=muted>The order is certain, except that an event with \u2195 overlaps "
                  "an earlier one of another node, and that one without a bound is placed by its "
                  "node's wall clock.</p>\n"
                  "<table><tr><th>Time<th>Bound<th>Node<th>Event<th>Details</tr>\n");
    for (size_t n_rows = 0; i < all.n && n_rows < ROWS_SHOWN_MAX; n_rows++) {
        size_t n_alike = count_alike(&all, i);

        put_entry(f, &all, &all.items[i], n_alike, out);
        i += 1 + n_alike;
    }
    html_put(out, "</table>\n");
    if (i < all.n)
        buf_printf(out, "<p class=muted>%zu later events are left out.</p>\n", all.n - i);
    ARRAY_FINI(&all);
}
