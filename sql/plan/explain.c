/* EXPLAIN: a plan as indented lines. */
#include <stdio.h>

#include "sql/parse/deparse.h"
#include "sql/plan/plan.h"

enum { DEPTH_MAX = 60 };

struct printer {
    const struct bound *bound;
    const struct node_stats *stats;
    bool costs, timing;
    bool qualified; /* the block has several relations */
    void (*line)(void *arg, const char *text);
    void *arg;
};

static void put_str(struct buf *out, const char *s)
{
    buf_put(out, s, strlen(s));
}

static void emit(struct printer *p, int depth, struct buf *text, bool detail)
{
    struct buf line = {0};

    for (int i = 0; i < depth * 6 - (detail ? 0 : 4); i++)
        buf_put_u8(&line, ' ');
    if (!detail && depth > 0)
        put_str(&line, "->  ");
    if (detail)
        put_str(&line, "  ");
    buf_put(&line, text->ptr, text->len);
    buf_put_u8(&line, 0);
    p->line(p->arg, (const char *)line.ptr);
    buf_fini(&line);
    buf_reset(text);
}

static void put_relation(struct buf *out, const struct rte *r, const char *name)
{
    deparse_ident(out, name);
    if (strcmp(r->alias, name) != 0) {
        put_str(out, " ");
        deparse_ident(out, r->alias);
    }
}

static void put_scan(struct buf *out, const struct plan *n)
{
    const struct rte *r = n->scan.rte;
    bool bounded = !scan_is_whole(n);

    if (n->scan.index->primary && !bounded && !n->scan.reverse) {
        put_str(out, "Seq Scan on ");
    } else {
        put_str(out, n->scan.point        ? "Point Get"
                     : n->scan.index_only ? "Index Only Scan"
                                          : "Index Scan");
        put_str(out, n->scan.reverse ? " Backward using " : " using ");
        deparse_ident(out, n->scan.index->name);
        put_str(out, " on ");
    }
    put_relation(out, r, r->table->name);
}

static void put_join(struct buf *out, const struct plan *n)
{
    if (n->kind == PLAN_MERGEJOIN) {
        put_str(out, "Merge Join");
        return;
    }
    put_str(out, n->kind == PLAN_NESTLOOP ? "Nested Loop"
                 : n->join.n_keys > 0     ? "Hash"
                                          : "Nested Loop over Rows");
    if (n->join.join == JTREE_LEFT)
        put_str(out, n->join.swapped ? " Right" : " Left");
    if (n->join.join == JTREE_FULL)
        put_str(out, " Full");
    if (n->join.join == JTREE_SEMI || n->join.join == JTREE_ANTI)
        put_str(out, n->join.swapped ? " Right" : "");
    if (n->join.join == JTREE_SEMI)
        put_str(out, " Semi");
    if (n->join.join == JTREE_ANTI)
        put_str(out, " Anti");
    if (n->kind == PLAN_HASHJOIN || n->join.join != JTREE_INNER)
        put_str(out, " Join");
}

static const char *setop_name(const struct plan *n)
{
    switch (n->setop.op) {
    case SETOP_INTERSECT:
        return n->setop.all ? "Intersect All" : "Intersect";
    case SETOP_EXCEPT:
        return n->setop.all ? "Except All" : "Except";
    case SETOP_UNION:
        break;
    }
    return n->setop.n_merged > 0 ? "Merge Append" : n->setop.all ? "Append" : "Union";
}

static const char *dml_name(const struct plan *n)
{
    switch (n->dml.dml->kind) {
    case DML_UPDATE:
        return "Update on ";
    case DML_DELETE:
        return "Delete on ";
    case DML_MERGE:
        return "Merge on ";
    case DML_INSERT:
        break;
    }
    return n->dml.blind ? "Upsert without Read on " : "Insert on ";
}

/* Of those that have nothing else to say. */
static const char *const titles[] = {
    [PLAN_RESULT] = "Result",     [PLAN_APPEND] = "Append",
    [PLAN_VALUES] = "Values",     [PLAN_KEYED] = "Hash Lookup",
    [PLAN_WINDOW] = "WindowAgg",  [PLAN_FILTER] = "Filter",
    [PLAN_PROJECT] = "Project",   [PLAN_PROJECT_SET] = "ProjectSet",
    [PLAN_DISTINCT] = "Distinct", [PLAN_UNIQUE] = "Unique",
    [PLAN_SORT] = "Sort",         [PLAN_LOCK] = "LockRows",
    [PLAN_LIMIT] = "Limit",
};

