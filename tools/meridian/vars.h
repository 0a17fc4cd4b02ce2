/*
 * vars.h - the shell's variables, and how text names them. Thread: the object's owner.
 */
#ifndef MRD_TOOLS_MERIDIAN_VARS_H
#define MRD_TOOLS_MERIDIAN_VARS_H

#include "base/bytes.h"

/* One of a list in the order of the names; the empty list is NULL. */
struct var {
    struct var *next;
    char *name, *value;
};

void vars_free(struct var *vars);
/* A value of NULL takes the variable away. False: that is no name. */
bool vars_set(struct var **vars, const char *name, const char *value);
/* If `at` begins with :name, :'name' or :"name" of a variable that there is, appends its value (as it is, as a
 * literal, as an identifier) and returns how many characters named it. Otherwise 0. */
size_t vars_expand(const struct var *vars, const char *at, struct buf *out);

/* true, false, yes, no or a beginning of these; on, off, 1, 0; in any case. False: it is none of them. */
bool vars_read_boolean(const char *value, bool *out);

#endif
