#include "sql/exec/exec_spill.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/queue.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/check.h"
#include "base/cipher.h"
#include "base/descriptors.h"
#include "base/mutant.h"
#include "sql/limits.h"
#include "sql/types/type_ops.h"
#include "storage/engine/data_keys.h"

enum {
    BLOCK_BITS = 15,
    BLOCK = 1 << BLOCK_BITS,
    SEEK_PAGE_BITS = 12,    /* the cache of a spill with random access: the size of a page, */
    SEEK_PAGES = 32,        /* and how many; a power of two */
    BLOCKS_PER_LOOK = 1024, /* written between two looks at what the disk has left */
    FREE_MIN = 1 << 30,     /* bytes of it that stay, */
    FREE_PART = 20,         /* and one of so many parts */
    USED_PARTS = 4,         /* memory is short when 3 of so many parts are in use, */
    LEFT_PARTS = 4,         /* for an arena that holds more than one of so many of what is left, */
    OWN_PARTS = 256         /* and of so many of the whole */
};

/* The pages of a run count against its budget. They shrink with it, so that the parts of a hash
 * join do not evict each other. */
enum {
    CACHE_PARTS = 16,      /* they take at most one of so many parts of the budget */
    CACHE_PAGES_MIN = 128, /* which holds at least so many of them */
    PAGE_BITS_MIN = 8
};

/* Beside an encrypted store, each file has a random key that is never stored (X4). A page is then
 * written as a nonce, its ciphertext and a tag, and a block has room for the most pages. */
enum {
    NONCE_BYTES = 8,
    PAGE_OVERHEAD = NONCE_BYTES + CIPHER_TAG,
    SEALED_BLOCK = BLOCK + (BLOCK >> PAGE_BITS_MIN) * PAGE_OVERHEAD
};

struct spill_file {
    struct spill_space *space;
    int fd;
    struct cipher *cipher; /* NULL: the file is not encrypted */
    uint64_t n_sealed;     /* pages so far; the next nonce */
    uint64_t n_blocks;     /* its length */
    uint64_t *free;        /* blocks that nobody uses */
    size_t n_free, cap_free;
    struct memory_charge cached; /* the pages that its spills have in memory */
    TAILQ_HEAD(, page) pages;    /* those pages, in the order in which they were loaded */
    struct buf row;              /* scratch */
};

struct page {
    uint8_t *bytes;  /* NULL: this place of the cache is empty */
    uint64_t offset; /* in the spill */
    bool dirty;
    struct spill *spill;
    TAILQ_ENTRY(page) link;
};

struct spill {
    struct run *run; /* NULL: the file is its own */
    struct spill_file *file;
    size_t width;
    uint64_t n_rows;
    uint64_t size;
    uint64_t next;    /* offset of the row that spill_next gives */
    uint64_t *blocks; /* in their order */
    size_t n_blocks, cap_blocks;
    struct page *pages; /* a direct-mapped cache that writes back */
    size_t n_pages;
    unsigned page_bits;
};

bool memory_is_short(const struct arena *mem, size_t more)
{
    size_t all = arena_counted(mem), own = mem->used + more, budget = arena_spill_budget(mem);

    return budget != 0 && all + more > budget / USED_PARTS * (USED_PARTS - 1) &&
           all + own * LEFT_PARTS > budget && own > budget / OWN_PARTS;
}

bool spill_wanted(const struct run *r, const struct arena *mem, size_t more)
{
    return r->o.spill != NULL && memory_is_short(mem, more);
}

bool spill_wanted_for(const struct run *r, const struct arena *mem, const struct hash_table *t)
{
    return hash_count(t) > 0 && spill_wanted(r, mem, hash_growth(t));
}

/* The file */

/* Without a name; where the file system wants one, it is taken away at once. */
static int open_nameless(const char *dir)
{
    int fd = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    struct buf path = {0};

    if (fd >= 0 || (errno != EOPNOTSUPP && errno != EISDIR))
        return fd;
    buf_put(&path, dir, strlen(dir));
    buf_put(&path, "/rows-XXXXXX", sizeof "/rows-XXXXXX");
    fd = mkostemp((char *)path.ptr, O_CLOEXEC);
    if (fd >= 0)
        (void)unlink((char *)path.ptr);
    buf_fini(&path);
    return fd;
}

static enum status open_file(struct spill_space *space, struct spill_file **out, struct err *err)
{
    struct spill_file *f = xcalloc(1, sizeof *f);
    const char *dir = space->dir;

