#include "sql/ddl/violations.h"

#include <string.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "base/reason.h"
#include "base/text.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_entry_sorter.h"
#include "sql/ddl/violation_report.h"
#include "sql/exec/exec_exclusion.h"
#include "sql/limits.h"
#include "txn/gateway/draft.h"
#include "txn/gateway/local.h"

enum {
    BATCH_ROWS = 500, /* whose referenced rows are looked up at once */
    BATCH_BYTES = 1024 * 1024,
    STORE_SHARE = 4 /* the store spills at one of so many parts of the statement's memory */
};

/* A row whose foreign keys have not been looked up yet. */
struct waiting_row {
    struct bytes new_key;    /* in the target, by which the lookup reports it */
    struct bytes key, value; /* as it is stored */
};

struct search {
    struct change *c;
    struct dry_run *d;
    const struct row_pass *pass;
    const struct table *target;
    struct violation_report report;
    struct arena row_mem;
    bool *all; /* the columns of the stored table */

    bool has_rules, has_references;
    struct ask rules;      /* all but foreign keys, in the draft */
    struct ask references; /* the foreign keys, in the reader */
    struct arena batch_mem;
    struct waiting_row *batch;
    size_t n_batch;

    /* The target as a temporary table. Its secondary indexes get entries in `store`. */
    struct table keyed;
    struct txn *store_txn;
    struct txn_local *store;
    struct run_pool pool;    /* its buffers alone */
    struct entry_list entry; /* of the current row, to check its size */
};

struct txn_local *violations_new_store(const struct dry_run *d)
{
    struct txn_local *store;
    struct buf key = {0};

    key_put_id(&key, CATALOG_LOCAL_DATABASE);
    store = txn_local_new(key.ptr[0], d->mem.budget / STORE_SHARE);
    store->limits.bytes_max = d->o.temp_storage;
    buf_fini(&key);
    return store;
}

static void note_unchecked(struct search *s, const char *what, const char *why)
{
    s->d->has_unchecked = true;
    dry_run_note(s->d, arena_printf(s->c->mem, "Not checked: %s of %s, because %s.", what,
                                    s->report.relation, why));
}

/* Foreign keys */

static enum status decode(struct search *s, struct bytes key, struct bytes value, struct arena *mem,
                          struct datum **out, struct err *err)
{
    const struct table *t = s->pass->table;

    *out = arena_zalloc(mem, t->n_columns * sizeof **out);
    return row_decode(t, &t->indexes[0], key, value, s->all, *out, mem, err);
}

static enum status report_orphan(void *search, const struct constraint *k, struct bytes row_key,
                                 struct err *err)
{
    struct search *s = search;
    const struct waiting_row *r = s->batch;
    struct datum *stored;
    enum status st;

    while (r < s->batch + s->n_batch && !bytes_eq(r->new_key, row_key))
        r++;
    ASSERT(r < s->batch + s->n_batch);
    TRY(decode(s, r->key, r->value, &s->batch_mem, &stored, err));
    violation_of_reference(&s->report, stored, k);
out:
    return st;
}

static enum status settle_batch(struct search *s, struct err *err)
{
    const struct txn_peek before = txn_peek_begin(s->d->reader, txn_read_ts(s->d->draft));
    enum status st = ask_end(&s->references, err);

    txn_peek_end(s->d->reader, before);
    s->n_batch = 0;
    arena_reset(&s->batch_mem);
    return st;
}

static enum status check_references(struct search *s, struct bytes key, struct bytes value,
                                    const struct datum *row, struct err *err)
{
    struct txn_peek before;
    enum status st;

    buf_reset(&s->pool.key);
    TRY(row_key(&s->pool.key, s->target, &s->target->indexes[0], row, err));
    s->batch[s->n_batch++] =
        (struct waiting_row){arena_copy(&s->batch_mem, buf_bytes(&s->pool.key)),
                             arena_copy(&s->batch_mem, key), arena_copy(&s->batch_mem, value)};
    before = txn_peek_begin(s->d->reader, txn_read_ts(s->d->draft));
    st = ask_row(&s->references, row, err);
    txn_peek_end(s->d->reader, before);
    if (st == ST_OK && (s->n_batch == BATCH_ROWS || s->batch_mem.used > BATCH_BYTES))
        st = settle_batch(s, err);
out:
    return st;
}

/* Rules */

static struct ask_options options_of(const struct search *s, const struct table *t, struct txn *txn)
{
    struct ask_options o = s->pass->rules;

    o.catalog = o.catalog != NULL ? o.catalog : s->c->catalog;
    o.env = o.env != NULL ? o.env : s->c->env->env;
    o.guests = &s->c->env->guests;
    o.memory = s->c->env->memory;
    o.lock = TXN_LOCK_NONE;
    o.txn = txn;
    o.table = t;
    o.broken = NULL;
    return o;
}