static void put_title(struct buf *out, const struct plan *n)
{
    switch (n->kind) {
    case PLAN_SCAN:
        put_scan(out, n);
        return;
    case PLAN_QUERY:
        put_str(out, "Subquery Scan on ");
        deparse_ident(out, n->query.rte->alias);
        return;
    case PLAN_WITH:
        put_str(out, "CTE Scan on ");
        put_relation(out, n->rel.rte, n->rel.rte->with->name);
        return;
    case PLAN_CALLS:
        put_str(out, "Function Scan on ");
        put_str(out, n->rel.rte->calls[0]->kind == BX_FUNC ? n->rel.rte->calls[0]->func.func->name
                                                           : n->rel.rte->alias);
        return;
    case PLAN_VIRTUAL:
        put_str(out, "Virtual Scan on ");
        put_relation(out, n->rel.rte, n->rel.rte->virt->name);
        return;
    case PLAN_NESTLOOP:
    case PLAN_HASHJOIN:
    case PLAN_MERGEJOIN:
        put_join(out, n);
        return;
    case PLAN_AGG:
        put_str(out, n->agg.query->n_group_keys == 0                    ? "Aggregate"
                     : n->agg.query->n_group_keys == n->agg.n_presorted ? "GroupAggregate"
                                                                        : "HashAggregate");
        return;
    case PLAN_SETOP:
        put_str(out, setop_name(n));
        return;
    case PLAN_DML:
        put_str(out, dml_name(n));
        deparse_ident(out, n->dml.dml->table->name);
        return;
    case PLAN_RESULT:
    case PLAN_APPEND:
    case PLAN_VALUES:
    case PLAN_KEYED:
    case PLAN_WINDOW:
    case PLAN_PROJECT_SET:
    case PLAN_FILTER:
    case PLAN_PROJECT:
    case PLAN_DISTINCT:
    case PLAN_UNIQUE:
    case PLAN_SORT:
    case PLAN_LOCK:
    case PLAN_LIMIT:
        put_str(out, titles[n->kind]);
        return;
    }
}

static void put_numbers(struct printer *p, struct buf *out, const struct plan *n)
{
    char text[128];

    if (p->costs) {
        (void)snprintf(text, sizeof text, "  (cost=%.0f rows=%.0f)", n->cost,
                       n->rows < 1 ? 1 : n->rows);
        put_str(out, text);
    }
    if (p->stats == NULL)
        return;
    if (p->stats[n->id].loops == 0) {
        put_str(out, " (never executed)");
        return;
    }
    if (p->timing)
        (void)snprintf(text, sizeof text, " (actual time=%.3f ms rows=%llu loops=%llu)",
                       (double)p->stats[n->id].ns / 1e6, (unsigned long long)p->stats[n->id].rows,
                       (unsigned long long)p->stats[n->id].loops);
    else
        (void)snprintf(text, sizeof text, " (actual rows=%llu loops=%llu)",
                       (unsigned long long)p->stats[n->id].rows,
                       (unsigned long long)p->stats[n->id].loops);
    put_str(out, text);
}

static void print_conds(struct printer *p, int depth, const char *label, struct bx *const *conds,
                        size_t n)
{
    struct buf text = {0};

    if (n == 0)
        return;
    put_str(&text, label);
    put_str(&text, n > 1 ? "(" : "");
    for (size_t i = 0; i < n; i++) {
        put_str(&text, i > 0 ? " AND " : "");
        bx_print(conds[i], &(struct bx_text){&text, p->qualified});
    }
    put_str(&text, n > 1 ? ")" : "");
    emit(p, depth, &text, true);
    buf_fini(&text);
}

static void print_keys(struct printer *p, int depth, const char *label, const struct hash_key *keys,
                       size_t n, bool null_aware)
{
    struct buf text = {0};

    if (n == 0)
        return;
    put_str(&text, label);
    for (size_t i = 0; i < n; i++) {
        put_str(&text, i > 0 ? " AND (" : null_aware ? "((" : "(");
        bx_print(keys[i].outer, &(struct bx_text){&text, p->qualified});
        put_str(&text, " = ");
        bx_print(keys[i].inner, &(struct bx_text){&text, p->qualified});
        put_str(&text, null_aware ? ") IS NOT FALSE)" : ")");
    }
    emit(p, depth, &text, true);
    buf_fini(&text);
}

/* Behind those that stand there already. */
static void put_sort_key(struct printer *p, struct buf *text, const char *label,
                         const struct bx_sort *s)
{
    put_str(text, text->len > 0 ? ", " : label);
    bx_print(s->key, &(struct bx_text){text, p->qualified});
    put_str(text, s->desc ? " DESC" : "");
    if (s->nulls_first != s->desc)
        put_str(text, s->nulls_first ? " NULLS FIRST" : " NULLS LAST");
}

