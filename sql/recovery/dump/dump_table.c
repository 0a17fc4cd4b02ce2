/* A table: its columns, keys, indexes, constraints, policies and options. */
#include "base/arena_array.h"
#include "base/text.h"
#include "placement/core/policy.h"
#include "sql/bind/routine.h"
#include "sql/bind/stored_settings.h"
#include "sql/catalog/declared_options.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/expiry_wait.h"
#include "sql/catalog/index_collations.h"
#include "sql/catalog/later_indexes.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/placement.h"
#include "sql/catalog/publication.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/table_job.h"
#include "sql/catalog/term_class.h"
#include "sql/parse/deparse.h"
#include "sql/parse/index_options.h"
#include "sql/recovery/dump/dump_int.h"
#include "sql/recovery/dump/dump_own_rows.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_partition.h"
#include "sql/types/interval.h"

static const char *duration(const struct dumper *d, int64_t us)
{
    struct interval span = {.days = (int32_t)(us / US_PER_DAY), .us = us % US_PER_DAY};
    char text[INTERVAL_TEXT_MAX];

    (void)interval_text(&span, text);
    return dump_literal(text, d->mem);
}

static bool is_printed_whole(const struct dumper *d, uint32_t table)
{
    const struct partitioning *p = catalog_table_by_id(d->catalog, table)->partitioning;
    bool is_whole = dump_is_printed(d, table);

    for (size_t i = 0; is_whole && p != NULL && i < p->n; i++)
        is_whole = is_printed_whole(d, p->items[i].table);
    return is_whole;
}

/* Only the script of a restore makes copies. */
static bool is_copied(const void *dumper, uint32_t id)
{
    const struct dumper *d = dumper;

    return d->o->detach_partitions && dump_is_printed(d, id);
}

bool dump_omits_key(const struct dumper *d, const struct foreign_key *key)
{
    bool is_skipped = d->o->n_skipped > 0 && dump_is_printed(d, key->parent); /* or a part of it */

    for (size_t i = 0; i < d->o->n_skipped; i++)
        is_skipped |= d->o->skipped[i] == key->parent;
    return ((d->o->omit_outside_parents || is_skipped) && !is_printed_whole(d, key->parent)) ||
           dump_key_mixes_types(&(struct copied_objects){d->catalog, is_copied, d}, key);
}

/* Returns the constraint that interleaves the table as it is printed, or NULL. */
static const struct constraint *interleaving(const struct dumper *d, const struct table *t)
{
    for (const struct constraint *k = t->constraints; k < t->constraints + t->n_constraints; k++) {
        if (k->kind == CONSTRAINT_FOREIGN_KEY && k->foreign->interleaved)
            return dump_omits_key(d, k->foreign) ? NULL : k;
    }
    return NULL;
}

bool dump_index_is_built(const struct catalog *c, const struct table *t, const struct index *ix)
{
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n; i++) {
        const struct table *below = catalog_table_by_id(c, t->partitioning->items[i].table);
        const struct index *own = partition_index(below, ix);

        if (own != NULL && !dump_index_is_built(c, below, own))
            return false;
    }
    return ix->state == INDEX_PUBLIC;
}

/* Does a statement of its own attach the partitions' indexes to this one? ATTACH PARTITION would
 * give it to those that lack it, whose rows may violate it. */
static bool is_attached_by_name(const struct dumper *d, const struct table *t,
                                const struct index *ix)
{
    return (d->o->states_attached_indexes || !partition_index_is_valid(d->catalog, t, ix)) &&
           dump_index_is_built(d->catalog, t, ix);
}

/* Returns the value of OPTION_LATER_INDEXES, or NULL. A restore attaches without any indexes. */
static const char *later_indexes(const struct dumper *d, const struct table *t)
{
    const struct table *parent = partition_parent(d->catalog, t);
    const char *list = NULL;

    if (!dump_is_attached(d, t) || d->o->states_attached_indexes)
        return NULL;
    for (size_t i = table_has_row_id(parent); i < parent->n_indexes; i++) {
        if (is_attached_by_name(d, parent, &parent->indexes[i]))
            list = later_indexes_add(list, &parent->indexes[i], d->mem);
    }
    return list;
}

/* CREATE TABLE */

