/*
 * cache_model.c - the read leases of docs/internals/cache.md on random schedules.
 *
 *     cache_model [SCHEDULES]          the rules as written; exits with 1 at the first violation
 *     cache_model mutants [SCHEDULES]  each rule left out in turn; exits with 1 if one is missed
 *     cache_model short                both, with few schedules
 *     cache_model trace MUTANT SEED    prints one schedule
 *
 * There are two data keys whose tablet splits and merges, the catalog version as a third key, and
 * two caches whose entries cover one data key or both. Writes are plain, prepared or staged.
 * Leaders are cut off and keep answering, or transfer leadership. Messages are lost, repeated and
 * reordered, and caches freeze or receive nothing for a while. A grant runs in three steps, of
 * which the server does the first two in one critical section.
 *
 * After every step, for every entry that would be a hit, no newer write of its keys and no newer
 * catalog may be visible: committed, with a timestamp that has passed. No writer may wait longer
 * than one lease under one leader.
 *
 * Left out: Paxos, wrong clocks, the drift of the client's clock, SQL, and the revocation of a
 * whole holder, which the simulator covers.
 */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum {
    K = 3,
    CATALOG = 2,
    CACHES = 2,
    ENTRIES = 4,
    LEADERS = 24,
    LEASES = 24,
    NET = 12,
    EPS = 2,
    LEN = 10,
    STEPS = 1500
};

// clang-format off
#define MUTANTS(M)                                                                                 \
    M(none) M(no_version_check) M(no_pending_check) M(versions_before_pending)                     \
    M(lease_entered_last) M(staged_not_looked_at) M(prepared_not_recovered)                        \
    M(prepare_does_not_revoke)                                                                     \
    M(staged_does_not_revoke) M(beyond_paxos_lease) M(counted_from_receipt)                        \
    M(duration_from_earliest) M(no_placeholder) M(renewal_without_revocations)                     \
    M(revocation_forgotten_at_deadline) M(holder_number_reused) M(disconnect_releases)             \
    M(transfer_beside_leases) M(split_beside_leases) M(merge_beside_leases) M(no_catalog_lease)    \
    M(any_catalog_lease) M(renewal_prolongs_wait) M(grants_while_writer_waits)
// clang-format on
#define AS_ENUM(x) x,
#define AS_NAME(x) #x,
enum mutant { MUTANTS(AS_ENUM) N_MUTANTS };
static const char *const names[] = {MUTANTS(AS_NAME)};
static enum mutant mut;
static bool tracing;
#define SAY(...) (tracing ? (void)(printf("%4d  ", w.now), printf(__VA_ARGS__), puts("")) : (void)0)

struct lease {
    int id, cache, key, deadline;
    bool revoked, waited_out;
}; /* id 0: free */
struct leader {
    int keys, lease_end, used; /* keys: a mask */
    bool current, answers, closing;
    struct {
        int number, end;
    } holder[CACHES];
    struct lease lease[LEASES];
};
enum { PLAIN, PREPARED, STAGED };
struct key {
    int committed, visible, applied, staged; /* timestamps; staged: applied, but unresolved */
    /* Of its writer. The state is 0: none, 1: waits, 2: proposed, 3: chosen, 4: decided. */
    int state, kind, ts, since, under;
    bool pending;
};
struct entry {
    int id, keys, t0, t, catalog, version[K], holder[K], until[K];
    bool read;
};
struct cache {
    struct entry e[ENTRIES];
    int frozen_until, deaf_until, dropped[8], n_dropped;
};
enum type { NOTHING, LEASE, GRANT, REVOKE, RENEW, RENEWED };
struct msg {
    enum type type;
    int cache, slot, id, key, t, t0, holder, duration, step, leader, n, ids[LEASES];
    struct entry e;
};

static struct {
    uint64_t rng;
    int now, ids, n_leaders, paxos_lease, keeps, slow_grants, slow_decisions;
    struct leader l[LEADERS];
    struct key k[K];
    struct cache c[CACHES];
    struct msg net[NET];
    const char *wrong;
} w;
static struct {
    long hits, writes, acked, waited_out, leaders, reshaped;
} seen;

