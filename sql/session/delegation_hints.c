#include "sql/session/delegation_hints.h"

#include "base/clock.h"

enum {
    SCORE_MAX = 3,
    SCATTERED_PAUSE = 20, /* runs at the gateway, after the proxy too had to call other nodes */
    UNSUITED_PAUSE = 100,
    LONG_MS = 1000,   /* a transaction that takes longer gains little, and loads the leader */
    TABLET_BITS = 40, /* of a slot; above them are 8 of the score and 16 of the key */
    KEY_SHIFT = 48
};

struct delegation_hint delegation_hint_get(const struct delegation_hints *h, uint64_t key)
{
    uint64_t slot = atomic_load_explicit(&h->slots[key % DELEGATION_HINTS], memory_order_relaxed);

    if (slot >> KEY_SHIFT != key >> KEY_SHIFT)
        return (struct delegation_hint){0};
    return (struct delegation_hint){(int8_t)(slot >> TABLET_BITS),
                                    slot & ((1ULL << TABLET_BITS) - 1)};
}

static void put(struct delegation_hints *h, uint64_t key, struct delegation_hint hint)
{
    atomic_store_explicit(&h->slots[key % DELEGATION_HINTS],
                          key >> KEY_SHIFT << KEY_SHIFT |
                              (uint64_t)(uint8_t)hint.score << TABLET_BITS |
                              (hint.tablet >> TABLET_BITS == 0 ? hint.tablet : 0),
                          memory_order_relaxed);
}

void delegation_hint_ran_here(struct delegation_hints *h, uint64_t key, const struct call_tally *t)
{
    struct delegation_hint hint = delegation_hint_get(h, key);

    if (hint.score < 0) {
        hint.score++;
    } else if (t->n_calls < 2) {
        return; /* the same statement may need another node for other parameters */
    } else if (4 * t->n_to_first >= 3 * t->n_calls) {
        hint.score += hint.score < SCORE_MAX;
        hint.tablet = t->tablet;
    } else {
        hint.score -= hint.score > 0;
    }
    put(h, key, hint);
}

void delegation_hint_ran_there(struct delegation_hints *h, uint64_t key,
                               const struct delegation_report *r)
{
    struct delegation_hint hint = delegation_hint_get(h, key);

    if (r->n_transactions == 0 && !r->is_unsuited && !r->has_strayed)
        return;
    if (r->has_strayed)
        hint.score = -SCATTERED_PAUSE;
    else if (r->n_transactions == 0 ||
             r->duration_ns / r->n_transactions > LONG_MS * (int64_t)NS_PER_MS)
        hint.score = -UNSUITED_PAUSE;
    else if (2 * r->n_calls > r->n_transactions + 1)
        hint.score = hint.score >= 2 ? hint.score - 2 : -SCATTERED_PAUSE;
    else if (hint.score > 0 && hint.score < SCORE_MAX)
        hint.score++;
    if (r->tablet != 0)
        hint.tablet = r->tablet;
    put(h, key, hint);
}
