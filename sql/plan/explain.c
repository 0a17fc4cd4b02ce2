/* EXPLAIN: one walk over the plan, which writes indented lines or JSON. */
#include "sql/plan/explain.h"

#include <stdio.h>

#include "base/text.h"
#include "sql/parse/deparse.h"
#include "sql/plan/explain_node.h"

enum { DEPTH_MAX = 60 };

struct printer {
    const struct bound *bound;
    const struct explain_options *opts;
    struct json_writer *json; /* NULL: text */
    bool qualified;           /* the block has several relations */
    struct arena mem;         /* for one line or value */
};

/* How a node hangs below its parent, in JSON. */
struct edge {
    const char *relationship; /* NULL for the root */
    const char *subplan;      /* its name, or NULL */
};

/* The result is valid until the next call. */
static const char *with_type_names(struct printer *p, const char *text)
{
    arena_reset(&p->mem);
    return p->opts->show_types(p->opts->arg, text, &p->mem);
}

static void emit(struct printer *p, int depth, struct buf *text, bool detail)
{
    struct buf line = {0};

    for (int i = 0; i < depth * 6 - (detail ? 0 : 4); i++)
        buf_put_u8(&line, ' ');
    if (!detail && depth > 0)
        buf_put_str(&line, "->  ");
    if (detail)
        buf_put_str(&line, "  ");
    buf_put(&line, text->ptr, text->len);
    buf_put_u8(&line, 0);
    p->opts->line(p->opts->arg, with_type_names(p, (const char *)line.ptr));
    buf_fini(&line);
    buf_reset(text);
}

/* Prints "label: value", and frees the value. */
static void print_detail(struct printer *p, int depth, const char *label, struct buf *value)
{
    struct buf line = {0};

    buf_put_u8(value, 0);
    if (p->json != NULL) {
        json_writer_string(p->json, label, with_type_names(p, (const char *)value->ptr));
    } else {
        buf_printf(&line, "%s: %s", label, (const char *)value->ptr);
        emit(p, depth, &line, true);
    }
    buf_fini(&line);
    buf_fini(value);
}

/* Prints a list whose items each end in a zero byte, and frees it. */
static void print_list(struct printer *p, int depth, const char *label, struct buf *items)
{
    struct buf joined = {0};

    if (p->json != NULL)
        json_writer_open(p->json, label, '[');
    for (size_t at = 0; at < items->len; at += strlen((const char *)items->ptr + at) + 1) {
        const char *item = (const char *)items->ptr + at;

        if (p->json != NULL)
            json_writer_string(p->json, NULL, with_type_names(p, item));
        else
            buf_printf(&joined, "%s%s", at > 0 ? ", " : "", item);
    }
    if (p->json != NULL) {
        json_writer_close(p->json, ']');
    } else {
        buf_put_str(&joined, items->len == 0 ? "()" : "");
        print_detail(p, depth, label, &joined);
    }
    buf_fini(items);
}

/* Prints nothing for 0. */
static void print_count(struct printer *p, int depth, const char *label, uint64_t count)
{
    struct buf value = {0};

    if (count > 0 && p->json != NULL) {
        json_writer_number(p->json, label, (double)count, 0);
    } else if (count > 0) {
        buf_printf(&value, "%llu", (unsigned long long)count);
        print_detail(p, depth, label, &value);
    }
}

static void put_relation(struct buf *out, const struct rte *r, const char *name)
{
    deparse_ident(out, name);
    if (strcmp(r->alias, name) != 0) {
        buf_put_str(out, " ");
        deparse_ident(out, r->alias);
    }
}

static void put_scan(struct buf *out, const struct plan *n)
{
    const struct rte *r = n->scan.rte;

    if (plan_is_seq_scan(n)) {
        buf_put_str(out, "Seq Scan on ");
    } else {
        buf_put_str(out, n->scan.point        ? "Point Get"
                         : n->scan.index_only ? "Index Only Scan"
                                              : "Index Scan");
        buf_put_str(out, n->scan.reverse ? " Backward using " : " using ");
        deparse_ident(out, n->scan.index->name);
        buf_put_str(out, " on ");
    }
    put_relation(out, r, r->table->name);
}

