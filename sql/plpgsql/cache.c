/* A session's compiled routines, with their plans. */
#include <stdlib.h>

#include "base/check.h"
#include "sql/plpgsql/interpreter.h"

enum {
    CACHED_PROGRAMS_MAX = 256,
    BUDGET_PARTS = 8 /* programs that are not running may keep this part of a statement's budget */
};

struct pl_cache *pl_cache_new(const struct pl_host *host)
{
    struct pl_cache *cache = xcalloc(1, sizeof *cache);

    cache->host = *host;
    return cache;
}

static void entry_free(struct pl_cache *cache, struct pl_cached *entry)
{
    ASSERT(entry->n_running == 0);
    for (struct pl_sql *sql = entry->program != NULL ? entry->program->all_sql : NULL; sql != NULL;
         sql = sql->next) {
        cache->host.release(sql->plan);
        ARRAY_FINI(&sql->uses);
    }
    arena_fini(&entry->mem);
    free(entry);
}

static void remove_at(struct pl_cache *cache, struct pl_cached **at)
{
    struct pl_cached *entry = *at;

    *at = entry->next;
    entry_free(cache, entry);
}

void pl_cache_free(struct pl_cache *cache)
{
    while (cache != NULL && cache->programs != NULL)
        remove_at(cache, &cache->programs);
    free(cache);
}

static void forget_dropped(struct pl_cache *cache)
{
    const struct catalog *c = cache->host.catalog(cache->host.arg);

    for (struct pl_cached **at = &cache->programs; *at != NULL;) {
        if ((*at)->n_running == 0 && catalog_object_by_id(c, (*at)->id) == NULL)
            remove_at(cache, at);
        else
            at = &(*at)->next;
    }
}

/* Evicts the least recently used programs until the cache is within its limits. */
static void evict(struct pl_cache *cache)
{
    for (;;) {
        struct pl_cached **oldest = NULL;
        size_t n = 0;

        for (struct pl_cached **at = &cache->programs; *at != NULL; at = &(*at)->next, n++) {
            if ((*at)->n_running == 0)
                oldest = at;
        }
        if (oldest == NULL ||
            (n <= CACHED_PROGRAMS_MAX &&
             *cache->host.cached_bytes <= cache->host.pool->budget / BUDGET_PARTS))
            return;
        remove_at(cache, oldest);
    }
}

static enum status compile(struct pl_cache *cache, const struct object *o, struct bytes definition,
                           struct pl_cached **out, struct err *err)
{
    struct pl_cached *entry = xcalloc(1, sizeof *entry);
    enum status st;

    forget_dropped(cache);
    evict(cache);
    arena_init_shared(&entry->mem, cache->host.pool->budget, cache->host.cached_bytes);
    entry->id = o->id;
    entry->definition = arena_copy(&entry->mem, definition);
    st = pl_compile(o->name, o->function, cache->host.env, &entry->mem, &entry->program, err);
    if (st == ST_OK)
        *out = entry;
    else
        entry_free(cache, entry);
    return st;
}

/* Unlinks and returns the routine's entry, unless it is outdated. Version numbers cannot tell
 * that: a rollback lets another definition have the same one. */
static struct pl_cached *take_entry(struct pl_cache *cache, const struct object *o,
                                    uint32_t trigger, tstamp catalog_from,
                                    struct buf *out_definition)
{
    struct pl_cached **at = &cache->programs, *entry;

    while (*at != NULL && ((*at)->id != o->id || (*at)->trigger != trigger))
        at = &(*at)->next;
    entry = *at;
    if (entry == NULL || entry->catalog_from != catalog_from)
        object_encode(out_definition, o);
    if (entry == NULL)
        return NULL;
    if (entry->catalog_from == catalog_from ||
        bytes_eq(entry->definition, buf_bytes(out_definition))) {
        *at = entry->next;
        return entry;
    }
    entry->id = 0;
    if (entry->n_running == 0)
        remove_at(cache, at);
    return NULL;
}

enum status cache_acquire(struct pl_cache *cache, const struct object *o,
                          const struct pl_call *call, struct pl_cached **out, struct err *err)
{
    tstamp catalog_from = call != NULL ? call->catalog->from : 0;
    uint32_t trigger = call != NULL && call->trigger != NULL ? call->trigger->trigger->id : 0;
    struct buf definition = {0};
    struct pl_cached *entry =
        o->id == 0 ? NULL : take_entry(cache, o, trigger, catalog_from, &definition);
    enum status st = ST_OK;

    if (entry == NULL)
        TRY(compile(cache, o, buf_bytes(&definition), &entry, err));
    entry->catalog_from = catalog_from;
    entry->trigger = trigger;
    entry->n_running++;
    entry->next = cache->programs;
    *out = cache->programs = entry;
out:
    buf_fini(&definition);
    return st;
}

void cache_release(struct pl_cache *cache, struct pl_cached *entry)
{
    struct pl_cached **at = &cache->programs;

    if (--entry->n_running == 0 && entry->id == 0) {
        while (*at != entry)
            at = &(*at)->next;
        remove_at(cache, at);
    }
    if (*cache->host.cached_bytes > cache->host.pool->budget / BUDGET_PARTS)
        evict(cache);
}
