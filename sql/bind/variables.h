/*
 * variables.h - how the binder resolves the variables of a PL/pgSQL function.
 *
 * A variable becomes a parameter whose number is the variable's slot, so a plan reads the values
 * where the interpreter keeps them. Thread: the session's.
 */
#ifndef MRD_SQL_BIND_VARIABLES_H
#define MRD_SQL_BIND_VARIABLES_H

#include "sql/types/datum.h"
#include "sql/types/type_decl.h"

/* The meaning of a name that fits both a column and a variable. */
enum name_conflict { NAME_CONFLICT_ERROR, NAME_CONFLICT_USE_VARIABLE, NAME_CONFLICT_USE_COLUMN };

struct bind_variable {
    unsigned slot;
    enum sql_type type;
    int32_t typmod;
    uint32_t rows_of;          /* the table or view whose row type it has; or 0 */
    const struct datum *value; /* the current value, which tells the fields of other records */
    struct type_decl decl;
};

struct bind_variables {
    /* Looks up names[0], or the label names[0] and the variable names[1]. Returns the number of
     * names that it has consumed, or 0. `$1` is an ordinary name. */
    int (*find)(void *arg, const char *const *names, int n, struct bind_variable *out);
    /* Reports that the plan reads the variable, and depends on its type. */
    void (*use)(void *arg, unsigned slot);
    void *arg;
    enum name_conflict on_conflict;
    const struct object *trigger; /* the one whose transition tables are visible; or NULL */
};

#endif
