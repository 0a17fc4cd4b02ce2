/*
 * survivor.h - the store of a stopped node, opened to read what it knows without a quorum.
 *
 * The store recovers as it does at a start, and then applies the entries that its log records as
 * chosen. All of that happens in a copy-on-write overlay, so promises, entries, rows and the
 * store's identity stay as they were (docs/internals/recovery.md, G1 and G2).
 * Thread: one at a time.
 */
#ifndef MRD_STORAGE_SURVIVOR_H
#define MRD_STORAGE_SURVIVOR_H

#include "storage/store.h"

struct survivor;

/* Borrows `disk`, the engine of the stopped node. 55000 if no node has ever run on it. */
enum status survivor_open(struct engine *disk, struct survivor **out, struct err *err) MRD_CHECKED;
void survivor_close(struct survivor *s);

node_id survivor_node(const struct survivor *s);
const char *survivor_cluster_name(const struct survivor *s);
/* The replayed store. It has no threads, and must not be started or proposed to. */
struct store *survivor_store(struct survivor *s);
/* The last configuration in the log of one of its groups; without members if there is none. */
struct paxos_config survivor_members(struct group *g);

/* Durably marks the store so that no node starts on it again. This is the only write to `disk`. */
enum status survivor_bar(struct survivor *s, struct err *err) MRD_CHECKED;
/* True after survivor_bar, and for a store that the cluster has rejected as a stale copy. */
bool survivor_is_barred(const struct survivor *s);

#endif
