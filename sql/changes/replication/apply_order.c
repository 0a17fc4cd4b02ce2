#include "sql/changes/replication/apply_order.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "sql/catalog/row.h"
#include "sql/changes/replication/commit_reader.h"
#include "sql/changes/replication/commit_tables.h"
#include "sql/changes/replication/row_keys.h"
#include "txn/changes/step_sorter.h"

enum { KEEP_ALIVE_EVENTS = 256 };

/* The passes over a commit, in order. OLD_ROWS deletes the rows that rewritten tables had. The next
 * three send the changes that have no steps. */
enum pass {
    PASS_TRUNCATE,
    PASS_OLD_ROWS,
    PASS_DELETE,
    PASS_UPDATE,
    PASS_INSERT,
    PASS_STEPS,
    PASS_DONE
};

/* What the commit does to one table, under one definition. */
struct touched {
    const struct table *table;
    const struct earlier_table *earlier; /* NULL: it is as the commit leaves it */
    unsigned actions;
    const bool *unique_columns;
    uint64_t n_key_updates;        /* without steps, that change a unique key */
    const struct table *rewritten; /* in commit.before, until its old rows are returned; or NULL */
};

struct row_event {
    enum stream_op op;
    size_t table; /* in commit.tables */
    bool changes_key;
    struct step_id step;
    struct bytes key, old_value, new_value;
};

/* The tables of one TRUNCATE statement that has steps. */
struct truncation {
    size_t first, n; /* in commit.truncated_by_steps */
    struct step_id step;
    unsigned options;
};

/* Marks the number of a truncation, where the sorter has that of a table. */
#define TRUNCATION_BIT (UINT32_C(1) << 31)

struct commit {
    tstamp ts;
    const struct catalog *catalog; /* borrowed from the stream */
    struct catalog *before;        /* a reference, once a table's rows were replaced; or NULL */
    struct {
        ARRAY_OF(struct touched)
    } tables;
    struct {
        ARRAY_OF(const struct table *)
    } truncated, truncated_by_steps;
    struct {
        ARRAY_OF(struct truncation)
    } truncations;
    struct {
        ARRAY_OF(struct row_event)
    } rows;                    /* without steps */
    struct step_sorter *steps; /* the other rows; NULL: there are none */
    bool buffered;             /* `rows` has all of them */
    unsigned needed;           /* a bit for each pass that has work */
    enum pass pass;
    size_t next_row;
};

struct apply_order {
    struct apply_order_options o;
    struct stream *stream;
    struct commit_reader reader; /* of `again`, or else of `stream` */
    struct commit commit;
    struct commit_tables history; /* of the last schema change that a stream has reached */
    struct arena commit_mem, row_mem;
    struct stream *again; /* reads the commit for the current pass, unless it is buffered */
    struct txn *scan_txn;
    struct txn_scan *scan; /* of the old rows of `scanned` */
    const struct table *scanned;
    uint64_t n_events;
};

static bool is_published(void *arg, const struct catalog *c, const struct table *t)
{
    const struct apply_order *a = arg;

    return publications_actions(c, &a->o.publications, t) != 0;
}

static enum status find_recorded(void *arg, const struct catalog *before,
                                 const struct catalog *after, struct stream_recorded *out,
                                 struct err *err)
{
    struct apply_order *a = arg;
    const struct commit_source from = {a->o.space, &a->o.how, &a->o.publications, before, after};
    enum status st = commit_tables_load(&a->history, &from, err);

    *out = a->history.recorded;
    return st;
}

static enum status open_stream(struct apply_order *a, tstamp after, struct stream **out,
                               struct err *err)
{
    const struct stream_options o = {.space = a->o.space,
                                     .cache = a->o.cache,
                                     .env = a->o.env,
                                     .how = a->o.how,
                                     .follows = is_published,
                                     .follows_arg = a,
                                     .compares_keys = true,
                                     .with_steps = true,
                                     .find_recorded = find_recorded,
                                     .after = after,
                                     .wait_ahead_ns = NS_PER_S};

    return stream_open(&o, out, err);
}

enum status apply_order_open(const struct apply_order_options *o, struct apply_order **out,
                             struct err *err)
{
    struct apply_order *a = xcalloc(1, sizeof *a);
    enum status st;

