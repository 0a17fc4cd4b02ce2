/* WITH: each query is bound once, where it stands, and mentioned by relations of FROM. */
#include <stdio.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/collated.h"
#include "sql/limits.h"
#include "sql/reject.h"
#include "sql/types/type_name.h"

static enum status unsupported(const char *what, int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s", what);
}

static void append(struct binder *b, struct with_query ***list, size_t n, struct with_query *w)
{
    ARENA_EXTEND(b->mem, *list, n);
    (*list)[n] = w;
}

/* In the block's own list, and in that of the whole statement. */
static void remember(struct binder *b, struct query *q, struct with_query *w)
{
    struct bound *o = b->out;

    append(b, &q->withs, q->n_withs++, w);
    w->id = o->n_withs;
    append(b, &o->withs, o->n_withs++, w);
}

static enum status bind_columns(struct binder *b, struct with_query *w, const struct cte *cte,
                                struct err *err)
{
    const struct query *q = w->query;

    if (cte->columns.n > q->n_visible)
        return reject_at(err, cte->name.pos, SQLSTATE_INVALID_COLUMN_REFERENCE,
                         "WITH query \"%s\" has %zu columns available but %zu columns specified",
                         w->name, q->n_visible, cte->columns.n);
    w->names = arena_alloc(b->mem, (q->n_visible + 1) * sizeof *w->names);
    for (size_t i = 0; i < q->n_visible; i++)
        w->names[i] = i < cte->columns.n ? cte->columns.items[i].name : q->names[i];
    return ST_OK;
}

/* Recursion: a query without the name, then one that mentions it once. */

static enum status bad_recursion(const char *name, const char *where, int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_INVALID_RECURSION,
                     "recursive reference to query \"%s\" must not appear %s", name, where);
}

/* NULL: it may stand around a recursion. */
static const char *unfit_form(const struct select_stmt *s, int *out_pos)
{
    *out_pos = s->order_by.n > 0   ? s->order_by.items[0].expr->pos
               : s->offset != NULL ? s->offset->pos
               : s->limit != NULL  ? s->limit->pos
                                   : s->pos;
    return s->order_by.n > 0   ? "ORDER BY in a recursive query is not implemented"
           : s->offset != NULL ? "OFFSET in a recursive query is not implemented"
           : s->limit != NULL  ? "LIMIT in a recursive query is not implemented"
           : s->locking.n > 0  ? "FOR UPDATE/SHARE in a recursive query is not implemented"
           : s->with.n > 0     ? "WITH before the UNION of a recursive query is not supported"
                               : NULL;
}

static bool is_union(const struct cte *c)
{
    return c->stmt->kind == STMT_SELECT && c->stmt->select->kind == SELECT_SETOP &&
           c->stmt->select->setop == SETOP_UNION;
}

static enum status type_differs(struct binder *b, const struct with_query *w, size_t column,
                                enum sql_type type, int32_t typmod, int pos, struct err *err)
{
    const struct bx *first = w->query->out_vars[column];

    (void)err_set(err, ST_REJECT, SQLSTATE_DATATYPE_MISMATCH,
                  "recursive query \"%s\" column %zu has type %s in non-recursive term but type %s "
                  "overall",
                  w->name, column + 1, type_name_format(first->type, first->typmod, b->mem),
                  type_name_format(type, typmod, b->mem));
    (void)err_hint(err, "Cast the output of the non-recursive term to the correct type.");
    return err_position(err, pos);
}

/* The step was bound with the collation of the first rows, so it must not bring another. */
static enum status check_collation(const struct with_query *w, size_t column, int pos,
                                   struct err *err)
{
    struct bx *both[] = {w->query->out_vars[column], w->step->out_vars[column]};
    uint32_t first = both[0]->decl.collation, overall = decl_common(both, 2).collation;

    if (w->once || first == overall || (collation_is_basic(first) && collation_is_basic(overall)))
        return ST_OK;
    (void)reject_at(err, pos, SQLSTATE_COLLATION_MISMATCH,
                    "recursive query \"%s\" column %zu has another collation in non-recursive "
                    "term than overall",
                    w->name, column + 1);
    return err_hint(err, "Use the COLLATE clause to set the collation of the non-recursive term.");
}

