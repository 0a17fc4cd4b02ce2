/* The ON CONFLICT clause of an INSERT: its arbiter indexes and its action. */
#include "sql/bind/bind_dml_int.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/index_collations.h"
#include "sql/reject.h"

/* The columns and the condition that ON CONFLICT (...) WHERE ... requires of an index. */
struct inference {
    const struct rte *row;
    bool *named;          /* columns, computed ones among them */
    uint32_t *collations; /* that are written for them; or COLLATION_NONE */
    bool unknown;         /* an expression that no index has */
    struct bx **conds;
    size_t n_conds;
};

static bool is_arbiter(const struct inference *f, const struct index *ix, struct arena *mem)
{
    if (!index_is_unique(ix) || ix->state != INDEX_PUBLIC || f->unknown)
        return false;
    for (uint16_t c = 0; c < (uint16_t)f->row->n_columns; c++) {
        if (f->named[c] != index_has_part(ix, c))
            return false;
    }
    for (size_t i = 0; i < ix->n_parts; i++) {
        uint32_t wanted = f->collations[ix->parts[i].column];
        uint32_t has = index_part_collation(f->row->table, ix, i);

        if (wanted != COLLATION_NONE && wanted != has &&
            !(collation_is_basic(wanted) && collation_is_basic(has)))
            return false;
    }
    return !ix->partial || bx_implied(f->conds, f->n_conds, rte_computed(f->row, ix->where), mem);
}

/* An index over an expression has a computed column for it. */
static enum status infer_expr(struct binder *b, struct block *k, const struct expr *e,
                              uint32_t collation, struct inference *io, struct err *err)
{
    struct bx *bound;
    enum status st = ST_OK;

    k->clause = CLAUSE_INDEX;
    TRY(bind_expr(b, k, e, &bound, err));
    for (size_t i = 0; i < io->row->n_computed; i++) {
        uint16_t column = io->row->computed[i].column;

        if (!bx_equal(bound, io->row->computed[i].value))
            continue;
        io->named[column] = true;
        io->collations[column] = collation;
        return ST_OK;
    }
    io->unknown = true;
out:
    return st;
}

static enum status infer_column(const struct dml *d, const struct expr *e, uint32_t collation,
                                struct inference *io, struct err *err)
{
    int column = target_column(d, e->column.names[0]);

    if (column < 0)
        return reject_no_column(e->column.names[0], e->pos, err);
    io->named[column] = true;
    io->collations[column] = collation;
    d->query->rtes[0]->uses[column] |= RIGHT_SELECT;
    return ST_OK;
}

/* The arbiters are the unique indexes over exactly the listed columns and expressions. */
static enum status infer_arbiters(struct binder *b, struct block *k, const struct on_conflict *c,
                                  struct dml *d, struct err *err)
{
    const struct table *t = d->table;
    struct inference f = {.row = k->query->rtes[0],
                          .named = arena_zalloc(b->mem, t->n_columns + 1),
                          .collations = arena_zalloc(b->mem, t->n_columns * sizeof *f.collations)};
    struct bx *cond;
    enum status st = ST_OK;

    for (size_t i = 0; i < c->target.n; i++) {
        const struct expr *e = c->target.items[i];
        uint32_t collation = COLLATION_NONE;

        if (e->kind == EXPR_COLLATE) {
            TRY(collation_find(b->opts->catalog, b->opts->env->path, &e->collate.collation,
                               &collation, err));
            e = e->collate.arg;
        }
        if (e->kind == EXPR_COLUMN)
            TRY(infer_column(d, e, collation, &f, err));
        else
            TRY(infer_expr(b, k, e, collation, &f, err));
    }
    if (c->target_where != NULL) {
        k->clause = CLAUSE_INDEX_WHERE;
        TRY(bind_condition(b, k, c->target_where, "WHERE", &cond, err));
        add_conjuncts(b, cond, &f.conds, &f.n_conds);
    }
    for (size_t i = 0; i < t->n_indexes; i++)
        d->arbiters |= (uint64_t)is_arbiter(&f, &t->indexes[i], b->mem) << i;
    if (d->arbiters == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_COLUMN_REFERENCE,
                       "there is no unique or exclusion constraint matching the ON CONFLICT "
                       "specification");
out:
    return st;
}

