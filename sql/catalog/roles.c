#include "sql/catalog/roles.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/shared_names.h"

static const struct role superuser = {.attributes = ROLE_SUPERUSER | ROLE_INHERIT |
                                                    ROLE_CREATEROLE | ROLE_CREATEDB | ROLE_LOGIN |
                                                    ROLE_REPLICATION | ROLE_BYPASSRLS,
                                      .connections = -1};

static const struct role plain = {.attributes = ROLE_INHERIT, .connections = -1};
static const struct role_membership monitor_of[] = {
    {.role = ROLES_READ_ALL_STATS_ID, .grantor = CATALOG_SUPERUSER}};
static const struct role monitor = {
    .attributes = ROLE_INHERIT, .connections = -1, .of = monitor_of, .n_of = 1};

/* Those that need no row, in the order of their ids. */
static const struct object built_in[] = {
    {.kind = OBJECT_ROLE,
     .id = CATALOG_SUPERUSER,
     .schema = CATALOG_ROLES,
     .name = ROLES_SUPERUSER,
     .role = &superuser},
    {.kind = OBJECT_ROLE,
     .id = ROLES_DATABASE_OWNER_ID,
     .schema = CATALOG_ROLES,
     .name = ROLES_DATABASE_OWNER,
     .role = &plain},
    {.kind = OBJECT_ROLE,
     .id = ROLES_MONITOR_ID,
     .schema = CATALOG_ROLES,
     .name = "pg_monitor",
     .role = &monitor},
    {.kind = OBJECT_ROLE,
     .id = ROLES_READ_ALL_STATS_ID,
     .schema = CATALOG_ROLES,
     .name = "pg_read_all_stats",
     .role = &plain},
    {.kind = OBJECT_ROLE,
     .id = ROLES_SIGNAL_BACKEND_ID,
     .schema = CATALOG_ROLES,
     .name = "pg_signal_backend",
     .role = &plain},
    {.kind = OBJECT_ROLE,
     .id = ROLES_READ_ALL_DATA_ID,
     .schema = CATALOG_ROLES,
     .name = "pg_read_all_data",
     .role = &plain},
    {.kind = OBJECT_ROLE,
     .id = ROLES_WRITE_ALL_DATA_ID,
     .schema = CATALOG_ROLES,
     .name = "pg_write_all_data",
     .role = &plain},
    {.kind = OBJECT_ROLE,
     .id = ROLES_BACKUP_CLUSTER_ID,
     .schema = CATALOG_ROLES,
     .name = "pg_backup_cluster",
     .role = &plain},
    {.kind = OBJECT_ROLE,
     .id = ROLES_BACKUP_OWN_DATA_ID,
     .schema = CATALOG_ROLES,
     .name = "pg_backup_own_data",
     .role = &plain},
    {.kind = OBJECT_ROLE,
     .id = ROLES_RESTORE_OWN_DATA_ID,
     .schema = CATALOG_ROLES,
     .name = "pg_restore_own_data",
     .role = &plain},
    {.kind = OBJECT_ROLE,
     .id = ROLES_UNOWNED_ID,
     .schema = CATALOG_ROLES,
     .name = ROLES_UNOWNED,
     .role = &plain},
};
enum { N_BUILT_IN = sizeof built_in / sizeof built_in[0] };
_Static_assert((int)N_BUILT_IN == (int)ROLES_BUILT_IN, "others count them, too");

const struct object *roles_find(const struct catalog *c, const struct func_user *user,
                                const char *name)
{
    const struct object *o = catalog_object(c, CATALOG_ROLES, name);

    for (size_t i = 0; o == NULL && i < N_BUILT_IN; i++)
        if (strcmp(built_in[i].name, name) == 0 && catalog_object_by_id(c, built_in[i].id) == NULL)
            return &built_in[i];
    if (o == NULL && user != NULL && user->superuser_name != NULL &&
        strcmp(user->superuser_name, name) == 0)
        return roles_by_id(c, CATALOG_SUPERUSER);
    return o != NULL ? o : shared_name_as_shown(c, OBJECT_ROLE, name);
}

const struct object *roles_by_id(const struct catalog *c, uint32_t id)
{
    const struct object *o = catalog_object_by_id(c, id);

    for (size_t i = 0; o == NULL && i < N_BUILT_IN; i++)
        if (built_in[i].id == id)
            return &built_in[i];
    return o != NULL && o->kind == OBJECT_ROLE ? o : NULL;
}

