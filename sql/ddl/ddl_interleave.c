/*
 * INTERLEAVE IN PARENT: a foreign key to the parent's primary key, and rows that lie behind the parent's own (`table.levels`). What a dropped or
 * emptied table leaves there cannot go as a range, for other rows lie between: a job deletes it.
 */
#include "sql/ddl/ddl_interleave.h"

#include "base/arena_array.h"
#include "base/clock.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/row.h"
#include "sql/catalog/row_type.h"
#include "sql/catalog/table_job.h"
#include "sql/catalog/wanted.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_job_share.h"
#include "sql/ddl/ddl_protection.h"
#include "sql/reject.h"

enum {
    SLICE_ROWS = 2000, /* deleted */
    SLICE_MS = 500,
    STEP_KEYS = 5000 /* one of so many that stay shows how far it is */
};

static const char clear_kind[] = TABLE_JOB_CLEAR;

static enum status refuse(const struct building *b, const char *why, const struct table *parent,
                          int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_INVALID_TABLE_DEFINITION,
                     "table \"%s\" cannot be interleaved in table \"%s\": %s", b->t->name,
                     parent->name, why);
}

/* ALTER COLUMN TYPE moves between these types without changing a key. */
static bool have_same_keys(enum sql_type a, enum sql_type b)
{
    return a == b || (a >= TYPE_INT2 && a <= TYPE_INT8 && b >= TYPE_INT2 && b <= TYPE_INT8) ||
           ((a == TYPE_TEXT || a == TYPE_VARCHAR) && (b == TYPE_TEXT || b == TYPE_VARCHAR));
}

/* NULL: it can. constraint: the value of OPTION_INTERLEAVE_CONSTRAINT, or NULL. */
static const char *why_not(const struct building *b, const struct table *parent,
                           const char *constraint)
{
    const struct index *above = &parent->indexes[0], *own = &b->indexes[0];

    if (catalog_is_temp(b->t->id) || catalog_is_temp(parent->id))
        return "temporary tables cannot be interleaved";
    if (parent == b->t || table_has_row_id(parent))
        return "the parent's rows are not stored in primary key order";
    if (b->t->history_ns != 0)
        return "an interleaved table uses the history setting of its parent";
    if (parent->n_levels + 1 >= CATALOG_KEY_PARTS_MAX)
        return "tables are interleaved too many levels deep";
    for (size_t i = 0; i < above->n_parts; i++) {
        const struct column *p = &parent->columns[above->parts[i].column];
        const struct column *c =
            !b->has_pk || i >= own->n_parts ? NULL : &b->columns[own->parts[i].column];

        if (c == NULL || (constraint != NULL ? !have_same_keys(c->type, p->type)
                                             : strcmp(c->name, p->name) != 0 || c->type != p->type))
            return "its primary key must begin with the parent's columns, by name and type";
    }
    return NULL;
}

static void set_levels(struct building *b, const struct table *parent)
{
    struct key_level *levels = ARENA_COPY(b->c->mem, parent->levels, parent->n_levels, 1);

    levels[parent->n_levels] =
        (struct key_level){parent->id, parent->indexes[0].id, parent->indexes[0].n_parts};
    b->t->levels = levels;
    b->t->n_levels = parent->n_levels + 1;
}

static enum status constraint_name(const struct table_options *options, const char **out,
                                   struct err *err)
{
    for (size_t i = 0; i < options->n; i++) {
        const struct table_option *o = &options->items[i];
        const struct datum *v =
            o->value != NULL && o->value->kind == EXPR_CONST ? &o->value->konst.value : NULL;

        if (strcmp(o->name.name, OPTION_INTERLEAVE_CONSTRAINT) != 0)
            continue;
        /* pg_dump writes a plain word without quotes. */
        if (o->value != NULL && o->value->kind == EXPR_COLUMN && o->value->column.n_names == 1) {
            *out = o->value->column.names[0];
            continue;
        }
        if (v == NULL || v->null || v->type != TYPE_UNKNOWN || v->s.len == 0 ||
            v->s.len > CATALOG_NAME_MAX)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "option \"%s\" requires a string of 1 to %d bytes", o->name.name,
                           CATALOG_NAME_MAX);
        *out = (const char *)v->s.ptr; /* a literal's text is terminated */
    }
    return ST_OK;
}

static bool is_from_dump(const struct table_options *options)
{
    for (size_t i = 0; i < options->n; i++) {
        if (strcmp(options->items[i].name.name, OPTION_INTERLEAVE_IN_PARENT) == 0)
            return true;
    }
    return false;
}