/* What recurs has the types of its first rows. */
static enum status fit_step(struct binder *b, struct with_query *w, const struct select_stmt *s,
                            struct err *err)
{
    struct query *q = w->query, *step = w->step;
    enum status st = ST_OK;

    if (q->n_visible != step->n_visible)
        return reject_at(err, s->right->pos, SQLSTATE_SYNTAX_ERROR,
                         "each UNION query must have the same number of columns");
    for (size_t i = 0; i < q->n_visible; i++) {
        const struct bx *first = q->out_vars[i], *more = step->out_vars[i];
        bool untyped = step->kind == QUERY_SELECT && step->untyped[i] != NULL;
        enum sql_type types[2] = {first->type, untyped ? TYPE_UNKNOWN : more->type}, type;
        int32_t typmod = untyped ? first->typmod : typmod_of_union(b, first, more);

        TRY(type_common(types, 2, "UNION", s->right->pos, &type, err));
        if (!w->once && (type != first->type || typmod != first->typmod))
            return type_differs(b, w, i, type, typmod,
                                q->kind == QUERY_SELECT ? q->targets[i]->pos : s->left->pos, err);
        TRY(retype_output(b, q, i, type, err));
        TRY(retype_output(b, step, i, type, err));
        TRY(check_collation(w, i, s->left->pos, err));
        if (!w->distinct)
            continue;
        TRY(need_order(type, err));
        TRY(bind_refuse_collator(b, FOR_EQUALITY, first, "a recursive UNION of a column", err));
        TRY(bind_refuse_collator(b, FOR_EQUALITY, more, "a recursive UNION of a column", err));
    }
out:
    return st;
}

static bool is_tracked(const struct cte *c)
{
    return c->search != NULL || c->cycle != NULL;
}

/* With SEARCH or CYCLE a block stands around the term, which is then one of its subqueries. */
static struct block *around_term(struct binder *b, struct block *k, const struct cte *c)
{
    struct block *around;

    if (!is_tracked(c))
        return k;
    around = arena_alloc(b->mem, sizeof *around);
    *around = (struct block){.outer = k, .outer_opaque = true, .query = query_new(b)};
    return around;
}

/* Only a recursive term that has the mention in its own FROM can tell which row has led to which. */
static enum status check_tracked(const struct cte *c, const struct with_query *w, struct err *err)
{
    if (w->step == NULL || w->once)
        return reject_at(err, c->name.pos, SQLSTATE_SYNTAX_ERROR, "WITH query is not recursive");
    if (w->step->kind != QUERY_SELECT)
        return err_set(
            err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
            "with a SEARCH or CYCLE clause, the right side of the UNION must be a SELECT");
    for (size_t i = 0; i < w->step->n_rtes; i++) {
        if (w->step->rtes[i] == w->mention)
            return ST_OK;
    }
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "with a SEARCH or CYCLE clause, the recursive reference to WITH query \"%s\" "
                   "must be at the top level of its right-hand SELECT",
                   w->name);
}

static enum status bind_recursive(struct binder *b, struct block *k, struct bind_cte *c,
                                  struct with_query *w, struct err *err)
{
    const struct select_stmt *s = c->cte->stmt->select;
    struct block *first = around_term(b, k, c->cte), *step = around_term(b, k, c->cte);
    enum status st = ST_OK;

    TRY(bind_query(b, first, true, s->left, &w->query, err));
    TRY(bind_columns(b, w, c->cte, err));
    if (is_tracked(c->cte))
        TRY(bind_track_first(b, first, c->cte, w, err));
    c->with = w;
    c->state = CTE_STEP;
    TRY(bind_query(b, step, true, s->right, &w->step, err));
    w->distinct = !s->setop_all;
    w->once = w->n_mentions == 0;
    w->n_mentions = 0;
    if (is_tracked(c->cte))
        TRY(check_tracked(c->cte, w, err));
    TRY(fit_step(b, w, s, err));
    if (is_tracked(c->cte))
        TRY(bind_track_step(b, step, c->cte, w, err));
    w->query->correlated |= w->step->correlated;
    b->impure = true; /* its rows are kept */
out:
    return st;
}

