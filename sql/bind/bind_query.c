/* Query blocks: SELECT, VALUES, set operations. */
#include <stdio.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/collated.h"
#include "sql/bind/declared.h"
#include "sql/bind/triggers.h"
#include "sql/expr/expr_match.h"
#include "sql/limits.h"
#include "sql/parse/collation.h"
#include "sql/parse/deparse.h"
#include "sql/reject.h"

unsigned query_slots(struct query *q, size_t n)
{
    unsigned first = q->n_slots;

    q->n_slots += (unsigned)n;
    return first;
}

struct query *query_new(struct binder *b)
{
    return arena_zalloc(b->mem, sizeof(struct query));
}

void bx_append(struct binder *b, struct bx ***list, size_t *n, struct bx *e)
{
    ARENA_EXTEND(b->mem, *list, *n);
    (*list)[(*n)++] = e;
}

void add_conjuncts(struct binder *b, struct bx *cond, struct bx ***list, size_t *n)
{
    if (cond->kind != BX_AND || b->opts->as_written) {
        bx_append(b, list, n, cond);
        return;
    }
    for (size_t i = 0; i < cond->list.n; i++)
        add_conjuncts(b, cond->list.items[i], list, n);
}

void query_outputs(struct binder *b, struct query *q)
{
    q->out_slot = query_slots(q, q->n_targets);
    q->out_vars = arena_alloc(b->mem, (q->n_targets + 1) * sizeof *q->out_vars);
    for (size_t i = 0; i < q->n_targets; i++) {
        q->out_vars[i] = bx_var(b, 0, q->out_slot + (unsigned)i, q->targets[i]->type,
                                q->targets[i]->typmod, NULL, i < q->n_visible ? q->names[i] : NULL);
        q->out_vars[i]->decl = decl_of_result(q->targets[i]);
    }
}

enum status bind_targets(struct binder *b, struct block *k, const struct target_list *targets,
                         struct err *err)
{
    struct query *q = k->query;
    struct bx **items = NULL;
    const char **names = NULL;
    size_t n = 0, cap = 0;
    size_t *ends;
    enum status st = ST_OK;

    TRY(bind_expand_targets(b, k, targets, &targets, err));
    ends = arena_alloc(b->mem, (targets->n + 1) * sizeof *ends);
    cap = targets->n + 8;
    items = arena_zalloc(b->mem, cap * sizeof *items);
    names = arena_zalloc(b->mem, cap * sizeof *names);
    for (size_t i = 0; i < targets->n; i++) {
        const struct target *t = &targets->items[i];

        if (t->expr->kind == EXPR_STAR) {
            TRY(bind_star(b, k, t->expr, &items, &names, &n, &cap, err));
            ends[i] = n;
            continue;
        }
        if (n == cap) {
            struct bx **more = arena_zalloc(b->mem, cap * 2 * sizeof *more);
            const char **more_names = arena_zalloc(b->mem, cap * 2 * sizeof *more_names);

            memcpy(more, items, n * sizeof *more);
            memcpy(more_names, names, n * sizeof *more_names);
            items = more;
            names = more_names;
            cap *= 2;
        }
        TRY(bind_expr(b, k, t->expr, &items[n], err));
        names[n] = t->alias != NULL ? t->alias : target_name(t);
        ends[i] = ++n;
    }
    q->targets = items;
    q->names = names;
    q->n_targets = n;
    q->n_visible = n;
    if (b->opts->uses != NULL)
        bind_note_stars(b, q, targets, ends);
out:
    return st;
}

/* Literals without a type become text, unless the target of an INSERT or the other side of a set operation
 * gives them another: what they were is kept. */
static enum status settle_targets(struct binder *b, struct block *k, struct err *err)
{
    struct query *q = k->query;