static void put_join(struct buf *out, const struct plan *n)
{
    if (n->kind == PLAN_MERGEJOIN) {
        buf_put_str(out, "Merge Join");
        return;
    }
    buf_put_str(out, n->kind == PLAN_NESTLOOP ? "Nested Loop"
                     : n->join.n_keys > 0     ? "Hash"
                                              : "Nested Loop over Rows");
    if (n->join.join == JTREE_LEFT)
        buf_put_str(out, n->join.swapped ? " Right" : " Left");
    if (n->join.join == JTREE_FULL)
        buf_put_str(out, " Full");
    if (n->join.join == JTREE_SEMI || n->join.join == JTREE_ANTI)
        buf_put_str(out, n->join.swapped ? " Right" : "");
    if (n->join.join == JTREE_SEMI)
        buf_put_str(out, " Semi");
    if (n->join.join == JTREE_ANTI)
        buf_put_str(out, " Anti");
    if (n->kind == PLAN_HASHJOIN || n->join.join != JTREE_INNER)
        buf_put_str(out, " Join");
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
    case PLAN_PARTITIONS:
        buf_put_str(out, n->partitions.n_keys > 0 ? "Merge Append" : "Append");
        return;
    case PLAN_QUERY:
        buf_put_str(out, "Subquery Scan on ");
        deparse_ident(out, n->query.rte->alias);
        return;
    case PLAN_WITH:
        buf_put_str(out, "CTE Scan on ");
        put_relation(out, n->rel.rte, n->rel.rte->with->name);
        return;
    case PLAN_CALLS:
        buf_put_str(out, "Function Scan on ");
        buf_put_str(out, n->rel.rte->calls[0]->kind == BX_FUNC
                             ? n->rel.rte->calls[0]->func.func->name
                             : n->rel.rte->alias);
        return;
    case PLAN_VIRTUAL:
        buf_put_str(out, "Virtual Scan on ");
        put_relation(out, n->rel.rte, n->rel.rte->virt->name);
        return;
    case PLAN_NESTLOOP:
    case PLAN_HASHJOIN:
    case PLAN_MERGEJOIN:
        put_join(out, n);
        return;
    case PLAN_AGG:
        buf_put_str(out, n->agg.query->n_group_keys == 0                    ? "Aggregate"
                         : n->agg.query->n_group_keys == n->agg.n_presorted ? "GroupAggregate"
                                                                            : "HashAggregate");
        return;
    case PLAN_SETOP:
        buf_put_str(out, setop_name(n));
        return;
    case PLAN_DML:
        buf_put_str(out, dml_name(n));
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
        buf_put_str(out, titles[n->kind]);
        return;
    }
}

static void put_numbers(struct printer *p, struct buf *out, const struct plan *n)
{
    char text[128];

    if (p->opts->costs && p->opts->postgresql_costs) {
        buf_printf(out, "  (cost=%.2f..%.2f rows=%.0f width=%d)", explain_startup_cost(n), n->cost,
                   n->rows < 1 ? 1 : n->rows, explain_width(n));
    } else if (p->opts->costs) {
        (void)snprintf(text, sizeof text, "  (cost=%.0f rows=%.0f)", n->cost,
                       n->rows < 1 ? 1 : n->rows);
        buf_put_str(out, text);
    }
    if (p->opts->stats == NULL)
        return;
    if (p->opts->stats[n->id].loops == 0) {
        buf_put_str(out, " (never executed)");
        return;
    }
    if (p->opts->timing)
        (void)snprintf(text, sizeof text, " (actual time=%.3f ms rows=%llu loops=%llu)",
                       (double)p->opts->stats[n->id].ns / 1e6,
                       (unsigned long long)p->opts->stats[n->id].rows,
                       (unsigned long long)p->opts->stats[n->id].loops);
    else
        (void)snprintf(text, sizeof text, " (actual rows=%llu loops=%llu)",
                       (unsigned long long)p->opts->stats[n->id].rows,
                       (unsigned long long)p->opts->stats[n->id].loops);
    buf_put_str(out, text);
}