enum status ddl_interleave(struct building *b, const struct create_table_stmt *s, struct err *err)
{
    static const struct constraint_options plain;
    const struct references *r = s->interleave;
    const struct object *o = ddl_find(b->c, &r->table);
    const struct table *parent = o == NULL ? NULL : ddl_latest(b->c, o->table);
    struct references qualified = *r;
    struct foreign_def def = {.references = &qualified, .options = &plain, .pos = r->table.pos};
    struct ident names[CATALOG_KEY_PARTS_MAX];
    struct constraint *k;
    const char *why;
    enum status st = ST_OK;

    TRY(ddl_check_schema(b->c->catalog, &r->table, err));
    if (parent == NULL || parent->query != NULL)
        return reject_at(
            err, r->table.pos, o == NULL ? SQLSTATE_UNDEFINED_TABLE : SQLSTATE_WRONG_OBJECT_TYPE,
            o == NULL ? "relation \"%s\" does not exist" : "\"%s\" is not a table", r->table.name);
    TRY(constraint_name(&s->options, &def.name, err));
    why = why_not(b, parent, def.name);
    if (why != NULL)
        return refuse(b, why, parent, r->table.pos, err);
    qualified.table.schema = parent->schema_name; /* the bare name could mean the new table */
    def.columns = (struct ident_list){names, parent->indexes[0].n_parts};
    for (size_t i = 0; i < def.columns.n; i++)
        names[i] = (struct ident){b->columns[b->indexes[0].parts[i].column].name, r->table.pos};
    TRY(ddl_add_foreign_key(b, &def, err));
    /* Made just now, and nobody else's yet. */
    k = (struct constraint *)(uintptr_t)&b->t->constraints[b->t->n_constraints - 1];
    ((struct foreign_key *)(uintptr_t)k->foreign)->interleaved = true;
    k->not_valid = is_from_dump(&s->options);
    set_levels(b, parent);
out:
    return st;
}

static bool is_regclass(const struct column *k)
{
    return k->type == TYPE_REGCLASS || k->type == type_array_of(TYPE_REGCLASS);
}

bool ddl_load_may_name_index(const struct change *change, const struct table *t)
{
    const struct catalog *c = change->catalog;

    if (!dump_is_reading(change->env->env) || catalog_is_temp(t->id) || t->n_references > 0 ||
        t->n_indexes == (size_t)table_has_row_id(t))
        return false;
    for (size_t i = 0; i < c->n_tables; i++) {
        const struct table *other = c->tables[i];

        for (const struct column *k = other->columns; k < other->columns + other->n_columns; k++) {
            if (is_regclass(k) || row_type_contains(c, k->type, is_regclass))
                return true;
        }
    }
    return false;
}

enum status ddl_skips_truncate(struct change *c, const struct table *t, bool *out, struct err *err)
{
    const struct constraint *k = table_interleaving(t);
    struct txn_scan_options o = {.lock = TXN_LOCK_LOOSE, .limit = 1};
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st = ST_OK;

    *out = false;
    if (ddl_checks_bodies(c) ||
        !((k != NULL ? is_awaited_interleaving(k) : table_awaited_children(c->catalog, t) > 0) ||
          ddl_may_load_protected(c, t) || ddl_load_may_name_index(c, t) ||
          (dump_is_reading(c->env->env) && catalog_residencies_clash(c->catalog, t))))
        return ST_OK;
    row_put_range(&start, &end, t, &t->indexes[0]);
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    row_leave_out_others(&o, t, &t->indexes[0]);
    TRY(txn_scan_open(c->txn, &o, &scan, err));
    st = txn_scan_next(scan, &key, &value, err);
    *out = st == ST_NOTFOUND;
    st = *out ? ST_OK : st;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

static bool has_children(const struct change *c, const struct table *t)
{
    for (size_t i = 0; t->has_inner && i < t->n_references; i++) {
        const struct table *child =
            ddl_latest(c, catalog_table_by_id(c->catalog, t->references[i].child));
        const struct constraint *k =
            child == NULL ? NULL : table_constraint_by_id(child, t->references[i].constraint);

        if (k != NULL && k->foreign->interleaved)
            return true;
    }
    return false;
}

enum status ddl_check_family(const struct change *c, const struct table *t, struct err *err)
{
    if (t->n_levels == 0 && !has_children(c, t))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "interleaved table \"%s\" cannot be rewritten by ALTER TABLE", t->name);
    return err_hint(err, "Add a new column and fill it in batches.");
}

enum status ddl_follow_parents(struct change *c, const struct table *t, struct err *err)
{
    struct key_level *levels;
    struct table *copy;

    if (t->n_levels == 0)
        return ST_OK;
    copy = table_copy(c, ddl_latest(c, t), 0);
    levels = arena_alloc(c->mem, copy->n_levels * sizeof *levels);
    for (size_t i = 0; i < copy->n_levels; i++) {
        const struct table *above =
            ddl_latest(c, catalog_table_by_id(c->catalog, copy->levels[i].table));

        levels[i] = copy->levels[i];
        levels[i].index = above->indexes[0].id;
    }
    copy->levels = levels;
    return put_table(c, copy, err);
}

