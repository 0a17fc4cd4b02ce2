/*
 * uses.h - which rows of the catalog a piece of work has looked up: objects, and names that are not there.
 *
 * What was found by a plan decides which schema changes it waits for (txn_schema_lease); what a schema change has found is what it locks
 * (sql/ddl/ddl_claim.c). The lookups of catalog.h note it themselves (catalog_watched), so that no caller can forget to. Who walks over a snapshot's
 * arrays is not seen: a query that does says catalog_note_all(); a change need not, as whoever makes something depend on an object has looked that up.
 *
 * Threads: each set, and each watch with its snapshots, belongs to one.
 */
#ifndef MRD_SQL_CATALOG_USES_H
#define MRD_SQL_CATALOG_USES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "txn/core/scope.h"

/* An object is named by its id, a name by a hash above all ids. */
typedef uint64_t catalog_row;
catalog_row row_of_name(uint32_t schema, const char *name);
static inline bool row_is_name(catalog_row row)
{
    return row > UINT32_MAX;
}

static inline uint32_t row_schema(catalog_row name)
{
    return (uint32_t)(name >> 32) - 1;
}

/* Zeroed it is empty. */
struct uses {
    struct schema_scope scope;
    bool all;          /* anything may have been looked at */
    bool grown;        /* scope or all; for the owner to clear */
    bool lists;        /* keeps the rows, too: */
    catalog_row *rows; /* each once; owned */
    size_t n, cap;
    size_t *slots; /* a hash table with 2 * cap entries: indexes into `rows` plus 1, or 0; owned */
};

void uses_add(struct uses *u, catalog_row row);
bool uses_has(const struct uses *u, catalog_row row); /* of one that lists */
/* Of the other's scope; its rows are not listed. */
void uses_join(struct uses *u, const struct uses *other);
void uses_clear(struct uses *u);
void uses_fini(struct uses *u);
/* For txn_schema_lease(). */
static inline const struct schema_scope *uses_scope(const struct uses *u)
{
    return u->all ? NULL : &u->scope;
}

void uses_add_all(struct uses *u);

/* Where the lookups in a watched snapshot are noted at the moment; NULL: nowhere. */
struct watch {
    struct uses *into;
};
/* Returns where they went until now, which the caller puts back. */
static inline struct uses *watch_into(struct watch *w, struct uses *u)
{
    struct uses *before = w->into;

    w->into = u;
    return before;
}

#endif