static const struct object *identity_sequence(const struct dumper *d, const struct table *t,
                                              const struct column *c)
{
    const struct object *o = d->catalog->objects;

    while (o->sequence == NULL || !o->sequence->identity || o->sequence->owner != t->id ||
           o->sequence->owner_column != c->id)
        o++;
    return o;
}

static void put_identity(const struct dumper *d, struct buf *out, const struct table *t,
                         const struct column *c)
{
    const struct object *sequence = identity_sequence(d, t, c);

    buf_printf(out, " GENERATED %s AS IDENTITY (SEQUENCE NAME %s",
               c->identity == IDENTITY_ALWAYS ? "ALWAYS" : "BY DEFAULT", dump_name(d, sequence));
    dump_sequence_options(out, sequence->sequence, c->type);
    buf_printf(out, ")");
}

/* Before release 0.3.0, DROP COLUMN ... CASCADE could drop a function, and only report that it had
 * dropped the defaults and checks that call it. For a restored copy, see dump_own_rows.h. */
bool dump_is_lost(const struct dumper *d, const struct object *o, enum ref_part part, size_t at)
{
    const struct refs some = refs_of_part(refs_of(d->catalog, o), part, at);

    for (const struct ref *r = some.items; some.n > 0 && r < some.items + some.n; r++) {
        if (dump_mixed_type(&(struct copied_objects){d->catalog, is_copied, d}, o, r) != 0)
            return true;
        if (r->form == REF_CALL && r->id >= CATALOG_FIRST_ID &&
            ref_target(d->catalog, o, r) == NULL)
            return true;
    }
    return false;
}

static void put_column(const struct dumper *d, struct buf *out, const struct object *o, size_t i)
{
    const struct table *t = o->table;
    const struct column *c = &t->columns[i];
    bool *postponed = &d->postponed[dump_index_of(d, o)][i];

    deparse_ident(out, c->name);
    buf_printf(out, " %s", dump_awaits_type(d, o, i) ? "text" : dump_type(d, c));
    if (c->identity != IDENTITY_NONE) {
        put_identity(d, out, t, c);
        return;
    }
    if (c->generated_sql != NULL && !dump_is_lost(d, o, PART_GENERATED, i)) {
        buf_printf(out, " GENERATED ALWAYS AS (%s) STORED", pg_default_text(&d->text, t, c));
    } else if (c->generated_sql == NULL && pg_has_default(c) &&
               !dump_is_lost(d, o, PART_DEFAULT, i)) {
        *postponed = d->o->postpones_table_parts || !dump_is_ready(d, o, PART_DEFAULT, i);
        if (!*postponed)
            buf_printf(out, " DEFAULT %s", pg_default_text(&d->text, t, c));
    }
    if (c->not_null)
        buf_printf(out, " NOT NULL");
}

static void begin_element(struct buf *out)
{
    buf_printf(out, "%s\n    ", out->ptr[out->len - 1] == '(' ? "" : ",");
}

static bool is_appended_later(const struct dumper *d, const struct object *o, size_t column)
{
    return dump_appends_columns(d, o) && dump_awaits_type(d, o, column);
}

static size_t last_column_of(const struct index *ix)
{
    size_t last = 0;

    for (size_t i = 0; i < ix->n_parts + ix->n_included; i++)
        last = index_column(ix, i) > last ? index_column(ix, i) : last;
    return last;
}

static void put_constraints(const struct dumper *d, struct buf *out, const struct object *o)
{
    const struct table *t = o->table;
    bool *postponed = d->postponed[dump_index_of(d, o)] + t->n_columns;
    const struct index *ordered[CATALOG_INDEXES_MAX];
    size_t n = dump_order_indexes(d, t, ordered);

    for (size_t i = 0; i < n; i++) {
        const struct index *ix = ordered[i];

        if (!dump_index_is_built(d->catalog, t, ix) || !dump_is_key(t, ix) ||
            is_appended_later(d, o, last_column_of(ix)))
            continue;
        begin_element(out);
        buf_printf(out, "CONSTRAINT %s %s", dump_ident(ix->name, d->mem),
                   pg_key_text_with_options(&d->text, t, ix));
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];

        if (k->kind != CONSTRAINT_CHECK || constraint_is_tentative(k) ||
            dump_is_lost(d, o, PART_CONSTRAINT, i))
            continue;
        /* CREATE TABLE ignores NOT VALID. */
        postponed[i] =
            k->not_valid || d->o->postpones_table_parts || !dump_is_ready(d, o, PART_CONSTRAINT, i);
        if (postponed[i])
            continue;
        begin_element(out);
        buf_printf(out, "CONSTRAINT %s %s", dump_ident(k->name, d->mem),
                   pg_constraint_text(&d->text, t, k));
    }
}

