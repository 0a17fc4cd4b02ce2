#include "txn/gateway/async_op.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/time_account.h"
#include "base/wait_state.h"
#include "txn/rpc/call_batch.h"
#include "txn/rpc/op_time.h"

enum { CANCEL_POLL_MS = 20 };

struct async_op *async_op_new(void)
{
    struct async_op *a = xcalloc(1, sizeof *a);

    arena_init(&a->mem, 0);
    atomic_init(&a->refs, 1);
    atomic_init(&a->ended, true);
    return a;
}

struct async_group *async_group_new(void)
{
    struct async_group *g = xcalloc(1, sizeof *g);

    atomic_init(&g->refs, 1);
    return g;
}

struct async_group *async_group_ref(struct async_group *g)
{
    atomic_fetch_add(&g->refs, 1);
    return g;
}

void async_group_unref(struct async_group *g)
{
    if (g != NULL && atomic_fetch_sub(&g->refs, 1) == 1)
        free(g);
}

void async_group_add(struct async_group *g, struct async_op *a)
{
    ASSERT(a->group == NULL && atomic_load(&a->ended));
    a->group = async_group_ref(g);
}

static void unref(struct async_op *a)
{
    if (atomic_fetch_sub(&a->refs, 1) > 1)
        return;
    async_group_unref(a->group);
    call_batch_unref(a->op.batch);
    op_fini(&a->op);
    arena_fini(&a->mem);
    free(a);
}

static void on_finished(struct op *op, enum status st, struct err *err)
{
    struct async_op *a = (struct async_op *)op;

    (void)st; /* both stay in the op */
    (void)err;
    atomic_store(&a->ended, true);
    waker_call(a->group != NULL ? &a->group->waker : &a->waker);
    unref(a);
}

void async_op_use_batch(struct async_op *a, struct call_batch *batch)
{
    ASSERT(a->op.batch == NULL && atomic_load(&a->ended));
    a->op.batch = call_batch_ref(batch);
}

static void begin(struct async_op *a)
{
    ASSERT(atomic_load(&a->ended));
    atomic_store(&a->ended, false);
    atomic_fetch_add(&a->refs, 1);
    a->op.a.mem = &a->mem;
    a->op.cancel = &a->cancelled;
    a->op.finished = on_finished;
}

void async_op_start(struct async_op *a)
{
    begin(a);
    a->op.deadline_mono_ns = 0;
    op_start(&a->op);
}

void async_op_start_here(struct async_op *a)
{
    begin(a);
    op_start_here(&a->op);
}

enum status async_op_wait(struct async_op *a, const struct txn *t, struct err *err)
{
    const struct txn_patience how = {t->deadline_mono_ns, t->cancel};

    while (!atomic_load(&a->ended)) {
        struct time_span wait = time_span_begin();
        enum status st = txn_check_patience(t->s, &how, err);

        if (st != ST_OK)
            return st;
        wait_state_set(a->op.rq.kind == REQUEST_STAGE ? WAIT_COMMIT : WAIT_REMOTE);
        space_sleep(t->s, &a->waker, CANCEL_POLL_MS * (int64_t)NS_PER_MS);
        time_span_end(wait, a->op.rq.kind == REQUEST_STAGE ? TIME_REPLICATION : TIME_REMOTE);
    }
    return ST_OK;
}

void async_op_interrupt(struct async_op *a)
{
    __atomic_store_n(&a->cancelled, true, __ATOMIC_RELAXED);
    if (!atomic_load(&a->ended))
        task_kick(&a->op.task); /* a task that has just ended is not queued again */
}

void async_op_cancel(struct async_op *a)
{
    async_op_interrupt(a);
    while (!atomic_load(&a->ended))
        space_sleep(a->op.s, &a->waker, -1);
}

void async_op_free(struct async_op *a)
{
    __atomic_store_n(&a->cancelled, true, __ATOMIC_RELAXED);
    unref(a);
}
