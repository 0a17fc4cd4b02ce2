/*
 * The table of the clients in batches.c, and the check of their replies against it.
 *
 * A chain has its length at position 0, its links at the positions from 1 on, and marks below 0.
 * Each link and mark names the step that wrote it, so a step that ran twice has too many rows.
 */
#include <inttypes.h>
#include <stdio.h>

#include "tests/sqlsim/world.h"

enum { TRIES_MAX = 100 };

void chains_create(struct world *w)
{
    (void)writers_run_surely(
        w, "CREATE TABLE chains (chain int, position int, step int, PRIMARY KEY (chain, position));"
           "CREATE FUNCTION append(c int, s int) RETURNS int LANGUAGE plpgsql AS $$ DECLARE n int;"
           "BEGIN UPDATE chains SET step = step + 1 WHERE chain = c AND position = 0 "
           "RETURNING step INTO n; INSERT INTO chains VALUES (c, n, s); RETURN n; END $$;"
           "CREATE FUNCTION append_or_catch(c int, s int) RETURNS int LANGUAGE plpgsql AS $$ BEGIN "
           "RETURN append(c, s); EXCEPTION WHEN OTHERS THEN RETURN -1; END $$;"
           "CREATE PROCEDURE append_quietly(c int, s int) LANGUAGE plpgsql AS $$ BEGIN "
           "PERFORM append(c, s); END $$");
    (void)writers_run_surely(
        w, arena_printf(&w->mem, "INSERT INTO chains SELECT c, 0, 0 FROM generate_series(0, %d) c",
                        CHAINS - 1));
}

static bool reshape_once(struct world *w, struct connection *c)
{
    if (world_pick(w, 6) != 0)
        return writers_split_or_merge(w, c, "chains", world_pick(w, CHAINS));
    return connection_run(c, "ALTER TABLE chains %s",
                          world_pick(w, 2) == 0 ? "ADD COLUMN IF NOT EXISTS extra int"
                                                : "DROP COLUMN IF EXISTS extra");
}

void *chains_reshape(void *client)
{
    return writers_repeat(((struct client *)client)->world, reshape_once, MS(800));
}

/* The check */

static size_t number_of(const struct world *w, const struct step *s)
{
    size_t i = 0;

    while (w->steps.items[i] != s)
        i++;
    return i + 1;
}

static void require(const struct world *w, const struct step *s, bool holds, const char *fault)
{
    if (!holds)
        world_fail("step %zu of client %d %s", number_of(w, s), s->client, fault);
}

/* Notes each row in the step that wrote it, and checks that the chains have no gaps. */
static void read_rows(struct world *w)
{
    struct connection *c = connection_open(w);
    int64_t missing[CHAINS] = {0};

    for (int i = 0; !connection_run(c, "SELECT chain, position, step, meridian_commit_ts "
                                       "FROM chains");
         i++) {
        connection_expect_fault(c);
        if (i == TRIES_MAX)
            world_fail("the chains cannot be read: %s", c->err.msg);
    }
    for (size_t row = 0; row < c->n_rows; row++) {
        const int64_t chain = connection_number(c, row, 0), position = connection_number(c, row, 1),
                      step = connection_number(c, row, 2);
        struct step *s = position != 0 ? w->steps.items[step - 1] : NULL;

        missing[chain] += position == 0 ? step : -(position > 0);
        if (s == NULL)
            continue;
        s->n_rows++;
        s->ts = connection_number(c, row, 3);
        if (s->chain == chain)
            s->position = position;
    }
    for (int chain = 0; chain < CHAINS; chain++)
        if (missing[chain] != 0)
            world_fail("chain %d lacks %" PRId64 " links", chain, missing[chain]);
    connection_close(c);
}

static void check_write(const struct world *w, const struct step *s)
{
    const int n_rows = s->kind == STEP_FAIL ? 0 : s->kind == STEP_TWICE ? 2 : 1;

    require(w, s, s->n_rows == 0 || s->n_rows == n_rows, "has the wrong number of rows");
    require(w, s, s->outcome != OUTCOME_ROLLED_BACK || s->n_rows == 0, "failed, but has committed");
    if (s->outcome != OUTCOME_COMMITTED)
        return;
    require(w, s, s->n_rows > 0, "succeeded, but has not committed");
    require(w, s, s->kind == STEP_MARK || s->value == s->position, "got another's reply");
    require(w, s, s->sent < s->ts && s->ts < s->answered, "committed outside its time");
}

/* `earlier` was sent before `later`, and both have succeeded. */
static void check_pair(const struct world *w, const struct step *earlier, const struct step *later)
{
    const bool is_ordered = earlier->client == later->client || earlier->answered < later->sent;

    if (!is_ordered)
        return;
    if (earlier->kind != STEP_READ && later->kind != STEP_READ)
        require(w, later, earlier->ts < later->ts, "committed before an earlier one");
    if (earlier->chain != later->chain || earlier->kind == STEP_MARK || later->kind == STEP_MARK)
        return;
    require(w, later, earlier->value + (later->kind != STEP_READ) <= later->value,
            "has missed what an earlier one wrote or read");
}

/* What a read returned had committed by then, and has not been lost since. */
static void check_read(const struct world *w, const struct step *read)
{
    int64_t n_links = 0;

    for (size_t i = 0; i < w->steps.n; i++) {
        const struct step *s = w->steps.items[i];

        if (s->n_rows > 0 && s->kind != STEP_MARK && s->ts < read->answered)
            n_links += s->chain == read->chain ||
                       (s->kind == STEP_TWICE && (s->chain + 1) % CHAINS == read->chain);
    }
    require(w, read, read->value != VALUE_NULL && read->value <= n_links, "has read too much");
}

void chains_check(struct world *w)
{
    size_t n_outcomes[3] = {0};

    read_rows(w);
    for (size_t i = 0; i < w->steps.n; i++) {
        const struct step *s = w->steps.items[i];

        n_outcomes[s->outcome]++;
        if (s->kind != STEP_READ)
            check_write(w, s);
        if (s->outcome != OUTCOME_COMMITTED)
            continue;
        if (s->kind == STEP_READ)
            check_read(w, s);
        for (size_t j = 0; j < i; j++)
            if (w->steps.items[j]->outcome == OUTCOME_COMMITTED)
                check_pair(w, w->steps.items[j], s);
    }
    for (size_t i = 0; i < NODES; i++)
        frontends_count(&w->nodes[i]);
    if (w->counts.delegated == 0)
        world_fail("nothing was delegated");
    printf("committed=%zu failed=%zu unknown=%zu delegated=%" PRId64 " lost=%" PRId64
           " kills=%u transfers=%u hash=%016" PRIx64 "\n",
           n_outcomes[OUTCOME_COMMITTED], n_outcomes[OUTCOME_ROLLED_BACK],
           n_outcomes[OUTCOME_UNKNOWN], w->counts.delegated, w->counts.lost_batches,
           w->counts.kills, w->counts.transfers, fibers_hash());
}