    a->o = *o;
    a->commit.pass = PASS_DONE;
    commit_tables_init(&a->history);
    arena_init(&a->commit_mem, 0);
    arena_init(&a->row_mem, 0);
    TRY(open_stream(a, o->after, &a->stream, err));
    *out = a;
    a = NULL;
out:
    apply_order_close(a);
    return st;
}

static void end_scan(struct apply_order *a)
{
    txn_scan_close(a->scan);
    txn_free(a->scan_txn);
    a->scan = NULL;
    a->scan_txn = NULL;
}

void apply_order_close(struct apply_order *a)
{
    if (a == NULL)
        return;
    end_scan(a);
    stream_close(a->again);
    stream_close(a->stream);
    catalog_unref(a->commit.before);
    ARRAY_FINI(&a->commit.tables);
    ARRAY_FINI(&a->commit.truncated);
    ARRAY_FINI(&a->commit.truncated_by_steps);
    ARRAY_FINI(&a->commit.truncations);
    commit_tables_fini(&a->history);
    ARRAY_FINI(&a->commit.rows);
    step_sorter_free(a->commit.steps);
    commit_reader_fini(&a->reader);
    arena_fini(&a->commit_mem);
    arena_fini(&a->row_mem);
    free(a);
}

/* Events. */

static enum status find_touched(struct apply_order *a, const struct stream_event *e,
                                struct step_id step, size_t *out, struct err *err)
{
    struct commit *c = &a->commit;
    const struct earlier_table *earlier =
        a->history.ts == c->ts ? commit_tables_find(&a->history, e->table, step) : NULL;
    const struct table *t = earlier != NULL ? earlier->event.was : e->table;
    struct touched *added;

    for (*out = c->tables.n; (*out)-- > 0;)
        if (c->tables.items[*out].table->id == t->id && c->tables.items[*out].earlier == earlier)
            return ST_OK;
    *out = c->tables.n;
    added = ARRAY_PUSH(&c->tables);
    *added = (struct touched){
        .table = t,
        .earlier = earlier,
        .actions = earlier != NULL ? earlier->actions
                                   : publications_actions(c->catalog, &a->o.publications, t)};
    return row_keys_unique_columns(t, &a->commit_mem, &added->unique_columns, err);
}

static void name_table(const struct touched *t, struct applied_change *io)
{
    io->tables = &t->table;
    if (t->earlier == NULL)
        return;
    io->catalog = t->earlier->catalog;
    io->definition = t->earlier->event.step.number;
}

static enum status count_event(struct apply_order *a, struct err *err)
{
    return ++a->n_events % KEEP_ALIVE_EVENTS == 0 && a->o.keep_alive != NULL
               ? a->o.keep_alive(a->o.arg, err)
               : ST_OK;
}

/* Reads the commit's next event. ST_NOTFOUND: the end. */
static enum status read_event(struct apply_order *a, struct row_event *out, struct err *err)
{
    const struct table *t;
    struct stream_event e;
    struct step_id step;
    struct datum *was, *is;
    const bool *unique;
    enum status st;

    TRY(commit_reader_next(&a->reader, &e, &step, err));
    *out = (struct row_event){e.op, 0, false, step, e.key, e.old_value, e.new_value};
    TRY(count_event(a, err));
    TRY(find_touched(a, &e, step, &out->table, err));
    t = a->commit.tables.items[out->table].table;
    unique = a->commit.tables.items[out->table].unique_columns;
    if (e.op != STREAM_UPDATE || unique == NULL || step.number != 0)
        return ST_OK;
    arena_reset(&a->row_mem);
    was = arena_zalloc(&a->row_mem, 2 * t->n_columns * sizeof *was);
    is = was + t->n_columns;
    TRY(row_decode(t, &t->indexes[0], e.key, e.old_value, unique, was, &a->row_mem, err));
    TRY(row_decode(t, &t->indexes[0], e.key, e.new_value, unique, is, &a->row_mem, err));
    out->changes_key = row_keys_differ(t, unique, was, is);
out:
    return st;
}

static bool deletes_and_inserts(const struct touched *t)
{
    return (t->actions & PUBLISH_DELETE) != 0 && (t->actions & PUBLISH_INSERT) != 0;
}

/* LR4: if a transaction recorded no steps, its updates may have traded unique keys in any way. */
static bool splits_key_updates(const struct touched *t)
{
    return t->n_key_updates > 1 && deletes_and_inserts(t);
}