/* Returns the cluster's policy if the table has it and it includes a residency, else NULL. */
static const char *inherited_residency(const struct dumper *d, const struct table *t)
{
    struct place whose;
    struct policy policy;
    const char *text = place_policy(d->catalog, &(struct place){.table = t}, &whose);

    if (text == NULL || whose.table != NULL ||
        policy_parse(bytes_str(text), &policy, NULL) != ST_OK || policy.residency.n == 0)
        return NULL;
    return text;
}

/* Would INTERLEAVE IN PARENT alone accept the key, and give the constraint this name? */
static bool is_plain_interleaving(const struct dumper *d, const struct table *t,
                                  const struct constraint *k)
{
    const struct foreign_key *key = k->foreign;
    const struct table *parent = catalog_table_by_id(d->catalog, key->parent);
    const char *name = t->name;

    for (size_t i = 0; i < key->n; i++) {
        const struct column *own = &t->columns[table_column_of_id(t, key->columns[i])];
        const struct column *above =
            &parent->columns[table_column_of_id(parent, key->parent_columns[i])];

        if (own->type != above->type || strcmp(own->name, above->name) != 0)
            return false;
        name = arena_printf(d->mem, "%s_%s", name, own->name);
    }
    for (size_t i = 0; i < d->catalog->n_tables; i++) { /* a chosen name avoids those of others */
        const struct table *other = d->catalog->tables[i];

        if (other->id != t->id && other->schema == t->schema &&
            (table_constraint(other, k->name) != NULL || table_index(other, k->name) != NULL))
            return false;
    }
    return strcmp(k->name, arena_printf(d->mem, "%s_fkey", name)) == 0;
}

/* A restore checks the partitions in that zone. */
static const char *partition_zone(const struct dumper *d, const struct table *t)
{
    struct arena mem; /* for the bodies of functions, which may be of any size */
    const struct bind_options opts = {.catalog = d->catalog, .env = d->o->env, .mem = &mem};
    const char *zone;

    if (t->partitioning == NULL || !d->o->rows_follow)
        return NULL;
    arena_init(&mem, memory_statement_limit());
    zone = stored_partition_zone(&opts, t);
    arena_fini(&mem);
    return zone;
}

static void put_options(const struct dumper *d, struct buf *out, const struct table *t)
{
    const struct constraint *parent_key = interleaving(d, t);
    const char *inherited = d->o->carry_residency && !d->o->omit_placement && parent_key == NULL &&
                                    t->partitioning == NULL
                                ? inherited_residency(d, t)
                                : NULL;
    const char *options[9], *zone = partition_zone(d, t), *later = later_indexes(d, t);
    const char *declared = declared_options_text(t->declared, d->mem);
    /* Without its parent, changes = on would give the table the default history. */
    const struct table *keeper =
        parent_key == NULL && t->changes && !t->changes_implied ? place_root(d->catalog, t) : t;
    size_t n = 0;

    if (declared != NULL)
        options[n++] = declared;
    if (t->query != NULL && !t->unpopulated && d->o->rows_follow)
        options[n++] = OPTION_ROWS_FOLLOW;
    if (zone != NULL)
        options[n++] = arena_printf(d->mem, OPTION_TIME_ZONE " = %s", dump_literal(zone, d->mem));
    if (later != NULL)
        options[n++] =
            arena_printf(d->mem, OPTION_LATER_INDEXES " = %s", dump_literal(later, d->mem));
    if (table_declares_history(keeper))
        options[n++] = arena_printf(d->mem, "history = %s", duration(d, keeper->history_ns / 1000));
    if (t->cache_lease_ns != 0)
        options[n++] =
            arena_printf(d->mem, "cache_lease = %s", duration(d, t->cache_lease_ns / 1000));
    if (t->changes && !t->changes_implied)
        options[n++] = "changes = on";
    if (inherited != NULL)
        options[n++] = arena_printf(d->mem, OPTION_INHERITED_PLACEMENT " = %s",
                                    dump_literal(placement_on_one_line(inherited, d->mem), d->mem));
    if (parent_key != NULL && !is_plain_interleaving(d, t, parent_key))
        options[n++] = arena_printf(d->mem, OPTION_INTERLEAVE_CONSTRAINT " = %s",
                                    dump_literal(parent_key->name, d->mem));
    for (size_t i = 0; i < n; i++)
        buf_printf(out, "%s%s%s", i == 0 ? " WITH (" : ", ", options[i], i + 1 == n ? ")" : "");
    if (parent_key != NULL)
        buf_printf(out, " INTERLEAVE IN PARENT %s%s",
                   dump_name(d, catalog_object_by_id(d->catalog, parent_key->foreign->parent)),
                   parent_key->foreign->on_delete == FK_CASCADE ? " ON DELETE CASCADE" : "");
}

