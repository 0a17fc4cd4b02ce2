#include "txn/gateway/wbuf.h"

#include <stdlib.h>

#include "base/check.h"

/* Views of txn.h have 32 bits for the number of a write. */
#define WRITES_MAX (UINT32_MAX - 1)

enum {
    /* Values that were overwritten stay in the arena: without a room, it may hold so much more than bytes_max. */
    MEMORY_FACTOR = 4,
    /* A scan of a buffer that has spilled copies so many rows at once, the first time and at most. */
    READ_ROWS_FIRST = 8,
    READ_ROWS_MAX = 256,
    READ_BYTES = 64 * 1024
};

struct wbuf_undo {
    struct wbuf_undo *before;
    struct wbuf_key *key; /* its newest value goes */
};

/* Memory that one write takes at most, without its bytes: each of those is aligned. */
enum {
    WRITE_COST = sizeof(struct wbuf_key) + sizeof(struct wbuf_value) + sizeof(struct wbuf_undo) +
                 6 * _Alignof(max_align_t)
};

void wbuf_init(struct wbuf *w)
{
    *w = (struct wbuf){0};
    keytree_init(&w->tree, NULL);
    arena_init(&w->mem, 0);
}

void wbuf_use_room(struct wbuf *w, struct wspill_room *room)
{
    w->room = room->memory_max > 0 ? room : NULL;
}

void wbuf_fini(struct wbuf *w)
{
    if (w->spill != NULL) {
        wspill_free(w->spill);
        arena_fini(&w->first);
    }
    free(w->marks);
    free(w->more_scans);
    arena_fini(&w->mem);
}

static struct wbuf_key *key_of(struct keynode *n)
{
    return n == NULL ? NULL : KEYTREE_OWNER(n, struct wbuf_key, node);
}

/* Returns the keys in memory, in order. The caller frees the array. */
static struct keynode **list_keys(const struct wbuf *w)
{
    struct keynode **keys = xmalloc(w->tree.n * sizeof *keys + 1);

    keytree_list(&w->tree, keys);
    return keys;
}

static struct wbuf_key *add_key(struct wbuf *w, struct bytes key)
{
    struct wbuf_key *k = arena_zalloc(&w->mem, sizeof *k);

    k->node.key = arena_copy(&w->mem, key);
    keytree_insert(&w->tree, &k->node);
    w->bytes += key.len;
    return k;
}

/* May a scan, or who goes back to a mark, still want the value? */
static bool is_wanted(const struct wbuf *w, const struct wbuf_value *v)
{
    return w->n_scans > 0 || (w->n_marks > 0 && v->seq <= w->marks[w->n_marks - 1].seq);
}

static void note_undo(struct wbuf *w, struct wbuf_key *k)
{
    struct wbuf_undo *u;

    if (w->n_marks == 0)
        return;
    u = arena_alloc(&w->mem, sizeof *u);
    *u = (struct wbuf_undo){w->undo, k};
    w->undo = u;
}

/* A value of its own if the one before is still wanted; otherwise the same place. */
static struct wbuf_value *place_for(struct wbuf *w, struct wbuf_key *k, size_t len)
{
    struct wbuf_value *v = k->newest;

    if (v == NULL || is_wanted(w, v)) {
        v = arena_zalloc(&w->mem, sizeof *v);
        v->older = k->newest;
        k->newest = v;
        note_undo(w, k);
    } else if (v->value.len >= len && len > 0) {
        return v; /* its bytes can be overwritten */
    }
    v->value = bytes_of(len > 0 ? arena_alloc(&w->mem, len) : NULL, len);
    return v;
}

/* Spilling: what is in memory joins what is in the engine. */

static struct wbuf_scans *scans_at(struct wbuf *w, size_t i)
{
    return i < WBUF_SCANS ? &w->scans[i] : &w->more_scans[i - WBUF_SCANS];
}

