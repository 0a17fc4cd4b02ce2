/*
 * regex_dissect.h - divides a match among the groups of its pattern, as PostgreSQL does.
 *
 * A backtracking matcher takes the first way that leads to the end of the match. POSIX gives each
 * subexpression, from the left and from the outside, as much text as the rest of the pattern
 * allows. So the pattern's outline is walked from the top, and a matcher without groups tells where
 * its parts can end.
 *
 * Thread: that of the call.
 */
#ifndef MRD_SQL_REGEX_DISSECT_H
#define MRD_SQL_REGEX_DISSECT_H

#include "sql/func/regex_syntax.h"

#define REGEX_UNSET SIZE_MAX /* the position of a group that took no part in the match */

enum {
    REGEX_EXCERPTS_PER_PART = 4,
    REGEX_DISSECTED_MAX =
        1000 /* groups and backreferences, each of which is a level of recursion */
};

/* A stretch of the outline's text, as a pattern of its own. */
struct regex_excerpt {
    size_t id; /* below REGEX_EXCERPTS_PER_PART times the number of parts */
    size_t begin, end;
    int min, max; /* how often it is repeated */
};

/* The positions from `least` to `most` at which a match that begins at `from` can end. */
struct regex_ends {
    size_t from, least, most;
    bool wants_first;
    uint8_t *all; /* NULL, or zeroed room for a bit for each position from `from` on */
    size_t found; /* the last one, or the first; REGEX_UNSET if there is none */
};

struct regex_dissection {
    const struct regex_part *parts;
    struct regex_traits traits;
    struct bytes text;
    size_t *groups; /* room for two positions for each group, and for the whole match */
    enum status (*find_ends)(void *arg, const struct regex_excerpt *e, struct regex_ends *io);
    void *arg;
};

/* Fills in d->groups. ST_NOTFOUND if no division satisfies the backreferences. */
enum status regex_dissect(const struct regex_dissection *d, size_t from, size_t to) MRD_CHECKED;
/* The same for the preferred match that begins at `from` and ends no later than `most`. */
enum status regex_dissect_best(const struct regex_dissection *d, size_t from,
                               size_t most) MRD_CHECKED;

/* Returns how many bytes at the beginning of `text` repeat `group`, or REGEX_UNSET. */
size_t regex_repeats(struct bytes group, struct bytes text, uint32_t flags);

#endif
