/* MERGE: the source's rows, each with those of the target that it meets, or with none. */
#include "base/check.h"
#include "sql/bind/bind_int.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/reject.h"

/* One behind another without a condition is never taken. */
static enum status check_reachable(const struct merge_stmt *s, struct err *err)
{
    bool all[2] = {false, false};

    for (size_t i = 0; i < s->n_whens; i++) {
        const struct merge_when *w = &s->whens[i];

        if (all[w->matched])
            return reject_at(err, w->pos, SQLSTATE_SYNTAX_ERROR,
                             "unreachable WHEN clause specified after unconditional WHEN clause");
        all[w->matched] = w->cond == NULL;
    }
    return ST_OK;
}

static bool inserts(const struct merge_stmt *s)
{
    for (size_t i = 0; i < s->n_whens; i++) {
        if (!s->whens[i].matched)
            return true;
    }
    return false;
}

static enum status join_source(struct binder *b, struct block *k, const struct merge_stmt *s,
                               struct err *err)
{
    struct jtree *root = arena_zalloc(b->mem, sizeof *root);
    struct jtree *target = arena_zalloc(b->mem, sizeof *target), *source;
    struct from_item *item = s->source;
    struct bx *cond;
    enum status st = ST_OK;

    TRY(bind_from(b, k, &(struct from_list){&item, 1}, &source, err));
    target->kind = JTREE_RTE; /* the block's first */
    root->kind = inserts(s) ? JTREE_LEFT : JTREE_INNER;
    root->parts = arena_alloc(b->mem, 2 * sizeof *root->parts);
    root->parts[0] = source;
    root->parts[1] = target;
    root->n_parts = 2;
    k->clause = CLAUSE_ON;
    TRY(bind_condition(b, k, s->on, "JOIN/ON", &cond, err));
    add_conjuncts(b, cond, &root->conds, &root->n_conds);
    k->query->from = root;
out:
    return st;
}

static enum status bind_action(struct binder *b, struct block *k, const struct merge_when *w,
                               struct dml *d, struct merge_action *out, struct err *err)
{
    enum status st = ST_OK;

    if (w->cond != NULL) {
        k->clause = CLAUSE_WHERE;
        TRY(bind_condition(b, k, w->cond, "WHEN", &out->cond, err));
    }
    if (w->act == MERGE_UPDATE)
        TRY(bind_set(b, k, &w->set, d, &out->values, err));
    else if (w->act == MERGE_INSERT)
        TRY(bind_one_row(b, k, w->insert, d, &out->values, err));
out:
    return st;
}

enum status bind_merge(struct binder *b, struct block *k, const struct merge_stmt *s, struct dml *d,
                       struct err *err)
{
    const struct object *o = names_find(b->opts->catalog, b->opts->env->path, &s->table);
    size_t n_target;
    enum status st = ST_OK;

    if (o != NULL && object_query(o) != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot execute MERGE on relation \"%s\"", o->name);
        return err_detail(err, "This operation is not supported for %ss.", object_noun(o));
    }
    TRY(check_reachable(s, err));
    d->n_actions = s->n_whens;
    d->actions = arena_zalloc(b->mem, s->n_whens * sizeof *d->actions);
    for (size_t i = 0; i < s->n_whens; i++)
        d->actions[i] = (struct merge_action){.matched = s->whens[i].matched, s->whens[i].act};
    TRY(bind_with(b, k, &s->with, err));
    TRY(bind_target(b, k, &s->table, s->alias, NULL, d, err));
    n_target = k->scope.n;
    TRY(join_source(b, k, s, err));
    for (size_t i = 0; i < s->n_whens; i++) {
        /* What is not matched has no row of the target. */
        k->scope_lo = s->whens[i].matched ? 0 : n_target;
        TRY(bind_action(b, k, &s->whens[i], d, &d->actions[i], err));
    }
    k->scope_lo = 0;
out:
    return st;
}
