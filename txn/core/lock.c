#include "txn/core/lock.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/core/idmap.h"
#include "txn/core/lock_budget.h"
#include "txn/core/lock_int.h"

enum {
    LOOKED_MAX = 1000000 /* lock_each: locks that are looked at to say who waits for whom */
};

static void update_max_end(struct keynode *n)
{
    struct lock *l = lock_of(n);

    l->ends_last = l;
    if (n->left != NULL && bytes_cmp(lock_max_end(n->left), lock_max_end(n)) > 0)
        l->ends_last = lock_of(n->left)->ends_last;
    if (n->right != NULL && bytes_cmp(lock_max_end(n->right), lock_max_end(n)) > 0)
        l->ends_last = lock_of(n->right)->ends_last;
}

struct lock_table *lock_table_new(size_t locks_max, size_t singles_max)
{
    struct lock_table *t = xcalloc(1, sizeof *t);

    keytree_init(&t->held, update_max_end);
    keytree_init(&t->waiting, update_max_end);
    t->locks_max = locks_max;
    t->singles_max = singles_max;
    return t;
}

void lock_table_use_budget(struct lock_table *t, const struct lock_budget *budget)
{
    ASSERT(t->bytes == 0);
    t->budget = budget;
}

void lock_table_free(struct lock_table *t)
{
    if (t == NULL)
        return;
    ASSERT(t->held.n == 0 && t->waiting.n == 0);
    ASSERT(t->bytes == 0 && t->charged == 0);
    free(t->found.at);
    free(t->own.at);
    free(t->candidates.at);
    free(t->met);
    buf_fini(&t->key);
    free(t);
}

static void push(struct lock_list *list, struct lock *l)
{
    if (list->n == list->cap) {
        list->cap = list->cap == 0 ? 32 : list->cap * 2;
        list->at = xrealloc(list->at, list->cap * sizeof *list->at);
    }
    list->at[list->n++] = l;
}

/* Depth: that of the tree, logarithmic by its random priorities. */
void lock_overlapping(struct keynode *n, struct bytes start, struct bytes end,
                      struct lock_list *out)
{
    while (n != NULL && bytes_cmp(lock_max_end(n), start) > 0) {
        lock_overlapping(n->left, start, end, out);
        if (bytes_cmp(n->key, end) >= 0)
            return;
        if (bytes_cmp(lock_of(n)->end, start) > 0 && lock_meets_range(lock_of(n), start, end))
            push(out, lock_of(n));
        n = n->right;
    }
}

void lock_find(struct lock_table *t, const struct keytree *in, const struct lock *l)
{
    size_t n = 0;

    t->found.n = 0;
    lock_overlapping(in->root, l->node.key, l->end, &t->found);
    if (l->set == NULL)
        return;
    for (size_t i = 0; i < t->found.n; i++)
        if (lock_meets(t->found.at[i], l))
            t->found.at[n++] = t->found.at[i];
    t->found.n = n;
}

bool lock_is_older(const struct lock_owner *a, const struct lock_owner *b)
{
    if (a->age != b->age)
        return a->age < b->age;
    if (a->id.start != b->id.start)
        return a->id.start < b->id.start;
    if (a->id.gateway != b->id.gateway)
        return a->id.gateway < b->id.gateway;
    return a->id.counter < b->id.counter;
}

static void event(struct lock_owner **list, struct lock_owner *o)
{
    o->next = *list;
    *list = o;
}

static struct lock *lock_new(struct lock_table *t, struct lock_owner *o, struct bytes start,
                             struct bytes end, enum lock_mode mode)
{
    bool point = end.ptr == NULL || MUTATED(range_locks_its_start);
    struct lock *l = xmalloc(sizeof *l + start.len + (point ? 1 : end.len));

    *l = (struct lock){.owner = o, .mode = mode, .point = point};
    if (o != NULL)
        l->terms = o->terms;
    if (start.len > 0)
        memcpy(l->bytes, start.ptr, start.len);
    l->node.key = bytes_of(l->bytes, start.len);
    l->node.rank = ++t->next_rank;
    if (point) {
        l->bytes[start.len] = 0;
        l->end = bytes_of(l->bytes, start.len + 1);
    } else {
        memcpy(l->bytes + start.len, end.ptr, end.len);
        l->end = bytes_of(l->bytes + start.len, end.len);
        ASSERT(bytes_cmp(l->node.key, l->end) < 0);
    }
    return l;
}

