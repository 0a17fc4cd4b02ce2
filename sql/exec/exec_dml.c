/*
 * INSERT, UPDATE, DELETE. Rows to be changed are collected before the first is written, unless the path can only
 * meet one: a statement never meets its own new rows. Uniqueness is checked row by row, as PostgreSQL
 * does, under exclusive locks on the keys that are looked at.
 */
#include "base/check.h"
#include "sql/catalog/partition_image.h"
#include "sql/exec/exec_checksum.h"
#include "sql/exec/exec_dml_stepwise.h"
#include "sql/exec/exec_foreign.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_join_batch.h"
#include "sql/exec/exec_policy.h"
#include "sql/exec/exec_route.h"
#include "sql/exec/exec_rules.h"
#include "sql/exec/exec_spill.h"
#include "sql/exec/exec_trigger.h"
#include "sql/exec/exec_write.h"
#include "sql/limits.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/gateway/prefetch.h"

enum {
    PROPOSED_FIRST = 8,
    PROPOSED_MAX = TXN_GETS_MAX,
    PROPOSED_BYTES = 256 * 1024, /* fewer rows, if they are long */
    /* An INSERT multiplies both by txn_batch_scale(), up to this size. */
    BULK_BYTES_MAX = 8 * 1024 * 1024,
    BULK_FOUND_BYTES = 4 * 1024 * 1024 /* of the existing rows that such a batch meets */
};

/* What will be written next. */
struct proposed {
    struct arena *mem;          /* of known and rows */
    size_t scale;               /* txn_batch_scale(); 0: not asked yet */
    size_t known_end;           /* INSERT: `known` covers the rows from `at` up to this one */
    bool bulk_failed;           /* existing rows are too large to be read in bulk */
    struct arena_mark rows_end; /* in mem */
    struct known_keys known;
    /* INSERT: the next rows from the source, as it gave them. */
    struct row_store rows;
    uint64_t *lines; /* COPY: where they stood; NULL */
    size_t at, size;
    enum status end; /* what came behind the last row: ST_NOTFOUND, or an error and why */
    struct err why;
};

/* The statement, as it applies to the current row. */
static const struct dml *dml_of(const struct node *n)
{
    return n->dml.target;
}

static const struct dml *statement_of(const struct node *n)
{
    return n->plan->dml.dml;
}

enum status dml_enter(struct node *n, const struct datum *row, struct err *err)
{
    return n->dml.router == NULL ? ST_OK
                                 : router_by_tableoid(n->dml.router, row, &n->dml.target, err);
}

/* Chooses the partition of a new row. */
static enum status route(struct node *n, struct datum *row, struct err *err)
{
    enum status st;

    if (n->dml.router == NULL)
        return ST_OK;
    TRY(router_by_key(n->dml.router, row, n->row_mem, &n->dml.target, err));
    router_place(n->dml.router, dml_of(n), row, n->row_mem);
    TRY(residency_await(n->run, dml_of(n)->table->original, err));
out:
    return st;
}

static struct rules_env rules_of(struct node *n)
{
    return (struct rules_env){.table = dml_of(n)->table,
                              .rules = &dml_of(n)->rules,
                              .env = n->run->o.env,
                              .mem = n->row_mem};
}

/* Whether the row belongs to the current partition. An image has no partition constraint. */
static enum status fits_partition(struct node *n, const struct datum *row, bool *out,
                                  struct err *err)
{
    struct rules_env rules = rules_of(n);
    const struct dml *to = NULL;
    enum status st;

    if (n->dml.router == NULL)
        return rules_fit_partition(&rules, row, out, err);
    st = router_find(n->dml.router, row, n->row_mem, &to, err);
    *out = to == dml_of(n);
    return st;
}

/* 0A000 if the row no longer belongs to the current partition. `by` has changed it. */
static enum status check_stays(struct node *n, const struct datum *row, const char *by,
                               struct err *err)
{
    bool fits;
    enum status st = fits_partition(n, row, &fits, err);

    if (st != ST_OK || fits)
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "%s cannot move a row to another partition", by);
    return err_hint(err, "Change the partition key with a plain UPDATE.");
}

/* trigger_target.check_changed */
static enum status check_changed(void *node, const struct datum *own, struct err *err)
{
    struct node *n = node;

    return check_stays(n,
                       n->dml.router == NULL ? own : image_row(dml_of(n)->table, own, n->row_mem),
                       "a BEFORE INSERT trigger", err);
}

/* After BEFORE INSERT triggers, routing no longer stands in for the partition constraint. */
static enum status check_routed(struct node *n, const struct datum *row, struct err *err)
{
    struct rules_env rules = rules_of(n);
    bool fits = true;
    enum status st = n->dml.router != NULL ? fits_partition(n, row, &fits, err) : ST_OK;

    return st != ST_OK || fits ? st : rules_outside_partition(&rules, row, err);
}

static bool has_before_row(const struct node *n, enum trigger_event event)
{
    return dml_of(n)->triggers != NULL && (dml_of(n)->triggers->before_row & event) != 0;
}

/* The queries of a BEFORE INSERT trigger see the earlier rows of the statement, too. It also fires
 * after their BEFORE UPDATE triggers. */
static bool inserts_row_by_row(const struct node *n)
{
    const struct dml *d = statement_of(n);
    const struct bound_triggers *t = d->triggers;

    if (writes_row_by_row(n) || d->partition_triggers)
        return true;
    if (t == NULL || (t->before_row & TRIGGER_INSERT) == 0)
        return false;
    return (t->before_row_queries & TRIGGER_INSERT) != 0 ||
           (d->conflict == CONFLICT_UPDATE && (t->before_row & TRIGGER_UPDATE) != 0);
}

static struct trigger_target target_of(struct node *n, const struct dml *d)
{
    return (struct trigger_target){n->run,           d->triggers, &d->rules,
                                   d->table->places, d->assigned, n->row_mem,
                                   check_changed,    n,           d->copied};
}

/* Triggers and foreign keys know a partition's rows as its own descriptor has them. */
static const struct datum *own_row(struct node *n, const struct datum *row)
{
    return n->dml.router == NULL ? row : image_to_original(dml_of(n)->table, row, n->row_mem);
}

static enum status fire_before(struct node *n, const struct datum *old, struct datum *fresh,
                               bool *out_proceed, struct err *err)
{
    struct trigger_target t = target_of(n, dml_of(n));
    struct datum *own;
    enum status st;

    if (n->dml.router == NULL)
        return triggers_before_row(&t, old, fresh, out_proceed, err);
    own = image_to_original(dml_of(n)->table, fresh, n->row_mem);
    st = triggers_before_row(&t, own_row(n, old), own, out_proceed, err);
    if (fresh != NULL)
        image_from_original(dml_of(n)->table, own, fresh);
    return st;
}

