/*
 * subscriber.h - the watches and notification channels of one session.
 *
 * Their messages go to the session's outbox. It checks no privileges at the start of a watch, but
 * ends one whose role loses SELECT. Thread: the session's.
 */
#ifndef MRD_SQL_CHANGES_WATCH_SUBSCRIBER_H
#define MRD_SQL_CHANGES_WATCH_SUBSCRIBER_H

#include "base/cluster_id.h"
#include "sql/catalog/role_chain.h"
#include "sql/changes/stream/outbox.h"
#include "sql/changes/watch/watch_hub.h"
#include "sql/changes/watch/watch_target.h"
#include "sql/services/quota/quotas.h"

#define WATCH_RESOLVED_CHANNEL "meridian.resolved"

enum { SUBSCRIBER_WATCHES_MAX = 100000, SUBSCRIBER_CHANNELS_MAX = 100000 };

struct subscriber;

struct subscriber_options {
    struct outbox *outbox; /* the subscriber takes a reference of its own */
    struct cluster_id cluster;
    uint32_t pid, database;
    struct payer payer;
};

struct subscriber *subscriber_open(struct watch_hub *h, const struct subscriber_options *o);
void subscriber_close(struct subscriber *s); /* NULL is fine */
/* Ends all watches and channels at once. */
void subscriber_clear(struct subscriber *s);
const struct cluster_id *subscriber_cluster(const struct subscriber *s);
/* True if it has a watch or a channel. */
bool subscriber_is_active(const struct subscriber *s);
/* Before the client's turn, outside a transaction: waits until the start of every watch has passed,
 * and up to a second until all notifications that are committed by now are queued. */
void subscriber_settle(struct subscriber *s, const bool *cancel);

/* Called on the hub's thread, unless `arg` is NULL. */
struct watch_audit {
    void (*note)(void *arg, const struct catalog *c, uint32_t table); /* before each change */
    void (*release)(void *arg);
    void *arg;
};

struct watch_options {
    const char *name; /* copied, as is the target */
    struct watch_target target;
    uint32_t role;
    struct role_chain chain;  /* the watch ends when it breaks */
    struct watch_audit audit; /* the watch takes it if it starts */
    tstamp checked;           /* the version of the catalog in which the role has SELECT */
    tstamp after;             /* the target must be valid in the catalog of that time */
};

/* 42710 if a watch of that name has not ended; 54000 above SUBSCRIBER_WATCHES_MAX; 53200
 * above the memory budget of the session or the node. */
enum status subscriber_watch(struct subscriber *s, const struct watch_options *o,
                             struct err *err) MRD_CHECKED;
/* Ends a watch, or all of them if `name` is NULL, and discards its queued messages. */
void subscriber_unwatch(struct subscriber *s, const char *name);
/* Returns a mark, with which subscriber_unwatch_since() ends the watches that are started later.
 * Both take NULL, for a session that has no subscriber yet. */
uint64_t subscriber_mark(const struct subscriber *s);
void subscriber_unwatch_since(struct subscriber *s, uint64_t mark);

/*
 * Channels change in two steps. Before a commit, subscriber_listen() starts to collect for each
 * channel of a LISTEN, and subscriber_unlisten() marks those of an UNLISTEN (NULL: all), in the
 * order of the statements. subscriber_end_commit() then applies these changes or undoes them.
 */
enum status subscriber_listen(struct subscriber *s, const char *channel,
                              struct err *err) MRD_CHECKED;
void subscriber_unlisten(struct subscriber *s, const char *channel);
void subscriber_end_commit(struct subscriber *s, bool committed);
/* Returns channel number i in the order of LISTEN, or NULL after the last. */
const char *subscriber_channel(const struct subscriber *s, size_t i);

#endif
