/*
 * Joins by a hash table of all inner rows. Where these find no room in memory, the rows of both sides go to disk, in parts by the hash of their keys, and each
 * part is joined by itself: rows then come in another order, so not where somebody counts on it. There, and where parts cannot help (no keys, or too
 * many rows of one key), the table itself moves to disk.
 */
#include <stdlib.h>

#include "base/check.h"
#include "sql/exec/exec_spill.h"

enum {
    PARTS = 64,
    PART_SHIFT = 58,
    FILTER_WASTE =
        4096 /* bytes that the filter may leave behind while one outer row meets inner ones */
};

struct join_parts {
    struct spill *inner[PARTS], *outer[PARTS];
    size_t at;            /* the one that is joined */
    struct arena row_mem; /* of its row at hand */
};

static bool keeps_one_side(const struct plan *p)
{
    return p->join.join == JTREE_LEFT || p->join.join == JTREE_ANTI;
}

static bool keeps_outer(const struct plan *p)
{
    return p->join.join == JTREE_FULL || (keeps_one_side(p) && !p->join.swapped);
}

static bool keeps_inner(const struct plan *p)
{
    return p->join.join == JTREE_FULL || (keeps_one_side(p) && p->join.swapped);
}

enum status join_keys(struct node *n, const struct hash_key *keys, size_t n_keys, bool inner,
                      struct datum *out, bool *out_null, struct err *err)
{
    struct eval ev = node_eval(n);

    *out_null = false;
    for (size_t i = 0; i < n_keys; i++) {
        enum status st = bx_eval(inner ? keys[i].inner : keys[i].outer, &ev, &out[i], err);

        if (st != ST_OK)
            return st;
        *out_null |= out[i].null;
    }
    return ST_OK;
}

static enum status eval_keys(struct node *n, bool inner, struct datum *out, bool *out_null,
                             struct err *err)
{
    return join_keys(n, n->plan->join.keys, n->plan->join.n_keys, inner, out, out_null, err);
}

void join_show_row(struct node *n, const struct slot_set *set, const struct datum *row)
{
    for (size_t i = 0; i < set->n; i++)
        n->frame->slots[set->slots[i]] = row[i];
}

void join_take_row(const struct node *n, const struct slot_set *set, struct datum *out)
{
    for (size_t i = 0; i < set->n; i++)
        out[i] = n->frame->slots[set->slots[i]];
}

/* Parts on disk */

static void free_parts(struct node *n)
{
    struct join_parts *parts = n->hash.parts;

    if (parts == NULL)
        return;
    for (size_t i = 0; i < PARTS; i++) {
        spill_free(parts->inner[i]);
        spill_free(parts->outer[i]);
    }
    arena_fini(&parts->row_mem);
    free(parts);
    n->hash.parts = NULL;
}

void hashjoin_close(struct node *n)
{
    free_parts(n);
    row_map_clear(&n->hash.table);
}

static enum status put_part(struct node *n, struct spill **parts, uint64_t hash, size_t width,
                            const struct datum *row, struct err *err)
{
    struct spill **part = &parts[hash >> PART_SHIFT];
    enum status st = ST_OK;

    if (*part == NULL)
        TRY(spill_new(n->run, width, part, err));
    st = spill_put(*part, row, err);
out:
    return st;
}

/* What is in the table goes to disk. */
static enum status begin_parts(struct node *n, struct err *err)
{
    size_t width = n->plan->join.inner_slots.n;
    struct run_pool *pool = n->run->o.pool;
    enum status st = ST_OK;

    n->hash.parts = xcalloc(1, sizeof *n->hash.parts);
    arena_init_shared(&n->hash.parts->row_mem, pool->budget, &pool->held);
    for (size_t i = 0; i < n->hash.table.n; i++) {
        struct hash_entry *e;

        TRY(row_map_at(&n->hash.table, i, &e, err));
        TRY(put_part(n, n->hash.parts->inner, e->hash, width, e->payload, err));
    }
    row_map_clear(&n->hash.table);
out:
    return st;
}

/* NOT IN: is it surely true of a row without a match? Not if it may be equal to one of the rows that it is held against. */
static bool may_be_equal(const struct node *n, const struct datum *key)
{
    return n->plan->join.null_aware && (n->hash.met_null || (n->hash.met_any && key->null));
}

