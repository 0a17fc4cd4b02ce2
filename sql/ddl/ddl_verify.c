/*
 * The job that asks the rows of a large table for a constraint. Writers obey it from the change that made the job; so every row
 * that breaks it was there before, and is met by snapshots in slices, without locks. Then the constraint counts as valid, or is
 * taken out again.
 */
#include "base/check.h"
#include "base/mutant.h"
#include "sql/bind/session_calls.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/row.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/catalog/table_job.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/ddl/ddl_ask.h"
#include "sql/ddl/ddl_job_share.h"
#include "sql/ddl/ddl_spread.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/parse/parse.h"
#include "txn/admin/version.h"

enum { SLICE_ROWS = 5000 };

static const char verify_kind[] = TABLE_JOB_VERIFY;

enum phase {
    PHASE_ASK = 1, /* and the first key of the next slice */
    PHASE_VALID
};

enum verify_target {
    TARGET_NEW = 1,   /* a constraint, which goes if a row breaks it */
    TARGET_NOT_VALID, /* one that was there: it stays what it was */
    TARGET_NOT_NULL   /* a column */
};

struct verify {
    const struct ddl_env *env;
    struct job_slice *slice;
    uint32_t table_id, id; /* of the constraint or the column */
    enum verify_target target;
};

static struct verify verify_of_job(const struct ddl_env *env, const struct job *job)
{
    struct rd r = rd_of(job->args);
    struct verify v = {.env = env};

    v.table_id = (uint32_t)rd_varint(&r);
    v.target = (enum verify_target)rd_varint(&r);
    v.id = (uint32_t)rd_varint(&r);
    return v;
}

static struct verify verify_of(const struct ddl_env *env, struct job_slice *s)
{
    struct verify v = verify_of_job(env, &s->job);

    v.slice = s;
    return v;
}

static enum status try_verify(struct change *c, struct job_slice *s, struct err *err);

static enum status make_job(struct change *c, const struct table *t, enum verify_target target,
                            uint32_t id, const char *name, struct err *err)
{
    struct buf args = {0};
    const char *what =
        arena_printf(c->mem, "%s %s on %s",
                     target == TARGET_NOT_NULL ? "NOT NULL of" : "constraint", name, t->name);
    enum status st;

    buf_put_varint(&args, t->id);
    buf_put_varint(&args, target);
    buf_put_varint(&args, id);
    st = ddl_create_job(c, try_verify,
                        &(struct job_order){.kind = verify_kind,
                                            .what = what,
                                            .args = buf_bytes(&args),
                                            .lock_timeout_ns = c->env->lock_timeout_ns},
                        err);
    buf_fini(&args);
    return st;
}

/* A copy whose columns may be changed. */
static struct table *copy_columns(struct change *c, const struct table *t, struct column **out)
{
    struct table *copy = table_copy(c, t, 0);

    *out = arena_alloc(c->mem, t->n_columns * sizeof **out);
    memcpy(*out, t->columns, t->n_columns * sizeof **out);
    copy->columns = *out;
    return copy;
}

bool ddl_job_can_verify(struct change *c, const struct table *t, const struct alter_action *x)
{
    struct bind_options opts = {
        .catalog = c->catalog, .env = c->env->env, .mem = c->mem, .as_written = true};
    const struct constraint *k =
        x->kind == ALTER_VALIDATE_CONSTRAINT ? table_constraint(t, x->name.name) : NULL;
    struct expr *check = x->kind == ALTER_ADD_CONSTRAINT ? x->constraint.expr : NULL;
    struct bx *bound, *in_job;

    if (check != NULL && x->constraint.options.not_valid) /* no row is verified */
        return true;
    if (k != NULL && k->check_sql != NULL &&
        sql_parse_kept_expr(k->check_sql, c->mem, &check, NULL) != ST_OK)
        return false;
    if (check == NULL)
        return true;
    if (bind_check(&opts, t, check, NULL, &bound, NULL) != ST_OK || bind_needs_session(bound) ||
        calls_need_session(bound))
        return false;
    opts.as_written = false; /* which binds the bodies of functions too */
    if (bind_check(&opts, t, check, NULL, &bound, NULL) != ST_OK ||
        stored_reads_time_settings(bound))
        return false;
    opts.as_in_job = true;
    return bind_check(&opts, t, check, NULL, &in_job, NULL) == ST_OK &&
           calls_resolve_alike(bound, in_job);
}

