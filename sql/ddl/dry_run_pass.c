/*
 * The passes of a dry run over the rows of tables: their sizes, and how long they should take.
 * docs/benchmarks.md has the measurement of the rates.
 */
#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_chunk.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/ddl/violations.h"
#include "sql/limits.h"
#include "txn/admin/span_size.h"
#include "txn/admin/tablet_list.h"
#include "txn/gateway/draft.h"

enum { SAMPLE_ROWS = 2000, SAMPLE_BYTES = 4 * 1024 * 1024 };

/* Nanoseconds for each row, or for each of its bytes. */
struct rates {
    double read_row, read_byte;
    double foreign_key;           /* finding the referenced row */
    double entry;                 /* writing an entry of an index */
    double write_row, write_byte; /* of a rewrite */
    int round_trips;              /* of a pass, apart from those for each tablet */
};

static const struct rates in_transaction = {550, 0.5, 2000, 5800, 1500, 22, 25};
static const struct rates in_job = {350, 0.8, 2500, 4000, 2200, 25, 45};

enum { COMMIT_MS = 1, JOB_MS = 3 }; /* apart from any rows */
enum {
    COMMIT_ROUND_TRIPS = 12,
    TABLET_ROUND_TRIPS = 2,
    PARTITION_ROUND_TRIPS = 5, /* of a further partition's pass in the same transaction */
    ROWS_PER_ROUND_TRIP = 2000 /* that are written */
};

/* Sizes */

