#include "sql/ddl/ddl_pending.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/ddl/ddl_busy.h"
#include "sql/ddl/ddl_int.h"

void pending_builds_clear(struct pending_builds *p)
{
    if (p->items != NULL) /* free(NULL) takes the allocator's slow path */
        free(p->items);
    *p = (struct pending_builds){0};
}

enum status ddl_start_build(struct change *c, const struct table *t, const struct index *ix,
                            uint32_t replaced_id, struct err *err)
{
    struct pending_builds *p = c->env->pending_builds;

    if (c->env->txn == NULL)
        return ddl_create_build(c, t, ix, replaced_id, err);
    p->items = xrealloc(p->items, (p->n + 1) * sizeof *p->items);
    p->items[p->n++] = (struct pending_build){t->id, ix->id, replaced_id, 0};
    return ST_OK;
}

bool pending_builds_has_new(const struct pending_builds *p, uint32_t table_id, uint32_t index_id)
{
    for (size_t i = 0; i < p->n; i++) {
        if (p->items[i].table_id == table_id && p->items[i].index_id == index_id)
            return p->items[i].replaced_id == 0;
    }
    return false;
}

static const struct pending_build *find_pending(const struct change *c, const struct table *t,
                                                const struct index *ix)
{
    const struct pending_builds *p = c->env->pending_builds;

    for (size_t i = 0; c->env->txn != NULL && i < p->n; i++) {
        if (p->items[i].table_id == t->id && p->items[i].index_id == ix->id)
            return &p->items[i];
    }
    return NULL;
}

bool ddl_index_counts(const struct change *c, const struct table *t, const struct index *ix)
{
    const struct pending_build *b = find_pending(c, t, ix);

    return ix->state == INDEX_PUBLIC || (b != NULL && b->replaced_id == 0);
}

enum status ddl_absorb_builds(struct change *c, struct table *copy, struct err *err)
{
    for (size_t i = copy->n_indexes; i-- > 0;) {
        struct index *ix = (struct index *)(uintptr_t)&copy->indexes[i]; /* our own copy */
        const struct pending_build *b = find_pending(c, copy, ix);

        if (ix->state == INDEX_PUBLIC || ix->n_parts == 0)
            continue;
        if (b == NULL) {
            ddl_note_busy(c->env, copy->id);
            return err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                           "index \"%s\" of table \"%s\" is being built", ix->name, copy->name);
        }
        if (b->replaced_id != 0) /* the index that it would replace is written anew, too */
            ddl_remove_index(copy, ix);
        else
            ix->state = INDEX_PUBLIC;
    }
    return ST_OK;
}

enum status pending_builds_create_jobs(struct pending_builds *p, const struct ddl_env *env,
                                       const struct catalog *c, struct err *err)
{
    struct arena mem;
    struct ddl_env patient = *env;
    struct change change = {.mem = &mem, .txn = env->txn, .env = &patient};
    enum status st = ST_OK;

    patient.lock_timeout_ns = 0; /* a timeout would undo an index whose creation has committed */
    arena_init(&mem, 0);
    for (size_t i = 0; i < p->n; i++) {
        struct pending_build *b = &p->items[i];
        const struct table *t = catalog_table_by_id(c, b->table_id);
        const struct index *ix = table_index_by_id(t, b->index_id);

        if (ix == NULL || ix->state == INDEX_PUBLIC)
            continue;
        if (b->replaced_id == 0) /* else the old index has kept long keys out */
            TRY(ddl_exclude_long_keys(&change, t, ix, err));
        TRY(ddl_create_build(&change, t, ix, b->replaced_id, err));
        b->job = change.job;
    }
out:
    arena_fini(&mem);
    return st;
}

void pending_builds_wait(const struct pending_builds *p, const struct ddl_env *env)
{
    for (size_t i = 0; i < p->n; i++) {
        struct err why;

        if (p->items[i].job == 0 || ddl_watch(env, p->items[i].job, &why) == ST_OK)
            continue;
        ddl_notice(env, SQLSTATE_WARNING, "WARNING",
                   "the transaction is committed, but its index build (job %llu, see SHOW JOBS) "
                   "has not completed: %s",
                   (unsigned long long)p->items[i].job, why.msg);
    }
}
