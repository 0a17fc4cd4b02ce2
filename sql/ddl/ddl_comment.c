/* COMMENT ON: a comment is an object that stands in the one that it is about. Other texts do so, too. */
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/ddl/ddl_composite.h"
#include "sql/ddl/ddl_int.h"
#include "sql/reject.h"

/* What the comment is about, and its name there. */
struct subject {
    uint32_t id;
    const char *key;
};

static enum status find_index(struct change *c, const struct qual_name *name, struct subject *out,
                              struct err *err)
{
    const struct index *ix;
    const struct table *t = names_find_index(c->catalog, c->env->env->path, name, &ix);

    if (ddl_find(c, name) != NULL)
        return ddl_wrong_kind(DROP_INDEX, name->name, NULL, err);
    if (t == NULL)
        return names_missing(name, err);
    *out = (struct subject){t->id, ddl_index_key(c, OBJECT_COMMENT, ix->id)};
    return ST_OK;
}

static enum status find_column(struct change *c, const struct object *o, const char *name,
                               struct subject *out, struct err *err)
{
    size_t n;
    const struct column *columns = object_columns(o, &n);

    for (size_t i = 0; i < n; i++) {
        if (!columns[i].hidden && strcmp(columns[i].name, name) == 0) {
            *out = (struct subject){o->id, arena_printf(c->mem, "%u", columns[i].id)};
            return ST_OK;
        }
    }
    return reject_no_column_of(name, o->name, 0, err);
}

static enum status find_constraint(struct change *c, const struct table *t, const char *name,
                                   struct subject *out, struct err *err)
{
    const struct constraint *k = t == NULL ? NULL : table_constraint(t, name);
    const struct index *ix = t == NULL ? NULL : table_index(t, name);
    uint32_t id = k != NULL                                                               ? k->id
                  : ix != NULL && (ix->constraint || ix->primary || ix->declared_primary) ? ix->id
                                                                                          : 0;

    if (id == 0)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "constraint \"%s\" for table \"%s\" does not exist", name,
                       t == NULL ? "" : t->name);
    *out = (struct subject){t->id, arena_printf(c->mem, COMMENT_OF_CONSTRAINT, id)};
    return ST_OK;
}

const struct object *ddl_commented_composite(const struct change *c, const struct comment_stmt *s)
{
    const struct object *o =
        s->column ? names_find_type(c->catalog, c->env->env->path, &s->name) : NULL;

    return o != NULL && o->composite != NULL && ddl_find(c, &s->name) == NULL ? o : NULL;
}

static enum status find_subject(struct change *c, const struct comment_stmt *s, struct subject *out,
                                struct err *err)
{
    struct qual_name name = {.schema = s->name.schema, .name = s->name.name};
    const struct object *o;
    enum sql_type type;
    enum status st = ddl_check_schema(c->catalog, &name, err);

    if (st != ST_OK)
        return st;
    if (s->kind == DROP_INDEX)
        return find_index(c, &name, out, err);
    *out = (struct subject){catalog_schema(c->catalog, name.name), ""};
    if (s->kind == DROP_SCHEMA)
        return out->id != 0 ? ST_OK : reject_no_schema(name.name, 0, err);
    if (s->kind == DROP_TYPE || s->kind == DROP_DOMAIN) {
        st = ddl_find_type(c, &name, &type, &o, err);
        if (st == ST_OK && o == NULL)
            st = err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                         "must be owner of type %s", type_called(type).s);
        out->id = st == ST_OK ? o->id : 0;
        return st;
    }
    o = ddl_commented_composite(c, s);
    if (o == NULL)
        o = ddl_find(c, &name);
    if (o == NULL)
        return names_missing(&name, err);
    if (s->column)
        return find_column(c, o, s->column_name, out, err);
    if (!ddl_is_kind(s->kind, o))
        return ddl_wrong_kind(s->kind, o->name, NULL, err);
    if (s->constraint != NULL)
        return find_constraint(c, o->table, s->constraint, out, err);
    out->id = o->id;
    return ST_OK;
}

