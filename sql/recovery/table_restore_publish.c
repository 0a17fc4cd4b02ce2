/* Gives staged tables their names. Their indexes and sequences are renamed where needed. */
#include "sql/catalog/dump_options.h"
#include "sql/catalog/names.h"
#include "sql/recovery/dump/dump.h"
#include "sql/recovery/restore/check.h"
#include "sql/recovery/restore/staging.h"
#include "sql/recovery/table_restore.h"

struct move {
    struct restore_run *run;
    const struct table *was; /* at the source */
    const char *staging;
    struct qual_name to;
};

static bool is_taken(const struct move *m, const char *schema_name, const char *name)
{
    const struct catalog *c = m->run->session->catalog;
    uint32_t schema = catalog_schema(c, schema_name);
    const struct index *ix;

    return schema != 0 &&
           (catalog_object(c, schema, name) != NULL || catalog_index(c, schema, name, &ix) != NULL);
}

/* With AS orders_old, orders_pkey becomes orders_old_pkey. A name that is taken gets a number. */
static const char *free_name(const struct move *m, const char *name)
{
    struct arena *mem = &m->run->mem;
    size_t len = strlen(m->was->name);
    const char *stem = name, *candidate;

    if (strncmp(name, m->was->name, len) == 0 && name[len] == '_')
        stem = names_with_suffix(m->to.name, name + len, mem);
    candidate = stem;
    for (unsigned i = 1;
         strcmp(candidate, m->to.name) == 0 || is_taken(m, m->to.schema, candidate) ||
         (strcmp(candidate, name) != 0 && is_taken(m, m->staging, candidate));
         i++)
        candidate = names_with_suffix(stem, arena_printf(mem, "%u", i), mem);
    return candidate;
}

static enum status rename_staged(const struct move *m, const char *kind, const char *name,
                                 const char *new_name, struct err *err)
{
    struct arena *mem = &m->run->mem;

    if (strcmp(name, new_name) == 0)
        return ST_OK;
    return restore_sql(m->run,
                       arena_printf(mem, "ALTER %s %s.%s RENAME TO %s", kind, m->staging,
                                    dump_ident(name, mem), dump_ident(new_name, mem)),
                       err);
}

static enum status move_table(const struct move *m, struct err *err)
{
    const struct catalog *then = m->run->then;
    const struct table *t = m->was;
    struct arena *mem = &m->run->mem;
    const struct object *staged;
    uint64_t present = 0;
    enum status st;

    TRY(restore_find_staged(m->run, t->id, &staged, err));
    for (size_t i = 0; i < t->n_indexes; i++) /* some may have been left out */
        present |= (uint64_t)(table_index(staged->table, t->indexes[i].name) != NULL) << i;
    for (size_t i = table_has_row_id(t); i < t->n_indexes; i++) {
        const char *name = t->indexes[i].name;

        if ((present >> i & 1) != 0)
            TRY(rename_staged(m, "INDEX", name, free_name(m, name), err));
    }
    for (const struct object *o = then->objects; o < then->objects + then->n_objects; o++) {
        if (o->sequence != NULL && o->sequence->owner == t->id)
            TRY(rename_staged(m, "SEQUENCE", o->name, free_name(m, o->name), err));
    }
    TRY(rename_staged(m, "TABLE", t->name, m->to.name, err));
    TRY(restore_sql(m->run,
                    arena_printf(mem, "ALTER TABLE %s.%s SET SCHEMA %s", m->staging,
                                 dump_ident(m->to.name, mem), dump_ident(m->to.schema, mem)),
                    err));
out:
    return st;
}

enum status restore_publish_tables(struct restore_run *run, struct err *err)
{
    const struct restore_spec *r = &run->request;
    enum status st = ST_OK;

    for (size_t i = 0; i < r->n_tables; i++) {
        const struct table *t = catalog_table_by_id(run->then, r->tables[i].source);
        const struct move m = {run, t, staging_schema(run->job, t->schema, &run->mem),
                               restore_new_name(r, t)};

        TRY(move_table(&m, err));
    }
    for (size_t i = 0; i < r->n_tables; i++) {
        const struct table *t = catalog_table_by_id(run->then, r->tables[i].source);

        TRY(restore_sql(run,
                        arena_printf(&run->mem, "DROP SCHEMA IF EXISTS %s",
                                     staging_schema(run->job, t->schema, &run->mem)),
                        err));
    }
out:
    return st;
}
