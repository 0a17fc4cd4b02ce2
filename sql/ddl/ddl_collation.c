#include "sql/ddl/ddl_collation.h"

#include <strings.h>

#include "placement/upgrade/cluster_rows.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/names.h"
#include "sql/ddl/ddl_int.h"
#include "sql/parse/ast_collation.h"
#include "sql/reject.h"
#include "sql/settings/setting_text.h"

static enum status invalid(const char *message, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION, "%s", message);
}

static bool is_c_locale(const char *locale)
{
    return strcmp(locale, "C") == 0 || strcmp(locale, "POSIX") == 0;
}

/* The C library's locales differ between nodes, and have no version that could be relied on. */
static enum status define_by_libc(const struct collation_stmt *s, struct collation *io,
                                  struct err *err)
{
    const char *order = s->locale != NULL ? s->locale : s->lc_collate;
    const char *classes = s->locale != NULL ? s->locale : s->lc_ctype;

    if (order == NULL || classes == NULL)
        return invalid(order == NULL ? "parameter \"lc_collate\" must be specified"
                                     : "parameter \"lc_ctype\" must be specified",
                       err);
    if (!io->deterministic)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "nondeterministic collations not supported with this provider");
    io->locale = order;
    if (is_c_locale(order) && is_c_locale(classes))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "locale \"%s\" of provider libc is not supported",
                  is_c_locale(order) ? classes : order);
    return err_hint(err, "Use provider = icu, with a locale such as 'en-US'.");
}

static enum status define_by_options(const struct collation_stmt *s, struct collation *out,
                                     struct err *err)
{
    const char *provider = s->provider != NULL ? s->provider : "libc";
    const char *on = s->deterministic != NULL ? setting_parse_bool(s->deterministic) : "on";

    if (s->locale != NULL && (s->lc_collate != NULL || s->lc_ctype != NULL))
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "conflicting or redundant options");
    if (on == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                       "deterministic requires a Boolean value");
    *out =
        (struct collation){strcasecmp(provider, "icu") == 0, strcmp(on, "on") == 0, s->locale, ""};
    if (out->by_icu)
        return s->locale != NULL ? ST_OK : invalid("parameter \"locale\" must be specified", err);
    if (strcasecmp(provider, "libc") != 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                       "unrecognized collation provider: %s", provider);
    return define_by_libc(s, out, err);
}

static enum status find(const struct change *c, const struct qual_name *name,
                        struct named_collation *out, struct err *err)
{
    uint32_t id;
    enum status st;

    if (name->schema != NULL && strcmp(name->schema, "pg_catalog") != 0)
        TRY(ddl_check_schema(c->catalog, name, err));
    TRY(collation_find(c->catalog, c->env->env->path, name, &id, err));
    (void)collation_by_id(c->catalog, id, out); /* it has just been found */
out:
    return st;
}

static enum status take_version(struct collation *io, uint32_t payer, struct err *err)
{
    unsigned collator;
    enum status st =
        io->by_icu ? collator_open(io->locale, io->deterministic, payer, &collator, err) : ST_OK;

    if (st == ST_OK)
        io->version = io->by_icu ? collator_version(collator) : "";
    return st;
}

static enum status define(const struct change *c, const struct collation_stmt *s,
                          struct collation *out, struct err *err)
{
    struct named_collation model;
    enum status st;

    if (s->from.name != NULL) {
        TRY(find(c, &s->from, &model, err));
        if (model.id == COLLATION_DEFAULT)
            return invalid("collation \"default\" cannot be copied", err);
        *out = model.def;
    } else {
        TRY(define_by_options(s, out, err));
    }
    if (out->by_icu && c->catalog->stores_bytes)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "current database's encoding is not supported with this provider");
    TRY(take_version(out, collation_payer(c->catalog, c->owner, c->schema), err));
    if (s->version != NULL)
        out->version = s->version;
out:
    return st;
}

/* Collations share the names of a schema with its relations and types. */
static enum status check_place(const struct change *c, const struct object *o, struct err *err)
{
    const struct object *other = catalog_object(c->catalog, o->schema, o->name);

    if (o->schema == CATALOG_TEMP)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "temporary collations are not supported");
    if (!ddl_is_free(c) && ddl_check_create_in(c, c->owner, o->schema, err) != ST_OK)
        return ST_REJECT;
    if (other != NULL && other != catalog_object_by_id(c->catalog, o->id))
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_OBJECT, "%s \"%s\" already exists",
                       object_kind_name(other->kind), o->name);
    return ST_OK;
}