    f->space = space;
    f->fd = open_nameless(dir);
    if (f->fd >= 0 && descriptor_is_reserved(f->fd, DESCRIPTOR_SESSION)) {
        (void)close(f->fd); /* nothing was written */
        f->fd = -1;
        errno = EMFILE;
    }
    if (f->fd < 0) {
        free(f);
        return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR,
                       "could not create a temporary file in \"%s\": %s", dir, strerror(errno));
    }
    if (data_keys_exist(dir) && !MUTATED(spill_file_is_plain)) {
        uint8_t key[CIPHER_KEY];

        cipher_random(key, sizeof key);
        f->cipher = cipher_new(key);
        explicit_bzero(key, sizeof key);
    }
    TAILQ_INIT(&f->pages);
    *out = f;
    return ST_OK;
}

void spill_file_close(struct spill_file *f)
{
    if (f == NULL)
        return;
    (void)close(f->fd); /* it has no name: its content goes */
    f->space->bytes -= f->n_blocks * BLOCK;
    cipher_free(f->cipher);
    buf_fini(&f->row);
    free(f->free);
    free(f);
}

/* Rows of the store must find room, too. */
static enum status check_room(const struct spill_file *f, struct err *err)
{
    struct statvfs v;
    uint64_t left, least;

    if (f->n_blocks % BLOCKS_PER_LOOK != 0 || fstatvfs(f->fd, &v) != 0)
        return ST_OK;
    left = (uint64_t)v.f_bavail * v.f_frsize;
    least = (uint64_t)v.f_blocks * v.f_frsize / FREE_PART;
    if (left > FREE_MIN && left > least)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_DISK_FULL,
                   "the statement needs a temporary file, but the disk has only %llu MB free",
                   (unsigned long long)(left >> 20));
}

static enum status check_limit(const struct spill_space *space, struct err *err)
{
    if (space->limit_kb == NULL || *space->limit_kb < 0 ||
        space->bytes + BLOCK <= (uint64_t)*space->limit_kb * 1024)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                   "temporary file size exceeds temp_file_limit (%" PRId64 "kB)", *space->limit_kb);
}

static enum status take_block(struct spill_file *f, uint64_t *out, struct err *err)
{
    enum status st;

    if (f->n_free > 0) {
        *out = f->free[--f->n_free];
        return ST_OK;
    }
    TRY(check_limit(f->space, err));
    TRY(check_room(f, err));
    f->space->bytes += BLOCK;
    *out = f->n_blocks++;
out:
    return st;
}

static void add_block(uint64_t **blocks, size_t *n, size_t *cap, uint64_t block)
{
    if (*n == *cap) {
        *cap = *cap == 0 ? 16 : 2 * *cap;
        *blocks = xrealloc(*blocks, *cap * sizeof **blocks);
    }
    (*blocks)[(*n)++] = block;
}

/* A spill */

static size_t cache_limit(const struct run *r)
{
    return r == NULL || r->o.pool->budget == 0 ? SIZE_MAX : r->o.pool->budget / CACHE_PARTS;
}

static unsigned fitting_page_bits(const struct run *r, unsigned bits)
{
    while (bits > PAGE_BITS_MIN && cache_limit(r) >> bits < CACHE_PAGES_MIN)
        bits--;
    return bits;
}

static struct spill *spill_in(struct spill_file *f, struct run *r, size_t width)
{
    struct spill *s = xcalloc(1, sizeof *s);

    s->run = r;
    s->file = f;
    s->width = width;
    s->n_pages = 1;
    s->page_bits = fitting_page_bits(r, BLOCK_BITS);
    s->pages = xcalloc(1, sizeof *s->pages);
    return s;
}

enum status spill_new(struct run *r, size_t width, struct spill **out, struct err *err)
{
    enum status st = r->spill_file == NULL ? open_file(r->o.spill, &r->spill_file, err) : ST_OK;

    if (st == ST_OK)
        *out = spill_in(r->spill_file, r, width);
    return st;
}

enum status spill_new_apart(struct spill_space *space, size_t width, struct spill **out,
                            struct err *err)
{
    struct spill_file *f = NULL;
    enum status st = open_file(space, &f, err);

    if (st == ST_OK)
        *out = spill_in(f, NULL, width);
    return st;
}

void spill_expect_seeks(struct spill *s)
{
    ASSERT(s->size == 0);
    free(s->pages);
    s->n_pages = SEEK_PAGES;
    s->page_bits = fitting_page_bits(s->run, SEEK_PAGE_BITS);
    s->pages = xcalloc(SEEK_PAGES, sizeof *s->pages);
}