/* Returns a bit for each pass that sends the event. */
static unsigned passes_of(const struct commit *c, const struct row_event *e)
{
    const struct touched *t = &c->tables.items[e->table];

    if (e->step.number != 0) /* a delete or an insert may be half of an update */
        return (t->actions &
                (e->op == STREAM_UPDATE ? PUBLISH_UPDATE : ~(unsigned)PUBLISH_TRUNCATE)) != 0
                   ? 1U << PASS_STEPS
                   : 0;
    if (e->op == STREAM_DELETE && (t->actions & PUBLISH_DELETE) != 0)
        return 1U << PASS_DELETE;
    if (e->op == STREAM_INSERT && (t->actions & PUBLISH_INSERT) != 0)
        return 1U << PASS_INSERT;
    if (e->op != STREAM_UPDATE || (t->actions & PUBLISH_UPDATE) == 0)
        return 0;
    return e->changes_key && splits_key_updates(t) ? 1U << PASS_DELETE | 1U << PASS_INSERT
                                                   : 1U << PASS_UPDATE;
}

/* The first reading of a commit. */

/* LR5: where the steps do not tell, the stream reports both TRUNCATE and a rewrite as a truncation,
 * followed by all rows. */
static enum status note_replaced(struct apply_order *a, struct touched *t, struct err *err)
{
    struct commit *c = &a->commit;
    const struct table *was;
    enum status st = ST_OK;

    if (c->before == NULL)
        TRY(catalog_cache_as_of(a->o.cache, c->ts - 1, &a->o.how, &c->before, err));
    was = catalog_table_by_id(c->before, t->table->id);
    ASSERT(was != NULL);
    if (was->n_truncations != t->table->n_truncations) {
        if ((t->actions & PUBLISH_TRUNCATE) != 0)
            *ARRAY_PUSH(&c->truncated) = t->table;
    } else if (deletes_and_inserts(t) && !table_had_lone_rewrite(c->catalog, t->table)) {
        t->rewritten = was;
        c->needed |= 1U << PASS_OLD_ROWS;
    } else {
        t->actions = 0; /* the subscriber keeps its rows, as with PostgreSQL */
    }
out:
    return st;
}

static void buffer_row(struct apply_order *a, struct row_event e)
{
    struct commit *c = &a->commit;

    c->buffered &= a->commit_mem.used + c->rows.n * sizeof e + e.old_value.len + e.new_value.len <=
                   APPLY_BUFFER_BYTES;
    if (!c->buffered)
        return;
    e.key = arena_copy(&a->commit_mem, e.key);
    e.old_value = arena_copy(&a->commit_mem, e.old_value);
    e.new_value = arena_copy(&a->commit_mem, e.new_value);
    *ARRAY_PUSH(&c->rows) = e;
}

static enum status add_to_sorter(struct apply_order *a, const struct numbered_change *change,
                                 struct err *err)
{
    if (a->commit.steps == NULL)
        a->commit.steps = step_sorter_new(a->o.space);
    a->commit.needed |= 1U << PASS_STEPS;
    return step_sorter_add(a->commit.steps, change, err);
}

static enum status sort_step(struct apply_order *a, const struct row_event *e, struct err *err)
{
    const struct bytes none = {0};
    struct numbered_change change = {.id = e->step,
                                     .table = (uint32_t)e->table,
                                     .old_key = e->op == STREAM_INSERT ? none : e->key,
                                     .old_value = e->old_value,
                                     .new_key = e->op == STREAM_DELETE ? none : e->key,
                                     .new_value = e->new_value};

    if (MUTATED(steps_sent_by_key))
        change.id.number = a->n_events;
    return add_to_sorter(a, &change, err);
}

static int by_step(const void *a, const void *b)
{
    uint64_t x = (*(const struct table_event *const *)a)->step.number;
    uint64_t y = (*(const struct table_event *const *)b)->step.number;

    return (x > y) - (x < y);
}

/* LR10: a subscriber can truncate tables that refer to each other only in one message. */
static enum status sort_truncations(struct apply_order *a, struct err *err)
{
    const struct commit_tables *h = &a->history;
    const struct table_event **all = arena_alloc(&a->commit_mem, (h->n_earlier + 1) * sizeof *all);
    struct commit *c = &a->commit;
    enum status st = ST_OK;
    size_t n = 0;

