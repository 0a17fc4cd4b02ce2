/* The turns of scrubbing nodes (C7), under random orders of messages and random restarts. The nodes
 * form a ring, so only neighbors are peers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "recovery/scrub/scrub_turn.h"

enum { NODES = 5, SIDES = 2, SEEDS = 200, STEPS = 2000, AGES = 4 };

/* The state of a node's request to one neighbor. */
enum request { NOT_SENT, SENT, WAITING, AGREED, ANSWERED };

static struct node {
    struct scrub_turn turn;
    enum request requests[SIDES];
    int n_reads;
} nodes[NODES];

static size_t neighbor(size_t i, size_t side)
{
    return (i + (side == 0 ? 1 : NODES - 1)) % NODES;
}

static void ask(size_t i, tstamp age)
{
    scrub_turn_ask(&nodes[i].turn, (struct scrub_claim){age, (node_id)i + 1});
    nodes[i].requests[0] = nodes[i].requests[1] = SENT;
}

static void end_turn(size_t i)
{
    scrub_turn_end(&nodes[i].turn);
    for (size_t side = 0; side < SIDES; side++) {
        enum request *theirs = &nodes[neighbor(i, side)].requests[1 - side];

        nodes[i].requests[side] = NOT_SENT;
        *theirs = *theirs == WAITING ? AGREED : *theirs;
    }
}

/* Those who wait for the node get an error, and give up. Its earlier answers stay valid. */
static void restart(size_t i)
{
    nodes[i] = (struct node){.n_reads = nodes[i].n_reads};
    for (size_t side = 0; side < SIDES; side++)
        if (nodes[neighbor(i, side)].requests[1 - side] == WAITING)
            end_turn(neighbor(i, side));
}

/* Advances the node, or its request to that side, by one event. */
static void step(size_t i, size_t side)
{
    struct node *n = &nodes[i];

    if (n->turn.state == TURN_READING) {
        end_turn(i);
    } else if (n->requests[side] == SENT) {
        n->requests[side] =
            scrub_turn_agrees(&nodes[neighbor(i, side)].turn, n->turn.claim) ? AGREED : WAITING;
    } else if (n->requests[side] == AGREED) {
        n->requests[side] = ANSWERED;
    } else if (n->requests[0] == ANSWERED && n->requests[1] == ANSWERED) {
        if (scrub_turn_begin(&n->turn))
            n->n_reads++;
        else
            ask(i, n->turn.claim.age);
    }
}

/* Returns the number of nodes that read. */
static int check_readers(void)
{
    int n = 0;

    for (size_t i = 0; i < NODES; i++) {
        n += nodes[i].turn.state == TURN_READING;
        assert_false(nodes[i].turn.state == TURN_READING &&
                     nodes[neighbor(i, 0)].turn.state == TURN_READING);
    }
    return n;
}

static void peers_never_read_at_once_and_all_get_a_turn(void **state)
{
    int n_side_by_side = 0;

    (void)state;
    for (unsigned seed = 1; seed <= SEEDS; seed++) {
        unsigned random = seed;

        for (int k = 0; k < 2 * STEPS; k++) { /* nothing new begins in the second half */
            size_t i = (size_t)rand_r(&random) % NODES;

            if (k < STEPS && rand_r(&random) % 50 == 0)
                restart(i);
            else if (k < STEPS && nodes[i].turn.state == TURN_IDLE)
                ask(i, k / 100 + rand_r(&random) % AGES);
            else
                step(i, (size_t)rand_r(&random) % SIDES);
            n_side_by_side += check_readers() > 1;
        }
        for (size_t i = 0; i < NODES; i++) {
            assert_int_equal(nodes[i].turn.state, TURN_IDLE);
            assert_true(nodes[i].n_reads > 0);
            nodes[i].n_reads = 0;
        }
    }
    assert_true(n_side_by_side > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(peers_never_read_at_once_and_all_get_a_turn),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
