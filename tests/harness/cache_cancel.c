/*
 * cache_cancel URL - cancels a running miss and one that waits for its connection, for cache.test.
 *
 * It does so when a line arrives on its input, and prints their SQLSTATEs and a later result.
 */
#include <meridian.h>
#include <pthread.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"

enum { MISSES = 2 };

static void print_result(struct mrd_cache *cache, const char *sql)
{
    struct mrd_error err;
    struct mrd_rows *rows;

    if (mrd_cache_query(cache, sql, NULL, 0, &rows, &err) != MRD_OK) {
        (void)puts(err.sqlstate);
        return;
    }
    while (mrd_next(rows) == MRD_OK)
        (void)puts(mrd_get_text(rows, 0));
    mrd_rows_close(rows);
}

static void *miss(void *cache)
{
    print_result(cache, "SELECT 'slept' FROM pg_sleep(100)");
    return NULL;
}

int main(int argc, char **argv)
{
    pthread_t threads[MISSES];
    struct mrd_cache *cache;

    ASSERT(argc == 2);
    if (mrd_cache_open(argv[1], &cache, NULL) != MRD_OK ||
        mrd_cache_set(cache, MRD_CACHE_MAX_CONNECTIONS, 1) != MRD_OK)
        return 1;
    for (int i = 0; i < MISSES; i++)
        if (pthread_create(&threads[i], NULL, miss, cache) != 0)
            return 1;
    while (mrd_cache_stat(cache, MRD_CACHE_MISSES) < MISSES)
        mono_sleep_until(mono_now() + NS_PER_MS);
    (void)getchar();
    mrd_cache_cancel(cache);
    for (int i = 0; i < MISSES; i++)
        pthread_join(threads[i], NULL);
    print_result(cache, "SELECT 'works'");
    mrd_cache_close(cache);
    return 0;
}
