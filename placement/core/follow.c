#include "placement/core/follow.h"

#include "base/clock.h"
#include "base/mutant.h"

/* Boyer-Moore majority vote, and a second pass for the share of its candidate. */
uint32_t follow_clients_region(const uint32_t *regions, size_t n)
{
    uint32_t candidate = 0;
    size_t lead = 0, share = 0;

    for (size_t i = 0; i < n; i++) {
        if (lead == 0)
            candidate = regions[i];
        lead = regions[i] == candidate ? lead + 1 : lead - 1;
    }
    for (size_t i = 0; i < n; i++)
        share += regions[i] == candidate;
    if (n < FOLLOW_REQUESTS_MIN)
        return 0;
    return 3 * share >= 2 * n || MUTATED(leader_follows_any_share) ? candidate : FOLLOW_MIXED;
}

void follow_led_elsewhere(struct follow *f, uint32_t region)
{
    if (region != f->led_in)
        *f = (struct follow){.led_in = region};
    f->n_windows = 0;
}

/* The former leader does not say why it has handed over. A lead that comes from another region and
 * finds its clients here counts as having followed them. Its first window may be too short to
 * tell, so the second one counts too. Of a tablet that is seen for the first time, the former
 * region is unknown. */
uint32_t follow_led_here(struct follow *f, uint32_t own, uint32_t clients, int64_t mono_ns)
{
    const int64_t later = mono_ns + FOLLOW_STAY_S * (int64_t)NS_PER_S;
    const bool has_come = f->led_in != 0 && f->led_in != own;
    const bool is_new = has_come || f->is_new_here;

    if (is_new && clients == own)
        f->stays_until = later;
    if (clients == FOLLOW_MIXED ? is_new || f->led_in == 0 || f->was_unknown : clients != 0)
        f->guarded_until = later;
    if (clients == FOLLOW_MIXED)
        clients = 0;
    f->is_new_here = has_come;
    f->was_unknown = f->led_in == 0;
    f->led_in = own;
    f->n_windows = clients == 0 || clients == own ? 0 : clients == f->wanted ? f->n_windows + 1 : 1;
    f->wanted = clients;
    return f->n_windows >= FOLLOW_WINDOWS && mono_ns >= f->stays_until ? clients : 0;
}

bool follow_guards_region(const struct follow *f, int64_t mono_ns)
{
    return f->is_new_here || mono_ns < f->guarded_until;
}
