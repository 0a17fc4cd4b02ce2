/*
 * txn.h - one ordered, transactional, multi-version key space: all that sql ever sees of the house.
 *
 * Hides groups, leaders, locks, timestamps and messages. Serializable and externally consistent: if one
 * commit is acknowledged before another transaction begins, its timestamp is smaller. Read-write transactions lock
 * key ranges at the leader (shared, exclusive; the oldest first), buffer their writes here, and read their
 * own writes. Read-only transactions take no lock: they read at a timestamp.
 *
 * Threads: a txn belongs to one session thread at a time; calls may block that thread (lock waits, messages,
 * clock). A read whose replica is on this node runs on the caller's thread. txn_space is shared by all.
 *
 * Errors: ST_ABORT 40001 the transaction was wounded or lost its leader: roll back and run it again;
 * ST_RETRY 40001/57P03 nothing was done; ST_UNKNOWN 40003 commit in doubt even after asking by id (only when
 * no leader could be reached for op_timeout); ST_REJECT the request is at fault.
 */
#ifndef MRD_TXN_TXN_H
#define MRD_TXN_TXN_H

#include <stdbool.h>

#include "base/arena.h"
#include "base/ids.h"
#include "base/metrics.h"
#include "base/rpc.h"
#include "base/status.h"
#include "storage/mvcc/mvcc.h"
#include "timesvc/tt.h"
#include "txn/commit/proof.h"
#include "txn/core/load.h"
#include "txn/core/scope.h"
#include "txn/core/wants.h"

enum { TXN_SCHEMA_LEASE_MS = 8000 };

struct store;
struct txn_space;
struct txn;
struct txn_local;
struct txn_hand;

enum {
    TXN_WRITES_MAX_BYTES =
        1024 * 1024 * 1024,                  /* keys and values of one transaction; more is 54000 */
    TXN_VALUE_MAX_BYTES = 8 * 1024 * 1024,   /* a longer value is stored in pieces (T47) */
    TXN_VALUE_SLACK_BYTES = 2 * 1024 * 1024, /* see txn_allow_slack() */
    TXN_LOCKS_MAX =
        100000, /* ranges that one transaction has locked, and some hundred keys count as one; more is 53400 */
    TXN_IDLE_TIMEOUT_S = 10, /* silence of a gateway after which the leader drops its transaction */
    TXN_NAME_S = 10,
    TXN_KEY_MAX = 8 * 1024,
    TXN_GETS_MAX = 128,         /* keys of one txn_get_many */
    TXN_FILTER_MAX = 16 * 1024, /* bytes of a scan's filter; a longer one stays at the gateway */
    TXN_CATALOG_GROUP = 1       /* whose tablet holds the first keys, the catalog's among them */
};

/* Filters of scans that come from other nodes, as bytes that only the floor above understands. */
struct txn_filters {
    /* NULL: malformed, or not known here. */
    void *(*open)(struct bytes packed);
    /* False: the gateway surely does not want the row. As txn_scan_options.filter otherwise. */
    bool (*wants)(void *filter, struct bytes key, struct bytes value);
    void (*close)(void *filter);
    /* Returns the filter's txn_scan_options.skip, which takes the filter as its argument, or NULL
     * if it has none. May be NULL itself. */
    mvcc_skip_fn *(*skip_of)(void *filter);
};

/* Likewise, what makes one summary of many rows where they lie: partial aggregates. One is opened for each slice, on any thread; it must not block. */
enum txn_reduced {
    TXN_ROW_TAKEN,      /* into the summary, or it is not wanted at all */
    TXN_ROW_TAKEN_LAST, /* ... and the summary is large enough */
    TXN_ROW_LEFT        /* the summary is as it was: the row is filtered and sent as any other */
};
struct txn_reducers {
    /* NULL: malformed, or not known here. */
    void *(*open)(struct bytes packed);
    enum txn_reduced (*add)(void *reducer, struct bytes key, struct bytes value);
    /* Of all that was taken; asked for once, and good until the reducer is closed. */
    struct bytes (*summary)(void *reducer);
    void (*close)(void *reducer);
};

