/*
 * hidden_writes.h - tells the client through which names a query can write without showing a call.
 *
 * A driver that loses the answer to a query must know whether it may have committed (D13). The text
 * does not show that a view, a policy or a domain calls a function that writes, or that "t.f" is a
 * call. The parameter meridian_hidden_writes lists such names, each cut to its leading ASCII
 * letters, digits and underscores, and followed by a comma. "*" stands for all names. It is sent
 * only when it changes, so a database without such objects never sends it.
 *
 * Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_HIDDEN_WRITES_H
#define MRD_SQL_SESSION_HIDDEN_WRITES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

struct session;
struct sql_sink;
struct stmt;

/* Zeroed memory describes a new session. */
struct hidden_writes {
    int64_t catalog; /* catalog.from of what `sent` describes */
    struct buf sent;
    bool is_behind;      /* the session's catalog may lack its own last schema change */
    bool may_have_more;  /* and such a change may have added a name */
    bool client_resends; /* see resend_protocol.h */
};

/* Call it before the first ReadyForQuery, when the session has no catalog yet. */
void hidden_writes_greet(struct session *s, const struct sql_sink *sink);
/* Call it before ReadyForQuery outside a transaction, if the catalog is not the one described. */
void hidden_writes_report(struct session *s, const struct sql_sink *sink);
/* Call it before a statement runs that calls a function which may write. If another session has
 * added names since the last report, they are sent at once, and a query is refused if its client
 * will send it again. */
enum status hidden_writes_announce(struct session *s, const struct stmt *stmt,
                                   struct err *err) MRD_CHECKED;
void hidden_writes_note_change(struct session *s, const struct stmt *schema_change);

#endif