static void print_sort_items(struct printer *p, int depth, const struct plan *n, const char *label,
                             size_t n_items)
{
    struct buf text = {0};

    for (size_t i = 0; i < n_items; i++) {
        const struct order_item *o = &n->sort.items[i];

        put_sort_key(p, &text, label,
                     &(struct bx_sort){n->sort.targets[o->target], o->desc, o->nulls_first});
    }
    emit(p, depth, &text, true);
    buf_fini(&text);
}

static void print_sort(struct printer *p, int depth, const struct plan *n)
{
    print_sort_items(p, depth, n, "Sort Key: ", n->sort.n);
    if (n->sort.n_presorted > 0)
        print_sort_items(p, depth, n, "Presorted Key: ", n->sort.n_presorted);
}

static void print_window(struct printer *p, int depth, const struct plan *n)
{
    const struct bx_window *w = n->window.window;
    const char *label = n->window.sorted ? "Presorted Key: " : "Sort Key: ";
    struct buf text = {0};

    for (size_t i = 0; i < w->n_partition; i++)
        put_sort_key(p, &text, label, &(struct bx_sort){.key = w->partition[i]});
    for (size_t i = 0; i < w->n_order; i++)
        put_sort_key(p, &text, label, &w->order[i]);
    if (text.len > 0)
        emit(p, depth, &text, true);
    buf_fini(&text);
}

static void print_group_keys(struct printer *p, int depth, const struct query *q, uint64_t which)
{
    struct buf text = {0};
    size_t n = 0;

    put_str(&text, "Group Key: ");
    for (size_t i = 0; i < q->n_group_keys; i++) {
        if (q->n_sets > 0 && (which >> i & 1) == 0)
            continue;
        put_str(&text, n++ > 0 ? ", " : "");
        bx_print(q->group_keys[i], &(struct bx_text){&text, p->qualified});
    }
    put_str(&text, n == 0 ? "()" : "");
    emit(p, depth, &text, true);
    buf_fini(&text);
}

static void print_group(struct printer *p, int depth, const struct plan *n)
{
    const struct query *q = n->agg.query;
    struct buf text = {0};

    if (q->n_sets == 0 && q->n_group_keys > 0)
        print_group_keys(p, depth, q, 0);
    for (size_t i = 0; i < q->n_sets; i++)
        print_group_keys(p, depth, q, q->sets[i]);
    if (n->agg.n_presorted == 0 || n->agg.n_presorted == q->n_group_keys)
        return;
    for (size_t i = 0; i < n->agg.n_presorted; i++)
        put_sort_key(p, &text, "Presorted Key: ",
                     &(struct bx_sort){.key = q->group_keys[n->agg.presorted[i].target]});
    emit(p, depth, &text, true);
    buf_fini(&text);
}

static void print_reads(struct printer *p, int depth, const struct node_stats *s)
{
    struct buf text = {0};
    char line[96];

    if (s->n_tablets == 0 && s->n_round_trips == 0)
        return;
    (void)snprintf(line, sizeof line, "Tablets: %zu%s  Round Trips: %llu", s->n_tablets,
                   s->n_tablets == EXPLAIN_TABLETS_MAX ? " or more" : "",
                   (unsigned long long)s->n_round_trips);
    put_str(&text, line);
    emit(p, depth, &text, true);
    buf_fini(&text);
}

static void print_reduced(struct printer *p, int depth, const struct node_stats *s)
{
    struct buf text = {0};

    if (s->n_reduced == 0)
        return;
    buf_printf(&text, "Rows Aggregated at Tablets: %llu", (unsigned long long)s->n_reduced);
    emit(p, depth, &text, true);
    buf_fini(&text);
}

static void print_generated(struct printer *p, int depth, const struct node_stats *s)
{
    struct buf text = {0};

    if (s->n_generated == 0)
        return;
    buf_printf(&text, "Rows Generated: %llu", (unsigned long long)s->n_generated);
    emit(p, depth, &text, true);
    buf_fini(&text);
}

/* The count is incomplete if a filter has run on another node. */
static void print_removed(struct printer *p, int depth, const struct node_stats *s)
{
    struct buf text = {0};

    if (s->n_removed == 0 || s->n_sent > 0)
        return;
    buf_printf(&text, "Rows Removed by Filter: %llu", (unsigned long long)s->n_removed);
    emit(p, depth, &text, true);
    buf_fini(&text);
}

static void print_spilled(struct printer *p, int depth, const struct node_stats *s)
{
    struct buf text = {0};

    if (s->bytes_spilled == 0)
        return;
    buf_printf(&text, "Spilled to Disk: %llukB", (unsigned long long)(s->bytes_spilled / 1024));
    emit(p, depth, &text, true);
    buf_fini(&text);
}

