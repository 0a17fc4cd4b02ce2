/*
 * Computed columns: what indexes are over that is no column, and the conditions of partial ones. They are hidden, no row has them,
 * and indexes with the same expression share one. So an index knows nothing but columns.
 */
#include "sql/ddl/ddl_computed.h"

#include <stdlib.h>

#include "base/text.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/bind/declared.h"
#include "sql/bind/kept.h"
#include "sql/bind/named.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/compatible.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/row.h"
#include "sql/catalog/term_class.h"
#include "sql/ddl/ddl_int.h"
#include "sql/parse/index_options.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/zone_image.h"
#include "txn/admin/version.h"

void ddl_own_columns(struct change *c, struct table *t, size_t more)
{
    struct column *columns = arena_alloc(c->mem, (t->n_columns + more + 1) * sizeof *columns);

    memcpy(columns, t->columns, t->n_columns * sizeof *columns);
    t->columns = columns;
}

static struct column *own_column(struct table *t, size_t i)
{
    return (struct column *)(uintptr_t)&t->columns[i];
}

static const char *with_final_schemas(struct change *c, const char *text)
{
    const struct func_catalog *session = c->env->env != NULL ? c->env->env->catalog : NULL;
    const char *all, *at;
    struct buf out = {0};

    if (session == NULL || strstr(text, RESTORE_STAGING_PREFIX) == NULL ||
        (all = session->setting(session->arg, COMPUTED_FINAL_SCHEMAS)) == NULL)
        return text;
    while ((at = strstr(text, RESTORE_STAGING_PREFIX)) != NULL) {
        const size_t len = strcspn(at, ".") + 1;
        const char *entry = at[len - 1] == '.' ? strstr(all, arena_strndup(c->mem, at, len)) : NULL;
        char *colon = NULL;
        const size_t n = entry != NULL ? strtoul(entry + len, &colon, 10) : 0;

        buf_put(&out, text, (size_t)(at - text));
        if (entry != NULL && *colon == ':') {
            buf_put(&out, colon + 1, strnlen(colon + 1, n));
            text = at + len;
        } else {
            buf_put_str(&out, RESTORE_STAGING_PREFIX);
            text = at + strlen(RESTORE_STAGING_PREFIX);
        }
    }
    buf_put_str(&out, text);
    return buf_finish(&out, c->mem);
}

void ddl_name_computed(struct change *c, struct table *t)
{
    struct pg_text_source source = {c->catalog, c->env->env, c->mem, true};

    for (uint16_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].computed_sql != NULL)
            own_column(t, i)->name = with_final_schemas(c, pg_column_text(&source, t, i));
    }
}

/* Spaces separate the zones of an index's parts, but a name may have some in angle brackets. */
static size_t zone_name_len(const char *list)
{
    bool is_quoted = false;
    size_t n = 0;

    for (; list[n] != '\0' && (is_quoted || list[n] != ' '); n++)
        is_quoted = list[n] == '<' || (is_quoted && list[n] != '>');
    return n;
}

/* *out stays NULL if the options name no zone. */
static enum status read_zone(struct change *c, struct computed_part what, const struct zone **out,
                             struct err *err)
{
    struct txn_patience how = ddl_patience(c->env);
    const struct table_option *o = NULL;
    const char *name = "";
    struct zone zone;

    for (size_t i = 0; i < what.options.n; i++)
        if (strcmp(what.options.items[i].name.name, OPTION_TIME_ZONE) == 0)
            o = &what.options.items[i];
    if (o == NULL)
        return ST_OK;
    if (o->value != NULL && o->value->kind == EXPR_CONST && !o->value->konst.value.null &&
        o->value->konst.value.type == TYPE_UNKNOWN)
        name = arena_strndup(c->mem, (const char *)o->value->konst.value.s.ptr,
                             o->value->konst.value.s.len);
    for (size_t i = 0; i < what.part && name[zone_name_len(name)] != '\0'; i++)
        name += zone_name_len(name) + 1;
    name = arena_strndup(c->mem, name, zone_name_len(name));
    if (*name == '\0' || !zone_load(name, &zone))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "invalid value for option \"" OPTION_TIME_ZONE "\": \"%s\"", name);
    *out = zone_copy(&zone, c->mem);
    zone_fini(&zone);
    return cluster_require(c->env->space, FEATURE_INDEX_ZONES, &how, err);
}