    q->untyped = arena_zalloc(b->mem, (q->n_targets + 1) * sizeof *q->untyped);
    for (size_t i = 0; i < q->n_targets; i++) {
        enum status st = ST_OK;

        if (q->targets[i]->type == TYPE_UNKNOWN)
            q->untyped[i] = q->targets[i];
        if (!k->keep_unknown)
            st = settle_unknown(b, q->targets[i], &q->targets[i], err);

        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

static bool ordinal_of(const struct expr *e, int64_t *out)
{
    if (e->kind != EXPR_CONST || e->konst.value.null ||
        (e->konst.value.type != TYPE_INT4 && e->konst.value.type != TYPE_INT8))
        return false;
    *out = e->konst.value.i;
    return true;
}

/* A constant that is no position says nothing: somebody meant a name. */
static enum status check_not_constant(const struct expr *e, const char *clause, struct err *err)
{
    if (e->kind != EXPR_CONST)
        return ST_OK;
    return reject_at(err, e->pos, SQLSTATE_SYNTAX_ERROR, "non-integer constant in %s", clause);
}

static enum status bad_ordinal(const char *clause, int64_t n, int pos, struct err *err)
{
    return reject_at(err, pos, SQLSTATE_INVALID_COLUMN_REFERENCE,
                     "%s position %lld is not in select list", clause, (long long)n);
}

/* A bare name that is an output column's; -1 none, -2 more than one, of different meaning. */
static int output_named(const struct query *q, const struct expr *e)
{
    int found = -1;

    if (e->kind != EXPR_COLUMN || e->column.n_names != 1)
        return -1;
    for (size_t i = 0; i < q->n_visible; i++) {
        if (strcmp(q->names[i], e->column.names[0]) != 0)
            continue;
        if (found >= 0 && !bx_matches(q->targets[found], q->targets[i]))
            return -2;
        if (found < 0)
            found = (int)i;
    }
    return found;
}

static size_t add_hidden_target(struct binder *b, struct query *q, struct bx *e)
{
    q->targets = ARENA_COPY(b->mem, q->targets, q->n_targets, 1);
    q->targets[q->n_targets] = e;
    return q->n_targets++;
}

/* The target that an ORDER BY or DISTINCT ON item means; made if there is none. */
static enum status sort_target(struct binder *b, struct block *k, const struct expr *e,
                               const char *clause, unsigned *out, struct err *err)
{
    struct query *q = k->query;
    struct bx *bound;
    int64_t ordinal;
    int named = output_named(q, e);
    size_t n_aggs = q->n_aggs;
    enum status st = ST_OK;

    if (ordinal_of(e, &ordinal)) {
        if (ordinal < 1 || (size_t)ordinal > q->n_visible)
            return bad_ordinal(clause, ordinal, e->pos, err);
        *out = (unsigned)ordinal - 1;
        return ST_OK;
    }
    TRY(check_not_constant(e, clause, err));
    if (named == -2)
        return reject_at(err, e->pos, SQLSTATE_AMBIGUOUS_COLUMN, "%s \"%s\" is ambiguous", clause,
                         e->column.names[0]);
    if (named >= 0) {
        *out = (unsigned)named;
        return ST_OK;
    }
    if (e->kind == EXPR_CONST && !e->konst.value.null && e->konst.value.type != TYPE_UNKNOWN)
        return reject_at(err, e->pos, SQLSTATE_SYNTAX_ERROR, "non-integer constant in %s", clause);
    TRY(bind_expr(b, k, e, &bound, err));
    TRY(settle_unknown(b, bound, &bound, err));
    for (unsigned i = 0; i < q->n_targets; i++) {
        if (bx_matches(q->targets[i], bound) && bx_same_collation(q->targets[i], bound)) {
            q->n_aggs = n_aggs; /* the target has its own aggregates */
            *out = i;
            return ST_OK;
        }
    }
    if (q->distinct)
        return reject_at(err, e->pos, SQLSTATE_INVALID_COLUMN_REFERENCE,
                         "for SELECT DISTINCT, ORDER BY expressions must appear in select list");
    *out = (unsigned)add_hidden_target(b, q, bound);
out:
    return st;
}

static enum status order_direction(const struct sort_item *s, struct order_item *o, struct err *err)
{
    o->desc = s->desc;
    if (s->using_op != NULL) {
        if (strcmp(s->using_op, "<") != 0 && strcmp(s->using_op, ">") != 0)
            return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                           "operator %s is not a valid ordering operator", s->using_op);
        o->desc = s->using_op[0] == '>';
    }
    o->nulls_first = s->nulls == NULLS_DEFAULT ? o->desc : s->nulls == NULLS_FIRST;
    return ST_OK;
}

static enum status bind_order(struct binder *b, struct block *k, const struct sort_list *list,
                              struct err *err)
{
    struct query *q = k->query;
    enum status st = ST_OK;

    k->clause = CLAUSE_ORDER;
    q->order = arena_alloc(b->mem, (list->n + 1) * sizeof *q->order);
    for (size_t i = 0; i < list->n; i++) {
        struct order_item *o = &q->order[q->n_order];
        bool again = false;

        TRY(sort_target(b, k, list->items[i].expr, "ORDER BY", &o->target, err));
        TRY(order_direction(&list->items[i], o, err));
        for (size_t j = 0; j < q->n_order; j++)
            again |= q->order[j].target == o->target;
        q->n_order += !again;
    }
out:
    return st;
}

static enum status check_ties(const struct select_stmt *s, struct err *err)
{
    if (s->limit->kind == EXPR_CONST && s->limit->konst.value.null)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_ROW_COUNT_IN_LIMIT_CLAUSE,
                       "row count cannot be null in FETCH FIRST ... WITH TIES clause");
    for (size_t i = 0; i < s->locking.n; i++) {
        if (s->locking.items[i].wait == LOCK_SKIP)
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "SKIP LOCKED and WITH TIES options cannot be used together");
    }
    return ST_OK;
}

