/* CREATE TYPE ... AS ENUM, ALTER TYPE, and what domains have in common with enums. */
#include "base/arena_array.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
#include "sql/ddl/ddl_composite.h"
#include "sql/ddl/ddl_int.h"
#include "sql/reject.h"
#include "sql/types/type_catalog.h"

static enum status taken(const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT, "type \"%s\" already exists", name);
}

static enum status check_label(const struct enum_def *e, const char *label, struct err *err)
{
    if (strlen(label) > CATALOG_NAME_MAX) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_NAME, "invalid enum label \"%s\"", label);
        return err_detail(err, "Labels must be %d bytes or less.", CATALOG_NAME_MAX);
    }
    if (enum_label(e, bytes_str(label)) != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                       "enum label \"%s\" already exists", label);
    if (e->n_labels == ENUM_LABELS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "an enum may have at most %d labels", ENUM_LABELS_MAX);
    return ST_OK;
}

/* Before labels[at]; there is room for it in the array, which is ours. */
static enum status add_label(struct enum_def *e, struct enum_label *labels, const char *name,
                             size_t at, bool after, struct err *err)
{
    struct enum_label fresh = {.id = (uint32_t)e->n_labels + 1, .name = name};
    enum status st = check_label(e, name, err);

    if (st != ST_OK)
        return st;
    if (!enum_new_code(e, at, after, &fresh.code))
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "cannot add another enum label between \"%s\" and \"%s\"",
                       labels[at - 1].name, labels[at].name);
    memmove(&labels[at + 1], &labels[at], (e->n_labels - at) * sizeof *labels);
    labels[at] = fresh;
    e->n_labels++;
    return ST_OK;
}

enum status ddl_check_new_type(struct change *c, const struct qual_name *name, struct err *err)
{
    enum status st = ddl_check_schema(c->catalog, name, err);

    if (st != ST_OK)
        return st;
    c->schema = name->schema != NULL ? catalog_schema(c->catalog, name->schema)
                                     : names_creation_schema(c->catalog, c->env->env->path);
    if (c->schema == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_SCHEMA_NAME,
                       "no schema has been selected to create in");
    return catalog_object(c->catalog, c->schema, name->name) == NULL ? ST_OK
                                                                     : taken(name->name, err);
}

enum status ddl_make_type(struct change *c, struct object *o, struct err *err)
{
    enum status st = ST_OK;

    o->schema = c->schema;
    o->owner = c->owner;
    o->acl = ddl_new_acl(c, OBJECT_ENUM, c->schema);
    TRY(ddl_take_id(c, &o->id, err));
    if (o->id > TYPE_USER_ID_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "cannot create a type after %d schema changes", TYPE_USER_ID_MAX);
    c->changed = true;
    TRY(ddl_put_object(c, o, err));
    TRY(ddl_check_meanings(c, o, err));
out:
    return st;
}

static enum status create_enum(struct change *c, const struct type_stmt *s, struct err *err)
{
    struct enum_label *labels = arena_alloc(c->mem, (s->labels.n + 1) * sizeof *labels);
    struct enum_def e = {.labels = labels};
    struct object o = {.kind = OBJECT_ENUM, .version = 1, .name = s->name.name, .labels = &e};
    enum status st = ST_OK;

    TRY(ddl_check_new_type(c, &s->name, err));
    for (size_t i = 0; i < s->labels.n; i++) {
        if (enum_label(&e, bytes_str(s->labels.items[i].name)) !=
            NULL) /* PostgreSQL's own table says so */
            return err_set(err, ST_REJECT, SQLSTATE_UNIQUE_VIOLATION,
                           "enum label \"%s\" occurs more than once", s->labels.items[i].name);
        TRY(add_label(&e, labels, s->labels.items[i].name, i, false, err));
    }
    TRY(ddl_make_type(c, &o, err));
out:
    return st;
}

enum status ddl_create_type(struct change *c, const void *stmt, struct err *err)
{
    const struct type_stmt *s = stmt;

    if (s->change == TYPE_ATTRIBUTES)
        return ddl_create_composite(c, s, err);
    return s->domain != NULL ? ddl_create_domain(c, s, err) : create_enum(c, s, err);
}

enum status ddl_find_type(const struct change *c, const struct qual_name *name,
                          enum sql_type *out_type, const struct object **out, struct err *err)
{
    struct type_name written = {.schema = name->schema, .name = name->name};
    struct named_type t;
    enum status st = names_type(c->catalog, c->env->env->path, &written, &t, err);

    *out = NULL;
    if (st != ST_OK)
        return st;
    *out_type = named_type_declared(&t);
    if (type_user_id(*out_type) != 0 && !type_is_array(*out_type))
        *out = catalog_object_by_id(c->catalog, type_user_id(*out_type));
    if (*out != NULL && !object_is_type(*out)) /* the row type of a table */
        *out = NULL;
    return st;
}

enum status ddl_put_type(struct change *c, const struct object *old, struct object *o,
                         struct err *err)
{
    enum status st = ST_OK;

    o->version = old->version + 1;
    c->changed = true;
    TRY(ddl_put_object(c, o, err));
out:
    return st;
}

/* Index of a label that is named; n_labels: nothing was. */
static enum status find_label(const struct enum_def *e, const char *name, size_t *out,
                              struct err *err)
{
    const struct enum_label *l = name == NULL ? NULL : enum_label(e, bytes_str(name));

    if (name != NULL && l == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "\"%s\" is not an existing enum label", name);
    *out = l == NULL ? e->n_labels : (size_t)(l - e->labels);
    return ST_OK;
}

static enum status add_value(struct change *c, const struct type_stmt *s, struct enum_def *e,
                             struct enum_label *labels, bool *out_skip, struct err *err)
{
    const char *name = s->labels.items[0].name;
    size_t at;
    enum status st;

