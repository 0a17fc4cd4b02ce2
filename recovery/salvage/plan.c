/* Checks the input, finds the cut, and decides what becomes of each table. */
#include "recovery/salvage/plan.h"

#include "base/check.h"
#include "base/mutant.h"
#include "recovery/salvage/plan_int.h"

enum { LEVELS_MAX = 64 }; /* more than partitions can nest; a report might have a cycle */

struct planner {
    const struct recover_input *in;
    struct recover_plan *plan;
    struct coverage coverage;
    struct {
        ARRAY_OF(struct recover_outcome)
    } excluded; /* tables that the cut ignores, with their interleaved families */
};

static enum status check_same_cluster(const struct recover_report *a,
                                      const struct recover_report *b, struct err *err)
{
    bool have_ids = a->cluster_id[0] != '\0' && b->cluster_id[0] != '\0';

    if (strcmp(a->cluster_name, b->cluster_name) != 0 ||
        (have_ids && strcmp(a->cluster_id, b->cluster_id) != 0)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "nodes %u and %u belong to different clusters", a->node, b->node);
        return err_detail(err, "One is \"%s\" (id %s), the other \"%s\" (id %s).", a->cluster_name,
                          a->cluster_id, b->cluster_name, b->cluster_id);
    }
    if (a->node == b->node)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE, "node %u is given twice",
                       a->node);
    return ST_OK;
}

static void take_report(struct recover_plan *plan, const struct recover_report *r)
{
    tstamp ts = recover_report_catalog_ts(r);
    tstamp best = plan->catalog != NULL ? recover_report_catalog_ts(plan->catalog) : 0;

    if (ts > best || (ts != 0 && ts == best && r->node < plan->catalog->node))
        plan->catalog = r;
    plan->cluster_name = r->cluster_name;
    if (r->cluster_id[0] != '\0')
        plan->cluster_id = r->cluster_id;
    if (r->cluster_version > plan->cluster_version)
        plan->cluster_version = r->cluster_version;
    for (size_t i = 0; i < r->holdings.n; i++)
        if (r->holdings.items[i].applied > plan->newest)
            plan->newest = r->holdings.items[i].applied;
}

static enum status check_survivors(const struct planner *p, struct err *err)
{
    const char *what = p->plan->newest == 0
                           ? "the survivors hold no rows: they are witnesses, or have no replica"
                           : "no survivor has a replica of the catalog";

    if (coverage_has_majority(&p->coverage)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "no majority is lost: %s a quorum of every tablet",
                      p->in->n_reports == 1 ? "this node alone is" : "these nodes are");
        return err_hint(err, "Start %s again. No committed transaction is lost that way.",
                        p->in->n_reports == 1 ? "it" : "them");
    }
    if (p->plan->catalog != NULL || (p->plan->newest != 0 && p->in->backed_up_to != 0))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE, "%s", what);
    return err_hint(err, "Add the other survivors, if there are any. Otherwise only a backup "
                         "helps: run RESTORE CLUSTER on a new cluster.");
}

static const struct recover_outcome *find_family(const struct planner *p, uint32_t root)
{
    for (size_t i = 0; i < p->excluded.n; i++)
        if (p->excluded.items[i].table->root == root)
            return &p->excluded.items[i];
    return NULL;
}

/* Returns 0 unless the table is a partition at `ts`. */
static uint32_t parent_at(const struct recover_report *r, uint32_t id, tstamp ts)
{
    size_t lo = 0, hi = r->tables.n;

    while (lo < hi) {
        size_t mid = lo + (hi - lo) / 2;

        if (r->tables.items[mid].id < id)
            lo = mid + 1;
        else
            hi = mid;
    }
    for (; lo < r->tables.n && r->tables.items[lo].id == id; lo++)
        if (table_exists_at(&r->tables.items[lo], ts))
            return r->tables.items[lo].partition_of;
    return 0;
}

