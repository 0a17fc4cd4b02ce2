/*
 * statement.h - all tokens of one statement other than INSERT, and a cursor over them.
 *
 * After the first syntax error the cursor stays at the end, so a parser checks once, with
 * statement_status(). Thread: the owner's.
 */
#ifndef MRD_TOOLS_IMPORT_STATEMENT_H
#define MRD_TOOLS_IMPORT_STATEMENT_H

#include "base/arena.h"
#include "base/array.h"
#include "tools/import/lexer.h"

struct statement {
    struct arena mem; /* the tokens' text */
    struct {
        ARRAY_OF(struct token)
    } tokens; /* the last one is the delimiter or the end of the input */
    size_t at;
    const char *expected; /* what was missing at the first syntax error, or NULL */
    int64_t error_line;
};

void statement_init(struct statement *s);
void statement_fini(struct statement *s);
/* Reads from the lexer's current token to the delimiter or the end of the input. */
enum status statement_read(struct statement *s, struct lexer *lx, struct err *err);
enum status statement_status(const struct statement *s, struct err *err);

const struct token *statement_peek(const struct statement *s, size_t ahead);
const struct token *statement_take(struct statement *s);
bool statement_ended(const struct statement *s);
/* Consumes the blank-separated keywords and symbols of `phrase`, if they all come next. */
bool statement_accept(struct statement *s, const char *phrase);
void statement_expect(struct statement *s, const char *phrase);
/* Whether the next token is one of the blank-separated keywords of `list`. */
bool statement_at_any(const struct statement *s, const char *list);
void statement_fail(struct statement *s, const char *expected);
/* Skips one token, or a whole group in parentheses. */
void statement_skip(struct statement *s);
/* Consumes a name or a string, and returns a copy in `mem`. Returns "" after an error. */
const char *statement_name(struct statement *s, struct arena *mem);
/* The same for a name that may be qualified by a database, which is dropped. */
const char *statement_object_name(struct statement *s, struct arena *mem);
/* Consumes a non-negative integer. Larger values than `max` are returned as `max`. */
int64_t statement_number(struct statement *s, int64_t max);

#endif