/* The first mark at or above that write, or n_marks. */
static size_t mark_from(const struct wbuf *w, uint64_t seq)
{
    size_t low = 0, high = w->n_marks;

    while (low < high) {
        size_t mid = (low + high) / 2;

        if (w->marks[mid].seq < seq)
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

/* wspill_holders.is_held */
static bool is_held(const void *arg, uint64_t seq, uint64_t newer)
{
    struct wbuf *w = (struct wbuf *)(uintptr_t)arg; /* only looked at */
    size_t mark = mark_from(w, seq);

    for (size_t i = 0; i < w->n_seen; i++)
        if (scans_at(w, i)->seq >= seq && scans_at(w, i)->seq < newer)
            return true;
    return mark < w->n_marks && w->marks[mark].seq < newer;
}

/* *out: the value that it had in the engine, if nobody wants it any more. */
static enum status spill_key(struct wbuf *w, struct wspill_writer *x, const struct wbuf_key *k,
                             struct wspill_old *out, size_t *io_twice, struct err *err)
{
    uint64_t newer = UINT64_MAX;
    enum status st;
    size_t mark;

    TRY(wspill_write_key(x, k->node.key, out, err));
    for (const struct wbuf_value *v = k->newest; v != NULL; v = v->older) {
        struct wspill_value to = {v->value, v->tombstone, v->seq, v->moved, v->tracked};

        if (newer == UINT64_MAX || is_held(w, v->seq, newer))
            TRY(wspill_write(x, k->node.key, &to, err));
        newer = v->seq;
    }
    mark = mark_from(w, newer); /* it has counted the key since its first write here */
    if (mark < w->n_marks)
        w->marks[mark].twice += out->bytes;
    *io_twice += out->bytes;
    w->n_respilled += out->seq != 0;
    if (is_held(w, out->seq, newer))
        out->seq = 0;
out:
    return st;
}

/* The buffer has spilled, or has not. */
static void count_once(struct wbuf *w, bool spilled, size_t twice)
{
    size_t sum = 0;

    for (size_t i = 0; i < w->n_marks; i++) {
        sum += w->marks[i].twice;
        w->marks[i].twice = 0;
        w->marks[i].bytes -= spilled ? sum : 0;
    }
    w->bytes -= spilled ? twice : 0;
}

/* `old`: for each key in memory, in order. */
static enum status erase(struct wbuf *w, struct keynode *const *keys, const struct wspill_old *old,
                         struct err *err)
{
    struct wspill_writer x;
    enum status st;

    TRY(wspill_write_begin(w->spill, &x, err));
    for (size_t i = 0; i < w->tree.n; i++)
        if (old[i].seq != 0)
            TRY(wspill_erase(&x, keys[i]->key, &old[i], err));
    TRY(wspill_write_end(&x, w->seq, err));
out:
    if (st != ST_OK)
        wspill_write_drop(&x, w->seq);
    return st;
}

static void empty_memory(struct wbuf *w)
{
    keytree_init(&w->tree, NULL);
    w->undo = NULL;
    arena_reset(&w->mem);
}

/* All that is in memory, which stays there as well. old: room for one for each key. */
static enum status spill_all(struct wbuf *w, struct keynode *const *keys, struct wspill_old *old,
                             struct err *err)
{
    struct wspill_writer x;
    size_t twice = 0;
    enum status st;

    TRY(wspill_write_begin(w->spill, &x, err));
    for (size_t i = 0; i < w->tree.n; i++)
        TRY(spill_key(w, &x, key_of(keys[i]), &old[i], &twice, err));
    TRY(wspill_write_end(&x, w->seq, err));
out:
    if (st != ST_OK)
        wspill_write_drop(&x, w->seq);
    count_once(w, st == ST_OK, twice);
    return st;
}

enum status wbuf_spill(struct wbuf *w, struct err *err)
{
    const struct wspill_holders h = {is_held, w};
    struct wspill_old *old = xcalloc(w->tree.n, sizeof *old);
    struct keynode **keys = list_keys(w);
    bool first = !wbuf_is_spilled(w);
    enum status st;

    if (w->spill == NULL)
        w->spill = wspill_new(w->room);
    TRY(spill_all(w, keys, old, err));
    if (!first) /* if it fails they are swept away some day */
        st = erase(w, keys, old, err);
    if (first && w->n_scans > 0) {
        w->first = w->mem;
        arena_init(&w->mem, 0);
    }
    empty_memory(w);
    TRY(st);
    TRY(wspill_sweep(w->spill, w->bytes, &h, err));
out:
    free(keys);
    free(old);
    return st;
}

/* Writing. */

bool wbuf_is_full(const struct wbuf *w, size_t bytes)
{
    return w->room != NULL && w->tree.n > 0 &&
           w->mem.used + WRITE_COST + bytes > w->room->memory_max;
}

/* Would the key's new value be within the limit? `gone`: what its last one takes up. */
static bool has_room(const struct wbuf *w, size_t gone, size_t added, size_t bytes_max)
{
    return w->bytes - gone + added <= bytes_max &&
           (w->room != NULL || w->mem.used + added <= (size_t)MEMORY_FACTOR * bytes_max);
}

/* The same once nothing counts twice any more. */
static enum status look_for_room(struct wbuf *w, struct bytes key, size_t len, size_t bytes_max,
                                 struct err *err)
{
    struct wspill_value last;
    enum status st;

    if (wbuf_is_spilled(w)) {
        size_t gone = 0;

        if (w->tree.n > 0)
            TRY(wbuf_spill(w, err));
        st = wspill_get(w->spill, key, UINT64_MAX, &last, err);
        if (st == ST_OK)
            gone = key.len + last.value.len;
        else if (st != ST_NOTFOUND)
            goto out;
        if (has_room(w, gone, key.len + len, bytes_max))
            return ST_OK;
    }
    st = err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "the transaction writes more than %zu bytes", bytes_max);
out:
    return st;
}

static void set_value(struct wbuf *w, struct wbuf_key *k, const struct record_write *write)
{
    struct bytes value = write->value, moved = write->moved;
    struct bytes before = k->newest != NULL ? k->newest->moved : bytes_of(NULL, 0);
    struct wbuf_value *v = place_for(w, k, value.len);

    if (value.len > 0) {
        uint8_t *to = (uint8_t *)(uintptr_t)v->value.ptr; /* our own memory */

        memmove(to, value.ptr, value.len);
    }
    v->value.len = value.len;
    v->tombstone = write->tombstone;
    v->tracked = write->tracked;
    v->moved = moved.len > 0 ? arena_copy(&w->mem, moved) : before;
    v->seq = ++w->seq;
}

enum status wbuf_write(struct wbuf *w, const struct record_write *write, size_t bytes_max,
                       struct err *err)
{
    struct bytes key = write->key, value = write->value, moved = write->moved;
    struct wbuf_key *k;
    size_t gone;
    enum status st = ST_OK;

    if (w->seq >= WRITES_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                       "the transaction exceeds the limit of %u writes", WRITES_MAX);
    if (wbuf_is_full(w, key.len + value.len + moved.len))
        TRY(wbuf_spill(w, err));
    k = key_of(keytree_find(&w->tree, key));
    gone = k != NULL ? k->newest->value.len + k->newest->moved.len : 0;
    if (!has_room(w, gone, value.len + moved.len + (k == NULL ? key.len : 0), bytes_max)) {
        TRY(look_for_room(w, key, value.len + moved.len, bytes_max, err));
        k = NULL; /* it was there, and is in the engine now */
        gone = 0;
    }
    if (k == NULL)
        k = add_key(w, key);
    set_value(w, k, write);
    w->bytes += value.len + k->newest->moved.len - gone;
out:
    return st;
}

void wbuf_drop_note(struct wbuf *w, struct bytes key)
{
    struct wbuf_value *v = key_of(keytree_find(&w->tree, key))->newest;

    ASSERT(v->seq == w->seq);
    w->bytes -= v->moved.len;
    v->moved = bytes_of(NULL, 0);
}

enum status wbuf_put(struct wbuf *w, struct bytes key, struct bytes value, bool tombstone,
                     size_t bytes_max, struct err *err)
{
    const struct record_write write = {.key = key, .value = value, .tombstone = tombstone};

    return wbuf_write(w, &write, bytes_max, err);
}

enum status wbuf_move(struct wbuf *w, struct bytes key, struct bytes to, size_t bytes_max,
                      struct err *err)
{
    const struct record_write write = {.key = key, .tombstone = true, .moved = to};

    return wbuf_write(w, &write, bytes_max, err);
}

/* Reading. */

static const struct wbuf_value *value_at(const struct wbuf_key *k, uint64_t seq)
{
    const struct wbuf_value *v = k->newest;

    while (v != NULL && v->seq > seq)
        v = v->older;
    return v;
}

const struct wbuf_value *wbuf_find(const struct wbuf *w, struct bytes key, uint64_t seq)
{
    struct wbuf_key *k = w->tree.n == 0 ? NULL : key_of(keytree_find(&w->tree, key));

    return k == NULL ? NULL : value_at(k, seq);
}

enum status wbuf_get_at(struct wbuf *w, struct bytes key, uint64_t seq,
                        const struct wbuf_value **out, struct err *err)
{
    struct wspill_value v;
    enum status st;

    *out = wbuf_find(w, key, seq);
    if (*out != NULL || !wbuf_is_spilled(w))
        return ST_OK;
    st = wspill_get(w->spill, key, seq, &v, err);
    if (st != ST_OK)
        return st == ST_NOTFOUND ? ST_OK : st;
    w->found = (struct wbuf_value){.value = v.value,
                                   .tombstone = v.tombstone,
                                   .tracked = v.tracked,
                                   .seq = v.seq,
                                   .moved = v.moved};
    *out = &w->found;
    return ST_OK;
}

static size_t list_writes(const struct wbuf *w, struct record_write *out)
{
    struct keynode **keys = list_keys(w);

    for (size_t i = 0; i < w->tree.n; i++) {
        const struct wbuf_value *v = key_of(keys[i])->newest;

        out[i] = (struct record_write){keys[i]->key, v->value, v->tombstone, v->moved, v->tracked};
    }
    free(keys);
    return w->tree.n;
}

const struct record_write *wbuf_writes(struct wbuf *w, size_t *out_n)
{
    struct record_write *writes = arena_alloc(&w->mem, w->tree.n * sizeof *writes + 1);

    ASSERT(!wbuf_is_spilled(w) || wbuf_is_empty(w));
    *out_n = list_writes(w, writes);
    return writes;
}

struct record_write *wbuf_unspilled(const struct wbuf *w, size_t *out_n)
{
    struct record_write *writes = xmalloc(w->tree.n * sizeof *writes + 1);

    *out_n = list_writes(w, writes);
    return writes;
}

size_t wbuf_mark(struct wbuf *w)
{
    if (w->n_marks == w->cap_marks) {
        w->cap_marks = w->cap_marks == 0 ? 4 : w->cap_marks * 2;
        w->marks = xrealloc(w->marks, w->cap_marks * sizeof *w->marks);
    }
    w->marks[w->n_marks] = (struct wbuf_mark){
        w->seq, w->bytes, w->undo, arena_mark(&w->mem), wspill_upto(w->spill), 0, 0};
    return ++w->n_marks;
}

void wbuf_unmark(struct wbuf *w, size_t mark)
{
    ASSERT(mark > 0 && mark <= w->n_marks);
    w->n_marks = mark - 1;
    if (w->n_marks == 0)
        w->undo = NULL;
}

/* A value that stood at the mark was not overwritten in its place: so each that was made since is the newest of its key in
 * turn, and what is below it stood before. Nor has anything else that is left its bytes in memory that was taken since. */
static void undo_since(struct wbuf *w, const struct wbuf_mark *m)
{
    for (; w->undo != m->undo; w->undo = w->undo->before) {
        struct wbuf_key *k = w->undo->key;

        ASSERT(k->newest->seq > m->seq);
        k->newest = k->newest->older;
        if (k->newest == NULL)
            keytree_remove(&w->tree, &k->node);
    }
    arena_cut(&w->mem, &m->mem);
}

void wbuf_go_back(struct wbuf *w, size_t mark)
{
    const struct wbuf_mark *m;

    ASSERT(mark > 0 && mark <= w->n_marks);
    m = &w->marks[mark - 1];
    if (w->spill != NULL)
        wspill_forget(w->spill, m->seq, w->seq);
    if (m->spilled == wspill_upto(w->spill))
        undo_since(w, m);
    else
        empty_memory(w); /* all of it was written since */
    w->bytes = m->bytes;
    w->n_marks = mark;
}

/* Scans. */

uint64_t wbuf_scan_begin(struct wbuf *w)
{
    struct wbuf_scans *last = w->n_seen == 0 ? NULL : scans_at(w, w->n_seen - 1);

    w->n_scans++;
    if (last != NULL && last->seq == w->seq) {
        last->n++;
        return w->seq;
    }
    if (w->n_seen == WBUF_SCANS + w->cap_more) {
        w->cap_more = w->cap_more == 0 ? WBUF_SCANS : w->cap_more * 2;
        w->more_scans = xrealloc(w->more_scans, w->cap_more * sizeof *w->more_scans);
    }
    *scans_at(w, w->n_seen++) = (struct wbuf_scans){w->seq, 1};
    return w->seq;
}

void wbuf_scan_end(struct wbuf *w, uint64_t seq)
{
    size_t i = w->n_seen;

    do {
        ASSERT(i > 0);
        i--;
    } while (scans_at(w, i)->seq != seq);
    w->n_scans--;
    if (--scans_at(w, i)->n == 0) {
        for (w->n_seen--; i < w->n_seen; i++)
            *scans_at(w, i) = *scans_at(w, i + 1);
    }
    if (w->n_scans == 0 && w->spill != NULL)
        arena_fini(&w->first);
}

uint64_t wbuf_newest_seen(struct wbuf *w)
{
    return w->n_seen == 0 ? 0 : scans_at(w, w->n_seen - 1)->seq;
}

/* Which keys a scan sees, and in which order. */
struct sight {
    uint64_t seq;
    struct bytes limit; /* as walk_is_past has it */
    bool reverse;
};

/* The first key behind `key` whose write is not younger than seq; begins: a forward scan may give that one itself. */
static bool find_near(const struct wbuf *w, struct bytes key, bool begins, struct sight s,
                      struct bytes *out_key, const struct wbuf_value **out)
{
    struct keynode *n = s.reverse ? keytree_below(&w->tree, key)
                        : begins  ? keytree_at_least(&w->tree, key)
                                  : keytree_after(&w->tree, key, 0);

    while (n != NULL && !walk_is_past(n->key, s.limit, s.reverse)) {
        *out = value_at(key_of(n), s.seq);
        if (*out != NULL) {
            *out_key = n->key;
            return true;
        }
        n = s.reverse ? keytree_below(&w->tree, n->key) : keytree_after(&w->tree, n->key, n->rank);
    }
    return false;
}

bool wbuf_scan_from(const struct wbuf *w, struct bytes from, bool reverse, uint64_t seq,
                    struct bytes *out_key, const struct wbuf_value **out)
{
    return find_near(w, from, true, (struct sight){.seq = seq, .reverse = reverse}, out_key, out);
}

/* Slices: copies of what comes next, from memory and engine. */

struct slice {
    struct bytes from;
    struct sight sees;
    size_t max_bytes, max_n;
    struct arena *mem;
    struct record_write *rows; /* in mem */
    size_t n, cap, bytes;
};

/* False: it would be more than was asked for. */
static bool add_row(struct slice *s, const struct record_write *row)
{
    size_t bytes = row->key.len + row->value.len + row->moved.len;

    if (s->n > 0 && (s->n >= s->max_n || s->bytes + bytes > s->max_bytes))
        return false;
    if (s->n == s->cap) {
        struct record_write *rows;

        s->cap = s->cap == 0 ? READ_ROWS_FIRST : s->cap * 2;
        rows = arena_alloc(s->mem, s->cap * sizeof *rows);
        if (s->n > 0)
            memcpy(rows, s->rows, s->n * sizeof *rows);
        s->rows = rows;
    }
    s->rows[s->n++] = *row;
    s->bytes += bytes;
    return true;
}

static bool add_near(struct slice *s, struct bytes key, const struct wbuf_value *v)
{
    struct record_write row = {key, v->value, v->tombstone, v->moved, v->tracked};

    if (!add_row(s, &row))
        return false;
    s->rows[s->n - 1].key = arena_copy(s->mem, key);
    s->rows[s->n - 1].value = arena_copy(s->mem, v->value);
    s->rows[s->n - 1].moved = arena_copy(s->mem, v->moved);
    return true;
}

/* Which comes first? 0: both are the same key, and memory has its newer value. */
static int compare(const struct slice *s, bool near, struct bytes key,
                   const struct wspill_walk *far)
{
    int c;

    if (!near || !far->has)
        return near ? -1 : 1;
    c = bytes_cmp(key, far->row.key);
    return s->sees.reverse ? -c : c;
}

static enum status merge(struct wbuf *w, struct slice *s, struct err *err)
{
    struct wspill_walk far = {0};
    const struct wbuf_value *v;
    struct bytes key;
    bool near = find_near(w, s->from, true, s->sees, &key, &v);
    enum status st = ST_OK;

    if (wbuf_is_spilled(w))
        TRY(wspill_walk_begin(w->spill, s->from, s->sees.limit, s->sees.reverse, s->sees.seq,
                              s->mem, &far, err));
    while (near || far.has) {
        int c = compare(s, near, key, &far);

        if (!(c <= 0 ? add_near(s, key, v) : add_row(s, &far.row)))
            break;
        if (c <= 0)
            near = find_near(w, key, false, s->sees, &key, &v);
        if (c >= 0)
            TRY(wspill_walk_next(&far, err));
    }
out:
    wspill_walk_end(&far);
    return st;
}

static enum status read_slice(struct wbuf *w, struct slice *s, struct err *err)
{
    enum status st;

    do
        st = merge(w, s, err);
    while (st == ST_RETRY && s->n == 0);
    return st == ST_RETRY ? ST_OK
                          : st; /* what came before the engine took its snapshot back stands */
}

enum status wbuf_slice(struct wbuf *w, struct bytes from, size_t max_bytes, size_t max_n,
                       struct arena *mem, struct record_write **out, size_t *out_n, struct err *err)
{
    struct slice s = {
        .from = from, .sees.seq = UINT64_MAX, .max_bytes = max_bytes, .max_n = max_n, .mem = mem};
    enum status st = read_slice(w, &s, err);

    if (st == ST_OK) {
        *out = s.rows;
        *out_n = s.n;
    }
    return st;
}

/* Readers. */

static struct sight sight_of(const struct wbuf_reader *r)
{
    return (struct sight){r->seq, r->limit, r->reverse};
}

/* In memory: the row itself. */
static enum status read_near(const struct wbuf *w, struct wbuf_reader *r, struct bytes from,
                             bool begins)
{
    const struct wbuf_value *v;
    struct bytes key;

    if (!find_near(w, from, begins, sight_of(r), &key, &v))
        return ST_NOTFOUND;
    r->row = (struct record_write){key, v->value, v->tombstone, v->moved, v->tracked};
    return ST_OK;
}

/* From r->from on. */
static enum status read_far(struct wbuf *w, struct wbuf_reader *r, struct err *err)
{
    struct slice s = {.from = buf_bytes(&r->from),
                      .sees = sight_of(r),
                      .max_bytes = READ_BYTES,
                      .max_n = r->max_rows == 0 ? READ_ROWS_FIRST : r->max_rows,
                      .mem = &r->mem};
    enum status st;

    arena_reset(&r->mem);
    r->n_rows = r->at = 0;
    TRY(read_slice(w, &s, err));
    TRY(s.n > 0 ? ST_OK : ST_NOTFOUND);
    r->rows = s.rows;
    r->n_rows = s.n;
    r->row = s.rows[0];
    r->max_rows = s.max_n < READ_ROWS_MAX ? s.max_n * 2 : s.max_n;
out:
    return st;
}

static void set_from(struct wbuf_reader *r, struct bytes from)
{
    buf_assign(&r->from, from);
}

enum status wbuf_read_from(struct wbuf *w, struct wbuf_reader *r, struct bytes from, bool reverse,
                           uint64_t seq, struct err *err)
{
    r->reverse = reverse;
    r->seq = seq;
    if (!wbuf_is_spilled(w))
        return read_near(w, r, from, true);
    set_from(r, from);
    return read_far(w, r, err);
}

enum status wbuf_read_next(struct wbuf *w, struct wbuf_reader *r, struct err *err)
{
    if (!wbuf_is_spilled(w))
        return read_near(w, r, r->row.key, false);
    if (r->at + 1 < r->n_rows) { /* what a scan sees does not change, wherever it lies by now */
        r->row = r->rows[++r->at];
        return ST_OK;
    }
    set_from(r, r->row.key);
    if (!r->reverse)
        buf_put_u8(&r->from, 0x00); /* behind it */
    return read_far(w, r, err);
}

void wbuf_reader_fini(struct wbuf_reader *r)
{
    arena_fini(&r->mem);
    buf_fini(&r->from);
}