/* Waiters that overlap what is going away are looked at again. */
static void note_candidates(struct lock_table *t, const struct lock *gone)
{
    if (t->waiting.n == 0 || MUTATED(waiter_forgotten))
        return;
    lock_find(t, &t->waiting, gone);
    for (size_t i = 0; i < t->found.n; i++) {
        struct lock *w = t->found.at[i];

        if (!w->candidate) {
            w->candidate = true;
            push(&t->candidates, w);
        }
    }
}

static void drop_waiting(struct lock_table *t, struct lock_owner *o)
{
    struct lock *w = o->waiting;

    if (w == NULL)
        return;
    keytree_remove(&t->waiting, &w->node);
    for (size_t i = 0; w->candidate && i < t->candidates.n; i++) {
        if (t->candidates.at[i] == w) {
            t->candidates.at[i] = t->candidates.at[--t->candidates.n];
            break;
        }
    }
    o->waiting = NULL;
    note_candidates(t, w);
    free(w);
}

static size_t lock_bytes(const struct lock *l)
{
    if (l->set != NULL)
        return sizeof *l + lock_set_bytes(l->set);
    return sizeof *l + l->end.len + (l->point ? 0 : l->node.key.len);
}

static void charge_budget(struct lock_table *t)
{
    size_t steps = t->bytes - t->bytes % LOCK_BUDGET_STEP;

    if (steps == t->charged || t->budget == NULL)
        return;
    metric_add(t->budget->used, (int64_t)steps - (int64_t)t->charged);
    t->charged = steps;
}

void lock_link(struct lock_table *t, struct lock *l)
{
    struct lock_owner *o = l->owner;

    l->prev = NULL;
    l->next = o->held;
    if (l->next != NULL)
        l->next->prev = l;
    o->held = l;
    o->n_locks++;
    lock_resized(t, o, 0, lock_bytes(l));
    keytree_insert(&t->held, &l->node);
    t->finger = (struct lock_finger){0};
}

void lock_unlink(struct lock_table *t, struct lock *l)
{
    struct lock_owner *o = l->owner;

    if (l->prev != NULL)
        l->prev->next = l->next;
    else
        o->held = l->next;
    if (l->next != NULL)
        l->next->prev = l->prev;
    o->n_locks--;
    lock_resized(t, o, lock_bytes(l), 0);
    keytree_remove(&t->held, &l->node);
    t->finger = (struct lock_finger){0};
}

static void drop_held(struct lock_table *t, struct lock_owner *o)
{
    while (o->held != NULL) {
        struct lock *l = o->held;

        lock_unlink(t, l);
        note_candidates(t, l);
        lock_free(l);
    }
    t->stats.held -= o->n_held;
    o->n_held = o->key_bytes = 0;
    lock_sets_end(o);
    ASSERT(o->bytes == 0);
    charge_budget(t);
}

/* It may be freed. */
static void hold(struct lock_table *t, struct lock *l)
{
    l->owner->n_held++;
    t->stats.held++;
    if (!lock_sets_take(t, l))
        lock_link(t, l);
    charge_budget(t);
}

/* Does it wait for something that the other one's owner holds? Where that is what the two have in common, `upgrade` says so. */
static bool waits_for_owner(struct lock_table *t, const struct lock *w, const struct lock *want)
{
    if (w->point || want->owner->n_held == 0)
        return false;
    t->own.n = 0;
    lock_overlapping(t->held.root, w->node.key, w->end, &t->own);
    for (size_t i = 0; i < t->own.n; i++)
        if (t->own.at[i]->owner == want->owner && lock_conflicts(t->own.at[i], w))
            return true;
    return false;
}

/* At the weak levels nobody queues for a free lock behind a waiter for a row (T35). A request that
 * will not wait is not refused for a job that has yet to get its lock (T40). */
