/* The system columns that are computed from the row: ctid (sql/func/func_ctid.h), and the key of
 * the row's changes. Also those of its stored version: xmin and the commit timestamp. */
#include "sql/bind/bind_int.h"
#include "sql/bind/portable.h"
#include "sql/catalog/partition_image.h"
#include "sql/func/change_json.h"
#include "sql/func/func_ctid.h"
#include "sql/func/func_row_mark.h"
#include "sql/reject.h"

static struct bx *integer(struct binder *b, int64_t value, int pos)
{
    return bx_const(b, (struct datum){.type = TYPE_INT8, .i = value}, pos);
}

static struct bx *call(struct binder *b, const struct func *f, struct bx **args, size_t n, int pos)
{
    struct bx *e = bx_new(b, BX_FUNC, f->result, pos);

    e->func.func = f;
    e->func.args = args;
    e->func.n = n;
    return e;
}

static const char *name_of(const struct expr *e)
{
    return e->column.names[e->column.n_names - 1];
}

/* ON CONFLICT has a copy of its target in scope, for the proposed row. */
static bool is_proposed_row(const struct block *k, const struct rte *r)
{
    bool is_listed = k->query == NULL || k->query->n_rtes == 0;

    for (size_t i = 0; !is_listed && i < k->query->n_rtes; i++)
        is_listed = k->query->rtes[i] == r;
    return !is_listed && strcmp(r->alias, "excluded") == 0;
}

/* *out is the table of the block that e refers to, or NULL. */
static enum status find_table(const struct block *k, const struct expr *e, struct rte **out,
                              struct err *err)
{
    const char *alias = e->column.n_names > 1 ? e->column.names[e->column.n_names - 2] : NULL;

    *out = NULL;
    for (size_t i = k->scope_lo; i < k->scope.n; i++) {
        const struct scope_column *c = &k->scope.cols[i];

        if (c->rte == NULL || c->rte->table == NULL || c->join != NULL ||
            is_proposed_row(k, c->rte) || (alias != NULL && strcmp(c->table, alias) != 0))
            continue;
        if (*out != NULL && *out != c->rte)
            return reject_at(err, e->pos, SQLSTATE_AMBIGUOUS_COLUMN,
                             "column reference \"%s\" is ambiguous", name_of(e));
        *out = c->rte;
    }
    return ST_OK;
}

/* Returns home->scope.n if the column is not in sight, as behind a view. */
static size_t find_column(const struct block *home, const struct rte *r, uint16_t column)
{
    size_t i = home->scope_lo;

    while (i < home->scope.n &&
           (home->scope.cols[i].rte != r || home->scope.cols[i].column != column ||
            home->scope.cols[i].computed != NULL))
        i++;
    return i;
}

static bool is_stored(const struct binder *b, const struct block *k)
{
    return b->opts->uses != NULL || k->clause == CLAUSE_CHECK || k->clause == CLAUSE_TRANSFORM ||
           k->clause == CLAUSE_GENERATED || k->clause == CLAUSE_INDEX ||
           k->clause == CLAUSE_INDEX_WHERE;
}

/* Returns a call of `f` on the mark of a table of the block `home`. */
static struct bx *read_mark(struct binder *b, const struct block *k, const struct block *home,
                            struct rte *r, const struct func *f, int pos)
{
    struct bx **arg = arena_alloc(b->mem, sizeof *arg);
    unsigned level = 0;

    for (; k != home; k = k->outer)
        level++;
    r->marks_rows = true;
    *arg = bx_var(b, level, rte_mark_slot(r), TYPE_BYTEA, -1, r->alias, "version");
    return call(b, f, arg, 1, pos);
}

/* As in PostgreSQL, these columns need SELECT on the whole table. */
static enum status bind_version(struct binder *b, const struct block *k, const struct block *home,
                                struct rte *r, const struct expr *e, struct bx **out,
                                struct err *err)
{
    const bool is_xmin = strcmp(name_of(e), "xmin") == 0;

    if (catalog_is_temp(r->table->id))
        return bind_unsupported(err, e->pos,
                                arena_printf(b->mem, "%s of a temporary table", name_of(e)));
    r->needs_version = r->reads_tableoid = r->asked = true;
    *out = read_mark(b, k, home, r, is_xmin ? &func_mark_xmin : &func_mark_commit_ns, e->pos);
    return ST_OK;
}

static bool is_version(const struct expr *e)
{
    return strcmp(name_of(e), "xmin") == 0 || strcmp(name_of(e), COMMIT_TS_COLUMN) == 0;
}

/* The stamp of an own write is promised for its partition, which the row's tableoid tells. *out
 * stays NULL behind a view. */
static enum status bind_partition_version(struct binder *b, struct block *k, struct block *home,
                                          struct rte *r, const struct expr *e, struct bx **out,
                                          struct err *err)
{
    size_t at = home->scope.n;
    struct bx *unused;
    enum status st;

