/*
 * The job that gives a column of a large table another type while others write. The first change adds a computed column with the converted
 * value; from then on every writer keeps a second copy of its rows (sql/exec/exec_rewrite.h), and the job copies the others in chunks. The
 * last change makes the copy the table. A row that cannot be converted fails the job, and the copy is dropped.
 */
#include "base/check.h"
#include "sql/bind/kept.h"
#include "sql/catalog/placement.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/exec/exec_rewrite.h"

static const char rewrite_kind[] = "table rewrite";

/* What job.args says. */
struct rewrite {
    struct job_slice *slice;
    uint32_t table_id, first_index;
    const char *default_sql; /* of the new type; NULL: none */
};

static struct rewrite rewrite_of(struct job_slice *s)
{
    struct rd r = rd_of(s->job.args);
    struct rewrite w = {.slice = s};

    w.table_id = (uint32_t)rd_varint(&r);
    w.first_index = (uint32_t)rd_varint(&r);
    if (rd_left(&r) > 0)
        w.default_sql = arena_printf(s->mem, "%.*s", (int)rd_left(&r), (const char *)r.ptr);
    return w;
}

enum status ddl_check_not_rewritten(const struct table *t, struct err *err)
{
    if (t->rewrite.column == 0)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                  "column \"%s\" of table \"%s\" is getting another type",
                  t->columns[table_column_of_id(t, t->rewrite.column)].name, t->name);
    return err_hint(err, "SHOW JOBS says how far it is.");
}

/* Which columns it is for: those of whose new values nothing is asked but NOT NULL, as writers of the copy ask nothing. */

static bool indexes_allow(const struct catalog *c, const struct table *t, uint16_t column)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        if (ix->state != INDEX_PUBLIC || (index_is_unique(ix) && index_has_part(ix, column)) ||
            (!ix->primary && place_own(c, &(struct place){.table = t, .index = ix}) != NULL))
            return false;
    }
    return t->n_levels == 0 && !t->has_inner && place_rows(c, t) == NULL;
}

/* By a constraint, or an expression of an index. */
static enum status is_mentioned(struct alter *a, const struct column *c, bool *out, struct err *err)
{
    const struct table *t = a->old;
    enum status st = ST_OK;

    *out = false;
    for (size_t i = 0; !*out && i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];

        if (k->kind == CONSTRAINT_CHECK)
            TRY(alter_mentions(a, k->check_sql, c->name, out, err));
        for (size_t j = 0; k->foreign != NULL && j < k->foreign->n; j++)
            *out |= k->foreign->columns[j] == c->id;
    }
    for (size_t i = 0; !*out && i < t->n_columns; i++) {
        if (t->columns[i].computed_sql != NULL)
            TRY(alter_mentions(a, t->columns[i].computed_sql, c->name, out, err));
    }
out:
    return st;
}

static enum status job_fits(struct alter *a, uint16_t at, bool *out, struct err *err)
{
    const struct column *c = &a->b.columns[at];
    bool mentioned;
    enum status st = ST_OK;

    *out = false;
    if (c->domain != 0 || type_user_id(c->type) != 0 || c->generated_sql != NULL ||
        c->no_new_null || c->id == a->old->ttl_column || a->old->n_columns >= CATALOG_COLUMNS_MAX ||
        !bind_is_immutable(a->values[0].value) || !indexes_allow(a->b.c->catalog, a->old, at))
        return ST_OK;
    TRY(is_mentioned(a, c, &mentioned, err));
    if (!mentioned)
        TRY(alter_is_large(a, out, err));
out:
    return st;
}

/* The beginning */

/* USING, or the column itself, as it is kept. */
static enum status conversion_sql(struct alter *a, uint16_t at, const char **out, struct err *err)
{
    struct change *c = a->b.c;
    struct bind_uses uses = {0};
    struct bind_options opts = {
        .catalog = c->catalog, .env = c->env->env, .mem = c->mem, .uses = &uses};
    struct expr column = {.kind = EXPR_COLUMN, .column = {1, {a->old->columns[at].name}}};
    const struct expr *using = a->s->actions[0].expr;
    struct expr *copy;
    struct bx *value;
    enum status st = ST_OK;

    TRY(kept_copy(using != NULL ? using : &column, c->mem, &copy, err));
    TRY(bind_conversion(&opts, a->old, &a->old->columns[at], &a->b.columns[at], copy, &value, err));
    kept_settle(&uses, c->mem);
    *out = ddl_bare_sql(copy, c->mem);
out:
    return st;
}

static enum status make_job(struct change *c, const struct table *t, const struct column *to,
                            struct err *err)
{
    struct buf args = {0};
    enum status st;

    buf_put_varint(&args, t->id);
    buf_put_varint(&args, t->rewrite.first_index);
    if (to->default_sql != NULL)
        buf_put(&args, to->default_sql, strlen(to->default_sql));
    st = job_create(
        c->env->jobs, c->txn,
        &(struct job_order){.kind = rewrite_kind,
                            .what = arena_printf(c->mem, "type of %s on %s", to->name, t->name),
                            .args = buf_bytes(&args),
                            .lock_timeout_ns = c->env->lock_timeout_ns},
        &c->job, err);
    buf_fini(&args);
    return st;
}

