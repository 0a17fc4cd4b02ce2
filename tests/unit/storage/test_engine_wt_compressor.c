/* Compressed pages (E10): when they are written, and that they can always be read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <unistd.h>
#include <wiredtiger.h>

#include "base/clock.h"
#include "base/rng.h"
#include "storage/cluster/store_version.h"
#include "storage/engine/engine_compact.h"
#include "storage/engine/engine_compress.h"
#include "storage/engine/engine_warm.h"

enum { ROWS = 4000, VALUE_BYTES = 500, RANDOM_BYTES = 60, PLAIN_BYTES = ROWS * VALUE_BYTES };

static int remove_entry(const char *path, const struct stat *sb, int flag, struct FTW *ftw)
{
    (void)sb;
    (void)flag;
    (void)ftw;
    return remove(path);
}

static int setup(void **state)
{
    *state = strdup("/tmp/mrd-pages-XXXXXX");
    return mkdtemp(*state) == NULL;
}

static int teardown(void **state)
{
    int rc = nftw(*state, remove_entry, 8, FTW_DEPTH | FTW_PHYS);

    free(*state);
    return rc;
}

static struct engine *open_at(const char *dir)
{
    struct engine_options opts = {.dir = dir, .log_file_bytes = 1 << 20};
    struct engine *e;

    assert_int_equal(engine_wt_open(&opts, &e, NULL), ST_OK);
    return e;
}

/* A row begins with bytes that both codecs store as they are. */
static void make_value(uint64_t row, uint8_t out[static VALUE_BYTES])
{
    struct rng rng;

    rng_seed(&rng, row);
    memset(out, 'v', VALUE_BYTES);
    for (size_t i = 0; i < RANDOM_BYTES; i++)
        out[i] = (uint8_t)rng_next(&rng);
}

/* Writes ROWS rows and a checkpoint. Returns by how much the file has grown. */
static uint64_t add_rows(struct engine *e, uint64_t first)
{
    uint64_t before = engine_file_size(e, ENGINE_DATA).bytes;
    uint8_t key[8], value[VALUE_BYTES];
    struct engine_txn *x;

    for (uint64_t row = first; row < first + ROWS; row++) {
        be64_put(key, row);
        make_value(row, value);
        assert_int_equal(engine_begin(e, &x, NULL), ST_OK);
        assert_int_equal(engine_put(x, ENGINE_DATA, bytes_of(key, sizeof key),
                                    bytes_of(value, sizeof value), NULL),
                         ST_OK);
        assert_int_equal(engine_commit(x, ENGINE_NOSYNC, NULL), ST_OK);
    }
    assert_int_equal(engine_checkpoint(e, NULL), ST_OK);
    return engine_file_size(e, ENGINE_DATA).bytes - before;
}

/* Checks every row that can be read, and returns the status that ends the scan. */
static enum status read_rows(struct engine *e, uint64_t *out_n, struct err *err)
{
    uint8_t value[VALUE_BYTES];
    struct engine_cursor *c;
    enum status st;

    *out_n = 0;
    assert_int_equal(engine_cursor_open(e, ENGINE_DATA, &c, NULL), ST_OK);
    for (st = engine_seek(c, bytes_of(NULL, 0), err); st == ST_OK; st = engine_next(c, err)) {
        if (engine_key(c).ptr[1] != 0)
            continue; /* the store's own record of its row layout */
        make_value((*out_n)++, value);
        assert_true(bytes_eq(engine_value(c), bytes_of(value, sizeof value)));
    }
    engine_cursor_close(c);
    return st;
}

static void expect_rows(const char *dir, uint64_t expected)
{
    struct engine *e = open_at(dir);
    uint64_t n;

    assert_int_equal(read_rows(e, &n, NULL), ST_NOTFOUND);
    assert_int_equal(n, expected);
    engine_close(e);
}

/* Reads DATA without our compressor, as release 0.1.0 does. */
static int count_with_library_alone(const char *dir)
{
    WT_CONNECTION *conn;
    WT_SESSION *session;
    WT_CURSOR *c;
    int n = 0, ret;

    assert_int_equal(wiredtiger_open(dir, NULL, "log=(enabled=true,file_max=1MB)", &conn), 0);
    assert_int_equal(conn->open_session(conn, NULL, NULL, &session), 0);
    assert_int_equal(session->open_cursor(session, "table:data", NULL, NULL, &c), 0);
    while ((ret = c->next(c)) == 0)
        n++;
    assert_int_equal(ret, WT_NOTFOUND);
    assert_int_equal(conn->close(conn, NULL), 0);
    return n;
}

