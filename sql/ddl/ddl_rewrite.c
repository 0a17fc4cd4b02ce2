/*
 * The job that writes the rows of a large table anew while others write: because a column gets another type, or so that they go by a primary
 * key that was added. From the first change on every writer keeps a second copy of its rows (sql/exec/exec_rewrite.h), and the job copies the
 * others in chunks. The last change makes the copy the table. A row that cannot be converted fails the job, and the copy is dropped.
 */
#include "base/check.h"
#include "sql/bind/kept.h"
#include "sql/bind/session_calls.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/row_copy.h"
#include "sql/catalog/table_job.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/ddl/ddl_busy.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_computed.h"
#include "sql/ddl/ddl_job_share.h"
#include "sql/ddl/dry_run_hooks.h"
#include "sql/exec/exec_rewrite.h"

static const char rewrite_kind[] = TABLE_JOB_REWRITE;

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

enum status ddl_check_not_rewritten(const struct change *c, const struct table *t, struct err *err)
{
    if (t->rewrite.column == 0)
        return ST_OK;
    ddl_note_busy(c->env, t->id);
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE, "table \"%s\" is being rewritten",
                  t->name);
    return err_hint(err, "Use SHOW JOBS to follow its progress.");
}

/* Which columns it is for: those of whose new values nothing is asked but NOT NULL, as writers of the copy ask nothing. */

static bool indexes_allow(const struct catalog *c, const struct table *t)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        if (ix->state != INDEX_PUBLIC ||
            (!ix->primary && place_own(c, &(struct place){.table = t, .index = ix}) != NULL))
            return false;
    }
    return t->n_levels == 0 && !t->has_inner && place_rows(c, t) == NULL;
}

/* By a unique key, a constraint, or an expression of an index. */
static enum status is_mentioned(struct alter *a, const struct column *c, bool *out, struct err *err)
{
    const struct table *t = a->old;
    enum status st = ST_OK;

    *out = false;
    for (size_t i = 0; i < t->n_indexes; i++)
        *out |= (index_is_unique(&t->indexes[i]) || t->indexes[i].exclusion != NULL) &&
                index_has_part(&t->indexes[i], table_column_of_id(t, c->id));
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

struct styled_text {
    const struct text_style *style;
    bool has_styled_value, has_text;
};

static void note_styled(void *arg, const struct bx *e, unsigned level)
{
    struct styled_text *s = arg;
    enum sql_type type = type_is_array(e->type) ? type_item_of(e->type) : e->type;

    (void)level;
    s->has_styled_value |=
        (type == TYPE_BYTEA && s->style->bytea_escape) ||
        ((type == TYPE_FLOAT4 || type == TYPE_FLOAT8) && s->style->float_cut != 0);
    s->has_text |= type_info(type)->category == 'S' || type == TYPE_JSON || type == TYPE_JSONB;
}

/* Jobs and other writers convert with the defaults of bytea_output and extra_float_digits. */
static bool depends_on_style(const struct alter *a)
{
    struct styled_text s = {.style = a->b.c->env->env->style};

    if (s.style == NULL)
        return false;
    bx_walk(a->values[0].value, note_styled, &s);
    return s.has_styled_value && s.has_text;
}

static bool depends_on_path(const struct alter *a, uint16_t at)
{
    const struct change *c = a->b.c;
    const struct bind_options opts = {
        .catalog = c->catalog, .env = c->env->env, .mem = c->mem, .as_in_job = true};
    struct bx *in_job;

    return bind_conversion(&opts, a->old, &a->old->columns[at], &a->b.columns[at],
                           a->s->actions[0].expr, &in_job, NULL) != ST_OK ||
           !calls_resolve_alike(a->values[0].value, in_job);
}

static enum status job_fits(struct alter *a, uint16_t at, bool *out, struct err *err)
{
    const struct column *c = &a->b.columns[at];
    bool mentioned;
    enum status st = ST_OK;

