#include "txn/core/lock.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

static const struct bytes POINT = {NULL, 0};

static struct bytes K(const char *s) {
    return bytes_str(s);
}

static struct lock_owner
owner(tstamp age)
{
    return (struct lock_owner){.age = age, .id = {age, 1, 1}};
}

struct fixture {
    struct lock_table *t;
    struct lock_owner o[6]; /* o[0] is the oldest */
    struct lock_events ev;
};

static void begin(struct fixture *f)
{
    memset(f, 0, sizeof *f);
    f->t = lock_table_new(1000, 1000);
    for (int i = 0; i < 6; i++)
        f->o[i] = owner(10 + i);
}

static void end(struct fixture *f)
{
    for (int i = 0; i < 6; i++)
        lock_release(f->t, &f->o[i], &f->ev);
    lock_table_free(f->t);
}

static enum lock_answer point(struct fixture *f, int o, const char *key, enum lock_mode mode)
{
    enum lock_answer a = lock_acquire(f->t, &f->o[o], K(key), POINT, mode, &f->ev);

    lock_check(f->t);
    return a;
}

static enum lock_answer range(struct fixture *f, int o, const char *from, const char *to,
                              enum lock_mode mode)
{
    enum lock_answer a = lock_acquire(f->t, &f->o[o], K(from), K(to), mode, &f->ev);

    lock_check(f->t);
    return a;
}

static void shared_locks_go_together(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 0, "k", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "k", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(range(&f, 2, "a", "z", LOCK_SHARED), LOCK_GRANTED);
    assert_null(f.ev.wounded);
    end(&f);
}

static void younger_waits_for_older_and_is_served(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 0, "k", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "k", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_null(f.ev.wounded);
    lock_release(f.t, &f.o[0], &f.ev);
    assert_ptr_equal(f.ev.granted, &f.o[1]);
    assert_null(f.o[1].next);
    assert_true(lock_holds(f.t, &f.o[1], K("k"), POINT, LOCK_EXCLUSIVE));
    end(&f);
}

static void older_waits_too(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 1, "k", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 0, "k", LOCK_SHARED), LOCK_WAITS);
    assert_null(f.ev.wounded);
    assert_true(lock_has_older_waiter(f.t, &f.o[1], NULL));
    assert_false(lock_is_stuck(f.t, &f.o[1])); /* it waits for nobody */
    lock_release(f.t, &f.o[1], &f.ev);
    assert_ptr_equal(f.ev.granted, &f.o[0]);
    end(&f);
}

static void youngest_of_a_circle_is_wounded(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 0, "a", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 2, "b", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 2, "d", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "c", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 3, "d", LOCK_SHARED), LOCK_WAITS);
    assert_int_equal(point(&f, 0, "b", LOCK_SHARED), LOCK_WAITS);
    assert_int_equal(point(&f, 2, "c", LOCK_SHARED), LOCK_WAITS);
    assert_int_equal(point(&f, 1, "a", LOCK_SHARED), LOCK_WAITS); /* closes it */
    assert_ptr_equal(f.ev.wounded, &f.o[2]);
    assert_int_equal(f.o[2].state, LOCK_OWNER_WOUNDED);
    assert_int_equal(f.o[2].n_held, 0);
    assert_false(f.o[0].waiting != NULL); /* the victim's locks are free */
    assert_false(f.o[3].waiting != NULL);
    end(&f);
}

