#include "sql/session/loaded_tables.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "sql/bind/routine.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/roles.h"
#include "sql/services/locks/advisory.h"
#include "sql/session/session_int.h"

struct loaded_tables {
    struct advisory_holder me;
    struct uses ids;
};

struct holding {
    struct session *s;
    enum status st;
    struct err *err;
};

/* Every dump makes both settings. An application may have one of them for good. */
static bool is_loading(const struct session *s)
{
    return !routine_bodies_are_checked(&s->env) && dump_is_reading(&s->env);
}

/* Only a role that could turn the expiry off may hold it off. */
static void hold(void *arg, const struct object *table)
{
    struct holding *h = arg;
    struct session *s = h->s;
    const struct func_lock lock = advisory_load_lock(table->id, true);
    const struct advisory_wait how = {.patience = session_patience(s)};
    bool got;

    if (h->st != ST_OK || table->table->ttl_column == 0 || catalog_is_temp(table->id) ||
        (s->loaded != NULL && uses_has(&s->loaded->ids, table->id)) ||
        !roles_has_rights_of(s->catalog, s->env.user->role, table->owner))
        return;
    if (s->loaded == NULL) {
        s->loaded = xcalloc(1, sizeof *s->loaded);
        s->loaded->ids.lists = true;
    }
    h->st = advisory_hold(s->db->advisory, &lock, &s->loaded->me, false, &how, &got, h->err);
    if (h->st == ST_OK)
        uses_add(&s->loaded->ids, table->id);
}

enum status loaded_tables_follow(struct session *s, const struct bound *b, struct err *err)
{
    const struct table *t = b->dml != NULL && b->dml->kind == DML_INSERT ? b->dml->table : NULL;
    struct holding h = {s, ST_OK, err};
    const struct object *o;

    if (s->loaded != NULL && !is_loading(s))
        loaded_tables_release(s);
    if (t == NULL || (t->ttl_column == 0 && t->partitioning == NULL) || s->routines.frame != NULL ||
        !is_loading(s))
        return ST_OK;
    o = catalog_object_by_id(s->catalog, t->id);
    hold(&h, o);
    partition_each(s->catalog, o->table, hold, &h);
    return h.st;
}

void loaded_tables_release(struct session *s)
{
    const struct txn_patience how = {.deadline_mono_ns = mono_now() + NS_PER_S};
    struct loaded_tables *all = s->loaded;

    if (all == NULL)
        return;
    for (size_t i = 0; i < all->ids.n; i++) {
        const struct func_lock lock = advisory_load_lock((uint32_t)all->ids.rows[i], true);

        advisory_let_go(s->db->advisory, &lock, &all->me, &how);
    }
    advisory_leave(s->db->advisory, &all->me);
    uses_fini(&all->ids);
    free(all);
    s->loaded = NULL;
}