    *out_skip = s->if_not_exists && enum_label(e, bytes_str(name)) != NULL;
    if (*out_skip) {
        ddl_notice(c->env, SQLSTATE_DUPLICATE_OBJECT, "NOTICE",
                   "enum label \"%s\" already exists, skipping", name);
        return ST_OK;
    }
    TRY(check_label(e, name, err));
    TRY(find_label(e, s->neighbour, &at, err));
    TRY(add_label(e, labels, name, at + s->after, s->after, err));
out:
    return st;
}

static enum status rename_value(const struct type_stmt *s, const struct enum_def *e,
                                struct enum_label *labels, struct err *err)
{
    size_t at;
    enum status st;

    TRY(find_label(e, s->labels.items[0].name, &at, err));
    TRY(check_label(e, s->labels.items[1].name, err));
    labels[at].name = s->labels.items[1].name;
out:
    return st;
}

static enum status put_initial(struct change *c, const struct object *old, const char *initial,
                               struct err *err)
{
    struct aggregate_def a = *old->function->aggregate;
    struct function_def f = *old->function;
    struct object o = *old;

    a.initial = initial;
    f.aggregate = &a;
    o.function = &f;
    o.version++;
    return ddl_put_object(c, &o, err);
}

/* An aggregate's first state is stored as text, which spells labels out. */
static enum status follow_label(struct change *c, const struct enum_def *renamed, struct err *err)
{
    const struct catalog *all = c->catalog;
    struct enum_defs defs = all->enums;
    struct enum_def *items = ARENA_COPY(c->mem, defs.items, defs.n, 0);
    const struct func_env before = {.enums = &all->enums}, after = {.enums = &defs};
    enum status st = ST_OK;

    items[enum_find(&defs, type_user(TYPE_ENUM, renamed->id)) - defs.items] = *renamed;
    defs.items = items;
    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        const struct aggregate_def *a = o->function != NULL ? o->function->aggregate : NULL;
        struct datum state;
        struct bytes text;

        if (a == NULL || a->initial == NULL || type_user_id(a->state.type) == 0 ||
            catalog_is_temp(o->id) ||
            datum_input(a->state.type, bytes_str(a->initial), &before, c->mem, &state, NULL) !=
                ST_OK)
            continue;
        text = datum_output_exact(&state, &after, c->mem);
        if (!bytes_eq(text, datum_output_exact(&state, &before, c->mem)))
            TRY(put_initial(c, o, arena_strndup(c->mem, (const char *)text.ptr, text.len), err));
    }
out:
    return st;
}

static enum status alter_enum(struct change *c, const struct type_stmt *s, struct err *err)
{
    const struct object *old;
    struct enum_label *labels;
    struct enum_def e;
    struct object o;
    enum sql_type type;
    bool skip = false;
    enum status st;

    TRY(ddl_find_type(c, &s->name, &type, &old, err));
    if (old == NULL || old->labels == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "%s is not an enum",
                       type_called(type).s);
    e = *old->labels;
    labels = arena_alloc(c->mem, (e.n_labels + 1) * sizeof *labels);
    memcpy(labels, e.labels, e.n_labels * sizeof *labels);
    e.labels = labels;
    if (s->change == TYPE_RENAME_VALUE)
        TRY(ddl_check_not_stored(c, old, REACH_BY_NAME, err));
    if (s->change == TYPE_RENAME_VALUE)
        TRY(rename_value(s, &e, labels, err));
    else
        TRY(add_value(c, s, &e, labels, &skip, err));
    if (skip)
        return ST_OK;
    o = *old;
    o.labels = &e;
    if (s->change == TYPE_RENAME_VALUE)
        TRY(follow_label(c, &e, err));
    TRY(ddl_put_type(c, old, &o, err));
out:
    return st;
}

enum status ddl_alter_type(struct change *c, const void *stmt, struct err *err)
{
    const struct type_stmt *s = stmt;

    if (s->change == TYPE_ATTRIBUTES)
        return ddl_alter_composite(c, s, err);
    return s->action != NULL ? ddl_alter_domain(c, s, err) : alter_enum(c, s, err);
}

enum status ddl_rename_type(struct change *c, const struct rename_stmt *s, struct err *err)
{
    const struct object *old;
    struct object o;
    enum sql_type type;
    enum status st;

    TRY(ddl_find_type(c, &s->name, &type, &old, err));
    if (s->kind == DROP_DOMAIN && (old == NULL || old->domain == NULL))
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "%s is not a domain",
                       type_called(type).s);
    if (old == NULL && type_is_composite(type)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "%s is a table's row type",
                      type_called(type).s);
        return err_hint(err, "Use ALTER TABLE instead.");
    }
    if (old == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE, "must be owner of type %s",
                       type_called(type).s);
    o = *old;
    if (s->to_schema)
        o.schema = catalog_schema(c->catalog, s->to);
    else
        o.name = s->to;
    if (o.schema == 0)
        return reject_no_schema(s->to, 0, err);
    if (s->to_schema && o.schema == old->schema)
        return ST_OK;
    if (catalog_object(c->catalog, o.schema, o.name) != NULL ||
        (s->to_schema &&
         extension_find_type(c->catalog, c->env->env->path,
                             &(struct qual_name){.schema = s->to, .name = o.name}) != TYPE_UNKNOWN))
        return s->to_schema ? err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                                      "type \"%s\" already exists in schema \"%s\"", o.name, s->to)
                            : taken(o.name, err);
    TRY(ddl_put_type(c, old, &o, err));
    TRY(ddl_check_meanings(c, old, err));
out:
    return st;
}