    *out = false;
    if (c->domain != 0 || type_user_id(c->type) != 0 || c->generated_sql != NULL ||
        c->identity != IDENTITY_NONE || c->no_new_null || c->id == a->old->ttl_column ||
        a->old->n_columns >= CATALOG_COLUMNS_MAX || !bind_is_immutable(a->values[0].value) ||
        calls_need_session(a->values[0].value) || depends_on_style(a) || depends_on_path(a, at) ||
        stored_reads_time_settings(a->values[0].value) || !indexes_allow(a->b.c->catalog, a->old))
        return ST_OK;
    for (size_t i = 0; i < a->old->n_indexes; i++) {
        if (index_has_part(&a->old->indexes[i], at) &&
            (a->old->indexes[i].collations != NULL || !collation_is_basic(c->collation)))
            return ST_OK; /* the copy's index would need other collators than the table's */
    }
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

static enum status try_rewrite(struct change *c, struct job_slice *s, struct err *err);

/* Puts the table's copy, whose `rewrite` names its columns, and makes the job. */
static enum status make_job(struct change *c, struct table *t, const char *what,
                            const char *default_sql, struct err *err)
{
    struct buf args = {0};
    struct table target;
    enum status st = ST_OK;

    TRY(ddl_take_index_ids(c, t, t->n_indexes, &t->rewrite.first_index, err));
    target = rewrite_target(t, c->mem);
    TRY(ddl_cut_new(c, t, &target, err));
    TRY(put_table(c, t, err));
    buf_put_varint(&args, t->id);
    buf_put_varint(&args, t->rewrite.first_index);
    if (default_sql != NULL)
        buf_put(&args, default_sql, strlen(default_sql));
    TRY(ddl_create_job(c, try_rewrite,
                       &(struct job_order){.kind = rewrite_kind,
                                           .what = arena_printf(c->mem, "%s on %s", what, t->name),
                                           .args = buf_bytes(&args),
                                           .lock_timeout_ns = c->env->lock_timeout_ns},
                       err));
out:
    buf_fini(&args);
    return st;
}

static enum status begin(struct alter *a, uint16_t at, struct err *err)
{
    struct change *c = a->b.c;
    const struct column *to = &a->b.columns[at];
    struct table *t = table_copy(c, a->old, 0);
    struct column converted = {.id = t->next_column_id++,
                               .name = to->name,
                               .type = to->type,
                               .typmod = to->typmod,
                               .n_conversions = to->n_conversions,
                               .hidden = true};
    enum status st = ST_OK;

    TRY(conversion_sql(a, at, &converted.computed_sql, err));
    ddl_own_columns(c, t, 1);
    *(struct column *)(uintptr_t)&t->columns[t->n_columns++] = converted; /* our own */
    t->rewrite = (struct table_rewrite){.column = to->id, .converted = converted.id};
    TRY(make_job(c, t, arena_printf(c->mem, "type of %s", to->name), to->default_sql, err));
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
    if (fits && a->b.c->env->dry_run != NULL)
        TRY(alter_try_job(a, err));
    if (fits)
        TRY(begin(a, at, err));
out:
    return st;
}

enum status ddl_order_by_key(struct change *c, const void *name, struct err *err)
{
    const struct object *o = ddl_find(c, name);
    const struct table *t = o == NULL ? NULL : o->table;
    const struct index *key = t == NULL ? NULL : table_finding_key(t);
    struct table *copy;
    uint16_t row_id;

    if (key == NULL || key->primary || key->collations != NULL || t->rewrite.column != 0 ||
        !indexes_allow(c->catalog, t))
        return ST_OK;
    row_id = t->indexes[0].parts[0].column;
    copy = table_copy(c, t, 0);
    copy->rewrite.column = copy->rewrite.converted = t->columns[row_id].id;
    return make_job(c, copy, arena_printf(c->mem, "order of %s", key->name), NULL, err);
}

/* The end */

/* A copy of the table as it was before, with columns of its own. */
static struct table *without_rewrite(struct change *c, const struct table *t)
{
    struct table *copy = table_copy(c, t, 0);

