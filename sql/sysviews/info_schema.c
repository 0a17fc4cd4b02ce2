/* information_schema: what the standard has programs ask, as far as they do. */
#include "sql/bind/declared.h"
#include "sql/catalog/domain_base.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/function.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/catalog/table_job.h"
#include "sql/catalog/trigger.h"
#include "sql/func/func_info.h"
#include "sql/parse/parse.h"
#include "sql/sysviews/info_visible.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/type_name.h"

/* What every row begins with, and where its values go. */
struct sink {
    const struct virtual_source *from;
    struct virtual_rows *out;
    struct pg_text_source text;
};

static struct sink sink_of(const struct virtual_source *from, struct virtual_rows *out)
{
    return (struct sink){from, out, {from->catalog, from->env, out->mem, false}};
}

/* All of it NULL. */
static struct datum *new_row(const struct sink *s, const struct virtual_column *layout)
{
    struct datum *row = virtual_row(s->out);

    for (size_t i = 0; i < s->out->n_columns; i++)
        row[i] = datum_null(layout[i].type);
    return row;
}
#define ROW(s, name) new_row(s, info_##name##_columns)

static void put_decimal(const struct sink *s, struct datum *cell, int64_t v)
{
    pg_put_text(cell, arena_printf(s->out->mem, "%lld", (long long)v));
}

static void put_yes(struct datum *cell, bool v)
{
    pg_put_text(cell, v ? "YES" : "NO");
}

/* Catalog, schema and name, as they stand side by side nearly everywhere. */
static void put_names(const struct sink *s, struct datum *cells, const char *schema,
                      const char *name)
{
    pg_put_text(&cells[0], s->from->env->database);
    pg_put_text(&cells[1], schema);
    pg_put_text(&cells[2], name);
}

static void put_object(const struct sink *s, struct datum *cells, const struct object *o)
{
    put_names(s, cells, catalog_schema_name(s->from->catalog, o->schema), o->name);
}

/* schemata */

PG_TABLE(info_schemata, INFO_SCHEMATA);

static void put_schema(const struct sink *s, const char *name, uint32_t owner)
{
    struct datum *row = ROW(s, schemata);

    pg_put_text(&row[pg_info_schemata_catalog_name], s->from->env->database);
    pg_put_text(&row[pg_info_schemata_schema_name], name);
    pg_put_text(&row[pg_info_schemata_schema_owner],
                shared_role_shown(s->from->catalog, s->from->env->user, owner, s->out->mem));
}

static enum status fill_schemata(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    const struct catalog *c = from->catalog;
    struct sink s = sink_of(from, out);

    (void)err;
    put_schema(&s, "information_schema", CATALOG_SUPERUSER);
    put_schema(&s, "pg_catalog", CATALOG_SUPERUSER);
    if (catalog_object_by_id(c, CATALOG_PUBLIC) == NULL)
        put_schema(&s, CATALOG_SCHEMA, ROLES_DATABASE_OWNER_ID);
    for (size_t i = 0; i < c->n_objects; i++)
        if (c->by_name[i]->kind == OBJECT_SCHEMA && c->by_name[i]->name[0] != 0 &&
            info_shows(from, c->by_name[i]))
            put_schema(&s, c->by_name[i]->name, c->by_name[i]->owner);
    return ST_OK;
}

/* tables, views */

PG_TABLE(info_tables, INFO_TABLES);

static void put_table(const struct sink *s, const char *schema, const char *name, bool view,
                      bool written)
{
    struct datum *row = ROW(s, tables);

    put_names(s, row, schema, name);
    pg_put_text(&row[pg_info_tables_table_type], view ? "VIEW"
                                                 : strcmp(schema, CATALOG_TEMP_SCHEMA) == 0
                                                     ? "LOCAL TEMPORARY"
                                                     : "BASE TABLE");
    put_yes(&row[pg_info_tables_is_insertable_into], written);
    put_yes(&row[pg_info_tables_is_typed], false);
}

static void put_system_table(void *arg, const struct pg_table *t)
{
    const struct sink *s = arg;

    if (scope_has_builtin(s->from, t->oid, t->table.name))
        put_table(s, t->table.schema, t->table.name, t->kind == 'v', false);
}

static enum status fill_tables(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    struct sink s = sink_of(from, out);

    (void)err;
    pg_each_table(put_system_table, &s);
    for (size_t i = 0; i < scope_n_objects(from); i++) {
        const struct object *o = scope_object(from, i);

        if (((o->table != NULL && !object_is_matview(o)) || o->view != NULL) && info_shows(from, o))
            put_table(&s, catalog_schema_name(from->catalog, o->schema), o->name, o->view != NULL,
                      pg_updatable(&s.text, o).any_column);
    }
    return ST_OK;
}

