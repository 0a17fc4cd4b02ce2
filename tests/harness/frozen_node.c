/*
 * frozen_node cache|watch URL PID - uses the URL's first node, and then freezes its process.
 *
 * `cache` prints a miss's status and what it left in its error. `watch` prints whether the calls
 * returned while the silent node was being probed. The caller lets the process continue.
 */
#include <meridian.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"

/* A watch probes its node from 5 s of silence on, and connects again at 10 s. */
enum { WATCH_MS = 7000, PROBE_END_MS = 9000, CALL_MS = 100 };

static int miss(const char *url, pid_t node)
{
    struct mrd_error err = {.message = "untouched"};
    struct mrd_rows *rows = NULL;
    struct mrd_cache *cache;
    enum mrd_status st;

    if (mrd_cache_open(url, &cache, NULL) != MRD_OK ||
        mrd_cache_query(cache, "SELECT 1", NULL, 0, &rows, NULL) != MRD_OK ||
        kill(node, SIGSTOP) != 0)
        return 1;
    mrd_rows_close(rows);
    rows = NULL;
    st = mrd_cache_query(cache, "SELECT 2", NULL, 0, &rows, &err);
    (void)printf("%s %s\n", st == MRD_OK ? "ok" : "failed", err.message);
    mrd_rows_close(rows);
    mrd_cache_close(cache);
    return 0;
}

/* Afterwards it adds a watch, whose statements must wait for the answer to the probe. */
static int watch(const char *url, pid_t node)
{
    const struct mrd_change *change;
    struct mrd_watch *w;
    int64_t start;
    bool has_returned;

    if (mrd_watch_open(url, &w, NULL) != MRD_OK ||
        mrd_watch_add(w, "watched", NULL, 0, NULL, NULL) != MRD_OK || kill(node, SIGSTOP) != 0)
        return 1;
    start = mono_now();
    while (mono_now() - start < WATCH_MS * (int64_t)NS_PER_MS)
        (void)mrd_watch_next(w, CALL_MS, &change); /* only its return matters */
    has_returned = mono_now() - start < PROBE_END_MS * (int64_t)NS_PER_MS;
    (void)kill(node, SIGCONT); /* it was stopped, so it exists */
    (void)printf("%s %s\n", has_returned ? "returned" : "blocked",
                 mrd_watch_add(w, "watched", NULL, 0, NULL, NULL) == MRD_OK
                     ? "added"
                     : mrd_watch_error(w)->message);
    mrd_watch_close(w);
    return 0;
}

int main(int argc, char **argv)
{
    ASSERT(argc == 4);
    return (strcmp(argv[1], "cache") == 0 ? miss : watch)(argv[2],
                                                          (pid_t)strtol(argv[3], NULL, 10));
}
