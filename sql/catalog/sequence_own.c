#include "sql/catalog/sequence_own.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "sql/catalog/sequence_blocks.h"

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
    uint64_t generation;
};

enum { CATCH_UP_TIMEOUT_S = 5 };

void own_sequences_fini(struct own_sequences *own)
{
    buf_fini(&own->locked);
    free(own->states);
    *own = (struct own_sequences){0};
}

static bool find_lock(const struct own_sequences *own, uint32_t id, struct own_lock *out)
{
    for (size_t at = 0; at < own->locked.len; at += sizeof *out) {
        memcpy(out, own->locked.ptr + at, sizeof *out);
        if (out->id == id)
            return true;
    }
    return false;
}

void own_sequences_note_lock(struct own_sequences *own, uint32_t id, uint64_t generation)
{
    const struct own_lock lock = {id, generation};

    if (!own_sequences_has_lock(own, id))
        buf_put(&own->locked, &lock, sizeof lock);
}

bool own_sequences_has_lock(const struct own_sequences *own, uint32_t id)
{
    struct own_lock lock;

    return find_lock(own, id, &lock);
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

/* Locks the row and returns its entry, which is created if there is none. */
static enum status open_state(struct own_sequences *own, struct txn *t, const struct object *seq,
                              struct own_state **out, struct err *err)
{
    const uint32_t id = seq->id;
    struct sequence_state row;
    enum status st = sequence_get(t, id, TXN_LOCK_EXCLUSIVE, &row, err);

    if (st != ST_OK)
        return st;
    *out = find_state(own, id, &row);
    if (*out != NULL)
        return ST_OK;
    own->states =
        array_reserve(own->states, &own->cap_states, own->n_states + 1, sizeof *own->states);
    *out = &own->states[own->n_states++];
    **out = (struct own_state){id, row.generation, row, *seq->sequence};
    return ST_OK;
}

enum status own_sequences_get(struct own_sequences *own, struct txn *t, uint32_t id,
                              struct sequence_state *out, struct err *err)
{
    enum status st = sequence_get(t, id, TXN_LOCK_EXCLUSIVE, out, err);
    const struct own_state *s = st == ST_OK ? find_state(own, id, out) : NULL;

    if (s != NULL)
        *out = s->state;
    return st;
}

enum status own_sequences_next(struct own_sequences *own, struct txn *t, const struct object *seq,
                               int64_t *out, struct err *err)
{
    struct own_state *s;
    enum status st = ST_OK;

    TRY(open_state(own, t, seq, &s, err));
    TRY(sequence_advance(seq, &s->state, out, err));
    TRY(sequence_put(t, seq->id, &s->state, err));
out:
    return st;
}

enum status own_sequences_set(struct own_sequences *own, struct txn *t, const struct object *seq,
                              int64_t value, bool called, struct err *err)
{
    struct own_state *s;
    enum status st = ST_OK;

    TRY(open_state(own, t, seq, &s, err));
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
        st = sequence_get(t, s->id, TXN_LOCK_EXCLUSIVE, &row, err);
        if (st == ST_NOTFOUND)
            st = ST_OK;
        else if (st == ST_OK && applies_to(s, &row))
            st = sequence_put(t, s->id, &s->state, err);
    }
    return st;
}

/* Does nothing if the transaction has committed the state, or the sequence was changed since. */
static void catch_up(const struct own_state *s, struct sequence_blocks *blocks)
{
    const struct object seq = {
        .kind = OBJECT_SEQUENCE, .id = s->id, .name = "", .sequence = &s->options};
    const struct txn_patience how = {.deadline_mono_ns =
                                         mono_now() + CATCH_UP_TIMEOUT_S * (int64_t)NS_PER_S};
    struct err err;

    if (sequence_catch_up(blocks, &seq, s->first_generation, &s->state, &how, &err) != ST_OK)
        return; /* a rollback cannot fail, and the sequence may never have been committed */
}

void own_sequences_end_txn(struct own_sequences *own, struct sequence_blocks *blocks)
{
    struct own_lock lock;
    size_t n = 0;

    for (size_t i = 0; i < own->n_states; i++) {
        const struct own_state *s = &own->states[i];

        if (catalog_is_temp(s->id))
            own->states[n++] = *s;
        else if (find_lock(own, s->id, &lock) && lock.generation == s->first_generation)
            catch_up(s, blocks);
    }
    own->n_states = n;
    buf_reset(&own->locked);
}