static enum status bind_limit(struct binder *b, struct block *k, const struct select_stmt *s,
                              struct err *err)
{
    struct query *none = query_new(b);
    struct block empty = {.outer = k->outer,
                          .outer_opaque = k->outer_opaque,
                          .query = none,
                          .clause = CLAUSE_LIMIT,
                          .ctes = k->ctes};
    enum status st = ST_OK;

    if (s->with_ties)
        TRY(check_ties(s, err));
    k->query->with_ties = s->with_ties;
    if (s->limit != NULL) {
        TRY(bind_expr(b, &empty, s->limit, &k->query->limit, err));
        TRY(coerce(b, k->query->limit, TYPE_INT8, CAST_ASSIGNMENT, &k->query->limit, err));
    }
    if (s->offset != NULL) {
        TRY(bind_expr(b, &empty, s->offset, &k->query->offset, err));
        TRY(coerce(b, k->query->offset, TYPE_INT8, CAST_ASSIGNMENT, &k->query->offset, err));
    }
    k->query->correlated |= none->correlated;
    k->query->through_with |= none->through_with;
out:
    return st;
}

static enum status check_locked(const struct query *q, const struct locking *l, struct err *err)
{
    for (size_t o = 0; o < l->of.n; o++) {
        bool found = false;

        for (size_t r = 0; r < q->n_rtes; r++)
            found |=
                !q->rtes[r]->in_named_join && strcmp(l->of.items[o].name, q->rtes[r]->alias) == 0;
        if (!found)
            return reject_at(err, l->of.items[o].pos, SQLSTATE_UNDEFINED_TABLE,
                             "relation \"%s\" in FOR UPDATE clause not found in FROM clause",
                             l->of.items[o].name);
    }
    return ST_OK;
}

rel_set jtree_mask(const struct jtree *j)
{
    size_t n = j->kind == JTREE_SEMI || j->kind == JTREE_ANTI ? 1 : j->n_parts;
    rel_set mask = j->kind == JTREE_RTE ? rel_bit(j->rte) : 0;

    for (size_t i = 0; i < n; i++)
        mask |= jtree_mask(j->parts[i]);
    return mask;
}

rel_set nullable_mask(const struct jtree *j)
{
    rel_set mask = j->kind == JTREE_FULL ? jtree_mask(j) : 0;

    if (j->kind == JTREE_LEFT)
        mask = jtree_mask(j->parts[1]);
    for (size_t i = 0; i < j->n_parts; i++)
        mask |= nullable_mask(j->parts[i]);
    return mask;
}

/* A view locks the rows that it shows, where they are rows of a table. */
static enum status lock_relations(struct query *q, rel_set which, const struct locking *l,
                                  struct err *err)
{
    enum txn_lock lock = l->strength >= LOCK_NO_KEY_UPDATE ? TXN_LOCK_EXCLUSIVE : TXN_LOCK_SHARED;
    enum txn_patience_for_locks wait = l->wait == LOCK_NOWAIT ? TXN_FAILS
                                       : l->wait == LOCK_SKIP ? TXN_SKIPS
                                                              : TXN_WAITS;
    rel_set nullable = q->from != NULL ? nullable_mask(q->from) : 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < q->n_rtes; i++) {
        struct rte *r = q->rtes[i];

        if ((which >> i & 1) == 0 || r->kind == RTE_CALLS || r->kind == RTE_WITH)
            continue;
        if ((nullable >> i & 1) != 0)
            return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "FOR UPDATE cannot be applied to the nullable side of an outer join");
        if (r->kind == RTE_QUERY) {
            r->locks_below = true;
            TRY(lock_relations(r->query, REL_SET_ALL, l, err));
        }
        if (r->kind != RTE_TABLE)
            continue;
        r->key_share = l->strength == LOCK_KEY_SHARE && r->table->n_references > 0 &&
                       (r->lock == TXN_LOCK_NONE || r->key_share);
        r->lock = r->lock == TXN_LOCK_EXCLUSIVE ? r->lock : lock;
        r->wait = r->wait < wait ? wait : r->wait;
        r->lock_keys |= l->strength == LOCK_UPDATE && rte_may_be_referenced(r);
    }
out:
    return st;
}

static rel_set named_in(const struct query *q, const struct locking *l)
{
    rel_set mask = l->of.n == 0 ? REL_SET_ALL : 0;

    for (size_t r = 0; r < q->n_rtes; r++)
        for (size_t o = 0; o < l->of.n; o++)
            if (!q->rtes[r]->in_named_join && strcmp(l->of.items[o].name, q->rtes[r]->alias) == 0)
                mask |= rel_bit(r);
    return mask;
}

