/* wanted.h - which policy is in force for which keys, as SQL's catalog says it. The server hands the driver a source. */
#ifndef MRD_PLACEMENT_WANTED_H
#define MRD_PLACEMENT_WANTED_H

#include "base/arena.h"
#include "placement/core/policy.h"
#include "placement/core/topology.h"

struct wanted_range {
    struct bytes start, end; /* keys as tablets have them; end empty: no end */
    const struct policy *policy;
    const char *object; /* "table db.t", for people */
};
/* Of ranges by start: how many begin at or below the key; and the policy in force there, or NULL. */
size_t wanted_begun(const struct wanted_range *all, size_t n, struct bytes key);
const struct policy *wanted_at(const struct wanted_range *all, size_t n, struct bytes key);
/* No residency of these keys keeps them off the node. */
bool wanted_allows(const struct topology *t, const struct wanted_range *w, node_id node);
/* The tablet no longer has these keys, but its log may hold rows of them that were written while it was within their residency (L13). */
bool wanted_is_logged(const struct topology *t, const struct topology_tablet *tb,
                      const struct wanted_range *w);
/* That of the tablet's first key, or else of rows in its log; NULL: it has none. */
const struct policy_list *wanted_residency(const struct topology *t,
                                           const struct topology_tablet *tb,
                                           const struct wanted_range *all, size_t n);
/* view_check_reachable, for SQL, which has plans of another kind and cannot include view.h. Reorders t's tablets. */
enum status wanted_check_reachable(const struct topology *t, struct wanted_range *keys, size_t n,
                                   const struct policy *p, struct err *err) MRD_CHECKED;

struct wanted_source {
    void *arg;
    /* Ordered by start, no overlap; keys in no range have no policy. All memory is `mem`'s. */
    enum status (*look)(void *arg, struct arena *mem, struct wanted_range **out, size_t *n,
                        struct err *err);
};

/* J8: no step adds a replica later than this after the policies that permitted it have changed. */
enum { WANTED_SETTLE_MS = 1000 };

#endif
