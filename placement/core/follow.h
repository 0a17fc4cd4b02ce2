/*
 * follow.h - decides when a tablet's leader moves to the region of its clients (L15).
 *
 * A node keeps one record for each of its replicas, and feeds it once per window. Regions are
 * numbered by the caller, and 0 stands for none. Pure.
 */
#ifndef MRD_PLACEMENT_CORE_FOLLOW_H
#define MRD_PLACEMENT_CORE_FOLLOW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum {
    FOLLOW_REQUESTS_MIN = 10, /* a window with fewer has no clients' region */
    FOLLOW_WINDOWS = 3,
    FOLLOW_STAY_S = 300
};

static const uint32_t FOLLOW_MIXED = UINT32_MAX; /* there are clients, but in no one region */

struct follow {            /* zeroed memory is fine */
    uint32_t led_in;       /* the leader's region in the last window */
    uint32_t wanted;       /* the other region that had the clients in the last windows */
    uint32_t n_windows;    /* how many those were */
    bool is_new_here;      /* the lead has just come from another region */
    bool was_unknown;      /* the last window was the first in which a leader was known */
    int64_t stays_until;   /* it has followed its clients here */
    int64_t guarded_until; /* balancing leaves it in this region */
};

/* Returns the region that has two thirds of the sampled requests, FOLLOW_MIXED, or 0 if they are
 * too few. */
uint32_t follow_clients_region(const uint32_t *regions, size_t n);
/* A node in `region` leads the tablet, and it is not this one. */
void follow_led_elsewhere(struct follow *f, uint32_t region);
/* This node in region `own` leads it. Returns the region to which it should move now, or 0. */
uint32_t follow_led_here(struct follow *f, uint32_t own, uint32_t clients, int64_t mono_ns);
bool follow_guards_region(const struct follow *f, int64_t mono_ns);

#endif
