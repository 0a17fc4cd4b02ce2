/* A rewrite of a store and a change of its keys, with a power loss before each of their syncs,
 * renames and unlinks (X2, X3). The children are forked, because WiredTiger spends half a second in
 * each new process on calibrating its clock. */
#include "tests/fault/lossy_disk.h"

#include <limits.h>
#include <signal.h>

#include "base/check.h"
#include "storage/cluster/store_version.h"
#include "storage/engine/sealed_file.h"
#include "storage/engine/staged_store.h"
#include "storage/log/plog.h"
#include "storage/rewrite.h"

#define OK(call) assert_int_equal((call), ST_OK)
#define MARKER   "the secret of a row"
#define SAVED    SAVED_REPLICAS_DIR "/t.rows"

enum { ROWS = 200, ENTRIES = 30, LOG_FILE_BYTES = 128 << 10, SEGMENT_BYTES = 8 << 10 };
enum { ENTRY_BYTES = 300, STEPS_MAX = 1000, BLOCK_BYTES = sizeof MARKER + SEAL_OVERHEAD };

static const struct keyring no_keys;
static const struct keyring old_key = {.keys = {{.id = "old", .secret = "not a secret"}},
                                       .n_keys = 1};
/* Opens a store before and after it gets the new key. */
static const struct keyring both_keys = {
    .keys = {{.id = "new", .secret = "nor is this"}, {.id = "old", .secret = "not a secret"}},
    .n_keys = 2,
    .admits_unencrypted = true};

static const char *join(const char *dir, const char *name, char out[static PATH_MAX])
{
    assert_true(snprintf(out, PATH_MAX, "%s/%s", dir, name) < PATH_MAX);
    return out;
}

static struct engine *open_store(const char *dir, const struct keyring *keys)
{
    const struct engine_options opts = {
        .dir = dir, .log_file_bytes = LOG_FILE_BYTES, .store_keys = keys};
    struct engine *e;
    struct err err;

    if (engine_wt_open(&opts, &e, &err) != ST_OK)
        fail_msg("the store does not open: %s", err.msg);
    return e;
}

static struct seglog *open_log(struct engine *e)
{
    struct seglog *log;

    OK(seglog_open(&(struct seglog_options){.engine = e, .segment_bytes = SEGMENT_BYTES}, &log,
                   NULL));
    return log;
}

static struct store_version *open_version(struct engine *e)
{
    struct store_version *v;

    OK(store_version_open(&(struct store_version_options){.engine = e, .bootstrap = VERSION_LATEST},
                          &v, NULL));
    return v;
}

static bool has_new_key(struct data_keys *keys)
{
    char id[KEYRING_ID_TEXT];

    return keys != NULL && strncmp(data_keys_store_key_id(keys, id), "6e6577", 6) == 0; /* "new" */
}

/* -- the content of the store -- */

static struct bytes text_of(int number, char out[static ENTRY_BYTES])
{
    memset(out, ' ', ENTRY_BYTES);
    snprintf(out, ENTRY_BYTES, "row %06d " MARKER, number);
    return bytes_of(out, ENTRY_BYTES);
}

static void write_rows(struct engine *e)
{
    char text[ENTRY_BYTES];
    struct engine_txn *x;

    OK(engine_begin(e, &x, NULL));
    for (int row = 0; row < ROWS; row++)
        OK(engine_put(x, ENGINE_DATA, text_of(row, text), bytes_str(MARKER), NULL));
    OK(engine_commit(x, ENGINE_NOSYNC, NULL));
}

static void expect_rows(struct engine *e)
{
    char text[ENTRY_BYTES];
    struct engine_cursor *c;
    enum status st;
    int n = 0;

    OK(engine_cursor_open(e, ENGINE_DATA, &c, NULL));
    for (st = engine_seek(c, bytes_str("row"), NULL); st == ST_OK; st = engine_next(c, NULL)) {
        assert_true(bytes_eq(engine_key(c), text_of(n++, text)));
        assert_true(bytes_eq(engine_value(c), bytes_str(MARKER)));
    }
    engine_cursor_close(c);
    assert_int_equal(st, ST_NOTFOUND);
    assert_int_equal(n, ROWS);
}

/* The first entries are in LOG, and the others in several segments. */
static void write_log(struct engine *e)
{
    struct seglog *log = open_log(e);
    node_id voters[PAXOS_VOTERS_MAX];
    char text[ENTRY_BYTES];
    struct buf rows = {0};
    size_t n_voters;

    OK(plog_voters(e, 1, &(struct plog_origin){0}, voters, &n_voters, NULL));
    for (int slot = 1; slot <= ENTRIES; slot++) {
        const struct paxos_entry entry = {
            .slot = (slot_no)slot, .ballot = {1, 1}, .payload = text_of(slot, text)};

        if (slot == ENTRIES - 6)
            seglog_enable(log);
        buf_reset(&rows);
        plog_add_hard(&rows, 1, &(struct paxos_hard){.promised = {(uint64_t)slot, 1}});
        plog_add_entry(&rows, 1, &entry);
        OK(seglog_write(log, buf_bytes(&rows), NULL));
    }
    assert_true(seglog_usage(log).current > 1);
    seglog_close(log);
    buf_fini(&rows);
}

