/*
 * text_rules.h - the edition of those built-in functions whose results have been corrected.
 *
 * Keys and generated columns hold results of lower(), of the order of citext and of other immutable
 * functions, so a cluster keeps its edition until they have been rebuilt. The catalog records it
 * (sql/catalog/rules_in_force.h). Comparisons and key codes have no environment, so each thread
 * carries the edition, and sets it when it takes a catalog. See docs/internals/upgrade.md.
 */
#ifndef MRD_SQL_TYPES_TEXT_RULES_H
#define MRD_SQL_TYPES_TEXT_RULES_H

#include <stdbool.h>

/* The numbers are stored. */
enum text_rules {
    TEXT_RULES_NONE = 0,     /* of a catalog that was never written */
    TEXT_RULES_ORIGINAL = 1, /* those of releases 0.1.0 and 0.2.0 */
    TEXT_RULES_CORRECTED = 2,
    /* Adds collations, the classes and cases of regular expressions, and overloads by domain. */
    TEXT_RULES_COLLATED = 3,
    /* Adds PostgreSQL's choice of the groups of a match, and its comparison of tsquery. */
    TEXT_RULES_DISSECTED = 4
};
#define TEXT_RULES_LATEST TEXT_RULES_DISSECTED /* a thread begins with these */

extern _Thread_local enum text_rules thread_text_rules;

static inline enum text_rules text_rules_now(void)
{
    return thread_text_rules;
}

static inline bool text_rules_are_corrected(void)
{
    return thread_text_rules >= TEXT_RULES_CORRECTED;
}

static inline bool text_rules_are_collated(void)
{
    return thread_text_rules >= TEXT_RULES_COLLATED;
}

static inline bool text_rules_are_dissected(void)
{
    return thread_text_rules >= TEXT_RULES_DISSECTED;
}

/* Sets this thread's rules, unless they are TEXT_RULES_NONE. Returns those that it had. */
static inline enum text_rules text_rules_use(enum text_rules rules)
{
    enum text_rules before = thread_text_rules;

    if (rules != TEXT_RULES_NONE)
        thread_text_rules = rules;
    return before;
}

#endif
