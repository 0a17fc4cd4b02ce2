/*
 * span_share.h - estimates how a tablet's bytes are spread over its keys. Thread: any.
 */
#ifndef MRD_STORAGE_SPAN_SHARE_H
#define MRD_STORAGE_SPAN_SHARE_H

#include "base/bytes.h"

struct tablet;

/* Returns the fraction of the tablet's bytes in [start, end), within about 3% of the whole.
 * Returns a negative number if the replica has not measured its current keys yet. */
double tablet_span_share(struct tablet *t, struct bytes start, struct bytes end);

#endif
