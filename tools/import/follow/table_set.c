#include "tools/import/follow/table_set.h"

#include "base/check.h"
#include "tools/import/column_type.h"
#include "tools/import/ddl.h"
#include "tools/import/error.h"
#include "tools/import/follow/guard.h"
#include "tools/import/follow/new_column.h"
#include "tools/import/report.h"
#include "tools/import/tables.h"
#include "tools/import/text.h"
#include "tools/import/translate.h"
#include "tools/import/trust.h"

static enum status parse_definitions(void *arg, struct schema *schema, struct err *err)
{
    const struct stored_tables *stored = arg;

    for (size_t i = 0; i < stored->n; i++) {
        struct source_table *t = schema_table(schema, stored->items[i].name);

        t->sql = arena_copy(&schema->mem, stored->items[i].sql);
        if (ddl_parse_definition(schema, t, err) != ST_OK)
            return err->st;
    }
    return ST_OK;
}

static void init_table(struct followed_table *t, const struct source *source, struct arena *mem)
{
    const struct source_key *key = source_table_primary_key(t->definition);

    t->owner =
        arena_printf(mem, "%s = %d", guard_source_of_row(source->options, mem), source->shard);
    if (source->options->shard_column != NULL)
        t->shard = arena_printf(mem, "%d", source->shard);
    if (key == NULL)
        return;
    t->key = arena_zalloc(mem, (key->parts.n + 1) * sizeof *t->key);
    t->n_key = t->shard != NULL;
    for (size_t i = 0; i < key->parts.n; i++)
        t->key[t->n_key++] = record_column(t, key->parts.items[i].column);
}

static void mark_parents(struct table_set *set, const struct source_table *child)
{
    for (size_t k = 0; k < child->keys.n; k++) {
        const struct source_key *key = &child->keys.items[k];
        struct followed_table *parent = key_cascades(key) ? table_set_find(set, key->parent) : NULL;

        if (parent != NULL)
            parent->is_cascade_parent = true;
    }
}

enum status table_set_new(const struct source *source, const struct stored_tables *stored,
                          struct table_set **out, struct err *err)
{
    struct table_set *set = xcalloc(1, sizeof *set);
    struct stored_tables list = *stored;
    struct arena *mem = &set->plan.mem;
    enum status st;

    *out = set;
    TRY(import_plan_init_source(&set->plan, source, parse_definitions, &list, err));
    TRY(translate_plan(&set->plan, err));
    if (set->plan.tables.n != stored->n)
        return import_error(err, "--table excludes a table that is being followed");
    set->items = arena_zalloc(mem, (stored->n + 1) * sizeof *set->items);
    for (set->n = 0; set->n < stored->n; set->n++) {
        const struct stored_table *from = &stored->items[set->n];
        struct followed_table *t = &set->items[set->n];

        t->target = set->plan.tables.items[set->n];
        t->definition = t->target->definition;
        t->phase = from->phase;
        t->resume = from->resume != NULL ? arena_strdup(mem, from->resume) : NULL;
        init_table(t, source, mem);
    }
    for (size_t i = 0; i < set->n; i++)
        mark_parents(set, set->items[i].definition);
out:
    return st;
}

void table_set_free(struct table_set *set)
{
    if (set != NULL)
        import_plan_fini(&set->plan);
    free(set);
}

/* A comparison rounds the source's value to the column's type, and would miss what that loses. */
static bool is_comparable(const struct target_column *c)
{
    enum value_kind kind = c->conversion.type.kind;

    if (c->source != NULL && kind == VALUE_REAL)
        return source_column_has_type(c->source, "float tinyint smallint mediumint");
    if (c->source != NULL && kind == VALUE_DOUBLE)
        return source_column_has_type(c->source,
                                      "float double real tinyint smallint mediumint int");
    return kind != VALUE_OPAQUE ||
           (c->source != NULL && strcmp(c->type_name, "jsonb") == 0 &&
            (c->source->holds_json || source_column_has_type(c->source, "json")));
}

