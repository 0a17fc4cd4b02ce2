/* CREATE, ALTER and DROP PUBLICATION, with PostgreSQL's privileges and errors. */
#include <string.h>
#include <strings.h>

#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/pending_changes.h"
#include "sql/catalog/rights.h"
#include "sql/ddl/ddl_replication.h"
#include "sql/parse/ast_publication.h"
#include "sql/types/type_ops.h"

/* A publication while a statement edits it. */
struct draft {
    struct change *c;
    const struct publication_stmt *stmt;
    struct object object;
    struct publication body;
    uint32_t *members; /* body.members, with room for those of the statement */
};

static uint32_t database_of(const struct change *c)
{
    return c->env->database != 0 ? c->env->database : CATALOG_THE_DATABASE;
}

static enum status need_superuser(const struct change *c, const char *to, struct err *err)
{
    return ddl_is_free(c) ? ST_OK
                          : err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                                    "must be superuser to %s", to);
}

static enum status need_create(const struct change *c, uint32_t role, struct err *err)
{
    const struct object database = rights_database(c->catalog);

    return ddl_is_free(c) ? ST_OK : rights_check(c->catalog, role, &database, RIGHT_CREATE, err);
}

static enum status check_name_is_free(const struct change *c, const char *name, struct err *err)
{
    if (catalog_publication(c->catalog, database_of(c), name) == NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT, "publication \"%s\" already exists",
                   name);
}

/* Options. */

static enum status read_actions(const char *list, unsigned *out, struct err *err)
{
    *out = 0;
    for (bool more = text_trim(bytes_str(list)).len > 0; more;) {
        size_t len = strcspn(list, ",");
        struct bytes word = text_trim(bytes_of(list, len));
        const char *name;
        unsigned i = 0;

        while (
            (name = publish_action_name(i)) != NULL &&
            (strlen(name) != word.len || strncasecmp(name, (const char *)word.ptr, word.len) != 0))
            i++;
        if (name == NULL)
            return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                           "unrecognized value for publication option \"publish\": \"%.*s\"",
                           (int)word.len, (const char *)word.ptr);
        *out |= 1U << i;
        more = list[len] == ',';
        list += len + more;
    }
    return ST_OK;
}

static enum status set_options(struct draft *d, struct err *err)
{
    const struct publication_stmt *s = d->stmt;
    struct datum via_root = datum_bool(d->body.via_root);

    if (s->via_root != NULL &&
        datum_from_text(TYPE_BOOL, bytes_str(s->via_root), d->c->mem, &via_root, NULL) != ST_OK)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "publish_via_partition_root requires a Boolean value");
    d->body.via_root = via_root.b;
    return s->publish == NULL ? ST_OK : read_actions(s->publish, &d->body.actions, err);
}

/* Members. */

static enum status find_table(const struct draft *d, const struct qual_name *name, uint32_t *out,
                              struct err *err)
{
    const struct change *c = d->c;
    const struct object *o = ddl_find(c, name);
    enum status st;

    TRY(ddl_check_schema(c->catalog, name, err));
    TRY(names_check_usage(c->catalog, c->env->env->path, name->schema, err));
    if (o == NULL)
        return names_missing(name, err);
    if (d->stmt->verb != PUBLICATION_DROP_MEMBERS && !ddl_is_free(c))
        TRY(ddl_check_owner(c, o, err));
    TRY(partitioned_refuse(o->table, "membership in a publication", err));
    if (o->table == NULL || !table_is_publishable(c->catalog, o->table)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                      "cannot add relation \"%s\" to publication", o->name);
        return err_detail(err, "This operation is not supported for %ss.",
                          o->table != NULL && !object_is_matview(o) ? "temporary table"
                                                                    : object_noun(o));
    }
    *out = o->id;
out:
    return st;
}

static enum status find_schema(const struct change *c, const char *name, uint32_t *out,
                               struct err *err)
{
    *out = ddl_creation_schema(c, &(struct qual_name){.schema = name});
    if (*out != 0)
        return ST_OK;
    return name != NULL ? ddl_check_schema(c->catalog, &(struct qual_name){.schema = name}, err)
                        : err_set(err, ST_REJECT, SQLSTATE_INVALID_SCHEMA_NAME,
                                  "no schema has been selected for CURRENT_SCHEMA");
}

static enum status refuse_member(const struct draft *d, uint32_t id, struct err *err)
{
    const struct table *t = catalog_table_by_id(d->c->catalog, id);
    const char *name = t != NULL ? t->name : catalog_schema_name(d->c->catalog, id);

