/* Points that one owner holds by the thousand: in sets of some hundred, which take a tenth of the memory, and are still about no other key. */
#include <stdlib.h>

#include "base/check.h"
#include "txn/core/lock_int.h"

/* An owner's sets of one family never overlap, and are in order. Locks that a savepoint may release
 * are kept apart from the others, of which a single one would make its whole set stay. */
struct lock_owner_sets {
    struct keytree families[2][2]; /* by mode, and by whether there is a savepoint */
};

static struct keytree *sets_of(const struct lock *l)
{
    return l->set != NULL
               ? l->set->family
               : &l->owner->sets->families[l->mode - LOCK_SHARED][l->terms.savepoint != 0];
}

size_t lock_set_bytes(const struct lock_set *s)
{
    return sizeof *s + s->bounds.cap + s->keys.common.cap + s->keys.rests.cap +
           s->keys.cap * sizeof *s->keys.ends;
}

/* Start and end follow the keys. The start may change only while the lock is in no tree. */
static void set_bounds(struct lock *l)
{
    struct lock_set *s = l->set;
    size_t start;

    buf_reset(&s->bounds);
    keyset_get(&s->keys, 0, &s->bounds);
    start = s->bounds.len;
    keyset_get(&s->keys, s->keys.n - 1, &s->bounds);
    buf_put_u8(&s->bounds, 0x00);
    l->node.key = s->own.key = bytes_of(s->bounds.ptr, start);
    l->end = bytes_of(s->bounds.ptr + start, s->bounds.len - start);
}

static void put_in(struct lock_table *t, struct lock *l)
{
    set_bounds(l);
    keytree_insert(sets_of(l), &l->set->own);
    lock_link(t, l);
}

static void take_out(struct lock_table *t, struct lock *l)
{
    keytree_remove(sets_of(l), &l->set->own);
    lock_unlink(t, l);
}

static struct lock *set_new(struct lock_table *t, const struct lock *like)
{
    struct lock *l = xcalloc(1, sizeof *l);

    l->owner = like->owner;
    l->mode = like->mode;
    l->since_mono = like->since_mono;
    l->terms = like->terms;
    l->terms.claim = 0;
    l->node.rank = ++t->next_rank;
    l->set = xcalloc(1, sizeof *l->set);
    l->set->lock = l;
    l->set->family = sets_of(like);
    return l;
}

struct lock *lock_finger_reach(const struct lock_table *t, const struct lock *l)
{
    const struct lock_finger *f = &t->finger;

    if (f->set == NULL || !l->point || bytes_cmp(l->node.key, f->set->node.key) < 0 ||
        (f->next != NULL && bytes_cmp(l->node.key, f->next->node.key) >= 0))
        return NULL;
    return f->set;
}

void lock_finger_note(struct lock_table *t, struct lock *set)
{
    struct bytes start = set->node.key;
    struct keynode *next = NULL;
    bool is_repeated = t->finger.used == set;

    t->finger = (struct lock_finger){.used = is_repeated ? NULL : set};
    if (!is_repeated)
        return;
    for (struct keynode *n = t->held.root; n != NULL;) {
        if (bytes_cmp(n->key, start) > 0) {
            next = n;
            n = n->left;
            continue;
        }
        if ((n != &set->node && bytes_cmp(lock_of(n)->end, start) > 0) ||
            (n->left != NULL && bytes_cmp(lock_max_end(n->left), start) > 0))
            return;
        n = n->right;
    }
    t->finger = (struct lock_finger){.set = set, .next = lock_of(next), .used = set};
}

/* The set that the point is in, or belongs into; NULL: there is none yet. */
static struct lock *set_for(const struct lock *point)
{
    const struct keytree *sets = sets_of(point);
    struct keynode *n = keytree_below(sets, point->end);

    if (n == NULL)
        n = keytree_at_least(sets, point->node.key);
    return n == NULL ? NULL : KEYTREE_OWNER(n, struct lock_set, own)->lock;
}

static void add(struct lock_table *t, const struct lock *l)
{
    struct lock *set = lock_finger_reach(t, l), *upper;
    bool is_reached = set != NULL && set->set->family == sets_of(l);

    if (!is_reached)
        set = set_for(l);
    /* Keys that ascend leave full sets behind them. */
    if (set == NULL ||
        (is_reached && set->set->keys.n == KEYSET_MAX && bytes_cmp(l->node.key, set->end) >= 0)) {
        set = set_new(t, l);
        keyset_add(&set->set->keys, l->node.key);
        put_in(t, set);
        return;
    }
    if (set->set->keys.n == KEYSET_MAX) {
        upper = set_new(t, l);
        upper->terms = set->terms;
        take_out(t, set);
        keyset_share(&set->set->keys, &upper->set->keys);
        put_in(t, set);
        put_in(t, upper);
        set = bytes_cmp(l->node.key, upper->node.key) < 0 ? set : upper;
    }
    lock_tighten(set, l);
    if (bytes_cmp(set->node.key, l->node.key) < 0) { /* the set keeps its place in the trees */
        size_t before = lock_set_bytes(set->set);

        keyset_add(&set->set->keys, l->node.key);
        if (bytes_cmp(l->node.key, set->end) >= 0) {
            set_bounds(set);
            if (set != t->finger.set || !is_reached) /* otherwise it passes no other lock's end */
                keytree_refresh(&t->held, &set->node);
        }
        lock_resized(t, l->owner, before, lock_set_bytes(set->set));
        if (!is_reached)
            lock_finger_note(t, set);
        return;
    }
    take_out(t, set);
    keyset_add(&set->set->keys, l->node.key);
    put_in(t, set);
}

