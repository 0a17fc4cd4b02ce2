/* The log files of a memory disk. A crash tears unsynced writes between sectors, and keeps or
 * undoes each unsynced change of a name. */
#include "storage/engine/log_files_int.h"

#include <errno.h>
#include <pthread.h>

#include "base/check.h"
#include "base/rng.h"
#include "storage/engine/engine_wt_damage.h"

/* A sector as it was before an unsynced write. */
struct old_sector {
    uint64_t offset;
    uint8_t bytes[LOG_SECTOR];
};

struct inode {
    uint32_t number, synced_number; /* its name now, and at the last sync of names; 0: none */
    size_t n_open;
    struct buf data;
    size_t synced_len;
    struct {
        ARRAY_OF(struct old_sector)
    } undo; /* of sectors below synced_len, oldest first */
};

struct memory_files {
    pthread_mutex_t mu; /* a leaf; guards everything below */
    uint64_t n_crashes;
    struct {
        ARRAY_OF(struct inode *)
    } inodes;
};

struct mem_files {
    struct log_files base; /* first */
    struct memory_files *disk;
    uint64_t n_crashes; /* of the disk, when this was opened */
    struct damage damage;
};

struct mem_file {
    struct segment_file base; /* first */
    struct inode *inode;
};

struct memory_files *memory_files_new(void)
{
    struct memory_files *m = xcalloc(1, sizeof *m);

    pthread_mutex_init(&m->mu, NULL);
    return m;
}

static void inode_free(struct inode *node)
{
    buf_fini(&node->data);
    ARRAY_FINI(&node->undo);
    free(node);
}

void memory_files_free(struct memory_files *m)
{
    for (size_t i = 0; i < m->inodes.n; i++)
        inode_free(m->inodes.items[i]);
    ARRAY_FINI(&m->inodes);
    pthread_mutex_destroy(&m->mu);
    free(m);
}

static void free_unused_locked(struct memory_files *m)
{
    for (size_t i = m->inodes.n; i-- > 0;) {
        struct inode *node = m->inodes.items[i];

        if (node->number == 0 && node->synced_number == 0 && node->n_open == 0) {
            inode_free(node);
            ARRAY_REMOVE(&m->inodes, i);
        }
    }
}

static struct inode *find_locked(struct memory_files *m, uint32_t number)
{
    for (size_t i = 0; i < m->inodes.n; i++)
        if (m->inodes.items[i]->number == number)
            return m->inodes.items[i];
    return NULL;
}

static void mark_synced(struct inode *node)
{
    node->synced_len = node->data.len;
    node->undo.n = 0;
}

struct memory_files *memory_files_copy(struct memory_files *m)
{
    struct memory_files *copy = memory_files_new();

    pthread_mutex_lock(&m->mu);
    for (size_t i = 0; i < m->inodes.n; i++) {
        const struct inode *from = m->inodes.items[i];
        struct inode *to;

        if (from->synced_number == 0)
            continue;
        to = *ARRAY_PUSH(&copy->inodes) = xcalloc(1, sizeof *to);
        to->number = to->synced_number = from->synced_number;
        buf_put(&to->data, from->data.ptr, from->synced_len);
        for (size_t k = from->undo.n; k-- > 0;)
            memcpy(to->data.ptr + from->undo.items[k].offset, from->undo.items[k].bytes,
                   LOG_SECTOR);
        mark_synced(to);
    }
    pthread_mutex_unlock(&m->mu);
    return copy;
}

static void tear(struct inode *node, struct rng *rng)
{
    static const double chances[] = {0, 0.1, 0.5, 1};
    double loss;

    if (node->undo.n == 0 && node->data.len == node->synced_len)
        return;
    loss = chances[rng_below(rng, sizeof chances / sizeof *chances)];
    for (size_t k = node->undo.n; k-- > 0;)
        if (rng_chance(rng, loss))
            memcpy(node->data.ptr + node->undo.items[k].offset, node->undo.items[k].bytes,
                   LOG_SECTOR);
    for (size_t at = node->synced_len; at < node->data.len; at += LOG_SECTOR)
        if (rng_chance(rng, loss))
            memset(node->data.ptr + at, 0, LOG_SECTOR);
    if (rng_chance(rng, loss))
        node->data.len = node->synced_len;
    mark_synced(node);
}

void memory_files_crash(struct memory_files *m, struct rng *rng)
{
    pthread_mutex_lock(&m->mu);
    m->n_crashes++;
    for (size_t i = 0; i < m->inodes.n; i++) {
        struct inode *node = m->inodes.items[i];

        tear(node, rng);
        if (node->number != node->synced_number && rng_chance(rng, 0.5) &&
            (node->synced_number == 0 || find_locked(m, node->synced_number) == NULL))
            node->number = node->synced_number;
        node->synced_number = node->number;
    }
    free_unused_locked(m);
    pthread_mutex_unlock(&m->mu);
}

bool memory_files_are_synced(struct memory_files *m)
{
    bool are = true;

    pthread_mutex_lock(&m->mu);
    for (size_t i = 0; i < m->inodes.n; i++)
        are &= m->inodes.items[i]->undo.n == 0;
    pthread_mutex_unlock(&m->mu);
    return are;
}

static struct mem_files *mem(struct log_files *d)
{
    return (struct mem_files *)d;
}

static struct inode *inode_of(struct segment_file *f)
{
    return ((struct mem_file *)f)->inode;
}

/* Returns the disk, locked, or NULL if it has crashed since `d` was opened. */
static struct memory_files *lock_disk(struct log_files *d)
{
    struct memory_files *m = mem(d)->disk;

