/*
 * find_text TEXT DIR - exits with 0 if a file under DIR holds the text, with 1 if none does, and
 * with 2 after an error.
 *
 * Unlike grep it also looks into every zstd frame, wherever in a file it starts, and into every lz4
 * page. So it finds rows in compressed pages, including pages that the store has freed. The file
 * `reserve` is skipped.
 */
#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <lz4.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <zstd.h>

enum { FOUND = 1, FAILED = 2, PAGE_BYTES_MAX = 32 * 1024 * 1024 };
/* A page starts a sector. Its first bytes stay uncompressed; u8 format and u32 length follow. */
enum { SECTOR_BYTES = 512, LZ4_MARK_AT = 64, LZ4_MARK = 2, LZ4_BLOCK_AT = LZ4_MARK_AT + 5 };

static const char frame_magic[] = "\x28\xb5\x2f\xfd";
static char page[PAGE_BYTES_MAX];
static const char *text; /* nftw passes no argument */

static bool holds_text(const char *data, size_t len)
{
    return memmem(data, len, text, strlen(text)) != NULL;
}

static bool frames_hold_text(const char *data, size_t len)
{
    const char *end = data + len;

    for (const char *at = data; (at = memmem(at, end - at, frame_magic, 4)) != NULL; at++) {
        size_t n = ZSTD_findFrameCompressedSize(at, end - at);

        if (!ZSTD_isError(n))
            n = ZSTD_decompress(page, sizeof page, at, n);
        if (!ZSTD_isError(n) && holds_text(page, n))
            return true;
    }
    return false;
}

static bool lz4_pages_hold_text(const char *data, size_t len)
{
    for (size_t at = 0; at + LZ4_BLOCK_AT < len; at += SECTOR_BYTES) {
        uint32_t block_len;
        int n;

        memcpy(&block_len, data + at + LZ4_MARK_AT + 1, sizeof block_len);
        block_len = le32toh(block_len);
        if (data[at + LZ4_MARK_AT] != LZ4_MARK || block_len > len - at - LZ4_BLOCK_AT ||
            block_len > PAGE_BYTES_MAX)
            continue;
        n = LZ4_decompress_safe(data + at + LZ4_BLOCK_AT, page, (int)block_len, sizeof page);
        if (n > 0 && holds_text(page, n))
            return true;
    }
    return false;
}

/* In a log segment the header of a sector can interrupt the text. Returns the new length. */
static size_t strip_sector_headers(char *data, size_t len)
{
    enum { SECTOR = 512, HEADER = 12, BODY = SECTOR - HEADER };

    for (size_t i = 0; i < len / SECTOR; i++)
        memmove(data + i * BODY, data + i * SECTOR + HEADER, BODY);
    return len / SECTOR * BODY;
}

/* The store may be running, so a file can shrink or vanish. */
static int search_file(const char *path, const struct stat *sb, int kind, struct FTW *at)
{
    char *data;
    ssize_t len;
    int fd, result;

    if (kind != FTW_F || sb->st_size == 0 || strcmp(path + at->base, "reserve") == 0 ||
        !S_ISREG(sb->st_mode))
        return 0;
    fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT ? 0 : FAILED;
    data = malloc(sb->st_size);
    len = data == NULL ? -1 : read(fd, data, sb->st_size);
    if (len > 0 && strstr(path + at->base, ".seg") != NULL)
        len = (ssize_t)strip_sector_headers(data, (size_t)len);
    if (len < 0)
        result = FAILED;
    else if (holds_text(data, len) || frames_hold_text(data, len) || lz4_pages_hold_text(data, len))
        result = FOUND;
    else
        result = 0;
    free(data);
    (void)close(fd); /* it was only read */
    return result;
}

int main(int argc, char **argv)
{
    int result;

    if (argc != 3) {
        (void)fputs("usage: find_text TEXT DIR\n", stderr);
        return 2;
    }
    text = argv[1];
    result = nftw(argv[2], search_file, 8, FTW_PHYS);
    return result == FOUND ? 0 : result == 0 ? 1 : 2;
}
