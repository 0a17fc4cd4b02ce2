#include "sql/sysviews/pg_labels.h"

#include "base/text.h"
#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/rights.h"
#include "sql/parse/deparse.h"
#include "sql/parse/find_word.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_loading.h"

struct labels {
    const struct pg_text_source *from;
    const struct catalog *catalog;
    struct buf *texts;  /* the statements for each object */
    struct uses *needs; /* of each object, as needs_of() has found them */
};

static struct buf *label_of(const struct labels *l, const struct object *o)
{
    return &l->texts[o - l->catalog->objects];
}

static const char *ident(const struct labels *l, const char *name)
{
    struct buf out = {0};

    deparse_ident(&out, name);
    return buf_finish(&out, l->from->mem);
}

static const char *literal(const struct labels *l, const char *text)
{
    struct buf out = {0};

    deparse_literal(&out, &(struct datum){.type = TYPE_UNKNOWN, .s = bytes_str(text)});
    return buf_finish(&out, l->from->mem);
}

static const char *name_of(const struct labels *l, const struct object *o)
{
    struct arena *mem = l->from->mem;

    if (o->kind == OBJECT_SCHEMA)
        return ident(l, o->name);
    if (o->function == NULL)
        return names_show_full(l->catalog, o, mem);
    return arena_printf(mem, "%s(%s)", names_show_full(l->catalog, o, mem),
                        function_types_text(l->catalog, l->from->env->path, o->function, ",", mem));
}

/* Privileges. A table's code runs as its owner, and pg_dump grants last. */

/* Grants the privilege as one of the first n items does: to the role, to PUBLIC or to one of its
 * groups. The grantor's own item comes first, because a later dump grants in that order. */
static void put_grant(const struct labels *l, struct buf *out, const struct object *o,
                      uint32_t role, size_t n)
{
    const struct catalog *c = l->catalog;
    const unsigned right = o->function != NULL ? RIGHT_EXECUTE : RIGHT_USAGE;
    const bool is_grantor = n < o->acl->n;

    for (size_t i = 0; i < n; i++) {
        const struct acl_item *a = &o->acl->items[i];
        const bool is_public = a->grantee == ACL_PUBLIC;

        if (((is_grantor ? a->options : a->rights) & right) == 0 ||
            !(is_public || roles_has_rights_of(c, role, a->grantee)))
            continue;
        if (a->grantor != o->owner)
            put_grant(l, out, o, a->grantor, i);
        buf_printf(out, "GRANT %s %s TO %s",
                   o->function != NULL ? "EXECUTE ON ROUTINE" : "USAGE ON SCHEMA", name_of(l, o),
                   is_public ? "PUBLIC" : ident(l, roles_name(c, NULL, a->grantee)));
        if (is_grantor)
            buf_printf(out, " WITH GRANT OPTION");
        if (a->grantor != o->owner)
            buf_printf(out, " GRANTED BY %s", ident(l, roles_name(c, NULL, a->grantor)));
        buf_printf(out, "; ");
        return;
    }
}

/* A schema's label adds its name to this array. The load then has its privileges too. */
#define SCHEMAS_SETTING "'meridian_dump.schemas'"
#define LOADED_SCHEMAS  "nullif(current_setting(" SCHEMAS_SETTING ", true), '')::text[]"

static const char *is_loaded(const struct labels *l, uint32_t schema)
{
    return arena_printf(l->from->mem, "%s = ANY (" LOADED_SCHEMAS ")",
                        literal(l, catalog_schema_name(l->catalog, schema)));
}

static bool holds(const struct catalog *c, uint32_t role, const struct object *o, unsigned right)
{
    return (rights_held(c, role, o, false) & right) != 0;
}

static bool is_granted_schema(const struct catalog *c, uint32_t role, const struct object *o)
{
    struct object fresh = *o;

    fresh.acl = NULL;
    return o->kind == OBJECT_SCHEMA && o->acl != NULL && strcmp(o->name, CATALOG_SCHEMA) != 0 &&
           holds(c, role, o, RIGHT_USAGE) && !holds(c, role, &fresh, RIGHT_USAGE);
}

/* Until its privileges are loaded, any role that can use its schema could act as its owner. */
static bool is_closed_definer(const struct object *o)
{
    bool is_closed = o->function != NULL && o->function->options.definer == 't' && o->acl != NULL;

    for (size_t i = 0; is_closed && i < o->acl->n; i++)
        is_closed = o->acl->items[i].grantee != ACL_PUBLIC;
    return is_closed;
}

