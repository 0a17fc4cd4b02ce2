/*
 * tablets_fixture.h - a world with many small tablets, all led by the first node.
 */
#ifndef MRD_TESTS_TABLETS_FIXTURE_H
#define MRD_TESTS_TABLETS_FIXTURE_H

#include "storage/group/members.h"
#include "txn/admin/admin.h"
#include "txn_fixture.h"

enum { LEADER = 0, GATEWAY = 1, OTHER = 2 };

/* The first keys of the tablets after the catalog's. */
static const char *const starts[] = {"a", "b", "c", "d", "e", "f", "g", "h"};
enum { TABLETS = sizeof starts / sizeof starts[0] };

static inline struct members_wait members_patience(void)
{
    return (struct members_wait){.deadline_mono_ns = mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S};
}

static inline struct group *tablet_on(size_t node, const char *key)
{
    return store_group_at(w.node[node].store, bytes_str(key));
}

struct boundary {
    const char *at;
    bool exists;
};

static inline bool all_know_boundary(void *arg)
{
    const struct boundary *b = arg;

    for (size_t node = 0; node < WORLD_NODES; node++) {
        struct group *g = tablet_on(node, b->at);

        if (g == NULL || !group_is_member(g) ||
            bytes_eq(tablet_range(group_tablet(g))->start, bytes_str(b->at)) != b->exists)
            return false;
    }
    return true;
}

struct leadership {
    const char *key;
    size_t node;
};

static inline bool all_know_leader(void *arg)
{
    const struct leadership *l = arg;

    for (size_t node = 0; node < WORLD_NODES; node++)
        if (group_leader(tablet_on(node, l->key)) != w.node[l->node].id)
            return false;
    return space_leads(world_space(&w, l->node), bytes_str(l->key)) != NULL;
}

static inline void let_lead(size_t node, const char *key)
{
    const struct members_wait how = members_patience();
    struct err err;

    must(members_lead(tablet_on(node, key), w.node[node].id, &how, &err), &err);
    world_wait(all_know_leader, &(struct leadership){key, node}, "all nodes know the leader");
}

static inline void set_boundary(const char *at, bool exists)
{
    struct txn_space *s = world_space(&w, LEADER);
    enum status st = ST_RETRY;
    struct err err;

    for (int i = 0; st == ST_RETRY && i < 100; i++)
        st = exists ? txn_split(s, bytes_str(at), false, NULL, &err)
                    : txn_merge(s, bytes_str(at), NULL, &err);
    /* An attempt that was given up may have succeeded after all. */
    if (st != ST_REJECT || memcmp(err.sqlstate, exists ? "42710" : "42704", 5) != 0)
        must(st, &err);
    world_wait(all_know_boundary, &(struct boundary){at, exists}, "all nodes know the boundary");
    let_lead(LEADER, at);
}

static inline int tablets_world_up(void **state)
{
    (void)state;
    world_open_calm(&w);
    let_lead(LEADER, "");
    for (size_t i = TABLETS; i-- > 0;)
        set_boundary(starts[i], true);
    return 0;
}

#endif