static enum status describe_table(struct table_set *set, struct followed_table *t,
                                  struct mrd_conn *c, struct err *err)
{
    if (trust_check_table(c, set->plan.options, t->target->sql_name, err) != ST_OK ||
        tables_describe(c, &set->plan, t->target, err) != ST_OK)
        return err_context(err, "table %s", t->target->name);
    for (size_t i = 0; i < t->target->n_columns; i++) {
        struct target_column *column = &t->target->columns[i];

        /* PostgreSQL prints values as the destination does, so they are compared as text. */
        if (t->postgres != NULL)
            column->conversion.type = (struct value_type){VALUE_TEXT, -1};
        if (t->postgres != NULL && column->source->generated && !column->is_generated)
            return import_error(err, "table %s: column %s is generated only at the source",
                                t->target->name, column->name);
        if (!is_comparable(column)) {
            (void)import_error(err, "table %s: values of column %s (%s) cannot be compared exactly",
                               t->target->name, column->name, column->type_name);
            return err_hint(err,
                            "Use the type that --dry-run prints, and change it after the move.");
        }
    }
    t->is_described = true;
    return ST_OK;
}

enum status table_set_describe(struct table_set *set, enum table_phase from, struct mrd_conn *c,
                               struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < set->n; i++)
        if (set->items[i].phase >= from && !set->items[i].is_described)
            st = describe_table(set, &set->items[i], c, err);
    return st;
}

struct followed_table *table_set_find(const struct table_set *set, const char *name)
{
    for (size_t i = 0; set != NULL && i < set->n; i++) {
        struct followed_table *t = &set->items[i];

        if ((t->postgres != NULL ? strcmp : strcasecmp)(t->definition->name, name) == 0)
            return t;
    }
    return NULL;
}

bool table_set_has_begun(const struct table_set *set)
{
    for (size_t i = 0; i < set->n; i++)
        if (set->items[i].phase != PHASE_WAITING)
            return true;
    return false;
}

void table_set_list(const struct table_set *set, struct stored_tables *out)
{
    for (size_t i = 0; i < set->n; i++) {
        const struct followed_table *t = &set->items[i];

        *ARRAY_PUSH(out) =
            (struct stored_table){t->definition->name, t->definition->sql, t->phase, t->resume};
    }
}

/* Marks the other tables whose changes cascade to `t`, directly or not. */
static void mark_ancestors(const struct table_set *set, const struct followed_table *t,
                           bool *marked)
{
    for (size_t k = 0; k < t->definition->keys.n; k++) {
        const struct source_key *key = &t->definition->keys.items[k];
        const struct followed_table *parent =
            key_cascades(key) ? table_set_find(set, key->parent) : NULL;

        if (parent != NULL && parent != t && !marked[parent - set->items]) {
            marked[parent - set->items] = true;
            mark_ancestors(set, parent, marked);
        }
    }
}

static bool has_followed_parent(const struct table_set *set, const struct source_key *key)
{
    const struct followed_table *parent = table_set_find(set, key->parent);

    for (size_t i = 0; parent != NULL && i < key->parent_columns.n; i++)
        if (source_table_column(parent->definition, key->parent_columns.items[i]) == NULL)
            return false;
    return parent != NULL && key->parent_columns.n == key->parts.n;
}

static const char *find_obstacle(const struct table_set *set, const struct followed_table *t)
{
    const struct source_table *d = t->definition;
    bool *ancestors = xcalloc(set->n, sizeof *ancestors), is_in_cycle;

    mark_ancestors(set, t, ancestors);
    is_in_cycle = ancestors[t - set->items];
    free(ancestors);
    if (t->n_key == 0)
        return "it has no primary key";
    if (d->engine == NULL || strcasecmp(d->engine, "InnoDB") != 0)
        return "its engine is not InnoDB";
    if (d->has_unlogged_changes)
        return "it has system versioning, or a foreign key whose actions cannot be repeated";
    if (is_in_cycle)
        return "its cascading foreign keys form a cycle with another table";
    for (size_t k = 0; k < d->keys.n; k++)
        if (key_cascades(&d->keys.items[k]) && !has_followed_parent(set, &d->keys.items[k]))
            return "a cascading foreign key references a table that is not followed";
    return NULL;
}