/* Copies of the new constraint would stay if the job then removed it, and so would the changes that
 * the action of a foreign key has made. */
static enum status mark_tentative(struct change *c, const struct table *t, struct err *err)
{
    struct constraint *all;
    struct table *copy;

    if (!version_allows(txn_cluster_version(c->env->space), FEATURE_TENTATIVE_KEYS) ||
        MUTATED(tentative_key_acts))
        return ST_OK;
    all = arena_alloc(c->mem, t->n_constraints * sizeof *all);
    memcpy(all, t->constraints, t->n_constraints * sizeof *all);
    all[t->n_constraints - 1].is_tentative = true;
    copy = table_copy(c, t, 0);
    copy->constraints = all;
    return put_table(c, copy, err);
}

enum status ddl_verify_action(struct change *c, const void *stmt, struct err *err)
{
    struct alter_table_stmt s = *(const struct alter_table_stmt *)stmt;
    struct alter_action x = s.actions[0];
    const struct object *o = ddl_find(c, &s.table);
    const struct table *t = o == NULL ? NULL : o->table;
    const struct constraint *k;
    struct column *columns;
    struct table *copy;
    int column;
    enum status st = ST_OK;

    if (t == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE, "relation \"%s\" does not exist",
                       s.table.name);
    c->schema = t->schema;
    TRY(ddl_check_not_rewritten(c, t, err));
    if (x.kind == ALTER_ADD_CONSTRAINT) {
        x.constraint.options.not_valid = true;
        s.actions = &x;
        TRY(ddl_alter_actions(c, t, &s, NULL, err));
        TRY(mark_tentative(c, ddl_latest(c, t), err));
        t = ddl_latest(c, t);
        k = &t->constraints[t->n_constraints - 1];
        return make_job(c, t, TARGET_NEW, k->id, k->name, err);
    }
    c->changed = true;
    if (x.kind == ALTER_VALIDATE_CONSTRAINT) {
        k = table_constraint(t, x.name.name);
        return k == NULL || !k->not_valid ? ST_OK
                                          : make_job(c, t, TARGET_NOT_VALID, k->id, k->name, err);
    }
    column = table_column(t, x.name.name);
    if (column < 0 || t->columns[column].not_null)
        return ST_OK;
    copy = copy_columns(c, t, &columns);
    columns[column].no_new_null = true;
    TRY(put_table(c, copy, err));
    TRY(make_job(c, t, TARGET_NOT_NULL, columns[column].id, columns[column].name, err));
out:
    return st;
}

/* The end */

/* False: what was asked for is gone. */
static bool has_target(const struct verify *v, const struct table *t)
{
    const struct constraint *k = t == NULL ? NULL : table_constraint_by_id(t, v->id);

    if (v->target != TARGET_NOT_NULL)
        return k != NULL; /* another job may have validated it meanwhile */
    for (size_t i = 0; t != NULL && i < t->n_columns; i++) {
        if (t->columns[i].id == v->id)
            return t->columns[i].no_new_null;
    }
    return false;
}

/* A slice that is under way has brought the cache up to the start of the job. */
static bool has_lost_target(void *env, const struct job *job)
{
    const struct verify v = verify_of_job(env, job);
    struct catalog *all = catalog_cache_last(v.env->cache);
    bool is_lost = all != NULL && !has_target(&v, catalog_table_by_id(all, v.table_id));

    catalog_unref(all);
    return is_lost;
}

static enum status target_gone(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                   "the constraint was dropped while it was being validated");
}

/* As it is once all rows obey, or if one does not. */
static enum status settle(struct change *c, const struct verify *v, const struct table *t,
                          bool valid, struct err *err)
{
    struct column *columns;
    struct table *copy = copy_columns(c, t, &columns);
    struct constraint *rest = arena_alloc(c->mem, (t->n_constraints + 1) * sizeof *rest);
    enum status st = ST_OK;

    copy->n_constraints = 0;
    for (size_t i = 0; i < t->n_constraints; i++) {
        rest[copy->n_constraints] = t->constraints[i];
        if (v->target != TARGET_NOT_NULL && t->constraints[i].id == v->id) {
            if (!valid && v->target == TARGET_NEW)
                continue;
            rest[copy->n_constraints].not_valid = !valid;
        }
        copy->n_constraints++;
    }
    copy->constraints = rest;
    if (v->target == TARGET_NOT_NULL) {
        columns[table_column_of_id(t, v->id)].no_new_null = false;
        columns[table_column_of_id(t, v->id)].not_null = valid;
    }
    TRY(ddl_tell_parents(c, t, copy, err));
    TRY(put_table(c, copy, err));
out:
    return st;
}

