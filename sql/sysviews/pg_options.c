/* pg_class.reloptions, and the database's policy as a setting: see dump_options.h. */
#include "placement/core/policy.h"
#include "sql/bind/refs.h"
#include "sql/catalog/declared_options.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/expiry_wait.h"
#include "sql/catalog/later_indexes.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/protection.h"
#include "sql/catalog/publication.h"
#include "sql/parse/deparse.h"
#include "sql/parse/index_options.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_labels.h"
#include "sql/sysviews/pg_loading.h"
#include "sql/types/array.h"
#include "sql/types/interval.h"

struct options {
    struct pg_text_source from;
    struct buf items;
    size_t n;
};

static void add(struct options *o, const char *name, const char *value)
{
    const char *text = arena_printf(o->from.mem, "%s=%s", name, value);

    array_put(&o->items, &(struct datum){.type = TYPE_TEXT, .s = bytes_str(text)});
    o->n++;
}

static void add_span(struct options *o, const char *name, int64_t us)
{
    struct interval span = {.days = (int32_t)(us / US_PER_DAY), .us = us % US_PER_DAY};
    char text[INTERVAL_TEXT_MAX];

    (void)interval_text(&span, text);
    add(o, name, text);
}

static void add_declared(struct options *o, const struct declared_options *d)
{
    for (size_t i = 0; d != NULL && i < d->n; i++)
        add(o, d->items[i].name, d->items[i].value);
}

static void finish(struct options *o, struct datum *cell)
{
    struct array_shape shape = array_shape_of(o->n);

    if (o->n == 0 || array_make(type_array_of(TYPE_TEXT), &shape, &o->items, o->from.env,
                                o->from.mem, cell, NULL) != ST_OK)
        cell->null = true;
    buf_fini(&o->items);
}

const char *pg_index_policy(const struct catalog *c, const struct table *t, const struct index *ix)
{
    const struct place p = {.table = t, .index = ix};
    const char *policy = ix->primary ? NULL : place_own(c, &p);

    return place_drops_residency(c, &p, policy) ? NULL : policy;
}

bool pg_needs_index_early(const struct catalog *c, const struct func_env *env,
                          const struct object *from, const struct ref *r)
{
    bool is_key = r->column == VIEW_NEEDS_KEY;
    const struct object *target;

    if ((!is_key && ref_index(c, from, r) == NULL) || !dump_is_reading(env) ||
        !dump_includes_placement(env))
        return false;
    target = ref_target(c, from, r);
    return target != NULL && target->table != NULL &&
           ((!is_key && (r->part == PART_DEFAULT || r->part == PART_GENERATED)) ||
            (r->part != PART_INDEX && pg_dump_cannot_postpone(c, from)));
}

static bool is_needed_early(const struct catalog *c, const struct func_env *env,
                            const struct table *t, const struct index *ix)
{
    for (const struct ref_link *l = refs_to(c, t->id); l != NULL; l = l->next) {
        const struct index *named =
            l->ref->column == VIEW_NEEDS_KEY ? table_primary_key(t) : ref_index(c, l->from, l->ref);

        if (named == ix && pg_needs_index_early(c, env, l->from, l->ref))
            return true;
    }
    return pg_dump_cannot_backfill(c, env, t, (size_t)(ix - t->indexes));
}

static bool has_placed_parts(const struct catalog *c, const struct table *t)
{
    bool is_placed = place_rows(c, t) != NULL;

    for (size_t i = 0; !is_placed && i < t->n_indexes; i++)
        is_placed = pg_index_policy(c, t, &t->indexes[i]) != NULL;
    return is_placed;
}

/* An index that is needed early takes along those that cause no cycle: a later primary key would
 * rebuild it, and rows may name the others. */
bool pg_creates_index(const struct catalog *c, const struct func_env *env, const struct table *t,
                      const struct index *ix)
{
    if (has_placed_parts(c, t))
        return dump_includes_placement(env);
    if (!dump_is_reading(env) || !dump_includes_placement(env))
        return false;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (is_needed_early(c, env, t, &t->indexes[i]))
            return !pg_index_leads_back(c, t, (size_t)(ix - t->indexes)) ||
                   is_needed_early(c, env, t, ix);
    }
    return ix->primary && pg_creates_key(c, env, t);
}

