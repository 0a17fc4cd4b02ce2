#include "storage/rewrite.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/statvfs.h>

#include "base/check.h"
#include "base/frame.h"
#include "base/mutant.h"
#include "storage/cluster/store_version.h"
#include "storage/engine/engine_compact.h"
#include "storage/engine/engine_compress.h"
#include "storage/engine/engine_int.h"
#include "storage/engine/sealed_file.h"
#include "storage/engine/staged_store.h"
#include "storage/log/seglog.h"

enum { SLICE_BYTES = 1 << 20, CACHE_BYTES = 128 << 20 };
/* The copy's log files: one in use, and those that are prepared or await a checkpoint. */
enum { LOG_FILES_BYTES = 96 << 20, CHECKPOINT_LOG_BYTES = 32 << 20 };

struct row_sum {
    uint64_t n_rows, n_bytes;
    uint32_t crc;
};

/* The stages follow each other in this order, and none is left out (X3). */
enum stage {
    STAGE_START,
    STAGE_LOCKED,    /* the old store is open */
    STAGE_ABSORBED,  /* its tables hold all of its log */
    STAGE_COPIED,    /* the copy is durable */
    STAGE_VERIFIED,  /* a new engine has read the same from it */
    STAGE_COMPLETE,  /* it has the saved replicas too */
    STAGE_COMMITTED, /* it is the store */
};

struct rewrite {
    const struct rewrite_options *o;
    struct keyring old_keys, new_keys;
    char copy_dir[PATH_MAX];
    struct engine *old, *copy;
    enum stage stage;
    bool may_compress;
    struct row_sum copied;
};

static void advance(struct rewrite *r, enum stage next)
{
    ASSERT(next == r->stage + 1);
    ASSERT(r->old != NULL); /* X3: no node can start until the commit */
    r->stage = next;
}

static void add_to_sum(struct row_sum *sum, struct bytes key, struct bytes value)
{
    const uint64_t lengths[] = {key.len, value.len};

    sum->n_rows++;
    sum->n_bytes += key.len + value.len;
    sum->crc = crc32c(sum->crc, lengths, sizeof lengths);
    sum->crc = crc32c(crc32c(sum->crc, key.ptr, key.len), value.ptr, value.len);
}

/* Adds the rows from `next` on to the sum, and to `x` unless that is NULL, until the slice is full
 * (E5). Leaves `next` at the first other row. ST_NOTFOUND: the table has ended. */
static enum status read_slice(struct engine *from, enum engine_table t, struct buf *next,
                              struct engine_txn *x, struct row_sum *sum, struct err *err)
{
    uint64_t limit = sum->n_bytes + SLICE_BYTES;
    struct engine_cursor *c = NULL;
    enum status st;

    TRY(engine_cursor_open(from, t, &c, err));
    TRY(engine_seek(c, buf_bytes(next), err));
    while (sum->n_bytes < limit) {
        add_to_sum(sum, engine_key(c), engine_value(c));
        if (x != NULL)
            TRY(engine_put(x, t, engine_key(c), engine_value(c), err));
        TRY(engine_next(c, err));
    }
    ASSERT(bytes_cmp(engine_key(c), buf_bytes(next)) > 0);
    buf_assign(next, engine_key(c));
out:
    engine_cursor_close(c);
    return st;
}

static enum status copy_table(struct rewrite *r, enum engine_table t, struct err *err)
{
    uint64_t checkpointed = r->copied.n_bytes;
    struct buf next = {0};
    enum status st = ST_OK;

    for (bool more = true; more;) {
        struct engine_txn *x;

        TRY(engine_begin(r->copy, &x, err));
        st = read_slice(r->old, t, &next, x, &r->copied, err);
        more = st == ST_OK;
        if (st != ST_OK && st != ST_NOTFOUND) {
            engine_abort(x);
            break;
        }
        TRY(engine_commit(x, ENGINE_NOSYNC, err));
        if (t == ENGINE_LOG && r->copied.n_bytes - checkpointed > CHECKPOINT_LOG_BYTES) {
            TRY(engine_checkpoint(r->copy, err));
            checkpointed = r->copied.n_bytes;
        }
    }
out:
    buf_fini(&next);
    return st;
}

static enum status open_copy(struct rewrite *r, struct err *err)
{
    const struct engine_options opts = {.dir = r->copy_dir,
                                        .cache_bytes = CACHE_BYTES,
                                        .log_file_bytes = r->o->log_file_bytes,
                                        .store_keys = &r->new_keys};
    enum status st;

    ASSERT(r->copy == NULL);
    TRY(engine_wt_open(&opts, &r->copy, err));
    /* Opening the old store has removed any earlier copy, which might have had other keys. */
    ASSERT((engine_data_keys(r->copy) != NULL) == (r->new_keys.n_keys > 0)); /* X1 */
out:
    return st;
}

static void close_copy(struct rewrite *r)
{
    engine_close(r->copy);
    r->copy = NULL;
}