/* A quoted body has no references, so this goes by its words. */
static bool has_name(const struct function_def *f, const char *name)
{
    bool has = sql_text_has_word(f->body.sql, name, NULL) || sql_text_escapes_names(f->body.sql);

    for (size_t i = 0; !has && i < f->n_settings; i++)
        has = sql_text_has_word(f->settings[i].value, name, NULL);
    return has;
}

/* A load has no search path, so a name without a schema is in the function's own or in public. */
static bool may_name(const struct catalog *c, const struct object *function, const struct object *o)
{
    const char *schema;

    if (o->kind == OBJECT_SCHEMA)
        return has_name(function->function, o->name);
    if ((o->function == NULL && o->domain == NULL) || !has_name(function->function, o->name))
        return false;
    schema = catalog_schema_name(c, o->schema);
    return o->schema == function->schema || strcmp(schema, CATALOG_SCHEMA) == 0 ||
           has_name(function->function, schema);
}

/* Returns what the load may run of the object. It computes no default and refreshes last. */
static const struct uses *needs_of(const struct labels *l, const struct object *o)
{
    const struct catalog *c = l->catalog;
    const struct function_def *f = o->function;
    const struct refs all = refs_of(c, o);
    struct uses *needs = &l->needs[o - c->objects];

    if (needs->lists)
        return needs;
    needs->lists = true;
    for (const struct ref *r = all.items; r < all.items + all.n; r++) {
        const struct object *target = ref_target(c, o, r);

        if (target != NULL && r->part != PART_DEFAULT && target->kind != OBJECT_SCHEMA &&
            (target->table == NULL || r->form != REF_OBJECT))
            uses_add(needs, target->id);
    }
    if (o->table != NULL && o->table->partition_of != 0)
        uses_add(needs, o->table->partition_of);
    if (f == NULL || f->form != BODY_STRING || f->aggregate != NULL)
        return needs;
    for (const struct object *k = c->objects; k < c->objects + c->n_objects; k++) {
        if (!may_name(c, o, k))
            continue;
        uses_add(needs, k->id);
        if (k->schema == o->schema && catalog_object_by_id(c, k->schema) != NULL)
            uses_add(needs, k->schema); /* the body need not name its own schema */
    }
    return needs;
}

static bool runs_owners_code(const struct catalog *c, const struct object *o)
{
    bool runs = false;

    if (o->table == NULL || roles_is_superuser(c, o->owner) || object_is_matview(o) ||
        catalog_is_temp(o->id))
        return false;
    for (const struct table *t = o->table; !runs && t != NULL; t = partition_parent(c, t)) {
        const struct refs all = refs_of(c, catalog_object_by_id(c, t->id));

        for (const struct ref *r = all.items; !runs && r < all.items + all.n; r++)
            runs = r->part == PART_COLUMN ||
                   (r->part != PART_DEFAULT && refs_run_code(c, (struct refs){r, 1}));
    }
    return runs;
}

/* Makes the labels of a schema that is granted early, and of the functions that it would open. */
static void prepare_schema(const struct labels *l, const struct object *schema)
{
    const struct catalog *c = l->catalog;

    if (label_of(l, schema)->len > 0)
        return;
    buf_printf(label_of(l, schema),
               "PERFORM set_config(" SCHEMAS_SETTING ", array_append(" LOADED_SCHEMAS
               ", %s)::text, false); ",
               literal(l, schema->name));
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        if (o->schema == schema->id && is_closed_definer(o))
            buf_printf(label_of(l, o), "IF %s THEN REVOKE ALL ON ROUTINE %s FROM PUBLIC; END IF; ",
                       is_loaded(l, schema->id), name_of(l, o));
    }
}

/* A load without owners needs no grant, and makes none. */
static void grant_schema(const struct labels *l, const struct object *schema,
                         const struct object *table)
{
    struct buf *label = label_of(l, table);

    prepare_schema(l, schema);
    buf_printf(label,
               "IF %s AND (SELECT pg_get_userbyid(relowner) FROM pg_class"
               " WHERE oid = %s::regclass) = %s THEN ",
               is_loaded(l, schema->id), literal(l, name_of(l, table)),
               literal(l, roles_name(l->catalog, NULL, table->owner)));
    put_grant(l, label, schema, table->owner, schema->acl->n);
    buf_printf(label, "END IF; ");
}

static void grant_function(const struct labels *l, const struct object *o, uint32_t role)
{
    buf_printf(label_of(l, o), "IF %s AND to_regrole(%s) IS NOT NULL THEN ",
               is_loaded(l, o->schema), literal(l, ident(l, roles_name(l->catalog, NULL, role))));
    put_grant(l, label_of(l, o), o, role, o->acl->n);
    buf_printf(label_of(l, o), "END IF; ");
}