static enum status refuse_misfit(void *arg, const struct constraint *k, struct bytes row_key,
                                 struct err *err)
{
    (void)arg, (void)k, (void)row_key;
    return err_set(err, ST_REJECT, SQLSTATE_CHECK_VIOLATION, "violates a constraint");
}

static enum status open_rules(struct search *s, struct err *err)
{
    struct table *t = ARENA_COPY(s->c->mem, s->pass->rules.table, 1, 0);
    struct constraint *checks = arena_alloc(s->c->mem, (t->n_constraints + 1) * sizeof *checks);
    struct ask_options o = options_of(s, t, s->d->draft);
    size_t n = 0;

    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].foreign == NULL)
            checks[n++] = t->constraints[i];
    }
    t->constraints = checks;
    t->n_constraints = n;
    o.broken = o.partition_too ? refuse_misfit : NULL;
    s->has_rules = true;
    return ask_init(&s->rules, &o, err);
}

/* No expression is evaluated for these, because the reader cannot run a function's statements. */
static enum status open_references(struct search *s, struct err *err)
{
    struct table *t = ARENA_COPY(s->c->mem, s->pass->rules.table, 1, 0);
    struct constraint *keys = arena_alloc(s->c->mem, (t->n_constraints + 1) * sizeof *keys);
    struct column *columns = ARENA_COPY(s->c->mem, t->columns, t->n_columns, 0);
    struct ask_options o = options_of(s, t, s->d->reader);
    size_t n = 0;

    for (const struct constraint *k = t->constraints; k != t->constraints + t->n_constraints; k++) {
        if (k->foreign == NULL || k->not_valid)
            continue;
        if (uses_has(&s->d->rekeyed, k->foreign->parent))
            note_unchecked(s, arena_printf(s->c->mem, "foreign key \"%s\"", k->name),
                           "the change builds the key that it references");
        else
            keys[n++] = *k;
        uses_add(&s->d->searched, k->foreign->parent);
    }
    if (n == 0)
        return ST_OK;
    for (struct column *c = columns; c < columns + t->n_columns; c++) {
        c->domain = 0;
        c->not_null = false;
        c->generated_sql = c->computed_sql = NULL;
    }
    t->columns = columns;
    t->constraints = keys;
    t->n_constraints = n;
    o.partition_too = false;
    o.broken = report_orphan;
    o.arg = s;
    s->batch = arena_alloc(s->c->mem, BATCH_ROWS * sizeof *s->batch);
    s->has_references = true;
    return ask_init(&s->references, &o, err);
}

static enum status check_rules(struct search *s, struct datum *row, struct err *err)
{
    struct ask *a = &s->rules;
    const struct rules_env e = {&a->table, &a->rules, &a->as_owner.env, &s->row_mem};
    enum status st = ST_OK;

    if (s->pass->completes) {
        const struct acting acting = owner_env_enter(&a->as_owner);
        st = rules_apply_alone(rules_complete, &e, ask_source(a), row, err);
        acting_end(acting);
    }
    return st == ST_OK ? ask_row(a, row, err) : st;
}

/* Keys */

/* Each index is checked at once, and as a secondary one, so that no whole row is stored. */
static enum status open_keys(struct search *s, struct err *err)
{
    const struct txn_options snapshot = {.mode = TXN_READ_ONLY, .cancel = s->c->env->cancel};
    const bool all = s->pass->work == ROWS_REWRITTEN;
    const size_t n = all ? s->target->n_indexes : 1;
    struct index *indexes = ARENA_COPY(s->c->mem, s->target->indexes, 1, n);
    enum status st;

    for (size_t i = 1; i <= n; i++) {
        indexes[i] = all ? s->target->indexes[i - 1] : *s->pass->index;
        indexes[i].unique = index_is_unique(&indexes[i]);
        indexes[i].primary = indexes[i].deferrable = false;
    }
    s->keyed = *s->target;
    s->keyed.id = CATALOG_TEMP + 1;
    s->keyed.indexes = indexes;
    s->keyed.n_indexes = n + 1;
    s->keyed.changes = false;
    TRY(txn_begin(s->c->env->space, &snapshot, &s->store_txn, err));
    s->store = violations_new_store(s->d);
    txn_use_local(s->store_txn, s->store);
out:
    return st;
}

/* A row that conflicts gets no entry, so the store always satisfies the constraint. */
static enum status check_key(struct search *s, const struct index *ix, const struct datum *row,
                             bool *out_conflicts, struct err *err)
{
    struct write_env w = {.txn = s->store_txn,
                          .pool = &s->pool,
                          .mem = &s->row_mem,
                          .table = &s->keyed,
                          .env = s->c->env->env};
    struct write_conflict conflict = {0};
    enum entry_owner found = ENTRY_NONE;
    enum status st = ST_OK;

    if (ix->exclusion != NULL) {
        TRY(exclusion_find_conflict(&w, ix, row, &conflict, err));
        if (conflict.index == NULL)
            TRY(write_entry(&w, ix, row, err));
    } else if (ix->unique) {
        TRY(write_fill(&w, ix, row, &found, err));
    } else if (index_takes(ix, row)) {
        buf_reset(&s->pool.key);
        entry_list_reset(&s->entry);
        TRY(row_key(&s->pool.key, w.table, ix, row, err));
        TRY(entry_list_add_row(&s->entry, w.table, ix, buf_bytes(&s->pool.key), row, w.mem, err));
    }
    *out_conflicts = conflict.index != NULL || found != ENTRY_NONE;
out:
    return st;
}

