#include "txn/admin/distance.h"

#include "txn/space_int.h"

int64_t txn_farthest_rtt_ns(const struct txn_space *s)
{
    return atomic_load(&s->farthest_rtt_ns);
}
