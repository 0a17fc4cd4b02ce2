/* Nodes that tell each other how long things take, without a clock or a network: who is slow, by what, and for how long. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/clock.h"
#include "placement/core/gray.h"

enum { NODES_MAX = 5, STEP_MS = 500 };
#define MS ((int64_t)NS_PER_MS)

struct node {
    struct gray *gray;
    int64_t work_ns, sync_ns; /* of the next step */
    int64_t last_sync_ns;
    double slower; /* round trips from and to it take so many times as long */
    uint64_t bytes_per_step, bytes_written;
    int64_t cpu_per_step_ns, cpu_ns;
    struct gray_report says;
};

struct world {
    size_t n;
    int64_t mono;
    struct node nodes[NODES_MAX];
};

static void open_world(struct world *w, size_t n)
{
    *w = (struct world){.n = n, .mono = 1000 * MS};
    for (size_t i = 0; i < n; i++)
        w->nodes[i] = (struct node){.gray = gray_new((node_id)i + 1),
                                    .work_ns = 20000,
                                    .sync_ns = MS + (int64_t)i * MS / 4,
                                    .slower = 1};
}

static void close_world(struct world *w)
{
    for (size_t i = 0; i < w->n; i++)
        gray_free(w->nodes[i].gray);
}

/* Nodes 1 and 2 are near each other, the rest is far from everybody. */
static int64_t distance(size_t i, size_t k)
{
    return i < 2 && k < 2 ? MS : 80 * MS;
}

static void step(struct world *w)
{
    w->mono += STEP_MS * MS;
    for (size_t i = 0; i < w->n; i++) {
        struct node *n = &w->nodes[i];
        struct gray_rtt rtts[NODES_MAX];
        struct gray_sample s = {n->work_ns,
                                n->sync_ns,
                                rtts,
                                0,
                                n->bytes_written += n->bytes_per_step,
                                n->cpu_ns += n->cpu_per_step_ns,
                                n->last_sync_ns};

        for (size_t k = 0; k < w->n; k++)
            if (k != i)
                rtts[s.n_rtts++] =
                    (struct gray_rtt){(node_id)k + 1, (int64_t)((double)distance(i, k) * n->slower *
                                                                w->nodes[k].slower)};
        gray_step(n->gray, w->mono, &s, &n->says);
    }
    for (size_t i = 0; i < w->n; i++)
        for (size_t k = 0; k < w->n; k++)
            gray_hear(w->nodes[k].gray, (node_id)i + 1, w->mono, &w->nodes[i].says);
}

static void run_for(struct world *w, int64_t ms)
{
    for (int64_t i = 0; i < ms / STEP_MS; i++)
        step(w);
}

/* The only one, as every node knows; 0: none is. */
static node_id slow_one(const struct world *w)
{
    node_id all = 0;

    for (size_t i = 0; i < w->n; i++) {
        node_id slow[GRAY_NODES_MAX];
        size_t n = gray_slow(w->nodes[i].gray, w->mono, slow);

        assert_in_range(n, 0, 1);
        assert_true(i == 0 || (n == 0 ? 0 : slow[0]) == all);
        all = n == 0 ? 0 : slow[0];
    }
    return all;
}

static void says(const struct world *w, node_id node, const char *what)
{
    struct gray_verdict v = gray_verdict_of(w->nodes[0].gray, node, w->mono);
    struct buf text = {0};

    gray_say(&v, &text);
    buf_put_u8(&text, 0);
    assert_string_equal((const char *)text.ptr, what);
    buf_fini(&text);
}

static void slow_disk_is_seen_in_two_seconds_and_named(void **state)
{
    struct world w;

    (void)state;
    open_world(&w, 3);
    run_for(&w, 60000);
    assert_int_equal(slow_one(&w), 0);
    w.nodes[1].sync_ns = 40 * MS;
    run_for(&w, 1500);
    assert_int_equal(slow_one(&w), 0);
    run_for(&w, 500);
    assert_int_equal(slow_one(&w), 2);
    run_for(&w, 10000);
    says(&w, 2, "slow disk: a sync takes 40.0 ms, compared with 1.5 ms on other nodes, for 11 s");
    close_world(&w);
}

