/* What a table uses a type for, and how that goes when the type does. */
#include "sql/catalog/extension.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/term_class.h"
#include "sql/ddl/ddl_alter.h"
#include "sql/parse/ast_walk.h"
#include "sql/parse/parse.h"
#include "sql/types/type_name.h"

static bool is_of(const struct column *c, uint32_t type)
{
    return type_mark_id(column_declared_type(c)) == type;
}

struct mention {
    const struct table *table;
    uint32_t type;
    bool found;
};

static void note_column(void *arg, struct expr_column *e)
{
    struct mention *m = arg;
    int column = table_column(m->table, e->names[e->n_names - 1]);

    m->found |= column >= 0 && is_of(&m->table->columns[column], m->type);
}

/* Does it go with a column of the type? */
static bool goes_anyway(const struct table *t, const char *sql, uint32_t type, struct arena *mem)
{
    struct mention m = {t, type, false};
    struct expr *e;

    if (sql_parse_kept_expr(sql, mem, &e, NULL) == ST_OK)
        expr_each_column(e, note_column, &m);
    return m.found;
}

/* The expression of a computed or generated column names the type, and none of its columns is of it; or it comes to call the function. */
static bool stored_needs(const struct change *ch, const struct table *t, const struct column *c,
                         const struct object *o)
{
    struct bind_options opts = {.catalog = ch->catalog, .env = ch->env->env, .mem = ch->mem};
    const char *sql = c->computed_sql != NULL ? c->computed_sql : c->generated_sql;

    if (names_mention_type(sql, object_mark_id(o)))
        return !goes_anyway(t, sql, object_mark_id(o), ch->mem);
    return o->function != NULL && bind_column_reaches(&opts, t, c, o) != REACH_NONE;
}

static bool index_needs(const struct change *ch, const struct table *t, const struct index *ix,
                        const struct object *o)
{
    for (size_t i = 0; o->extension != NULL && i < ix->n_parts; i++) {
        if (term_class_extension(ix->classes[i]) == o->extension->of)
            return true;
    }
    for (uint16_t i = 0; i < t->n_columns; i++) {
        if ((index_has_part(ix, i) || (ix->partial && ix->where == i)) &&
            t->columns[i].computed_sql != NULL && stored_needs(ch, t, &t->columns[i], o))
            return true;
    }
    return false;
}

bool ddl_key_needs(const struct change *ch, const struct table *t, const struct object *o)
{
    for (const struct column *c = t->columns; c < t->columns + t->n_columns; c++) {
        if (partition_key_has(t, c->id) &&
            (is_of(c, object_mark_id(o)) ||
             (c->computed_sql != NULL &&
              (stored_needs(ch, t, c, o) ||
               goes_anyway(t, c->computed_sql, object_mark_id(o), ch->mem)))))
            return true;
    }
    return false;
}

size_t ddl_type_uses(const struct change *ch, const struct table *t, const struct object *o,
                     struct type_use **out)
{
    struct arena *mem = ch->mem;
    uint32_t type = object_mark_id(o);
    struct type_use *u =
        arena_alloc(mem, (2 * t->n_columns + t->n_constraints + t->n_indexes + 1) * sizeof *u);
    size_t n = 0;

    for (size_t i = t->n_constraints; i-- > 0;) {
        const struct constraint *k = &t->constraints[i];

        if (names_mention_type(k->check_sql, type) && !goes_anyway(t, k->check_sql, type, mem))
            u[n++] = (struct type_use){.kind = ALTER_DROP_CONSTRAINT, .name = k->name};
    }
    for (size_t i = t->n_columns; i-- > 0;) {
        const struct column *c = &t->columns[i];

        if (is_of(c, type))
            continue;
        if (names_mention_type(c->default_sql, type))
            u[n++] = (struct type_use){.kind = ALTER_DROP_DEFAULT, .name = c->name};
        if (c->generated_sql != NULL && stored_needs(ch, t, c, o))
            u[n++] = (struct type_use){.kind = ALTER_DROP_COLUMN, .name = c->name};
    }
    for (size_t i = t->n_indexes; i-- > 0;) {
        if (index_needs(ch, t, &t->indexes[i], o))
            u[n++] = (struct type_use){.name = t->indexes[i].name, .index = true};
    }
    /* Arrays come behind, and so are told of first. */
    for (size_t i = 2 * t->n_columns; i-- > 0;) {
        const struct column *c = &t->columns[i % t->n_columns];
        bool array = i < t->n_columns;

        if (is_of(c, type) && type_is_array(column_declared_type(c)) == array)
            u[n++] = (struct type_use){.kind = ALTER_DROP_COLUMN, .name = c->name, .array = array};
    }
    *out = u;
    return n;
}

const char *ddl_show_type_use(const struct type_use *u, const char *table, struct arena *mem)
{
    if (u->index)
        return arena_printf(mem, "index %s", u->name);
    return arena_printf(mem,
                        u->kind == ALTER_DROP_COLUMN    ? "column %s of table %s"
                        : u->kind == ALTER_DROP_DEFAULT ? "default value for column %s of table %s"
                                                        : "constraint %s on table %s",
                        u->name, table);
}

enum status ddl_drop_type_use(struct change *c, const struct table *t, const struct type_use *u,
                              struct err *err)
{
    struct alter_action x = {
        .kind = u->kind, .name = {u->name, 0}, .if_exists = true, .cascade = true};
    struct alter_table_stmt s = {.actions = &x, .n_actions = 1};
    const struct table *now = ddl_latest(c, t);
    const struct ddl_env *env = c->env;
    struct ddl_env silent = *env; /* it has been told already */
    enum status st = ST_OK;

    /* It may have gone with another one. */
    if (now == NULL || (u->kind == ALTER_DROP_DEFAULT && table_column(now, u->name) < 0))
        return ST_OK;
    if (u->index && table_index(now, u->name) == NULL)
        return ST_OK;
    if (u->index)
        return ddl_take_out_index(c, now, table_index(now, u->name), true, err);
    silent.notice = NULL;
    c->env = &silent;
    st = ddl_alter_actions(c, now, &s, NULL, err);
    c->env = env;
    return st;
}
