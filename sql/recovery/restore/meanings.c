/* Warns of collations and types that a restored definition finds by name, and that differ. */
#include "base/text.h"
#include "sql/catalog/collations.h"
#include "sql/catalog/names.h"
#include "sql/catalog/object_kinds.h"
#include "sql/catalog/oids.h"
#include "sql/recovery/restore/check_int.h"
#include "sql/recovery/restore/dependents.h"
#include "sql/recovery/restore/pedigree.h"
#include "sql/sysviews/virtual_pg.h"

/* Each array has a flag for each object of the source's catalog. */
struct search {
    const struct restore_check *c;
    bool *is_seen, *is_seen_in_cast;
};

static bool same_collation(const struct restore_check *c, uint32_t was, uint32_t is)
{
    struct named_collation then, now;

    if (!collation_by_id(c->then->catalog, was, &then) || !collation_by_id(c->now, is, &now) ||
        (then.object == NULL && now.object == NULL))
        return was == is;
    return then.def.by_icu == now.def.by_icu && then.def.deterministic == now.def.deterministic &&
           same_text(then.def.locale, now.def.locale);
}

/* Does today's collation, domain or row type compare text in another way? */
static bool has_other_collation(const struct restore_check *c, const struct object *then,
                                const struct object *now)
{
    size_t n, n_now;
    const struct column *was = object_columns(then, &n), *is = object_columns(now, &n_now);

    if (then->collation != NULL)
        return !same_collation(c, pg_oid(then->id), pg_oid(now->id));
    if (then->domain != NULL)
        return !same_collation(c, then->domain->collation, now->domain->collation);
    for (size_t i = 0; then->composite != NULL && i < n && i < n_now; i++) {
        if (!same_collation(c, was[i].collation, is[i].collation))
            return true;
    }
    return false;
}

/* Expressions that name objects hold their ids, which may differ without a change of meaning. */
static bool same_rule(const char *was, const char *is)
{
    if (was == NULL || is == NULL)
        return was == is;
    return strcmp(was, is) == 0 || strstr(was, "\"meridian.") != NULL;
}

/* A restored domain stores its rules as they were printed, so that spelling counts too. */
static bool same_rules(const struct restore_check *c, const struct domain *was,
                       const struct domain *is)
{
    const struct pg_text_source then = {c->then->catalog, c->then->env, c->then->mem, false};
    const struct pg_text_source now = {c->now, c->then->env, c->then->mem, false};
    bool same = was->not_null == is->not_null &&
                (same_rule(was->default_sql, is->default_sql) ||
                 same_text(pg_domain_default_text(&then, was), pg_domain_default_text(&now, is)));

    for (size_t i = 0; same && i < was->n_checks; i++) {
        same = false;
        for (size_t k = 0; !same && k < is->n_checks; k++)
            same =
                same_rule(was->checks[i].sql, is->checks[k].sql) ||
                same_text(pg_domain_check_text(&then, was, i), pg_domain_check_text(&now, is, k));
    }
    return same;
}

/* A cast assigns the fields by position. A column of such a type is refused instead. */
static void compare_cast(const struct search *s, const struct object *was, const struct object *is)
{
    const struct restore_check *c = s->c;
    bool *is_seen = &s->is_seen_in_cast[was - c->then->catalog->objects];

    if (!*is_seen && was->domain == NULL && type_is_record(object_type(was)) &&
        !check_same_attributes(c, was, is))
        c->warn(c->arg, arena_printf(c->then->mem,
                                     "type %s had other attributes at the source, so the restored "
                                     "expressions that cast to it may give other values",
                                     check_shown(c, was)));
    *is_seen = true;
}

/* The id of a composite type's dropped attribute may be given to a new one. */
static bool is_same_attribute(const struct restore_check *c, const struct object *then,
                              const struct column *was, const struct object *now,
                              const struct column *is)
{
    const struct pedigree from = pedigree_of(c->then->catalog, then->id);
    const struct pedigree to = pedigree_of(c->now, now->id);

    if (then->view != NULL || !pedigree_meets(from, to)) /* only the names can tell */
        return true;
    return pedigree_find(from, was->id, to) == is->id &&
           (then->composite == NULL || was->since == is->since);
}

