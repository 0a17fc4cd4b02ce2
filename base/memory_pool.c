#include "base/memory_pool.h"

#include "base/memory_pressure.h"
#include "base/metrics.h"

enum {
    BATCH_BYTES = 128 * 1024, /* a thread publishes its charges when they add up to this */
    SPILL_PARTS = 4           /* operators spill when one of this many parts is left */
};

struct attachment {
    struct memory_pool *pool;
    int64_t published, unpublished;
    bool overdrew; /* one of this thread's charges ended above the limit */
    bool may_overdraw;
};

static struct attachment *this_thread(void)
{
    static _Thread_local struct attachment attachment;

    return &attachment;
}

static int64_t room(const struct attachment *t)
{
    return (int64_t)t->pool->limit - metric_get(t->pool->used) - t->unpublished;
}

static void publish(struct attachment *t)
{
    metric_add(t->pool->used, t->unpublished);
    t->published += t->unpublished;
    t->unpublished = 0;
}

void memory_pool_attach(struct memory_pool *pool)
{
    struct attachment *t = this_thread();

    if (t->pool != NULL)
        publish(t);
    *t = (struct attachment){.pool = pool};
}

void memory_pool_allow_overdraft(void)
{
    this_thread()->may_overdraw = true;
}

size_t memory_statement_limit(void)
{
    const struct memory_pool *pool = this_thread()->pool;

    return pool != NULL ? pool->statement_limit : MEMORY_STATEMENT_DEFAULT;
}

struct memory_pool *memory_pool_charge(size_t bytes)
{
    struct attachment *t = this_thread();

    if (t->pool == NULL)
        return NULL;
    t->unpublished += (int64_t)bytes;
    if (t->unpublished > BATCH_BYTES) {
        publish(t);
        t->overdrew = room(t) < 0 && !t->may_overdraw;
    }
    return t->pool;
}

void memory_pool_release(struct memory_pool *pool, size_t bytes)
{
    struct attachment *t = this_thread();

    if (pool == NULL)
        return;
    if (pool != t->pool) {
        metric_add(pool->used, -(int64_t)bytes);
        return;
    }
    t->unpublished -= (int64_t)bytes;
    if (t->unpublished < -BATCH_BYTES) {
        publish(t);
        t->overdrew &= room(t) < 0;
    }
}

bool memory_pool_admits(size_t held, size_t more)
{
    const struct attachment *t = this_thread();

    return held + more <= MEMORY_POOL_EXEMPT || t->pool == NULL || t->may_overdraw ||
           room(t) >= (int64_t)more;
}

bool memory_pool_overdrawn(void)
{
    struct attachment *t = this_thread();

    if (t->overdrew)
        t->overdrew = room(t) < 0;
    return t->overdrew;
}

int64_t memory_pool_spill_room(void)
{
    const struct attachment *t = this_thread();

    return t->pool == NULL ? INT64_MAX / 2 : room(t) - (int64_t)(t->pool->limit / SPILL_PARTS);
}

bool memory_pool_is_short(const struct memory_pool *pool)
{
    return metric_get(pool->used) > (int64_t)(pool->limit - pool->limit / SPILL_PARTS);
}

void memory_pool_charge_to(struct memory_pool *pool, size_t bytes)
{
    if (pool != NULL)
        metric_add(pool->used, (int64_t)bytes);
}

bool memory_pool_is_attached(void)
{
    return this_thread()->pool != NULL;
}

int64_t memory_pool_thread_balance(void)
{
    return this_thread()->published + this_thread()->unpublished;
}

enum status memory_pool_refuse(struct err *err)
{
    const struct memory_pool *pool = this_thread()->pool;

    (void)err_set(err, ST_REJECT, SQLSTATE_OUT_OF_MEMORY, "out of memory");
    if (err == NULL || pool == NULL)
        return ST_REJECT;
    metric_add(pool->refusals, 1);
    (void)err_detail(err, "The sessions of this node together need more than its %zu bytes.",
                     pool->limit);
    return err_hint(err, "Try again later or on another node, or raise --sql-memory.");
}

void memory_charge_set(struct memory_charge *c, size_t bytes)
{
    if (bytes == c->bytes)
        return;
    memory_pool_release(c->pool, c->bytes);
    c->pool = memory_pool_charge(bytes);
    c->bytes = bytes;
}
