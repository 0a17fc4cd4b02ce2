/* ANALYZE, and the same without being asked: statistics for the planner. */
#include "sql/services/session_analyze.h"

#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/rules_in_force.h"
#include "sql/limits.h"
#include "sql/reject.h"
#include "sql/services/stats/stats_gather.h"
#include "txn/admin/shown.h"
#include "txn/run.h"

enum {
    ROUND_S = 10,     /* between two looks at what other nodes know, and at what has changed */
    READ_S = 5,       /* how long such a look may take */
    EXPRESSION_S = 2, /* for a table's indexed expressions, unless a statement has asked */
    CHANGED_MIN = 500,
    REST = 20 /* times as long as a round took: tables may be large, and change all the time */
};
#define CHANGED_SHARE 0.1 /* of the rows: then what is known of them is too old */

static enum status write_stats(struct sql_database *db, const struct txn_patience *how,
                               txn_body *body, void *arg, struct err *err)
{
    return txn_run(db->opts.space, (struct txn_work){body, arg, .idempotent = true}, how, err);
}

static enum status put_stats(struct txn *t, void *arg, struct err *err)
{
    return stats_put(t, arg, err);
}

static enum status delete_stats(struct txn *t, void *arg, struct err *err)
{
    return stats_delete(t, *(const uint32_t *)arg, err);
}

/* Positions of the columns, by their ids: a block may see another version of the table. */
static size_t find_columns(const struct table *t, const uint32_t *ids, size_t n, uint16_t *out)
{
    size_t found = 0;

    for (uint16_t c = 0; c < t->n_columns; c++) {
        for (size_t i = 0; i < n; i++) {
            if (t->columns[c].id == ids[i]) {
                out[found++] = c;
                break;
            }
        }
    }
    return found;
}

static bool has_values(const struct table_stats *s)
{
    for (size_t i = 0; s != NULL && i < s->n_columns; i++)
        if (s->columns[i].n_common > 0 || s->columns[i].n_bounds > 0)
            return true;
    return false;
}

/* Numbers alone are left. */
static void forget_values(struct table_stats *s)
{
    for (size_t i = 0; i < s->n_columns; i++)
        s->columns[i].n_common = s->columns[i].n_bounds = 0;
}

/* Statistics lie where the catalog does: values that must not be there are forgotten, also those from before a policy said so. */
static enum status keep_residency(struct sql_database *db, const struct catalog *catalog,
                                  const struct table *t, const struct txn_patience *how,
                                  struct err *err)
{
    const struct table_stats *known = stats_cache_get(db->stats, t->id);
    struct table_stats less;
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    if (has_values(known) && place_has_residency(catalog, t)) {
        less = *known;
        less.columns = arena_alloc(&mem, known->n_columns * sizeof *less.columns);
        memcpy(less.columns, known->columns, known->n_columns * sizeof *less.columns);
        forget_values(&less);
        less.made++; /* so that all nodes read them */
        st = write_stats(db, how, put_stats, &less, err);
    }
    stats_unref(known);
    arena_fini(&mem);
    return st;
}

/* The expressions of complete indexes, by column; NULL if there are none or they cannot be bound. */
static const struct bx **indexed_expressions(const struct bind_options *opts, const struct table *t)
{
    const struct bx **out;
    struct row_value *values;
    size_t n;

    if (!table_has_computed(t) || bind_computed(opts, t, 0, &values, &n, NULL) != ST_OK)
        return NULL;
    out = arena_zalloc(opts->mem, t->n_columns * sizeof(struct bx *));
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < t->n_indexes; k++) {
            const struct index *ix = &t->indexes[k];

            if (ix->state == INDEX_PUBLIC && !ix->partial && index_has_part(ix, values[i].column))
                out[values[i].column] = values[i].value;
        }
    }
    return out;
}

