#include "sql/ddl/ddl_cycles.h"

#include "sql/bind/body_needs.h"
#include "sql/bind/kept.h"
#include "sql/bind/refs.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/parse/parse.h"

/* A dump can add the other parts later, or give them a stand-in at first. A function cannot have
 * one, because it cannot be replaced once a generated column calls it. */
static bool is_needed_at_once(const struct object *o, const struct ref *r)
{
    if (r->strength == REF_OWNER)
        return false;
    if (o->function != NULL || r->part == PART_OBJECT)
        return true;
    if (o->view != NULL)
        return r->part == PART_COLUMN;
    return r->part == PART_GENERATED || r->part == PART_KEY || r->part == PART_QUERY;
}

static void add_target(const struct catalog *c, const struct object *from, const struct ref *r,
                       struct uses *io)
{
    const struct object *target = ref_target(c, from, r);

    if (target != NULL && is_needed_at_once(from, r))
        uses_add(io, target->id);
}

bool generated_needs_own_table(const struct catalog *c, const struct table *t, size_t column,
                               struct arena *mem)
{
    const struct object own = object_of_table(t);
    const struct refs first = refs_of_part(refs_derive(c, &own, mem), PART_GENERATED, column);
    struct uses found = {.lists = true};
    bool is_needed;

    /* CREATE TABLE knows the table's own columns and its name. */
    for (const struct ref *r = first.items; r < first.items + first.n; r++) {
        if (r->id != t->id || (r->form != REF_OBJECT && r->form != REF_OID))
            add_target(c, &own, r, &found);
    }
    for (size_t at = 0; at < found.n && !uses_has(&found, t->id); at++) {
        const struct object *o = catalog_object_by_id(c, (uint32_t)found.rows[at]);
        const struct refs all = o != NULL ? refs_of(c, o) : (struct refs){0};

        for (size_t i = 0; i < all.n; i++)
            add_target(c, o, &all.items[i], &found);
    }
    is_needed = uses_has(&found, t->id);
    uses_fini(&found);
    return is_needed;
}

/* The catalog with a new version of one object. */
struct pending_version {
    const struct change *c;
    const struct object *object; /* NULL: the catalog as it is */
    struct refs refs;
    bool is_derived;
};

static struct refs refs_with(struct pending_version *p, const struct object *o)
{
    if (p->object == NULL || p->object->id != o->id)
        return refs_of(p->c->catalog, o);
    if (!p->is_derived)
        p->refs = refs_derive(p->c->catalog, p->object, p->c->mem);
    p->is_derived = true;
    return p->refs;
}

/* pg_dump adds checks, indexes and the defaults of columns later, and has a stand-in for a view.
 * That has the domains of the view's columns, which only the query tells. */
static bool is_needed_by_pg_dump(const struct object *o, const struct ref *r)
{
    return is_needed_at_once(o, r) || r->part == PART_COLUMN || r->part == PART_QUERY ||
           o->sequence != NULL || (o->domain != NULL && r->part == PART_DEFAULT);
}

static void add_needs(struct pending_version *p, const struct object *o, struct uses *io)
{
    const struct refs all = refs_with(p, o);

    for (size_t i = 0; i < all.n; i++) {
        const struct ref *r = &all.items[i];
        const struct object *target = ref_target(p->c->catalog, o, r);

        if (target != NULL && is_needed_by_pg_dump(o, r))
            uses_add(io, target->id);
    }
    if (o->table != NULL && table_interleaving(o->table) != NULL) /* CREATE TABLE names it */
        uses_add(io, table_interleaving(o->table)->foreign->parent);
}

static bool needs_itself(struct pending_version *p, const struct object *domain)
{
    struct uses found = {.lists = true};
    bool is_needed;

    if (refs_of_part(refs_with(p, domain), PART_DEFAULT, 0).n == 0)
        return false;
    add_needs(p, domain, &found);
    for (size_t at = 0; at < found.n && !uses_has(&found, domain->id); at++) {
        const struct object *o = catalog_object_by_id(p->c->catalog, (uint32_t)found.rows[at]);

        if (o != NULL)
            add_needs(p, o, &found);
    }
    is_needed = uses_has(&found, domain->id);
    uses_fini(&found);
    return is_needed;
}

/* The search visits an object twice at most: before and after it has passed a generated column. */
#define PAST_GENERATED (UINT64_C(1) << 32)

