#include "sql/ddl/ddl_composite.h"

#include "sql/bind/refs.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/row_type.h"
#include "sql/ddl/ddl_cascade.h"
#include "sql/ddl/ddl_collation.h"
#include "sql/ddl/ddl_policy.h"
#include "sql/ddl/ddl_restate.h"
#include "sql/ddl/ddl_row_users.h"
#include "sql/parse/find_word.h"
#include "sql/reject.h"
#include "sql/types/type_name.h"
#include "txn/admin/version.h"

/* Values may nest RECORD_DEPTH_MAX levels, and an array counts as one. */
enum { COMPOSITE_DEPTH_MAX = 6 };

struct attributes {
    struct change *c;
    const char *type_name;
    struct column *columns;
    size_t n;
    uint32_t next_id;
    uint32_t since; /* tells a new attribute from a dropped one that had its id */
};

static struct attributes attributes_of(struct change *c, const char *type_name,
                                       const struct composite *old, size_t n_more)
{
    struct attributes all = {c, type_name, .n = old->n_columns, .next_id = 1};

    all.columns = arena_alloc(c->mem, (all.n + n_more + 1) * sizeof *all.columns);
    for (size_t i = 0; i < all.n; i++) {
        all.columns[i] = old->columns[i];
        all.next_id = old->columns[i].id + 1;
    }
    return all;
}

static struct column *find(const struct attributes *all, const char *name)
{
    for (size_t i = 0; i < all->n; i++) {
        if (strcmp(all->columns[i].name, name) == 0)
            return &all->columns[i];
    }
    return NULL;
}

static enum status check_free(const struct attributes *all, const char *name, struct err *err)
{
    if (find(all, name) == NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_COLUMN,
                   "column \"%s\" of relation \"%s\" already exists", name, all->type_name);
}

static enum status set_type(const struct attributes *all, const struct alter_action *x,
                            struct column *io, struct err *err)
{
    enum status st = ddl_column_type(all->c, x->type, io, err);

    return st == ST_OK ? ddl_collate(all->c, io->type, x->collation, &io->collation, err) : st;
}

static enum status add(struct attributes *all, const struct alter_action *x, struct err *err)
{
    struct column fresh = {.id = all->next_id++, .name = x->name.name, .since = all->since};
    enum status st = ST_OK;

    if (all->n == CATALOG_COLUMNS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                       "composite types can have at most %d attributes", CATALOG_COLUMNS_MAX);
    TRY(check_free(all, fresh.name, err));
    TRY(set_type(all, x, &fresh, err));
    all->columns[all->n++] = fresh;
out:
    return st;
}

static enum status apply(struct attributes *all, const struct alter_action *x, struct err *err)
{
    struct column *column = find(all, x->name.name);

    if (x->kind == ALTER_ADD_COLUMN)
        return add(all, x, err);
    if (column == NULL && x->if_exists) {
        ddl_notice(all->c->env, SQLSTATE_OK, "NOTICE",
                   "column \"%s\" of relation \"%s\" does not exist, skipping", x->name.name,
                   all->type_name);
        return ST_OK;
    }
    if (column == NULL)
        return reject_no_column_of(x->name.name, all->type_name, 0, err);
    if (x->kind == ALTER_TYPE)
        return set_type(all, x, column, err);
    if (x->kind == ALTER_DROP_COLUMN) {
        all->n--;
        memmove(column, column + 1, (size_t)(all->columns + all->n - column) * sizeof *column);
        return ST_OK;
    }
    if (check_free(all, x->new_name, err) != ST_OK)
        return ST_REJECT;
    column->name = x->new_name;
    return ST_OK;
}

enum status ddl_create_composite(struct change *c, const struct type_stmt *s, struct err *err)
{
    struct composite t = {0};
    struct attributes all = attributes_of(c, s->name.name, &t, s->n_attributes);
    struct object o = {
        .kind = OBJECT_COMPOSITE, .version = 1, .name = s->name.name, .composite = &t};
    enum status st = ST_OK;

    TRY(ddl_check_new_type(c, &s->name, err));
    for (size_t i = 0; i < s->n_attributes; i++)
        TRY(add(&all, &s->attributes[i], err));
    t = (struct composite){all.columns, all.n};
    TRY(ddl_make_type(c, &o, err));
out:
    return st;
}

