/*
 * pg_catalog, as far as programs look for anything there. The same facts as in meridian.*, under PostgreSQL's names, numbers and
 * letters. What Meridian does not have at all (rules, foreign tables) is there, and empty.
 */
#include "sql/sysviews/virtual_pg.h"

#include "base/check.h"
#include "base/text.h"
#include "sql/bind/kept.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/roles.h"
#include "sql/catalog/temp_guard.h"
#include "sql/sysviews/pg_derived.h"
#include "sql/sysviews/pg_int.h"
#include "sql/types/array.h"
#include "sql/types/type_ops.h"

static const struct pg_tables *const groups[] = {
    &pg_relations,  &pg_details,       &pg_dependencies, &pg_fixed,       &pg_procs,
    &pg_types,      &info_schema,      &pg_shown,        &pg_who,         &pg_stats,
    &pg_activity,   &pg_statements,    &pg_monitoring,   &pg_replication, &pg_opclasses,
    &pg_usage,      &pg_triggers,      &pg_row_policies, &pg_extensions,  &pg_partitioning,
    &info_usage,    &pg_setting_views, &pg_derived,      &pg_absent,      &info_derived,
    &pg_login_files};

static const struct pg_table *find(const char *schema, const char *name, int64_t oid)
{
    if (schema == NULL)
        schema = "pg_catalog"; /* which is looked at first, whatever search_path says */
    /* Every table of every statement is looked for here first. */
    if (name != NULL && strncmp(name, "pg_", 3) != 0 && strcmp(schema, "pg_catalog") == 0)
        return NULL;
    for (size_t g = 0; g < sizeof groups / sizeof groups[0]; g++) {
        for (size_t i = 0; i < groups[g]->n; i++) {
            const struct pg_table *t = &groups[g]->items[i];

            if (name == NULL
                    ? t->oid == oid
                    : strcmp(t->table.name, name) == 0 && strcmp(t->table.schema, schema) == 0)
                return t;
        }
    }
    return NULL;
}

void pg_each_table(void (*fn)(void *arg, const struct pg_table *t), void *arg)
{
    for (size_t g = 0; g < sizeof groups / sizeof groups[0]; g++)
        for (size_t i = 0; i < groups[g]->n; i++)
            fn(arg, &groups[g]->items[i]);
}

const struct virtual_table *virtual_pg_find(const char *schema, const char *name)
{
    const struct pg_table *t = find(schema, name, 0);

    return t == NULL ? NULL : &t->table;
}

const struct virtual_table *virtual_pg_by_oid(int64_t oid)
{
    const struct pg_table *t = find(NULL, NULL, oid);

    return t == NULL ? NULL : &t->table;
}

