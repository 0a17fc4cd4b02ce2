/*
 * identities.h - which store stands behind each node's number, and which start of it was heard last, as this one remembers it.
 *
 * A node's promises live in its store. A store that was wiped, or another one under the same number, has forgotten
 * them: its votes must never count with those of the old one. Every bundle says which store it comes from (a tag made of
 * its uuid); the first one that is heard under a number is remembered durably, and no other one is listened to under that
 * number again. It is told so, and stops.
 *
 * A copy of a store has its tag, and has forgotten what was promised since. So a bundle also says from which start of
 * the store it comes, and a new start from which ones it descends (base/lineage.h): one that does not know of the last
 * start that was heard here is refused. worker_greet.c has the whole of it.
 *
 * The cluster has a tag as well, made of those who founded it: nodes that were started without --join by mistake found
 * another one, which must not mix with this one, whatever its name and whomever it was told to meet.
 *
 * Threads: the worker's, and before it starts; what takes no batch, and identity_hears apart: any.
 */
#ifndef MRD_STORAGE_IDENTITIES_H
#define MRD_STORAGE_IDENTITIES_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/lineage.h"
#include "base/status.h"

struct engine;
struct identities;
struct log_batch;
struct plog_identity;

enum { IDENTITY_CLUSTER = 0 }; /* the number under which the cluster's tag stands */

/* Reads what was remembered. */
enum status identity_open(struct engine *e, const struct plog_identity *own,
                          struct identities **out, struct err *err) MRD_CHECKED;
void identity_close(struct identities *k); /* NULL is fine */

/* This store is of the cluster that these founded; n 0: it joins, and takes the first one that it hears of. */
void identity_found(struct identities *k, const node_id *founders, size_t n);

uint64_t identity_own_tag(const struct identities *k);
const struct lineage *identity_own_starts(const struct identities *k);
uint64_t identity_cluster(struct identities *k); /* 0: not known yet */
/* Returns true if this store has ever heard the store of another node. */
bool identity_knows_a_peer(struct identities *k);
/* True: it is the one that we know under this number, or nothing was known or said. */
bool identity_may_be(struct identities *k, node_id node, uint64_t tag);
/* Does a start descend from the one that was heard last? */
enum lineage_verdict identity_judge(struct identities *k, node_id node,
                                    const struct lineage *starts);

enum identity_heard {
    IDENTITY_LAST,    /* the last start that was heard; that is durable */
    IDENTITY_WRITTEN, /* the same, but a sync is to come */
    IDENTITY_OTHER
};
enum identity_heard identity_hears(struct identities *k, node_id node, uint64_t tag,
                                   uint64_t start);
bool identity_is(const struct identities *k, node_id node, uint64_t tag); /* known, and the one */
/* The start of this node that is remembered durably; 0: none. */
uint64_t identity_last_heard(const struct identities *k, node_id node);

/* From now on that is what is known under the number; in the batch. False: IDENTITY_MAX nodes are known. */
bool identity_remember(struct identities *k, node_id node, uint64_t tag, struct lineage_start last,
                       struct log_batch *batch);
/* No start of this store is heard any more: it has lost what it had promised here. */
void identity_bar(struct identities *k, node_id node, struct log_batch *batch);
/* A copy of this node's store was refused, and no other start was heard since. For people. */
void identity_note_refused(struct identities *k, node_id node);
bool identity_was_refused(struct identities *k, node_id node);

#endif