bool lock_stands_behind(struct lock_table *t, const struct lock *want, const struct lock *w)
{
    return lock_conflicts(w, want) && lock_goes_first(w->owner, want->owner) && !want->upgrade &&
           !(want->owner->weak && w->terms.claim > 0 && !MUTATED(free_row_queued_for)) &&
           !(want->owner->brief && lock_is_job(w->owner)) && !waits_for_owner(t, w, want);
}

/* What a request finds among the held locks. */
struct holders {
    bool covers;    /* its owner holds all of it already */
    bool upgrades;  /* its owner holds something there */
    bool conflicts; /* another owner is in its way */
};

/* As lock_find() among the held locks, by the finger if possible. */
static void find_held(struct lock_table *t, const struct lock *want)
{
    struct lock *set = lock_finger_reach(t, want);

    if (set == NULL) {
        lock_find(t, &t->held, want);
        if (t->found.n == 1 && t->found.at[0]->set != NULL)
            lock_finger_note(t, t->found.at[0]);
        return;
    }
    t->found.n = 0;
    if (lock_meets_range(set, want->node.key, want->end))
        push(&t->found, set);
}

static struct holders holders_of(struct lock_table *t, const struct lock *want)
{
    struct holders h = {0};
    bool guarded = false;

    find_held(t, want);
    for (size_t i = 0; i < t->found.n; i++) {
        h.covers |= lock_covers(t->found.at[i], want);
        h.upgrades |= t->found.at[i]->owner == want->owner;
        if (lock_conflicts(t->found.at[i], want)) {
            h.conflicts = true;
            guarded |= lock_is_guard(t->found.at[i]);
        }
    }
    if (guarded && !MUTATED(locker_writes_past_guard)) /* T39: its lock was not one for writing */
        h.covers = false;
    if (MUTATED(shared_beside_exclusive) && want->mode == LOCK_SHARED)
        h.conflicts = false;
    return h;
}

/* Must the request wait? */
static bool blocked(struct lock_table *t, const struct lock *want, struct holders h)
{
    if (h.conflicts)
        return true;
    lock_find(t, &t->waiting, want);
    for (size_t i = 0; i < t->found.n; i++)
        if (lock_stands_behind(t, want, t->found.at[i]))
            return true;
    return false;
}

static size_t counted_bytes(const struct lock *l)
{
    size_t len = l->node.key.len + (l->point ? 0 : l->end.len);

    return len <= LOCK_FREE_BYTES || (l->point && l->mode == LOCK_EXCLUSIVE)
               ? 0
               : len - LOCK_FREE_BYTES;
}

/* The locks that cover a request must last as long as its own would have. */
static void rely_on_found(struct lock_table *t, const struct lock *want)
{
    for (size_t i = 0; i < t->found.n; i++)
        if (lock_covers(t->found.at[i], want))
            lock_tighten(t->found.at[i], want);
}

/* A request that has waited only for a guard may find its owner's lock in place. */
static void grant_waiting(struct lock_table *t, struct lock *w, struct holders h)
{
    if (!h.covers) {
        hold(t, w);
        return;
    }
    lock_find(t, &t->held, w);
    rely_on_found(t, w);
    w->owner->key_bytes -= counted_bytes(w);
    free(w);
}

static int by_age(const void *a, const void *b)
{
    const struct lock *const *x = a;
    const struct lock *const *y = b;

    return lock_goes_first((*x)->owner, (*y)->owner) ? -1 : 1;
}

/* Serves the candidates, the oldest first: one pass is enough, for a grant never frees anybody else. */
void lock_serve(struct lock_table *t, struct lock_events *out)
{
    size_t n = t->candidates.n;

    if (n > 1)
        qsort(t->candidates.at, n, sizeof *t->candidates.at, by_age);
    for (size_t i = 0; i < n; i++) {
        struct lock *w = t->candidates.at[i];
        struct lock_owner *o = w->owner;
        struct holders holders = holders_of(t, w);

        w->candidate = false;
        if (blocked(t, w, holders))
            continue;
        keytree_remove(&t->waiting, &w->node);
        o->waiting = NULL;
        grant_waiting(t, w, holders);
        event(&out->granted, o);
    }
    t->candidates.n = 0;
}

