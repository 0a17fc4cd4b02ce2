/*
 * Rows that a block reads anew for each row around it, kept by their keys. The first runs read them as they come, for there may be no more of them; so do all
 * where the rows find no room in memory.
 */
#include "base/check.h"
#include "sql/exec/exec_int.h"
#include "sql/limits.h"

enum {
    RUNS_PLAIN = 2, /* runs before rows are kept */
    OWN_PARTS = 2,  /* of the statement's memory they take at most one of so many parts, */
    USED_PARTS = 4  /* and leave one of so many to others */
};

static bool has_room(const struct node *n)
{
    const struct arena *mem = n->keep_mem;
    size_t more = hash_growth(n->keyed.table), budget = arena_spill_budget(mem);

    return budget == 0 || (mem->used + more < budget / OWN_PARTS &&
                           arena_counted(mem) + more < budget / USED_PARTS * (USED_PARTS - 1));
}

static enum status keep_row(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    size_t width = p->keyed.n_keys;
    struct hash_entry *e;
    bool null;
    enum status st;

    arena_reset(n->row_mem);
    st = join_keys(n, p->keyed.keys, width, true, n->keyed.key, &null, err);
    if (st != ST_OK || null)
        return st;
    if (limit_row(n->keyed.key, width, err) != ST_OK ||
        limit_slots(n->frame->slots, p->keyed.slots.slots, p->keyed.slots.n, err) != ST_OK)
        return ST_REJECT;
    e = hash_add(n->keyed.table, copy_row(n->keyed.key, width, n->keep_mem),
                 row_hash(n->keyed.key, width));
    e->payload = copy_slots(n->frame->slots, p->keyed.slots.slots, p->keyed.slots.n, n->keep_mem);
    return run_check(n->run, err);
}

static enum status keep_rows(struct node *n, struct err *err)
{
    size_t width = n->plan->keyed.n_keys;
    enum status st = ST_OK;

    n->keyed.table = hash_new(node_keep(n), width);
    n->keyed.key = arena_alloc(n->keep_mem, (width + 1) * sizeof *n->keyed.key);
    while (has_room(n)) {
        st = node_next(n->child, err);
        if (st == ST_NOTFOUND)
            return ST_OK;
        TRY(st);
        TRY(keep_row(n, err));
    }
    n->keyed.no_room = true;
    n->keyed.table = NULL;
    arena_reset(n->keep_mem);
    node_rescan(n->child);
out:
    return st;
}

static enum status start(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    enum status st = ST_OK;

    if (n->keyed.table == NULL && !n->keyed.no_room && n->keyed.runs++ >= RUNS_PLAIN)
        TRY(keep_rows(n, err));
    if (n->keyed.table != NULL) {
        arena_reset(n->row_mem);
        TRY(join_keys(n, p->keyed.keys, p->keyed.n_keys, false, n->keyed.key, &n->keyed.no_match,
                      err));
        n->keyed.hash = row_hash(n->keyed.key, p->keyed.n_keys);
        n->keyed.pos = 0;
    }
    n->started = true;
out:
    return st;
}

/* The next row that may be one; *out: it has the key. */
static enum status next_row(struct node *n, bool *out, struct err *err)
{
    const struct plan *p = n->plan;
    struct eval ev = node_eval(n);
    struct hash_entry *e;
    enum status st;

    if (n->keyed.table == NULL) {
        st = node_next(n->child, err);
        if (st != ST_OK)
            return st;
        arena_reset(n->row_mem);
        return bx_all_true(p->keyed.conds, p->keyed.n_keys, &ev, out, err);
    }
    if (n->keyed.no_match)
        return ST_NOTFOUND;
    e = hash_find(n->keyed.table, n->keyed.key, n->keyed.hash, &n->keyed.pos);
    if (e == NULL)
        return ST_NOTFOUND;
    join_show_row(n, &p->keyed.slots, e->payload);
    *out = true;
    return run_check(n->run, err);
}

enum status keyed_next(struct node *n, struct err *err)
{
    enum status st = ST_OK;
    bool pass = false;

    if (!n->started)
        TRY(start(n, err));
    while (!pass) {
        TRY(next_row(n, &pass, err));
        if (pass)
            TRY(join_filter(n, &pass, err));
    }
out:
    return st;
}
