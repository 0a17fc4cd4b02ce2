#include "tools/meridian/embedded.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "tools/local/local_cluster.h"

enum { EXIT_USAGE = 64, EXIT_NO_SERVER = 70 };
enum { POLL_MS = 2, LOG_ROTATE_BYTES = 1024 * 1024 };

static const char start_usage[] =
    "usage: meridian start DIR [--background] [flags of meridiand]\n"
    "\n"
    "Opens or creates the embedded database in DIR and keeps it running for an application. It\n"
    "prints a URL for PostgreSQL drivers when it is ready. By default only the owner of DIR can\n"
    "connect, through a Unix socket; meridian sql DIR does so too.\n"
    "\n"
    "Flags:\n"
    "  --background               Return when the database is ready, and log to DIR/embedded/log.\n"
    "                             Without it, the command runs until SIGTERM or SIGINT.\n"
    "  --listen-pg HOST:PORT      Also listen on this TCP address. On loopback, every user of the\n"
    "                             machine is trusted unless --auth password is given.\n"
    "\n"
    "Exit codes: those of meridiand.\n";

static const char stop_usage[] =
    "usage: meridian stop DIR\n"
    "\n"
    "Stops the embedded database in DIR, and returns when its files are closed. Open transactions\n"
    "get 5s to finish.\n"
    "\n"
    "Exit codes: 0 it has stopped or was not running; 1 it cannot be stopped; 64 invalid flags.\n";

static void print_error(const struct err *err)
{
    (void)fprintf(stderr, "meridian: %s\n", err->msg);
    if (err->hint[0] != '\0')
        (void)fprintf(stderr, "hint: %s\n", err->hint);
}

static void pause_briefly(void)
{
    mono_sleep_until(mono_now() + POLL_MS * (int64_t)NS_PER_MS);
}

static bool parent_exists(const char *path)
{
    char *copy = xstrdup(path);
    struct stat info;
    bool exists = stat(dirname(copy), &info) == 0 && S_ISDIR(info.st_mode);

    free(copy);
    return exists;
}

bool embedded_is_path(const char *argument)
{
    if (*argument == '/' || strncmp(argument, "./", 2) == 0 || strncmp(argument, "../", 3) == 0 ||
        strcmp(argument, ".") == 0 || strcmp(argument, "..") == 0)
        return true;
    if (*argument == '\0' || strstr(argument, "://") != NULL || strchr(argument, '=') != NULL)
        return false;
    return embedded_dir_exists(argument) ||
           (strchr(argument, '/') != NULL && parent_exists(argument));
}

/* Replaces this process by the server. Returns only if that fails. */
static int exec_server(char *dir, int n_flags, char **flags)
{
    char path[PATH_MAX], name[] = "meridiand", embedded[] = "--embedded", data[] = "--data";
    char **arguments = xcalloc(n_flags + 5, sizeof *arguments);
    struct err err;

    arguments[0] = name;
    arguments[1] = embedded;
    memcpy(arguments + 2, flags, n_flags * sizeof *flags);
    arguments[n_flags + 2] = data;
    arguments[n_flags + 3] = dir;
    if (local_find_server(path, sizeof path, &err) == ST_OK && execv(path, arguments) != 0)
        (void)err_set(&err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot run meridiand: %s",
                      strerror(errno));
    print_error(&err);
    free(arguments);
    return EXIT_NO_SERVER;
}

