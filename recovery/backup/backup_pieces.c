#include "recovery/backup/backup_pieces.h"

#include "base/check.h"
#include "base/keycodec.h"
#include "base/system_tables.h"
#include "base/text.h"
#include "recovery/format/database_folder.h"
#include "recovery/format/stored_file.h"

enum { PIECE_FILE = 1, PIECE_DIGESTS = 2, BATCH_ROWS = 256 };

static const char cleanup_kind[] = "backup cleanup";

/* Encoding */

void backup_piece_of_file(struct buf *out, node_id node, const struct backup_file *file)
{
    buf_put_u8(out, PIECE_FILE);
    buf_put_u32(out, node);
    backup_file_encode(out, file);
}

void backup_piece_of_digests(struct buf *out, node_id node, const struct backup_digest *digests,
                             size_t n)
{
    buf_put_u8(out, PIECE_DIGESTS);
    buf_put_u32(out, node);
    buf_put_varint(out, n);
    for (size_t i = 0; i < n; i++) {
        buf_put_bytes(out, digests[i].span.start);
        buf_put_bytes(out, digests[i].span.end);
        buf_put_bytes(out, bytes_str(digests[i].region));
        buf_put_u64(out, digests[i].digest.lo);
        buf_put_u64(out, digests[i].digest.hi);
        buf_put_varint(out, digests[i].digest.n_rows);
    }
}

static bool decode_digests(struct rd *in, struct arena *mem, struct backup_piece *out)
{
    out->n_digests = rd_varint(in);
    if (out->n_digests > rd_left(in))
        return false;
    out->digests = arena_alloc(mem, (out->n_digests + 1) * sizeof *out->digests);
    for (size_t i = 0; i < out->n_digests; i++) {
        struct backup_digest *d = &out->digests[i];

        d->span.start = arena_copy(mem, rd_bytes(in));
        d->span.end = arena_copy(mem, rd_bytes(in));
        d->region = rd_text(in, mem);
        d->digest.lo = rd_u64(in);
        d->digest.hi = rd_u64(in);
        d->digest.n_rows = rd_varint(in);
        d->node = out->node;
    }
    return !in->bad;
}

enum status backup_piece_decode(struct bytes piece, struct arena *mem, struct backup_piece *out,
                                struct err *err)
{
    struct rd in = rd_of(piece);
    uint8_t kind = rd_u8(&in);

    *out = (struct backup_piece){.node = rd_u32(&in), .is_file = kind == PIECE_FILE};
    if (out->is_file ? backup_file_decode(&in, mem, &out->file)
                     : kind == PIECE_DIGESTS && decode_digests(&in, mem, out))
        return ST_OK;
    return backups_malformed("piece of a backup", err);
}

/* Rows */

/* The start of the keys of a job's pieces or, unless plan is 0, of one plan's. */
static void put_prefix(struct buf *out, uint64_t job, uint64_t plan)
{
    key_put_id(out, SYSTEM_DATABASE);
    key_put_id(out, TABLE_BACKUP_PROGRESS);
    key_put_id(out, 1);
    key_put_id(out, job);
    if (plan != 0)
        key_put_id(out, plan);
}

enum status backup_piece_store(struct txn *t, const struct backup_piece_id *id, struct bytes piece,
                               struct err *err)
{
    struct buf key = {0};
    enum status st;

    ASSERT(id->plan != 0); /* BK7: the cleanup could not keep its files */
    put_prefix(&key, id->job, id->plan);
    key_put_id(&key, id->attempt);
    key_put_id(&key, id->number);
    txn_frees_room(t); /* a backup is wanted most when a disk fills */
    st = txn_put(t, buf_bytes(&key), piece, err);
    buf_fini(&key);
    return st;
}

static enum status open_scan(struct txn *t, uint64_t job, uint64_t plan, enum txn_lock lock,
                             struct txn_scan **out, struct err *err)
{
    struct buf start = {0}, end = {0};
    enum status st;

    put_prefix(&start, job, plan);
    put_prefix(&end, job, plan);
    (void)key_prefix_end(&end); /* the prefix is not all 0xff */
    st = txn_scan_open(t,
                       &(struct txn_scan_options){
                           .start = buf_bytes(&start), .end = buf_bytes(&end), .lock = lock},
                       out, err);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status backup_pieces_load(struct backups *b, struct job_task *task, uint64_t plan,
                               enum status (*take)(void *arg, struct bytes piece, struct err *err),
                               void *arg, struct err *err)
{
    const struct txn_options opts = {.mode = TXN_READ_ONLY, .cancel = job_task_stop_flag(task)};
    struct txn_scan *scan = NULL;
    struct bytes key, piece;
    struct txn *t = NULL;
    enum status st;

    ASSERT(plan != 0); /* it would adopt the pieces of other intervals */
    TRY(txn_begin(b->o.space, &opts, &t, err));
    TRY(open_scan(t, job_task_job(task)->id, plan, TXN_LOCK_NONE, &scan, err));
    while ((st = txn_scan_next(scan, &key, &piece, err)) == ST_OK)
        TRY(take(arg, piece, err));
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    txn_free(t);
    return st;
}

/* Cleaning up */

/* The first rows of a job. */
struct batch {
    const struct backup_cleanup *what;
    struct arena mem;
    struct bytes keys[BATCH_ROWS];
    size_t n_keys;
    struct backup_file unwanted[BATCH_ROWS];
    size_t n_unwanted;
};

static enum status read_batch(void *arg, struct txn *t, struct err *err)
{
    struct batch *batch = arg;
    struct txn_scan *scan = NULL;
    struct backup_piece piece;
    struct bytes key, row;
    struct buf kept = {0};
    enum status st;