struct datum *dml_target_row(struct node *n)
{
    return n->frame->slots + dml_of(n)->query->rtes[0]->slot;
}

static struct write_env env_of(struct node *n)
{
    return (struct write_env){.txn = n->run->o.txn,
                              .pool = n->run->o.pool,
                              .mem = n->row_mem,
                              .table = dml_of(n)->table,
                              .catalog = n->run->o.catalog,
                              .env = n->run->o.env,
                              .moved = n->run->o.moved,
                              .conflict = dml_of(n)->conflict,
                              .freed = run_freed(n->run),
                              .known = n->dml.proposed == NULL ? NULL : &n->dml.proposed->known};
}

static enum status show_returning(struct node *n, const struct datum *row, struct err *err)
{
    const struct query *q = dml_of(n)->query;
    struct eval ev = node_eval(n);

    if (row != dml_target_row(n))
        memmove(dml_target_row(n), row, dml_of(n)->table->n_columns * sizeof *row);
    if (q->rtes[0]->marks_rows && dml_of(n)->kind != DML_DELETE)
        checksum_written_row(n, q->rtes[0]);
    for (size_t i = 0; i < q->n_targets; i++) {
        enum status st = bx_eval(q->targets[i], &ev, &n->frame->slots[q->out_slot + i], err);

        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

/* The rows of writing queries of WITH do not count. */
void dml_count_row(struct node *n, bool done)
{
    if (n == n->run->root->root)
        n->run->affected += done;
}

/* Just before the row is written: an error of an earlier row comes first. */
static enum status check_row(struct node *n, const struct datum *row, struct err *err)
{
    struct rules_env e = rules_of(n);
    enum status st = policies_check(n, CHECK_INSERTED, row, err);

    return st == ST_OK ? rules_check(&e, row, err) : st;
}

static enum status check_updated_row(struct node *n, const struct datum *old,
                                     const struct datum *row, struct err *err)
{
    struct rules_env e = rules_of(n);
    const struct dml *update = has_before_row(n, TRIGGER_UPDATE) ? NULL : dml_of(n);
    enum status st = policies_check(n, CHECK_UPDATED, row, err);

    return st == ST_OK ? rules_check_update(&e, update, old, row, err) : st;
}

/* WITH CHECK OPTION comes after all that the table itself asks. The row is left in the target's slots. */
static enum status check_views(struct node *n, const struct datum *row, struct err *err)
{
    const struct view_condition *c = dml_of(n)->view_conditions;
    struct rules_env rules;
    struct eval ev;
    bool holds;
    enum status st = ST_OK;

    if (c == NULL)
        return ST_OK;
    rules = rules_of(n);
    ev = node_eval(n);
    memmove(dml_target_row(n), row, dml_of(n)->table->n_columns * sizeof *row);
    for (; c != NULL; c = c->next) {
        TRY(bx_true(c->cond, &ev, &holds, err));
        if (holds)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_WITH_CHECK_OPTION_VIOLATION,
                      "new row violates check option for view \"%s\"", c->view);
        return rules_failing_row(&rules, row, err);
    }
out:
    return st;
}

static struct foreign *foreign_of(struct run *r)
{
    if (r->foreign == NULL)
        r->foreign =
            foreign_new(&(struct foreign_env){.catalog = r->o.catalog,
                                              .txn = r->o.txn,
                                              .env = r->o.env,
                                              .pool = r->o.pool,
                                              .lock = TXN_LOCK_SHARED,
                                              .replica = r->o.trigger_mode == TRIGGERS_REPLICA,
                                              .restores = r->o.trigger_mode == TRIGGERS_OFF,
                                              .deferred = r->o.deferred,
                                              .run = r,
                                              .moved = r->o.moved,
                                              .freed = run_freed(r),
                                              .mem = run_take(r),
                                              .note_mem = run_take(r),
                                              .row_mem = run_take(r),
                                              .spill = r->o.spill});
    return r->foreign;
}

static enum status note_for_triggers(struct node *n, const struct datum *old,
                                     const struct datum *fresh, struct err *err)
{
    struct trigger_target t;

    if (dml_of(n)->triggers == NULL)
        return ST_OK;
    t = target_of(n, dml_of(n));
    return triggers_after_row(&t, old, fresh, err);
}

/* old NULL: inserted; fresh NULL: deleted. */
static enum status note_in_table(struct node *n, const struct table *table, const struct datum *old,
                                 const struct datum *fresh, struct err *err)
{
    enum status st = note_for_triggers(n, old, fresh, err);

    if (st != ST_OK || !dml_of(n)->foreign)
        return st;
    return foreign_note(foreign_of(n->run), table, old, fresh, err);
}

static enum status note_in_partition(struct node *n, const struct datum *old,
                                     const struct datum *fresh, struct err *err)
{
    const struct dml *d = dml_of(n);

    router_count(d, old == NULL);
    if (d->triggers == NULL && !d->foreign)
        return ST_OK;
    return note_in_table(n, d->table->original, own_row(n, old), own_row(n, fresh), err);
}

/* Fills the transition tables of the partitioned table. */
static enum status note_in_parent(struct node *n, const struct datum *old,
                                  const struct datum *fresh, struct err *err)
{
    struct trigger_target t = target_of(n, statement_of(n));

    return t.triggers != NULL ? triggers_after_row(&t, old, fresh, err) : ST_OK;
}

static enum status note_change(struct node *n, const struct datum *old, const struct datum *fresh,
                               struct err *err)
{
    enum status st;

    if (n->dml.router == NULL)
        return note_in_table(n, dml_of(n)->table, old, fresh, err);
    st = note_in_partition(n, old, fresh, err);
    return st == ST_OK ? note_in_parent(n, old, fresh, err) : st;
}

/* Rows that are collected before the first one is written */

static size_t collected_width(const struct node *n)
{
    if (dml_of(n)->kind == DML_INSERT)
        return n->plan->dml.source->n_out;
    return 2 * dml_of(n)->table->n_columns + n->plan->dml.joined.n;
}

/* From now on they are read from there, some at a time. */
static enum status put_aside(struct node *n, struct err *err)
{
    enum status st = ST_OK;

    if (n->dml.met == NULL)
        TRY(spill_new(n->run, collected_width(n), &n->dml.met, err));
    for (size_t i = 0; i < n->dml.rows.n; i++)
        TRY(spill_put(n->dml.met, n->dml.rows.rows[i], err));
    n->dml.rows = (struct row_store){0};
    arena_reset(n->keep_mem);
out:
    return st;
}

/* ST_NOTFOUND: there are no more. */
static enum status take_back(struct node *n, struct err *err)
{
    enum status st = n->dml.met == NULL ? ST_NOTFOUND : ST_OK;

