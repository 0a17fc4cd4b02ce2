/* What a restore takes of the cluster, and its limits for roles that are not superusers. */
#include "base/memory_pool.h"
#include "sql/catalog/definition_size.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/wanted.h"
#include "sql/recovery/table_restore.h"
#include "txn/admin/map.h"

/* An owner's code can keep a restore running for as long as it likes. So owners together leave
 * threads for the operator's restores. */
enum { RESTORES_PER_DATABASE_MAX = 4, RESTORES_MAX = JOBS_TASKS_PER_KIND - 4 };
/* A restore holds each definition many times: in catalogs, in its script, and to compare them. */
enum { COPIES_OF_DEFINITIONS = 10 };

enum status table_restore_check_share(struct txn *t, const struct restore_spec *r, struct err *err)
{
    struct restore_spec other;
    struct job *jobs;
    struct arena mem;
    size_t n = 0, n_own = 0, n_all = 0;
    enum status st;

    arena_init(&mem, 0);
    TRY(jobs_list(t, TXN_LOCK_SHARED, &mem, &jobs, &n, err));
    for (const struct job *job = jobs; job < jobs + n; job++) {
        if (job_ended(job) || strcmp(job->kind, TABLE_RESTORE_JOB_KIND) != 0)
            continue;
        n_all++;
        n_own += restore_spec_decode(job->args, &mem, &other, NULL) == ST_OK &&
                 other.kind != RESTORE_DATABASE && other.database == r->database;
    }
    if (n_own < RESTORES_PER_DATABASE_MAX && n_all < RESTORES_MAX)
        goto out;
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                  "%zu restores are already running in this %s",
                  n_all < RESTORES_MAX ? n_own : n_all,
                  n_all < RESTORES_MAX ? "database" : "cluster");
    st = err_hint(err, "Wait for one to end, or cancel it. See SHOW JOBS.");
out:
    arena_fini(&mem);
    return st;
}

/* Returns the most tablets that the table's own policies can need. */
static size_t count_borders(const struct catalog *c, const struct table *t)
{
    const struct placed_rows *rows = place_rows(c, t);
    size_t n = place_own(c, &(struct place){.table = t}) != NULL;

    for (size_t i = 0; i < t->n_indexes; i++)
        n += (rows != NULL ? rows->n : 0) +
             (place_own(c, &(struct place){.table = t, .index = &t->indexes[i]}) != NULL);
    return 2 * n;
}

enum status table_restore_check_tablets(const struct session *s, const struct catalog *then,
                                        const struct restore_spec *r, struct err *err)
{
    const struct txn_patience how = session_patience(s);
    size_t max = s->db->opts.tablets_max, n_new = 0, n_old = 0;
    struct catalog *all = catalog_of_database(s->catalog, 0);
    bool exceeds = false;
    enum status st = ST_OK;

    for (size_t i = 0; i < r->n_tables && r->kind != RESTORE_REPLACE && !r->drop_placement; i++)
        n_new += count_borders(then, catalog_table_by_id(then, r->tables[i].source));
    if (max == 0 || n_new == 0)
        goto out;
    TRY(catalog_count_borders(all, &n_old, err)); /* their splits may be yet to come */
    TRY(map_exceeds(s->db->opts.space, n_new, max, &how, &exceeds, err));
    if (!exceeds && n_old + n_new < max)
        goto out;
    (void)err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                  "placement policies would give the cluster more than %zu tablets", max);
    st = err_hint(err, "Restore WITH (placement = 'drop'), or ask a superuser.");
out:
    catalog_unref(all);
    return st;
}

/* Triggers, policies and comments stand in the object that they belong to. */
static size_t size_of_definitions(const struct catalog *then, const struct restore_spec *r)
{
    size_t bytes = 0;

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (r->kind == RESTORE_DATABASE
                ? catalog_home(then, o) != 0
                : restore_creates(r, then, o) || restore_spec_has(r, o->schema))
            bytes += o->row_size;
    }
    return bytes;
}

size_t table_restore_memory(const struct catalog *then, const struct restore_spec *r)
{
    return COPIES_OF_DEFINITIONS * size_of_definitions(then, r);
}

enum status table_restore_check_definitions(const struct session *s, const struct catalog *then,
                                            const struct restore_spec *r, struct err *err)
{
    struct catalog *all;
    enum status st;

    if (!memory_pool_admits(0, table_restore_memory(then, r)))
        return memory_pool_refuse(err);
    if (r->kind != RESTORE_TABLES)
        return ST_OK;
    all = catalog_of_database(s->catalog, 0);
    st = definitions_check_room(all, s->database, size_of_definitions(then, r),
                                s->db->opts.definitions_max, err);
    catalog_unref(all);
    return st;
}
