/* DROP: finds what the statement names. ddl_cascade.c drops it, with what depends on it. */
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/ddl/ddl_cascade.h"
#include "sql/ddl/ddl_partition.h"
#include "sql/limits.h"
#include "sql/types/type_name.h"

struct drop_list {
    struct change *c;
    const struct drop_stmt *s;
    const struct object **items; /* with room for each name */
    size_t n;
};

static const char *kind_word(enum drop_kind kind)
{
    switch (kind) {
    case DROP_TABLE:
        return "table";
    case DROP_INDEX:
        return "index";
    case DROP_VIEW:
        return "view";
    case DROP_MATVIEW:
        return "materialized view";
    case DROP_SEQUENCE:
        return "sequence";
    case DROP_SCHEMA:
        return "schema";
    case DROP_TYPE:
    case DROP_DOMAIN:
        return "type";
    }
    return "object";
}

static bool is_type(enum drop_kind kind)
{
    return kind == DROP_TYPE || kind == DROP_DOMAIN;
}

static enum status missing(const struct change *c, const struct drop_stmt *s,
                           const struct qual_name *name, struct err *err)
{
    if (s->if_exists) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "%s \"%s\" does not exist, skipping",
                   kind_word(s->drop), name->name);
        return ST_OK;
    }
    return err_set(err, ST_REJECT,
                   s->drop == DROP_INDEX || is_type(s->drop) ? SQLSTATE_UNDEFINED_OBJECT
                   : s->drop == DROP_SCHEMA                  ? SQLSTATE_INVALID_SCHEMA_NAME
                                                             : SQLSTATE_UNDEFINED_TABLE,
                   "%s \"%s\" does not exist", kind_word(s->drop), name->name);
}

enum status ddl_wrong_kind(enum drop_kind wanted, const char *name, const char *is, struct err *err)
{
    char upper[32];
    size_t i = 0;

    (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not %s %s", name,
                  wanted == DROP_INDEX ? "an" : "a", kind_word(wanted));
    if (is == NULL)
        return ST_REJECT;
    for (; is[i] != 0 && i + 1 < sizeof upper; i++)
        upper[i] = is[i] == ' ' ? ' ' : (char)(is[i] - 'a' + 'A');
    upper[i] = 0;
    return err_hint(err, "Use DROP %s to remove %s %s.", upper,
                    strcmp(is, "index") == 0 ? "an" : "a", is);
}

bool ddl_is_kind(enum drop_kind wanted, const struct object *o)
{
    enum object_kind kind = o->kind;

    if (object_is_matview(o))
        return wanted == DROP_MATVIEW;
    return (wanted == DROP_TABLE && kind == OBJECT_TABLE) ||
           (wanted == DROP_SEQUENCE && kind == OBJECT_SEQUENCE) ||
           (wanted == DROP_VIEW && kind == OBJECT_VIEW);
}

/* Indexes */

enum status ddl_take_out_index(struct change *c, const struct table *t, const struct index *ix,
                               bool cascade, struct err *err)
{
    const char *what = arena_printf(c->mem, "index %s", ix->name);
    const struct dropped_part part = {
        .table = t, .index = ix->name, .what = what, .cascade = cascade};
    struct index *indexes = arena_alloc(c->mem, t->n_indexes * sizeof *indexes);
    struct table *copy;
    enum status st;

    TRY(ddl_drop_dependents(c, &part, err));
    t = ddl_latest(c, t);
    copy = table_copy(c, t, 0);
    copy->n_indexes = 0;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i].id != ix->id)
            indexes[copy->n_indexes++] = t->indexes[i];
    }
    copy->indexes = indexes;
    ddl_own_columns(c, copy, 0);
    ddl_forget_computed(c, copy);
    TRY(ddl_drop_unfounded(c, &(struct dropping){what, what, cascade}, copy, err));
    TRY(put_table(c, copy, err));
    TRY(ddl_forget(c, t, ix->id, err));
out:
    return st;
}