/* A table is given up with those that are its partitions at `ts`, at any depth. */
static const struct recover_outcome *find_excluded(const struct planner *p, uint32_t root,
                                                   tstamp ts)
{
    for (int level = 0; root != 0 && level < LEVELS_MAX; level++) {
        const struct recover_outcome *found = find_family(p, root);

        if (found != NULL)
            return found;
        root = parent_at(p->plan->catalog, root, ts);
    }
    return NULL;
}

static bool has_name(const struct recover_table *t, const char *name)
{
    size_t len = strlen(t->name), tail = strlen(name);

    return tail <= len && strcmp(t->name + len - tail, name) == 0 &&
           (tail == len || t->name[len - tail - 1] == '.');
}

/* A table that was dropped and created again has several ids under one name. All are given up. */
static enum status give_up(struct planner *p, const char *name, struct err *err)
{
    const struct recover_report *r = p->plan->catalog;
    const struct recover_table *found = NULL;

    for (size_t i = 0; r != NULL && i < r->tables.n; i++) {
        const struct recover_table *t = &r->tables.items[i];

        if (!has_name(t, name))
            continue;
        if (found != NULL && strcmp(found->name, t->name) != 0) {
            (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                          "table name \"%s\" is ambiguous", name);
            return err_hint(err, "Write it in full, like %s or %s.", found->name, t->name);
        }
        found = t;
        *ARRAY_PUSH(&p->excluded) = (struct recover_outcome){.table = t, .fate = RECOVER_GIVEN_UP};
    }
    if (found == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_TABLE,
                       "table \"%s\" is not in the survivors' catalog", name);
    return ST_OK;
}

/* The tables of the catalog's report are complete only from here on. */
static tstamp catalog_horizon(struct recover_plan *plan)
{
    struct key_span system = recover_system_span(&plan->mem);
    const struct recover_report *r = plan->catalog;
    tstamp horizon = 1;

    for (size_t i = 0; i < r->holdings.n; i++)
        if (key_span_overlaps(r->holdings.items[i].span, system) &&
            r->holdings.items[i].horizon > horizon)
            horizon = r->holdings.items[i].horizon;
    return horizon;
}

/* Lowers the cut until each table can be read at it. Returns a table that rules out any cut. */
static const struct recover_table *lower_cut(struct planner *p, tstamp floor)
{
    struct recover_plan *plan = p->plan;
    const struct recover_report *r = plan->catalog;
    tstamp before;

    plan->survivors_cut = recover_report_catalog_ts(r);
    plan->limit.node = r->node;
    plan->limit.holding = &r->holdings.items[0];
    plan->limit.table = NULL;
    do {
        before = plan->survivors_cut;
        for (size_t i = 0; i < r->tables.n; i++) {
            const struct recover_table *t = &r->tables.items[i];
            struct coverage_step limit = {0};
            tstamp ts;

            if (!table_exists_at(t, plan->survivors_cut) || t->is_partitioned ||
                find_excluded(p, t->root, plan->survivors_cut) != NULL)
                continue;
            ts = coverage_highest(&p->coverage, t->span, plan->survivors_cut, &limit);
            if (ts < floor)
                return t;
            if (ts == plan->survivors_cut || MUTATED(salvage_without_common_cut))
                continue;
            /* G4. The table sets no limit for the times before it existed. An earlier version of
             * it is checked in its own turn. */
            plan->survivors_cut = ts >= t->from ? ts : t->from - 1;
            plan->limit.node = limit.node;
            plan->limit.holding = limit.holding;
            plan->limit.table = t;
        }
    } while (plan->survivors_cut < before);
    return NULL;
}

