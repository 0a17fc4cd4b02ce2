/*
 * Checks a batch against the states: for each commit in its interval, its events must turn the
 * tables before that commit into the tables after it. So a gap, a duplicate, a wrong order and a
 * wrong row all show.
 */
#include <inttypes.h>

#include "sql/changes/replication/ticks.h"
#include "tests/sqlsim/world.h"

/* One table in one commit. */
struct replay {
    const struct batch *batch;
    tstamp ts;
    enum table_number table;
    const struct table_state *before, *after;
    struct image rows[KEYS + 1];
    bool written[KEYS + 1];
    bool has_schema_event;
    struct shape described; /* by a slot, for its last row */
};

static void require(const struct replay *r, bool holds, const char *otherwise)
{
    if (!holds)
        world_fail("%s: %s at %" PRId64 ": %s", r->batch->consumer, table_names[r->table], r->ts,
                   otherwise);
}

static unsigned columns_of(const struct shape *shape)
{
    unsigned columns = 0;

    for (size_t i = 0; i < COLUMNS; i++)
        columns |= shape->types[i] != 0 ? 1U << i : 0;
    return columns;
}

static bool same_shape(const struct shape *a, const struct shape *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

/* Compares the columns that both have. */
static bool same_values(const struct image *a, const struct image *b)
{
    for (size_t i = 0; i < COLUMNS; i++)
        if ((a->columns & b->columns & 1U << i) != 0 && a->values[i] != b->values[i])
            return false;
    return true;
}

/* Returns the row with the columns that the table has after the commit. */
static struct image with_last_columns(const struct replay *r, struct image row)
{
    for (enum column_number i = 0; i < COLUMNS; i++)
        if ((row.columns & 1U << i) == 0)
            row.values[i] = column_default(i);
    row.columns = row.columns == 0 ? 0 : columns_of(&r->after->shape);
    return row;
}

static void load_rows(struct replay *r)
{
    for (size_t id = 1; id <= KEYS; id++)
        r->rows[id] = with_last_columns(r, r->before->rows[id]);
    r->described = r->before->shape;
}

/* A slot sends a row with the columns that it was written with (LR10). A commit changes each column
 * at most once. */
static void check_shape(struct replay *r, const struct event *e)
{
    unsigned columns = columns_of(&r->after->shape);

    if (r->batch->from_slot) {
        for (size_t i = 0; i < COLUMNS; i++)
            require(r,
                    e->shape.types[i] == r->described.types[i] ||
                        e->shape.types[i] == r->after->shape.types[i],
                    "the table is described with the wrong columns");
        r->described = e->shape;
        require(r, e->op == EVENT_INSERT || r->table == TABLE_STEADY || e->old.columns > 1,
                "the replica identity is ignored");
        return;
    }
    require(r, e->old.columns == (e->op == EVENT_INSERT ? 0 : columns),
            "an old row has the wrong columns");
    require(r, e->new.columns == (e->op == EVENT_DELETE ? 0 : columns),
            "a new row has the wrong columns");
}

static void apply_row(struct replay *r, const struct event *e)
{
    int64_t id = (e->op == EVENT_DELETE ? &e->old : &e->new)->values[COLUMN_ID];
    int64_t old_id = r->batch->from_slot && e->old.columns != 0 ? e->old.values[COLUMN_ID] : id;

    check_shape(r, e);
    require(r, id >= 1 && id <= KEYS && (r->batch->key == 0 || id == r->batch->key),
            "a row is outside the wanted keys");
    require(r, r->batch->from_slot || !r->written[id], "a row occurs twice");
    if (old_id != id) { /* a slot sends a new primary key as an update */
        require(r, old_id >= 1 && old_id <= KEYS && r->rows[id].columns == 0,
                "a row moves to a key that is taken");
        r->rows[id] = r->rows[old_id];
        r->rows[old_id] = (struct image){0};
    }
    require(r, (r->rows[id].columns == 0) == (e->op == EVENT_INSERT),
            e->op == EVENT_INSERT ? "an inserted row exists" : "a changed row does not exist");
    require(r, same_values(&e->old, &r->rows[id]), "an old row is wrong");
    r->rows[id] = with_last_columns(r, e->new);
    r->written[id] = true;
    for (int other = 1; r->batch->from_slot && other <= KEYS; other++) /* LR4 */
        require(r,
                other == id || (r->rows[other].columns & e->new.columns & 1U << COLUMN_U) == 0 ||
                    r->rows[other].values[COLUMN_U] != e->new.values[COLUMN_U],
                "a subscriber's unique index is violated");
}

static void apply(struct replay *r, const struct event *e)
{
    if (e->op == EVENT_SCHEMA) {
        require(r, !r->has_schema_event && same_shape(&e->shape, &r->after->shape),
                "a schema event is wrong");
        r->has_schema_event = true;
    } else if (e->op == EVENT_TRUNCATE) {
        memset(r->rows, 0, sizeof r->rows);
    } else {
        apply_row(r, e);
    }
}

static void check_table(struct replay *r, const struct event *events, size_t n_events)
{
    bool is_sent = r->batch->from_slot ? r->after->published : r->after->tracked;

    require(r, r->batch->from_slot || (r->before->tracked && r->after->tracked),
            "the stream goes on while changes are off");
    if (!r->before->tracked && r->after->tracked)
        return; /* a slot sends only the writes that follow the ALTER PUBLICATION */
    load_rows(r);
    for (size_t i = 0; i < n_events; i++) {
        if (events[i].table != r->table)
            continue;
        require(r, is_sent, "a change is sent though the table is not published");
        apply(r, &events[i]);
    }
    if (!is_sent)
        return;
    require(r,
            r->batch->from_slot ||
                r->has_schema_event != same_shape(&r->before->shape, &r->after->shape),
            "a schema event is missing or needless");
    for (int id = 1; id <= KEYS; id++)
        require(r,
                (r->batch->key != 0 && id != r->batch->key) ||
                    (r->rows[id].columns == r->after->rows[id].columns &&
                     same_values(&r->rows[id], &r->after->rows[id])),
                "a change is missing or wrong");
}

/* Returns the timestamp that the batch's consumer is told for a state. */
static tstamp told_ts(const struct batch *b, const struct state *s)
{
    return b->from_slot ? tick_end(s->ts) : s->ts;
}

static void check_refusal(const struct world *w, const struct batch *b)
{
    for (size_t i = 0; (b->tables & 1U << TABLE_TOGGLED) != 0 && i < w->states.n; i++) {
        const struct state *s = &w->states.items[i];

        if (!s->tables[TABLE_TOGGLED].tracked && s->ts <= b->refused_at &&
            (i + 1 == w->states.n || s[1].ts > b->through))
            return;
    }
    world_fail("%s: refused after %" PRId64 ", though changes were on", b->consumer, b->through);
}

void check_batch(const struct world *w, const struct batch *b)
{
    const struct state *before = w->states.items, *end = before + w->states.n;
    size_t at = 0;

    if (b->refused_at != 0)
        check_refusal(w, b);
    while (before + 1 < end && before[1].ts <= b->after)
        before++;
    for (const struct state *s = before + 1; s < end && told_ts(b, s) <= b->through; s++) {
        size_t n = 0;

        if (s + 1 < end && told_ts(b, s + 1) == told_ts(b, s))
            continue;
        while (at + n < b->n && b->items[at + n].ts == told_ts(b, s))
            n++;
        for (enum table_number t = 0; t < TABLES; t++) {
            struct replay r = {.batch = b,
                               .ts = s->ts,
                               .table = t,
                               .before = &before->tables[t],
                               .after = &s->tables[t]};

            if ((b->tables & 1U << t) != 0)
                check_table(&r, b->items + at, n);
        }
        at += n;
        before = s;
    }
    if (at < b->n && b->items[at].ts <= b->through)
        world_fail("%s: nothing was committed at %" PRId64, b->consumer, b->items[at].ts);
}
