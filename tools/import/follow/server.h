/*
 * server.h - what following needs from a MySQL or MariaDB server: its settings, snapshots at a
 * known position, and its binary log. Thread: the owner's.
 */
#ifndef MRD_TOOLS_IMPORT_FOLLOW_SERVER_H
#define MRD_TOOLS_IMPORT_FOLLOW_SERVER_H

#include "tools/import/convert.h"
#include "tools/import/follow/gtid.h"
#include "tools/import/source_mysql.h"

struct server {
    const struct source *source;
    struct mysql_client *client; /* NULL while there is no connection */
    bool is_mariadb, folds_names;
    bool may_lose_commits; /* it does not sync its log before a commit is visible */
    struct row row;        /* the last one that a query has returned */
    struct convert_scratch scratch;
};

/* Connects unless it is connected, and refuses settings under which the log lacks changes. */
enum status server_connect(struct server *s, struct err *err);
void server_disconnect(struct server *s);
/* Compares names of databases or tables as the server does. */
bool server_same_name(const struct server *s, const char *a, const char *b);
bool server_is_database(const struct server *s, const char *name);

/* Returns the transactions that the server has committed. `out_is_read_only` may be NULL. */
enum status server_position(struct server *s, struct gtid_set *out, bool *out_is_read_only,
                            struct err *err);
/* Begins a transaction that sees exactly the transactions of *out. It ends the previous one. */
enum status server_begin_snapshot(struct server *s, struct gtid_set *out, struct err *err);
/* Opens a connection that receives the events after a position, and heartbeats while idle. */
enum status server_open_log(const struct server *s, const struct gtid_set *after,
                            struct mysql_client **out, struct err *err);

#endif