    for (size_t c = r->n_columns; c > 0 && at == home->scope.n; c--)
        at = find_column(home, r, (uint16_t)(c - 1));
    if (at == home->scope.n)
        return ST_OK;
    TRY(scope_value(b, k, home, at, e->pos, &unused, err)); /* it notes an outer reference */
    r->want[image_tableoid(r->table)] = true;
    st = bind_version(b, k, home, r, e, out, err);
out:
    return st;
}

bool bind_commit_time(struct binder *b, const struct expr_func *f, struct bx **args,
                      struct bx **out)
{
    if (f->args.n != 1 || args[0]->kind != BX_FUNC || args[0]->func.func != &func_mark_xmin ||
        strcmp(f->name, "pg_xact_commit_timestamp") != 0 ||
        (f->schema != NULL && strcmp(f->schema, "pg_catalog") != 0))
        return false;
    *out = call(b, &func_mark_commit_time, args[0]->func.args, 1, args[0]->pos);
    return true;
}

/* The checksum tells something of every column, so it needs the right to read them all. *out stays
 * NULL if a view hides one. */
static enum status bind_checksum(struct binder *b, struct block *k, struct block *home,
                                 struct rte *r, int pos, struct bx **out, struct err *err)
{
    struct bx *value;
    enum status st = ST_OK;

    for (uint16_t c = 0; c < (uint16_t)r->table->n_columns; c++) {
        size_t at = find_column(home, r, c);

        if (r->table->columns[c].hidden)
            continue;
        if (at == home->scope.n)
            return ST_OK;
        TRY(scope_value(b, k, home, at, pos, &value, err));
    }
    r->needs_checksum = true;
    *out = read_mark(b, k, home, r, &func_mark_checksum, pos);
out:
    return st;
}

enum status bind_ctid(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                      struct err *err)
{
    struct rte *r = NULL;
    const struct index *key;
    struct block *home = k;
    struct bx **args;
    enum status st = ST_OK;

    for (bool opaque = false;; opaque = home->outer_opaque, home = home->outer) {
        if (!opaque)
            TRY(find_table(home, e, &r, err));
        if (r != NULL || home->outer == NULL)
            break;
    }
    if (r == NULL)
        return ST_OK;
    if (is_stored(b, k))
        return bind_unsupported(
            err, e->pos,
            arena_printf(b->mem, "%s in a view or another stored expression", name_of(e)));
    if (r->table->partitioning != NULL && is_version(e))
        return bind_partition_version(b, k, home, r, e, out, err);
    if (r->table->partitioning != NULL) {
        (void)bind_unsupported(err, e->pos,
                               arena_printf(b->mem, "%s of a partitioned table", name_of(e)));
        return err_hint(err, "Use the primary key, or name a partition.");
    }
    key = &r->table->indexes[0];
    args = arena_alloc(b->mem, (key->n_parts + 2) * sizeof *args);
    args[0] = integer(b, r->table->id, e->pos);
    for (size_t i = 0; i < key->n_parts; i++) {
        size_t at = find_column(home, r, key->parts[i].column);

        if (at == home->scope.n)
            return ST_OK;
        TRY(scope_value(b, k, home, at, e->pos, &args[i + 1], err));
    }
    if (strcmp(name_of(e), CHANGE_KEY_COLUMN) == 0) {
        *out = call(b, &func_change_key, args, key->n_parts + 1, e->pos);
        return ST_OK;
    }
    if (is_version(e))
        return bind_version(b, k, home, r, e, out, err);
    n_unportable++; /* a session numbers the rows itself */
    args[key->n_parts + 1] = NULL;
    TRY(bind_checksum(b, k, home, r, e->pos, &args[key->n_parts + 1], err));
    if (args[key->n_parts + 1] != NULL)
        *out = call(b, &func_ctid, args, key->n_parts + 2, e->pos);
out:
    return st;
}

static bool is_ctid(const struct bx *e)
{
    return e->kind == BX_FUNC && e->func.func == &func_ctid;
}

static struct bx *copy_leaf(struct binder *b, const struct bx *leaf)
{
    struct bx *copy = arena_alloc(b->mem, sizeof *copy);

    *copy = *leaf;
    return copy;
}

/* Returns whether the value is the same for all rows, as a field of a PL/pgSQL record is. */
static bool is_fixed(void *unused, struct bx **value)
{
    struct bx *e = *value;

    if (e->kind == BX_CONST || e->kind == BX_PARAM)
        return true;
    if (bx_has(e, BX_EFFECTS) || bx_gives_rows(e))
        return false;
    return (e->kind == BX_FUNC || e->kind == BX_CAST) && bx_each(e, is_fixed, unused);
}

