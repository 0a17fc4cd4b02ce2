/* The row expiry job's side of the passes that run in pieces. */
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/mutant.h"
#include "base/text.h"
#include "sql/services/expiry_pieces.h"
#include "txn/admin/admin.h"
#include "txn/jobs/job_scratch.h"
#include "txn/jobs/job_spread.h"
#include "txn/jobs/job_task.h"

enum {
    /* Passes that are spread at once. Further tables take turns on the job's node meanwhile. */
    SPREADS_MAX = 8,
    SPREADS_OF_DATABASE_MAX = 2,
    POLL_MS = 20
};

struct held_spread {
    struct job_spread *spread; /* owned; NULL: the place is free */
    uint32_t table;
    /* These are set anew for each slice. */
    const struct expiry *x;
    struct progress *p;
};

/* The task's scratch memory. */
struct spreads {
    struct held_spread held[SPREADS_MAX];
};

static void stop(struct held_spread *h)
{
    job_spread_free(h->spread);
    h->spread = NULL;
}

static void free_spreads(void *arg)
{
    struct spreads *all = arg;

    for (size_t i = 0; i < SPREADS_MAX; i++)
        stop(&all->held[i]);
    free(all);
}

static struct held_spread *places_of(struct job_slice *s)
{
    if (job_scratch(s) == NULL)
        job_set_scratch(s, xcalloc(1, sizeof(struct spreads)), free_spreads);
    return ((struct spreads *)job_scratch(s))->held;
}

void expiry_spreads_stop(struct job_slice *s)
{
    for (size_t i = 0; i < SPREADS_MAX; i++)
        stop(&places_of(s)[i]);
}

static void take_result(void *arg, struct bytes result)
{
    const struct held_spread *h = arg;
    struct progress *p = h->p, piece;
    struct rd in = rd_of(result);

    ASSERT((p->flags & PASS_SPREAD) != 0);
    piece = pass_read(&in, h->x->slice->mem);
    if (in.bad || MUTATED(expiry_ignores_results)) /* it had no rows */
        return;
    if ((piece.flags & ~p->flags & PASS_FAILED) != 0) {
        p->sqlstate = piece.sqlstate;
        p->error = piece.error;
    }
    p->flags |= piece.flags & (PASS_FAILED | PASS_SLOW_ROW);
    p->scan_ns += piece.scan_ns;
    p->n_referenced += piece.n_referenced;
}

/* Returns a free place, or NULL if there is none or the table's database has its share. */
static struct held_spread *find_place(const struct expiry *x, const struct progress *p)
{
    struct held_spread *held = places_of(x->slice), *place = NULL;
    size_t n_own = 0;

    for (struct held_spread *h = held; h < held + SPREADS_MAX; h++) {
        if (h->spread == NULL)
            place = h;
        else
            n_own += pass_database(x, h->p) == pass_database(x, p);
    }
    return n_own < SPREADS_OF_DATABASE_MAX || MUTATED(expiry_spreads_unshared) ? place : NULL;
}

static bool open_spread(const struct expiry *x, struct progress *p, struct key_span keys)
{
    static const uint8_t at_end = EXPIRY_PIECE_AT_END;
    struct held_spread *h = find_place(x, p);
    struct job_spread_order order = {.kind = EXPIRY_PIECE_KIND,
                                     .keys = keys,
                                     .saved = p->pieces,
                                     .final_at = bytes_of(&at_end, 1),
                                     .take_result = take_result,
                                     .arg = h};
    struct buf args = {0};
    struct err why;

    if (h == NULL)
        return false;
    expiry_piece_put_args(&args, p);
    order.args = buf_finish_bytes(&args, x->slice->mem);
    *h = (struct held_spread){.table = p->table->id, .x = x, .p = p};
    return job_spread_open(x->slice->task, &order, &h->spread, &why) == ST_OK;
}

static struct progress *find_table(const struct expiry *x, uint32_t id)
{
    for (struct progress *p = x->tables; p < x->tables + x->n_tables; p++)
        if (p->table->id == id)
            return p;
    return NULL;
}

static bool is_held(const struct expiry *x, const struct progress *p)
{
    const struct held_spread *held = places_of(x->slice);

    for (size_t i = 0; i < SPREADS_MAX; i++)
        if (held[i].spread != NULL && held[i].p == p)
            return true;
    return false;
}

