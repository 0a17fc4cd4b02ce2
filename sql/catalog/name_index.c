#include "sql/catalog/name_index.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"

enum { LINEAR_SEARCHES_MAX = 8 };

struct sorted_names {
    ARRAY_OF(struct named)
};

static void sorted_free(struct sorted_names *sorted)
{
    if (sorted != NULL)
        ARRAY_FINI(sorted);
    free(sorted);
}

void name_index_fini(struct name_index *index)
{
    sorted_free(atomic_load(&index->sorted));
}

static void each_name(const struct catalog *c, void (*fn)(void *arg, const struct named *n),
                      void *arg)
{
    for (size_t i = 0; i < c->n_objects; i++) {
        const struct object *o = &c->objects[i];
        const struct table *t = o->table;

        fn(arg, &(struct named){o->name, o, false});
        for (size_t k = 0; t != NULL && k < t->n_indexes; k++)
            fn(arg, &(struct named){t->indexes[k].name, o, true});
        for (size_t k = 0; t != NULL && k < t->n_constraints; k++)
            fn(arg, &(struct named){t->constraints[k].name, o, true});
        for (size_t k = 0; o->domain != NULL && k < o->domain->n_checks; k++)
            fn(arg, &(struct named){o->domain->checks[k].name, o, true});
    }
}

static void append(void *arg, const struct named *n)
{
    struct sorted_names *sorted = arg;

    *ARRAY_PUSH(sorted) = *n;
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct named *)a)->name, ((const struct named *)b)->name);
}

/* Returns NULL if the caller should search linearly. */
static const struct sorted_names *sorted_of(const struct catalog *c)
{
    struct name_index *index = catalog_name_index(c);
    struct sorted_names *sorted = atomic_load(&index->sorted), *other = NULL;

    if (sorted != NULL || atomic_fetch_add(&index->n_searches, 1) < LINEAR_SEARCHES_MAX)
        return sorted;
    sorted = xcalloc(1, sizeof *sorted);
    each_name(c, append, sorted);
    if (sorted->n > 1)
        qsort(sorted->items, sorted->n, sizeof *sorted->items, by_name);
    if (atomic_compare_exchange_strong(&index->sorted, &other, sorted))
        return sorted;
    sorted_free(sorted);
    return other;
}

struct search {
    enum name_match match;
    struct bytes text;
    void (*fn)(void *arg, const struct named *n);
    void *arg;
};

static bool matches(const struct search *s, const char *name)
{
    return s->match == NAME_EQUALS ? bytes_eq(bytes_str(name), s->text)
                                   : bytes_starts(bytes_str(name), s->text);
}

static void visit(void *arg, const struct named *n)
{
    const struct search *s = arg;

    if (matches(s, n->name))
        s->fn(s->arg, n);
}

void catalog_each_named(const struct catalog *c, enum name_match match, struct bytes text,
                        void (*fn)(void *arg, const struct named *n), void *arg)
{
    const struct sorted_names *sorted = c->n_objects > 0 ? sorted_of(c) : NULL;
    struct search s = {match, text, fn, arg};
    size_t lo = 0;

    if (sorted == NULL) {
        each_name(c, visit, &s);
        return;
    }
    for (size_t hi = sorted->n; lo < hi;) {
        size_t mid = (lo + hi) / 2;

        if (bytes_cmp(bytes_str(sorted->items[mid].name), text) < 0)
            lo = mid + 1;
        else
            hi = mid;
    }
    for (; lo < sorted->n && matches(&s, sorted->items[lo].name); lo++)
        fn(arg, &sorted->items[lo]);
}

struct table_search {
    uint32_t schema, except_id;
    bool (*has)(const struct table *t, const char *name);
    const struct table *found;
};

static void try_table(void *arg, const struct named *n)
{
    struct table_search *s = arg;
    const struct table *t = n->object->table;

    if (t != NULL && t->schema == s->schema && t->id != s->except_id && s->has(t, n->name) &&
        (s->found == NULL || strcmp(t->name, s->found->name) < 0))
        s->found = t;
}

const struct table *catalog_table_with(const struct catalog *c, uint32_t schema, const char *name,
                                       bool (*has)(const struct table *t, const char *name),
                                       uint32_t except_id)
{
    struct table_search s = {schema, except_id, has, .found = NULL};

    catalog_each_named(c, NAME_EQUALS, bytes_str(name), try_table, &s);
    return s.found;
}

bool table_has_index(const struct table *t, const char *name)
{
    return table_index(t, name) != NULL;
}