    if (st == ST_OK) {
        n->dml.rows = (struct row_store){0};
        arena_reset(n->keep_mem);
        n->dml.at = 0;
    }
    while (st == ST_OK && n->dml.rows.n < PROPOSED_MAX && n->keep_mem->used < PROPOSED_BYTES) {
        struct datum *row = arena_alloc(n->keep_mem, collected_width(n) * sizeof *row);

        st = spill_next(n->dml.met, n->keep_mem, row, err);
        if (st == ST_OK)
            store_add(&n->dml.rows, n->keep_mem, row);
    }
    return st == ST_NOTFOUND && n->dml.rows.n > n->dml.at ? ST_OK : st;
}

/* INSERT */

/* COPY ... WHERE sees the row with its defaults, and without what is generated. */
static enum status is_wanted(struct node *n, const struct datum *row, bool *out, struct err *err)
{
    const struct dml *d = dml_of(n);
    struct eval ev = node_eval(n);

    *out = true;
    if (d->copied == NULL || d->copied->where == NULL)
        return ST_OK;
    memcpy(dml_target_row(n), row, d->table->n_columns * sizeof *row);
    return bx_true(d->copied->where, &ev, out, err);
}

static enum status evaluate_row(struct node *n, struct bx *const *values, struct datum *row,
                                struct err *err)
{
    const struct table *t = dml_of(n)->table;
    struct eval ev = node_eval(n);

    for (size_t c = 0; c < t->n_columns; c++) {
        enum status st = bx_eval(values[c], &ev, &row[c], err);

        if (st != ST_OK)
            return st;
        if (t->columns[c].hidden && t->columns[c].computed_sql == NULL && n->dml.router == NULL)
            row[c] = write_row_id(n->run->o.txn, (*n->run->o.row_seq)++, n->row_mem);
    }
    return ST_OK;
}

static enum status complete_row(struct node *n, struct datum *row, struct err *err)
{
    struct rules_env rules = rules_of(n);
    enum status st =
        dml_of(n)->conflict == CONFLICT_NONE
            ? rules_complete(&rules, row, err)
            : rules_complete_proposed(&rules, dml_of(n)->arbiters, row, &n->dml.incomplete, err);

    return st == ST_OK ? check_row(n, row, err) : st;
}

enum status dml_new_row(struct node *n, struct bx *const *values, struct datum *row,
                        struct err *err)
{
    enum status st = evaluate_row(n, values, row, err);

    if (st == ST_OK)
        st = route(n, row, err);
    return st == ST_OK && !has_before_row(n, TRIGGER_INSERT) ? complete_row(n, row, err) : st;
}

enum status dml_before_insert(struct node *n, struct datum *row, bool *out_wanted, struct err *err)
{
    enum status st = dml_enter(n, row, err);

    *out_wanted = true;
    if (st != ST_OK || !has_before_row(n, TRIGGER_INSERT))
        return st;
    TRY(fire_before(n, NULL, row, out_wanted, err));
    if (!*out_wanted)
        return ST_OK;
    TRY(complete_row(n, row, err));
    TRY(check_routed(n, row, err));
out:
    return st;
}

static enum status proposed_row(struct node *n, struct datum *row, bool *out_wanted,
                                struct err *err)
{
    enum status st = ST_OK;

    TRY(evaluate_row(n, dml_of(n)->values, row, err));
    TRY(is_wanted(n, row, out_wanted, err));
    if (!*out_wanted)
        return ST_OK;
    TRY(route(n, row, err));
    TRY(has_before_row(n, TRIGGER_INSERT) ? dml_before_insert(n, row, out_wanted, err)
                                          : complete_row(n, row, err));
    TRY(limit_row(row, dml_of(n)->table->n_columns, err));
out:
    return st;
}

/* One command must not update a row twice: the outcome would hang on the order of its rows. */
static enum status check_untouched(struct node *n, struct bytes row_key, struct err *err)
{
    bool wrote = false;
    enum status st = ST_OK;

    if (n->run->view != 0)
        st = txn_wrote_since(n->run->o.txn, n->run->view, row_key, &wrote, err);
    if (st != ST_OK || !wrote)
        return st;
    (void)err_set(err, ST_REJECT, SQLSTATE_CARDINALITY_VIOLATION,
                  "ON CONFLICT DO UPDATE command cannot affect row a second time");
    return err != NULL
               ? err_hint(err, "Ensure that no rows proposed for insertion within the same command "
                               "have duplicate constrained values.")
               : ST_REJECT;
}

/* New values of an update over `old`, which stands in the target's slots. */
enum status dml_updated_row(struct node *n, struct bx *const *values, struct datum *out,
                            struct err *err)
{
    const struct table *t = dml_of(n)->table;
    struct eval ev = node_eval(n);
    struct rules_env rules = rules_of(n);
    enum status st = ST_OK;

    for (size_t c = 0; c < t->n_columns; c++) {
        if (values[c] == NULL || t->columns[c].generated_sql != NULL)
            out[c] = dml_target_row(n)[c];
        else if ((st = bx_eval(values[c], &ev, &out[c], err)) != ST_OK)
            return st;
    }
    st = limit_row(out, t->n_columns, err);
    if (st != ST_OK || has_before_row(n, TRIGGER_UPDATE))
        return st;
    if (dml_of(n)->kind != DML_UPDATE) /* as in PostgreSQL 15 */
        return rules_complete(&rules, out, err);
    return rules_complete_update(&rules, rules_is_set, values, out, err);
}

/* Fires the BEFORE triggers of an update, whose row *io_fresh they replace, or of a delete. */
static enum status before_change(struct node *n, const struct datum *old,
                                 const struct datum **io_fresh, bool *out_proceed, struct err *err)
{
    size_t size = dml_of(n)->table->n_columns * sizeof *old;
    struct write_env w = env_of(n);
    struct rules_env rules = rules_of(n);
    struct datum *fresh = NULL;
    enum status st;

    TRY(triggers_check_unchanged(&w, n->run->view, old, *io_fresh == NULL, err));
    if (!has_before_row(n, *io_fresh != NULL ? TRIGGER_UPDATE : TRIGGER_DELETE))
        return ST_OK;
    if (*io_fresh != NULL)
        *io_fresh = fresh = memcpy(arena_alloc(n->row_mem, size), *io_fresh, size);
    TRY(fire_before(n, old, fresh, out_proceed, err));
    if (*out_proceed)
        TRY(triggers_check_unchanged(&w, n->run->view, old, fresh == NULL, err));
    if (*out_proceed && fresh != NULL)
        TRY(rules_complete(&rules, fresh, err));
out:
    return st;
}

/* DO UPDATE through a view neither reads nor changes a row that the view hides. */
static enum status check_in_views(struct node *n, struct err *err)
{
    struct eval ev = node_eval(n);
    bool holds;
    enum status st = ST_OK;

