/* Makes the entries of an index from the rows of its table, in one transaction. */
#include "sql/ddl/ddl_chunk.h"

#include <stdlib.h>

#include "base/arena_array.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "sql/bind/routine.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/row.h"
#include "sql/catalog/row_copy.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/catalog/terms.h"
#include "sql/ddl/ddl_entry_sorter.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_job_share.h"
#include "sql/ddl/ddl_pace.h"
#include "sql/ddl/ddl_spread.h"
#include "sql/ddl/index_settings.h"
#include "sql/exec/exec_rewrite.h"
#include "sql/limits.h"
#include "txn/core/lock.h"
#include "txn/gateway/bulk_reads.h"

enum {
    CHUNK_BYTES = 2 * 1024 * 1024, /* of rows */
    CHUNK_TERMS = 4096,            /* of an inverted index */
    BATCH_ROWS = TXN_GETS_MAX,
};

static int by_key(const void *a, const void *b)
{
    return bytes_cmp(((const struct chunk_row *)a)->key, ((const struct chunk_row *)b)->key);
}

/* Which of a unique index's keys are taken? Asked of all at once: the leader may be far away. */
static enum status look_up(struct chunk *k, struct err *err)
{
    struct mvcc_item *items = arena_alloc(k->mem, k->n_batch * sizeof *items);
    struct txn_bulk bulk = {.order = TXN_KEY_ORDER, .value_bytes_left = SIZE_MAX};
    enum status st = ST_OK;

    qsort(k->rows, k->n_batch, sizeof *k->rows, by_key);
    for (size_t i = 0; i < k->n_batch; i++)
        items[i] = (struct mvcc_item){.key = k->rows[i].key};
    TRY(txn_get_all(k->txn, items, k->n_batch, TXN_LOCK_EXCLUSIVE, &bulk, k->mem, err));
    for (size_t i = 0; i < k->n_batch; i++)
        k->rows[i].look = items[i].found || (i > 0 && bytes_eq(items[i].key, items[i - 1].key));
out:
    return st;
}

static enum status put_batch(struct chunk *k, struct err *err)
{
    struct write_env w = {
        .txn = k->txn, .pool = &k->pool, .mem = k->mem, .table = k->table, .env = &k->env};
    enum entry_owner found;
    enum status st = ST_OK;

    TRY(limit_time(&k->env, err));
    if (k->n_batch > 0 && k->index->unique && !k->index->primary && k->collected == NULL)
        TRY(look_up(k, err));
    for (size_t i = 0; i < k->n_batch; i++) {
        const struct chunk_row *r = &k->rows[i];

        if (k->collected != NULL) {
            TRY(entry_list_add_row(k->collected, k->table, k->index, r->key, r->values, k->mem,
                                   err));
            continue;
        }
        if (k->index->primary) {
            TRY(rewrite_row(&w, NULL, r->values, err));
            continue;
        }
        if (!r->look) {
            TRY(write_entry(&w, k->index, r->values, err));
            TRY(ddl_check_key(&w, k->index, r->values, err));
            continue;
        }
        TRY(write_fill(&w, k->index, r->values, &found, err));
        if (found == ENTRY_OTHER)
            return ddl_duplicated(&w, k->index, r->values, err);
    }
    k->n_rows += k->n_batch;
    k->n_batch = 0;
    arena_reset(k->mem);
out:
    return st;
}

/* Into the batch. What the scan shows is good until its next row only. */
static enum status take_row(struct chunk *k, struct bytes key, struct bytes value, struct err *err)
{
    struct chunk_row *r = &k->rows[k->n_batch];
    struct rules_env rules = {k->table, &k->rules, &k->env, k->mem};
    enum status st;

    *r =
        (struct chunk_row){.values = arena_zalloc(k->mem, k->table->n_columns * sizeof *r->values)};
    TRY(row_decode(k->table, &k->table->indexes[0], arena_copy(k->mem, key),
                   arena_copy(k->mem, value), k->want, r->values, k->mem, err));
    TRY(rules_apply_alone(rules_compute, &rules,
                          (struct rules_source){k->catalog, k->txn, TXN_READ_WRITE, k->guest},
                          r->values, err));
    if (index_takes(k->index, r->values)) {
        buf_reset(&k->pool.key);
        TRY(row_key(&k->pool.key, k->table, k->index, r->values, err));
        r->key = arena_copy(k->mem, buf_bytes(&k->pool.key));
        k->n_batch++;
        if (index_is_inverted(k->index))
            k->n_terms += terms_of_row(k->index, r->values, k->mem).n;
    } else {
        k->n_rows++;
    }
    buf_reset(&k->next);
    buf_put_u8(&k->next, PHASE_FILL);
    buf_put(&k->next, key.ptr, key.len);
    buf_put_u8(&k->next, 1); /* behind this key with all its versions, and before any other */
out:
    return st;
}

