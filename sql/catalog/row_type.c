#include "sql/catalog/row_type.h"

#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "sql/catalog/names.h"
#include "sql/types/type_decl.h"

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
                (struct record_field){bytes_str(c->name), c->typmod, .value = datum_null(c->type)};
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

static bool same_field(const struct column *a, const struct column *b)
{
    /* The basic collations all compare by bytes. */
    return a->type == b->type && a->typmod == b->typmod && a->domain == b->domain &&
           strcmp(a->name, b->name) == 0 &&
           (a->collation == b->collation ||
            (collation_is_basic(a->collation) && collation_is_basic(b->collation)));
}

bool row_type_fields_differ(const struct object *a, const struct object *b)
{
    size_t n_same = row_type_common_fields(a, b);

    return n_same < row_type_count_fields(a) || n_same < row_type_count_fields(b);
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
        if (i == n_a || k == n_b || !same_field(&x[i], &y[k]))
            return n_same;
    }
}

/* A search visits each type once, because the paths to it can be as many as the product of the
 * widths of the types above it. */
struct search {
    const struct catalog *catalog;
    void (*fn)(void *arg, const struct column *field); /* may be NULL */
    void *arg;
    int *depths; /* by position in the catalog; 0: not visited */
};

/* Returns the levels of rows in the type. The recursion ends: a schema change bounds the depth. */
static int visit(struct search *s, enum sql_type type)
{
    const struct object *o =
        type_is_record(type) ? catalog_object_by_id(s->catalog, type_user_id(type)) : NULL;
    const struct column *columns;
    int *depth;
    size_t n;

    if (o == NULL)
        return 0;
    if (s->depths == NULL)
        s->depths = xcalloc(s->catalog->n_objects, sizeof *s->depths);
    depth = &s->depths[o - s->catalog->objects];
    if (*depth != 0)
        return *depth;
    *depth = 1;
    columns = object_columns(o, &n);
    for (size_t i = 0; i < n; i++) {
        int below;

        if (s->fn != NULL && columns[i].hidden)
            continue;
        if (s->fn != NULL)
            s->fn(s->arg, &columns[i]);
        below = visit(s, columns[i].type);
        *depth = below >= *depth ? below + 1 : *depth;
    }
    return *depth;
}

void row_type_each_field(const struct catalog *c, enum sql_type type,
                         void (*fn)(void *arg, const struct column *field), void *arg)
{
    struct search s = {.catalog = c, .fn = fn, .arg = arg};

    (void)visit(&s, type);
    free(s.depths);
}

struct testing {
    bool (*test)(const struct column *column);
    bool found;
};

static void test_field(void *arg, const struct column *field)
{
    struct testing *t = arg;

    t->found |= t->test(field);
}

bool row_type_contains(const struct catalog *c, enum sql_type type,
                       bool (*test)(const struct column *column))
{
    struct testing t = {.test = test};

    row_type_each_field(c, type, test_field, &t);
    return t.found;
}

struct gathering {
    unsigned (*bits_of)(enum sql_type type);
    unsigned bits;
};

static void gather_field(void *arg, const struct column *field)
{
    struct gathering *g = arg;

    g->bits |= g->bits_of(field->type);
}

unsigned row_type_gather(const struct catalog *c, enum sql_type type,
                         unsigned (*bits_of)(enum sql_type type))
{
    struct gathering g = {.bits_of = bits_of};

    row_type_each_field(c, type, gather_field, &g);
    return g.bits;
}

bool row_type_uses(const struct catalog *c, const struct object *o, const struct object *used)
{
    struct search s = {.catalog = c};
    size_t n;
    const struct column *columns = object_columns(o, &n);
    bool uses;

    for (size_t i = 0; i < n; i++)
        (void)visit(&s, columns[i].type);
    uses = s.depths != NULL && s.depths[used - c->objects] != 0;
    free(s.depths);
    return uses;
}

static bool is_of_domain(const struct column *column)
{
    return column->domain != 0;
}

bool row_type_has_domain(const struct catalog *c, enum sql_type type)
{
    return type_is_record(type) && row_type_contains(c, type, is_of_domain);
}

int row_type_depth(const struct catalog *c, enum sql_type type)
{
    struct search s = {.catalog = c};
    int depth = visit(&s, type);

    free(s.depths);
    return depth;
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
