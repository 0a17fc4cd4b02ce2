/*
 * load_hot.h - finds a key that receives most of a tablet's requests. Thread: any.
 */
#ifndef MRD_TXN_LOAD_HOT_H
#define MRD_TXN_LOAD_HOT_H

#include "txn/core/load.h"

/* If one key makes up more than half of the last window's sample, copies it into mem and returns
 * its estimated requests per second. Otherwise returns 0. */
uint64_t load_hot_key(struct load *l, struct arena *mem, struct bytes *out_key);

#endif