static int rnd(int n)
{
    w.rng ^= w.rng << 13, w.rng ^= w.rng >> 7, w.rng ^= w.rng << 17;
    return (int)((w.rng >> 20) % n);
}
static int max(int a, int b)
{
    return a > b ? a : b;
}
static int min(int a, int b)
{
    return a < b ? a : b;
}
static int latest(void)
{
    return w.now + rnd(EPS + 1);
}
static int earliest(void)
{
    return w.now - rnd(EPS + 1);
}
static void wrong(const char *why)
{
    if (!w.wrong)
        w.wrong = why;
    SAY("WRONG: %s", why);
}
static struct leader *leader_of(int key)
{
    for (int i = 0;; i++)
        if (w.l[i].current && w.l[i].keys >> key & 1)
            return &w.l[i];
}
static void send(struct msg m)
{
    int i = rnd(NET);
    for (int n = 0; n < 3 && w.net[i].type; n++)
        i = rnd(NET);
    w.net[i] = m;
}

/* The leader. */

static void drop_holder(struct leader *l, int c)
{
    l->holder[c].number = l->holder[c].end = 0;
    for (int i = 0; i < LEASES; i++)
        if (l->lease[i].cache == c)
            l->lease[i].id = 0;
}

static void expire(struct leader *l)
{
    for (int c = 0; c < CACHES; c++)
        if (l->holder[c].number && earliest() > l->holder[c].end)
            drop_holder(l, c);
}

/* RL3: extends the holder, and returns for how long the client may count on that. */
static int extend(struct leader *l, int c)
{
    int now = latest(), end = mut == beyond_paxos_lease ? now + LEN : min(now + LEN, l->lease_end);

    l->holder[c].end = max(l->holder[c].end, end);
    return end - (mut == duration_from_earliest ? now - 2 * EPS : now);
}

/* RL4: returns true if nothing is leased there any more. */
static bool revoke(struct leader *l, int keys)
{
    bool free = true;

    expire(l);
    for (struct lease *x = l->lease; x < l->lease + LEASES; x++) {
        if (!x->id || !(keys >> x->key & 1) || x->waited_out)
            continue;
        if (!x->revoked) {
            x->revoked = true, x->deadline = l->holder[x->cache].end;
            send((struct msg){REVOKE, x->cache, .id = x->id});
            SAY("leader %d revokes %d, at the latest until %d", (int)(l - w.l), x->id, x->deadline);
        }
        if (mut == renewal_prolongs_wait || earliest() <= x->deadline)
            free = false;
        else if (seen.waited_out++, mut == revocation_forgotten_at_deadline)
            x->id = 0;
        else
            x->waited_out = true;
    }
    return free;
}

static bool enter(struct leader *l, struct msg *m)
{
    struct lease *x = l->lease;

    expire(l);
    while (x < l->lease + LEASES && x->id)
        x++;
    if (x == l->lease + LEASES || !l->answers || l->closing || !(l->keys >> m->key & 1))
        return false;
    if (l->current && w.k[m->key].state == 1 && mut != grants_while_writer_waits)
        return false;
    if (!l->holder[m->cache].number)
        l->holder[m->cache].number =
            mut == holder_number_reused ? 100000 + (int)(l - w.l) : ++w.ids;
    m->holder = l->holder[m->cache].number, m->duration = extend(l, m->cache);
    *x = (struct lease){.id = m->id, .cache = m->cache, .key = m->key};
    return true;
}

