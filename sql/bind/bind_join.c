/* Joins in FROM: ON, USING and NATURAL, and the names that a join gives its columns. */
#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/citext_operators.h"
#include "sql/reject.h"

/* Finds `name` among scope columns [lo, hi) that bare names can see. */
static struct scope_column *side_column(struct block *k, size_t lo, size_t hi, const char *name,
                                        bool *out_twice)
{
    struct scope_column *found = NULL;

    *out_twice = false;
    for (size_t i = lo; i < hi; i++) {
        struct scope_column *c = &k->scope.cols[i];

        if (c->hidden || c->qualified_only || strcmp(c->name, name) != 0)
            continue;
        *out_twice |= found != NULL;
        found = c;
    }
    return found;
}

struct merge {
    const char *name;
    struct bx *value;
};

static enum status merge_column(struct binder *b, struct block *k, const struct from_item *item,
                                size_t lo, size_t mid, const struct ident *id, struct jtree *j,
                                struct merge *out, struct err *err)
{
    bool twice_l, twice_r;
    struct scope_column *l = side_column(k, lo, mid, id->name, &twice_l);
    struct scope_column *r = side_column(k, mid, k->scope.n, id->name, &twice_r);
    struct bx *eq, *pair[2];
    enum sql_type type;
    enum status st = ST_OK;

    if (l == NULL || r == NULL)
        return reject_at(err, id->pos, SQLSTATE_UNDEFINED_COLUMN,
                         "column \"%s\" specified in USING clause does not exist in %s table",
                         id->name, l == NULL ? "left" : "right");
    if (twice_l || twice_r)
        return reject_at(err, id->pos, SQLSTATE_AMBIGUOUS_COLUMN,
                         "common column name \"%s\" appears more than once in %s table", id->name,
                         twice_l ? "left" : "right");
    mark_wanted(k->query, l->value);
    mark_wanted(k->query, r->value);
    TRY(bind_operator(b, NULL, "=", l->value, r->value, id->pos, &eq, err));
    bx_append(b, &j->conds, &j->n_conds, eq);
    l->qualified_only = true;
    r->qualified_only = true;
    pair[0] = l->value;
    pair[1] = r->value;
    out->name = id->name;
    TRY(coerce_common(b, pair, 2, "JOIN/USING", id->pos, &type, err));
    if (item->join.join == JOIN_FULL) {
        out->value = bx_new(b, BX_COALESCE, type, id->pos);
        out->value->list.items = arena_alloc(b->mem, sizeof pair);
        memcpy(out->value->list.items, pair, sizeof pair);
        out->value->list.n = 2;
        out->value->decl = decl_common(pair, 2);
    } else {
        /* Of an inner join either: the one that needs no cast. */
        bool right = item->join.join == JOIN_RIGHT ||
                     (item->join.join != JOIN_LEFT && pair[0] != l->value && pair[1] == r->value);

        out->value = ARENA_COPY(b->mem, pair[right], 1, 0);
        /* As in PostgreSQL, it keeps the collation of its side, but only a domain that both have. */
        if (decl_common(pair, 2).domain == 0)
            out->value->decl = (struct type_decl){.collation = out->value->decl.collation};
        if (out->value->kind == BX_VAR && out->value->decl.domain != pair[right]->decl.domain)
            out->value->stands_for = pair[right]; /* see merged_lacks_domain() */
    }
out:
    return st;
}

static void natural_names(struct binder *b, struct block *k, size_t lo, size_t mid,
                          struct ident_list *out, int pos)
{
    bool twice;

    out->items = arena_alloc(b->mem, (mid - lo + 1) * sizeof *out->items);
    out->n = 0;
    for (size_t i = lo; i < mid; i++) {
        struct scope_column *c = &k->scope.cols[i];

        if (c->hidden || c->qualified_only ||
            side_column(k, mid, k->scope.n, c->name, &twice) == NULL)
            continue;
        out->items[out->n++] = (struct ident){c->name, pos};
    }
}

