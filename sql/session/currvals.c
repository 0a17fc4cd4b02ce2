#include "sql/session/currvals.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"

void currvals_copy(const struct currvals *c, const struct currval_mark *at,
                   struct currval_mark *out)
{
    const struct currval_list *from = at != NULL && at->saved != NULL ? at->saved : &c->now;

    out->saved = xcalloc(1, sizeof *out->saved);
    for (size_t i = 0; i < from->n; i++)
        *ARRAY_PUSH(out->saved) = from->items[i];
    out->saved->latest = from->latest;
    out->saved->rng = from == &c->now ? *c->rng : from->rng;
}

static void save(const struct currvals *c, struct currval_mark *mark)
{
    if (mark->saved == NULL)
        currvals_copy(c, NULL, mark);
}

static void before_change(struct currvals *c)
{
    save(c, &c->txn);
    for (struct currval_mark *mark = c->marks; mark != NULL; mark = mark->next)
        save(c, mark);
}

void currvals_drop(struct currval_mark *mark)
{
    if (mark->saved == NULL)
        return;
    ARRAY_FINI(mark->saved);
    free(mark->saved);
    mark->saved = NULL;
}

void currvals_fini(struct currvals *c)
{
    currvals_drop(&c->txn);
    ARRAY_FINI(&c->now);
}

static size_t place_of(const struct currval_list *list, uint32_t sequence)
{
    size_t i = 0;

    while (i < list->n && list->items[i].sequence != sequence)
        i++;
    return i;
}

const int64_t *currvals_find(const struct currvals *c, uint32_t sequence)
{
    size_t i = place_of(&c->now, sequence);

    return i < c->now.n ? &c->now.items[i].value : NULL;
}

void currvals_note(struct currvals *c, uint32_t sequence, int64_t value)
{
    size_t i = place_of(&c->now, sequence);

    before_change(c);
    if (i == c->now.n)
        ARRAY_PUSH(&c->now)->sequence = sequence;
    c->now.items[i].value = value;
}

void currvals_forget(struct currvals *c)
{
    before_change(c);
    c->now.n = 0;
    c->now.latest = 0;
}

void currvals_begin_txn(struct currvals *c)
{
    currvals_drop(&c->txn);
    if (*c->is_seeded)
        save(c, &c->txn);
}

void currvals_mark(struct currvals *c, struct currval_mark *mark)
{
    *mark = (struct currval_mark){.next = c->marks};
    c->marks = mark;
    if (*c->is_seeded)
        save(c, mark);
}

void currvals_go_back(struct currvals *c, struct currval_mark *mark)
{
    struct currval_list abandoned = c->now;

    if (mark->saved == NULL || MUTATED(retry_keeps_currval))
        return;
    if (*c->is_seeded)
        *c->rng = mark->saved->rng;
    c->now = *mark->saved;
    *mark->saved = abandoned;
    currvals_drop(mark);
    if (*c->is_seeded) /* for the next repetition */
        save(c, mark);
}

void currvals_release(struct currvals *c, struct currval_mark *mark)
{
    ASSERT(c->marks == mark);
    c->marks = mark->next;
    currvals_drop(mark);
}