/* RL2. A leader that was cut off sees nothing of what its successor writes. */
static void on_lease(struct msg *m)
{
    static const int order[][3] = {{0, 1, 2}, {0, 2, 1}, {1, 2, 0}};
    struct leader *l = &w.l[m->leader];
    struct key *k = &w.k[m->key];
    bool knows = l->current || w.now <= l->lease_end, good = true;

    switch (order[mut == versions_before_pending ? 1
                  : mut == lease_entered_last    ? 2
                                                 : 0][m->step]) {
    case 0:
        good = enter(l, m);
        break;
    case 1:
        good = !knows || !k->pending || mut == no_pending_check;
        break;
    default:
        good = !knows || max(k->applied, mut == staged_not_looked_at ? 0 : k->staged) <= m->t ||
               mut == no_version_check;
        break;
    }
    SAY("leader %d, lease %d of key %d, step %d: %s", m->leader, m->id, m->key, m->step,
        good ? "good" : "refused");
    if (!good)
        m->type = NOTHING; /* what was entered stays until it is revoked: harmless */
    if (!good || ++m->step < 3)
        return;
    m->type = GRANT;
}

/* RL5 */
static void on_renew(struct msg *m)
{
    struct leader *l = &w.l[m->leader];
    int n = m->n;

    expire(l);
    m->type = NOTHING, m->n = 0;
    if (!l->answers || l->holder[m->cache].number != m->holder)
        return;
    for (struct lease *x = l->lease; x < l->lease + LEASES; x++)
        for (int i = 0; i < n; i++)
            if (x->id == m->ids[i])
                seen.acked += x->revoked, x->id = 0;
    for (struct lease *x = l->lease; x < l->lease + LEASES; x++)
        if (x->id && x->cache == m->cache && x->revoked && mut != renewal_without_revocations)
            m->ids[m->n++] = x->id;
    m->type = RENEWED, m->duration = extend(l, m->cache);
    SAY("leader %d renews holder %d for %d", m->leader, m->holder, m->duration);
}

static void write_step(int key)
{
    struct key *k = &w.k[key];
    struct leader *l = leader_of(key);
    bool asks = !(k->kind == PREPARED && mut == prepare_does_not_revoke) &&
                !(k->kind == STAGED && mut == staged_does_not_revoke);

    if (k->state == 0) {
        if (k->committed == k->visible && (key != CATALOG || !rnd(6)))
            k->state = 1, k->kind = rnd(3), k->under = -1;
    } else if (k->state == 1 && l->answers) {
        if (k->under != l - w.l)
            k->under = l - w.l, k->since = w.now;
        if (asks && !revoke(l, 1 << key)) {
            if (w.now > k->since + LEN + 2 * EPS)
                wrong("a writer waits longer than one lease");
            return;
        }
        k->ts = max(max(l->used, max(k->applied, k->staged)) + 1, latest());
        if (k->ts > l->lease_end)
            return;
        l->used = k->ts, k->state = 2, k->pending = true;
        SAY("key %d: kind %d proposed at %d", key, k->kind, k->ts);
    } else if (k->state == 2) {
        k->state = 3;
        if (k->kind != PREPARED)
            k->committed = k->ts, k->state = 4;
    } else if (k->state == 3 && !rnd(w.slow_decisions)) {
        /* The other tablets are prepared too: it is committed, and this leader does not know. */
        k->committed = k->ts += rnd(3), k->state = 4;
    } else if (k->state == 4 && (l->answers || k->kind != PREPARED)) {
        *(k->kind == STAGED ? &k->staged : &k->applied) = k->ts;
        k->state = 0, k->pending = false, seen.writes++;
        SAY("key %d: applied at %d", key, k->ts);
    }
}

static struct leader *successor(int keys, int used)
{
    w.l[w.n_leaders] = (struct leader){keys, w.now + w.paxos_lease, max(used, latest()),
                                       .current = true, .answers = true};
    SAY("leader %d has keys %d", w.n_leaders, keys);
    return &w.l[w.n_leaders++];
}

static bool is_quiet(int keys)
{
    for (int k = 0; k < K; k++)
        if (keys >> k & 1 && w.k[k].pending)
            return false;
    return true;
}