    arena_reset(&batch->mem);
    batch->n_keys = batch->n_unwanted = 0;
    put_prefix(&kept, batch->what->job, batch->what->kept_plan);
    TRY(open_scan(t, batch->what->job, 0, TXN_LOCK_SHARED, &scan, err));
    while (batch->n_keys < BATCH_ROWS && (st = txn_scan_next(scan, &key, &row, err)) == ST_OK) {
        batch->keys[batch->n_keys++] = arena_copy(&batch->mem, key);
        if (batch->what->kept_plan != 0 && bytes_starts(key, buf_bytes(&kept)))
            continue;
        TRY(backup_piece_decode(row, &batch->mem, &piece, err));
        if (piece.is_file)
            batch->unwanted[batch->n_unwanted++] = piece.file;
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    buf_fini(&kept);
    return st;
}

static enum status delete_batch(void *arg, struct txn *t, struct err *err)
{
    const struct batch *batch = arg;
    enum status st = ST_OK;

    txn_frees_room(t);
    for (size_t i = 0; i < batch->n_keys; i++)
        TRY(txn_delete(t, batch->keys[i], err));
out:
    return st;
}

enum status backup_pieces_end(struct backups *b, struct txn *t, const struct backup_cleanup *what,
                              struct err *err)
{
    struct batch batch = {.what = what};
    struct job_order order = {.kind = cleanup_kind};
    struct buf args = {0};
    uint64_t id;
    enum status st;

    arena_init(&batch.mem, 0);
    TRY(read_batch(&batch, t, err));
    if (batch.n_keys < BATCH_ROWS && batch.n_unwanted == 0) {
        st = delete_batch(&batch, t, err);
        goto out;
    }
    buf_put_bytes(&args, bytes_str(what->destination));
    buf_put_varint(&args, what->job);
    buf_put_varint(&args, what->kept_plan);
    if (what->database != 0)
        buf_put_varint(&args, what->database);
    order.args = buf_bytes(&args);
    order.what = arena_printf(&batch.mem, "after backup job %llu", (unsigned long long)what->job);
    st = job_create(b->o.jobs, t, &order, &id, err);
out:
    buf_fini(&args);
    arena_fini(&batch.mem);
    return st;
}

enum status backup_file_discard(const struct backup_folder *folder, const struct backup_file *file,
                                struct err *err)
{
    const struct stored_file f = stored_file_of(folder, file->region, BACKUP_DATA, file->name);

    return file->name[0] == '\0' ? ST_OK : destination_delete(f.at, f.path, err);
}

static enum status run_cleanup(void *arg, struct job_task *task, struct err *err)
{
    struct rd args = rd_of(job_task_job(task)->args);
    struct backup_cleanup what;
    struct batch batch = {.what = &what};
    struct backup_folder folder;
    struct arena mem;
    struct err ignored;
    bool reachable;
    enum status st;

    arena_init(&mem, 0);
    arena_init(&batch.mem, 0);
    what.destination = rd_text(&args, &mem);
    what.job = rd_varint(&args);
    what.kept_plan = rd_varint(&args);
    what.database = rd_left(&args) > 0 ? (uint32_t)rd_varint(&args) : 0;
    TRY(args.bad ? backups_malformed("arguments of a backup cleanup", err) : ST_OK);
    reachable = backups_own_folder(arg, what.destination, job_task_stop_flag(task), &mem, &folder,
                                   &ignored) == ST_OK;
    if (reachable)
        folder.cluster_id = database_folder_name(folder.cluster_id, what.database, &mem);
    do {
        TRY(job_task_transact(task, read_batch, &batch, err));
        for (size_t i = 0; reachable && i < batch.n_unwanted; i++)
            reachable = backup_file_discard(&folder, &batch.unwanted[i], &ignored) == ST_OK;
        TRY(job_task_transact(task, delete_batch, &batch, err));
    } while (batch.n_keys == BATCH_ROWS);
out:
    arena_fini(&batch.mem);
    arena_fini(&mem);
    return st;
}

void backup_cleanup_register(struct backups *b)
{
    jobs_register(b->o.jobs,
                  &(struct job_kind){.name = cleanup_kind, .arg = b, .run = run_cleanup});
}