PG_TABLE(info_views, INFO_VIEWS);

static void views(const struct sink *s, const struct object *o)
{
    static const char *const checks[] = {[VIEW_CHECK_NONE] = "NONE",
                                         [VIEW_CHECK_LOCAL] = "LOCAL",
                                         [VIEW_CHECK_CASCADED] = "CASCADED"};
    const struct catalog *c = s->from->catalog;
    struct pg_updatable updatable;
    struct datum *row;
    unsigned instead;

    if (o->view == NULL)
        return;
    updatable = pg_updatable(&s->text, o);
    instead = trigger_events_of(c, o->id, TRIGGER_INSTEAD);
    row = ROW(s, views);
    put_yes(&row[pg_info_views_is_updatable], updatable.any_column);
    put_yes(&row[pg_info_views_is_insertable_into], updatable.any_column);
    put_yes(&row[pg_info_views_is_trigger_updatable], (instead & TRIGGER_UPDATE) != 0);
    put_yes(&row[pg_info_views_is_trigger_deletable], (instead & TRIGGER_DELETE) != 0);
    put_yes(&row[pg_info_views_is_trigger_insertable_into], (instead & TRIGGER_INSERT) != 0);
    put_object(s, row, o);
    if (s->from->env->user == NULL || rights_owns(c, s->from->env->user->role, o))
        pg_put_text(&row[pg_info_views_view_definition], pg_view_text(&s->text, o->view));
    pg_put_text(&row[pg_info_views_check_option], checks[o->view->check]);
}

/* columns */

PG_TABLE(info_columns, INFO_COLUMNS);

static void put_identity(const struct sink *s, struct datum *row, const struct table *t,
                         const struct column *c)
{
    const struct object *o =
        c->identity == IDENTITY_NONE ? NULL : catalog_sequence_of(s->from->catalog, t->id, c->id);

    put_yes(&row[pg_info_columns_is_identity], c->identity != IDENTITY_NONE);
    put_yes(&row[pg_info_columns_identity_cycle], o != NULL && o->sequence->cycle);
    if (o == NULL)
        return;
    pg_put_text(&row[pg_info_columns_identity_generation],
                c->identity == IDENTITY_ALWAYS ? "ALWAYS" : "BY DEFAULT");
    put_decimal(s, &row[pg_info_columns_identity_start], o->sequence->start);
    put_decimal(s, &row[pg_info_columns_identity_increment], o->sequence->increment);
    put_decimal(s, &row[pg_info_columns_identity_maximum], o->sequence->max);
    put_decimal(s, &row[pg_info_columns_identity_minimum], o->sequence->min);
}

/* data_type, and the three names of the udt. A type of the users' is only called by these. */
static void put_type(const struct sink *s, struct datum *data_type, struct datum udt[static 3],
                     enum sql_type type)
{
    const struct catalog *all = s->from->catalog;
    const struct object *o = catalog_object_by_id(all, type_user_id(type));
    const struct object *extension = extension_installed(all, extension_by_id(type_mark_id(type)));
    const char *schema = o != NULL           ? catalog_schema_name(all, o->schema)
                         : extension != NULL ? extension_schema_name(all, extension)
                                             : "pg_catalog";
    const char *name = o == NULL             ? pg_type_name(type, s->out->mem)
                       : type_is_array(type) ? arena_printf(s->out->mem, "_%s", o->name)
                                             : o->name;

    pg_put_text(data_type, type_is_array(type)              ? "ARRAY"
                           : o != NULL || extension != NULL ? "USER-DEFINED"
                                                            : type_info(type)->name);
    put_names(s, udt, schema, name);
}

/* A domain is told of besides the type below it. */
static void put_column_type(const struct sink *s, struct datum *row, const struct column *c)
{
    bool domain = c->domain != 0 && !c->domain_items;

    put_type(s, &row[pg_info_columns_data_type], &row[pg_info_columns_udt_catalog],
             domain ? c->type : column_declared_type(c));
    if (domain)
        put_object(s, &row[pg_info_columns_domain_catalog],
                   catalog_object_by_id(s->from->catalog, c->domain));
    pg_put_collation_names(s->from, &row[pg_info_columns_collation_catalog], c->collation);
    info_put_length(&row[pg_info_columns_character_maximum_length], c->type, c->typmod);
    info_put_precision(&row[pg_info_columns_numeric_precision], c->type, c->typmod, s->out->mem);
}