/* Rows */

/* Returns whether a row's values have caused the error, and not the search or the definition. */
static bool is_row_error(enum status st, const struct err *why)
{
    /* These tell of the transaction, resources, the node or a cancellation. */
    static const char other_classes[] = "08 25 40 53 54 55 57 58 72 XX";

    return st == ST_REJECT && (why->reason == REASON_INDEX_ROW_TOO_LARGE ||
                               (!text_in_list(bytes_of(why->sqlstate, 2), other_classes) &&
                                strcmp(why->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) != 0));
}

/* Reports the first rule that a row breaks, or else each of its keys that is taken. Sets
 * *out_source to where an error has come from. */
static enum status check_row(struct search *s, struct bytes key, struct bytes value,
                             struct datum *stored, enum violation_source *out_source,
                             struct err *err)
{
    const struct row_pass *pass = s->pass;
    struct datum *row = stored;
    bool has_key = true;
    enum status st = ST_OK;

    if (pass->target != NULL)
        row = arena_zalloc(&s->row_mem, pass->target->n_columns * sizeof *row);
    *out_source = VIOLATION_IN_CONVERSION;
    if (pass->convert != NULL)
        TRY(pass->convert(pass->arg, stored, row, &s->row_mem, err));
    *out_source = VIOLATION_IN_RULES;
    if (s->has_rules)
        TRY(check_rules(s, row, err));
    for (size_t i = 1; i < s->keyed.n_indexes; i++) {
        bool conflicts = false;

        TRY(check_key(s, &s->keyed.indexes[i], row, &conflicts, err));
        if (conflicts)
            violation_of_key(&s->report, stored, &s->keyed.indexes[i]);
        has_key &= !conflicts || i > 1;
    }
    if (s->has_references && has_key) /* the lookup tells rows apart by their primary keys */
        TRY(check_references(s, key, value, row, err));
out:
    return st;
}

static enum status check_rows(struct search *s, struct err *err)
{
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    TRY(dry_run_scan_open(s->d, s->pass->table, false, 0, &scan, err));
    while (!violation_report_is_done(&s->report)) {
        enum violation_source source;
        struct datum *stored;
        struct err why;

        arena_reset(&s->row_mem);
        TRY(limit_time(s->c->env->env, err));
        TRY(limit_memory(&s->d->mem, err));
        TRY(dry_run_scan_next(s->d, scan, &key, &value, err));
        TRY(decode(s, key, value, &s->row_mem, &stored, err));
        st = check_row(s, key, value, stored, &source, &why);
        if (is_row_error(st, &why)) {
            violation_of_error(&s->report, stored, source, &why);
        } else if (st != ST_OK) {
            if (err != NULL)
                *err = why;
            goto out;
        }
    }
    st = ST_OK;
out:
    txn_scan_close(scan);
    if (st == ST_OK || st == ST_NOTFOUND)
        st = s->has_references ? settle_batch(s, err) : ST_OK;
    return st;
}

static void search_fini(struct search *s)
{
    if (s->has_rules)
        ask_fini(&s->rules);
    if (s->has_references)
        ask_fini(&s->references);
    txn_free(s->store_txn);
    txn_local_free(s->store);
    buf_fini(&s->entry.bytes);
    buf_fini(&s->pool.key);
    buf_fini(&s->pool.value);
    arena_fini(&s->batch_mem);
    arena_fini(&s->row_mem);
}

enum status violations_search(struct change *c, const struct row_pass *pass, const char *relation,
                              struct err *err)
{
    const struct table *t = pass->table;
    struct search s = {.c = c,
                       .d = c->env->dry_run,
                       .pass = pass,
                       .target = pass->target != NULL ? pass->target : t,
                       .all = memset(arena_alloc(c->mem, t->n_columns), true, t->n_columns)};
    enum status st = ST_OK;

    violation_report_init(&s.report, c, pass, relation);
    if (t->indexes[0].id != catalog_table_by_id(c->catalog, t->id)->indexes[0].id) {
        note_unchecked(&s, "a constraint", "the change has rewritten the table before");
        return ST_OK;
    }
    uses_add(&s.d->searched, t->id);
    arena_init(&s.row_mem, c->env->memory);
    arena_init(&s.batch_mem, c->env->memory);
    if (pass->rules.table != NULL) {
        TRY(open_rules(&s, err));
        TRY(open_references(&s, err));
    }
    if (pass->work != ROWS_VALIDATED)
        TRY(open_keys(&s, err));
    TRY(check_rows(&s, err));
out:
    search_fini(&s);
    return st;
}