struct txn_space_options {
    node_id node;
    struct store *store; /* borrowed, as all below */
    struct rpc *rpc;
    struct tt *tt;
    struct logger *log;
    struct metrics *metrics;
    struct faults *faults;
    int64_t op_timeout_ns; /* how long an operation looks for a leader before it fails; 0: 10 s */
    /* How long schema leases last, the same on all nodes; 0: TXN_SCHEMA_LEASE_MS, the least. All but 4 s of it the catalog's tablet may be without a
     * leader, and nobody else notices; all of it a schema change may wait for a node that is silent. */
    int64_t schema_lease_ns;
    int64_t lease_ns; /* as the store's; 0: 2 s */
    /* Gets a record of each commit at this gateway (proof.h); NULL: none is made. */
    const struct proof_taker *proofs;
    const struct txn_filters *filters; /* NULL: none is known, and rows leave whole */
    /* NULL: none is known. Scans do not read ahead then either, and the space has no threads for them. */
    const struct txn_reducers *reducers;
    struct load_options load;
    /* Memory for own writes that a transaction may have; the rest goes to the engine (wbuf.h). 0: 4 MiB */
    size_t writes_memory;
    /* In a commit with more participants, only the first lists them all (T51). 0: 64 */
    size_t listed_parts_max;
    /* The simulator: no threads and no rpc, see txn_step.h; NULL. */
    const struct txn_hand *hand;
};

/* Registers its rpc types and its group upcalls: before store_start. */
enum status txn_space_open(const struct txn_space_options *opts, struct txn_space **out,
                           struct err *err) MRD_CHECKED;
void txn_space_stop(struct txn_space *s);  /* no new work; wakes all waits */
void txn_space_close(struct txn_space *s); /* after rpc_close and store_stop */

enum txn_mode { TXN_READ_WRITE, TXN_READ_ONLY };
enum txn_lock {
    TXN_LOCK_NONE,  /* read-only transactions */
    TXN_LOCK_LOOSE, /* read-write: as txn_snapshot_ts() has it, whatever comes of it; only to find rows that are locked afterwards */
    TXN_LOCK_LATE,  /* SERIALIZABLE: likewise, but the commit locks and checks it (late_reads.h) */
    TXN_LOCK_PLAIN, /* as the isolation level has it: see txn_snapshot */
    TXN_LOCK_SHARED,    /* must stay as it is until the transaction ends */
    TXN_LOCK_EXCLUSIVE, /* SELECT FOR UPDATE, reads before writes */
    /* These four need txn_can_await() (row_locks.h). They wait for a transaction that is writing the
     * key, but not for one that has only locked it, and return its newest version. */
    TXN_LOCK_AWAIT,         /* keeps no lock */
    TXN_LOCK_AWAIT_DELETER, /* likewise, but waits for all except those who keep the row's keys */
    TXN_LOCK_IF_ABSENT,     /* locks the key only if it is missing */
    TXN_LOCK_NEW_KEY,       /* for a key that is expected to be missing: may lock it either way */
    /* txn_get_many. KEY_SHARE: the key must stay there, whatever its value becomes; KEY_UPDATE keeps such locks out, and is wanted
     * by whoever takes the key away, or will have nobody refer to it (foreign keys). */
    TXN_LOCK_KEY_SHARE,
    TXN_LOCK_KEY_UPDATE,
    /* txn_get_many and txn_lock_rows: EXCLUSIVE and KEY_UPDATE at once, of whoever deletes a row to which others may refer, or locks it FOR UPDATE. */
    TXN_LOCK_ROW_AND_KEY
};
/* Of plain reads. The two weaker ones are snapshot isolation as PostgreSQL has it: what is locked and written is safe, what was only read is not. */
enum txn_isolation { TXN_SERIALIZABLE, TXN_REPEATABLE_READ, TXN_READ_COMMITTED };