static bool is_out_of_time(const struct chunk *k)
{
    return k->until_mono != 0 && (k->n_rows + k->n_batch) % PACE_ROWS_USUAL == 0 &&
           mono_now() >= k->until_mono;
}

enum status chunk_fill_row(struct chunk *k, struct bytes key, struct err *err)
{
    struct bytes value;
    enum status st = txn_get(k->txn, key, TXN_LOCK_SHARED, k->mem, &value, NULL, err);

    if (st == ST_OK)
        TRY(take_row(k, key, value, err));
    if (st == ST_OK || st == ST_NOTFOUND)
        st = put_batch(k, err);
out:
    return st;
}

enum status chunk_fill_rows(struct chunk *k, struct bytes start, struct bytes end, size_t n_max,
                            struct err *err)
{
    struct txn_scan_options o = {
        .start = start, .end = end, .lock = TXN_LOCK_SHARED, .limit = (uint64_t)n_max};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st = ST_OK;

    row_leave_out_others(&o, k->table, &k->table->indexes[0]);
    TRY(txn_scan_open(k->txn, &o, &scan, err));
    while (k->n_rows + k->n_batch < n_max &&
           k->n_bytes + k->n_terms * (CHUNK_BYTES / CHUNK_TERMS) < k->bytes_max) {
        st = txn_scan_next(scan, &key, &value, err);
        k->done = st == ST_NOTFOUND;
        if (k->done)
            break;
        TRY(st);
        k->n_bytes += key.len + value.len;
        TRY(take_row(k, key, value, err));
        if (k->n_batch == k->batch_max || k->mem->used > CHUNK_BYTES)
            TRY(put_batch(k, err));
        if (is_out_of_time(k))
            break;
    }
    TRY(put_batch(k, err));
out:
    txn_scan_close(scan);
    return st;
}

enum status ddl_retry_if_interrupted(enum status st, struct err *err)
{
    if (st != ST_REJECT || !err_is_servers(err, SQLSTATE_QUERY_CANCELED))
        return st;
    return err_set(err, ST_RETRY, SQLSTATE_QUERY_CANCELED,
                   "an expression did not finish within the job's time slice");
}

/* Later rows are indexed by their writers. A job that went on to the end of the table would chase
 * those who append rows, and find the last ones locked each time. */
static enum status find_bound(struct chunk *k, struct bytes start, struct bytes end,
                              struct buf *out, struct err *err)
{
    const struct txn_scan_options o = {
        .start = start, .end = end, .reverse = true, .lock = TXN_LOCK_LOOSE, .limit = 1};
    struct txn_scan *scan = NULL;
    struct bytes last, value;
    enum status st;

    TRY(txn_look(k->txn, err));
    TRY(txn_scan_open(k->txn, &o, &scan, err));
    st = txn_scan_next(scan, &last, &value, err);
    if (st == ST_NOTFOUND)
        last = start;
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    buf_assign(out, last);
    buf_put_u8(out, 1); /* behind this key with all its versions, and before any other */
out:
    txn_scan_close(scan);
    return st;
}

enum status chunk_fill_from(struct chunk *k, struct job_slice *s, struct bytes from, size_t n_max,
                            struct err *err)
{
    struct buf start = {0}, end = {0};
    enum status st = ST_OK;

