/*
 * upgrade_int.h - what the files of placement/upgrade share.
 */
#ifndef MRD_PLACEMENT_UPGRADE_UPGRADE_INT_H
#define MRD_PLACEMENT_UPGRADE_UPGRADE_INT_H

#include "placement/upgrade/upgrade.h"
#include "storage/cluster/store_version.h"

#define FINALIZE_KIND "finalization"

struct upgrade {
    struct upgrade_options o;
    struct store_version *local; /* borrowed */
    bool stop;                   /* set with __atomic; cancels the transactions of a round */
};

/* upgrade_poll.c: one request to every node. */

/* Bytes on the wire. */
enum version_op { VERSION_OP_STATUS = 1, VERSION_OP_RAISE, VERSION_OP_LOWER, VERSION_OP_ACTIVATE };
enum version_result { VERSION_DONE, VERSION_REFUSED, VERSION_FAILED };

struct version_request {
    enum version_op op;
    uint64_t attempt; /* the job's id, or 0 for the bootstrap */
    uint32_t version;
};

struct poll_reply {
    struct node_version is;
    /* Valid if it answers. A release without versions refuses all but STATUS and LOWER. */
    enum version_result result;
    const char *problem;
};

struct version_poll {
    struct poll_reply *replies; /* ordered by node */
    size_t n;
    /* A node that was not asked, although this or another node knows it by now; 0: none (U3). */
    node_id unasked, unasked_known_to;
};

/* The result is in `mem`. */
struct version_poll upgrade_poll(struct upgrade *u, struct version_request request,
                                 struct arena *mem);
/* Returns ST_OK if every node has carried out the request. Otherwise it names a node that has not:
 * ST_REJECT if that refuses, ST_RETRY if a repetition may succeed. */
enum status version_poll_check(const struct version_poll *poll, uint32_t version,
                               struct err *err) MRD_CHECKED;

/* finalize_job.c */

void finalize_register(struct upgrade *u);
enum status finalize_create(struct upgrade *u, struct txn *t, uint32_t version, uint64_t *out_id,
                            struct err *err) MRD_CHECKED;

/* The version row and the newest finalization, as one transaction sees them. */
struct finalize_state {
    uint32_t version;
    uint64_t job;    /* 0: none is remembered */
    uint32_t target; /* the version that the job finalizes */
    bool is_active, is_cancelling;
};
enum status finalize_read(struct txn *t, enum txn_lock lock, struct finalize_state *out,
                          struct err *err) MRD_CHECKED;
/* The same in a read-only transaction of its own. */
enum status finalize_look(struct upgrade *u, const struct txn_patience *how,
                          struct finalize_state *out, struct err *err) MRD_CHECKED;

#endif