/* The column goes by a name of the join from now on. */
static void give_name(struct binder *b, struct scope_column *c, const struct from_item *join,
                      const char *table, const char *name)
{
    struct citext_notes *notes = b->opts->uses != NULL ? b->opts->uses->citext : NULL;
    const struct bx *was = c->value;

    c->join = join;
    c->table = table;
    c->name = name;
    if (c->value->kind != BX_VAR && notes == NULL)
        return;
    c->value = ARENA_COPY(b->mem, c->value, 1, 0);
    if (notes != NULL && !c->hidden)
        citext_note_alias(notes, join, table != join->alias.name, name, was, c->value);
    if (c->value->kind != BX_VAR)
        return;
    c->value->var.table = table; /* a star is written out by these */
    c->value->var.name = name;
    c->value->stands_for = NULL;
}

/* USING and NATURAL: merged columns come first in the scope of the join. */
static enum status bind_using(struct binder *b, struct block *k, const struct from_item *item,
                              size_t lo, size_t mid, struct jtree *j, struct err *err)
{
    struct ident_list names = item->join.using;
    struct scope_column *cols;
    struct merge *merges;
    size_t n = k->scope.n;
    enum status st = ST_OK;

    if (item->join.natural)
        natural_names(b, k, lo, mid, &names, item->pos);
    /* Of two hidden columns only the left one gets another name, so that a printed query is printed
     * the same again. */
    for (size_t i = lo; item->join.natural && i < n; i++) {
        if (i >= mid || !k->scope.cols[i].hidden)
            note_shadowing(b, k, i < mid ? mid : lo, i < mid ? n : mid, k->scope.cols[i].name);
    }
    for (size_t i = 0; i < names.n; i++)
        note_shadowing(b, k, lo, n, names.items[i].name);
    if (names.n == 0)
        return ST_OK;
    merges = arena_alloc(b->mem, names.n * sizeof *merges);
    for (size_t i = 0; i < names.n; i++)
        TRY(merge_column(b, k, item, lo, mid, &names.items[i], j, &merges[i], err));
    if (item->join.using_alias != NULL)
        TRY(scope_check_alias(k, NULL, item->join.using_alias, item->pos, err));
    for (size_t i = 0; i < names.n; i++)
        (void)scope_push(b, &k->scope);
    cols = k->scope.cols;
    memmove(&cols[lo + names.n], &cols[lo], (n - lo) * sizeof *cols);
    for (size_t i = 0; i < names.n; i++)
        cols[lo + i] = (struct scope_column){.name = merges[i].name, .value = merges[i].value};
    for (size_t i = 0; item->join.using_alias != NULL && i < names.n; i++)
        give_name(b, &cols[lo + i], item, item->join.using_alias, merges[i].name);
out:
    return st;
}

/* nullable: its rows may be missing from the join's. */
static enum status bind_side(struct binder *b, struct block *k, const struct from_item *item,
                             bool nullable, struct jtree **out, struct err *err)
{
    const char *barrier = b->barrier;
    enum status st;

    if (nullable)
        b->barrier = "an outer join";
    st = bind_from_item(b, k, item, out, err);
    b->barrier = barrier;
    return st;
}

/* A right or full join also returns right rows without a left row, so they cannot depend on one. */
static enum status check_lateral(const struct query *q, const struct jtree *j, struct err *err)
{
    rel_set left = jtree_mask(j->parts[0]), right = jtree_mask(j->parts[1]);

    for (size_t i = 0; i < q->n_rtes; i++) {
        if ((right & rel_bit(i)) == 0 || (q->rtes[i]->deps & left) == 0)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_COLUMN_REFERENCE,
                      "invalid reference to the left side of a RIGHT or FULL join");
        return err_detail(err,
                          "The combining JOIN type must be INNER or LEFT for a LATERAL reference.");
    }
    return ST_OK;
}

static enum status join_sides(struct binder *b, struct block *k, const struct from_item *item,
                              struct jtree **out, struct err *err)
{
    struct jtree *j = arena_zalloc(b->mem, sizeof *j);
    enum join_kind join = item->join.join;
    size_t lo = k->scope.n, mid, saved_lo = k->scope_lo;
    struct bx *on;
    enum status st = ST_OK;