static bool is_indexed(const struct table *t, uint16_t column)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        if (index_has_part(ix, column) || (ix->partial && ix->where == column))
            return true;
    }
    return false;
}

/* A partition key stores nothing in the zone of its column, so an index may replace that. */
static enum status share_column(struct table *t, uint16_t column, const struct bx *e,
                                const struct zone *wanted, struct err *err)
{
    struct column *shared = own_column(t, column);

    if (wanted == NULL || !stored_may_read_zone(e) ||
        (shared->zone != NULL && zone_same(shared->zone, wanted)))
        return ST_OK;
    if (!is_indexed(t, column) && partition_key_has(t, shared->id)) {
        shared->zone = wanted;
        return ST_OK;
    }
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_OBJECT_DEFINITION,
                  "the table already computes %s in another time zone", shared->name);
    return err_hint(err, "Drop the other indexes on this expression first.");
}

enum status ddl_add_computed(struct change *c, struct table *t, struct computed_part what,
                             uint16_t *out, struct err *err)
{
    const struct expr *e = what.expr;
    const struct zone *zone = NULL;
    bool where = what.where;
    struct bind_uses uses = {0};
    struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    struct column new = {.hidden = true};
    struct expr *copy;
    struct bx *bound;
    enum status st = ST_OK;

    TRY(bind_index_expr(&opts, t, e, where, &bound, err));
    if (bound->kind == BX_VAR && !where) { /* (t.a) */
        *out = (uint16_t)bound->var.slot;
        return ST_OK;
    }
    TRY(read_zone(c, what, &zone, err));
    TRY(kept_copy(e, c->mem, &copy, err));
    opts.uses = &uses;
    TRY(bind_index_expr(&opts, t, copy, where, &bound, err));
    kept_settle(&uses, c->mem);
    new.computed_sql = ddl_bare_sql(copy, c->mem);
    new.type = bound->type;
    new.typmod = bound->typmod;
    column_declare(&new, (struct type_decl){.collation = bound->decl.collation});
    for (uint16_t i = 0; i < t->n_columns; i++) {
        *out = i;
        if (t->columns[i].computed_sql != NULL &&
            t->columns[i].type == new.type &&strcmp(t->columns[i].computed_sql, new.computed_sql) ==
                0)
            return share_column(t, i, bound, zone, err);
    }
    if (t->n_columns >= CATALOG_COLUMNS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                       "tables can have at most %d columns, including index expressions",
                       CATALOG_COLUMNS_MAX);
    if (stored_needs_zone(bound) &&
        version_allows(txn_cluster_version(c->env->space), FEATURE_INDEX_ZONES))
        new.zone = zone != NULL ? zone : zone_copy(c->env->env->zone, c->mem);
    if (what.partitions && stored_reads_zone(bound))
        ddl_notice(c->env, SQLSTATE_WARNING, "WARNING",
                   "the partition key depends on the time zone, so all sessions that use the table "
                   "must have the same zone");
    else if (zone == NULL && new.zone != NULL && stored_reads_zone(bound))
        ddl_notice(
            c->env, SQLSTATE_WARNING, "WARNING",
            "the index expression depends on the time zone, and is always computed in \"%s\"",
            new.zone->name[0] != '\0' ? new.zone->name : "UTC");
    if (ddl_checks_bodies(c) && stored_differs_in_style(bound, c->env->env->style))
        ddl_notice(c->env, SQLSTATE_WARNING, "WARNING",
                   "the expression is always computed with the default DateStyle (ISO, MDY) and "
                   "output formats, not with this session's");
    new.id = t->next_column_id++;
    new.name = "";
    *out = (uint16_t)t->n_columns;
    *own_column(t, t->n_columns++) = new;
    ddl_name_computed(c, t);
out:
    return st;
}

static uint16_t without(uint16_t position, size_t column)
{
    return position > column ? (uint16_t)(position - 1) : position;
}

