/*
 * fingerprint.h - identifies statements that differ only in their constants.
 *
 * The fingerprint is a hash of the tokens. Constants and parameters all count as the same token. Of
 * IN (constant, ...), ARRAY[constant, ...] and VALUES (...), ... only the first item counts. A
 * column's position, as in ORDER BY 1, is no constant, and the word in SET app.key = word is one.
 * The hash does not depend on the grammar's token numbers, so all releases agree on it. Pure
 * functions.
 */
#ifndef MRD_SQL_FINGERPRINT_H
#define MRD_SQL_FINGERPRINT_H

#include "sql/parse/lex.h"

/* Zeroed memory is the state before a statement's first token. */
struct fingerprint {
    uint64_t hash;
    uint64_t key_lists; /* bit n: depth n is in a list of keys, such as that of ORDER BY */
    int previous[2];    /* kinds of the last two tokens that counted, the latest first */
    int depth;          /* open brackets */
    int list_depth;     /* depth of the commas of the current list */
    enum { LIST_NONE, LIST_OF_CONSTANTS, LIST_OF_ROWS } list;
    bool skipping; /* past the first item of that list */
    enum {
        SETTING_NONE,
        SETTING_NEVER, /* the statement has an UPDATE, whose SET names columns */
        SETTING_NAME,
        SETTING_DOTTED_NAME,
        SETTING_VALUE,
        SETTING_AFTER_VALUE
    } setting; /* where the next token is in SET name = value, ... */
};

/* Adds the next token of `text`. Returns false if the token does not count. */
bool fingerprint_add(struct fingerprint *f, struct bytes text, const struct token *t);
/* Returns the fingerprint of one statement, for text that the grammar does not read. */
uint64_t fingerprint_of(struct bytes statement, struct arena *mem);

/* Appends the statement with $1, $2 ... for its constants and parameters, and without comments.
 * Stops before the first token that would exceed max_len bytes. */
void fingerprint_normalize(struct bytes statement, size_t max_len, struct buf *out);

#endif
