/* The statements on extensions. All extensions are "trusted" in PostgreSQL's sense. */
#include "sql/ddl/ddl_extension.h"

#include <string.h>

#include "placement/upgrade/cluster_rows.h"
#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/rights.h"
#include "sql/ddl/ddl_function_replace.h"
#include "sql/parse/ast_extension.h"
#include "sql/reject.h"

static enum status missing(const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "extension \"%s\" does not exist",
                   name);
}

static enum status find_schema(const struct change *c, const char *name, uint32_t *out,
                               struct err *err)
{
    *out = name == NULL ? names_creation_schema(c->catalog, c->env->env->path)
                        : catalog_schema(c->catalog, name);
    if (catalog_is_temp(*out))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "an extension cannot be installed in a temporary schema");
    if (*out != 0 || (name != NULL && strcmp(name, "pg_catalog") == 0))
        return ST_OK;
    return name == NULL ? err_set(err, ST_REJECT, SQLSTATE_INVALID_SCHEMA_NAME,
                                  "no schema has been selected to create in")
                        : reject_no_schema(name, 0, err);
}

static enum status check_version(const struct extension *e, const char *version, struct err *err)
{
    if (version == NULL || strcmp(version, e->version) == 0)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                   "extension \"%s\" has no version \"%s\", only \"%s\"", e->name, version,
                   e->version);
}

static enum status type_exists(const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT, "type \"%s\" already exists", name);
}

static bool names_a_type(const struct object *o)
{
    return object_is_type(o) || o->table != NULL || o->view != NULL;
}

enum status ddl_check_hidden_type(struct change *c, const struct object *o, struct err *err)
{
    const struct object *x =
        names_a_type(o) ? extension_installed(c->catalog, extension_with_type(o->name)) : NULL;
    const struct object *was = x != NULL ? catalog_object_by_id(c->named, o->id) : NULL;
    struct object written;

    if (x == NULL || x->extension->schema != o->schema ||
        (was != NULL && was->schema == o->schema && strcmp(was->name, o->name) == 0))
        return ST_OK;
    for (const struct ref_link *l = refs_to(c->catalog, x->id); l != NULL; l = l->next) {
        if (l->ref->form != REF_TYPE && l->ref->form != REF_CAST)
            continue;
        (void)type_exists(o->name, err);
        return err_detail(err, "It belongs to extension \"%s\", and %s \"%s\" uses it.", x->name,
                          object_noun(l->from), l->from->name);
    }
    /* Writing it orders this change with those that are adding a use. */
    written = *x;
    written.version++;
    return ddl_put_object(c, &written, err);
}

/* Definitions that use the extension would be dumped with names that mean those objects. */
static enum status check_namesakes(const struct change *c, const struct installation *to,
                                   struct err *err)
{
    const struct catalog *all = c->catalog;

    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        if (ddl_hides_function(o, to))
            return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_FUNCTION,
                           "function %s already exists in schema \"%s\"", o->name,
                           catalog_schema_name(all, o->schema));
        if (o->schema == to->schema && names_a_type(o) && extension_with_type(o->name) == to->of)
            return type_exists(o->name, err);
    }
    return ST_OK;
}

static enum status check_type_name(const struct change *c, const struct installation *x,
                                   struct err *err)
{
    const struct object *namesake =
        x->of->type == TYPE_UNKNOWN || x->schema == 0
            ? NULL
            : catalog_object(c->catalog, x->schema, type_info(x->of->type)->name);

    return namesake != NULL && object_is_type(namesake) ? type_exists(namesake->name, err) : ST_OK;
}

static enum status check_installable(const struct change *c, const struct extension_stmt *s,
                                     struct installation *io, struct err *err)
{
    const struct object database = rights_database(c->catalog);
    struct txn_patience how = ddl_patience(c->env);
    enum status st;

    TRY(check_version(io->of, s->version, err));
    TRY(find_schema(c, s->schema, &io->schema, err));
    if (!ddl_is_free(c))
        TRY(rights_check(c->catalog, c->owner, &database, RIGHT_CREATE, err));
    TRY(check_type_name(c, io, err));
    st = cluster_require(c->env->space,
                         io->of->type == TYPE_HSTORE ? FEATURE_HSTORE : FEATURE_EXTENSIONS, &how,
                         err);
out:
    return st;
}

/* Release 0.1.0 accepts this from any role, for all but citext, as parts of them are built in.
 * So it only warns where a privilege or the cluster version is lacking. */
