/*
 * func_replication.h - what the functions and views of logical replication ask of their session.
 *
 * The calls take func_catalog.arg, and check privileges. Thread: the session's.
 */
#ifndef MRD_SQL_FUNC_FUNC_REPLICATION_H
#define MRD_SQL_FUNC_FUNC_REPLICATION_H

#include "sql/func/func.h"

/* A replication slot, as the views show it. */
struct func_slot {
    const char *name, *database_name;
    uint32_t database; /* id */
    bool temporary;
    bool streaming;
    uint32_t pid; /* of the session that uses it; 0 if there is none */
    uint64_t restart_lsn, confirmed_lsn, sent_lsn;
    int64_t lag_ns;       /* since restart_lsn */
    int64_t remaining_ns; /* until restart_lsn leaves the history; negative if it has */
};

/* These take the arguments of the function with that name, and fill its columns. */
typedef enum status func_session_call(void *session, const struct datum *args, size_t n,
                                      struct arena *mem, struct datum *columns, struct err *err);
/* Likewise for the next row of a set-returning function; ST_NOTFOUND after the last. */
typedef enum status func_session_rows(void *session, struct rows_state *call, struct arena *mem,
                                      struct datum *columns, struct err *err);

struct func_replication {
    func_session_call *pg_current_wal_lsn, *pg_export_snapshot;
    func_session_call *pg_relation_is_publishable, *pg_get_replica_identity_index;
    func_session_call *pg_create_logical_replication_slot, *pg_drop_replication_slot;
    func_session_call *pg_replication_slot_advance;
    func_session_rows *pg_get_publication_tables;
    func_session_rows *pg_logical_slot_get_binary_changes, *pg_logical_slot_peek_binary_changes;
    enum status (*list_slots)(void *session, struct arena *mem, struct func_slot **out,
                              size_t *out_n, struct err *err);
};

/* Returns NULL outside a session. */
static inline const struct func_replication *func_replication_of(const struct func_env *env)
{
    return env->catalog == NULL ? NULL : env->catalog->replication;
}

#endif