/* The old leader has had no renewal for a lease's length, and may not know. */
static void failover(struct leader *l)
{
    if (w.now <= l->lease_end || w.n_leaders + 2 > LEADERS)
        return;
    l->current = false, successor(l->keys, 0), seen.leaders++;
    for (struct key *k = w.k; k < w.k + K; k++) {
        if (!(l->keys >> (k - w.k) & 1))
            continue;
        if (k->state == 2)
            k->state = 0, k->pending = false;
        if (k->state == 4 && k->kind != PREPARED)
            write_step(k - w.k);
        if (k->state >= 3 && mut == prepared_not_recovered)
            k->pending = false;
    }
}

/* RL8. what 0: transfers leadership. 1: splits, or is merged into the left neighbour. */
static void give_up(struct leader *l, int what)
{
    bool splits = what && l->keys == 3, merges = what && l->keys == 2;
    bool careless = mut == (splits   ? split_beside_leases
                            : merges ? merge_beside_leases
                                     : transfer_beside_leases);

    if (w.n_leaders + 2 > LEADERS || w.now > l->lease_end || (what && !splits && !merges))
        return;
    l->closing = true;
    if ((!careless && !revoke(l, l->keys)) || !is_quiet(l->keys))
        return;
    if (splits)
        l->keys = 1, l->closing = false, successor(2, l->used);
    else if (merges)
        l->current = l->answers = false, leader_of(0)->keys = 3,
        leader_of(0)->used = max(leader_of(0)->used, l->used);
    else
        l->current = l->answers = false, successor(l->keys, l->used);
    if (merges)
        w.k[1].under = -1;
    seen.reshaped += what, seen.leaders += !what;
    SAY("leader %d has given up (%d)", (int)(l - w.l), what);
}

/* The client. */

static void drop(struct cache *c, int id, bool revoked)
{
    for (struct entry *e = c->e; e < c->e + ENTRIES; e++)
        if (e->id == id)
            e->id = 0;
    if (revoked)
        c->dropped[c->n_dropped++ % 8] = id;
}

static void renew(int ci)
{
    struct cache *c = &w.c[ci];

    for (int i = 0; i < w.n_leaders; i++) {
        struct msg m = {RENEW,       ci,
                        .t0 = w.now, .holder = w.l[i].holder[ci].number,
                        .leader = i, .n = min(c->n_dropped, 8)};

        memcpy(m.ids, c->dropped, sizeof c->dropped);
        if (m.holder && w.l[i].answers && rnd(3))
            send(m);
    }
}

static void fill(int ci, int slot)
{
    struct cache *c = &w.c[ci];
    struct entry *e = &c->e[slot];

    /* A strong read, which waits for pending writes, and for what it returns to have passed. */
    if (e->id && !e->read) {
        for (int k = 0; k < K; k++)
            if ((e->keys | 1 << CATALOG) >> k & 1 && w.k[k].committed != w.k[k].visible)
                return;
        e->t = w.now - 1, e->read = true, e->catalog = w.k[CATALOG].visible;
        for (int k = 0; k < K; k++)
            if (e->keys >> k & 1 && w.k[k].state >= 2 && w.k[k].ts <= e->t &&
                w.k[k].committed != w.k[k].ts)
                e->read = false;
        for (int k = 0; k < K && e->read; k++)
            e->version[k] = w.k[k].visible;
        SAY("cache %d: entry %d of keys %d is read at %d", ci, e->id, e->keys, e->t);
    }
    for (int k = 0; k < K && e->id && e->read; k++) { /* the gateway asks, and asks again */
        int any = rnd(w.n_leaders);

        if (e->keys >> k & 1 && !e->holder[k])
            send((struct msg){
                LEASE, ci, slot, e->id, k, e->t, e->t0,
                .leader = w.l[any].keys >> k & 1 && !rnd(3) ? any : (int)(leader_of(k) - w.l),
                .e = *e});
    }
    for (int k = 0; k < K && e->id; k++)
        if (e->keys >> k & 1 && w.now >= max(e->until[k], e->t0 + 3) && !rnd(w.keeps))
            drop(c, e->id, true);
    if (!e->id)
        *e =
            (struct entry){.id = ++w.ids, .keys = slot == 3 ? 1 << CATALOG : slot + 1, .t0 = w.now};
}