    if (d->stmt->verb == PUBLICATION_ADD_MEMBERS)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT,
                       "%s \"%s\" is already member of publication \"%s\"",
                       t != NULL ? "relation" : "schema", name, d->object.name);
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                   t != NULL ? "relation \"%s\" is not part of the publication"
                             : "tables from schema \"%s\" are not part of the publication",
                   name);
}

/* Adds or removes one member. `was` is the publication before the statement, which may name a
 * member twice. */
static enum status edit_member(struct draft *d, const struct publication *was, uint32_t id,
                               struct err *err)
{
    bool drops = d->stmt->verb == PUBLICATION_DROP_MEMBERS;
    size_t *n = &d->body.n_members, at = 0;

    if (publication_lists(was, id) != drops)
        return refuse_member(d, id, err);
    if (publication_lists(&d->body, id) != drops)
        return ST_OK;
    if (!drops && *n == PUBLICATION_MEMBERS_MAX) {
        (void)err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                      "a publication can list at most %d tables and schemas",
                      PUBLICATION_MEMBERS_MAX);
        return err_hint(err, "Use TABLES IN SCHEMA or FOR ALL TABLES.");
    }
    while (at < *n && d->members[at] < id)
        at++;
    if (drops) {
        memmove(d->members + at, d->members + at + 1, (--*n - at) * sizeof id);
    } else {
        memmove(d->members + at + 1, d->members + at, ((*n)++ - at) * sizeof id);
        d->members[at] = id;
    }
    return ST_OK;
}

static enum status edit_members(struct draft *d, struct err *err)
{
    const struct publication_stmt *s = d->stmt;
    const struct publication was =
        s->verb == PUBLICATION_SET_MEMBERS ? (struct publication){0} : d->body;
    enum status st = ST_OK;
    uint32_t id = 0;

    d->body.members = d->members =
        arena_alloc(d->c->mem, (was.n_members + s->tables.n + s->schemas.n + 1) * sizeof id);
    d->body.n_members = 0;
    /* Dropped members go, unless the transaction may have changes of them to send. */
    for (size_t i = 0; i < was.n_members; i++)
        if (pending_has_ended(d->c->txn) ||
            publication_member_is(d->c->catalog, was.members[i], OBJECT_TABLE) ||
            publication_member_is(d->c->catalog, was.members[i], OBJECT_SCHEMA))
            d->members[d->body.n_members++] = was.members[i];
    for (size_t i = 0; i < s->tables.n; i++) {
        TRY(find_table(d, &s->tables.items[i], &id, err));
        TRY(edit_member(d, &was, id, err));
    }
    for (size_t i = 0; i < s->schemas.n; i++) {
        TRY(find_schema(d->c, s->schemas.items[i].name, &id, err));
        TRY(edit_member(d, &was, id, err));
    }
out:
    return st;
}

static enum status alter_members(struct draft *d, struct err *err)
{
    const struct publication_stmt *s = d->stmt;
    enum status st = ST_OK;

    if (s->schemas.n > 0 && s->verb != PUBLICATION_DROP_MEMBERS)
        TRY(need_superuser(d->c, "add or set schemas", err));
    if (d->body.all_tables) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "publication \"%s\" is defined as FOR ALL TABLES", d->object.name);
        return err_detail(err, "%s cannot be added to or dropped from FOR ALL TABLES publications.",
                          s->schemas.n > 0 ? "Schemas" : "Tables");
    }
    st = edit_members(d, err);
out:
    return st;
}

/* Statements. */

static enum status store(struct draft *d, struct err *err)
{
    d->object.version++;
    d->object.publication = &d->body;
    ddl_note_publication(d->c, d->object.id, &d->object);
    return ddl_put_object(d->c, &d->object, err);
}

static enum status create(struct draft *d, struct err *err)
{
    const struct publication_stmt *s = d->stmt;
    struct change *c = d->c;
    struct txn_patience how = ddl_patience(c->env);
    enum status st;

    d->object = (struct object){.kind = OBJECT_PUBLICATION,
                                .schema = CATALOG_PUBLICATIONS,
                                .owner = c->owner,
                                .name = s->names.items[0].name};
    d->body = (struct publication){
        .database = database_of(c), .actions = PUBLISH_ALL, .all_tables = s->all_tables};
    TRY(need_create(c, c->owner, err));
    if (s->all_tables)
        TRY(need_superuser(c, "create FOR ALL TABLES publication", err));
    if (s->schemas.n > 0)
        TRY(need_superuser(c, "create FOR TABLES IN SCHEMA publication", err));
    TRY(cluster_require(c->env->space, FEATURE_LOGICAL_REPLICATION, &how, err));
    TRY(check_name_is_free(c, d->object.name, err));
    TRY(set_options(d, err));
    TRY(edit_members(d, err));
    TRY(ddl_take_id(c, &d->object.id, err));
    st = store(d, err);
out:
    return st;
}