/* At a timestamp of its own. A table that is not there, or not yet, is passed over. n 0: all columns. */
static enum status analyze(struct sql_database *db, const struct txn_patience *how, uint32_t table,
                           const uint32_t *columns, size_t n, int64_t expression_ns,
                           bool *out_missing, struct err *err)
{
    struct stats_gather_options o = {.memory = db->opts.statement_memory / 4,
                                     .expression_ns = expression_ns};
    struct catalog *catalog = NULL;
    struct txn *txn = NULL;
    struct table_stats made = {0};
    struct func_user owner = {0};
    struct func_env env = {
        .user = &owner, .cancel = how->cancel, .deadline_mono_ns = how->deadline_mono_ns};
    const struct table *t;
    struct arena mem;
    uint16_t *places;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    TRY(catalog_cache_consistent(db->cache, db->opts.space, how, &txn, &catalog, err));
    t = catalog_table_by_id(catalog, table);
    if (out_missing != NULL)
        *out_missing = t == NULL;
    if (t == NULL || t->partitioning != NULL)
        goto out;
    places = arena_alloc(&mem, (t->n_columns + 1) * sizeof *places);
    o.txn = txn;
    o.columns = places;
    o.n_columns = find_columns(t, columns, n, places);
    if (n > 0 && o.n_columns == 0)
        goto out;
    owner = roles_owner_of(catalog, t, NULL);
    env.enums = &catalog->enums;
    func_env_set_time(&env, txn_now(db->opts.space));
    (void)catalog_use_text_rules(catalog);
    o.env = &env;
    if (n == 0)
        o.expressions = indexed_expressions(
            &(struct bind_options){.catalog = catalog, .env = &env, .mem = &mem}, t);
    st = stats_gather(&o, t, &mem, &made, err);
    if (st == ST_RETRY && o.expressions != NULL && expression_ns != 0) {
        o.expressions = NULL; /* an owner's code must not hold up the tables of others */
        st = stats_gather(&o, t, &mem, &made, err);
    }
    TRY(st);
    TRY(txn_answer(txn, err));
    if (place_has_residency(catalog, t))
        forget_values(&made);
    TRY(write_stats(db, how, put_stats, &made, err));
    if (n == 0)
        st = stats_cache_put(db->stats, &made, err);
out:
    txn_free(txn);
    catalog_unref(catalog);
    arena_fini(&mem);
    return st;
}

/* ANALYZE */

static enum status column_ids(const struct table *t, const struct ident_list *names, uint32_t *out,
                              struct err *err)
{
    for (size_t i = 0; i < names->n; i++) {
        int column = table_column(t, names->items[i].name);

        if (column < 0)
            return reject_no_column_of(names->items[i].name, t->name, 0, err);
        out[i] = t->columns[column].id;
        for (size_t k = 0; k < i; k++) {
            if (out[k] == out[i])
                return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_COLUMN,
                               "column \"%s\" of relation \"%s\" appears more than once",
                               names->items[i].name, t->name);
        }
    }
    return ST_OK;
}

/* It is for the owner of the table or of the database; others are warned. */
static bool may_analyze(struct session *s, const struct table *t)
{
    struct object table = object_of_table(t), database = rights_database(s->catalog);

    if (session_check_owner(s, &table, NULL) == ST_OK ||
        session_check_owner(s, &database, NULL) == ST_OK)
        return true;
    session_notice(s, SQLSTATE_WARNING, "WARNING",
                   "skipping \"%s\" --- only table or database owner can analyze it", t->name);
    return false;
}

/* A partitioned table has no statistics of its own. */
static enum status analyze_tree(struct session *s, const struct txn_patience *how,
                                const struct table *t, const struct ident_list *columns,
                                struct err *err)
{
    uint32_t ids[CATALOG_COLUMNS_MAX];
    bool missing = false;
    enum status st;

    if (!may_analyze(s, t))
        return ST_OK;
    TRY(column_ids(t, columns, ids, err));
    if (t->partitioning == NULL) {
        st = analyze(s->db, how, t->id, ids, columns->n, 0, &missing, err);
        if (missing && !catalog_is_temp(t->id))
            session_notice(s, SQLSTATE_WARNING, "WARNING",
                           "skipping \"%s\" --- analyze it after its creation has committed",
                           t->name);
        return st;
    }
    for (size_t i = 0; i < t->partitioning->n; i++)
        TRY(analyze_tree(s, how, catalog_table_by_id(s->catalog, t->partitioning->items[i].table),
                         columns, err));
out:
    return st;
}

