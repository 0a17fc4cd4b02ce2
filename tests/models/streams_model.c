/*
 * streams_model.c - change streams (docs/internals/streams.md) on random schedules.
 *
 *   streams_model [SCHEDULES]           the rules; exits with 1 at the first violation
 *   streams_model mutants [SCHEDULES]   each rule left out in turn; 1 if one is not caught
 *   streams_model short                 both, with few schedules for the rules
 *   streams_model trace MUTANT SEED     prints one schedule
 *
 * Four keys, three stores, two readers. Commits in one group, in two, and with intents; leaders
 * that crash, transfer, step down, or go on although they were replaced; splits and merges;
 * followers that lag or install a snapshot; garbage collection and trimming of the index; answers
 * that are lost, doubled, reordered or given to the other reader; consumers that restart from their
 * token. A request runs in six steps, and anything may happen between them.
 *
 * Checked: each consumer gets exactly the committed changes of its keys up to its token, in order,
 * with the right old values, and never before their timestamp has passed; "history is gone" only
 * for a token older than the history; after the faults stop, both readers reach the present.
 *
 * The model allows more than the server does: here followers answer too, and a reader takes answers
 * that it did not request. It leaves out Paxos, wrong clocks, crashes back to a checkpoint, quiet
 * checks and the catalog. The simulator covers all of these but the catalog.
 */
#include "tests/models/streams_world.h"

enum { SHORT_SCHEDULES = 1000 };

static const char *const names[] = {
#define MUTANT(name) #name,
#include "tests/models/streams_mutants.def"
#undef MUTANT
};

/* The server's side of a request (CS4 to CS6). */

static int first_prepared(const struct replica *r)
{
    int p = 1 << 20;
    for (int k = r->lo; k < r->hi; k++)
        if (r->prepared[k])
            p = min(p, r->prepared[k]);
    return p;
}

static int quiet_time(const struct leader *l, const struct replica *r, int t)
{
    if (l->n_flight > 0 && mut != in_flight_ignored)
        t = min(t, l->flight[0].ts - 1);
    for (int k = 0; k < K; k++)
        if (l->held[k])
            t = min(t, l->held[k] - 1);
    return mut == recovered_prepare_ignored ? t : min(t, first_prepared(r) - 1);
}

static int bound_of(struct store *s, int g, int key)
{
    struct replica *r = &s->r[g];
    struct leader *l = &s->l[g];
    int safe = mut == follower_ignores_prepare && !l->leads ? r->ts
                                                            : min(r->ts, first_prepared(r) - 1),
        t = latest();

    if (!l->leads || key >= l->served || (r->frozen && mut != frozen_promises) ||
        (t > l->lease_end && mut != promise_beyond_lease))
        return safe;
    if (mut != no_promise)
        l->promised = max(l->promised, t);
    return mut == bound_in_two_sections ? -t : max(safe, quiet_time(l, r, t));
}

static void expose_for(struct request *q, int k, int t)
{
    struct replica *r = &w.s[q->node].r[q->group[k]];

    WRITE_EACH (i, r->usable ? r->staged : 0)
        if (w.wr[i].key == k && w.wr[i].ts <= t &&
            (mut != expose_only_above_cursor || pos_of(i) > q->a.from[k]))
            expose(&w.s[q->node], r, BIT(i));
}

static void check_history(struct request *q, int k, bool horizon, bool floor)
{
    struct store *s = &w.s[q->node];
    int t = COMPLETE(q->a.from[k]);

    if ((horizon && t < s->r[q->group[k]].horizon[k]) ||
        (floor && !q->by_versions && t < s->floor)) {
        if (t >= w.now - w.history)
            wrong("history is gone too early");
        q->a.gone = true, q->group[k] = -1;
    }
}

static void begin_request(struct request *q, const struct reader *rd)
{
    struct store *s;

    *q = (struct request){.node = rnd(N), .by_versions = !rnd(4)};
    s = &w.s[q->node];
    for (int k = 0; k < K; k++) {
        q->a.from[k] = rd->cursor[k], q->a.to[k] = q->group[k] = -1;
        for (int g = 0; g < w.n_groups && k >= rd->lo && k < rd->hi; g++)
            if (s->r[g].usable && s->r[g].lo <= k && k < s->r[g].hi)
                q->group[k] = g, q->gen[k] = s->r[g].gen, q->installs[k] = s->installs[g];
        if (q->group[k] >= 0)
            check_history(q, k, mut == horizon_checked_first, mut == floor_checked_first);
        if (q->group[k] >= 0 && mut == expose_before_bound)
            expose_for(q, k, 1 << 20);
    }
    q->seen = q->by_versions ? s->versions : s->index;
}

