#include "sql/catalog/role_cycles.h"

#include "sql/catalog/roles.h"
#include "sql/catalog/snapshot.h"

static enum status writes_member(const struct catalog *last, const struct catalog_writes *w,
                                 struct arena *mem, bool *out, struct err *err)
{
    enum status st = ST_OK;

    *out = false;
    for (size_t i = 0; i < w->n && !*out; i++) {
        const struct object *was = catalog_object_by_id(last, w->items[i].id);
        struct object o;

        if (w->items[i].gone || (was != NULL && was->kind != OBJECT_ROLE))
            continue;
        TRY(object_decode(w->items[i].row, mem, &o, err));
        *out = o.kind == OBJECT_ROLE && o.role->n_of > 0;
    }
out:
    return st;
}

static bool is_listed(const struct object *member, uint32_t role)
{
    for (size_t i = 0; member != NULL && i < member->role->n_of; i++) {
        if (member->role->of[i].role == role)
            return true;
    }
    return false;
}

/* Only new memberships count, so that a cycle from an earlier release does not stop other changes.
 * No role lists pg_database_owner, whose member differs by database. */
static enum status check_member(const struct catalog *last, const struct catalog *next, uint32_t id,
                                struct err *err)
{
    const struct object *was = roles_by_id(last, id), *is = roles_by_id(next, id);

    for (size_t i = 0; is != NULL && id != ROLES_DATABASE_OWNER_ID && i < is->role->n_of; i++) {
        uint32_t role = is->role->of[i].role;

        if (!is_listed(was, role) && roles_is_member(next, role, id))
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_GRANT_OPERATION,
                           "role \"%s\" is a member of role \"%s\"", roles_name(next, NULL, role),
                           is->name);
    }
    return ST_OK;
}

enum status role_cycles_check(struct catalog *last, const struct catalog_writes *w,
                              struct arena *mem, struct err *err)
{
    struct catalog *next = NULL;
    bool is_due;
    enum status st;

    TRY(writes_member(last, w, mem, &is_due, err));
    if (!is_due)
        goto out;
    TRY(catalog_with_writes(last, w, &next, err));
    for (size_t i = 0; i < w->n; i++)
        TRY(check_member(last, next, w->items[i].id, err));
out:
    catalog_unref(next);
    return st;
}
