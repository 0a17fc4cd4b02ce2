/*
 * directory.h - the directory of an embedded database, and the locks by which its server and its
 * users find each other.
 *
 * DIR is an ordinary store. DIR/embedded/, which only the owner can enter, holds the lock file, the
 * socket, the clock and the log. The locks are POSIX record locks, so they end with their process
 * and are not inherited by its children. A process must have a directory open only once.
 *
 * Thread: one.
 */
#ifndef MRD_TOOLS_EMBEDDED_DIRECTORY_H
#define MRD_TOOLS_EMBEDDED_DIRECTORY_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/status.h"

#define EMBEDDED_SUBDIR "embedded"
#define EMBEDDED_CLOCK  "clock"
#define EMBEDDED_LOG    "log"
#define EMBEDDED_PORT   "5433" /* in the name of the socket */

enum { EMBEDDED_SOCKET_DIR_MAX = 80 };

/* The values are offsets in the lock file, and must stay the same in every release. */
enum embedded_lock {
    EMBEDDED_SERVER, /* held by the server until its store is closed */
    EMBEDDED_READY,  /* held by the server while it accepts connections */
    EMBEDDED_LAUNCH, /* held by the one process that may start a server */
    /* Shared by the shells, and by a server that does not stop when unused. Any other server takes
     * it exclusively before it stops, which makes new shells wait for its end. */
    EMBEDDED_USERS
};

enum embedded_mode { EMBEDDED_TRY, EMBEDDED_WAIT, EMBEDDED_WAIT_SHARED };

struct embedded_dir {
    char *path; /* of DIR, absolute */
    int fd;     /* of DIR/embedded */
    int lock_fd;
    /* A name of DIR/embedded that suits a socket address and libpq's "host". */
    char socket_dir[EMBEDDED_SOCKET_DIR_MAX + 1];
    bool socket_dir_is_private; /* it is valid only in this process, because the path is unsuited */
};

/* Whether `path` is the directory of an embedded database. */
bool embedded_dir_exists(const char *path);

/* Opens the directory. A missing or empty one is made an embedded database; one that holds
 * anything else is refused. */
enum status embedded_dir_open(const char *path, struct embedded_dir **out,
                              struct err *err) MRD_CHECKED;
/* Releases all locks. NULL is fine. */
void embedded_dir_close(struct embedded_dir *d);

/* ST_RETRY: with EMBEDDED_TRY, another process holds the lock. */
enum status embedded_lock(struct embedded_dir *d, enum embedded_lock lock, enum embedded_mode mode,
                          struct err *err) MRD_CHECKED;
void embedded_unlock(struct embedded_dir *d, enum embedded_lock lock);

struct embedded_holder {
    bool held, shared;
    pid_t pid; /* 0 if the process is in another PID namespace */
};
/* Describes another process that holds the lock. */
struct embedded_holder embedded_holder(const struct embedded_dir *d, enum embedded_lock lock);

#endif