struct txn_options {
    enum txn_mode mode;
    enum txn_isolation isolation;
    tstamp read_ts;   /* READ_ONLY: exact timestamp; 0 is strong (now().latest) */
    tstamp age;       /* READ_WRITE: start time of the first attempt, kept across retries; 0: now */
    struct txn_id id; /* READ_WRITE: the caller's own id, for idempotent commit; start 0: minted */
    int64_t deadline_mono_ns; /* of each operation; 0: op_timeout from the operation's start */
    const bool *cancel;       /* set by another thread to interrupt waits (57014); may be NULL */
    /* What earlier attempts wanted to write: read, and added to. The caller's, until the transaction is freed. NULL: nothing. */
    struct wants *wants;
};

/* Who asks outside a transaction waits for op_timeout at most, and no longer than this. `how` may be NULL wherever it is asked
 * for. */
struct txn_patience {
    int64_t deadline_mono_ns; /* 0: none */
    const bool *cancel;       /* as in txn_options */
};

/* The newest time at which this node can read all that it holds of [start, end) by itself, an empty end being above all; 0: it holds nothing of it. Tablets
 * that are not written for a while bring it back. */
tstamp txn_nearest(struct txn_space *s, struct bytes start, struct bytes end);

enum status txn_begin(struct txn_space *s, const struct txn_options *opts, struct txn **out,
                      struct err *err) MRD_CHECKED;
struct txn_id txn_id_of(const struct txn *t);
tstamp txn_read_ts(struct txn *t); /* READ_ONLY: its timestamp, chosen at begin */

/* Of an attempt that follows a failure, before its first read: locks the hot keys of txn_options.wants, in their order (T25). They are only a
 * guess, so one that is not to be had within TXN_PRECLAIM_S, or the lock timeout, is done without, and so are those behind it. From then on a shared lock of a key
 * that is among the wants at all is an exclusive one. */
enum { TXN_PRECLAIM_S = 3 };
enum status txn_preclaim(struct txn *t, struct err *err) MRD_CHECKED;

/*
 * A read-write transaction's plain reads see the state of this moment from now on, and neither lock nor wait for locks. READ_COMMITTED: each call takes
 * a new moment; the others keep their first one, and a SERIALIZABLE transaction that locks already goes on locking. Before the first
 * call plain reads take shared locks. ST_RETRY: the schema that was set does not hold for this moment; set the present one, and ask again.
 */
enum status txn_snapshot(struct txn *t, struct err *err) MRD_CHECKED;
/* SERIALIZABLE, and about to read with TXN_LOCK_LOOSE: at this moment. ST_RETRY as above. */
enum status txn_look(struct txn *t, struct err *err) MRD_CHECKED;
enum txn_isolation txn_isolation_of(const struct txn *t);
tstamp txn_moment(const struct txn *t); /* of its reads with TXN_LOCK_LOOSE */
/* The moment, to return to for a cursor that was opened then; 0: there is none. */
tstamp txn_snapshot_ts(const struct txn *t);
void txn_snapshot_use(struct txn *t, tstamp ts);
/* From now on plain reads of a SERIALIZABLE transaction lock. What it has read before is locked now; ST_ABORT if it has changed since. Done by whatever
 * writes or locks; worth a call before a statement that reads and writes. Nothing for the other levels. */
enum status txn_validate(struct txn *t, struct err *err) MRD_CHECKED;

/* Keys of one session: those that begin with this byte stay on this node (local.h), and no other node or session knows of them. They are read
 * and written as all others, also by transactions that are read-only, and are committed or not with their transaction, by
 * txn_commit_wait; where that ends in doubt, they are not. One open transaction at a time uses the store, from txn_use_local on. */
struct txn_local *txn_local_new(uint8_t first, size_t memory_max);
void txn_local_free(struct txn_local *l); /* NULL is fine */
void txn_use_local(struct txn *t, struct txn_local *l);
/* Deletes the keys in [start, end), which are such. */
enum status txn_clear_local(struct txn *t, struct bytes start, struct bytes end,
                            struct err *err) MRD_CHECKED;
/* Values in [start, end), in order of key, as the open transaction has left them. */
enum status txn_local_each(const struct txn_local *l, struct bytes start, struct bytes end,
                           void (*fn)(void *arg, struct bytes value), void *arg,
                           struct err *err) MRD_CHECKED;