static enum status create(struct change *c, const struct collation_stmt *s, struct err *err)
{
    const struct qual_name *name = &s->names[0];
    struct txn_patience how = ddl_patience(c->env);
    struct collation k;
    struct object o = {.kind = OBJECT_COLLATION,
                       .version = 1,
                       .owner = c->owner,
                       .name = name->name,
                       .collation = &k};
    const struct object *other;
    enum status st;

    TRY(ddl_check_schema(c->catalog, name, err));
    o.schema = name->schema != NULL ? catalog_schema(c->catalog, name->schema)
                                    : names_creation_schema(c->catalog, c->env->env->path);
    if (o.schema == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_SCHEMA_NAME,
                       "no schema has been selected to create in");
    c->schema = o.schema;
    other = catalog_object(c->catalog, o.schema, o.name);
    if (s->conditional && other != NULL && other->collation != NULL) {
        ddl_notice(c->env, SQLSTATE_DUPLICATE_OBJECT, "NOTICE",
                   "collation \"%s\" already exists, skipping", o.name);
        return ST_OK;
    }
    TRY(check_place(c, &o, err));
    TRY(cluster_require(c->env->space, FEATURE_COLLATIONS, &how, err));
    TRY(define(c, s, &k, err));
    TRY(ddl_take_id(c, &o.id, err));
    c->changed = true;
    TRY(ddl_put_object(c, &o, err));
    TRY(ddl_check_meanings(c, &o, err));
out:
    return st;
}

static enum status find_own(const struct change *c, const struct qual_name *name,
                            const struct object **out, struct err *err)
{
    struct named_collation k;
    enum status st;

    TRY(find(c, name, &k, err));
    if (k.object == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "collation \"%s\" is built in, and cannot be changed", k.name);
    if (!ddl_is_free(c))
        TRY(ddl_check_owner(c, k.object, err));
    *out = k.object;
out:
    return st;
}

static enum status drop(struct change *c, const struct collation_stmt *s, struct err *err)
{
    const struct object **found = arena_alloc(c->mem, s->n_names * sizeof *found);
    size_t n = 0;
    enum status st = ST_OK;

    for (const struct qual_name *name = s->names; name < s->names + s->n_names; name++) {
        if (s->conditional &&
            collation_lookup(c->catalog, c->env->env->path, name) == COLLATION_NONE)
            ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "collation \"%s\" does not exist, skipping",
                       name->name);
        else
            TRY(find_own(c, name, &found[n++], err));
    }
    if (n > 0)
        st = ddl_drop_objects(c, found, n, s->cascade, err);
out:
    return st;
}

/* This changes only what pg_collation shows. Each index has a version of its own. */
static enum status refresh(struct change *c, const struct object *old, struct err *err)
{
    struct collation k = *old->collation;
    struct object o = *old;
    enum status st;

    TRY(take_version(&k, collation_payer(c->catalog, old->owner, old->schema), err));
    if (strcmp(k.version, old->collation->version) == 0) {
        ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "version has not changed");
        return ST_OK;
    }
    ddl_notice(c->env, SQLSTATE_OK, "NOTICE", "changing version from %s to %s",
               old->collation->version, k.version);
    o.collation = &k;
    TRY(ddl_put_type(c, old, &o, err));
out:
    return st;
}

static enum status move(struct change *c, const struct collation_stmt *s, const struct object *old,
                        struct err *err)
{
    struct object o = *old;
    enum status st;

    if (s->verb == COLLATION_RENAME)
        o.name = s->text;
    else
        o.schema = catalog_schema(c->catalog, s->text);
    if (o.schema == 0)
        return reject_no_schema(s->text, 0, err);
    TRY(check_place(c, &o, err));
    TRY(ddl_put_type(c, old, &o, err));
    TRY(ddl_check_meanings(c, old, err));
out:
    return st;
}

enum status ddl_collation(struct change *c, const void *stmt, struct err *err)
{
    const struct collation_stmt *s = stmt;
    const struct object *o;

    if (s->verb == COLLATION_CREATE)
        return create(c, s, err);
    if (s->verb == COLLATION_DROP)
        return drop(c, s, err);
    if (find_own(c, &s->names[0], &o, err) != ST_OK)
        return ST_REJECT;
    if (s->verb == COLLATION_COMMENT)
        return ddl_put_text(c, OBJECT_COMMENT, o->id, "",
                            s->text == NULL || s->text[0] == '\0' ? NULL : s->text, err);
    return s->verb == COLLATION_OWNER     ? ddl_hand_over(c, o, &s->owner, err)
           : s->verb == COLLATION_REFRESH ? refresh(c, o, err)
                                          : move(c, s, o, err);
}