static enum status change_valid(struct change *c, const void *arg, struct err *err)
{
    const struct verify *v = arg;
    const struct table *t = catalog_table_by_id(c->catalog, v->table_id);
    enum status st = ST_OK;

    if (!has_target(v, t))
        return target_gone(err);
    TRY(settle(c, v, t, true, err));
    v->slice->job.state = JOB_DONE;
    TRY(ddl_save_job(c, v->slice, err));
out:
    return st;
}

static enum status change_undo(struct change *c, const void *arg, struct err *err)
{
    const struct verify *v = arg;
    const struct table *t = catalog_table_by_id(c->catalog, v->table_id);
    enum status st = ST_OK;

    if (has_target(v, t) && v->target != TARGET_NOT_VALID &&
        (v->target == TARGET_NOT_NULL || table_constraint_by_id(t, v->id)->not_valid))
        TRY(settle(c, v, t, false, err));
    c->changed = true;
    TRY(job_save(v->slice, c->txn, err));
out:
    return st;
}

static enum status change(const struct verify *v, change_fn fn, struct err *err)
{
    return ddl_change_in_job(v->env, v->slice, v->table_id, fn, v, err);
}

static enum status undo_verify(void *arg, struct job_slice *s, struct err *err)
{
    struct verify v = verify_of(arg, s);

    return change(&v, change_undo, err);
}

/* Asking */

/* The table with the one thing that is asked for. */
static struct table asked_table(const struct verify *v, const struct table *t)
{
    struct arena *mem = v->slice->mem;
    struct column *columns = arena_alloc(mem, t->n_columns * sizeof *columns);
    struct constraint *k = arena_alloc(mem, sizeof *k);
    struct table asked = *t;

    for (size_t i = 0; i < t->n_columns; i++) {
        columns[i] = t->columns[i];
        columns[i].domain = 0;
        columns[i].not_null = v->target == TARGET_NOT_NULL && t->columns[i].id == v->id;
    }
    asked.columns = columns;
    asked.constraints = k;
    asked.n_constraints = v->target != TARGET_NOT_NULL;
    if (asked.n_constraints > 0) {
        *k = *table_constraint_by_id(t, v->id);
        k->not_valid = false;
    }
    return asked;
}

static enum status try_verify(struct change *c, struct job_slice *s, struct err *err)
{
    const struct verify v = verify_of(c->env, s);
    const struct table *t = catalog_table_by_id(c->catalog, v.table_id);
    const struct table asked = asked_table(&v, t);
    const struct row_pass pass = {t, ROWS_VALIDATED, .by_job = true, .rules.table = &asked};
    enum status st = dry_run_pass(c, &pass, err);

    return st == ST_OK ? change_valid(c, &v, err) : st;
}

/* Rows from where the job stands. */
static enum status ask_rows(const struct verify *v, struct ask *a, struct err *err)
{
    struct job_slice *s = v->slice;
    const struct table *t = &a->table;
    struct txn_scan_options o = {.lock = TXN_LOCK_NONE, .limit = s->pace};
    struct buf start = {0}, end = {0}, next = {0};
    struct txn_scan *scan = NULL;
    struct datum *row = arena_alloc(s->mem, t->n_columns * sizeof *row);
    bool *all = arena_alloc(s->mem, t->n_columns);
    struct bytes key, value;
    size_t n = 0;
    enum status st = ST_OK;

    memset(all, true, t->n_columns);
    TRY(ddl_slice_keys(s, t, &start, &end, err));
    /* Rows that were written anew meanwhile stand elsewhere: they are asked from the first on. */
    if (s->job.at.len > 1) {
        struct bytes from = bytes_of(s->job.at.ptr + 1, s->job.at.len - 1);

        if (job_piece_span(s) != NULL || bytes_starts(from, buf_bytes(&start)))
            buf_assign(&start, from);
    }
    row_leave_out_others(&o, t, &t->indexes[0]);
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    buf_put_u8(&next, PHASE_ASK);
    st = key_before_end(o.start, o.end) ? txn_scan_open(a->o.txn, &o, &scan, err) : ST_NOTFOUND;
    while (st == ST_OK && n < s->pace && (st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        TRY(row_decode(t, &t->indexes[0], key, value, all, row, &a->row_mem, err));
        TRY(ask_row(a, row, err));
        if (++n == s->pace) {
            buf_put(&next, key.ptr, key.len);
            buf_put_u8(&next, 1); /* behind this key, and before any other */
        }
    }
    if (st == ST_NOTFOUND)
        next.ptr[0] = PHASE_VALID;
    else if (st != ST_OK)
        goto out;
    TRY(ask_end(a, err));
    s->job.at = arena_copy(s->mem, buf_bytes(&next));
    s->job.n_done += n;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    buf_fini(&next);
    return st;
}

/* Takes fewer rows after a slice in which their expressions did not finish. */
static enum status validate_paced(const struct verify *v, struct ask *a, struct err *err)
{
    struct job_slice *s = v->slice;
    enum status st;

