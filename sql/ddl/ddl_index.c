/*
 * CREATE INDEX, online, but for a small table in a block. The index is there for writers only; from then on every commit keeps it (a commit under an older
 * catalog is refused by its schema lease). The same change makes the job that does the rest (ddl_build.c).
 */
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/names.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_busy.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_exclusion.h"
#include "sql/ddl/ddl_index_layout.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/reject.h"
#include "sql/sysviews/virtual_pg.h"

enum { NOTICE_FIRST_S = 2, NOTICE_S = 5 }; /* how often a client hears of progress */

/* What CREATE INDEX and ALTER TABLE ADD UNIQUE ask for. */
struct request {
    const struct create_index_stmt *s;
    enum index_role role;
    uint32_t *out_table;
};

static const char *default_name(struct change *c, const struct request *q, const struct table *t,
                                const struct index *ix)
{
    const struct create_index_stmt *s = q->s;
    const char **columns = pg_index_columns(t, ix, c->mem);
    struct ident names[CATALOG_KEY_PARTS_MAX];
    struct ident_list list = {names, ix->n_parts + ix->n_included};

    for (size_t i = 0; i < list.n; i++)
        names[i].name = columns[i];
    if (ix->exclusion != NULL)
        return ddl_exclusion_name(c, NULL, t, ix);
    if (q->role == INDEX_PRIMARY)
        return free_index_name(c, NULL, s->table.name, NULL, "pkey");
    return free_index_name(c, NULL, s->table.name, joined_names(c->mem, &list),
                           q->role == INDEX_UNIQUE ? "key" : "idx");
}

static enum status named_column(const struct table *t, const char *name, uint16_t *out,
                                struct err *err)
{
    int column = table_column(t, name);

    if (column < 0)
        return reject_no_column(name, 0, err);
    *out = (uint16_t)column;
    return ST_OK;
}

static enum status index_parts(struct change *c, const struct create_index_stmt *s, struct table *t,
                               struct index *ix, struct err *err)
{
    struct index_part *parts = arena_alloc(c->mem, (s->n_columns + 1) * sizeof *parts);
    enum status st = ST_OK;

    if (s->n_columns + s->include.n > CATALOG_KEY_PARTS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                       "cannot use more than %d columns in an index", CATALOG_KEY_PARTS_MAX);
    for (size_t i = 0; i < s->n_columns; i++) {
        const struct index_column *col = &s->columns[i];
        bool first = col->nulls == NULLS_DEFAULT ? col->desc : col->nulls == NULLS_FIRST;

        if (col->expr->kind == EXPR_COLUMN && col->expr->column.n_names == 1)
            TRY(named_column(t, col->expr->column.names[0], &parts[i].column, err));
        else
            TRY(ddl_add_computed(c, t,
                                 (struct computed_part){col->expr, false, s->storage, i, false},
                                 &parts[i].column, err));
        parts[i].dir = col->desc ? (first ? KEY_DESC : KEY_DESC_NULLS_LAST)
                                 : (first ? KEY_ASC_NULLS_FIRST : KEY_ASC);
    }
    ix->parts = parts;
    ix->n_parts = s->n_columns;
    TRY(ddl_choose_classes(c, s, t, ix, err));
out:
    return st;
}

static enum status index_included(struct change *c, const struct create_index_stmt *s,
                                  const struct table *t, struct index *ix, struct err *err)
{
    uint16_t *included = arena_alloc(c->mem, (s->include.n + 1) * sizeof *included);

    for (size_t i = 0; i < s->include.n; i++) {
        enum status st = named_column(t, s->include.items[i].name, &included[i], err);

        if (st != ST_OK)
            return st;
    }
    ix->included = included;
    ix->n_included = s->include.n;
    return ST_OK;
}

static enum status find_table(struct change *c, const struct create_index_stmt *s,
                              const struct table **out, struct err *err)
{
    const struct object *o = ddl_find(c, &s->table);
    enum status st = ST_OK;

    TRY(ddl_check_schema(c->catalog, &s->table, err));
    if (o == NULL)
        return reject_at(err, s->table.pos, SQLSTATE_UNDEFINED_TABLE,
                         "relation \"%s\" does not exist", s->table.name);
    if (o->table == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                      "cannot create index on relation \"%s\"", o->name);
        return err_detail(err, "This operation is not supported for %ss.",
                          object_kind_name(o->kind));
    }
    *out = o->table;
