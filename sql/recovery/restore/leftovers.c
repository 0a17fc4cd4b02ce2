#include "sql/recovery/restore/leftovers.h"

#include <stdlib.h>

#include "sql/catalog/dump_options.h"
#include "sql/recovery/restore/staging.h"
#include "txn/jobs/job_import.h"
#include "txn/jobs/job_task.h"

static const char leftovers_kind[] = "restore cleanup";

/* Returns the id of the job whose staging area the object is, or 0. Release 0.2.0 let users name a
 * database like one, with any number. */
static uint64_t job_of(const struct object *o)
{
    uint64_t id = 0;

    if (o->kind == OBJECT_SCHEMA ? is_staging_name(o->name)
                                 : o->kind == OBJECT_DATABASE && database_is_staged(o) &&
                                       is_staging_database_name(o->name))
        id = strtoull(o->name + strlen(RESTORE_STAGING_PREFIX), NULL, 10);
    return id <= UINT32_MAX ? id : 0;
}

enum status leftovers_note(struct txn_space *space, struct jobs *jobs, struct txn *t,
                           const struct catalog *all, struct err *err)
{
    const struct job_order order = {.kind = leftovers_kind,
                                    .what = "what the source's unfinished restores left"};
    uint64_t highest = 0, id;
    enum status st;

    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++)
        highest = job_of(o) > highest ? job_of(o) : highest;
    if (highest == 0)
        return ST_OK;
    TRY(job_skip_ids(space, highest, err));
    st = job_create(jobs, t, &order, &id, err);
out:
    return st;
}

struct cleanup {
    struct ddl_env env;
    uint64_t job;
    bool has_dropped;
};

/* The restores of this cluster began later than the cleanup, so they have higher ids. */
static enum status drop_one(void *arg, struct txn *t, struct err *err)
{
    struct cleanup *c = arg;
    const struct txn_patience how = {.cancel = c->env.cancel};
    struct txn_schema_lease lease;
    struct catalog *all = NULL;
    enum status st;

    c->has_dropped = false;
    TRY(txn_schema_latest(c->env.space, &how, &lease, err));
    TRY(catalog_cache_current(c->env.cache, &how, &lease, &all, err));
    for (size_t i = 0; i < all->n_objects && !c->has_dropped; i++) {
        const struct object *o = &all->objects[i];
        const struct restore_spec r = {.kind = o->kind == OBJECT_DATABASE ? RESTORE_DATABASE
                                                                          : RESTORE_TABLES,
                                       .database = catalog_home(all, o)};

        if (job_of(o) == 0 || job_of(o) >= c->job)
            continue;
        txn_set_deadline(t, 0); /* a schema change may have to wait for a node that has died */
        TRY(staging_drop(&c->env, t, &r, job_of(o), err));
        c->has_dropped = true;
    }
out:
    catalog_unref(all);
    return st;
}

static enum status run(void *env, struct job_task *task, struct err *err)
{
    struct cleanup c = {.env = *(struct ddl_env *)env, .job = job_task_job(task)->id};
    enum status st;

    c.env.cancel = job_task_stop_flag(task);
    do {
        st = job_task_transact(task, drop_one, &c, err);
    } while (st == ST_OK && c.has_dropped);
    return st;
}

void leftovers_register(struct ddl_env *env)
{
    jobs_register(
        env->jobs,
        &(struct job_kind){.name = leftovers_kind, .arg = env, .run = run, .changes_data = true});
}
