/*
 * watch_int.h - what watch.c (the interface and its events) and watch_link.c (the connection and
 * its WATCH statements) share.
 */
#ifndef MRD_TOOLS_CLIENT_WATCH_INT_H
#define MRD_TOOLS_CLIENT_WATCH_INT_H

#include "watch_message.h"
#include "watch_sql.h"

#define RESOLVED_CHANNEL "meridian.resolved"

enum {
    WATCH_TOKEN_SIZE = 64,
    WATCH_OID_SIZE = 11,
    SILENCE_MAX_MS = 10000 /* a server that sends nothing for so long counts as lost */
};

struct watch_entry {
    int64_t id;
    char *table, *literals;   /* owned */
    char oid[WATCH_OID_SIZE]; /* of the table, which may be renamed; "" before the start */
    size_t n_values;
    char token[WATCH_TOKEN_SIZE]; /* the caller has everything through it; "" before the start */
    /* D8: the caller has n_returned changes of the transaction at partial_ns, and this connection
     * has brought n_received of them. */
    int64_t partial_ns;
    uint64_t n_returned, n_received;
    struct mrd_error *failure; /* owned; the server has refused to resume it */
};

struct mrd_watch {
    struct mrd_conn *conn;
    struct mrd_error error;
    struct watch_entry *entries; /* ascending by id */
    size_t n_entries, cap_entries, n_failures;
    int64_t last_id;

    bool is_linked;      /* the connection has all watches */
    int64_t heard_ms;    /* when the server last sent something */
    int64_t redial_ms;   /* when the next connection may be tried */
    int64_t advanced_ms; /* when a watch last started, or got a change or a newer token */
    int64_t resolved_ns; /* of the newest heartbeat */
    int n_stalls;        /* nodes that were left for lack of progress since the last progress */
    char *looked_up;     /* owned: the name for which `table` was read; or NULL */
    struct watch_table table;

    PGnotify *first, *last; /* taken from libpq and not read yet, linked by `next` */
    PGnotify *current;      /* the message whose changes are being returned, or NULL */
    int64_t current_id;
    struct watch_message message;
    struct mrd_change change;
};

/* Sets w->error, and returns its status. */
MRD_HIDDEN enum mrd_status watch_fail(struct mrd_watch *w, enum mrd_status st, const char *sqlstate,
                                      const char *message);
/* Connects again, and resumes all watches. Those that the server refuses get a failure. */
MRD_HIDDEN enum mrd_status watch_relink(struct mrd_watch *w);
/* Starts one watch on a linked connection, and sets its token. */
MRD_HIDDEN enum mrd_status watch_start(struct mrd_watch *w, struct watch_entry *e);
MRD_HIDDEN void watch_stop(struct mrd_watch *w, int64_t id);
/* Returns the next message, for PQfreemem(), or NULL at until_ms, at a signal, or if the connection
 * is lost; w->is_linked tells. */
MRD_HIDDEN PGnotify *watch_receive(struct mrd_watch *w, int64_t until_ms);
/* Drops the messages that were not read. */
MRD_HIDDEN void watch_drop_messages(struct mrd_watch *w);

#endif