static void named_cause_changes_only_for_one_that_lasts(void **state)
{
    struct world w;

    (void)state;
    open_world(&w, 5);
    run_for(&w, 60000);
    w.nodes[1].sync_ns = 40 * MS;
    run_for(&w, 5000);
    w.nodes[1].sync_ns = -1; /* it has handed over, and writes nothing */
    run_for(&w, 5000);
    w.nodes[1].slower = 20;
    step(&w);
    assert_int_equal(gray_verdict_of(w.nodes[0].gray, 2, w.mono).part, GRAY_DISK);
    run_for(&w, GRAY_SURE_MS);
    assert_int_equal(gray_verdict_of(w.nodes[0].gray, 2, w.mono).part, GRAY_NETWORK);
    close_world(&w);
}

static void slow_processor_is_to_blame_for_what_it_holds_up(void **state)
{
    struct world w;

    (void)state;
    open_world(&w, 3);
    run_for(&w, 2000);
    w.nodes[2].work_ns = 180000;
    w.nodes[2].sync_ns = 100 * MS;
    w.nodes[2].slower = 20;
    run_for(&w, 2000);
    assert_int_equal(slow_one(&w), 3);
    says(&w, 3, "slow CPU: work takes 9 times as long as on other nodes, for 1 s");
    close_world(&w);
}

static void slow_network_is_that_of_the_node_whose_ways_are_all_slow(void **state)
{
    struct world w;

    (void)state;
    for (size_t n = 3; n <= NODES_MAX; n++) {
        open_world(&w, n);
        run_for(&w, 2000);
        w.nodes[n - 1].slower = 10;
        run_for(&w, 2000);
        assert_int_equal(slow_one(&w), n);
        says(&w, (node_id)n,
             "slow network: round trips take 10 times their minimum, compared with 1.0 on other "
             "nodes, for 1 s");
        close_world(&w);
    }
}

static void nobody_is_slow_where_most_are(void **state)
{
    struct world w;

    (void)state;
    for (size_t n = 1; n <= NODES_MAX; n++)
        for (size_t n_slow = n / 2 + 1; n_slow <= n; n_slow++) {
            open_world(&w, n);
            run_for(&w, 2000);
            for (size_t i = 0; i < n_slow; i++) {
                w.nodes[i].sync_ns *= 100;
                w.nodes[i].work_ns *= 10;
                w.nodes[i].slower = 10;
            }
            for (int i = 0; i < 20; i++) {
                step(&w);
                assert_int_equal(slow_one(&w), 0);
            }
            close_world(&w);
        }
}

static void nodes_that_stall_in_turns_are_never_all_slow(void **state)
{
    node_id slow[GRAY_NODES_MAX];
    struct world w;

    (void)state;
    open_world(&w, 5);
    for (size_t i = 0; i < 3 * w.n; i++) {
        w.nodes[i % w.n].work_ns *= 10;
        run_for(&w, 3000);
        if (i < 3)
            assert_true(gray_verdict_of(w.nodes[0].gray, (node_id)i + 1, w.mono).slow);
        assert_in_range(gray_slow(w.nodes[0].gray, w.mono, slow), 0, 2);
        w.nodes[i % w.n].work_ns /= 10;
    }
    close_world(&w);
}

/* Milliseconds until that node is the slow one, while others stall in turns for half of the time. */
static int64_t time_to_be_found(struct world *w, node_id node)
{
    int64_t ms = 0;

    for (; slow_one(w) != node && ms < 60000; ms += STEP_MS) {
        for (size_t i = 0; i < w->n; i++)
            if (i + 1 != node)
                w->nodes[i].sync_ns =
                    (size_t)(ms / 3000) % w->n == i && ms % 3000 >= 1500 ? 200 * MS : MS;
        step(w);
    }
    return ms;
}

static void stall_in_turns(struct world *w, int64_t ms)
{
    for (size_t i = 0; i < 10 * w->n; i++) {
        w->nodes[i % w->n].sync_ns = 200 * MS;
        run_for(w, i < w->n ? 1000 : ms);
        assert_int_equal(slow_one(w), 0);
        w->nodes[i % w->n].sync_ns = MS;
    }
    step(w);
}