    for (const struct view_condition *c = dml_of(n)->view_filters; c != NULL; c = c->next) {
        TRY(bx_true(c->cond, &ev, &holds, err));
        if (!holds)
            return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                           "conflicting row is not visible through view \"%s\"", c->view);
    }
out:
    return st;
}

/* Shows the conflicting row in the target's slots, and computes what DO UPDATE makes of it. */
static enum status updated_conflict(struct node *n, struct bytes old_key, struct bytes old_value,
                                    struct datum *out, bool *out_updates, struct err *err)
{
    const struct dml *d = dml_of(n);
    const struct table *t = d->table;
    struct datum *old = dml_target_row(n);
    struct eval ev = node_eval(n);
    struct rules_env rules = rules_of(n);
    enum status st = ST_OK;

    TRY(row_decode(t, &t->indexes[0], old_key, old_value, d->query->rtes[0]->want, old, n->row_mem,
                   err));
    if (d->query->rtes[0]->marks_rows)
        TRY(checksum_locked_row(n, d->query->rtes[0], old_key, old_value, err));
    TRY(policies_check(n, CHECK_CONFLICT, old, err));
    TRY(check_in_views(n, err));
    TRY(rules_compute(&rules, old, err));
    *out_updates = true;
    if (d->conflict_where != NULL)
        TRY(bx_true(d->conflict_where, &ev, out_updates, err));
    if (*out_updates)
        st = dml_updated_row(n, d->conflict_values, out, err);
out:
    return st;
}

static enum status conflict_update(struct node *n, struct bytes old_key, struct bytes old_value,
                                   bool *out_done, struct err *err)
{
    const struct table *t = dml_of(n)->table;
    struct write_env w = env_of(n);
    struct datum *old = dml_target_row(n);
    struct datum *assigned = arena_alloc(n->row_mem, t->n_columns * sizeof *assigned);
    const struct datum *fresh = assigned;
    enum status st = ST_OK;

    TRY(check_untouched(n, old_key, err));
    TRY(updated_conflict(n, old_key, old_value, assigned, out_done, err));
    if (*out_done && dml_of(n)->triggers != NULL)
        TRY(before_change(n, old, &fresh, out_done, err));
    if (!*out_done)
        return run_may_not_write(n->run, old_key);
    TRY(check_stays(n, fresh, "ON CONFLICT DO UPDATE", err));
    TRY(check_updated_row(n, old, fresh, err));
    TRY(write_update(&w, old, fresh, err));
    TRY(note_change(n, old, fresh, err));
    TRY(check_views(n, fresh, err));
    memcpy(old, fresh, t->n_columns * sizeof *fresh);
out:
    return st;
}

/* ON CONFLICT goes by a row that the snapshot does not show as it is: what is read from it later would not agree. */
static enum status check_shown(struct node *n, const struct write_conflict *c, struct err *err)
{
    struct txn *t = n->run->o.txn;
    struct bytes then;
    bool own;
    enum status st = ST_OK;

    if (txn_isolation_of(t) != TXN_REPEATABLE_READ)
        return ST_OK;
    TRY(txn_wrote_since(t, TXN_VIEW_EMPTY, c->row_key, &own, err));
    if (own) /* perhaps by this very statement, which does not see it */
        return ST_OK;
    st = txn_get(t, c->row_key, TXN_LOCK_PLAIN, n->row_mem, &then, NULL, err);
    if (st == ST_NOTFOUND || (st == ST_OK && !bytes_eq(then, c->row_value)))
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access due to concurrent update");
out:
    return st;
}

/*
 * REPEATABLE READ wants to know whether the row that is replaced is that of its snapshot. Under READ COMMITTED the row is a lock for what a block
 * does next; under SERIALIZABLE that is looked at again anyway.
 */
static bool is_blind(const struct node *n)
{
    enum txn_isolation level = txn_isolation_of(n->run->o.txn);

    return n->plan->dml.blind &&
           (level == TXN_SERIALIZABLE || (level == TXN_READ_COMMITTED && !n->run->o.in_block));
}

/* An arbiter before the deferrable one may have told already. */
static enum status check_arbiters(const struct dml *d, const struct write_conflict *c,
                                  struct err *err)
{
    if (d->late_arbiter == NULL ||
        (c->index != NULL && c->index < d->late_arbiter && dml_is_arbiter(d, c->index)))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "ON CONFLICT does not support deferrable unique constraints as arbiters");
    return err_table(err, d->table->schema_name, d->table->name, NULL, d->late_arbiter->name);
}

/* SERIALIZABLE has no snapshot to look in, and its clients expect to run a transaction again. */
static enum status lock_rows_first(struct node *n, struct write_env *w, struct datum *const *rows,
                                   size_t n_rows, struct arena *mem, struct err *err)
{
    if (dml_of(n)->conflict != CONFLICT_UPDATE || txn_isolation_of(w->txn) == TXN_SERIALIZABLE)
        return ST_OK;
    return write_lock_rows_first(w, rows, n_rows, dml_of(n)->arbiters, mem, err);
}

/* The proposed row is not discarded: raises the error of an index expression that was put off. */
static enum status require_complete(struct node *n, struct datum *row, struct err *err)
{
    struct rules_env rules = rules_of(n);

    return n->dml.incomplete ? rules_compute(&rules, row, err) : ST_OK;
}

/* *out_done: a row was inserted or updated. */
enum status dml_insert_row(struct node *n, bool *out_done, struct err *err)
{
    const struct dml *d = dml_of(n);
    struct write_env w = env_of(n);
    struct datum *row = n->frame->slots + d->new_slot;
    struct write_conflict conflict;
    enum status st = ST_OK;