static enum status begin(struct alter *a, uint16_t at, struct err *err)
{
    struct change *c = a->b.c;
    const struct column *to = &a->b.columns[at];
    struct table *t = table_copy(c, a->old, 0), target;
    struct column converted = {.id = t->next_column_id++,
                               .name = to->name,
                               .type = to->type,
                               .typmod = to->typmod,
                               .hidden = true};
    enum status st = ST_OK;

    TRY(conversion_sql(a, at, &converted.computed_sql, err));
    ddl_own_columns(c, t, 1);
    *(struct column *)(uintptr_t)&t->columns[t->n_columns++] = converted; /* our own */
    t->rewrite = (struct table_rewrite){to->id, converted.id, t->next_index_id};
    t->next_index_id += (uint32_t)t->n_indexes;
    target = rewrite_target(t, c->mem);
    TRY(ddl_cut_new(c, a->old, &target, err));
    TRY(put_table(c, t, err));
    TRY(make_job(c, t, to, err));
out:
    return st;
}

enum status alter_rewrite_by_job(struct alter *a, struct err *err)
{
    uint16_t at;
    bool fits;
    enum status st = ST_OK;

    if (a->n_values == 0)
        return ST_OK;
    at = table_column_of_id(a->old, a->values[0].column);
    TRY(job_fits(a, at, &fits, err));
    if (fits)
        TRY(begin(a, at, err));
out:
    return st;
}

/* The end */

/* A copy of the table without the computed column. */
static struct table *without_rewrite(struct change *c, const struct table *t)
{
    struct table *copy = table_copy(c, t, 0);

    ddl_own_columns(c, copy, 0);
    ddl_remove_column(c, copy, table_column_of_id(t, t->rewrite.converted));
    copy->rewrite = (struct table_rewrite){0};
    return copy;
}

static enum status change_publish(struct change *c, const void *arg, struct err *err)
{
    const struct rewrite *w = arg;
    const struct table *t = catalog_table_by_id(c->catalog, w->table_id);
    const struct column *converted;
    struct column *columns;
    struct table *copy;
    uint16_t at;
    enum status st = ST_OK;

    if (t == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                       "the table was dropped while it was rewritten");
    at = table_column_of_id(t, t->rewrite.column);
    converted = &t->columns[table_column_of_id(t, t->rewrite.converted)];
    TRY(ddl_refuse_view_column(c, t, &t->columns[at], err)); /* one that was made meanwhile */
    copy = without_rewrite(c, t);
    columns = (struct column *)(uintptr_t)copy->columns; /* our own, as the indexes */
    columns[at].type = converted->type;
    columns[at].typmod = converted->typmod;
    columns[at].domain = 0;
    columns[at].domain_items = false;
    columns[at].default_sql = columns[at].default_sql == NULL ? NULL : w->default_sql;
    for (size_t i = 0; i < copy->n_columns; i++)
        columns[i].missing = NULL; /* every row has them now */
    for (uint32_t i = 0; i < t->n_indexes; i++) {
        if (!row_index_covers(t, &t->indexes[i], at))
            continue;
        TRY(ddl_forget(c, t, t->indexes[i].id, err));
        ((struct index *)(uintptr_t)&copy->indexes[i])->id = w->first_index + i;
    }
    TRY(put_table(c, copy, err));
    w->slice->job.state = JOB_DONE;
    TRY(job_save(w->slice, c->txn, err));
out:
    return st;
}

static enum status change_undo(struct change *c, const void *arg, struct err *err)
{
    const struct rewrite *w = arg;
    const struct table *t = catalog_table_by_id(c->catalog, w->table_id);
    enum status st = ST_OK;

    if (t != NULL) {
        struct table target = rewrite_target(t, c->mem);

        for (size_t i = 0; i < target.n_indexes; i++)
            TRY(ddl_forget(c, &target, target.indexes[i].id, err));
        TRY(put_table(c, without_rewrite(c, t), err));
    }
    TRY(touch_catalog(c, err));
    TRY(job_save(w->slice, c->txn, err));
out:
    return st;
}

static enum status step_rewrite(void *arg, struct job_slice *s, struct err *err)
{
    struct rewrite w = rewrite_of(s);

    return ddl_is_filled(s) ? ddl_change_in_job(arg, s, change_publish, &w, err)
                            : ddl_fill_slice(arg, s, w.table_id, w.first_index, err);
}

static enum status undo_rewrite(void *arg, struct job_slice *s, struct err *err)
{
    struct rewrite w = rewrite_of(s);

    return ddl_change_in_job(arg, s, change_undo, &w, err);
}

void ddl_register_rewrite(const struct ddl_env *env)
{
    struct job_kind kind = {.name = rewrite_kind,
                            .arg = (void *)(uintptr_t)env, /* only looked at */
                            .step = step_rewrite,
                            .undo = undo_rewrite};

    jobs_register(env->jobs, &kind);
}
