#include "storage/retirer.h"

#include "base/clock.h"
#include "storage/group/group_int.h"
#include "storage/store_int.h"

enum {
    QUIET_S = 30,
    QUIET_PART = 16,   /* a quiet node logs less than this part of a full segment in QUIET_S */
    LOW_DISK_PART = 4, /* a node that is low on disk space keeps this part of a full segment */
    COPY_PART = 4,     /* a round ends once it has copied this part of a full segment */
    DROP_WAIT_S = 2    /* a group that can drop its entries has done so by then */
};

uint64_t retirer_request_erasure(struct retirer *r)
{
    return atomic_fetch_add(&r->erasures_wanted, 1) + 1;
}

bool retirer_has_erased(const struct retirer *r, uint64_t ticket)
{
    return atomic_load(&r->erasures_done) >= ticket;
}

/* Returns the bound of the segments that were finished before the last two checkpoints began. */
static uint32_t covered_bound(struct retirer *r, uint64_t n_checkpoints)
{
    if (n_checkpoints != r->n_checkpoints) {
        r->finished_at[2] = r->finished_at[1];
        r->finished_at[1] = r->finished_at[0];
        r->n_checkpoints = n_checkpoints;
    }
    return r->finished_at[2];
}

/* E9. Returns true at the end of each period in which little was logged. */
static bool ends_quiet_period(struct retirer *r, const struct seglog_usage *u, int64_t now)
{
    bool is_quiet;

    if (r->sampled_mono != 0 && now - r->sampled_mono < QUIET_S * (int64_t)NS_PER_S)
        return false;
    is_quiet =
        r->sampled_mono != 0 && u->written_bytes - r->sampled_bytes < u->segment_bytes / QUIET_PART;
    r->sampled_mono = now;
    r->sampled_bytes = u->written_bytes;
    return is_quiet;
}

/* A store that lacks a segment cannot be opened. But a deleted file stays readable while it is
 * open, so an erasure of all segments saves what is needed of it. */
static void replace_deleted_files(struct retirer *r, struct store *s)
{
    uint32_t number;

    if (store_mono(s) < r->check_mono || !retirer_has_erased(r, atomic_load(&r->erasures_wanted)))
        return;
    r->check_mono = store_mono(s) + (int64_t)NS_PER_S;
    number = seglog_find_deleted(s->log);
    if (number == 0)
        return;
    log_event(s->o.log, LOG_ERROR, "log.segment_deleted",
              "segment=%u message=\"another program has deleted a file of the directory log; the "
              "node is replacing it\"",
              number);
    (void)retirer_request_erasure(r);
}

/* Free blocks of the data file keep a node writable, but its log cannot use them. */
static bool lacks_space(struct store *s, const struct seglog_usage *u)
{
    return store_read_only(s) || engine_spare_bytes(s->engine) < u->segment_bytes;
}

static enum status flush_if_wanted(struct retirer *r, struct store *s, struct err *err)
{
    struct seglog_usage u = seglog_usage(s->log);
    uint64_t erasures = atomic_load(&r->erasures_wanted);
    bool frees_space = ends_quiet_period(r, &u, store_mono(s)) && u.file_bytes > u.segment_bytes;
    enum status st;

    if (u.first < r->flushing)
        return ST_OK;
    atomic_store(&r->erasures_done, r->erasures_flushing);
    frees_space |= lacks_space(s, &u) && u.file_bytes > u.segment_bytes / LOW_DISK_PART;
    if (!frees_space && erasures == r->erasures_flushing)
        return ST_OK;
    TRY(seglog_finish_segments(s->log, err));
    r->flushing = seglog_usage(s->log).current;
    r->keeps_tails = !frees_space;
    r->erasures_flushing = erasures;
out:
    return st;
}

/* Lets the groups drop their entries in the segments below that number, although those may belong
 * to the end of a log, which is otherwise kept. Returns whether any group has such entries. */
static bool release_entries(struct store *s, uint32_t segment)
{
    bool has_any = false;
    slot_no last;

    for (group_id id = 0; seglog_next_group_below(s->log, segment, &id, &last);) {
        struct group *g = store_group(s, id);

        if (g == NULL)
            continue;
        g->log_released = last;
        group_mark(g);
        has_any = true;
    }
    return has_any;
}

static uint32_t lower(uint32_t a, uint32_t b)
{
    return a < b ? a : b;
}

/* Retires what the groups have left, and what they still need once they had their time. Copying is
 * slow, so a call does only some of that. */
static enum status retire(struct retirer *r, struct store *s, struct retirer_wants *wants,
                          struct err *err)
{
    struct seglog_usage u = seglog_usage(s->log);
    enum status st = ST_OK;
    uint64_t total = 0, copied;

    for (; u.first < r->retiring && total < u.segment_bytes / COPY_PART; u.first++) {
        if (store_mono(s) < r->copy_from_mono && seglog_oldest_has_entries(s->log))
            return ST_OK;
        TRY(seglog_retire(s->log, &copied, err));
        metric_add(s->m.log_copied_bytes, (int64_t)copied);
        total += copied;
    }
    wants->next_round = u.first < r->retiring;
    wants->checkpoint_now = total > 0 && store_read_only(s); /* it frees the engine's own log */
out:
    return st;
}

enum status retirer_run(struct retirer *r, struct store *s, uint64_t n_checkpoints,
                        struct retirer_wants *out, struct err *err)
{
    uint32_t covered = covered_bound(r, n_checkpoints), due;
    struct seglog_usage u;
    enum status st;

    *out = (struct retirer_wants){0};
    TRY(retire(r, s, out, err));
    replace_deleted_files(r, s);
    TRY(flush_if_wanted(r, s, err));
    u = seglog_usage(s->log);
    r->finished_at[0] = u.current;
    metric_set(s->m.log_segment_bytes, (int64_t)u.file_bytes);
    due = r->flushing > u.first_kept ? r->flushing : u.first_kept;
    out->checkpoint = due > u.first && due > covered;
    if (out->checkpoint && !retirer_has_erased(r, r->erasures_flushing) && store_has_reserve(s))
        out->checkpoint_now = out->next_round = true;
    if (u.first >= r->retiring && u.first < lower(due, covered)) {
        r->retiring = lower(due, covered);
        r->copy_from_mono = store_mono(s);
        if (release_entries(s, r->keeps_tails ? lower(u.first_kept, covered) : r->retiring))
            r->copy_from_mono += DROP_WAIT_S * (int64_t)NS_PER_S;
        else
            out->next_round = true;
    }
out:
    return st;
}
