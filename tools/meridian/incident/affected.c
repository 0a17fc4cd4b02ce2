/* The section "Who was affected": roles, their statements, and what their sessions waited for. */
#include <inttypes.h>

#include "tools/meridian/incident/html.h"
#include "tools/meridian/incident/sections.h"

enum { ROLES_MAX = 1000, ROLES_SHOWN_MAX = 20, ROWS_SHOWN_MAX = 10, BUSY_CALLS = 100 };

struct totals {
    int64_t calls, errors, retries, total_us;
};

struct party {
    const struct fact *example;
    struct totals during, before;
    int64_t waited_s;
};

struct parties {
    ARRAY_OF(struct party)
};

static struct party *find_party(struct parties *all, const struct fact *row)
{
    for (size_t i = 0; i < all->n; i++)
        if (facts_agree(all->items[i].example, row, "user_id") &&
            facts_agree(all->items[i].example, row, "database_name"))
            return &all->items[i];
    if (all->n == ROLES_MAX)
        return NULL;
    *ARRAY_PUSH(all) = (struct party){.example = row};
    return &all->items[all->n - 1];
}

static void count(struct totals *t, const struct fact *statement)
{
    t->calls += fact_number(statement, "calls");
    t->errors += fact_number(statement, "errors");
    t->retries += fact_number(statement, "retries");
    t->total_us += fact_number(statement, "total_us");
}

static void collect(const struct facts *f, struct parties *all)
{
    struct party *p;
    size_t n_active;

    FACT_EACH (s, &f->statements)
        if ((p = find_party(all, s)) != NULL)
            count(&p->during, s);
    FACT_EACH (w, &f->waits)
        if ((p = find_party(all, w)) != NULL && !fact_is(w, "wait", "running"))
            p->waited_s += fact_number(w, "seconds");
    n_active = all->n;
    FACT_EACH (s, &f->before.statements)
        if ((p = find_party(all, s)) != NULL)
            count(&p->before, s);
    for (size_t i = all->n; i-- > n_active;) /* a busy role that has fallen silent stays */
        if (all->items[i].before.calls < BUSY_CALLS)
            ARRAY_REMOVE(all, i);
}

static int descending(int64_t a, int64_t b)
{
    return (a < b) - (a > b);
}

static int worst_party_first(const void *a, const void *b)
{
    const struct party *x = a, *y = b;
    int order = descending(x->during.errors, y->during.errors);

    order = order != 0 ? order : descending(x->waited_s, y->waited_s);
    return order != 0 ? order : descending(x->during.total_us, y->during.total_us);
}

/* A trusted client may run statements before the node knows its role. */
static const char *role_of(const struct fact *row)
{
    return fact_is(row, "user_name", "") ? "(unknown)" : fact_text(row, "user_name");
}

static const char *mean_of(struct facts *f, const struct totals *t)
{
    return format_duration(t->calls > 0 ? (double)t->total_us / (double)t->calls : -1, &f->mem);
}

static void put_parties(struct facts *f, const struct parties *all, struct buf *out)
{
    html_put(out, "<table><tr><th>Role<th class=wide>Database<th class=n>Calls<th class=n>Errors"
                  "<th class=n>Retries<th class=n>Mean<th class=n>Mean in the hour before"
                  "<th class=n>Waited</tr>\n");
    for (const struct party *p = all->items;
         p < all->items + all->n && p < all->items + ROLES_SHOWN_MAX; p++) {
        html_put(out, "<tr><td><b>%s</b><td>%s", role_of(p->example),
                 fact_text(p->example, "database_name"));
        buf_printf(out, "<td class=n>%" PRId64 "<td class=\"n%s\">%" PRId64 "<td class=n>%" PRId64,
                   p->during.calls, p->during.errors > 0 ? " error" : "", p->during.errors,
                   p->during.retries);
        html_put(out, "<td class=n>%s<td class=n>%s<td class=n>%s\n", mean_of(f, &p->during),
                 mean_of(f, &p->before), format_duration((double)SECONDS(p->waited_s), &f->mem));
    }
    html_put(out, "</table>\n");
    if (all->n > ROLES_SHOWN_MAX)
        buf_printf(out, "<p class=muted>%zu more are left out.</p>\n", all->n - ROLES_SHOWN_MAX);
}

static int worst_row_first(const void *a, const void *b)
{
    int order = descending(fact_number(a, "errors"), fact_number(b, "errors"));

    order = order != 0 ? order : descending(fact_number(a, "seconds"), fact_number(b, "seconds"));
    return order != 0 ? order : descending(fact_number(a, "total_us"), fact_number(b, "total_us"));
}

/* Returns the worst statements or waits, as a table of their own. */
static struct fact_table worst_of(struct facts *f, const struct fact_table *table)
{
    struct fact_table worst = *table;

    worst.rows = arena_alloc(&f->mem, (table->n + 1) * sizeof *worst.rows);
    memcpy(worst.rows, table->rows, table->n * sizeof *worst.rows);
    qsort(worst.rows, worst.n, sizeof *worst.rows, worst_row_first);
    worst.n = worst.n < ROWS_SHOWN_MAX ? worst.n : ROWS_SHOWN_MAX;
    return worst;
}

static const char *duration_of(struct facts *f, const struct fact *row, const char *column)
{
    return format_duration((double)fact_number(row, column), &f->mem);
}

static void put_statements(struct facts *f, struct buf *out)
{
    const struct fact_table worst = worst_of(f, &f->statements);

    html_put(out, "<h4>Statements, the worst first</h4>\n"
                  "<table><tr><th>Role<th>Statement<th class=n>Calls<th class=n>Errors"
                  "<th class=n>Total<th class=n>Worst p99</tr>\n");
    FACT_EACH (s, &worst)
        html_put(out,
                 "<tr><td>%s<td class=wide><code>%s</code><td class=n>%s<td class=n>%s"
                 "<td class=n>%s<td class=n>%s\n",
                 role_of(s), fact_text(s, "statement"), fact_text(s, "calls"),
                 fact_text(s, "errors"), duration_of(f, s, "total_us"),
                 duration_of(f, s, "worst_p99_us"));
    html_put(out, "</table>\n");
}

static void put_waits(struct facts *f, struct buf *out)
{
    const struct fact_table worst = worst_of(f, &f->waits);

    html_put(out, "<h4>Longest waits</h4>\n"
                  "<table><tr><th>Role<th>Application<th>Node<th>Statement<th>Wait"
                  "<th>Blocker<th class=n>Seconds</tr>\n");
    FACT_EACH (w, &worst)
        html_put(
            out,
            "<tr><td>%s<td>%s<td>%s<td class=wide><code>%s</code><td>%s<td>%s %s<td class=n>%s\n",
            role_of(w), fact_text(w, "application_name"), fact_text(w, "node"),
            fact_text(w, "statement"), fact_text(w, "wait"), fact_text(w, "blocker_session"),
            fact_text(w, "blocker_user"), fact_text(w, "seconds"));
    html_put(out, "</table>\n");
}

void incident_put_affected(struct facts *f, struct buf *out)
{
    struct parties all = {0};

    collect(f, &all);
    if (all.n == 0) {
        html_put(out, "<p>No statement was recorded.</p>\n");
        return;
    }
    qsort(all.items, all.n, sizeof *all.items, worst_party_first);
    put_parties(f, &all, out);
    if (f->statements.n > 0)
        put_statements(f, out);
    if (f->waits.n > 0)
        put_waits(f, out);
    ARRAY_FINI(&all);
}