    for (const struct earlier_table *t = h->earlier; t < h->earlier + h->n_earlier; t++)
        if (t->event.kind == TABLE_TRUNCATED && (t->actions & PUBLISH_TRUNCATE) != 0)
            all[n++] = &t->event;
    qsort(all, n, sizeof *all, by_step);
    for (size_t i = 0; i < n; i++) {
        if (i == 0 || all[i]->statement != all[i - 1]->statement) {
            struct numbered_change change = {.id = all[i]->step,
                                             .table = TRUNCATION_BIT | (uint32_t)c->truncations.n,
                                             .new_key = bytes_str("T")};

            if (MUTATED(truncation_sent_first))
                change.id = (struct step_id){0, i + 1};
            *ARRAY_PUSH(&c->truncations) = (struct truncation){i, 0, all[i]->step, all[i]->options};
            TRY(add_to_sorter(a, &change, err));
        }
        c->truncations.items[c->truncations.n - 1].n++;
        *ARRAY_PUSH(&c->truncated_by_steps) = all[i]->was;
    }
out:
    return st;
}

static enum status survey_event(struct apply_order *a, struct err *err)
{
    struct commit *c = &a->commit;
    struct row_event row;
    unsigned passes;
    enum status st;

    TRY(read_event(a, &row, err));
    if (row.op == STREAM_TRUNCATE)
        return note_replaced(a, &c->tables.items[row.table], err);
    c->tables.items[row.table].n_key_updates += row.changes_key;
    passes = passes_of(c, &row);
    c->needed |= passes;
    if (passes == 1U << PASS_STEPS)
        st = sort_step(a, &row, err);
    else if (passes != 0)
        buffer_row(a, row);
out:
    return st;
}

/* Reads the next commit to its end. ST_NOTFOUND: there is none. */
static enum status survey(struct apply_order *a, tstamp through, struct err *err)
{
    struct commit *c = &a->commit;
    enum status st;

    catalog_unref(c->before);
    c->before = NULL;
    step_sorter_free(c->steps);
    c->steps = NULL;
    c->tables.n = c->truncated.n = c->truncated_by_steps.n = c->truncations.n = c->rows.n = 0;
    arena_reset(&a->commit_mem);
    TRY(commit_reader_begin(&a->reader, a->stream, through, err));
    c->ts = a->reader.ts;
    c->catalog = a->reader.catalog;
    c->buffered = true;
    c->needed = 0;
    if (a->history.ts == c->ts)
        TRY(sort_truncations(a, err));
    do
        st = survey_event(a, err);
    while (st == ST_OK);
    if (st != ST_NOTFOUND)
        return st;
    c->needed |= c->truncated.n > 0 ? 1U << PASS_TRUNCATE : 0;
    c->pass = PASS_TRUNCATE;
    st = ST_OK;
out:
    return st;
}

/* The passes. Each returns ST_NOTFOUND at its end. */

static enum status next_truncation(struct apply_order *a, struct applied_change *io)
{
    struct commit *c = &a->commit;

    io->truncate_options = a->history.ts == c->ts ? a->history.load_options : 0;
    io->action = PUBLISH_TRUNCATE;
    io->tables = c->truncated.items;
    io->n_tables = c->truncated.n;
    c->needed &= ~(1U << PASS_TRUNCATE);
    return ST_OK;
}

static enum status scan_next_table(struct apply_order *a, struct err *err)
{
    struct commit *c = &a->commit;
    const struct txn_options before = {.mode = TXN_READ_ONLY,
                                       .read_ts = c->ts - 1,
                                       .deadline_mono_ns = a->o.how.deadline_mono_ns,
                                       .cancel = a->o.how.cancel};
    struct txn_scan_options o = {0};
    struct buf start = {0}, end = {0};
    size_t i = 0;
    enum status st;

    while (i < c->tables.n && c->tables.items[i].rewritten == NULL)
        i++;
    if (i == c->tables.n)
        return ST_NOTFOUND;
    a->scanned = c->tables.items[i].rewritten;
    c->tables.items[i].rewritten = NULL;
    row_put_range(&start, &end, a->scanned, &a->scanned->indexes[0]);
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    row_leave_out_others(&o, a->scanned, &a->scanned->indexes[0]);
    TRY(txn_begin(a->o.space, &before, &a->scan_txn, err));
    st = txn_scan_open(a->scan_txn, &o, &a->scan, err);
out:
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

static enum status next_old_row(struct apply_order *a, struct applied_change *io, struct err *err)
{
    enum status st;