    *out_done = true;
    if (is_blind(n)) {
        TRY(require_complete(n, row, err));
        TRY(write_insert(&w, row, err));
        TRY(check_views(n, row, err));
        return note_change(n, NULL, row, err);
    }
    if (n->dml.proposed == NULL)
        TRY(lock_rows_first(n, &w, &row, 1, n->row_mem, err));
    TRY(write_find_conflict(&w, row, d->arbiters, d->conflict == CONFLICT_UPDATE, &conflict, err));
    TRY(check_arbiters(d, &conflict, err));
    if (conflict.index == NULL || !dml_is_arbiter(d, conflict.index))
        TRY(require_complete(n, row, err));
    if (conflict.index == NULL) {
        TRY(write_insert(&w, row, err));
        TRY(note_change(n, NULL, row, err));
        TRY(check_views(n, row, err));
        memcpy(dml_target_row(n), row, d->table->n_columns * sizeof *row);
    } else if (d->conflict != CONFLICT_NONE && dml_is_arbiter(d, conflict.index)) {
        *out_done = false;
        TRY(check_shown(n, &conflict, err));
        if (d->conflict == CONFLICT_UPDATE)
            TRY(conflict_update(n, conflict.row_key, conflict.row_value, out_done, err));
    } else {
        st = write_duplicate(&w, conflict.index, row, err);
    }
    if (d->xmax_slot != 0)
        n->frame->slots[d->xmax_slot] =
            (struct datum){.type = TYPE_INT8, .i = conflict.index != NULL};
out:
    return st;
}

/* The next proposed row into the source's slots; DEFAULT VALUES is one row. */
static enum status next_source(struct node *n, struct err *err)
{
    struct block_run *b = n->dml.source;
    struct row_feed *feed = n->run->o.feed;
    enum status st;

    if (dml_of(n)->copied != NULL)
        return feed->next(feed->arg, statement_of(n), n->frame->slots + dml_of(n)->source_slot,
                          n->row_mem, err);
    if (b == NULL) {
        if (n->done)
            return ST_NOTFOUND;
        n->done = true;
        return ST_OK;
    }
    st = block_next(b, err);
    if (st == ST_OK)
        memcpy(n->frame->slots + dml_of(n)->source_slot, b->frame.slots + b->plan->out_slot,
               b->plan->n_out * sizeof *b->frame.slots);
    return st;
}

/* INSERT ... SELECT reads its source to the end before it writes. */
static enum status collect_source(struct node *n, struct err *err)
{
    struct block_run *b = n->dml.source;
    enum status st;

    n->dml.rows = (struct row_store){0};
    (void)node_keep(n);
    while ((st = block_next(b, err)) == ST_OK) {
        store_add(&n->dml.rows, n->keep_mem,
                  copy_row(b->frame.slots + b->plan->out_slot, b->plan->n_out, n->keep_mem));
        if (spill_wanted(n->run, n->keep_mem, 0))
            TRY(put_aside(n, err));
        TRY(check_budget(n->keep_mem, err));
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
    if (st == ST_OK && n->dml.met != NULL)
        TRY(put_aside(n, err));
out:
    return st;
}

static enum status insert_source(struct node *n, struct err *err)
{
    bool reads = n->dml.source != NULL && n->plan->dml.source->root->kind != PLAN_VALUES &&
                 !writes_row_by_row(n);

    if (!n->started) {
        enum status st = reads ? collect_source(n, err) : ST_OK;

        if (st != ST_OK)
            return st;
        n->dml.at = 0;
        n->started = true;
    }
    if (!reads)
        return next_source(n, err);
    if (n->dml.at == n->dml.rows.n) {
        enum status st = take_back(n, err);

        if (st != ST_OK)
            return st;
    }
    memcpy(n->frame->slots + dml_of(n)->source_slot, n->dml.rows.rows[n->dml.at++],
           n->plan->dml.source->n_out * sizeof *n->frame->slots);
    return ST_OK;
}

static enum status next_proposed(struct node *n, struct err *err)
{
    bool wanted = false;
    enum status st = ST_OK;

    while (!wanted) {
        TRY(insert_source(n, err));
        TRY(proposed_row(n, n->frame->slots + dml_of(n)->new_slot, &wanted, err));
        if (wanted)
            return ST_OK;
        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
    }
out:
    return st;
}

/* Will there be several rows whose keys have to be free? */
static bool looks_ahead(const struct node *n)
{
    const struct block_plan *source = n->plan->dml.source;

    if (dml_of(n)->copied != NULL)
        return true;
    return !is_blind(n) && !inserts_row_by_row(n) && source != NULL &&
           (source->root->kind != PLAN_VALUES || source->root->values.query->n_rows > 1);
}

static struct proposed *propose(struct node *n)
{
    struct proposed *p = arena_zalloc(n->run->mem, sizeof *p);

    p->mem = run_take(n->run);
    if (n->run->o.feed != NULL)
        p->lines = arena_alloc(n->run->mem, PROPOSED_MAX * sizeof *p->lines);
    return n->dml.proposed = p;
}

/* Sets the scale, once a statement has turned out to have more than a few rows. */
static void scale_batches(struct node *n, struct proposed *p)
{
    const uint64_t *lines = p->lines;

    p->scale = inserts_row_by_row(n) ? 1 : txn_batch_scale(n->run->o.txn);
    if (p->scale == 1 || lines == NULL)
        return;
    p->lines = arena_alloc(n->run->mem, p->scale * PROPOSED_MAX * sizeof *p->lines);
    memcpy(p->lines, lines, p->rows.n * sizeof *p->lines);
}

/* Tells whether the batch is complete. Far from the leaders it is as large as memory allows. */
static bool has_gathered_enough(struct node *n, struct proposed *p)
{
    if (p->rows.n < p->size && p->mem->used < PROPOSED_BYTES)
        return false;
    if (p->scale == 0)
        scale_batches(n, p);
    return p->scale == 1 || p->bulk_failed || p->rows.n == p->scale * PROPOSED_MAX ||
           p->mem->used >= p->scale * PROPOSED_BYTES || p->mem->used >= BULK_BYTES_MAX ||
           memory_is_short(p->mem, p->mem->used + BULK_FOUND_BYTES);
}

/* An error of the source waits until the rows before it are written: one of them may fail first. */
static void gather_proposed(struct node *n, struct proposed *p)
{
    const struct datum *row = n->frame->slots + dml_of(n)->new_slot;

    arena_reset(p->mem);
    p->rows = (struct row_store){0};
    p->known.n = p->known_end = p->at = 0;
    p->size = p->size == 0 ? PROPOSED_FIRST : p->size < PROPOSED_MAX ? p->size * 2 : PROPOSED_MAX;
    if (inserts_row_by_row(n))
        p->size = 1;
    while (p->end == ST_OK && !has_gathered_enough(n, p)) {
        arena_reset(n->row_mem);
        p->end = run_check(n->run, &p->why);
        if (p->end == ST_OK)
            p->end = next_proposed(n, &p->why);
        if (p->end != ST_OK)
            break;
        if (p->lines != NULL)
            p->lines[p->rows.n] = n->run->o.feed->line;
        store_add(&p->rows, p->mem, copy_row(row, dml_of(n)->table->n_columns, p->mem));
    }
    if (p->end == ST_ABORT) /* a statement that has written nothing can start again */
        p->rows.n = 0;
    if (p->lines != NULL && p->end == ST_REJECT)
        n->run->o.feed->blame(n->run->o.feed->arg, 0, &p->why);
    p->rows_end = arena_mark(p->mem);
}

/* Lets `io` look ahead for rows of several partitions. */
static enum status find_partitions(struct node *n, struct datum *const *rows, size_t n_rows,
                                   struct arena *mem, struct write_env *io, struct err *err)
{
    const struct table **tables = arena_alloc(mem, (n_rows + 1) * sizeof(struct table *));
    enum status st = ST_OK;