/* Every owner among the locks found loses all it has. */
static void wound_found(struct lock_table *t, struct lock_events *out)
{
    for (size_t i = 0; i < t->found.n; i++) {
        struct lock_owner *o = t->found.at[i]->owner;

        if (o->state == LOCK_OWNER_WOUNDED)
            continue;                          /* by another of its locks */
        ASSERT(o->state == LOCK_OWNER_ACTIVE); /* T2 */
        o->state = LOCK_OWNER_WOUNDED;
        t->stats.wounds++;
        event(&out->wounded, o);
    }
    for (struct lock_owner *o = out->wounded; o != NULL; o = o->next) {
        if (o->held != NULL)
            (void)lock_has_older_waiter(t, o, &o->lost); /* if not, there is no more to say */
        drop_waiting(t, o);
        drop_held(t, o);
    }
}

void lock_wound(struct lock_table *t, struct lock_owner *o, struct lock_events *out)
{
    *out = (struct lock_events){NULL, NULL};
    t->found.n = 0;
    if (o->held == NULL && o->waiting == NULL) {
        o->state = LOCK_OWNER_WOUNDED;
        return;
    }
    push(&t->found, o->held != NULL ? o->held : o->waiting);
    wound_found(t, out);
    lock_serve(t, out);
}

/* o has begun to wait. If it holds nothing, it is in others' way only as a job. */
static void end_circles(struct lock_table *t, struct lock_owner *o, struct lock_events *out)
{
    struct lock_owner *victim;
    bool doubt;

    while (o->waiting != NULL && (o->n_held > 0 || lock_is_job(o)) &&
           (victim = lock_victim_of(t, o, &doubt)) != NULL) {
        t->found.n = 0;
        push(&t->found, victim->waiting);
        wound_found(t, out);
    }
}

static void find_active(struct lock_table *t, const struct keytree *in, struct bytes start,
                        struct bytes end)
{
    size_t n = 0;

    t->found.n = 0;
    lock_overlapping(in->root, start, end, &t->found);
    for (size_t i = 0; i < t->found.n; i++)
        if (t->found.at[i]->owner->state == LOCK_OWNER_ACTIVE)
            t->found.at[n++] = t->found.at[i];
    t->found.n = n;
}

void lock_wound_range(struct lock_table *t, struct bytes start, struct bytes end,
                      struct lock_events *out)
{
    *out = (struct lock_events){NULL, NULL};
    find_active(t, &t->held, start, end);
    wound_found(t, out);
    find_active(t, &t->waiting, start, end); /* for those that are protected */
    wound_found(t, out);
    lock_serve(t, out); /* of them none is left there */
}

void lock_drop(struct lock_table *t, struct lock *l)
{
    size_t n = l->set != NULL ? l->set->keys.n : 1;

    if (l->set != NULL)
        lock_sets_forget(l);
    else
        l->owner->key_bytes -= counted_bytes(l);
    l->owner->n_held -= n;
    t->stats.held -= n;
    lock_unlink(t, l);
    note_candidates(t, l);
    lock_free(l);
    charge_budget(t);
}

/* Grants the request if it can, and takes `want` unless it returns LOCK_WAITS. */
static enum lock_answer grant_at_once(struct lock_table *t, struct lock *want)
{
    struct lock_owner *o = want->owner;
    struct holders holders = holders_of(t, want);

    ASSERT(o->state == LOCK_OWNER_ACTIVE && o->waiting == NULL); /* T1 */
    if (holders.covers) {
        rely_on_found(t, want);
        free(want);
        return LOCK_GRANTED;
    }
    if (o->n_locks >= t->locks_max || o->key_bytes + counted_bytes(want) > LOCK_KEY_BYTES_MAX) {
        free(want);
        return LOCK_TOO_MANY;
    }
    if (t->charged > 0 && !lock_budget_admits(t->budget, o->bytes)) {
        free(want);
        return LOCK_NO_MEMORY;
    }
    want->since_mono = o->asked_mono;
    want->upgrade = holders.upgrades;
    if (blocked(t, want, holders))
        return LOCK_WAITS;
    o->key_bytes += counted_bytes(want);
    hold(t, want);
    return LOCK_GRANTED;
}