const struct table *pg_interleaved_child(const struct catalog *c, const struct table *t, size_t at)
{
    const struct table *child = catalog_table_by_id(c, t->references[at].child);
    const struct constraint *k = table_interleaving(child);

    return k != NULL && k->id == t->references[at].constraint && k->foreign->parent == t->id ? child
                                                                                             : NULL;
}

bool pg_creates_key(const struct catalog *c, const struct func_env *env, const struct table *t)
{
    bool is_in_family = t->n_levels > 0;

    for (size_t i = 0; t->has_inner && !is_in_family && i < t->n_references; i++)
        is_in_family = pg_interleaved_child(c, t, i) != NULL;
    return is_in_family && dump_is_reading(env) && dump_includes_placement(env);
}

static void put_index_setup(const struct pg_text_source *from, struct buf *out,
                            const struct table *t, const struct index *ix, const char *table)
{
    const char *policy = pg_index_policy(from->catalog, t, ix);

    if (ix->constraint || ix == table_primary_key(t)) {
        buf_printf(out, "ALTER TABLE %s ADD CONSTRAINT ", table);
        deparse_ident(out, ix->name);
        buf_printf(out, " %s; ", pg_key_text_with_options(from, t, ix));
    } else {
        buf_printf(out, "%s; ", pg_index_text(from, t, ix, 0));
    }
    if (policy == NULL)
        return;
    buf_printf(out, "ALTER INDEX ");
    deparse_ident(out, ix->name);
    buf_printf(out, " SET PLACEMENT (%s); ", placement_on_one_line(policy, from->mem));
}

static void add_setup(struct options *o, const struct object *table)
{
    const struct pg_text_source *from = &o->from;
    const struct table *t = table->table;
    const struct placed_rows *rows = place_rows(from->catalog, t);
    const char *name = names_show_full(from->catalog, table, from->mem);
    struct buf sql = {0};

    for (size_t i = pg_first_index(t); i < t->n_indexes; i++) {
        struct uses awaited = pg_index_awaits(from->catalog, from->env, t, &t->indexes[i]);

        if (t->indexes[i].state == INDEX_PUBLIC && awaited.n == 0 &&
            pg_creates_index(from->catalog, from->env, t, &t->indexes[i]))
            put_index_setup(from, &sql, t, &t->indexes[i], name);
        uses_fini(&awaited);
    }
    for (size_t i = 0; rows != NULL && i < rows->n; i++)
        buf_printf(&sql, "ALTER TABLE %s SET PLACEMENT (%s) WHERE %s; ", name,
                   placement_on_one_line(rows->values[i].policy, from->mem),
                   place_rows_text(t, &rows->values[i], from->env, from->mem));
    if (sql.len > 0)
        add(o, OPTION_PLACEMENT_SETUP,
            arena_strndup(from->mem, (const char *)sql.ptr, sql.len - strlen("; ")));
    buf_fini(&sql);
}

static bool has_residency(const char *text)
{
    struct policy policy;

    return policy_parse(bytes_str(text), &policy, NULL) == ST_OK && policy.residency.n > 0;
}

static void add_interleaving(struct options *o, const struct constraint *k)
{
    const struct catalog *c = o->from.catalog;

    add(o, OPTION_INTERLEAVE_IN_PARENT,
        arena_printf(o->from.mem, "%s%s",
                     names_show_full(c, catalog_object_by_id(c, k->foreign->parent), o->from.mem),
                     k->foreign->on_delete == FK_CASCADE ? " ON DELETE CASCADE" : ""));
    add(o, OPTION_INTERLEAVE_CONSTRAINT, k->name);
}

/* An interleaved table carries its root's policies, in case it is restored without its parent. */
static void add_placement(struct options *o, const struct object *table)
{
    const struct catalog *c = o->from.catalog;
    struct place whose;
    const char *policy = place_policy(c, &(struct place){.table = table->table}, &whose);

    if (policy != NULL && (whose.table != NULL || has_residency(policy)) &&
        dump_includes_placement(o->from.env))
        add(o, whose.table != NULL ? OPTION_PLACEMENT : OPTION_INHERITED_PLACEMENT,
            placement_on_one_line(policy, o->from.mem));
    if (pg_creates_index(c, o->from.env, table->table, &table->table->indexes[0]))
        add_setup(o, table);
    if (pg_creates_key(o->from.catalog, o->from.env, table->table) &&
        table_interleaving(table->table) != NULL)
        add_interleaving(o, table_interleaving(table->table));
}

