#include "sql/catalog/compatible.h"

#include <string.h>

#include "base/text.h"
#include "sql/catalog/extension.h"
#include "sql/catalog/policy.h"
#include "sql/catalog/trigger.h"
#include "sql/parse/find_word.h"
#include "sql/types/type_enum.h"
#include "sql/types/type_name.h"

bool objects_are_equal(const struct object *a, const struct object *b)
{
    struct buf x = {0}, y = {0};
    bool same;

    object_encode(&x, a);
    object_encode(&y, b);
    same = bytes_eq(buf_bytes(&x), buf_bytes(&y));
    buf_fini(&x);
    buf_fini(&y);
    return same;
}

bool object_is_unchanged(const struct object *was, const struct object *is)
{
    /* Versions share what they have not changed. */
    return was->name == is->name || objects_are_equal(was, is);
}

static bool are_same_versions(const struct object *const *a, const struct object *const *b,
                              size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (a[i]->id != b[i]->id || a[i]->version != b[i]->version)
            return false;
    return true;
}

bool triggers_are_unchanged(const struct catalog *was, const struct catalog *is, uint32_t table)
{
    struct trigger_list a = triggers_of(was, table), b = triggers_of(is, table);

    return a.n == b.n && are_same_versions(a.items, b.items, a.n);
}

bool policies_are_unchanged(const struct catalog *was, const struct catalog *is, uint32_t table)
{
    struct row_policies a = row_policies_of(was, table), b = row_policies_of(is, table);

    return a.n == b.n && are_same_versions(a.items, b.items, a.n);
}

bool enum_is_compatible(const struct enum_def *was, const struct enum_def *is)
{
    size_t n_found = 0;

    for (size_t i = 0; i < is->n_labels && n_found < was->n_labels; i++) {
        const struct enum_label *old = &was->labels[n_found];

        n_found += old->code == is->labels[i].code && old->id == is->labels[i].id;
    }
    return n_found == was->n_labels;
}

const struct column *table_find_column(const struct table *t, uint32_t id)
{
    for (size_t i = 0; i < t->n_columns; i++)
        if (t->columns[i].id == id)
            return &t->columns[i];
    return NULL;
}

bool table_has_reference(const struct table *t, const struct reference *r)
{
    for (size_t i = 0; i < t->n_references; i++)
        if (t->references[i].child == r->child && t->references[i].constraint == r->constraint)
            return true;
    return false;
}

static bool stores_same_values(const struct column *was, const struct column *is)
{
    if (is == NULL)
        return was->computed_sql != NULL; /* only its index has held them */
    return was->type == is->type && was->typmod == is->typmod && was->domain == is->domain &&
           was->domain_items == is->domain_items && was->collation == is->collation &&
           was->since == is->since && (was->missing == NULL) == (is->missing == NULL) &&
           same_text(was->generated_sql, is->generated_sql);
}

/* An empty table is not rewritten for a column that is computed for each row. */
static bool suits_older_rows(const struct column *added)
{
    return added->computed_sql != NULL ||
           (added->generated_sql == NULL && added->identity == IDENTITY_NONE &&
            (added->missing != NULL || (added->default_sql == NULL && added->domain == 0)));
}

/* A write by that name was meant for the column that has it now. */
static bool has_passed_name_on(const struct column *was, const struct table *is)
{
    const struct column *same = table_find_column(is, was->id);

    if (was->hidden || same == NULL || strcmp(same->name, was->name) == 0)
        return false;
    for (size_t i = 0; i < is->n_columns; i++)
        if (!is->columns[i].hidden && strcmp(is->columns[i].name, was->name) == 0)
            return true;
    return false;
}

static bool columns_are_compatible(const struct table *was, const struct table *is)
{
    for (size_t i = 0; i < was->n_columns; i++)
        if (!stores_same_values(&was->columns[i], table_find_column(is, was->columns[i].id)) ||
            has_passed_name_on(&was->columns[i], is))
            return false;
    for (size_t i = 0; i < is->n_columns; i++)
        if (table_find_column(was, is->columns[i].id) == NULL && !suits_older_rows(&is->columns[i]))
            return false;
    return true;
}

