/*
 * follow.c - copies a source's tables, and then applies its log.
 */
#include "tools/import/follow/steps.h"

#include <fnmatch.h>

#include "base/clock.h"
#include "tools/import/follow/adapter.h"

enum { HELD_POLL_MS = 100, CUT_OVER_POLL_MS = 500 };

static bool is_recopied(const struct shard *s, const char *table)
{
    for (size_t i = 0; i < s->options->recopy.n; i++) {
        const char *pattern = s->options->recopy.items[i];
        char *end;
        long shard = strtol(pattern, &end, 10);
        bool has_shard = end > pattern && *end == '/';

        if ((!has_shard || shard == s->source->shard) &&
            fnmatch(has_shard ? end + 1 : pattern, table, 0) == 0)
            return true;
    }
    return false;
}

static enum status start(struct shard *s, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < s->tables->n; i++) {
        struct followed_table *t = &s->tables->items[i];

        if (is_recopied(s, t->definition->name)) {
            t->phase = PHASE_WAITING;
            s->state = SHARD_COPYING;
            TRY(shard_save_table(s, t, err));
        }
    }
    TRY(shard_commit(s, err));
    if (s->server.may_lose_commits)
        shard_report(s, "warning: sync_binlog is not 1, so a crash of its machine can lose "
                        "transactions that are applied in Meridian");
out:
    return st;
}

enum status step_follow(struct shard *s, void *arg, struct err *err)
{
    struct step_result *result = arg;
    enum status st;

    for (;;) {
        TRY(shard_load(s, err));
        if (s->state >= SHARD_CUT_OVER && !result->has_started && s->options->recopy.n > 0) {
            shard_report(s, "not copied again, because it is %s", shard_state_name(s->state));
            result->has_started = true;
        }
        if (s->is_held || s->state >= SHARD_CUT_OVER) {
            s->adapter->disconnect(s);
            mono_sleep_until(mono_now() +
                             (int64_t)(s->is_held ? HELD_POLL_MS : CUT_OVER_POLL_MS) * NS_PER_MS);
            continue;
        }
        TRY(s->adapter->connect(s, err));
        if (!result->has_started)
            TRY(start(s, err));
        result->has_started = true;
        if (s->state == SHARD_COPYING) {
            TRY(s->adapter->copy(s, err));
            TRY(s->adapter->run(s, "ROLLBACK", NULL, err));
            s->state = SHARD_FOLLOWING;
            TRY(shard_commit(s, err));
        } else {
            TRY(s->adapter->replay(s, NULL, err));
        }
    }
out:
    return st;
}