/* Hears of each read and lock of a transaction, on its thread: which tablet answered (0: not known), after how many calls to other nodes. */
struct txn_meter {
    void (*note)(void *arg, group_id tablet, unsigned n_calls); /* NULL: nobody listens */
    void *arg;
};
/* Returns the one that was in use. */
struct txn_meter txn_use_meter(struct txn *t, struct txn_meter meter);

/*
 * A private range: it is empty, and nobody else reads or writes there unless this transaction commits; if it does not, nobody ever will (T27). Its keys
 * are read and written as all others, but take no locks, and do not count against TXN_WRITES_MAX_BYTES: they are committed ahead, in batches. Only while a
 * savepoint is set that is younger than the range are they buffered as others are. Who goes back to an older one has given up the range. A scan lies
 * within one such range, or outside of all.
 *
 * Before the first batch the transaction locks `guard`, and commits a row `note`, which its own commit deletes. So whoever holds the lock on the guard and
 * finds the note knows that the range is abandoned, and should forget it (txn_forget_range). All guards lie in one tablet. A batch that cannot be committed
 * ends the transaction, in whichever call that is noticed.
 */
struct txn_private {
    struct bytes start, end; /* copied, as all others */
    struct bytes note, value;
    struct bytes guard;
};
void txn_make_private(struct txn *t, const struct txn_private *range);
/* Replaces the value of the note of the private range at `key`, unless that is committed already. */
void txn_set_private_note(struct txn *t, struct bytes key, struct bytes value);
bool txn_is_private(const struct txn *t, struct bytes key);

/* Reads. Values are copied into mem. ST_NOTFOUND: no such key. Own writes are seen. *out_ts (may be NULL) is the
 * version's commit timestamp, 0 for an own write. */
enum status txn_get(struct txn *t, struct bytes key, enum txn_lock lock, struct arena *mem,
                    struct bytes *out_value, tstamp *out_ts, struct err *err) MRD_CHECKED;

/* As txn_get for each of 1..TXN_GETS_MAX items, which ascend by key: one question for all of them. Values come in slices:
 * *out_n items, at least one, are answered; ask again for the rest. A missing key is no error. */
enum status txn_get_many(struct txn *t, struct mvcc_item *items, size_t n, enum txn_lock lock,
                         struct arena *mem, size_t *out_n, struct err *err) MRD_CHECKED;

/* Likewise, for rows that the snapshot shows: their newest versions, locked. Others are neither found nor locked; so are rows that somebody else has locked, if
 * they are to be skipped. FAILS: then 55P03. */
enum txn_patience_for_locks { TXN_WAITS, TXN_SKIPS, TXN_FAILS };
struct txn_locking {
    enum txn_lock lock;
    enum txn_patience_for_locks wait;
    tstamp at;       /* instead of the snapshot; 0: the snapshot */
    bool only_locks; /* the rows will not be written, so TXN_LOCK_AWAIT need not wait for them */
    bool keeps_keys; /* they will only be updated, and not in a unique key */
};
/* With KEY_SHARE only that the row has its key is locked, and the version is that of the snapshot.
 * item.moved: the row has been given that key, at item.ts. If that is after the snapshot, it can be locked there, `at` item.ts.
 * With TXN_SKIPS it is the row's own key if the row was deleted at item.ts.
 * At the weak levels a row that has left its key is not found, even if another has taken it (T35). */
enum status txn_lock_rows(struct txn *t, struct mvcc_item *items, size_t n,
                          const struct txn_locking *how, struct arena *mem, size_t *out_n,
                          struct err *err) MRD_CHECKED;

/* Scans [start, end) in order, in slices; own writes are merged in. limit 0: none; otherwise a hint of how
 * many rows will be wanted. With a lock, the part of the range that was read is locked. */
