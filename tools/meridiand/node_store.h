/*
 * node_store.h - opens a node's store as its flags specify, and keeps it under the configured
 * store key. Thread: the main one.
 */
#ifndef MRD_TOOLS_MERIDIAND_NODE_STORE_H
#define MRD_TOOLS_MERIDIAND_NODE_STORE_H

#include "storage/store.h"
#include "tools/meridiand/options.h"

/* `wiring` has the options that no flag determines: the cache's size, the services and the
 * callbacks. */
enum status node_store_open(const struct options *o, const struct store_options *wiring,
                            struct store **out, struct err *err) MRD_CHECKED;

/* Reads the store keys that `o` names, and changes the store's key to the first one (X3). */
enum status node_store_reload_key(struct store *s, const struct options *o,
                                  struct err *err) MRD_CHECKED;

#endif