/* An index that was never finished may go, as after a failed build. */
static bool indexes_are_compatible(const struct table *was, const struct table *is)
{
    for (size_t i = 0; i < was->n_indexes; i++)
        if (table_index_by_id(is, was->indexes[i].id) == NULL &&
            (was->indexes[i].state == INDEX_PUBLIC || was->rewrite.column != 0))
            return false;
    for (size_t i = 0; i < is->n_indexes; i++)
        if ((is->indexes[i].deferrable || is->indexes[i].exclusion != NULL) &&
            table_index_by_id(was, is->indexes[i].id) == NULL)
            return false;
    return was->indexes[0].id == is->indexes[0].id;
}

bool table_is_compatible(const struct table *was, const struct table *is)
{
    return was->rewrite.column == is->rewrite.column &&
           was->rewrite.first_index == is->rewrite.first_index &&
           (is->rewrite.column == 0 || was->n_indexes == is->n_indexes) &&
           was->n_levels == is->n_levels && was->has_inner == is->has_inner &&
           was->changes == is->changes && /* CS1 */
           was->partition_of == is->partition_of && was->n_bound_changes == is->n_bound_changes &&
           columns_are_compatible(was, is) && indexes_are_compatible(was, is);
}

static bool may_hold_type(const struct catalog *c, const struct column *column, uint32_t type)
{
    uint32_t id = column->domain;

    while (id != 0 && id != type)
        id = catalog_object_by_id(c, id)->domain->over;
    /* A composite value may contain the type. */
    return id == type || type_user_id(column->type) == type || type_is_record(column->type);
}

bool table_may_hold_type(const struct catalog *c, const struct table *t, uint32_t type)
{
    for (size_t i = 0; i < t->n_columns; i++)
        if (may_hold_type(c, &t->columns[i], type))
            return true;
    return false;
}

/* Each type is compared once, because the paths to it can be countless. */
struct type_comparison {
    const struct catalog *was, *is;
    struct uses seen;
    bool by_text; /* labels and objects must have kept their names */
};

static bool keeps_label_names(const struct enum_def *was, const struct enum_def *is)
{
    for (size_t i = 0, k = 0; i < is->n_labels && k < was->n_labels; i++) {
        if (was->labels[k].id == is->labels[i].id &&
            strcmp(was->labels[k++].name, is->labels[i].name) != 0)
            return false;
    }
    return true;
}

static bool shows_name(enum sql_type type)
{
    return type >= TYPE_REGCLASS && type <= TYPE_REGROLE;
}

static bool keeps_index_names(const struct table *was, const struct table *is)
{
    for (size_t i = 0; i < was->n_indexes; i++) {
        const struct index *now = table_index_by_id(is, was->indexes[i].id);

        if (now != NULL && !same_text(was->indexes[i].name, now->name))
            return false;
    }
    return true;
}

static bool keeps_object_names(const struct catalog *was, const struct catalog *is)
{
    for (const struct object *o = was->objects; o < was->objects + was->n_objects; o++) {
        const struct object *now = catalog_is_temp(o->id) ? NULL : catalog_object_by_id(is, o->id);

        if (now == NULL || o->kind == OBJECT_DATABASE)
            continue;
        if (o->schema != now->schema || !same_text(o->name, now->name) ||
            (o->table != NULL && !keeps_index_names(o->table, now->table)))
            return false;
    }
    return true;
}

bool sql_shows_same_names(const struct catalog *was, const struct catalog *is, const char *sql)
{
    static const char *const words[] = {"regclass",     "regtype", "regproc",
                                        "regnamespace", "regrole", "pg_typeof"};

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (sql_text_may_name(sql, words[i]))
            return keeps_object_names(was, is);
    }
    return true;
}

static bool type_is_compatible(struct type_comparison *c, enum sql_type type, uint32_t domain);