struct txn_scan;
struct txn_scan_options {
    struct bytes start, end; /* borrowed until txn_scan_open returns */
    bool reverse;
    bool newest; /* sees all own writes, whatever view is in use */
    enum txn_lock lock;
    uint64_t limit;
    /* Pushed down: false drops a row before it is copied. Runs on any thread, must not block; NULL none. */
    bool (*filter)(void *arg, struct bytes key, struct bytes value);
    void *filter_arg;
    /* Names spans in which `filter` rejects every key, so that the scan can seek past them. They
     * are locked like the rest. Called with filter_arg, as `filter` is. NULL: none. */
    mvcc_skip_fn *skip;
    /* The same, or a part of it, for a leader on another node (txn_filters): asked for when one is to be asked, and good until the scan is closed.
     * What comes from there is filtered here as well. NULL, or empty bytes: rows come whole. */
    struct bytes (*filter_packed)(void *arg);
    /* Of a scan that goes forward, without a limit, and that one slice does not answer (T28): */
    /* Tablets that are still to come may be read meanwhile, by other threads, where it takes no locks. They ask the packed filter.
     * A run of small tablets may also be locked at once (T45). */
    bool read_ahead;
    /* Rows may come as summaries instead (txn_reducers), each row in exactly one way. Asked with filter_arg before each slice; the bytes are good until
     * the scan is closed. Empty: no more summaries are wanted, though some may still come. NULL: none ever does. */
    struct bytes (*reducer_packed)(void *arg);
};
enum status txn_scan_open(struct txn *t, const struct txn_scan_options *opts, struct txn_scan **out,
                          struct err *err) MRD_CHECKED;
/* ST_OK: key and value are good until the next call; an empty key: the value is a summary. ST_NOTFOUND: the end. */
enum status txn_scan_next(struct txn_scan *sc, struct bytes *out_key, struct bytes *out_value,
                          struct err *err) MRD_CHECKED;
/* Returns the commit timestamp of the last row, as txn_get() does. */
tstamp txn_scan_row_ts(const struct txn_scan *sc);
/* An upper bound of the memory that it holds for fetched rows. */
size_t txn_scan_bytes(const struct txn_scan *sc);
/* Drops what other threads have read ahead for it, and starts no more of that. */
void txn_scan_stop_read_ahead(struct txn_scan *sc);
void txn_scan_close(struct txn_scan *sc); /* NULL is fine; before the transaction ends */

/* Takes locks without reading. */
enum status txn_lock_key(struct txn *t, struct bytes key, enum txn_lock lock,
                         struct err *err) MRD_CHECKED;

/* Writes are buffered; the last one of a key wins. Keys are locked exclusively at the latest at commit. */
enum status txn_put(struct txn *t, struct bytes key, struct bytes value,
                    struct err *err) MRD_CHECKED;
enum status txn_delete(struct txn *t, struct bytes key, struct err *err) MRD_CHECKED;
/* Likewise, and whoever waits for the row learns that it is to be found under `to` (txn_lock_rows). */
enum status txn_move(struct txn *t, struct bytes key, struct bytes to, struct err *err) MRD_CHECKED;

/* Nothing refers to the keys in [start, end) any more: from this commit on nobody may read or write them. Their rows go, on
 * every replica, once no read may ask for what was before. */
enum status txn_forget_range(struct txn *t, struct bytes start, struct bytes end,
                             struct err *err) MRD_CHECKED;
/* Old versions in [start, end) can be read for so long, counted from when this commits; 0: as long as the stores were told. Ranges that were given one
 * do not overlap. KEEP_LONGEST: as long as the longest of the others. */
enum { TXN_HISTORY_MAX_S = 7 * 24 * 3600, TXN_KEEP_LONGEST = -1 };
enum status txn_keep_history(struct txn *t, struct bytes start, struct bytes end, int64_t ns,
                             struct err *err) MRD_CHECKED;
/* What stands of that: a note for each range, at most n_max, by key. A note may be deleted (txn_delete) once it is older than
 * the history that is kept, a tenth of that, and some seconds, and txn_vacate has succeeded. */
struct txn_note {
    struct bytes key;
    struct bytes start, end; /* of the range */
    tstamp since;            /* about */
    int64_t history_ns;      /* what txn_keep_history has said of it; 0: nothing */
};
enum status txn_forgotten(struct txn *t, enum txn_lock lock, size_t n_max, struct arena *mem,
                          struct txn_note **out, size_t *out_n, struct err *err) MRD_CHECKED;