/* A second is left for the measure to show it, and for handing over. */
static void in_a_busy_cluster_what_lasts_is_slow_within_four_seconds(void **state)
{
    struct world w;

    (void)state;
    for (size_t n = 3; n <= NODES_MAX; n++) {
        open_world(&w, n);
        stall_in_turns(&w, 3000);
        w.nodes[2].sync_ns = 12 * MS;
        assert_in_range(time_to_be_found(&w, 3), GRAY_SURE_BUSY_MS, 4000);
        close_world(&w);
    }
}

static void open_loaded_world(struct world *w)
{
    open_world(w, 3);
    for (size_t i = 0; i < w->n; i++)
        w->nodes[i].bytes_per_step = 2 * 1024 * 1024;
    run_for(w, 2000);
}

/* The leader's batches take longest, and each node's checkpoint delays its own syncs. */
static void load_alone_makes_no_disk_slow(void **state)
{
    struct world w;

    (void)state;
    open_loaded_world(&w);
    for (int64_t ms = 0; ms < 30 * 60000; ms += STEP_MS) {
        for (size_t i = 0; i < w.n; i++) {
            bool in_checkpoint = (ms + (int64_t)i * 15000) % 45000 < 12000;

            w.nodes[i].sync_ns = in_checkpoint ? 80 * MS : i == 0 ? 10 * MS : MS;
        }
        step(&w);
        assert_int_equal(slow_one(&w), 0);
    }
    close_world(&w);
}

static void under_load_a_disk_that_stays_slow_or_stalls_is_found(void **state)
{
    struct world w;

    (void)state;
    open_loaded_world(&w);
    w.nodes[0].sync_ns = 80 * MS;
    run_for(&w, GRAY_SURE_LOADED_MS + STEP_MS);
    assert_int_equal(slow_one(&w), 1);
    close_world(&w);

    open_loaded_world(&w);
    w.nodes[0].sync_ns = 1000 * MS;
    w.nodes[0].bytes_per_step = 0;
    run_for(&w, GRAY_LOADED_S * 1000);
    assert_int_equal(slow_one(&w), 1);
    close_world(&w);
}

/* Nodes on one machine get its CPUs and its disk in turns of several seconds. */
static void shared_overload_makes_only_lasting_slowness_count(void **state)
{
    struct world w;

    (void)state;
    for (enum gray_part part = GRAY_PROCESSOR; part <= GRAY_DISK; part++) {
        open_world(&w, 3);
        for (size_t i = 0; i < w.n; i++)
            w.nodes[i].cpu_per_step_ns = 100 * MS;
        for (size_t turn = 0; turn <= 30; turn++) {
            struct node *n = &w.nodes[turn % w.n];
            int64_t *takes_ns = part == GRAY_DISK ? &n->sync_ns : &n->work_ns;

            *takes_ns *= 100;
            run_for(&w, turn < w.n ? 1000 : 6000);
            assert_int_equal(slow_one(&w), 0);
            if (turn < 30)
                *takes_ns /= 100;
        }
        run_for(&w, GRAY_SURE_LOADED_MS);
        assert_int_equal(slow_one(&w), 1);
        close_world(&w);
    }
}

/* The leader's sessions keep its log writer waiting for a CPU. */
static void reads_alone_make_no_disk_slow(void **state)
{
    struct world w;

    (void)state;
    open_world(&w, 3);
    w.nodes[0].cpu_per_step_ns = 250 * MS;
    w.nodes[0].sync_ns = 15 * MS;
    run_for(&w, 60000);
    assert_int_equal(slow_one(&w), 0);
    w.nodes[0].sync_ns = 200 * MS;
    run_for(&w, 2000);
    assert_int_equal(slow_one(&w), 1);
    close_world(&w);
}

static void busy_node_allows_for_its_own_share_of_round_trips(void **state)
{
    struct gray_rtt rtt = {2, MS};
    struct gray_sample s = {.work_ns = 20000, .sync_ns = -1, .rtts = &rtt, .n_rtts = 1};
    struct gray *g = gray_new(1);
    struct gray_report r;

    (void)state;
    gray_step(g, 1000 * MS, &s, &r);
    rtt.ns = 11 * MS;
    gray_step(g, 1500 * MS, &s, &r);
    assert_int_equal(r.takes_ns[GRAY_NETWORK], 11 * MS);
    s.cpu_ns = 250 * MS;
    gray_step(g, 2000 * MS, &s, &r);
    assert_int_equal(r.takes_ns[GRAY_NETWORK], MS);
    rtt.ns = 60 * MS;
    gray_step(g, 2500 * MS, &s, &r);
    assert_int_equal(r.takes_ns[GRAY_NETWORK], 40 * MS);
    gray_free(g);
}