/* The job. */

enum status ddl_clear_rows(struct change *c, const struct table *t, const struct index *ix,
                           struct err *err)
{
    const struct key_level *above = &t->levels[index_n_levels(t, ix) - 1];
    const char *what = ix->primary
                           ? arena_printf(c->mem, "rows that table %s has left", t->name)
                           : arena_printf(c->mem, "entries that index %s has left", ix->name);
    struct buf args = {0};
    uint64_t job; /* nobody waits for it */
    enum status st;

    if (c->env->jobs == NULL || c->env->dry_run != NULL)
        return ST_OK;
    buf_put_varint(&args, above->table);
    buf_put_varint(&args, above->index);
    buf_put_varint(&args, t->id);
    buf_put_varint(&args, ix->id);
    st = job_create(c->env->jobs, c->txn,
                    &(struct job_order){.kind = clear_kind, .what = what, .args = buf_bytes(&args)},
                    &job, err);
    buf_fini(&args);
    return st;
}

struct clearing {
    const struct table *parent;
    uint32_t table, index; /* whose rows go, and all that lies in them */
    size_t n_passed;       /* keys that stay */
};

static bool goes(const struct clearing *k, struct bytes key)
{
    struct key_level in;

    return row_inner(k->parent, key, &in) && in.table == k->table && in.index == k->index;
}

static bool is_left(void *arg, struct bytes key, struct bytes value)
{
    struct clearing *k = arg;

    (void)value;
    return goes(k, key) || ++k->n_passed % STEP_KEYS == 0;
}

/* Only this job knows these rows, so that no lock is needed to find them. */
static enum status clear_some(struct clearing *k, struct job_slice *s, struct txn *t,
                              struct err *err)
{
    struct txn_scan_options o = {
        .lock = TXN_LOCK_LOOSE, .limit = SLICE_ROWS, .filter = is_left, .filter_arg = k};
    struct buf start = {0}, end = {0};
    struct bytes *keys = arena_alloc(s->mem, SLICE_ROWS * sizeof *keys), key, value;
    struct txn_scan *scan = NULL;
    int64_t until = mono_now() + (int64_t)SLICE_MS * NS_PER_MS;
    size_t n = 0;
    enum status st = ST_OK;

    row_put_range(&start, &end, k->parent, &k->parent->indexes[0]);
    o.start = s->job.at.len > 0 ? s->job.at : buf_bytes(&start);
    o.end = buf_bytes(&end);
    TRY(txn_scan_open(t, &o, &scan, err));
    while (n < SLICE_ROWS && mono_now() < until &&
           (st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        s->job.at = arena_copy(s->mem, key);
        if (goes(k, key))
            keys[n++] = s->job.at;
    }
    if (st == ST_NOTFOUND)
        s->job.state = JOB_DONE;
    else if (st != ST_OK)
        goto out;
    st = ST_OK;
    txn_scan_close(scan);
    scan = NULL;
    for (size_t i = 0; i < n; i++)
        TRY(txn_delete(t, keys[i], err));
    s->job.n_done += n;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

static enum status step_clear(void *arg, struct job_slice *s, struct err *err)
{
    const struct ddl_env *env = arg;
    struct txn_patience how = {s->deadline_mono_ns, s->stop};
    struct rd r = rd_of(s->job.args);
    uint32_t parent = (uint32_t)rd_varint(&r), index = (uint32_t)rd_varint(&r);
    struct clearing k = {.table = (uint32_t)rd_varint(&r)};
    struct txn_schema_lease lease;
    struct catalog *catalog = NULL;
    struct txn *t = NULL;
    enum status st = ST_OK;

    k.index = (uint32_t)rd_varint(&r);
    TRY(catalog_cache_current(env->cache, &how, &lease, &catalog, err));
    k.parent = catalog_table_by_id(catalog, parent);
    TRY(job_begin(s, &t, err));
    txn_set_schema(t, &lease);
    /* A parent that has been dropped or emptied since has taken all along, or its own job does. */
    if (k.parent == NULL || k.parent->indexes[0].id != index)
        s->job.state = JOB_DONE;
    else
        TRY(clear_some(&k, s, t, err));
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    catalog_unref(catalog);
    return st;
}

static enum status step_in_share(void *env, struct job_slice *s, struct err *err)
{
    return job_share_step(env, step_clear, s, err);
}

void ddl_register_clear(const struct ddl_env *env)
{
    struct job_kind kind = {.name = clear_kind,
                            .changes_data = true,
                            .restored = true,
                            .arg = (void *)(uintptr_t)env /* only looked at */,
                            .tasks_max = JOB_SHARE_ALL_TASKS,
                            .step = step_in_share};

    jobs_register(env->jobs, &kind);
}
