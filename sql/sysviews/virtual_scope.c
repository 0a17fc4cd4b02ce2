#include "sql/sysviews/virtual_scope.h"

#include <stdlib.h>

#include "base/array.h"
#include "sql/bind/refs.h"
#include "sql/catalog/name_index.h"
#include "sql/sysviews/virtual_pg.h"

/* The fill function of each view that is named here must go through scope_object() and the like. */
static const struct key_column {
    const char *view, *column;
    unsigned flags;
} key_columns[] = {
    {"pg_attrdef", "adrelid", KEY_OID},
    {"pg_attrdef", "oid", KEY_OID},
    {"pg_attribute", "attrelid", KEY_OID},
    {"pg_class", "oid", KEY_OID},
    {"pg_class", "relname", KEY_NAME | KEY_PART_NAME},
    {"pg_constraint", "conindid", KEY_OID | KEY_MAY_BE_ZERO | KEY_REFERENCED},
    {"pg_constraint", "confrelid", KEY_OID | KEY_MAY_BE_ZERO | KEY_REFERENCED},
    {"pg_constraint", "conname", KEY_PART_NAME},
    {"pg_constraint", "conrelid", KEY_OID | KEY_MAY_BE_ZERO},
    {"pg_constraint", "contypid", KEY_OID | KEY_MAY_BE_ZERO},
    {"pg_constraint", "oid", KEY_OID},
    {"pg_depend", "objid", KEY_OID},
    {"pg_depend", "refobjid", KEY_OID | KEY_REFERENCED | KEY_DEPENDED_ON},
    {"pg_description", "objoid", KEY_OID | KEY_COMMENTED},
    {"pg_index", "indexrelid", KEY_OID},
    {"pg_index", "indrelid", KEY_OID},
    {"pg_indexes", "indexname", KEY_PART_NAME},
    {"pg_indexes", "tablename", KEY_NAME},
    {"pg_inherits", "inhrelid", KEY_OID},
    {"pg_rewrite", "ev_class", KEY_OID},
    {"pg_sequence", "seqrelid", KEY_OID},
    {"pg_sequences", "sequencename", KEY_NAME},
    {"pg_stat_all_tables", "relid", KEY_OID},
    {"pg_stat_all_tables", "relname", KEY_NAME},
    {"pg_stat_user_tables", "relid", KEY_OID},
    {"pg_stat_user_tables", "relname", KEY_NAME},
    {"pg_stats", "tablename", KEY_NAME},
    {"pg_tables", "tablename", KEY_NAME},
    {"pg_type", "oid", KEY_OID},
    {"pg_type", "typname", KEY_NAME | KEY_ARRAY_NAME},
    {"pg_type", "typrelid", KEY_OID | KEY_MAY_BE_ZERO},
    {"pg_views", "viewname", KEY_NAME},
    /* information_schema */
    {"check_constraints", "constraint_name", KEY_PART_NAME | KEY_NOT_NULL},
    {"column_privileges", "table_name", KEY_NAME},
    {"columns", "table_name", KEY_NAME},
    {"constraint_column_usage", "constraint_name", KEY_PART_NAME},
    {"constraint_column_usage", "table_name", KEY_NAME | KEY_REFERENCED},
    {"key_column_usage", "constraint_name", KEY_PART_NAME},
    {"key_column_usage", "table_name", KEY_NAME},
    {"referential_constraints", "constraint_name", KEY_PART_NAME},
    {"referential_constraints", "unique_constraint_name", KEY_PART_NAME | KEY_REFERENCED},
    {"role_table_grants", "table_name", KEY_NAME},
    {"sequences", "sequence_name", KEY_NAME},
    {"table_constraints", "constraint_name", KEY_PART_NAME | KEY_NOT_NULL},
    {"table_constraints", "table_name", KEY_NAME},
    {"table_privileges", "table_name", KEY_NAME},
    {"tables", "table_name", KEY_NAME},
    {"views", "table_name", KEY_NAME},
};

/* column NULL: any. */
static unsigned find_key(const struct virtual_table *t, const char *column)
{
    if (t->schema == NULL ||
        (strcmp(t->schema, "pg_catalog") != 0 && strcmp(t->schema, "information_schema") != 0))
        return 0;
    for (size_t i = 0; i < sizeof key_columns / sizeof key_columns[0]; i++) {
        const struct key_column *k = &key_columns[i];

        if (strcmp(k->view, t->name) == 0 && (column == NULL || strcmp(k->column, column) == 0))
            return k->flags;
    }
    return 0;
}