    pthread_mutex_lock(&m->mu);
    if (m->n_crashes == mem(d)->n_crashes)
        return m;
    pthread_mutex_unlock(&m->mu);
    return NULL;
}

static int unlock_disk(struct memory_files *m, int error)
{
    pthread_mutex_unlock(&m->mu);
    return error;
}

static int mem_list(struct log_files *d, struct log_file_numbers *out)
{
    struct memory_files *m = lock_disk(d);

    if (m == NULL)
        return EIO;
    for (size_t i = 0; i < m->inodes.n; i++)
        if (m->inodes.items[i]->number != 0)
            *ARRAY_PUSH(out) = m->inodes.items[i]->number;
    return unlock_disk(m, 0);
}

static int mem_rename(struct log_files *d, uint32_t from, uint32_t to)
{
    struct memory_files *m = lock_disk(d);
    struct inode *node;

    if (m == NULL)
        return EIO;
    ASSERT(to == 0 || find_locked(m, to) == NULL);
    node = find_locked(m, from);
    if (node != NULL)
        node->number = to;
    return unlock_disk(m, node != NULL ? 0 : ENOENT);
}

static int mem_remove(struct log_files *d, uint32_t number)
{
    return mem_rename(d, number, 0);
}

static int mem_sync_names(struct log_files *d)
{
    struct memory_files *m = lock_disk(d);

    if (m == NULL)
        return EIO;
    for (size_t i = 0; i < m->inodes.n; i++)
        m->inodes.items[i]->synced_number = m->inodes.items[i]->number;
    free_unused_locked(m);
    return unlock_disk(m, 0);
}

static struct segment_file *open_locked(struct log_files *d, struct inode *node)
{
    struct mem_file *f = xmalloc(sizeof *f);

    *f = (struct mem_file){{d}, node};
    node->n_open++;
    return &f->base;
}

static int mem_open(struct log_files *d, uint32_t number, struct segment_file **out,
                    uint64_t *out_size)
{
    struct memory_files *m = lock_disk(d);
    struct inode *node;

    if (m == NULL)
        return EIO;
    node = find_locked(m, number);
    if (node == NULL)
        return unlock_disk(m, ENOENT);
    *out = open_locked(d, node);
    *out_size = node->data.len;
    return unlock_disk(m, 0);
}

static int mem_create(struct log_files *d, uint32_t number, struct segment_file **out)
{
    struct memory_files *m = lock_disk(d);
    struct inode *node;

    if (m == NULL)
        return EIO;
    if (find_locked(m, number) != NULL)
        return unlock_disk(m, EEXIST);
    node = *ARRAY_PUSH(&m->inodes) = xcalloc(1, sizeof *node);
    node->number = number;
    *out = open_locked(d, node);
    return unlock_disk(m, 0);
}

static void mem_close(struct segment_file *f)
{
    struct memory_files *m = mem(f->files)->disk;

    pthread_mutex_lock(&m->mu);
    inode_of(f)->n_open--;
    free_unused_locked(m);
    pthread_mutex_unlock(&m->mu);
    free(f);
}

static int mem_read(struct segment_file *f, uint64_t offset, uint8_t *out, size_t len)
{
    struct memory_files *m = lock_disk(f->files);
    const struct buf *data = &inode_of(f)->data;
    size_t n;

    if (m == NULL)
        return EIO;
    n = offset >= data->len ? 0 : data->len - offset;
    n = n < len ? n : len;
    if (n > 0)
        memcpy(out, data->ptr + offset, n);
    memset(out + n, 0, len - n);
    return unlock_disk(m, 0);
}

static int mem_write(struct segment_file *f, uint64_t offset, struct bytes data)
{
    struct memory_files *m = lock_disk(f->files);
    struct inode *node = inode_of(f);
    uint64_t end = offset + data.len;

    if (m == NULL)
        return EIO;
    ASSERT(offset % LOG_SECTOR == 0 && data.len % LOG_SECTOR == 0 && offset <= node->data.len);
    for (uint64_t at = offset; at < end && at < node->synced_len; at += LOG_SECTOR) {
        struct old_sector *old = ARRAY_PUSH(&node->undo);

        old->offset = at;
        memcpy(old->bytes, node->data.ptr + at, LOG_SECTOR);
    }
    if (end > node->data.len)
        (void)buf_extend(&node->data, end - node->data.len); /* filled below */
    memcpy(node->data.ptr + offset, data.ptr, data.len);
    return unlock_disk(m, 0);
}

static int mem_sync(struct segment_file *f)
{
    struct memory_files *m = lock_disk(f->files);

    if (m == NULL)
        return EIO;
    mark_synced(inode_of(f));
    return unlock_disk(m, 0);
}

static void mem_free(struct log_files *d)
{
    damage_fini(&mem(d)->damage);
    free(d);
}

static const struct log_files_ops mem_ops = {
    .free = mem_free,
    .list = mem_list,
    .rename = mem_rename,
    .remove = mem_remove,
    .sync_names = mem_sync_names,
    .open = mem_open,
    .create = mem_create,
    .close = mem_close,
    .read = mem_read,
    .write = mem_write,
    .sync = mem_sync,
};

struct log_files *log_files_in_memory(struct engine *e, struct memory_files *m)
{
    struct mem_files *d = xcalloc(1, sizeof *d);

    damage_init(&d->damage, "memory", 0);
    d->base.ops = &mem_ops;
    d->base.engine = e;
    d->base.damage = &d->damage;
    d->disk = m;
    pthread_mutex_lock(&m->mu);
    d->n_crashes = m->n_crashes;
    pthread_mutex_unlock(&m->mu);
    return &d->base;
}
