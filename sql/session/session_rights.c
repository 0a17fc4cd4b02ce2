/* What has_table_privilege() and its like ask, and what statements without a plan need. */
#include <string.h>
#include <strings.h>

#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/virtual_pg.h"
#include "sql/session/session_int.h"

enum { RIGHT_NAME_MAX = 64 };

/* 'SELECT, INSERT WITH GRANT OPTION': one of them is enough. */
static enum status has_any(const struct session *s, uint32_t role, const struct object *o,
                           struct bytes text, bool *out, struct err *err)
{
    static const char with[] = " with grant option";
    const char *p = (const char *)text.ptr, *end = p + text.len;

    *out = false;
    while (p <= end) {
        const char *comma = p == end ? NULL : memchr(p, ',', (size_t)(end - p));
        const char *stop = comma == NULL ? end : comma, *next = stop + 1;
        bool grantable;
        unsigned right;

        while (p < stop && *p == ' ')
            p++;
        while (stop > p && stop[-1] == ' ')
            stop--;
        grantable = stop - p > (long)(sizeof with - 1) &&
                    strncasecmp(stop - (sizeof with - 1), with, sizeof with - 1) == 0;
        right = rights_named(p, (size_t)(stop - p) - (grantable ? sizeof with - 1 : 0));
        if (right == 0 || (right & rights_of_kind(o->kind)) == 0)
            return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                           "unrecognized privilege type: \"%.*s\"",
                           (int)(stop - p < RIGHT_NAME_MAX ? stop - p : RIGHT_NAME_MAX), p);
        *out |= (rights_held(s->who.by, role, o, grantable) & right) != 0;
        p = next;
    }
    return ST_OK;
}

static enum status find_role(const struct session *s, const struct func_claim *q, uint32_t *out,
                             struct arena *mem, struct err *err)
{
    const struct object *o;

    *out = s->env.user->role;
    if (!q->other)
        return ST_OK;
    if (q->role.ptr == NULL) {
        *out = pg_role_id(q->role_oid);
        return ST_OK;
    }
    *out = ACL_PUBLIC;
    if (bytes_eq(q->role, bytes_str("public")))
        return ST_OK;
    o = roles_find(s->who.by, &s->who.shown,
                   arena_strndup(mem, (const char *)q->role.ptr, q->role.len));
    if (o == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "role \"%.*s\" does not exist",
                       (int)q->role.len, (const char *)q->role.ptr);
    *out = o->id;
    return ST_OK;
}

/* Tables of the system have no rights: everybody reads them. */
static enum status find_relation(const struct session *s, const struct func_claim *q,
                                 struct arena *mem, struct object *out, struct err *err)
{
    const struct object *o = NULL;
    struct qual_name name;
    enum status st = ST_OK;

    if (q->name.ptr != NULL) {
        TRY(names_split(q->name, mem, &name, err));
        if (virtual_pg_find(name.schema, name.name) != NULL)
            return ST_NOTFOUND;
        o = names_find(s->catalog, s->env.path, &name);
        if (o == NULL)
            return names_missing(&(struct qual_name){.schema = name.schema, .name = name.name},
                                 err);
    } else {
        o = catalog_object_by_id(s->catalog, pg_id(q->oid));
        if (o == NULL || (o->table == NULL && o->view == NULL && o->sequence == NULL))
            return ST_NOTFOUND;
    }
    if (q->on == CLAIM_SEQUENCE && o->sequence == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a sequence",
                       o->name);
    if (s->as_of != 0 && !catalog_is_temp(o->id)) /* the rights of today count */
        o = catalog_object_by_id(s->who.by, o->id);
    if (o == NULL)
        return ST_NOTFOUND;
    *out = *o;
out:
    return st;
}

static enum status find_object(const struct session *s, const struct func_claim *q,
                               struct arena *mem, struct object *out, struct err *err)
{
    const char *name = arena_strndup(mem, (const char *)q->name.ptr, q->name.len);
    uint32_t id;

    if (q->on == CLAIM_DATABASE) {
        *out = rights_database(s->who.by);
        if (q->name.ptr == NULL || strcmp(name, out->name) == 0)
            return ST_OK;
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CATALOG_NAME,
                       "database \"%s\" does not exist", name);
    }
    if (q->on != CLAIM_SCHEMA)
        return find_relation(s, q, mem, out, err);
    if (q->name.ptr == NULL
            ? q->oid == PG_OID_CATALOG || q->oid == PG_OID_INFO
            : strcmp(name, "pg_catalog") == 0 || strcmp(name, "information_schema") == 0)
        return ST_NOTFOUND;
    id = q->name.ptr == NULL ? pg_id(q->oid) : catalog_schema(s->catalog, name);
    if (id == 0 && q->name.ptr != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_SCHEMA_NAME, "schema \"%s\" does not exist",
                       name);
    *out = rights_schema(s->catalog, id);
    return id == 0 ? ST_NOTFOUND : ST_OK;
}

/* Of what belongs to the system: everybody may read it and nobody else may do more. */
static bool is_system(const struct func_claim *q)
{
    return q->name.ptr != NULL || q->oid == PG_OID_CATALOG || q->oid == PG_OID_INFO ||
           virtual_pg_by_oid(q->oid) != NULL;
}

enum status session_may(void *arg, const struct func_claim *q, bool *out, struct err *err)
{
    struct session *s = arg;
    struct object o;
    struct arena mem;
    uint32_t role;
    enum status st = ST_OK;

    if (s->catalog == NULL || s->who.by == NULL)
        return ST_NOTFOUND;
    arena_init(&mem, 0);
    TRY(find_role(s, q, &role, &mem, err));
    st = find_object(s, q, &mem, &o, err);
    if (st == ST_NOTFOUND && is_system(q)) {
        unsigned right = rights_named((const char *)q->rights.ptr, q->rights.len);

        *out = roles_is_superuser(s->who.by, role) || right == RIGHT_SELECT || right == RIGHT_USAGE;
        st = ST_OK;
        goto out;
    }
    TRY(st);
    TRY(has_any(s, role, &o, q->rights, out, err));
out:
    arena_fini(&mem);
    return st;
}

enum status session_check_right(const struct session *s, const struct object *o, unsigned rights,
                                struct err *err)
{
    const struct object *now = catalog_is_temp(o->id) ? o : catalog_object_by_id(s->who.by, o->id);

    if (s->env.user->superuser)
        return ST_OK;
    return now == NULL ? rights_deny(o, err)
                       : rights_check(s->who.by, s->env.user->role, now, rights, err);
}

enum status session_check_owner(const struct session *s, const struct object *o, struct err *err)
{
    if (s->env.user->superuser || rights_owns(s->who.by, s->env.user->role, o))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of %s %s",
                   object_kind_name(o->kind), o->name);
}

enum status session_check_superuser(struct session *s, const char *what, struct err *err)
{
    enum status st = ST_OK;

    if (s->env.user->superuser)
        return ST_OK;
    TRY(session_catalog(s, err)); /* it may say who this is */
    if (!s->env.user->superuser)
        st = err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be superuser to %s",
                     what);
out:
    return st;
}
