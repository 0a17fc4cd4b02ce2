/*
 * WA10: keeps the copies of large changes within the node's memory pool.
 *
 * A watcher cannot skip a change, so it waits for room. A catch-up feed that has found room
 * reserves it while it reads the change again, or all waiting feeds would read it for the same
 * room. A feed that waits keeps its rows only while the pool is nearly empty, so such rows never
 * prevent a delivery.
 */
#include "base/memory_pressure.h"
#include "sql/changes/watch/watch_int.h"

enum { LARGE_EVENT_BYTES = 512 * 1024, POOL_PARTS = 4 };

size_t feed_event_bytes(const struct stream_event *e)
{
    size_t bytes = e->old_value.len + e->new_value.len;

    return bytes >= LARGE_EVENT_BYTES ? bytes : 0;
}

static int64_t used_by_others(const struct feed *f)
{
    return metric_get(f->hub->memory->used) - (int64_t)f->charged;
}

static int64_t quarter(const struct memory_pool *pool)
{
    return (int64_t)(pool->limit / POOL_PARTS);
}

/* The last quarter is left to statements. A change that needs more than half goes alone. */
bool feed_has_room(const struct feed *f, size_t bytes)
{
    const struct memory_pool *pool = f->hub->memory;

    return bytes == 0 || pool == NULL || used_by_others(f) <= quarter(pool) ||
           used_by_others(f) + (int64_t)bytes <= (POOL_PARTS - 1) * quarter(pool);
}

void feed_charge(struct feed *f, size_t bytes)
{
    if (bytes == f->charged)
        return;
    memory_pool_charge_to(f->hub->memory, bytes);
    memory_pool_release(f->hub->memory, f->charged);
    f->charged = bytes;
}

bool feed_reserve(struct feed *f)
{
    const struct memory_pool *pool = f->hub->memory;

    if (f->owner == NULL)
        return true;
    if (!subscriber_is_held(f->owner) && feed_has_room(f, f->wanted_bytes)) {
        feed_charge(f, f->wanted_bytes > f->read_bytes ? f->wanted_bytes : f->read_bytes);
        return true;
    }
    feed_end_conversion(f); /* other feeds may need the thread */
    if (pool != NULL && f->read_bytes > 0 &&
        used_by_others(f) + (int64_t)f->read_bytes > quarter(pool))
        feed_close(f);
    feed_charge(f, f->read_bytes);
    return false;
}