enum lock_answer lock_acquire(struct lock_table *t, struct lock_owner *o, struct bytes start,
                              struct bytes end, enum lock_mode mode, struct lock_events *out)
{
    struct lock *want = lock_new(t, o, start, end, mode);
    enum lock_answer answer = grant_at_once(t, want);

    *out = (struct lock_events){NULL, NULL};
    if (answer != LOCK_WAITS)
        return answer;
    o->key_bytes += counted_bytes(want);
    keytree_insert(&t->waiting, &want->node);
    o->waiting = want;
    t->stats.waits++;
    if (!o->brief)
        end_circles(t, o, out);
    lock_serve(t, out);
    return o->state == LOCK_OWNER_WOUNDED ? LOCK_WOUNDED
           : o->waiting != NULL           ? LOCK_WAITS
                                          : LOCK_GRANTED;
}

enum lock_answer lock_try_acquire(struct lock_table *t, struct lock_owner *o, struct bytes start,
                                  struct bytes end, enum lock_mode mode)
{
    struct lock *want = lock_new(t, o, start, end, mode);
    enum lock_answer answer = grant_at_once(t, want);

    if (answer == LOCK_WAITS)
        free(want);
    return answer;
}

bool lock_is_free(struct lock_table *t, struct lock_owner *o, struct bytes start, struct bytes end,
                  enum lock_mode mode)
{
    struct lock *want = lock_new(t, o, start, end, mode);
    struct holders holders = holders_of(t, want);
    bool is_free;

    want->upgrade = holders.upgrades;
    is_free = !blocked(t, want, holders);
    free(want);
    return is_free;
}

void lock_restore(struct lock_table *t, struct lock_owner *o, struct bytes first, struct bytes last)
{
    struct buf end = {0};
    struct lock *l;

    if (last.ptr != NULL) {
        buf_put(&end, last.ptr, last.len);
        buf_put_u8(&end, 0x00);
    }
    l = lock_new(t, o, first, buf_bytes(&end), LOCK_EXCLUSIVE);
    l->coarse = last.ptr != NULL;
    l->since_mono = o->asked_mono;
    hold(t, l);
    buf_fini(&end);
}

bool lock_holds(struct lock_table *t, const struct lock_owner *o, struct bytes start,
                struct bytes end, enum lock_mode mode)
{
    struct lock *want;
    bool held;

    if (o->n_held == 0)
        return false;
    want = lock_new(t, NULL, start, end, mode);
    want->owner = o->held->owner;
    held = holders_of(t, want).covers;
    if (held)
        rely_on_found(t, want);
    free(want);
    return held;
}

void lock_protect(struct lock_owner *o)
{
    ASSERT(o->state == LOCK_OWNER_ACTIVE && o->waiting == NULL);
    o->state = LOCK_OWNER_PROTECTED;
}

void lock_cancel(struct lock_table *t, struct lock_owner *o, struct lock_events *out)
{
    *out = (struct lock_events){NULL, NULL};
    drop_waiting(t, o);
    lock_serve(t, out);
}

void lock_release(struct lock_table *t, struct lock_owner *o, struct lock_events *out)
{
    *out = (struct lock_events){NULL, NULL};
    drop_waiting(t, o);
    drop_held(t, o);
    lock_serve(t, out);
}

/* What the request waits for: those who hold it, or else older ones that wait as well. */
static size_t in_the_way(struct lock_table *t, const struct lock *w, const struct lock **out,
                         size_t n_max)
{
    size_t n = 0;

    lock_find(t, &t->held, w);
    for (size_t i = 0; i < t->found.n && n < n_max; i++)
        if (lock_conflicts(t->found.at[i], w))
            out[n++] = t->found.at[i];
    if (n > 0) /* of a hot key many wait */
        return n;
    lock_find(t, &t->waiting, w);
    for (size_t i = 0; i < t->found.n && n < n_max; i++)
        if (lock_stands_behind(t, w, t->found.at[i]))
            out[n++] = t->found.at[i];
    return n;
}