    st = ddl_retry_if_interrupted(ask_rows(v, a, err), err);
    if (st == ST_OK)
        s->pace += s->pace / 4 + 1;
    else if (strcmp(err->sqlstate, SQLSTATE_QUERY_CANCELED) == 0)
        s->pace = (s->pace + 3) / 4;
    return st;
}

/* A snapshot, the catalog of its time, and in it what is asked for. */
static enum status ask_slice(const struct verify *v, struct err *err)
{
    struct job_slice *s = v->slice;
    struct txn_patience how = {s->deadline_mono_ns, s->stop};
    struct func_env env = {.txn_us = s->now / 1000, .stmt_us = s->now / 1000};
    struct txn *txn = NULL;
    struct catalog *catalog = NULL;
    const struct table *t;
    struct func_user owner;
    struct table asked;
    struct ask a = {0};
    enum status st = ST_OK;

    TRY(catalog_cache_snapshot(v->env->cache, &how, &txn, &catalog, err));
    env.enums = &catalog->enums;
    (void)catalog_use_text_rules(catalog);
    t = catalog_table_by_id(catalog, v->table_id);
    if (!has_target(v, t)) {
        st = target_gone(err);
        goto out;
    }
    owner = roles_owner_of(catalog, t, NULL);
    owner.stored_author = owner.superuser ? ROLES_NO_AUTHOR : 0;
    env.user = &owner;
    env.database = table_job_database(catalog, t);
    asked = asked_table(v, t);
    env.cancel = s->stop;
    st = ask_init(&a,
                  &(struct ask_options){.catalog = catalog,
                                        .env = &env,
                                        .guests = &v->env->guests,
                                        .txn = txn,
                                        .lock = TXN_LOCK_NONE,
                                        .memory = v->env->memory,
                                        .table = &asked},
                  err);
    TRY(ddl_retry_if_interrupted(st, err));
    env.deadline_mono_ns = s->deadline_mono_ns;
    st = validate_paced(v, &a, err);
    place_hide_values(catalog, v->table_id, st, err);
    if (st == ST_OK || st == ST_REJECT) {
        struct err why;

        if (txn_answer(txn, &why) != ST_OK) {
            st = why.st;
            *err = why;
        }
    }
out:
    ask_fini(&a);
    txn_free(txn);
    catalog_unref(catalog);
    return st;
}

static enum status step_verify(void *arg, struct job_slice *s, struct err *err)
{
    struct verify v = verify_of(arg, s);
    struct txn *t = NULL;
    bool is_spread;
    enum status st;

    if (s->job.at.len > 0 && s->job.at.ptr[0] == PHASE_VALID)
        return change(&v, change_valid, err);
    st = ddl_spread_slice(v.env, s, v.table_id, PHASE_VALID, &is_spread, err);
    if (st != ST_OK || is_spread)
        return st;
    if (s->pace == 0 || s->pace > SLICE_ROWS)
        s->pace = SLICE_ROWS;
    if (s->pace == 1) /* one row takes as long as it needs */
        s->deadline_mono_ns = 0;
    TRY(ask_slice(&v, err));
    TRY(job_begin(s, &t, err));
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    return st;
}

static enum status step_in_share(void *env, struct job_slice *s, struct err *err)
{
    return job_share_step(env, step_verify, s, err);
}

void ddl_register_verify(const struct ddl_env *env)
{
    struct job_kind kind = {.name = verify_kind,
                            .changes_data = true,
                            .restored = true,
                            .arg = (void *)(uintptr_t)env, /* only looked at */
                            .tasks_max = JOB_SHARE_ALL_TASKS,
                            .step = step_in_share,
                            .undo = undo_verify,
                            .has_lost_target = has_lost_target};

    jobs_register(env->jobs, &kind);
}