static void successor_needs_a_much_faster_disk(void **state)
{
    node_id unfit[GRAY_NODES_MAX];
    struct world w;

    (void)state;
    open_world(&w, 5);
    w.nodes[0].sync_ns = 11 * MS;
    w.nodes[3].sync_ns = 6 * MS; /* not slow by itself */
    run_for(&w, 5000);
    assert_int_equal(slow_one(&w), 1);
    assert_int_equal(gray_unfit_to_lead(w.nodes[0].gray, w.mono, unfit), 2);
    assert_int_equal(unfit[1], 4);
    assert_int_equal(gray_unfit_to_lead(w.nodes[1].gray, w.mono, unfit), 1);
    close_world(&w);
}

static void first_to_stall_and_last_to_go_on_is_not_slow(void **state)
{
    struct world w;

    (void)state;
    open_world(&w, 3);
    run_for(&w, 2000);
    for (int ms = 0; ms < 8000; ms += STEP_MS) {
        w.nodes[0].sync_ns = ms < 4500 ? 200 * MS : MS;
        w.nodes[1].sync_ns = w.nodes[2].sync_ns = ms >= 500 && ms < 3500 ? 200 * MS : MS;
        step(&w);
        assert_int_equal(slow_one(&w), 0);
    }
    close_world(&w);
}

static void measure_that_swings_does_not_begin_anew(void **state)
{
    struct world w;

    (void)state;
    open_world(&w, 3);
    run_for(&w, 2000);
    for (int ms = 0; ms < 3000; ms += STEP_MS) {
        w.nodes[0].sync_ns = ms % 1500 == 1000 ? 5 * MS : 15 * MS;
        step(&w);
    }
    assert_int_equal(slow_one(&w), 1);
    close_world(&w);
}

/* All sync once, node 1 slowly; then it alone does, as long as it wants to. Returns for how long that was. */
static int64_t probe(struct world *w, int64_t sync_ns)
{
    int64_t ms = 0;

    w->nodes[0].sync_ns = 30 * MS;
    run_for(w, 1000);
    for (size_t i = 0; i < w->n; i++)
        w->nodes[i].sync_ns = i == 0 ? sync_ns : -1;
    for (; gray_wants_syncs(w->nodes[0].gray); ms += STEP_MS)
        step(w);
    return ms;
}

static void idle_disk_is_probed_after_a_slow_sync_until_it_is_known(void **state)
{
    static const struct {
        int64_t sync_ns, ms;
        node_id slow;
    } cases[] = {{30 * MS, 1500, 1}, {MS, 500, 0}, {5 * MS, 5000, 0}, {-1, 5000, 0}};
    struct world w;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        open_world(&w, 3);
        assert_int_equal(probe(&w, cases[i].sync_ns), cases[i].ms);
        assert_int_equal(slow_one(&w), cases[i].slow);
        close_world(&w);
    }
}

/* After a step in which the median sync of all nodes took `median_ns` and the last one of node 1 was
 * slow, nodes sync only on purpose. Returns for how long node 1 did. */
static int64_t probe_hidden(struct world *w, int64_t median_ns, int64_t own_ns, int64_t others_ns)
{
    int64_t ms = 0;

    for (size_t i = 0; i < w->n; i++)
        w->nodes[i].last_sync_ns = MS;
    run_for(w, 2000);
    for (size_t i = 1; i < w->n; i++)
        w->nodes[i].sync_ns = w->nodes[i].last_sync_ns = median_ns;
    step(w); /* so that node 1 has heard it */
    w->nodes[0].sync_ns = median_ns;
    w->nodes[0].last_sync_ns = 200 * MS;
    step(w);
    for (int i = 0; i < 40; i++) {
        ms += gray_wants_syncs(w->nodes[0].gray) ? STEP_MS : 0;
        for (size_t k = 0; k < w->n; k++) {
            struct node *n = &w->nodes[k];

            n->sync_ns = -1;
            if (gray_wants_syncs(n->gray))
                n->sync_ns = n->last_sync_ns = k == 0 ? own_ns : others_ns;
        }
        step(w);
    }
    return ms;
}