/* The values are kept, since adding the attribute again is how a mistaken DROP is undone. */
static void compare_attributes(const struct restore_check *c, const struct object *then,
                               const struct object *now)
{
    size_t n, n_now;
    const struct column *was = object_columns(then, &n), *is = object_columns(now, &n_now);

    for (size_t i = 0; c->request->same_cluster && i < n; i++) {
        for (size_t k = 0; !was[i].hidden && k < n_now; k++) {
            if (is[k].hidden || strcmp(was[i].name, is[k].name) != 0 ||
                is_same_attribute(c, then, &was[i], now, &is[k]))
                continue;
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "attribute %s of type %s is not the one that had this "
                                         "name at that time, but gets that one's values",
                                         was[i].name, check_shown(c, then)));
        }
    }
}

/* Follows a type of restored values, and the types of its fields. */
static void compare_stored_type(const struct restore_check *c, enum sql_type type, bool *io_is_seen)
{
    const struct catalog *then = c->then->catalog;
    const struct object *was = type_is_record(type) ? catalog_object_by_id(then, type_user_id(type))
                                                    : NULL,
                        *is;
    const struct column *fields;
    size_t n;

    if (was == NULL || io_is_seen[was - then->objects])
        return;
    io_is_seen[was - then->objects] = true;
    is = c->request->kind == RESTORE_REPLACE ? restore_continuation(then, was, c->now, c->then->mem)
         : restore_creates(c->request, then, was) ? NULL
                                                  : check_counterpart(c, was);
    if (is != NULL)
        compare_attributes(c, was, is);
    fields = object_columns(was, &n);
    for (size_t i = 0; i < n; i++)
        compare_stored_type(c, fields[i].type, io_is_seen);
}

void check_warn_of_attributes(const struct restore_check *c)
{
    const struct catalog *then = c->then->catalog;
    bool *is_seen = arena_zalloc(c->then->mem, then->n_objects + 1);

    for (size_t i = 0; i < c->request->n_tables; i++) {
        const struct table *t = catalog_table_by_id(then, c->request->tables[i].source);

        for (size_t k = 0; k < t->n_columns; k++)
            compare_stored_type(c, t->columns[k].type, is_seen);
    }
}

static void compare_targets(const struct search *s, const struct object *of, struct refs all)
{
    const struct restore_check *c = s->c;
    const struct catalog *then = c->then->catalog;

    for (size_t i = 0; i < all.n; i++) {
        const struct object *was = ref_target(then, of, &all.items[i]), *is;

        if (was == NULL || !object_has(was, OBJECT_IN_SCHEMA) ||
            restore_creates(c->request, then, was) || (is = check_counterpart(c, was)) == NULL)
            continue;
        if (all.items[i].form == REF_CAST)
            compare_cast(s, was, is);
        if (s->is_seen[was - then->objects])
            continue;
        s->is_seen[was - then->objects] = true;
        if (has_other_collation(c, was, is))
            c->warn(c->arg, arena_printf(c->then->mem,
                                         "%s %s compares text differently today, which changes the "
                                         "order of values and which of them are equal",
                                         object_kind_name(was->kind), check_shown(c, was)));
        if (was->domain != NULL && is->domain != NULL && was->id != is->id &&
            !same_rules(c, was->domain, is->domain))
            c->warn(c->arg,
                    arena_printf(c->then->mem,
                                 "domain %s had another default, check or NOT NULL at the source",
                                 check_shown(c, was)));
    }
}

void check_warn_of_meanings(const struct restore_check *c)
{
    const struct catalog *then = c->then->catalog;
    const struct search s = {c, arena_zalloc(c->then->mem, then->n_objects + 1),
                             arena_zalloc(c->then->mem, then->n_objects + 1)};
    const struct dependents all =
        c->request->dependents ? restore_find_dependents(c->request, then, c->now, c->then->mem)
                               : (struct dependents){0};
    bool *is_searched = arena_zalloc(c->then->mem, then->n_objects + 1);

    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (restore_spec_has(c->request, object_has(o, OBJECT_IS_TABLE_RULE) ? o->schema : o->id))
            compare_targets(&s, o, refs_of(then, o));
    }
    for (size_t i = 0; i < all.n; i++) {
        const struct object *part;
        struct refs some;

        if (all.items[i].kind == DEPENDENT_LOST || all.items[i].kind == DEPENDENT_OBJECT)
            continue;
        some = check_refs_of_dependent(then, &all.items[i], &part);
        compare_targets(&s, part, some);
    }
    for (bool has_found = true; has_found;) { /* what the types that were found consist of */
        has_found = false;
        for (size_t i = then->n_objects; i-- > 0;) {
            const struct object *o = &then->objects[i];

            if (!s.is_seen[i] || is_searched[i] || (o->domain == NULL && o->composite == NULL))
                continue;
            has_found = is_searched[i] = true;
            compare_targets(&s, o, refs_of(then, o));
        }
    }
}