static void create_matview(const struct dumper *d, const struct object *o)
{
    const char *query = pg_view_text(&d->text, o->table->query);
    struct buf sql = {0};

    buf_printf(&sql, "CREATE MATERIALIZED VIEW %s", dump_name(d, o));
    put_options(d, &sql, o->table);
    buf_printf(&sql, " AS\n%.*s\n  WITH NO DATA", (int)(strlen(query) - strlen(";")), query);
    dump_emit_buf(d, &sql);
}

void dump_create_table(const struct dumper *d, const struct object *o)
{
    const struct table *t = o->table;
    struct buf sql = {0};

    d->postponed[dump_index_of(d, o)] =
        arena_zalloc(d->mem, (t->n_columns + t->n_constraints) * sizeof(bool));
    if (t->query != NULL) {
        create_matview(d, o);
        return;
    }
    buf_printf(&sql, "CREATE %sTABLE %s (", t->unlogged ? "UNLOGGED " : "", dump_name(d, o));
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].hidden || is_appended_later(d, o, i))
            continue;
        begin_element(&sql);
        put_column(d, &sql, o, i);
    }
    put_constraints(d, &sql, o);
    buf_printf(&sql, "\n)");
    if (t->partitioning != NULL)
        buf_printf(&sql, " PARTITION BY %s", pg_partition_key_text(&d->text, t));
    put_options(d, &sql, t);
    dump_emit_buf(d, &sql);
}

/* What follows CREATE TABLE */

void dump_awaited_column(const struct dumper *d, const struct object *o, size_t i)
{
    const struct table *t = o->table;
    struct buf sql = {0};

    if (!dump_appends_columns(d, o)) {
        dump_emit(d, DUMP_DEFINITION, "ALTER TABLE %s ALTER COLUMN %s TYPE %s USING NULL",
                  dump_name(d, o), dump_ident(t->columns[i].name, d->mem),
                  dump_type(d, &t->columns[i]));
        return;
    }
    buf_printf(&sql, "ALTER TABLE %s ADD COLUMN ", dump_name(d, o));
    put_column(d, &sql, o, i);
    dump_emit_buf(d, &sql);
    for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++) {
        if (dump_index_is_built(d->catalog, t, ix) && dump_is_key(t, ix) && last_column_of(ix) == i)
            dump_emit(d, DUMP_DEFINITION, "ALTER TABLE %s ADD CONSTRAINT %s %s", dump_name(d, o),
                      dump_ident(ix->name, d->mem), pg_key_text_with_options(&d->text, t, ix));
    }
}

static bool is_late(const struct dumper *d, const struct object *o, const struct index *ix)
{
    return (d->late_indexes[dump_index_of(d, o)] >> (ix - o->table->indexes) & 1) != 0;
}

static bool names_index(const struct catalog *c, const struct object *function)
{
    const struct refs all = refs_of(c, catalog_object_by_id(c, function->id));

    for (size_t i = 0; i < all.n; i++) {
        if (all.items[i].form == REF_INDEX_NAME)
            return true;
    }
    return false;
}

/* Each partition computes its part of an index as its own owner. */
static bool owners_may_execute(const struct dumper *d, const struct table *t,
                               const struct object *function)
{
    bool may = d->o->may_execute(d->o->arg, roles_owner_of(d->catalog, t, NULL).role, function);

    for (size_t i = 0; may && t->partitioning != NULL && i < t->partitioning->n; i++)
        may = owners_may_execute(
            d, catalog_table_by_id(d->catalog, t->partitioning->items[i].table), function);
    return may;
}