static struct datum *put_column(const struct sink *s, const char *schema, const char *table,
                                const struct column *c, int64_t position)
{
    const struct domain *d = c->domain_items ? NULL : domain_of(s->from->catalog, c->domain);
    struct datum *row = ROW(s, columns);

    put_names(s, row, schema, table);
    pg_put_text(&row[pg_info_columns_column_name], c->name);
    pg_put_number(&row[pg_info_columns_ordinal_position], position);
    put_yes(&row[pg_info_columns_is_nullable], !c->not_null && (d == NULL || !d->not_null));
    put_column_type(s, row, c);
    put_decimal(s, &row[pg_info_columns_dtd_identifier], position);
    put_yes(&row[pg_info_columns_is_self_referencing], false);
    put_yes(&row[pg_info_columns_is_identity], false);
    put_yes(&row[pg_info_columns_identity_cycle], false);
    pg_put_text(&row[pg_info_columns_is_generated], c->generated_sql != NULL ? "ALWAYS" : "NEVER");
    return row;
}

static void columns(const struct sink *s, const struct object *o)
{
    struct table room;
    const struct table *t = pg_as_table(o, &room);
    struct bind_options opts = {
        .catalog = s->from->catalog, .env = s->from->env, .mem = s->out->mem};
    struct pg_updatable updatable;

    if (t == NULL || object_is_matview(o))
        return;
    if (o->view != NULL)
        room.columns = view_declared_columns(&opts, o);
    updatable = pg_updatable(&s->text, o);
    for (uint16_t k = 0; k < t->n_columns; k++) {
        const struct column *c = &t->columns[k];
        struct datum *row;

        if (c->hidden || !info_shows_column(s->from, o, c->id))
            continue;
        row = put_column(s, catalog_schema_name(s->from->catalog, o->schema), t->name, c,
                         pg_position(t, k));
        put_yes(&row[pg_info_columns_is_updatable], updatable.rows && updatable.columns[k]);
        put_identity(s, row, t, c);
        if (pg_has_default(c))
            pg_put_text(&row[c->generated_sql != NULL ? pg_info_columns_generation_expression
                                                      : pg_info_columns_column_default],
                        pg_default_text(&s->text, t, c));
    }
}

/* Constraints */

PG_TABLE(info_table_constraints, INFO_TABLE_CONSTRAINTS);
PG_TABLE(info_check_constraints, INFO_CHECK_CONSTRAINTS);
PG_TABLE(info_referential_constraints, INFO_REFERENTIAL_CONSTRAINTS);
PG_TABLE(info_key_column_usage, INFO_KEY_COLUMN_USAGE);
PG_TABLE(info_constraint_column_usage, INFO_CONSTRAINT_COLUMN_USAGE);

static struct datum *put_constraint(const struct sink *s, const struct table *t, const char *name,
                                    const char *type)
{
    struct datum *row = ROW(s, table_constraints);

    put_names(s, row, t->schema_name, name);
    put_names(s, &row[pg_info_table_constraints_table_catalog], t->schema_name, t->name);
    pg_put_text(&row[pg_info_table_constraints_constraint_type], type);
    put_yes(&row[pg_info_table_constraints_is_deferrable], false);
    put_yes(&row[pg_info_table_constraints_initially_deferred], false);
    put_yes(&row[pg_info_table_constraints_enforced], true);
    return row;
}

/* NOT NULL counts as a condition, whose name comes from numbers. */
static const char *not_null_name(const struct sink *s, const struct table *t, uint16_t column)
{
    return arena_printf(s->out->mem, "%u_%u_%lld_not_null", pg_oid(t->schema), pg_oid(t->id),
                        (long long)pg_position(t, column));
}

static bool is_key(const struct table *t, const struct index *ix)
{
    return (ix->constraint && ix->exclusion == NULL) || ix == table_primary_key(t);
}

static void table_constraints(const struct sink *s, const struct table *t)
{
    struct datum *row;

    for (size_t i = pg_first_index(t); i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];
        bool primary = ix == table_primary_key(t);

        if (!is_key(t, ix))
            continue;
        row = put_constraint(s, t, ix->name, primary ? "PRIMARY KEY" : "UNIQUE");
        put_yes(&row[pg_info_table_constraints_is_deferrable], ix->deferrable);
        put_yes(&row[pg_info_table_constraints_initially_deferred], ix->deferred);
        if (!primary)
            put_yes(&row[pg_info_table_constraints_nulls_distinct], !ix->nulls_same);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];

        if (constraint_is_tentative(k))
            continue;
        row = put_constraint(s, t, k->name,
                             k->kind == CONSTRAINT_FOREIGN_KEY ? "FOREIGN KEY" : "CHECK");
        if (k->kind != CONSTRAINT_FOREIGN_KEY)
            continue;
        put_yes(&row[pg_info_table_constraints_is_deferrable], k->foreign->deferrable);
        put_yes(&row[pg_info_table_constraints_initially_deferred], k->foreign->deferred);
    }
    for (uint16_t i = 0; i < t->n_columns; i++)
        if (t->columns[i].not_null && !t->columns[i].hidden)
            (void)put_constraint(s, t, not_null_name(s, t, i), "CHECK");
}

