/* ALTER ... OWNER TO. An index belongs to whom its table does. */
#include "sql/catalog/names.h"
#include "sql/catalog/rights.h"
#include "sql/ddl/ddl_int.h"

static enum status find_type(const struct change *c, const struct owner_stmt *s,
                             const struct object **out, struct err *err)
{
    enum sql_type type;
    enum status st = ddl_find_type(c, &s->name, &type, out, err);

    if (st != ST_OK)
        return st;
    if (s->kind == DROP_DOMAIN && (*out == NULL || (*out)->domain == NULL))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "%s is not a domain",
                       type_called(type).s);
    if (*out == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of type %s",
                       type_called(type).s);
    return ST_OK;
}

/* *out stays NULL if there is nothing to change. */
static enum status find_relation(struct change *c, const struct owner_stmt *s,
                                 const struct object **out, struct err *err)
{
    const struct index *ix;
    const struct object *o = ddl_find(c, &s->name);
    bool is_index =
        o == NULL && names_find_index(c->catalog, c->env->env->path, &s->name, &ix) != NULL;
    enum status st = ST_OK;

    if (o == NULL && !is_index && s->if_exists) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "relation \"%s\" does not exist, skipping",
                   s->name.name);
        return ST_OK;
    }
    TRY(ddl_check_schema(c->catalog, &s->name, err));
    if (o == NULL && !is_index)
        return names_missing(&s->name, err);
    /* ALTER TABLE means any relation here, and pg_dump uses it for all of them. */
    if (s->kind != DROP_TABLE && (is_index ? s->kind != DROP_INDEX : !ddl_is_kind(s->kind, o)))
        return ddl_wrong_kind(s->kind, s->name.name, NULL, err);
    *out = o;
out:
    return st;
}

/* The heir must be able to have made it. */
static enum status check_heir(const struct change *c, const struct object *o,
                              const struct object *heir, struct err *err)
{
    struct object database = rights_database(c->catalog);
    enum status st = ddl_check_member(c, heir, err);

    if (st != ST_OK || ddl_is_free(c))
        return st;
    /* For a schema PostgreSQL checks the current role, not the new owner. */
    return o->kind == OBJECT_SCHEMA
               ? rights_check(c->catalog, c->owner, &database, RIGHT_CREATE, err)
               : ddl_check_create_in(c, heir->id, o->schema, err);
}

enum status ddl_owner(struct change *c, const void *stmt, struct err *err)
{
    const struct owner_stmt *s = stmt;
    const struct object *o = NULL;
    struct object schema;
    enum status st = ST_OK;

    if (s->kind == DROP_SCHEMA) {
        TRY(ddl_check_schema(c->catalog, &(struct qual_name){.schema = s->name.name}, err));
        schema = rights_schema(c->catalog, catalog_schema(c->catalog, s->name.name));
        o = &schema;
    } else if (s->kind == DROP_TYPE || s->kind == DROP_DOMAIN) {
        TRY(find_type(c, s, &o, err));
    } else {
        TRY(find_relation(c, s, &o, err));
    }
    TRY(ddl_hand_over(c, o, &s->to, err));
out:
    return st;
}

enum status ddl_hand_over(struct change *c, const struct object *o, const struct role_name *to,
                          struct err *err)
{
    const struct object *heir;
    enum status st = ST_OK;

    TRY(ddl_find_role(c, to, &heir, err));
    if (o == NULL || o->owner == heir->id)
        return ST_OK;
    if (o->sequence != NULL && o->sequence->owner != 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot change owner of sequence \"%s\"", o->name);
        return err_detail(err, "Sequence \"%s\" is linked to table \"%s\".", o->name,
                          catalog_object_by_id(c->catalog, o->sequence->owner)->name);
    }
    TRY(check_heir(c, o, heir, err));
    TRY(ddl_give_to(c, o, heir->id, err));
out:
    return st;
}