static void print_conds(struct printer *p, int depth, const char *label, struct bx *const *conds,
                        size_t n)
{
    struct buf text = {0};

    if (n == 0)
        return;
    buf_put_str(&text, n > 1 ? "(" : "");
    for (size_t i = 0; i < n; i++) {
        buf_put_str(&text, i > 0 ? " AND " : "");
        bx_print(conds[i], &(struct bx_text){&text, p->qualified});
    }
    buf_put_str(&text, n > 1 ? ")" : "");
    print_detail(p, depth, label, &text);
}

static void print_keys(struct printer *p, int depth, const char *label, const struct hash_key *keys,
                       size_t n, bool null_aware)
{
    struct buf text = {0};

    if (n == 0)
        return;
    for (size_t i = 0; i < n; i++) {
        buf_put_str(&text, i > 0 ? " AND (" : null_aware ? "((" : "(");
        bx_print(keys[i].outer, &(struct bx_text){&text, p->qualified});
        buf_put_str(&text, " = ");
        bx_print(keys[i].inner, &(struct bx_text){&text, p->qualified});
        buf_put_str(&text, null_aware ? ") IS NOT FALSE)" : ")");
    }
    print_detail(p, depth, label, &text);
}

/* Appends an item for print_list(). */
static void put_sort_key(struct printer *p, struct buf *text, const struct bx_sort *s)
{
    bx_print(s->key, &(struct bx_text){text, p->qualified});
    buf_put_str(text, s->desc ? " DESC" : "");
    if (s->nulls_first != s->desc)
        buf_put_str(text, s->nulls_first ? " NULLS FIRST" : " NULLS LAST");
    buf_put_u8(text, 0);
}

static void print_sort_items(struct printer *p, int depth, const struct plan *n, const char *label,
                             size_t n_items)
{
    struct buf text = {0};

    for (size_t i = 0; i < n_items; i++) {
        const struct order_item *o = &n->sort.items[i];

        put_sort_key(p, &text,
                     &(struct bx_sort){n->sort.targets[o->target], o->desc, o->nulls_first});
    }
    print_list(p, depth, label, &text);
}

static void print_sort(struct printer *p, int depth, const struct plan *n)
{
    print_sort_items(p, depth, n, "Sort Key", n->sort.n);
    if (n->sort.n_presorted > 0)
        print_sort_items(p, depth, n, "Presorted Key", n->sort.n_presorted);
}

static void print_window(struct printer *p, int depth, const struct plan *n)
{
    const struct bx_window *w = n->window.window;
    const char *label = n->window.sorted ? "Presorted Key" : "Sort Key";
    struct buf text = {0};

    for (size_t i = 0; i < w->n_partition; i++)
        put_sort_key(p, &text, &(struct bx_sort){.key = w->partition[i]});
    for (size_t i = 0; i < w->n_order; i++)
        put_sort_key(p, &text, &w->order[i]);
    if (text.len > 0)
        print_list(p, depth, label, &text);
}

static void print_group_keys(struct printer *p, int depth, const struct query *q, uint64_t which)
{
    struct buf keys = {0};

    for (size_t i = 0; i < q->n_group_keys; i++) {
        if (q->n_sets == 0 || (which >> i & 1) != 0)
            put_sort_key(p, &keys, &(struct bx_sort){.key = q->group_keys[i]});
    }
    print_list(p, depth, "Group Key", &keys);
}

static void print_grouping_sets(struct printer *p, int depth, const struct query *q)
{
    if (p->json != NULL)
        json_writer_open(p->json, "Grouping Sets", '[');
    for (size_t i = 0; i < q->n_sets; i++) {
        if (p->json != NULL)
            json_writer_open(p->json, NULL, '{');
        print_group_keys(p, depth, q, q->sets[i]);
        if (p->json != NULL)
            json_writer_close(p->json, '}');
    }
    if (p->json != NULL)
        json_writer_close(p->json, ']');
}