static void table_checks(const struct sink *s, const struct table *t)
{
    struct datum *row;

    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].foreign != NULL || constraint_is_tentative(&t->constraints[i]))
            continue;
        row = ROW(s, check_constraints);
        put_names(s, row, t->schema_name, t->constraints[i].name);
        pg_put_text(&row[pg_info_check_constraints_check_clause],
                    arena_printf(s->out->mem, "(%s)",
                                 pg_expr_text(&s->text, t, t->constraints[i].check_sql)));
    }
    for (uint16_t i = 0; i < t->n_columns; i++) {
        if (!t->columns[i].not_null || t->columns[i].hidden)
            continue;
        row = ROW(s, check_constraints);
        put_names(s, row, t->schema_name, not_null_name(s, t, i));
        pg_put_text(&row[pg_info_check_constraints_check_clause],
                    arena_printf(s->out->mem, "%s IS NOT NULL", t->columns[i].name));
    }
}

static const struct table *parent_of(const struct sink *s, const struct constraint *k)
{
    return catalog_table_by_id(s->from->catalog, k->foreign->parent);
}

static void referential_constraints(const struct sink *s, const struct table *t)
{
    static const char *const actions[] = {[FK_NO_ACTION] = "NO ACTION",
                                          [FK_RESTRICT] = "RESTRICT",
                                          [FK_CASCADE] = "CASCADE",
                                          [FK_SET_NULL] = "SET NULL",
                                          [FK_SET_DEFAULT] = "SET DEFAULT"};

    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];
        const struct table *parent;
        const struct index *key;
        struct datum *row;

        if (k->kind != CONSTRAINT_FOREIGN_KEY || constraint_is_tentative(k))
            continue;
        parent = parent_of(s, k);
        key = table_key_of(parent, k->foreign->parent_columns, k->foreign->n);
        row = ROW(s, referential_constraints);
        put_names(s, row, t->schema_name, k->name);
        put_names(s, &row[pg_info_referential_constraints_unique_constraint_catalog],
                  parent->schema_name, key == NULL ? NULL : key->name);
        pg_put_text(&row[pg_info_referential_constraints_match_option],
                    k->foreign->match == MATCH_FULL ? "FULL" : "NONE");
        pg_put_text(&row[pg_info_referential_constraints_update_rule],
                    actions[k->foreign->on_update]);
        pg_put_text(&row[pg_info_referential_constraints_delete_rule],
                    actions[k->foreign->on_delete]);
    }
}

static struct datum *put_key_column(const struct sink *s, const struct table *t, const char *name,
                                    const struct column *c, size_t place)
{
    struct datum *row = ROW(s, key_column_usage);

    put_names(s, row, t->schema_name, name);
    put_names(s, &row[pg_info_key_column_usage_table_catalog], t->schema_name, t->name);
    pg_put_text(&row[pg_info_key_column_usage_column_name], c->name);
    pg_put_number(&row[pg_info_key_column_usage_ordinal_position], (int64_t)place + 1);
    return row;
}

/* The place of a column in the key that a foreign key refers to. */
static int64_t place_in_key(const struct table *parent, const struct foreign_key *f, size_t i)
{
    const struct index *key = table_key_of(parent, f->parent_columns, f->n);

    for (size_t p = 0; key != NULL && p < key->n_parts; p++)
        if (parent->columns[key->parts[p].column].id == f->parent_columns[i])
            return (int64_t)p + 1;
    return (int64_t)i + 1;
}

static void key_column_usage(const struct sink *s, const struct table *t)
{
    for (size_t i = pg_first_index(t); i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        for (size_t p = 0; is_key(t, ix) && p < ix->n_parts; p++)
            (void)put_key_column(s, t, ix->name, &t->columns[ix->parts[p].column], p);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];

        for (size_t p = 0; k->foreign != NULL && !constraint_is_tentative(k) && p < k->foreign->n;
             p++) {
            struct datum *row = put_key_column(
                s, t, k->name, &t->columns[table_column_of_id(t, k->foreign->columns[p])], p);

            pg_put_number(&row[pg_info_key_column_usage_position_in_unique_constraint],
                          place_in_key(parent_of(s, k), k->foreign, p));
        }
    }
}

