/*
 * Rows that are there when their table changes: do they obey what is new, and what do they look like from now on? Part of the
 * change's own transaction, which locks them all for reading: writers of this table wait until it is committed, nobody else does.
 * An unlocked change takes that lock only after the last row (ddl_optimistic.c).
 */
#include "base/check.h"
#include "base/reason.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/ddl/ddl_writers.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/exec/exec_write.h"

struct row_walk {
    const struct func_env *env; /* for new values */
    struct alter *a;
    struct ask ask;
    struct arena mem;     /* of the row at hand */
    struct run_pool pool; /* its buffers alone */
    bool *all;            /* columns of the old table */
    int *from;            /* by column of the new one: where it stood; -1: it is new */
    struct bx **value;    /* by column of the new one; NULL: it stays as it was */
    uint64_t n_rows;
};

/* Does one of these columns, by id, get new values? */
static bool any_converted(const struct alter *a, const uint32_t *columns, size_t n)
{
    for (size_t i = 0; i < a->n_values; i++) {
        for (size_t k = 0; k < n; k++) {
            if (a->values[i].column == columns[k])
                return true;
        }
    }
    return false;
}

/* Do the keys that it refers to get new values? */
static bool parent_converted(const struct alter *a, const struct foreign_key *k)
{
    return k->parent == a->old->id && any_converted(a, k->parent_columns, k->n);
}

/* Does the column keep its domain, and the values that obeyed it? */
static bool keeps_domain(const struct alter *a, const struct column *c)
{
    bool keeps = false;

    for (size_t i = 0; i < a->old->n_columns; i++)
        keeps |= a->old->columns[i].id == c->id && a->old->columns[i].domain == c->domain;
    return keeps && !any_converted(a, &c->id, 1);
}

/* A generated value stays as its writer has computed it, under that writer's settings. */
static bool keeps_generated(const struct alter *a, const struct column *c)
{
    const struct column *was = table_find_column(a->old, c->id);

    return was != NULL && was->type == c->type && !any_converted(a, &c->id, 1);
}

/* A new type alone can change the result of an expression, although the values stay. */
static bool converts_a_column(const struct alter *a)
{
    bool any = false;

    for (size_t i = 0; i < a->old->n_columns; i++) {
        const struct column *was = &a->old->columns[i];

        any |= any_converted(a, &was->id, 1);
        for (size_t k = 0; k < a->b.t->n_columns; k++)
            any |= a->b.t->columns[k].id == was->id && a->b.t->columns[k].type != was->type;
    }
    return any;
}

/* Could a constraint that held be violated now? */
static bool may_break(const struct alter *a, const struct constraint *k)
{
    if (k->kind != CONSTRAINT_FOREIGN_KEY)
        return converts_a_column(a);
    return any_converted(a, k->foreign->columns, k->foreign->n) || parent_converted(a, k->foreign);
}

/* A constraint or a domain that held goes on to hold: only new ones are asked for, those that have just been made valid, and
 * those whose columns get new values. */
static struct table asked_table(const struct alter *a)
{
    struct table t = *a->b.t;
    struct constraint *asked = arena_alloc(a->b.c->mem, (t.n_constraints + 1) * sizeof *asked);
    struct column *columns = arena_alloc(a->b.c->mem, t.n_columns * sizeof *columns);

    t.constraints = asked;
    memcpy(columns, t.columns, t.n_columns * sizeof *columns);
    for (size_t i = 0; i < t.n_columns; i++) {
        if (keeps_domain(a, &columns[i]))
            columns[i].domain = 0;
        if (keeps_generated(a, &columns[i]))
            columns[i].generated_sql = NULL;
    }
    t.columns = columns;
    t.n_constraints = 0;
    for (size_t i = 0; i < a->b.t->n_constraints; i++) {
        const struct constraint *k = &a->b.t->constraints[i];
        const struct constraint *was = table_constraint_by_id(a->old, k->id);

        if (was == NULL && k->foreign != NULL && a->b.c->defers_foreign_keys)
            continue;
        if (was == NULL || was->not_valid || may_break(a, k))
            asked[t.n_constraints++] = *k;
    }
    return t;
}

