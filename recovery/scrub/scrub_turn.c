#include "recovery/scrub/scrub_turn.h"

#include "base/check.h"
#include "base/mutant.h"

static bool is_older(struct scrub_claim a, struct scrub_claim b)
{
    return a.age != b.age ? a.age < b.age : a.node < b.node;
}

void scrub_turn_ask(struct scrub_turn *t, struct scrub_claim claim)
{
    ASSERT(t->state != TURN_READING);
    /* Those who wait for this claim would otherwise wait for a younger one, perhaps in a cycle. */
    ASSERT(t->state == TURN_IDLE || claim.age == t->claim.age);
    *t = (struct scrub_turn){.state = TURN_ASKING, .claim = claim};
}

bool scrub_turn_agrees(struct scrub_turn *t, struct scrub_claim theirs)
{
    if (t->state == TURN_READING || (t->state == TURN_ASKING && is_older(t->claim, theirs)))
        return false;
    t->has_agreed = true;
    return true;
}

/* The peer to which this node has agreed may have agreed to it before, and so be reading now. */
bool scrub_turn_begin(struct scrub_turn *t)
{
    ASSERT(t->state == TURN_ASKING);
    if (t->has_agreed && !MUTATED(scrub_reads_after_agreeing))
        return false;
    t->state = TURN_READING;
    return true;
}

void scrub_turn_end(struct scrub_turn *t)
{
    ASSERT(t->state != TURN_IDLE);
    t->state = TURN_IDLE;
}
