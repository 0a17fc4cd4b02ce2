#include "sql/catalog/row_type.h"

#include <stdlib.h>
#include <string.h>

#include "sql/catalog/marks.h"
#include "sql/catalog/matview.h"
#include "sql/catalog/names.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/trigger.h"

struct record_field *row_type_fields(const struct object *o, struct arena *mem, size_t *out_n)
{
    size_t n;
    const struct column *columns = object_columns(o, &n);
    struct record_field *fields = arena_alloc(mem, (n + 1) * sizeof *fields);

    *out_n = 0;
    for (size_t i = 0; i < n; i++) {
        const struct column *c = &columns[i];

        if (!c->hidden)
            fields[(*out_n)++] =
                (struct record_field){bytes_str(c->name), c->typmod, datum_null(c->type)};
    }
    return fields;
}

static int by_id(const void *id, const void *object)
{
    uint32_t a = *(const uint32_t *)id, b = ((const struct object *)object)->id;

    return (a > b) - (a < b);
}

struct record_field *row_type_fields_by_id(const struct enum_defs *all, uint32_t id,
                                           struct arena *mem, size_t *out_n)
{
    const struct object *o =
        all->n_objects == 0 ? NULL : bsearch(&id, all->objects, all->n_objects, sizeof *o, by_id);

    return o == NULL || names_row_type_number(o) == TYPE_UNKNOWN ? NULL
                                                                 : row_type_fields(o, mem, out_n);
}

size_t row_type_count_fields(const struct object *o)
{
    size_t n, n_visible = 0;
    const struct column *columns = object_columns(o, &n);

    for (size_t i = 0; i < n; i++)
        n_visible += !columns[i].hidden;
    return n_visible;
}

size_t row_type_common_fields(const struct object *a, const struct object *b)
{
    size_t n_a, n_b, i = 0, k = 0, n_same = 0;
    const struct column *x = object_columns(a, &n_a), *y = object_columns(b, &n_b);

    for (;; i++, k++, n_same++) {
        while (i < n_a && x[i].hidden)
            i++;
        while (k < n_b && y[k].hidden)
            k++;
        if (i == n_a || k == n_b || x[i].type != y[k].type || x[i].typmod != y[k].typmod ||
            x[i].domain != y[k].domain || strcmp(x[i].name, y[k].name) != 0)
            return n_same;
    }
}

/* The recursion ends: a type cannot contain itself, and a schema change bounds its depth. */
bool row_type_contains(const struct catalog *c, enum sql_type type,
                       bool (*test)(const struct column *column))
{
    const struct object *o =
        type_is_record(type) ? catalog_object_by_id(c, type_user_id(type)) : NULL;
    size_t n = 0;
    const struct column *columns = o != NULL ? object_columns(o, &n) : NULL;

    for (size_t i = 0; i < n; i++) {
        if (!columns[i].hidden &&
            (test(&columns[i]) || row_type_contains(c, columns[i].type, test)))
            return true;
    }
    return false;
}

const struct column *object_column_of_type(const struct object *o, uint32_t id)
{
    size_t n;
    const struct column *columns = object_columns(o, &n);

    for (size_t i = 0; i < n; i++) {
        if (type_user_id(columns[i].type) == id)
            return &columns[i];
    }
    return NULL;
}

struct mark_search {
    bool (*test)(const void *arg, uint32_t id);
    const void *arg;
    bool found;
};

static void search_sql(struct mark_search *s, const char *sql)
{
    struct mark m;

    while (!s->found && mark_next(&sql, &m))
        s->found = s->test(s->arg, m.id);
}

static void search_query(struct mark_search *s, const struct view_def *query)
{
    if (query != NULL)
        search_sql(s, query->sql);
}

bool object_any_mark(const struct object *o, bool (*test)(const void *arg, uint32_t id),
                     const void *arg)
{
    struct mark_search s = {test, arg, false};
    const struct function_def *f = o->function;
    size_t n;
    const struct column *columns = object_columns(o, &n);

    for (size_t i = 0; i < n; i++) {
        search_sql(&s, columns[i].default_sql);
        search_sql(&s, columns[i].generated_sql);
        search_sql(&s, columns[i].computed_sql);
    }
    for (size_t i = 0; o->table != NULL && i < o->table->n_constraints; i++)
        search_sql(&s, o->table->constraints[i].check_sql);
    for (size_t i = 0; o->domain != NULL && i < o->domain->n_checks; i++)
        search_sql(&s, o->domain->checks[i].sql);
    for (size_t i = 0; f != NULL && i < f->n_args; i++)
        search_sql(&s, f->args[i].default_sql);
    search_query(&s, f != NULL && f->form != BODY_STRING ? &f->body : object_query(o));
    search_sql(&s, o->domain != NULL ? o->domain->default_sql : NULL);
    search_sql(&s, o->trigger != NULL ? o->trigger->when_sql : NULL);
    search_query(&s, o->policy != NULL ? o->policy->using : NULL);
    search_query(&s, o->policy != NULL ? o->policy->check : NULL);
    return s.found;
}

static bool is_id(const void *wanted, uint32_t id)
{
    return *(const uint32_t *)wanted == id;
}

bool object_mentions(const struct object *o, uint32_t id)
{
    return object_any_mark(o, is_id, &id);
}