out:
    return st;
}

enum status ddl_check_room(const struct table *t, struct err *err)
{
    if (t->n_indexes < CATALOG_INDEXES_MAX)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                   "a table may have at most %d indexes", CATALOG_INDEXES_MAX);
}

enum status ddl_define_index(struct change *c, const struct create_index_stmt *s, struct table *t,
                             struct index *io, struct err *err)
{
    enum status st = ST_OK;

    if (s->columns[0].op != NULL)
        TRY(ddl_sort_exclusion(c, s, io, &s, err));
    io->partial = s->where != NULL;
    if (io->partial)
        TRY(ddl_add_computed(
            c, t, (struct computed_part){s->where, true, s->storage, s->n_columns, false},
            &io->where, err));
    TRY(index_parts(c, s, t, io, err));
    TRY(index_included(c, s, t, io, err));
    TRY(ddl_check_exclusion(c, t, io, err));
    TRY(ddl_collate_new_index(c, s, t, io, err));
out:
    return st;
}

/* A copy of the table with the index, which has no id and no name yet. */
static enum status with_index(struct change *c, const struct request *q, const struct table *t,
                              struct table **out, struct err *err)
{
    const struct create_index_stmt *s = q->s;
    struct table *copy = table_copy(c, t, 1);
    struct index *ix = (struct index *)(uintptr_t)&copy->indexes[copy->n_indexes]; /* our own */
    enum status st = ST_OK;

    TRY(ddl_check_room(t, err));
    ddl_own_columns(c, copy, s->n_columns + 1);
    *ix = (struct index){.unique = s->unique && !s->options.deferrable,
                         .deferrable = s->options.deferrable,
                         .deferred = s->options.deferred,
                         .nulls_same = s->options.nulls_same,
                         .constraint = q->role != INDEX_PLAIN,
                         .declared_primary = q->role == INDEX_PRIMARY,
                         .state = INDEX_WRITE_ONLY};
    TRY(ddl_define_index(c, s, copy, ix, err));
    copy->n_indexes++;
    *out = copy;
out:
    return st;
}

/* The table itself has no rows. Its partitions build their indexes in this transaction. */
static enum status add_to_partitioned(struct change *c, const struct create_index_stmt *s,
                                      struct table *copy, struct index *ix, struct err *err)
{
    enum status st;

    if (s->concurrently) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot create index on partitioned table \"%s\" concurrently", copy->name);
        return err_hint(err,
                        "Create it ON ONLY the table and on each partition, and attach these.");
    }
    ix->state = INDEX_PUBLIC;
    TRY(put_table(c, copy, err));
    if (!s->table.only)
        TRY(ddl_inherit_members(c, copy, ix->id, err));
out:
    return st;
}

/* A build has no session, so it refuses constants that only one can look up. A table without
 * partitions needs no build, but a restore of its later partitions would. */
static enum status check_computable(struct change *c, const struct table *t, struct err *err)
{
    struct err why;

    if (!ddl_checks_bodies(c) || ddl_binds_in_job(c, c->catalog, t, &why) ||
        strcmp(why.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) != 0)
        return ST_OK;
    if (err != NULL)
        *err = why;
    return ST_REJECT;
}

static enum status change_add(struct change *c, const void *arg, struct err *err)
{
    const struct request *q = arg;
    const struct create_index_stmt *s = q->s;
    const struct table *t = NULL;
    struct table *copy = NULL;
    struct index *ix;
    bool filled = false;
    enum status st = ST_OK;

