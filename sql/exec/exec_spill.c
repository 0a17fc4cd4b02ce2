#include "sql/exec/exec_spill.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/check.h"
#include "sql/types/type_ops.h"

enum {
    BLOCK = 32 * 1024,
    BLOCKS_PER_LOOK = 1024, /* written between two looks at what the disk has left */
    FREE_MIN = 1 << 30,     /* bytes of it that stay, */
    FREE_PART = 20,         /* and one of so many parts */
    USED_PARTS = 4,         /* a node spills when 3 of so many parts of the memory are in use, */
    OWN_PARTS = 16          /* and it has more than one of so many */
};

struct spill_file {
    int fd;
    uint64_t n_blocks; /* its length */
    uint64_t *free;    /* blocks that nobody uses */
    size_t n_free, cap_free;
};

struct spill {
    struct run *run; /* NULL: the file is its own */
    struct spill_file *file;
    size_t width;
    uint64_t n_rows;
    uint64_t *blocks; /* in their order */
    size_t n_blocks, cap_blocks;
    uint8_t *block; /* the one at hand */
    size_t at;      /* in it: where to go on */
    bool reading;
    uint64_t left;  /* rows to be read, */
    size_t next;    /* and the block behind the one at hand */
    struct buf row; /* scratch */
};

bool spill_wanted(const struct node *n, size_t more)
{
    const struct arena *mem = n->keep_mem;

    return n->run->o.spill_dir != NULL && mem->budget != 0 &&
           arena_counted(mem) + more > mem->budget / USED_PARTS * (USED_PARTS - 1) &&
           mem->used + more > mem->budget / OWN_PARTS;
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

static enum status open_file(const char *dir, struct spill_file **out, struct err *err)
{
    struct spill_file *f = xcalloc(1, sizeof *f);

    f->fd = open_nameless(dir);
    if (f->fd < 0) {
        free(f);
        return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR,
                       "could not create a temporary file in \"%s\": %s", dir, strerror(errno));
    }
    *out = f;
    return ST_OK;
}

void spill_file_close(struct spill_file *f)
{
    if (f == NULL)
        return;
    (void)close(f->fd); /* it has no name: its content goes */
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
                   "the statement needs a temporary file, and the disk has only %llu MB left",
                   (unsigned long long)(left >> 20));
}

static enum status take_block(struct spill_file *f, uint64_t *out, struct err *err)
{
    enum status st;

    if (f->n_free > 0) {
        *out = f->free[--f->n_free];
        return ST_OK;
    }
    st = check_room(f, err);
    if (st == ST_OK)
        *out = f->n_blocks++;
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

static struct spill *spill_in(struct spill_file *f, struct run *r, size_t width)
{
    struct spill *s = xcalloc(1, sizeof *s);

    s->run = r;
    s->file = f;
    s->width = width;
    s->block = xmalloc(BLOCK);
    return s;
}

enum status spill_new(struct run *r, size_t width, struct spill **out, struct err *err)
{
    enum status st = r->spill_file == NULL ? open_file(r->o.spill_dir, &r->spill_file, err) : ST_OK;

    if (st == ST_OK)
        *out = spill_in(r->spill_file, r, width);
    return st;
}

enum status spill_new_apart(const char *dir, size_t width, struct spill **out, struct err *err)
{
    struct spill_file *f = NULL;
    enum status st = open_file(dir, &f, err);

    if (st == ST_OK)
        *out = spill_in(f, NULL, width);
    return st;
}

static enum status check_run(const struct spill *s, struct err *err)
{
    return s->run == NULL ? ST_OK : run_check(s->run, err);
}

void spill_free(struct spill *s)
{
    if (s == NULL)
        return;
    for (size_t i = 0; i < s->n_blocks; i++)
        add_block(&s->file->free, &s->file->n_free, &s->file->cap_free, s->blocks[i]);
    if (s->run == NULL)
        spill_file_close(s->file);
    buf_fini(&s->row);
    free(s->blocks);
    free(s->block);
    free(s);
}

uint64_t spill_count(const struct spill *s)
{
    return s->n_rows;
}

static enum status flush(struct spill *s, struct err *err)
{
    uint64_t block;
    size_t done = 0;
    enum status st = take_block(s->file, &block, err);