static void print_details(struct printer *p, int depth, const struct plan *n)
{
    print_conds(p, depth, "One-Time Filter: ", n->gates.items, n->gates.n);
    if (n->kind == PLAN_SCAN)
        print_conds(p, depth, "Index Cond: ", n->scan.conds, n->scan.n_conds);
    if (n->kind == PLAN_HASHJOIN)
        print_keys(p, depth, "Hash Cond: ", n->join.keys, n->join.n_keys, n->join.null_aware);
    if (n->kind == PLAN_MERGEJOIN)
        print_keys(p, depth, "Merge Cond: ", n->merge.keys, n->merge.n, false);
    if (n->kind == PLAN_KEYED)
        print_conds(p, depth, "Hash Cond: ", n->keyed.conds, n->keyed.n_keys);
    if (n->kind == PLAN_SORT)
        print_sort(p, depth, n);
    if (n->kind == PLAN_WINDOW)
        print_window(p, depth, n);
    if (n->kind == PLAN_AGG)
        print_group(p, depth, n);
    print_conds(p, depth, n->inner != NULL && n->kind != PLAN_APPEND ? "Join Filter: " : "Filter: ",
                n->filter, n->n_filter);
    if (p->stats == NULL)
        return;
    print_conds(p, depth, "Filter Sent to Leader: ", n->filter, p->stats[n->id].n_sent);
    print_removed(p, depth, &p->stats[n->id]);
    print_reduced(p, depth, &p->stats[n->id]);
    print_generated(p, depth, &p->stats[n->id]);
    print_spilled(p, depth, &p->stats[n->id]);
    print_reads(p, depth, &p->stats[n->id]);
}

/* More than one relation below: column names need their table's. */
static bool several(const struct plan *n)
{
    for (; n != NULL; n = n->child) {
        if (n->inner != NULL && n->kind != PLAN_APPEND)
            return true;
    }
    return false;
}

static void print_node(struct printer *p, int depth, const struct plan *n)
{
    struct buf text = {0};

    if (depth > DEPTH_MAX)
        return;
    /* A projection or a filter tells nothing by itself. */
    if (n->kind == PLAN_PROJECT) {
        print_node(p, depth, n->child);
        return;
    }
    put_title(&text, n);
    put_numbers(p, &text, n);
    emit(p, depth, &text, false);
    buf_fini(&text);
    print_details(p, depth, n);
    for (; n->kind == PLAN_APPEND && n->inner->kind == PLAN_APPEND; n = n->inner)
        print_node(p, depth + 1, n->child);
    if (n->child != NULL)
        print_node(p, depth + 1, n->child);
    if (n->inner != NULL)
        print_node(p, depth + 1, n->inner);
    if (n->kind == PLAN_QUERY) {
        bool outer = p->qualified;

        p->qualified = several(n->query.block->root);
        print_node(p, depth + 1, n->query.block->root);
        p->qualified = outer;
    }
    if (n->kind == PLAN_SETOP) {
        print_node(p, depth + 1, n->setop.left->root);
        print_node(p, depth + 1, n->setop.right->root);
    }
    if (n->kind == PLAN_DML && n->dml.source != NULL)
        print_node(p, depth + 1, n->dml.source->root);
}

void plan_explain(const struct statement_plan *plan, const struct bound *b,
                  const struct node_stats *stats, bool costs, bool timing,
                  void (*line)(void *arg, const char *text), void *arg)
{
    struct printer p = {b, stats, costs, timing, several(plan->root->root), line, arg};
    struct buf text = {0};

    print_node(&p, 0, plan->root->root);
    for (unsigned i = 0; i < b->n_withs; i++) {
        if (b->withs[i]->plan == NULL)
            continue;
        put_str(&text, "CTE ");
        deparse_ident(&text, b->withs[i]->name);
        emit(&p, 0, &text, true);
        p.qualified = several(b->withs[i]->plan->root);
        print_node(&p, 1, b->withs[i]->plan->root);
        if (b->withs[i]->step_plan != NULL)
            print_node(&p, 1, b->withs[i]->step_plan->root);
    }
    for (unsigned i = 0; i < b->n_subqueries; i++) {
        char name[32];

        if (b->subqueries[i]->joined)
            continue;
        (void)snprintf(name, sizeof name, "SubPlan %u%s", i + 1,
                       b->subqueries[i]->correlated ? "" : " (run once)");
        put_str(&text, name);
        emit(&p, 0, &text, true);
        p.qualified = several(b->subqueries[i]->plan->root);
        print_node(&p, 1, b->subqueries[i]->plan->root);
    }
    buf_fini(&text);
}