/* All that txn_keep_history has said, into mem. Takes no lock. */
struct keep_range;
enum status txn_histories(struct txn *t, struct arena *mem, const struct keep_range **out,
                          size_t *out_n, struct err *err) MRD_CHECKED;
/* It is small, and helps to give room back, as dropping a range does, which says so by itself: it is committed while disks are low
 * and other writes are refused with 53100, out of the reserve that each store keeps. */
void txn_frees_room(struct txn *t);
/* It is a part of work that will end, and goes as fast as it can: what it reads and writes is no load for which tablets are split or leaders move. */
void txn_in_background(struct txn *t);
/* Lets its values exceed their limit by the slack. A restored row includes the defaults of columns
 * that were added after it was stored. */
void txn_allow_slack(struct txn *t);

/* What it has written in [start, end) and not gone back over, by key, in mem; deletions too. Asks nobody, locks nothing. */
struct txn_write {
    struct bytes key, value;
    bool deletes;
};
enum status txn_written(struct txn *t, struct bytes start, struct bytes end, struct arena *mem,
                        struct txn_write **out, size_t *out_n, struct err *err) MRD_CHECKED;

/* A view: own writes as they were when it was opened, for a cursor that is read on while its transaction writes. Reads
 * and scans opened between use(view) and use(0) see the own writes of then; all others see every one. Close what is
 * open before the transaction ends. A view that was opened before there was a transaction is TXN_VIEW_EMPTY. */
enum { TXN_VIEW_EMPTY = 1 };
uint64_t txn_view_open(struct txn *t);
void txn_view_use(struct txn *t, uint64_t view);
void txn_view_close(struct txn *t, uint64_t view);
/* Whatever view is in use: as txn_get, of what is there now; and whether the transaction has written the key since the view was
 * opened. For statements that write while they read through a view. Since TXN_VIEW_EMPTY every private key counts as written. */
enum status txn_get_newest(struct txn *t, struct bytes key, enum txn_lock lock, struct arena *mem,
                           struct bytes *out_value, struct err *err) MRD_CHECKED;
enum status txn_wrote_since(struct txn *t, uint64_t view, struct bytes key, bool *out,
                            struct err *err) MRD_CHECKED;

/* Savepoints, one inside the other, numbered from 1. Who goes back to one undoes the own writes made since; locks stay, and so
 * does all that was read. Scans and views that were opened since must be closed before. */
size_t txn_savepoint(struct txn *t);
void txn_release(struct txn *t, size_t savepoint); /* forgets it, and those set after it */
/* Forgets those set after it. ST_ABORT: the transaction has lost its locks, and cannot go on from there. */
enum status txn_rollback_to(struct txn *t, size_t savepoint, struct err *err) MRD_CHECKED;

/* Must be called before anything that was read leaves to the client, the end of a result and errors included: waits until
 * the newest version met, deletions too, has surely passed, and looks whether all that was read stood together (ST_ABORT: locks were lost). txn_commit_wait
 * does it itself. Nearly always returns at once. */
enum status txn_answer(struct txn *t, struct err *err) MRD_CHECKED;

/* From now on operations, waits for locks included, give up at this mono_now() time with ST_RETRY 57P03; 0: they wait
 * as long as there is a leader. A commit gives up, and can be cancelled, as long as it has proposed nothing; afterwards its
 * outcome is waited for. */
void txn_set_deadline(struct txn *t, int64_t deadline_mono_ns);
/* Each wait for a lock ends after so long with ST_REJECT 55P03; 0: none does. At another node's leader up to a tick later. */
void txn_set_lock_timeout(struct txn *t, int64_t timeout_ns);

struct txn_schema_lease;
/* The lease that the transaction was planned under. Commit refuses s >= until (ST_ABORT 40001). False: it is read-only, and over, as the lease is not good
 * for its timestamp; whoever takes one anew may begin another. */
bool txn_set_schema(struct txn *t, const struct txn_schema_lease *lease);
/* The schema has changed while an operation waited for a lock, or while a commit that waits sent its writes: `renew` looks whether the transaction can go on under the new one, and calls txn_set_schema. ST_OK: then the
 * operation goes on, too. On the caller's thread. Never set: such a transaction is over. */