static enum status bind_locking(struct binder *b, struct block *k, const struct select_stmt *s,
                                struct err *err)
{
    struct query *q = k->query;
    enum status st = ST_OK;

    for (size_t i = 0; i < s->locking.n; i++) {
        const struct locking *l = &s->locking.items[i];

        if (q->grouped || q->distinct || s->distinct_on.n > 0 || s->kind != SELECT_PLAIN)
            return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "FOR UPDATE is not allowed with GROUP BY, DISTINCT or set operations");
        if (q->n_windows > 0)
            return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "FOR UPDATE is not allowed with window functions");
        if (k->gives_rows)
            return err_set(
                err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                "FOR UPDATE is not allowed with set-returning functions in the target list");
        TRY(check_locked(q, l, err));
        TRY(lock_relations(q, named_in(q, l), l, err));
        b->out->locks = b->impure = true;
    }
out:
    return st;
}

static void note_aggregate(void *arg, const struct bx *e, unsigned level)
{
    *(bool *)arg |= e->kind == BX_AGG && level == 0;
}

/* Returns the target or earlier key that a volatile `key` repeats, so that they share one
 * evaluation. Other keys are returned unchanged. */
static struct bx *first_mention(const struct query *q, struct bx *key)
{
    for (size_t i = 0; i < q->n_targets; i++) {
        if (bx_matches(q->targets[i], key) && bx_same_collation(q->targets[i], key))
            return bx_equal(q->targets[i], key) ? key : q->targets[i];
    }
    for (size_t i = 0; i < q->n_group_keys; i++) {
        if (bx_matches(q->group_keys[i], key))
            return bx_equal(q->group_keys[i], key) ? key : q->group_keys[i];
    }
    return key;
}

enum status bind_group_key(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                           struct err *err)
{
    struct query *q = k->query;
    int named = output_named(q, e);
    struct err tried;
    int64_t ordinal;
    bool aggregates = false;
    enum status st = ST_OK;

    if (ordinal_of(e, &ordinal)) {
        if (ordinal < 1 || (size_t)ordinal > q->n_visible)
            return bad_ordinal("GROUP BY", ordinal, e->pos, err);
        *out = q->targets[ordinal - 1];
    } else {
        TRY(check_not_constant(e, "GROUP BY", err));
        /* An input column's name goes before an output's. */
        err_clear(&tried);
        st = bind_expr(b, k, e, out, &tried);
        if (st != ST_OK && named >= 0 && strcmp(tried.sqlstate, SQLSTATE_UNDEFINED_COLUMN) == 0) {
            *out = q->targets[named];
        } else if (st != ST_OK) {
            if (err != NULL)
                *err = tried;
            return st;
        } else {
            *out = first_mention(q, *out);
        }
    }
    bx_walk(*out, note_aggregate, &aggregates); /* a target that was named or counted */
    if (aggregates)
        return reject_at(err, e->pos, SQLSTATE_GROUPING_ERROR,
                         "aggregate functions are not allowed in GROUP BY");
    if (has_window(q, *out))
        return reject_at(err, e->pos, SQLSTATE_WINDOWING_ERROR,
                         "window functions are not allowed in GROUP BY");
    st = settle_unknown(b, *out, out, err);
out:
    return st;
}

static bool target_listed(const unsigned *targets, size_t n, unsigned target)
{
    for (size_t i = 0; i < n; i++) {
        if (targets[i] == target)
            return true;
    }
    return false;
}

/* The rows of one DISTINCT ON group must stand together: its items come first in ORDER BY, in any order; those that are not
 * there are sorted by as well. */
static bool order_by_groups(struct binder *b, struct query *q)
{
    struct order_item *all = arena_zalloc(b->mem, (q->n_order + q->n_distinct_on) * sizeof *all);
    unsigned *seen = arena_alloc(b->mem, (q->n_order + q->n_distinct_on) * sizeof *seen);
    size_t n = 0, n_seen = 0;
    bool other = false;

    for (size_t i = 0; i < q->n_order; i++) {
        unsigned target = q->order[i].target;
        bool grouped = target_listed(q->distinct_on, q->n_distinct_on, target);

        if (target_listed(seen, n_seen, target))
            continue;
        if (grouped && other)
            return false;
        other |= !grouped;
        seen[n_seen++] = target;
        all[n++] = q->order[i];
    }
    for (size_t i = 0; i < q->n_distinct_on; i++) {
        if (target_listed(seen, n_seen, q->distinct_on[i]))
            continue;
        if (other)
            return false;
        seen[n_seen++] = q->distinct_on[i];
        all[n++].target = q->distinct_on[i];
    }
    q->order = all;
    q->n_order = n;
    return true;
}

static enum status bind_distinct(struct binder *b, struct block *k, const struct select_stmt *s,
                                 struct err *err)
{
    struct query *q = k->query;
    enum status st = ST_OK;

