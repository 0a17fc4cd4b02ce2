/*
 * pg_server.h - what a move needs from a PostgreSQL server: its settings, the slot that retains its
 * log, snapshots at a known position, and whether it is read-only. Thread: the shard's.
 *
 * The slot and the publication have the name in shard.slot, which is stored before they exist.
 */
#ifndef MRD_TOOLS_IMPORT_POSTGRES_PG_SERVER_H
#define MRD_TOOLS_IMPORT_POSTGRES_PG_SERVER_H

#include "tools/import/follow/shard.h"
#include "tools/import/postgres/pg_tables.h"

/* A slot that ends with its connection. It has the changes after one snapshot. */
struct pg_temporary_slot {
    struct pg_client *client; /* NULL if there is none */
    char name[SLOT_NAME_BYTES];
    uint64_t lsn;
};

struct pg_server {
    struct pg_client *client;
    struct arena mem; /* the results of one call below */
    /* Those of the last two snapshots, during a cutover. */
    struct pg_temporary_slot current, previous;

    /* Since the server was seen to be read-only. */
    char *loaded_at;    /* when it read that configuration; NULL if it is writable; owned */
    char *transactions; /* those that may still write, as an array; NULL if unknown; owned */
    int64_t report_due_ns;
    uint64_t final_lsn; /* 0 until they have all ended */
};

/* Refuses a server that a new move cannot follow. */
enum status pg_server_check(struct pg_client *c, const struct pg_address *address,
                            struct arena *mem, struct err *err);
/* These are described in adapter.h. */
enum status pg_server_connect(struct shard *s, struct err *err);
void pg_server_disconnect(struct shard *s);
enum status pg_server_position(struct shard *s, struct position *out, bool *out_is_read_only,
                               struct err *err);
enum status pg_server_begin_snapshot(struct shard *s, struct position *out, struct err *err);
void pg_server_watch(struct shard *s);
enum status pg_server_drop_slot(struct shard *s, struct err *err);
enum status pg_server_clean_up(struct shard *s, struct err *err);

/* Creates the move's schema at the source unless it exists, and runs `statement` in the same
 * transaction. */
enum status pg_server_create_object(struct shard *s, const char *statement, struct err *err);
/* Creates the publication unless it exists, and adds the tables that it lacks. */
enum status pg_server_publish(struct shard *s, const struct pg_tables *tables, struct err *err);
/* Creates the slot, unless there is one that has kept its log. */
enum status pg_server_create_slot(struct shard *s, struct err *err);
/* Opens the slot's stream at the shard's position. Fails if the slot lacks changes after it. */
enum status pg_server_open_log(struct shard *s, struct pg_client **out, struct err *err);
/* Opens the stream of the changes after the previous snapshot, whose position is `after`. */
enum status pg_server_open_recent_log(struct shard *s, const struct position *after,
                                      struct pg_client **out, struct err *err);

#endif
