#include "base/command_output.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"

enum { POLL_MS = 5 };

/* Starts the shell in a process group of its own, with no signal blocked. Returns 0 or an errno. */
static int spawn_shell(const char *command, int output_fd, pid_t *out)
{
    char shell[] = "sh", flag[] = "-c", *text = xstrdup(command);
    char *const argv[] = {shell, flag, text, NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none;
    int error;

    sigemptyset(&none);
    error = posix_spawn_file_actions_init(&files);
    error |= posix_spawn_file_actions_adddup2(&files, output_fd, STDOUT_FILENO);
    error |= posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    error |= posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
    error |= posix_spawnattr_init(&attributes);
    error |= posix_spawnattr_setsigmask(&attributes, &none);
    error |= posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
    ASSERT(error == 0); /* these fail only for lack of memory */
    error = posix_spawn(out, "/bin/sh", &files, &attributes, argv, environ);
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    free(text);
    return error;
}

/* Reads what is there without waiting, up to one byte beyond the limit. False at the end. */
static bool read_available(int fd, size_t bytes_max, struct buf *out)
{
    struct pollfd readable = {.fd = fd, .events = POLLIN};

    while (out->len <= bytes_max && poll(&readable, 1, 0) > 0) {
        ssize_t n = read(fd, out->ptr + out->len, bytes_max + 1 - out->len);

        if (n <= 0)
            return false;
        out->len += (size_t)n;
    }
    return true;
}

/* Waits for the shell and not for the end of its output, which an agent that it has started may
 * keep open. Returns its wait status, or -1 if it had to be killed. */
static int collect(pid_t shell, int fd, struct command_limits limits, struct buf *out)
{
    int64_t deadline = mono_now() + limits.timeout_s * (int64_t)NS_PER_S;
    bool is_open = true;
    int status = 0;

    for (;;) {
        /* It fails if this process ignores SIGCHLD, and then the output alone decides. */
        bool has_ended = waitpid(shell, &status, WNOHANG) != 0;

        is_open = is_open && read_available(fd, limits.bytes_max, out);
        if (has_ended)
            return status;
        if (out->len > limits.bytes_max || mono_now() >= deadline)
            break;
        mono_sleep_until(mono_now() + POLL_MS * (int64_t)NS_PER_MS);
    }
    (void)kill(-shell, SIGKILL); /* it may have just ended */
    (void)waitpid(shell, &status, 0);
    return -1;
}

enum status command_output(const char *name, const char *command, struct command_limits limits,
                           struct buf *out, struct err *err)
{
    int ends[2], status = 0, error = pipe2(ends, O_CLOEXEC) == 0 ? 0 : errno;
    pid_t shell;

    buf_reset(out);
    (void)buf_reserve(out, limits.bytes_max + 1); /* the bytes are used through out->ptr */
    if (error == 0) {
        error = spawn_shell(command, ends[1], &shell);
        (void)close(ends[1]); /* nothing was written through it */
        if (error == 0)
            status = collect(shell, ends[0], limits, out);
        (void)close(ends[0]); /* it was only read */
    }
    if (error != 0)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "cannot run %s: %s", name,
                       strerror(error));
    if (out->len > limits.bytes_max)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s printed more than %zu bytes",
                       name, limits.bytes_max);
    if (status < 0)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s did not finish within %d s",
                       name, limits.timeout_s);
    if (WIFSIGNALED(status))
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s was killed by signal %d",
                       name, WTERMSIG(status));
    if (WEXITSTATUS(status) != 0)
        return err_set(err, ST_REJECT, SQLSTATE_CONFIG_FILE_ERROR, "%s failed with exit code %d",
                       name, WEXITSTATUS(status));
    return ST_OK;
}