void expiry_spreads_resume(struct expiry *x)
{
    struct held_spread *held = places_of(x->slice);
    struct key_span keys;

    for (struct held_spread *h = held; h < held + SPREADS_MAX; h++) {
        if (h->spread == NULL)
            continue;
        h->x = x;
        h->p = find_table(x, h->table);
        if (h->p == NULL || (h->p->flags & PASS_SPREAD) == 0 ||
            !expiry_piece_keys(x, h->p->table, &keys) || !job_spread_has_keys(h->spread, keys))
            stop(h);
    }
    for (struct progress *p = x->tables; p < x->tables + x->n_tables; p++) {
        if ((p->flags & PASS_SPREAD) != 0 && !is_held(x, p) &&
            !(expiry_piece_keys(x, p->table, &keys) && open_spread(x, p, keys)))
            p->flags &= ~(unsigned)PASS_SPREAD; /* the job's own turns start at the first row */
    }
}

static bool has_several_tablets(const struct expiry *x, struct key_span keys)
{
    const struct txn_patience how = {x->slice->deadline_mono_ns, x->slice->stop};
    struct txn_tablet first;
    struct err why;

    return txn_tablet_at(x->db->opts.space, keys.start, &how, x->slice->mem, &first, &why) ==
               ST_OK &&
           key_end_below(first.end, keys.end);
}

/* A pass that the job's own turns have begun starts over, since pieces will end it sooner. */
bool expiry_spread_begin(struct expiry *x, struct progress *p)
{
    struct key_span keys;

    ASSERT((p->flags & PASS_SPREAD) == 0);
    if (!job_can_spread(x->slice->task) || find_place(x, p) == NULL ||
        !expiry_piece_keys(x, p->table, &keys) || !has_several_tablets(x, keys))
        return false;
    if ((p->flags & PASS_OPEN) == 0)
        p->flags = PASS_OPEN;
    p->pieces = bytes_of(NULL, 0);
    if (!open_spread(x, p, keys))
        return false;
    p->flags |= PASS_SPREAD;
    p->key = "";
    p->n_counted = p->n_referenced = 0;
    p->scan_ns = p->rest_ns = 0;
    p->last_turn = expiry_now(x);
    return true;
}

/* Copies the state of the pieces into that of the table, which the slice will save. */
static void note_state(const struct held_spread *h)
{
    struct job_slice *s = h->x->slice;
    const struct job_spread_state state = job_spread_state(h->spread, s->mem);

    if (state.n_done > h->p->n_counted) /* it is less if the pass has started over */
        s->job.n_done += state.n_done - h->p->n_counted;
    h->p->n_counted = state.n_done;
    h->p->pieces = state.list;
    h->p->waits_for = state.status;
}

/* Pieces scan side by side, so no node has scanned for longer than the pass took. */
static void end_pass(struct held_spread *h)
{
    struct progress *p = h->p;
    tstamp now = expiry_now(h->x);

    note_state(h);
    stop(h);
    p->scan_ns = clamp(now - p->last_turn, 0, p->scan_ns);
    p->last_turn = now;
    p->waits_for = "";
    pass_end(p);
    ASSERT((p->flags & PASS_SPREAD) == 0);
}

/* Returns whether the pass has ended. */
static bool direct(struct held_spread *h)
{
    struct err why;

    if (job_spread_direct(h->spread, 0, &why) != ST_OK) {
        if (!__atomic_load_n(h->x->slice->stop, __ATOMIC_RELAXED))
            pass_note_failure(h->x, h->p, &why);
    } else if (!job_spread_is_done(h->spread)) {
        return false;
    }
    end_pass(h);
    return true;
}

bool expiry_spreads_direct(struct expiry *x, int64_t until_mono)
{
    struct held_spread *held = places_of(x->slice);
    bool has_ended = false, remains;

    do {
        remains = false;
        for (struct held_spread *h = held; h < held + SPREADS_MAX; h++) {
            has_ended |= h->spread != NULL && direct(h);
            remains |= h->spread != NULL;
        }
    } while (remains && !has_ended && mono_now() < until_mono &&
             job_task_sleep(x->slice->task, POLL_MS * (int64_t)NS_PER_MS, NULL) == ST_OK);
    for (const struct held_spread *h = held; h < held + SPREADS_MAX; h++)
        if (h->spread != NULL)
            note_state(h);
    return remains;
}
