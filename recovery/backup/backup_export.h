/*
 * backup_export.h - the requests in which a node exports or digests spans of its replicas.
 *
 * The node works through the spans in order. It stops at the first failure, when its file is full,
 * or after BACKUP_EXPORT_S, and reports how far it got. An export writes at most one file.
 */
#ifndef MRD_RECOVERY_BACKUP_BACKUP_EXPORT_H
#define MRD_RECOVERY_BACKUP_BACKUP_EXPORT_H

#include "recovery/backup/backups_int.h"

enum {
    BACKUP_EXPORT_S = 4,
    /* The versions of one key in one backup, before compression. A file ends only between keys. */
    BACKUP_KEY_VERSIONS_BYTES = 256 << 20
};

struct backup_export_request {
    enum backup_request kind; /* EXPORT or DIGEST */
    const char *destination, *cluster_id;
    const char *region;           /* of the destination's entry */
    tstamp from, to;              /* as in struct mvcc_export */
    const struct key_span *spans; /* ascending and disjoint */
    size_t n_spans;
    bool urgent; /* it has the first claim on the node's rate, and runs at normal CPU priority */
};

struct backup_export_reply {
    size_t n_complete;    /* spans that are done */
    struct bytes reached; /* how far the next span is done, if there is one */
    enum status st;       /* ST_OK, or why the next span failed there */
    struct err err;
    struct bytes piece; /* the file or the digests (backup_pieces.h); empty if nothing was done */
};

void backup_export_encode(struct buf *out, const struct backup_export_request *request);
/* Points into the payload. Returns false if it is malformed. */
bool backup_export_decode_reply(struct bytes payload, node_id node,
                                struct backup_export_reply *out);

#endif