static void failed_try_leaves_no_waiter(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(lock_try_acquire(f.t, &f.o[1], K("k"), POINT, LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(lock_try_acquire(f.t, &f.o[1], K("k"), POINT, LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(f.o[1].n_held, 1);
    assert_int_equal(lock_try_acquire(f.t, &f.o[0], K("k"), POINT, LOCK_SHARED), LOCK_WAITS);
    assert_null(f.o[0].waiting);
    lock_release(f.t, &f.o[1], &f.ev);
    assert_null(f.ev.granted);
    end(&f);
}

/* Also where what it wants is another part of the range than what it holds. */
static void who_is_waited_for_overtakes(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 1, "b", LOCK_SHARED), LOCK_GRANTED);
    assert_false(lock_is_free(f.t, &f.o[0], K("a"), K("c"), LOCK_EXCLUSIVE));
    assert_int_equal(range(&f, 0, "a", "c", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_false(lock_is_free(f.t, &f.o[2], K("a"), POINT, LOCK_SHARED));
    assert_int_equal(point(&f, 2, "a", LOCK_SHARED), LOCK_WAITS);
    assert_true(lock_is_free(f.t, &f.o[1], K("a"), POINT, LOCK_EXCLUSIVE));
    assert_int_equal(point(&f, 1, "a", LOCK_EXCLUSIVE), LOCK_GRANTED);
    lock_release(f.t, &f.o[1], &f.ev);
    assert_ptr_equal(f.ev.granted, &f.o[0]);
    end(&f);
}

/* Who looks for a circle that goes through other tables hears where the ways from a waiter leave this one, and who is the youngest on each. */
static void ways_lead_out_of_the_table(void **state)
{
    struct lock_way way[2];
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 0, "a", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "a", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(point(&f, 5, "b", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 5, "a", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_int_equal(point(&f, 3, "b", LOCK_SHARED), LOCK_WAITS);
    assert_int_equal(lock_ways(f.t, &f.o[3], f.o[4].id, way, 2), 2);
    assert_true(way[0].to == &f.o[0] || way[1].to == &f.o[0]);
    assert_true(way[0].to == &f.o[1] || way[1].to == &f.o[1]);
    assert_ptr_equal(way[0].youngest, &f.o[5]);
    assert_int_equal(lock_ways(f.t, &f.o[3], f.o[4].id, way, 1), 1);
    assert_int_equal(lock_ways(f.t, &f.o[3], f.o[5].id, way, 2), 1); /* there it closes */
    assert_ptr_equal(way[0].to, &f.o[5]);
    end(&f);
}

/* NOWAIT and SKIP LOCKED: whoever gives up at once ends no circle at the cost of others. */
static void who_does_not_wait_wounds_nobody(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 0, "a", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "b", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "a", LOCK_EXCLUSIVE), LOCK_WAITS);
    f.o[0].brief = true;
    assert_int_equal(point(&f, 0, "b", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_null(f.ev.wounded);
    lock_cancel(f.t, &f.o[0], &f.ev);
    assert_int_equal(f.o[1].state, LOCK_OWNER_ACTIVE);
    lock_release(f.t, &f.o[0], &f.ev);
    assert_ptr_equal(f.ev.granted, &f.o[1]);
    end(&f);
}

static void job_is_served_first_and_loses_every_deadlock(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    f.o[0].age = LOCK_AGE_OF_JOB;
    assert_int_equal(point(&f, 1, "b", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 2, "b", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_int_equal(range(&f, 0, "a", "c", LOCK_SHARED), LOCK_WAITS);
    lock_release(f.t, &f.o[1], &f.ev);
    assert_ptr_equal(f.ev.granted, &f.o[0]);
    assert_true(lock_awaits_only_passers(f.t, &f.o[2], 0));
    assert_int_equal(point(&f, 3, "b", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_false(lock_awaits_only_passers(f.t, &f.o[3], 0));
    assert_int_equal(point(&f, 4, "x", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 4, "a", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_int_equal(point(&f, 0, "x", LOCK_EXCLUSIVE), LOCK_WOUNDED);
    end(&f);
}

static void who_closes_a_circle_may_be_its_victim(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 0, "a", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "b", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 0, "b", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_int_equal(point(&f, 1, "a", LOCK_EXCLUSIVE), LOCK_WOUNDED);
    assert_true(lock_holds(f.t, &f.o[0], K("b"), POINT, LOCK_EXCLUSIVE));
    end(&f);
}

static void holder_does_not_stand_behind_who_waits_for_it(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 2, "k", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(point(&f, 0, "k", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_int_equal(point(&f, 1, "k", LOCK_SHARED), LOCK_WAITS);
    assert_int_equal(point(&f, 2, "k", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_null(f.ev.wounded);
    end(&f);
}

static void protected_holder_is_waited_for_by_the_older(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 1, "k", LOCK_EXCLUSIVE), LOCK_GRANTED);
    lock_protect(&f.o[1]);
    assert_int_equal(point(&f, 0, "k", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_null(f.ev.wounded);
    lock_release(f.t, &f.o[1], &f.ev);
    assert_ptr_equal(f.ev.granted, &f.o[0]);
    end(&f);
}

static void range_and_point_inside_conflict_outside_do_not(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(range(&f, 0, "b", "d", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "d", LOCK_EXCLUSIVE), LOCK_GRANTED); /* the end is excluded */
    assert_int_equal(point(&f, 1, "az", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "czzz", LOCK_EXCLUSIVE), LOCK_WAITS); /* no phantom */
    lock_cancel(f.t, &f.o[1], &f.ev);
    assert_int_equal(point(&f, 1, "b", LOCK_EXCLUSIVE), LOCK_WAITS); /* the start is included */
    end(&f);
}

static void points_that_are_prefixes_do_not_conflict(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 0, "a", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "aa", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 2, "", LOCK_EXCLUSIVE), LOCK_GRANTED);
    end(&f);
}

static void own_lock_is_granted_again_and_upgraded(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(range(&f, 0, "a", "z", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(point(&f, 0, "k", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(f.o[0].n_held, 1);
    assert_int_equal(point(&f, 0, "k", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "k", LOCK_SHARED), LOCK_WAITS);
    lock_cancel(f.t, &f.o[1], &f.ev);
    assert_int_equal(point(&f, 1, "m", LOCK_SHARED), LOCK_GRANTED);
    end(&f);
}

static void two_upgrades_the_older_wounds_the_younger(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 0, "k", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "k", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "k", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_int_equal(point(&f, 0, "k", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_ptr_equal(f.ev.wounded, &f.o[1]);
    end(&f);
}

static void waiters_are_served_by_age_whatever_their_arrival(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(point(&f, 0, "k", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 3, "k", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_int_equal(point(&f, 1, "k", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_int_equal(point(&f, 2, "k", LOCK_SHARED), LOCK_WAITS);
    lock_release(f.t, &f.o[0], &f.ev);
    assert_ptr_equal(f.ev.granted, &f.o[1]);
    assert_null(f.o[1].next);
    /* A shared request that is younger than a waiting exclusive one does not slip in. */
    lock_release(f.t, &f.o[1], &f.ev);
    assert_ptr_equal(f.ev.granted, &f.o[2]);
    assert_int_equal(point(&f, 4, "k", LOCK_SHARED), LOCK_WAITS);
    end(&f);
}

static void wounded_owner_knows_which_lock_was_wanted(void **state)
{
    struct fixture f;

    (void)state;
    begin(&f);
    assert_int_equal(range(&f, 2, "a", "m", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "x", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "k", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_int_equal(point(&f, 2, "x", LOCK_EXCLUSIVE), LOCK_WOUNDED);
    assert_int_equal(f.o[2].lost.by.start, 11);
    assert_int_equal(f.o[2].lost.len, 1);
    assert_int_equal(f.o[2].lost.key[0], 'k'); /* not where its own range began */
    end(&f);
}

struct seen {
    char text[200];
    size_t n_max;
};

static bool see(void *arg, const struct lock_view *v)
{
    struct seen *s = arg;
    size_t len = strlen(s->text);

    len += (size_t)snprintf(s->text + len, sizeof s->text - len, "%.*s %lld %s@%lld",
                            (int)v->start.len, (const char *)v->start.ptr,
                            (long long)v->owner->id.start, v->waits ? "waits" : "holds",
                            (long long)v->since_mono);
    for (size_t i = 0; i < v->n_blockers; i++)
        len += (size_t)snprintf(s->text + len, sizeof s->text - len, " for %lld",
                                (long long)v->blockers[i].start);
    (void)snprintf(s->text + len, sizeof s->text - len, "; ");
    return --s->n_max > 0;
}

static void people_see_who_waits_for_whom(void **state)
{
    struct seen all = {.n_max = 100}, one = {.n_max = 1};
    struct conflict c = {0};
    struct fixture f;

    (void)state;
    begin(&f);
    f.o[0].asked_mono = 5;
    f.o[1].asked_mono = 7;
    f.o[2].asked_mono = 8;
    assert_int_equal(point(&f, 0, "k", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, 1, "k", LOCK_EXCLUSIVE), LOCK_WAITS);
    assert_int_equal(range(&f, 2, "a", "z", LOCK_SHARED), LOCK_WAITS);
    lock_each(f.t, see, &all);
    assert_string_equal(all.text, "a 12 waits@8 for 10; k 11 waits@7 for 10; k 10 holds@5; ");
    lock_each(f.t, see, &one);
    assert_string_equal(one.text, "a 12 waits@8 for 10; ");
    assert_true(lock_cause(f.t, &f.o[2], &c));
    assert_int_equal(c.by.start, 10);
    assert_int_equal(c.key[0], 'k');
    assert_false(lock_cause(f.t, &f.o[0], &c));
    lock_release(f.t, &f.o[0], &f.ev);
    lock_date(f.ev.granted, 9);
    all = (struct seen){.n_max = 100};
    lock_each(f.t, see, &all);
    assert_string_equal(all.text, "a 12 waits@8 for 11; k 11 holds@9; ");
    end(&f);
}

static void conflict_is_found_again_in_an_error(void **state)
{
    static const char *const others[] = {"",
                                         "key",
                                         "key 6, transaction 1.2.3, 4 ms",
                                         "key , transaction 1.2.3, 4 ms",
                                         "key 6b, transaction 1.2, 4 ms",
                                         "key 6b, transaction 1.2.3, 4 ms.",
                                         "Key (id)=(5) already exists."};
    uint8_t bytes[200];
    struct conflict c, got;
    struct err err;

    (void)state;
    memset(bytes, 0xa7, sizeof bytes);
    (void)err_set(&err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE, "x");
    conflict_set(&c, (struct txn_id){INT64_MAX, UINT32_MAX, UINT32_MAX},
                 bytes_of(bytes, sizeof bytes));
    c.waited_ns = INT64_MAX;
    assert_int_equal(conflict_say(&err, ST_ABORT, &c), ST_ABORT);
    assert_true(conflict_read(err.detail, &got)); /* the longest one has room in a detail */
    assert_int_equal(got.by.start, INT64_MAX);
    assert_int_equal(got.by.gateway, UINT32_MAX);
    assert_int_equal(got.len, CONFLICT_KEY_MAX);
    assert_memory_equal(got.key, bytes, CONFLICT_KEY_MAX);
    assert_int_equal(got.waited_ns / 1000000, INT64_MAX / 1000000);
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        assert_false(conflict_read(others[i], &got));
}

static void too_many_locks_are_refused(void **state)
{
    struct lock_table *t = lock_table_new(2, 1000);
    struct lock_owner o = owner(1);
    struct lock_events ev;

    (void)state;
    assert_int_equal(lock_acquire(t, &o, K("a"), POINT, LOCK_SHARED, &ev), LOCK_GRANTED);
    assert_int_equal(lock_acquire(t, &o, K("b"), POINT, LOCK_SHARED, &ev), LOCK_GRANTED);
    assert_int_equal(lock_acquire(t, &o, K("c"), POINT, LOCK_SHARED, &ev), LOCK_TOO_MANY);
    assert_int_equal(lock_acquire(t, &o, K("b"), POINT, LOCK_SHARED, &ev), LOCK_GRANTED);
    lock_release(t, &o, &ev);
    lock_table_free(t);
}

/* Takes distinct locks with 4 KiB of counted keys each, and returns how many were granted. */
static size_t take_long_locks(struct lock_table *t, bool points, enum lock_mode mode, size_t n_max)
{
    uint8_t start[4096 + LOCK_FREE_BYTES] = {0}, end[sizeof start] = {0};
    size_t len = points ? sizeof start : sizeof start / 2, n = 0;
    struct lock_owner o = owner(1);
    struct lock_events ev;

    end[2] = 1;
    for (; n < n_max; n++) {
        start[0] = end[0] = (uint8_t)(n >> 8);
        start[1] = end[1] = (uint8_t)n;
        if (lock_acquire(t, &o, bytes_of(start, len), points ? POINT : bytes_of(end, len), mode,
                         &ev) != LOCK_GRANTED)
            break;
    }
    lock_release(t, &o, &ev);
    return n;
}

static void locks_on_too_many_bytes_are_refused(void **state)
{
    enum { FIT = LOCK_KEY_BYTES_MAX / 4096 };
    struct lock_table *t = lock_table_new(100000, 100000);

    (void)state;
    assert_int_equal(take_long_locks(t, false, LOCK_SHARED, FIT + 1), FIT);
    assert_int_equal(take_long_locks(t, true, LOCK_SHARED, FIT + 1), FIT);
    assert_int_equal(take_long_locks(t, true, LOCK_EXCLUSIVE, FIT + 1), FIT + 1);
    lock_table_free(t);
}

/*
 * Against a model: keys are 0..KEYS-1, a lock is an interval of integers (key k is 2k, and what no key is in
 * lies between 2k and 2k + 2), a list holds all of them.
 */
enum { OWNERS = 8, KEYS = 12, MODEL_MAX = 4096, STEPS = 60000 };

struct model_lock {
    int owner, lo, hi; /* [lo, hi) */
    enum lock_mode mode;
    bool waiting;
};

struct model {
    struct model_lock l[MODEL_MAX];
    int n;
    enum lock_state st[OWNERS];
    tstamp age[OWNERS];
};

static bool clash(const struct model_lock *a, const struct model_lock *b)
{
    return a->owner != b->owner && a->lo < b->hi && b->lo < a->hi &&
           (a->mode == LOCK_EXCLUSIVE || b->mode == LOCK_EXCLUSIVE);
}

static void model_drop(struct model *m, int owner, bool only_waiting)
{
    int n = 0;

    for (int i = 0; i < m->n; i++) {
        if (m->l[i].owner != owner || (only_waiting && !m->l[i].waiting))
            m->l[n++] = m->l[i];
    }
    m->n = n;
}

/* `want` waits for l, or would. */
static bool model_waits_for(const struct model *m, const struct model_lock *want,
                            const struct model_lock *l)
{
    if (l == want || !clash(l, want))
        return false;
    if (!l->waiting)
        return true;
    for (int i = 0; i < m->n; i++)
        if (!m->l[i].waiting && m->l[i].owner == want->owner &&
            ((m->l[i].lo < want->hi && want->lo < m->l[i].hi) || clash(&m->l[i], l)))
            return false;
    return m->age[l->owner] < m->age[want->owner];
}

static bool model_blocked(const struct model *m, const struct model_lock *want)
{
    for (int i = 0; i < m->n; i++)
        if (model_waits_for(m, want, &m->l[i]))
            return true;
    return false;
}

/* Whom the owner waits for in the end: a set of bits. */
static unsigned model_reach(const struct model *m, int owner)
{
    unsigned met = 0, last = 1;

    for (unsigned from = 1u << owner; met != last; from |= met) {
        last = met;
        for (int i = 0; i < m->n; i++)
            for (int k = 0; k < m->n && m->l[i].waiting && (from >> m->l[i].owner & 1) != 0; k++)
                if (model_waits_for(m, &m->l[i], &m->l[k]))
                    met |= 1u << m->l[k].owner;
    }
    return met;
}

static void model_serve(struct model *m)
{
    for (struct model_lock *next = m->l; next != NULL;) { /* the oldest first */
        next = NULL;
        for (int i = 0; i < m->n; i++)
            if (m->l[i].waiting && !model_blocked(m, &m->l[i]) &&
                (next == NULL || m->age[m->l[i].owner] < m->age[next->owner]))
                next = &m->l[i];
        if (next != NULL)
            next->waiting = false;
    }
}

/* Which of several circles is ended first is not the model's: it looks whether the victims were in one with o, and none is left. */
static enum lock_answer model_acquire(struct model *m, struct model_lock want,
                                      const struct lock_owner *owners)
{
    int o = want.owner;

    for (int i = 0; i < m->n; i++) {
        const struct model_lock *l = &m->l[i];

        if (l->owner == want.owner && !l->waiting && l->lo <= want.lo && l->hi >= want.hi &&
            l->mode >= want.mode)
            return LOCK_GRANTED;
    }
    want.waiting = model_blocked(m, &want);
    assert_true(m->n < MODEL_MAX);
    m->l[m->n++] = want;
    for (int v = 0; v < OWNERS; v++)
        if (owners[v].state == LOCK_OWNER_WOUNDED && m->st[v] != LOCK_OWNER_WOUNDED)
            assert_true((model_reach(m, o) >> v & 1) != 0 && (model_reach(m, v) >> o & 1) != 0);
    for (int v = 0; v < OWNERS; v++)
        if (owners[v].state == LOCK_OWNER_WOUNDED && m->st[v] != LOCK_OWNER_WOUNDED) {
            m->st[v] = LOCK_OWNER_WOUNDED;
            model_drop(m, v, false);
        }
    if (owners[o].n_held > 0)
        assert_true((model_reach(m, o) >> o & 1) == 0);
    model_serve(m);
    return m->st[o] == LOCK_OWNER_WOUNDED ? LOCK_WOUNDED
           : owners[o].waiting != NULL    ? LOCK_WAITS
                                          : LOCK_GRANTED;
}

static struct bytes model_key(int k, char *text)
{
    return bytes_of(text, (size_t)snprintf(text, 8, "%02d", k));
}

static uint64_t next(uint64_t *x)
{
    *x = *x * 6364136223846793005u + 1442695040888963407u;
    return *x >> 33;
}

static void compare(struct model *m, struct lock_owner *owners)
{
    for (int o = 0; o < OWNERS; o++) {
        size_t held = 0;
        bool waiting = false;

        for (int i = 0; i < m->n; i++) {
            held += m->l[i].owner == o && !m->l[i].waiting;
            waiting |= m->l[i].owner == o && m->l[i].waiting;
        }
        assert_int_equal(owners[o].state, m->st[o]);
        assert_int_equal(owners[o].n_held, held);
        assert_int_equal(owners[o].waiting != NULL, waiting);
    }
}

static void model_step(struct lock_table *t, struct model *m, struct lock_owner *owners, int o,
                       uint64_t *x)
{
    struct lock_events ev;
    uint64_t what = next(x) % 10;

    if (what < 7 && m->st[o] == LOCK_OWNER_ACTIVE && owners[o].waiting == NULL) {
        bool is_point = next(x) % 2 == 0;
        int from = (int)(next(x) % KEYS);
        int to = from + 1 + (int)(next(x) % (uint64_t)(KEYS - from));
        enum lock_mode mode = next(x) % 3 == 0 ? LOCK_EXCLUSIVE : LOCK_SHARED;
        char a[8];
        char b[8];
        struct model_lock l = {o, 2 * from, is_point ? 2 * from + 1 : 2 * to, mode, false};
        enum lock_answer got = lock_acquire(t, &owners[o], model_key(from, a),
                                            is_point ? POINT : model_key(to, b), mode, &ev);

        assert_int_equal(got, model_acquire(m, l, owners));
    } else if (what == 7 && m->st[o] == LOCK_OWNER_ACTIVE && owners[o].waiting == NULL) {
        m->st[o] = LOCK_OWNER_PROTECTED;
        lock_protect(&owners[o]);
    } else if (what == 8 && owners[o].waiting != NULL) {
        model_drop(m, o, true);
        model_serve(m);
        lock_cancel(t, &owners[o], &ev);
    } else if (what == 9 || m->st[o] != LOCK_OWNER_ACTIVE) {
        model_drop(m, o, false);
        model_serve(m);
        lock_release(t, &owners[o], &ev);
        m->age[o] = (tstamp)(next(x) % 1000) * OWNERS + o;
        m->st[o] = LOCK_OWNER_ACTIVE;
        owners[o] = owner(m->age[o]);
    }
}

static void agree_with_model(size_t singles_max, uint64_t x)
{
    static struct model m;
    struct lock_owner owners[OWNERS];
    struct lock_table *t = lock_table_new(100000, singles_max);
    struct lock_events ev;

    m.n = 0;
    for (int o = 0; o < OWNERS; o++) {
        m.age[o] = o;
        m.st[o] = LOCK_OWNER_ACTIVE;
        owners[o] = owner(o);
    }
    for (int step = 0; step < STEPS; step++) {
        model_step(t, &m, owners, (int)(next(&x) % OWNERS), &x);
        compare(&m, owners);
        if (step % 16 == 0)
            lock_check(t);
    }
    for (int o = 0; o < OWNERS; o++)
        lock_release(t, &owners[o], &ev);
    lock_table_free(t);
}

static void random_steps_agree_with_a_model(void **state)
{
    (void)state;
    agree_with_model(1000, 42);
    agree_with_model(2, 43); /* most points are in sets */
}

/* Keys in any order: each is locked, none between them is, and it takes little memory. */
static void thousands_of_points_are_held_exactly(void **state)
{
    enum { N = 50000, STEP = 7919 };
    struct lock_table *t = lock_table_new(1000 + N / 64, LOCK_SINGLES);
    struct lock_owner many = owner(1), other = owner(2);
    struct lock_events ev;
    char key[32];

    (void)state;
    for (int i = 0; i < N; i++) {
        (void)snprintf(key, sizeof key, "folder/%08d", (int)((int64_t)i * STEP % N) * 2);
        assert_int_equal(lock_acquire(t, &many, K(key), POINT, LOCK_EXCLUSIVE, &ev), LOCK_GRANTED);
    }
    assert_int_equal(many.n_held, N);
    assert_true(many.n_locks <= N / 64);
    for (int i = 0; i < 2 * N; i += 997) {
        (void)snprintf(key, sizeof key, "folder/%08d", i);
        assert_int_equal(lock_acquire(t, &other, K(key), POINT, LOCK_SHARED, &ev),
                         i % 2 == 0 ? LOCK_WAITS : LOCK_GRANTED);
        lock_cancel(t, &other, &ev);
        assert_int_equal(lock_holds(t, &many, K(key), POINT, LOCK_EXCLUSIVE), i % 2 == 0);
    }
    assert_int_equal(
        lock_acquire(t, &other, K("folder/00000001"), K("folder/00000002"), LOCK_SHARED, &ev),
        LOCK_GRANTED);
    assert_int_equal(
        lock_acquire(t, &other, K("folder/00000003"), K("folder/000000040"), LOCK_SHARED, &ev),
        LOCK_WAITS);
    lock_release(t, &many, &ev);
    assert_ptr_equal(ev.granted, &other);
    lock_release(t, &other, &ev);
    lock_table_free(t);
}

/* T39 */
static void guard_admits_lockers_until_they_write(void **state)
{
    enum { GUARD, EARLIER, LATER, WRITER };
    struct fixture f;

    (void)state;
    begin(&f);
    f.o[GUARD].terms.promises = LOCK_ADMITS_LOCKERS;
    f.o[EARLIER].terms.promises = f.o[LATER].terms.promises = LOCK_WRITES_NOTHING;
    assert_int_equal(point(&f, EARLIER, "b", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(range(&f, GUARD, "a", "z", LOCK_SHARED), LOCK_GRANTED);
    assert_int_equal(point(&f, LATER, "c", LOCK_EXCLUSIVE), LOCK_GRANTED);
    assert_int_equal(point(&f, WRITER, "d", LOCK_EXCLUSIVE), LOCK_WAITS);
    f.o[GUARD].terms.promises = f.o[EARLIER].terms.promises = 0;
    assert_int_equal(range(&f, GUARD, "b", "e", LOCK_SHARED), LOCK_GRANTED);
    assert_false(lock_holds(f.t, &f.o[GUARD], K("c"), POINT, LOCK_SHARED));
    assert_false(lock_holds(f.t, &f.o[EARLIER], K("b"), POINT, LOCK_EXCLUSIVE));
    assert_int_equal(point(&f, EARLIER, "b", LOCK_EXCLUSIVE), LOCK_WAITS);
    lock_release(f.t, &f.o[GUARD], &f.ev);
    assert_null(f.o[EARLIER].waiting);
    assert_int_equal(f.o[EARLIER].n_held, 1);
    f.o[GUARD].terms.promises = LOCK_ADMITS_LOCKERS;
    assert_int_equal(range(&f, GUARD, "a", "c", LOCK_SHARED), LOCK_WAITS);
    end(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(shared_locks_go_together),
        cmocka_unit_test(younger_waits_for_older_and_is_served),
        cmocka_unit_test(older_waits_too),
        cmocka_unit_test(failed_try_leaves_no_waiter),
        cmocka_unit_test(youngest_of_a_circle_is_wounded),
        cmocka_unit_test(who_is_waited_for_overtakes),
        cmocka_unit_test(ways_lead_out_of_the_table),
        cmocka_unit_test(who_does_not_wait_wounds_nobody),
        cmocka_unit_test(job_is_served_first_and_loses_every_deadlock),
        cmocka_unit_test(who_closes_a_circle_may_be_its_victim),
        cmocka_unit_test(holder_does_not_stand_behind_who_waits_for_it),
        cmocka_unit_test(protected_holder_is_waited_for_by_the_older),
        cmocka_unit_test(range_and_point_inside_conflict_outside_do_not),
        cmocka_unit_test(points_that_are_prefixes_do_not_conflict),
        cmocka_unit_test(own_lock_is_granted_again_and_upgraded),
        cmocka_unit_test(two_upgrades_the_older_wounds_the_younger),
        cmocka_unit_test(waiters_are_served_by_age_whatever_their_arrival),
        cmocka_unit_test(wounded_owner_knows_which_lock_was_wanted),
        cmocka_unit_test(people_see_who_waits_for_whom),
        cmocka_unit_test(conflict_is_found_again_in_an_error),
        cmocka_unit_test(too_many_locks_are_refused),
        cmocka_unit_test(locks_on_too_many_bytes_are_refused),
        cmocka_unit_test(random_steps_agree_with_a_model),
        cmocka_unit_test(thousands_of_points_are_held_exactly),
        cmocka_unit_test(guard_admits_lockers_until_they_write),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