static bool any_may_fail(const struct dumper *d, const struct object *table,
                         const struct routine *called)
{
    for (; called != NULL; called = called->next) {
        if (called->value == NULL || names_index(d->catalog, called->object) ||
            (d->o->may_execute != NULL && !owners_may_execute(d, table->table, called->object)))
            return true;
    }
    return false;
}

/* A restore computes most indexes while it loads rows, but a statement in a function must see all
 * tables complete. Only beside such an index can another one look up names, so one that may do
 * that follows it. */
static bool must_be_late(const struct dumper *d, const struct object *o, const struct index *ix)
{
    struct arena mem;
    const struct bind_options opts = {.catalog = d->catalog, .env = d->o->env, .mem = &mem};
    size_t at = (size_t)(ix - o->table->indexes);
    const struct refs some = refs_of_part(refs_of(d->catalog, o), PART_INDEX, at);
    bool late;

    for (size_t i = 0; d->late_indexes[dump_index_of(d, o)] != 0 && i < some.n; i++) {
        if (some.items[i].form == REF_INDEX_NAME || some.items[i].form == REF_CALL)
            return true;
    }
    arena_init(&mem, memory_statement_limit());
    late = d->o->rows_follow && refs_run_code(d->catalog, some) &&
           (d->o->distrusts_code || any_may_fail(d, o, bind_index_routines(&opts, o->table, ix)));
    arena_fini(&mem);
    return late;
}

/* Returns a statement, without its text, that belongs to the index. */
static struct dump_statement about_index(const struct dumper *d, const struct object *o,
                                         const struct index *ix)
{
    return (struct dump_statement){.part = is_late(d, o, ix) ? DUMP_LATE_INDEX : DUMP_DEFINITION,
                                   .table = o->table,
                                   .index = ix,
                                   .of = o};
}

static void emit_for_index(const struct dumper *d, const struct object *o, const struct index *ix,
                           const char *sql)
{
    dump_emit_as(d, about_index(d, o, ix), sql);
}

bool dump_creates_index(const struct dump_statement *s)
{
    return s->index != NULL &&
           bytes_starts(bytes_str(s->sql),
                        bytes_str(s->index->exclusion != NULL ? "ALTER TABLE" : "CREATE"));
}

static void put_index_options(const struct dumper *d, struct buf *out, const struct table *t,
                              const struct index *ix)
{
    struct arena mem; /* for the bodies of functions, which may be of any size */
    const struct bind_options opts = {.catalog = d->catalog, .env = d->o->env, .mem = &mem};
    const char *zone, *declared = declared_options_text(ix->declared, d->mem);

    arena_init(&mem, memory_statement_limit());
    zone = stored_zone_option(&opts, t, ix);
    if (zone != NULL)
        buf_printf(out, " WITH (%s%s" OPTION_TIME_ZONE " = %s)", declared != NULL ? declared : "",
                   declared != NULL ? ", " : "", dump_literal(zone, d->mem));
    else if (declared != NULL)
        buf_printf(out, " WITH (%s)", declared);
    arena_fini(&mem);
}

static void add_exclusion(const struct dumper *d, const struct object *o, const struct index *ix)
{
    struct buf zone = {0};

    put_index_options(d, &zone, o->table, ix);
    emit_for_index(
        d, o, ix,
        arena_printf(d->mem, "ALTER TABLE %s ADD CONSTRAINT %s %s", dump_name(d, o),
                     dump_ident(ix->name, d->mem),
                     pg_exclusion_text(&d->text, o->table, ix, buf_finish(&zone, d->mem))));
    dump_constraint_comment(d, o, ix->id, ix->name, about_index(d, o, ix));
}