static void expect_log(struct engine *e)
{
    struct seglog *log = open_log(e);
    struct paxos_entry *entries;
    char text[ENTRY_BYTES];
    struct plog_state s;
    size_t n;

    OK(plog_load(log, 1, &s, NULL));
    assert_int_equal(s.hard.promised.round, ENTRIES);
    OK(plog_read(log, 1, 1, ENTRIES, SIZE_MAX, &s.mem, &entries, &n, NULL));
    assert_int_equal(n, ENTRIES);
    for (int i = 0; i < ENTRIES; i++)
        assert_true(bytes_eq(entries[i].payload, text_of(i + 1, text)));
    plog_state_fini(&s);
    seglog_close(log);
}

static void expect_saved_replica(const char *dir, struct engine *e)
{
    char path[PATH_MAX], *text;
    size_t len;
    struct sealed_writer to = {.to = open_memstream(&text, &len), .path = "memory"};

    OK(sealed_file_copy(join(dir, SAVED, path), engine_data_keys(e), &to, NULL));
    assert_int_equal(fclose(to.to), 0);
    assert_string_equal(text, MARKER);
    free(text);
}

static void make_store(const char *dir, const struct keyring *keys)
{
    struct engine *e = open_store(dir, keys);
    struct store_version *v = open_version(e);
    struct sealed_writer file;
    char path[PATH_MAX];

    OK(store_version_start(v, 1, true, NULL));
    OK(store_version_activate(v, VERSION_LATEST, NULL));
    write_rows(e);
    write_log(e);
    OK(sealed_file_create(join(dir, SAVED, path), engine_data_keys(e), &file, NULL));
    OK(sealed_file_close(&file, sealed_file_write(&file, bytes_str(MARKER), NULL), NULL));
    store_version_close(v);
    engine_close(e);
}

/* Runs a program, and returns its exit code. */
static int run(const char *a, const char *b, const char *c, const char *d)
{
    char *const argv[] = {(char *)(uintptr_t)a, (char *)(uintptr_t)b, (char *)(uintptr_t)c,
                          (char *)(uintptr_t)d, NULL};
    int status;
    pid_t pid;

    assert_int_equal(posix_spawnp(&pid, a, NULL, NULL, argv, environ), 0);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFEXITED(status));
    return WEXITSTATUS(status);
}

/* Returns whether the store is the copy. */
static bool expect_whole(const char *dir)
{
    struct engine *e = open_store(dir, &both_keys);
    struct store_version *v = open_version(e);
    bool is_copy = has_new_key(engine_data_keys(e)), is_plain = engine_data_keys(e) == NULL;
    char path[PATH_MAX];

    assert_int_equal(store_version_state(v).in_force, VERSION_LATEST);
    expect_rows(e);
    expect_log(e);
    expect_saved_replica(dir, e);
    store_version_close(v);
    engine_close(e);
    assert_false(staged_store_is_pending(dir));
    assert_int_not_equal(access(join(dir, STAGED_STORE_DIR, path), F_OK), 0);
    assert_int_equal(run("grep", "-rqF", MARKER, dir), is_plain ? 0 : 1);
    return is_copy;
}

/* -- the children -- */

static enum status rewrite(const char *dir)
{
    const struct rewrite_options opts = {
        .dir = dir, .store_keys = &both_keys, .log_file_bytes = LOG_FILE_BYTES};
    struct rewrite_result result;

    return store_rewrite(&opts, &result, NULL);
}

static struct data_keys *read_keys(const char *dir)
{
    struct data_keys *keys;

    OK(data_keys_read(&(struct data_keys_options){.dir = dir, .store_keys = &both_keys}, &keys,
                      NULL));
    return keys;
}

/* Appends a sealed block to a file outside the disk, which keeps it. */
static void seal_block(struct data_keys *keys, const char *dir)
{
    char path[PATH_MAX];
    FILE *blocks = fopen(join(dir, "../blocks", path), "a");
    uint8_t block[BLOCK_BYTES];

    data_keys_seal(keys, bytes_str(""), bytes_of(MARKER, sizeof MARKER), block);
    assert_int_equal(fwrite(block, sizeof block, 1, blocks), 1);
    assert_int_equal(fclose(blocks), 0);
}

static enum status change_keys(const char *dir)
{
    struct data_keys *keys = read_keys(dir);

    OK(data_keys_start(keys, open(dir, O_RDONLY | O_DIRECTORY), NULL, NULL));
    seal_block(keys, dir);
    OK(data_keys_rotate(keys, &both_keys.keys[0], NULL));
    seal_block(keys, dir);
    return ST_OK;
}