/* An index needs what its expressions use, although its table does not. */
static void add_index_needs(const struct change *c, const struct object *table,
                            const struct index *ix, uint64_t passed, struct uses *io)
{
    const struct refs own =
        refs_of_part(refs_of(c->catalog, table), PART_INDEX, (size_t)(ix - table->table->indexes));
    struct uses used = {.lists = true};

    body_needs_of_index(c->catalog, c->env->env, table->table, ix, &used);
    for (size_t i = 0; i < used.n; i++)
        uses_add(io, passed | used.rows[i]);
    uses_fini(&used);
    for (size_t i = 0; i < own.n; i++) {
        const struct object *target = ref_target(c->catalog, table, &own.items[i]);

        if (target != NULL)
            uses_add(io, passed | target->id);
    }
}

static void add_early_needs(struct pending_version *p, const struct object *o, uint64_t passed,
                            struct uses *io)
{
    const struct refs all = refs_with(p, o);

    for (const struct ref *r = all.items; r < all.items + all.n; r++) {
        const struct object *target = ref_target(p->c->catalog, o, r);
        /* CREATE TABLE knows the table's own columns and its name. */
        bool is_own =
            o->table != NULL && r->id == o->id && (r->form == REF_OBJECT || r->form == REF_OID);
        const uint64_t mark = r->part == PART_GENERATED ? PAST_GENERATED : passed;

        if (target == NULL || is_own || !is_needed_at_once(o, r))
            continue;
        uses_add(io, mark | target->id);
        if (ref_index(p->c->catalog, o, r) != NULL)
            add_index_needs(p->c, target, ref_index(p->c->catalog, o, r), mark, io);
    }
}

static bool is_in_generated_cycle(struct pending_version *p, const struct object *o)
{
    struct uses found = {.lists = true};
    bool is_in;

    add_early_needs(p, o, 0, &found);
    for (size_t at = 0; at < found.n && !uses_has(&found, PAST_GENERATED | o->id); at++) {
        const struct object *next = catalog_object_by_id(p->c->catalog, (uint32_t)found.rows[at]);

        if (next != NULL && next->id != o->id)
            add_early_needs(p, next, found.rows[at] & PAST_GENERATED, &found);
    }
    is_in = uses_has(&found, PAST_GENERATED | o->id);
    uses_fini(&found);
    return is_in;
}

/* Nothing needs a new object yet. A cycle that an earlier release has accepted may stay, and a
 * restore takes it too. */
enum status ddl_check_generated_cycle(const struct change *c, const struct object *o,
                                      struct err *err)
{
    struct pending_version before = {.c = c}, after = {.c = c, .object = o};
    const struct object *was;
    struct uses *watching;
    bool closes_cycle;

    if (catalog_is_temp(o->id) || !object_has(o, OBJECT_IN_SCHEMA))
        return ST_OK;
    watching = ddl_begin_search(c);
    was = catalog_object_by_id(c->catalog, o->id);
    closes_cycle = was != NULL && !schema_is_staged(c->catalog, o->schema) &&
                   is_in_generated_cycle(&after, o) && !is_in_generated_cycle(&before, was);
    ddl_end_search(c, watching);
    if (!closes_cycle)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                  "a generated column cannot depend on the row type or an index of its table");
    return err_detail(
        err, "It would lead back to %s \"%s\", so its table could not be restored or dumped.",
        object_noun(o), o->name);
}

/* As above, old cycles may stay. */
enum status ddl_check_default_cycle(const struct change *c, const struct object *o, struct err *err)
{
    const struct catalog *all = c->catalog;
    struct pending_version before = {.c = c}, after = {.c = c, .object = o};
    const struct object *found = NULL;
    struct uses *watching;

    if (catalog_is_temp(o->id) || !object_has(o, OBJECT_IN_SCHEMA))
        return ST_OK;
    watching = ddl_begin_search(c);
    if (catalog_object_by_id(all, o->id) != NULL && !schema_is_staged(all, o->schema)) {
        for (size_t i = 0; found == NULL && i < all->n_objects; i++) {
            const struct object *d = &all->objects[i];

            if (d->domain != NULL && (d->id == o->id || d->domain->default_sql != NULL) &&
                needs_itself(&after, d) && !needs_itself(&before, d))
                found = d;
        }
    }
    ddl_end_search(c, watching);
    if (found == NULL)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                  "the default of domain \"%s\" cannot depend on that domain", found->name);
    (void)err_detail(err, "The domain could not be dumped.");
    return err_hint(err, "Set the default on the columns instead.");
}

static bool is_too_deep(enum status st, const struct err *why)
{
    return st != ST_OK && strcmp(why->sqlstate, SQLSTATE_STATEMENT_TOO_COMPLEX) == 0;
}