static enum status drop_index(struct change *c, const struct drop_stmt *s,
                              const struct qual_name *name, struct err *err)
{
    const struct index *ix = NULL;
    const struct object *other = ddl_find(c, name);
    const struct table *t = ddl_latest(c, names_find_index(c->named, c->env->env->path, name, &ix));
    enum status st;

    if (other != NULL)
        return ddl_wrong_kind(s->drop, name->name, object_noun(other), err);
    if (t == NULL)
        return missing(c, s, name, err);
    if (ix->primary || ix->constraint) {
        (void)err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                      "cannot drop index %s because constraint %s on table %s requires it",
                      ix->name, ix->name, t->name);
        return err_hint(err, "You can drop constraint %s on table %s instead.", ix->name, t->name);
    }
    if (ix->parent_link != 0) {
        const char *above = partition_parent_index(partition_parent(c->catalog, t), ix)->name;

        (void)err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                      "cannot drop index %s because index %s requires it", ix->name, above);
        return err_hint(err, "You can drop index %s instead.", above);
    }
    st = ddl_drop_attached(c, t, ix, s->cascade, err);
    return st == ST_OK ? ddl_take_out_index(c, t, ix, s->cascade, err) : st;
}

/* Objects */

static enum status drop_schema(struct drop_list *d, const struct qual_name *name, struct err *err)
{
    const struct catalog *c = d->c->catalog;
    uint32_t id = catalog_schema(c, name->name);
    const struct object *o = catalog_object_by_id(c, id);
    struct object *of_public;

    if (id == 0 || catalog_is_temp(id)) /* the session's own is not for dropping */
        return missing(d->c, d->s, name, err);
    if (o == NULL) {
        of_public = arena_alloc(d->c->mem, sizeof *of_public);
        *of_public = ddl_public_schema();
        o = of_public;
    }
    d->items[d->n++] = o;
    return ST_OK;
}

static enum status drop_type(struct drop_list *d, const struct qual_name *name, struct err *err)
{
    struct change *c = d->c;
    const struct object *o = NULL, *relation = ddl_find(c, name);
    enum sql_type type = TYPE_UNKNOWN;
    bool known = ddl_find_type(c, name, &type, &o, NULL) == ST_OK;

    if (known && d->s->drop == DROP_DOMAIN && (o == NULL || o->domain == NULL))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a domain",
                       name->name);
    if (known && type_user_id(type) == 0)
        return err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                       "cannot drop type %s because it is required by the database system",
                       type_called(type).s);
    if (known && type_is_array(type)) {
        const char *item = type_called(type_item_of(type)).s;

        (void)err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                      "cannot drop type %s[] because type %s requires it", item, item);
        return err_hint(err, "You can drop type %s instead.", item);
    }
    if (o == NULL && relation != NULL && (relation->table != NULL || relation->view != NULL)) {
        const char *kind = object_noun(relation);

        (void)err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                      "cannot drop type %s because %s %s requires it", name->name, kind,
                      name->name);
        return err_hint(err, "You can drop %s %s instead.", kind, name->name);
    }
    if (o == NULL)
        return missing(c, d->s, name, err);
    d->items[d->n++] = o;
    return ST_OK;
}

static enum status drop_name(struct drop_list *d, const struct qual_name *name, struct err *err)
{
    struct change *c = d->c;
    const struct object *o = d->s->drop == DROP_SCHEMA ? NULL : ddl_find(c, name);
    const struct index *ix;
    enum status st = ddl_check_schema(c->catalog, name, err);

    if (d->s->drop == DROP_SCHEMA)
        return drop_schema(d, name, err);
    if (st != ST_OK && d->s->if_exists) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "schema \"%s\" does not exist, skipping",
                   name->schema);
        return ST_OK;
    }
    if (st != ST_OK)
        return st;
    if (d->s->drop == DROP_INDEX)
        return drop_index(c, d->s, name, err);
    if (is_type(d->s->drop))
        return drop_type(d, name, err);
    if (o == NULL && names_find_index(c->catalog, c->env->env->path, name, &ix) != NULL)
        return ddl_wrong_kind(d->s->drop, name->name, "index", err);
    if (o == NULL)
        return missing(c, d->s, name, err);
    if (!ddl_is_kind(d->s->drop, o))
        return ddl_wrong_kind(d->s->drop, name->name, object_noun(o), err);
    d->items[d->n++] = o;
    return ST_OK;
}

enum status ddl_drop(struct change *c, const void *stmt, struct err *err)
{
    const struct drop_stmt *s = stmt;
    struct drop_list d = {c, s, arena_alloc(c->mem, s->names.n * sizeof *d.items), 0};
    enum status st = ST_OK;

    for (size_t i = 0; i < s->names.n; i++) {
        TRY(limit_time(c->env->env, err));
        TRY(drop_name(&d, &s->names.items[i], err));
    }
    if (d.n > 0)
        TRY(ddl_drop_objects(c, d.items, d.n, s->cascade, err));
out:
    return st;
}