/* pg_dump creates and attaches the indexes of a partition last, also if the parent has its own. */
static void add_later_indexes(struct options *o, const struct table *parent)
{
    const char *list = NULL;

    for (size_t i = pg_first_index(parent); i < parent->n_indexes; i++) {
        if (pg_creates_index(o->from.catalog, o->from.env, parent, &parent->indexes[i]))
            list = later_indexes_add(list, &parent->indexes[i], o->from.mem);
    }
    if (list != NULL)
        add(o, OPTION_LATER_INDEXES, list);
}

static void add_table(struct options *o, const struct object *table)
{
    const struct table *t = table->table;

    if (t->partitioning == NULL) /* PostgreSQL would refuse the dump */
        add_declared(o, t->declared);
    else if (table_is_protected(t))
        add(o, OPTION_PROTECTED, PROTECTED_VALUE);
    if (table_declares_history(t))
        add_span(o, "history", t->history_ns / 1000);
    else if (t->changes && !t->changes_implied && t->n_levels == 0 &&
             dump_is_reading(o->from.env) && place_table_history_ns(o->from.catalog, t, 0) == 0)
        add(o, "history", HISTORY_DEFAULT);
    if (t->cache_lease_ns != 0)
        add_span(o, "cache_lease", t->cache_lease_ns / 1000);
    if (t->changes && !t->changes_implied)
        add(o, "changes", "on");
    if (t->ttl_column != 0) {
        add_span(o, "ttl", t->ttl_us);
        add(o, "ttl_column", t->columns[table_column_of_id(t, t->ttl_column)].name);
        for (const struct expiry_wait *w = expiry_waits; w < expiry_waits + EXPIRY_WAITS; w++) {
            const char *record =
                expiry_expected(w, o->from.catalog, t, (struct guard_naming){0}, o->from.mem);

            if (record != NULL)
                add(o, w->option, record);
        }
    }
    if (catalog_is_temp(t->id))
        return;
    if (t->partition_of != 0 && dump_is_reading(o->from.env))
        add_later_indexes(o, partition_parent(o->from.catalog, t));
    if (t->partitioning == NULL)
        add_placement(o, table);
    else
        add_setup(o, table);
}

static void add_view(struct options *o, const struct view_def *v)
{
    if (v->barrier)
        add(o, "security_barrier", "true");
    if (v->invoker)
        add(o, "security_invoker", "true");
    if (v->check != VIEW_CHECK_NONE)
        add(o, "check_option", v->check == VIEW_CHECK_LOCAL ? "local" : "cascaded");
}

void pg_put_options(struct datum *cell, const struct virtual_source *from, const struct object *o,
                    struct arena *mem)
{
    struct options options = {.from = {from->catalog, from->env, mem, false}};

    if (o->table != NULL)
        add_table(&options, o);
    else if (o->view != NULL)
        add_view(&options, o->view);
    finish(&options, cell);
}

void pg_put_index_options(struct datum *cell, const struct virtual_source *from,
                          const struct index *ix, bool is_created_with_table, struct arena *mem)
{
    struct options options = {.from = {from->catalog, from->env, mem, false}};

    add_declared(&options, ix->declared);
    if (is_created_with_table)
        add(&options, OPTION_CREATED_WITH_TABLE, "true");
    finish(&options, cell);
}

const char *pg_placement_setting(const struct virtual_source *from, uint32_t database,
                                 struct arena *mem)
{
    const struct place place = place_of_database(database);
    const char *policy = place_own(from->catalog, &place);

    if (policy == NULL || !dump_includes_placement(from->env))
        return NULL;
    return arena_printf(mem, OPTION_PLACEMENT "=%s", placement_on_one_line(policy, mem));
}

const char *placement_on_one_line(const char *policy, struct arena *mem)
{
    char *copy = arena_strdup(mem, policy);

    for (char *at = copy; (at = strchr(at, '\n')) != NULL;)
        *at = ' ';
    return copy;
}