/* -- the tests -- */

/* Starts a child whose disk is watched, and which is killed at that step. */
static pid_t fork_until(const struct place *p, int step)
{
    char text[16];
    pid_t pid;

    snprintf(text, sizeof text, "%d", step);
    setenv("POWERLOSS_KILL_AT", text, 1);
    setenv("POWERLOSS_JOURNAL", p->journal, 1);
    setenv("POWERLOSS_DIR", p->dir, 1);
    pid = fork();
    unsetenv("POWERLOSS_DIR");
    return pid;
}

/* Runs `work` on a copy of the original until that step, and cuts the power. Returns true if it had
 * finished by then. */
static bool lose_power_at(const struct place *p, enum status (*work)(const char *dir), int step,
                          unsigned seed)
{
    char path[PATH_MAX];
    int status;
    pid_t pid;

    assert_true(step < STEPS_MAX);
    assert_int_equal(nftw(p->dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
    assert_int_equal(run("cp", "-a", join(p->root, "original", path), p->dir), 0);
    (void)join(p->root, "stderr", path);
    pid = fork_until(p, step);
    if (pid == 0) {
        setenv("CMOCKA_TEST_ABORT", "1", 1);
        dup2(open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600), STDERR_FILENO);
        _exit(work(p->dir) != ST_OK);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    if (status != 0 && !(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL)) {
        (void)run("cat", path, NULL, NULL);
        fail_msg("the child failed before step %d", step);
    }
    rollback(p, seed);
    return status == 0;
}

/* Until the commit, the power is cut at one step in `stride`, and the disk in turn loses all that
 * was not synced, and a random part of it. From there on each step gets both. */
static void rewrite_with_power_losses(const struct place *p, const struct keyring *keys, int stride)
{
    int n_old = 0, n_pending = 0;
    bool is_finished = false;
    char path[PATH_MAX];

    make_store(join(p->root, "original", path), keys);
    for (int step = 1; !is_finished; step += n_pending > 0 ? 1 : stride) {
        for (int i = 0; i < (n_pending > 0 ? 2 : 1); i++) {
            bool is_pending;

            is_finished = lose_power_at(p, rewrite, step, (step + i) % 2 ? 0 : (unsigned)step);
            is_pending = staged_store_is_pending(p->dir);
            n_pending += is_pending;
            if (!expect_whole(p->dir)) {
                assert_false(is_finished || is_pending);
                n_old++;
            }
        }
    }
    print_message("%d power losses left the old store, and %d an unfinished exchange\n", n_old,
                  n_pending);
    assert_true(n_old > 50 / stride && n_pending > 20);
}

static void encrypting_survives_a_power_loss_at_each_step(void **state)
{
    rewrite_with_power_losses(*state, &no_keys, 1);
}

/* Making the copy is the same as above. */
static void retiring_keys_survives_power_losses(void **state)
{
    rewrite_with_power_losses(*state, &old_key, 15);
}

/* Unseals the blocks that the child has sealed, and returns their number. */
static int unseal_blocks(const struct place *p, struct data_keys *keys)
{
    uint8_t block[BLOCK_BYTES], plain[sizeof MARKER];
    char path[PATH_MAX];
    FILE *blocks = fopen(join(p->root, "blocks", path), "a+");
    int n = 0;

    for (; fread(block, sizeof block, 1, blocks) == 1; n++)
        assert_true(data_keys_unseal(keys, bytes_str(""), bytes_of(block, sizeof block), plain));
    assert_int_equal(fclose(blocks), 0);
    assert_int_equal(unlink(path), 0);
    return n;
}

static void change_of_keys_survives_a_power_loss_at_each_step(void **state)
{
    const struct place *p = *state;
    bool is_finished = false;
    char path[PATH_MAX];

    engine_close(open_store(join(p->root, "original", path), &old_key));
    for (int step = 1; !is_finished; step++) {
        for (unsigned seed = 0; seed < 6; seed++) {
            struct data_keys *keys;
            int n_blocks;

            is_finished = lose_power_at(p, change_keys, step, seed == 0 ? 0 : 10U * step + seed);
            keys = read_keys(p->dir);
            n_blocks = unseal_blocks(p, keys);
            assert_true(!is_finished || (step > 6 && n_blocks == 2 && has_new_key(keys)));
            data_keys_close(keys);
        }
    }
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        TEST(change_of_keys_survives_a_power_loss_at_each_step),
        TEST(encrypting_survives_a_power_loss_at_each_step),
        TEST(retiring_keys_survives_power_losses),
    };

    if (argc == 1) {
        preload_library();
        execl("/proc/self/exe", argv[0], "preloaded", NULL);
        return 1;
    }
    unsetenv("LD_PRELOAD");
    return cmocka_run_group_tests(tests, NULL, NULL);
}