static enum status walk_init(struct row_walk *w, struct alter *a, struct err *err)
{
    struct change *c = a->b.c;
    const struct table *t = a->b.t;
    struct table asked = asked_table(a);

    *w = (struct row_walk){.a = a};
    arena_init(&w->mem, c->env->memory);
    w->all = arena_alloc(c->mem, a->old->n_columns);
    memset(w->all, true, a->old->n_columns);
    w->from = arena_alloc(c->mem, t->n_columns * sizeof *w->from);
    w->value = arena_zalloc(c->mem, t->n_columns * sizeof *w->value);
    for (size_t i = 0; i < t->n_columns; i++) {
        w->from[i] = -1;
        for (size_t k = 0; k < a->old->n_columns; k++) {
            if (a->old->columns[k].id == t->columns[i].id)
                w->from[i] = (int)k;
        }
        for (size_t k = 0; k < a->n_values; k++) {
            if (a->values[k].column == t->columns[i].id)
                w->value[i] = a->values[k].value;
        }
    }
    w->env = ddl_env_with_sequences(c);
    return ask_init(&w->ask,
                    &(struct ask_options){.catalog = c->catalog,
                                          .env = c->env->env,
                                          .guests = &c->env->guests,
                                          .txn = c->txn,
                                          .lock = TXN_LOCK_SHARED,
                                          .memory = c->env->memory,
                                          .table = &asked},
                    err);
}

/* The row as the new table has it, without what is generated from it. */
static enum status convert_row(void *walk, struct datum *old, struct datum *out, struct arena *mem,
                               struct err *err)
{
    const struct row_walk *w = walk;
    const struct table *t = w->a->b.t;
    struct frame frame = {.slots = old};
    struct eval ev = {.frame = &frame, .env = w->env, .mem = mem};

    for (size_t i = 0; i < t->n_columns; i++) {
        const struct column *c = &t->columns[i];
        enum status st = ST_OK;

        if (w->value[i] != NULL && w->from[i] < 0)
            st = alter_eval_default(w->a, c, w->value[i], ev, &out[i], err);
        else if (w->value[i] != NULL)
            st = bx_eval(w->value[i], &ev, &out[i], err);
        else if (w->from[i] >= 0)
            out[i] = old[w->from[i]];
        else if (c->hidden && c->computed_sql == NULL)
            out[i] = ddl_row_id(w->a->b.c, mem);
        else
            out[i] = c->missing != NULL ? *c->missing : datum_null(c->type);
        if (st != ST_OK)
            return st;
        out[i].type = c->type;
    }
    return ST_OK;
}

/* The row as the new table has it. */
static enum status new_row(struct row_walk *w, struct datum *old, struct datum *out,
                           struct err *err)
{
    struct rules_env rules = {
        .table = w->a->b.t, .rules = &w->ask.rules, .env = w->a->b.c->env->env, .mem = &w->mem};
    enum status st = convert_row(w, old, out, &w->mem, err);

    if (st != ST_OK || !w->a->rewrite)
        return st;
    return rules_apply_alone(rules_complete, &rules, ask_source(&w->ask), out, err);
}

static enum status write_anew(struct row_walk *w, const struct datum *row, struct err *err)
{
    struct write_env e = {.txn = w->a->b.c->txn,
                          .pool = &w->pool,
                          .mem = &w->mem,
                          .table = w->a->b.t,
                          .env = w->a->b.c->env->env,
                          .skips_exclusions = true};
    struct write_conflict conflict;
    enum status st = ST_OK;

    TRY(write_find_conflict(&e, row, 0, false, &conflict, err));
    if (conflict.index != NULL)
        return ddl_duplicated(&e, conflict.index, row, err);
    TRY(write_insert(&e, row, err));
    for (size_t i = 0; i < e.table->n_indexes; i++)
        TRY(ddl_check_key(&e, &e.table->indexes[i], row, err));
out:
    return st;
}