static bool lists_schemas(const struct draft *d)
{
    for (size_t i = 0; i < d->body.n_members; i++)
        if (publication_member_is(d->c->catalog, d->body.members[i], OBJECT_SCHEMA))
            return true;
    return false;
}

static enum status set_owner(struct draft *d, struct err *err)
{
    const struct object *role;
    enum status st;

    TRY(ddl_find_role(d->c, &d->stmt->owner, &role, err));
    if (role->id == d->object.owner)
        return ST_OK;
    TRY(ddl_check_member(d->c, role, err));
    TRY(need_create(d->c, role->id, err));
    if (!ddl_is_free(d->c) && (d->body.all_tables || lists_schemas(d)) &&
        !roles_is_superuser(d->c->catalog, role->id)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                      "permission denied to change owner of publication \"%s\"", d->object.name);
        return err_hint(err, "The owner of a FOR %s publication must be a superuser.",
                        d->body.all_tables ? "ALL TABLES" : "TABLES IN SCHEMA");
    }
    d->object.owner = role->id;
out:
    return st;
}

static enum status set_name(struct draft *d, struct err *err)
{
    d->object.name = d->stmt->new_name.name;
    return check_name_is_free(d->c, d->object.name, err);
}

static enum status find_own(const struct change *c, const char *name, const struct object **out,
                            struct err *err)
{
    *out = catalog_publication(c->catalog, database_of(c), name);
    if (*out == NULL)
        return publication_missing(name, err);
    return ddl_is_free(c) ? ST_OK : ddl_check_owner(c, *out, err);
}

static enum status alter(struct draft *d, struct err *err)
{
    enum publication_verb verb = d->stmt->verb;
    const struct object *o;
    enum status st;

    TRY(find_own(d->c, d->stmt->names.items[0].name, &o, err));
    d->object = *o;
    d->body = *o->publication;
    TRY(verb == PUBLICATION_SET_OPTIONS ? set_options(d, err)
        : verb == PUBLICATION_OWNER     ? set_owner(d, err)
        : verb == PUBLICATION_RENAME    ? set_name(d, err)
                                        : alter_members(d, err));
    TRY(ddl_check_publication(d->c, o, &d->body, err));
    st = store(d, err);
out:
    return st;
}

static enum status drop(struct change *c, const struct publication_stmt *s, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < s->names.n; i++) {
        const char *name = s->names.items[i].name;
        const struct object *o = catalog_publication(c->catalog, database_of(c), name);

        if (o == NULL && s->if_exists) {
            ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "publication \"%s\" does not exist, skipping",
                       name);
            continue;
        }
        TRY(find_own(c, name, &o, err));
        TRY(ddl_check_publication(c, o, NULL, err));
        ddl_note_publication(c, o->id, NULL);
        TRY(catalog_delete(c->txn, o->id, err));
    }
out:
    return st;
}

enum status ddl_publication(struct change *c, const void *stmt, struct err *err)
{
    struct draft *d = arena_alloc(c->mem, sizeof *d);
    enum status st;

    *d = (struct draft){.c = c, .stmt = stmt};
    TRY(d->stmt->verb == PUBLICATION_CREATE ? create(d, err)
        : d->stmt->verb == PUBLICATION_DROP ? drop(c, d->stmt, err)
                                            : alter(d, err));
    if (c->changed)
        st = ddl_follow_members(c, err);
out:
    return st;
}

enum status ddl_drop_publications(struct change *c, uint32_t database, struct err *err)
{
    struct catalog *all = catalog_of_database(c->catalog, 0);
    size_t n;
    const struct object *const *list = catalog_publications(all, &n);
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++)
        if (list[i]->publication->database == database)
            TRY(catalog_delete(c->txn, list[i]->id, err));
out:
    catalog_unref(all);
    return st;
}

enum status ddl_drop_publications_of(struct change *c, uint32_t role, struct err *err)
{
    size_t n;
    const struct object *const *list = catalog_publications(c->catalog, &n);
    bool dropped = false;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        if (list[i]->owner != role || list[i]->publication->database != database_of(c))
            continue;
        TRY(ddl_check_publication(c, list[i], NULL, err));
        ddl_note_publication(c, list[i]->id, NULL);
        TRY(catalog_delete(c->txn, list[i]->id, err));
        dropped = true;
    }
    if (dropped)
        st = ddl_follow_members(c, err);
out:
    return st;
}