/* of: the table with the constraint; t: that with the column, which is another one for a foreign key. */
static void put_usage(const struct sink *s, const struct table *of, const char *name,
                      const struct table *t, uint16_t column)
{
    struct datum *row = ROW(s, constraint_column_usage);

    put_names(s, row, t->schema_name, t->name);
    pg_put_text(&row[pg_info_constraint_column_usage_column_name], t->columns[column].name);
    put_names(s, &row[pg_info_constraint_column_usage_constraint_catalog], of->schema_name, name);
}

static void put_check_usage(const struct sink *s, const struct table *t, const struct constraint *k)
{
    struct bind_options opts = {
        .catalog = s->from->catalog, .env = s->from->env, .mem = s->out->mem};
    bool *used = arena_zalloc(s->out->mem, t->n_columns * sizeof *used);
    struct expr *e;
    struct bx *bound;

    if (sql_parse_kept_expr(k->check_sql, opts.mem, &e, NULL) != ST_OK ||
        bind_check(&opts, t, e, used, &bound, NULL) != ST_OK)
        return;
    for (uint16_t i = 0; i < t->n_columns; i++)
        if (used[i])
            put_usage(s, t, k->name, t, i);
}

static void constraint_column_usage(const struct sink *s, const struct table *t)
{
    for (size_t i = pg_first_index(t); i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        for (size_t p = 0; is_key(t, ix) && p < ix->n_parts; p++)
            put_usage(s, t, ix->name, t, ix->parts[p].column);
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        const struct constraint *k = &t->constraints[i];

        if (k->kind == CONSTRAINT_CHECK && !constraint_is_tentative(k))
            put_check_usage(s, t, k);
        for (size_t p = 0; k->foreign != NULL && !constraint_is_tentative(k) && p < k->foreign->n;
             p++)
            put_usage(s, t, k->name, parent_of(s, k),
                      table_column_of_id(parent_of(s, k), k->foreign->parent_columns[p]));
    }
}

#define FILL_BY(fn, item, count)                                                              \
    static enum status fill_##fn(const struct virtual_source *from, struct virtual_rows *out, \
                                 struct err *err)                                             \
    {                                                                                         \
        struct sink s = sink_of(from, out);                                                   \
                                                                                              \
        (void)err;                                                                            \
        for (size_t i = 0; i < count(from); i++)                                              \
            if (info_shows(from, catalog_object_by_id(from->catalog, item(from, i)->id)))     \
                fn(&s, item(from, i));                                                        \
        return ST_OK;                                                                         \
    }
#define FILL_BY_TABLE(fn)  FILL_BY(fn, scope_table, scope_n_tables)
#define FILL_BY_OBJECT(fn) FILL_BY(fn, scope_object, scope_n_objects)
FILL_BY_TABLE(table_constraints)
FILL_BY_TABLE(table_checks)
FILL_BY_TABLE(referential_constraints)
FILL_BY_TABLE(key_column_usage)
FILL_BY_TABLE(constraint_column_usage)

static void domain_checks(const struct sink *s, const struct object *o)
{
    for (size_t i = 0; i < o->domain->n_checks; i++) {
        struct datum *row = ROW(s, check_constraints);

        put_names(s, row, catalog_schema_name(s->from->catalog, o->schema),
                  o->domain->checks[i].name);
        pg_put_text(&row[pg_info_check_constraints_check_clause],
                    pg_domain_check_text(&s->text, o->domain, i) + strlen("CHECK "));
    }
}

/* A scope does not know the names of a domain's checks, so all domains are looked at. */
static enum status fill_check_constraints(const struct virtual_source *from,
                                          struct virtual_rows *out, struct err *err)
{
    struct sink s = sink_of(from, out);

    for (size_t i = 0; i < from->catalog->n_objects; i++) {
        const struct object *o = &from->catalog->objects[i];

        if (o->domain != NULL && info_shows(from, o))
            domain_checks(&s, o);
    }
    return fill_table_checks(from, out, err);
}

/* sequences: those of identity columns are left out */

PG_TABLE(info_sequences, INFO_SEQUENCES);

static enum status fill_sequences(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    struct sink s = sink_of(from, out);

    (void)err;
    for (size_t i = 0; i < scope_n_objects(from); i++) {
        const struct object *o = scope_object(from, i);
        struct datum *row;

        if (o->sequence == NULL || o->sequence->identity || !info_shows(from, o))
            continue;
        row = ROW(&s, sequences);
        put_names(&s, row, catalog_schema_name(from->catalog, o->schema), o->name);
        pg_put_text(&row[pg_info_sequences_data_type], type_info(o->sequence->type)->name);
        pg_put_number(&row[pg_info_sequences_numeric_precision],
                      8 * type_info(o->sequence->type)->wire_len);
        pg_put_number(&row[pg_info_sequences_numeric_precision_radix], 2);
        pg_put_number(&row[pg_info_sequences_numeric_scale], 0);
        put_decimal(&s, &row[pg_info_sequences_start_value], o->sequence->start);
        put_decimal(&s, &row[pg_info_sequences_minimum_value], o->sequence->min);
        put_decimal(&s, &row[pg_info_sequences_maximum_value], o->sequence->max);
        put_decimal(&s, &row[pg_info_sequences_increment], o->sequence->increment);
        put_yes(&row[pg_info_sequences_cycle_option], o->sequence->cycle);
    }
    return ST_OK;
}