    if (s->distinct != DISTINCT_ON)
        return ST_OK;
    k->clause = CLAUSE_ORDER;
    q->distinct_on = arena_alloc(b->mem, s->distinct_on.n * sizeof *q->distinct_on);
    for (size_t i = 0; i < s->distinct_on.n; i++)
        TRY(sort_target(b, k, s->distinct_on.items[i], "DISTINCT ON", &q->distinct_on[i], err));
    q->n_distinct_on = s->distinct_on.n;
    q->has_order_by = q->n_order > 0;
    if (!order_by_groups(b, q))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_COLUMN_REFERENCE,
                       "SELECT DISTINCT ON expressions must match initial ORDER BY expressions");
out:
    return st;
}

static enum status bind_plain(struct binder *b, struct block *k, const struct select_stmt *s,
                              struct err *err)
{
    struct query *q = k->query;
    struct bx *where;
    enum status st = ST_OK;

    if (s->into != NULL)
        return reject_at(err, s->into->pos, SQLSTATE_SYNTAX_ERROR,
                         "SELECT ... INTO is not allowed here");
    q->distinct = s->distinct == DISTINCT_YES;
    TRY(bind_from(b, k, &s->from, &q->from, err));
    TRY(bind_windows(b, k, s, err));
    k->clause = CLAUSE_TARGET;
    TRY(bind_targets(b, k, &s->targets, err));
    bind_pass_tracking(b, k);
    TRY(settle_targets(b, k, err));
    if (s->where != NULL) {
        k->clause = CLAUSE_WHERE;
        TRY(bind_condition(b, k, s->where, "WHERE", &where, err));
        add_conjuncts(b, where, &q->where, &q->n_where);
    }
    k->clause = CLAUSE_GROUP;
    TRY(bind_group_by(b, k, s, err));
    if (s->having != NULL) {
        k->clause = CLAUSE_HAVING;
        TRY(bind_condition(b, k, s->having, "HAVING", &q->having, err));
        q->grouped = true;
    }
    TRY(bind_order(b, k, &s->order_by, err));
    TRY(bind_distinct(b, k, s, err));
    TRY(check_self_grouped(q, err));
    if (q->grouped && !b->opts->as_written)
        TRY(bind_grouping(b, k, err));
    if (q->n_windows > 0 && !b->opts->as_written)
        TRY(bind_window_keys(b, q, err));
    if (k->gives_rows && !b->opts->as_written)
        TRY(bind_row_calls(b, q, err));
    query_outputs(b, q);
out:
    return st;
}

static enum status bind_values(struct binder *b, struct block *k, const struct select_stmt *s,
                               struct err *err)
{
    struct query *q = k->query;
    size_t width = s->n_rows > 0 ? s->rows[0].n : 0;
    struct bx **column = arena_alloc(b->mem, (s->n_rows + 1) * sizeof *column);
    enum sql_type type;
    enum status st = ST_OK;

    q->n_rows = s->n_rows;
    q->rows = arena_alloc(b->mem, (s->n_rows + 1) * sizeof *q->rows);
    q->names = arena_alloc(b->mem, (width + 1) * sizeof *q->names);
    q->targets = arena_alloc(b->mem, (width + 1) * sizeof *q->targets);
    k->clause = CLAUSE_VALUES;
    for (size_t r = 0; r < s->n_rows; r++) {
        q->rows[r] = arena_alloc(b->mem, (width + 1) * sizeof **q->rows);
        for (size_t c = 0; c < width; c++)
            TRY(bind_expr(b, k, s->rows[r].items[c], &q->rows[r][c], err));
    }
    for (size_t c = 0; c < width; c++) {
        for (size_t r = 0; r < s->n_rows; r++)
            column[r] = q->rows[r][c];
        TRY(coerce_common(b, column, s->n_rows, "VALUES", column[0]->pos, &type, err));
        for (size_t r = 0; r < s->n_rows; r++)
            q->rows[r][c] = column[r];
        q->names[c] = arena_printf(b->mem, "column%zu", c + 1);
        q->targets[c] = column[0];
    }
    q->n_targets = q->n_visible = width;
    query_outputs(b, q);
    for (size_t r = 1; r < s->n_rows; r++) /* a length holds only if all rows have it */
        for (size_t c = 0; c < width; c++)
            if (q->rows[r][c]->typmod != q->out_vars[c]->typmod)
                q->out_vars[c]->typmod = type_is_record(q->out_vars[c]->type)
                                             ? shape_undeclared(b, q->out_vars[c]->typmod)
                                             : -1;
    for (size_t c = 0; c < width; c++) {
        for (size_t r = 0; r < s->n_rows; r++)
            column[r] = q->rows[r][c];
        q->out_vars[c]->decl = decl_common(column, s->n_rows);
        q->out_vars[c]->decl.is_explicit = false;
    }
    TRY(bind_order(b, k, &s->order_by, err));
out:
    return st;
}

