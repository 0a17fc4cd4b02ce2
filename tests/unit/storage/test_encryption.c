/* Encryption at rest (X1 to X5): data keys, encrypted stores, and rewriting a store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <pthread.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/frame.h"
#include "base/rpc.h"
#include "storage/cluster/store_version.h"
#include "storage/engine/engine.h"
#include "storage/engine/engine_wt_check.h"
#include "storage/engine/sealed_file.h"
#include "storage/engine/staged_store.h"
#include "storage/log/plog.h"
#include "storage/rewrite.h"

#define OK(call) assert_int_equal((call), ST_OK)
#define MARKER   "the secret of a row"

enum { ROWS = 300, SAVED_BYTES = (1 << 20) + 1000 };

struct fixture {
    char root[64], dir[96], path[PATH_MAX];
    struct keyring a, b, b_then_a;
    char a_id[KEYRING_ID_TEXT], b_id[KEYRING_ID_TEXT];
    struct err err;
};

/* -- files -- */

static const char *in_store(struct fixture *f, const char *name)
{
    (void)snprintf(f->path, sizeof f->path, "%s/%s", f->dir, name);
    return f->path;
}

static struct buf load(const char *path)
{
    struct buf content = {0};
    int fd = open(path, O_RDONLY | O_CLOEXEC);

    assert_int_equal(read_whole_file(fd, &content), 0);
    close(fd);
    return content;
}

static void save(const char *path, struct bytes content)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);

    assert_int_equal(write(fd, content.ptr, content.len), content.len);
    close(fd);
}

static int remove_entry(const char *path, const struct stat *sb, int flag, struct FTW *ftw)
{
    (void)sb;
    (void)flag;
    (void)ftw;
    return remove(path);
}

