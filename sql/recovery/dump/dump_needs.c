/* Which other objects the statements of an object name. */
#include <stdlib.h>

#include "sql/bind/bind.h"
#include "sql/catalog/names.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/trigger.h"
#include "sql/parse/parse.h"
#include "sql/recovery/dump/dump_int.h"

struct search {
    const struct dump_options *o;
    dump_need_fn fn;
    void *arg;
};

static void need(const struct search *s, uint32_t id)
{
    const struct object *o = id == 0 ? NULL : catalog_object_by_id(s->o->catalog, id);

    if (o != NULL)
        s->fn(s->arg, o);
}

/* Stored SQL names types and functions by a prefix and their id. */
static void need_marked(const struct search *s, const char *sql, const char *prefix)
{
    while ((sql = strstr(sql, prefix)) != NULL) {
        const struct object *o;

        sql += strlen(prefix);
        o = catalog_object_by_id(s->o->catalog, (uint32_t)strtoul(sql + (*sql == '"'), NULL, 10));
        if (o != NULL && (o->function != NULL || object_type(o) != TYPE_UNKNOWN))
            s->fn(s->arg, o);
    }
}

static void need_types_and_functions(const struct search *s, const char *sql)
{
    need_marked(s, sql, TYPE_BY_ID);
    need_marked(s, sql, NAMES_FUNCTION);
}

/* Relations, as in nextval('105'), show only when the expression is bound. */
static void need_expression(const struct search *s, const struct object *of, const char *sql)
{
    const struct column value = {.id = 1,
                                 .name = DOMAIN_VALUE,
                                 .type = of->domain != NULL ? of->domain->base : TYPE_TEXT,
                                 .typmod = -1};
    const struct table row = {.name = "", .columns = &value, .n_columns = 1};
    struct bind_uses uses = {0};
    struct arena mem;
    const struct bind_options opts = {
        .catalog = s->o->catalog, .env = s->o->env, .mem = &mem, .uses = &uses};
    struct expr *e;
    struct bx *bound;

    if (sql == NULL)
        return;
    need_types_and_functions(s, sql);
    arena_init(&mem, 0);
    if (sql_parse_kept_expr(sql, &mem, &e, NULL) == ST_OK &&
        bind_over_row(&opts, of->table != NULL ? of->table : &row, e, TYPE_UNKNOWN, -1, &bound,
                      NULL) == ST_OK) {
        for (size_t i = 0; i < uses.n; i++) {
            if (uses.items[i].object != NULL)
                need(s, uses.items[i].object->id);
        }
    }
    arena_fini(&mem);
}

static void need_query(const struct search *s, const struct view_def *query)
{
    for (size_t i = 0; i < query->n_needs; i++)
        need(s, query->needs[i].object);
    need_types_and_functions(s, query->sql);
}

static void need_function_type(const struct search *s, const struct function_type *t)
{
    need(s, t->domain != 0 ? t->domain : type_user_id(t->type));
    need(s, t->rows_of);
}

static void need_function(const struct search *s, const struct object *o)
{
    const struct function_def *f = o->function;

    for (size_t i = 0; i < f->n_args; i++) {
        need_function_type(s, &f->args[i].type);
        need_expression(s, o, f->args[i].default_sql);
    }
    need_function_type(s, &f->result);
    if (f->aggregate != NULL) {
        need_function_type(s, &f->aggregate->state);
        need(s, f->aggregate->step.id);
        need(s, f->aggregate->final.id);
    }
    if (f->form != BODY_STRING)
        need_query(s, &f->body);
}

static void need_columns(const struct search *s, const struct object *o)
{
    const struct table *t = o->table;

    for (const struct column *c = t->columns; c < t->columns + t->n_columns; c++) {
        if (c->hidden)
            continue;
        need(s, c->domain != 0 ? c->domain : type_user_id(c->type));
        need_expression(s, o, c->generated_sql);
    }
    for (size_t i = 0; t->partitioning != NULL && i < t->partitioning->n_columns; i++)
        need_expression(
            s, o, t->columns[table_column_of_id(t, t->partitioning->columns[i])].computed_sql);
    if (t->query != NULL)
        need_query(s, t->query);
}

void dump_each_early_need(const struct dump_options *o, const struct object *of, dump_need_fn fn,
                          void *arg)
{
    const struct search s = {o, fn, arg};

    if (of->table != NULL) {
        need_columns(&s, of);
        if (of->table->n_levels > 0)
            need(&s, of->table->levels[of->table->n_levels - 1].table);
    } else if (of->view != NULL) {
        need_query(&s, of->view);
    } else if (of->function != NULL) {
        need_function(&s, of);
    } else if (of->domain != NULL) {
        need(&s, of->domain->over != 0 ? of->domain->over : type_user_id(of->domain->base));
    }
    for (size_t i = 0; of->composite != NULL && i < of->composite->n_columns; i++)
        need(&s, type_user_id(of->composite->columns[i].type));
}

void dump_each_need(const struct dump_options *o, const struct object *of, dump_need_fn fn,
                    void *arg)
{
    const struct search s = {o, fn, arg};
    size_t n;
    const struct column *columns = object_columns(of, &n);
    struct trigger_list triggers = triggers_of(o->catalog, of->id);
    struct row_policies policies = row_policies_of(o->catalog, of->id);

    for (size_t i = 0; i < policies.n; i++) {
        const struct row_policy *p = policies.items[i]->policy;

        if (p->using != NULL)
            need_query(&s, p->using);
        if (p->check != NULL)
            need_query(&s, p->check);
    }
    for (size_t i = 0; i < triggers.n; i++) {
        const struct trigger *t = triggers.items[i]->trigger;

        need(&s, t->function);
        need(&s, t->referenced);
        if (t->when_sql != NULL)
            need_types_and_functions(&s, t->when_sql);
    }
    if (of->table != NULL)
        need_columns(&s, of);
    else
        dump_each_early_need(o, of, fn, arg);
    for (size_t i = 0; i < n; i++) {
        need_expression(&s, of, columns[i].default_sql);
        need_expression(&s, of, columns[i].computed_sql);
    }
    for (size_t i = 0; of->table != NULL && i < of->table->n_constraints; i++)
        need_expression(&s, of, of->table->constraints[i].check_sql);
    if (of->domain == NULL)
        return;
    need_expression(&s, of, of->domain->default_sql);
    for (size_t i = 0; i < of->domain->n_checks; i++)
        need_expression(&s, of, of->domain->checks[i].sql);
}

struct readiness {
    const struct dumper *d;
    bool ready;
};

static void note_state(void *arg, const struct object *o)
{
    struct readiness *r = arg;
    enum dump_state state = r->d->states[dump_index_of(r->d, o)];

    r->ready &= state == DUMP_OUTSIDE || state == DUMP_CREATED;
}

bool dump_is_ready(const struct dumper *d, const struct object *of, const char *sql)
{
    struct readiness r = {d, true};

    need_expression(&(struct search){d->o, note_state, &r}, of, sql);
    return r.ready;
}
