#include "storage/engine/sealed_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/check.h"
#include "base/durable_file.h"
#include "base/mutant.h"

#define MAGIC "Meridian sealed file 1\n"

enum { BLOCK_BYTES_MAX = 1 << 20 }; /* before sealing */

static enum status file_error(const char *verb, const char *path, int error, struct err *err)
{
    char text[128];

    return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR, "could not %s \"%.100s\": %s", verb, path,
                   strerror_r(error, text, sizeof text));
}

static enum status put(struct sealed_writer *w, struct bytes data, struct err *err)
{
    if (data.len > 0 && fwrite(data.ptr, 1, data.len, w->to) != data.len)
        return file_error("write", w->path, errno, err);
    return ST_OK;
}

static enum status put_block(struct sealed_writer *w, struct bytes plain, struct err *err)
{
    struct buf block = {0};
    uint8_t position[8];
    enum status st;

    if (w->n_blocks == 0)
        buf_put(&block, MAGIC, strlen(MAGIC));
    be64_put(position, w->n_blocks++);
    buf_put_u32(&block, (uint32_t)(plain.len + SEAL_OVERHEAD));
    data_keys_seal(w->keys, bytes_of(position, sizeof position), plain,
                   buf_extend(&block, plain.len + SEAL_OVERHEAD));
    st = put(w, buf_bytes(&block), err);
    buf_fini(&block);
    return st;
}

enum status sealed_file_create(const char *path, struct data_keys *keys, struct sealed_writer *out,
                               struct err *err)
{
    char *copy = xstrdup(path);
    FILE *file = NULL;
    int fd = -1, error;

    if (mkdir(dirname(copy), 0700) == 0 || errno == EEXIST)
        fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd >= 0)
        file = fdopen(fd, "w");
    error = errno;
    free(copy);
    if (file == NULL && fd >= 0)
        (void)close(fd); /* nothing was written */
    if (file == NULL)
        return file_error("write", path, error, err);
    if (MUTATED(sealed_file_is_plain))
        keys = NULL;
    *out = (struct sealed_writer){.to = file, .path = path, .keys = keys};
    return ST_OK;
}

enum status sealed_file_write(struct sealed_writer *w, struct bytes data, struct err *err)
{
    enum status st = ST_OK;

    if (w->keys == NULL)
        return put(w, data, err);
    for (size_t at = 0, n; st == ST_OK && at < data.len; at += n) {
        n = data.len - at < BLOCK_BYTES_MAX ? data.len - at : BLOCK_BYTES_MAX;
        st = put_block(w, bytes_of(data.ptr + at, n), err);
    }
    return st;
}

static enum status complete(struct sealed_writer *w, struct err *err)
{
    enum status st = w->keys != NULL ? put_block(w, bytes_of(NULL, 0), err) : ST_OK;
    char *copy;
    int error;

    if (st != ST_OK)
        return st;
    if (fflush(w->to) != 0 || fsync(fileno(w->to)) != 0)
        return file_error("write", w->path, errno, err);
    copy = xstrdup(w->path);
    error = durable_file_sync_parent(w->path);
    if (error == 0)
        error = durable_file_sync_parent(dirname(copy));
    free(copy);
    return error == 0 ? ST_OK : file_error("write", w->path, error, err);
}

enum status sealed_file_close(struct sealed_writer *w, enum status outcome, struct err *err)
{
    enum status st = outcome == ST_OK ? complete(w, err) : outcome;

    if (fclose(w->to) != 0 && st == ST_OK)
        st = file_error("write", w->path, errno, err);
    if (st != ST_OK)
        (void)unlink(w->path); /* the error that matters is set */
    return st;
}

/* Replaces `out` with the plain text of the next block. False if there is no authentic one. */
static bool read_block(FILE *from, struct data_keys *keys, uint64_t number, struct buf *out)
{
    struct buf sealed = {0};
    uint8_t position[8];
    uint32_t len;
    bool is_valid;

    if (fread(&len, sizeof len, 1, from) != 1)
        return false;
    len = le32toh(len);
    if (len < SEAL_OVERHEAD || len > BLOCK_BYTES_MAX + SEAL_OVERHEAD)
        return false;
    be64_put(position, number);
    buf_reset(out);
    is_valid = fread(buf_extend(&sealed, len), 1, len, from) == len &&
               data_keys_unseal(keys, bytes_of(position, sizeof position), buf_bytes(&sealed),
                                buf_extend(out, len - SEAL_OVERHEAD));
    buf_fini(&sealed);
    return is_valid;
}

static enum status refuse_block(const char *path, struct err *err)
{
    (void)err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                  "\"%.150s\" is incomplete, damaged, or encrypted with other data keys", path);
    return err_hint(err, "A saved replica can be read only with the store that holds it. Remove it "
                         "if it is not needed.");
}

enum status sealed_file_copy(const char *path, struct data_keys *keys, struct sealed_writer *to,
                             struct err *err)
{
    FILE *from = fopen(path, "re");
    struct buf text = {0};
    enum status st = ST_OK;
    bool is_sealed;

    if (from == NULL)
        return file_error("read", path, errno, err);
    text.len = fread(buf_reserve(&text, BLOCK_BYTES_MAX), 1, strlen(MAGIC), from);
    is_sealed = bytes_eq(buf_bytes(&text), bytes_str(MAGIC));
    if (!is_sealed && keys != NULL && !ferror(from))
        TRY(refuse_block(path, err)); /* an encrypted store saves no plain file */
    for (uint64_t number = 0; is_sealed && text.len > 0; number++) {
        if (keys == NULL || !read_block(from, keys, number, &text))
            TRY(ferror(from) ? file_error("read", path, errno, err) : refuse_block(path, err));
        TRY(sealed_file_write(to, buf_bytes(&text), err));
    }
    while (!is_sealed && text.len > 0) {
        TRY(sealed_file_write(to, buf_bytes(&text), err));
        text.len = fread(text.ptr, 1, BLOCK_BYTES_MAX, from);
    }
    if (ferror(from))
        st = file_error("read", path, errno, err);
out:
    (void)fclose(from); /* it was only read */
    buf_fini(&text);
    return st;
}
