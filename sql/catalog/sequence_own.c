#include "sql/catalog/sequence_own.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/sequence_blocks.h"
#include "sql/catalog/sequence_reserve.h"
#include "txn/admin/version.h"

/*
 * The latest state of a sequence since it was created or altered. ALTER SEQUENCE and setval() both
 * increment the generation, and only ALTER begins a new entry. So an entry applies to the rows
 * with a generation from first_generation to state.generation.
 */
struct own_state {
    uint32_t id;
    uint64_t first_generation;
    struct sequence_state state;
    struct sequence options; /* by which the state was reached */
};

struct own_lock {
    uint32_t id;
    struct sequence_state stored; /* the row as it was found */
    struct sequence_reserve reserve;
    struct sequence_range left; /* the values in the reserve that were not handed out yet */
    int64_t n_reserved;
};

enum {
    CATCH_UP_TIMEOUT_S = 5,
    MARK_WAIT_S = 10,
    RESERVE_AHEAD_PARTS = 16 /* a reserve grows by this part of what was taken, so gaps are small */
};

void own_sequences_fini(struct own_sequences *own)
{
    free(own->locks);
    free(own->states);
    *own = (struct own_sequences){0};
}

static struct own_lock *find_lock(const struct own_sequences *own, uint32_t id)
{
    for (size_t i = 0; i < own->n_locks; i++)
        if (own->locks[i].id == id)
            return &own->locks[i];
    return NULL;
}

bool own_sequences_has_lock(const struct own_sequences *own, uint32_t id)
{
    return find_lock(own, id) != NULL;
}

static bool applies_to(const struct own_state *s, const struct sequence_state *row)
{
    return s->first_generation <= row->generation && row->generation <= s->state.generation;
}

/* Returns the entry for the row, or NULL. Removes those that follow a rolled-back ALTER. */
static struct own_state *find_state(struct own_sequences *own, uint32_t id,
                                    const struct sequence_state *row)
{
    struct own_state *found = NULL;
    size_t n = 0;

    for (size_t i = 0; i < own->n_states; i++) {
        struct own_state s = own->states[i];

        if (s.id == id && s.first_generation > row->generation)
            continue;
        if (s.id == id && applies_to(&s, row))
            found = &own->states[n];
        own->states[n++] = s;
    }
    own->n_states = n;
    return found;
}

/* Locks and reads the row. *out_undone is its lock if no change of it stands and values go to its
 * reserve, and else NULL. */
static enum status read_row(struct own_sequences *own, struct txn *t, uint32_t id,
                            struct sequence_state *out, struct own_lock **out_undone,
                            struct err *err)
{
    struct own_lock *lock = find_lock(own, id);
    enum status st = sequence_get_row(t, id, TXN_LOCK_EXCLUSIVE, out, err);

    *out_undone = NULL;
    if (st != ST_OK || lock == NULL || !lock->stored.may_have_reserve ||
        out->generation != lock->stored.generation)
        return st;
    (void)find_state(own, id, out); /* the reserve may take the generation of an undone entry */
    sequence_reserve_apply(&lock->reserve, out);
    *out_undone = lock;
    return ST_OK;
}

/* Returns the row's entry, which is created if there is none. */
static struct own_state *open_state(struct own_sequences *own, const struct object *seq,
                                    const struct sequence_state *row)
{
    struct own_state *s = find_state(own, seq->id, row);

    if (s != NULL)
        return s;
    own->states =
        array_reserve(own->states, &own->cap_states, own->n_states + 1, sizeof *own->states);
    s = &own->states[own->n_states++];
    *s = (struct own_state){seq->id, row->generation, *row, *seq->sequence};
    return s;
}

enum status own_sequences_get(struct own_sequences *own, struct txn *t, uint32_t id,
                              struct sequence_state *out, struct err *err)
{
    struct own_lock *undone;
    enum status st = read_row(own, t, id, out, &undone, err);
    const struct own_state *s = st == ST_OK ? find_state(own, id, out) : NULL;

    if (s != NULL)
        *out = s->state;
    return st;
}

/* The caller's table lock has waited for other changes of the sequence, unless their gateway was
 * silent. Deadlock detection does not know the marking transaction, so its own wait has a limit. A
 * damaged row stays unmarked, and can still be dropped. */
static enum status mark_row(const struct own_sequences *own, uint32_t id,
                            const struct txn_patience *how, struct err *err)
{
    struct err why;
    enum status st;

    if (!own->has_savepoint ||
        !version_allows(txn_cluster_version(own->space), FEATURE_SEQUENCE_RESERVES))
        return ST_OK;
    st = sequence_reserve_prepare(own->space, id, how, MARK_WAIT_S * (int64_t)NS_PER_S, &why);
    if (st == ST_OK || strcmp(why.sqlstate, SQLSTATE_DATA_CORRUPTED) == 0)
        return ST_OK;
    if (err != NULL)
        *err = why;
    return st;
}

enum status own_sequences_lock(struct own_sequences *own, struct txn *t, uint32_t id,
                               const struct txn_patience *how, struct sequence_state *out,
                               struct err *err)
{
    struct own_lock *lock;
    struct sequence_state stored;
    enum status st = ST_OK;