static enum status take_row(struct row_walk *w, struct bytes key, struct bytes value,
                            struct err *err)
{
    const struct alter *a = w->a;
    struct datum *old, *fresh;
    enum status st = ST_OK;

    arena_reset(&w->mem);
    old = arena_alloc(&w->mem, a->old->n_columns * sizeof *old);
    fresh = arena_alloc(&w->mem, a->b.t->n_columns * sizeof *fresh);
    TRY(row_decode(a->old, &a->old->indexes[0], key, value, w->all, old, &w->mem, err));
    TRY(new_row(w, old, fresh, err));
    TRY(ask_row(&w->ask, fresh, err));
    if (a->rewrite)
        TRY(write_anew(w, fresh, err));
    w->n_rows++;
out:
    return st;
}

/* The limits of one transaction, in words that help. */
static enum status too_large(const struct alter *a, enum status st, struct err *err)
{
    if (st == ST_REJECT && a->rewrite && err != NULL && err->reason != REASON_INDEX_ROW_TOO_LARGE &&
        (strcmp(err->sqlstate, SQLSTATE_PROGRAM_LIMIT_EXCEEDED) == 0 ||
         strcmp(err->sqlstate, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED) == 0))
        (void)err_hint(err, "This ALTER TABLE rewrites all rows in one transaction. Add a new "
                            "column, fill it in batches, and drop the old one.");
    return st;
}

static enum status scan_table(struct txn *txn, const struct table *t, enum txn_lock lock,
                              uint64_t limit, struct txn_scan **out, struct err *err)
{
    struct txn_scan_options o = {.lock = lock, .limit = limit, .read_ahead = limit == 0};
    struct buf start = {0}, end = {0};
    enum status st;

    row_put_range(&start, &end, t, &t->indexes[0]);
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    row_leave_out_others(&o, t, &t->indexes[0]);
    st = txn_scan_open(txn, &o, out, err);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status ddl_has_rows(const struct ddl_env *env, const struct table *t, size_t n_rows, bool *out,
                         struct err *err)
{
    struct txn_options how = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = env->deadline_mono_ns, .cancel = env->cancel};
    struct txn_scan *scan = NULL;
    struct txn *snapshot = NULL;
    struct bytes key, value;
    enum status st = ST_OK;

    TRY(txn_begin(env->space, &how, &snapshot, err));
    TRY(scan_table(snapshot, t, TXN_LOCK_NONE, n_rows, &scan, err));
    for (size_t n = 0; n < n_rows && st == ST_OK; n++)
        st = txn_scan_next(scan, &key, &value, err);
    *out = st == ST_OK;
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    txn_free(snapshot);
    return st;
}

enum status alter_is_large(const struct alter *a, bool *out, struct err *err)
{
    return ddl_has_rows(a->b.c->env, a->old, *a->rows_left, out, err);
}

enum status ddl_open_rows(struct change *c, const struct table *t, enum table_mode mode,
                          struct txn_scan **out, struct err *err)
{
    enum status st;

    TRY(ddl_lock_table(c, t, mode, err));
    TRY(scan_table(c->txn, t, TXN_LOCK_SHARED, 0, out, err));
out:
    return st;
}

