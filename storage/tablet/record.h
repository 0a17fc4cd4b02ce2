/*
 * record.h - the commands that a group's log carries, as bytes and as structs.
 *
 * A slot's payload is a batch: u8 format version, varint count, then that many records, each varint
 * length and body. Apply follows the format version of the payload, never the binary's. Decoding input
 * from a disk or a wire is checked. Pure functions.
 */
#ifndef MRD_STORAGE_RECORD_H
#define MRD_STORAGE_RECORD_H

#include "base/arena.h"
#include "base/bytes.h"
#include "base/ids.h"
#include "base/status.h"

enum { RECORD_FORMAT = 1, RECORD_WRITES_MAX_BYTES = 12 * 1024 * 1024 };

/* Far above any clock, and far enough from the edge that sums with durations cannot overflow. */
#define RECORD_TS_MAX (TSTAMP_MAX / 2)

enum record_kind {
    RECORD_COMMIT = 1, /* a one-group transaction: id, ts, until, flags, writes */
    RECORD_ABORT,      /* tombstone of an id: a later commit of it is refused */
    RECORD_CAP,        /* schema leases may be given up to ts_arg */
    RECORD_CLOSE,      /* carries only a timestamp: nothing at or below it will be written */
    /* A part of a transaction over several groups (xacts.h): id, part, since. */
    RECORD_PREPARE, /* its anchors, until, flags, writes; ts: its versions will lie at or above it */
    RECORD_DECIDE, /* ts_arg: it is committed, with that timestamp; 0: it never will be, also if it is not known here */
    RECORD_KNOWN,  /* all parts have logged that it is committed */
    RECORD_SPLIT, /* the keys from `at` on are another group's: alone in its slot, as what follows (tablet_merge.c) */
    RECORD_FREEZE, /* the left neighbour, in `generation`, may take it in: nothing but THAW comes behind it */
    RECORD_THAW, /* ... or has not */
    RECORD_VOID, /* the left neighbour leaves `generation`: it takes nobody in that was frozen for that */
    RECORD_MERGE,       /* it takes in `child`, frozen in its slot `frozen` for `generation` */
    RECORD_SPLIT_ASKED, /* as SPLIT, and the border stays (tablet_range.stays) */
    RECORD_INTENTS, /* writes of a large transaction that go ahead of its commit (intents.h): id, number, writes */
    RECORD_FORGO, /* those of id will not be committed, unless a COMMIT or PREPARE came first */
    RECORD_LOCKS /* `locks`, the last words of a leader that hands over: group_last_words. Applying it changes nothing */
};

/* The first byte of an INTENTS record whose writes are compressed (FEATURE_COMPRESSED_INTENTS). */
enum { RECORD_COMPRESSED_INTENTS = 17 };

enum record_flags {
    RECORD_SCHEMA = 1 /* the commit changes the schema: the schema's `from` becomes ts */
};

/* What went ahead of a COMMIT or PREPARE. */
struct record_ahead {
    struct txn_id id;
    uint32_t last,
        count; /* of its parts here: the highest number, and how many there are; 0: nothing went ahead */
};

struct record_write {
    struct bytes key;
    struct bytes value;
    bool tombstone;
    struct bytes moved; /* the row that was here has this key from now on; empty: nobody says so */
    bool tracked;       /* the version is listed in the change index (mvcc_changes.h) */
};

struct record {
    enum record_kind kind;
    struct txn_id id;
    tstamp ts; /* strictly increasing along a group's log */
    tstamp
        until; /* COMMIT, PREPARE: s >= until is refused (schema lease, votes); TSTAMP_MAX none */
    tstamp ts_arg;             /* CAP, DECIDE */
    struct record_ahead ahead; /* COMMIT, PREPARE */
    uint32_t number;           /* INTENTS: rises, from 1 on */
    uint32_t part;
    tstamp since;         /* PREPARE, DECIDE, KNOWN */
    struct bytes anchors; /* PREPARE: one key for each part, in order: record_anchor */
    struct txn_id
        alias; /* PREPARE: the id under which clients know the transaction; start 0: another part says it */
    uint32_t flags;
    struct bytes at; /* SPLIT */
    group_id child;
    uint64_t generation;  /* FREEZE to MERGE */
    slot_no frozen;       /* MERGE */
    struct bytes members; /* MERGE: of the other group: record_put_members */
    struct bytes
        config; /* SPLIT to MERGE: the group's members, as tablet_base.config. Its worker appends it to the body */
    struct bytes locks;                /* LOCKS: as the floor above has it */
    const struct record_write *writes; /* in order of key */
    size_t n_writes;
    /* INTENTS: the writes as record_compress() leaves them, or empty. Such a record is decoded
     * without `writes`, which a replica needs only when it resolves them. */
    struct bytes compressed;
    struct bytes first, last; /* INTENTS, when decoded: the bounds of its keys */
};

enum { RECORD_PARTS_MAX = 1024 };
/* Anchors as bytes, and back. */
void record_put_anchors(struct buf *out, const struct bytes *keys, size_t n);
/* The short form (T51) has the number of participants, the first anchor and one other, which
 * record_anchor() returns for every participant but the first. It needs FEATURE_SHORT_ANCHORS. */
void record_put_short_anchors(struct buf *out, size_t n, struct bytes first, struct bytes other);
bool record_anchors_are_short(struct bytes anchors);
bool record_anchors_are_good(struct bytes anchors);
size_t record_n_anchors(struct bytes anchors);
struct bytes record_anchor(struct bytes anchors, size_t i);
/* Returns a reader of the keys, for rd_bytes(). */
struct rd record_anchor_keys(struct bytes anchors);
/* The nodes of a group as bytes: varint count, then u32 each. */
void record_put_members(struct buf *out, const node_id *nodes, size_t n);

void record_encode(struct buf *out, const struct record *rec); /* body only */
tstamp record_ts(struct bytes body); /* its timestamp alone; 0: malformed */
/* What the encoded commit, or part of one, writes to `key`, into its bytes. ST_NOTFOUND: nothing. Looks at one write after the other. */
enum status record_find(struct bytes body, struct bytes key, struct record_write *out) MRD_CHECKED;
enum status record_decode(struct bytes body, struct arena *mem, struct record *out,
                          struct err *err) MRD_CHECKED;

/* Appends the compressed form of at least one write. Returns whether it is the shorter one. */
bool record_compress(struct buf *out, const struct record_write *writes, size_t n_writes);
/* Sets the writes of a decoded record, if they are compressed. */
enum status record_decompress(struct record *io, struct arena *mem, struct err *err) MRD_CHECKED;

bool record_changes_range(uint8_t kind);      /* SPLIT and what stands behind it */
bool record_is_alone(struct bytes payload);   /* a payload that is one of those, and nothing else */
bool record_wants_rest(struct bytes payload); /* ... and takes keys away from its tablet */
/* Walks a payload: next body, ST_NOTFOUND at the end, ST_FATAL if malformed or of an unknown version. */
struct record_walk {
    struct rd rd;
    uint64_t left;
    uint8_t format;
};
enum status record_walk_begin(struct record_walk *w, struct bytes payload,
                              struct err *err) MRD_CHECKED;
enum status record_walk_next(struct record_walk *w, struct bytes *out_body,
                             struct err *err) MRD_CHECKED;
void record_batch_begin(struct buf *out, uint64_t count);
void record_batch_add(struct buf *out, struct bytes body);

#endif