/* Returns what the table's code may need, at any depth. The caller frees the result. */
static struct uses reached_by(const struct labels *l, const struct object *table)
{
    struct uses reached = {.lists = true};

    uses_add(&reached, table->id);
    for (size_t i = 0; i < reached.n; i++) {
        const struct uses *needs =
            needs_of(l, catalog_object_by_id(l->catalog, (uint32_t)reached.rows[i]));

        for (size_t k = 0; k < needs->n; k++)
            uses_add(&reached, needs->rows[k]);
    }
    return reached;
}

/* Schemas come first: another role's may close a function that this role needs. */
static void add_grants(const struct labels *l)
{
    const struct catalog *c = l->catalog;
    struct uses calls = {.lists = true}; /* a function's id in the upper half, and a role's */

    for (const struct object *t = c->objects; t < c->objects + c->n_objects; t++) {
        struct uses reached = runs_owners_code(c, t) ? reached_by(l, t) : (struct uses){0};

        for (size_t i = 0; i < reached.n; i++) {
            const struct object *o = catalog_object_by_id(c, (uint32_t)reached.rows[i]);

            if (is_granted_schema(c, t->owner, o))
                grant_schema(l, o, t);
            else if (is_closed_definer(o) && holds(c, t->owner, o, RIGHT_EXECUTE))
                uses_add(&calls, (uint64_t)o->id << 32 | t->owner);
        }
        uses_fini(&reached);
    }
    for (size_t i = 0; i < calls.n; i++) {
        const struct object *o = catalog_object_by_id(c, (uint32_t)(calls.rows[i] >> 32));

        if (label_of(l, o)->len > 0)
            grant_function(l, o, (uint32_t)calls.rows[i]);
    }
    uses_fini(&calls);
    for (size_t i = 0; i < c->n_objects; i++)
        uses_fini(&l->needs[i]);
}

/* Indexes */

static void put_exists(const struct labels *l, struct buf *out, const struct object *o)
{
    buf_printf(out, " AND to_reg%s(%s) IS NOT NULL",
               o->function != NULL ? "procedure"
               : object_is_type(o) ? "type"
                                   : "class",
               literal(l, name_of(l, o)));
}

/* The table and each object that the index awaits get the same statement. The last one runs it. */
static void add_index(const struct labels *l, const struct object *table, const struct index *ix)
{
    const struct catalog *c = l->catalog;
    struct uses awaited = pg_index_awaits(c, l->from->env, table->table, ix);
    const char *name, *policy;
    struct buf sql = {0};

    if (awaited.n == 0)
        return;
    name = names_show_index(table->table, ix, l->from->mem);
    policy = pg_index_policy(c, table->table, ix);
    uses_add(&awaited, table->id);
    buf_printf(&sql, "IF current_setting('include_placement') = 'on' AND to_regclass(%s) IS NULL",
               literal(l, name));
    for (size_t i = 0; i < awaited.n; i++)
        put_exists(l, &sql, catalog_object_by_id(c, (uint32_t)awaited.rows[i]));
    buf_printf(&sql, " THEN %s; ", pg_index_statement(l->from, table->table, ix));
    if (policy != NULL)
        buf_printf(&sql, "ALTER INDEX %s SET PLACEMENT (%s); ", name,
                   placement_on_one_line(policy, l->from->mem));
    buf_printf(&sql, "END IF; ");
    for (size_t i = 0; i < awaited.n; i++)
        buf_put(label_of(l, catalog_object_by_id(c, (uint32_t)awaited.rows[i])), sql.ptr, sql.len);
    buf_fini(&sql);
    uses_fini(&awaited);
}

const char **pg_dump_labels(const struct pg_text_source *from)
{
    const struct catalog *c = from->catalog;
    const char **all = arena_zalloc(from->mem, (c->n_objects + 1) * sizeof *all);
    const struct labels l = {from, c, arena_zalloc(from->mem, (c->n_objects + 1) * sizeof *l.texts),
                             arena_zalloc(from->mem, (c->n_objects + 1) * sizeof *l.needs)};

    if (!dump_is_reading(from->env) || !dump_includes_placement(from->env))
        return all;
    add_grants(&l);
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        for (size_t i = 0; o->table != NULL && i < o->table->n_indexes; i++)
            add_index(&l, o, &o->table->indexes[i]);
    }
    for (size_t i = 0; i < c->n_objects; i++) {
        if (l.texts[i].len > 0)
            all[i] = arena_printf(from->mem, "BEGIN %sEND", buf_finish(&l.texts[i], from->mem));
    }
    return all;
}
