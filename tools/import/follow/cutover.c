/*
 * cutover.c - hands the rows of one source to the application.
 *
 * The first round compares all rows while the source still takes writes. Each later one compares
 * only the rows that have changed since, so the round during the pause is short.
 */
#include "tools/import/follow/steps.h"

#include <inttypes.h>

#include "base/clock.h"
#include "tools/import/follow/adapter.h"
#include "tools/import/follow/compare.h"
#include "tools/import/follow/guard.h"

enum { POLL_MS = 20, INTERVAL_MIN_MS = 500, INTERVAL_MAX_MS = 5000, ROUND_GOAL_MS = 250 };

struct cutover {
    struct shard *shard;
    struct position compared, current;
    int64_t as_of_ns, n_differences;
    int64_t began_ns, interval_ms; /* of the last round; from its end to the next one */
    bool has_caught_up;
};

/* The pause is a round like the others, so they must be short. They follow one another at once
 * until they have caught up with the first, or gain no more. A busy source then gets more. */
static void plan_next_round(struct cutover *c, int64_t began_ns)
{
    int64_t covered_ms = (began_ns - c->began_ns) / NS_PER_MS;
    int64_t took_ms = (mono_now() - began_ns) / NS_PER_MS + 1;
    int64_t ms = covered_ms * ROUND_GOAL_MS / took_ms;

    c->has_caught_up |=
        c->began_ns != 0 && (took_ms <= ROUND_GOAL_MS || 4 * took_ms > 3 * covered_ms);
    ms = ms < INTERVAL_MIN_MS ? INTERVAL_MIN_MS : ms > INTERVAL_MAX_MS ? INTERVAL_MAX_MS : ms;
    c->interval_ms = c->has_caught_up ? ms : 0;
    c->began_ns = began_ns;
}

static enum status run_round(struct cutover *c, struct err *err)
{
    struct shard *s = c->shard;
    int64_t began_ns = mono_now();
    uint64_t tables_hash = s->tables_hash;
    bool is_first = c->as_of_ns == 0;
    enum status st;

    TRY(compare_align(s, &c->as_of_ns, err));
    if (is_first || s->tables_hash != tables_hash) {
        s->advanced_to.n = 0;
        TRY(compare_rows(s, c->as_of_ns, NULL, &c->n_differences, err));
        position_assign(&c->compared, &s->position);
    } else {
        TRY(compare_rows(s, c->as_of_ns, &c->compared, &c->n_differences, err));
    }
    if (c->n_differences == 0)
        TRY(s->adapter->advance_sequences(s, err));
    plan_next_round(c, began_ns);
out:
    return st;
}

/* Cuts over if the source is read-only and has committed nothing since the last round. */
static enum status try_to_open(struct cutover *c, struct err *err)
{
    struct shard *s = c->shard;
    bool is_read_only;
    enum status st;

    TRY(shard_hold(s, err));
    TRY(s->adapter->position(s, &c->current, &is_read_only, err));
    if (s->state == SHARD_FOLLOWING && is_read_only &&
        position_includes(&c->compared, &c->current)) {
        TRY(guard_open(s, err));
        s->cutover_ns = c->as_of_ns;
    }
    s->holds = false;
    TRY(shard_commit(s, err));
out:
    return st;
}

static enum status await_round(struct cutover *c, bool *out_is_read_only, struct err *err)
{
    struct shard *s = c->shard;
    int64_t due_ns = mono_now() + c->interval_ms * NS_PER_MS;
    enum status st;

    while ((st = s->adapter->position(s, &c->current, out_is_read_only, err)) == ST_OK &&
           !*out_is_read_only && mono_now() < due_ns)
        mono_sleep_until(mono_now() + (int64_t)POLL_MS * NS_PER_MS);
    return st;
}

enum status step_cutover(struct shard *s, void *arg, struct err *err)
{
    struct step_result *result = arg;
    struct cutover c = {.shard = s};
    int64_t paused_ns = 0;
    bool is_read_only, is_ready = false;
    enum status st;

    TRY(shard_load(s, err));
    TRY(s->adapter->connect(s, err));
    while (s->state != SHARD_CUT_OVER && c.n_differences == 0) {
        TRY(await_round(&c, &is_read_only, err));
        paused_ns = !is_read_only ? 0 : paused_ns != 0 ? paused_ns : mono_now();
        TRY(run_round(&c, err));
        if (c.n_differences == 0 && is_read_only) {
            TRY(try_to_open(&c, err));
        } else if (c.n_differences == 0 && c.has_caught_up && !is_ready) {
            shard_report(s, "ready: make the source read-only%s", s->adapter->how_to_stop_writes);
            is_ready = true;
        }
    }
    result->is_incomplete = c.n_differences > 0;
    if (result->is_incomplete)
        shard_report(s, "not cut over");
    else if (paused_ns == 0)
        shard_report(s, "cut over");
    else
        shard_report(s, "cut over after a pause of %" PRId64 " ms",
                     (mono_now() - paused_ns) / NS_PER_MS);
    if (!result->is_incomplete && s->adapter->release_log != NULL)
        TRY(s->adapter->release_log(s, err));
out:
    position_fini(&c.compared);
    position_fini(&c.current);
    return st;
}