/* A row of those that a SEMI or ANTI join does not give. */
static void note_asked(struct node *n, bool null)
{
    n->hash.met_any = true;
    n->hash.met_null |= null;
}

static void prepare(struct node *n)
{
    const struct plan *p = n->plan;
    size_t width = p->join.inner_slots.n + p->join.outer_slots.n;

    row_map_init(&n->hash.table, n->run, node_keep(n), p->join.n_keys, p->join.inner_slots.n);
    n->hash.key = arena_alloc(n->run->mem, (p->join.n_keys + 1) * sizeof *n->hash.key);
    n->hash.row = arena_alloc(n->run->mem, (width + 1) * sizeof *n->hash.row);
}

/* The inner row that the frame shows. One with a NULL key is only kept where all inner rows are wanted, under a key that nobody asks for. */
static enum status add_inner(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    const struct slot_set *set = &p->join.inner_slots;
    size_t width = p->join.n_keys;
    uint64_t hash;
    bool null;
    enum status st = ST_OK;

    arena_reset(n->row_mem);
    TRY(eval_keys(n, true, n->hash.key, &null, err));
    if (!p->join.swapped)
        note_asked(n, null);
    if (null && !keeps_inner(p))
        return ST_OK;
    hash = row_hash(n->hash.key, width);
    join_take_row(n, set, n->hash.row);
    if (n->hash.parts != NULL && !n->started)
        return put_part(n, n->hash.parts->inner, hash, set->n, n->hash.row, err);
    TRY(row_map_add(&n->hash.table, n->hash.key, hash, n->hash.row, err));
    st = run_check(n->run, err);
out:
    return st;
}

/* All outer rows, to be joined part by part. */
static enum status part_outer(struct node *n, struct err *err)
{
    const struct slot_set *set = &n->plan->join.outer_slots;
    bool null;
    enum status st;

    while ((st = node_next(n->child, err)) == ST_OK) {
        arena_reset(n->row_mem);
        TRY(eval_keys(n, false, n->hash.key, &null, err));
        if (n->plan->join.swapped)
            note_asked(n, null);
        if (null && !keeps_outer(n->plan))
            continue;
        join_take_row(n, set, n->hash.row);
        TRY(put_part(n, n->hash.parts->outer, row_hash(n->hash.key, n->plan->join.n_keys), set->n,
                     n->hash.row, err));
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    return st;
}

/* Shows the next row of one side of the part at hand; rows NULL: it has none. */
static enum status read_part(struct node *n, struct spill *rows, const struct slot_set *set,
                             struct err *err)
{
    struct arena *mem = &n->hash.parts->row_mem;
    enum status st;

    arena_reset(mem);
    st = rows == NULL ? ST_NOTFOUND : spill_next(rows, mem, n->hash.row, err);
    if (st == ST_OK)
        join_show_row(n, set, n->hash.row);
    return st;
}

/* The inner rows of the part at hand become the table. */
static enum status load_part(struct node *n, struct err *err)
{
    struct spill *rows = n->hash.parts->inner[n->hash.parts->at];
    enum status st;

    row_map_clear(&n->hash.table);
    n->hash.have_outer = n->hash.draining = false;
    while ((st = read_part(n, rows, &n->plan->join.inner_slots, err)) == ST_OK)
        TRY(add_inner(n, err));
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Reads the inner side. */
static enum status build(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    enum status st;

    if (n->hash.key == NULL)
        prepare(n);
    hashjoin_close(n);
    n->hash.met_any = n->hash.met_null = false;
    while ((st = node_next(n->inner, err)) == ST_OK) {
        if (p->join.n_keys > 0 && !p->join.keeps_order && row_map_is_full(&n->hash.table))
            TRY(begin_parts(n, err));
        TRY(add_inner(n, err));
    }
    if (st != ST_NOTFOUND)
        goto out;
    st = ST_OK;
    n->hash.have_outer = n->hash.draining = false;
    if (n->hash.parts != NULL)
        TRY(part_outer(n, err));
    n->started = true;
    if (n->hash.parts != NULL)
        st = load_part(n, err);
out:
    return st;
}

/* Rows */

/* Inner rows that matched nothing, with NULLs for the outer side. */
static enum status drain(struct node *n, struct err *err)
{
    while (n->hash.pos < n->hash.table.n) {
        struct hash_entry *e;
        enum status st = row_map_at(&n->hash.table, n->hash.pos++, &e, err);

        if (st != ST_OK)
            return st;
        if (e->flag || may_be_equal(n, e->key))
            continue;
        join_show_row(n, &n->plan->join.inner_slots, e->payload);
        join_set_null(n, &n->plan->join.outer_slots);
        return ST_OK;
    }
    return ST_NOTFOUND;
}

static enum status read_outer(struct node *n, struct err *err)
{
    const struct join_parts *parts = n->hash.parts;

