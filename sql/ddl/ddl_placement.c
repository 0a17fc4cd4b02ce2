/* SET PLACEMENT, RESET PLACEMENT: a policy is proven against the nodes that there are before anything changes. */
#include "placement/core/survive.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/snapshot.h"
#include "sql/catalog/wanted.h"
#include "sql/ddl/ddl_index_layout.h"
#include "sql/ddl/ddl_int.h"
#include "sql/reject.h"
#include "txn/admin/map.h"

static enum status check_place(const struct placement_stmt *s, const struct place *p,
                               struct err *err)
{
    if (p->table != NULL && catalog_is_temp(p->table->id))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "table \"%s\" is temporary and is not stored in a tablet", p->table->name);
    if (p->index == NULL && p->table != NULL && p->table->n_levels > 0)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                       "table \"%s\" is interleaved in its parent", p->table->name);
    if (s->policy != NULL && s->policy->history_s != 0 && (p->index != NULL || s->value != NULL))
        return reject_at(err, s->policy->history_position, SQLSTATE_INVALID_PARAMETER_VALUE,
                         "history can be set only for a whole table, not for an index or for rows");
    if (s->policy != NULL && s->policy->history_s != 0 && p->database != 0) {
        (void)reject_at(err, s->policy->history_position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "history cannot be set for this database");
        return err_hint(err, "Set it for its tables, or for database " CATALOG_DATABASE_NAME
                             ", from which all databases inherit it.");
    }
    if (p->index == NULL || !p->index->primary)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                  "the rows of table \"%s\" are stored in index \"%s\"", p->table->name,
                  p->index->name);
    return err_hint(err, "Use ALTER TABLE ... %s PLACEMENT.", s->policy != NULL ? "SET" : "RESET");
}

/* IF EXISTS */
static bool is_missing(const struct change *c, const struct placement_stmt *s)
{
    struct place p;
    struct err why;

    if (!s->if_exists || place_find(c->named, c->env->env->path, &s->of, &p, &why) == ST_OK ||
        strcmp(why.sqlstate, SQLSTATE_UNDEFINED_TABLE) != 0)
        return false;
    ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "relation \"%s\" does not exist, skipping",
               s->of.name.name);
    return true;
}

enum status ddl_check_reachable(struct change *c, const struct place *p,
                                const struct policy *policy, struct err *err)
{
    const struct topology_source *from = c->env->env->topology;
    struct uses *before = ddl_begin_search(c);
    struct wanted_range *keys;
    struct topology t;
    size_t n;
    enum status st;

    TRY(catalog_keys_of(c->named, p, c->mem, &keys, &n, err));
    from->look(from->arg, c->mem, &t); /* there are nodes: the policy was proven */
    st = wanted_check_reachable(&t, keys, n, policy, err);
out:
    ddl_end_search(c, before);
    return st;
}

enum status ddl_keep_history(struct change *c, const struct table *t, const char *was,
                             const char *policy, struct err *err)
{
    int64_t ns = place_history_ns(policy);

    if (ns == place_history_ns(was) ||
        (t != NULL && (t->history_ns != 0 || t->n_levels > 0 || catalog_is_temp(t->id))))
        return ST_OK;
    return catalog_keep(c->txn, t != NULL ? t->id : 0, ns, err);
}

struct request {
    const struct placement_stmt *s;
    bool *out_separates; /* the change only gives an interleaved index a range of its own */
};

static enum status change(struct change *c, const void *arg, struct err *err)
{
    const struct request *q = arg;
    const struct placement_stmt *s = q->s;
    const struct txn_patience how = ddl_patience(c->env);
    struct buf text = {0};
    char key[PLACE_KEY_MAX];
    struct place p;
    enum status st = ST_OK;