static void deliver(struct msg *m)
{
    struct cache *c = &w.c[m->cache];
    struct entry *e = &c->e[m->slot];
    int until = (mut == counted_from_receipt ? w.now : m->t0) + m->duration;
    enum type type = m->type;

    if (type != LEASE && type != RENEW && w.now < c->deaf_until)
        type = m->type = NOTHING;
    if (type == LEASE && (m->id % 3 != 0 || !rnd(w.slow_grants)))
        on_lease(m);
    if (type == RENEW)
        on_renew(m);
    if (type == NOTHING || type == LEASE || type == RENEW || w.now < c->frozen_until)
        return;
    if (type == GRANT && mut == no_placeholder && !e->id)
        *e = m->e;
    if (type == GRANT && e->id == m->id)
        e->holder[m->key] = m->holder, e->until[m->key] = until;
    if (type == REVOKE)
        drop(c, m->id, true);
    for (int i = 0; type == RENEWED && i < m->n; i++)
        drop(c, m->ids[i], true);
    for (e = c->e; type == RENEWED && e < c->e + ENTRIES; e++)
        for (int k = 0; k < K; k++)
            if (e->id && e->holder[k] == m->holder)
                e->until[k] = max(e->until[k], until);
    SAY("cache %d gets message %d: id %d, holder %d, until %d", m->cache, type, m->id, m->holder,
        until);
    m->type = NOTHING;
    if (type == REVOKE && rnd(2))
        renew(m->cache);
}

static bool is_leased(const struct entry *e)
{
    for (int k = 0; k < K; k++)
        if (e->keys >> k & 1 && w.now >= e->until[k])
            return false;
    return e->id != 0;
}

static void check(void)
{
    for (struct key *k = w.k; k < w.k + K; k++)
        if (k->committed < w.now)
            k->visible = k->committed;
    for (struct cache *c = w.c; c < w.c + CACHES; c++)
        for (struct entry *e = c->e, *cat = &c->e[3]; e < cat; e++) {
            if (!is_leased(e) || (mut != no_catalog_lease &&
                                  (!is_leased(cat) || (cat->version[CATALOG] != e->catalog &&
                                                       mut != any_catalog_lease))))
                continue;
            seen.hits++;
            for (int k = 0; k < 2; k++)
                if (e->keys >> k & 1 && w.k[k].visible != e->version[k])
                    wrong("a stale hit");
            if (w.k[CATALOG].visible != e->catalog)
                wrong("a hit under an old catalog");
        }
}

enum action {
    TICK,
    DELIVER,
    FILL,
    RENEWS,
    WRITE,
    PAXOS,
    FAILOVER,
    MOVE,
    DOUBLE,
    LOSE,
    FREEZE,
    GIVE_UP,
    GO_ON,
    DISCONNECT,
    ACTIONS
};

static void act(enum action a, uint64_t seed)
{
    int c = rnd(CACHES), key = rnd(K);
    struct leader *l = leader_of(key);
    struct msg *m = &w.net[rnd(NET)];
    bool runs = w.now >= w.c[c].frozen_until;

    switch (a) {
    case TICK:
        w.now++;
        break;
    case DELIVER:
        deliver(m);
        break;
    case FILL:
        if (runs)
            fill(c, rnd(ENTRIES));
        break;
    case RENEWS:
        if (runs)
            renew(c);
        break;
    case WRITE:
        write_step(key);
        break;
    case PAXOS:
        if (w.now <= l->lease_end && (seed % 2 || w.now + 3 >= l->lease_end))
            l->lease_end = w.now + w.paxos_lease;
        break;
    case FAILOVER:
        failover(l);
        break;
    case MOVE:
        w.k[key].applied = max(w.k[key].applied, w.k[key].staged);
        break;
    case DOUBLE:
        if (m->step == 0 || m->type == GRANT)
            send(*m);
        break;
    case LOSE:
        m->type = NOTHING;
        break;
    case FREEZE:
        if (!rnd(2))
            *(rnd(2) ? &w.c[c].frozen_until : &w.c[c].deaf_until) = w.now + rnd(2 * LEN);
        break;
    case GIVE_UP:
        if (key != CATALOG || !rnd(4))
            give_up(l, rnd(3) > 0);
        break;
    case GO_ON:
        if (l->closing)
            give_up(l, rnd(3) > 0);
        break;
    case DISCONNECT:
        if (mut == disconnect_releases)
            drop_holder(l, c);
        break;
    case ACTIONS:
        break;
    }
}