    ddl_own_columns(c, copy, 0);
    if (t->rewrite.converted != t->rewrite.column)
        ddl_remove_column(c, copy, table_column_of_id(t, t->rewrite.converted));
    copy->rewrite = (struct table_rewrite){0};
    return copy;
}

/* `copy` gets the column's new type, and the new ids of its indexes. */
static void take_new_type(const struct rewrite *w, const struct table *t, struct table *copy)
{
    uint16_t at = table_column_of_id(t, t->rewrite.column);
    const struct column *converted = &t->columns[table_column_of_id(t, t->rewrite.converted)];
    struct column *column = (struct column *)(uintptr_t)&copy->columns[at]; /* our own */

    column->type = converted->type;
    column->typmod = converted->typmod;
    column->n_conversions = converted->n_conversions;
    column->collation = converted->collation;
    column->domain = 0;
    column->domain_items = false;
    column->default_sql = column->default_sql == NULL ? NULL : w->default_sql;
    for (uint32_t i = 0; i < t->n_indexes; i++) {
        if (row_index_covers(t, &t->indexes[i], at) || index_copies_rows(t, &t->indexes[i]))
            ((struct index *)(uintptr_t)&copy->indexes[i])->id = w->first_index + i;
    }
}

/* `copy` loses its row id: all indexes are the new ones. */
static void take_new_order(struct change *c, const struct table *t, struct table *copy)
{
    struct table target = rewrite_target(t, c->mem);

    copy->indexes = target.indexes;
    copy->n_indexes = target.n_indexes;
    ddl_remove_column(c, copy, table_column_of_id(t, t->rewrite.column));
}

/* NULL: it was dropped; or another node has taken the job over and ended it, which this one learns when it saves. */
static const struct table *rewritten_table(const struct change *c, const struct rewrite *w)
{
    const struct table *t = catalog_table_by_id(c->catalog, w->table_id);

    return t != NULL && t->rewrite.column != 0 && t->rewrite.first_index == w->first_index ? t
                                                                                           : NULL;
}

static enum status change_publish(struct change *c, const void *arg, struct err *err)
{
    const struct rewrite *w = arg;
    const struct table *t = rewritten_table(c, w);
    const struct column *column;
    struct table *copy;
    enum status st = ST_OK;

    if (t == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                       "the table was dropped while it was being rewritten");
    column = &t->columns[table_column_of_id(t, t->rewrite.column)];
    copy = without_rewrite(c, t);
    if (column->hidden) {
        take_new_order(c, t, copy);
    } else {
        TRY(ddl_refuse_view_column(c, t, column, err)); /* one that was made meanwhile */
        take_new_type(w, t, copy);
    }
    for (size_t i = 0; i < copy->n_columns; i++) /* every row has them now */
        ((struct column *)(uintptr_t)&copy->columns[i])->missing = NULL;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (table_index_by_id(copy, t->indexes[i].id) == NULL)
            TRY(ddl_forget(c, t, t->indexes[i].id, err));
    }
    TRY(put_table(c, copy, err));
    TRY(ddl_check_written_tables(c, err));
    w->slice->job.state = JOB_DONE;
    TRY(ddl_save_job(c, w->slice, err));
out:
    return st;
}

/* The pass of a conversion has been recorded by alter_rewrite_by_job(), which can check it. */
static enum status try_rewrite(struct change *c, struct job_slice *s, struct err *err)
{
    const struct rewrite w = rewrite_of(s);
    const struct table *t = rewritten_table(c, &w);
    enum status st = ST_OK;

    if (t->rewrite.converted == t->rewrite.column)
        st = dry_run_pass(c, &(struct row_pass){t, ROWS_REWRITTEN, .by_job = true}, err);
    return st == ST_OK ? change_publish(c, &w, err) : st;
}

static enum status change_undo(struct change *c, const void *arg, struct err *err)
{
    const struct rewrite *w = arg;
    const struct table *t = rewritten_table(c, w);
    enum status st = ST_OK;

    if (t != NULL) {
        struct table target = rewrite_target(t, c->mem);

        for (size_t i = 0; i < target.n_indexes; i++)
            TRY(ddl_forget(c, &target, target.indexes[i].id, err));
        TRY(put_table(c, without_rewrite(c, t), err));
    }
    c->changed = true;
    TRY(job_save(w->slice, c->txn, err));
out:
    return st;
}

static enum status step_rewrite(void *arg, struct job_slice *s, struct err *err)
{
    struct rewrite w = rewrite_of(s);

    return ddl_is_filled(s) ? ddl_change_in_job(arg, s, w.table_id, change_publish, &w, err)
                            : ddl_fill_slice(arg, s, w.table_id, w.first_index, err);
}

static enum status undo_rewrite(void *arg, struct job_slice *s, struct err *err)
{
    struct rewrite w = rewrite_of(s);

    return ddl_change_in_job(arg, s, w.table_id, change_undo, &w, err);
}

static enum status step_in_share(void *env, struct job_slice *s, struct err *err)
{
    return job_share_step(env, step_rewrite, s, err);
}

void ddl_register_rewrite(const struct ddl_env *env)
{
    struct job_kind kind = {.name = rewrite_kind,
                            .changes_data = true,
                            .restored = true,
                            .arg = (void *)(uintptr_t)env, /* only looked at */
                            .tasks_max = JOB_SHARE_ALL_TASKS,
                            .step = step_in_share,
                            .undo = undo_rewrite,
                            .has_lost_target = job_has_lost_table};

    jobs_register(env->jobs, &kind);
}
