/*
 * On disk there are the rows, a link for each, and a table with linear probing that has one slot for each hash. Links chain the rows of a hash.
 * Slots lie in the order of their hashes, so the table is read and written from one end to the other when it doubles.
 */
#include "sql/exec/exec_map.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/exec/exec_spill.h"
#include "sql/limits.h"

enum { SLOT_BITS_MIN = 10 };

/* Entries are counted from 1 in both; 0 is none. */
struct slot {
    uint64_t hash;
    uint64_t first, last;
};

struct link {
    uint64_t offset; /* of the row */
    uint64_t hash;
    uint64_t next;
    uint64_t flag;
};

struct slot_table {
    struct spill *slots;
    unsigned bits; /* of a slot's number */
    uint64_t n_used;
};

struct disk_map {
    struct spill *rows, *links;
    struct slot_table table;
    /* The entry at hand. */
    uint64_t number;
    struct hash_entry entry;
    struct datum row[]; /* key, then payload */
};

static enum status open_spill(const struct row_map *m, struct spill **out, struct err *err)
{
    enum status st = spill_new(m->run, m->key_width + m->payload_width, out, err);

    if (st == ST_OK)
        spill_expect_seeks(*out);
    return st;
}

/* Slots */

static enum status read_slot(const struct slot_table *t, uint64_t i, struct slot *out,
                             struct err *err)
{
    return spill_read(t->slots, i * sizeof *out, out, sizeof *out, err);
}

static enum status write_slot(struct slot_table *t, uint64_t i, const struct slot *s,
                              struct err *err)
{
    return spill_write(t->slots, i * sizeof *s, s, sizeof *s, err);
}

/* The slot of this hash, or the empty one that it would get. */
static enum status find_slot(const struct slot_table *t, uint64_t hash, uint64_t *out_place,
                             struct slot *out, struct err *err)
{
    /* Mixed once more: the rows of a join's part have the same high bits. */
    uint64_t i = hash * UINT64_C(0x9e3779b97f4a7c15) >> (64 - t->bits);
    enum status st;

    while ((st = read_slot(t, i, out, err)) == ST_OK && out->first != 0 && out->hash != hash)
        i = (i + 1) & ((UINT64_C(1) << t->bits) - 1);
    *out_place = i;
    return st;
}

/* The table is replaced by one twice as large, or by the first. */
static enum status grow_table(struct row_map *m, struct err *err)
{
    struct slot_table old = m->disk->table, *t = &m->disk->table;
    struct slot s = {0}, empty;
    uint64_t place;
    enum status st = ST_OK;

    t->slots = NULL;
    t->bits = old.slots == NULL ? SLOT_BITS_MIN : old.bits + 1;
    TRY(open_spill(m, &t->slots, err));
    for (uint64_t i = 0; i >> t->bits == 0; i++)
        TRY(write_slot(t, i, &s, err));
    for (uint64_t i = 0; old.slots != NULL && i >> old.bits == 0; i++) {
        TRY(read_slot(&old, i, &s, err));
        if (s.first == 0)
            continue;
        TRY(find_slot(t, s.hash, &place, &empty, err));
        TRY(write_slot(t, place, &s, err));
    }
out:
    spill_free(old.slots);
    return st;
}

/* Entries */

static enum status read_link(const struct disk_map *d, uint64_t number, struct link *out,
                             struct err *err)
{
    return spill_read(d->links, (number - 1) * sizeof *out, out, sizeof *out, err);
}

static enum status write_link(struct disk_map *d, uint64_t number, const struct link *l,
                              struct err *err)
{
    return spill_write(d->links, (number - 1) * sizeof *l, l, sizeof *l, err);
}

/* The entry becomes the last one of its hash. */
static enum status chain(struct disk_map *d, uint64_t number, uint64_t hash, struct err *err)
{
    struct slot s;
    struct link before;
    uint64_t place;
    enum status st = ST_OK;

    TRY(find_slot(&d->table, hash, &place, &s, err));
    if (s.first == 0) {
        s = (struct slot){.hash = hash, .first = number};
        d->table.n_used++;
    } else {
        TRY(read_link(d, s.last, &before, err));
        before.next = number;
        TRY(write_link(d, s.last, &before, err));
    }
    s.last = number;
    st = write_slot(&d->table, place, &s, err);
out:
    return st;
}

static enum status write_entry(struct row_map *m, const struct datum *key, uint64_t hash,
                               const struct datum *payload, struct err *err)
{
    struct disk_map *d = m->disk;
    struct link l = {.offset = spill_size(d->rows), .hash = hash};
    enum status st = ST_OK;

    for (size_t i = 0; i < m->key_width + m->payload_width; i++)
        d->row[i] = i < m->key_width ? key[i] : payload[i - m->key_width];
    TRY(spill_put(d->rows, d->row, err));
    TRY(write_link(d, spill_count(d->rows), &l, err));
    TRY(chain(d, spill_count(d->rows), hash, err));
    if (2 * d->table.n_used >> d->table.bits != 0)
        st = grow_table(m, err);
out:
    return st;
}

/* It becomes the entry at hand. */
static enum status read_entry(struct row_map *m, uint64_t number, struct link *out_link,
                              struct err *err)
{
    struct disk_map *d = m->disk;
    enum status st = ST_OK;