enum status table_set_check(const struct table_set *set, struct err *err)
{
    for (size_t i = 0; i < set->n; i++) {
        const struct source_table *d = set->items[i].definition;
        const char *obstacle = find_obstacle(set, &set->items[i]), *column = NULL;

        for (size_t k = 0; obstacle == NULL && k < d->columns.n; k++) {
            const struct source_column *c = &d->columns.items[k];

            column = c->name;
            if (source_column_charset(d, c) == CHARSET_OTHER)
                obstacle = "the character set is not utf8, latin1, ascii or binary in column ";
            else if (c->is_compressed)
                obstacle = "the binary log has compressed values for column ";
        }
        if (obstacle == NULL)
            continue;
        (void)import_error(err, "table %s cannot be followed: %s%s", d->name, obstacle,
                           column != NULL ? column : "");
        return err_hint(err, "Change the table at the source, or leave it out with --table.");
    }
    return ST_OK;
}

enum status table_set_check_new_columns(struct table_set *set, const struct table_set *old,
                                        struct err *err)
{
    for (size_t i = 0; i < set->n; i++) {
        const struct target_table *t = set->items[i].target;
        const struct followed_table *before = table_set_find(old, t->definition->name);

        for (size_t k = 0; before != NULL && k < t->n_columns; k++) {
            const struct target_column *c = &t->columns[k];

            if (c->source != NULL &&
                source_table_column(before->definition, c->source->name) == NULL &&
                new_column_value(c, &set->plan.mem) == NULL)
                return import_error(err, "the log does not have the values of the new column %s",
                                    c->name);
        }
    }
    return ST_OK;
}

struct extension {
    struct import_plan *plan;
    const struct target_table *table;
    const struct target_table *before; /* NULL if it is new */
    const char *kept_rows; /* the condition for the source's rows; NULL if they are copied anew */
};

/* A new unique index waits until all sources have it, because the others' rows may violate it. */
static enum status add_index(struct mrd_conn *c, const struct extension *x, const char *sql,
                             struct err *err)
{
    struct import_plan *p = x->plan;
    const char *name = strchr(sql, '"'), *literal = text_quoted(&p->mem, '\'', sql);
    int64_t is_due = x->before != NULL && !strings_contain(&x->before->indexes, sql);
    enum status st = ST_OK;

    if (p->options->sources.n > 1 && bytes_starts(bytes_str(sql), bytes_str("CREATE UNIQUE"))) {
        TRY(destination_run(c, err,
                            "INSERT INTO %s." UNIQUE_INDEXES " VALUES (%s, %d, %s)"
                            " ON CONFLICT DO NOTHING",
                            p->sql_schema, literal, x->table->defined_by->shard,
                            is_due ? "true" : "false"));
        TRY(destination_integer(c, &is_due, err,
                                "SELECT (count(*) = %zu AND bool_or(is_added))::int"
                                " FROM %s." UNIQUE_INDEXES " WHERE statement = %s",
                                p->options->sources.n, p->sql_schema, literal));
    }
    if (is_due)
        TRY(destination_run(c, err, "%.*sIF NOT EXISTS %s", (int)(name - sql), sql, name));
out:
    return st;
}

static bool has_lost_column(const struct extension *x)
{
    const struct source_table *before = x->before->definition;

    for (size_t i = 0; i < before->columns.n; i++)
        if (source_table_column(x->table->definition, before->columns.items[i].name) == NULL)
            return true;
    return false;
}

/* Another source, or the user, may have added the column first, and given all rows another value. A
 * column that has replaced another one may be that one under a new name. */
static enum status check_kept_rows(struct mrd_conn *c, const struct extension *x,
                                   const struct target_column *column, const char *name,
                                   struct err *err)
{
    struct arena *mem = &x->plan->mem;
    const char *value = new_column_value(column, mem);
    int64_t differs = 0;
    enum status st;

    if (x->before == NULL || x->kept_rows == NULL || value == NULL ||
        source_table_column(x->before->definition, column->source->name) != NULL ||
        has_lost_column(x))
        return ST_OK;
    st = destination_integer(c, &differs, err,
                             "SELECT (%s IS DISTINCT FROM %s)::int FROM %s WHERE %s LIMIT 1",
                             text_quoted(mem, '"', name), value, x->table->sql_name, x->kept_rows);
    if (st != ST_OK || !differs)
        return st;
    return import_error(err, "column %s exists in Meridian, with another value in the old rows",
                        column->name);
}