static enum status copy_store(struct rewrite *r, struct err *err)
{
    struct buf row = {0};
    uint32_t format;
    enum status st;

    ASSERT(r->stage == STAGE_ABSORBED);
    TRY(open_copy(r, err));
    if (r->may_compress)
        TRY(engine_start_compressing(r->copy, r->o->compression, err));
    for (int t = 0; t < ENGINE_TABLES; t++)
        TRY(copy_table(r, (enum engine_table)t, err));
    TRY(engine_meta_read(r->old, &format, &row, err));
    TRY(engine_meta_write(r->copy, format, buf_bytes(&row), err));
    TRY(engine_checkpoint(r->copy, err));
out:
    close_copy(r);
    buf_fini(&row);
    return st;
}

static enum status verify_copy(struct rewrite *r, struct err *err)
{
    struct row_sum found = {0};
    struct buf next = {0};
    enum status st = ST_NOTFOUND;

    for (int t = 0; t < ENGINE_TABLES && st == ST_NOTFOUND; t++) {
        buf_reset(&next);
        do
            st = read_slice(r->copy, (enum engine_table)t, &next, NULL, &found, err);
        while (st == ST_OK);
    }
    buf_fini(&next);
    if (st != ST_NOTFOUND)
        return st;
    if (found.n_rows == r->copied.n_rows && found.crc == r->copied.crc)
        return ST_OK;
    return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                   "the copy differs from the store: %" PRIu64 " rows were written and %" PRIu64
                   " read back",
                   r->copied.n_rows, found.n_rows);
}

/* The format and the cluster version keep older releases out. */
static enum status verify_version(struct rewrite *r, struct err *err)
{
    struct buf row = {0}, copied_row = {0};
    uint32_t format, copied_format;
    enum status st;

    TRY(engine_meta_read(r->old, &format, &row, err));
    TRY(engine_meta_read(r->copy, &copied_format, &copied_row, err));
    if (copied_format != format || !bytes_eq(buf_bytes(&copied_row), buf_bytes(&row)))
        st = err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                     "the copy differs from the store in its format or cluster version");
out:
    buf_fini(&row);
    buf_fini(&copied_row);
    return st;
}

static int is_saved_replica(const struct dirent *entry)
{
    return fnmatch(SAVED_REPLICAS_FILES, entry->d_name, 0) == 0;
}

static enum status copy_saved_replica(struct rewrite *r, const char *name, struct err *err)
{
    struct buf from = {0}, to = {0};
    struct sealed_writer file;
    enum status st;

    buf_printf(&from, "%s/" SAVED_REPLICAS_DIR "/%s%c", r->o->dir, name, '\0');
    buf_printf(&to, "%s/" SAVED_REPLICAS_DIR "/%s%c", r->copy_dir, name, '\0');
    TRY(sealed_file_create((const char *)to.ptr, engine_data_keys(r->copy), &file, err));
    st = sealed_file_copy((const char *)from.ptr, engine_data_keys(r->old), &file, err);
    st = sealed_file_close(&file, st, err);
out:
    buf_fini(&from);
    buf_fini(&to);
    return st;
}

/* The old data keys are about to go, and these files must not stay plain or become unreadable. */
static enum status copy_saved_replicas(struct rewrite *r, struct err *err)
{
    struct dirent **entries = NULL;
    char dir[PATH_MAX];
    enum status st = ST_OK;
    int n;

    (void)snprintf(dir, sizeof dir, "%s/" SAVED_REPLICAS_DIR, r->o->dir); /* copy_dir is longer */
    n = scandir(dir, &entries, is_saved_replica, alphasort);
    if (n < 0)
        return errno == ENOENT ? ST_OK : engine_errno(errno, dir, err);
    for (int i = 0; i < n; i++) {
        if (st == ST_OK)
            st = copy_saved_replica(r, entries[i]->d_name, err);
        free(entries[i]);
    }
    free(entries);
    return st;
}

/* An encrypted store that has not reached the version may still be made plain. */
static enum status check_version(struct rewrite *r, struct err *err)
{
    const struct store_version_options opts = {.engine = r->old, .bootstrap = VERSION_OLDEST};
    struct store_version *v = NULL;
    enum status st;

    TRY(store_version_open(&opts, &v, err));
    r->may_compress = version_allows(store_version_current(v), FEATURE_LZ4_PAGES);
    if (engine_data_keys(r->old) == NULL &&
        !version_allows(store_version_current(v), FEATURE_ENCRYPTED_STORE)) {
        (void)err_set(
            err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "rewriting a store requires cluster version %u, but this one is at version %u",
            feature_version(FEATURE_ENCRYPTED_STORE), store_version_state(v).in_force);
        st = err_hint(err,
                      "Start the node, and finalize the upgrade with ALTER CLUSTER SET VERSION.");
    }
out:
    store_version_close(v);
    return st;
}

