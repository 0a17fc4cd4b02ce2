/* A store with a damaged file has everything that it acknowledged, or is refused by name (E8). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <dirent.h>
#include <endian.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>
#include <wiredtiger.h>

#include "base/check.h"
#include "base/frame.h"
#include "base/rng.h"
#include "storage/engine/engine.h"
#include "storage/engine/engine_wt_check.h"
#include "tests/harness/store_keys.h"

enum { VALUE_BYTES = 3000, LOG_FILE_BYTES = 100 * 1024, SECTOR = 512, FILES_MAX = 32 };
enum { CHECKPOINTED = 40, COMMITTED = 110, FLIPS_PER_FILE = 8 };

struct fixture {
    char root[64];
    char live[96];  /* the store that is written */
    char image[96]; /* what a crash of the process would leave of it */
    char trial[96]; /* a copy of the image that is damaged and opened */
    int log_fd;
    struct logger *log;
};

struct names {
    char at[FILES_MAX][NAME_MAX + 1];
    size_t n;
};

/* -- files -- */

static int remove_entry(const char *path, const struct stat *sb, int flag, struct FTW *ftw)
{
    (void)sb;
    (void)flag;
    (void)ftw;
    return remove(path);
}

static void remove_tree(const char *dir)
{
    nftw(dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS);
}

static int open_in(const char *dir, const char *name, int flags)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/%s", dir, name);
    return open(path, flags | O_CLOEXEC, 0600);
}

static struct buf load(const char *dir, const char *name)
{
    struct buf content = {0};
    int fd = open_in(dir, name, O_RDONLY);

    assert_true(fd >= 0);
    assert_int_equal(read_whole_file(fd, &content), 0);
    close(fd);
    return content;
}

static void save(const char *dir, const char *name, struct buf *content_take)
{
    int fd = open_in(dir, name, O_WRONLY | O_CREAT | O_TRUNC);

    assert_int_equal(write(fd, content_take->ptr, content_take->len), content_take->len);
    close(fd);
    buf_fini(content_take);
}