/* Returns part i of the key that `value` names in the table of `ctid`. */
static struct bx *key_part(struct binder *b, const struct bx *ctid, const struct bx *value,
                           size_t i)
{
    enum { N_ARGS = 4 };
    enum sql_type type = ctid->func.args[i + 1]->type;
    struct func *f = arena_alloc(b->mem, sizeof *f);
    struct bx **args = arena_alloc(b->mem, N_ARGS * sizeof *args);

    *f = func_ctid_part(type);
    args[0] = copy_leaf(b, value);
    args[1] = copy_leaf(b, ctid->func.args[0]);
    args[2] = integer(b, (int64_t)i, value->pos);
    args[3] = bx_const(b, datum_null(type), value->pos);
    return call(b, f, args, N_ARGS, value->pos);
}

/* Puts a check before *io for each of the values that is the same for all rows. */
static void check_values(struct binder *b, struct bx **values, size_t n, struct bx **io)
{
    struct bx **conds = NULL;
    size_t n_conds = 0;

    for (size_t i = 0; i < n; i++) {
        struct bx **arg;

        if (!is_fixed(NULL, &values[i]))
            continue;
        arg = arena_alloc(b->mem, sizeof *arg);
        *arg = copy_leaf(b, values[i]);
        bx_append(b, &conds, &n_conds, call(b, &func_ctid_check, arg, 1, (*io)->pos));
    }
    bx_append(b, &conds, &n_conds, *io);
    *io = bx_list(b, BX_AND, conds, n_conds, (*io)->pos);
}

void bind_ctid_list(struct binder *b, struct bx **io)
{
    struct bx *e = *io;

    if (e->kind == BX_IN && is_ctid(e->in.arg))
        check_values(b, e->in.items, e->in.n, io);
    else if (e->kind == BX_ANY && is_ctid(e->any.arg))
        check_values(b, &e->any.array, 1, io);
    else if (e->kind == BX_FUNC && e->func.func->cmp == CMP_NE && e->func.n == 2 &&
             (is_ctid(e->func.args[0]) || is_ctid(e->func.args[1])))
        check_values(b, e->func.args, 2, io);
}

enum status bind_ctid_lookup(struct binder *b, struct bx **io, struct err *err)
{
    struct bx *equal = *io, *ctid, *value, **conds;
    size_t n_parts;
    enum status st = ST_OK;

    if (equal->kind != BX_FUNC || equal->func.func->cmp != CMP_EQ) {
        bind_ctid_list(b, io);
        return ST_OK;
    }
    ctid = equal->func.args[!is_ctid(equal->func.args[0])];
    value = equal->func.args[ctid == equal->func.args[0]];
    if (!is_ctid(ctid) || (value->kind != BX_VAR && !is_fixed(NULL, &value)))
        return ST_OK;
    n_parts = ctid->func.n - 2;
    conds = arena_alloc(b->mem, (n_parts + 1) * sizeof *conds);
    for (size_t i = 0; i < n_parts; i++)
        TRY(bind_operator(b, NULL, "=", copy_leaf(b, ctid->func.args[i + 1]),
                          key_part(b, ctid, value, i), equal->pos, &conds[i], err));
    conds[n_parts] = equal; /* compares the checksum, and is false where a part is NULL */
    *io = bx_list(b, BX_AND, conds, n_parts + 1, equal->pos);
out:
    return st;
}

static void note_operand(struct query *q, const struct bx *e)
{
    const struct bx *part = is_ctid(e) ? e->func.args[1] : NULL;

    if (part == NULL || part->kind != BX_VAR || part->var.level != 0)
        return;
    for (size_t i = 0; i < q->n_rtes; i++) {
        struct rte *r = q->rtes[i];

        r->by_ctid |= part->var.slot >= r->slot && part->var.slot < r->slot + r->n_columns;
    }
}

static void note_subquery(struct query *q, const struct subquery *s)
{
    if (s->negated || (s->kind != SUBQUERY_IN && s->kind != SUBQUERY_ANY))
        return;
    for (size_t i = 0; i < s->n_left; i++) {
        if (s->cmp[i]->cmp == CMP_EQ)
            note_operand(q, s->left[i]);
    }
}

void bind_ctid_note(struct query *q, const struct bx *cond)
{
    if (cond->kind == BX_AND) {
        for (size_t i = 0; i < cond->list.n; i++)
            bind_ctid_note(q, cond->list.items[i]);
    } else if (cond->kind == BX_FUNC && cond->func.func->cmp == CMP_EQ) {
        note_operand(q, cond->func.args[0]);
        note_operand(q, cond->func.args[1]);
    } else if (cond->kind == BX_IN && !cond->in.negated) {
        note_operand(q, cond->in.arg);
    } else if (cond->kind == BX_ANY && !cond->any.all && cond->any.op->cmp == CMP_EQ) {
        note_operand(q, cond->any.arg);
    } else if (cond->kind == BX_SUBQUERY) {
        note_subquery(q, cond->subquery);
    }
}
