/* Finds the columns, indexes and constraints of a table. */
#include <string.h>

#include "base/check.h"
#include "sql/catalog/catalog_int.h"
#include "sql/catalog/index_collations.h"

int table_column(const struct table *t, const char *name)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (!t->columns[i].hidden && strcmp(t->columns[i].name, name) == 0)
            return (int)i;
    }
    return -1;
}

const struct index *table_index(const struct table *t, const char *name)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (strcmp(t->indexes[i].name, name) == 0)
            return &t->indexes[i];
    }
    return NULL;
}

const struct index *table_index_by_id(const struct table *t, uint32_t id)
{
    for (size_t i = 0; t != NULL && i < t->n_indexes; i++) {
        if (t->indexes[i].id == id)
            return &t->indexes[i];
    }
    return NULL;
}

const struct constraint *table_constraint(const struct table *t, const char *name)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (strcmp(t->constraints[i].name, name) == 0)
            return &t->constraints[i];
    }
    return NULL;
}

const struct constraint *table_constraint_by_id(const struct table *t, uint32_t id)
{
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].id == id)
            return &t->constraints[i];
    }
    return NULL;
}

bool table_has_late_checks(const struct table *t)
{
    if (t->n_references > 0)
        return true;
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i].deferrable)
            return true;
    }
    for (size_t i = 0; i < t->n_constraints; i++) {
        if (t->constraints[i].kind == CONSTRAINT_FOREIGN_KEY)
            return true;
    }
    return false;
}

uint16_t table_column_of_id(const struct table *t, uint32_t id)
{
    uint16_t c = 0;

    while (c < t->n_columns && t->columns[c].id != id)
        c++;
    ASSERT(c < t->n_columns);
    return c;
}

/* Each column once, in any order. An index may have one twice, and then lacks another. */
static bool index_is_over(const struct table *t, const struct index *ix, const uint32_t *columns,
                          size_t n)
{
    for (size_t i = 0; i < n; i++) {
        bool found = false;

        for (size_t k = 0; k < ix->n_parts; k++)
            found |= t->columns[ix->parts[k].column].id == columns[i];
        if (!found)
            return false;
    }
    return ix->n_parts == n;
}

const struct index *table_key_of(const struct table *t, const uint32_t *columns, size_t n)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        const struct index *ix = &t->indexes[i];

        if (ix->unique && !ix->partial && ix->state == INDEX_PUBLIC &&
            index_is_over(t, ix, columns, n) && !index_merges_spellings(ix))
            return ix;
    }
    return NULL;
}

bool table_has_deferrable_key(const struct table *t, const uint32_t *columns, size_t n)
{
    for (size_t i = 0; i < t->n_indexes; i++) {
        if (t->indexes[i].deferrable && t->indexes[i].exclusion == NULL &&
            index_is_over(t, &t->indexes[i], columns, n))
            return true;
    }
    return false;
}

const struct index *table_primary_key(const struct table *t)
{
    const struct index *first = &t->indexes[0];

    if (first->n_parts > 0 && !t->columns[first->parts[0].column].hidden)
        return first;
    for (size_t i = 1; i < t->n_indexes; i++) {
        if (t->indexes[i].declared_primary)
            return &t->indexes[i];
    }
    return NULL;
}

const struct index *table_finding_key(const struct table *t)
{
    const struct index *pk = table_primary_key(t);

    return pk != NULL && pk->deferrable ? NULL : pk;
}

int table_row_id(const struct table *t)
{
    const struct index *first = t->n_indexes > 0 ? &t->indexes[0] : NULL;

    return first != NULL && first->n_parts > 0 && t->columns[first->parts[0].column].hidden
               ? first->parts[0].column
               : -1;
}

bool table_has_computed(const struct table *t)
{
    for (size_t i = 0; i < t->n_columns; i++) {
        if (t->columns[i].computed_sql != NULL)
            return true;
    }
    return false;
}

bool table_column_in_pk(const struct table *t, uint16_t column)
{
    return index_has_part(&t->indexes[0], column);
}