static void print_group(struct printer *p, int depth, const struct plan *n)
{
    const struct query *q = n->agg.query;
    struct buf keys = {0};

    if (q->n_sets > 0)
        print_grouping_sets(p, depth, q);
    else if (q->n_group_keys > 0)
        print_group_keys(p, depth, q, 0);
    if (n->agg.n_presorted == 0 || n->agg.n_presorted == q->n_group_keys)
        return;
    for (size_t i = 0; i < n->agg.n_presorted; i++)
        put_sort_key(p, &keys, &(struct bx_sort){.key = q->group_keys[n->agg.presorted[i].target]});
    print_list(p, depth, "Presorted Key", &keys);
}

static void print_measured(struct printer *p, int depth, const struct node_stats *s)
{
    struct buf text = {0};

    if (s->n_sent == 0) /* the count is incomplete if a filter has run on another node */
        print_count(p, depth, "Rows Removed by Filter",
                    p->json != NULL && s->loops > 1 ? s->n_removed / s->loops : s->n_removed);
    print_count(p, depth, "Rows Aggregated at Tablets", s->n_reduced);
    print_count(p, depth, "Rows Generated", s->n_generated);
    if (p->json != NULL) {
        print_count(p, depth, "Spilled to Disk", s->bytes_spilled / 1024);
        print_count(p, depth, "Tablets", s->n_tablets);
        print_count(p, depth, "Round Trips", s->n_round_trips);
        return;
    }
    if (s->bytes_spilled > 0) {
        buf_printf(&text, "Spilled to Disk: %llukB", (unsigned long long)(s->bytes_spilled / 1024));
        emit(p, depth, &text, true);
    }
    if (s->n_tablets > 0 || s->n_round_trips > 0) {
        buf_printf(&text, "Tablets: %zu%s  Round Trips: %llu", s->n_tablets,
                   s->n_tablets == EXPLAIN_TABLETS_MAX ? " or more" : "",
                   (unsigned long long)s->n_round_trips);
        emit(p, depth, &text, true);
    }
    buf_fini(&text);
}

