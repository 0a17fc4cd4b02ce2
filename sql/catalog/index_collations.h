/*
 * index_collations.h - the collations of an index, and the versions that its entries were made by.
 *
 * The key of a part with a collator is a sort key, and the entry's value has the text. Only
 * secondary indexes have such parts, so no row depends on a version of ICU (L2 in
 * docs/internals/collations.md). Immutable values; any thread.
 */
#ifndef MRD_SQL_CATALOG_INDEX_COLLATIONS_H
#define MRD_SQL_CATALOG_INDEX_COLLATIONS_H

#include "sql/catalog/catalog.h"
#include "sql/types/collator.h"

enum { INDEX_LOCALES_MAX = 64 };

/* A collator that orders parts of the index, or that its expressions use. */
struct index_locale {
    const char *locale, *version;
    bool deterministic;
    uint32_t parts; /* bit i: it orders part i */
};

struct index_collations {
    uint32_t declared[CATALOG_KEY_PARTS_MAX]; /* by COLLATE; 0: the part has its column's */
    uint32_t by_bytes;                        /* bit i: part i has a class like text_pattern_ops */
    const struct index_locale *locales;
    size_t n_locales;
    /* The rest is not stored: index_collations_open() sets it for this process. */
    unsigned collators[CATALOG_KEY_PARTS_MAX];
    const struct index_locale *stale; /* one whose version this node lacks; or NULL */
};

void index_collations_open(struct index_collations *io);

/* Returns 0 if the part is ordered by its bytes. */
static inline unsigned index_collator(const struct index *ix, size_t part)
{
    return ix->collations != NULL ? ix->collations->collators[part] : 0;
}

/* L3: this node must neither read nor write such an index. */
static inline bool index_is_stale(const struct index *ix)
{
    return ix->collations != NULL && ix->collations->stale != NULL;
}
/* 55000, for a stale index. */
enum status index_refuse_stale(const struct table *t, const struct index *ix, struct err *err);

uint32_t index_part_collation(const struct table *t, const struct index *ix, size_t part);
/* Returns whether a part is ordered by a collator; by a nondeterministic one. */
bool index_has_sort_keys(const struct index *ix);
bool index_merges_spellings(const struct index *ix);
/* Returns whether some part is the column, and has a sort key in place of its value. */
bool index_has_sort_key_of(const struct index *ix, uint16_t column);
/* Compares the values of a part, which are not NULL, as its keys are compared. */
int index_part_cmp(const struct index *ix, size_t part, const struct datum *a,
                   const struct datum *b);

/* Returns " COLLATE name" if the part's collation is not its column's, and otherwise "". */
struct search_path;
const char *index_collate_text(const struct catalog *c, const struct search_path *path,
                               const struct table *t, const struct index *ix, size_t part,
                               struct arena *mem);

void index_collations_encode(struct buf *out, const struct index *ix);
/* `io` may be NULL if the input is bad. */
void index_collations_decode(struct rd *r, struct arena *mem, struct index *io);

#endif