void txn_on_schema(struct txn *t, enum status (*renew)(void *arg, struct err *err), void *arg);

/* Asynchronous commit: `done` runs once, on any thread, also before this returns. ST_OK: durable on a majority,
 * and its timestamp has passed on a majority of clocks. The txn may be freed after done. */
struct txn_done {
    void (*fn)(void *arg, enum status st, tstamp commit_ts, const struct err *err);
    void *arg;
};
void txn_commit(struct txn *t, struct txn_done done);
/* A commit whose caller has better things to do than to wait for it. True: it is proposed, and `told` runs once, on any thread, also
 * before this returns: `committed`, or txn_commit_wait has more to do. It must not block, nor touch the transaction. False: `told`
 * will not run. Either way txn_commit_wait comes next, at any time, and says how it ended. */
struct txn_told {
    void (*fn)(void *arg, bool committed);
    void *arg;
};
bool txn_commit_leave(struct txn *t, struct txn_told told);
/* The blocking wrapper. *out_ts 0 if nothing was written. */
enum status txn_commit_wait(struct txn *t, tstamp *out_ts, struct err *err) MRD_CHECKED;
void txn_rollback(struct txn *t); /* gives up locks; the transaction can only be freed */
void txn_free(struct txn *t);     /* NULL is fine; rolls back what is open */

/* The id under which the transaction is going to commit, for whoever may have to ask for its outcome. Outcomes are kept for a
 * minute: who takes longer than TXN_NAME_S asks for the id again before the commit, and the last one counts. */
enum status txn_name(struct txn *t, struct txn_id *out, struct err *err) MRD_CHECKED;
/* How a commit by id ended: ST_OK (*out_ts), ST_ABORT (surely not committed, and never will be),
 * ST_REJECT (older than the retention). */
enum status txn_outcome(struct txn_space *s, struct txn_id id, const struct txn_patience *how,
                        tstamp *out_ts, struct err *err) MRD_CHECKED;

/*
 * Schema leases. `from` names a version of the catalog: the timestamp of the schema change that made it. A
 * gateway may use it for timestamps in [from, until). Cached here; asks the leader when needed.
 *
 * A change calls back the rows of the catalog that it writes, and no others. Whoever says which rows it `uses` (NULL: any) is not kept waiting for
 * changes of others: it gets the rest of the lease, under which these rows are as in version `from`, whatever has become of those that were called back.
 */
struct txn_schema_lease {
    tstamp from;
    tstamp until;
    uint64_t rest; /* 0: it is good for all rows */
};
enum status txn_schema_lease(struct txn_space *s, const struct txn_patience *how,
                             const struct schema_scope *uses, struct txn_schema_lease *out,
                             struct err *err) MRD_CHECKED;
/* Is a lease good for more rows than it was asked for? */
bool txn_schema_covers(struct txn_space *s, const struct txn_schema_lease *lease,
                       const struct schema_scope *uses);
/* A whole lease, by the leader's word of now: no older than any change that has given up a lock, though its timestamp may lie ahead. */
enum status txn_schema_latest(struct txn_space *s, const struct txn_patience *how,
                              struct txn_schema_lease *out, struct err *err) MRD_CHECKED;
/* The version that was in force at t, if the lease that is held here covers that. Asks nobody. */
bool txn_schema_known(struct txn_space *s, tstamp t, tstamp *out_from);
/* Turns a read-write transaction into a change of these rows of the catalog (NULL: of any). No other one commits until it has ended; at its commit gateways
 * give the rows back (or their leases are waited out), and its timestamp lies above all that was done with them. After it the catalog has a new `from`. */
enum status txn_schema_change(struct txn *t, const struct schema_scope *rows,
                              struct err *err) MRD_CHECKED;

/* Waits for gateways that are silent, as the commit of a change would, and ends as a wait for a lock does. Who calls this before it locks rows
 * keeps their writers waiting for such a gateway only if that falls silent in between. */
enum status txn_await_gateways(struct txn *t, struct err *err) MRD_CHECKED;

#endif