static enum status bind_one(struct binder *b, struct block *k, struct bind_cte *c, struct err *err)
{
    const struct cte *cte = c->cte;
    struct with_query *w = arena_zalloc(b->mem, sizeof *w);
    bool impure = b->impure;
    const char *barrier = b->barrier;
    const struct bind_cte *around = b->cte;
    int pos;
    enum status st = ST_OK;

    w->name = cte->name.name;
    b->impure = false;
    b->barrier = NULL;
    b->cte = c;
    c->state = CTE_BASE;
    bind_next_stage(b);
    if (cte->stmt->kind == STMT_SELECT) {
        TRY(c->recursive && is_union(cte) && unfit_form(cte->stmt->select, &pos) == NULL
                ? bind_recursive(b, k, c, w, err)
                : bind_query(b, k, true, cte->stmt->select, &w->query, err));
    } else {
        if (k->outer != NULL)
            return unsupported("WITH clause containing a data-modifying statement must be at the "
                               "top level",
                               cte->name.pos, err);
        if (cte->stmt->kind == STMT_MERGE)
            return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "MERGE not supported in WITH query");
        TRY(bind_dml(b, k, cte->stmt, &w->dml, err));
        w->query = w->dml->query;
        b->out->with_writes = b->impure = true;
    }
    if (is_tracked(cte) && w->step == NULL)
        TRY(check_tracked(cte, w, err));
    w->has_effects = b->impure;
    for (size_t i = 0; i < w->query->n_rtes; i++)
        w->has_effects |=
            w->query->rtes[i]->kind == RTE_WITH && w->query->rtes[i]->with->has_effects;
    bind_next_stage(b);
    w->keep = b->impure || cte->materialized == CTE_MATERIALIZED;
    b->impure |= impure;
    if (w->names == NULL)
        TRY(bind_columns(b, w, cte, err));
    remember(b, k->query, w);
    c->with = w;
    c->state = CTE_BOUND;
out:
    b->barrier = barrier;
    b->cte = around;
    return st;
}

static enum status check_new(const struct with_clause *with, size_t i, struct err *err)
{
    const struct ident *name = &with->items[i].name;

    for (size_t j = 0; j < i; j++) {
        if (strcmp(with->items[j].name.name, name->name) != 0)
            continue;
        return reject_at(err, name->pos, SQLSTATE_DUPLICATE_ALIAS,
                         "WITH query name \"%s\" specified more than once", name->name);
    }
    return ST_OK;
}

enum status bind_with(struct binder *b, struct block *k, const struct with_clause *with,
                      struct err *err)
{
    struct bind_cte *names = arena_zalloc(b->mem, (with->n + 1) * sizeof *names);
    enum status st = ST_OK;

    for (size_t i = 0; i < with->n; i++) {
        TRY(limit_time(b->opts->env, err));
        TRY(check_new(with, i, err));
        names[i].name = with->items[i].name.name;
        names[i].cte = &with->items[i];
        names[i].recursive = with->recursive;
    }
    for (size_t i = 0; with->recursive && i < with->n; i++) {
        names[i].next = k->ctes;
        k->ctes = &names[i];
    }
    for (size_t i = 0; i < with->n; i++) {
        if (names[i].state == CTE_WAITS)
            TRY(bind_one(b, k, &names[i], err));
        if (with->recursive)
            continue;
        /* Seen by those behind it only. */
        names[i].next = k->ctes;
        k->ctes = &names[i];
    }
out:
    return st;
}

/* Mentions */

/* The nearest WITH that gives the name; *out_home is its block, *out_up how far out that is. */
static struct bind_cte *find(struct block *k, const struct qual_name *name, struct block **out_home,
                             unsigned *out_up)
{
    *out_up = 0;
    for (; name->schema == NULL && k != NULL; k = k->outer, (*out_up)++) {
        for (struct bind_cte *c = k->ctes; c != NULL; c = c->next) {
            if (strcmp(c->name, name->name) == 0) {
                *out_home = k;
                return c;
            }
        }
    }
    return NULL;
}

/* NOT MATERIALIZED: every mention runs the query for itself, so each needs a tree of its own. */
static enum status bind_again(struct binder *b, struct block *home, struct bind_cte *cte,
                              struct with_query **out, struct err *err)
{
    struct bind_cte *seen = home->ctes, again = *cte;
    enum status st;