/* table_privileges and role_table_grants, which for us are the same: what the current role has, or has given */

PG_TABLE(info_table_privileges, INFO_TABLE_PRIVILEGES);

static bool takes_part(const struct sink *s, const struct acl_item *a)
{
    const struct func_user *user = s->from->env->user;

    return user == NULL || user->superuser || a->grantee == ACL_PUBLIC ||
           roles_has_rights_of(s->from->catalog, user->role, a->grantee) ||
           roles_has_rights_of(s->from->catalog, user->role, a->grantor);
}

/* Grantor, grantee and the object's names, with which the rows of tables and of columns begin. */
static void put_grant(const struct sink *s, struct datum *row, const struct object *o,
                      const struct acl_item *a)
{
    info_put_role(s->from, s->out, &row[0], a->grantor);
    info_put_role(s->from, s->out, &row[1], a->grantee);
    put_object(s, &row[2], o);
}

static bool is_grantable(const struct object *o, const struct acl_item *a, unsigned right)
{
    return (a->options & right) != 0 || a->grantee == o->owner;
}

static void put_rights(const struct sink *s, const struct object *o, const struct acl_item *a)
{
    for (unsigned i = 0; rights_name(i) != NULL; i++) {
        struct datum *row;

        if ((a->rights & 1u << i) == 0)
            continue;
        row = ROW(s, table_privileges);
        put_grant(s, row, o, a);
        pg_put_text(&row[pg_info_table_privileges_privilege_type], rights_name(i));
        put_yes(&row[pg_info_table_privileges_is_grantable], is_grantable(o, a, 1u << i));
        put_yes(&row[pg_info_table_privileges_with_hierarchy], 1u << i == RIGHT_SELECT);
    }
}

static void table_privileges(const struct sink *s, const struct object *o)
{
    struct acl_item room[RIGHTS_DEFAULT_MAX];
    struct acl list;

    if ((o->table == NULL && o->view == NULL) || object_is_matview(o))
        return;
    list = rights_list(o, room);
    for (size_t k = 0; k < list.n; k++)
        if (takes_part(s, &list.items[k]))
            put_rights(s, o, &list.items[k]);
}

/* column_privileges and role_column_grants: the same of each column, whether it comes from the table or is its own */

PG_TABLE(info_column_privileges, INFO_COLUMN_PRIVILEGES);

/* The rights that a list has from the same grantor to the same grantee, and that are as grantable. */
static unsigned listed_alike(const struct object *o, struct acl list, const struct acl_item *a)
{
    for (size_t k = 0; k < list.n; k++)
        if (list.items[k].grantor == a->grantor && list.items[k].grantee == a->grantee)
            return list.items[k].rights &
                   (a->grantee == o->owner ? ~0u : ~(list.items[k].options ^ a->options));
    return 0;
}

static void put_column_rights(const struct sink *s, const struct object *o, const char *column,
                              struct acl list, struct acl shown)
{
    for (const struct acl_item *a = list.items; a < list.items + list.n; a++) {
        unsigned rights = a->rights & rights_of_kind(OBJECT_COLUMN) & ~listed_alike(o, shown, a);

        for (unsigned i = 0; rights_name(i) != NULL && takes_part(s, a); i++) {
            struct datum *row;

            if ((rights & 1u << i) == 0)
                continue;
            row = ROW(s, column_privileges);
            put_grant(s, row, o, a);
            pg_put_text(&row[pg_info_column_privileges_column_name], column);
            pg_put_text(&row[pg_info_column_privileges_privilege_type], rights_name(i));
            put_yes(&row[pg_info_column_privileges_is_grantable], is_grantable(o, a, 1u << i));
        }
    }
}

static void column_privileges(const struct sink *s, const struct object *o)
{
    struct acl_item room[RIGHTS_DEFAULT_MAX];
    struct table table_room;
    const struct table *t = pg_as_table(o, &table_room);

    for (size_t k = 0; t != NULL && !object_is_matview(o) && k < t->n_columns; k++) {
        const struct column *c = &t->columns[k];
        const struct object *own = rights_column(s->from->catalog, o, c->id);
        struct acl of_table = rights_list(o, room);

        if (c->hidden)
            continue;
        if (of_table.n > 0)
            put_column_rights(s, o, c->name, of_table, (struct acl){0});
        if (own != NULL && own->acl != NULL && own->acl->n > 0)
            put_column_rights(s, o, c->name, *own->acl, of_table);
    }
}

