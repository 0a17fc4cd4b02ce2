/* pg_tables, pg_views, pg_indexes, pg_sequences, pg_settings, pg_cursors, pg_prepared_statements: what PostgreSQL has views for. */
#include "sql/catalog/rights.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/shared_names.h"
#include "sql/catalog/trigger.h"
#include "sql/sysviews/pg_int.h"

static struct bytes owner_name(const struct virtual_source *from, uint32_t owner, struct arena *mem)
{
    const char *name = shared_role_shown(from->catalog, from->env->user, owner, mem);

    return bytes_str(name == NULL ? "" : name);
}

PG_TABLE(tables, PG_TABLES);

static enum status fill_tables(const struct virtual_source *from, struct virtual_rows *out,
                               struct err *err)
{
    (void)err;
    for (size_t i = 0; i < scope_n_tables(from); i++) {
        const struct table *t = scope_table(from, i);
        struct datum *row;

        if (t->query != NULL)
            continue;
        row = PG_ROW(out, tables);
        row[pg_tables_schemaname].s = bytes_str(t->schema_name);
        row[pg_tables_tablename].s = bytes_str(t->name);
        row[pg_tables_tableowner].s = owner_name(from, t->owner, out->mem);
        row[pg_tables_tablespace].null = true;
        row[pg_tables_hasindexes].b = t->n_indexes > pg_first_index(t);
        row[pg_tables_rowsecurity].b = t->row_security;
        row[pg_tables_hastriggers].b =
            table_has_late_checks(t) || triggers_of(from->catalog, t->id).n > 0;
    }
    return ST_OK;
}

PG_TABLE(views, PG_VIEWS);

static enum status fill_views(const struct virtual_source *from, struct virtual_rows *out,
                              struct err *err)
{
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};
    const struct catalog *c = from->catalog;

    (void)err;
    for (size_t i = 0; i < scope_n_objects(from); i++) {
        const struct object *o = scope_object(from, i);
        struct datum *row;

        if (o->view == NULL)
            continue;
        row = PG_ROW(out, views);
        row[pg_views_schemaname].s = bytes_str(catalog_schema_name(c, o->schema));
        row[pg_views_viewname].s = bytes_str(o->name);
        row[pg_views_viewowner].s = owner_name(from, o->owner, out->mem);
        pg_put_text(&row[pg_views_definition], pg_view_text(&source, o->view));
    }
    return ST_OK;
}

PG_TABLE(matviews, PG_MATVIEWS);

static enum status fill_matviews(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};

    (void)err;
    for (size_t i = 0; i < scope_n_tables(from); i++) {
        const struct table *t = scope_table(from, i);
        struct datum *row;

        if (t->query == NULL)
            continue;
        row = PG_ROW(out, matviews);
        row[pg_matviews_schemaname].s = bytes_str(t->schema_name);
        row[pg_matviews_matviewname].s = bytes_str(t->name);
        row[pg_matviews_matviewowner].s = owner_name(from, t->owner, out->mem);
        row[pg_matviews_tablespace].null = true;
        row[pg_matviews_hasindexes].b = t->n_indexes > pg_first_index(t);
        row[pg_matviews_ispopulated].b = !t->unpopulated;
        pg_put_text(&row[pg_matviews_definition], pg_view_text(&source, t->query));
    }
    return ST_OK;
}

PG_TABLE(indexes, PG_INDEXES);

static enum status fill_indexes(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    struct pg_text_source source = {from->catalog, from->env, out->mem, false};

    (void)err;
    for (size_t i = 0; i < scope_n_tables(from); i++) {
        const struct table *t = scope_table(from, i);

        for (size_t k = pg_first_index(t); k < t->n_indexes; k++) {
            struct datum *row = PG_ROW(out, indexes);

            row[pg_indexes_schemaname].s = bytes_str(t->schema_name);
            row[pg_indexes_tablename].s = bytes_str(t->name);
            row[pg_indexes_indexname].s = bytes_str(t->indexes[k].name);
            row[pg_indexes_tablespace].null = true;
            pg_put_text(&row[pg_indexes_indexdef], pg_index_text(&source, t, &t->indexes[k], 0));
        }
    }
    return ST_OK;
}

PG_TABLE(sequences, PG_SEQUENCES);

