/* TRUNCATE. */
#include "sql/catalog/matview.h"
#include "sql/catalog/partition.h"
#include "sql/ddl/ddl_int.h"
#include "sql/ddl/ddl_interleave.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/ddl/ddl_replication.h"
#include "sql/ddl/ddl_writers.h"
#include "sql/limits.h"
#include "sql/reject.h"

static enum status restart_identity(struct change *c, uint32_t table, struct err *err)
{
    struct sequence_option restart = {.kind = SEQUENCE_RESTART};
    struct sequence_options options = {&restart, 1};

    for (size_t i = 0; i < c->catalog->n_objects; i++) {
        const struct object *o = &c->catalog->objects[i];
        enum status st = ST_OK;

        if (o->sequence == NULL || o->sequence->owner != table)
            continue;
        if (!ddl_is_free(c))
            st = ddl_check_owner(c, o, err);
        if (st == ST_OK)
            st = ddl_restart_sequence(c, o, &options, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

/* The table gets new index ids, so the rows under the old ones are never read again. */
static enum status truncate(struct change *c, const struct table *t, struct err *err)
{
    struct table *copy = table_copy(c, t, 0);
    struct index *indexes = (struct index *)(uintptr_t)copy->indexes; /* our own copy */
    uint32_t id;
    enum status st = ST_OK;

    TRY(ddl_check_no_events(c, t, "TRUNCATE", err));
    TRY(ddl_absorb_builds(c, copy, err));
    c->truncates = true;
    for (size_t k = 0; k < t->n_indexes; k++)
        TRY(ddl_forget(c, t, t->indexes[k].id, err));
    copy->n_truncations += t->changes;
    TRY(ddl_take_index_ids(c, copy, copy->n_indexes, &id, err));
    for (size_t k = 0; k < copy->n_indexes; k++)
        indexes[k].id = id++;
    TRY(put_table(c, copy, err));
out:
    return st;
}

struct truncated {
    const struct table **list;
    size_t *n;
};

static bool is_truncated(const struct truncated *all, uint32_t id)
{
    for (size_t i = 0; i < *all->n; i++) {
        if (all->list[i]->id == id)
            return true;
    }
    return false;
}

static void add_truncated(void *arg, const struct object *o)
{
    const struct truncated *all = arg;

    if (!is_truncated(all, o->id))
        all->list[(*all->n)++] = o->table;
}

enum status change_truncate(struct change *c, const void *arg, struct err *err)
{
    const struct truncate_stmt *s = arg;
    const struct table **list =
        arena_alloc(c->mem, (s->tables.n + c->catalog->n_tables) * sizeof *list);
    size_t n = 0;
    struct truncated all = {list, &n};
    bool skips = false;
    enum status st = ST_OK;

    for (size_t i = 0; i < s->tables.n; i++) {
        const struct object *o = ddl_find(c, &s->tables.items[i]);
        const struct table *t = o == NULL || object_is_matview(o) ? NULL : o->table;

        TRY(limit_time(c->env->env, err));
        TRY(ddl_check_schema(c->catalog, &s->tables.items[i], err));
        if (t == NULL && o != NULL)
            return reject_not_a_table(s->tables.items[i].name, 0, err);
        if (t == NULL)
            return reject_at(err, s->tables.items[i].pos, SQLSTATE_UNDEFINED_TABLE,
                             "relation \"%s\" does not exist", s->tables.items[i].name);
        TRY(ddl_check_table(c, t, RIGHT_TRUNCATE, err));
        if (s->tables.items[i].only && t->partitioning != NULL)
            return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                           "cannot truncate only a partitioned table");
        add_truncated(&all, o);
        partition_each(c->catalog, t, add_truncated, &all);
    }
    if (n == 1 && !s->restart_identity)
        TRY(ddl_skips_truncate(c, list[0], &skips, err));
    if (skips)
        return ST_OK;
    for (size_t i = 0; i < n; i++)
        TRY(ddl_truncated_too(c, list[i], list, &n, s->cascade, err));
    for (size_t i = 0; i < n; i++)
        if (!is_truncated(&all, list[i]->partition_of))
            TRY(ddl_check_table(c, list[i], RIGHT_TRUNCATE, err));
    if (s->restart_identity) /* open writers may still need the sequences */
        TRY(ddl_await_writers(c, list, n, TABLE_EXCLUSIVE, err));
    TRY(ddl_record_truncation(c, s, list, n, err));
    for (size_t i = 0; i < n; i++) {
        TRY(truncate(c, list[i], err));
        if (s->restart_identity)
            TRY(restart_identity(c, list[i]->id, err));
    }
    for (size_t i = 0; i < n; i++)
        TRY(ddl_follow_parents(c, list[i], err));
out:
    return st;
}
