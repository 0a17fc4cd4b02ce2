/*
 * plog.h - the durable Paxos log of a node: rows of the engine's LOG table, and of the
 * segments in front of it (seglog.h).
 *
 * Hides how entries, promises and the store's identity look on disk. A row's key is its kind, then the
 * group and the slot, big-endian, so that a group's entries are neighbours in order. An entry row is: format version,
 * ballot, checksum over slot, ballot, kind and payload, kind, payload. Format 1, which is still read, and written for
 * commands, has no kind.
 *
 * Rows of a write are built in a struct buf by whoever steps Paxos, and written by the log
 * writer. Calls that take an engine concern rows that are never in a segment. Threads: any.
 */
#ifndef MRD_STORAGE_PLOG_H
#define MRD_STORAGE_PLOG_H

#include "base/arena.h"
#include "base/rpc.h"
#include "storage/engine/engine.h"
#include "storage/log/seglog.h"
#include "storage/paxos/paxos.h"

enum {
    PLOG_FORMAT = 1,
    PLOG_FORMAT_KIND = 2,
    PLOG_FORMAT_BORN = 2,   /* of whom a group was made with: also of which it was split off */
    PLOG_FORMAT_STARTS = 2, /* of identities: with numbers of starts; format 1 is still read */
    PLOG_FORMAT_PLACED = 2, /* of nodes: with their locality, where they have said one */
    PLOG_CLUSTER_MAX = 63,
    PLOG_LOCALITY_MAX = 255
};

/* Who this store is. Minted once; the incarnation counts starts, each draws a number (base/lineage.h), and both are
 * synced before they are used. */
struct plog_identity {
    uint8_t uuid[16];
    char cluster[PLOG_CLUSTER_MAX + 1];
    node_id node;
    uint64_t incarnation;
    struct lineage starts;
};

/* Reads the identity, or mints it in an empty store; counts this start, and syncs. A store of another cluster
 * or node is ST_REJECT, one whose log is lost (data without identity) or of another format ST_FATAL. */
enum status plog_identify(struct engine *e, const char *cluster, node_id node,
                          struct plog_identity *out, bool *out_new, struct err *err) MRD_CHECKED;

/* Reads the identity and writes nothing. ST_NOTFOUND: the store has none. */
enum status plog_read_identity(struct engine *e, struct plog_identity *out,
                               struct err *err) MRD_CHECKED;

/* Another node has refused this store as a copy: it must never run again (synced). The node; 0: none has. */
enum status plog_note_refused(struct engine *e, node_id by, struct err *err) MRD_CHECKED;
enum status plog_refused(struct engine *e, node_id *out_by, struct err *err) MRD_CHECKED;

/* Whom a group was made with, none if this store joined it, or it was split off: what is given is written if the group is new here (durable with its
 * first write); otherwise *out, with room for PAXOS_VOTERS_MAX, is what was written then, whatever is configured now. One that was joined
 * may learn later that it was split off. ST_REJECT 53400: too many. */
struct plog_origin {
    const node_id *voters;
    size_t n_voters;
    group_id parent; /* 0: it was not split off */
    slot_no born;    /* which slot of its parent did it */
};
enum status plog_voters(struct engine *e, group_id group, const struct plog_origin *origin,
                        node_id *out, size_t *out_n, struct err *err) MRD_CHECKED;
/* Of which group, and with which slot, this one was split off; 0: it was not. ST_NOTFOUND: it is not known here. */
enum status plog_born(struct engine *e, group_id group, group_id *out_parent, slot_no *out_born,
                      struct err *err) MRD_CHECKED;

/* Which store stands behind a node's number (identities.h). */
struct plog_peer {
    node_id node;
    uint64_t tag;
    struct lineage_start last; /* that was heard of */
};
/* Calls take for each of them. */
enum status plog_peers_load(struct engine *e, void (*take)(void *arg, const struct plog_peer *peer),
                            void *arg, struct err *err) MRD_CHECKED;
void plog_add_peer(struct buf *rows, const struct plog_peer *peer);

/* Where a node is reached, as it said itself (nodes.h). */
#define PLOG_NODE_LEFT UINT64_MAX
struct plog_node {
    node_id node;
    uint64_t
        said; /* in which start of its own (incarnation); PLOG_NODE_LEFT: it has left the cluster */
    char addr[RPC_ADDR_MAX + 1];
    char locality[PLOG_LOCALITY_MAX + 1]; /* empty: it has said none */
};
enum status plog_nodes_load(struct engine *e, void (*take)(void *arg, const struct plog_node *node),
                            void *arg, struct err *err) MRD_CHECKED;
void plog_add_node(struct buf *rows, const struct plog_node *node);

/* What a group finds when it starts: every entry's slot and ballot, payloads left on disk. */
struct plog_state {
    struct paxos_hard hard;
    slot_no first; /* last + 1 if none is stored */
    slot_no last;
    struct ballot before;        /* of slot first - 1 */
    slot_no chosen;              /* was known as chosen; 0: not noted */
    struct paxos_entry *entries; /* owned; payload.ptr NULL, save of configurations */
    size_t n_entries;
    uint64_t bytes;   /* of all payloads */
    struct arena mem; /* of what payloads are there */
};

/* The next group that this store has anything of; 0: the first. ST_NOTFOUND: no more. */
enum status plog_next_group(struct engine *e, group_id after, group_id *out,
                            struct err *err) MRD_CHECKED;

/* Checks every row's checksum, and that no slot is missing (ST_FATAL). Drops rows that a truncation left over. */
enum status plog_load(struct seglog *l, group_id group, struct plog_state *out,
                      struct err *err) MRD_CHECKED;
void plog_state_fini(struct plog_state *s);

/* Entries from..to as far as they are there without a gap, and until max_bytes of payload are exceeded (at
 * least one). *out in mem; an empty payload has a pointer, too. */
enum status plog_read(struct seglog *l, group_id group, slot_no from, slot_no to, size_t max_bytes,
                      struct arena *mem, struct paxos_entry **out, size_t *out_n,
                      struct err *err) MRD_CHECKED;

/* Rows of a write to come: appended to `rows`. */
void plog_add_entry(struct buf *rows, group_id group, const struct paxos_entry *entry);
void plog_add_hard(struct buf *rows, group_id group, const struct paxos_hard *hard);
/* Everything up to there is chosen: noted with whatever is written anyway. */
void plog_add_chosen(struct buf *rows, group_id group, slot_no chosen);
void plog_add_head(struct buf *rows, group_id group, const struct paxos_head *head);
void plog_add_mark(struct buf *rows, uint64_t n); /* something small to sync */
void plog_add_cut(struct buf *rows, group_id group, slot_no from, slot_no to); /* drops entries */
/* Decodes the value of a row of plog_add_head(). Returns false if it is malformed. */
bool plog_parse_head(struct bytes row, struct paxos_head *out);

/* The group's replica here is over: all that there is of it goes, in one transaction. */
enum status plog_forget(struct seglog *l, group_id group, struct err *err) MRD_CHECKED;

/* Drops LOG's entries below `first`: after a write of plog_add_head(first) or more is committed. */
enum status plog_drop_below(struct engine *e, group_id group, slot_no first,
                            struct err *err) MRD_CHECKED;

#endif
