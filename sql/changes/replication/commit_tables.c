#include "sql/changes/replication/commit_tables.h"

#include <stdlib.h>

#include "base/check.h"

void commit_tables_init(struct commit_tables *c)
{
    *c = (struct commit_tables){0};
    arena_init(&c->mem, 0);
}

void commit_tables_fini(struct commit_tables *c)
{
    arena_fini(&c->mem);
}

static int by_table_and_step(const void *a, const void *b)
{
    const struct table_event *x = a, *y = b;

    if (x->table_id != y->table_id)
        return x->table_id < y->table_id ? -1 : 1;
    return (x->step.number > y->step.number) - (x->step.number < y->step.number);
}

static bool has_types(const struct catalog *c, const struct table *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        uint32_t id = type_user_id(t->columns[i].type);

        if (id != 0 && catalog_object_by_id(c, id) == NULL)
            return false;
    }
    return true;
}

/* Publications keep the ids of dropped tables and schemas. */
static struct earlier_table describe(const struct commit_source *from, const struct table_event *e)
{
    struct earlier_table t = {*e, has_types(from->after, e->was) ? from->after : from->before, 0};

    if (e->database == from->publications->database && has_types(t.catalog, e->was))
        t.actions = publications_own_actions(from->after, from->publications, e->was);
    return t;
}

/* Returns whether the steps have all that the commit did to the table of these events. They do not
 * if its rows were replaced before it was published. */
static bool is_recorded(const struct catalog *before, struct table_events own)
{
    const struct table *first = catalog_table_by_id(before, own.items[0].table_id);

    for (size_t i = 0; i < own.n; i++)
        if (own.items[i].kind == TABLE_UNRECORDED)
            return false;
    return own.items[0].kind == TABLE_CREATED ||
           (first != NULL && first->indexes[0].id == own.items[0].was->indexes[0].id);
}

static void add_recorded(struct stream_recorded *r, const struct table *t)
{
    if (r->n > 0 && r->tables[r->n - 1]->id == t->id &&
        r->tables[r->n - 1]->indexes[0].id == t->indexes[0].id)
        r->n--;
    r->tables[r->n++] = t;
}

static void add_table(struct commit_tables *c, const struct commit_source *from,
                      struct table_events own)
{
    const struct table *last = catalog_table_by_id(from->after, own.items[0].table_id);
    bool is_followed = last != NULL && last->changes &&
                       publications_actions(from->after, from->publications, last) != 0;
    size_t first = c->n_earlier;
    unsigned actions = 0;

    for (size_t i = 0; i < own.n; i++) {
        if (own.items[i].was == NULL)
            continue;
        c->earlier[c->n_earlier] = describe(from, &own.items[i]);
        actions |= c->earlier[c->n_earlier++].actions;
    }
    for (size_t i = first; actions != 0 && i < c->n_earlier; i++)
        add_recorded(&c->recorded, c->earlier[i].event.was);
    if (is_followed)
        add_recorded(&c->recorded, last);
}

/* Returns whether the table was truncated. */
static bool note_load(struct commit_tables *c, struct table_events own)
{
    for (size_t i = 0; i < own.n; i++) {
        if (own.items[i].kind != TABLE_TRUNCATED)
            continue;
        c->load_options &= own.items[i].options;
        return true;
    }
    return false;
}

enum status commit_tables_load(struct commit_tables *c, const struct commit_source *from,
                               struct err *err)
{
    struct table_events all = {0};
    bool has_loads = false;
    enum status st = ST_OK;

    if (c->ts == from->after->from)
        return ST_OK;
    c->ts = 0;
    c->n_earlier = c->recorded.n = 0;
    c->load_options = TRUNCATE_CASCADE | TRUNCATE_RESTART;
    arena_reset(&c->mem);
    TRY(table_events_read(from->space, from->after->from, from->how, &c->mem, &all, err));
    qsort(all.items, all.n, sizeof *all.items, by_table_and_step);
    c->earlier = arena_alloc(&c->mem, (all.n + 1) * sizeof *c->earlier);
    c->recorded.tables = arena_alloc(&c->mem, (2 * all.n + 1) * sizeof *c->recorded.tables);
    for (size_t at = 0; at < all.n;) {
        struct table_events own = {&all.items[at], 0};

        for (; at < all.n && all.items[at].table_id == own.items[0].table_id; at++)
            own.n++;
        if (is_recorded(from->before, own))
            add_table(c, from, own);
        else
            has_loads |= note_load(c, own);
    }
    c->load_options = has_loads ? c->load_options : 0;
    c->ts = from->after->from;
out:
    return st;
}

/* A change without a step precedes all events of its transaction. So, for all that anyone can tell,
 * does one of another transaction with the same timestamp. */
const struct earlier_table *commit_tables_find(const struct commit_tables *c, const struct table *t,
                                               struct step_id step)
{
    size_t low = 0, high = c->n_earlier;

    while (low < high) {
        size_t middle = (low + high) / 2;

        if (c->earlier[middle].event.table_id < t->id)
            low = middle + 1;
        else
            high = middle;
    }
    for (; low < c->n_earlier && c->earlier[low].event.table_id == t->id; low++) {
        const struct table_event *e = &c->earlier[low].event;

        if (e->was->indexes[0].id == t->indexes[0].id &&
            (step.writer != e->step.writer || step.number < e->step.number))
            return &c->earlier[low];
    }
    return NULL;
}