static void print_details(struct printer *p, int depth, const struct plan *n)
{
    print_conds(p, depth, "One-Time Filter", n->gates.items, n->gates.n);
    if (n->kind == PLAN_SCAN)
        print_conds(p, depth, "Index Cond", n->scan.conds, n->scan.n_conds);
    if (n->kind == PLAN_HASHJOIN)
        print_keys(p, depth, "Hash Cond", n->join.keys, n->join.n_keys, n->join.null_aware);
    if (n->kind == PLAN_MERGEJOIN)
        print_keys(p, depth, "Merge Cond", n->merge.keys, n->merge.n, false);
    if (n->kind == PLAN_KEYED)
        print_conds(p, depth, "Hash Cond", n->keyed.conds, n->keyed.n_keys);
    if (n->kind == PLAN_SORT)
        print_sort(p, depth, n);
    if (n->kind == PLAN_WINDOW)
        print_window(p, depth, n);
    if (n->kind == PLAN_AGG)
        print_group(p, depth, n);
    print_conds(p, depth, n->inner != NULL && n->kind != PLAN_APPEND ? "Join Filter" : "Filter",
                n->filter, n->n_filter);
    if (p->opts->stats == NULL)
        return;
    print_conds(p, depth, "Filter Sent to Leader", n->filter, p->opts->stats[n->id].n_sent);
    print_measured(p, depth, &p->opts->stats[n->id]);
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

static void print_node(struct printer *p, int depth, const struct plan *n, struct edge edge);

static void print_children(struct printer *p, int depth, const struct plan *n)
{
    const struct edge member = {.relationship = "Member"};
    const struct edge outer = {.relationship = "Outer"}, inner = {.relationship = "Inner"};

    for (; n->kind == PLAN_APPEND && n->inner->kind == PLAN_APPEND; n = n->inner)
        print_node(p, depth, n->child, member);
    for (size_t k = 0; n->kind == PLAN_PARTITIONS && k < n->partitions.n; k++) {
        size_t i = n->partitions.backwards ? n->partitions.n - 1 - k : k;

        if (n->partitions.members[i] != NULL)
            print_node(p, depth, n->partitions.members[i], member);
    }
    if (n->child != NULL)
        print_node(p, depth, n->child, n->kind == PLAN_APPEND ? member : outer);
    if (n->inner != NULL)
        print_node(p, depth, n->inner, n->kind == PLAN_APPEND ? member : inner);
    if (n->kind == PLAN_QUERY) {
        bool was_qualified = p->qualified;

        p->qualified = several(n->query.block->root);
        print_node(p, depth, n->query.block->root, (struct edge){.relationship = "Subquery"});
        p->qualified = was_qualified;
    }
    if (n->kind == PLAN_SETOP) {
        print_node(p, depth, n->setop.left->root, member);
        print_node(p, depth, n->setop.right->root, member);
    }
    if (n->kind == PLAN_DML && n->dml.source != NULL)
        print_node(p, depth, n->dml.source->root, outer);
}

/* Frees the name. `step` may be NULL. */
static void print_subplan(struct printer *p, struct buf *name, const char *relationship,
                          const struct block_plan *plan, const struct block_plan *step)
{
    struct edge edge = {.relationship = relationship};

    if (p->json == NULL) {
        emit(p, 0, name, true);
    } else {
        buf_put_u8(name, 0);
        edge.subplan = (const char *)name->ptr;
    }
    p->qualified = several(plan->root);
    print_node(p, 1, plan->root, edge);
    if (step != NULL)
        print_node(p, 1, step->root, edge);
    buf_fini(name);
}

static void print_subplans(struct printer *p)
{
    const struct bound *b = p->bound;

    for (unsigned i = 0; i < b->n_withs; i++) {
        struct buf name = {0};

        if (b->withs[i]->plan == NULL)
            continue;
        buf_put_str(&name, "CTE ");
        deparse_ident(&name, b->withs[i]->name);
        print_subplan(p, &name, "InitPlan", b->withs[i]->plan, b->withs[i]->step_plan);
    }
    for (unsigned i = 0; i < b->n_subqueries; i++) {
        const struct subquery *s = b->subqueries[i];
        struct buf name = {0};

        if (s->joined)
            continue;
        buf_printf(&name, "SubPlan %u%s", i + 1,
                   s->correlated || p->json != NULL ? "" : " (run once)");
        print_subplan(p, &name, s->correlated ? "SubPlan" : "InitPlan", s->plan, NULL);
    }
}

static void print_json_node(struct printer *p, int depth, const struct plan *n, struct edge edge)
{
    struct json_writer *w = p->json;
    size_t len_before;

    json_writer_open(w, depth == 0 ? "Plan" : NULL, '{');
    explain_node_json(n, p->opts, w);
    if (edge.relationship != NULL)
        json_writer_string(w, "Parent Relationship", edge.relationship);
    if (edge.subplan != NULL)
        json_writer_string(w, "Subplan Name", edge.subplan);
    print_details(p, depth, n);
    len_before = w->text.len;
    json_writer_open(w, "Plans", '[');
    print_children(p, depth + 1, n);
    if (depth == 0)
        print_subplans(p);
    json_writer_close_or_omit(w, ']', len_before);
    json_writer_close(w, '}');
}

static void print_node(struct printer *p, int depth, const struct plan *n, struct edge edge)
{
    struct buf text = {0};

    if (depth > DEPTH_MAX)
        return;
    while (n->kind == PLAN_PROJECT) /* it tells nothing by itself */
        n = n->child;
    if (p->json != NULL) {
        print_json_node(p, depth, n, edge);
        return;
    }
    put_title(&text, n);
    put_numbers(p, &text, n);
    emit(p, depth, &text, false);
    buf_fini(&text);
    print_details(p, depth, n);
    print_children(p, depth + 1, n);
    if (depth == 0)
        print_subplans(p);
}

void explain_plan(const struct statement_plan *plan, const struct bound *b,
                  const struct explain_options *opts)
{
    struct printer p = {
        .bound = b, .opts = opts, .json = opts->json, .qualified = several(plan->root->root)};

    arena_init(&p.mem, 0);
    print_node(&p, 0, plan->root->root, (struct edge){0});
    arena_fini(&p.mem);
}
