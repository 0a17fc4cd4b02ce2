/* Looks for a fence, and gives up within seconds. A destination's own retries may take minutes. */
#include "base/clock.h"
#include "recovery/format/fence.h"
#include "sql/recovery/cluster_restore/restore_int.h"
#include "txn/admin/version.h"

enum { PROBE_S = 10, TIMER_POLL_MS = 10 };

struct timer {
    const bool *cancel; /* the caller's; may be NULL */
    int64_t until_mono;
    bool over; /* atomic; set by either thread */
};

static void *run_timer(void *arg)
{
    struct timer *timer = arg;

    while (!__atomic_load_n(&timer->over, __ATOMIC_RELAXED) && mono_now() < timer->until_mono &&
           (timer->cancel == NULL || !__atomic_load_n(timer->cancel, __ATOMIC_RELAXED)))
        mono_sleep_until(mono_now() + TIMER_POLL_MS * (int64_t)NS_PER_MS);
    __atomic_store_n(&timer->over, true, __ATOMIC_RELAXED);
    return NULL;
}

/* Until the cluster is finalized, its successor may run a release that signs nothing. */
bool fence_counts(const struct cluster_restore *r, const struct backup_fence *fence)
{
    return !fence->lacks_signature ||
           !version_allows(txn_cluster_version(r->o.space), FEATURE_BACKUP_SIGNATURES);
}

bool fence_names_other(const struct cluster_restore *r, const struct backup_folder *folder,
                       struct arena *mem, struct backup_fence *out)
{
    struct err ignored; /* reading the backups reports a destination that fails */

    return backup_fence_read(folder, mem, out, &ignored) == ST_OK && fence_counts(r, out) &&
           out->successor != NULL && out->successor[0] != '\0' &&
           strcmp(out->successor, r->o.cluster_name) != 0;
}

enum status fence_probe(const struct cluster_restore *r, struct backup_folder folder,
                        struct err *err)
{
    struct timer timer = {folder.cancel, mono_now() + PROBE_S * (int64_t)NS_PER_S, false};
    struct backup_fence fence;
    struct arena mem;
    pthread_t thread;
    bool timed = pthread_create(&thread, NULL, run_timer, &timer) == 0;
    enum status st;

    if (timed)
        folder.cancel = &timer.over;
    arena_init(&mem, 0);
    st = backup_fence_read(&folder, &mem, &fence, err);
    if (st == ST_OK && !fence_counts(r, &fence)) {
        log_event(r->o.log, LOG_WARN, "cluster.fence_ignored", "destination=\"%s\" cluster=%s",
                  destination_name(folder.destination), folder.cluster_id);
        st = err_set(err, ST_NOTFOUND, SQLSTATE_DATA_CORRUPTED,
                     "the fence was not made with the key of the destination");
    }
    arena_fini(&mem);
    __atomic_store_n(&timer.over, true, __ATOMIC_RELAXED);
    if (timed)
        pthread_join(thread, NULL);
    if (st == ST_REJECT && strcmp(err->sqlstate, SQLSTATE_QUERY_CANCELED) == 0 &&
        mono_now() >= timer.until_mono)
        return err_set(err, ST_RETRY, SQLSTATE_IO_ERROR,
                       "destination \"%s\" did not respond within %d s",
                       destination_name(folder.destination), PROBE_S);
    return st;
}
