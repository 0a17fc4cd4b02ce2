/* The stores, leaders and transactions of streams_model.c. */
#include "tests/models/streams_world.h"

struct world w;
struct totals seen;
enum mutant mut;
bool tracing;

/* Storage. */

static void put(struct store *s, set writes, bool indexed)
{
    s->versions |= writes;
    if (indexed)
        s->index |= writes;
}
void expose(struct store *s, struct replica *r, set which)
{
    which &= r->staged;
    r->staged &= ~which;
    put(s, which, mut != staged_not_indexed);
}

void apply(int n, int g)
{
    struct store *s = &w.s[n];
    struct replica *r = &s->r[g];
    struct leader *l = &s->l[g];
    struct entry *e = &w.g[g].log[r->applied];

    if (!r->usable || r->applied == w.g[g].n || (l->leads && w.g[g].leader != n))
        return; /* a replaced leader hears nothing until it knows */
    if (e->kind >= SPLIT)
        expose(s, r, r->staged);
    if (e->kind == COMMIT || (e->kind == DECIDE && e->arg != 0)) {
        if (e->staged)
            r->staged |= e->writes;
        else
            put(s, e->writes, true);
    }
    if (e->kind == PREPARE)
        r->prepared[e->key] = e->ts;
    if (e->kind == DECIDE)
        r->prepared[e->key] = l->held[e->key] = 0;
    if (e->kind == FREEZE || e->kind == THAW)
        r->frozen = e->kind == FREEZE;
    r->ts = e->ts;
    r->applied++;
    if (e->kind == SPLIT) {
        r->gen++;
        if (!s->r[e->arg].exists)
            s->r[e->arg] = *r, s->r[e->arg].lo = e->key, s->r[e->arg].applied = 0;
        r->hi = e->key;
    }
    if (e->kind == MERGE) {
        struct replica *right = &s->r[e->arg];

        for (int k = right->lo; k < right->hi; k++)
            r->horizon[k] = right->horizon[k];
        r->hi = right->hi, r->gen = max(r->gen, right->gen) + 1;
        right->usable = false, right->lo = right->hi = 0, right->gen++, s->l[e->arg].leads = false;
    }
    if (l->leads && l->n_chosen > 0) {
        memmove(l->flight, l->flight + 1, --l->n_flight * sizeof *e), l->n_chosen--;
        if (e->kind == PREPARE)
            l->held[e->key] = e->ts;
        if (e->kind >= SPLIT)
            l->moving = false, l->served = K;
    }
    SAY("store %d applies group %d kind %d ts %d", n, g, e->kind, e->ts);
}

void collect(int n, int g)
{
    struct store *s = &w.s[n];
    struct replica *r = &s->r[g];
    int h = min(r->ts, w.now) - w.history;

    if (!r->usable)
        return;
    WRITE_EACH (i, r->staged)
        h = min(h, w.wr[i].ts - 1);
    for (int k = r->lo; k < r->hi; k++) {
        int keep = newest(s->versions, k, r->horizon[k] = max(r->horizon[k], h));

        WRITE_EACH (i, of_keys(s->versions, k, k + 1))
            if (keep >= 0 && (w.wr[i].ts < w.wr[keep].ts || (i == keep && w.wr[i].deletes)))
                s->versions &= ~BIT(i);
    }
    SAY("store %d collects group %d up to %d", n, g, h);
}

void trim(int n)
{
    w.s[n].floor = max(w.s[n].floor, w.now - w.history);
    WRITE_EACH (i, w.s[n].index)
        if (w.wr[i].ts <= w.s[n].floor)
            w.s[n].index &= ~BIT(i);
    SAY("store %d trims its index up to %d", n, w.s[n].floor);
}

void install_begin(int n, int g, int from)
{
    struct store *s = &w.s[n];
    struct replica *r = &s->r[g], *src = &w.s[from].r[g];

    if (s->install.on || n == from || !src->usable || src->frozen || w.g[g].frozen ||
        !w.g[g].live || s->l[g].leads || (r->usable && r->applied > src->applied))
        return;
    for (int o = 0; o < w.n_groups; o++)
        if (o != g && s->r[o].usable && s->r[o].lo < src->hi && src->lo < s->r[o].hi &&
            !(s->r[o].lo >= src->lo && s->r[o].gen < src->gen && !w.g[o].live))
            return;
    s->install.on = true, s->install.group = g, s->install.r = *src;
    s->install.versions = of_keys(w.s[from].versions, src->lo, src->hi);
    if (mut == install_raises_horizon && r->usable)
        for (int k = 0; k < K; k++)
            s->install.r.horizon[k] = max(src->horizon[k], r->ts + 1);
    for (int o = 0; o < w.n_groups; o++)
        if (s->r[o].usable && (o == g || (s->r[o].lo < src->hi && src->lo < s->r[o].hi))) {
            s->versions &= ~of_keys(s->versions, s->r[o].lo, s->r[o].hi);
            s->r[o].usable = s->l[o].leads = false, s->installs[o]++;
        }
    r->exists = true;
    SAY("store %d begins to install group %d from %d", n, g, from);
}