static void slow_sync_that_the_comparison_misses_is_probed(void **state)
{
    static const struct {
        int64_t median_ns, own_ns, others_ns, ms;
        node_id slow;
    } cases[] = {
        {MS, 200 * MS, MS, 2000, 1},             /* fast syncs came just before it */
        {200 * MS, 200 * MS, MS, 4000, 1},       /* the others stalled at that moment */
        {MS, MS, MS, 500, 0},                    /* it was the only one */
        {200 * MS, 200 * MS, 200 * MS, 5000, 0}, /* all disks stay slow */
    };
    struct world w;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        open_world(&w, 3);
        assert_int_equal(probe_hidden(&w, cases[i].median_ns, cases[i].own_ns, cases[i].others_ns),
                         cases[i].ms);
        assert_int_equal(slow_one(&w), cases[i].slow);
        close_world(&w);
    }
}

/* Reads load the machine that the nodes share, and only node 1 has just synced. */
static void suspect_disk_is_compared_with_fresh_measurements(void **state)
{
    struct world w;

    (void)state;
    open_world(&w, 3);
    run_for(&w, 2000);
    for (int ms = 0; ms < 20000; ms += STEP_MS) {
        for (size_t i = 0; i < w.n; i++) {
            bool syncs = (i == 0 && ms == 0) || gray_wants_syncs(w.nodes[i].gray);

            w.nodes[i].sync_ns = syncs ? 14 * MS : -1;
        }
        step(&w);
        assert_int_equal(slow_one(&w), 0);
    }
    for (size_t i = 0; i < w.n; i++)
        assert_false(gray_wants_syncs(w.nodes[i].gray));
    close_world(&w);
}

static void small_differences_and_a_moment_are_no_reason(void **state)
{
    struct world w;

    (void)state;
    open_world(&w, 3);
    w.nodes[0].work_ns *= 4;
    w.nodes[1].sync_ns = MS / 10; /* a disk that is ten times faster than the others */
    w.nodes[2].slower = 4;
    for (int i = 0; i < 600; i++) {
        w.nodes[0].sync_ns = i % 10 < 3 ? 500 * MS : MS; /* a second and a half in five */
        step(&w);
        assert_int_equal(slow_one(&w), 0);
    }
    close_world(&w);
}

static void who_was_slow_leads_again_after_half_a_minute_and_later_at_each_relapse(void **state)
{
    const int64_t waits[] = {30, 60, 120, 240, 480, 600, 600};
    struct world w;

    (void)state;
    open_world(&w, 3);
    for (size_t i = 0; i < sizeof waits / sizeof *waits; i++) {
        w.nodes[0].sync_ns = 50 * MS;
        run_for(&w, 5000);
        assert_int_equal(slow_one(&w), 1);
        w.nodes[0].sync_ns = 4 * MS; /* in between at first: that proves nothing */
        run_for(&w, 100000);
        w.nodes[0].sync_ns = MS;
        run_for(&w, waits[i] * 1000 - STEP_MS);
        assert_int_equal(slow_one(&w), 1);
        run_for(&w, 1000);
        assert_int_equal(slow_one(&w), 0);
    }
    run_for(&w, (GRAY_RECOVER_MAX_S + 1) * 1000);
    w.nodes[0].sync_ns = 50 * MS;
    run_for(&w, 5000);
    w.nodes[0].sync_ns = MS;
    run_for(&w, 31000);
    assert_int_equal(slow_one(&w), 0);
    close_world(&w);
}

static void disk_without_work_proves_nothing(void **state)
{
    struct world w;

    (void)state;
    open_world(&w, 3);
    run_for(&w, 2000);
    w.nodes[0].sync_ns = 50 * MS;
    step(&w);
    for (size_t i = 0; i < w.n; i++)
        w.nodes[i].sync_ns = -1;
    run_for(&w, 60000);
    assert_int_equal(slow_one(&w), 0); /* it was one slow sync */
    for (size_t i = 0; i < w.n; i++)
        w.nodes[i].sync_ns = i == 0 ? 50 * MS : MS;
    run_for(&w, 2500);
    for (size_t i = 0; i < w.n; i++)
        w.nodes[i].sync_ns = -1;
    run_for(&w, 600000);
    assert_int_equal(slow_one(&w), 1); /* nobody has seen it recover */
    for (size_t i = 0; i < w.n; i++)
        w.nodes[i].sync_ns = MS;
    run_for(&w, 1000);
    for (size_t i = 0; i < w.n; i++)
        w.nodes[i].sync_ns = -1;
    run_for(&w, 29000);
    assert_int_equal(slow_one(&w), 1);
    run_for(&w, 1000);
    assert_int_equal(slow_one(&w), 0);
    close_world(&w);
}

