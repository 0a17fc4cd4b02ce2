/*
 * streams_world.h - the state of streams_model.c, and the steps of its stores and leaders.
 */
#ifndef MRD_TESTS_MODELS_STREAMS_WORLD_H
#define MRD_TESTS_MODELS_STREAMS_WORLD_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    K = 4, /* keys */
    N = 3, /* stores */
    G = 8, /* groups */
    LOG = 96,
    W = 60, /* writes */
    TXNS = 3,
    REQS = 3,
    NET = 6, /* answers in flight */
    EPS = 3, /* the clock error */
    LEASE = 14,
    STEPS = 1500
};

enum mutant {
#define MUTANT(name) name,
#include "tests/models/streams_mutants.def"
#undef MUTANT
    N_MUTANTS
};

#define SAY(...) (tracing ? (void)(printf("%4d  ", w.now), printf(__VA_ARGS__), puts("")) : (void)0)

typedef uint64_t set; /* of writes */
#define BIT(i) ((set)1 << (i))
/* NOLINTBEGIN(bugprone-macro-parentheses): i is declared */
#define WRITE_EACH(i, s)                             \
    for (set s_##i = (s); s_##i; s_##i &= s_##i - 1) \
        for (int i = __builtin_ctzll(s_##i), o_ = 1; o_; o_ = 0)
/* NOLINTEND(bugprone-macro-parentheses) */

/* A position is (timestamp, key); END(t) lies behind all keys of t. */
#define POS(t, k)   ((t) * (K + 1) + (k))
#define END(t)      POS(t, K)
#define COMPLETE(p) (((p) + 1) / (K + 1) - 1)

enum kind { COMMIT, PREPARE, DECIDE, SPLIT, FREEZE, THAW, MERGE };
struct entry {
    enum kind kind;
    int ts, key, arg;
    set writes;
    bool staged;
};

struct write {
    int key, ts;
    bool deletes;
};

struct group {
    int n, lo, hi, leader, lease_end, released;
    bool live, frozen;
    struct entry log[LOG];
};

struct replica {
    bool exists, usable, frozen;
    int lo, hi, gen, applied, ts, prepared[K], horizon[K];
    set staged;
};

struct leader {
    bool leads, moving;
    int lease_end, used, promised, served, n_flight;
    int held[K];            /* applied PREPAREs of this term, until their DECIDE is applied */
    struct entry flight[8]; /* the first n_chosen are chosen, and not applied here */
    int n_chosen;
};

struct store {
    set versions, index;
    int floor, installs[G];
    struct replica r[G];
    struct leader l[G];
    struct {
        bool on;
        int group;
        struct replica r;
        set versions;
    } install;
};

struct txn {
    bool on, staged, failed;
    int key[2], write[2], p[2], s;
    int state[2]; /* 0 new, 1 sent, 2 prepared, 3 deciding, 4 done */
};

struct answer {
    bool on, gone;
    int from[K], to[K]; /* to < 0: the answer does not cover the key */
    set changes;
    signed char old[W];
};

struct request {
    int step, node, group[K], gen[K], installs[K], bound[K];
    bool by_versions;
    set seen;
    struct answer a;
};

struct reader {
    int lo, hi, start, token, sent, cursor[K], n_kept, n_out;
    set waiting;
    signed char old[W], out[4 * W], out_old[4 * W];
};

struct world {
    uint64_t rng;
    int now, history, n_writes, n_groups, locked[K];
    bool calm;
    set committed;
    struct write wr[W];
    struct group g[G];
    struct store s[N];
    struct txn t[TXNS];
    struct request q[REQS];
    struct answer net[NET];
    struct reader rd[2];
    const char *wrong;
};

struct totals {
    long changes, splits, merges, leaders, installs, gone, restarts;
};

extern struct world w;
extern struct totals seen;
extern enum mutant mut;
extern bool tracing;

static inline int rnd(int n)
{
    w.rng ^= w.rng << 13, w.rng ^= w.rng >> 7, w.rng ^= w.rng << 17;
    return (int)((w.rng >> 20) % n);
}

static inline int max(int a, int b)
{
    return a > b ? a : b;
}

static inline int min(int a, int b)
{
    return a < b ? a : b;
}

static inline int latest(void)
{
    return w.now + rnd(EPS + 1);
}

static inline int earliest(void)
{
    return w.now - rnd(EPS + 1);
}

static inline void wrong(const char *why)
{
    if (!w.wrong)
        w.wrong = why;
    SAY("WRONG: %s", why);
}

static inline int pos_of(int i)
{
    return POS(w.wr[i].ts, w.wr[i].key);
}

static inline set of_keys(set s, int lo, int hi)
{
    set r = 0;
    WRITE_EACH (i, s)
        if (w.wr[i].key >= lo && w.wr[i].key < hi)
            r |= BIT(i);
    return r;
}

static inline int first_of(set s)
{
    int b = -1;
    WRITE_EACH (i, s)
        if (b < 0 || pos_of(i) < pos_of(b))
            b = i;
    return b;
}

static inline int newest(set s, int key, int t)
{
    int b = -1;
    WRITE_EACH (i, s)
        if (w.wr[i].key == key && w.wr[i].ts <= t && (b < 0 || w.wr[i].ts > w.wr[b].ts))
            b = i;
    return b;
}

static inline int old_value(set s, int i)
{
    int b = newest(s, w.wr[i].key, w.wr[i].ts - 1);
    return b >= 0 && w.wr[b].deletes ? -1 : b;
}

static inline int owner(int key)
{
    for (int g = 0; g < w.n_groups; g++)
        if (w.g[g].live && w.g[g].lo <= key && key < w.g[g].hi)
            return g;
    abort();
}

void expose(struct store *s, struct replica *r, set which);
void apply(int n, int g);
void collect(int n, int g);
void trim(int n);
void install_begin(int n, int g, int from);
void install_end(int n);
struct leader *leader_of(int g);
void choose(int g);
void depose(int g, int how);
void elect(int g, int n);
void reshape(int g);
void transact(int i);

#endif