/* Casts column i of everything below a set operation. */
enum status retype_output(struct binder *b, struct query *q, size_t i, enum sql_type type,
                          struct err *err)
{
    enum status st = ST_OK;

    if (q->out_vars[i]->type == type)
        return ST_OK;
    if (q->kind == QUERY_SELECT) {
        TRY(coerce(b, q->untyped[i] != NULL ? q->untyped[i] : q->targets[i], type, CAST_IMPLICIT,
                   &q->targets[i], err));
    } else if (q->kind == QUERY_VALUES) {
        for (size_t r = 0; r < q->n_rows; r++)
            TRY(coerce(b, q->rows[r][i], type, CAST_IMPLICIT, &q->rows[r][i], err));
    } else {
        TRY(retype_output(b, q->left, i, type, err));
        TRY(retype_output(b, q->right, i, type, err));
    }
    /* As in a written cast, a name keeps the collation that its old type implies. */
    q->out_vars[i]->decl = (struct type_decl){
        .collation =
            type_is_collatable(type) ? collation_of_all(&q->out_vars[i], 1) : COLLATION_NONE};
    q->out_vars[i]->type = type;
    q->out_vars[i]->typmod = -1;
out:
    return st;
}

/* Literals of unknown type in a branch wait for the other branch to give them one. */
static enum status unify_outputs(struct binder *b, struct query *q, const struct select_stmt *s,
                                 struct err *err)
{
    static const char *const words[] = {"UNION", "INTERSECT", "EXCEPT"};
    struct query *l = q->left, *r = q->right;
    enum status st = ST_OK;

    if (l->n_visible != r->n_visible)
        return reject_at(err, s->right->pos, SQLSTATE_SYNTAX_ERROR,
                         "each %s query must have the same number of columns", words[s->setop]);
    q->n_targets = q->n_visible = l->n_visible;
    q->names = l->names;
    q->targets = arena_alloc(b->mem, (l->n_visible + 1) * sizeof *q->targets);
    for (size_t i = 0; i < l->n_visible; i++) {
        enum sql_type types[2] = {l->out_vars[i]->type, r->out_vars[i]->type}, type;

        if (l->kind == QUERY_SELECT && l->untyped[i] != NULL)
            types[0] = TYPE_UNKNOWN;
        if (r->kind == QUERY_SELECT && r->untyped[i] != NULL)
            types[1] = TYPE_UNKNOWN;
        TRY(type_common(types, 2, words[s->setop], s->right->pos, &type, err));
        TRY(retype_output(b, l, i, type, err));
        TRY(retype_output(b, r, i, type, err));
        q->targets[i] = bx_var(b, 0, 0, type, typmod_of_union(b, l->out_vars[i], r->out_vars[i]),
                               NULL, q->names[i]);
        q->targets[i]->decl = decl_of_branches(l, r, i);
    }
out:
    return st;
}

/* The branches of a long UNION get their types from left to right, as if it were not balanced.
 * *io: the common type of column i in the branches before q. */
static enum status fold_type(const struct query *q, const struct select_stmt *s, size_t i,
                             enum sql_type *io, struct err *err)
{
    enum sql_type types[2] = {*io, TYPE_UNKNOWN};
    enum status st;

    if (s->regrouped) {
        st = fold_type(q->left, s->left, i, io, err);
        return st == ST_OK ? fold_type(q->right, s->right, i, io, err) : st;
    }
    if (i >= q->n_visible) /* unify_outputs() reports it */
        return ST_OK;
    if (q->kind != QUERY_SELECT || q->untyped[i] == NULL)
        types[1] = q->out_vars[i]->type;
    return type_common(types, 2, "UNION", s->pos, io, err);
}

static enum status type_branches(struct binder *b, struct query *q, const struct select_stmt *s,
                                 const struct bind_targets *as, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; !s->regrouped && i < q->n_visible && i < as->n; i++) {
        TRY(retype_output(b, q, i, as->types[i], err));
        if (q->kind == QUERY_SELECT)
            q->untyped[i] = NULL;
    }
    if (!s->regrouped)
        return ST_OK;
    TRY(type_branches(b, q->left, s->left, as, err));
    TRY(type_branches(b, q->right, s->right, as, err));
    TRY(unify_outputs(b, q, s, err));
    query_outputs(b, q);
out:
    return st;
}

static enum status type_regrouped(struct binder *b, struct query *q, const struct select_stmt *s,
                                  struct err *err)
{
    size_t n = q->left->n_visible;
    enum sql_type *types = arena_alloc(b->mem, (n + 1) * sizeof *types);
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        types[i] = q->left->out_vars[i]->type;
        TRY(fold_type(q->right, s->right, i, &types[i], err));
    }
    TRY(type_branches(b, q->right, s->right, &(struct bind_targets){types, n}, err));