/* Unlike pg_index_text(), it carries no option that only pg_dump needs. */
void dump_create_index(const struct dumper *d, const struct object *table, const struct index *ix)
{
    const struct table *t = table->table;
    size_t at = (size_t)(ix - t->indexes);
    uint64_t *printed = &d->indexes[dump_index_of(d, table)];
    struct buf sql = {0};

    if (d->states[dump_index_of(d, table)] != DUMP_CREATED ||
        !dump_index_is_built(d->catalog, t, ix) || dump_is_key(t, ix) || (*printed >> at & 1) != 0)
        return;
    *printed |= UINT64_C(1) << at;
    dump_named_indexes(d, table, refs_of_part(refs_of(d->catalog, table), PART_INDEX, at), false);
    d->late_indexes[dump_index_of(d, table)] |= (uint64_t)must_be_late(d, table, ix) << at;
    if (ix->exclusion != NULL) {
        add_exclusion(d, table, ix);
        return;
    }
    buf_printf(&sql, "CREATE %sINDEX %s ON %s%s %s(", index_is_unique(ix) ? "UNIQUE " : "",
               dump_ident(ix->name, d->mem),
               partition_index_is_valid(d->catalog, t, ix) ? "" : "ONLY ", dump_name(d, table),
               strcmp(index_method_name(ix), "btree") != 0
                   ? arena_printf(d->mem, "USING %s ", index_method_name(ix))
                   : "");
    for (size_t i = 0; i < ix->n_parts; i++)
        buf_printf(
            &sql, "%s%s%s%s%s", i > 0 ? ", " : "", pg_column_text(&d->text, t, ix->parts[i].column),
            index_collate_text(d->catalog, d->o->env->path, t, ix, i, d->mem),
            index_class_text(d->catalog, NULL, ix, i, d->mem), index_order_text(ix->parts[i].dir));
    for (size_t i = 0; i < ix->n_included; i++)
        buf_printf(&sql, "%s%s", i > 0 ? ", " : ") INCLUDE (",
                   pg_column_text(&d->text, t, ix->included[i]));
    buf_printf(&sql, ")%s", ix->nulls_same ? " NULLS NOT DISTINCT" : "");
    put_index_options(d, &sql, t, ix);
    if (ix->n_levels > 0 && d->o->names_index_parents)
        buf_printf(
            &sql, " INTERLEAVE IN %s",
            dump_name(d, catalog_object_by_id(d->catalog, t->levels[ix->n_levels - 1].table)));
    if (ix->partial)
        buf_printf(&sql, " WHERE %s", pg_condition_text(&d->text, t, ix));
    emit_for_index(d, table, ix, arena_strndup(d->mem, (const char *)sql.ptr, sql.len));
    buf_fini(&sql);
}

static void put_indexes(const struct dumper *d, const struct object *o)
{
    const struct table *t = o->table;
    const struct index *ordered[CATALOG_INDEXES_MAX];
    size_t n = dump_order_indexes(d, t, ordered);

    for (size_t i = 0; i < n; i++) {
        const struct index *ix = ordered[i];
        const char *text = dump_comment(d, t->id, arena_printf(d->mem, COMMENT_OF_INDEX, ix->id));

        if (!dump_index_is_built(d->catalog, t, ix))
            continue;
        if (dump_is_key(t, ix))
            dump_constraint_comment(d, o, ix->id, ix->name, (struct dump_statement){0});
        dump_create_index(d, o, ix);
        if (text != NULL)
            emit_for_index(d, o, ix,
                           arena_printf(d->mem, "COMMENT ON INDEX %s IS %s",
                                        names_show_index(t, ix, d->mem), text));
    }
}

/* A table that is printed without its interleaving takes the policies of its outermost parent. */
static void put_placement(const struct dumper *d, const struct object *o)
{
    const struct table *t = o->table;
    bool follows_parent = interleaving(d, t) != NULL;
    const struct placed_rows *rows = follows_parent ? NULL : place_rows(d->catalog, t);
    const char *own = place_own(d->catalog, &(struct place){.table = place_root(d->catalog, t)});

    if (own != NULL && !follows_parent)
        dump_emit(d, DUMP_DEFINITION, "ALTER TABLE %s SET PLACEMENT (%s)", dump_name(d, o),
                  placement_on_one_line(own, d->mem));
    for (const struct index *ix = t->indexes + 1; ix < t->indexes + t->n_indexes; ix++) {
        const struct place place = {.table = t, .index = ix};

        own = place_own(d->catalog, &place);
        if (own != NULL && dump_index_is_built(d->catalog, t, ix) &&
            !place_drops_residency(d->catalog, &place, own))
            emit_for_index(d, o, ix,
                           arena_printf(d->mem, "ALTER INDEX %s SET PLACEMENT (%s)",
                                        names_show_index(t, ix, d->mem),
                                        placement_on_one_line(own, d->mem)));
    }
    for (size_t i = 0; rows != NULL && i < rows->n; i++)
        dump_emit(d, DUMP_DEFINITION, "ALTER TABLE %s SET PLACEMENT (%s) WHERE %s", dump_name(d, o),
                  placement_on_one_line(rows->values[i].policy, d->mem),
                  place_rows_text(t, &rows->values[i], d->o->env, d->mem));
}