unsigned virtual_key_flags(const struct virtual_table *t, size_t column)
{
    return find_key(t, t->columns[column].name);
}

bool virtual_has_keys(const struct virtual_table *t)
{
    return find_key(t, NULL) != 0;
}

static size_t first_in(const struct catalog *c, uint64_t parent)
{
    size_t lo = 0, hi = c->n_objects - c->n_functions;

    while (lo < hi) {
        size_t mid = (lo + hi) / 2;

        if (c->by_name[mid]->schema < parent)
            lo = mid + 1;
        else
            hi = mid;
    }
    return lo;
}

const struct object *const *virtual_objects_in(const struct catalog *c, uint32_t parent,
                                               size_t *out_n)
{
    size_t first = first_in(c, parent);

    *out_n = first_in(c, (uint64_t)parent + 1) - first;
    return *out_n == 0 ? NULL : &c->by_name[first];
}

/* Building a scope */

struct builder {
    const struct catalog *catalog;
    const struct virtual_wanted *wanted;
    ARRAY_OF(const struct object *)
};

static void add_object(struct builder *b, uint32_t id)
{
    const struct object *o = id == 0 ? NULL : catalog_object_by_id(b->catalog, id);

    if (o != NULL)
        *ARRAY_PUSH(b) = o;
}

/* Adds the objects whose rows may have a key that identifies this one. */
static void add_sources(struct builder *b, uint32_t id)
{
    const struct table *t;
    size_t n;

    if (id == 0)
        return;
    if ((b->wanted->flags & KEY_COMMENTED) != 0) {
        const struct object *const *children = virtual_objects_in(b->catalog, id, &n);

        for (size_t i = 0; i < n; i++) {
            if (children[i]->kind == OBJECT_COMMENT)
                *ARRAY_PUSH(b) = children[i];
        }
        return;
    }
    add_object(b, id);
    t = (b->wanted->flags & KEY_REFERENCED) != 0 ? catalog_table_by_id(b->catalog, id) : NULL;
    for (size_t i = 0; t != NULL && i < t->n_references; i++)
        add_object(b, t->references[i].child);
}

/* Each table of pg_catalog has oids of its own, so one number may mean several things. */
static void add_oid(struct builder *b, int64_t oid)
{
    if (oid <= 0 || oid > UINT32_MAX)
        return;
    add_sources(b, pg_id(oid));
    add_sources(b, pg_part_owner(b->catalog, oid));
    if (oid >= PG_OID_FIRST_OBJECT)
        add_sources(b, type_user_id(type_by_oid((uint32_t)oid)));
}

static int by_number(const void *a, const void *b)
{
    int64_t x = ((const struct datum *)a)->i, y = ((const struct datum *)b)->i;

    return (x > y) - (x < y);
}

static int by_text(const void *a, const void *b)
{
    return bytes_cmp(((const struct datum *)a)->s, ((const struct datum *)b)->s);
}

static bool wants_name(const struct virtual_wanted *w, const char *name)
{
    struct datum key = {.s = bytes_str(name)};

    if (w->matches != NULL)
        return bytes_starts(key.s, w->prefix) && w->matches(w->arg, key.s);
    return bsearch(&key, w->values, w->n_values, sizeof key, by_text) != NULL;
}

/* Such a name is <schema oid>_<table oid>_<position>_not_null. */
static void add_not_null(struct builder *b, struct bytes name)
{
    const uint8_t *at = memchr(name.ptr, '_', name.len), *end = name.ptr + name.len;
    int64_t oid = 0;

    while (at != NULL && ++at < end && *at >= '0' && *at <= '9' && oid <= UINT32_MAX)
        oid = 10 * oid + (*at - '0');
    add_oid(b, oid);
}

static void add_named(void *arg, const struct named *n)
{
    struct builder *b = arg;
    const struct virtual_wanted *w = b->wanted;

    if ((w->flags & (n->is_part ? KEY_PART_NAME : KEY_NAME)) != 0 &&
        (w->matches == NULL || w->matches(w->arg, bytes_str(n->name))))
        add_sources(b, n->object->id);
}