    for (size_t i = 0; i < n_rows; i++) {
        TRY(dml_enter(n, rows[i], err));
        io->table = tables[i] = dml_of(n)->table;
        TRY(lock_rows_first(n, io, &rows[i], 1, mem, err));
    }
    io->tables = tables;
out:
    return st;
}

/* Locks and reads the keys of the next gathered rows. bulk NULL: of a few; otherwise of all. */
static enum status look_up_proposed(struct node *n, struct proposed *p, struct txn_bulk *bulk,
                                    struct err *err)
{
    struct datum *const *rows = p->rows.rows + p->at;
    size_t n_rows = p->rows.n - p->at;
    struct write_env w = env_of(n);
    enum status st;

    w.bulk = bulk;
    if (bulk == NULL && n_rows > PROPOSED_MAX)
        n_rows = PROPOSED_MAX;
    arena_cut(p->mem, &p->rows_end);
    p->known.n = 0;
    p->known_end = p->at + n_rows;
    TRY(n->dml.router != NULL ? find_partitions(n, rows, n_rows, p->mem, &w, err)
                              : lock_rows_first(n, &w, rows, n_rows, p->mem, err));
    if (n_rows >= 2)
        st = write_look_ahead(&w, rows, n_rows, 0, p->mem, &p->known, err);
out:
    return st;
}

/* Two plain INSERTs that want the same key cannot both succeed, so the order of their locks does
 * not matter. Applications rely on it for upserts. */
static enum status know_proposed(struct node *n, struct proposed *p, struct err *err)
{
    struct txn_bulk bulk = {.order = dml_of(n)->conflict == CONFLICT_NONE ? TXN_ANY_ORDER
                                                                          : TXN_KEY_ORDER,
                            .value_bytes_left = BULK_FOUND_BYTES};
    enum status st;

    if (p->scale <= 1 || p->bulk_failed)
        return look_up_proposed(n, p, NULL, err);
    TRY(look_up_proposed(n, p, &bulk, err));
    p->bulk_failed = bulk.incomplete;
    if (p->bulk_failed)
        st = look_up_proposed(n, p, NULL, err);
out:
    return st;
}

/* Returns whether DO UPDATE may change a unique key, and its new row can be computed twice. */
static bool can_foresee_keys(const struct dml *d)
{
    bool changes_key = false;

    for (uint16_t c = 0; c < d->table->n_columns; c++) {
        if (d->conflict_values[c] == NULL)
            continue;
        if (bx_contains(d->conflict_values[c], BX_EFFECTS))
            return false;
        for (size_t i = 0; i < d->table->n_indexes; i++)
            changes_key |= d->table->indexes[i].unique && index_has_part(&d->table->indexes[i], c);
    }
    return changes_key && d->policies == NULL && d->view_filters == NULL &&
           (d->conflict_where == NULL || !bx_contains(d->conflict_where, BX_EFFECTS));
}

/* Queues the unique keys that the update of the proposed row's conflicting row needs free. */
static enum status queue_updated_keys(struct node *n, const struct datum *row, struct err *err)
{
    const struct dml *d = dml_of(n);
    struct datum *fresh = arena_alloc(n->row_mem, d->table->n_columns * sizeof *fresh);
    struct write_env w = env_of(n);
    struct write_conflict c;
    struct err ignored; /* the update raises it */
    bool updates;
    enum status st = write_find_conflict(&w, row, d->arbiters, true, &c, err);

    if (st != ST_OK || c.index == NULL || !dml_is_arbiter(d, c.index))
        return st;
    memcpy(n->frame->slots + d->new_slot, row, d->table->n_columns * sizeof *row);
    if (updated_conflict(n, c.row_key, c.row_value, fresh, &updates, &ignored) == ST_OK && updates)
        write_prefetch_keys(&w, dml_target_row(n), fresh);
    return ST_OK;
}

static enum status prefetch_conflicts(struct node *n, const struct proposed *p, struct err *err)
{
    size_t left = p->rows.n - p->at, n_rows = left < PROPOSED_MAX ? left : PROPOSED_MAX;
    struct write_env w = env_of(n);
    enum status st = ST_OK;

    if (p->known.n == 0 || dml_of(n)->conflict != CONFLICT_UPDATE || n->dml.router != NULL)
        return ST_OK;
    TRY(write_prefetch_conflicts(&w, p->rows.rows + p->at, n_rows, dml_of(n)->arbiters, err));
    if (txn_round_trips(w.txn) == 0 || !can_foresee_keys(dml_of(n)))
        return ST_OK;
    for (size_t i = p->at; i < p->at + n_rows && i < p->known_end; i++) {
        TRY(queue_updated_keys(n, p->rows.rows[i], err));
        arena_reset(n->row_mem);
    }
    st = txn_prefetch_fetch(w.txn, NULL, err);
out:
    return st;
}

/* The next row to be inserted, into its slots. */
static enum status take_proposed(struct node *n, struct err *err)
{
    struct proposed *p = n->dml.proposed;
    enum status st = ST_OK;

    if (p == NULL && !looks_ahead(n))
        return next_proposed(n, err);
    if (p == NULL)
        p = propose(n);
    if (p->at == p->rows.n && p->end == ST_OK)
        gather_proposed(n, p);
    if (p->at < p->rows.n && p->at == p->known_end)
        TRY(know_proposed(n, p, err));
    if (p->at < p->rows.n && p->at % PROPOSED_MAX == 0)
        TRY(prefetch_conflicts(n, p, err));
    if (p->at < p->rows.n) {
        memcpy(n->frame->slots + dml_of(n)->new_slot, p->rows.rows[p->at++],
               dml_of(n)->table->n_columns * sizeof(struct datum));
        return dml_enter(n, p->rows.rows[p->at - 1], err);
    }
    st = p->end;
    if (st != ST_NOTFOUND && err != NULL)
        *err = p->why;
out:
    return st;
}

static enum status insert_proposed(struct node *n, bool *out_done, struct err *err)
{
    const struct proposed *p = n->dml.proposed;
    struct row_feed *feed = n->run->o.feed;
    enum status st = dml_insert_row(n, out_done, err);

