/*
 * outbox.h - asynchronous messages on their way to one client.
 *
 * Any thread posts; the connection's thread sends each message as a NotificationResponse, in order,
 * and only between transactions. An idle connection is woken for that. A session gets its outbox
 * from session_outbox(). Thread: any. The lock inside is a leaf, and no call blocks.
 */
#ifndef MRD_SQL_CHANGES_STREAM_OUTBOX_H
#define MRD_SQL_CHANGES_STREAM_OUTBOX_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

enum {
    OUTBOX_FULL_BYTES = 1024 * 1024,
    OUTBOX_COPIES = 2 /* of a message: the outbox's, and the connection's while it sends */
};

struct memory_pool;
struct outbox;

struct notification {
    uint32_t pid;        /* of the notifying session; 0 for the server, which sends JSON or ASCII */
    const char *channel; /* UTF-8 */
    struct bytes payload; /* UTF-8 without a zero byte; the outbox's copy is followed by one */
};

/* Takes a non-blocking eventfd, which is readable whenever outbox_drain() has work. */
struct outbox *outbox_new(int event_fd_take);
/* A reference may outlive the connection. Messages are then never sent. */
struct outbox *outbox_ref(struct outbox *o);
void outbox_unref(struct outbox *o); /* NULL is fine */

/* Queues a copy. It never refuses: a producer bounds its memory with outbox_is_full(). */
void outbox_post(struct outbox *o, const struct notification *n);
/* The same, but a message that fills the outbox is charged to the pool, which may be NULL. */
void outbox_post_charged(struct outbox *o, const struct notification *n, struct memory_pool *pool);
/* True while OUTBOX_FULL_BYTES or more are queued: the client is slow, or in a transaction. */
bool outbox_is_full(const struct outbox *o);
/* Removes the queued messages for which `matches`, which runs under the lock, returns true. */
void outbox_discard(struct outbox *o, bool (*matches)(void *arg, const struct notification *n),
                    void *arg);
/* Ends the connection with this FATAL error, after the queued messages. The first error counts. */
void outbox_fail(struct outbox *o, const struct err *why);

/* For the connection's thread. */
int outbox_fd(const struct outbox *o);
/* Passes the queued messages to `send`, outside the lock. Returns the error of outbox_fail(). */
enum status outbox_drain(struct outbox *o, void (*send)(void *arg, const struct notification *n),
                         void *arg, struct err *err) MRD_CHECKED;

#endif
