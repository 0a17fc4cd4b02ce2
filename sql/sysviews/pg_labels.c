#include "sql/sysviews/pg_labels.h"

#include "base/text.h"
#include "sql/catalog/dump_options.h"
#include "sql/catalog/function.h"
#include "sql/catalog/names.h"
#include "sql/catalog/placement.h"
#include "sql/parse/deparse.h"
#include "sql/sysviews/pg_int.h"
#include "sql/sysviews/pg_loading.h"

struct labels {
    const struct pg_text_source *from;
    const struct catalog *catalog;
    struct buf *texts; /* the statements for each object */
};

static struct buf *label_of(const struct labels *l, const struct object *o)
{
    return &l->texts[o - l->catalog->objects];
}

static const char *literal(const struct labels *l, const char *text)
{
    struct buf out = {0};

    deparse_literal(&out, &(struct datum){.type = TYPE_UNKNOWN, .s = bytes_str(text)});
    return buf_finish(&out, l->from->mem);
}

static const char *name_of(const struct labels *l, const struct object *o)
{
    struct arena *mem = l->from->mem;

    if (o->function == NULL)
        return names_show_full(l->catalog, o, mem);
    return arena_printf(mem, "%s(%s)", names_show_full(l->catalog, o, mem),
                        function_types_text(l->catalog, l->from->env->path, o->function, ",", mem));
}

static void put_exists(const struct labels *l, struct buf *out, const struct object *o)
{
    buf_printf(out, " AND to_reg%s(%s) IS NOT NULL",
               o->function != NULL ? "procedure"
               : object_is_type(o) ? "type"
                                   : "class",
               literal(l, name_of(l, o)));
}

/* The table and each object that the index awaits get the same statement. The last one runs it. */
static void add_index(const struct labels *l, const struct object *table, const struct index *ix)
{
    const struct catalog *c = l->catalog;
    struct uses awaited = pg_index_awaits(c, l->from->env, table->table, ix);
    const char *name, *policy;
    struct buf sql = {0};

    if (awaited.n == 0)
        return;
    name = names_show_index(table->table, ix, l->from->mem);
    policy = pg_index_policy(c, table->table, ix);
    uses_add(&awaited, table->id);
    buf_printf(&sql, "IF current_setting('include_placement') = 'on' AND to_regclass(%s) IS NULL",
               literal(l, name));
    for (size_t i = 0; i < awaited.n; i++)
        put_exists(l, &sql, catalog_object_by_id(c, (uint32_t)awaited.rows[i]));
    buf_printf(&sql, " THEN %s; ", pg_index_statement(l->from, table->table, ix));
    if (policy != NULL)
        buf_printf(&sql, "ALTER INDEX %s SET PLACEMENT (%s); ", name,
                   placement_on_one_line(policy, l->from->mem));
    buf_printf(&sql, "END IF; ");
    for (size_t i = 0; i < awaited.n; i++)
        buf_put(label_of(l, catalog_object_by_id(c, (uint32_t)awaited.rows[i])), sql.ptr, sql.len);
    buf_fini(&sql);
    uses_fini(&awaited);
}

const char **pg_dump_labels(const struct pg_text_source *from)
{
    const struct catalog *c = from->catalog;
    const char **all = arena_zalloc(from->mem, (c->n_objects + 1) * sizeof *all);
    const struct labels l = {from, c,
                             arena_zalloc(from->mem, (c->n_objects + 1) * sizeof *l.texts)};

    if (!dump_is_reading(from->env) || !dump_includes_placement(from->env))
        return all;
    for (const struct object *o = c->objects; o < c->objects + c->n_objects; o++) {
        for (size_t i = 0; o->table != NULL && i < o->table->n_indexes; i++)
            add_index(&l, o, &o->table->indexes[i]);
    }
    for (size_t i = 0; i < c->n_objects; i++) {
        if (l.texts[i].len > 0)
            all[i] = arena_printf(from->mem, "BEGIN %sEND", buf_finish(&l.texts[i], from->mem));
    }
    return all;
}
