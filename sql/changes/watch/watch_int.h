/*
 * watch_int.h - what the files of this directory share.
 * docs/internals/watches.md has the invariants.
 *
 * Unless a comment says otherwise, a field belongs to the hub's thread.
 */
#ifndef MRD_SQL_CHANGES_WATCH_WATCH_INT_H
#define MRD_SQL_CHANGES_WATCH_WATCH_INT_H

#include <pthread.h>

#include "base/array.h"
#include "base/key_span.h"
#include "base/memory_pool.h"
#include "sql/catalog/last_catalog.h"
#include "sql/changes/stream/stream.h"
#include "sql/changes/watch/subscriber.h"
#include "txn/changes/change_waiter.h"
#include "txn/core/keytree.h"

enum { NOTIFICATIONS_ROOT = 0 }; /* watch_target.root of a listener, and of its feeds */

/* A watch; or a listener, which stands for all channels of its subscriber. */
struct watcher {
    /* Constant. The name and the target's values are in `text`. */
    struct subscriber *subscriber;
    const char *name;
    struct watch_target target;
    uint32_t role;
    struct role_chain chain;
    tstamp checked; /* as in watch_options */

    struct watch_audit audit;

    struct keynode by_name; /* the session's */
    uint64_t number;        /* the session's: how many watches it had started before */
    bool removed;           /* guarded by hub.mu: the session has ended it */
    bool failed;            /* guarded by hub.mu: the hub has ended it */

    struct feed *feed; /* NULL after it has failed */
    bool is_member;    /* it is in feed.members, and not in feed.joining */
    size_t index;      /* in that list */
    uint8_t *prefix;   /* owned: the key of by_prefix; NULL while that is not in the tree */
    struct keynode by_prefix;

    /* WA1: the position. All transactions through watcher_position() are queued, and the first
     * n_queued events of the one at event_ts. */
    tstamp after, event_ts;
    uint64_t n_queued;
    uint64_t n_seen;     /* the events at event_ts that the current reader has returned */
    uint64_t last_event; /* the number of the last event that it was given */
    struct buf batch;    /* changes of event_ts as JSON, not posted yet */
    bool is_begun;       /* a message of event_ts was posted, but not the last one */
    size_t touched_at;   /* its index in feed.touched plus 1, or 0 */
    char text[];
};

struct watchers {
    ARRAY_OF(struct watcher *)
};

struct channel {
    struct keynode by_name;
    tstamp after; /* only later commits are delivered */
    /* The session's, for the commit in progress. */
    bool is_new, is_leaving;
    char name[];
};

struct subscriber {
    struct watch_hub *hub; /* these two are constant */
    struct subscriber_options o;

    /* The session's. */
    struct keytree watches;
    uint64_t n_started;
    size_t watch_bytes;
    struct memory_charge charge; /* for watch_bytes */
    struct watcher *listener;    /* NULL without channels */
    struct {
        ARRAY_OF(struct channel *)
    } channel_list;
    tstamp newest_start; /* of a watch or channel, if that may not have passed; or 0 */

    /* Guarded by hub.mu. */
    struct keytree channels; /* only the session changes it */
    size_t n_unadopted;      /* watchers that the hub's thread has not seen yet */
    tstamp synced;           /* the last COMMAND_SYNC that is complete */
    tstamp newest_token;     /* of those that the client was given */

    struct {
        ARRAY_OF(struct feed *)
    } feeds;                 /* its catch-up feeds */
    struct catalog *catalog; /* a reference: its database in a recent hub.current; or NULL */
    struct catalog *past;    /* for stream_check_history() */
    struct last_catalogs dropped;
    tstamp resolved;   /* the least position of its watches, during a heartbeat; or 0 */
    bool is_overtaken; /* a newer token has suppressed its last heartbeat */

    /* WA12. */
    int64_t n_served;    /* its part of cpu_meter.n_served */
    int64_t unpaid_ns;   /* CPU time that is too little to be charged yet */
    int64_t resume_mono; /* it gets nothing until then */
};

