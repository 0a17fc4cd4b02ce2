#include "sql/plan/explain_node.h"

#include <math.h>

#include "base/clock.h"
#include "sql/limits.h"

enum { VARIABLE_WIDTH = 32 }; /* PostgreSQL's guess, too */

static bool is_blocking(const struct plan *n)
{
    if (n->kind == PLAN_AGG)
        return n->agg.query->n_group_keys == 0 || n->agg.n_presorted == 0;
    return n->kind == PLAN_SORT && n->sort.n_presorted == 0;
}

double explain_startup_cost(const struct plan *n)
{
    for (const struct plan *below = n; below != NULL; below = below->child) {
        if (is_blocking(below))
            return fmin(below->cost, n->cost);
    }
    return 0;
}

/* Returns the relation that a leaf reads, or NULL. */
static const struct rte *relation_of(const struct plan *n)
{
    if (n->kind == PLAN_SCAN)
        return n->scan.rte;
    if (n->kind == PLAN_QUERY)
        return n->query.rte;
    return n->kind == PLAN_WITH || n->kind == PLAN_CALLS || n->kind == PLAN_VIRTUAL ? n->rel.rte
                                                                                    : NULL;
}

int explain_width(const struct plan *n)
{
    struct err too_deep;
    const struct rte *r;
    int width = 0;

    if (n == NULL || limit_stack(&too_deep) != ST_OK)
        return 0;
    if (n->kind == PLAN_SETOP)
        return explain_width(n->setop.right->root);
    r = n->kind == PLAN_PARTITIONS ? n->partitions.rte : relation_of(n);
    if (r == NULL)
        return explain_width(n->child) + (n->kind == PLAN_APPEND ? 0 : explain_width(n->inner));
    for (size_t i = 0; i < r->n_columns; i++) {
        int len = type_info(r->types[i])->wire_len;

        if (r->want[i])
            width += len > 0 ? len : VARIABLE_WIDTH;
    }
    return width;
}

static const char *node_type(const struct plan *n)
{
    static const char *const names[] = {[PLAN_RESULT] = "Result",
                                        [PLAN_APPEND] = "Append",
                                        [PLAN_VALUES] = "Values Scan",
                                        [PLAN_KEYED] = "Hash Lookup",
                                        [PLAN_WINDOW] = "WindowAgg",
                                        [PLAN_FILTER] = "Result",
                                        [PLAN_PROJECT] = "Result",
                                        [PLAN_PROJECT_SET] = "ProjectSet",
                                        [PLAN_DISTINCT] = "Distinct",
                                        [PLAN_UNIQUE] = "Unique",
                                        [PLAN_SORT] = "Sort",
                                        [PLAN_LOCK] = "LockRows",
                                        [PLAN_LIMIT] = "Limit",
                                        [PLAN_QUERY] = "Subquery Scan",
                                        [PLAN_WITH] = "CTE Scan",
                                        [PLAN_CALLS] = "Function Scan",
                                        [PLAN_VIRTUAL] = "Virtual Scan",
                                        [PLAN_NESTLOOP] = "Nested Loop",
                                        [PLAN_HASHJOIN] = "Hash Join",
                                        [PLAN_MERGEJOIN] = "Merge Join",
                                        [PLAN_AGG] = "Aggregate",
                                        [PLAN_SETOP] = "SetOp",
                                        [PLAN_DML] = "ModifyTable"};

    if (n->kind == PLAN_SCAN)
        return plan_is_seq_scan(n)  ? "Seq Scan"
               : n->scan.index_only ? "Index Only Scan"
                                    : "Index Scan";
    if (n->kind == PLAN_PARTITIONS)
        return n->partitions.n_keys > 0 ? "Merge Append" : "Append";
    if (n->kind == PLAN_HASHJOIN && n->join.n_keys == 0)
        return names[PLAN_NESTLOOP];
    if (n->kind == PLAN_SETOP && n->setop.op == SETOP_UNION && n->setop.all)
        return n->setop.n_merged > 0 ? "Merge Append" : "Append";
    return names[n->kind];
}