enum status ddl_comment(struct change *c, const void *stmt, struct err *err)
{
    const struct comment_stmt *s = stmt;
    bool none = s->text == NULL || s->text[0] == 0;
    struct subject about = {0};
    enum status st = find_subject(c, s, &about, err);

    return st != ST_OK
               ? st
               : ddl_put_text(c, OBJECT_COMMENT, about.id, about.key, none ? NULL : s->text, err);
}

enum status ddl_put_in(struct change *c, struct object o, bool there, struct err *err)
{
    const struct object *old = catalog_object_of_kind(c->catalog, o.kind, o.schema, o.name);
    enum status st = ST_OK;

    if (!there && old == NULL)
        return ST_OK;
    if (object_has(&o, OBJECT_IS_PLACEMENT)) {
        const struct table *t = catalog_table_by_id(c->catalog, o.schema);
        const struct table created = {.id = o.schema};

        TRY(partitioned_refuse(ddl_latest(c, t != NULL ? t : &created), "placement", err));
    }
    c->changed = true;
    if (!there)
        return catalog_delete(c->txn, old->id, err);
    o.version = old == NULL ? 1 : old->version + 1;
    o.id = old == NULL ? 0 : old->id;
    if (old == NULL)
        TRY(ddl_take_id(c, &o.id, err));
    TRY(ddl_put_object(c, &o, err));
out:
    return st;
}

enum status ddl_put_text(struct change *c, enum object_kind kind, uint32_t in, const char *name,
                         const char *text, struct err *err)
{
    struct object o = {.kind = kind, .schema = in, .name = name, .comment = text};

    return ddl_put_in(c, o, text != NULL, err);
}

const char *ddl_index_key(struct change *c, enum object_kind kind, uint32_t index_id)
{
    return arena_printf(c->mem, kind == OBJECT_COMMENT ? COMMENT_OF_INDEX : PLACEMENT_OF_INDEX,
                        index_id);
}

/* What is said under the name `from` stands under `to` from now on; NULL: nowhere. */
static enum status move_text(struct change *c, enum object_kind kind, const struct table *t,
                             const char *from, const char *to, struct err *err)
{
    const struct object *o = catalog_object(c->catalog, t->id, from);
    enum status st = ST_OK;

    if (o == NULL)
        return ST_OK;
    TRY(ddl_put_text(c, kind, t->id, from, NULL, err));
    if (to != NULL)
        TRY(ddl_put_text(c, kind, t->id, to, o->comment, err));
out:
    return st;
}

/* `now` has taken the place of index `was`; NULL: none has. */
static enum status follow(struct change *c, enum object_kind kind, const struct table *t,
                          const struct index *was, const struct index *now, struct err *err)
{
    return move_text(c, kind, t, ddl_index_key(c, kind, was->id),
                     now == NULL ? NULL : ddl_index_key(c, kind, now->id), err);
}

/* The same for the comment on a constraint, by ids; now 0: it is gone. */
static enum status follow_constraint(struct change *c, const struct table *t, uint32_t was,
                                     uint32_t now, struct err *err)
{
    return move_text(c, OBJECT_COMMENT, t, arena_printf(c->mem, COMMENT_OF_CONSTRAINT, was),
                     now == 0 ? NULL : arena_printf(c->mem, COMMENT_OF_CONSTRAINT, now), err);
}

enum status ddl_follow_indexes(struct change *c, const struct table *was, const struct table *t,
                               struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < was->n_indexes; i++) {
        const struct index *ix = &was->indexes[i], *now = table_index(t, ix->name);

        if (table_index_by_id(t, ix->id) != NULL)
            continue;
        TRY(follow(c, OBJECT_COMMENT, t, ix, now, err));
        TRY(follow(c, OBJECT_PLACEMENT, t, ix, now, err));
        TRY(follow_constraint(c, t, ix->id, now == NULL ? 0 : now->id, err));
    }
    for (size_t i = 0; i < was->n_constraints; i++)
        if (table_constraint_by_id(t, was->constraints[i].id) == NULL)
            TRY(follow_constraint(c, t, was->constraints[i].id, 0, err));
out:
    return st;
}