static size_t page_size(const struct spill *s)
{
    return (size_t)1 << s->page_bits;
}

static void set_cached(struct spill *s, size_t bytes)
{
    if (s->run != NULL)
        s->run->o.pool->held = s->run->o.pool->held - s->file->cached.bytes + bytes;
    memory_charge_set(&s->file->cached, bytes);
}

static void drop_page(struct spill *s, struct page *p)
{
    if (p->bytes == NULL)
        return;
    TAILQ_REMOVE(&s->file->pages, p, link);
    set_cached(s, s->file->cached.bytes - page_size(s));
    free(p->bytes);
    p->bytes = NULL;
}

void spill_free(struct spill *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->n_blocks; i++)
        add_block(&s->file->free, &s->file->n_free, &s->file->cap_free, s->blocks[i]);
    for (size_t i = 0; i < s->n_pages; i++)
        drop_page(s, &s->pages[i]);
    if (s->run == NULL)
        spill_file_close(s->file);
    free(s->blocks);
    free(s->pages);
    free(s);
}

uint64_t spill_count(const struct spill *s)
{
    return s->n_rows;
}

uint64_t spill_size(const struct spill *s)
{
    return s->size;
}

size_t spill_file_cached(const struct spill_file *f)
{
    return f == NULL ? 0 : f->cached.bytes;
}

size_t spill_cache_max(const struct spill *s)
{
    return s == NULL ? 0 : s->n_pages * page_size(s);
}

/* Pages */

static size_t stored_page_size(const struct spill *s)
{
    return page_size(s) + (s->file->cipher != NULL ? PAGE_OVERHEAD : 0);
}

static off_t place_in_file(const struct spill *s, const struct page *p)
{
    uint64_t block_size = s->file->cipher != NULL ? SEALED_BLOCK : BLOCK;

    return (off_t)(s->blocks[p->offset / BLOCK] * block_size +
                   (p->offset % BLOCK >> s->page_bits) * stored_page_size(s));
}

/* The spill gets blocks up to the one that has this offset. */
static enum status extend(struct spill *s, uint64_t offset, struct err *err)
{
    enum status st = ST_OK;

    while (s->n_blocks <= offset / BLOCK) {
        uint64_t block;

        TRY(take_block(s->file, &block, err));
        add_block(&s->blocks, &s->n_blocks, &s->cap_blocks, block);
        if (s->run != NULL && s->run->measured != NULL)
            s->run->measured->bytes_spilled += BLOCK;
    }
out:
    return st;
}

static enum status write_at(int fd, struct bytes data, off_t place, struct err *err)
{
    for (size_t done = 0; done < data.len;) {
        ssize_t n = pwrite(fd, data.ptr + done, data.len - done, place + (off_t)done);

        if (n < 0 && errno != EINTR)
            return err_set(err, ST_REJECT, errno == ENOSPC ? SQLSTATE_DISK_FULL : SQLSTATE_IO_ERROR,
                           "could not write to a temporary file: %s", strerror(errno));
        done += n > 0 ? (size_t)n : 0;
    }
    return ST_OK;
}

static enum status read_at(int fd, uint8_t *to, size_t len, off_t place, struct err *err)
{
    for (size_t done = 0; done < len;) {
        ssize_t n = pread(fd, to + done, len - done, place + (off_t)done);

        if (n == 0 || (n < 0 && errno != EINTR))
            return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR,
                           "could not read from a temporary file: %s",
                           n == 0 ? "it is too short" : strerror(errno));
        done += n > 0 ? (size_t)n : 0;
    }
    return ST_OK;
}

static enum status write_page(struct spill *s, struct page *p, struct err *err)
{
    struct spill_file *f = s->file;
    uint8_t *sealed = NULL;
    enum status st;
    off_t place;

    TRY(extend(s, p->offset, err));
    place = place_in_file(s, p);
    if (f->cipher != NULL) {
        sealed = xmalloc(stored_page_size(s));
        be64_put(sealed, f->n_sealed);
        cipher_encrypt(f->cipher, f->n_sealed++, bytes_of(&place, sizeof place),
                       bytes_of(p->bytes, page_size(s)), sealed + NONCE_BYTES);
    }
    TRY(write_at(f->fd, bytes_of(sealed != NULL ? sealed : p->bytes, stored_page_size(s)), place,
                 err));
    p->dirty = false;
out:
    free(sealed);
    return st;
}