    arena_reset(m->mem);
    TRY(read_link(d, number, out_link, err));
    TRY(spill_row_at(d->rows, out_link->offset, m->mem, d->row, err));
    d->number = number;
    d->entry = (struct hash_entry){.key = d->row,
                                   .payload = d->row + m->key_width,
                                   .hash = out_link->hash,
                                   .flag = out_link->flag != 0};
out:
    return st;
}

static enum status find_on_disk(struct row_map *m, const struct datum *key, uint64_t hash,
                                size_t *io_pos, struct hash_entry **out, struct err *err)
{
    struct disk_map *d = m->disk;
    struct link l;
    enum status st = ST_OK;

    if (*io_pos == 0) {
        struct slot s;

        TRY(find_slot(&d->table, hash, &(uint64_t){0}, &s, err));
        l.next = s.first;
    } else {
        TRY(read_link(d, *io_pos, &l, err));
    }
    do {
        if (l.next == 0)
            return ST_NOTFOUND;
        TRY(read_entry(m, l.next, &l, err));
    } while (!rows_equal(d->row, key, m->key_width));
    *io_pos = d->number;
    *out = &d->entry;
out:
    return st;
}

static enum status go_to_disk(struct row_map *m, struct err *err)
{
    size_t width = m->key_width + m->payload_width;
    enum status st = ST_OK;

    m->disk = xcalloc(1, sizeof *m->disk + width * sizeof *m->disk->row);
    TRY(open_spill(m, &m->disk->rows, err));
    TRY(open_spill(m, &m->disk->links, err));
    TRY(grow_table(m, err));
    for (size_t i = 0; i < m->n; i++) {
        const struct hash_entry *e = hash_at(m->table, i);

        ASSERT(!e->flag);
        TRY(write_entry(m, e->key, e->hash, e->payload, err));
    }
    m->table = NULL;
    arena_reset(m->mem);
out:
    return st;
}

/* The map */

void row_map_init(struct row_map *m, struct run *r, struct arena *mem, size_t key_width,
                  size_t payload_width)
{
    *m = (struct row_map){
        .run = r, .mem = mem, .key_width = key_width, .payload_width = payload_width};
}

void row_map_clear(struct row_map *m)
{
    if (m->disk != NULL) {
        spill_free(m->disk->rows);
        spill_free(m->disk->links);
        spill_free(m->disk->table.slots);
        free(m->disk);
    }
    if (m->mem != NULL)
        arena_reset(m->mem);
    row_map_init(m, m->run, m->mem, m->key_width, m->payload_width);
}

bool row_map_is_full(const struct row_map *m)
{
    return m->table != NULL && spill_wanted_for(m->run, m->mem, m->table);
}

static void keep_entry(struct row_map *m, const struct datum *key, uint64_t hash,
                       const struct datum *payload)
{
    struct hash_entry *e;

    if (m->table == NULL)
        m->table = hash_new(m->mem, m->key_width);
    e = hash_add(m->table, copy_row(key, m->key_width, m->mem), hash);
    if (m->payload_width > 0)
        e->payload = copy_row(payload, m->payload_width, m->mem);
}

enum status row_map_add(struct row_map *m, const struct datum *key, uint64_t hash,
                        const struct datum *payload, struct err *err)
{
    enum status st = ST_OK;

    TRY(limit_row(key, m->key_width, err));
    TRY(limit_row(payload, m->payload_width, err));
    if (row_map_is_full(m))
        TRY(go_to_disk(m, err));
    if (m->disk != NULL)
        TRY(write_entry(m, key, hash, payload, err));
    else
        keep_entry(m, key, hash, payload);
    m->n++;
    st = check_budget(m->mem, err);
out:
    return st;
}

enum status row_map_add_new(struct row_map *m, const struct datum *key, bool *out_new,
                            struct err *err)
{
    uint64_t hash = row_hash(key, m->key_width);
    struct hash_entry *e;
    enum status st = row_map_find(m, key, hash, &(size_t){0}, &e, err);

    ASSERT(m->payload_width == 0);
    *out_new = st == ST_NOTFOUND;
    return *out_new ? row_map_add(m, key, hash, NULL, err) : st;
}

enum status row_map_find(struct row_map *m, const struct datum *key, uint64_t hash, size_t *io_pos,
                         struct hash_entry **out, struct err *err)
{
    if (m->disk != NULL)
        return find_on_disk(m, key, hash, io_pos, out, err);
    *out = m->table == NULL ? NULL : hash_find(m->table, key, hash, io_pos);
    return *out != NULL ? ST_OK : ST_NOTFOUND;
}

enum status row_map_at(struct row_map *m, size_t i, struct hash_entry **out, struct err *err)
{
    struct link l;

    ASSERT(i < m->n);
    *out = m->disk == NULL ? hash_at(m->table, i) : &m->disk->entry;
    return m->disk == NULL ? ST_OK : read_entry(m, i + 1, &l, err);
}

enum status row_map_flag(struct row_map *m, struct hash_entry *e, struct err *err)
{
    struct link l;
    enum status st = ST_OK;

    if (m->disk != NULL && !e->flag) {
        TRY(read_link(m->disk, m->disk->number, &l, err));
        l.flag = true;
        TRY(write_link(m->disk, m->disk->number, &l, err));
    }
    e->flag = true;
out:
    return st;
}
