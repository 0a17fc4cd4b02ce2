#include "storage/log/log_index.h"

#include "base/check.h"
#include "base/mutant.h"
#include "storage/log/plog.h"

static const enum row_kind small_kinds[] = {ROW_HARD, ROW_HEAD, ROW_CHOSEN};
enum { SMALL_KINDS = sizeof small_kinds / sizeof *small_kinds };

struct small_row {
    uint32_t segment; /* 0: the segments have no such row */
    struct buf value;
};

struct pending_cut {
    uint32_t segment;
    slot_no from, to;
};

struct index_group {
    group_id id;
    struct small_row rows[SMALL_KINDS];
    /* Ordered by slot, and so by segment: a log changes only at its end. */
    struct {
        ARRAY_OF(struct entry_place)
    } entries;
    struct {
        ARRAY_OF(struct pending_cut)
    } cuts; /* oldest first */
};

static void group_free(struct index_group *g)
{
    for (size_t i = 0; i < SMALL_KINDS; i++)
        buf_fini(&g->rows[i].value);
    ARRAY_FINI(&g->entries);
    ARRAY_FINI(&g->cuts);
    free(g);
}

void log_index_fini(struct log_index *x)
{
    for (size_t i = 0; i < x->groups.n; i++)
        group_free(x->groups.items[i]);
    ARRAY_FINI(&x->groups);
}