static enum status fill_sequences(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    const struct func_sequences *calls = from->env->sequences;
    const struct catalog *c = from->catalog;
    enum status st = ST_OK;

    for (size_t i = 0; i < scope_n_objects(from) && st == ST_OK; i++) {
        const struct object *o = scope_object(from, i);
        const struct sequence *s = o->sequence;
        struct datum *row;
        bool called = false;

        if (s == NULL)
            continue;
        row = PG_ROW(out, sequences);
        row[pg_sequences_schemaname].s = bytes_str(catalog_schema_name(c, o->schema));
        row[pg_sequences_sequencename].s = bytes_str(o->name);
        row[pg_sequences_sequenceowner].s = owner_name(from, o->owner, out->mem);
        row[pg_sequences_data_type].i = type_info(s->type)->oid;
        row[pg_sequences_start_value].i = s->start;
        row[pg_sequences_min_value].i = s->min;
        row[pg_sequences_max_value].i = s->max;
        row[pg_sequences_increment_by].i = s->increment;
        row[pg_sequences_cycle].b = s->cycle;
        row[pg_sequences_cache_size].i = s->cache;
        if (rights_user_may(from->env, from->env->user, o->id, NULL, "SELECT, USAGE"))
            st = calls->read(calls->arg, pg_oid(o->id), &row[pg_sequences_last_value].i, &called,
                             err);
        row[pg_sequences_last_value].null = !called;
    }
    return st;
}

PG_TABLE(cursors, PG_CURSORS);

static void put_cursor(void *arg, const struct func_cursor *c)
{
    struct virtual_rows *out = arg;
    struct datum *row = PG_ROW(out, cursors);

    pg_put_text(&row[pg_cursors_name], arena_strdup(out->mem, c->name));
    pg_put_text(&row[pg_cursors_statement], arena_strdup(out->mem, c->statement));
    row[pg_cursors_is_holdable].b = c->hold;
    row[pg_cursors_is_binary].b = c->binary;
    row[pg_cursors_is_scrollable].b = c->scroll;
    row[pg_cursors_creation_time].i = c->made_us;
}

static enum status fill_cursors(const struct virtual_source *from, struct virtual_rows *out,
                                struct err *err)
{
    (void)err;
    if (from->env->catalog != NULL)
        from->env->catalog->each_cursor(from->env->catalog->arg, put_cursor, out);
    return ST_OK;
}

PG_TABLE(prepared_statements, PG_PREPARED_STATEMENTS);

static void put_prepared(void *arg, const struct func_prepared *p)
{
    struct virtual_rows *out = arg;
    struct datum *row = PG_ROW(out, prepared_statements);
    int64_t *oids = arena_alloc(out->mem, (p->n_types + 1) * sizeof *oids);

    for (size_t i = 0; i < p->n_types; i++)
        oids[i] = type_oid(p->types[i]);
    pg_put_text(&row[pg_prepared_statements_name], arena_strdup(out->mem, p->name));
    pg_put_text(&row[pg_prepared_statements_statement], arena_strdup(out->mem, p->statement));
    row[pg_prepared_statements_prepare_time].i = p->made_us;
    pg_put_numbers(&row[pg_prepared_statements_parameter_types], oids, p->n_types, out->mem);
    row[pg_prepared_statements_from_sql].b = p->from_sql;
    /* A statement has one plan for all values, and nobody counts its runs. */
    row[pg_prepared_statements_generic_plans].null = true;
}

static enum status fill_prepared(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    (void)err;
    if (from->env->catalog != NULL)
        from->env->catalog->each_prepared(from->env->catalog->arg, put_prepared, out);
    return ST_OK;
}

static const struct pg_table shown[] = {
    PG_ENTRY(12033, 'v', tables, fill_tables),
    PG_ENTRY(12028, 'v', views, fill_views),
    PG_ENTRY(12038, 'v', matviews, fill_matviews),
    PG_ENTRY(12043, 'v', indexes, fill_indexes),
    PG_ENTRY(12048, 'v', sequences, fill_sequences),
    PG_ENTRY(12077, 'v', cursors, fill_cursors),
    PG_ENTRY(12095, 'v', prepared_statements, fill_prepared),
};
const struct pg_tables pg_shown = {shown, sizeof shown / sizeof shown[0]};
