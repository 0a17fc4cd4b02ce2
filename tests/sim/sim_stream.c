/* Consumers of change streams: what they read is recorded, and compared with the chosen logs. */
#include "sim_stream.h"

#include "txn/changes/change_reader.h"
#include "txn/space_int.h"

enum { ROUNDS = 3, ROUND_CHANGES_MAX = 4096 };

static uint64_t value_of(bool present, struct bytes value)
{
    struct rd r = rd_of(value);

    return present ? rd_u64(&r) : 0;
}

/* Reads the changes of `round`, and records it once it is complete. */
static enum status read_round(struct session *s, struct change_reader *reader,
                              const struct txn_patience *how, struct sim_round round,
                              struct err *err)
{
    struct sim_change *changes = arena_alloc(&s->mem, ROUND_CHANGES_MAX * sizeof *changes);
    struct world *w = s->world;
    struct sim_round *kept;
    struct row_change c;
    enum status st;

    while ((st = change_reader_next(reader, round.through, how, &c, err)) == ST_OK) {
        if (round.n == ROUND_CHANGES_MAX)
            return err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "too many changes");
        if (c.at.ts >= w->now)
            sim_fail(w, "stream: a change at %lld is delivered early", (long long)c.at.ts);
        changes[round.n++] =
            (struct sim_change){c.at.ts, (uint32_t)(c.at.key.ptr[0] - 'a'),
                                value_of(c.has_old, c.old_value), value_of(c.has_new, c.new_value)};
    }
    if (st == ST_REJECT && w->prof.history_ns == 0 &&
        strcmp(err->sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD) == 0)
        sim_fail(w, "stream: history is reported as gone, though all of it is kept");
    if (st != ST_NOTFOUND)
        return st;
    if (round.through >= w->now)
        sim_fail(w, "stream: %lld is resolved before it has passed", (long long)round.through);
    round.changes =
        (const struct sim_change *)arena_copy(&w->mem, bytes_of(changes, round.n * sizeof *changes))
            .ptr;
    round.next = w->rounds;
    kept = arena_alloc(&w->mem, sizeof *kept);
    *kept = round;
    w->rounds = kept;
    return ST_OK;
}

enum status stream_consume(struct session *s, struct err *err)
{
    struct world *w = s->world;
    struct txn_patience how = {.cancel = s->can_cancel ? &s->cancelled : NULL};
    struct sim_round round = {.low = (uint32_t)rng_below(&w->rng, KEYS / 2)};
    struct change_reader *reader = NULL;
    uint8_t bounds[2];
    enum status st;

    s->x = (struct sim_txn){.kind = SIM_QUESTION, .schema = -1, .began = w->now};
    round.high = KEYS - (uint32_t)rng_below(&w->rng, KEYS / 2);
    bounds[0] = (uint8_t)('a' + round.low);
    bounds[1] = (uint8_t)('a' + round.high);
    TRY(space_now(s->node->space, &round.through, err));
    round.after = round.through - rng_between(&w->rng, 1, 2LL * NS_PER_S);
    reader = change_reader_open(s->node->space, round.after);
    change_reader_add(reader, bytes_of(&bounds[0], 1), bytes_of(&bounds[1], 1));
    for (int i = 0; i < ROUNDS; i++) {
        TRY(read_round(s, reader, &how, round, err));
        round.after = round.through > round.after ? round.through : round.after;
        TRY(change_reader_wait(reader, rng_between(&w->rng, 0, 50 * NS_PER_MS), &how,
                               &round.through, err));
    }
out:
    change_reader_close(reader);
    return st;
}

void stream_check_key(struct world *w, const struct sim_round *round,
                      const struct sim_change *truth, size_t n_truth, uint32_t key)
{
    size_t at = 0;

    for (size_t i = 0; i < round->n; i++) {
        const struct sim_change *c = &round->changes[i];

        if (i > 0 && (c[-1].ts > c->ts || (c[-1].ts == c->ts && c[-1].key >= c->key)))
            sim_fail(w, "stream: the change at %lld is out of order", (long long)c->ts);
        if (c->key != key)
            continue;
        if (at == n_truth || truth[at].ts != c->ts || truth[at].new != c->new) {
            sim_fail(w, "stream: the change of %c at %lld is not the log's next one",
                     (int)('a' + key), (long long)c->ts);
            return;
        }
        if (truth[at].old != c->old)
            sim_fail(w, "stream: the change of %c at %lld has the wrong old row", (int)('a' + key),
                     (long long)c->ts);
        at++;
    }
    if (at < n_truth)
        sim_fail(w, "stream: the change of %c at %lld is missing", (int)('a' + key),
                 (long long)truth[at].ts);
}