/* Opens the log at its end. A large one is set aside first. */
static int open_log(const struct embedded_dir *d)
{
    struct stat info;

    if (fstatat(d->fd, EMBEDDED_LOG, &info, 0) == 0 && info.st_size > LOG_ROTATE_BYTES)
        (void)renameat(d->fd, EMBEDDED_LOG, d->fd, EMBEDDED_LOG ".old"); /* else it grows on */
    return openat(d->fd, EMBEDDED_LOG, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
}

/* The server may outlive this process, so it must keep neither its terminal nor its pipes. */
static _Noreturn void become_server(const struct embedded_dir *d, int log_fd, int n_flags,
                                    char **flags)
{
    int null_fd = open("/dev/null", O_RDONLY);

    (void)setsid(); /* cannot fail in a new child */
    (void)unsetenv("NOTIFY_SOCKET");
    if (dup2(null_fd, STDIN_FILENO) < 0 || dup2(log_fd, STDOUT_FILENO) < 0 ||
        dup2(log_fd, STDERR_FILENO) < 0)
        _exit(EXIT_NO_SERVER);
    closefrom(STDERR_FILENO + 1);
    _exit(exec_server(d->path, n_flags, flags));
}

static bool starts_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* Repeats what the server has printed for its user, as opposed to its log events. */
static void relay_output(int log_fd, off_t from, bool with_url)
{
    enum { RELAY_BYTES_MAX = 64 * 1024 };
    char *text = xcalloc(RELAY_BYTES_MAX + 1, 1), *rest = text;

    (void)!pread(log_fd, text, RELAY_BYTES_MAX, from); /* the text is empty if that fails */
    for (const char *line; (line = strsep(&rest, "\n")) != NULL;)
        if (with_url && starts_with(line, "postgresql://"))
            (void)puts(line);
        else if (starts_with(line, "meridian: ") || starts_with(line, "meridiand: ") ||
                 starts_with(line, "detail: ") || starts_with(line, "hint: "))
            (void)fprintf(stderr, "%s\n", line);
    free(text);
}

/* Returns 0 when the server is ready, or else an exit code. */
static int await_server(const struct embedded_dir *d, pid_t pid)
{
    int status = 0;

    while (embedded_holder(d, EMBEDDED_READY).pid != pid) {
        pid_t ended = waitpid(pid, &status, WNOHANG);

        if (ended == pid && WIFEXITED(status) && WEXITSTATUS(status) != 0)
            return WEXITSTATUS(status);
        if (ended != 0) {
            (void)fprintf(stderr, "meridian: the server has ended; see %s/%s\n", d->path,
                          EMBEDDED_SUBDIR "/" EMBEDDED_LOG);
            return EXIT_NO_SERVER;
        }
        pause_briefly();
    }
    return 0;
}

/* Starts a detached server and waits until it is ready. Returns 0, or an exit code. */
static int launch(const struct embedded_dir *d, int n_flags, char **flags, bool print_url)
{
    int log_fd = open_log(d), rc = EXIT_NO_SERVER;
    off_t from = log_fd >= 0 ? lseek(log_fd, 0, SEEK_END) : 0;
    pid_t pid = log_fd >= 0 ? fork() : -1;

    if (pid == 0)
        become_server(d, log_fd, n_flags, flags);
    if (pid > 0)
        rc = await_server(d, pid);
    else
        (void)fprintf(stderr, "meridian: cannot start a server for \"%s\": %s\n", d->path,
                      strerror(errno));
    if (pid > 0 && (rc != 0 || print_url))
        relay_output(log_fd, from, print_url);
    if (log_fd >= 0)
        (void)close(log_fd);
    return rc;
}

/* Waits for a server that is starting or stopping. Returns whether one is ready. */
static bool has_server(const struct embedded_dir *d)
{
    while (!embedded_holder(d, EMBEDDED_READY).held) {
        if (!embedded_holder(d, EMBEDDED_SERVER).held)
            return false;
        pause_briefly();
    }
    return true;
}

struct embedded_dir *embedded_attach(const char *path)
{
    char flag[] = "--stop-when-unused", *flags[] = {flag};
    struct embedded_dir *d = NULL;
    struct err err;

    if (embedded_dir_open(path, &d, &err) != ST_OK ||
        embedded_lock(d, EMBEDDED_USERS, EMBEDDED_WAIT_SHARED, &err) != ST_OK ||
        embedded_lock(d, EMBEDDED_LAUNCH, EMBEDDED_WAIT, &err) != ST_OK) {
        print_error(&err);
    } else if (has_server(d) || launch(d, 1, flags, false) == 0) {
        embedded_unlock(d, EMBEDDED_LAUNCH);
        return d;
    }
    embedded_dir_close(d);
    return NULL;
}

/* Whether that server still has the store open. */
static bool still_runs(const struct embedded_dir *d, struct embedded_holder server)
{
    struct embedded_holder now = embedded_holder(d, EMBEDDED_SERVER);

    return server.held && now.held && now.pid == server.pid;
}

void embedded_detach(struct embedded_dir *d)
{
    struct embedded_holder server;

    if (d == NULL)
        return;
    embedded_unlock(d, EMBEDDED_USERS);
    server = embedded_holder(d, EMBEDDED_SERVER);
    if (server.pid > 0 && !embedded_holder(d, EMBEDDED_USERS).held)
        (void)kill(server.pid, SIGUSR1); /* it only makes the server look sooner */
    while (still_runs(d, server) && !embedded_holder(d, EMBEDDED_USERS).shared)
        pause_briefly();
    embedded_dir_close(d);
}

static int start_in_background(const char *path, int n_flags, char **flags)
{
    struct embedded_dir *d = NULL;
    struct err err;
    int rc = EXIT_NO_SERVER;

    if (embedded_dir_open(path, &d, &err) == ST_OK)
        rc = launch(d, n_flags, flags, true);
    else
        print_error(&err);
    embedded_dir_close(d);
    return rc;
}

int cmd_start(int argc, char **argv)
{
    bool background = false;
    int n = 0;

    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--help") == 0) {
            (void)fputs(start_usage, stdout);
            return 0;
        }
        if (strcmp(argv[i], "--background") == 0)
            background = true;
        else
            argv[n++] = argv[i];
    }
    if (n == 0 || argv[0][0] == '-') {
        (void)fputs(start_usage, stderr);
        return EXIT_USAGE;
    }
    return background ? start_in_background(argv[0], n - 1, argv + 1)
                      : exec_server(argv[0], n - 1, argv + 1);
}

/* A process that has a store open holds a lock on its directory. */
static bool is_store_open(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_open = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;

    if (fd >= 0)
        (void)close(fd); /* nothing was written through it */
    return is_open;
}

static enum status stop_server(const char *path, struct err *err)
{
    struct embedded_dir *d = NULL;
    struct embedded_holder server;
    enum status st;

    if (!embedded_dir_exists(path))
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT,
                       "\"%s\" is not an embedded database that this user can open", path);
    TRY(embedded_dir_open(path, &d, err));
    server = embedded_holder(d, EMBEDDED_SERVER);
    if (!server.held && is_store_open(path))
        TRY(err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                    "\"%s\" runs as an ordinary node; stop its meridiand with SIGTERM", path));
    if (server.held && (server.pid == 0 || (kill(server.pid, SIGTERM) != 0 && errno != ESRCH)))
        TRY(err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                    "the server of \"%s\" runs in another container, or as another user", path));
    while (still_runs(d, server))
        pause_briefly();
out:
    embedded_dir_close(d);
    return st;
}

int cmd_stop(int argc, char **argv)
{
    struct err err;

    if (argc != 2 || argv[1][0] == '-') {
        bool help = argc == 2 && strcmp(argv[1], "--help") == 0;

        (void)fputs(stop_usage, help ? stdout : stderr);
        return help ? 0 : EXIT_USAGE;
    }
    if (stop_server(argv[1], &err) == ST_OK)
        return 0;
    print_error(&err);
    return EXIT_FAILURE;
}