static enum status read_page(const struct spill *s, struct page *p, struct err *err)
{
    const struct spill_file *f = s->file;
    off_t place = place_in_file(s, p);
    uint8_t *sealed;
    enum status st;

    if (f->cipher == NULL)
        return read_at(f->fd, p->bytes, page_size(s), place, err);
    sealed = xmalloc(stored_page_size(s));
    st = read_at(f->fd, sealed, stored_page_size(s), place, err);
    if (st == ST_OK &&
        !cipher_decrypt(f->cipher, be64_get(sealed), bytes_of(&place, sizeof place),
                        bytes_of(sealed + NONCE_BYTES, page_size(s) + CIPHER_TAG), p->bytes))
        st = err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                     "could not read from a temporary file: a page is damaged");
    free(sealed);
    return st;
}

/* Evicts the file's oldest pages until s may have another one. The cache does not grow into the end
 * of the budget, where it would fail a statement that can do without it. */
static enum status make_room(struct spill *s, struct err *err)
{
    struct spill_file *f = s->file;
    size_t limit = cache_limit(s->run);
    enum status st = ST_OK;

    if (limit != SIZE_MAX && s->run->o.pool->held + limit / 2 > s->run->o.pool->budget)
        limit = f->cached.bytes;
    while (!TAILQ_EMPTY(&f->pages) && f->cached.bytes + page_size(s) > limit) {
        struct page *oldest = TAILQ_FIRST(&f->pages);

        if (oldest->dirty)
            TRY(write_page(oldest->spill, oldest, err));
        drop_page(oldest->spill, oldest);
    }
out:
    return st;
}

/* The page at that offset takes the place of p. */
static enum status replace_page(struct spill *s, struct page *p, uint64_t offset, struct err *err)
{
    enum status st = ST_OK;

    if (s->run != NULL)
        TRY(run_check(s->run, err));
    if (p->dirty)
        TRY(write_page(s, p, err));
    if (p->bytes == NULL) {
        TRY(make_room(s, err));
        p->bytes = xcalloc(1, page_size(s));
        p->spill = s;
        set_cached(s, s->file->cached.bytes + page_size(s));
    } else {
        TAILQ_REMOVE(&s->file->pages, p, link);
    }
    TAILQ_INSERT_TAIL(&s->file->pages, p, link);
    p->offset = offset;
    if (offset < s->size)
        st = read_page(s, p, err);
    if (st != ST_OK)
        drop_page(s, p);
out:
    return st;
}

/* The page that has the byte at this offset. */
static enum status find_page(struct spill *s, uint64_t offset, struct page **out, struct err *err)
{
    uint64_t number = offset >> s->page_bits, start = number << s->page_bits;
    struct page *p = &s->pages[number & (s->n_pages - 1)];

    *out = p;
    return p->bytes != NULL && p->offset == start ? ST_OK : replace_page(s, p, start, err);
}

/* How many of so many bytes from that offset on lie in the page. */
static size_t part_in(const struct spill *s, const struct page *p, uint64_t offset, size_t len)
{
    size_t left = p->offset + page_size(s) - offset;

    return len < left ? len : left;
}

enum status spill_write(struct spill *s, uint64_t offset, const void *from, size_t len,
                        struct err *err)
{
    const uint8_t *in = from;
    enum status st = ST_OK;

    ASSERT(offset <= s->size);
    for (size_t n; len > 0; in += n, offset += n, len -= n) {
        struct page *p;

        TRY(find_page(s, offset, &p, err));
        n = part_in(s, p, offset, len);
        memcpy(p->bytes + (offset - p->offset), in, n);
        p->dirty = true;
        if (offset + n > s->size)
            s->size = offset + n;
    }
out:
    return st;
}

enum status spill_read(struct spill *s, uint64_t offset, void *to, size_t len, struct err *err)
{
    uint8_t *out = to;
    enum status st = ST_OK;

    ASSERT(offset + len <= s->size);
    for (size_t n; len > 0; out += n, offset += n, len -= n) {
        struct page *p;

        TRY(find_page(s, offset, &p, err));
        n = part_in(s, p, offset, len);
        memcpy(out, p->bytes + (offset - p->offset), n);
    }
out:
    return st;
}

enum status spill_flush(struct spill *s, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < s->n_pages; i++) {
        if (s->pages[i].dirty)
            TRY(write_page(s, &s->pages[i], err));
        drop_page(s, &s->pages[i]);
    }
    buf_fini(&s->file->row);
