/*
 * node_store.h - opens a node's store as its flags specify. Thread: the main one.
 */
#ifndef MRD_TOOLS_MERIDIAND_NODE_STORE_H
#define MRD_TOOLS_MERIDIAND_NODE_STORE_H

#include "storage/store.h"
#include "tools/meridiand/options.h"

/* `wiring` has the options that no flag determines: the cache's size, the services and the
 * callbacks. */
enum status node_store_open(const struct options *o, const struct store_options *wiring,
                            struct store **out, struct err *err) MRD_CHECKED;

#endif