/* Adds rows in a process that ends without closing the store. */
static void add_rows_and_crash(const char *dir, uint64_t first, bool compresses)
{
    pid_t child = fork();
    int status;

    if (child == 0) {
        struct engine *e = open_at(dir);

        if (compresses)
            assert_int_equal(engine_start_compressing(e, PAGE_CODEC_LZ4, NULL), ST_OK);
        (void)add_rows(e, first);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void store_needs_no_compressor_until_it_compresses(void **state)
{
    add_rows_and_crash(*state, 0, false);
    assert_int_equal(count_with_library_alone(*state), ROWS);
    add_rows_and_crash(*state, ROWS, false);
    expect_rows(*state, 2 * ROWS);
    assert_int_equal(count_with_library_alone(*state), 2 * ROWS);
}

static void plain_and_compressed_pages_survive_crashes(void **state)
{
    add_rows_and_crash(*state, 0, false);
    add_rows_and_crash(*state, ROWS, true);
    add_rows_and_crash(*state, 2 * ROWS, true);
    expect_rows(*state, 3 * ROWS);
}

static struct store_version *open_with_codec(struct engine *e, uint32_t bootstrap,
                                             enum page_codec codec)
{
    struct store_version_options opts = {.engine = e, .bootstrap = bootstrap, .compression = codec};
    struct store_version *v;

    assert_int_equal(store_version_open(&opts, &v, NULL), ST_OK);
    assert_int_equal(store_version_start(v, 1, false, NULL), ST_OK);
    return v;
}

static struct store_version *open_version(struct engine *e, uint32_t bootstrap)
{
    return open_with_codec(e, bootstrap, PAGE_CODEC_LZ4);
}

/* Counts the pages of DATA's file whose first compressed byte names this page format. */
static int count_pages(const char *dir, uint8_t format)
{
    enum { BLOCK_BYTES = 512, FLAGS_AT = 25, IS_COMPRESSED = 1, FORMAT_AT = 64 };
    static const uint8_t page_start[8]; /* the record number, which a row store leaves 0 */
    uint8_t block[BLOCK_BYTES];
    char path[64];
    int fd, n = 0;

    (void)snprintf(path, sizeof path, "%s/data.wt", dir);
    fd = open(path, O_RDONLY);
    while (read(fd, block, sizeof block) == sizeof block)
        n += memcmp(block, page_start, sizeof page_start) == 0 &&
             (block[FLAGS_AT] & IS_COMPRESSED) != 0 && block[FORMAT_AT] == format;
    assert_int_equal(close(fd), 0);
    return n;
}

static void lz4_is_written_only_from_its_version_on_and_if_chosen(void **state)
{
    enum { ZSTD = 1, LZ4 = 2, MANY = 100 };
    struct engine *e = open_at(*state);
    struct store_version *v = open_version(e, VERSION_OLDEST);
    int n_lz4;

    assert_int_equal(store_version_activate(v, 2, NULL), ST_OK);
    assert_int_equal(store_version_raise(v, 7, 3, NULL), ST_OK);
    (void)add_rows(e, 0);
    assert_true(count_pages(*state, ZSTD) > MANY);
    assert_int_equal(count_pages(*state, LZ4), 0);
    assert_int_equal(store_version_activate(v, 3, NULL), ST_OK);
    (void)add_rows(e, ROWS);
    n_lz4 = count_pages(*state, LZ4);
    assert_true(n_lz4 > MANY);
    store_version_close(v);
    engine_close(e);

    e = open_at(*state);
    v = open_with_codec(e, VERSION_OLDEST, PAGE_CODEC_ZSTD);
    (void)add_rows(e, 2 * ROWS);
    assert_true(count_pages(*state, LZ4) <= n_lz4);
    store_version_close(v);
    engine_close(e);
    expect_rows(*state, 3 * ROWS);
}

static void compression_starts_when_the_version_is_in_force(void **state)
{
    struct engine *e = open_at(*state);
    struct store_version *v = open_version(e, 0); /* as a tool that records no version */

    store_version_close(v);
    v = open_version(e, VERSION_OLDEST);
    assert_int_equal(store_version_raise(v, 7, 2, NULL), ST_OK);
    assert_true(add_rows(e, 0) > PLAIN_BYTES); /* the finalization may still be reset */
    assert_int_equal(store_version_activate(v, 2, NULL), ST_OK);
    assert_true(add_rows(e, ROWS) < PLAIN_BYTES / 2);
    store_version_close(v);
    engine_close(e);

    e = open_at(*state);
    v = open_version(e, VERSION_OLDEST);
    assert_true(add_rows(e, 2 * ROWS) < PLAIN_BYTES / 2);
    store_version_close(v);
    engine_close(e);
    expect_rows(*state, 3 * ROWS);
}

static void store_with_a_full_cache_switches_at_its_next_start(void **state)
{
    enum { BATCHES = 10 };
    struct engine *e = open_at(*state);
    struct store_version *v = open_version(e, VERSION_OLDEST);

    for (uint64_t i = 0; i < BATCHES - 1; i++)
        (void)add_rows(e, i * ROWS);
    assert_int_equal(store_version_activate(v, 2, NULL), ST_OK);
    assert_true(add_rows(e, (BATCHES - 1) * ROWS) > PLAIN_BYTES / 2);
    store_version_close(v);
    engine_close(e);

    e = open_at(*state);
    v = open_version(e, VERSION_OLDEST);
    assert_true(add_rows(e, BATCHES * ROWS) < PLAIN_BYTES / 2);
    store_version_close(v);
    engine_close(e);
    expect_rows(*state, (BATCHES + 1) * ROWS);
}

static void switch_does_not_disturb_an_open_cursor(void **state)
{
    struct engine *e = open_at(*state);
    struct engine_cursor *c;

    (void)add_rows(e, 0);
    assert_int_equal(engine_cursor_open(e, ENGINE_DATA, &c, NULL), ST_OK);
    assert_int_equal(engine_start_compressing(e, PAGE_CODEC_LZ4, NULL), ST_RETRY);
    assert_int_equal(engine_seek(c, bytes_of(NULL, 0), NULL), ST_OK);
    engine_cursor_close(c);
    assert_int_equal(engine_start_compressing(e, PAGE_CODEC_LZ4, NULL), ST_OK);
    engine_close(e);
    expect_rows(*state, ROWS);
}

/* Flips a bit of a row in the middle of the table, which leaves its lz4 block valid. */
static void damage_row(const char *dir)
{
    static uint8_t content[PLAIN_BYTES];
    uint8_t value[VALUE_BYTES], *at = NULL;
    char path[64];
    ssize_t len;
    int fd;

    (void)snprintf(path, sizeof path, "%s/data.wt", dir);
    fd = open(path, O_RDWR);
    len = read(fd, content, sizeof content);
    assert_in_range(len, 1, PLAIN_BYTES / 2);
    for (uint64_t row = ROWS / 2; at == NULL && row < ROWS; row++) {
        make_value(row, value);
        at = memmem(content, (size_t)len, value, RANDOM_BYTES);
    }
    assert_non_null(at);
    at[RANDOM_BYTES / 2] ^= 1;
    assert_int_equal(pwrite(fd, content, (size_t)len, 0), len);
    assert_int_equal(close(fd), 0);
}

/* How much of each read the kernel's page cache seems to hold. */
static _Atomic size_t cached_percent = 100;

/* Replaces libc's, which the engine calls only with RWF_NOWAIT. */
ssize_t preadv2(int fp, const struct iovec *iovec, int count, off_t offset, int flags)
{
    size_t len = iovec->iov_len * cached_percent / 100;

    (void)count;
    (void)flags;
    errno = EAGAIN;
    return len == 0 ? -1 : pread(fp, iovec->iov_base, len, offset);
}

/* Reads all rows of a store that was just opened. Returns true if that left the engine cold. */
static bool is_cold_after_reading(const char *dir, size_t percent, int64_t *out_ns)
{
    struct engine *e = open_at(dir);
    int64_t began;
    uint64_t n;
    bool cold;

    for (began = mono_now(); !engine_is_warm(e); mono_sleep_until(mono_now() + NS_PER_MS))
        assert_true(mono_now() - began < 60 * (int64_t)NS_PER_S);
    began = mono_now();
    cached_percent = percent;
    assert_int_equal(read_rows(e, &n, NULL), ST_NOTFOUND);
    cached_percent = 100;
    cold = !engine_is_warm(e);
    *out_ns = mono_now() - began;
    assert_int_equal(n, ROWS);
    engine_close(e);
    return cold;
}

static void engine_is_cold_only_after_it_has_read_from_the_disk(void **state)
{
    const int64_t cold_ns = ENGINE_COLD_MS * (int64_t)NS_PER_MS;
    struct engine *e = open_at(*state);
    int64_t ns;

    (void)add_rows(e, 0);
    engine_close(e);
    assert_false(is_cold_after_reading(*state, 100, &ns));
    assert_true(is_cold_after_reading(*state, 50, &ns) || ns >= cold_ns);
    assert_true(is_cold_after_reading(*state, 0, &ns) || ns >= cold_ns);
}

static void flipped_bit_in_a_compressed_page_is_detected(void **state)
{
    struct engine *e = open_at(*state);
    struct err err;
    uint64_t n;

    assert_int_equal(engine_start_compressing(e, PAGE_CODEC_LZ4, NULL), ST_OK);
    (void)add_rows(e, 0);
    engine_close(e);
    damage_row(*state);
    e = open_at(*state);
    assert_int_equal(read_rows(e, &n, &err), ST_FATAL);
    assert_string_equal(err.sqlstate, SQLSTATE_DATA_CORRUPTED);
    assert_non_null(strstr(err.msg, "data.wt"));
    engine_close(e);
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

/* WiredTiger leaks buffers when it meets a damaged page. The server exits at that point;
 * only this program goes on. */
const char *__lsan_default_suppressions(void)
{
    return "leak:libwiredtiger";
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(store_needs_no_compressor_until_it_compresses),
        TEST(plain_and_compressed_pages_survive_crashes),
        TEST(compression_starts_when_the_version_is_in_force),
        TEST(lz4_is_written_only_from_its_version_on_and_if_chosen),
        TEST(store_with_a_full_cache_switches_at_its_next_start),
        TEST(switch_does_not_disturb_an_open_cursor),
        TEST(engine_is_cold_only_after_it_has_read_from_the_disk),
        TEST(flipped_bit_in_a_compressed_page_is_detected),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