    *q->out_separates = false;
    if (is_missing(c, s))
        return ST_OK;
    TRY(ddl_check_schema(c->catalog, &s->of.name, err));
    TRY(place_find(c->named, c->env->env->path, &s->of, &p, err));
    if (s->of.kind == PLACED_DATABASE)
        TRY(ddl_find_database(c, s->of.name.name, &(struct object){0}, err));
    TRY(check_place(s, &p, err));
    if (p.database != 0 && s->policy != NULL)
        TRY(cluster_require(c->env->space, FEATURE_DATABASE_OPTIONS, &how, err));
    if (c->env->txn == NULL) /* a policy may shorten a history, or move replicas off full disks */
        txn_frees_room(c->txn);
    if (s->policy != NULL) {
        policy_print(s->policy, &text);
        text.ptr[text.len - 1] = '\0'; /* in place of the last line's end */
    }
    if (s->value != NULL) {
        st = ddl_place_rows(c, s, p.table, (const char *)text.ptr, err);
        goto out;
    }
    if (place_drops_residency(c->named, &p, (const char *)text.ptr)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "table \"%s\" has a residency that the policy for its index would violate",
                      p.table->name);
        st = err_hint(err, "An index contains values from the table's rows. Give it a residency "
                           "(...) with the same regions or a subset of them.");
        goto out;
    }
    if (s->policy != NULL)
        TRY(ddl_check_reachable(c, &p, s->policy, err));
    if (s->policy != NULL && p.index != NULL && p.index->n_levels > 0) {
        const struct table *t = catalog_table_by_id(c->catalog, p.table->id);

        *q->out_separates = true;
        st = ddl_separate_index(c, t, table_index_by_id(t, p.index->id), err);
        goto out;
    }
    if (p.index == NULL)
        TRY(ddl_keep_history(c, p.table, place_own(c->named, &p), (const char *)text.ptr, err));
    place_key(&p, key);
    st = ddl_put_text(c, OBJECT_PLACEMENT, place_stands_in(&p), key, (const char *)text.ptr, err);
out:
    buf_fini(&text);
    return st;
}

/* Of any tablet: which ones the policy is for is known only to whoever moves them. */
static bool has_replicas_outside(const struct topology *t, const struct policy *p)
{
    for (size_t i = 0; i < t->n_replicas && p->residency.n > 0; i++) {
        size_t at = topology_find(t, t->replicas[i].node);

        if (at < t->n && policy_find(&p->residency, t->nodes[at].at.region) == NULL)
            return true;
    }
    return false;
}

static enum status prove(const struct ddl_env *env, const struct policy *p, bool *out_outside,
                         struct err *err)
{
    const struct topology_source *from = env->env->topology;
    struct topology t = {0};
    struct arena mem;
    enum status st;

    arena_init(&mem, env->memory);
    if (from != NULL)
        from->look(from->arg, &mem, &t);
    topology_note_drained(&t);
    st = policy_prove(&t, p, err);
    *out_outside = has_replicas_outside(&t, p);
    arena_fini(&mem);
    return st;
}

/* Tablets are split later, so the borders count even if no tablet has them yet. */
enum status ddl_check_tablets(struct change *c, struct err *err)
{
    const struct txn_patience how = ddl_patience(c->env);
    size_t max = c->env->tablets_max, n_before = 0, n_after = 0;
    struct catalog *before, *after = NULL;
    struct catalog_writes w;
    struct uses *watching;
    bool exceeds;
    enum status st;

    if (max == 0 || c->claims == NULL)
        return ST_OK;
    watching = watch_into(c->watch, NULL); /* or the change would lock all placed tables */
    before = catalog_of_database(c->named, 0);
    TRY(catalog_written(c->txn, c->mem, &w, err));
    catalog_writes_since(&w, &c->earlier);
    TRY(catalog_with_writes(before, &w, &after, err));
    TRY(catalog_count_borders(before, &n_before, err));
    TRY(catalog_count_borders(after, &n_after, err));
    exceeds = n_after > n_before && n_after >= max;
    if (n_after > n_before && !exceeds)
        TRY(map_exceeds(c->env->space, n_after - n_before, max, &how, &exceeds, err));
    if (!exceeds)
        goto out;
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                  "placement policies would give the cluster more than %zu tablets", max);
    st = err_hint(err, "Place fewer tables or values, or raise --max-tablets. A superuser may "
                       "exceed this limit.");
out:
    watch_into(c->watch, watching);
    catalog_unref(after);
    catalog_unref(before);
    return st;
}

enum status ddl_set_placement(const struct ddl_env *env, const struct placement_stmt *s,
                              tstamp *out_ts, struct err *err)
{
    bool outside = false, separates;
    const struct request q = {s, &separates};
    uint64_t job;
    enum status st;

    if (s->policy != NULL)
        TRY(prove(env, s->policy, &outside, err));
    do {
        TRY(ddl_change(env, change, &q, &job, out_ts, err));
        if (separates)
            TRY(ddl_wait(env, job, err));
    } while (separates);
    if (outside)
        ddl_notice(
            env, SQLSTATE_OK, "NOTICE",
            "the residency takes effect once the tablets have moved (meridian placement watch); "
            "rows written before then remain in the files of the nodes that hold them now");
out:
    return st;
}
