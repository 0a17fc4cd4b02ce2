/*
 * pgoutput.h - the messages of a replication stream of the plugin pgoutput, in version 1 of its
 * protocol. Pure functions.
 */
#ifndef MRD_TOOLS_IMPORT_POSTGRES_PGOUTPUT_H
#define MRD_TOOLS_IMPORT_POSTGRES_PGOUTPUT_H

#include "base/arena.h"

enum pgoutput_kind {
    PGOUTPUT_OTHER,
    PGOUTPUT_KEEPALIVE,
    PGOUTPUT_BEGIN,
    PGOUTPUT_COMMIT, /* This and the later ones occur only inside a transaction. */
    PGOUTPUT_RELATION,
    PGOUTPUT_CHANGE,
    PGOUTPUT_TRUNCATE
};

struct pgoutput_column {
    const char *name;
    uint32_t type, modifier;
    bool is_identity; /* it belongs to the replica identity */
};

/* The text of each column, NULL, or pgoutput_unchanged. */
struct pgoutput_tuple {
    const char **values; /* NULL if the message has no such tuple */
    size_t n;
};

struct pgoutput_message {
    enum pgoutput_kind kind;
    /* KEEPALIVE: how far the server has read. BEGIN: the start of the commit record. COMMIT: its
     * end. */
    uint64_t lsn;
    int64_t time_s;     /* COMMIT: since 1970 */
    bool expects_reply; /* KEEPALIVE */
    uint32_t relation;  /* RELATION and CHANGE */
    /* RELATION */
    const char *schema, *name;
    bool has_full_identity;
    struct pgoutput_column *columns;
    size_t n_columns;
    /* CHANGE. An update has no old tuple if it keeps the replica identity. */
    struct pgoutput_tuple old, new;
    bool is_insert;
    bool is_old_whole; /* otherwise only the identity's columns have values */
    /* TRUNCATE */
    uint32_t *relations;
    size_t n_relations;
};

/* Stands for a large (TOAST) value that an update has kept, and that the log does not have. It is
 * recognized by its address. */
extern const char pgoutput_unchanged[];

/* Everything in *out is allocated in `mem`. */
enum status pgoutput_parse(struct bytes data, struct arena *mem, struct pgoutput_message *out,
                           struct err *err);
/* Appends the message that reports how far the log is received, and how far it is stored and may be
 * discarded. It can also request a KEEPALIVE. */
void pgoutput_put_status(struct buf *out, uint64_t received, uint64_t stored, bool expects_reply);

#endif
