/* wanted.h - which policy is in force for which keys, as SQL's catalog says it. The server hands the driver a source. */
#ifndef MRD_PLACEMENT_WANTED_H
#define MRD_PLACEMENT_WANTED_H

#include "base/arena.h"
#include "placement/core/policy.h"
#include "placement/core/topology.h"

struct wanted_range {
    struct bytes start, end; /* keys as tablets have them; end empty: no end */
    const struct policy *policy;
    const char *object;       /* "table db.t", for people */
    struct bytes owner_start; /* the first key of the table, or database, that has the policy */
};
/* Of ranges by start: how many begin at or below the key; and the policy in force there, or NULL. */
size_t wanted_begun(const struct wanted_range *all, size_t n, struct bytes key);
const struct policy *wanted_at(const struct wanted_range *all, size_t n, struct bytes key);
/* The policy with a residency for keys that the tablet no longer has, but its log may (L13); or NULL. */
const struct policy *wanted_in_log(const struct topology *t, const struct topology_tablet *tb,
                                   const struct wanted_range *all, size_t n);
/* view_check_reachable, for SQL, which has plans of another kind and cannot include view.h. Reorders t's tablets. */
enum status wanted_check_reachable(const struct topology *t, struct wanted_range *keys, size_t n,
                                   const struct policy *p, struct err *err) MRD_CHECKED;

struct wanted_source {
    void *arg;
    /* Ordered by start, no overlap; keys in no range have no policy. All memory is `mem`'s. */
    enum status (*look)(void *arg, struct arena *mem, struct wanted_range **out, size_t *n,
                        struct err *err);
    /* Keys of dropped tables and indexes that had a residency. They have no policy any more, and stay in their regions. By start; one may be a part of another. */
    enum status (*look_left)(void *arg, struct arena *mem, struct wanted_range **out, size_t *n,
                             struct err *err);
};

#endif