    if (st != ST_OK)
        return st;
    add_block(&s->blocks, &s->n_blocks, &s->cap_blocks, block);
    while (done < BLOCK) {
        ssize_t n =
            pwrite(s->file->fd, s->block + done, BLOCK - done, (off_t)(block * BLOCK + done));

        if (n < 0 && errno != EINTR)
            return err_set(err, ST_REJECT, errno == ENOSPC ? SQLSTATE_DISK_FULL : SQLSTATE_IO_ERROR,
                           "could not write to a temporary file: %s", strerror(errno));
        done += n > 0 ? (size_t)n : 0;
    }
    s->at = 0;
    return check_run(s, err);
}

static enum status write_bytes(struct spill *s, struct bytes b, struct err *err)
{
    while (b.len > 0) {
        size_t n = b.len < BLOCK - s->at ? b.len : BLOCK - s->at;

        memcpy(s->block + s->at, b.ptr, n);
        s->at += n;
        b.ptr += n;
        b.len -= n;
        if (s->at == BLOCK) {
            enum status st = flush(s, err);

            if (st != ST_OK)
                return st;
        }
    }
    return ST_OK;
}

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
    uint64_t len;
    enum status st;

    ASSERT(!s->reading);
    buf_reset(&s->row);
    for (size_t i = 0; i < s->width; i++)
        put_datum(&s->row, &row[i]);
    len = s->row.len;
    s->n_rows++;
    st = write_bytes(s, bytes_of(&len, sizeof len), err);
    return st == ST_OK ? write_bytes(s, buf_bytes(&s->row), err) : st;
}

/* Reading */

static enum status load_block(struct spill *s, struct err *err)
{
    size_t done = 0;

    while (done < BLOCK) {
        ssize_t n = pread(s->file->fd, s->block + done, BLOCK - done,
                          (off_t)(s->blocks[s->next] * BLOCK + done));

        if (n == 0 || (n < 0 && errno != EINTR))
            return err_set(err, ST_REJECT, SQLSTATE_IO_ERROR,
                           "could not read from a temporary file: %s",
                           n == 0 ? "it is too short" : strerror(errno));
        done += n > 0 ? (size_t)n : 0;
    }
    s->next++;
    s->at = 0;
    return check_run(s, err);
}

static enum status read_bytes(struct spill *s, void *to, size_t len, struct err *err)
{
    uint8_t *out = to;

    while (len > 0) {
        size_t n;

        if (s->at == BLOCK) {
            enum status st = load_block(s, err);

            if (st != ST_OK)
                return st;
        }
        n = len < BLOCK - s->at ? len : BLOCK - s->at;
        memcpy(out, s->block + s->at, n);
        s->at += n;
        out += n;
        len -= n;
    }
    return ST_OK;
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

/* The last block is written as well, and the first one read. */
static enum status begin_reading(struct spill *s, struct err *err)
{
    enum status st = ST_OK;

    s->reading = true;
    s->left = s->n_rows;
    if (s->at > 0)
        st = flush(s, err);
    s->at = BLOCK;
    return st;
}

void spill_rewind(struct spill *s)
{
    if (!s->reading)
        return;
    s->left = s->n_rows;
    s->next = 0;
    s->at = BLOCK;
}

enum status spill_next(struct spill *s, struct arena *mem, struct datum *out, struct err *err)
{
    uint64_t len;
    uint8_t *row;
    struct rd in;
    enum status st = ST_OK;

    if (!s->reading)
        TRY(begin_reading(s, err));
    if (s->left == 0)
        return ST_NOTFOUND;
    s->left--;
    TRY(read_bytes(s, &len, sizeof len, err));
    row = arena_alloc(mem, len + 1);
    TRY(read_bytes(s, row, len, err));
    in = rd_of(bytes_of(row, len));
    for (size_t i = 0; i < s->width; i++)
        TRY(get_datum(&in, mem, &out[i], err));
out:
    return st;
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
