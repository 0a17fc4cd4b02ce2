#include "sql/ddl/ddl_role_locks.h"

#include <inttypes.h>
#include <stdio.h>

#include "sql/catalog/roles.h"
#include "txn/admin/version.h"

static catalog_row attributes_row(uint32_t role)
{
    return row_of_name(role, "\1attributes");
}

static catalog_row membership_row(uint32_t member, uint32_t role)
{
    char name[sizeof "\1in 4294967295"];

    (void)snprintf(name, sizeof name, "\1in %" PRIu32, role);
    return row_of_name(member, name);
}

bool ddl_has_role_locks(const struct change *c)
{
    return version_allows(txn_cluster_version(c->env->space), FEATURE_DATABASE_LOCKS);
}

void ddl_rely_on_attributes(const struct change *c, uint32_t role)
{
    if (c->claims != NULL)
        uses_add(&c->claims->seen, attributes_row(role));
}

/* Returns the membership with the admin option, or else one that leads to it, or NULL. */
static const struct role_membership *step_to_admin(const struct catalog *c, uint32_t member,
                                                   uint32_t role)
{
    const struct role *r = roles_by_id(c, member)->role;

    for (size_t i = 0; i < r->n_of; i++) {
        if (r->of[i].role == role && r->of[i].admin)
            return &r->of[i];
    }
    for (size_t i = 0; i < r->n_of; i++) {
        if (roles_may_grant(c, r->of[i].role, role))
            return &r->of[i];
    }
    return NULL;
}

void ddl_rely_on_admin_option(const struct change *c, uint32_t member, uint32_t role)
{
    struct uses *watching = ddl_begin_search(c);
    struct uses passed = {.lists = true}; /* a block may see a cycle that it cannot commit */

    while (c->claims != NULL && member != role && !uses_has(&passed, member)) {
        const struct role_membership *step = step_to_admin(c->catalog, member, role);

        if (step == NULL)
            break;
        uses_add(&passed, member);
        uses_add(&c->claims->seen, membership_row(member, step->role));
        member = step->role;
    }
    uses_fini(&passed);
    ddl_end_search(c, watching);
}

static bool keeps(const struct role *r, const struct role_membership *m)
{
    for (size_t i = 0; i < r->n_of; i++) {
        if (r->of[i].role == m->role)
            return r->of[i].admin || !m->admin;
    }
    return false;
}

void ddl_add_role_locks(const struct object *was, const struct object *is, struct uses *io_rows)
{
    if (was->role->attributes != is->role->attributes)
        uses_add(io_rows, attributes_row(was->id));
    for (size_t i = 0; i < was->role->n_of; i++) {
        if (!keeps(is->role, &was->role->of[i]))
            uses_add(io_rows, membership_row(was->id, was->role->of[i].role));
    }
}