static enum status analyze_named(struct session *s, const struct txn_patience *how,
                                 const struct analyzed *a, struct err *err)
{
    const struct object *o = names_find(s->catalog, s->env.path, &a->table);
    enum status st;

    TRY(names_check_usage(s->catalog, s->env.path, a->table.schema, err));
    if (o == NULL)
        return names_missing(&a->table, err);
    if (o->table == NULL) {
        session_notice(s, SQLSTATE_WARNING, "WARNING",
                       "skipping \"%s\" --- cannot analyze non-tables or special system tables",
                       o->name);
        return ST_OK;
    }
    st = analyze_tree(s, how, o->table, &a->columns, err);
out:
    return st;
}

enum status session_analyze(struct session *s, const struct analyzed_list *tables, struct err *err)
{
    struct txn_patience how = {session_deadline(s), &s->cancel};
    bool names_columns = false; /* the statistics of the other columns have to be read */
    enum status st = ST_OK;

    TRY(session_catalog(s, err));
    for (size_t i = 0; i < tables->n; i++) {
        TRY(limit_time(&s->env, err));
        TRY(analyze_named(s, &how, &tables->items[i], err));
        names_columns |= tables->items[i].columns.n > 0;
    }
    for (size_t i = 0; tables->n == 0 && i < s->catalog->n_tables; i++) {
        if (may_analyze(s, s->catalog->tables[i]))
            TRY(analyze(s->db, &how, s->catalog->tables[i]->id, NULL, 0, 0, NULL, err));
    }
    if (names_columns)
        st = stats_cache_refresh(s->db->stats, &how, err);
out:
    return st;
}

/* By itself */

static bool is_due(struct sql_database *db, uint32_t table)
{
    const struct table_stats *known = stats_cache_get(db->stats, table);
    double rows = known == NULL ? 0 : known->rows;

    stats_unref(known);
    return (double)stats_cache_written(db->stats, table) > CHANGED_MIN + CHANGED_SHARE * rows;
}

static enum status forget_dropped(struct sql_database *db, const struct catalog *catalog,
                                  const struct txn_patience *how, struct err *err)
{
    enum status st = ST_OK;

    for (uint32_t id = 0; stats_cache_next(db->stats, &id);) {
        if (catalog_table_by_id(catalog, id) == NULL)
            TRY(write_stats(db, how, delete_stats, &id, err));
    }
out:
    return st;
}

/* An object that is newer than the catalog may exist. */
static bool may_exist(const void *catalog, struct usage_key key)
{
    const struct catalog *c = catalog;
    uint32_t id = key.table != 0 ? key.table : key.database;
    const struct object *o = catalog_object_by_id(c, id);

    if (o == NULL)
        return id == CATALOG_THE_DATABASE || c->n_objects == 0 ||
               id > c->objects[c->n_objects - 1].id;
    return key.index == 0 || key.index >= o->table->next_index_id ||
           table_index_by_id(o->table, key.index) != NULL;
}

static enum status look_around(struct sql_database *db, const bool *stop, struct err *err)
{
    struct txn_patience how = {mono_now() + READ_S * (int64_t)NS_PER_S, stop};
    struct catalog *catalog = NULL;
    struct txn_schema_lease lease;
    enum status st;

    TRY(stats_cache_refresh(db->stats, &how, err));
    TRY(catalog_cache_current(db->cache, &how, &lease, &catalog, err));
    TRY(forget_dropped(db, catalog, &how, err));
    usage_prune(db->usage, may_exist, catalog);
    how.deadline_mono_ns = 0;
    for (size_t i = 0; i < catalog->n_tables; i++) {
        TRY(keep_residency(db, catalog, catalog->tables[i], &how, err));
        if (!is_due(db, catalog->tables[i]->id))
            continue;
        TRY(analyze(db, &how, catalog->tables[i]->id, NULL, 0, EXPRESSION_S * (int64_t)NS_PER_S,
                    NULL, err));
    }
out:
    catalog_unref(catalog);
    return st;
}

int64_t analyze_round(struct sql_database *db, const bool *stop)
{
    int64_t start = mono_now(), rest;
    struct err err;

    (void)look_around(db, stop, &err); /* without a leader now: the next round is soon */
    rest = REST * (mono_now() - start);
    return rest > ROUND_S * (int64_t)NS_PER_S ? rest : ROUND_S * (int64_t)NS_PER_S;
}
