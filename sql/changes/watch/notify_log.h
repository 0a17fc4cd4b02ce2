/*
 * notify_log.h - how notifications are stored.
 *
 * A notification is a tracked tombstone in TABLE_NOTIFICATIONS, whose note holds the message. Its
 * key is the database, the transaction's id and its number in the transaction. So writers never
 * conflict, the change index has the order, and garbage collection removes it. Thread: any.
 */
#ifndef MRD_SQL_CHANGES_WATCH_NOTIFY_LOG_H
#define MRD_SQL_CHANGES_WATCH_NOTIFY_LOG_H

#include "sql/changes/stream/outbox.h"
#include "txn/txn.h"

enum { NOTIFY_CHANNEL_MAX = 63, NOTIFY_PAYLOAD_MAX = 7999, NOTIFY_FORMAT = 1 };

/* Appends the prefix of a database's keys. */
void notify_put_prefix(struct buf *out, uint32_t database);
void notify_encode(struct buf *out, uint32_t pid, struct bytes channel, struct bytes payload);
/* The result points into `note`. Returns false if that is malformed. */
bool notify_decode(struct bytes note, struct notification *out);
enum status notify_write(struct txn *t, uint32_t database, uint64_t number, struct bytes note,
                         struct err *err) MRD_CHECKED;

#endif