static const char *run(uint64_t seed)
{
    static const int usual[ACTIONS] = {8, 160, 30, 6, 12, 6, 6, 1, 2, 3, 1, 1, 4, 1};
    int weight[ACTIONS], sum = 0;

    memset(&w, 0, sizeof w);
    w.rng = seed * 0x9e3779b97f4a7c15U + 1;
    w.now = 10;
    rnd(2); /* the first numbers of nearby seeds are alike */
    rnd(2);
    w.paxos_lease = 6 + rnd(20);
    w.keeps = 1 << rnd(7);
    w.slow_grants = 1 << 2 * rnd(3);
    w.slow_decisions = 1 << 2 * rnd(3);
    successor(3, 0);
    successor(1 << CATALOG, 0);
    for (int a = 0; a < ACTIONS; a++)
        sum += weight[a] = usual[a] * (1 << rnd(4));
    for (int i = 0; i < STEPS && !w.wrong; i++) {
        int x = rnd(sum), a = 0;

        while ((x -= weight[a]) >= 0)
            a++;
        act((enum action)a, seed);
        check();
    }
    return w.wrong;
}

/* The search for a rare mutant begins at a seed that has found it before. */
static const long known_seed[N_MUTANTS] = {[prepared_not_recovered] = 1868,
                                           [counted_from_receipt] = 3038,
                                           [duration_from_earliest] = 14879,
                                           [renewal_without_revocations] = 2407,
                                           [revocation_forgotten_at_deadline] = 3321,
                                           [holder_number_reused] = 2463,
                                           [merge_beside_leases] = 1269};

/* Returns a seed with a violation, or 0. */
static long search(enum mutant m, long n_schedules)
{
    mut = m;
    for (long seed = known_seed[m] > 0 ? known_seed[m] : 1; seed <= n_schedules; seed++) {
        const char *why = run(seed);

        if (why != NULL) {
            printf("%-34s seed %ld: %s\n", names[m], seed, why);
            return seed;
        }
    }
    printf("%-34s no violation in %ld schedules\n", names[m], n_schedules);
    return 0;
}

static bool rules_hold(long n_schedules)
{
    bool hold = search(none, n_schedules) == 0;

    printf("%ld possible hits checked, %ld writes, %ld revocations acknowledged, %ld waited out, "
           "%ld leaders, %ld splits and merges\n",
           seen.hits, seen.writes, seen.acked, seen.waited_out, seen.leaders, seen.reshaped);
    return hold;
}

static bool mutants_are_caught(long n_schedules)
{
    bool caught = true;

    for (enum mutant m = none + 1; m < N_MUTANTS; m++)
        caught &= search(m, n_schedules) != 0;
    return caught;
}

int main(int argc, char **argv)
{
    enum { SHORT_SCHEDULES = 2000, SCHEDULES = 100000 };
    const char *mode = argc > 1 ? argv[1] : "";

    if (argc == 4 && strcmp(mode, "trace") == 0) {
        while (strcmp(names[mut], argv[2]) != 0 && mut + 1 < N_MUTANTS)
            mut++;
        tracing = true;
        return run(strtoull(argv[3], NULL, 10)) != NULL;
    }
    if (strcmp(mode, "short") == 0)
        return !rules_hold(SHORT_SCHEDULES) || !mutants_are_caught(SCHEDULES);
    if (strcmp(mode, "mutants") == 0)
        return !mutants_are_caught(argc > 2 ? strtol(argv[2], NULL, 10) : SCHEDULES);
    return !rules_hold(argc > 1 ? strtol(mode, NULL, 10) : SCHEDULES);
}
