/*
 * request_kinds.h - the kinds of request from a gateway to a leader, and their properties.
 *
 * A kind's number is sent to other nodes: add new kinds at the end, with a row in request_kinds.c.
 */
#ifndef MRD_TXN_RPC_REQUEST_KINDS_H
#define MRD_TXN_RPC_REQUEST_KINDS_H

#include <stdbool.h>

enum request_kind {
    REQUEST_GET = 1,
    REQUEST_GETS, /* many keys */
    REQUEST_SCAN,
    REQUEST_LOCK,
    REQUEST_COMMIT,
    REQUEST_OUTCOME,
    REQUEST_LEASE,  /* of the schema */
    REQUEST_CLOSE,  /* everything at or below t is applied at the leader */
    REQUEST_DIGEST, /* of any replica */
    REQUEST_CHOSEN, /* what was read is chosen; asked on the leader's own node only */
    REQUEST_WHERE,  /* which tablet holds the key; of any node */
    REQUEST_VOTE,   /* of a group that was only read; as what follows: txn/commit/commit_many.c */
    REQUEST_PREPARE,
    REQUEST_FATE,
    REQUEST_DECIDE,
    REQUEST_KNOWN,
    REQUEST_SPLIT,  /* of the tablet that holds the key, there */
    REQUEST_TABLET, /* what its leader knows of the tablet that holds the key */
    REQUEST_FREEZE, /* as what follows: of the tablets that meet at the key, the right one */
    REQUEST_THAW,
    REQUEST_MERGE, /* the left one */
    REQUEST_VOID,
    REQUEST_VALIDATE,    /* what was read at t */
    REQUEST_INTENTS,     /* commit.writes, ahead of the commit */
    REQUEST_POINT,       /* how far must a replica have applied to be read at t? */
    REQUEST_REACHED,     /* the replica here can be read at t; on this node only */
    REQUEST_STANDS,      /* the transaction still has its locks in the group */
    REQUEST_GATEWAYS,    /* each that has a lease of the schema was heard of since t */
    REQUEST_ERASE,       /* of any replica: keys that died at t; t 0: its old log */
    REQUEST_SWEEP,       /* likewise, but they may stay in its log */
    REQUEST_SCANS,       /* the first slice of many scans */
    REQUEST_LOCK_KEYS,   /* the existence of many rows, exclusively */
    REQUEST_CARRIED,     /* where has a split taken the locks of this epoch? */
    REQUEST_STAGE,       /* as INTENTS, but pipelined; `number` is the generation */
    REQUEST_CHANGES,     /* the changes of a span from a position on (txn/changes/) */
    REQUEST_CACHE_LEASE, /* a read lease for a client cache (txn/cache/) */
    REQUEST_UNLOCK,      /* releases the locks that were taken since a savepoint */
    REQUEST_KIND_END
};

enum request_property {
    KIND_READS = 1 << 0,           /* returns rows */
    KIND_LOCKS = 1 << 1,           /* the transaction may hold locks in the tablet afterwards */
    KIND_WRITES = 1 << 2,          /* carries writes */
    KIND_LARGE = 1 << 3,           /* reads much, or is rare and does much work */
    KIND_ANY_REPLICA = 1 << 4,     /* needs no leader */
    KIND_NAMES_PART = 1 << 5,      /* carries a participant of a distributed commit */
    KIND_NAMES_GENERATION = 1 << 6 /* carries the tablet's generation */
};

/* False for a number that is no kind. */
bool request_kind_has(enum request_kind kind, enum request_property property);
/* Returns its name in traces, or "unknown". */
const char *request_kind_name(enum request_kind kind);

#endif