/* A change of a table, or a notification. It is valid until the feed's reader is used again. */
struct feed_event {
    uint64_t number; /* unique in the hub; 0: there is none */
    struct stream_event change;
    bool is_large; /* WA11: the hub's thread does not convert it */
};

/* A change as JSON, or why it has none. */
struct change_text {
    enum status st;
    struct bytes json;
    struct err err;
};

/* One reader of a root table or of the notifications, and the watchers that it serves. */
struct feed {
    struct watch_hub *hub;
    uint32_t root;
    struct subscriber *owner; /* of a catch-up feed; NULL if it is shared */
    struct watchers members, joining;
    struct keytree by_prefix; /* of the members whose keys exist under `catalog` */
    size_t n_left;            /* members that have left since the spans were made */

    /* The source. All are NULL or empty while the feed is closed. */
    struct stream *stream;        /* NULL for notifications */
    struct change_reader *reader; /* the stream's, if there is one */
    struct catalog *catalog;      /* a reference: it gave the prefixes */
    struct key_spans spans;       /* ascending */
    struct arena spans_mem;

    tstamp resolved; /* the members were given all transactions through it */
    tstamp through;  /* the end of the current round; 0 between rounds */
    tstamp opened;   /* where the reader has started */
    int64_t retry_at_mono;
    bool stops_at_beat;      /* WA9: it does not pass the next beat before the heartbeats */
    struct feed_event held;  /* what a full outbox has interrupted */
    struct watchers touched; /* the members that the current transaction concerns */
    size_t batched_bytes;

    /* WA10. These count only large changes. */
    size_t read_bytes;   /* of the rows that the reader has last returned, and still holds */
    size_t wanted_bytes; /* that the next delivery of a catch-up feed needs */
    size_t charged;      /* to hub.memory, for one of the two */
};

struct command {
    enum { COMMAND_ADD, COMMAND_REMOVE, COMMAND_SYNC, COMMAND_CLOSE } kind;
    struct subscriber *subscriber; /* CLOSE takes it */
    struct watcher *watcher;       /* REMOVE takes it */
    tstamp ts;                     /* of SYNC: the listener is to reach it */
};

struct commands {
    ARRAY_OF(struct command)
};

/* The CPU time of one step of a feed. */
struct cpu_meter {
    int64_t start_cpu_ns; /* 0: it is not running */
    int64_t n_served;
    struct {
        ARRAY_OF(struct subscriber *)
    } served;
};

struct watch_hub {
    /* Constant. */
    struct txn_space *space;
    struct catalog_cache *cache;
    const struct quotas *quotas;
    struct memory_pool *memory; /* NULL: no limit */
    struct change_waiter *waiter;
    struct metrics *own_metrics; /* where the node has none */
    struct metric *m_watches, *m_listeners, *m_lag, *m_catching_up, *m_changes, *m_notifications;
    struct metric *m_catch_up_lag, *m_slow, *m_failures;
    struct hist *m_stream_lag;
    bool stop; /* any thread, by __atomic */

    pthread_mutex_t mu; /* it may be held while an outbox is used */
    pthread_cond_t synced;
    struct commands commands; /* guarded by mu */
    struct {
        ARRAY_OF(struct func_stream)
    } report; /* guarded by mu */

    struct {
        ARRAY_OF(struct feed *)
    } feeds;
    struct commands syncs;   /* in progress */
    struct watchers matches; /* of the event that is being delivered */
    struct catalog *current; /* a reference: privileges were checked against it */
    bool has_unchecked;      /* a new watch was checked against an older catalog */
    struct func_env env;     /* the default formats, in UTC */
    struct arena event_mem;
    struct conversion *conversion; /* owned: of one feed's held event; or NULL */
    struct cpu_meter meter;
    uint64_t n_events;
    tstamp beat, next_beat; /* the shared feeds read through these for the heartbeats */
    tstamp reported;        /* the last beat whose heartbeats were sent */
};

/* watch_hub.c */
/* Passes a command to the hub's thread. */
void hub_send_locked(struct watch_hub *h, struct command c);
/* Returns the subscriber's catch-up feed, which is made if necessary. */
struct feed *hub_catch_up_feed(struct watch_hub *h, struct subscriber *s, uint32_t root);
/* Finds whether the watcher's role may read the event's table by hub.current. A dropped table needs
 * both the privileges of the event's time and its last ones. */