/* One engine cursor, over the index or the versions. Returns where a full answer ends. */
static int scan(struct request *q)
{
    const struct store *s = &w.s[q->node];
    int cut = 1 << 28;
    set found = 0;

    WRITE_EACH (i, mut == scan_before_bound ? q->seen : q->by_versions ? s->versions : s->index)
        if (q->group[w.wr[i].key] >= 0 && pos_of(i) > q->a.from[w.wr[i].key] &&
            w.wr[i].ts <= q->bound[w.wr[i].key])
            found |= BIT(i);
    for (int room = 1 + rnd(w.calm ? 30 : 6); found && room > 0; room--) {
        int i = first_of(found);

        found &= ~BIT(i), q->a.changes |= BIT(i);
        if (room == 1 && found)
            cut = mut == cut_slice_ends_timestamp ? END(w.wr[i].ts) : pos_of(i);
    }
    return cut;
}

static void serve(struct request *q)
{
    struct store *s;
    int cut;

    if (q->step == 0)
        begin_request(q, &w.rd[rnd(2)]);
    s = &w.s[q->node];
    cut = q->step == 3 ? scan(q) : 0;
    if (q->step == 4) /* values; an entry without a version is passed over */
        WRITE_EACH (i, q->a.changes) {
            q->a.old[i] = old_value(s->versions, i);
            if (!(s->versions & BIT(i)))
                q->a.changes &= ~BIT(i);
        }
    for (int k = 0; k < K; k++) {
        int g = q->group[k];

        if (g < 0)
            continue;
        if (q->step == 1)
            q->bound[k] = bound_of(s, g, k);
        if (q->step == 2 && q->bound[k] < 0)
            q->bound[k] = quiet_time(&s->l[g], &s->r[g], -q->bound[k]);
        if (q->step == 2 && mut != no_expose && mut != expose_before_bound)
            expose_for(q, k, q->bound[k]);
        if (q->step == 3)
            q->a.to[k] = min(END(q->bound[k]), cut);
        if (q->step == 5) {
            if (!s->r[g].usable || (s->r[g].gen != q->gen[k] && mut != generation_not_rechecked) ||
                (s->installs[g] != q->installs[k] && mut != install_not_rechecked))
                q->group[k] = -1;
            else
                check_history(q, k, mut != horizon_checked_first, mut != floor_checked_first);
            if (q->group[k] < 0)
                q->a.to[k] = -1;
        }
    }
    SAY("request %d at store %d, step %d: bounds %d %d %d %d changes %llx", (int)(q - w.q), q->node,
        q->step, q->bound[0], q->bound[1], q->bound[2], q->bound[3],
        (unsigned long long)q->a.changes);
    if (++q->step == 6)
        q->step = 0, q->a.on = true, w.net[rnd(NET)] = q->a;
}

/* The reader (CS7, CS8). */

static void verify(struct reader *rd)
{
    set want = 0;

    WRITE_EACH (i, of_keys(w.committed, rd->lo, rd->hi))
        if (w.wr[i].ts > rd->start && w.wr[i].ts <= rd->token)
            want |= BIT(i);
    for (int j = 0; j < rd->n_kept; j++) {
        int i = first_of(want);

        if (i != rd->out[j]) {
            wrong(want & BIT(rd->out[j]) ? "a change is missing"
                                         : "a change comes twice, or was never committed");
            return;
        }
        if (old_value(w.committed, i) != rd->out_old[j])
            wrong("a wrong old value");
        want &= ~BIT(i), seen.changes++;
    }
    if (want)
        wrong("a change is missing");
}

static void resume(struct reader *rd)
{
    for (int k = 0; k < K; k++)
        rd->cursor[k] = END(rd->token);
    rd->sent = END(rd->token), rd->waiting = 0, rd->n_out = rd->n_kept;
}