static void remove_file(const char *dir, const char *name)
{
    char path[PATH_MAX];

    snprintf(path, sizeof path, "%s/%s", dir, name);
    assert_int_equal(unlink(path), 0);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* Leaves out the spare log files, which a thread of the library creates at any time. */
static void list(const char *dir, struct names *out)
{
    DIR *d = opendir(dir);

    assert_non_null(d);
    out->n = 0;
    for (struct dirent *entry; (entry = readdir(d)) != NULL;) {
        if (entry->d_name[0] == '.' || strstr(entry->d_name, "Preplog") != NULL ||
            strstr(entry->d_name, "Tmplog") != NULL)
            continue;
        assert_true(out->n < FILES_MAX);
        snprintf(out->at[out->n++], sizeof out->at[0], "%s", entry->d_name);
    }
    closedir(d);
    qsort(out->at, out->n, sizeof out->at[0], by_name);
}

static void copy_store(const char *from, const char *to)
{
    struct names names;

    remove_tree(to);
    assert_int_equal(mkdir(to, 0700), 0);
    list(from, &names);
    for (size_t i = 0; i < names.n; i++) {
        struct buf content = {0};
        int fd = open_in(from, names.at[i], O_RDONLY);

        if (fd < 0) { /* a log file from before the checkpoint has just been removed */
            assert_int_not_equal(log_file_number(names.at[i]), 0);
            continue;
        }
        if (read_whole_file(fd, &content) != 0) { /* the library trims a full log file, once */
            assert_int_not_equal(log_file_number(names.at[i]), 0);
            assert_int_equal(read_whole_file(fd, &content), 0);
        }
        close(fd);
        save(to, names.at[i], &content);
    }
}

static uint32_t checksum_of_store(const char *dir)
{
    struct names names;
    uint32_t crc = 0;

    list(dir, &names);
    for (size_t i = 0; i < names.n; i++) {
        struct buf content = load(dir, names.at[i]);

        crc = crc32c(crc32c(crc, names.at[i], strlen(names.at[i])), content.ptr, content.len);
        buf_fini(&content);
    }
    return crc;
}

static void flip(const char *dir, const char *name, size_t bit)
{
    struct buf content = load(dir, name);

    assert_true(bit / CHAR_BIT < content.len);
    content.ptr[bit / CHAR_BIT] ^= (uint8_t)(1U << bit % CHAR_BIT);
    save(dir, name, &content);
}

static void cut(const char *dir, const char *name, size_t len)
{
    struct buf content = load(dir, name);

    content.len = len;
    save(dir, name, &content);
}

static void zero(const char *dir, const char *name, size_t start, size_t end)
{
    struct buf content = load(dir, name);

    memset(content.ptr + start, 0, end - start);
    save(dir, name, &content);
}

/* Returns the length of the file without the zeros at its end. */
static size_t used_bytes(const char *dir, const char *name)
{
    struct buf content = load(dir, name);
    size_t len = content.len;

    while (len > 0 && content.ptr[len - 1] == 0)
        len--;
    buf_fini(&content);
    return len;
}

struct record {
    char file[NAME_MAX + 1];
    size_t start, end;
};

/* The library may have started the next file already. That one has only its two first records. */
static struct record last_record(const char *dir)
{
    struct record last = {0};
    struct names names;
    struct buf content;
    uint32_t len;

    list(dir, &names);
    for (size_t i = 0; i < names.n; i++)
        if (log_file_number(names.at[i]) != 0 &&
            used_bytes(dir, names.at[i]) > 2 * (size_t)LOG_ALIGN)
            memcpy(last.file, names.at[i], sizeof last.file);
    content = load(dir, last.file);
    for (; last.end < content.len; last.end += le32toh(len)) {
        memcpy(&len, content.ptr + last.end, sizeof len);
        if (len == 0)
            break;
        last.start = last.end;
    }
    buf_fini(&content);
    return last;
}

/* -- stores -- */

static int setup(void **state)
{
    struct fixture *f = xcalloc(1, sizeof *f);

    snprintf(f->root, sizeof f->root, "/tmp/mrd-engine-damage-XXXXXX");
    assert_non_null(mkdtemp(f->root));
    snprintf(f->live, sizeof f->live, "%s/live", f->root);
    snprintf(f->image, sizeof f->image, "%s/image", f->root);
    snprintf(f->trial, sizeof f->trial, "%s/trial", f->root);
    f->log_fd = open_in(f->root, "messages", O_WRONLY | O_CREAT | O_APPEND);
    f->log = log_new(f->log_fd, LOG_DEBUG, NULL);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    log_free(f->log);
    close(f->log_fd);
    remove_tree(f->root);
    free(f);
    return 0;
}

static bool was_logged(const struct fixture *f, const char *text)
{
    struct buf messages = load(f->root, "messages");
    bool found = strstr((const char *)messages.ptr, text) != NULL;

    buf_fini(&messages);
    return found;
}

static enum status open_store(const struct fixture *f, const char *dir, struct engine **out,
                              struct err *err)
{
    struct engine_options opts = {.dir = dir,
                                  .cache_bytes = 32 << 20,
                                  .log_file_bytes = LOG_FILE_BYTES,
                                  .store_keys = test_store_keys(),
                                  .node = 7,
                                  .log = f->log};

    return engine_wt_open(&opts, out, err);
}

static void make_value(uint32_t n, uint8_t out[static VALUE_BYTES])
{
    for (size_t i = 0; i < VALUE_BYTES; i++)
        out[i] = (uint8_t) "secret"[i % 6];
    memcpy(out, &n, sizeof n);
}

static void commit_row(struct engine *e, uint32_t n)
{
    uint8_t value[VALUE_BYTES];
    uint32_t key = htobe32(n);
    struct engine_txn *x;

    make_value(n, value);
    assert_int_equal(engine_begin(e, &x, NULL), ST_OK);
    for (enum engine_table t = 0; t < ENGINE_TABLES; t++)
        assert_int_equal(
            engine_put(x, t, bytes_of(&key, sizeof key), bytes_of(value, sizeof value), NULL),
            ST_OK);
    assert_int_equal(engine_commit(x, ENGINE_SYNC, NULL), ST_OK);
}

/* Returns the live store, with rows before a checkpoint and three log files of rows after it. */
static struct engine *fill_store(const struct fixture *f)
{
    struct engine *e;

    assert_int_equal(open_store(f, f->live, &e, NULL), ST_OK);
    for (uint32_t n = 0; n < COMMITTED; n++) {
        if (n == CHECKPOINTED)
            assert_int_equal(engine_checkpoint(e, NULL), ST_OK);
        commit_row(e, n);
    }
    return e;
}

static void make_image(const struct fixture *f)
{
    struct engine *e = fill_store(f);

    copy_store(f->live, f->image);
    engine_close(e);
}

/* Fails the test if the table can be read but lacks one of its first `rows` rows. */
static enum status read_table(struct engine *e, enum engine_table t, uint32_t rows, struct err *err)
{
    uint8_t value[VALUE_BYTES];
    struct engine_cursor *c = NULL;
    enum status st;

    TRY(engine_cursor_open(e, t, &c, err));
    for (uint32_t n = 0; n < rows; n++) {
        st = n == 0 ? engine_seek(c, bytes_str(""), err) : engine_next(c, err);
        if (st == ST_NOTFOUND)
            fail_msg("table %d opened with %u of %u rows", t, n, rows);
        TRY(st);
        make_value(n, value);
        assert_true(bytes_eq(engine_value(c), bytes_of(value, sizeof value)));
    }
out:
    engine_cursor_close(c);
    return st;
}

static enum status read_trial(const struct fixture *f, uint32_t rows, struct err *err)
{
    struct engine *e;
    enum status st = open_store(f, f->trial, &e, err);

    if (st != ST_OK)
        return st;
    st = read_table(e, ENGINE_LOG, rows, err);
    if (st == ST_OK)
        st = read_table(e, ENGINE_DATA, CHECKPOINTED, err);
    engine_close(e);
    return st;
}

static void expect_names(const struct err *err, const char *file)
{
    if (strstr(err->msg, file) == NULL || strstr(err->hint, file) == NULL)
        fail_msg("%s is damaged, but the error is: %s", file, err->msg);
    assert_string_equal(err->sqlstate, SQLSTATE_DATA_CORRUPTED);
    assert_non_null(strstr(err->hint, "meridian node replace 7 NEW"));
    assert_int_equal(err->hint[strlen(err->hint) - 1], '.');
}

static void expect_whole_or_refused(const struct fixture *f, const char *file)
{
    struct err err;

    if (read_trial(f, COMMITTED, &err) == ST_OK)
        return;
    expect_names(&err, file);
    assert_int_equal(read_trial(f, COMMITTED, &err), ST_FATAL);
    expect_names(&err, file);
}

/* The refusal comes before recovery, so it leaves every file as it was. */
static void expect_refused_untouched(const struct fixture *f, const char *file)
{
    uint32_t before = checksum_of_store(f->trial);
    struct engine *e;
    struct err err;

    if (open_store(f, f->trial, &e, &err) != ST_FATAL)
        fail_msg("the store opened although %s is damaged", file);
    expect_names(&err, file);
    assert_int_equal(checksum_of_store(f->trial), before);
}

/* -- tests -- */

static void damage_in_any_file_loses_nothing_silently(void **state)
{
    const struct fixture *f = *state;
    struct names names;
    struct rng rng;

    rng_seed(&rng, 1);
    make_image(f);
    list(f->image, &names);
    for (size_t i = 0; i < names.n; i++) {
        const char *file = names.at[i];
        size_t used = used_bytes(f->image, file);
        const size_t lengths[] = {0, used / 2 / LOG_ALIGN * LOG_ALIGN, used - 1};

        for (int n = 0; n < FLIPS_PER_FILE; n++) {
            copy_store(f->image, f->trial);
            flip(f->trial, file, rng_below(&rng, used * CHAR_BIT));
            expect_whole_or_refused(f, file);
        }
        for (size_t n = 0; n < sizeof lengths / sizeof lengths[0]; n++) {
            copy_store(f->image, f->trial);
            cut(f->trial, file, lengths[n]);
            expect_whole_or_refused(f, file);
        }
        copy_store(f->image, f->trial);
        remove_file(f->trial, file);
        expect_whole_or_refused(f, file);
    }
}

/* The mark covers every commit when it returns, also the one that fills a log file. */
static void loss_of_the_last_commit_is_refused(void **state)
{
    const struct fixture *f = *state;
    struct engine *e;

    assert_int_equal(open_store(f, f->live, &e, NULL), ST_OK);
    for (uint32_t n = 0; n < 2 * LOG_FILE_BYTES / VALUE_BYTES + 2; n++) {
        struct record last;

        commit_row(e, n);
        copy_store(f->live, f->trial);
        last = last_record(f->trial);
        zero(f->trial, last.file, last.start, last.end);
        expect_refused_untouched(f, last.file);
        cut(f->trial, last.file, last.start);
        expect_refused_untouched(f, last.file);
        remove_file(f->trial, last.file);
        expect_refused_untouched(f, last.file);
    }
    engine_close(e);
}

static void earlier_log_file_cut_between_records_is_refused(void **state)
{
    const struct fixture *f = *state;
    char file[NAME_MAX + 1];

    make_image(f);
    snprintf(file, sizeof file, LOG_FILE_PREFIX "%010u",
             log_file_number(last_record(f->image).file) - 1);
    copy_store(f->image, f->trial);
    cut(f->trial, file, 2 * (size_t)LOG_ALIGN);
    expect_refused_untouched(f, file);
}

/* The power fails during the last commit: any of its sectors may be missing. */
static void torn_last_write_is_discarded(void **state)
{
    const struct fixture *f = *state;
    struct engine *e = fill_store(f);
    struct buf mark = load(f->live, LOG_MARK_FILE);
    struct record last;

    commit_row(e, COMMITTED);
    copy_store(f->live, f->image);
    engine_close(e);
    save(f->image, LOG_MARK_FILE, &mark);
    last = last_record(f->image);
    for (size_t at = last.start, next; at < last.end; at = next) {
        next = (at / SECTOR + 1) * SECTOR;
        copy_store(f->image, f->trial);
        zero(f->trial, last.file, at, next < last.end ? next : last.end);
        assert_int_equal(read_trial(f, COMMITTED, NULL), ST_OK);
        assert_int_equal(read_trial(f, COMMITTED, NULL), ST_OK);
    }
    assert_true(was_logged(f, "engine.log_torn"));
}

/* An earlier release wrote no mark, and after a power loss the mark may lag. */
static void damage_beyond_the_mark_is_told_from_a_torn_write(void **state)
{
    const struct fixture *f = *state;
    const size_t header_bits = (size_t)16 * CHAR_BIT;
    struct record last;

    make_image(f);
    remove_file(f->image, LOG_MARK_FILE);
    last = last_record(f->image);
    copy_store(f->image, f->trial);
    for (size_t bit = 0; bit < (last.end - last.start - 1) * CHAR_BIT;
         bit += bit < header_bits ? 1 : 997) {
        flip(f->trial, last.file, last.start * CHAR_BIT + bit);
        expect_refused_untouched(f, last.file);
        flip(f->trial, last.file, last.start * CHAR_BIT + bit);
    }
    zero(f->trial, last.file, last.start - 1000, last.start - 990);
    expect_refused_untouched(f, last.file);
    copy_store(f->image, f->trial);
    cut(f->trial, last.file, last.end - 1000);
    expect_refused_untouched(f, last.file);
}

/* Recovery would start at another place in the log, and skip commits. */
static void changed_checkpoint_position_is_refused(void **state)
{
    const struct fixture *f = *state;
    struct buf turtle;
    char *digit;

    make_image(f);
    copy_store(f->image, f->trial);
    turtle = load(f->trial, TURTLE_FILE);
    digit = strstr((char *)turtle.ptr, "checkpoint_lsn=(") + strlen("checkpoint_lsn=(");
    ++*digit;
    save(f->trial, TURTLE_FILE, &turtle);
    expect_refused_untouched(f, TURTLE_FILE);
}

/* The library alone, as in an earlier release, ignores the mark and drops the turtle's checksum. */
static void store_survives_a_run_of_an_earlier_release(void **state)
{
    const struct fixture *f = *state;
    WT_CONNECTION *conn;

    if (test_store_keys() != NULL)
        skip(); /* no earlier release opens an encrypted store */
    make_image(f);
    copy_store(f->image, f->trial);
    for (int round = 0; round < 2; round++) {
        assert_int_equal(wiredtiger_open(f->trial, NULL, "log=(enabled,file_max=100KB)", &conn), 0);
        assert_int_equal(conn->close(conn, NULL), 0);
        assert_int_equal(read_trial(f, COMMITTED, NULL), ST_OK);
    }
}

static void copy_of_a_log_file_is_ignored(void **state)
{
    const struct fixture *f = *state;
    struct record last;
    struct buf content;
    char name[NAME_MAX + 8];

    make_image(f);
    copy_store(f->image, f->trial);
    last = last_record(f->trial);
    content = load(f->trial, last.file);
    (void)snprintf(name, sizeof name, "%s.bak", last.file);
    save(f->trial, name, &content);
    assert_int_equal(read_trial(f, COMMITTED, NULL), ST_OK);
}

static void missing_mark_is_logged(void **state)
{
    const struct fixture *f = *state;

    make_image(f);
    copy_store(f->image, f->trial);
    assert_int_equal(read_trial(f, COMMITTED, NULL), ST_OK);
    assert_false(was_logged(f, "engine.log_mark_missing"));
    remove_file(f->trial, "log.synced");
    assert_int_equal(read_trial(f, COMMITTED, NULL), ST_OK);
    assert_true(was_logged(f, "engine.log_mark_missing"));
}

static void damaged_page_stays_out_of_the_log(void **state)
{
    const struct fixture *f = *state;
    struct buf data;
    struct err err;

    make_image(f);
    copy_store(f->image, f->trial);
    data = load(f->trial, "data.wt");
    if (test_store_keys() != NULL)
        data.ptr[data.len / 2] ^= 1;
    else
        *(uint8_t *)memmem(data.ptr, data.len, "secret", strlen("secret")) ^= 1;
    save(f->trial, "data.wt", &data);
    assert_int_equal(read_trial(f, COMMITTED, &err), ST_FATAL);
    expect_names(&err, "data.wt");
    assert_true(was_logged(f, "checksum error"));
    assert_false(was_logged(f, "secret"));
    assert_false(was_logged(f, "73 65 63 72 65 74"));
}

/* Records that two threads wrote out of order count only once the gap between them is filled. */
static void mark_stops_at_a_gap(void **state)
{
    const struct fixture *f = *state;
    const uint8_t record[LOG_ALIGN] = {LOG_ALIGN};
    const uint64_t slots[] = {1, 3, 4, 2}, expected[] = {2, 2, 2, 5};
    struct log_mark *m = log_mark_new(f->root, f->log), *reader = log_mark_new(f->root, f->log);
    struct log_progress p = {.file = 1};

    assert_int_equal(log_mark_open(m, NULL, NULL), ST_OK);
    log_mark_file_renamed(m, p.file);
    log_mark_directory_sync_end(m, log_mark_directory_sync_begin(m));
    for (size_t i = 0; i < sizeof slots / sizeof slots[0]; i++) {
        log_mark_file_written(m, &p, slots[i] * LOG_ALIGN, bytes_of(record, sizeof record));
        log_mark_file_sync_end(m, &p, log_mark_file_sync_begin(m, &p));
        assert_int_equal(log_mark_read(reader).offset, expected[i] * LOG_ALIGN);
    }
    log_mark_file_closed(m, &p);
    log_mark_close(m);
    log_mark_close(reader);
}

/* WiredTiger leaks buffers when it fails to open a damaged store. The server exits at that point;
 * only this program goes on. */
const char *__lsan_default_suppressions(void)
{
    return "leak:libwiredtiger";
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        TEST(damage_in_any_file_loses_nothing_silently),
        TEST(loss_of_the_last_commit_is_refused),
        TEST(earlier_log_file_cut_between_records_is_refused),
        TEST(torn_last_write_is_discarded),
        TEST(damage_beyond_the_mark_is_told_from_a_torn_write),
        TEST(changed_checkpoint_position_is_refused),
        TEST(store_survives_a_run_of_an_earlier_release),
        TEST(copy_of_a_log_file_is_ignored),
        TEST(missing_mark_is_logged),
        TEST(damaged_page_stays_out_of_the_log),
        TEST(mark_stops_at_a_gap),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