static void begin(struct lock_table *t, struct lock_owner *o)
{
    o->sets = xcalloc(1, sizeof *o->sets);
    for (size_t i = 0; i < 4; i++)
        keytree_init(&o->sets->families[i / 2][i % 2], NULL);
    for (struct lock *l = o->held, *next; l != NULL; l = next) {
        next = l->next;
        if (l->set != NULL || !l->point)
            continue;
        lock_unlink(t, l);
        add(t, l);
        lock_free(l);
    }
}

bool lock_sets_take(struct lock_table *t, struct lock *l)
{
    if (!l->point || (l->owner->sets == NULL && l->owner->n_locks < t->singles_max))
        return false;
    if (l->owner->sets == NULL)
        begin(t, l->owner);
    add(t, l);
    lock_free(l);
    return true;
}

void lock_free(struct lock *l)
{
    if (l->set != NULL) {
        keyset_fini(&l->set->keys);
        buf_fini(&l->set->bounds);
        free(l->set);
    }
    free(l);
}

void lock_sets_forget(struct lock *set)
{
    keytree_remove(sets_of(set), &set->set->own);
}

void lock_sets_end(struct lock_owner *o)
{
    free(o->sets);
    o->sets = NULL;
}

bool lock_meets_range(const struct lock *l, struct bytes start, struct bytes end)
{
    return l->set == NULL || keyset_meets(&l->set->keys, start, end);
}

/* The first key of the set that the other one is about; false: there is none. */
static bool first_common(const struct lock *set, const struct lock *other, struct buf *out)
{
    for (size_t i = keyset_at_least(&set->set->keys, other->node.key); i < set->set->keys.n; i++) {
        struct bytes key;
        uint8_t zero = 0x00;
        bool meets;

        buf_reset(out);
        keyset_get(&set->set->keys, i, out);
        buf_put(out, &zero, 1);
        key = bytes_of(out->ptr, out->len - 1);
        if (bytes_cmp(key, other->end) >= 0)
            return false;
        meets = lock_meets_range(other, key, buf_bytes(out));
        out->len--;
        if (meets)
            return true;
    }
    return false;
}

bool lock_meets(const struct lock *a, const struct lock *b)
{
    struct buf key = {0};
    bool meets;

    if (a->set == NULL || b->set == NULL)
        return lock_meets_range(a, b->node.key, b->end) && lock_meets_range(b, a->node.key, a->end);
    meets = first_common(a, b, &key);
    buf_fini(&key);
    return meets;
}

struct bytes lock_common_key(struct lock_table *t, const struct lock *a, const struct lock *b)
{
    const struct lock *set = a->set != NULL ? a : b;

    if (set->set != NULL && first_common(set, set == a ? b : a, &t->key))
        return buf_bytes(&t->key);
    return bytes_cmp(a->node.key, b->node.key) < 0 ? b->node.key : a->node.key;
}

bool lock_view_is_point(const struct lock_view *v)
{
    return v->end.len == v->start.len + 1 && v->end.ptr[v->start.len] == 0 &&
           memcmp(v->end.ptr, v->start.ptr, v->start.len) == 0;
}

static void each_in_set(const struct lock *l, void (*fn)(void *arg, const struct lock_view *v),
                        void *arg)
{
    struct lock_view v = {.owner = l->owner,
                          .mode = l->mode,
                          .promises = l->terms.promises,
                          .since_mono = l->since_mono};
    struct buf key = {0};

    for (size_t i = 0; i < l->set->keys.n; i++) {
        buf_reset(&key);
        keyset_get(&l->set->keys, i, &key);
        buf_put_u8(&key, 0x00);
        v.end = buf_bytes(&key);
        v.start = bytes_of(key.ptr, key.len - 1);
        fn(arg, &v);
    }
    buf_fini(&key);
}

void lock_each_held(const struct lock_owner *o, void (*fn)(void *arg, const struct lock_view *v),
                    void *arg)
{
    for (const struct lock *l = o->held; l != NULL; l = l->next) {
        if (l->set != NULL)
            each_in_set(l, fn, arg);
        else
            fn(arg, &(struct lock_view){.owner = o,
                                        .start = l->node.key,
                                        .end = l->end,
                                        .mode = l->mode,
                                        .promises = l->terms.promises,
                                        .since_mono = l->since_mono});
    }
}

size_t lock_count_from(const struct lock_owner *o, struct bytes key)
{
    size_t n = 0;

    for (const struct lock *l = o->held; l != NULL; l = l->next) {
        if (bytes_cmp(key, l->end) < 0)
            n += l->set != NULL ? l->set->keys.n : 1;
    }
    return n;
}