/* The consumer begins anew, from a snapshot of a moment that has passed. */
static void snapshot(struct reader *rd)
{
    rd->start = rd->token = w.now - 1, rd->n_kept = 0;
    resume(rd);
}

static void receive(struct reader *rd, struct answer *a)
{
    if (!a->on)
        return;
    if (a->gone && rd->token < w.now - w.history) {
        verify(rd), snapshot(rd), seen.gone++;
        return;
    }
    for (int k = rd->lo; k < rd->hi; k++) {
        if (a->to[k] <= rd->cursor[k] ||
            (a->from[k] > rd->cursor[k] && mut != answer_ahead_of_cursor))
            continue;
        WRITE_EACH (i, of_keys(a->changes, k, k + 1))
            if (pos_of(i) > rd->cursor[k] || mut == overlap_not_dropped)
                rd->waiting |= BIT(i), rd->old[i] = a->old[i];
        rd->cursor[k] = a->to[k];
        SAY("reader %d: key %d is complete up to %d", (int)(rd - w.rd), k, COMPLETE(a->to[k]));
    }
    if (rnd(3))
        a->on = false;
}

static void deliver(struct reader *rd)
{
    int upto = mut == no_commit_wait ? 1 << 28 : END(earliest() - 1), i;

    for (int k = rd->lo; k < rd->hi; k++)
        upto = min(upto, rd->cursor[k]);
    while ((i = first_of(rd->waiting)) >= 0 && pos_of(i) <= upto && rd->n_out < 4 * W) {
        if (w.wr[i].ts >= w.now)
            wrong("a change is shown before its timestamp has passed");
        rd->waiting &= ~BIT(i), rd->out_old[rd->n_out] = rd->old[i], rd->out[rd->n_out++] = i;
        SAY("reader %d delivers write %d, key %d, ts %d", (int)(rd - w.rd), i, w.wr[i].key,
            w.wr[i].ts);
    }
    rd->token = max(rd->token, mut == token_inside_timestamp ? upto / (K + 1) : COMPLETE(upto));
    while (rd->n_kept < rd->n_out && w.wr[rd->out[rd->n_kept]].ts <= rd->token)
        rd->n_kept++; /* stored together with the token */
}

/* Schedules. Each has its own weights, so that rare orders are common in some. */

enum action {
    TICK,
    TXN,
    CHOOSE,
    APPLY,
    ELECT,
    RENEW,
    SERVE,
    RECEIVE,
    DELIVER,
    MOVE,
    INSTALLED,
    RESHAPE,
    WAKE,
    COLLECT,
    TRIM,
    DEPOSE,
    INSTALL,
    RESTART,
    ACTIONS
};

static void act(enum action a)
{
    int n = rnd(N), g = rnd(w.n_groups);
    struct leader *l = leader_of(g);

    for (int i = 0; i < 3 && !w.g[g].live && a != APPLY; i++)
        g = rnd(w.n_groups), l = leader_of(g);
    switch (a) {
    case TICK:
        w.now++;
        break;
    case TXN:
        transact(rnd(TXNS));
        break;
    case CHOOSE:
        choose(g);
        break;
    case APPLY:
        apply(l && rnd(2) ? w.g[g].leader : n, g);
        break;
    case ELECT:
        elect(g, n);
        break;
    case RENEW:
        if (l)
            l->lease_end = w.now + LEASE;
        break;
    case SERVE:
        serve(&w.q[rnd(8) ? rnd(2) : 2]);
        break;
    case RECEIVE:
        receive(&w.rd[rnd(2)], &w.net[rnd(NET)]);
        break;
    case DELIVER:
        deliver(&w.rd[rnd(2)]);
        break;
    case MOVE:
        if (w.s[n].r[g].usable && w.s[n].r[g].staged)
            expose(&w.s[n], &w.s[n].r[g], BIT(first_of(w.s[n].r[g].staged)));
        break;
    case INSTALLED:
        install_end(n);
        break;
    case RESHAPE:
        reshape(g);
        break;
    case WAKE:
        if (w.g[g].leader != n)
            w.s[n].l[g].leads = false;
        break;
    case COLLECT:
        collect(n, g);
        break;
    case TRIM:
        trim(n);
        break;
    case DEPOSE:
        depose(g, rnd(3));
        break;
    case INSTALL:
        if (!w.calm || !w.s[n].r[g].usable)
            install_begin(n, g, rnd(N));
        break;
    case RESTART:
        resume(&w.rd[rnd(2)]), seen.restarts++;
        break;
    case ACTIONS:
        break;
    }
}