PG_TABLE(info_enabled_roles, INFO_ENABLED_ROLES);

static enum status fill_enabled_roles(const struct virtual_source *from, struct virtual_rows *out,
                                      struct err *err)
{
    const struct func_user *user = from->env->user;
    struct sink s = sink_of(from, out);
    const struct object *o;

    (void)err;
    for (size_t i = 0; (o = roles_next(from->catalog, &i)) != NULL;)
        if (user == NULL || user->superuser || virtual_has_privileges_of(from, o->id))
            pg_put_text(ROW(&s, enabled_roles), o->name);
    return ST_OK;
}

PG_TABLE(info_view_table_usage, INFO_VIEW_TABLE_USAGE);

static void view_table_usage(const struct sink *s, const struct object *o)
{
    for (size_t i = 0; o->view != NULL && i < o->view->n_needs; i++) {
        const struct object *used =
            catalog_object_by_id(s->from->catalog, o->view->needs[i].object);
        struct datum *row;

        if (used == NULL || (used->table == NULL && used->view == NULL))
            continue;
        row = ROW(s, view_table_usage);
        put_object(s, row, o);
        put_object(s, &row[pg_info_view_table_usage_table_catalog], used);
    }
}

PG_TABLE(info_domains, INFO_DOMAINS);

static void domains(const struct sink *s, const struct object *o)
{
    const struct domain *d = o->domain;
    struct datum *row = d != NULL ? ROW(s, domains) : NULL;

    if (row == NULL)
        return;
    put_object(s, row, o);
    put_type(s, &row[pg_info_domains_data_type], &row[pg_info_domains_udt_catalog],
             domain_declared_base(s->text.catalog, d));
    if (d->over == 0 && type_is_array(d->base)) /* PostgreSQL does not say ARRAY here */
        pg_put_text(&row[pg_info_domains_data_type],
                    type_user_id(d->base) != 0 ? "USER-DEFINED"
                                               : arena_strdup(s->out->mem, type_called(d->base).s));
    if (d->over == 0) {
        info_put_length(&row[pg_info_domains_character_maximum_length], d->base, d->typmod);
        info_put_precision(&row[pg_info_domains_numeric_precision], d->base, d->typmod,
                           s->out->mem);
    }
    pg_put_collation_names(s->from, &row[pg_info_domains_collation_catalog], d->collation);
    pg_put_text(&row[pg_info_domains_domain_default], pg_domain_default_text(&s->text, d));
    put_decimal(s, &row[pg_info_domains_dtd_identifier], 1);
}

/* routines, parameters: of the users' functions */

PG_TABLE(info_routines, INFO_ROUTINES);
PG_TABLE(info_parameters, INFO_PARAMETERS);

static void put_specific(const struct sink *s, struct datum *cells, const struct object *o)
{
    put_names(s, cells, catalog_schema_name(s->from->catalog, o->schema),
              arena_printf(s->out->mem, "%s_%u", o->name, pg_oid(o->id)));
}

static void put_pseudo_type(const struct sink *s, struct datum *data_type,
                            struct datum udt[static 3], const char *name)
{
    pg_put_text(data_type, name);
    put_names(s, udt, "pg_catalog", name);
}

static void put_function_type(const struct sink *s, struct datum *data_type,
                              struct datum udt[static 3], const struct function_type *t)
{
    const struct column as_column = {
        .type = t->type, .domain = t->domain, .domain_items = t->domain_items};

    if (t->rows_of != 0 && t->domain == 0) {
        pg_put_text(data_type, "USER-DEFINED");
        put_object(s, udt, catalog_object_by_id(s->from->catalog, t->rows_of));
    } else if (function_type_is_polymorphic(t->type)) {
        put_pseudo_type(s, data_type, udt, func_declared(t->type).name);
    } else {
        put_type(s, data_type, udt, column_declared_type(&as_column));
    }
}