    if (catalog_is_temp(id) || own_sequences_has_lock(own, id))
        return own_sequences_get(own, t, id, out, err);
    TRY(mark_row(own, id, how, err));
    TRY(sequence_get_row(t, id, TXN_LOCK_EXCLUSIVE, &stored, err));
    own->locks = array_reserve(own->locks, &own->cap_locks, own->n_locks + 1, sizeof *own->locks);
    lock = &own->locks[own->n_locks++];
    *lock = (struct own_lock){.id = id, .stored = stored};
    if (stored.may_have_reserve)
        st = sequence_reserve_load(own->space, id, how, &lock->reserve, err);
    if (st != ST_OK) { /* no value may be taken without knowing the reserve */
        own->n_locks--;
        return st;
    }
    st = own_sequences_get(own, t, id, out, err);
out:
    return st;
}

static enum status store_reserve(struct own_sequences *own, struct own_lock *lock,
                                 struct sequence_state to, const struct txn_patience *how,
                                 struct err *err)
{
    struct sequence_reserve r = {true, lock->stored, to};
    enum status st;

    r.to.generation += to.generation == lock->stored.generation;
    st = sequence_reserve_store(own->space, lock->id, &r, how, err);
    lock->n_reserved++;
    if (st == ST_OK)
        lock->reserve = r;
    return st;
}

static enum status next_reserved(struct own_sequences *own, struct own_lock *lock,
                                 const struct object *seq, struct sequence_state row,
                                 const struct txn_patience *how, int64_t *out, struct err *err)
{
    int64_t want = 1 + lock->n_reserved / RESERVE_AHEAD_PARTS;
    struct sequence_range taken;
    enum status st = ST_OK;

    if (lock->left.n == 0) {
        TRY(sequence_take(seq, &row, want < SEQUENCE_BLOCK_MAX ? want : SEQUENCE_BLOCK_MAX, &taken,
                          err));
        TRY(store_reserve(own, lock, row, how, err));
        lock->left = taken;
        lock->n_reserved += taken.n - 1;
    }
    *out = sequence_value(seq->sequence, lock->left.first);
    if (--lock->left.n > 0)
        lock->left.first += seq->sequence->increment;
out:
    return st;
}

enum status own_sequences_next(struct own_sequences *own, struct txn *t, const struct object *seq,
                               const struct txn_patience *how, int64_t *out, struct err *err)
{
    struct sequence_state row;
    struct own_lock *undone;
    struct own_state *s;
    enum status st = ST_OK;

    TRY(read_row(own, t, seq->id, &row, &undone, err));
    if (undone != NULL)
        return next_reserved(own, undone, seq, row, how, out, err);
    s = open_state(own, seq, &row);
    TRY(sequence_advance(seq, &s->state, out, err));
    TRY(sequence_put(t, seq->id, &s->state, err));
out:
    return st;
}

enum status own_sequences_set(struct own_sequences *own, struct txn *t, const struct object *seq,
                              int64_t value, bool called, const struct txn_patience *how,
                              struct err *err)
{
    struct sequence_state row;
    struct own_lock *undone;
    struct own_state *s;
    enum status st = ST_OK;

    TRY(read_row(own, t, seq->id, &row, &undone, err));
    if (undone != NULL) {
        TRY(sequence_reset(seq, &row, value, called, err));
        undone->left.n = 0;
        return store_reserve(own, undone, row, how, err);
    }
    s = open_state(own, seq, &row);
    TRY(sequence_reset(seq, &s->state, value, called, err));
    TRY(sequence_put(t, seq->id, &s->state, err));
out:
    return st;
}

enum status own_sequences_restore(struct own_sequences *own, struct txn *t, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < own->n_states; i++) {
        const struct own_state *s = &own->states[i];
        struct sequence_state row;

        if (catalog_is_temp(s->id)) /* its entry is kept, and overrides the row */
            continue;
        st = sequence_get_row(t, s->id, TXN_LOCK_EXCLUSIVE, &row, err);
        if (st == ST_NOTFOUND)
            st = ST_OK;
        else if (st == ST_OK && applies_to(s, &row))
            st = sequence_put(t, s->id, &s->state, err);
    }
    return st;
}

static struct txn_patience after_end(void)
{
    return (struct txn_patience){.deadline_mono_ns =
                                     mono_now() + CATCH_UP_TIMEOUT_S * (int64_t)NS_PER_S};
}

static void fold_reserve(const struct own_sequences *own, uint32_t id)
{
    const struct txn_patience how = after_end();
    struct err err;

    if (sequence_reserve_fold(own->space, id, &how, &err) != ST_OK)
        return; /* the reserve stays in force */
}

/* Does nothing if the transaction has committed the state, or the sequence was changed since. */
static void catch_up(const struct own_state *s, struct sequence_blocks *blocks)
{
    const struct object seq = {
        .kind = OBJECT_SEQUENCE, .id = s->id, .name = "", .sequence = &s->options};
    const struct txn_patience how = after_end();
    struct err err;

    if (sequence_catch_up(blocks, &seq, s->first_generation, &s->state, &how, &err) != ST_OK)
        return; /* a rollback cannot fail, and the sequence may never have been committed */
}

void own_sequences_end_txn(struct own_sequences *own, struct sequence_blocks *blocks)
{
    size_t n = 0;

    for (size_t i = 0; i < own->n_states; i++) {
        const struct own_state *s = &own->states[i];
        const struct own_lock *lock = find_lock(own, s->id);

        if (catalog_is_temp(s->id))
            own->states[n++] = *s;
        else if (lock != NULL && lock->stored.generation == s->first_generation)
            catch_up(s, blocks);
    }
    own->n_states = n;
    for (size_t i = 0; i < own->n_locks; i++)
        if (own->locks[i].n_reserved > 0)
            fold_reserve(own, own->locks[i].id);
    own->n_locks = 0;
    own->has_savepoint = false;
}