/* Returns true if the survivors' cut needs no more tables to be given up than were named. */
static bool find_survivors_cut(struct planner *p)
{
    tstamp floor = catalog_horizon(p->plan);
    size_t n_named = p->excluded.n;
    const struct recover_table *t;

    if (recover_report_catalog_ts(p->plan->catalog) < floor)
        return false;
    while ((t = lower_cut(p, floor)) != NULL) {
        bool held = coverage_is_held(&p->coverage, t->span, p->plan->survivors_cut, floor);

        *ARRAY_PUSH(&p->excluded) = (struct recover_outcome){
            .table = t, .fate = held ? RECOVER_NO_HISTORY : RECOVER_MISSING};
    }
    return p->excluded.n == n_named;
}

/* Lists each table that exists at `ts` or was created later, in its version at `ts` or else its
 * newest one. */
static void list_tables(struct planner *p, tstamp ts)
{
    const struct recover_report *r = p->plan->catalog;

    for (size_t i = 0, end; i < r->tables.n; i = end) {
        struct recover_outcome o = {.table = &r->tables.items[i], .fate = RECOVER_TOO_NEW};
        const struct recover_outcome *excluded = find_excluded(p, o.table->root, ts);

        for (end = i; end < r->tables.n && r->tables.items[end].id == r->tables.items[i].id; end++)
            if (table_exists_at(&r->tables.items[end], ts))
                o = (struct recover_outcome){.table = &r->tables.items[end], .fate = RECOVER_KEPT};
        if (o.fate == RECOVER_TOO_NEW && o.table->until != TSTAMP_MAX)
            continue; /* dropped */
        if (o.fate == RECOVER_KEPT && excluded != NULL &&
            (excluded->fate != RECOVER_GIVEN_UP || p->plan->method != RECOVER_BACKUP))
            o.fate = excluded->fate;
        *ARRAY_PUSH(&p->plan->tables) = o;
    }
}

static void decide(struct planner *p)
{
    struct recover_plan *plan = p->plan;
    tstamp backup = p->in->backed_up_to;
    bool possible = plan->catalog != NULL && find_survivors_cut(p), catalog_reaches;

    if (possible && plan->survivors_cut > backup) {
        plan->method = RECOVER_FULL;
        plan->cut = plan->survivors_cut;
    } else {
        plan->method = backup != 0 ? RECOVER_BACKUP : RECOVER_IMPOSSIBLE;
        plan->cut = backup;
    }
    if (plan->catalog == NULL)
        return;
    catalog_reaches =
        plan->cut >= catalog_horizon(plan) && plan->cut <= recover_report_catalog_ts(plan->catalog);
    list_tables(p, catalog_reaches ? plan->cut : plan->survivors_cut);
    if (plan->method == RECOVER_FULL)
        plan_assign_cut(plan, &p->coverage, p->excluded.n == 0 ? backup : 0);
    if (catalog_reaches)
        plan_assign_later(plan, &p->coverage);
}

enum status recover_plan(const struct recover_input *in, struct recover_plan *out, struct err *err)
{
    struct planner p = {.in = in, .plan = out};
    enum status st;

    ASSERT(in->n_reports > 0);
    *out = (struct recover_plan){.cluster_id = "", .backed_up_to = in->backed_up_to};
    arena_init(&out->mem, 0);
    for (size_t i = 0; i < in->n_reports; i++) {
        for (size_t k = 0; k < i; k++)
            TRY(check_same_cluster(&in->reports[k], &in->reports[i], err));
        take_report(out, &in->reports[i]);
    }
    p.coverage = (struct coverage){in->reports, in->n_reports, out->catalog};
    TRY(check_survivors(&p, err));
    for (size_t i = 0; i < in->n_lose; i++)
        TRY(give_up(&p, in->lose[i], err));
    decide(&p);
    plan_sign(out);
out:
    ARRAY_FINI(&p.excluded);
    return st;
}

void recover_plan_fini(struct recover_plan *p)
{
    ARRAY_FINI(&p->tables);
    ARRAY_FINI(&p->pieces);
    ARRAY_FINI(&p->later);
    arena_fini(&p->mem);
}