static void silent_node_is_forgotten_and_nodes_may_come_and_go(void **state)
{
    struct gray_report r = {{-1, -1, -1}, {.slow = true, .part = GRAY_DISK}}, own;
    struct gray_sample s = {.work_ns = 20000, .sync_ns = -1};
    struct gray *g = gray_new(1);
    node_id slow[GRAY_NODES_MAX];

    (void)state;
    for (node_id node = 2; node < 500; node++) {
        gray_step(g, node * 1000 * MS, &s, &own);
        gray_hear(g, node, node * 1000 * MS, &r);
        assert_int_equal(gray_slow(g, node * 1000 * MS, slow), node < 6 ? node - 1 : 5);
        assert_true(gray_verdict_of(g, node, node * 1000 * MS).slow);
    }
    assert_false(own.verdict.slow);
    gray_free(g);
}

static void report_is_read_as_written_or_refused(void **state)
{
    struct gray_report r = {{1, -1, 3}, {true, GRAY_NETWORK, 4, 5, 6}}, back;
    struct buf out = {0};

    (void)state;
    gray_report_put(&out, &r);
    assert_true(gray_report_get(buf_bytes(&out), &back));
    assert_memory_equal(back.takes_ns, r.takes_ns, sizeof r.takes_ns);
    assert_true(back.verdict.slow && back.verdict.part == GRAY_NETWORK);
    assert_true(back.verdict.takes_ns == 4 && back.verdict.usual_ns == 5 &&
                back.verdict.for_ns == 6);
    for (size_t len = 0; len < out.len; len++)
        assert_false(gray_report_get(bytes_of(out.ptr, len), &back));
    out.ptr[1 + 8 * GRAY_PARTS + 1] = GRAY_PARTS;
    assert_false(gray_report_get(buf_bytes(&out), &back));
    buf_fini(&out);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slow_disk_is_seen_in_two_seconds_and_named),
        cmocka_unit_test(named_cause_changes_only_for_one_that_lasts),
        cmocka_unit_test(slow_processor_is_to_blame_for_what_it_holds_up),
        cmocka_unit_test(slow_network_is_that_of_the_node_whose_ways_are_all_slow),
        cmocka_unit_test(nobody_is_slow_where_most_are),
        cmocka_unit_test(nodes_that_stall_in_turns_are_never_all_slow),
        cmocka_unit_test(in_a_busy_cluster_what_lasts_is_slow_within_four_seconds),
        cmocka_unit_test(load_alone_makes_no_disk_slow),
        cmocka_unit_test(under_load_a_disk_that_stays_slow_or_stalls_is_found),
        cmocka_unit_test(shared_overload_makes_only_lasting_slowness_count),
        cmocka_unit_test(reads_alone_make_no_disk_slow),
        cmocka_unit_test(busy_node_allows_for_its_own_share_of_round_trips),
        cmocka_unit_test(successor_needs_a_much_faster_disk),
        cmocka_unit_test(first_to_stall_and_last_to_go_on_is_not_slow),
        cmocka_unit_test(measure_that_swings_does_not_begin_anew),
        cmocka_unit_test(idle_disk_is_probed_after_a_slow_sync_until_it_is_known),
        cmocka_unit_test(slow_sync_that_the_comparison_misses_is_probed),
        cmocka_unit_test(suspect_disk_is_compared_with_fresh_measurements),
        cmocka_unit_test(small_differences_and_a_moment_are_no_reason),
        cmocka_unit_test(who_was_slow_leads_again_after_half_a_minute_and_later_at_each_relapse),
        cmocka_unit_test(disk_without_work_proves_nothing),
        cmocka_unit_test(silent_node_is_forgotten_and_nodes_may_come_and_go),
        cmocka_unit_test(report_is_read_as_written_or_refused),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