out:
    return st;
}

static enum status bind_setop(struct binder *b, struct block *k, const struct select_stmt *s,
                              struct err *err)
{
    struct query *q = k->query;
    const char *barrier = b->barrier;
    enum status st = ST_OK;

    /* Rows that are counted, or must not be there, are no first ones. */
    if (s->setop != SETOP_UNION && s->setop_all)
        b->barrier = s->setop == SETOP_EXCEPT ? "EXCEPT" : "INTERSECT";
    TRY(bind_query(b, k, true, s->left, &q->left, err));
    if (s->setop == SETOP_EXCEPT)
        b->barrier = "EXCEPT";
    TRY(bind_query(b, k, true, s->right, &q->right, err));
    b->barrier = barrier;
    q->setop = s->setop;
    q->setop_all = s->setop_all;
    if (s->regrouped) /* its types depend on the branches before it */
        return ST_OK;
    if (s->right->regrouped)
        TRY(type_regrouped(b, q, s, err));
    TRY(unify_outputs(b, q, s, err));
    query_outputs(b, q);
    for (size_t i = 0; i < s->order_by.n; i++) {
        const struct expr *e = s->order_by.items[i].expr;
        int64_t ordinal;

        if (!ordinal_of(e, &ordinal) && output_named(q, e) < 0) {
            TRY(check_not_constant(e, "ORDER BY", err));
            if (e->kind == EXPR_COLUMN && e->column.n_names == 1)
                (void)reject_no_column(e->column.names[0], 0, err);
            else
                (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                              "invalid UNION/INTERSECT/EXCEPT ORDER BY clause");
            return err_position(err, e->pos);
        }
    }
    TRY(bind_order(b, k, &s->order_by, err));
out:
    return st;
}

static enum query_kind kind_of(const struct select_stmt *s)
{
    switch (s->kind) {
    case SELECT_VALUES:
        return QUERY_VALUES;
    case SELECT_SETOP:
        return QUERY_SETOP;
    case SELECT_PLAIN:
        break;
    }
    return QUERY_SELECT;
}

/* Whatever is sorted, grouped or told apart. */
static enum status check_orders(const struct query *q, struct err *err)
{
    bool all = q->distinct || (q->kind == QUERY_SETOP && !q->setop_all);
    enum status st = ST_OK;

    for (size_t i = 0; all && i < q->n_visible; i++)
        TRY(need_order(q->out_vars[i]->type, err));
    for (size_t i = 0; i < q->n_group_keys; i++)
        TRY(need_order(q->group_keys[i]->type, err));
    for (size_t i = 0; i < q->n_order; i++)
        TRY(need_order(q->out_vars[q->order[i].target]->type, err));
out:
    return st;
}

enum status bind_query(struct binder *b, struct block *outer, bool opaque,
                       const struct select_stmt *s, struct query **out, struct err *err)
{
    struct block k = {.outer = outer, .outer_opaque = opaque, .keep_unknown = b->keep_unknown};
    enum status st = ST_OK;

    b->keep_unknown = false;
    if (++b->levels > BIND_LEVELS_MAX) {
        st = err_set(err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX,
                     "queries are nested more than %d deep", BIND_LEVELS_MAX);
        goto out;
    }
    TRY(limit_time(b->opts->env, err));
    k.query = query_new(b);
    k.query->kind = kind_of(s);
    TRY(bind_with(b, &k, &s->with, err));
    if (s->as_of != NULL && outer != NULL) {
        st = err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "AS OF SYSTEM TIME must appear in the outermost query");
        goto out;
    }
    if (s->as_of != NULL)
        TRY(bind_value(b->opts, as_of_is_bound(s->as_of) ? s->as_of->func.args.items[0] : s->as_of,
                       TYPE_UNKNOWN, -1, &b->out->as_of, err));
    switch (k.query->kind) {
    case QUERY_SELECT:
        TRY(bind_plain(b, &k, s, err));
        break;
    case QUERY_VALUES:
        TRY(bind_values(b, &k, s, err));
        break;
    case QUERY_SETOP:
        TRY(bind_setop(b, &k, s, err));
        break;
    }
    TRY(check_orders(k.query, err));
    TRY(bind_collate_query(b, k.query, err));
    TRY(bind_limit(b, &k, s, err));
    TRY(bind_locking(b, &k, s, err));
    *out = k.query;
out:
    b->levels--;
    return st;
}

/* The statement as a whole */

static enum status check_params(const struct bind_params *p, struct err *err)
{
    for (size_t i = 0; p != NULL && i < p->n; i++) {
        if (p->types[i] == TYPE_UNKNOWN)
            return err_set(err, ST_REJECT, SQLSTATE_INDETERMINATE_DATATYPE,
                           "could not determine data type of parameter $%zu", i + 1);
    }
    return ST_OK;
}