static const char *run(uint64_t seed)
{
    static const int usual[ACTIONS] = {6, 12, 16, 40, 16, 8, 60, 30, 10, 2, 6, 4, 2, 2, 2, 2, 3, 1};
    int weight[ACTIONS], sum = 0, calm_sum = 0, goal;

    memset(&w, 0, sizeof w);
    w.rng = seed * 0x9e3779b97f4a7c15u + 1, w.now = 10, w.n_groups = 1;
    rnd(2), rnd(2), w.history = rnd(2) ? 1000 : 6 + rnd(30);
    w.g[0].hi = K, w.g[0].live = true, w.g[0].leader = -1;
    for (int n = 0; n < N; n++)
        w.s[n].r[0] = (struct replica){.exists = true, .usable = true, .hi = K};
    w.rd[0].hi = K, w.rd[1].lo = rnd(K), w.rd[1].hi = w.rd[1].lo + 1 + rnd(K - w.rd[1].lo);
    snapshot(&w.rd[0]), snapshot(&w.rd[1]);
    for (int a = 0; a < ACTIONS; a++)
        sum += weight[a] = usual[a] * (1 << rnd(4));
    for (int i = 0; i < STEPS && !w.wrong; i++) {
        int x = rnd(sum), a = 0;

        while ((x -= weight[a]) >= 0)
            a++;
        act(a);
    }
    w.calm = true, goal = w.now + 3 * LEASE;
    for (int a = 0; a < ACTIONS; a++)
        calm_sum += weight[a] = a == DEPOSE || a == RESTART ? 0 : a == TICK ? 20 : usual[a];
    for (int i = 0; !w.wrong && min(w.rd[0].token, w.rd[1].token) < goal; i++) {
        int x = rnd(calm_sum), a = 0;

        while ((x -= weight[a]) >= 0)
            a++;
        act(a);
        if (i == 200000)
            wrong("a reader is stuck");
    }
    verify(&w.rd[0]), verify(&w.rd[1]);
    return w.wrong;
}

/* Runs up to n schedules with the current mutant. Returns true at the first violation. */
static bool finds_violation(long n)
{
    const char *why = NULL;
    long seed = 0;

    while (!why && seed < n)
        why = run(++seed);
    printf("%-28s %s %ld%s%s\n", names[mut], why ? "seed" : "no violation in", seed,
           why ? ": " : "", why ? why : "");
    return why != NULL;
}

static bool rules_hold(long n)
{
    bool hold = !finds_violation(n);

    printf("%ld changes checked, %ld leaders, %ld splits, %ld merges, %ld installs, %ld "
           "restarts, %ld tokens too old\n",
           seen.changes, seen.leaders, seen.splits, seen.merges, seen.installs, seen.restarts,
           seen.gone);
    return hold;
}

static bool mutants_are_caught(long n)
{
    bool caught = true;

    for (mut = 1; mut < N_MUTANTS; mut++)
        caught &= finds_violation(n);
    return caught;
}

int main(int argc, char **argv)
{
    enum { SCHEDULES = 100000 };
    const char *mode = argc > 1 ? argv[1] : "";

    if (argc == 4 && strcmp(mode, "trace") == 0) {
        while (strcmp(names[mut], argv[2]) != 0 && mut + 1 < N_MUTANTS)
            mut++;
        tracing = true;
        return run(strtol(argv[3], NULL, 10)) != NULL;
    }
    if (strcmp(mode, "short") == 0)
        return !rules_hold(SHORT_SCHEDULES) || !mutants_are_caught(SCHEDULES);
    if (strcmp(mode, "mutants") == 0)
        return !mutants_are_caught(argc > 2 ? strtol(argv[2], NULL, 10) : SCHEDULES);
    return !rules_hold(argc > 1 ? strtol(mode, NULL, 10) : SCHEDULES);
}