out:
    return st;
}

/* Rows: each is its length, then its datums */

/* A datum is written as it lies in memory, for this process alone reads it; what it points to stands behind it. */
static void put_datum(struct buf *out, const struct datum *v)
{
    enum datum_form form = type_ops(v->type)->form;
    struct buf packed = {0};

    buf_put(out, v, sizeof *v);
    if (v->null)
        return;
    if (form == FORM_BYTES) {
        buf_put(out, v->s.ptr, v->s.len);
    } else if (form == FORM_NUMERIC) {
        type_ops(v->type)->pack(v, &packed);
        buf_put_bytes(out, buf_bytes(&packed));
        buf_fini(&packed);
    }
}

enum status spill_put(struct spill *s, const struct datum *row, struct err *err)
{
    struct buf *packed = &s->file->row;
    uint64_t len;
    enum status st = ST_OK;

    TRY(limit_row(row, s->width, err));
    buf_reset(packed);
    for (size_t i = 0; i < s->width; i++)
        put_datum(packed, &row[i]);
    len = packed->len;
    s->n_rows++;
    TRY(spill_write(s, s->size, &len, sizeof len, err));
    TRY(spill_write(s, s->size, packed->ptr, len, err));
out:
    if (packed->cap > BLOCK) /* no budget counts it */
        buf_fini(packed);
    return st;
}

static enum status get_datum(struct rd *in, struct arena *mem, struct datum *out, struct err *err)
{
    enum datum_form form;

    memcpy(out, in->ptr, sizeof *out);
    in->ptr += sizeof *out;
    form = type_ops(out->type)->form;
    if (out->null || (form != FORM_BYTES && form != FORM_NUMERIC))
        return ST_OK;
    if (form == FORM_NUMERIC)
        return type_ops(out->type)->unpack(rd_bytes(in), mem, out, err);
    out->s.ptr = in->ptr;
    in->ptr += out->s.len;
    return ST_OK;
}

/* *io_offset moves on to the row behind it. */
static enum status get_row(struct spill *s, uint64_t *io_offset, struct arena *mem,
                           struct datum *out, struct err *err)
{
    uint64_t len;
    uint8_t *row;
    struct rd in;
    enum status st = ST_OK;

    TRY(spill_read(s, *io_offset, &len, sizeof len, err));
    row = arena_alloc(mem, len + 1);
    TRY(spill_read(s, *io_offset + sizeof len, row, len, err));
    *io_offset += sizeof len + len;
    in = rd_of(bytes_of(row, len));
    for (size_t i = 0; i < s->width; i++)
        TRY(get_datum(&in, mem, &out[i], err));
out:
    return st;
}

enum status spill_next(struct spill *s, struct arena *mem, struct datum *out, struct err *err)
{
    return s->next == s->size ? ST_NOTFOUND : get_row(s, &s->next, mem, out, err);
}

void spill_rewind(struct spill *s)
{
    s->next = 0;
}

enum status spill_row_at(struct spill *s, uint64_t offset, struct arena *mem, struct datum *out,
                         struct err *err)
{
    return get_row(s, &offset, mem, out, err);
}

/* Turns */

struct later {
    struct later *next;
    struct spill *rows;
    unsigned level;
};

enum status turns_put_off(struct node *n, struct turns *t, size_t width, uint64_t hash,
                          const struct datum *row, struct err *err)
{
    unsigned part = hash >> (60 - 4 * (t->level < 15 ? t->level : 15)) & (TURNS_PARTS - 1);
    enum status st = ST_OK;

    if (t->parts[part] == NULL)
        TRY(spill_new(n->run, width, &t->parts[part], err));
    t->putting_off = true;
    st = spill_put(t->parts[part], row, err);
out:
    return st;
}

bool turns_next(struct turns *t)
{
    struct later *l;

    for (size_t i = 0; i < TURNS_PARTS; i++) {
        if (t->parts[i] == NULL)
            continue;
        l = xmalloc(sizeof *l);
        *l = (struct later){t->later, t->parts[i], t->level + 1};
        t->later = l;
        t->parts[i] = NULL;
    }
    spill_free(t->rows);
    t->rows = NULL;
    t->putting_off = false;
    l = t->later;
    if (l == NULL)
        return false;
    t->rows = l->rows;
    t->level = l->level;
    t->later = l->next;
    free(l);
    return true;
}

void turns_free(struct turns *t)
{
    while (turns_next(t))
        continue;
    t->level = 0;
}
