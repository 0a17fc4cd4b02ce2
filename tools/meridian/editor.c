#include "tools/meridian/editor.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/text_file.h"

enum { EDITED_BYTES_MAX = 1024 * 1024 * 1024 };

static bool edit(const char *path)
{
    int status = 0;
    pid_t pid;

    (void)fflush(stdout); /* what came before stands before it */
    pid = fork();
    if (pid == 0) {
        (void)execl("/bin/sh", "sh", "-c", "exec ${VISUAL:-${EDITOR:-vi}} \"$1\"", "sh", path,
                    (char *)NULL);
        _exit(127);
    }
    while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
        continue;
    if (pid < 0 || status != 0)
        (void)fputs("\\e: the editor failed\n", stderr);
    return pid > 0 && status == 0;
}

static bool read_back(const char *path, struct buf *text)
{
    struct err err;

    if (text_file_read(path, EDITED_BYTES_MAX, text, &err) == ST_OK)
        return true;
    (void)fprintf(stderr, "%s\n", err.msg);
    return false;
}

bool editor_run(const char *path, struct buf *text)
{
    const char *dir = getenv("TMPDIR");
    char own[1024];
    bool ok;
    int fd;

    if (*path != '\0')
        return edit(path) && read_back(path, text);
    (void)snprintf(own, sizeof own, "%s/meridian.XXXXXX.sql", dir != NULL ? dir : "/tmp");
    fd = mkstemps(own, sizeof ".sql" - 1);
    ok = fd >= 0 && (text->len == 0 || write(fd, text->ptr, text->len) == (ssize_t)text->len);
    if (!ok)
        perror(own);
    if (fd < 0)
        return false;
    (void)close(fd); /* what is missing will be seen in the editor */
    ok = ok && edit(own) && read_back(own, text);
    (void)unlink(own); /* the editor may have done so */
    return ok;
}