static enum status has_committed_or_own_rows(struct change *c, const struct table *t, bool *out,
                                             struct err *err)
{
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    if (!ddl_rows_are_own(c, t))
        return ddl_has_rows(c->env, t, 1, out, err);
    if (c->env->dry_run != NULL)
        return dry_run_has_rows(c, t, out, err);
    TRY(scan_table(c->txn, t, TXN_LOCK_SHARED, 1, &scan, err));
    st = txn_scan_next(scan, &key, &value, err);
    *out = st == ST_OK;
out:
    txn_scan_close(scan);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Others know nothing yet of a foreign key that is new, so its check locks whole rows of the parent.
 * Without a table lock SKIP LOCKED would skip those, and a DELETE would wait only to fail. The
 * parents of a table without rows need none. */
static enum status open_checked_rows(struct change *c, const struct table *t,
                                     const struct table *asked, enum table_mode mode,
                                     struct txn_scan **out, struct err *err)
{
    const struct table *was = catalog_table_by_id(c->catalog, t->id);
    uint32_t *parents = arena_alloc(c->mem, (asked->n_constraints + 1) * sizeof *parents);
    bool has_rows = false;
    size_t n = 0;
    enum status st = ST_OK;

    for (size_t i = 0; was != NULL && i < asked->n_constraints; i++) {
        const struct constraint *k = &asked->constraints[i];

        if (k->foreign != NULL && !k->not_valid && table_constraint_by_id(was, k->id) == NULL)
            parents[n++] = k->foreign->parent;
    }
    if (n > 0 && !catalog_is_temp(t->id))
        TRY(has_committed_or_own_rows(c, t, &has_rows, err));
    TRY(ddl_lock_with_parents(c, t, mode, parents, has_rows ? n : 0, err));
    TRY(scan_table(c->txn, t, TXN_LOCK_SHARED, 0, out, err));
out:
    return st;
}

enum status ddl_ask_children(struct change *c, const struct table *child,
                             const struct constraint *k, struct ask_options how, struct err *err)
{
    struct table asked = *child;
    struct datum *row = arena_alloc(c->mem, child->n_columns * sizeof *row);
    bool *all = memset(arena_alloc(c->mem, child->n_columns), true, child->n_columns);
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    struct arena row_mem;
    struct ask ask;
    enum status st = ST_OK;

    asked.constraints = k;
    asked.n_constraints = 1;
    arena_init(&row_mem, c->env->memory);
    how.catalog = c->catalog;
    how.env = c->env->env;
    how.txn = c->txn;
    how.lock = TXN_LOCK_SHARED;
    how.memory = c->env->memory;
    how.table = &asked;
    TRY(ask_init(&ask, &how, err));
    TRY(open_checked_rows(c, child, &asked, TABLE_SHARE_ROW_EXCLUSIVE, &scan, err));
    if (c->env->dry_run != NULL) {
        st = dry_run_pass(c, &(struct row_pass){child, ROWS_VALIDATED, .rules = how}, err);
        goto out;
    }
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        arena_reset(&row_mem);
        TRY(row_decode(child, &child->indexes[0], key, value, all, row, &row_mem, err));
        TRY(ask_row(&ask, row, err));
    }
    if (st == ST_NOTFOUND)
        st = ask_end(&ask, err);
out:
    txn_scan_close(scan);
    ask_fini(&ask);
    arena_fini(&row_mem);
    return st;
}

static enum status ask_referrers(struct alter *a, struct err *err)
{
    const struct table *t = a->b.t;
    enum status st = ST_OK;

    for (size_t i = 0; i < t->n_references; i++) {
        const struct table *child = alter_table_now(a, t->references[i].child);
        const struct constraint *k = table_constraint_by_id(child, t->references[i].constraint);

        if (child != t && k != NULL && !k->not_valid && parent_converted(a, k->foreign))
            TRY(ddl_ask_children(a->b.c, child, k, (struct ask_options){.altered = t}, err));
    }
out:
    return st;
}

static enum status open_snapshot(const struct alter *a, struct txn_scan **out, struct err *err)
{
    struct change *c = a->b.c;
    enum status st;

    TRY(ddl_claim_table(c, a->old, err));
    if (c->env->dry_run == NULL)
        TRY(txn_look(c->txn, err));
    TRY(scan_table(c->txn, a->old, TXN_LOCK_LOOSE, 0, out, err));
out:
    return st;
}

/* One row answers for all, so only its writer is waited for. */
static enum status open_first_row(const struct alter *a, struct txn_scan **out, struct err *err)
{
    struct change *c = a->b.c;
    enum status st;