    TRY(ddl_slice_keys(s, k->table, &start, &end, err));
    if (s->bound.len == 0)
        TRY(find_bound(k, buf_bytes(&start), buf_bytes(&end), &s->bound, err));
    if (!MUTATED(backfill_chases_writers) && key_end_below(buf_bytes(&s->bound), buf_bytes(&end)))
        buf_assign(&end, buf_bytes(&s->bound));
    if (from.len > 0)
        buf_assign(&start, from);
    k->done = bytes_cmp(buf_bytes(&start), buf_bytes(&end)) >= 0;
    if (!k->done)
        TRY(chunk_fill_rows(k, buf_bytes(&start), buf_bytes(&end), n_max, err));
    if (k->done) {
        buf_reset(&k->next);
        buf_put_u8(&k->next, PHASE_PUBLISH);
    }
out:
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* Returns the table without the expressions that only its other indexes need. Those may fail, or
 * need a privilege that only their own build was lent. */
static const struct table *narrow_to_index(const struct table *t, const struct index *ix,
                                           struct arena *mem)
{
    struct column *columns;
    struct table *narrow;

    if (ix->primary || t->rewrite.converted != 0 || !table_has_computed(t))
        return t;
    narrow = ARENA_COPY(mem, t, 1, 0);
    narrow->columns = columns = ARENA_COPY(mem, t->columns, t->n_columns, 0);
    for (size_t i = 0; i < t->n_columns; i++) {
        if (!row_index_covers(t, ix, (uint16_t)i) && !(ix->partial && ix->where == i))
            columns[i].computed_sql = NULL;
    }
    return narrow;
}

static bool any_index_runs_statements(const struct bind_options *opts, const struct table *t)
{
    struct table_rules all = {0};
    struct err why;

    return bind_computed(opts, t, 0, &all.computed, &all.n_computed, &why) == ST_OK &&
           rules_run_statements(&all);
}

/* Without a session, the body of a function may not even bind. Any other expression has to, because
 * a restore computes it without one, unless an index of its table runs statements. */
static enum status bind_chunk(struct chunk *k, const struct table *narrow, const char *settings,
                              struct arena *mem, struct err *err)
{
    const struct bind_options opts = {.catalog = k->catalog, .env = &k->env, .mem = mem};
    const struct guest_request request = {k->catalog,     k->table, k->txn,
                                          TXN_READ_WRITE, &k->env,  k->limits};
    struct table_rules *rules = &k->rules;
    enum status bound = bind_computed(&opts, narrow, 0, &rules->computed, &rules->n_computed, err);
    enum status st = ST_OK;

    if (bound == ST_OK && !rules_run_statements(rules))
        return ST_OK;
    TRY(guest_open(k->guests, &request, &k->guest, err));
    if (k->guest == NULL)
        return bound;
    guest_serve(k->guest, &k->env);
    index_settings_apply(index_settings_of_table(k->catalog, k->table, settings, mem), k->guest);
    TRY(bind_computed(&opts, narrow, 0, &rules->computed, &rules->n_computed, err));
    if (bound != ST_OK && !rules_run_statements(rules) &&
        !any_index_runs_statements(&opts, k->table))
        st = bound;
out:
    return st;
}

enum status chunk_init(struct chunk *k, const struct table *t, const struct index *ix,
                       const struct zone *zone, const char *settings, struct arena *mem,
                       struct err *err)
{
    const struct catalog *c = k->catalog;
    const struct table *narrow = narrow_to_index(t, ix, mem);
    bool computed = table_has_computed(narrow);
    enum status st;

    (void)catalog_use_text_rules(c);
    k->owner = roles_owner_of(c, t, NULL);
    k->owner.lender = k->lender;
    k->env = (struct func_env){.enums = &c->enums,
                               .user = &k->owner,
                               .executor = &executor,
                               .zone = zone,
                               .database = k->database,
                               .defers_calls = true};
    func_env_set_time(&k->env, txn_id_of(k->txn).start);
    k->bytes_max = CHUNK_BYTES;
    k->table = t;
    k->index = ix;
    k->batch_max = BATCH_ROWS * txn_batch_scale(k->txn);
    k->rows = arena_alloc(mem, k->batch_max * sizeof *k->rows);
    k->want = arena_zalloc(mem, t->n_columns);
    for (size_t i = 0; i < t->n_columns; i++)
        k->want[i] = computed || row_index_covers(t, ix, (uint16_t)i) || index_copies_rows(t, ix);
    st = computed ? bind_chunk(k, narrow, settings, mem, err) : ST_OK;
    k->env.cancel = k->limits.cancel;
    k->env.deadline_mono_ns = k->limits.deadline_mono_ns;
    return st;
}

void chunk_fini(struct chunk *k)
{
    guest_close(k->guest);
    buf_fini(&k->next);
    buf_fini(&k->pool.key);
    buf_fini(&k->pool.value);
}