bool virtual_pg_is_secret(const struct virtual_table *t)
{
    static const char *const names[] = {"pg_authid", "pg_shadow", "pg_hba_file_rules",
                                        "pg_ident_file_mappings"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
        if (strcmp(t->name, names[i]) == 0)
            return true;
    return false;
}

uint32_t virtual_pg_oid(const char *schema, const char *name)
{
    const struct pg_table *t = find(schema, name, 0);

    return t == NULL ? 0 : t->oid;
}

uint32_t pg_table_schema(const struct pg_table *t)
{
    return t->oid >= PG_OID_INFO && t->oid < PG_OID_FIRST_OBJECT ? PG_OID_INFO : PG_OID_CATALOG;
}

/* PostgreSQL fixes only a few of these oids. The others follow from that of the relation, and lie
 * above those of the built-in types. */
uint32_t pg_table_row_type(const struct pg_table *t)
{
    enum { SHIFTED_BELOW = 7000, ROW_TYPE_SHIFT = 5700 };
    static const uint32_t fixed[][2] = {{PG_OID_TYPE, 71},        {PG_OID_ATTRIBUTE, 75},
                                        {PG_OID_PROC, 81},        {PG_OID_CLASS, 83},
                                        {PG_OID_DATABASES, 1248}, {PG_OID_AUTHID, 2842}};

    for (size_t i = 0; i < sizeof fixed / sizeof fixed[0]; i++) {
        if (fixed[i][0] == t->oid)
            return fixed[i][1];
    }
    return t->oid < SHIFTED_BELOW ? t->oid + ROW_TYPE_SHIFT : t->oid;
}

uint32_t virtual_pg_row_type(const char *schema, const char *name)
{
    const struct pg_table *t = find(schema, name, 0);

    return t == NULL ? 0 : pg_table_row_type(t);
}

const struct virtual_table *virtual_pg_by_row_type(int64_t oid)
{
    for (size_t g = 0; oid < PG_OID_FIRST_OBJECT && g < sizeof groups / sizeof groups[0]; g++) {
        for (size_t i = 0; i < groups[g]->n; i++) {
            if (pg_table_row_type(&groups[g]->items[i]) == oid)
                return &groups[g]->items[i].table;
        }
    }
    return NULL;
}

const char *virtual_pg_query(const struct virtual_table *v, struct arena *mem)
{
    const struct pg_derived *query = find(v->schema, v->name, 0)->query;
    struct buf sql = {0};

    for (size_t i = 0; i < v->n_columns; i++) {
        const char *name = v->columns[i].name, *value = query->values[i];

        buf_printf(&sql, "%s CAST(%s AS %s) AS \"%s\"", i == 0 ? "SELECT" : ",",
                   value != NULL ? value : name, type_info(v->columns[i].type)->name, name);
    }
    buf_printf(&sql, " %s", query->from);
    return buf_finish(&sql, mem);
}

enum status virtual_pg_rows(const struct virtual_source *from, const char *name,
                            const struct func_columns *columns, struct arena *mem,
                            struct func_view_rows *out, struct err *err)
{
    const struct virtual_table *v = virtual_pg_find(NULL, name);
    struct virtual_rows rows = {.mem = mem, .n_columns = v->n_columns};
    enum status st = virtual_fill(v, from, &rows, err);

    for (size_t i = 0, k = 0; i < columns->n; i++, k++) {
        while (k < v->n_columns && strcmp(v->columns[k].name, columns->names[i]) != 0)
            k++;
        ASSERT(k < v->n_columns);
        for (size_t r = 0; r < rows.n; r++)
            rows.rows[r][i] = rows.rows[r][k];
    }
    *out = (struct func_view_rows){rows.rows, rows.n};
    return st;
}

bool pg_relation(const struct catalog *c, const struct search_path *path, int64_t oid,
                 struct pg_relation *out)
{
    const struct object *o = catalog_object_by_id(c, pg_id(oid));
    const struct pg_table *system = find(NULL, NULL, oid);
    const struct table *t;
    const struct index *ix;

    path = temp_guard_lift(path); /* to show a relation is not to use it */
    if (system != NULL) {
        *out = (struct pg_relation){system->kind == 'v' ? "view" : "table", system->table.schema,
                                    system->table.name,
                                    strcmp(system->table.schema, "pg_catalog") == 0};
        return true;
    }
    if (o != NULL && object_has(o, OBJECT_IS_RELATION)) {
        *out = (struct pg_relation){object_noun(o), catalog_schema_name(c, o->schema), o->name,
                                    names_find(c, path, &(struct qual_name){.name = o->name}) == o};
        return true;
    }
    if (o != NULL && o->composite != NULL) {
        *out = (struct pg_relation){"composite type", catalog_schema_name(c, o->schema), o->name,
                                    names_shown(c, path, o).schema == NULL};
        return true;
    }
    ix = pg_index(c, oid, &t);
    if (ix == NULL)
        return false;
    *out = (struct pg_relation){"index", t->schema_name, ix->name, false};
    out->visible = names_find_index(c, path, &(struct qual_name){.name = ix->name}, &ix) == t;
    return true;
}

struct pg_updatable pg_updatable(const struct pg_text_source *from, const struct object *o)
{
    struct bind_options opts = {.catalog = from->catalog, .env = from->env, .mem = from->mem};
    bool *columns;
    size_t n;

    if (!kept_is_updatable(&opts, o, &columns))
        return (struct pg_updatable){0};
    (void)object_columns(o, &n);
    return (struct pg_updatable){true, memchr(columns, true, n) != NULL, columns};
}

int64_t pg_position(const struct table *t, uint16_t column)
{
    int64_t position = 0;

    for (uint16_t i = 0; i <= column; i++)
        position += !t->columns[i].hidden;
    return position;
}

size_t pg_first_index(const struct table *t)
{
    return t->columns[t->indexes[0].parts[0].column].hidden ? 1 : 0;
}

struct datum *pg_row(struct virtual_rows *out, const struct virtual_column *columns)
{
    struct datum *row = virtual_row(out);

    for (size_t i = 0; i < out->n_columns; i++) {
        enum sql_type t = columns[i].type;

        row[i].type = t;
        row[i].null = type_ops(t)->form == FORM_BYTES && t != TYPE_NAME && t != TYPE_CHAR;
    }
    return row;
}

void pg_put_numbers(struct datum *cell, const int64_t *items, size_t n, struct arena *mem)
{
    enum sql_type type = cell->type, array = type_array_behind(type);
    struct array_shape shape = array_shape_of(n);
    struct buf buf = {0};

    for (size_t i = 0; i < n; i++)
        array_put(&buf, &(struct datum){.type = type_item_of(array), .i = items[i]});
    if (type != array)
        shape.lower[0] = 0;
    if (array_make(array, &shape, &buf, NULL, mem, cell, NULL) == ST_OK)
        cell->type = type;
    buf_fini(&buf);
}