static void put_deferred_interleaving(const struct dumper *d, const struct object *o)
{
    const struct constraint *k = interleaving(d, o->table);

    if (k != NULL && k->foreign->deferrable)
        dump_emit(d, DUMP_DEFINITION, "ALTER TABLE %s ALTER CONSTRAINT %s DEFERRABLE%s",
                  dump_name(d, o), dump_ident(k->name, d->mem),
                  k->foreign->deferred ? " INITIALLY DEFERRED" : "");
}

/* changes = on gives a new table a history of its own, unless the database's policy has one. */
static void put_history_reset(const struct dumper *d, const struct object *o)
{
    const struct catalog *c = d->catalog;
    const struct table *t = o->table;

    if (!t->changes || t->history_ns != 0 || interleaving(d, t) != NULL)
        return;
    if (place_history_ns(place_own(c, &(struct place){.table = place_root(c, t)})) != 0
            ? !d->o->omit_placement
            : !t->changes_implied && t->n_levels == 0 && t->partitioning == NULL &&
                  place_history_ns(place_own(c, &(struct place){.table = NULL})) == 0)
        dump_emit(d, DUMP_DEFINITION, "ALTER TABLE %s RESET (history)", dump_name(d, o));
}

static void put_replica_identity(const struct dumper *d, const struct object *o)
{
    const struct table *t = o->table;
    const struct index *ix = table_declared_identity(t);

    if (t->replica_identity == REPLICA_INDEX)
        dump_emit(
            d, DUMP_DEFINITION, "ALTER TABLE %s REPLICA IDENTITY USING INDEX %s", dump_name(d, o),
            ix != NULL && dump_index_is_built(d->catalog, t, ix) ? dump_ident(ix->name, d->mem)
                                                                 : "NULL");
    else if (t->replica_identity != REPLICA_DEFAULT)
        dump_emit(d, DUMP_DEFINITION, "ALTER TABLE %s REPLICA IDENTITY %s", dump_name(d, o),
                  t->replica_identity == REPLICA_FULL ? "FULL" : "NOTHING");
}

struct dump_statement dump_about(const struct dumper *d, const struct object *o, struct refs needs)
{
    for (size_t i = 0; i < needs.n; i++) {
        const struct index *ix = ref_index(d->catalog, o, &needs.items[i]);

        if (ix != NULL && is_late(d, ref_target(d->catalog, o, &needs.items[i]), ix))
            return (struct dump_statement){.part = DUMP_AFTER_INDEX, .of = o, .needs = needs};
    }
    return (struct dump_statement){.of = o, .needs = needs};
}

/* Returns the statement, without its text, for a default or check. */
static struct dump_statement about_part(const struct dumper *d, const struct object *o,
                                        enum ref_part part, size_t at)
{
    struct dump_statement s = dump_about(d, o, refs_of_part(refs_of(d->catalog, o), part, at));

    s.is_detail = part == PART_DEFAULT || o->table->constraints[at].kind == CONSTRAINT_CHECK;
    if (s.part == DUMP_AFTER_INDEX && part == PART_CONSTRAINT) {
        s.table = o->table;
        s.constraint = &o->table->constraints[at];
    }
    return s;
}

static void set_default(const struct dumper *d, const struct object *o, size_t i)
{
    const struct column *c = &o->table->columns[i];
    struct dump_statement statement = about_part(d, o, PART_DEFAULT, i);

    /* After the rows, the partitions are attached and have their own defaults. */
    statement.sql =
        arena_printf(d->mem, "ALTER TABLE %s%s ALTER COLUMN %s SET DEFAULT %s",
                     statement.part == DUMP_AFTER_INDEX ? "ONLY " : "", dump_name(d, o),
                     dump_ident(c->name, d->mem), pg_default_text(&d->text, o->table, c));
    d->o->emit(d->o->arg, &statement);
}