enum status dry_run_scan_open(const struct dry_run *d, const struct table *t, bool with_others,
                              uint64_t limit, struct txn_scan **out, struct err *err)
{
    const struct txn_peek before = txn_peek_begin(d->reader, txn_read_ts(d->draft));
    struct txn_scan_options o = {.newest = true, .lock = TXN_LOCK_NONE, .limit = limit};
    struct buf start = {0}, end = {0};
    enum status st;

    row_put_range(&start, &end, t, &t->indexes[0]);
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    if (!with_others)
        row_leave_out_others(&o, t, &t->indexes[0]);
    st = txn_scan_open(d->reader, &o, out, err);
    txn_peek_end(d->reader, before);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status dry_run_scan_next(const struct dry_run *d, struct txn_scan *scan, struct bytes *out_key,
                              struct bytes *out_value, struct err *err)
{
    const struct txn_peek before = txn_peek_begin(d->reader, txn_read_ts(d->draft));
    enum status st = txn_scan_next(scan, out_key, out_value, err);

    txn_peek_end(d->reader, before);
    return st;
}

enum status dry_run_has_rows(struct change *c, const struct table *t, bool *out, struct err *err)
{
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    *out = false;
    if (dry_run_has_created(c->env->dry_run, t->id))
        return ST_OK;
    TRY(dry_run_scan_open(c->env->dry_run, t, false, 1, &scan, err));
    st = dry_run_scan_next(c->env->dry_run, scan, &key, &value, err);
    *out = st == ST_OK;
out:
    txn_scan_close(scan);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* The first rows in the span of a table. */
struct sample {
    uint64_t n_rows, bytes; /* of the table itself */
    uint64_t all_bytes;     /* with the rows of interleaved tables */
    bool is_whole;
};

/* No tablet knows the size of a temporary table, so all its rows are counted. */
static enum status take_sample(const struct change *c, const struct table *t, struct sample *out,
                               struct err *err)
{
    const bool counts_all = catalog_is_temp(t->id), is_mixed = row_is_mixed(t, &t->indexes[0]);
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    *out = (struct sample){0};
    TRY(dry_run_scan_open(c->env->dry_run, t, true, counts_all ? 0 : SAMPLE_ROWS, &scan, err));
    for (size_t n = 0; counts_all || (n < SAMPLE_ROWS && out->all_bytes < SAMPLE_BYTES); n++) {
        TRY(limit_time(c->env->env, err));
        TRY(dry_run_scan_next(c->env->dry_run, scan, &key, &value, err));
        out->all_bytes += key.len + value.len;
        if (!is_mixed || row_is_of(t, key)) {
            out->n_rows++;
            out->bytes += key.len + value.len;
        }
    }
out:
    out->is_whole = st == ST_NOTFOUND;
    txn_scan_close(scan);
    return out->is_whole ? ST_OK : st;
}

/* Scales a sample up to the size that the table's tablets report. */
static enum status measure(const struct change *c, const struct table *t, struct planned_pass *io,
                           struct err *err)
{
    const struct txn_patience how = ddl_patience(c->env);
    struct buf start = {0}, end = {0};
    struct sample sample;
    uint64_t span_bytes = 0;
    double scale = 1;
    enum status st;

    TRY(take_sample(c, t, &sample, err));
    if (!sample.is_whole) {
        row_put_range(&start, &end, t, &t->indexes[0]);
        TRY(txn_span_size(c->env->space, &(struct key_span){buf_bytes(&start), buf_bytes(&end)}, 1,
                          NULL, &how, &span_bytes, err));
    }
    if (span_bytes > sample.all_bytes)
        scale = (double)span_bytes / (double)sample.all_bytes;
    io->n_rows = (uint64_t)((double)sample.n_rows * scale);
    io->bytes = (uint64_t)((double)sample.bytes * scale);
out:
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* Time */

/* A job that converts a column leaves the indexes alone that do not have it. */
static bool is_rebuilt(const struct row_pass *pass, const struct table *t, const struct index *ix)
{
    return !pass->by_job || pass->stmt == NULL ||
           row_index_covers(t, ix, (uint16_t)table_column(t, pass->stmt->actions[0].name.name));
}

static int64_t estimate_ns(const struct row_pass *pass, const struct planned_pass *size)
{
    const struct rates *r = pass->by_job ? &in_job : &in_transaction;
    const struct table *target = pass->target != NULL ? pass->target : pass->table;
    const struct table *rules = pass->rules.table;
    double row_ns = r->read_row, byte_ns = r->read_byte;

    for (size_t i = 0; rules != NULL && i < rules->n_constraints; i++) {
        if (rules->constraints[i].foreign != NULL)
            row_ns += r->foreign_key;
    }
    if (pass->work == ROWS_INDEXED)
        row_ns += r->entry;
    if (pass->work == ROWS_REWRITTEN) {
        row_ns += r->write_row;
        byte_ns += r->write_byte;
        for (size_t i = 1; i < target->n_indexes; i++)
            row_ns += is_rebuilt(pass, target, &target->indexes[i]) ? r->entry : 0;
    }
    return (int64_t)(row_ns * (double)size->n_rows + byte_ns * (double)size->bytes);
}

/* Adds the round trips of a pass, as if the farthest node led all tablets. */
static enum status add_distance(const struct change *c, const struct table *t,
                                struct planned_pass *io, struct err *err)
{
    const struct txn_patience how = ddl_patience(c->env);
    const struct rates *r = io->by_job ? &in_job : &in_transaction;
    const struct dry_run *d = c->env->dry_run;
    bool is_further_partition = t->partition_of != 0 && d->passes.n > 0 && !io->by_job;
    int64_t n_round_trips = is_further_partition ? PARTITION_ROUND_TRIPS : r->round_trips;
    struct buf start = {0}, end = {0};
    struct txn_tablets tablets;
    struct arena mem;
    enum status st;

    if (d->rtt_ns == 0 || catalog_is_temp(t->id))
        return ST_OK;
    arena_init(&mem, 0);
    row_put_range(&start, &end, t, &t->indexes[0]);
    TRY(txn_tablets_in(c->env->space, (struct key_span){buf_bytes(&start), buf_bytes(&end)}, &how,
                       &mem, &tablets, err));
    n_round_trips += TABLET_ROUND_TRIPS * (int64_t)tablets.n;
    if (io->work != ROWS_VALIDATED)
        n_round_trips += (int64_t)(io->n_rows / ROWS_PER_ROUND_TRIP);
    io->work_ns += n_round_trips * d->rtt_ns;
out:
    arena_fini(&mem);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

int64_t dry_run_total_ns(const struct dry_run *d)
{
    int64_t ns = d->changes ? COMMIT_MS * (int64_t)NS_PER_MS + COMMIT_ROUND_TRIPS * d->rtt_ns : 0;

    ns += (int64_t)d->n_finished_jobs * JOB_MS * NS_PER_MS;
    for (size_t i = 0; i < d->passes.n; i++)
        ns += d->passes.items[i].work_ns;
    return ns;
}

/* Passes */

static struct planned_pass pass_over(const struct change *c, const struct table *t,
                                     enum row_work work)
{
    struct dry_run *d = c->env->dry_run;
    const struct object o = object_of_table(t);

    return (struct planned_pass){
        .relation = names_show_full(c->catalog != NULL ? c->catalog : d->catalog, &o, &d->mem),
        .work = work};
}

/* The writers that the transaction's locks hold back wait for the pass. */
static void add_pass(struct dry_run *d, const struct planned_pass *pass)
{
    *ARRAY_PUSH(&d->passes) = *pass;
    for (size_t i = 0; !pass->by_job && i < d->locks.n; i++) {
        struct planned_lock *l = &d->locks.items[i];

        if (l->is_held) {
            l->effect = WRITERS_WAIT_FOR_ROWS;
            l->work_ns += pass->work_ns;
        }
    }
}

/* A foreign key to a partitioned table finds its rows in the keys of the partitions. */
static void note_new_keys(struct change *c, const struct table *t)
{
    for (; t != NULL; t = ddl_latest(c, partition_parent(c->catalog, t)))
        uses_add(&c->env->dry_run->rekeyed, t->id);
}

enum status dry_run_pass(struct change *c, const struct row_pass *pass, struct err *err)
{
    struct dry_run *d = c->env->dry_run;
    const struct table *t = pass->table;
    /* The statement may have rewritten the table already. COMMIT has no catalog, and has not. */
    const struct table *stored = c->catalog != NULL ? catalog_table_by_id(c->catalog, t->id) : t;
    struct planned_pass planned;
    enum status st = ST_OK;

    if (stored == NULL || t->partitioning != NULL || dry_run_has_created(d, t->id))
        return ST_OK;
    planned = pass_over(c, t, pass->work);
    planned.by_job = pass->by_job;
    planned.index = pass->index != NULL ? arena_strdup(&d->mem, pass->index->name) : NULL;
    if (pass->work != ROWS_VALIDATED)
        note_new_keys(c, t);
    if (!pass->reads_one_row) {
        TRY(measure(c, stored, &planned, err));
        planned.work_ns = estimate_ns(pass, &planned);
        TRY(add_distance(c, stored, &planned, err));
    }
    if (d->o.violations_max > 0 && (pass->rules.table != NULL || pass->convert != NULL))
        TRY(violations_search(c, pass, planned.relation, err));
    if (!pass->reads_one_row)
        add_pass(d, &planned);
    else
        dry_run_note(d, "The first row is validated for all. Writers of keys up to it wait.");
out:
    return st;
}

static enum status compute_keys(void *chunk, struct datum *stored, struct datum *out,
                                struct arena *mem, struct err *err)
{
    const struct chunk *k = chunk;

    (void)stored;
    return rules_apply_alone(rules_compute, &(struct rules_env){k->table, &k->rules, &k->env, mem},
                             (struct rules_source){k->catalog, k->txn, TXN_READ_ONLY, k->guest},
                             out, err);
}

enum status dry_run_fill(struct change *c, struct chunk *k, bool by_job, struct err *err)
{
    const struct row_pass pass = {
        k->table, ROWS_INDEXED, by_job, .index = k->index, .convert = compute_keys, .arg = k};

    k->done = true;
    return dry_run_pass(c, &pass, err);
}

enum status dry_run_query(struct change *c, const struct table *t, struct err *err)
{
    const struct create_as_stmt *s = c->env->stmt->create_as;
    struct dry_run *d = c->env->dry_run;
    const struct planned_pass pass =
        pass_over(c, t, s->kind == CREATE_AS_REFRESH ? ROWS_REFRESHED : ROWS_QUERIED);

    if (s->no_data)
        return ST_OK;
    add_pass(d, &pass);
    d->has_unchecked = true;
    dry_run_note(d, "The query is not run, so its rows are neither estimated nor checked.");
    return limit_memory(&d->mem, err);
}