    TRY(find_table(c, s, &t, err));
    *q->out_table = t->id;
    TRY(ddl_check_no_events(c, t, "CREATE INDEX", err));
    c->schema = t->schema;
    TRY(with_index(c, q, t, &copy, err));
    if (s->name != NULL && index_name_taken(c, NULL, s->name)) {
        if (!s->if_not_exists)
            return reject_relation_exists(s->name, 0, err);
        TRY(ddl_check_index_built(c, s->name, err));
        ddl_notice(c->env, SQLSTATE_DUPLICATE_TABLE, "NOTICE",
                   "relation \"%s\" already exists, skipping", s->name);
        return ST_OK;
    }
    if (s->name != NULL && q->role != INDEX_PLAIN)
        TRY(ddl_constraint_name_free(t, s->name, err));
    ix = (struct index *)(uintptr_t)&copy->indexes[copy->n_indexes - 1]; /* our own */
    TRY(ddl_take_index_ids(c, copy, 1, &ix->id, err));
    ix->name = s->name != NULL ? s->name : default_name(c, q, copy, ix);
    TRY(ddl_lay_out_index(c, s, copy, ix, err));
    if (t->partitioning != NULL) {
        if (t->partitioning->n == 0)
            TRY(check_computable(c, copy, err));
        return add_to_partitioned(c, s, copy, ix, err);
    }
    TRY(ddl_cut_new(c, t, copy, err));
    TRY(ddl_fill_now(c, copy, ix, TABLE_SHARE, &filled, err));
    if (filled)
        ix->state = INDEX_PUBLIC;
    TRY(put_table(c, copy, err));
    if (!filled)
        TRY(ddl_start_build(c, copy, ix, 0, err));
out:
    return st;
}

/* Whoever waits hears of it now and then. */
struct waiting {
    const struct ddl_env *env;
    int64_t next_mono;
};

static void tell_progress(void *arg, const struct job *job)
{
    struct waiting *w = arg;

    if (mono_now() < w->next_mono)
        return;
    w->next_mono = mono_now() + NOTICE_S * (int64_t)NS_PER_S;
    ddl_notice(w->env, SQLSTATE_OK, "NOTICE", "job %llu, %s: %llu rows%s%s",
               (unsigned long long)job->id, job->what, (unsigned long long)job->n_done,
               job->state == JOB_PAUSED ? ", paused"
               : job->waits_for[0] != 0 ? ", waits: "
                                        : "",
               job->state == JOB_PAUSED ? "" : job->waits_for);
}

static enum status wait_for_job(const struct ddl_env *env, uint64_t job, struct job_wait how,
                                struct err *err)
{
    struct waiting w = {env, mono_now() + NOTICE_FIRST_S * (int64_t)NS_PER_S};

    how.cancel = env->cancel;
    how.leave = env->leave;
    how.deadline_mono_ns = env->deadline_mono_ns;
    how.progress = tell_progress;
    how.arg = &w;
    jobs_kick(env->jobs);
    return job_wait(env->jobs, job, &how, err);
}

enum status ddl_wait(const struct ddl_env *env, uint64_t job, struct err *err)
{
    if (job == 0 || env->txn != NULL) /* nobody sees it before the block is committed */
        return ST_OK;
    if (env->dry_run != NULL)
        return dry_run_finish_jobs(env, err);
    return wait_for_job(env, job, (struct job_wait){0}, err);
}

bool ddl_has_lost_table(const struct ddl_env *env, uint32_t table, enum status st,
                        const struct err *err)
{
    struct txn_patience how = ddl_patience(env);
    struct txn_schema_lease lease;
    struct catalog *now = NULL;
    struct err why; /* the job's error is reported instead */
    bool is_gone;

    if (st != ST_REJECT || err == NULL || strcmp(err->sqlstate, SQLSTATE_UNDEFINED_OBJECT) != 0 ||
        catalog_cache_current(env->cache, &how, &lease, &now, &why) != ST_OK)
        return false;
    is_gone = catalog_table_by_id(now, table) == NULL;
    catalog_unref(now);
    return is_gone;
}

enum status ddl_watch(const struct ddl_env *env, uint64_t job, struct err *err)
{
    return wait_for_job(env, job, (struct job_wait){.only_watches = true}, err);
}

enum status ddl_create_index(const struct ddl_env *env, const struct create_index_stmt *s,
                             enum index_role role, tstamp *out_ts, struct err *err)
{
    uint32_t table = 0;
    struct request q = {s, role, &table};
    uint64_t job;
    enum status st = ST_OK;

    if (env->jobs == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED, "this server runs no jobs");
    TRY(ddl_check_index_method(s, err));
    do {
        TRY(ddl_change(env, change_add, &q, &job, out_ts, err));
        st = ddl_wait(env, job, err);
    } while (ddl_has_lost_table(env, table, st, err));
out:
    return st;
}