static const char *join_type(const struct plan *n)
{
    static const char *const names[][2] = {[JTREE_INNER] = {"Inner", "Inner"},
                                           [JTREE_LEFT] = {"Left", "Right"},
                                           [JTREE_FULL] = {"Full", "Full"},
                                           [JTREE_SEMI] = {"Semi", "Right Semi"},
                                           [JTREE_ANTI] = {"Anti", "Right Anti"}};

    return n->kind == PLAN_MERGEJOIN ? "Inner" : names[n->join.join][n->join.swapped];
}

/* What the text format says in a node's title besides its type. */
static void put_variant(const struct plan *n, struct json_writer *out)
{
    static const char *const operations[] = {[DML_INSERT] = "Insert",
                                             [DML_UPDATE] = "Update",
                                             [DML_DELETE] = "Delete",
                                             [DML_MERGE] = "Merge"};
    static const char *const commands[][2] = {[SETOP_UNION] = {"Union", NULL},
                                              [SETOP_INTERSECT] = {"Intersect", "Intersect All"},
                                              [SETOP_EXCEPT] = {"Except", "Except All"}};

    if (n->kind == PLAN_NESTLOOP || n->kind == PLAN_HASHJOIN || n->kind == PLAN_MERGEJOIN)
        json_writer_string(out, "Join Type", join_type(n));
    if (n->kind == PLAN_AGG)
        json_writer_string(out, "Strategy",
                           n->agg.query->n_group_keys == 0                    ? "Plain"
                           : n->agg.query->n_group_keys == n->agg.n_presorted ? "Sorted"
                                                                              : "Hashed");
    if (n->kind == PLAN_SETOP && commands[n->setop.op][n->setop.all] != NULL)
        json_writer_string(out, "Command", commands[n->setop.op][n->setop.all]);
    if (n->kind == PLAN_DML) {
        json_writer_string(out, "Operation", operations[n->dml.dml->kind]);
        json_writer_string(out, "Relation Name", n->dml.dml->table->name);
    }
    if (n->kind == PLAN_SCAN && !plan_is_seq_scan(n)) {
        json_writer_string(out, "Scan Direction", n->scan.reverse ? "Backward" : "Forward");
        json_writer_string(out, "Index Name", n->scan.index->name);
        json_writer_bool(out, "Point Get", n->scan.point);
    }
}

static void put_relation(const struct plan *n, const struct rte *r, struct json_writer *out)
{
    if (n->kind == PLAN_SCAN || n->kind == PLAN_VIRTUAL)
        json_writer_string(out, "Relation Name",
                           n->kind == PLAN_SCAN ? r->table->name : r->virt->name);
    if (n->kind == PLAN_WITH)
        json_writer_string(out, "CTE Name", r->with->name);
    if (n->kind == PLAN_CALLS && r->calls[0]->kind == BX_FUNC)
        json_writer_string(out, "Function Name", r->calls[0]->func.func->name);
    json_writer_string(out, "Alias", r->alias);
}

/* PostgreSQL reports averages for one loop. */
static void put_measured(const struct node_stats *s, bool timing, struct json_writer *out)
{
    double loops = s->loops == 0 ? 1 : (double)s->loops;

    if (timing)
        json_writer_number(out, "Actual Total Time", (double)s->ns / NS_PER_MS / loops, 3);
    json_writer_number(out, "Actual Rows", (double)s->rows / loops, 0);
    json_writer_number(out, "Actual Loops", (double)s->loops, 0);
}

void explain_node_json(const struct plan *n, const struct explain_options *opts,
                       struct json_writer *out)
{
    json_writer_string(out, "Node Type", node_type(n));
    put_variant(n, out);
    if (relation_of(n) != NULL)
        put_relation(n, relation_of(n), out);
    if (opts->costs) {
        json_writer_number(out, "Startup Cost", explain_startup_cost(n), 2);
        json_writer_number(out, "Total Cost", n->cost, 2);
        json_writer_number(out, "Plan Rows", fmax(n->rows, 1), 0);
        json_writer_number(out, "Plan Width", explain_width(n), 0);
    }
    if (opts->stats != NULL)
        put_measured(&opts->stats[n->id], opts->timing, out);
}