    io->action = PUBLISH_DELETE;
    io->catalog = a->commit.before;
    io->tables = &a->scanned;
    for (;;) {
        if (a->scan == NULL)
            TRY(scan_next_table(a, err));
        st = txn_scan_next(a->scan, &io->old_key, &io->old_value, err);
        if (st != ST_NOTFOUND)
            break;
        end_scan(a);
    }
out:
    return st;
}

static enum status next_event(struct apply_order *a, struct row_event *out, struct err *err)
{
    struct commit *c = &a->commit;
    enum status st = ST_OK;

    if (c->buffered) {
        if (c->next_row == c->rows.n)
            return ST_NOTFOUND;
        *out = c->rows.items[c->next_row++];
        return ST_OK;
    }
    if (a->again == NULL) {
        TRY(open_stream(a, c->ts - 1, &a->again, err));
        TRY(commit_reader_begin(&a->reader, a->again, c->ts, err));
    }
    st = read_event(a, out, err);
out:
    return st;
}

static enum status next_row(struct apply_order *a, struct applied_change *io, struct err *err)
{
    struct commit *c = &a->commit;
    struct row_event e;
    enum status st;

    do
        TRY(next_event(a, &e, err));
    while ((passes_of(c, &e) & 1U << c->pass) == 0);
    io->action = c->pass == PASS_DELETE   ? PUBLISH_DELETE
                 : c->pass == PASS_UPDATE ? PUBLISH_UPDATE
                                          : PUBLISH_INSERT;
    name_table(&c->tables.items[e.table], io);
    io->old_key = io->new_key = e.key;
    io->old_value = e.old_value;
    io->new_value = e.new_value;
out:
    return st;
}

static void name_truncation(const struct apply_order *a, const struct truncation *t,
                            struct applied_change *io)
{
    io->action = PUBLISH_TRUNCATE;
    io->tables = &a->commit.truncated_by_steps.items[t->first];
    io->n_tables = t->n;
    io->definition = t->step.number;
    io->truncate_options = t->options;
}

static enum status next_step(struct apply_order *a, struct applied_change *io, struct err *err)
{
    struct commit *c = &a->commit;
    struct numbered_change step;
    enum status st;

    do {
        TRY(count_event(a, err));
        TRY(step_sorter_next(c->steps, &step, err));
        if ((step.table & TRUNCATION_BIT) != 0) {
            name_truncation(a, &c->truncations.items[step.table & ~TRUNCATION_BIT], io);
            return ST_OK;
        }
        io->action = step.old_key.len == 0   ? PUBLISH_INSERT
                     : step.new_key.len == 0 ? PUBLISH_DELETE
                                             : PUBLISH_UPDATE;
    } while ((c->tables.items[step.table].actions & io->action) == 0);
    name_table(&c->tables.items[step.table], io);
    io->old_key = step.old_key;
    io->old_value = step.old_value;
    io->new_key = step.new_key;
    io->new_value = step.new_value;
out:
    return st;
}

enum status apply_order_next(struct apply_order *a, tstamp through, struct applied_change *out,
                             struct err *err)
{
    struct commit *c = &a->commit;
    enum status st;

    for (;;) {
        if (c->pass == PASS_DONE)
            TRY(survey(a, through, err));
        *out = (struct applied_change){.ts = c->ts, .catalog = c->catalog, .n_tables = 1};
        st = (c->needed & 1U << c->pass) == 0 ? ST_NOTFOUND
             : c->pass == PASS_TRUNCATE       ? next_truncation(a, out)
             : c->pass == PASS_OLD_ROWS       ? next_old_row(a, out, err)
             : c->pass == PASS_STEPS          ? next_step(a, out, err)
                                              : next_row(a, out, err);
        if (st != ST_NOTFOUND)
            break;
        stream_close(a->again);
        a->again = NULL;
        c->next_row = 0;
        c->pass++;
    }
out:
    return st;
}

enum status apply_order_wait(struct apply_order *a, int64_t wait_ns, tstamp *out_through,
                             struct err *err)
{
    return stream_wait(a->stream, wait_ns, out_through, err);
}
