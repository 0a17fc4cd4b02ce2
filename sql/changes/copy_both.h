/*
 * copy_both.h - how a session exchanges messages with a replication client, in both directions.
 *
 * The server implements it. `arg` is the sink's. No call waits for longer than it is told, so a
 * client that stops reading cannot block the session. Thread: the session's.
 */
#ifndef MRD_SQL_CHANGES_COPY_BOTH_H
#define MRD_SQL_CHANGES_COPY_BOTH_H

#include "base/bytes.h"
#include "base/status.h"

struct sql_copy_both {
    /* Buffers CopyBothResponse. The text of the running command is invalid from here on. */
    void (*begin)(void *arg);
    /* Buffers one message, made of two parts. Returns the number of buffered bytes. */
    size_t (*write)(void *arg, struct bytes head, struct bytes body);
    /* Sends what the client takes within wait_ms. Returns true if nothing is left. */
    bool (*send)(void *arg, int wait_ms);
    /* Returns a message that has arrived, valid until the next call. ST_RETRY: none has.
     * ST_NOTFOUND: the client has ended its side. Any other error: the connection is ending. */
    enum status (*read)(void *arg, struct bytes *out, struct err *err);
    void (*end)(void *arg); /* buffers CopyDone */
    /* Closes the connection without waiting for the client to read what is buffered. */
    void (*disconnect)(void *arg);
};

#endif