void install_end(int n)
{
    struct store *s = &w.s[n];

    if (!s->install.on)
        return;
    s->install.on = false, s->r[s->install.group] = s->install.r,
    s->versions |= s->install.versions;
    WRITE_EACH (i, s->install.versions)
        if (w.wr[i].ts > s->floor && mut != snapshot_not_indexed)
            s->index |= BIT(i);
    seen.installs++;
    SAY("store %d has installed group %d", n, s->install.group);
}

/* Leaders and logs. */

struct leader *leader_of(int g)
{
    return w.g[g].live && w.g[g].leader >= 0 ? &w.s[w.g[g].leader].l[g] : NULL;
}

static bool propose(int g, struct entry e, int at_least)
{
    struct leader *l = leader_of(g);
    struct replica *r = l ? &w.s[w.g[g].leader].r[g] : NULL;

    if (!l || l->n_flight == 8 ||
        w.g[g].n + 8 >= LOG - (e.kind == DECIDE || e.kind == THAW ? 0 : 16) ||
        (r->frozen && e.kind != THAW) || l->moving)
        return false;
    e.ts = max(max(l->used, l->promised) + 1, max(latest(), at_least));
    if (e.ts > l->lease_end)
        return false;
    l->used = e.ts, l->flight[l->n_flight++] = e, l->moving = e.kind >= SPLIT;
    if (e.kind == COMMIT)
        WRITE_EACH (i, e.writes)
            w.wr[i].ts = e.ts;
    SAY("group %d proposes kind %d key %d ts %d writes %llx%s", g, e.kind, e.key, e.ts,
        (unsigned long long)e.writes, e.staged ? " staged" : "");
    return true;
}

static void tell_txn(const struct entry *e, bool chosen)
{
    struct txn *t;
    int p;

    if (e->kind != PREPARE && e->kind != DECIDE)
        return;
    t = &w.t[w.locked[e->key] - 1], p = t->key[1] == e->key;
    if (e->kind == DECIDE)
        t->state[p] = chosen ? 4 : 2;
    else if (chosen)
        t->state[p] = 2, t->p[p] = e->ts;
    else
        t->state[p] = 4, t->failed = true;
    if (!t->failed && t->s == 0 && t->state[0] == 2 && t->state[1] == 2) {
        w.wr[t->write[0]].ts = w.wr[t->write[1]].ts = t->s = max(t->p[0], t->p[1]);
        w.committed |= BIT(t->write[0]) | BIT(t->write[1]);
        SAY("two groups commit at %d", t->s);
    }
}

void choose(int g)
{
    struct leader *l = leader_of(g);
    struct group *x = &w.g[g];
    struct entry *e;

    if (!l || l->n_chosen == l->n_flight)
        return;
    e = &l->flight[l->n_chosen++], x->log[x->n++] = *e;
    if (e->kind == COMMIT)
        w.committed |= e->writes;
    if (e->kind == FREEZE || e->kind == THAW)
        x->frozen = e->kind == FREEZE;
    if (e->kind == SPLIT)
        w.g[e->arg].lo = e->key, w.g[e->arg].hi = x->hi, w.g[e->arg].live = true, x->hi = e->key,
        seen.splits++;
    if (e->kind == MERGE)
        x->hi = w.g[e->arg].hi, w.g[e->arg].live = false, seen.merges++;
    tell_txn(e, true);
    SAY("group %d chooses ts %d", g, e->ts);
}

/* how 0: cut off, and does not know. 1: steps down. 2: hands over early. */
void depose(int g, int how)
{
    struct leader *l = leader_of(g);

    if (!l)
        return;
    for (int i = rnd(4); i > 0; i--)
        choose(g);
    for (int i = l->n_chosen; i < l->n_flight; i++)
        tell_txn(&l->flight[i], false);
    w.g[g].leader = -1, w.g[g].released = l->lease_end;
    if (how == 2)
        w.g[g].released = mut == handover_forgets_promise ? l->used : max(l->used, l->promised);
    if (how != 0)
        l->leads = false, l->n_flight = l->n_chosen = 0, memset(l->held, 0, sizeof l->held);
    SAY("group %d loses its leader (%d); the next one after %d", g, how, w.g[g].released);
}