/* As PostgreSQL: a parameter has one type from its first use on. */
static enum status check_loose(const struct binder *b, struct err *err)
{
    for (size_t i = 0; i < b->n_loose; i++) {
        const struct bx *p = b->loose[i];

        if (b->opts->params->types[p->param] == TYPE_UNKNOWN)
            continue;
        return reject_at(err, p->pos, SQLSTATE_AMBIGUOUS_PARAMETER,
                         "could not determine data type of parameter $%u", p->param + 1);
    }
    return ST_OK;
}

/* As the source of an INSERT is bound: a literal or a parameter takes the type of its column. */
static enum status bind_inserted(struct binder *b, const struct select_stmt *s,
                                 const struct bind_targets *into, struct query **out,
                                 struct err *err)
{
    enum status st;

    b->keep_unknown = s->kind == SELECT_PLAIN;
    TRY(bind_query(b, NULL, false, s, out, err));
    for (size_t i = 0; i < (*out)->n_visible; i++) {
        struct query *q = *out;
        enum sql_type type = i < into->n ? into->types[i] : TYPE_TEXT;

        if (q->out_vars[i]->type != TYPE_UNKNOWN)
            continue;
        /* An enum literal means today's label, so it stays text until the INSERT converts it. */
        if (type_user_id(type) != 0 && q->kind == QUERY_SELECT && q->targets[i]->kind == BX_CONST) {
            q->untyped[i] = q->targets[i];
            type = TYPE_TEXT;
        }
        TRY(retype_output(b, q, i, type, err));
    }
out:
    return st;
}

enum status bind_stmt(const struct bind_options *opts, const struct stmt *stmt, struct bound *out,
                      struct err *err)
{
    struct bind_options own = *opts;
    struct binder b = {.opts = &own, .mem = opts->mem, .out = out};
    struct bind_shared *shared = binder_shared(&b);
    enum func_volatility callers = shared->calls;
    struct sequence_call *callers_sequences = shared->sequences;
    enum status st = ST_OK;

    own.shared = shared; /* defaults and checks have binders of their own */
    shared->calls = FUNC_IMMUTABLE;
    shared->sequences = NULL;
    *out = (struct bound){0};
    own.inserted_into = NULL;
    TRY(bind_expand_inserted(&b, &stmt, err));
    if (opts->inserted_into != NULL)
        TRY(bind_inserted(&b, stmt->select, opts->inserted_into, &out->query, err));
    else if (stmt->kind == STMT_SELECT)
        TRY(bind_query(&b, NULL, false, stmt->select, &out->query, err));
    else
        TRY(bind_dml(&b, NULL, stmt, &out->dml, err));
    TRY(check_loose(&b, err));
    if (opts->inserted_into == NULL) /* else the rest of the INSERT may give them types */
        TRY(check_params(opts->params, err));
    TRY(bind_param_checks(&b, err));
    TRY(bind_row_security(&b, stmt, err));
    TRY(bind_check_rights(&b, err));
    if ((out->dml != NULL || out->with_writes) && bind_triggers_see_order(&b))
        shared->calls = FUNC_VOLATILE;
    out->impure = b.impure;
    out->calls = shared->calls;
    if (opts->shared == NULL) {
        out->routines = shared->routines;
        out->calls_write = shared->writes;
        out->consumes = shared->consumes;
        out->calls_interpreted = shared->interpreted;
    }
out:
    shared->calls = callers;
    shared->sequences = callers_sequences;
    return st;
}

static const enum clause clause_of[] = {[PLACE_DEFAULT] = CLAUSE_DEFAULT,
                                        [PLACE_EXECUTE] = CLAUSE_EXECUTE,
                                        [PLACE_SPLIT] = CLAUSE_SPLIT,
                                        [PLACE_AS_OF] = CLAUSE_AS_OF,
                                        [PLACE_WATCH] = CLAUSE_WATCH};

enum status bind_value(const struct bind_options *opts, const struct expr *e, enum sql_type want,
                       int32_t typmod, struct bx **out, struct err *err)
{
    struct bound scratch = {0};
    struct binder b = {.opts = opts, .mem = opts->mem, .out = &scratch};
    struct block k = {.query = query_new(&b), .clause = clause_of[opts->place]};
    enum status st = ST_OK;

    TRY(bind_expr(&b, &k, e, out, err));
    if (want == TYPE_UNKNOWN)
        TRY(settle_unknown(&b, *out, out, err));
    else
        TRY(coerce_typmod(&b, *out, want, typmod, CAST_ASSIGNMENT, out, err));
    if (scratch.n_subqueries > 0)
        st = err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "a subquery cannot be used in this expression");
out:
    return st;
}
