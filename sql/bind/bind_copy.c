/* COPY FROM: an INSERT whose rows the client sends. */
#include "sql/bind/bind_int.h"
#include "sql/reject.h"

static enum status bad_generated(const struct column *c, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_COLUMN_REFERENCE,
                  "column \"%s\" is a generated column", c->name);
    return err_detail(err, "Generated columns cannot be used in COPY.");
}

static enum status copied_columns(struct binder *b, const struct insert_stmt *s,
                                  const struct dml *d, struct copied *out, struct err *err)
{
    uint16_t *map = NULL;
    size_t n = 0;
    enum status st = insert_columns(b, s, d, &map, &n, err);

    if (st != ST_OK)
        return st;
    note_inserted(d, map, n);
    out->columns = arena_zalloc(b->mem, (n + 1) * sizeof *out->columns);
    for (size_t i = 0; i < n; i++) {
        const struct column *c = &d->table->columns[map[i]];

        if (c->generated_sql == NULL)
            out->columns[out->n_columns++].column = map[i];
        else if (s->columns.n > 0)
            return bad_generated(c, err);
    }
    return ST_OK;
}

/* FORCE_NULL (a, b), FORCE_NOT_NULL (c) */
static enum status forced_columns(const struct copy_option *o, const struct table *t,
                                  struct copied *c, struct err *err)
{
    bool null = strcmp(o->name, "force_null") == 0;

    if (!null && strcmp(o->name, "force_not_null") != 0)
        return ST_OK;
    for (size_t i = 0; i < o->columns.n; i++) {
        const char *name = o->columns.items[i].name;
        size_t at = 0;

        while (at < c->n_columns && strcmp(t->columns[c->columns[at].column].name, name) != 0)
            at++;
        if (table_column(t, name) < 0)
            return reject_no_column_of(name, t->name, 0, err);
        if (at == c->n_columns)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_COLUMN_REFERENCE,
                           "%s column \"%s\" not referenced by COPY",
                           null ? "FORCE_NULL" : "FORCE_NOT_NULL", name);
        c->columns[at].force_null |= null;
        c->columns[at].force_not_null |= !null;
    }
    return ST_OK;
}

static enum status bind_where(struct binder *b, struct block *k, const struct expr *where,
                              struct copied *out, struct err *err)
{
    unsigned n = b->out->n_subqueries;
    enum status st = ST_OK;

    if (where == NULL)
        return ST_OK;
    k->clause = CLAUSE_WHERE;
    TRY(bind_condition(b, k, where, "WHERE", &out->where, err));
    if (b->out->n_subqueries == n)
        return ST_OK;
    st = reject_at(err, where->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "cannot use subquery in COPY FROM WHERE condition");
out:
    return st;
}

enum status bind_copied(struct binder *b, struct block *k, const struct insert_stmt *s,
                        struct dml *d, struct err *err)
{
    const struct table *t = d->table;
    struct copied *copied = arena_zalloc(b->mem, sizeof *copied);
    enum status st = ST_OK;

    TRY(copied_columns(b, s, d, copied, err));
    for (size_t i = 0; i < s->copy->n_options; i++)
        TRY(forced_columns(&s->copy->options[i], t, copied, err));
    d->copied = copied;
    d->source_slot = query_slots(k->query, copied->n_columns);
    d->values = arena_zalloc(b->mem, t->n_columns * sizeof *d->values);
    for (size_t i = 0; i < copied->n_columns; i++) {
        uint16_t c = copied->columns[i].column;

        d->values[c] = bx_var(b, 0, d->source_slot + (unsigned)i, t->columns[c].type,
                              t->columns[c].typmod, NULL, t->columns[c].name);
    }
    for (uint16_t c = 0; c < t->n_columns; c++) {
        if (d->values[c] == NULL)
            TRY(bind_column_default(b->opts, &t->columns[c], &d->values[c], err));
    }
    TRY(bind_where(b, k, s->copy->where, copied, err));
out:
    return st;
}
