/*
 * regex_match.h - compiles and matches regular expressions: the wrapper around PCRE2.
 *
 * PCRE2 has two matchers. The backtracking one is fast and finds groups, but can need exponential
 * time and memory in proportion to the text. The DFA one needs neither, and sees all matches that
 * begin at one position, of which PostgreSQL takes the longest or the shortest; but it knows no
 * groups and no backreferences. Each is used where the other would fail.
 *
 * The library's memory counts against the budget of the arena that a call is given (53200). Every
 * match obeys cancellation and statement_timeout. Thread: a struct func_regex belongs to one.
 */
#ifndef MRD_SQL_REGEX_MATCH_H
#define MRD_SQL_REGEX_MATCH_H

#include "sql/func/func.h"
#include "sql/func/regex_dissect.h"

enum { REGEX_GROUPS_MAX = 32 }; /* whose positions can be asked for, including the whole match */

/* The use of one pattern during one function call. */
struct regex {
    struct func_regex *compiled; /* the session's cache, or `temporary` */
    struct func_regex *temporary;
    struct regex_traits traits;
    const struct func_env *env;
    struct arena *mem;
    uint64_t work;
    struct err *err; /* of all calls */
};

/* Compiles a pattern unless the session has just used it. 2201B, 0A000, 53200. regex_close() must
 * follow in any case. */
enum status regex_open(struct regex *re, const struct func_env *env, struct bytes pattern,
                       uint32_t flags, struct arena *mem, struct err *err) MRD_CHECKED;
void regex_close(struct regex *re); /* zeroed memory is fine */

/* Does any part of the text match? 54000 if a pattern with backreferences takes too many steps. */
enum status regex_test(struct regex *re, struct bytes text, bool *out) MRD_CHECKED;
/* Finds the first match at or after `from`, and stores where it begins and ends in at[0] and
 * at[1]. ST_NOTFOUND if there is none. */
enum status regex_find(struct regex *re, struct bytes text, size_t from,
                       size_t at[2 * REGEX_GROUPS_MAX]) MRD_CHECKED;
/* Adds the positions of the groups to a match that regex_find() has stored in `at`. */
enum status regex_find_groups(struct regex *re, struct bytes text,
                              size_t at[2 * REGEX_GROUPS_MAX]) MRD_CHECKED;

#endif