static bool show_each(struct lock_table *t, struct keytree *in, bool waits,
                      bool (*fn)(void *arg, const struct lock_view *v), void *arg)
{
    size_t n_looked = 0; /* each costs as much as there are others on its keys */

    for (struct keynode *n = keytree_at_least(in, bytes_str("")); n != NULL;
         n = keytree_after(in, n->key, n->rank)) {
        const struct lock *l = lock_of(n), *way[LOCK_BLOCKERS_MAX];
        struct lock_view v = {.owner = l->owner,
                              .start = n->key,
                              .end = l->end,
                              .mode = l->mode,
                              .waits = waits,
                              .since_mono = l->since_mono};

        v.n_blockers =
            waits && n_looked < LOOKED_MAX ? in_the_way(t, l, way, LOCK_BLOCKERS_MAX) : 0;
        n_looked += t->found.n;
        /* A request with NOWAIT or SKIP LOCKED is about to be withdrawn, unless it met a job. */
        if (v.n_blockers > 0 && l->owner->brief && !lock_is_job(way[0]->owner))
            continue;
        for (size_t i = 0; i < v.n_blockers; i++)
            v.blockers[i] = way[i]->owner->id;
        if (!fn(arg, &v))
            return false;
    }
    return true;
}

void lock_each(struct lock_table *t, bool (*fn)(void *arg, const struct lock_view *v), void *arg)
{
    if (show_each(t, &t->waiting, true, fn, arg))
        (void)show_each(t, &t->held, false, fn, arg); /* all, or as many as are wanted */
}

bool lock_cause(struct lock_table *t, const struct lock_owner *o, struct conflict *out)
{
    const struct lock *way;

    if (o->waiting == NULL || in_the_way(t, o->waiting, &way, 1) == 0)
        return false;
    conflict_set(out, way->owner->id, lock_common_key(t, way, o->waiting));
    return true;
}

void lock_date(struct lock_owner *o, int64_t mono_ns)
{
    struct lock *l = o->waiting != NULL ? o->waiting : o->held;

    if (l != NULL && l->set == NULL)
        l->since_mono = mono_ns;
}

void lock_stats(const struct lock_table *t, struct lock_stats *out)
{
    *out = t->stats;
    out->waiting = t->waiting.n;
}

static void check_waiter(struct lock_table *t, const struct lock *w)
{
    bool reason = false;

    ASSERT(w->owner->state == LOCK_OWNER_ACTIVE && w->owner->waiting == w); /* T1 */
    lock_find(t, &t->held, w);
    for (size_t i = 0; i < t->found.n; i++) {
        if (lock_conflicts(t->found.at[i], w))
            reason = true;
    }
    lock_find(t, &t->waiting, w);
    for (size_t i = 0; i < t->found.n; i++) {
        if (lock_stands_behind(t, w, t->found.at[i]))
            reason = true;
    }
    ASSERT(reason); /* T3: nobody waits for nothing */
}

static void check_finger(const struct lock_table *t, const struct lock *held)
{
    const struct lock_finger *f = &t->finger;

    ASSERT(f->set == NULL || held == f->set || bytes_cmp(held->end, f->set->node.key) <= 0 ||
           (f->next != NULL && bytes_cmp(held->node.key, f->next->node.key) >= 0));
}

void lock_check(struct lock_table *t)
{
    struct keynode *n;

    for (n = keytree_at_least(&t->held, bytes_str("")); n != NULL;
         n = keytree_after(&t->held, n->key, n->rank)) {
        lock_find(t, &t->held, lock_of(n));
        for (size_t i = 0; i < t->found.n; i++)
            ASSERT(!lock_conflicts(t->found.at[i], lock_of(n)) || t->found.at[i]->coarse ||
                   lock_of(n)->coarse || lock_has_lost_promise(t->found.at[i], lock_of(n)) ||
                   lock_has_lost_promise(lock_of(n), t->found.at[i])); /* T1 */
        ASSERT(lock_of(n)->owner->state != LOCK_OWNER_WOUNDED);
        check_finger(t, lock_of(n));
    }
    for (n = keytree_at_least(&t->waiting, bytes_str("")); n != NULL;
         n = keytree_after(&t->waiting, n->key, n->rank))
        check_waiter(t, lock_of(n));
}