/* A later attribute may get the id of a dropped one, and must not inherit its comment. */
static enum status drop_lost_comments(const struct attributes *all, const struct object *old,
                                      struct err *err)
{
    size_t n_kept = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < old->composite->n_columns; i++) {
        uint32_t id = old->composite->columns[i].id;

        if (n_kept < all->n && all->columns[n_kept].id == id)
            n_kept++;
        else
            TRY(ddl_put_text(all->c, OBJECT_COMMENT, old->id, arena_printf(all->c->mem, "%u", id),
                             NULL, err));
    }
out:
    return st;
}

static enum status put_attributes(const struct attributes *all, const struct object *old,
                                  struct err *err)
{
    struct composite t = {all->columns, all->n};
    struct object o = *old;
    enum status st;

    o.composite = &t;
    TRY(ddl_put_type(all->c, old, &o, err));
    TRY(drop_lost_comments(all, old, err));
out:
    return st;
}

enum status ddl_alter_composite(struct change *c, const struct type_stmt *s, struct err *err)
{
    const struct object *old;
    struct catalog *after = NULL;
    struct attributes all;
    enum sql_type type;
    enum status st = ST_OK;

    TRY(ddl_find_type(c, &s->name, &type, &old, err));
    if (old == NULL || old->composite == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a composite type",
                       s->name.name);
    TRY(ddl_list_known_fields(c, old, err));
    all = attributes_of(c, old->name, old->composite, s->n_attributes);
    if (version_allows(txn_cluster_version(c->env->space), FEATURE_ATTRIBUTE_VERSIONS))
        all.since = old->version + 1;
    for (size_t i = 0; i < s->n_attributes; i++)
        TRY(apply(&all, &s->attributes[i], err));
    TRY(put_attributes(&all, old, err));
    TRY(ddl_check_meanings(c, old, err));
    TRY(ddl_check_row_users(c, old, &after, err));
out:
    catalog_unref(after);
    return st;
}

enum status ddl_drop_attributes(struct change *c, const struct object *type, const bool *lost,
                                struct err *err)
{
    struct attributes all = attributes_of(c, type->name, type->composite, 0);

    all.n = 0;
    for (size_t i = 0; i < type->composite->n_columns; i++) {
        if (!lost[i])
            all.columns[all.n++] = type->composite->columns[i];
    }
    return put_attributes(&all, type, err);
}

/* Columns of row types */

static enum status check_column(const struct change *c, const struct object *o,
                                const struct column *column, struct err *err)
{
    if (type_user_id(column->type) == o->id)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TABLE_DEFINITION,
                       "composite type %s cannot be made a member of itself", o->name);
    if (row_type_depth(c->catalog, column->type) >= COMPOSITE_DEPTH_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "composite types can be nested at most %d levels deep", COMPOSITE_DEPTH_MAX);
    return ST_OK;
}

static bool returns_rows_of(const struct function_def *f, uint32_t type)
{
    for (size_t i = 0; i < f->n_args; i++) {
        if (f->args[i].mode != MODE_IN && type_user_id(f->args[i].type.type) == type)
            return true;
    }
    return type_user_id(f->result.type) == type;
}

/* Stored SQL selects the fields of a function's result by name. Queries list the columns of
 * relations whose fields they select, so for a relation only other expressions count. */
static const struct object *caller_with_fields(const struct catalog *c, const struct object *f,
                                               const struct object *type)
{
    if (type->composite == NULL && !returns_rows_of(f->function, type->id))
        return NULL;
    for (const struct ref_link *l = refs_to(c, f->id); l != NULL; l = l->next) {
        if (l->ref->form == REF_CALL && (type->composite != NULL || l->ref->part != PART_QUERY))
            return l->from;
    }
    return NULL;
}

/* A row that is written out has one value for each field. */
static bool has_row_literal(const struct function_def *f, uint32_t type)
{
    for (size_t i = 0; i < f->n_args; i++) {
        if (type_user_id(f->args[i].type.type) == type && f->args[i].default_sql != NULL &&
            strpbrk(f->args[i].default_sql, ",'") != NULL)
            return true;
    }
    return f->aggregate != NULL && f->aggregate->initial != NULL &&
           type_user_id(f->aggregate->state.type) == type;
}