    TRY(ddl_claim_table(c, a->old, err));
    TRY(txn_await_gateways(c->txn, err));
    TRY(scan_table(c->txn, a->old, TXN_LOCK_SHARED, 1, out, err));
out:
    return st;
}

/* In an empty table no row can answer for those of open writers, so these are waited for. One empty
 * partition must not stop the writers of all others, though. */
static enum status needs_all_rows(const struct alter *a, bool *out, struct err *err)
{
    const struct table *t = a->old;
    bool has_rows = true;
    enum status st = ST_OK;

    *out = a->rewrite || a->ask || !a->ask_one;
    if (!*out && !catalog_is_temp(t->id) && t->partition_of == 0 && t->partitioning == NULL)
        st = has_committed_or_own_rows(a->b.c, t, &has_rows, err);
    *out |= !has_rows;
    return st;
}

static void walk_fini(struct row_walk *w)
{
    ask_fini(&w->ask);
    arena_fini(&w->mem);
    buf_fini(&w->pool.key);
    buf_fini(&w->pool.value);
}

static enum status try_walk(struct row_walk *w, bool all, bool by_job, struct err *err)
{
    const struct alter *a = w->a;
    const struct row_pass pass = {.table = a->old,
                                  .work = a->rewrite ? ROWS_REWRITTEN : ROWS_VALIDATED,
                                  .by_job = by_job,
                                  .reads_one_row = !all,
                                  .target = a->b.t,
                                  .convert = convert_row,
                                  .arg = w,
                                  .stmt = a->s,
                                  .rules.table = &w->ask.table,
                                  .completes = a->rewrite};

    return dry_run_pass(a->b.c, &pass, err);
}

enum status alter_try_job(struct alter *a, struct err *err)
{
    struct row_walk w;
    enum status st = walk_init(&w, a, err);

    if (st == ST_OK)
        st = try_walk(&w, true, true, err);
    walk_fini(&w);
    return st;
}

static enum status take_rows(struct row_walk *w, struct txn_scan *scan, bool all, struct err *err)
{
    struct bytes key, value;
    enum status st = ST_OK;

    while ((all || w->n_rows == 0) && (st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        TRY(take_row(w, key, value, err));
    if (st == ST_OK || st == ST_NOTFOUND)
        st = ask_end(&w->ask, err);
out:
    return st;
}

static enum status walk_rows(struct alter *a, struct err *err)
{
    enum table_mode mode = table_is_compatible(a->old, a->b.t) && !a->rewrite
                               ? TABLE_SHARE_ROW_EXCLUSIVE
                               : TABLE_EXCLUSIVE;
    struct txn_scan *scan = NULL;
    struct row_walk w;
    bool all;
    enum status st = ST_OK;

    TRY(walk_init(&w, a, err));
    TRY(needs_all_rows(a, &all, err));
    TRY(a->unlocked ? open_snapshot(a, &scan, err)
        : all       ? open_checked_rows(a->b.c, a->old, &w.ask.table, mode, &scan, err)
                    : open_first_row(a, &scan, err));
    st = a->b.c->env->dry_run != NULL ? try_walk(&w, all, false, err)
                                      : take_rows(&w, scan, all, err);
    if (st == ST_OK && a->rewrite)
        st = ask_referrers(a, err);
    if (st == ST_OK && a->unlocked)
        st = alter_lock_unchanged(a, err);
out:
    txn_scan_close(scan);
    walk_fini(&w);
    return too_large(a, st, err);
}

enum status ddl_ask_rows(struct alter *a, struct err *err)
{
    bool large = false;
    enum status st = ST_OK;

    if (a->rows_left != NULL)
        TRY(alter_is_large(a, &large, err));
    if (!large)
        return walk_rows(a, err);
    *a->rows_left = 0;
    st = err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "too many rows to validate at once");
out:
    return st;
}
