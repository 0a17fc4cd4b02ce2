/*
 * policies.h - row-level security as the binder hands it to the executor and to schema changes.
 *
 * Conditions that hide rows are in rte.policies. Those that raise an error are here.
 * Pure functions.
 */
#ifndef MRD_SQL_BIND_POLICIES_H
#define MRD_SQL_BIND_POLICIES_H

#include "sql/bind/bind.h"

/* A condition over one row, in a frame whose slot i is column i. NULL counts as false. */
struct policy_check {
    const char *name; /* of a restrictive policy; NULL: all permissive ones together */
    struct bx *cond;
    struct policy_check *next;
};

enum policy_point {
    CHECK_INSERTED,     /* a new row */
    CHECK_UPDATED,      /* the new version of a row */
    CHECK_CONFLICT,     /* the row that ON CONFLICT DO UPDATE meets, before its WHERE */
    CHECK_MERGE_UPDATE, /* the row that MERGE is about to update */
    CHECK_MERGE_DELETE,
    N_POLICY_POINTS
};

struct policy_checks {
    struct policy_check *at[N_POLICY_POINTS];
};

/* Checks a condition of CREATE or ALTER POLICY, and returns it as the catalog stores it. */
enum status bind_new_policy_condition(const struct bind_options *opts, const struct object *table,
                                      struct expr *condition, const struct view_def **out,
                                      struct err *err) MRD_CHECKED;

#endif