static bool fields_are_compatible(struct type_comparison *c, const struct object *old,
                                  const struct object *now)
{
    size_t n, n_now;
    const struct column *a = object_columns(old, &n), *b = object_columns(now, &n_now);
    size_t i = 0, k = 0;

    for (;; i++, k++) {
        while (i < n && a[i].hidden)
            i++;
        while (k < n_now && b[k].hidden)
            k++;
        if (i == n || k == n_now)
            return i == n && k == n_now;
        if (a[i].id != b[k].id || strcmp(a[i].name, b[k].name) != 0 || a[i].type != b[k].type ||
            a[i].typmod != b[k].typmod || a[i].domain != b[k].domain ||
            !type_is_compatible(c, a[i].type, a[i].domain))
            return false;
    }
}

static bool type_is_compatible(struct type_comparison *c, enum sql_type type, uint32_t domain)
{
    const struct catalog *was = c->was, *is = c->is;
    const uint32_t id = domain != 0 ? domain : type_user_id(type);
    const struct extension *e = extension_by_id(type_mark_id(type));
    const struct object *old =
        id != 0 && !catalog_is_temp(id) ? catalog_object_by_id(was, id) : NULL;
    const struct object *now = old != NULL ? catalog_object_by_id(is, id) : NULL;

    if (c->by_text && shows_name(type_is_array(type) ? type_item_of(type) : type) &&
        !keeps_object_names(was, is))
        return false;
    if (old == NULL)
        return extension_installed(was, e) == NULL || extension_installed(is, e) != NULL;
    if (now == NULL)
        return false;
    if (uses_has(&c->seen, id))
        return true;
    uses_add(&c->seen, id);
    if (old->domain != NULL)
        return old->version == now->version &&
               type_is_compatible(c, old->domain->base, old->domain->over);
    if (old->labels == NULL)
        return fields_are_compatible(c, old, now);
    return enum_is_compatible(old->labels, now->labels) &&
           (!c->by_text || keeps_label_names(old->labels, now->labels));
}

static bool compare_type(struct type_comparison c, enum sql_type type, uint32_t domain)
{
    bool are_compatible = type_is_compatible(&c, type, domain);

    uses_fini(&c.seen);
    return are_compatible;
}

bool values_are_compatible(const struct catalog *was, const struct catalog *is, enum sql_type type,
                           uint32_t domain)
{
    return compare_type((struct type_comparison){was, is, {.lists = true}, false}, type, domain);
}

bool values_read_alike(const struct catalog *was, const struct catalog *is, enum sql_type type,
                       uint32_t domain)
{
    return compare_type((struct type_comparison){was, is, {.lists = true}, true}, type, domain);
}

bool partition_has_left(const struct table *was, const struct table *is)
{
    return was->partition_of != 0 && was->partitioning == NULL &&
           (is == NULL || !table_is_compatible(was, is));
}

bool table_has_other_defaults(const struct table *was, const struct table *is)
{
    for (size_t i = 0; i < was->n_columns; i++) {
        const struct column *now = table_find_column(is, was->columns[i].id);

        if (now != NULL && !same_text(was->columns[i].default_sql, now->default_sql))
            return true;
    }
    return false;
}

bool table_has_stricter_security(const struct table *was, const struct table *is)
{
    return (is->row_security && !was->row_security) ||
           (is->force_row_security && !was->force_row_security);
}

static bool rejects_null(const struct column *c)
{
    return c->not_null || c->no_new_null;
}

bool table_needs_catch_up(const struct table *was, const struct table *is)
{
    if (is->n_columns != was->n_columns || is->n_indexes != was->n_indexes)
        return true;
    for (size_t i = 0; i < was->n_indexes; i++)
        if (table_index_by_id(is, was->indexes[i].id) == NULL)
            return true;
    for (size_t i = 0; i < was->n_columns; i++) {
        const struct column *now = table_find_column(is, was->columns[i].id);

        if (now == NULL || (!rejects_null(&was->columns[i]) && rejects_null(now)))
            return true;
    }
    for (size_t i = 0; i < is->n_constraints; i++)
        if (table_constraint_by_id(was, is->constraints[i].id) == NULL)
            return true;
    for (size_t i = 0; i < is->n_references; i++)
        if (!table_has_reference(was, &is->references[i]))
            return true;
    return false;
}
