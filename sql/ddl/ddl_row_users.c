#include "sql/ddl/ddl_row_users.h"

#include "base/arena_array.h"
#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/trigger.h"

static bool is_key_or_own_check(const struct ref *r)
{
    return r->part == PART_CONSTRAINT && r->form == REF_OBJECT;
}

const struct object **ddl_users_of(struct change *c, const struct object *o, size_t *out_n)
{
    struct uses *watching = ddl_begin_search(c);
    bool *seen = arena_zalloc(c->mem, c->catalog->n_objects * sizeof *seen);
    const struct object **all = NULL;
    size_t n = 0;

    ARENA_EXTEND(c->mem, all, n);
    all[n++] = o;
    for (size_t i = 0; i < n; i++) {
        for (const struct ref_link *l = refs_to(c->catalog, all[i]->id); l != NULL; l = l->next) {
            if (is_key_or_own_check(l->ref) || seen[l->from - c->catalog->objects])
                continue;
            seen[l->from - c->catalog->objects] = true;
            ARENA_EXTEND(c->mem, all, n);
            all[n++] = l->from;
        }
    }
    ddl_end_search(c, watching);
    *out_n = n;
    return all;
}

enum status ddl_refuse_row_use(const struct change *c, const struct object *type,
                               const struct object *user, struct err *err)
{
    const char *rule = "";

    if (user->trigger != NULL)
        rule = arena_printf(c->mem, "trigger \"%s\" of ", trigger_name(user));
    else if (user->policy != NULL)
        rule = arena_printf(c->mem, "policy \"%s\" of ", row_policy_name(user));
    if (object_has(user, OBJECT_IS_TABLE_RULE))
        user = catalog_object_by_id(c->catalog, user->schema);
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "cannot alter %s \"%s\" because %s%s \"%s\" uses its row type", object_noun(type),
                  type->name, rule, object_noun(user), user->name);
    return err_hint(err, "Drop that use first, or convert its column to another type.");
}

static bool may_handle_rows(const struct catalog *c, const struct object *o)
{
    return object_query(o) != NULL || o->function != NULL || o->policy != NULL ||
           (o->trigger != NULL && o->trigger->when_sql != NULL) || refs_run_code(c, refs_of(c, o));
}

/* No reference says that an expression converts a ROW(...) to the type, or compares two of its
 * rows. So the definitions are bound again. Those that were invalid before prevent nothing. */
enum status ddl_check_row_users(struct change *c, const struct object *was,
                                struct catalog **io_after, struct err *err)
{
    const struct object **users;
    struct uses *watching;
    size_t n;
    enum status st = ST_OK;

    if (c->env->temp_id != NULL || schema_is_staged(c->catalog, was->schema))
        return ST_OK;
    users = ddl_users_of(c, was, &n);
    watching = ddl_begin_search(c);
    for (size_t i = 1; i < n; i++) {
        const struct object *before = catalog_object_by_id(c->named, users[i]->id), *after;
        size_t n_invalid;

        if (before == NULL || catalog_is_temp(before->id) || !may_handle_rows(c->named, before))
            continue;
        if (*io_after == NULL)
            TRY(ddl_catalog_so_far(c, io_after, err));
        after = catalog_object_by_id(*io_after, before->id);
        n_invalid = after != NULL ? refs_count_invalid(*io_after, after) : 0;
        if (n_invalid > 0 && n_invalid > refs_count_invalid(c->named, before))
            TRY(ddl_refuse_row_use(c, was, before, err));
    }
out:
    ddl_end_search(c, watching);
    return st;
}