void elect(int g, int n)
{
    struct replica *r = &w.s[n].r[g];

    if (!w.g[g].live || w.g[g].leader >= 0 || w.now <= w.g[g].released || !r->usable)
        return;
    w.s[n].l[g].leads = false;
    while (r->applied < w.g[g].n)
        apply(n, g);
    w.s[n].l[g] = (struct leader){
        .leads = true, .used = max(latest(), r->ts), .lease_end = w.now + LEASE, .served = K};
    w.g[g].leader = n, seen.leaders++;
    SAY("store %d leads group %d", n, g);
}

static bool is_quiet(int g)
{
    struct leader *l = leader_of(g);

    if (!l)
        return false;
    for (int k = w.g[g].lo; k < w.g[g].hi; k++)
        if (l->held[k] || w.s[w.g[g].leader].r[g].prepared[k])
            return false;
    for (int i = 0; i < l->n_flight; i++)
        if (l->flight[i].staged || l->flight[i].kind == PREPARE)
            return false;
    return w.s[w.g[g].leader].r[g].staged == 0;
}

static bool merge_in_flight(int g)
{
    struct leader *l = leader_of(g);
    return l && l->n_flight && l->flight[l->n_flight - 1].kind == MERGE;
}

void reshape(int g)
{
    struct group *x = &w.g[g];
    int left = x->live && x->lo > 0 ? owner(x->lo - 1) : -1, at = x->lo + 1 + rnd(K);
    struct leader *l = leader_of(g);

    if (x->live && x->frozen) {
        bool kept = !w.g[left].frozen && !(l && l->moving) && !w.calm && rnd(4);

        for (int n = 0; n < N; n++)
            kept &= w.s[n].r[g].usable && w.s[n].r[g].frozen && w.s[n].r[g].applied == x->n;
        if (kept)
            propose(left, (struct entry){MERGE, .arg = g}, x->log[x->n - 1].ts + 1);
        else if (!merge_in_flight(left) && (w.calm || !rnd(6)))
            propose(g, (struct entry){.kind = THAW}, 0);
    } else if (w.calm || !is_quiet(g)) {
    } else if (at < x->hi && w.n_groups < G) {
        if (propose(g, (struct entry){SPLIT, .key = at, .arg = w.n_groups}, 0))
            l->served = at, w.g[w.n_groups++].leader = -1;
    } else if (left >= 0 && !rnd(2) && propose(g, (struct entry){.kind = FREEZE}, 0)) {
        l->served = 0;
    }
}

static int new_write(int key)
{
    w.wr[w.n_writes] = (struct write){key, 0, !rnd(4)};
    return w.n_writes++;
}

void transact(int i)
{
    struct txn *t = &w.t[i];
    int a = rnd(K), b = rnd(K), p = rnd(2), g;

    if (!t->on) {
        if (w.calm || w.locked[a] || w.locked[b] || w.n_writes + 2 > W)
            return;
        if (owner(a) != owner(b)) {
            *t = (struct txn){true, !rnd(4), .key = {a, b}};
            t->write[0] = new_write(a), t->write[1] = new_write(b),
            w.locked[a] = w.locked[b] = i + 1;
            return;
        }
        struct entry e = {COMMIT, .writes = BIT(new_write(a)), .staged = !rnd(4)};
        if (a != b)
            e.writes |= BIT(new_write(b));
        if (!propose(owner(a), e, 0))
            w.n_writes -= 1 + (a != b);
        return;
    }
    g = owner(t->key[p]);
    if (t->state[p] == 0 && t->failed)
        t->state[p] = 4;
    else if (t->state[p] == 0 && propose(g, (struct entry){PREPARE, .key = t->key[p]}, 0))
        t->state[p] = 1;
    else if (t->state[p] == 0 && !rnd(8))
        t->failed = true;
    else if (t->state[p] == 2 && (t->s || t->failed) &&
             propose(g, (struct entry){DECIDE, 0, t->key[p], t->s, BIT(t->write[p]), t->staged},
                     t->s))
        t->state[p] = 3;
    if (t->state[0] == 4 && t->state[1] == 4)
        t->on = false, w.locked[t->key[0]] = w.locked[t->key[1]] = 0;
}