static bool may_be_skipped(const struct extension_stmt *s, const struct extension *e,
                           const struct err *why)
{
    return s->conditional &&
           (strcmp(e->name, "pgcrypto") == 0 || strcmp(e->name, "uuid-ossp") == 0 ||
            strcmp(e->name, "pg_stat_statements") == 0) &&
           (strcmp(why->sqlstate, SQLSTATE_INSUFFICIENT_PRIVILEGE) == 0 ||
            strcmp(why->sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0);
}

/* Its functions may take the place of others in the bodies on which stored values depend. */
static enum status check_shadowed(const struct change *c, const struct extension *e,
                                  struct err *err)
{
    const struct catalog *all = c->catalog;
    enum status st = ST_OK;

    for (const struct object *o = all->objects; o < all->objects + all->n_objects; o++) {
        if (o->function != NULL && extension_next_function(e, o->name, NULL) != NULL)
            TRY(ddl_check_not_stored(c, o, REACH_BY_NAME, err));
    }
out:
    return st;
}

static enum status move(struct change *c, const struct object *was, const struct installation *to,
                        uint32_t owner, struct err *err)
{
    struct object o = *was;
    enum status st;

    o.version++;
    o.owner = owner;
    o.extension = to;
    if (to->schema != was->extension->schema)
        TRY(check_namesakes(c, to, err));
    TRY(check_shadowed(c, to->of, err));
    c->changed = true;
    TRY(ddl_put_object(c, &o, err));
    if (catalog_object(c->catalog, o.id, LENT_EXTENSION_OBJECT) != NULL)
        TRY(ddl_put_text(c, OBJECT_COMMENT, o.id, LENT_EXTENSION_OBJECT, NULL, err));
    st = ddl_check_meanings(c, was, err);
out:
    return st;
}

/* `lent` is the installation in a copy, or NULL. */
static enum status install(struct change *c, const struct extension_stmt *s,
                           const struct extension *e, const struct object *lent, struct err *err)
{
    struct installation x = {e, c->env->database != 0 ? c->env->database : CATALOG_THE_DATABASE, 0};
    struct object o = {.kind = OBJECT_EXTENSION,
                       .version = 1,
                       .schema = CATALOG_EXTENSIONS,
                       .owner = c->owner,
                       .name = e->name,
                       .extension = &x};
    struct err why;
    enum status st;

    err_clear(&why);
    st = check_installable(c, s, &x, &why);
    if (st != ST_OK && may_be_skipped(s, e, &why)) {
        ddl_notice(c->env, why.sqlstate, "WARNING", "extension \"%s\" was not installed: %s",
                   e->name, why.msg);
        return ST_OK;
    }
    if (st != ST_OK && err != NULL)
        *err = why;
    TRY(st);
    if (e->type == TYPE_CITEXT && c->catalog->stores_bytes) /* it would fold bytes as letters */
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "extension \"citext\" is not supported in a database in SQL_ASCII");
    if (lent != NULL)
        return move(c, lent, &x, c->owner, err);
    TRY(check_shadowed(c, e, err));
    TRY(ddl_take_id(c, &o.id, err));
    TRY(ddl_put_object(c, &o, err));
    st = ddl_put_text(c, OBJECT_COMMENT, o.id, "", e->comment, err);
out:
    return st;
}

/* Its new owner could drop the columns that use it. A restore that fails drops what it has staged,
 * and would take the copy's columns along. */
static bool may_take_over(const struct change *c, const struct extension_stmt *s,
                          const struct object *installed)
{
    return extension_is_lent(c->catalog, installed) &&
           (ddl_is_free(c) || rights_owns(c->catalog, c->owner, installed)) &&
           (s->schema == NULL || !is_staging_name(s->schema));
}

/* If that restore fails, it drops the extension with all that uses it. */
static enum status check_not_held(const struct change *c, const struct object *installed,
                                  struct err *err)
{
    if (installed == NULL || !extension_is_staged(c->catalog, installed))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "extension \"%s\" belongs to a restore that has not ended",
                  installed->extension->of->name);
    return err_hint(err, "Wait for it. If SHOW JOBS has none, drop its schema %s.",
                    extension_schema_name(c->catalog, installed));
}

enum status ddl_check_extension_use(const struct change *c, const struct table *t,
                                    const struct extension *e, struct err *err)
{
    return e == NULL || schema_is_staged(c->catalog, t->schema)
               ? ST_OK
               : check_not_held(c, extension_installed(c->catalog, e), err);
}

/* That restore's statements name the extension's present schema, so a move would fail it. */
static enum status check_no_staged_user(const struct change *c, const struct object *installed,
                                        struct err *err)
{
    for (const struct ref_link *l = refs_to(c->catalog, installed->id); l != NULL; l = l->next) {
        const char *schema = catalog_schema_name(c->catalog, l->from->schema);

        if (!is_staging_name(schema))
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "extension \"%s\" is used by a restore that has not ended", installed->name);
        return err_hint(err, "Wait for it. If SHOW JOBS has none, drop its schema %s.", schema);
    }
    return ST_OK;
}