    if (st == ST_REJECT && feed != NULL)
        feed->blame(feed->arg, p->lines[p->at - 1], err);
    return st;
}

static enum status insert_next(struct node *n, struct err *err)
{
    enum status st = ST_OK;
    bool done;

    TRY(residency_await(n->run, statement_of(n)->table, err));
    for (;;) {
        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
        TRY(take_proposed(n, err));
        TRY(insert_proposed(n, &done, err));
        dml_count_row(n, done);
        if (done && dml_of(n)->returning)
            return show_returning(n, dml_target_row(n), err);
    }
out:
    return st;
}

/* UPDATE and DELETE */

enum status dml_touch(struct node *n, const struct datum *row, bool *out_first, struct err *err)
{
    const struct index *pk = &dml_of(n)->table->indexes[0];
    size_t width = n->dml.router != NULL ? 1 : pk->n_parts;
    struct datum *key = arena_alloc(n->row_mem, (width + 1) * sizeof *key);

    if (n->dml.touched.mem == NULL)
        row_map_init(&n->dml.touched, n->run, run_take(n->run), width, 0);
    if (n->dml.router != NULL) { /* each partition may have another key */
        struct buf *code = &n->run->o.pool->key;
        enum status st;

        buf_reset(code);
        st = row_key(code, dml_of(n)->table, pk, row, err);
        if (st != ST_OK)
            return st;
        *key = (struct datum){.type = TYPE_BYTEA, .s = arena_copy(n->row_mem, buf_bytes(code))};
    }
    for (size_t i = 0; n->dml.router == NULL && i < width; i++)
        key[i] = row[pk->parts[i].column];
    return row_map_add_new(&n->dml.touched, key, out_first, err);
}

/* Keeps old row and, for UPDATE, new row of everything that the path meets; and of the relations joined to it what
 * RETURNING looks at. */
static enum status collect_targets(struct node *n, struct err *err)
{
    const struct dml *d = dml_of(n);
    const struct slot_set *joined = &n->plan->dml.joined;
    size_t width = d->table->n_columns;
    enum status st;

    n->dml.rows = (struct row_store){0};
    (void)node_keep(n);
    while ((st = node_next(n->child, err)) == ST_OK) {
        struct datum *fresh = n->frame->slots + d->new_slot;
        struct datum *kept;
        bool first = true;

        arena_reset(n->row_mem);
        TRY(dml_enter(n, dml_target_row(n), err));
        if (may_meet_rows_twice(n))
            TRY(dml_touch(n, dml_target_row(n), &first, err));
        if (!first)
            continue;
        if (d->kind == DML_UPDATE)
            TRY(dml_updated_row(n, d->values, fresh, err));
        TRY(limit_slots(n->frame->slots, joined->slots, joined->n, err));
        kept = arena_alloc(n->keep_mem, collected_width(n) * sizeof *kept);
        keep_datums(kept, dml_target_row(n), width, n->keep_mem);
        if (d->kind == DML_UPDATE)
            keep_datums(kept + width, fresh, width, n->keep_mem);
        else
            memset(kept + width, 0, width * sizeof *kept);
        for (size_t i = 0; i < joined->n; i++)
            keep_datums(&kept[2 * width + i], &n->frame->slots[joined->slots[i]], 1, n->keep_mem);
        store_add(&n->dml.rows, n->keep_mem, kept);
        if (spill_wanted(n->run, n->keep_mem, 0))
            TRY(put_aside(n, err));
        TRY(check_budget(n->keep_mem, err));
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
    if (st == ST_OK && n->dml.met != NULL)
        TRY(put_aside(n, err));
out:
    return st;
}

/* Before every so many rows of an UPDATE: the keys that they move to. */
static enum status look_ahead(struct node *n, struct err *err)
{
    size_t left = n->dml.rows.n - n->dml.at;
    struct write_env w = env_of(n);
    struct proposed *p = n->dml.proposed;
    struct datum *const *rows = n->dml.rows.rows + n->dml.at;
    size_t n_rows = left < PROPOSED_MAX ? left : PROPOSED_MAX;
    enum status st = ST_OK;

    if (n->dml.rows.n < 2 || n->dml.at % PROPOSED_MAX != 0)
        return ST_OK;
    if (p == NULL)
        p = propose(n);
    arena_reset(p->mem);
    if (n->dml.router != NULL)
        TRY(find_partitions(n, rows, n_rows, p->mem, &w, err));
    TRY(write_look_ahead(&w, rows, n_rows, dml_of(n)->table->n_columns, p->mem, &p->known, err));
out:
    return st;
}

/* The second half of a move. *out_done is false if a trigger has discarded the row. */
static enum status move_in(struct node *n, struct datum *row, bool *out_done, struct err *err)
{
    struct rules_env rules = rules_of(n);
    struct write_env w = env_of(n);
    struct write_conflict conflict;
    enum status st;