static void add_name(struct builder *b, struct bytes name)
{
    if (name.len == 0)
        return;
    catalog_each_named(b->catalog, NAME_EQUALS, name, add_named, b);
    if ((b->wanted->flags & KEY_ARRAY_NAME) != 0 && name.ptr[0] == '_')
        catalog_each_named(b->catalog, NAME_EQUALS, bytes_of(name.ptr + 1, name.len - 1), add_named,
                           b);
    if ((b->wanted->flags & KEY_NOT_NULL) != 0)
        add_not_null(b, name);
}

static void add_dependents(struct builder *b, uint32_t id)
{
    for (const struct ref_link *l = refs_to(b->catalog, id); l != NULL; l = l->next)
        *ARRAY_PUSH(b) = l->from;
}

static bool can_narrow(const struct catalog *c, const struct virtual_wanted *w)
{
    if (w->matches != NULL)
        return (w->flags & (KEY_NOT_NULL | KEY_ARRAY_NAME)) == 0;
    if ((w->flags & KEY_DEPENDED_ON) != 0)
        return w->n_values == 1 && catalog_table_by_id(c, pg_id(w->values[0].i)) != NULL &&
               type_by_oid((uint32_t)w->values[0].i) == TYPE_UNKNOWN;
    for (size_t i = 0; (w->flags & KEY_MAY_BE_ZERO) != 0 && i < w->n_values; i++) {
        if (w->values[i].i == 0)
            return false;
    }
    return true;
}

static int by_name(const void *a, const void *b)
{
    const struct object *x = *(const struct object *const *)a;
    const struct object *y = *(const struct object *const *)b;
    int order =
        x->schema != y->schema ? (x->schema < y->schema ? -1 : 1) : strcmp(x->name, y->name);

    return order != 0 ? order : (x->id > y->id) - (x->id < y->id);
}

static const struct virtual_scope *finish(struct builder *b, struct arena *mem)
{
    struct virtual_scope *scope = arena_zalloc(mem, sizeof *scope);

    scope->wanted = *b->wanted;
    scope->objects = arena_alloc(mem, (b->n + 1) * sizeof *scope->objects);
    scope->tables = arena_alloc(mem, (b->n + 1) * sizeof *scope->tables);
    if (b->n > 1)
        qsort(b->items, b->n, sizeof *b->items, by_name);
    for (size_t i = 0; i < b->n; i++) {
        if (i > 0 && b->items[i] == b->items[i - 1])
            continue;
        scope->objects[scope->n_objects++] = b->items[i];
        if (b->items[i]->table != NULL)
            scope->tables[scope->n_tables++] = b->items[i]->table;
    }
    ARRAY_FINI(b);
    return scope;
}

const struct virtual_scope *virtual_scope_of(const struct catalog *c,
                                             const struct virtual_wanted *wanted, struct arena *mem)
{
    struct builder b = {.catalog = c, .wanted = wanted};
    bool oids = (wanted->flags & KEY_OID) != 0;

    if (!can_narrow(c, wanted))
        return NULL;
    if (wanted->n_values > 1)
        qsort(wanted->values, wanted->n_values, sizeof *wanted->values, oids ? by_number : by_text);
    for (size_t i = 0; i < wanted->n_values; i++) {
        if (oids)
            add_oid(&b, wanted->values[i].i);
        else
            add_name(&b, wanted->values[i].s);
    }
    if (wanted->matches != NULL)
        catalog_each_named(c, NAME_STARTS, wanted->prefix, add_named, &b);
    if ((wanted->flags & KEY_DEPENDED_ON) != 0)
        add_dependents(&b, pg_id(wanted->values[0].i));
    return finish(&b, mem);
}

bool scope_has_builtin(const struct virtual_source *from, uint32_t oid, const char *name)
{
    const struct virtual_wanted *w = from->scope != NULL ? &from->scope->wanted : NULL;

    if (w == NULL)
        return true;
    if (w->matches == NULL && w->n_values == 0)
        return false;
    if ((w->flags & KEY_OID) == 0)
        return wants_name(w, name);
    return bsearch(&(struct datum){.i = oid}, w->values, w->n_values, sizeof *w->values,
                   by_number) != NULL;
}