static size_t groups_below(const struct log_index *x, group_id id)
{
    size_t low = 0, high = x->groups.n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (x->groups.items[middle]->id < id)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static struct index_group *find(const struct log_index *x, group_id id)
{
    size_t i = groups_below(x, id);

    return i < x->groups.n && x->groups.items[i]->id == id ? x->groups.items[i] : NULL;
}

static struct index_group *find_or_add(struct log_index *x, group_id id)
{
    struct index_group *g = find(x, id);
    size_t i;

    if (g != NULL)
        return g;
    i = groups_below(x, id);
    ARRAY_RESERVE(&x->groups, x->groups.n + 1);
    memmove(x->groups.items + i + 1, x->groups.items + i, (x->groups.n++ - i) * sizeof g);
    g = x->groups.items[i] = xcalloc(1, sizeof *g);
    g->id = id;
    return g;
}

/* Counts the entries that are below both limits. */
static size_t entries_below(const struct index_group *g, slot_no slot, uint32_t segment)
{
    size_t low = 0, high = g->entries.n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (g->entries.items[middle].slot < slot && g->entries.items[middle].segment < segment)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

static void drop_first(struct index_group *g, size_t n)
{
    if (n == 0)
        return;
    g->entries.n -= n;
    memmove(g->entries.items, g->entries.items + n, g->entries.n * sizeof *g->entries.items);
    if (g->entries.n < g->entries.cap / 4) {
        g->entries.cap = 2 * g->entries.n + 1;
        g->entries.items = xrealloc(g->entries.items, g->entries.cap * sizeof *g->entries.items);
    }
}

static void drop_from(struct index_group *g, slot_no slot)
{
    if (g->entries.n > 0 && g->entries.items[g->entries.n - 1].slot >= slot)
        g->entries.n = entries_below(g, slot, UINT32_MAX);
}

static size_t small_index(uint8_t kind)
{
    size_t i = 0;

    while (i < SMALL_KINDS && small_kinds[i] != kind)
        i++;
    return i;
}

static void add_small_row(struct index_group *g, const struct row_write *w, uint32_t segment)
{
    struct small_row *row = &g->rows[small_index(w->key.ptr[0])];
    struct paxos_head head;

    row->segment = segment;
    buf_assign(&row->value, w->value);
    if (w->key.ptr[0] == ROW_HEAD && plog_parse_head(w->value, &head))
        drop_first(g, entries_below(g, head.first, UINT32_MAX));
}

/* Rows of other kinds are never read, or are in LOG as well. */
static void add_write(struct log_index *x, const struct row_write *w, struct block_place block,
                      uint16_t row)
{
    struct index_group *g;

    if (w->key.len == 0) {
        g = find_or_add(x, w->group);
        drop_from(g, w->from);
        *ARRAY_PUSH(&g->cuts) = (struct pending_cut){block.segment, w->from, w->to};
    } else if (w->key.len == ENTRY_KEY_LEN) {
        g = find_or_add(x, w->group);
        drop_from(g, w->from);
        *ARRAY_PUSH(&g->entries) = (struct entry_place){w->from,   block.segment, block.sector,
                                                        block.len, block.offset,  row};
    } else if (small_index(w->key.ptr[0]) < SMALL_KINDS) {
        add_small_row(find_or_add(x, w->group), w, block.segment);
    }
}

bool log_index_add(struct log_index *x, const struct frame_block *block)
{
    struct rd r = rd_of(block->rows);
    struct row_write w;

    for (size_t row = 0; log_rows_next(&r, &w); row = (size_t)(r.ptr - block->rows.ptr)) {
        if (row > UINT16_MAX)
            return false;
        add_write(x, &w, block->place, (uint16_t)row);
    }
    return !r.bad;
}

void log_index_forget(struct log_index *x, group_id group)
{
    struct index_group *g = find(x, group);

    if (g == NULL)
        return;
    ARRAY_REMOVE(&x->groups, groups_below(x, group));
    group_free(g);
}

group_id log_index_next_group(const struct log_index *x, group_id after)
{
    size_t i = after == UINT64_MAX ? x->groups.n : groups_below(x, after + 1);

    return i < x->groups.n ? x->groups.items[i]->id : 0;
}

bool log_index_get(const struct log_index *x, enum row_kind kind, group_id group, struct buf *out)
{
    const struct index_group *g = find(x, group);
    size_t i = small_index((uint8_t)kind);

    ASSERT(i < SMALL_KINDS);
    if (g == NULL || g->rows[i].segment == 0)
        return false;
    buf_assign(out, buf_bytes(&g->rows[i].value));
    return true;
}

bool log_index_seek(const struct log_index *x, group_id group, slot_no from,
                    struct entry_place *out)
{
    const struct index_group *g = find(x, group);
    size_t i = g != NULL ? entries_below(g, from, UINT32_MAX) : 0;

    if (g == NULL || i == g->entries.n)
        return false;
    *out = g->entries.items[i];
    return true;
}

slot_no log_index_skip_cuts(const struct log_index *x, group_id group, slot_no slot)
{
    const struct index_group *g = find(x, group);

    for (size_t i = 0; g != NULL && i < g->cuts.n && !MUTATED(cut_rows_visible);) {
        const struct pending_cut *cut = &g->cuts.items[i++];

        if (cut->from <= slot && slot <= cut->to) {
            slot = cut->to + 1;
            i = 0;
        }
    }
    return slot;
}

slot_no log_index_last_below(const struct log_index *x, group_id group, uint32_t segment)
{
    const struct index_group *g = find(x, group);
    size_t n = g != NULL ? entries_below(g, UINT64_MAX, segment) : 0;

    return n > 0 ? g->entries.items[n - 1].slot : 0;
}

bool log_index_has_entries_in(const struct log_index *x, uint32_t oldest)
{
    for (size_t i = 0; i < x->groups.n; i++) {
        const struct index_group *g = x->groups.items[i];

        if (g->entries.n > 0 && g->entries.items[0].segment == oldest)
            return true;
    }
    return false;
}

static void collect_group(const struct index_group *g, uint32_t oldest, struct segment_rest *out)
{
    for (size_t i = 0; i < g->cuts.n && !MUTATED(retired_without_cuts); i++)
        if (g->cuts.items[i].segment == oldest)
            plog_add_cut(&out->rows, g->id, g->cuts.items[i].from, g->cuts.items[i].to);
    for (size_t i = 0; i < SMALL_KINDS && !MUTATED(retired_without_promise); i++) {
        struct row_key key = group_key(small_kinds[i], g->id);

        if (g->rows[i].segment == oldest)
            log_rows_add(&out->rows, key_bytes(&key), buf_bytes(&g->rows[i].value));
    }
    for (size_t i = 0; i < g->entries.n && g->entries.items[i].segment == oldest; i++)
        *ARRAY_PUSH(&out->entries) = g->entries.items[i];
}

void log_index_collect(const struct log_index *x, uint32_t oldest, struct segment_rest *out)
{
    for (size_t i = 0; i < x->groups.n; i++)
        collect_group(x->groups.items[i], oldest, out);
}

/* Returns whether later segments hold anything of the group. */
static bool retire_group(struct index_group *g, uint32_t oldest)
{
    bool has_rows = false;

    drop_first(g, entries_below(g, UINT64_MAX, oldest + 1));
    while (g->cuts.n > 0 && g->cuts.items[0].segment == oldest)
        ARRAY_REMOVE(&g->cuts, 0);
    for (size_t i = 0; i < SMALL_KINDS; i++) {
        if (g->rows[i].segment == oldest)
            g->rows[i].segment = 0;
        has_rows |= g->rows[i].segment != 0;
    }
    return has_rows || g->entries.n > 0 || g->cuts.n > 0;
}

void log_index_retire(struct log_index *x, uint32_t oldest)
{
    size_t kept = 0;

    for (size_t i = 0; i < x->groups.n; i++) {
        if (retire_group(x->groups.items[i], oldest))
            x->groups.items[kept++] = x->groups.items[i];
        else
            group_free(x->groups.items[i]);
    }
    x->groups.n = kept;
}
