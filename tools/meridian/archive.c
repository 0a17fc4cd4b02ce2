#include "tools/meridian/archive.h"

#include <errno.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <tar.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"

enum { BLOCK_BYTES = 512, WORDS_MAX = 15 };

/* POSIX ustar. Numbers are octal text. */
struct header {
    char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8], type;
    char link[100], magic[TMAGLEN], version[TVERSLEN], unused[247];
};
_Static_assert(sizeof(struct header) == BLOCK_BYTES, "a header is one block");

static void put_octal(char *field, size_t size, uint64_t value)
{
    field[size - 1] = '\0';
    for (size_t i = size - 1; i > 0; i--, value /= 8)
        field[i - 1] = (char)('0' + value % 8);
    ASSERT(value == 0);
}

static void put_zeros(struct buf *tar, size_t n)
{
    static const uint8_t zeros[BLOCK_BYTES];

    buf_put(tar, zeros, n);
}

void archive_add(struct buf *tar, const char *name, struct bytes content)
{
    struct header h = {.type = REGTYPE, .magic = TMAGIC, .version = {'0', '0'}};
    uint64_t sum = 0;

    ASSERT(strlen(name) <= ARCHIVE_NAME_MAX);
    memcpy(h.name, name, strlen(name) + 1);
    put_octal(h.mode, sizeof h.mode, TUREAD | TUWRITE);
    put_octal(h.uid, sizeof h.uid, 0);
    put_octal(h.gid, sizeof h.gid, 0);
    put_octal(h.size, sizeof h.size, content.len);
    put_octal(h.mtime, sizeof h.mtime, time(NULL));
    memset(h.checksum, ' ', sizeof h.checksum);
    for (size_t i = 0; i < sizeof h; i++)
        sum += ((const uint8_t *)&h)[i];
    put_octal(h.checksum, sizeof h.checksum - 1, sum);
    buf_put(tar, &h, sizeof h);
    if (content.len > 0)
        buf_put(tar, content.ptr, content.len);
    if (content.len % BLOCK_BYTES != 0)
        put_zeros(tar, BLOCK_BYTES - content.len % BLOCK_BYTES);
}

enum status archive_compress(struct buf *tar, struct buf *out, struct err *err)
{
    put_zeros(tar, BLOCK_BYTES);
    put_zeros(tar, BLOCK_BYTES);
    return archive_filter("gzip", buf_bytes(tar), out, err);
}

/* Returns NULL, or why the program did not succeed. */
static const char *run(const char *command, int in_fd, int out_fd)
{
    char *text = xstrdup(command), *rest = text, *words[WORDS_MAX + 1] = {0};
    posix_spawn_file_actions_t actions;
    int error, status = 0;
    pid_t pid = 0;

    for (size_t n = 0; rest != NULL && n < WORDS_MAX; n++)
        words[n] = strsep(&rest, " ");
    ASSERT(rest == NULL);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, in_fd, STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, out_fd, STDOUT_FILENO);
    error = posix_spawnp(&pid, text, &actions, NULL, words, environ);
    posix_spawn_file_actions_destroy(&actions);
    free(text);
    if (error != 0 || waitpid(pid, &status, 0) != pid)
        return strerror(error != 0 ? error : errno);
    return status == 0 ? NULL : "it has failed";
}

enum status archive_filter(const char *command, struct bytes input, struct buf *out,
                           struct err *err)
{
    int in_fd = memfd_create("input", MFD_CLOEXEC), out_fd = memfd_create("output", MFD_CLOEXEC);
    const char *problem = NULL;
    off_t len;

    if (in_fd < 0 || out_fd < 0 || pwrite(in_fd, input.ptr, input.len, 0) != (ssize_t)input.len)
        problem = strerror(errno);
    else
        problem = run(command, in_fd, out_fd);
    len = problem == NULL ? lseek(out_fd, 0, SEEK_END) : 0;
    if (len > 0 && pread(out_fd, buf_reserve(out, len), len, 0) == len)
        out->len += len;
    else if (len != 0)
        problem = "its output cannot be read";
    (void)close(in_fd); /* both are only memory */
    (void)close(out_fd);
    if (problem == NULL)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "cannot run %.*s: %s",
                   (int)strcspn(command, " "), command, problem);
}