void ddl_remove_column(struct change *c, struct table *t, size_t column)
{
    memmove(own_column(t, column), &t->columns[column + 1],
            (t->n_columns - column - 1) * sizeof *t->columns);
    t->n_columns--;
    for (size_t i = 0; i < t->n_indexes; i++) {
        struct index *ix = (struct index *)(uintptr_t)&t->indexes[i];
        struct index_part *parts = arena_alloc(c->mem, (ix->n_parts + 1) * sizeof *parts);
        uint16_t *included = arena_alloc(c->mem, (ix->n_included + 1) * sizeof *included);

        for (size_t k = 0; k < ix->n_parts; k++)
            parts[k] = (struct index_part){without(ix->parts[k].column, column), ix->parts[k].dir};
        for (size_t k = 0; k < ix->n_included; k++)
            included[k] = without(ix->included[k], column);
        ix->parts = parts;
        ix->included = included;
        ix->where = without(ix->where, column);
    }
}

static bool is_used(const struct table *t, uint16_t column)
{
    return is_indexed(t, column) || partition_key_has(t, t->columns[column].id);
}

void ddl_forget_computed(struct change *c, struct table *t)
{
    for (size_t i = t->n_columns; i-- > 0;) {
        if (t->columns[i].computed_sql != NULL && !is_used(t, (uint16_t)i))
            ddl_remove_column(c, t, i);
    }
}

enum status ddl_retype_computed(struct change *c, struct table *t, size_t i, struct err *err)
{
    struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    struct column *column = own_column(t, i);
    struct row_value *values;
    size_t n;
    enum status st = ST_OK;

    TRY(bind_computed(&opts, t, 0, &values, &n, err));
    for (size_t k = 0; k < n; k++) {
        if (values[k].column != i)
            continue;
        column->type = values[k].value->type;
        column->typmod = values[k].value->typmod;
        column->collation = COLLATION_NONE;
        column_declare(column, (struct type_decl){.collation = values[k].value->decl.collation});
    }
    TRY(terms_check_column(t, (uint16_t)i, column, err));
    TRY(row_check_key_type(column, err));
out:
    if (st != ST_OK && err != NULL)
        err->position = 0; /* in a text that nobody has written just now */
    return st;
}

enum status ddl_check_not_stored(const struct change *c, const struct object *o,
                                 enum bind_reach how, struct err *err)
{
    struct bind_options opts = {.catalog = c->catalog, .env = c->env->env, .mem = c->mem};
    struct uses *watching = ddl_begin_search(c);
    enum status st = ST_OK;

    for (size_t i = 0; i < c->catalog->n_tables; i++) {
        const struct table *t = c->catalog->tables[i];

        for (size_t k = 0; k < t->n_columns; k++) {
            if (bind_column_reaches(&opts, t, &t->columns[k], o) >= how)
                TRY(err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                            "cannot change %s %s because an index or a generated column "
                            "of table %s depends on it",
                            object_kind_name(o->kind), o->name, t->name));
        }
    }
out:
    ddl_end_search(c, watching);
    return st;
}

/* A body that fails is no reason to refuse a restore, which moves its objects into place one by
 * one. Nor may it block another role's objects, which the table then refuses to use. */
static bool may_fail(const struct change *c, const struct object *changed, const struct table *t)
{
    return is_staging_name(changed->name) ||
           (!ddl_is_free(c) &&
            ddl_check_owner(c, catalog_object_by_id(c->named, t->id), NULL) != ST_OK);
}

/* A copy has only borrowed the extension, so its tables must not keep that from the original. */
static bool returns_extension(const struct change *c, const struct object *changed,
                              const struct table *t)
{
    return changed->extension != NULL && changed->extension->schema == t->schema &&
           extension_is_lent(c->named, changed);
}

static bool is_still_computed(const struct catalog *after, const struct table *t,
                              const struct column *k)
{
    const struct table *now = catalog_table_by_id(after, t->id);
    const struct column *same = now != NULL ? table_find_column(now, k->id) : NULL;

    return same != NULL && (same->computed_sql != NULL || same->generated_sql != NULL);
}