    router_place(n->dml.router, dml_of(n), row, n->row_mem);
    TRY(residency_await(n->run, w.table->original, err));
    if (has_before_row(n, TRIGGER_INSERT))
        TRY(fire_before(n, NULL, row, out_done, err));
    if (!*out_done)
        return ST_OK;
    TRY(rules_complete(&rules, row, err));
    TRY(policies_check(n, CHECK_UPDATED, row, err));
    TRY((has_before_row(n, TRIGGER_INSERT) ? rules_check : rules_check_table)(&rules, row, err));
    if (has_before_row(n, TRIGGER_INSERT))
        TRY(check_routed(n, row, err));
    TRY(write_find_conflict(&w, row, 0, false, &conflict, err));
    if (conflict.index != NULL)
        return write_duplicate(&w, conflict.index, row, err);
    TRY(write_insert(&w, row, err));
    router_count(dml_of(n), true);
    TRY(note_for_triggers(n, NULL, own_row(n, row), err));
out:
    return st;
}

/* As in PostgreSQL, the partitions see a DELETE and an INSERT, and their parent an UPDATE. */
static enum status move_row(struct node *n, const struct dml *to, const struct datum *old,
                            const struct datum **io_fresh, bool *out_done, struct err *err)
{
    struct datum *row = copy_row(*io_fresh, to->table->n_columns, n->row_mem);
    struct write_env w = env_of(n);
    const struct dml *from = dml_of(n);
    const struct datum *none = NULL, *own_old = own_row(n, old);
    struct rules_env rules = rules_of(n);
    enum status st = ST_OK;

    TRY(rules_check_assigned(&rules, has_before_row(n, TRIGGER_UPDATE) ? NULL : from, old, row,
                             err));
    if (dml_of(n)->triggers != NULL)
        TRY(before_change(n, old, &none, out_done, err));
    if (!*out_done)
        return ST_OK;
    TRY(write_move_out(&w, old, to->table, err));
    router_count(from, false);
    TRY(note_for_triggers(n, own_old, NULL, err));
    n->dml.target = to;
    TRY(move_in(n, row, out_done, err));
    if (from->foreign || to->foreign)
        TRY(foreign_note_move(foreign_of(n->run), from->table->original, own_old,
                              to->table->original, *out_done ? own_row(n, row) : NULL, err));
    if (*out_done)
        TRY(note_in_parent(n, old, row, err));
    *io_fresh = row;
out:
    return st;
}

static enum status update_row(struct node *n, const struct datum *old,
                              const struct datum **io_fresh, bool *out_done, struct err *err)
{
    const struct dml *to = dml_of(n);
    struct write_env w = env_of(n);
    enum status st = ST_OK;

    if (n->dml.router != NULL)
        TRY(router_by_key(n->dml.router, *io_fresh, n->row_mem, &to, err));
    if (to != dml_of(n))
        return move_row(n, to, old, io_fresh, out_done, err);
    TRY(check_updated_row(n, old, *io_fresh, err));
    TRY(write_update(&w, old, *io_fresh, err));
    TRY(note_change(n, old, *io_fresh, err));
out:
    return st;
}

enum status dml_change_row(struct node *n, const struct datum *old, const struct datum *fresh,
                           bool *out_done, struct err *err)
{
    struct write_env w = env_of(n);
    bool overtaken = false;
    enum status st = ST_OK;

    /* Of several writers in one statement the first to change a row is the only one. */
    if (n->run->trigger_changed_target)
        TRY(triggers_check_unchanged(&w, n->run->view, old, fresh == NULL, err));
    else if (n->run->o.bound->with_writes)
        TRY(write_is_overtaken(&w, n->run->view, old, &overtaken, err));
    *out_done = !overtaken;
    if (!overtaken && dml_of(n)->triggers != NULL)
        TRY(before_change(n, old, &fresh, out_done, err));
    if (!*out_done)
        return ST_OK;
    if (fresh != NULL) {
        TRY(update_row(n, old, &fresh, out_done, err));
        if (!*out_done)
            return ST_OK;
        TRY(check_views(n, fresh, err));
    } else {
        TRY(write_delete(&w, old, err));
        TRY(note_change(n, old, NULL, err));
    }
    dml_count_row(n, true);
    if (dml_of(n)->returning)
        st = show_returning(n, fresh != NULL ? fresh : old, err);
out:
    return st;
}

static enum status change_next(struct node *n, struct err *err)
{
    size_t width = dml_of(n)->table->n_columns;
    bool done = false;
    enum status st = ST_OK;

    if (n->plan->dml.in_place || writes_row_by_row(n))
        return dml_change_stepwise(n, err);
    arena_reset(n->row_mem);
    if (!n->started) {
        TRY(collect_targets(n, err));
        n->dml.at = 0;
        n->started = true;
    }
    for (;;) {
        const struct slot_set *joined = &n->plan->dml.joined;
        const struct datum *kept;

        if (n->dml.at == n->dml.rows.n)
            TRY(take_back(n, err));
        if (dml_of(n)->kind == DML_UPDATE)
            TRY(look_ahead(n, err));
        kept = n->dml.rows.rows[n->dml.at++];

        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
        for (size_t i = 0; i < joined->n; i++)
            n->frame->slots[joined->slots[i]] = kept[2 * width + i];
        TRY(dml_enter(n, kept, err));
        TRY(dml_change_row(n, kept, dml_of(n)->kind == DML_UPDATE ? kept + width : NULL, &done,
                           err));
        if (done && dml_of(n)->returning)
            return ST_OK;
    }
out:
    return st;
}

static enum status table_next(struct node *n, struct err *err)
{
    return dml_of(n)->kind == DML_INSERT  ? insert_next(n, err)
           : dml_of(n)->kind == DML_MERGE ? dml_merge_next(n, err)
                                          : change_next(n, err);
}

/* Triggers */

/* The next row of a view, or for it. *out_old and *out_fresh stay NULL where there is none. */
static enum status next_of_view(struct node *n, struct datum **out_old, struct datum **out_fresh,
                                struct err *err)
{
    const struct dml *d = dml_of(n);
    enum status st;

    if (d->kind != DML_DELETE)
        *out_fresh = n->frame->slots + d->new_slot;
    if (d->kind == DML_INSERT) {
        for (bool wanted = false; !wanted;) {
            arena_reset(n->row_mem);
            TRY(insert_source(n, err));
            TRY(evaluate_row(n, d->values, *out_fresh, err));
            TRY(is_wanted(n, *out_fresh, &wanted, err));
        }
        return ST_OK;
    }
    *out_old = dml_target_row(n);
    TRY(node_next(n->child, err));
    if (d->kind == DML_UPDATE)
        TRY(dml_updated_row(n, d->values, *out_fresh, err));
out:
    return st;
}

static enum status instead_next(struct node *n, struct err *err)
{
    struct trigger_target t = target_of(n, dml_of(n));
    struct datum *old = NULL, *fresh = NULL;
    bool done = false;
    enum status st = ST_OK;

    while (!done || !dml_of(n)->returning) {
        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
        TRY(next_of_view(n, &old, &fresh, err));
        TRY(triggers_before_row(&t, old, fresh, &done, err));
        dml_count_row(n, done);
    }
    st = show_returning(n, fresh != NULL ? fresh : old, err);
out:
    return st;
}

static enum status triggered_next(struct node *n, struct err *err)
{
    struct trigger_target t = target_of(n, statement_of(n));
    enum status st;

    if (n->dml.triggers_ended)
        return ST_NOTFOUND;
    if (!n->dml.triggers_begun)
        TRY(triggers_begin_statement(&t, dml_events(dml_of(n)), err));
    n->dml.triggers_begun = true;
    st = dml_of(n)->instead ? instead_next(n, err) : table_next(n, err);
    if (st != ST_NOTFOUND)
        return st;
    n->dml.triggers_ended = true;
    TRY(triggers_end_statement(&t, dml_events(dml_of(n)), err));
    st = ST_NOTFOUND;
out:
    return st;
}

enum status dml_next(struct node *n, struct err *err)
{
    return statement_of(n)->triggers == NULL ? table_next(n, err) : triggered_next(n, err);
}