static void remove_tree(const char *dir)
{
    assert_int_equal(nftw(dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
}

static struct survey {
    int n_with_marker;
    uint32_t checksum;
} surveyed; /* nftw passes no argument */

static int survey_file(const char *path, const struct stat *sb, int flag, struct FTW *ftw)
{
    struct buf content;

    (void)sb;
    (void)ftw;
    if (flag != FTW_F)
        return 0;
    content = load(path);
    surveyed.n_with_marker += memmem(content.ptr, content.len, MARKER, strlen(MARKER)) != NULL;
    surveyed.checksum += crc32c(crc32c(0, path, strlen(path)), content.ptr, content.len);
    buf_fini(&content);
    return 0;
}

static struct survey survey(const struct fixture *f)
{
    surveyed = (struct survey){0};
    assert_int_equal(nftw(f->dir, survey_file, 8, FTW_PHYS), 0);
    return surveyed;
}

static void make_key(struct fixture *f, const char *name, struct keyring *ring, char *out_id)
{
    (void)snprintf(f->path, sizeof f->path, "%s/%s", f->root, name);
    OK(keyring_create(f->path, "store", out_id, NULL));
    OK(keyring_load(f->path, ring, NULL));
    ring->path = NULL;
}

static int setup(void **state)
{
    struct fixture *f = xcalloc(1, sizeof *f);

    (void)snprintf(f->root, sizeof f->root, "/tmp/mrd-encryption-XXXXXX");
    assert_non_null(mkdtemp(f->root));
    (void)snprintf(f->dir, sizeof f->dir, "%s/store", f->root);
    make_key(f, "a", &f->a, f->a_id);
    make_key(f, "b", &f->b, f->b_id);
    f->b_then_a = (struct keyring){.keys = {f->b.keys[0], f->a.keys[0]}, .n_keys = 2};
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;

    remove_tree(f->root);
    free(f);
    return 0;
}

/* -- stores -- */

static enum status try_open(struct fixture *f, const struct keyring *keys, struct engine **out)
{
    const struct engine_options opts = {
        .dir = f->dir, .log_file_bytes = 1 << 20, .store_keys = keys};

    return engine_wt_open(&opts, out, &f->err);
}

static struct engine *open_store(struct fixture *f, const struct keyring *keys)
{
    struct engine *e;

    if (try_open(f, keys, &e) != ST_OK)
        fail_msg("the store does not open: %s", f->err.msg);
    return e;
}

/* The keys start with two zero bytes, so that they are not taken for row versions and come before
 * what the store writes itself. */
static struct bytes row_text(int row, char out[static 64])
{
    return bytes_of(out, (size_t)snprintf(out, 64, "%c%c%06d " MARKER, 0, 0, row));
}

/* Adds rows to both tables, with the marker in keys and values. */
static void add_rows(struct engine *e, int first)
{
    struct engine_txn *x;
    char text[64];

    OK(engine_begin(e, &x, NULL));
    for (int row = first; row < first + ROWS; row++)
        for (enum engine_table t = 0; t < ENGINE_TABLES; t++)
            OK(engine_put(x, t, row_text(row, text), bytes_str(MARKER), NULL));
    OK(engine_commit(x, ENGINE_SYNC, NULL));
}

static void expect_rows(struct engine *e, enum engine_table t, int expected)
{
    struct engine_cursor *c;
    enum status st;
    char text[64];
    int n = 0;

    OK(engine_cursor_open(e, t, &c, NULL));
    for (st = engine_seek(c, bytes_str(""), NULL); st == ST_OK; st = engine_next(c, NULL)) {
        if (!bytes_starts(engine_key(c), bytes_of("\0\0", 2)))
            break;
        assert_true(bytes_eq(engine_key(c), row_text(n++, text)));
        assert_true(bytes_eq(engine_value(c), bytes_str(MARKER)));
    }
    engine_cursor_close(c);
    assert_true(st == ST_OK || st == ST_NOTFOUND);
    assert_int_equal(n, expected);
}

/* Appends an entry with the marker to a segment. */
static void add_entry(struct engine *e)
{
    const struct paxos_entry entry = {.slot = 1, .ballot = {1, 1}, .payload = bytes_str(MARKER)};
    node_id voters[PAXOS_VOTERS_MAX];
    struct buf rows = {0};
    struct seglog *log;
    size_t n_voters;

    OK(seglog_open(&(struct seglog_options){.engine = e}, &log, NULL));
    seglog_enable(log);
    OK(plog_voters(e, 1, &(struct plog_origin){0}, voters, &n_voters, NULL));
    plog_add_entry(&rows, 1, &entry);
    OK(seglog_write(log, buf_bytes(&rows), NULL));
    seglog_close(log);
    buf_fini(&rows);
}

static void expect_entry(struct engine *e)
{
    struct paxos_entry *entries;
    struct seglog *log;
    struct arena mem;
    size_t n;

    arena_init(&mem, 0);
    OK(seglog_open(&(struct seglog_options){.engine = e}, &log, NULL));
    OK(plog_read(log, 1, 1, 1, SIZE_MAX, &mem, &entries, &n, NULL));
    assert_true(n == 1 && bytes_eq(entries[0].payload, bytes_str(MARKER)));
    seglog_close(log);
    arena_fini(&mem);
}

/* Leaves ROWS rows in a checkpoint, and as many more in the log alone. */
static void fill_and_crash(struct fixture *f, const struct keyring *keys)
{
    pid_t child = fork();
    int status;

    if (child == 0) {
        struct engine *e = open_store(f, keys);

        add_rows(e, 0);
        OK(engine_checkpoint(e, NULL));
        add_rows(e, ROWS);
        _exit(0);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void expect_recovered(struct fixture *f, const struct keyring *keys)
{
    struct engine *e = open_store(f, keys);

    expect_rows(e, ENGINE_LOG, 2 * ROWS);
    expect_rows(e, ENGINE_DATA, ROWS);
    engine_close(e);
}

static void expect_refusal(struct fixture *f, const struct keyring *keys, const char *sqlstate,
                           const char *named)
{
    uint32_t before = survey(f).checksum;
    struct engine *e;

    assert_int_not_equal(try_open(f, keys, &e), ST_OK);
    assert_string_equal(f->err.sqlstate, sqlstate);
    if (strstr(f->err.msg, named) == NULL)
        fail_msg("\"%s\" does not name %s", f->err.msg, named);
    assert_int_equal(survey(f).checksum, before);
}

struct block {
    uint8_t bytes[sizeof MARKER - 1 + SEAL_OVERHEAD];
};

static struct block seal(struct data_keys *k)
{
    struct block b;

    data_keys_seal(k, bytes_str("place"), bytes_str(MARKER), b.bytes);
    return b;
}

static bool unseals(struct data_keys *k, struct block b, const char *place)
{
    uint8_t plain[sizeof MARKER - 1];

    return data_keys_unseal(k, bytes_str(place), bytes_of(b.bytes, sizeof b.bytes), plain) &&
           bytes_eq(bytes_of(plain, sizeof plain), bytes_str(MARKER));
}

static uint32_t key_number(struct block b)
{
    struct rd r = rd_of(bytes_of(b.bytes, sizeof b.bytes));

    return rd_u32(&r);
}

/* Returns whether the keys that are on the disk at this moment unseal the block. */
static bool disk_unseals(struct fixture *f, const struct keyring *keys, struct block b)
{
    struct data_keys *k;
    bool can;

    OK(data_keys_read(&(struct data_keys_options){.dir = f->dir, .store_keys = keys}, &k, NULL));
    can = unseals(k, b, "place");
    data_keys_close(k);
    return can;
}

/* -- tests -- */

static void only_a_plain_store_shows_its_rows(void **state)
{
    struct fixture *f = *state;

    fill_and_crash(f, NULL);
    assert_int_equal(survey(f).n_with_marker, 3); /* both tables and the log */
    remove_tree(f->dir);
    fill_and_crash(f, &f->a);
    assert_int_equal(survey(f).n_with_marker, 0);
    expect_recovered(f, &f->a);
    assert_int_equal(survey(f).n_with_marker, 0);
}

static void only_a_plain_store_shows_its_log_entries(void **state)
{
    struct fixture *f = *state;

    for (int is_plain = 0; is_plain < 2; is_plain++) {
        struct engine *e = open_store(f, is_plain ? NULL : &f->a);

        add_entry(e);
        expect_entry(e);
        engine_close(e);
        assert_int_equal(survey(f).n_with_marker, is_plain);
        remove_tree(f->dir);
    }
}

static void keys_that_do_not_fit_are_refused_by_name(void **state)
{
    struct fixture *f = *state;
    struct buf file;

    fill_and_crash(f, &f->a);
    expect_refusal(f, NULL, SQLSTATE_CONFIG_FILE_ERROR, f->a_id);
    expect_refusal(f, &f->b, SQLSTATE_CONFIG_FILE_ERROR, f->a_id);
    assert_non_null(strstr(f->err.msg, f->b_id));

    file = load(in_store(f, DATA_KEYS_FILE));
    assert_int_equal(unlink(f->path), 0);
    expect_refusal(f, NULL, SQLSTATE_DATA_CORRUPTED, DATA_KEYS_FILE);
    expect_refusal(f, &f->a, SQLSTATE_DATA_CORRUPTED, DATA_KEYS_FILE);
    for (size_t i = 0; i < file.len; i++) {
        struct engine *e;

        file.ptr[i] ^= 1;
        save(f->path, buf_bytes(&file));
        assert_int_equal(try_open(f, &f->a, &e), ST_FATAL);
        assert_non_null(strstr(f->err.msg, DATA_KEYS_FILE));
        file.ptr[i] ^= 1;
    }
    save(f->path, buf_bytes(&file));
    buf_fini(&file);
    expect_recovered(f, &f->b_then_a);
}

static void data_keys_of_another_store_destroy_nothing(void **state)
{
    struct fixture *f = *state;
    struct buf own, foreign;
    struct engine *e;

    engine_close(open_store(f, &f->a));
    foreign = load(in_store(f, DATA_KEYS_FILE));
    remove_tree(f->dir);
    fill_and_crash(f, &f->a);
    own = load(f->path);
    save(f->path, buf_bytes(&foreign));
    assert_int_equal(try_open(f, &f->a, &e), ST_FATAL);
    assert_non_null(strstr(f->err.msg, DATA_KEYS_FILE));
    save(f->path, buf_bytes(&own));
    expect_recovered(f, &f->a);
    buf_fini(&own);
    buf_fini(&foreign);
}

static void plain_store_is_opened_with_a_key_only_if_that_admits_it(void **state)
{
    struct fixture *f = *state;

    fill_and_crash(f, NULL);
    expect_refusal(f, &f->a, SQLSTATE_CONFIG_FILE_ERROR, "is not encrypted");
    f->a.admits_unencrypted = true;
    expect_recovered(f, &f->a);
    expect_recovered(f, NULL);
}

static void changed_or_misplaced_block_is_refused(void **state)
{
    struct fixture *f = *state;
    struct engine *e = open_store(f, &f->a);
    struct data_keys *k = engine_data_keys(e);
    struct block b = seal(k), next = seal(k);
    uint8_t plain[1];

    assert_true(unseals(k, b, "place"));
    assert_false(unseals(k, b, "other"));
    /* A repeated nonce would give the same text. */
    assert_memory_not_equal(b.bytes + SEAL_OVERHEAD - CIPHER_TAG,
                            next.bytes + SEAL_OVERHEAD - CIPHER_TAG, strlen(MARKER));
    for (size_t i = 0; i < sizeof b.bytes; i++) {
        b.bytes[i] ^= 1;
        assert_false(unseals(k, b, "place"));
        b.bytes[i] ^= 1;
    }
    for (size_t len = 0; len <= SEAL_OVERHEAD; len++)
        assert_false(data_keys_unseal(k, bytes_str("place"), bytes_of(b.bytes, len), plain));
    engine_close(e);
}

/* Two runs from one copy of a disk use the same numbers and counters, and must not share a key. */
static void each_start_has_a_new_durable_data_key(void **state)
{
    struct fixture *f = *state;
    const struct data_keys_options opts = {.dir = f->dir, .store_keys = &f->a};
    struct block blocks[2];
    struct data_keys *k;
    struct buf copy;
    int dir_fd;

    engine_close(open_store(f, &f->a));
    copy = load(in_store(f, DATA_KEYS_FILE));
    dir_fd = open(f->dir, O_RDONLY | O_DIRECTORY);
    for (int run = 0; run < 2; run++) {
        save(f->path, buf_bytes(&copy));
        OK(data_keys_read(&opts, &k, NULL));
        OK(data_keys_start(k, dir_fd, NULL, NULL));
        blocks[run] = seal(k);
        assert_int_equal(key_number(blocks[run]), 2);
        assert_true(disk_unseals(f, &f->a, blocks[run]));
        data_keys_close(k);
    }
    assert_memory_not_equal(&blocks[0], &blocks[1], sizeof blocks[0]);
    close(dir_fd);
    buf_fini(&copy);
}

static void data_key_is_renewed_by_age_and_by_use_once_it_is_saved(void **state)
{
    const int64_t day_ns = 24 * 3600 * (int64_t)NS_PER_S, now = mono_now();
    struct fixture *f = *state;
    struct data_keys *k = data_keys_new(
        &(struct data_keys_options){.dir = f->dir, .store_keys = &f->a, .blocks_max = 3});
    struct block first;
    int dir_fd;

    assert_int_equal(mkdir(f->dir, 0700), 0);
    dir_fd = open(f->dir, O_RDONLY | O_DIRECTORY);
    OK(data_keys_start(k, dir_fd, NULL, NULL));
    first = seal(k);
    data_keys_renew_if_due(k, now + day_ns - 1);
    assert_int_equal(key_number(seal(k)), 1);

    assert_int_equal(mkdir(in_store(f, DATA_KEYS_NEW_FILE), 0700), 0); /* blocks the write */
    data_keys_renew_if_due(k, now + 2 * day_ns);
    assert_int_equal(data_keys_rotate(k, &f->b.keys[0], NULL), ST_REJECT);
    assert_int_equal(key_number(seal(k)), 1);
    assert_int_equal(rmdir(f->path), 0);

    data_keys_renew_if_due(k, now);
    assert_int_equal(key_number(seal(k)), 2);
    data_keys_renew_if_due(k, now + day_ns);
    assert_int_equal(key_number(seal(k)), 3);
    assert_true(disk_unseals(f, &f->a, seal(k)) && disk_unseals(f, &f->a, first));
    data_keys_close(k);
    close(dir_fd);
}

static void *seal_many(void *keys)
{
    for (int i = 0; i < 5000; i++)
        if (!unseals(keys, seal(keys), "place"))
            return keys;
    return NULL;
}

static void store_key_changes_while_blocks_are_sealed(void **state)
{
    struct fixture *f = *state;
    struct engine *e;
    struct data_keys *k;
    struct block before;
    pthread_t threads[2];
    void *failed;

    fill_and_crash(f, &f->a);
    e = open_store(f, &f->a);
    k = engine_data_keys(e);
    before = seal(k);
    for (int i = 0; i < 2; i++)
        assert_int_equal(pthread_create(&threads[i], NULL, seal_many, k), 0);
    for (int i = 0; i < 5; i++)
        OK(data_keys_rotate(k, &f->b_then_a.keys[i % 2], NULL));
    for (int i = 0; i < 2; i++) {
        assert_int_equal(pthread_join(threads[i], &failed), 0);
        assert_null(failed);
    }
    assert_int_equal(key_number(seal(k)), key_number(before) + 5);
    engine_close(e);
    expect_refusal(f, &f->a, SQLSTATE_CONFIG_FILE_ERROR, f->b_id);
    expect_recovered(f, &f->b);
}

static struct store_version *start_version(struct engine *e)
{
    struct store_version *v;

    OK(store_version_open(&(struct store_version_options){.engine = e, .bootstrap = VERSION_LATEST},
                          &v, NULL));
    OK(store_version_start(v, 1, true, NULL));
    return v;
}

static void encrypted_store_takes_no_replicas_before_its_version(void **state)
{
    struct fixture *f = *state;

    for (int is_encrypted = 0; is_encrypted < 2; is_encrypted++) {
        struct engine *e = open_store(f, is_encrypted ? &f->a : NULL);
        struct store_version *v = start_version(e);

        assert_true(store_version_admits_replicas(v)); /* it may be bootstrapping a cluster */
        store_version_note_peer(v, &(struct rpc_versions){.in_force = 2, .minimum = 2});
        OK(store_version_catch_up(v, NULL));
        assert_int_equal(store_version_admits_replicas(v), !is_encrypted);
        OK(store_version_raise(v, 7, 3, NULL));
        assert_int_equal(store_version_admits_replicas(v), !is_encrypted);
        OK(store_version_activate(v, 3, NULL));
        assert_true(store_version_admits_replicas(v));
        store_version_close(v);
        engine_close(e);
        remove_tree(f->dir);
    }
}

/* -- rewriting -- */

static struct buf saved_text(void)
{
    struct buf text = {0};

    while (text.len < SAVED_BYTES)
        buf_printf(&text, "%zu\t" MARKER "\n", text.len);
    return text;
}

static enum status read_saved(struct fixture *f, struct engine *e)
{
    struct buf expected = saved_text();
    char *text;
    size_t len;
    struct sealed_writer to = {.to = open_memstream(&text, &len), .path = "memory"};
    enum status st = sealed_file_copy(in_store(f, "scrub/t.rows"), engine_data_keys(e), &to, NULL);

    assert_int_equal(fclose(to.to), 0);
    assert_true(st != ST_OK || bytes_eq(bytes_of(text, len), buf_bytes(&expected)));
    free(text);
    buf_fini(&expected);
    return st;
}

/* Makes a store at this version, with rows, a segment, a saved replica and an operator's file. */
static void make_store(struct fixture *f, const struct keyring *keys, uint32_t version)
{
    struct engine *e = open_store(f, keys);
    struct store_version *v = start_version(e);
    struct buf text = saved_text();
    struct sealed_writer file;

    add_rows(e, 0);
    OK(engine_checkpoint(e, NULL));
    OK(store_version_activate(v, version, NULL));
    add_entry(e);
    OK(sealed_file_create(in_store(f, "scrub/t.rows"), engine_data_keys(e), &file, NULL));
    OK(sealed_file_close(&file, sealed_file_write(&file, buf_bytes(&text), NULL), NULL));
    save(in_store(f, "notes.wt"), bytes_str("mine"));
    store_version_close(v);
    engine_close(e);
    buf_fini(&text);
}

/* Returns whether the store is encrypted. */
static bool expect_whole(struct fixture *f, const struct keyring *keys)
{
    struct engine *e = open_store(f, keys);
    bool is_encrypted = engine_data_keys(e) != NULL;
    struct store_version *v;

    OK(store_version_open(&(struct store_version_options){.engine = e, .bootstrap = 1}, &v, NULL));
    assert_int_equal(store_version_state(v).in_force, VERSION_LATEST);
    store_version_close(v);
    expect_rows(e, ENGINE_LOG, ROWS);
    expect_rows(e, ENGINE_DATA, ROWS);
    expect_entry(e);
    OK(read_saved(f, e));
    engine_close(e);
    assert_int_equal(access(in_store(f, "notes.wt"), F_OK), 0);
    assert_int_not_equal(access(in_store(f, STAGED_STORE_DIR), F_OK), 0);
    assert_int_equal(survey(f).n_with_marker == 0, is_encrypted);
    return is_encrypted;
}

static enum status rewrite(struct fixture *f, struct rewrite_options opts)
{
    struct rewrite_result result;

    opts.dir = f->dir;
    opts.log_file_bytes = 1 << 20;
    return store_rewrite(&opts, &result, &f->err);
}

static void saved_replica_that_is_cut_short_is_refused(void **state)
{
    struct fixture *f = *state;
    struct engine *e;
    struct buf file;

    make_store(f, &f->a, VERSION_LATEST);
    file = load(in_store(f, "scrub/t.rows"));
    save(f->path, bytes_of(file.ptr, file.len - sizeof(uint32_t) - SEAL_OVERHEAD));
    e = open_store(f, &f->a);
    assert_int_equal(read_saved(f, e), ST_REJECT);
    engine_close(e);
    assert_int_equal(rewrite(f, (struct rewrite_options){.store_keys = &f->b_then_a}), ST_REJECT);
    assert_int_not_equal(access(in_store(f, STAGED_STORE_DIR), F_OK), 0);
    save(in_store(f, "scrub/t.rows"), buf_bytes(&file));
    assert_true(expect_whole(f, &f->a));
    buf_fini(&file);
}

static void rewrite_encrypts_retires_keys_and_decrypts(void **state)
{
    struct fixture *f = *state;
    struct engine *e;
    struct block old;

    make_store(f, NULL, VERSION_LATEST);
    OK(rewrite(f, (struct rewrite_options){.store_keys = &f->a}));
    assert_true(expect_whole(f, &f->a));

    e = open_store(f, &f->a);
    old = seal(engine_data_keys(e));
    assert_int_equal(rewrite(f, (struct rewrite_options){.store_keys = &f->a}), ST_REJECT);
    assert_string_equal(f->err.sqlstate, SQLSTATE_OBJECT_IN_USE);
    engine_close(e);
    OK(rewrite(f, (struct rewrite_options){.store_keys = &f->b_then_a}));
    assert_true(expect_whole(f, &f->b));
    assert_false(disk_unseals(f, &f->b, old));

    OK(rewrite(f, (struct rewrite_options){.store_keys = &f->b, .decrypts = true}));
    assert_false(expect_whole(f, NULL));
    assert_false(data_keys_exist(f->dir));
}

static void rewrite_waits_for_the_finalization(void **state)
{
    struct fixture *f = *state;

    make_store(f, NULL, 2);
    assert_int_equal(rewrite(f, (struct rewrite_options){.store_keys = &f->a}), ST_REJECT);
    assert_string_equal(f->err.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED);
    assert_false(data_keys_exist(f->dir));
}

/* The first stop comes before the commit. After the second, each attempt gets one step further. */
static void rewrite_that_stops_at_any_step_leaves_one_whole_store(void **state)
{
    struct fixture *f = *state;
    struct faults *faults = faults_new();
    const struct rewrite_options opts = {.store_keys = &f->a, .faults = faults};
    int n_stops = 0;

    make_store(f, NULL, VERSION_LATEST);
    OK(faults_arm(faults, "rewrite.step=1", NULL));
    assert_int_equal(rewrite(f, opts), ST_FATAL);
    assert_false(expect_whole(f, NULL));

    OK(faults_arm(faults, "rewrite.step=2", NULL));
    assert_int_equal(rewrite(f, opts), ST_FATAL);
    do {
        assert_true(++n_stops < 100);
        assert_int_equal(access(in_store(f, "WiredTiger"), F_OK), 0);
        OK(faults_arm(faults, "rewrite.step=3", NULL));
    } while (staged_store_settle(f->dir, faults, NULL) != ST_OK);
    assert_true(n_stops > 8);
    assert_true(expect_whole(f, &f->a));
    faults_free(faults);
}

/* WiredTiger leaks buffers when it fails to open a store. The server exits at that point; only this
 * program goes on. */
const char *__lsan_default_suppressions(void)
{
    return "leak:libwiredtiger";
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        TEST(only_a_plain_store_shows_its_rows),
        TEST(only_a_plain_store_shows_its_log_entries),
        TEST(keys_that_do_not_fit_are_refused_by_name),
        TEST(data_keys_of_another_store_destroy_nothing),
        TEST(plain_store_is_opened_with_a_key_only_if_that_admits_it),
        TEST(changed_or_misplaced_block_is_refused),
        TEST(each_start_has_a_new_durable_data_key),
        TEST(data_key_is_renewed_by_age_and_by_use_once_it_is_saved),
        TEST(store_key_changes_while_blocks_are_sealed),
        TEST(encrypted_store_takes_no_replicas_before_its_version),
        TEST(saved_replica_that_is_cut_short_is_refused),
        TEST(rewrite_encrypts_retires_keys_and_decrypts),
        TEST(rewrite_waits_for_the_finalization),
        TEST(rewrite_that_stops_at_any_step_leaves_one_whole_store),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
