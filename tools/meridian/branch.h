/*
 * branch.h - \if, \elif, \else and \endif: which lines of one input count.
 *
 * What is passed over is still read for quotes and commands, and then taken out of the statement that is being typed. Thread: the object's owner.
 */
#ifndef MRD_TOOLS_MERIDIAN_BRANCH_H
#define MRD_TOOLS_MERIDIAN_BRANCH_H

#include "tools/meridian/split.h"

enum { BRANCH_DEPTH_MAX = 64 };

enum branch_state {
    BRANCH_TAKEN,   /* its lines count */
    BRANCH_WAITING, /* none has been taken so far */
    BRANCH_OVER     /* an earlier one was, or the whole \if is passed over */
};

/* Zeroed: outside any \if. */
struct branches {
    struct branch {
        enum branch_state state;
        bool has_else;
        size_t text_len; /* of the statement, where lines began to be passed over */
        int paren_depth;
    } open[BRANCH_DEPTH_MAX];
    size_t n;
};

/* Is it one of the four commands? name: without the backslash. */
bool branch_is_command(const char *name);
/* Carries one out. Returns NULL, or what is wrong; a condition that is no boolean counts as false. */
const char *branch_command(struct branches *b, const char *name, const char *condition,
                           struct split *split);
bool branch_is_active(const struct branches *b);
/* Takes out of the statement what has been passed over. */
void branch_discard(const struct branches *b, struct split *split);

#endif