    home->ctes = cte->next;
    st = bind_one(b, home, &again, err);
    home->ctes = seen;
    *out = again.with;
    return st;
}

static struct rte *make_rte(struct binder *b, struct block *k, struct with_query *w,
                            struct block *home, unsigned up)
{
    struct rte *r = rte_new(b, k, RTE_WITH, w->query->n_visible);
    size_t n = 0;

    r->with = w;
    r->up = up;
    r->between = arena_alloc(b->mem, (up + 1) * sizeof *r->between);
    for (struct block *in = k; in != home; in = in->outer) {
        r->between[n++] = in->query;
        /* What it looks at further out, its reader depends on. */
        in->query->correlated |= w->query->correlated;
        in->query->through_with |= w->query->correlated;
    }
    for (size_t i = 0; i < r->n_columns; i++) {
        r->names[i] = w->names[i];
        r->types[i] = w->query->out_vars[i]->type;
        r->typmods[i] = w->query->out_vars[i]->typmod;
        r->decls[i] = w->query->out_vars[i]->decl;
        if (w->step != NULL && w->step->out_vars != NULL && i < w->step->n_visible)
            r->decls[i] =
                decl_common((struct bx *[]){w->query->out_vars[i], w->step->out_vars[i]}, 2);
    }
    w->n_mentions++;
    w->mention = r;
    return r;
}

/* A name that is still being bound: 42P19, 0A000 unless it may stand here. */
static enum status check_self(const struct binder *b, const struct bind_cte *c, int pos,
                              struct err *err)
{
    char where[64];
    const char *unfit;
    int unfit_pos;

    if (b->cte != c)
        return unsupported("mutual recursion between WITH items is not implemented", pos, err);
    if (!is_union(c->cte))
        return reject_at(
            err, c->cte->name.pos, SQLSTATE_INVALID_RECURSION,
            "recursive query \"%s\" does not have the form non-recursive-term UNION [ALL] "
            "recursive-term",
            c->name);
    unfit = unfit_form(c->cte->stmt->select, &unfit_pos);
    if (unfit != NULL)
        return unsupported(unfit, unfit_pos, err);
    if (c->state == CTE_BASE)
        return bad_recursion(c->name, "within its non-recursive term", pos, err);
    if (b->barrier != NULL) {
        (void)snprintf(where, sizeof where, "within %s", b->barrier);
        return bad_recursion(c->name, where, pos, err);
    }
    return c->with->n_mentions == 0 ? ST_OK : bad_recursion(c->name, "more than once", pos, err);
}

enum status check_self_grouped(const struct query *q, struct err *err)
{
    for (size_t i = 0; q->n_aggs > 0 && i < q->n_rtes; i++) {
        if (!q->rtes[i]->self)
            continue;
        return reject_at(
            err, q->aggs[0]->ast->pos, SQLSTATE_INVALID_RECURSION,
            "aggregate functions are not allowed in a recursive query's recursive term");
    }
    return ST_OK;
}

enum status bind_with_mention(struct binder *b, struct block *k, const struct from_item *item,
                              struct rte **out, struct err *err)
{
    struct block *home;
    unsigned up;
    struct bind_cte *cte = find(k, &item->table.name, &home, &up);
    struct with_query *w;
    enum status st = ST_OK;

    if (cte == NULL)
        return ST_OK;
    if (cte->state == CTE_WAITS) /* WITH RECURSIVE: it stands further behind */
        TRY(bind_one(b, home, cte, err));
    else if (cte->state != CTE_BOUND)
        TRY(check_self(b, cte, item->pos, err));
    w = cte->with;
    if (w->dml != NULL && !w->dml->returning)
        return reject_at(err, item->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "WITH query \"%s\" does not have a RETURNING clause", w->name);
    if (cte->cte->materialized == CTE_NOT_MATERIALIZED && !w->keep && w->n_mentions > 0)
        TRY(bind_again(b, home, cte, &w, err));
    *out = make_rte(b, k, w, home, up);
    (*out)->self = cte->state == CTE_STEP;
    (*out)->alias = item->alias.name != NULL ? item->alias.name : w->name;
out:
    return st;
}