void dump_complete_table(const struct dumper *d, const struct object *o)
{
    const struct table *t = o->table;
    const bool *postponed = d->postponed[dump_index_of(d, o)];

    for (size_t i = 0; i < t->n_columns; i++) {
        if (postponed[i])
            set_default(d, o, i);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];

        if (constraint_is_tentative(k))
            continue;
        if (postponed[t->n_columns + i])
            dump_add_constraint(d, o, k, about_part(d, o, PART_CONSTRAINT, i));
        if (k->kind == CONSTRAINT_CHECK ? !dump_is_lost(d, o, PART_CONSTRAINT, i)
                                        : k == interleaving(d, t))
            dump_constraint_comment(d, o, k->id, k->name, about_part(d, o, PART_CONSTRAINT, i));
    }
    put_indexes(d, o);
    put_deferred_interleaving(d, o);
    put_replica_identity(d, o);
    if (!d->o->omit_placement)
        put_placement(d, o);
    put_history_reset(d, o);
}

bool dump_is_attached(const struct dumper *d, const struct table *t)
{
    return t->partition_of != 0 &&
           (!d->o->detach_partitions || dump_is_printed(d, t->partition_of));
}

size_t dump_attached_indexes(const struct table *parent, const struct table *partition,
                             const struct index *out[CATALOG_INDEXES_MAX])
{
    size_t n = 0;

    for (int is_key = 1; is_key >= 0; is_key--) {
        for (const struct index *ix = parent->indexes; ix < parent->indexes + parent->n_indexes;
             ix++) {
            if (dump_is_key(parent, ix) == is_key && partition_index(partition, ix) != NULL)
                out[n++] = ix;
        }
    }
    return n;
}

static void attach_indexes(const struct dumper *d, const struct object *o)
{
    const struct object *parent = catalog_object_by_id(d->catalog, o->table->partition_of);
    const struct index *above[CATALOG_INDEXES_MAX];
    size_t n = dump_attached_indexes(parent->table, o->table, above);

    for (size_t i = 0; i < n; i++) {
        const struct index *own = partition_index(o->table, above[i]);
        const struct ref need = {.form = REF_INDEX_NAME,
                                 .name = names_show_index(o->table, own, d->mem)};
        struct dump_statement s = about_index(d, parent, above[i]);

        s.part = is_late(d, o, own) ? DUMP_LATE_INDEX : s.part;
        s.needs = (struct refs){ARENA_COPY(d->mem, &need, 1, 0), 1};
        if (is_attached_by_name(d, parent->table, above[i]))
            dump_emit_as(d, s,
                         arena_printf(d->mem, "ALTER INDEX %s ATTACH PARTITION %s",
                                      names_show_index(parent->table, above[i], d->mem),
                                      need.name));
    }
}

/* The partition has its indexes and checks by now, so they keep their names. */
void dump_attach(const struct dumper *d, const struct object *o)
{
    if (o->table == NULL || !dump_is_attached(d, o->table))
        return;
    dump_emit(d, DUMP_DEFINITION, "ALTER TABLE %s ATTACH PARTITION %s %s",
              dump_name(d, catalog_object_by_id(d->catalog, o->table->partition_of)),
              dump_name(d, o), pg_partition_bound_text(&d->text, o->table));
    attach_indexes(d, o);
}

void dump_expiry(const struct dumper *d, const struct object *o)
{
    const struct table *t = o->table;
    const struct guard_naming naming = {d->o->guard_name, d->o->arg};
    const char *waits = "";

    if (t == NULL || t->ttl_column == 0)
        return;
    for (const struct expiry_wait *w = expiry_waits; w < expiry_waits + EXPIRY_WAITS; w++) {
        /* A restore may leave out the tables that refer to it. */
        const char *record = d->o->rows_follow || expiry_lack(w, d->catalog, t, d->mem) != NULL
                                 ? expiry_expected(w, d->catalog, t, naming, d->mem)
                                 : NULL;

        if (record != NULL)
            waits = arena_printf(
                d->mem, "%s, %s = %s", waits, w->option,
                w == &expiry_waits[WAIT_FOR_REFERENCES] ? record : dump_literal(record, d->mem));
    }
    dump_emit(d, DUMP_EXPIRY, "ALTER TABLE %s SET (ttl = %s, ttl_column = %s%s)", dump_name(d, o),
              duration(d, t->ttl_us),
              dump_literal(t->columns[table_column_of_id(t, t->ttl_column)].name, d->mem), waits);
}
