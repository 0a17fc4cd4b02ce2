/*
 * What really happened, from historical reads, which use none of the code of streams: the outcome
 * and timestamp of each transaction, and the tables after each commit and each catalog version.
 */
#include <inttypes.h>

#include "sql/catalog/catalog.h"
#include "tests/sqlsim/world.h"

enum { TRIES_MAX = 20 };

static void read_at(struct connection *c, tstamp ts, const char *query)
{
    for (int i = 0; i < TRIES_MAX; i++) {
        if (connection_run(c, "BEGIN AS OF SYSTEM TIME %" PRId64 "; %s; COMMIT", ts, query))
            return;
        connection_expect_fault(c);
        (void)connection_run(c, "ROLLBACK"); /* the next try tells */
    }
    world_fail("a historical read keeps failing: %s", c->err.msg);
}

static bool is_in_ledger(struct world *w, struct connection *c, size_t number, tstamp ts)
{
    read_at(c, ts, arena_printf(&w->mem, "SELECT id FROM ledger WHERE id = %zu", number));
    return c->n_rows > 0;
}

static void settle_outcome(struct world *w, struct connection *c, size_t number, tstamp end)
{
    struct commit *x = w->commits.items[number];
    tstamp before = x->began;

    x->outcome = is_in_ledger(w, c, number, end) ? OUTCOME_COMMITTED : OUTCOME_ROLLED_BACK;
    for (x->ts = end; x->outcome == OUTCOME_COMMITTED && before + 1 < x->ts;) {
        tstamp middle = before + (x->ts - before) / 2;

        *(is_in_ledger(w, c, number, middle) ? &x->ts : &before) = middle;
    }
}

/* States. */

struct moment {
    tstamp ts;
    bool is_version;
    size_t commit; /* its number, unless it is a version of the catalog */
};

struct moments {
    ARRAY_OF(struct moment)
};

static int compare_moments(const void *a, const void *b)
{
    tstamp x = ((const struct moment *)a)->ts, y = ((const struct moment *)b)->ts;

    return (x > y) - (x < y);
}

static tstamp catalog_version_at(struct txn_space *space, tstamp ts)
{
    const struct txn_options o = {.mode = TXN_READ_ONLY, .read_ts = ts};
    struct txn *t = NULL;
    tstamp version;
    struct err err;

    if (txn_begin(space, &o, &t, &err) != ST_OK || catalog_version(t, &version, &err) != ST_OK)
        world_fail("the catalog's version cannot be read: %s", err.msg);
    txn_free(t);
    return version;
}

static void read_table(struct connection *c, tstamp ts, enum table_number table,
                       struct table_state *out)
{
    read_at(c, ts, table == TABLE_STEADY ? "TABLE steady" : "TABLE toggled");
    out->shape = (struct shape){0};
    memset(out->rows, 0, sizeof out->rows);
    for (size_t k = 0; k < c->n_columns; k++) {
        enum column_number column = column_by_name(c->columns[k].name);

        out->shape.types[column] = type_oid(c->columns[k].type);
        for (size_t i = 0; i < c->n_rows; i++)
            image_set(&out->rows[connection_number(c, i, COLUMN_ID)], column,
                      c->items[i * c->n_columns + k]);
    }
}

static void read_toggle(const struct world *w, struct connection *c, tstamp ts,
                        struct table_state *out)
{
    read_at(c, ts,
            w->profile.toggles_by_option
                ? "SELECT 1 FROM pg_class WHERE relname = 'toggled' "
                  "AND 'changes=on' = ANY (reloptions)"
                : "SELECT 1 FROM pg_publication_tables WHERE tablename = 'toggled'");
    out->tracked = c->n_rows > 0;
    out->published = out->tracked && !w->profile.toggles_by_option;
}

static struct state first_state(void)
{
    struct state s = {0};
    struct table_state *brief = &s.tables[TABLE_BRIEF];

    for (size_t i = 0; i < TABLES; i++)
        s.tables[i].tracked = s.tables[i].published = true;
    brief->shape.types[COLUMN_ID] = brief->shape.types[COLUMN_V] = type_oid(TYPE_INT4);
    image_set(&brief->rows[1], COLUMN_ID, "1");
    image_set(&brief->rows[1], COLUMN_V, "-1");
    return s;
}

/* The history of TABLE_BRIEF is gone, but follows from the commits. */
static void read_states(struct world *w, struct connection *c, const struct moments *moments)
{
    struct state s = first_state();

    for (size_t i = 0; i < moments->n; i++) {
        const struct moment *m = &moments->items[i];

        if (m->is_version)
            read_toggle(w, c, m->ts, &s.tables[TABLE_TOGGLED]);
        else if (w->commits.items[m->commit]->writes_brief)
            s.tables[TABLE_BRIEF].rows[1].values[COLUMN_V] = (int64_t)m->commit;
        if (i + 1 < moments->n && m[1].ts == m->ts)
            continue;
        s.ts = m->ts;
        read_table(c, s.ts, TABLE_STEADY, &s.tables[TABLE_STEADY]);
        read_table(c, s.ts, TABLE_TOGGLED, &s.tables[TABLE_TOGGLED]);
        *ARRAY_PUSH(&w->states) = s;
    }
}

void truth_collect(struct world *w)
{
    struct connection *c = connection_open(w);
    struct moments moments = {0};
    tstamp end = fibers_now();

    w->traces = false;
    for (size_t i = 0; i < w->commits.n; i++) {
        const struct commit *x = w->commits.items[i];

        if (x->in_ledger && x->outcome == OUTCOME_UNKNOWN)
            settle_outcome(w, c, i, end);
        if (x->in_ledger && x->outcome == OUTCOME_COMMITTED)
            *ARRAY_PUSH(&moments) = (struct moment){x->ts, false, i};
    }
    for (tstamp ts = end; (ts = catalog_version_at(c->node->space, ts)) > w->start; ts--) {
        *ARRAY_PUSH(&moments) = (struct moment){ts, true, 0};
        w->counts.versions++;
    }
    *ARRAY_PUSH(&moments) = (struct moment){w->start, true, 0};
    qsort(moments.items, moments.n, sizeof *moments.items, compare_moments);
    read_states(w, c, &moments);
    ARRAY_FINI(&moments);
    connection_close(c);
}