static enum status create(struct change *c, const struct extension_stmt *s, struct err *err)
{
    const struct ident *name = &s->names.items[0];
    const struct extension *e = extension_named(name->name);
    const struct object *installed = extension_installed(c->catalog, e);

    if (e == NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "extension \"%s\" is not available", name->name);
        return err_hint(err, "pg_available_extensions lists those that are.");
    }
    if (!extension_is_built_in(e) && (installed == NULL || may_take_over(c, s, installed))) {
        if (installed != NULL && check_no_staged_user(c, installed, err) != ST_OK)
            return ST_REJECT;
        return install(c, s, e, installed, err);
    }
    if (check_not_held(c, installed, err) != ST_OK)
        return ST_REJECT;
    if (!s->conditional)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT, "extension \"%s\" already exists",
                       e->name);
    ddl_notice(c->env, SQLSTATE_DUPLICATE_OBJECT, "NOTICE",
               "extension \"%s\" already exists, skipping", e->name);
    return ST_OK;
}

static bool is_built_in(const char *name)
{
    const struct extension *e = extension_named(name);

    return e != NULL && extension_is_built_in(e);
}

static enum status find_own(const struct change *c, const char *name, const struct object **out,
                            struct err *err)
{
    *out = extension_installed(c->catalog, extension_named(name));
    if (*out == NULL)
        return missing(name, err);
    if (ddl_is_free(c))
        return ST_OK;
    return ddl_check_owner(c, *out, err) == ST_OK ? check_not_held(c, *out, err) : ST_REJECT;
}

static enum status drop(struct change *c, const struct extension_stmt *s, struct err *err)
{
    const struct object **found = arena_alloc(c->mem, s->names.n * sizeof *found);
    size_t n = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < s->names.n; i++) {
        const char *name = s->names.items[i].name;

        if (s->conditional && extension_installed(c->catalog, extension_named(name)) == NULL)
            ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "extension \"%s\" %s, skipping", name,
                       is_built_in(name) ? "is built in" : "does not exist");
        else if (is_built_in(name))
            return err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                           "cannot drop extension %s because it is built in", name);
        else
            TRY(find_own(c, name, &found[n++], err));
    }
    if (n > 0)
        st = ddl_drop_objects(c, found, n, s->cascade, err);
out:
    return st;
}

static enum status set_schema(struct change *c, const struct extension_stmt *s, struct err *err)
{
    const char *name = s->names.items[0].name;
    const struct object *o;
    struct installation to;
    enum status st;

    if (is_built_in(name))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "extension \"%s\" does not support SET SCHEMA", name);
    TRY(find_own(c, name, &o, err));
    to = *o->extension;
    TRY(find_schema(c, s->schema, &to.schema, err));
    if (to.schema == 0 && !ddl_is_free(c))
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "permission denied for schema pg_catalog");
    if (to.schema != 0)
        TRY(ddl_check_create_in(c, c->owner, to.schema, err));
    st = move(c, o, &to, o->owner, err);
out:
    return st;
}

/* Each extension has only one version. */
static enum status update(struct change *c, const struct extension_stmt *s, struct err *err)
{
    const char *name = s->names.items[0].name;
    const struct extension *e = extension_named(name);
    const struct object *o;
    enum status st;

    if (!is_built_in(name))
        TRY(find_own(c, name, &o, err));
    TRY(check_version(e, s->version, err));
    ddl_notice(c->env, SQLSTATE_OK, "NOTICE",
               "version \"%s\" of extension \"%s\" is already installed", e->version, name);
out:
    return st;
}

/* Dumps comment on the built-in extensions too, and must load. */
static enum status comment(struct change *c, const struct extension_stmt *s, struct err *err)
{
    const char *name = s->names.items[0].name;
    const char *text = s->comment == NULL || s->comment[0] == '\0' ? NULL : s->comment;
    const struct object *o;
    enum status st;

    if (is_built_in(name)) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE",
                   "extension \"%s\" is built in and keeps its comment, skipping", name);
        return ST_OK;
    }
    TRY(find_own(c, name, &o, err));
    st = ddl_put_text(c, OBJECT_COMMENT, o->id, "", text, err);
out:
    return st;
}

enum status ddl_extension(struct change *c, const void *stmt, struct err *err)
{
    static enum status (*const run[])(struct change *, const struct extension_stmt *,
                                      struct err *) = {[EXTENSION_CREATE] = create,
                                                       [EXTENSION_DROP] = drop,
                                                       [EXTENSION_COMMENT] = comment,
                                                       [EXTENSION_SET_SCHEMA] = set_schema,
                                                       [EXTENSION_UPDATE] = update};
    const struct extension_stmt *s = stmt;

    return run[s->verb](c, s, err);
}