/* A stored body lists only the fields of relations, so for a composite type its text must do. */
static bool may_select_field(const struct function_def *f, const struct object *type,
                             const struct object *now)
{
    for (size_t i = 0; f->form != BODY_STRING && i < type->composite->n_columns; i++) {
        const struct column *old = &type->composite->columns[i];
        bool stays = false;

        for (size_t k = 0; k < now->composite->n_columns; k++) {
            const struct column *c = &now->composite->columns[k];

            stays |= c->id == old->id && c->type == old->type && c->collation == old->collation &&
                     strcmp(c->name, old->name) == 0;
        }
        if (!stays &&
            (sql_text_has_word(f->body.sql, old->name, NULL) || strstr(f->body.sql, ".*") != NULL))
            return true;
    }
    return false;
}

/* Returns an object that keeps the fields from changing by this reference, or NULL. `appends`: the
 * fields that there were stay as they are. */
static const struct object *pinned_by(const struct catalog *c, const struct ref_link *l,
                                      const struct object *type, const struct object *now,
                                      bool appends)
{
    const struct function_def *f = l->from->function;
    const struct object *user = NULL;

    if (l->ref->form == REF_CAST || l->ref->part == PART_COLUMN)
        return l->from;
    if (f != NULL && (has_row_literal(f, type->id) ||
                      (type->composite != NULL && may_select_field(f, type, now))))
        return l->from;
    if (f != NULL && !appends)
        return caller_with_fields(c, l->from, type);
    if (l->from->domain == NULL || l->ref->form != REF_TYPE)
        return NULL;
    /* Its checks select fields by name, and its default has a value for each. */
    if (l->from->domain->default_sql != NULL || (!appends && l->from->domain->n_checks > 0))
        return l->from;
    for (l = refs_to(c, l->from->id); l != NULL && user == NULL; l = l->next)
        user = pinned_by(c, l, type, now, appends);
    return user;
}

static enum status check_unused(const struct change *c, const struct object *type,
                                const struct object *now, bool appends, struct err *err)
{
    for (const struct ref_link *l = refs_to(c->catalog, type->id); l != NULL; l = l->next) {
        const struct object *user = pinned_by(c->catalog, l, type, now, appends);

        if (user != NULL)
            return ddl_refuse_row_use(c, type, user, err);
    }
    return ST_OK;
}

/* The change has bound the table's new expressions by the fields that it had before. */
static enum status check_no_own_cast(const struct change *c, const struct object *table,
                                     struct err *err)
{
    const struct refs all = refs_derive(c->catalog, table, c->mem);

    for (size_t i = 0; i < all.n; i++) {
        if (all.items[i].form == REF_CAST && all.items[i].id == table->id)
            return ddl_refuse_row_use(c, table, table, err);
    }
    return ST_OK;
}

enum status ddl_check_row_types(const struct change *c, const struct object *o, struct err *err)
{
    const struct object *was;
    size_t n;
    const struct column *columns = object_columns(o, &n);
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        if (type_is_record(columns[i].type))
            TRY(check_column(c, o, &columns[i], err));
    }
    was = object_type(o) == TYPE_UNKNOWN ? NULL : catalog_object_by_id(c->catalog, o->id);
    if (was == NULL || !row_type_fields_differ(was, o))
        return ST_OK;
    TRY(check_unused(c, was, o, row_type_common_fields(was, o) == row_type_count_fields(was), err));
    if (o->table != NULL)
        TRY(check_no_own_cast(c, o, err));
out:
    return st;
}

enum status ddl_check_name_free(const struct change *c, uint32_t relation, uint32_t column,
                                struct err *err)
{
    for (const struct ref_link *l = refs_to(c->catalog, relation); l != NULL; l = l->next) {
        const struct object *o = l->from;

        if (l->ref->column != VIEW_NEEDS_NAMES ||
            !refs_include(refs_of(c->catalog, o), relation, column))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "cannot rename a column of a row type that %s uses",
                      o->policy != NULL
                          ? ddl_show_policy(c, o)
                          : arena_printf(c->mem, "%s %s", object_noun(o), ddl_show_name(c, o)));
        return err_hint(err, "Drop it, rename the column and create it again in one transaction.");
    }
    return ST_OK;
}