const struct object *roles_next(const struct catalog *c, size_t *io)
{
    while (*io < N_BUILT_IN) {
        const struct object *o = &built_in[(*io)++];

        if (catalog_object_by_id(c, o->id) == NULL)
            return o;
    }
    while (*io - N_BUILT_IN < c->n_objects) {
        const struct object *o = &c->objects[(*io)++ - N_BUILT_IN];

        if (o->kind == OBJECT_ROLE)
            return o;
    }
    return NULL;
}

const char *roles_name(const struct catalog *c, const struct func_user *user, uint32_t id)
{
    const struct object *o = roles_by_id(c, id);

    if (id == CATALOG_SUPERUSER && user != NULL && user->superuser_name != NULL)
        return user->superuser_name;
    return o == NULL ? NULL : o->name;
}

/* The owner of a partitioned table can put code on all its partitions, also on a superuser's. */
static uint32_t acting_owner(const struct catalog *c, const struct table *t)
{
    uint32_t own = t->owner != 0 ? t->owner : CATALOG_SUPERUSER;

    for (t = t->original != NULL ? t->original : t; t != NULL; t = partition_parent(c, t)) {
        if (t->owner != 0 && !roles_is_superuser(c, t->owner))
            return t->owner;
    }
    return own;
}

struct func_user roles_owner_of(const struct catalog *c, const struct table *t,
                                const struct func_user *on_behalf)
{
    uint32_t role = acting_owner(c, t);
    const char *name = roles_name(c, on_behalf, role);

    return (struct func_user){.current = name,
                              .session = on_behalf != NULL ? on_behalf->session : name,
                              .superuser_name =
                                  on_behalf != NULL ? on_behalf->superuser_name : NULL,
                              .role = role,
                              .superuser = roles_is_superuser(c, role),
                              .on_behalf = on_behalf};
}

bool role_has(const struct object *role, enum role_attribute attribute)
{
    return role != NULL && (role->role->attributes & attribute) != 0;
}

bool roles_is_superuser(const struct catalog *c, uint32_t id)
{
    return role_has(roles_by_id(c, id), ROLE_SUPERUSER);
}

/* Roles that have been reached, each once: however members are entangled, there are no more than roles. */
struct reached {
    uint32_t *ids;
    size_t n;
};

static void reach(struct reached *r, uint32_t id)
{
    for (size_t i = 0; i < r->n; i++)
        if (r->ids[i] == id)
            return;
    r->ids[r->n++] = id;
}

/* A check of privileges does not note the groups on its way. A schema change would lock them, and
 * so hold off their DROP ROLE although it stores no reference to them. */
static bool reaches(const struct catalog *c, uint32_t id, uint32_t of, bool by_rights)
{
    const struct object *o = roles_by_id(c, id);
    struct uses *watching;
    struct reached r = {0};
    bool found = id == of;

    if (!found && of == ROLES_DATABASE_OWNER_ID) { /* its one member */
        const struct object *database = catalog_object_by_id(c, CATALOG_THE_DATABASE);

        return database != NULL && database->owner != of &&
               reaches(c, id, database->owner, by_rights);
    }
    if (found || o == NULL || o->role->n_of == 0)
        return found;
    watching = by_rights && c->watch != NULL ? watch_into(c->watch, NULL) : NULL;
    r.ids = xmalloc((c->n_objects + N_BUILT_IN) * sizeof *r.ids);
    reach(&r, id);
    for (size_t at = 0; !found && at < r.n; at++) {
        o = roles_by_id(c, r.ids[at]);
        found = r.ids[at] == of;
        for (size_t i = 0;
             o != NULL && (!by_rights || role_has(o, ROLE_INHERIT)) && i < o->role->n_of; i++)
            if (roles_by_id(c, o->role->of[i].role) != NULL)
                reach(&r, o->role->of[i].role);
    }
    free(r.ids);
    if (watching != NULL)
        watch_into(c->watch, watching);
    return found;
}

bool roles_is_member(const struct catalog *c, uint32_t id, uint32_t of)
{
    return reaches(c, id, of, false);
}

bool roles_has_rights_of(const struct catalog *c, uint32_t id, uint32_t of)
{
    return id == of || roles_is_superuser(c, id) || reaches(c, id, of, true);
}

bool roles_may_grant(const struct catalog *c, uint32_t id, uint32_t role)
{
    size_t at = 0;
    const struct object *o;

    /* Whoever has an admin's rights has this one. */
    while ((o = roles_next(c, &at)) != NULL)
        for (size_t i = 0; i < o->role->n_of; i++)
            if (o->role->of[i].role == role && o->role->of[i].admin && reaches(c, id, o->id, false))
                return true;
    return false;
}