/* The default stays, because it fills the column in the rows of sources that lack it. */
static void note_dropped_default(const struct extension *x, const struct target_column *column)
{
    const struct source_column *before =
        x->before != NULL ? source_table_column(x->before->definition, column->source->name) : NULL;

    if (before != NULL && before->default_kind != DEFAULT_NONE &&
        column->source->default_kind == DEFAULT_NONE)
        import_plan_note(
            x->plan, "when all sources have the change, run: ALTER TABLE %s ALTER %s DROP DEFAULT",
            x->table->sql_name, text_quoted(&x->plan->mem, '"', column->name));
}

static enum status extend_table(struct mrd_conn *c, void *arg, struct err *err)
{
    const struct extension *x = arg;
    const struct target_table *t = x->table;
    struct arena *mem = &x->plan->mem;
    enum status st = ST_OK;

    for (size_t i = 0; i < t->n_columns; i++) {
        const struct target_column *column = &t->columns[i];
        const char *implicit;
        int64_t spelling; /* 1: the translated name; 2: the source's; 0: there is no such column */

        if (column->source == NULL)
            continue;
        TRY(destination_integer(c, &spelling, err,
                                "SELECT min(array_position(ARRAY[%s, %s], attname::text))"
                                " FROM pg_attribute WHERE attrelid = %s::regclass",
                                text_quoted(mem, '\'', column->name),
                                text_quoted(mem, '\'', column->source->name),
                                text_quoted(mem, '\'', t->sql_name)));
        implicit = new_column_implicit_value(column->source, mem);
        if (spelling == 0 && x->before != NULL && x->kept_rows != NULL && has_lost_column(x))
            return import_error(err, "Meridian lacks column %s, which may be a renamed one",
                                column->name);
        if (spelling == 0)
            TRY(destination_run(c, err, "ALTER TABLE %s ADD COLUMN IF NOT EXISTS %s%s%s",
                                t->sql_name, column->sql, implicit != NULL ? " DEFAULT " : "",
                                implicit != NULL ? implicit : ""));
        note_dropped_default(x, column);
        TRY(check_kept_rows(c, x, column, spelling == 2 ? column->source->name : column->name,
                            err));
    }
    for (size_t i = 0; i < t->indexes.n; i++)
        TRY(add_index(c, x, t->indexes.items[i], err));
    for (size_t i = 0; x->before != NULL && i < t->rules.n; i++)
        if (!strings_contain(&x->before->rules, t->rules.items[i]))
            import_plan_note(x->plan, "when all sources have the change, run: %s",
                             t->rules.items[i]);
out:
    return st;
}

static bool is_changed(const struct followed_table *t, const struct followed_table *before)
{
    return before == NULL || !bytes_eq(before->definition->sql, t->definition->sql);
}

enum status table_set_create(struct table_set *set, const struct table_set *old, struct mrd_conn *c,
                             struct err *err)
{
    struct import_plan *p = &set->plan;
    enum status st = ST_OK;
    size_t n_failed = 0;

    for (size_t i = 0; i < set->n; i++) {
        struct followed_table *t = &set->items[i];
        const struct followed_table *before = table_set_find(old, t->definition->name);
        struct extension x = {p, t->target, before != NULL ? before->target : NULL,
                              t->phase != PHASE_WAITING ? t->owner : NULL};

        if (!is_changed(t, before))
            continue;
        TRY(tables_create(c, p, t->target, err));
        TRY(guard_table(c, p, t->target, err));
        TRY(destination_retry(c, extend_table, &x, err));
    }
    for (size_t i = 0; i < set->n; i++)
        if (is_changed(&set->items[i], table_set_find(old, set->items[i].definition->name)))
            TRY(tables_add_foreign_keys(c, p, set->items[i].target, &n_failed, err));
    for (size_t i = 0; old != NULL && old->n > 0 && i < p->notes.n; i++)
        if (!strings_contain(&old->plan.notes, p->notes.items[i]))
            report_line(stdout, "note: %s", p->notes.items[i]);
out:
    return st;
}
