#include "tools/meridiand/embedded.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "timesvc/tt_local.h"

/* Exists from a clean stop until the next start. */
#define CLEAN_STOP "stopped"
/* Holds the name of the store's cluster, unless that is the default. */
#define CLUSTER_NAME "cluster"

enum { CLOCK_WAIT_MAX_S = 2, CLUSTER_NAME_BYTES = 256 };

static void replace(char **to, const char *value)
{
    free(*to);
    *to = xstrdup(value);
}

static enum status lock_as_server(struct embedded_dir *d, struct err *err)
{
    enum status st = embedded_lock(d, EMBEDDED_SERVER, EMBEDDED_TRY, err);

    if (st != ST_RETRY)
        return st;
    (void)err_detail(err, "Process %d serves it.", (int)embedded_holder(d, EMBEDDED_SERVER).pid);
    return err_hint(err,
                    "Connect with \"meridian sql DIR\", or end it with \"meridian stop DIR\".");
}

/* A script would otherwise go on with an empty URL, which drivers take for their default server. */
static enum status check_reachable(const struct options *o, const struct embedded_dir *d,
                                   struct err *err)
{
    if (!d->socket_dir_is_private || o->listen_pg_given || o->stop_when_unused)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                  "applications cannot reach the socket: its directory has a comma or more than "
                  "%zu bytes",
                  EMBEDDED_SOCKET_DIR_MAX - strlen("/" EMBEDDED_SUBDIR));
    return err_hint(err, "Add --listen-pg, or use a shorter path.");
}

/* Returns false if no name is recorded. */
static bool read_cluster_name(const struct embedded_dir *d, char out[static CLUSTER_NAME_BYTES])
{
    int fd = openat(d->fd, CLUSTER_NAME, O_RDONLY | O_CLOEXEC);
    ssize_t len = fd >= 0 ? read(fd, out, CLUSTER_NAME_BYTES - 1) : 0;

    if (fd >= 0)
        (void)close(fd); /* it was only read */
    out[len > 0 ? len : 0] = '\0';
    return len > 0;
}

enum status embedded_keep_name(struct embedded_dir *d, const struct options *o, struct err *err)
{
    char name[CLUSTER_NAME_BYTES];
    size_t len = strlen(o->cluster);
    enum status st = ST_OK;
    int fd;

    if (strcmp(o->cluster, read_cluster_name(d, name) ? name : OPTIONS_CLUSTER) == 0)
        return ST_OK;
    fd = openat(d->fd, CLUSTER_NAME, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0 || write(fd, o->cluster, len) != (ssize_t)len || fsync(fd) != 0 || fsync(d->fd) != 0)
        st = err_set(err, ST_REJECT, SQLSTATE_IO_ERROR,
                     "cannot record the cluster's name in \"%s\": %s", d->path, strerror(errno));
    if (fd >= 0)
        (void)close(fd); /* it is synced */
    return st;
}

enum status embedded_begin(struct options *o, struct embedded_dir **out, struct err *err)
{
    char clock[sizeof "local:/" EMBEDDED_CLOCK + EMBEDDED_SOCKET_DIR_MAX];
    char name[CLUSTER_NAME_BYTES];
    struct embedded_dir *d = NULL;
    enum status st;

    TRY(embedded_dir_open(o->data, &d, err));
    TRY(check_reachable(o, d, err));
    if (!o->stop_when_unused) { /* otherwise the shell that started it holds both */
        TRY(embedded_lock(d, EMBEDDED_USERS, EMBEDDED_WAIT_SHARED, err));
        TRY(embedded_lock(d, EMBEDDED_LAUNCH, EMBEDDED_WAIT, err));
    }
    TRY(lock_as_server(d, err));
    embedded_unlock(d, EMBEDDED_LAUNCH);
    o->stopped_cleanly = unlinkat(d->fd, CLEAN_STOP, 0) == 0;
    (void)snprintf(clock, sizeof clock, "local:%s/" EMBEDDED_CLOCK, d->socket_dir); /* it fits */
    if (strcmp(o->cluster, OPTIONS_CLUSTER) == 0 && read_cluster_name(d, name))
        replace(&o->cluster, name);
    replace(&o->time, clock);
    replace(&o->data, d->path);
    replace(&o->socket_dir, d->socket_dir);
    *out = d;
out:
    if (st != ST_OK)
        embedded_dir_close(d);
    return st;
}

enum status embedded_check_alone(struct store *store, const struct options *o, struct err *err)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n = store_node_ids(store, nodes);

    if (n == 1)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "the database in \"%s\" has become node 1 of a cluster of %zu nodes", o->data, n);
    return err_hint(err, "Start the node with meridiand, and connect to its SQL port.");
}

static void print_url(const struct embedded_dir *d)
{
    (void)fputs("postgresql://postgres@/meridian?port=" EMBEDDED_PORT "&host=", stdout);
    for (const unsigned char *p = (const unsigned char *)d->socket_dir; *p != '\0'; p++)
        if ((*p < 0x80 && isalnum(*p)) || strchr("/._-", *p) != NULL)
            (void)putchar(*p);
        else
            (void)printf("%%%02X", *p);
    (void)putchar('\n');
}

enum status embedded_announce(struct embedded_dir *d, const char *tcp_addr, struct err *err)
{
    if (tcp_addr != NULL)
        (void)printf("postgresql://postgres@%s/meridian\n", tcp_addr);
    else if (!d->socket_dir_is_private)
        print_url(d);
    (void)fflush(stdout);
    return embedded_lock(d, EMBEDDED_READY, EMBEDDED_WAIT, err);
}

bool embedded_is_unused(struct embedded_dir *d)
{
    struct err err;

    return embedded_lock(d, EMBEDDED_USERS, EMBEDDED_TRY, &err) == ST_OK;
}

void embedded_note_clean_stop(struct embedded_dir *d)
{
    (void)mknodat(d->fd, CLEAN_STOP, S_IFREG | 0600, 0); /* without it the next start is slower */
}

enum status embedded_leave(const char *data, struct err *err)
{
    char path[PATH_MAX];
    struct timespec now;
    tstamp highest = 0;
    int64_t ahead_ns;
    enum status st;

    if (!embedded_dir_exists(data))
        return ST_OK;
    (void)snprintf(path, sizeof path, "%s/" EMBEDDED_SUBDIR "/" EMBEDDED_CLOCK, data);
    TRY(tt_local_highest(path, mono_now(), &highest, err));
    (void)clock_gettime(CLOCK_REALTIME, &now); /* cannot fail for this clock */
    ahead_ns = highest - (now.tv_sec * (int64_t)NS_PER_S + now.tv_nsec);
    if (ahead_ns > CLOCK_WAIT_MAX_S * (int64_t)NS_PER_S) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "the embedded database in \"%s\" has timestamps up to %lld s ahead of the "
                      "system clock",
                      data, (long long)(ahead_ns / NS_PER_S));
        return err_hint(err, "Correct the system clock, or wait that long, or move the data to "
                             "a new cluster with pg_dump.");
    }
    if (ahead_ns > 0)
        mono_sleep_until(mono_now() + ahead_ns);
    (void)snprintf(path, sizeof path, "%s/" EMBEDDED_SUBDIR "/" CLEAN_STOP, data);
    if (unlink(path) != 0 && errno != ENOENT)
        st = err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot remove \"%s\": %s", path,
                     strerror(errno));
out:
    return st;
}