    j->parts = arena_alloc(b->mem, 2 * sizeof *j->parts);
    j->n_parts = 2;
    TRY(bind_side(b, k, item->join.left, join == JOIN_RIGHT || join == JOIN_FULL, &j->parts[0],
                  err));
    mid = k->scope.n;
    TRY(bind_side(b, k, item->join.right, join == JOIN_LEFT || join == JOIN_FULL, &j->parts[1],
                  err));
    if (join == JOIN_RIGHT || join == JOIN_FULL)
        TRY(check_lateral(k->query, j, err));
    k->scope_lo = lo;
    if (item->join.on != NULL) {
        k->clause = CLAUSE_ON;
        TRY(bind_condition(b, k, item->join.on, "JOIN/ON", &on, err));
        add_conjuncts(b, on, &j->conds, &j->n_conds);
    }
    TRY(bind_using(b, k, item, lo, mid, j, err));
    if (b->opts->uses != NULL && b->opts->uses->citext != NULL)
        citext_note_join(b->opts->uses->citext, item, j);
    switch (join) {
    case JOIN_INNER:
    case JOIN_CROSS:
        j->kind = JTREE_INNER;
        break;
    case JOIN_RIGHT: {
        struct jtree *left = j->parts[0];

        j->parts[0] = j->parts[1];
        j->parts[1] = left;
        j->kind = JTREE_LEFT;
        break;
    }
    case JOIN_LEFT:
        j->kind = JTREE_LEFT;
        break;
    case JOIN_FULL:
        j->kind = JTREE_FULL;
        break;
    }
    k->nullable |= nullable_mask(j);
    *out = j;
out:
    k->scope_lo = saved_lo;
    return st;
}

/* For a kept text, in which relations show only the columns that are looked at: those that the list names must keep their places. */
static void note_places(struct binder *b, struct block *k, const struct from_item *item, size_t lo)
{
    struct ident_list *places = arena_zalloc(b->mem, sizeof *places);
    size_t n_named = 0;

    places->items = arena_alloc(b->mem, (k->scope.n - lo + 1) * sizeof *places->items);
    for (size_t i = lo; i < k->scope.n && n_named < item->alias.columns.n; i++) {
        const struct scope_column *c = &k->scope.cols[i];

        if (c->qualified_only ||
            (c->hidden && c->rte->table != NULL && c->rte->table->columns[c->column].hidden))
            continue;
        places->items[places->n++] = (struct ident){c->hidden ? NULL : c->name, 0};
        n_named += !c->hidden;
        if (!c->hidden)
            mark_wanted(k->query, c->value);
    }
    bind_note_use(b, (struct bind_use){.join = item, .places = places});
}

/* (a JOIN b) AS j (x, y): the columns from `lo` on are j's, and the names within mean nothing any more. */
static enum status name_join(struct binder *b, struct block *k, const struct from_item *item,
                             size_t lo, struct err *err)
{
    const struct alias *alias = &item->alias;
    size_t n = 0;

    for (size_t i = lo; i < k->scope.n; i++) {
        struct scope_column *c = &k->scope.cols[i];
        bool renamed = !c->hidden && n < alias->columns.n;

        if (c->qualified_only)
            continue;
        give_name(b, c, item, alias->name, renamed ? alias->columns.items[n].name : c->name);
        n += !c->hidden;
    }
    if (alias->columns.n > n)
        return reject_at(
            err, alias->pos, SQLSTATE_INVALID_COLUMN_REFERENCE,
            "join expression \"%s\" has %zu columns available but %zu columns specified",
            alias->name, n, alias->columns.n);
    if (alias->columns.n > 0 && b->opts->uses != NULL)
        note_places(b, k, item, lo);
    return ST_OK;
}

enum status bind_join(struct binder *b, struct block *k, const struct from_item *item,
                      struct jtree **out, struct err *err)
{
    size_t rte_lo = k->rte_lo, column_lo = k->column_lo;
    size_t first_rte = k->query->n_rtes, lo = k->scope.n;
    enum status st;

    if (item->alias.name == NULL)
        return join_sides(b, k, item, out, err);
    k->rte_lo = first_rte;
    k->column_lo = lo;
    st = join_sides(b, k, item, out, err);
    k->rte_lo = rte_lo;
    k->column_lo = column_lo;
    TRY(st);
    for (size_t i = first_rte; i < k->query->n_rtes; i++)
        k->query->rtes[i]->in_named_join = true;
    for (size_t i = lo; i < k->scope.n; i++)
        k->scope.cols[i].table = NULL;
    TRY(scope_check_alias(k, NULL, item->alias.name, item->alias.pos, err));
    TRY(name_join(b, k, item, lo, err));
out:
    return st;
}