static void routines(const struct sink *s, const struct object *o)
{
    const struct function_def *f = o->function;
    const struct func_user *user = s->from->env->user;
    struct datum *row, *type, *udt;

    if (f == NULL)
        return;
    row = ROW(s, routines);
    type = &row[pg_info_routines_data_type];
    udt = &row[pg_info_routines_type_udt_catalog];
    put_specific(s, row, o);
    put_object(s, &row[pg_info_routines_routine_catalog], o);
    if (f->aggregate == NULL)
        pg_put_text(&row[pg_info_routines_routine_type], f->procedure ? "PROCEDURE" : "FUNCTION");
    if (!f->procedure && (f->returns_void || f->returns_trigger))
        put_pseudo_type(s, type, udt, f->returns_void ? "void" : "trigger");
    else if (!f->procedure)
        put_function_type(s, type, udt, &f->result);
    put_decimal(s, &row[pg_info_routines_dtd_identifier], 0);
    pg_put_text(&row[pg_info_routines_routine_body],
                f->language == LANGUAGE_SQL ? "SQL" : "EXTERNAL");
    if (user == NULL || user->superuser || rights_owns(s->from->catalog, user->role, o))
        pg_put_text(&row[pg_info_routines_routine_definition],
                    f->form == BODY_STRING ? f->body.sql : "");
    pg_put_text(&row[pg_info_routines_external_language],
                f->language == LANGUAGE_SQL ? "SQL" : "PLPGSQL");
    pg_put_text(&row[pg_info_routines_parameter_style], "GENERAL");
    put_yes(&row[pg_info_routines_is_deterministic], f->options.volatility == 'i');
    pg_put_text(&row[pg_info_routines_sql_data_access], "MODIFIES");
    put_yes(&row[pg_info_routines_is_null_call], f->options.strict == 't');
    put_yes(&row[pg_info_routines_schema_level_routine], true);
    pg_put_number(&row[pg_info_routines_max_dynamic_result_sets], 0);
    pg_put_text(&row[pg_info_routines_security_type],
                f->options.definer == 't' ? "DEFINER" : "INVOKER");
    put_yes(&row[pg_info_routines_as_locator], false);
    put_yes(&row[pg_info_routines_is_udt_dependent], false);
}

static void parameters(const struct sink *s, const struct object *o)
{
    for (size_t i = 0; o->function != NULL && i < o->function->n_args; i++) {
        const struct function_arg *a = &o->function->args[i];
        const struct domain value = {
            .base = a->type.type, .typmod = -1, .default_sql = a->default_sql};
        struct datum *row = ROW(s, parameters);

        put_specific(s, row, o);
        pg_put_number(&row[pg_info_parameters_ordinal_position], (int64_t)i + 1);
        pg_put_text(&row[pg_info_parameters_parameter_mode], !function_arg_goes_out(a)  ? "IN"
                                                             : function_arg_comes_in(a) ? "INOUT"
                                                                                        : "OUT");
        put_yes(&row[pg_info_parameters_is_result], false);
        put_yes(&row[pg_info_parameters_as_locator], false);
        pg_put_text(&row[pg_info_parameters_parameter_name], a->name);
        put_function_type(s, &row[pg_info_parameters_data_type],
                          &row[pg_info_parameters_udt_catalog], &a->type);
        put_decimal(s, &row[pg_info_parameters_dtd_identifier], (int64_t)i + 1);
        pg_put_text(&row[pg_info_parameters_parameter_default],
                    pg_domain_default_text(&s->text, &value));
    }
}

FILL_BY_OBJECT(views)
FILL_BY_OBJECT(columns)
FILL_BY_OBJECT(table_privileges)
FILL_BY_OBJECT(column_privileges)
FILL_BY_OBJECT(view_table_usage)
FILL_BY_OBJECT(domains)
FILL_BY_OBJECT(routines)
FILL_BY_OBJECT(parameters)

#define ENTRY(number, name) \
    PG_ENTRY_IN(number, 'v', "information_schema", #name, info_##name##_columns, fill_##name, 0)
static const struct pg_table tables[] = {
    ENTRY(13001, schemata),
    ENTRY(13002, tables),
    ENTRY(13003, columns),
    ENTRY(13004, views),
    ENTRY(13005, table_constraints),
    ENTRY(13006, check_constraints),
    ENTRY(13007, referential_constraints),
    ENTRY(13008, key_column_usage),
    ENTRY(13009, constraint_column_usage),
    ENTRY(13010, sequences),
    ENTRY(13011, table_privileges),
    PG_ENTRY_IN(13012, 'v', "information_schema", "role_table_grants",
                info_table_privileges_columns, fill_table_privileges, 0),
    ENTRY(13013, column_privileges),
    PG_ENTRY_IN(13014, 'v', "information_schema", "role_column_grants",
                info_column_privileges_columns, fill_column_privileges, 0),
    ENTRY(13015, enabled_roles),
    ENTRY(13016, view_table_usage),
    ENTRY(13017, domains),
    ENTRY(13018, routines),
    ENTRY(13019, parameters),
};
const struct pg_tables info_schema = {tables, sizeof tables / sizeof tables[0]};
