/*
 * policy.h - what is wanted of the replicas of some rows: where they are, who leads, what must not lose them.
 *
 *     voters (eu 2, us 2, asia 1),     -- replicas with data that vote, in each region
 *     witnesses (uk 1),                -- they vote and keep the log, and hold no rows
 *     read replicas (brazil 1),        -- they hold the rows, and do not vote
 *     leaders (eu, us),                -- the first region that has a voter leads; without this any
 *     survive region,                  -- or node, zone, 2 nodes ...: any so many may be lost at once
 *     residency (eu, us, asia, uk, brazil),  -- no replica is anywhere else
 *     history 7 days                   -- or seconds, minutes, hours: so long old rows can be read
 *
 * Clauses in any order, each once, with commas between them; only voters are required. Case of the clauses' own words does not matter. The
 * same text stands in ALTER TABLE t SET PLACEMENT (...). Pure functions; any thread.
 */
#ifndef MRD_PLACEMENT_POLICY_H
#define MRD_PLACEMENT_POLICY_H

#include <stdint.h>

#include "placement/core/locality.h"

enum {
    POLICY_REGIONS_MAX = 24,
    POLICY_VOTERS_MAX = 9,    /* witnesses included, as of a group */
    POLICY_REPLICAS_MAX = 15, /* of those that do not vote */
    POLICY_HISTORY_MAX_S = 7 * 86400
};

struct policy_region {
    char name[LOCALITY_NAME_MAX + 1];
    uint32_t n;   /* of voters, witnesses, read replicas; else 0 */
    int position; /* 1-based, in the text it was read from */
};
struct policy_list {
    struct policy_region at[POLICY_REGIONS_MAX];
    size_t n; /* 0: the clause is not there */
};
struct policy {
    struct policy_list voters, witnesses, replicas, leaders, residency;
    uint32_t n_survive; /* 0: nothing is promised */
    enum failure_domain survive;
    int survive_position;
    uint32_t history_s; /* 0: nothing is said */
    int history_position;
};

/* 42601 or 22023 with the position. Refused is, too, what no topology could keep: leaders where nobody has data, replicas outside of residency. */
enum status policy_parse(struct bytes text, struct policy *out, struct err *err) MRD_CHECKED;
/* A clause a line, in the order above: the same policy for policy_parse. */
void policy_print(const struct policy *p, struct buf *out);
uint32_t policy_count(const struct policy_list *l); /* the sum over all regions */
const struct policy_region *policy_find(const struct policy_list *l,
                                        const char *region); /* NULL: it is not there */
/* How early the policy wants leaders there; regions that it does not name come last. */
size_t policy_rank(const struct policy *p, const char *region);
/* They are printed alike. */
bool policy_same(const struct policy *a, const struct policy *b);
/* All its replicas are in these regions. */
bool policy_is_inside(const struct policy *p, const struct policy_list *regions);
/* All regions of the one are named in the other. */
bool policy_list_within(const struct policy_list *inner, const struct policy_list *outer);

#endif