    return parts == NULL ? node_next(n->child, err)
                         : read_part(n, parts->outer[parts->at], &n->plan->join.outer_slots, err);
}

static enum status next_outer(struct node *n, struct err *err)
{
    enum status st = read_outer(n, err);

    if (st != ST_OK)
        return st;
    arena_reset(n->row_mem);
    n->hash.have_outer = true;
    n->hash.pos = 0;
    st = eval_keys(n, false, n->hash.key, &n->hash.no_match, err);
    if (st != ST_OK)
        return st;
    if (n->plan->join.swapped)
        note_asked(n, n->hash.no_match);
    n->hash.matched = !n->plan->join.swapped && may_be_equal(n, n->hash.key);
    n->hash.no_match |= n->hash.matched;
    n->hash.behind_key = arena_mark(n->row_mem);
    n->hash.hash = row_hash(n->hash.key, n->plan->join.n_keys);
    return st;
}

/* The next inner row for the outer row at hand. */
static enum status next_match(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    bool is_semi = p->join.join == JTREE_SEMI || p->join.join == JTREE_ANTI;
    enum status st = ST_OK;

    while (!n->hash.no_match) {
        struct hash_entry *e;
        bool pass;

        TRY(row_map_find(&n->hash.table, n->hash.key, n->hash.hash, &n->hash.pos, &e, err));
        TRY(run_check(n->run, err));
        if (is_semi && p->join.swapped && e->flag) {
            n->hash.no_match = p->n_filter == 0; /* so have all others of this key */
            continue;
        }
        join_show_row(n, &p->join.inner_slots, e->payload);
        if (n->row_mem->used > n->hash.behind_key.used + FILTER_WASTE)
            arena_cut(n->row_mem, &n->hash.behind_key);
        TRY(join_filter(n, &pass, err));
        if (!pass)
            continue;
        n->hash.matched = true;
        if (p->join.swapped || keeps_inner(p))
            TRY(row_map_flag(&n->hash.table, e, err));
        if (is_semi && !p->join.swapped) /* one is enough */
            n->hash.no_match = true;
        if (p->join.join != JTREE_ANTI)
            return ST_OK;
    }
    st = ST_NOTFOUND;
out:
    return st;
}

/* From what is in the table. */
static enum status joined_next(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    enum status st;

    while (!n->hash.draining) {
        if (!n->hash.have_outer) {
            st = next_outer(n, err);
            if (st == ST_NOTFOUND && keeps_inner(p)) {
                n->hash.draining = true;
                n->hash.pos = 0;
                break;
            }
            if (st != ST_OK)
                return st;
        }
        st = next_match(n, err);
        if (st != ST_NOTFOUND)
            return st;
        n->hash.have_outer = false;
        if (keeps_outer(p) && !n->hash.matched) {
            join_set_null(n, &p->join.inner_slots);
            return ST_OK;
        }
    }
    return drain(n, err);
}

enum status hashjoin_next(struct node *n, struct err *err)
{
    enum status st = ST_OK;

    if (!n->started)
        TRY(build(n, err));
    if (n->hash.parts == NULL && n->hash.table.n == 0 && !keeps_outer(n->plan))
        return ST_NOTFOUND; /* no outer row can match, so none is read */
    while ((st = joined_next(n, err)) == ST_NOTFOUND && n->hash.parts != NULL &&
           n->hash.parts->at + 1 < PARTS) {
        n->hash.parts->at++;
        TRY(load_part(n, err));
    }
out:
    return st;
}