/* Other errors are for the calls that use that default. */
static bool has_endless_default(const struct bind_options *opts, const struct function_def *f)
{
    for (const struct function_arg *a = f->args; a < f->args + f->n_args; a++) {
        struct expr *e;
        struct bx *bound;
        struct err why;

        if (a->default_sql != NULL &&
            sql_parse_kept_expr(a->default_sql, opts->mem, &e, &why) == ST_OK &&
            is_too_deep(bind_value(opts, e, TYPE_TEXT, -1, &bound, &why), &why))
            return true;
    }
    return false;
}

static bool may_bind_others(const struct change *c, const struct object *o)
{
    const struct refs all = refs_derive(c->catalog, o, c->mem);

    for (const struct ref *r = all.items; r < all.items + all.n; r++) {
        if ((r->form == REF_CALL || r->form == REF_CAST) && r->part != PART_QUERY)
            return true;
    }
    return false;
}

/* Checks and defaults are expanded wherever they are used. A body is bound once for a statement, so
 * it may call itself. A restore takes whatever an earlier release has accepted. */
enum status ddl_check_binding_cycle(const struct change *c, const struct object *o, struct err *err)
{
    struct func_env env = *c->env->env;
    struct bind_options opts = {.env = &env, .mem = c->mem};
    const struct domain_rules *rules;
    struct catalog *after = NULL;
    struct err why;
    enum status st;

    if (catalog_is_temp(o->id) || schema_is_staged(c->catalog, o->schema) || !may_bind_others(c, o))
        return ST_OK;
    TRY(ddl_catalog_so_far(c, &after, err));
    opts.catalog = after;
    env.enums = &after->enums;
    if (o->domain != NULL ? !is_too_deep(bind_domain(&opts, o->id, false, &rules, &why), &why)
                          : !has_endless_default(&opts, o->function))
        goto out;
    st =
        err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                "infinite recursion detected in the %s \"%s\"",
                o->domain != NULL ? "checks of domain" : "parameter defaults of function", o->name);
    (void)err_hint(err, "Move the recursion into the body of a function.");
out:
    catalog_unref(after);
    return st;
}

static bool view_is_too_deep(const struct change *c, const struct catalog *all, uint32_t id)
{
    const struct object *view = catalog_object_by_id(all, id);
    struct func_env env = *c->env->env;
    struct arena mem;
    const struct bind_options opts = {.catalog = all, .env = &env, .mem = &mem};
    struct stmt stmt = {.kind = STMT_SELECT};
    const struct select_stmt *query;
    struct bound bound;
    struct err why;
    bool is_deep = false;

    env.enums = &all->enums;
    env.defers_calls = true;
    arena_init(&mem, c->env->memory);
    if (view != NULL && kept_query_parse(object_query(view), &mem, &query, NULL) == ST_OK) {
        stmt.select = (struct select_stmt *)(uintptr_t)query;
        is_deep = is_too_deep(bind_stmt(&opts, &stmt, &bound, &why), &why);
    }
    arena_fini(&mem);
    return is_deep;
}

/* Adds the views that read `id`, and returns whether there are any. */
static bool add_readers(const struct catalog *c, uint32_t id, struct uses *io)
{
    bool any = false;

    for (const struct ref_link *l = refs_to(c, id); l != NULL; l = l->next) {
        if (object_query(l->from) == NULL || l->ref->part != PART_QUERY ||
            l->ref->form != REF_OBJECT || catalog_is_temp(l->from->id))
            continue;
        uses_add(io, l->from->id);
        any = true;
    }
    return any;
}

/* Only the views that no other one reads are bound. A materialized view ends a chain. */
enum status ddl_check_view_depth(const struct change *c, const struct object *view, struct err *err)
{
    struct uses readers = {.lists = true}, *watching;
    struct catalog *after = NULL;
    enum status st = ST_OK;

    if (catalog_is_temp(view->id) || schema_is_staged(c->catalog, view->schema))
        return ST_OK;
    watching = ddl_begin_search(c);
    (void)add_readers(c->catalog, view->id, &readers); /* the list tells */
    for (size_t at = 0; at < readers.n; at++) {
        const struct object *o = catalog_object_by_id(c->catalog, (uint32_t)readers.rows[at]);

        if (o->view != NULL && add_readers(c->catalog, o->id, &readers))
            continue;
        if (after == NULL)
            TRY(ddl_catalog_so_far(c, &after, err));
        if (view_is_too_deep(c, after, o->id) && !view_is_too_deep(c, c->catalog, o->id))
            TRY(err_set(err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX,
                        "replacing view \"%s\" would nest the queries of \"%s\" too deeply",
                        view->name, o->name));
    }
out:
    catalog_unref(after);
    ddl_end_search(c, watching);
    uses_fini(&readers);
    return st;
}