enum status watcher_may_read(const struct watcher *w, const struct stream_event *e, bool *out,
                             struct err *err) MRD_CHECKED;
/* stream_check_history() by hub.current. */
enum status watcher_check_history(const struct watcher *w, const struct stream_event *e,
                                  struct err *err) MRD_CHECKED;
/* Writes the audit log's line for the event's table, if that is due. */
void watcher_audit(struct watcher *w, const struct stream_event *e);
/* WA5: ends the watches whose roles have lost SELECT. */
enum status hub_check_privileges(struct watch_hub *h, struct err *err);

/* feed.c */
struct feed *feed_new(struct watch_hub *h, uint32_t root, struct subscriber *owner);
void feed_free(struct feed *f);
/* Closes the source. The members keep their positions, and the next step opens it again. */
void feed_close(struct feed *f);
/* Does a slice of work. The reader is to reach `want` soon. Returns after how long the next step is
 * due, or a negative number if it is due at a wake. */
int64_t feed_step(struct feed *f, tstamp want);

/* feed_memory.c */
/* Returns the size of the event's rows, or 0 if that is too small to count. */
size_t feed_event_bytes(const struct stream_event *e);
/* Returns whether the node has room for `bytes` in place of the feed's charge. */
bool feed_has_room(const struct feed *f, size_t bytes);
void feed_charge(struct feed *f, size_t bytes);
/* Charges what a catch-up feed keeps until its next step, or closes it. Returns whether its
 * client, its quota and the node's memory let it go on. */
bool feed_reserve(struct feed *f);

/* feed_convert.c */
/* Converts f->held, or returns false if the feed is to ask again later. The text is in
 * hub.event_mem, or lasts until feed_end_conversion(). */
bool feed_convert(struct feed *f, const struct payer *payer, struct change_text *out);
/* Stops and frees the feed's conversion, if it has one. It must precede any change of f->held. */
void feed_end_conversion(struct feed *f);

/* feed_quota.c */
/* These measure a step. They do nothing unless some tenant has a quota. */
void meter_start(struct watch_hub *h);
void meter_count(struct watch_hub *h, struct subscriber *s);
/* `has_converted`: the step may have charged a conversion, so subscribers ask for their debt. */
void meter_stop(struct watch_hub *h, bool has_converted);
bool subscriber_is_over_quota(struct subscriber *s);
/* Returns whether it must wait for that, or for its client. */
bool subscriber_is_held(struct subscriber *s);

/* feed_members.c */
void feed_join(struct feed *f, struct watcher *w);
/* Takes the watcher out of its feed, if it has one. It keeps its position. */
void feed_leave(struct watcher *w);
tstamp watcher_position(const struct watcher *w);
/* Makes the waiting watchers members. Returns false if it has closed the feed for them. */
bool feed_admit(struct feed *f);
/* Makes the members' prefixes under catalog `c` (NULL for notifications), and gives their spans to
 * a new reader. Ends the watches that `c` invalidates. */
void feed_add_spans(void *feed, struct catalog *c, struct change_reader *r);
void feed_forget_spans(struct feed *f);
/* Lists in hub.matches the members that the event concerns. */
void feed_match(struct feed *f, const struct stream_event *e);

/* feed_deliver.c */
/* Gives f->held to its watchers. Returns false if it must wait for the conversion, or for the
 * owner's client or quota, or for memory. */
bool feed_deliver(struct feed *f);
/* Advances f->resolved, and completes the current transaction if that is not later. */
void feed_resolve(struct feed *f, tstamp ts);
/* Posts the watcher's batch as an incomplete part of its transaction, and takes it out of
 * feed.touched. */
void watcher_interrupt(struct watcher *w);
/* Tells the client why, and takes the watcher out of its feed. */
void watcher_fail(struct watcher *w, const struct err *why);
void subscriber_post_resolved(struct subscriber *s);

#endif
