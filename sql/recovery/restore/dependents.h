/*
 * dependents.h - what DROP ... CASCADE took along with the restored objects.
 *
 * It is whatever refers to them at the source, directly or not, and is missing today. Thread: any.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_DEPENDENTS_H
#define MRD_SQL_RECOVERY_RESTORE_DEPENDENTS_H

#include "sql/parse/ast.h"
#include "sql/recovery/dump/dump.h"
#include "sql/recovery/restore/spec.h"

enum dependent_kind {
    DEPENDENT_OBJECT, /* a view, materialized view, function or domain */
    DEPENDENT_RULE,   /* a policy or trigger */
    DEPENDENT_DEFAULT,
    DEPENDENT_CONSTRAINT,
    DEPENDENT_DOMAIN_CHECK,
    DEPENDENT_INDEX,
    DEPENDENT_MEMBERSHIP, /* in a publication */
    DEPENDENT_ATTACHMENT, /* of a restored partition to a table in use */
    DEPENDENT_LOST        /* it cannot be restored, such as a column, whose rows have changed */
};

/* The objects are the source's. */
struct dependent {
    enum dependent_kind kind;
    const struct object
        *object;              /* the dependent, or the object or publication that it is part of */
    const struct object *now; /* today's counterpart of that; NULL for DEPENDENT_OBJECT */
    const struct object
        *item;            /* the rule, the member of the publication, or the partition; else NULL */
    size_t at;            /* the position of a column, constraint or index */
    bool is_index;        /* also if it is lost */
    bool is_whole;        /* it is `object` itself, also if that is lost */
    const char *shown;    /* "policy p of table public.t" */
    const char *why_lost; /* may be NULL */
    struct qual_name
        renamed; /* today's name of `object` if that differs; of a publication, always */
    const struct catalog *found_in; /* the catalog of `now` */
};

struct dependents {
    struct dependent *items;
    size_t n;
};

/* Lists them in mem, apart from what the request restores. */
struct dependents restore_find_dependents(const struct restore_spec *r, const struct catalog *then,
                                          const struct catalog *now, struct arena *mem);
/* Would creating its parent's index create this index of a partition too? */
bool dependent_index_is_inherited(const struct catalog *then, const struct table *t,
                                  const struct index *ix);
/* Returns the name of a policy or trigger. */
const char *dependent_rule_name(const struct object *rule);
/* Says that it is not restored, and why if that is known. */
const char *dependent_warning(const struct dependent *d, struct arena *mem);
/* Could the request's role add it by itself? */
bool dependent_is_allowed(const struct dependent *d, const struct restore_spec *r,
                          const struct catalog *then, const struct catalog *now, struct arena *mem);
/* Do the names of its statements mean the same in the later catalog `now`, and may it be added? */
bool dependent_holds(const struct dependent *d, const struct restore_spec *r,
                     const struct catalog *then, const struct catalog *now, struct arena *mem);
/* Returns the statements that add a dependent to its object again, in o->mem. `o` has the source's
 * catalog. NULL for DEPENDENT_OBJECT and DEPENDENT_LOST. */
const char *dependent_sql(const struct dependent *d, const struct dump_options *o);
/* Once those have run, partitions have inherited triggers, indexes and foreign keys anew. Returns
 * the statements that give these their own states, names, comments and options again, and an
 * attached partition the defaults of today, in mem. `env` resolves names in `now`. */
const char *dependent_partitions_sql(const struct dependent *d, const struct restore_spec *r,
                                     const struct catalog *then, const struct catalog *now,
                                     const struct func_env *env, struct arena *mem);
/* Returns the object of today to which the parts of `was` are added, or NULL. */
const struct object *dependent_counterpart(const struct restore_spec *r, const struct catalog *then,
                                           const struct catalog *now, const struct object *was,
                                           struct arena *mem);

/* Returns today's object with the name and kind of one at the source, or NULL. A function must also
 * have the same arguments. */
const struct object *restore_namesake(const struct catalog *then, const struct object *o,
                                      const struct catalog *now, struct arena *mem);
/* In one cluster: the object itself, or else its namesake if that is of its pedigree, or NULL. */
const struct object *restore_continuation(const struct catalog *then, const struct object *o,
                                          const struct catalog *now, struct arena *mem);

#endif