static enum status bind_arbiter(struct binder *b, struct block *k, const struct on_conflict *c,
                                struct dml *d, struct err *err)
{
    const struct table *t = d->table;
    const struct index *ix;

    if (c->constraint != NULL) {
        ix = table_index(t, c->constraint);
        if (ix != NULL && ix->exclusion != NULL && c->action == CONFLICT_UPDATE)
            return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                           "ON CONFLICT DO UPDATE not supported with exclusion constraints");
        if (ix == NULL || (!index_is_unique(ix) && ix->exclusion == NULL) ||
            ix->state != INDEX_PUBLIC)
            return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                           "constraint \"%s\" for table \"%s\" does not exist", c->constraint,
                           t->name);
        d->arbiters = UINT64_C(1) << (ix - t->indexes);
        for (size_t i = 0; i < ix->n_parts; i++)
            if (!t->columns[ix->parts[i].column].hidden)
                d->query->rtes[0]->uses[ix->parts[i].column] |= RIGHT_SELECT;
        return ST_OK;
    }
    if (c->target.n > 0)
        return infer_arbiters(b, k, c, d, err);
    if (c->action == CONFLICT_NOTHING)
        return ST_OK;
    return reject_at(err, c->pos, SQLSTATE_SYNTAX_ERROR,
                     "ON CONFLICT DO UPDATE requires inference specification or constraint name");
}

static void add_excluded(struct binder *b, struct block *k, const struct dml *d)
{
    struct rte *r = arena_alloc(b->mem, sizeof *r);

    /* The proposed row, under the name excluded: not a relation of the query. */
    *r = *k->query->rtes[0];
    r->alias = "excluded";
    r->slot = d->new_slot;
    scope_add_target(b, k, r, d);
}

/* What is read of the proposed row counts as read of the table. */
static void note_excluded(void *arg, const struct bx *e, unsigned level)
{
    const struct dml *d = arg;

    if (e->kind == BX_VAR && e->var.level == level &&
        e->var.slot - d->new_slot < d->table->n_columns &&
        !d->table->columns[e->var.slot - d->new_slot].hidden)
        d->query->rtes[0]->uses[e->var.slot - d->new_slot] |= RIGHT_SELECT;
}

const struct index *dml_late_arbiter(const struct dml *d)
{
    for (size_t i = 0; i < d->table->n_indexes; i++) {
        if (d->table->indexes[i].deferrable && (d->arbiters == 0 || (d->arbiters >> i & 1) != 0))
            return &d->table->indexes[i];
    }
    return NULL;
}

enum status bind_conflict(struct binder *b, struct block *k, const struct on_conflict *c,
                          struct dml *d, struct err *err)
{
    size_t visible = k->scope.n;
    enum status st = ST_OK;

    d->conflict = c->action;
    if (c->action == CONFLICT_NONE)
        return ST_OK;
    TRY(bind_arbiter(b, k, c, d, err));
    d->late_arbiter = dml_late_arbiter(d);
    if (c->action == CONFLICT_NOTHING)
        return ST_OK;
    add_excluded(b, k, d);
    TRY(bind_set(b, k, &c->set, d, &d->conflict_values, err));
    if (c->where != NULL) {
        k->clause = CLAUSE_WHERE;
        TRY(bind_condition(b, k, c->where, "WHERE", &d->conflict_where, err));
        bx_walk(d->conflict_where, note_excluded, d);
    }
    for (size_t i = 0; i < d->table->n_columns; i++) {
        if (d->conflict_values[i] != NULL)
            bx_walk(d->conflict_values[i], note_excluded, d);
    }
    k->scope.n = visible;
out:
    return st;
}