static bool calls_function(const struct column *k)
{
    const char *sql = k->computed_sql != NULL ? k->computed_sql : k->generated_sql;

    return sql != NULL && strstr(sql, NAMES_FUNCTION) != NULL;
}

static enum status refuse_change(const struct object *changed, const struct table *t,
                                 struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                   "the change of %s %s would alter a function that an index or a generated "
                   "column of table %s calls",
                   object_kind_name(changed->kind), changed->name, t->name);
}

/* The bodies of functions are texts, in which a name means whatever has that name today. */
enum status ddl_check_meanings(const struct change *c, const struct object *changed,
                               struct err *err)
{
    struct bind_options was = {.catalog = c->named, .env = c->env->env, .mem = c->mem}, is = was;
    struct func_env env = *c->env->env;
    struct catalog *after = NULL;
    struct uses *watching;
    enum status st = ST_OK;

    if (c->env->temp_id != NULL ||
        (object_has(changed, OBJECT_IN_SCHEMA) && schema_is_staged(c->catalog, changed->schema)))
        return ST_OK;
    watching = ddl_begin_search(c);
    for (size_t i = 0; i < c->named->n_tables; i++) {
        const struct table *t = c->named->tables[i];

        for (const struct column *k = t->columns; k < t->columns + t->n_columns; k++) {
            uint64_t before, now;

            if (!calls_function(k) || (t->schema == changed->id && is_staging_name(changed->name)))
                continue;
            if (after == NULL)
                TRY(ddl_catalog_so_far(c, &after, err));
            if (!is_still_computed(after, t, k))
                continue;
            is.catalog = after;
            is.env = &env;
            env.enums = &after->enums;
            before = bind_column_meaning(&was, t, k);
            now = bind_column_meaning(&is, t, k);
            if (before == now || ((before == 0 || now == 0) && may_fail(c, changed, t)))
                continue;
            if (before == 0) /* after a DROP that has left the table, this is the only repair */
                ddl_notice(c->env, SQLSTATE_WARNING, "WARNING",
                           "table %s has values that were computed with an earlier %s of this "
                           "name; run CHECK TABLE",
                           t->name, object_kind_name(changed->kind));
            else if (now == 0 && returns_extension(c, changed, t))
                ddl_notice(c->env, SQLSTATE_WARNING, "WARNING",
                           "table %s.%s of the copy cannot be written any more, because an index "
                           "or a generated column needs extension %s in that schema",
                           t->schema_name, t->name, changed->name);
            else
                TRY(refuse_change(changed, t, err));
        }
    }
out:
    catalog_unref(after);
    ddl_end_search(c, watching);
    return st;
}

static bool is_named_by(const struct change *c, const struct object *o, const struct table *t)
{
    const struct bind_options opts = {.catalog = c->named, .env = c->env->env, .mem = c->mem};

    for (const struct column *k = t->columns; k < t->columns + t->n_columns; k++) {
        for (const struct bind_named *n = calls_function(k) ? bind_column_names(&opts, t, k) : NULL;
             n != NULL; n = n->next) {
            if (n->object->id == o->id)
                return true;
        }
    }
    return false;
}

/* A body looks for a name in its function's schema and then in public, so only a namesake in public
 * can be shadowed. */
enum status ddl_check_relation_name(const struct change *c, const struct object *now,
                                    struct err *err)
{
    struct uses *watching = ddl_begin_search(c);
    const struct object *was = catalog_object_by_id(c->named, now->id);
    const struct object *namesake =
        catalog_object(c->named, catalog_schema(c->named, CATALOG_SCHEMA), now->name);
    enum status st = ST_OK;

    if (c->env->temp_id != NULL ||
        (was != NULL && was->schema == now->schema && strcmp(was->name, now->name) == 0))
        goto out;
    for (size_t i = 0;
         was != NULL && !schema_is_staged(c->named, was->schema) && i < c->named->n_tables; i++) {
        const struct table *t = c->named->tables[i];

        if (is_named_by(c, was, t) && !may_fail(c, was, t))
            TRY(refuse_change(was, t, err));
    }
    if (namesake != NULL && namesake->schema != now->schema)
        st = ddl_check_meanings(c, now, err);
out:
    ddl_end_search(c, watching);
    return st;
}
