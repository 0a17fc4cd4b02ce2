/*
 * store_version.h - what a store records about its cluster: the version in force, the minimum
 * version of a binary, and the cluster's id.
 *
 * The record is a row of the engine's `meta` table, so a node knows it without a quorum. Every
 * change is synced before it takes effect. placement/upgrade decides the changes;
 * docs/internals/upgrade.md has the invariants.
 *
 * Thread: any. Calls that take a struct err may block for a sync; the others never block.
 */
#ifndef MRD_STORAGE_STORE_VERSION_H
#define MRD_STORAGE_STORE_VERSION_H

#include "base/cluster_id.h"
#include "base/log.h"
#include "base/version.h"
#include "storage/engine/page_codec.h"

struct engine;
struct rpc_versions;
struct store;
struct store_version;

struct version_state {
    uint32_t in_force, minimum; /* as in struct cluster_version */
    /* The version at which the cluster is about to be bootstrapped, if that is above in_force;
     * otherwise 0. It is set in a new store, and cleared by any peer that has a lower one. */
    uint32_t bootstrap;
    /* The newest finalization that reached this store: its job's id, or 0 for the bootstrap. */
    uint64_t attempt;
    bool attempt_was_reset;
    struct cluster_id id;
};

/* Returns whether an encrypted store may hold replicas in a cluster that is in this state. */
bool version_state_admits_encryption(struct version_state state);

struct store_version *store_version_of(struct store *s);
const struct cluster_version *store_cluster_version(struct store *s);

struct store_version_options {
    struct engine *engine; /* borrowed, as is the logger */
    struct logger *log;
    uint32_t bootstrap;          /* store_options.bootstrap_version */
    enum page_codec compression; /* once FEATURE_LZ4_PAGES is in force; zstd until then */
};

/* Reads the record and writes nothing. ST_REJECT 0A000: this binary cannot run the store. */
enum status store_version_open(const struct store_version_options *opts, struct store_version **out,
                               struct err *err) MRD_CHECKED;
/* Completes the opening, once the store is known to be this node's and has counted this start. */
enum status store_version_start(struct store_version *v, uint64_t incarnation, bool is_new,
                                struct err *err) MRD_CHECKED;
void store_version_close(struct store_version *v); /* accepts NULL */

const struct cluster_version *store_version_current(const struct store_version *v);
struct version_state store_version_state(struct store_version *v);

/* Raises the minimum. ST_REJECT 55000: the attempt is outdated or was reset (U4). */
enum status store_version_raise(struct store_version *v, uint64_t attempt, uint32_t minimum,
                                struct err *err) MRD_CHECKED;
/* Lowers the minimum to the version in force, unless a later attempt has raised it (U4). */
enum status store_version_lower(struct store_version *v, uint64_t attempt,
                                struct err *err) MRD_CHECKED;
/* Puts a committed version in force. An older one changes nothing. */
enum status store_version_activate(struct store_version *v, uint32_t version,
                                   struct err *err) MRD_CHECKED;
enum status store_version_set_id(struct store_version *v, const struct cluster_id *id,
                                 struct err *err) MRD_CHECKED;

/* Returns false while an encrypted store is in a cluster that may still be rolled back to a release
 * without encryption. It must then take no part in consensus (X5). Costs one load. */
bool store_version_admits_replicas(const struct store_version *v);

/* Notes the versions of an admitted peer. They take effect in store_version_catch_up(). */
void store_version_note_peer(struct store_version *v, const struct rpc_versions *peer);
/* Records what peers have announced. It must succeed before anything that they sent is stored
 * (U5). Costs one load if there is nothing new. */
enum status store_version_catch_up(struct store_version *v, struct err *err) MRD_CHECKED;

#endif