/* Refuses early what is unlikely to fit. Another codec may still need more. */
static enum status check_space(struct rewrite *r, struct err *err)
{
    uint64_t needed = LOG_FILES_BYTES, available;
    struct statvfs disk;

    for (int t = 0; t < ENGINE_TABLES; t++) {
        struct engine_file file = engine_file_size(r->old, (enum engine_table)t);

        needed += file.bytes > file.free_bytes ? file.bytes - file.free_bytes : 0;
    }
    if (statvfs(r->o->dir, &disk) != 0)
        return engine_errno(errno, r->o->dir, err);
    available = (uint64_t)disk.f_bavail * disk.f_frsize;
    if (available >= needed)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_DISK_FULL,
                   "a copy of the store needs about %" PRIu64 " MB, but the disk has %" PRIu64
                   " MB free",
                   needed >> 20, available >> 20);
}

static enum status stage_copy(struct rewrite *r, struct err *err)
{
    enum status st;

    TRY(check_version(r, err));
    if (!MUTATED(rewrite_leaves_segments))
        TRY(seglog_absorb(r->old, err)); /* only the tables are copied */
    advance(r, STAGE_ABSORBED);
    TRY(check_space(r, err));
    TRY(copy_store(r, err));
    advance(r, STAGE_COPIED);
    TRY(open_copy(r, err));
    TRY(verify_copy(r, err));
    TRY(verify_version(r, err));
    advance(r, STAGE_VERIFIED);
    if (!MUTATED(rewrite_leaves_saved_replicas))
        TRY(copy_saved_replicas(r, err));
    advance(r, STAGE_COMPLETE);
out:
    close_copy(r);
    return st;
}

static enum status commit(struct rewrite *r, struct err *err)
{
    enum status st;

    ASSERT(r->stage == STAGE_COMPLETE); /* X3 */
    ASSERT(r->copy == NULL);            /* nothing writes to the files that are about to move */
    if (FAULT(r->o->faults, "rewrite.step"))
        return engine_errno(EIO, "rewrite.step", err);
    TRY(staged_store_commit(r->o->dir, err));
    advance(r, STAGE_COMMITTED);
out:
    return st;
}

/* The old engine keeps the directory locked until the commit. A node that started in between would
 * make promises that the copy lacks. */
static enum status stage_and_commit(struct rewrite *r, struct err *err)
{
    const struct engine_options opts = {.dir = r->o->dir,
                                        .cache_bytes = CACHE_BYTES,
                                        .log_file_bytes = r->o->log_file_bytes,
                                        .store_keys = &r->old_keys};
    enum status st = engine_wt_open(&opts, &r->old, err);

    if (st != ST_OK)
        return st;
    advance(r, STAGE_LOCKED);
    st = stage_copy(r, err);
    if (st == ST_OK)
        st = commit(r, err);
    else
        (void)!staged_store_discard(r->o->dir, NULL); /* the next opening tries again */
    engine_close(r->old);
    r->old = NULL;
    return st;
}

/* Opening the store puts the copy in place, and shows that it works there. */
static enum status finish(struct rewrite *r, struct rewrite_result *out, struct err *err)
{
    const struct engine_options opts = {.dir = r->o->dir,
                                        .log_file_bytes = r->o->log_file_bytes,
                                        .store_keys = &r->new_keys,
                                        .faults = r->o->faults};
    struct engine *e;
    enum status st;

    ASSERT(r->stage == STAGE_COMMITTED);
    ASSERT(r->old == NULL); /* its files are about to be removed */
    st = engine_wt_open(&opts, &e, err);
    if (st != ST_OK)
        return st;
    *out = (struct rewrite_result){.n_rows = r->copied.n_rows, .n_bytes = r->copied.n_bytes};
    if (engine_data_keys(e) != NULL)
        (void)data_keys_store_key_id(engine_data_keys(e), out->store_key_id);
    engine_close(e);
    return ST_OK;
}

enum status store_rewrite(const struct rewrite_options *opts, struct rewrite_result *out,
                          struct err *err)
{
    struct rewrite *r = xcalloc(1, sizeof *r);
    enum status st;

    r->o = opts;
    r->old_keys = *opts->store_keys;
    r->old_keys.admits_unencrypted = true;
    if (!opts->decrypts)
        r->new_keys = *opts->store_keys;
    if (snprintf(r->copy_dir, sizeof r->copy_dir, "%s/" STAGED_STORE_DIR, opts->dir) >= PATH_MAX)
        TRY(engine_errno(ENAMETOOLONG, "the data directory", err));
    TRY(stage_and_commit(r, err));
    TRY(finish(r, out, err));
out:
    if (st != ST_OK && err != NULL && strcmp(err->sqlstate, SQLSTATE_DISK_FULL) == 0)
        (void)err_hint(err, "Free some space, or replace the node with \"meridian node replace\".");
    keyring_fini(&r->old_keys);
    keyring_fini(&r->new_keys);
    free(r);
    return st;
}
